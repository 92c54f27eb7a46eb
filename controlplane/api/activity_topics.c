/* GET /v1/activity/topics. Each node sends one row for each of its active flows, and the node that
 * responds adds them to the topics that match. */
#include "api/activity.h"

#include "base/codec.h"
#include "base/map.h"

#include <stdlib.h>

/* The values of a topic. The first three are rates. */
enum { REJECTED_HOUR = ACTIVITY_COUNTS, LAG, LAG_MS, VALUES };
/* A row is the topic's ID and five numbers. The first is 0 for a producer, which has its rates and
 * REJECTED_HOUR. For a group it is a hash of the name; then follow the time of the measurement, LAG
 * and LAG_MS. */
enum { ROW_NUMBERS = 5, ROW_KEY_BYTES = FLOW_TOPIC_ID_BYTES + 8 };
enum { ROW_BYTES = FLOW_TOPIC_ID_BYTES + 8 * ROW_NUMBERS };
enum { LAG_VALID_MS = 5 * FLOW_MINUTE_MS }; /* measurements stop when a group is deleted */

static const char *const sorts[] = {"name",     "team", "records",     "bytes",
                                    "rejected", "lag",  "lag_seconds", NULL};
enum { SORT_NAME, SORT_TEAM, SORT_TEXTS };
static const size_t sort_value[] = {ACTIVITY_RECORDS, ACTIVITY_BYTES, REJECTED_HOUR, LAG, LAG_MS};

/* ---- On every node ---- */

struct scan {
    const struct api_ctx *asker;
    int64_t now_ms;
};

static bool fill_row(const struct scan *s, const struct flow *f, int64_t number[ROW_NUMBERS])
{
    if (f->id.kind == FLOW_PRODUCER && f->history) {
        int64_t minute = s->now_ms / FLOW_MINUTE_MS;
        activity_add_rates(f, s->now_ms, number + 1);
        for (int64_t i = 0; f->total.rejected && i < FLOW_MINUTES; i++)
            number[1 + REJECTED_HOUR] += flow_minute_at(f, minute - i).rejected;
        return true;
    }
    if (f->id.kind != FLOW_GROUP || s->now_ms - f->lag.measured_ms >= LAG_VALID_MS ||
        !api_sees(s->asker, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, f->id.name))
        return false;
    number[0] = (int64_t)(hash_bytes(f->id.name, 0) >> 1 | 1);
    number[1] = f->lag.measured_ms;
    number[2] = f->lag.records;
    number[3] = f->lag.ms;
    return true;
}

static void scan_flows(const void *arg, const struct flows *table, struct bytes *out)
{
    for (size_t i = 0, n = flows_size(table); i < n; i++) {
        const struct flow *f = flows_at(table, i);
        int64_t number[ROW_NUMBERS] = {0};
        uint8_t row[ROW_BYTES];
        if (!fill_row(arg, f, number))
            continue;
        memcpy(row, f->id.topic_id, FLOW_TOPIC_ID_BYTES);
        for (size_t k = 0; k < ROW_NUMBERS; k++)
            be64_put(row + FLOW_TOPIC_ID_BYTES + 8 * k, (uint64_t)number[k]);
        bytes_add(out, row, sizeof row);
    }
}

/* ---- On the node that responds ---- */

struct query {
    struct listing listing;
    struct slice team, mode;
    bool derived;
};

struct item {
    const struct view_topic *topic;
    struct slice team;
    int64_t value[VALUES], groups;
};

static bool is_derived(const struct view_topic *t)
{
    return view_is_quarantine(t) || view_is_ladder(t) || view_is_object_store(t);
}

static bool matches(const struct query *q, const struct item *item)
{
    const struct view_topic *t = item->topic;
    const struct listing *l = &q->listing;
    if (t->internal || t->deleted || (!q->derived && is_derived(t)) ||
        (q->team.n && !slice_eq(q->team, item->team)) ||
        (q->mode.n && !slice_eq_str(q->mode, api_topic_mode(t))))
        return false;
    return listing_finds(l, t->name) || listing_finds(l, item->team) ||
           (t->contract &&
            (listing_finds(l, t->contract->type) || listing_finds(l, t->contract->description)));
}

/* Returns the number of matching topics, which are in the order of their names. */
static size_t find_topics(struct api_ctx *x, const struct query *q, struct item *item)
{
    bool sees_all = api_sees_all_topics(x);
    size_t n = 0;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        item[n] = (struct item){
            .topic = t, .team = view_topic_team(x->view, t), .value = {[LAG] = -1, [LAG_MS] = -1}};
        n += matches(q, &item[n]) && (sees_all || api_sees_topic(x, t->name));
    }
    return n;
}

static int64_t number_at(const uint8_t *row, size_t i)
{
    return (int64_t)be64_get(row + FLOW_TOPIC_ID_BYTES + 8 * i);
}

/* A group's previous coordinator still has an old measurement, so only the newest one counts. */
static void add_row(const struct map *topics, struct map *groups, uint8_t *row)
{
    struct item *item = map_get(topics, slice_of(row, FLOW_TOPIC_ID_BYTES));
    if (item && number_at(row, 0) == 0) {
        for (size_t i = 0; i <= REJECTED_HOUR; i++)
            item->value[i] = activity_sum(item->value[i], number_at(row, 1 + i));
    } else if (item) {
        const uint8_t *other = map_get(groups, slice_of(row, ROW_KEY_BYTES));
        if (!other || number_at(other, 1) < number_at(row, 1))
            map_put(groups, slice_of(row, ROW_KEY_BYTES), row);
    }
}

