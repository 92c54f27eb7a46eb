/* The state of a transactional ID, in memory and in its log record. */
#include "txn/internal.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "txn/state_value.h"

#include <string.h>

enum { VALUE_VERSION = 0 };

struct txn_id *id_new(struct txn_coordinator *c, struct slice name)
{
    struct txn_id *t = MEM_NEW(struct txn_id);
    t->name = slice_of(mem_strndup((const char *)name.p, name.n), name.n);
    t->former_id = t->inherited = t->started_ms = -1;
    t->former_epoch = -1;
    t->decided_ms = INT64_MIN;
    t->timeout_at_ms = t->tidy_at_ms = t->mark_at_ms = INT64_MAX;
    map_put(&c->ids, t->name, t);
    return t;
}

void id_free(struct txn_coordinator *c, struct txn_id *t)
{
    id_wake(c, t);
    deadlines_remove(&c->timers, &t->timer);
    deadlines_remove(&c->storing, &t->storing);
    mem_free((void *)t->name.p);
    mem_free(t->place);
    mem_free(t);
}

/* While markers are outstanding, the timeout is checked only when they are resent. */
void id_schedule(struct txn_coordinator *c, struct txn_id *t)
{
    int64_t own = t->ending ? t->mark_at_ms : t->open ? t->timeout_at_ms : t->expire_at_ms;
    int64_t at = min_i64(own, t->tidy_at_ms);
    if (t->timer.place && t->timer.at_ms <= at)
        return; /* the earlier timer will reschedule it */
    deadlines_remove(&c->timers, &t->timer);
    deadlines_add(&c->timers, &t->timer, at);
}

int16_t id_wait(struct txn_id *t, uint64_t request)
{
    if (t->waiters_n == TXN_WAITERS_MAX) { /* drop the oldest, which its client has abandoned */
        t->waiters_n--;
        memmove(t->waiter, t->waiter + 1, t->waiters_n * sizeof *t->waiter);
    }
    t->waiter[t->waiters_n++] = request;
    return TXN_WAIT;
}

void id_wake(struct txn_coordinator *c, struct txn_id *t)
{
    for (size_t i = 0; i < t->waiters_n; i++)
        txn_out_wake(c->config.out, t->waiter[i]);
    t->waiters_n = 0;
}

/* ---- partitions ---- */

