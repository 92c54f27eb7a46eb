/* GET /v1/activity: the last hour of the whole cluster, or of some topics or groups. Each node sums
 * its flows into one series for each name, and the node that responds sums the nodes' series. */
#include "api/activity.h"

#include "api/access/internal.h"
#include "base/codec.h"
#include "base/compare.h"
#include "base/saturate.h"

#include <stdlib.h>

enum { LAG = ACTIVITY_COUNTS, LAG_MS, CURVES };

/* A lag is stored plus 1, as in struct flow_minute; 0 is not measured. */
struct series {
    int64_t rate[ACTIVITY_COUNTS];
    int64_t curve[CURVES][FLOW_MINUTES];
};
enum { SERIES_BYTES = 8 * (ACTIVITY_COUNTS + CURVES * FLOW_MINUTES) };

struct query {
    struct activity_names names; /* none: one series for the whole cluster */
    int64_t now_ms;
    const struct api_ctx *asker;
    struct series *series;
};

static size_t series_n(const struct query *q)
{
    return q->names.n ? q->names.n : 1;
}

static int64_t first_minute(const struct query *q)
{
    return q->now_ms / FLOW_MINUTE_MS - FLOW_MINUTES + 1;
}

static void raise_to(int64_t *value, int64_t other)
{
    *value = other > *value ? other : *value;
}

/* ---- On every node ---- */

static bool is_visible(const struct query *q, const struct flow *f, bool sees_all_topics)
{
    if (q->names.n) { /* it may be of an earlier topic with the same name */
        const struct view_topic *t = view_topic_by_name(q->asker->view, f->id.topic);
        if (!t || memcmp(t->id.bytes, f->id.topic_id, FLOW_TOPIC_ID_BYTES) != 0)
            return false;
    }
    return (sees_all_topics || api_sees_topic(q->asker, f->id.topic)) &&
           (f->id.kind != FLOW_GROUP || api_sees_reader(q->asker, f->id.name, f->id.topic));
}

static void add_flow(const struct query *q, const struct flow *f, struct series *s)
{
    bool counts = q->names.of_groups || f->id.kind == FLOW_PRODUCER;
    if (counts)
        activity_add_rates(f, q->now_ms, s->rate);
    for (int64_t i = 0, first = first_minute(q); i < FLOW_MINUTES; i++) {
        struct flow_minute m = flow_minute_at(f, first + i);
        int64_t *lag = &s->curve[LAG][i], *bytes = &s->curve[ACTIVITY_BYTES][i];
        if (counts) {
            s->curve[ACTIVITY_RECORDS][i] += m.records;
            s->curve[ACTIVITY_REJECTED][i] += m.rejected;
            *bytes = saturated_sum(*bytes, (int64_t)(m.bytes & INT64_MAX));
        }
        /* A group's lag is the sum over its topics; a topic's is the largest of its groups. */
        raise_to(lag, q->names.of_groups && *lag && m.lag_records ? *lag + m.lag_records - 1
                                                                  : m.lag_records);
        raise_to(&s->curve[LAG_MS][i], m.lag_ms);
    }
}

static void scan_flows(const void *arg, const struct flows *table, struct bytes *out)
{
    const struct query *q = arg;
    bool sees_all_topics = api_sees_all_topics(q->asker);
    for (size_t i = 0, n = flows_size(table); i < n; i++) {
        const struct flow *f = flows_at(table, i);
        if (!f->history ||
            (f->id.kind != FLOW_GROUP && (q->names.of_groups || f->id.kind != FLOW_PRODUCER)))
            continue;
        const struct slice *name =
            q->names.n ? bsearch(q->names.of_groups ? &f->id.name : &f->id.topic, q->names.name,
                                 q->names.n, sizeof *name, compare_as_slices)
                       : q->names.name;
        if (name && is_visible(q, f, sees_all_topics))
            add_flow(q, f, &q->series[name - q->names.name]);
    }
    for (const struct series *s = q->series; s < q->series + series_n(q); s++) {
        for (size_t i = 0; i < ACTIVITY_COUNTS; i++)
            bytes_add_be64(out, (uint64_t)s->rate[i]);
        for (size_t k = 0; k < CURVES; k++)
            for (size_t i = 0; i < FLOW_MINUTES; i++)
                bytes_add_be64(out, (uint64_t)s->curve[k][i]);
    }
}

/* ---- On the node that responds ---- */

static void merge(struct series *s, const uint8_t *in)
{
    for (size_t i = 0; i < ACTIVITY_COUNTS; i++, in += 8)
        s->rate[i] = saturated_sum(s->rate[i], (int64_t)be64_get(in));
    for (size_t k = 0; k < CURVES; k++)
        for (size_t i = 0; i < FLOW_MINUTES; i++, in += 8) {
            int64_t value = (int64_t)be64_get(in);
            raise_to(&s->curve[k][i], k < LAG ? saturated_sum(s->curve[k][i], value) : value);
        }
}

static void put_series(struct json_writer *w, const struct slice *name, const struct series *s)
{
    static const char *const names[CURVES] = {"records", "bytes", "rejected", "lag", "lag_seconds"};
    json_begin_object(w);
    json_name(w, "name");
    if (name)
        json_put_string(w, *name);
    else
        json_put_null(w);
    activity_put_rates(w, s->rate);
    for (size_t k = 0; k < CURVES; k++) {
        json_name(w, names[k]);
        json_begin_array(w);
        for (size_t i = 0; i < FLOW_MINUTES; i++) {
            int64_t value = s->curve[k][i] - (k >= LAG);
            if (k == LAG_MS || value < 0)
                activity_put_thousandths(w, value);
            else
                json_put_int(w, value);
        }
        json_end_array(w);
    }
    json_end_object(w);
}

static void on_series(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    const struct query *q = p->state;
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t k = 0; k < series_n(q); k++) {
        for (size_t i = 0; i < n; i++)
            if (part[i].status == 200 && part[i].body.n == series_n(q) * SERIES_BYTES)
                merge(&q->series[k], part[i].body.p + k * SERIES_BYTES);
        put_series(&w, q->names.n ? &q->names.name[k] : NULL, &q->series[k]);
    }
    json_end_array(&w);
    json_member_cstr(&w, "next", NULL);
    json_member_time(&w, "start", first_minute(q) * FLOW_MINUTE_MS);
    json_member_int(&w, "step_seconds", FLOW_MINUTE_MS / 1000);
    api_put_missing(&w, part, n);
    json_end_object(&w);
}

void api_get_activity(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    struct query *q = p->state = arena_zalloc(&p->arena, 1, sizeof *q);
    struct slice query = x->call->query;
    if (!activity_read_names(x, &p->arena, &q->names)) {
        api_pending_free(p);
        return;
    }
    q->series = arena_zalloc(&p->arena, series_n(q), sizeof *q->series);
    q->now_ms = x->call->now_ms;
    if (activity_is_part(x)) {
        (void)time_parse(api_query(x, "until"), &q->now_ms); /* all nodes use the same minutes */
        q->asker = api_keep_asker(x, p);
        p->question.scan = (struct api_scan){scan_flows, q, NULL};
        activity_ask_scan(x, p);
        return;
    }
    p->on_gathered = on_series;
    api_gather_all(x, p, x->call->path,
                   slice_str(arena_printf(x->arena, "until=%s&%.*s", TIME_TEXT(q->now_ms),
                                          (int)query.n, query.n ? (const char *)query.p : "")));
}
