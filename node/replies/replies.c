#include "replies/replies.h"

#include "base/check.h"
#include "base/json_write.h"
#include "base/map.h"
#include "base/mem.h"
#include "events/loop/loop.h"
#include "replies/checker.h"

#include <stdio.h>

enum { FOLLOW_MS = 100 }; /* each save changes the view */

struct replies {
    struct checker_pool pool;
    struct map by_key; /* struct checker */
    uint64_t view_version;
    struct gateway_timer timer;
    bool is_stopping;
};

static struct checker *checker_of(const struct map *by_key, uint64_t key)
{
    return map_get(by_key, slice_of(&key, sizeof key));
}

static void follow_view(void *arg)
{
    struct replies *s = arg;
    struct gateway *g = s->pool.gateway;
    const struct view *v = gateway_view(g);
    struct map old = s->by_key;
    map_init(&s->by_key, gateway_seed(g));
    s->view_version = v->version;
    for (size_t i = 0; !s->is_stopping && i < view_relations_count(v); i++) {
        const struct view_relation *r = view_relation_at(v, i);
        struct slice key = slice_of(&r->key, sizeof r->key);
        if (view_relation_node(v, r) != gateway_node_id(g))
            continue;
        struct checker *c = map_remove(&old, key);
        map_put(&s->by_key, key, c ? c : checker_start(&s->pool, r->key));
    }
    for (struct map_iter it = {0}; map_next(&old, &it);)
        checker_stop(it.value);
    map_free(&old);
}

static void on_view(void *state)
{
    struct replies *s = state;
    if (!s->is_stopping && !gateway_timer_is_running(&s->timer))
        gateway_timer_start(s->pool.gateway, &s->timer, FOLLOW_MS, follow_view, s);
}

static void *open_replies(struct gateway *g)
{
    struct replies *s = MEM_NEW(struct replies);
    s->pool.gateway = g;
    map_init(&s->by_key, gateway_seed(g));
    return s;
}

static void close_replies(void *state)
{
    struct replies *s = state;
    ASSERT(s->pool.checkers_n == 0);
    map_free(&s->by_key);
    mem_free(s);
}

static const struct gateway_service service = {open_replies, on_view, close_replies};

static struct replies *current_replies(struct gateway *g)
{
    struct replies *s = gateway_service(g, &service);
    if (s->view_version != gateway_view(g)->version)
        follow_view(s);
    return s;
}

void replies_start(struct gateway *g)
{
    on_view(gateway_service(g, &service));
}

void replies_query(struct gateway *g, const struct overdue_query *q)
{
    struct checker *c = checker_of(&current_replies(g)->by_key, q->key);
    struct err err;
    if (c) {
        checker_query(c, q);
    } else {
        (void)err_set(&err, ERR_UNAVAILABLE, "this node does not check these replies");
        q->done(q->arg, NULL, &err);
    }
}

void replies_reset(struct gateway *g)
{
    const struct replies *s = current_replies(g);
    for (struct map_iter it = {0}; map_next(&s->by_key, &it);)
        checker_reset(it.value);
}

void replies_stop(struct gateway *g)
{
    struct replies *s = gateway_service(g, &service);
    s->is_stopping = true;
    gateway_timer_stop(g, &s->timer);
    if (s->by_key.n > 0)
        follow_view(s);
}

bool replies_are_stopped(struct gateway *g)
{
    const struct replies *s = gateway_service(g, &service);
    return s->pool.checkers_n == 0;
}

/* ---- Metrics. Relations of one service with the same `to` share their series. ---- */

enum series {
    SERIES_OVERDUE,
    SERIES_UNKNOWN,
    SERIES_PENDING,
    SERIES_WITHOUT_ID,
    SERIES_CHECKING,
    SERIES_N
};

struct metric_row {
    struct slice label[3];
    int64_t value[SERIES_N];
    bool lacks_counts;
    struct reply_times times;
};

struct metric_rows {
    struct metric_row *item;
    size_t n, cap;
};