static void add_activity(struct item *item, size_t n, const struct api_part *part, size_t parts_n)
{
    struct map topics, groups;
    struct map_iter it = {0};
    map_init(&topics, 0); /* the nodes generate the IDs */
    map_init(&groups, 0);
    for (size_t i = 0; i < n; i++)
        map_put(&topics, slice_of(item[i].topic->id.bytes, FLOW_TOPIC_ID_BYTES), &item[i]);
    for (size_t i = 0; i < parts_n; i++)
        for (size_t at = 0; part[i].status == 200 && at + ROW_BYTES <= part[i].body.n;
             at += ROW_BYTES)
            add_row(&topics, &groups, part[i].body.p + at);
    while (map_next(&groups, &it)) {
        struct item *of = map_get(&topics, slice_of(it.value, FLOW_TOPIC_ID_BYTES));
        of->groups++;
        for (size_t i = 0; i < 2; i++)
            if (number_at(it.value, 2 + i) > of->value[LAG + i])
                of->value[LAG + i] = number_at(it.value, 2 + i);
    }
    map_free(&topics);
    map_free(&groups);
}

/* Equal items stay in the order of their names, and unknown values come last. */
struct rank {
    struct item *item;
    struct slice text;
    int64_t number;
    int direction;
};

static int by_rank(const void *a, const void *b)
{
    const struct rank *x = a, *y = b;
    int order = (x->number < 0) - (y->number < 0);
    if (order == 0)
        order = x->direction * ((x->number > y->number) - (x->number < y->number));
    if (order == 0 && (x->text.n || y->text.n))
        order = x->direction * slice_cmp(x->text, y->text);
    return order ? order : (x->item > y->item) - (x->item < y->item);
}

static struct rank *sort_items(struct api_ctx *x, const struct listing *l, struct item *item,
                               size_t n)
{
    struct rank *rank = arena_zalloc(x->arena, n + 1, sizeof *rank);
    for (size_t i = 0; i < n; i++) {
        rank[i].item = &item[l->sort == SORT_NAME && l->descending ? n - 1 - i : i];
        rank[i].direction = l->descending ? -1 : 1;
        if (l->sort == SORT_TEAM)
            rank[i].text = item[i].team;
        else if (l->sort >= SORT_TEXTS)
            rank[i].number = item[i].value[sort_value[l->sort - SORT_TEXTS]];
    }
    if (l->sort != SORT_NAME)
        qsort(rank, n, sizeof *rank, by_rank);
    return rank;
}

static void put_item(struct json_writer *w, const struct item *item)
{
    const struct view_topic *t = item->topic;
    const struct contract *c = t->contract;
    json_begin_object(w);
    json_member_text(w, "name", t->name);
    json_member_text(w, "team", item->team);
    json_member_text(w, "description", c ? c->description : SLICE_NULL);
    json_member_text(w, "type", c ? c->type : SLICE_NULL);
    json_member_cstr(w, "format", c ? schema_format_name(c->value.format) : NULL);
    json_member_cstr(w, "mode", api_topic_mode(t));
    json_member_int(w, "partitions", t->partitions_n);
    json_member_bool(w, "derived", is_derived(t));
    activity_put_rates(w, item->value);
    json_member_int(w, "rejected_last_hour", item->value[REJECTED_HOUR]);
    json_member_int(w, "groups", item->groups);
    json_member_known(w, "lag", item->value[LAG]);
    json_name(w, "lag_seconds");
    activity_put_thousandths(w, item->value[LAG_MS]);
    json_end_object(w);
}

static void on_rows(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                    size_t parts_n)
{
    const struct query *q = p->state;
    const struct listing *l = &q->listing;
    struct item *item = arena_alloc(x->arena, (x->view->topics_n + 1) * sizeof *item);
    struct json_writer w;
    size_t n = find_topics(x, q, item);
    size_t from = l->skip < n ? l->skip : n, to = n - from < l->limit ? n : from + l->limit;
    if (l->sort == SORT_NAME) /* only the page needs its numbers */
        add_activity(item + (l->descending ? n - to : from), to - from, part, parts_n);
    else
        add_activity(item, n, part, parts_n);
    const struct rank *rank = sort_items(x, l, item, n);
    api_begin_list(x, &w);
    for (size_t i = from; i < to; i++)
        put_item(&w, rank[i].item);
    listing_end(l, &w, n, part, parts_n);
}

void api_list_topic_activity(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (activity_is_part(x)) {
        struct scan *s = arena_alloc(&p->arena, sizeof *s);
        *s = (struct scan){api_keep_asker(x, p), x->call->now_ms};
        p->question.scan = scan_flows;
        p->question.scan_arg = s;
        activity_ask_scan(x, p);
        return;
    }
    struct query *q = p->state = arena_alloc(&p->arena, sizeof *q);
    *q = (struct query){.team = arena_copy(&p->arena, api_query(x, "team")),
                        .mode = arena_copy(&p->arena, api_query(x, "mode")),
                        .derived = !slice_eq_str(api_query(x, "derived"), "false")};
    if (!listing_read(x, sorts, SORT_TEXTS, &p->arena, &q->listing)) {
        api_pending_free(p);
        return;
    }
    p->on_gathered = on_rows;
    api_gather_all(x, p, x->call->path, SLICE_NULL);
}
