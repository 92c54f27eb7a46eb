#include "flows/flows.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "flows/evictions.h"

#include <stdlib.h>

enum {
    EVICTED_SHARE = 16,   /* this fraction goes at once, so that sorting for it is rare */
    RATE_MIN_MS = 5000,   /* a new flow's first batch does not count as a burst */
    LAG_GAP_MS = 7200000, /* after a longer gap, another node may have counted the advance */
    TRANSACTION_IDLE_MS = 3600000, /* then a transactional ID gives way to any other */
    KEY_MAX = 1 + FLOW_TOPIC_ID_BYTES + 3 * (2 + FLOW_TEXT_MAX),
};

struct flows {
    struct map by_key;
    struct flow **flow;
    size_t n, cap, max;
    struct flows_summary summary;
    int64_t created_ms, evicted_ms;
    bool has_merged_summary;
};

struct flows *flows_new(uint64_t seed, size_t max, int64_t now_ms)
{
    struct flows *f = MEM_NEW(struct flows);
    map_init(&f->by_key, seed);
    f->max = max;
    f->summary.since_ms = f->created_ms = now_ms;
    return f;
}

static void flow_free(struct flow *flow)
{
    mem_free((void *)flow->id.principal.p);
    mem_free((void *)flow->id.client_id.p);
    mem_free(flow->history);
    mem_free(flow->transaction);
    mem_free(flow);
}

void flows_free(struct flows *f)
{
    if (!f)
        return;
    for (size_t i = 0; i < f->n; i++)
        flow_free(f->flow[i]);
    map_free(&f->by_key);
    mem_free((void *)f->flow);
    mem_free(f);
}

static struct slice truncated(struct slice s, size_t max)
{
    return slice_of(s.p, s.n < max ? s.n : max);
}

static bool is_unverified(const struct flow_id *id)
{
    return flow_is_traffic(id->kind) && id->kind != FLOW_GROUP && id->name.n == 0 &&
           slice_eq_str(id->principal, "anonymous");
}

static uint8_t *put_text(uint8_t *at, struct slice s)
{
    *at++ = (uint8_t)(s.n >> 8);
    *at++ = (uint8_t)s.n;
    if (s.n)
        memcpy(at, s.p, s.n);
    return at + s.n;
}

static struct slice key_of(const struct flow_id *id, uint8_t key[KEY_MAX])
{
    key[0] = (uint8_t)id->kind;
    memcpy(key + 1, id->topic_id, FLOW_TOPIC_ID_BYTES);
    uint8_t *at = put_text(key + 1 + FLOW_TOPIC_ID_BYTES, truncated(id->name, FLOW_TEXT_MAX));
    if (id->kind != FLOW_GROUP)
        at = put_text(at, truncated(id->principal, FLOW_TEXT_MAX));
    if (is_unverified(id))
        at = put_text(at, truncated(id->client_id, FLOW_CLIENT_ID_MAX));
    return slice_of(key, (size_t)(at - key));
}

const struct flow *flows_find(struct flows *f, const struct flow_id *id)
{
    uint8_t key[KEY_MAX];
    return map_get(&f->by_key, key_of(id, key));
}

static void drop(struct flows *f, struct flow *flow)
{
    uint8_t key[KEY_MAX];
    map_remove(&f->by_key, key_of(&flow->id, key));
    f->flow[flow->index] = f->flow[--f->n];
    f->flow[flow->index]->index = flow->index;
    flow_free(flow);
    f->summary.changes++;
}

static void sort_by(struct flows *f, int (*compare)(const void *, const void *))
{
    if (f->n > 1)
        qsort((void *)f->flow, f->n, sizeof(struct flow *), compare);
    for (size_t i = 0; i < f->n; i++)
        f->flow[i]->index = i;
}

static int newest_first(const void *a, const void *b)
{
    const struct flow *x = *(const struct flow *const *)a, *y = *(const struct flow *const *)b;
    return (x->last_ms < y->last_ms) - (x->last_ms > y->last_ms);
}

/* Clients choose their IDs freely, so while such flows fill a quarter of the table they displace
 * only each other. */
