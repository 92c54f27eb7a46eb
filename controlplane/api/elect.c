/* Electing a leader: the preferred one, or, where no replica that has every acknowledged record is
 * in service, another one (unclean). That loses records for good, so it is done only for who
 * accepts it by name, and the refusal tells what would happen. */
#include "api/internal.h"

#include "api/accepts_loss.h"
#include "catalogue/deferral.h"
#include "catalogue/partition.h"

#define GUARD        "loses-records"
#define REFILL_GUARD "prevents-refill"

bool api_accepts_loss(struct api_ctx *x)
{
    struct slice rest = api_query(x, "accept");
    while (rest.n) {
        size_t n = 0;
        while (n < rest.n && rest.p[n] != ',')
            n++;
        if (slice_eq_str(slice_of(rest.p, n), GUARD))
            return true;
        n += n < rest.n;
        rest = slice_of(rest.p + n, rest.n - n);
    }
    return false;
}

/* The partition of the path; false: answered. */
static bool take_partition(struct api_ctx *x, const struct view_topic *t, int32_t *number)
{
    int32_t n = (int32_t)slice_to_int(x->param[1], INT32_MAX);
    if (n < 0 || n >= t->partitions_n) {
        api_problem(x, 404, "partition.unknown", "%.*s has the partitions 0 to %d",
                    SLICE_FMT(t->name), t->partitions_n - 1);
        return false;
    }
    *number = n;
    return true;
}

static bool serves(const struct view *v, int32_t node)
{
    const struct view_node *n = view_node_by_id(v, node);
    return n && !n->fenced && !view_node_is_gone(n) && !slice_eq_str(n->state, "joining");
}

/* The leader that an unclean election would choose; -1: none. */
static int32_t next_leader(const struct view *v, const struct view_partition *p)
{
    struct members members;
    struct partition_state state;
    partition_members(&members, v);
    partition_load(&state, p);
    return partition_elect_unclean(&state, &members) ? state.leader : -1;
}

/* "2, 3" */
static const char *ids(struct api_ctx *x, const int32_t *id, int32_t n)
{
    const char *text = n ? arena_printf(x->arena, "%d", id[0]) : "none";
    for (int32_t i = 1; i < n; i++)
        text = arena_printf(x->arena, "%s, %d", text, id[i]);
    return text;
}

static void refuse_loss(struct api_ctx *x, const struct view_topic *t, int32_t number, int32_t next)
{
    const struct view_partition *p = &t->partition[number];
    const char *eligible =
        p->elr_n ? arena_printf(x->arena, "; eligible: %s", ids(x, p->elr, p->elr_n)) : "";
    struct partition_tier tier = view_tier(t, number);
    const char *tiered =
        tier.start < tier.end
            ? arena_printf(x->arena, " The records below offset %lld are safe in the tier store.",
                           (long long)tier.end)
            : "";
    api_problem(x, 422, GUARD,
                "partition %d of %.*s has no leader, because no replica that is known to have "
                "every acknowledged record is in service (in sync: %s%s). Node %d can become "
                "leader, but acknowledged records that it lacks are lost permanently, even if the "
                "others return.%s Restart one of those if you can; otherwise accept " GUARD,
                number, SLICE_FMT(t->name), ids(x, p->isr, p->isr_n), eligible, next, tiered);
}

static void refuse_comparison(struct api_ctx *x, const struct view_topic *t, int32_t number)
{
    const struct view_partition *p = &t->partition[number];
    api_problem(x, 422, GUARD,
                "partition %d of %.*s has no leader, because its in-sync replicas may have lost "
                "unsynced records, and it waits for all its replicas (%s) to find the best log. An "
                "election now chooses among those in service, and acknowledged records that only "
                "the others have are lost permanently. Restart those if you can; otherwise "
                "accept " GUARD,
                number, SLICE_FMT(t->name), ids(x, p->replicas, p->replicas_n));
}

static void refuse_conflict(struct api_ctx *x, const struct view_topic *t, int32_t number,
                            int32_t chosen)
{
    const struct view_conflict *c = view_conflict_of(t, number);
    const char *advice =
        chosen < 0
            ? "Choose the replica to keep with --unclean --node ID --accept " GUARD
            : arena_printf(x->arena, "To keep the records of node %d, accept " GUARD, chosen);
    api_problem(x, 422, chosen < 0 ? "partition.conflict" : GUARD,
                "partition %d of %.*s has no leader, because nodes %d and %d have different "
                "acknowledged records from offset %lld on. The records that the elected replica "
                "lacks are lost permanently, so save them first: stop the other node and run writ "
                "read --data. %s",
                number, SLICE_FMT(t->name), c->node[0], c->node[1], (long long)c->offset, advice);
}

