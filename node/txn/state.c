/* The state of a transactional ID, in memory and in its log record. */
#include "txn/internal.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "txn/state_value.h"
#include "usage/heap.h"

#include <string.h>

enum { RECORD_OVERHEAD_BYTES = 40 }; /* of a record in a batch, beside its names and value */

static struct slice copy_of(struct slice s)
{
    return slice_of(memcpy(mem_alloc(s.n), s.p, s.n), s.n);
}

uint64_t id_memory_bytes(size_t name_bytes, size_t record_bytes, size_t places)
{
    return heap_bytes(sizeof(struct txn_id)) + heap_bytes(name_bytes) + heap_bytes(record_bytes) +
           heap_map_entry_bytes(name_bytes) + id_table_entry_bytes(name_bytes, 0) +
           heap_bytes(places * sizeof(struct place));
}

void id_count_memory(struct txn_coordinator *c, struct txn_id *t)
{
    int64_t bytes = (int64_t)id_memory_bytes(t->name.n, t->record.n, t->places_cap);
    tenant_count(c, t->tenant, 0, bytes - t->memory_bytes);
    t->memory_bytes = bytes;
}

struct txn_id *id_new(struct txn_coordinator *c, struct slice name, struct tenant *tenant)
{
    struct txn_id *t = MEM_NEW(struct txn_id);
    t->name = copy_of(name);
    t->tenant = tenant;
    t->former_id = t->inherited = t->started_ms = -1;
    t->former_epoch = -1;
    t->decided_ms = INT64_MIN;
    t->timeout_at_ms = t->tidy_at_ms = t->mark_at_ms = INT64_MAX;
    t->finish_at_ms = c->now.now_ms + TXN_TIDY_MS;
    map_put(&c->ids, t->name, t);
    id_table_put(&c->table, t->name, SLICE_LIT(""));
    tenant_count(c, tenant, 1, 0);
    c->live_bytes += (int64_t)(RECORD_OVERHEAD_BYTES + name.n);
    return t;
}

void id_free(struct txn_coordinator *c, struct txn_id *t)
{
    id_wake(c, t);
    deadlines_remove(&c->timers, &t->timer);
    deadlines_remove(&c->storing, &t->storing);
    tenant_count(c, t->tenant, -1, -t->memory_bytes);
    c->live_bytes -= (int64_t)(RECORD_OVERHEAD_BYTES + t->name.n + t->record.n);
    mem_free((void *)t->name.p);
    mem_free((void *)t->record.p);
    mem_free(t->place);
    mem_free(t);
}

void id_set_holder(struct txn_coordinator *c, struct txn_id *t, const struct holder *holder)
{
    struct tenant *former = t->tenant;
    if (!holder || holder == former->holder)
        return;
    t->tenant = tenant_of(c, holder->name);
    tenant_count(c, t->tenant, 1, t->memory_bytes);
    tenant_count(c, former, -1, -t->memory_bytes);
}

/* While markers are outstanding, the timeout is checked only when they are resent. */
void id_schedule(struct txn_coordinator *c, struct txn_id *t)
{
    int64_t own = t->ending ? t->mark_at_ms : t->open ? t->timeout_at_ms : t->finish_at_ms;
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

struct wire_txn_state_value id_record(const struct txn_id *t)
{
    return (struct wire_txn_state_value){.producer_id = t->producer_id,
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
                                         .written_ms = t->written_ms};
}

void id_set_fields(struct txn_id *t, const struct wire_txn_state_value *v)
{
    t->producer_id = v->producer_id;
    t->epoch = v->epoch;
    t->former_id = v->former_id;
    t->former_epoch = v->former_epoch;
    t->timeout_ms = v->timeout_ms;
    t->number = v->number;
    t->result = (enum result)v->result;
    t->written_ms = v->written_ms;
}

struct slice record_encode(struct txn_coordinator *c, const struct wire_txn_state_value *v)
{
    bytes_clear(&c->value);
    bytes_add_be16(&c->value, TXN_VALUE_VERSION);
    int code = wire_encode_data(WIRE_DATA_txn_state_value, TXN_VALUE_VERSION, v, &c->value);
    ASSERT(code == 0);
    return bytes_slice(&c->value);
}

void id_keep_record(struct txn_coordinator *c, struct txn_id *t, struct slice value)
{
    c->live_bytes += (int64_t)value.n - (int64_t)t->record.n;
    mem_free((void *)t->record.p);
    t->record = copy_of(value);
    id_count_memory(c, t);
}

void id_write(struct txn_coordinator *c, struct txn_id *t, bool needed)
{
    t->written_ms = c->now.day_ms;
    struct wire_txn_state_value v = id_record(t);
    arena_reset(&c->arena);
    bool spare = places_encode(t, &c->arena, &v);
    id_keep_record(c, t, record_encode(c, &v));
    uint64_t number = c->config.put(c->config.arg, t->name, t->record, t->tenant->holder);
    if (needed) {
        t->needed = number;
        if (!t->storing.place)
            deadlines_add(&c->storing, &t->storing, (int64_t)number);
    }
    t->tidy_at_ms = spare ? c->now.now_ms + TXN_TIDY_MS : INT64_MAX;
    t->finish_at_ms = c->now.now_ms + TXN_TIDY_MS;
    t->expire_at_ms = c->now.now_ms + TXN_EXPIRY_DEFAULT_MS;
    id_schedule(c, t);
}

bool txn_state_is_committing(const struct wire_txn_state_value *v)
{
    return v->ending == ENDING_DECIDED && v->result == RESULT_COMMIT;
}