static void evict(struct flows *f)
{
    size_t unverified = 0, left = f->n / EVICTED_SHARE + 1;
    for (size_t i = 0; i < f->n; i++)
        unverified += is_unverified(&f->flow[i]->id);
    bool only_unverified = unverified > f->n / 4;
    sort_by(f, newest_first);
    for (size_t i = f->n; i-- > 0 && left > 0;) {
        if (only_unverified && !is_unverified(&f->flow[i]->id))
            continue;
        f->evicted_ms = max_i64(f->evicted_ms, f->flow[i]->last_ms);
        drop(f, f->flow[i]);
        f->summary.evicted++;
        left--;
    }
}

static void set_text(struct slice *text, struct slice value, size_t max)
{
    value = truncated(value, max);
    if (value.n == 0 || slice_eq(*text, value))
        return;
    mem_free((void *)text->p);
    *text = slice_of(memcpy(mem_alloc(value.n), value.p, value.n), value.n);
}

static struct slice copy_to(uint8_t **at, struct slice s)
{
    struct slice copy = slice_of(*at, s.n);
    if (s.n)
        memcpy(*at, s.p, s.n);
    *at += s.n;
    return copy;
}

static struct flow *add(struct flows *f, const struct flow_id *id, int64_t time_ms)
{
    struct slice topic = truncated(id->topic, FLOW_TEXT_MAX);
    struct slice name = truncated(id->name, FLOW_TEXT_MAX);
    if (f->n >= f->max)
        evict(f);
    struct flow *flow = mem_zalloc(1, sizeof *flow + FLOW_TOPIC_ID_BYTES + topic.n + name.n);
    uint8_t *at = (uint8_t *)(flow + 1);
    flow->id.kind = id->kind;
    flow->id.topic_id = copy_to(&at, slice_of(id->topic_id, FLOW_TOPIC_ID_BYTES)).p;
    flow->id.topic = copy_to(&at, topic);
    flow->id.name = copy_to(&at, name);
    flow->first_ms = flow->last_ms = time_ms;
    if (f->n == f->cap) {
        f->cap = f->cap ? f->cap * 2 : 16;
        f->flow = (struct flow **)mem_realloc((void *)f->flow, f->cap * sizeof(struct flow *));
    }
    flow->index = f->n;
    f->flow[f->n++] = flow;
    f->summary.additions++;
    f->summary.changes++;
    return flow;
}

/* Finds or adds a flow that was active at time_ms. */
static struct flow *touch(struct flows *f, const struct flow_id *id, int64_t time_ms)
{
    uint8_t room[KEY_MAX];
    struct slice key = key_of(id, room);
    struct flow *flow = map_get(&f->by_key, key);
    if (!flow) {
        flow = add(f, id, time_ms);
        map_put(&f->by_key, key, flow);
    }
    if (time_ms >= flow->last_ms || flow->id.principal.n == 0) {
        set_text(&flow->id.principal, id->principal, FLOW_TEXT_MAX);
        set_text(&flow->id.client_id, id->client_id, FLOW_CLIENT_ID_MAX);
    }
    if (time_ms > flow->last_ms) {
        flow->last_ms = time_ms;
        f->summary.changes++;
    }
    return flow;
}

static uint32_t capped(uint64_t v)
{
    return v < UINT32_MAX ? (uint32_t)v : UINT32_MAX;
}

static void add_minute(struct flow *flow, int64_t minute, const struct flow_minute *more)
{
    if (minute < 0 ||
        !(more->records || more->bytes || more->rejected || more->lag_records || more->lag_ms))
        return;
    if (!flow->history)
        flow->history = mem_zalloc(FLOW_MINUTES, sizeof *flow->history);
    /* The second case is a clock that was set back. */
    if (minute - flow->minute >= FLOW_MINUTES || flow->minute - minute >= FLOW_MINUTES) {
        memset(flow->history, 0, FLOW_MINUTES * sizeof *flow->history);
        flow->minute = minute;
    }
    while (flow->minute < minute)
        flow->history[++flow->minute % FLOW_MINUTES] = (struct flow_minute){0};
    struct flow_minute *m = &flow->history[minute % FLOW_MINUTES];
    m->bytes += more->bytes;
    m->records = capped((uint64_t)m->records + more->records);
    m->rejected = capped((uint64_t)m->rejected + more->rejected);
    m->lag_records = more->lag_records > m->lag_records ? more->lag_records : m->lag_records;
    m->lag_ms = more->lag_ms > m->lag_ms ? more->lag_ms : m->lag_ms;
}