static int partition_compare(const struct txn_partition *a, const struct txn_partition *b)
{
    int order = memcmp(a->topic, b->topic, sizeof a->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static size_t place_index(const struct txn_id *t, const struct txn_partition *at)
{
    size_t low = 0, high = t->places_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (partition_compare(&t->place[middle].at, at) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct place *place_find(const struct txn_id *t, const struct txn_partition *at)
{
    size_t i = place_index(t, at);
    return i < t->places_n && !partition_compare(&t->place[i].at, at) ? &t->place[i] : NULL;
}

struct place *place_new(struct txn_id *t, const struct txn_partition *at)
{
    size_t i = place_index(t, at);
    MEM_ROOM(t->place, t->places_n, t->places_cap, 2);
    memmove(t->place + i + 1, t->place + i, (t->places_n++ - i) * sizeof *t->place);
    t->place[i] = (struct place){.at = *at, .permitted = -1};
    return &t->place[i];
}

/* ---- records ---- */

void id_tidy_soon(struct txn_coordinator *c, struct txn_id *t)
{
    t->tidy_at_ms = min_i64(t->tidy_at_ms, c->now.now_ms + TXN_TIDY_MS);
    id_schedule(c, t);
}

/* Also removes the partitions that are neither listed nor awaiting a marker. Returns true if
 * some are listed but not added. */
static bool places_encode(struct txn_id *t, struct arena *a, struct wire_txn_state_value *v)
{
    bool spare = false;
    v->places = arena_zalloc(a, t->places_n, sizeof *v->places);
    for (size_t i = 0; i < t->places_n; i++) {
        const struct place p = t->place[i];
        if (!p.listed && !p.unmarked)
            continue;
        struct wire_txn_state_value_place *o = &v->places[v->places_n];
        t->place[v->places_n++] = p;
        memcpy(o->topic_id, p.at.topic, sizeof o->topic_id);
        o->partition = p.at.partition;
        o->listed = p.listed;
        o->unmarked = p.unmarked;
        spare |= p.listed && !p.added;
    }
    t->places_n = (size_t)v->places_n;
    return spare;
}

void id_write(struct txn_coordinator *c, struct txn_id *t, bool needed)
{
    struct wire_txn_state_value v = {.producer_id = t->producer_id,
                                     .epoch = t->epoch,
                                     .former_id = t->former_id,
                                     .former_epoch = t->former_epoch,
                                     .timeout_ms = t->timeout_ms,
                                     .number = t->number,
                                     .open = t->open && !t->unsure,
                                     .doomed = t->doomed,
                                     .started_ms = t->started_ms,
                                     .result = (int8_t)t->result,
                                     .ending = (int8_t)t->ending,
                                     .written_ms = c->now.day_ms};
    arena_reset(&c->arena);
    bool spare = places_encode(t, &c->arena, &v);
    bytes_clear(&c->value);
    bytes_add_be16(&c->value, VALUE_VERSION);
    int code = wire_encode_data(WIRE_DATA_txn_state_value, VALUE_VERSION, &v, &c->value);
    ASSERT(code == 0);
    uint64_t number = c->config.put(c->config.arg, t->name, bytes_slice(&c->value));
    if (needed) {
        t->needed = number;
        if (!t->storing.place)
            deadlines_add(&c->storing, &t->storing, (int64_t)number);
    }
    t->tidy_at_ms = spare ? c->now.now_ms + TXN_TIDY_MS : INT64_MAX;
    t->expire_at_ms = c->now.now_ms + TXN_EXPIRY_DEFAULT_MS;
    id_schedule(c, t);
}

/* Returns the remainder of a period of `span_ms` that began at wall-clock time `began_ms`. In
 * case the clock is wrong, the result is at least min(least_ms, span_ms). */
static int64_t left_ms(struct txn_time now, int64_t began_ms, int64_t span_ms, int64_t least_ms)
{
    int64_t passed = began_ms >= 0 && now.day_ms > began_ms ? now.day_ms - began_ms : 0;
    return span_ms - min_i64(passed, span_ms - min_i64(least_ms, span_ms));
}

static void places_load(struct txn_id *t, const struct wire_txn_state_value *v)
{
    for (int32_t i = 0; i < v->places_n; i++) {
        struct txn_partition at = {.partition = v->places[i].partition};
        memcpy(at.topic, v->places[i].topic_id, sizeof at.topic);
        if (place_find(t, &at))
            continue;
        struct place *p = place_new(t, &at);
        p->listed = p->added = v->places[i].listed;
        p->unmarked = t->ending && v->places[i].unmarked;
        p->used = t->number;
        t->open |= p->added;
        t->unmarked_n += p->unmarked;
    }
}

bool txn_coordinator_load(struct txn_coordinator *c, struct slice id, struct slice value,
                          struct txn_time now)
{
    void *decoded;
    c->now = now;
    arena_reset(&c->arena);
    if (value.n < 2 || be16_get(value.p) != VALUE_VERSION || map_get(&c->ids, id) ||
        wire_decode_data(WIRE_DATA_txn_state_value, VALUE_VERSION,
                         slice_of(value.p + 2, value.n - 2), &c->arena, &decoded, NULL))
        return false;
    const struct wire_txn_state_value *v = decoded;
    if (v->producer_id < 0 || v->epoch < 0 || v->timeout_ms <= 0 || v->number < 0 ||
        v->number > INT64_MAX / 2 || (uint8_t)v->result > RESULT_ABORT ||
        (uint8_t)v->ending > ENDING_PROBE_FENCE || v->places_n > TXN_PARTITIONS_MAX)
        return false;
    struct txn_id *t = id_new(c, id);
    t->producer_id = v->producer_id;
    t->epoch = v->epoch;
    t->former_id = v->former_id;
    t->former_epoch = v->former_epoch;
    t->timeout_ms = v->timeout_ms;
    t->number = t->inherited = v->number;
    t->result = (enum result)v->result;
    t->ending = (enum ending)v->ending;
    t->open = v->open;
    places_load(t, v);
    t->unsure = t->open && !v->open;
    t->doomed = t->open && v->doomed;
    t->started_ms = t->unsure ? now.day_ms : v->started_ms;
    t->timeout_at_ms = now.now_ms + left_ms(now, t->started_ms, t->timeout_ms, TXN_GRACE_MS);
    t->expire_at_ms =
        now.now_ms + left_ms(now, v->written_ms, TXN_EXPIRY_DEFAULT_MS, TXN_EXPIRY_LEAST_MS);
    t->mark_at_ms = t->ending ? now.now_ms : INT64_MAX;
    t->mark_pause_ms = TXN_MARK_AGAIN_MS;
    id_schedule(c, t);
    return true;
}

bool txn_state_is_committing(const struct wire_txn_state_value *v)
{
    return v->ending == ENDING_DECIDED && v->result == RESULT_COMMIT;
}
