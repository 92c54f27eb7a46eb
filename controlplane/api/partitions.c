/* Partitions and offsets of a topic: leaders, replicas, ISR and ELR as the catalogue has them, and
 * how far each replica is, as its leader says. */
#include "api/health/health.h"

#include "base/codec.h"

/* What one node told of the topic: for each partition its item, or JSON_NONE. */
struct told {
    int32_t node;
    struct json_doc doc;
    uint32_t *item;
};

static void take_told(struct api_ctx *x, const struct api_part *part, int32_t partitions_n,
                      struct told *t)
{
    size_t n = (size_t)partitions_n;
    t->node = part->node;
    t->item = arena_alloc(x->arena, (n + 1) * sizeof *t->item);
    for (size_t i = 0; i < n; i++)
        t->item[i] = JSON_NONE;
    if (!api_part_parse(part, &t->doc))
        return;
    uint32_t list = json_get(&t->doc, 0, "items");
    if (json_type(&t->doc, list) != JSON_ARRAY)
        return;
    for (uint32_t i = json_first(&t->doc, list); i != JSON_NONE;
         i = json_sibling(&t->doc, list, i)) {
        int64_t number;
        if (json_int64(&t->doc, json_get(&t->doc, i, "partition"), &number) && number >= 0 &&
            number < partitions_n)
            t->item[number] = i;
    }
}

static struct told *take_all(struct api_ctx *x, const struct api_part *part, size_t n,
                             int32_t partitions_n)
{
    struct told *told = arena_zalloc(x->arena, n + 1, sizeof *told);
    for (size_t i = 0; i < n; i++)
        take_told(x, &part[i], partitions_n, &told[i]);
    return told;
}

static void free_all(struct told *told, size_t n)
{
    for (size_t i = 0; i < n; i++)
        json_free(&told[i].doc);
}

/* What that node told of that partition; NULL: nothing. */
static const struct told *told_by(const struct told *told, size_t n, int32_t node, int32_t at)
{
    for (size_t i = 0; i < n; i++)
        if (told[i].node == node && told[i].item[at] != JSON_NONE)
            return &told[i];
    return NULL;
}

/* A number that it told, -1: none. */
static int64_t told_number(const struct told *t, int32_t at, const char *name)
{
    int64_t v = -1;
    if (t)
        json_int64(&t->doc, json_get(&t->doc, t->item[at], name), &v);
    return v;
}

/* The end of one replica's log: as the leader knows it; as the replica itself says when the leader
 * does not answer. -1: not told. */
static int64_t replica_end(const struct view_partition *p, int32_t node, int32_t at,
                           const struct told *told, size_t n)
{
    const struct told *leader = told_by(told, n, p->leader, at);
    int64_t id, end = -1;
    if (!leader || node == p->leader)
        return told_number(told_by(told, n, node, at), at, "log_end");
    const struct json_doc *doc = &leader->doc;
    uint32_t list = json_get(doc, leader->item[at], "followers");
    if (json_type(doc, list) != JSON_ARRAY)
        return -1;
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i))
        if (json_type(doc, i) == JSON_OBJECT && json_int64(doc, json_get(doc, i, "node"), &id) &&
            id == node)
            json_int64(doc, json_get(doc, i, "log_end"), &end);
    return end;
}

static void put_ids(struct json_writer *w, const char *name, const int32_t *id, int32_t n)
{
    json_name(w, name);
    json_begin_array(w);
    for (int32_t i = 0; i < n; i++)
        json_put_int(w, id[i]);
    json_end_array(w);
}

/* Ends of the replicas and how far each is behind the leader, in the order of "replicas". */
static void put_positions(struct json_writer *w, const struct view_partition *p, int32_t at,
                          const struct told *told, size_t n)
{
    int64_t end = told_number(told_by(told, n, p->leader, at), at, "log_end");
    json_name(w, "ends");
    json_begin_array(w);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        int64_t own = replica_end(p, p->replicas[i], at, told, n);
        if (own < 0)
            json_put_null(w);
        else
            json_put_int(w, own);
    }
    json_end_array(w);
    json_name(w, "lag");
    json_begin_array(w);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        int64_t own = replica_end(p, p->replicas[i], at, told, n);
        if (own < 0 || end < 0)
            json_put_null(w);
        else
            json_put_int(w, end > own ? end - own : 0);
    }
    json_end_array(w);
}