static void add_total(struct flows *f, struct flow *flow, struct flow_counts counts)
{
    flow->total.records += counts.records;
    flow->total.bytes += counts.bytes;
    flow->total.rejected += counts.rejected;
    flow->total.neighbours += counts.neighbours;
    f->summary.changes += counts.records || counts.rejected || counts.neighbours;
}

static void add_misplaced(struct flows *f, struct flow *flow, struct flow_counts counts,
                          int64_t time_ms)
{
    if (counts.misplaced == 0)
        return;
    if (counts.layout != flow->total.layout)
        flow->total.misplaced = 0;
    flow->total.misplaced += counts.misplaced;
    flow->total.layout = counts.layout;
    flow->misplaced_ms = max_i64(flow->misplaced_ms, time_ms);
    f->summary.changes++;
}

static bool is_kept_before(const struct flow_transaction *a, const struct flow_transaction *b)
{
    if (!a->hash || !b->hash)
        return a->hash != 0;
    int64_t newer_ms = a->last_ms - b->last_ms;
    return newer_ms > TRANSACTION_IDLE_MS ||
           (newer_ms >= -TRANSACTION_IDLE_MS && a->hash < b->hash);
}

static void add_transaction(struct flow *flow, struct flow_transaction seen)
{
    if (!flow->transaction)
        flow->transaction = mem_zalloc(FLOW_TRANSACTIONS, sizeof *flow->transaction);
    struct flow_transaction *weakest = flow->transaction;
    for (size_t i = 0; i < FLOW_TRANSACTIONS; i++) {
        struct flow_transaction *t = &flow->transaction[i];
        if (t->hash == seen.hash) {
            t->last_ms = seen.last_ms > t->last_ms ? seen.last_ms : t->last_ms;
            return;
        }
        if (is_kept_before(weakest, t))
            weakest = t;
    }
    if (is_kept_before(&seen, weakest))
        *weakest = seen;
}

void flows_count(struct flows *f, const struct flow_id *id, struct flow_counts counts,
                 int64_t now_ms)
{
    struct flow *flow = touch(f, id, now_ms);
    add_total(f, flow, counts);
    if (counts.neighbours > 0)
        flow->neighbours_ms = now_ms;
    add_misplaced(f, flow, counts, now_ms);
    if (id->transactional_id.n > 0) /* all nodes must compute the same hash */
        add_transaction(flow,
                        (struct flow_transaction){hash_bytes(id->transactional_id, 0), now_ms});
    add_minute(flow, now_ms / FLOW_MINUTE_MS,
               &(struct flow_minute){.bytes = counts.bytes,
                                     .records = capped(counts.records),
                                     .rejected = capped(counts.rejected)});
}

void flows_measure(struct flows *f, const struct flow_id *id, const struct flow_lag *lag,
                   int64_t committed_ms)
{
    if (lag->measured_ms - committed_ms > FLOWS_KEEP_MS)
        return;
    if (f->n >= f->max && !flows_find(f, id)) /* or each measurement would evict others */
        return;
    struct flow *flow = touch(f, id, committed_ms);
    const struct flow_lag *before = &flow->lag;
    bool advanced = before->measured_ms && lag->measured_ms - before->measured_ms < LAG_GAP_MS &&
                    before->partitions == lag->partitions && lag->offsets > before->offsets;
    uint64_t records = advanced ? lag->offsets - before->offsets : 0;
    flow->lag = *lag;
    add_total(f, flow, (struct flow_counts){.records = records});
    if (flow->history || records || lag->records > 0) /* an idle group needs no history */
        add_minute(flow, lag->measured_ms / FLOW_MINUTE_MS,
                   &(struct flow_minute){.records = capped(records),
                                         .lag_records = capped((uint64_t)lag->records + 1),
                                         .lag_ms = capped((uint64_t)lag->ms + 1)});
}

void flows_end_round(struct flows *f, int64_t measured_ms)
{
    for (size_t i = 0; i < f->n; i++)
        if (f->flow[i]->lag.measured_ms != measured_ms)
            f->flow[i]->lag = (struct flow_lag){0};
}

