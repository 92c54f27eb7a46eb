/* GET /v1/activity/topics. Each node sends one row for each of its active flows, and the node that
 * responds adds them to the topics that match. */
#include "api/access/self_service.h"
#include "api/activity.h"
#include "api/health/health.h"

#include "api/access/internal.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/saturate.h"
#include "catalogue/features.h"
#include "policy/deprecation.h"

#include <stdlib.h>

/* The values of a topic. The first three are rates. */
enum { REJECTED_HOUR = ACTIVITY_COUNTS, LAG, LAG_MS, STORED, SIZE, PARTITIONS, VALUES };
/* A row is the topic's ID and five numbers. The first is 0 for a producer, which has its rates and
 * REJECTED_HOUR. For a group it is a hash of the name; then follow the time of the measurement, LAG
 * and LAG_MS. ROW_SIZES is followed by STORED, SIZE and PARTITIONS, for the partitions that the
 * node leads. One byte after the last row means that the disk is full. ROW_HIDDEN stands for a
 * group that the caller may not see. */
enum { ROW_SIZES = -1, ROW_HIDDEN = -2 };
enum { ROW_NUMBERS = 5, ROW_KEY_BYTES = FLOW_TOPIC_ID_BYTES + 8 };
enum { ROW_BYTES = FLOW_TOPIC_ID_BYTES + 8 * ROW_NUMBERS };
enum { LAG_VALID_MS = 5 * FLOW_MINUTE_MS }; /* measurements stop when a group is deleted */

/* In the order of the choices of PARAM_TOPIC_SORT. */
enum { SORT_NAME, SORT_TEAM, SORT_TEXTS };
static const size_t sort_value[] = {ACTIVITY_RECORDS, ACTIVITY_BYTES, REJECTED_HOUR, LAG,
                                    LAG_MS,           STORED,         SIZE};

/* ---- On every node ---- */

struct scan {
    const struct api_ctx *asker;
    int64_t now_ms;
    struct slice first, last; /* the topics of interest; empty: all */
};

static bool is_in_range(const struct scan *s, struct slice topic)
{
    return !s->last.n || (slice_cmp(topic, s->first) >= 0 && slice_cmp(topic, s->last) <= 0);
}

static void write_row(const uint8_t *topic_id, const int64_t number[ROW_NUMBERS], struct bytes *out)
{
    bytes_add(out, topic_id, FLOW_TOPIC_ID_BYTES);
    for (size_t k = 0; k < ROW_NUMBERS; k++)
        bytes_add_be64(out, (uint64_t)number[k]);
}

static bool fill_row(const struct scan *s, const struct flow *f, int64_t number[ROW_NUMBERS])
{
    if (!is_in_range(s, f->id.topic))
        return false;
    if (f->id.kind == FLOW_PRODUCER && f->history) {
        int64_t minute = s->now_ms / FLOW_MINUTE_MS;
        activity_add_rates(f, s->now_ms, number + 1);
        for (int64_t i = 0; f->total.rejected && i < FLOW_MINUTES; i++)
            number[1 + REJECTED_HOUR] += flow_minute_at(f, minute - i).rejected;
        return true;
    }
    if (f->id.kind != FLOW_GROUP || s->now_ms - f->lag.measured_ms >= LAG_VALID_MS)
        return false;
    if (!api_sees_reader(s->asker, f->id.name, f->id.topic)) {
        number[0] = ROW_HIDDEN;
        return api_sees_topic(s->asker, f->id.topic);
    }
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
        if (fill_row(arg, f, number))
            write_row(f->id.topic_id, number, out);
    }
}

/* The partitions of a topic are adjacent in the report. */
static void scan_partitions(const void *arg, const struct report *report, struct bytes *out)
{
    const struct scan *s = arg;
    for (size_t i = 0; i < report->partitions_n;) {
        struct slice name = report->partition[i].topic;
        int64_t number[ROW_NUMBERS] = {ROW_SIZES};
        for (; i < report->partitions_n && slice_eq(report->partition[i].topic, name); i++) {
            const struct report_partition *p = &report->partition[i];
            if (!p->leads)
                continue;
            if (p->high_watermark > p->log_start_offset)
                number[1] = saturated_sum(number[1], p->high_watermark - p->log_start_offset);
            number[2] += p->total_bytes;
            number[3]++;
        }
        const struct view_topic *t =
            number[3] && is_in_range(s, name) ? view_topic_by_name(s->asker->view, name) : NULL;
        if (t)
            write_row(t->id.bytes, number, out);
    }
}