static void refuse_before_refill(struct api_ctx *x, struct slice topic, int32_t number)
{
    api_problem(x, 422, REFILL_GUARD,
                "a backup may have records of partition %d of %.*s that the elected replica lacks. "
                "They cannot be restored once producers have reused their offsets. Run writ "
                "restore LOCATION --beside --topic %.*s --accept " GUARD " instead, which also "
                "elects a leader. To go on without the backup, also accept " REFILL_GUARD,
                number, SLICE_FMT(topic), SLICE_FMT(topic));
}

/* The node of the query, or -1 without one; false: answered. */
static bool take_node(struct api_ctx *x, const struct view_partition *p, bool unclean,
                      int32_t *node)
{
    int64_t given = -1;
    if (!api_query_value(x, PARAM_NODE, &given))
        return false;
    *node = (int32_t)given;
    if (given < 0)
        return true;
    if (!unclean || !view_ids_have(p->replicas, p->replicas_n, *node))
        api_problem(x, 422, "replicas.invalid",
                    "node requires an unclean election, and must be one of the replicas (%s)",
                    ids(x, p->replicas, p->replicas_n));
    else if (p->leader < 0 && !serves(x->view, *node))
        api_problem(x, 409, "node-unavailable", "node %d is not in service: start it first", *node);
    else
        return true;
    return false;
}

static const struct {
    const char *reason, *sentence;
} refusals[] = {
    {"preferred-unavailable",
     "the preferred replica (the first one) is not in sync, or its node is not in service"},
    {"draining",
     "the node of the preferred replica is being drained; cancel that with writ node undrain"},
    {"unfit", "the node of the preferred replica is on probation: see writ node list -o json"},
    {"conflict", "the replicas have conflicting records: name the node whose records to keep"},
    {"node-unavailable", "that node holds no replica of the partition, or is not in service"},
    {"no-eligible",
     "no replica that has every acknowledged record is in service; bring its node back, or elect "
     "another with unclean=true"},
};

static void on_elected(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    const struct result_partition *o = r->partitions.n ? &r->partitions.item[0] : NULL;
    if (r->code || !o) {
        api_problem_result(x, r);
        return;
    }
    if (strcmp(o->reason, REFILL_GUARD) == 0) {
        refuse_before_refill(x, p->name, p->node);
        return;
    }
    if (o->code) {
        const char *sentence = o->reason;
        for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++)
            if (slice_eq_str(slice_str(o->reason), refusals[i].reason))
                sentence = refusals[i].sentence;
        api_problem(x, o->code == ERR_NOT_FOUND ? 404 : 409, o->reason, "%s", sentence);
        return;
    }
    struct json_writer w;
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "topic");
    json_put_string(&w, p->name);
    json_name(&w, "partition");
    json_put_int(&w, p->node);
    json_name(&w, "leader");
    json_put_int(&w, o->leader);
    json_name(&w, "leader_epoch");
    json_put_int(&w, o->leader_epoch);
    json_name(&w, "elected");
    json_put_bool(&w, o->reason[0] == '\0');
    json_end_object(&w);
}

void api_elect_leader(struct api_ctx *x)
{
    const struct view_topic *t = api_topic_or_404(x);
    int32_t number;
    if (!t || !take_partition(x, t, &number))
        return;
    const struct view_partition *at = &t->partition[number];
    bool unclean = slice_eq_str(api_query(x, "unclean"), "true");
    int32_t chosen;
    if (!take_node(x, at, unclean, &chosen))
        return;
    if (view_conflict_of(t, number) && (chosen < 0 || !api_accepts_loss(x))) {
        refuse_conflict(x, t, number, chosen);
        return;
    }
    int32_t next = chosen >= 0 ? chosen : next_leader(x->view, at);
    if (at->leader < 0 && next < 0) {
        api_problem(x, 409, "no-eligible",
                    "no replica of partition %d of %.*s is in service: start a node that holds it "
                    "(%s)",
                    number, SLICE_FMT(t->name), ids(x, at->replicas, at->replicas_n));
        return;
    }
    if (unclean && at->leader < 0 && !api_accepts_loss(x)) {
        if (chosen < 0 && deferral_awaits_comparison(x->view, t, number))
            refuse_comparison(x, t, number);
        else
            refuse_loss(x, t, number, next);
        return;
    }
    struct request *r = api_request_new(x, REQUEST_ELECT);
    api_take_accept(x, r);
    struct request_partition *one = arena_zalloc(&r->arena, 1, sizeof *one);
    /* Without the guard, the election stays clean even if the leader goes at this moment. */
    *one = (struct request_partition){
        .topic = t->id, .partition = number, .unclean = unclean && api_accepts_loss(x)};
    int32_t *node = arena_alloc(&r->arena, sizeof *node);
    *node = chosen;
    one->replica = node;
    one->replicas_n = chosen >= 0;
    r->partitions.item = one;
    r->partitions.n = 1;
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, t->name);
    p->node = number;
    p->on_result = on_elected;
    api_ask_catalogue(x, r, p);
}