static struct metric_row *row_of(struct metric_rows *all, const struct view_relation *r)
{
    for (size_t i = all->n; i-- > 0 && slice_eq(all->item[i].label[0], r->service->name);)
        if (slice_eq(all->item[i].label[2], r->reply->to))
            return &all->item[i];
    MEM_ROOM(all->item, all->n, all->cap, 8);
    all->item[all->n] = (struct metric_row){
        .label = {r->service->name, r->service->team, r->reply->to}, .value[SERIES_CHECKING] = 1};
    return &all->item[all->n++];
}

static void add_to_row(struct metric_row *row, const struct checker *c)
{
    const struct relation_status *s = checker_status(c);
    row->lacks_counts |= s->checked_ms == 0;
    row->value[SERIES_OVERDUE] += s->overdue;
    row->value[SERIES_UNKNOWN] += s->unknown;
    row->value[SERIES_PENDING] += s->pending;
    row->value[SERIES_WITHOUT_ID] += s->without_id;
    row->value[SERIES_CHECKING] &= s->state == RELATION_CHECKING;
    row->times.sum_ms += checker_times(c)->sum_ms;
    for (size_t i = 0; i < REPLY_TIME_BUCKETS; i++)
        row->times.count[i] += checker_times(c)->count[i];
}

static void add_each(const struct metric_rows *all, enum series series, struct metric_set *out)
{
    for (size_t i = 0; i < all->n; i++)
        if (series == SERIES_CHECKING || !all->item[i].lacks_counts)
            metric_add(out, (double)all->item[i].value[series], all->item[i].label, 3);
}

static void add_times(const struct metric_rows *all, struct metric_set *out)
{
    struct metric_bucket bucket[REPLY_TIME_BUCKETS] = {0};
    for (size_t k = 0; k < REPLY_TIME_BUCKETS - 1; k++)
        (void)snprintf(bucket[k].le, sizeof bucket[k].le, "%g",
                       (double)reply_time_bound_ms[k] / 1000);
    for (size_t i = 0; i < all->n; i++) {
        const struct metric_row *row = &all->item[i];
        for (size_t k = 0; k < REPLY_TIME_BUCKETS; k++)
            bucket[k].count = row->times.count[k];
        metric_add_histogram(out, (double)row->times.sum_ms / 1000, row->label, 3, bucket,
                             REPLY_TIME_BUCKETS);
    }
}

static void put_unanswered(const struct metric_rows *all, struct bytes *out)
{
    struct json_writer w;
    size_t written_n = 0;
    json_writer_init(&w, out);
    for (enum series series = SERIES_OVERDUE; series <= SERIES_UNKNOWN; series++) {
        for (size_t i = 0; i < all->n; i++) {
            const struct metric_row *row = &all->item[i];
            if (row->lacks_counts || row->value[series] == 0)
                continue;
            if (written_n++ == 0)
                json_begin_array(&w);
            json_begin_object(&w);
            json_member_string(&w, "service", row->label[0]);
            json_member_string(&w, "team", row->label[1]);
            json_member_string(&w, "topic", row->label[2]);
            json_member_cstr(&w, "state", series == SERIES_OVERDUE ? "overdue" : "unknown");
            json_member_int(&w, "replies", row->value[series]);
            json_end_object(&w);
        }
    }
    if (written_n > 0)
        json_end_array(&w);
}

void replies_report(struct gateway *g, struct metric_set *out, struct bytes *unanswered)
{
    const struct replies *s = current_replies(g);
    const struct view *v = gateway_view(g);
    struct metric_rows all = {0};
    for (size_t i = 0; i < view_relations_count(v); i++) {
        const struct view_relation *r = view_relation_at(v, i);
        const struct checker *c = checker_of(&s->by_key, r->key);
        if (c)
            add_to_row(row_of(&all, r), c);
    }
    if (all.n > 0) {
#include "replies/metrics.def"
    }
    put_unanswered(&all, unanswered);
    mem_free(all.item);
}