void api_put_history(struct json_writer *w, struct partition_history h)
{
    json_name(w, "history");
    json_begin_array(w);
    for (int32_t i = 0; i < h.n; i++) {
        json_begin_object(w);
        json_member_int(w, "leader_epoch", h.change[i].leader_epoch);
        json_member_known(w, "offset", h.change[i].offset);
        json_member_cstr(w, "cause", history_cause_name(h.change[i].cause));
        json_member_time(w, "time", h.change[i].time_ms);
        json_end_object(w);
    }
    json_end_array(w);
}

static void put_conflict(struct json_writer *w, const struct view_conflict *c)
{
    if (!c)
        return;
    json_name(w, "conflict");
    json_begin_object(w);
    json_member_int(w, "offset", c->offset);
    json_name(w, "nodes");
    json_begin_array(w);
    json_put_int(w, c->node[0]);
    json_put_int(w, c->node[1]);
    json_end_array(w);
    json_end_object(w);
}

static void put_partition(struct json_writer *w, const struct view_topic *t, int32_t at,
                          const struct told *told, size_t n, const struct health_reach *reach)
{
    const struct view_partition *p = &t->partition[at];
    const struct told *leader = told_by(told, n, p->leader, at);
    json_begin_object(w);
    json_name(w, "partition");
    json_put_int(w, at);
    json_name(w, "leader");
    json_put_int(w, p->leader);
    json_name(w, "leader_epoch");
    json_put_int(w, p->leader_epoch);
    json_name(w, "partition_epoch");
    json_put_int(w, p->partition_epoch);
    put_ids(w, "replicas", p->replicas, p->replicas_n);
    put_ids(w, "isr", p->isr, p->isr_n);
    put_ids(w, "elr", p->elr, p->elr_n);
    put_ids(w, "target", p->target, p->target_n);
    json_member_known(w, "start", told_number(leader, at, "start"));
    json_member_known(w, "high_watermark", told_number(leader, at, "end"));
    put_positions(w, p, at, told, n);
    api_put_history(w, view_history(t, at));
    put_conflict(w, view_conflict_of(t, at));
    health_put_partition(w, reach, t, at);
    json_end_object(w);
}

static void end_list(struct json_writer *w, const struct api_part *part, size_t n)
{
    json_end_array(w);
    json_name(w, "next");
    json_put_null(w);
    api_put_missing(w, part, n);
    json_end_object(w);
}

/* The topic may have gone while the nodes were asked. */
static const struct view_topic *topic_now(struct api_ctx *x, const struct api_pending *p)
{
    x->param[0] = p->name;
    return api_topic_or_404(x);
}

static void on_partitions(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                          size_t n)
{
    const struct view_topic *t = topic_now(x, p);
    if (!t)
        return;
    struct told *told = take_all(x, part, n, t->partitions_n);
    struct json_writer w;
    api_begin_list(x, &w);
    struct health_reach reach = health_reach(x, part, n);
    health_read_disks(&reach);
    for (int32_t i = 0; i < t->partitions_n; i++)
        put_partition(&w, t, i, told, n, &reach);
    end_list(&w, part, n);
    free_all(told, n);
}

/* Each partition as its leader tells it. */
static void on_offsets(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                       size_t n)
{
    const struct view_topic *t = topic_now(x, p);
    if (!t)
        return;
    struct told *told = take_all(x, part, n, t->partitions_n);
    struct json_writer w;
    api_begin_list(x, &w);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct told *leader = told_by(told, n, t->partition[i].leader, i);
        if (leader)
            json_put_raw(&w, json_verbatim(&leader->doc, leader->item[i]));
    }
    end_list(&w, part, n);
    free_all(told, n);
}

static void gather_offsets(struct api_ctx *x, api_gathered_fn then)
{
    const struct view_topic *t = api_topic_or_404(x);
    if (!t)
        return;
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, t->name);
    p->on_gathered = then;
    /* The name stands in a path as it is: topic names need no escapes. */
    api_gather_all(
        x, p, slice_str(arena_printf(&p->arena, "/v1/topics/%.*s/offsets", SLICE_FMT(t->name))),
        SLICE_NULL);
}

void api_get_partitions(struct api_ctx *x)
{
    gather_offsets(x, on_partitions);
}

void api_get_offsets(struct api_ctx *x)
{
    if (api_scope_node(x))
        api_ask_topic(x);
    else
        gather_offsets(x, on_offsets);
}