/* ---- On the node that responds ---- */

struct query {
    struct listing listing;
    struct slice team, mode, tag; /* valid only until the nodes are asked */
    bool derived, only_unavailable;
    struct item *item; /* the topics that match, in the order of their names */
    size_t n;
};

struct item {
    const struct view_topic *topic;
    struct slice team;
    int64_t value[VALUES], groups;
    bool is_discovered; /* the caller may see its contract, but not its activity */
    bool has_hidden_groups;
};

/* NAME, NAME=VALUE, or "NAME: VALUE" as in a document. */
static bool has_tag(const struct contract *c, struct slice wanted)
{
    for (size_t i = 0; c && i < c->tag_names.n; i++) {
        struct slice name = c->tag_names.item[i];
        if (!slice_starts(wanted, name))
            continue;
        struct slice rest = slice_of(wanted.p + name.n, wanted.n - name.n);
        if (!rest.n ||
            ((slice_take(&rest, "=") || slice_take(&rest, ": ") || slice_take(&rest, ":")) &&
             slice_eq(rest, c->tag_values.item[i])))
            return true;
    }
    return false;
}

static bool finds_in_contract(const struct listing *l, const struct contract *c)
{
    for (size_t i = 0; i < c->tag_names.n; i++)
        if (listing_finds(l, c->tag_names.item[i]) || listing_finds(l, c->tag_values.item[i]))
            return true;
    return listing_finds(l, c->type) || listing_finds(l, c->description) || has_tag(c, l->search);
}

static bool matches(const struct query *q, const struct item *item)
{
    const struct view_topic *t = item->topic;
    const struct listing *l = &q->listing;
    if (t->internal || t->deleted || (!q->derived && view_is_derived(t)) ||
        (q->team.n && !slice_eq(q->team, item->team)) ||
        (q->tag.n && !has_tag(t->contract, q->tag)) ||
        (q->mode.n && !slice_eq_str(q->mode, api_topic_mode(t))))
        return false;
    return listing_finds(l, t->name) || listing_finds(l, item->team) ||
           (t->contract && finds_in_contract(l, t->contract));
}

static size_t find_topics(struct api_ctx *x, const struct query *q, struct item *item)
{
    bool sees_all = api_sees_all_topics(x);
    size_t n = 0;
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        item[n] = (struct item){
            .topic = t, .team = view_topic_team(x->view, t), .value = {[LAG] = -1, [LAG_MS] = -1}};
        if (!matches(q, &item[n]))
            continue;
        item[n].is_discovered = !sees_all && !api_sees_topic(x, t->name);
        n += !item[n].is_discovered || api_discovers_topic(x, t->name);
    }
    return n;
}

static int64_t number_at(const uint8_t *row, size_t i)
{
    return (int64_t)be64_get(row + FLOW_TOPIC_ID_BYTES + 8 * i);
}

/* A hash table for keys whose first and last 8 bytes are random already. */
struct table {
    struct slot {
        const uint8_t *key;
        struct item *item;
    } * slot;
    size_t size, key_bytes;
};

static struct table table_new(struct arena *a, size_t most, size_t key_bytes)
{
    return (struct table){arena_zalloc(a, 2 * most + 1, sizeof(struct slot)), 2 * most + 1,
                          key_bytes};
}

/* The slot that has the key, or the empty one in which it belongs. */
static struct slot *table_slot(const struct table *t, const uint8_t *key)
{
    size_t i = (be64_get(key) ^ be64_get(key + t->key_bytes - 8)) % t->size;
    while (t->slot[i].key && memcmp(t->slot[i].key, key, t->key_bytes) != 0)
        i = i + 1 < t->size ? i + 1 : 0;
    return &t->slot[i];
}