void flows_merge(struct flows *f, const struct flow *other)
{
    struct flow *flow = touch(f, &other->id, other->last_ms);
    add_total(f, flow, other->total);
    flow->neighbours_ms = max_i64(flow->neighbours_ms, other->neighbours_ms);
    if (other->total.layout == flow->total.layout || other->misplaced_ms >= flow->misplaced_ms)
        add_misplaced(f, flow, other->total, other->misplaced_ms);
    for (size_t i = 0; other->transaction && i < FLOW_TRANSACTIONS; i++)
        add_transaction(flow, other->transaction[i]);
    if (other->first_ms < flow->first_ms)
        flow->first_ms = other->first_ms;
    if (other->lag.measured_ms > flow->lag.measured_ms)
        flow->lag = other->lag;
    int64_t newest = flow->history && flow->minute > other->minute ? flow->minute : other->minute;
    for (int64_t m = newest - FLOW_MINUTES + 1; other->history && m <= other->minute; m++) {
        struct flow_minute minute = flow_minute_at(other, m);
        add_minute(flow, m, &minute);
    }
}

void flows_expire(struct flows *f, int64_t now_ms)
{
    for (size_t i = f->n; i-- > 0;) {
        struct flow *flow = f->flow[i];
        for (size_t k = 0; flow->transaction && k < FLOW_TRANSACTIONS; k++)
            if (now_ms - flow->transaction[k].last_ms > FLOWS_KEEP_MS)
                flow->transaction[k] = (struct flow_transaction){0};
        if (now_ms - flow->last_ms > FLOWS_KEEP_MS) {
            drop(f, flow);
        } else if (flow->history && now_ms / FLOW_MINUTE_MS - flow->minute >= FLOW_MINUTES) {
            mem_free(flow->history);
            flow->history = NULL;
        }
    }
    if (now_ms - f->evicted_ms > FLOWS_KEEP_MS)
        f->summary.evicted = 0;
}

size_t flows_size(const struct flows *f)
{
    return f->n;
}

const struct flow *flows_at(const struct flows *f, size_t i)
{
    return f->flow[i];
}

static int by_identity(const void *a, const void *b)
{
    const struct flow_id *x = &(*(const struct flow *const *)a)->id;
    const struct flow_id *y = &(*(const struct flow *const *)b)->id;
    int order = slice_cmp(x->topic, y->topic);
    order = order ? order : (int)x->kind - (int)y->kind;
    order = order ? order : slice_cmp(x->name, y->name);
    order = order ? order : slice_cmp(x->principal, y->principal);
    return order ? order : slice_cmp(x->client_id, y->client_id);
}

void flows_sort(struct flows *f)
{
    sort_by(f, by_identity);
}

struct flows_summary flows_summary(const struct flows *f)
{
    return f->summary;
}

void flows_merge_summary(struct flows *f, int64_t since_ms, uint64_t evicted)
{
    if (!f->has_merged_summary || since_ms > f->summary.since_ms)
        f->summary.since_ms = since_ms < f->created_ms ? since_ms : f->created_ms;
    f->has_merged_summary = true;
    f->summary.evicted += evicted;
}

int64_t flows_evicted_ms(const struct flows *f)
{
    return f->evicted_ms;
}

void flows_merge_evicted_ms(struct flows *f, int64_t last_ms)
{
    f->evicted_ms = max_i64(f->evicted_ms, min_i64(last_ms, f->created_ms));
}

struct flow_minute flow_minute_at(const struct flow *flow, int64_t minute)
{
    bool kept = flow->history && minute >= 0 && minute <= flow->minute &&
                flow->minute - minute < FLOW_MINUTES;
    return kept ? flow->history[minute % FLOW_MINUTES] : (struct flow_minute){0};
}

struct flow_rates flow_rates(const struct flow *flow, int64_t now_ms)
{
    struct flow_minute current = flow_minute_at(flow, now_ms / FLOW_MINUTE_MS);
    struct flow_minute previous = flow_minute_at(flow, now_ms / FLOW_MINUTE_MS - 1);
    int64_t span_ms = now_ms - flow->first_ms;
    double weight = 1;
    if (span_ms > FLOW_MINUTE_MS + now_ms % FLOW_MINUTE_MS) { /* it saw all of the previous one */
        span_ms = FLOW_MINUTE_MS;
        weight = 1 - (double)(now_ms % FLOW_MINUTE_MS) / FLOW_MINUTE_MS;
    }
    double seconds = (double)(span_ms > RATE_MIN_MS ? span_ms : RATE_MIN_MS) / 1000;
    return (struct flow_rates){(current.records + weight * previous.records) / seconds,
                               ((double)current.bytes + weight * (double)previous.bytes) / seconds,
                               (current.rejected + weight * previous.rejected) / seconds};
}