/* A group's previous coordinator still has an old measurement, so only the newest one counts. */
static void add_row(const struct table *topics, const struct table *groups, const uint8_t *row)
{
    struct item *item = table_slot(topics, row)->item;
    if (!item || item->is_discovered)
        return;
    if (number_at(row, 0) == 0) {
        for (size_t i = 0; i <= REJECTED_HOUR; i++)
            item->value[i] = saturated_sum(item->value[i], number_at(row, 1 + i));
    } else if (number_at(row, 0) == ROW_HIDDEN) {
        item->has_hidden_groups = true;
    } else if (number_at(row, 0) == ROW_SIZES) {
        for (size_t i = STORED; i <= PARTITIONS; i++)
            item->value[i] = saturated_sum(item->value[i], number_at(row, 1 + i - STORED));
    } else {
        struct slot *s = table_slot(groups, row);
        if (!s->key || number_at(s->key, 1) < number_at(row, 1))
            *s = (struct slot){row, item};
    }
}

static void add_activity(struct arena *a, struct item *item, size_t n, const struct api_part *part,
                         size_t parts_n)
{
    size_t rows_n = 0;
    for (size_t i = 0; i < parts_n; i++)
        rows_n += part[i].body.n / ROW_BYTES;
    struct table topics = table_new(a, n, FLOW_TOPIC_ID_BYTES),
                 groups = table_new(a, rows_n, ROW_KEY_BYTES);
    for (size_t i = 0; i < n; i++)
        *table_slot(&topics, item[i].topic->id.bytes) =
            (struct slot){item[i].topic->id.bytes, &item[i]};
    for (size_t i = 0; i < parts_n; i++)
        for (size_t at = 0; part[i].status == 200 && at + ROW_BYTES <= part[i].body.n;
             at += ROW_BYTES)
            add_row(&topics, &groups, part[i].body.p + at);
    for (size_t i = 0; i < n; i++) /* a partial sum would look like a small topic */
        if (item[i].value[PARTITIONS] != item[i].topic->partitions_n)
            item[i].value[STORED] = item[i].value[SIZE] = -1;
    for (const struct slot *s = groups.slot; s < groups.slot + groups.size; s++) {
        if (!s->key)
            continue;
        s->item->groups++;
        for (size_t i = 0; i < 2; i++)
            if (number_at(s->key, 2 + i) > s->item->value[LAG + i])
                s->item->value[LAG + i] = number_at(s->key, 2 + i);
    }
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

static void put_item(struct json_writer *w, const struct health_reach *reach,
                     const struct item *item)
{
    const struct view_topic *t = item->topic;
    const struct contract *c = t->contract;
    json_begin_object(w);
    json_member_text(w, "name", t->name);
    json_member_text(w, "team", item->team);
    json_member_text(w, "description", c ? c->description : SLICE_NULL);
    json_member_text(w, "type", c ? c->type : SLICE_NULL);
    json_member_cstr(w, "format", c ? schema_format_name(c->value.format) : NULL);
    health_put(w, "health", health_of_topic(reach, t));
    json_name(w, "tags");
    json_begin_array(w);
    for (size_t i = 0; c && i < c->tag_names.n; i++) {
        json_begin_object(w);
        json_member_string(w, "name", c->tag_names.item[i]);
        json_member_string(w, "value", c->tag_values.item[i]);
        json_end_object(w);
    }
    json_end_array(w);
    if (contract_is_deprecated(c)) {
        json_name(w, "deprecated");
        json_begin_object(w);
        deprecation_put_members(w, c);
        json_end_object(w);
    }
    json_member_known(w, "stored_records", item->value[STORED]);
    json_member_known(w, "size_bytes", item->value[SIZE]);
    json_member_cstr(w, "mode", api_topic_mode(t));
    json_member_int(w, "partitions", t->partitions_n);
    json_member_bool(w, "derived", view_is_derived(t));
    activity_put_rates(w, item->value);
    json_member_int(w, "rejected_last_hour", item->value[REJECTED_HOUR]);
    json_member_int(w, "groups", item->groups);
    if (item->has_hidden_groups || item->is_discovered)
        json_member_bool(w, "groups_hidden", true);
    if (item->is_discovered)
        json_member_bool(w, "discovered", true);
    json_member_bool(w, "behind", health_is_behind(item->value[LAG_MS]));
    json_member_known(w, "lag", item->value[LAG]);
    json_name(w, "lag_seconds");
    activity_put_thousandths(w, item->value[LAG_MS]);
    json_end_object(w);
}

static size_t page_start(const struct query *q)
{
    return q->listing.skip < q->n ? q->listing.skip : q->n;
}

static size_t page_size(const struct query *q)
{
    size_t left = q->n - page_start(q);
    return left < q->listing.limit ? left : q->listing.limit;
}

/* The items whose numbers are needed. In the order of names, those of the page are enough. */
static struct item *needed_items(const struct query *q, size_t *n)
{
    bool knows_page = q->listing.sort == SORT_NAME && !q->only_unavailable;
    *n = knows_page ? page_size(q) : q->n;
    if (!knows_page)
        return q->item;
    return q->item + (q->listing.descending ? q->n - page_start(q) - *n : page_start(q));
}

static void keep_unavailable(struct query *q, const struct health_reach *reach)
{
    size_t kept = 0;
    for (size_t i = 0; i < q->n; i++)
        if (health_of_topic(reach, q->item[i].topic).state == HEALTH_CRITICAL)
            q->item[kept++] = q->item[i];
    q->n = kept;
}

static void on_rows(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                    size_t parts_n)
{
    struct query *q = p->state;
    const struct health_reach reach = health_reach(x, part, parts_n);
    for (size_t i = 0; i < parts_n; i++)
        reach.disk_full[i] = part[i].status == 200 && part[i].body.n % ROW_BYTES == 1;
    if (q->only_unavailable)
        keep_unavailable(q, &reach);
    struct json_writer w;
    size_t n;
    struct item *needed = needed_items(q, &n);
    add_activity(x->arena, needed, n, part, parts_n);
    const struct rank *page = sort_items(x, &q->listing, q->item, q->n) + page_start(q);
    api_begin_list(x, &w);
    for (size_t i = 0; i < page_size(q); i++)
        put_item(&w, &reach, page[i].item);
    listing_end(&q->listing, &w, q->n, part, parts_n);
}

static void ask_for_rows(struct api_ctx *x, struct api_pending *p)
{
    struct scan *s = arena_alloc(&p->arena, sizeof *s);
    *s = (struct scan){.asker = api_keep_asker(x, p),
                       .now_ms = x->call->now_ms,
                       .first = arena_copy(&p->arena, api_query(x, "first")),
                       .last = arena_copy(&p->arena, api_query(x, "last"))};
    p->question.scan =
        (struct api_scan){scan_flows, s, api_query(x, "sizes").n ? scan_partitions : NULL};
    activity_ask_scan(x, p);
}

void api_list_topic_activity(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (activity_is_part(x)) {
        ask_for_rows(x, p);
        return;
    }
    struct query *q = p->state = arena_alloc(&p->arena, sizeof *q);
    *q = (struct query){.team = api_query(x, "team"),
                        .mode = api_query(x, "mode"),
                        .tag = api_query(x, "tag"),
                        .only_unavailable = api_query(x, "availability").n > 0,
                        .derived = !slice_eq_str(api_query(x, "derived"), "false")};
    if (!listing_read(x, PARAM_TOPIC_SORT, SORT_TEXTS, &p->arena, &q->listing)) {
        api_pending_free(p);
        return;
    }
    p->question.view = view_ref(x->view); /* the items point into it */
    q->item = arena_alloc(&p->arena, (x->view->topics_n + 1) * sizeof *q->item);
    q->n = find_topics(x, q, q->item);
    size_t n;
    const struct item *needed = needed_items(q, &n);
    const char *range = n == 0 ? "first=-&last=-"
                               : arena_printf(x->arena, "sizes=true&first=%.*s&last=%.*s",
                                              SLICE_FMT(needed[0].topic->name),
                                              SLICE_FMT(needed[n - 1].topic->name));
    p->on_gathered = on_rows;
    api_gather_all(x, p, x->call->path, slice_str(range));
}
