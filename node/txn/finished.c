/* An ID without a transaction keeps only what fencing and a repeated EndTxn need, packed into its
 * entry in the table of all IDs. A request expands it again. Nothing that decides a response is
 * lost that way, so it does not matter when an ID is packed. */
#include "txn/internal.h"

#include "base/codec.h"

/* The size of a finished ID's record in a batch, without the names of the ID and its holder. */
enum { RECORD_BYTES = 96 };

/* The fields are varints. Those that can be -1 are stored plus one. */
enum field {
    FIELD_TENANT,
    FIELD_EXPIRE_AT_MS,
    FIELD_PRODUCER_ID,
    FIELD_EPOCH,
    FIELD_FORMER_ID,
    FIELD_FORMER_EPOCH,
    FIELD_TIMEOUT_MS,
    FIELD_NUMBER,
    FIELD_FLAGS, /* the result, FLAG_INHERITED and FLAG_MOVED */
    FIELD_WRITTEN_MS,
    FIELD_ENDED_BY,
    FIELDS
};
enum { FLAG_INHERITED = 4, FLAG_MOVED = 8, FIELD_MAX_BYTES = 10 };

struct finished finished_unpack(const struct txn_coordinator *c, struct slice packed)
{
    uint64_t field[FIELDS];
    const uint8_t *p = packed.p;
    for (size_t i = 0; i < FIELDS; i++)
        p += varint_get(p, packed.p + packed.n, FIELD_MAX_BYTES, &field[i]);
    return (struct finished){.record = {.producer_id = (int64_t)field[FIELD_PRODUCER_ID],
                                        .epoch = (int16_t)field[FIELD_EPOCH],
                                        .former_id = (int64_t)(field[FIELD_FORMER_ID] - 1),
                                        .former_epoch = (int16_t)(field[FIELD_FORMER_EPOCH] - 1),
                                        .timeout_ms = (int32_t)field[FIELD_TIMEOUT_MS],
                                        .number = (int64_t)field[FIELD_NUMBER],
                                        .started_ms = -1,
                                        .result = (int8_t)(field[FIELD_FLAGS] % FLAG_INHERITED),
                                        .written_ms = (int64_t)(field[FIELD_WRITTEN_MS] - 1)},
                             .tenant = c->tenant[field[FIELD_TENANT]],
                             .expire_at_ms = (int64_t)field[FIELD_EXPIRE_AT_MS],
                             .ended_by = field[FIELD_ENDED_BY],
                             .moved = field[FIELD_FLAGS] & FLAG_MOVED,
                             .is_inherited = field[FIELD_FLAGS] & FLAG_INHERITED};
}

/* Counts a finished ID that is added (1) or removed (-1). */
static void count(struct txn_coordinator *c, struct tenant *t, size_t name_n, size_t packed_n,
                  int64_t sign)
{
    c->live_bytes += sign * (int64_t)(RECORD_BYTES + name_n + t->holder->name.n);
    tenant_count(c, t, sign, sign * (int64_t)id_table_entry_bytes(name_n, packed_n));
}

void finished_put(struct txn_coordinator *c, struct slice name, const struct finished *f)
{
    const struct wire_txn_state_value *v = &f->record;
    const uint64_t field[FIELDS] = {[FIELD_TENANT] = f->tenant->index,
                                    [FIELD_EXPIRE_AT_MS] = (uint64_t)f->expire_at_ms,
                                    [FIELD_PRODUCER_ID] = (uint64_t)v->producer_id,
                                    [FIELD_EPOCH] = (uint64_t)v->epoch,
                                    [FIELD_FORMER_ID] = (uint64_t)v->former_id + 1,
                                    [FIELD_FORMER_EPOCH] = (uint64_t)v->former_epoch + 1,
                                    [FIELD_TIMEOUT_MS] = (uint64_t)v->timeout_ms,
                                    [FIELD_NUMBER] = (uint64_t)v->number,
                                    [FIELD_FLAGS] = (uint64_t)v->result +
                                                    (f->moved ? FLAG_MOVED : 0) +
                                                    (f->is_inherited ? FLAG_INHERITED : 0),
                                    [FIELD_WRITTEN_MS] = (uint64_t)v->written_ms + 1,
                                    [FIELD_ENDED_BY] = f->ended_by};
    uint8_t packed[FIELDS * FIELD_MAX_BYTES];
    size_t n = 0;
    for (size_t i = 0; i < FIELDS; i++)
        n += varint_put(packed + n, field[i]);
    id_table_put(&c->table, name, slice_of(packed, n));
    count(c, f->tenant, name.n, n, 1);
    if (f->expire_at_ms < c->expiry.earliest_ms)
        c->expiry.earliest_ms = f->expire_at_ms;
}

void id_remove(struct txn_coordinator *c, struct slice name)
{
    struct slice packed = id_table_get(&c->table, name);
    if (!packed.p)
        return;
    if (packed.n > 0)
        count(c, finished_unpack(c, packed).tenant, name.n, packed.n, -1);
    else
        id_free(c, map_remove(&c->ids, name));
    id_table_put(&c->table, name, SLICE_NULL);
}

void id_finish(struct txn_coordinator *c, struct txn_id *t)
{
    ASSERT(!t->open && !t->ending && id_is_stored(c, t));
    finished_put(c, t->name,
                 &(struct finished){.record = id_record(t),
                                    .tenant = t->tenant,
                                    .expire_at_ms = t->expire_at_ms,
                                    .ended_by = t->ended_by,
                                    .moved = t->moved,
                                    .is_inherited = t->inherited == t->number});
    map_remove(&c->ids, t->name);
    id_free(c, t);
}

struct txn_id *id_find(struct txn_coordinator *c, struct slice name)
{
    struct txn_id *t = map_get(&c->ids, name);
    struct slice packed = t ? SLICE_NULL : id_table_get(&c->table, name);
    if (!packed.p)
        return t;
    struct finished f = finished_unpack(c, packed);
    t = id_new(c, name, f.tenant);
    count(c, f.tenant, name.n, packed.n, -1);
    id_keep_record(c, t, record_encode(c, &f.record));
    id_set_fields(t, &f.record);
    t->inherited = f.is_inherited ? t->number : -1;
    t->expire_at_ms = f.expire_at_ms;
    t->moved = f.moved;
    t->ended_by = f.ended_by;
    id_schedule(c, t);
    return t;
}

/* ---- scans ---- */

static void cursor_keep(struct bytes *after, struct slice name)
{
    bytes_clear(after);
    bytes_add_slice(after, name);
}

bool txn_sweep(struct txn_coordinator *c, struct bytes *after, size_t ids_max,
               txn_sweep_visit *visit, void *arg, struct txn_time now)
{
    struct id_cursor at = id_table_after(&c->table, bytes_slice(after));
    for (size_t n = 0; n < ids_max; n++) {
        if (!id_table_next(&c->table, &at))
            return false;
        cursor_keep(after, at.name);
        if (at.value.n == 0)
            continue;
        struct finished f = finished_unpack(c, at.value);
        if (!visit(arg, f.tenant->holder, now.now_ms - f.expire_at_ms + TXN_EXPIRY_DEFAULT_MS))
            continue;
        c->config.put(c->config.arg, bytes_slice(after), SLICE_NULL, NULL);
        id_remove(c, bytes_slice(after));
        at = id_table_after(&c->table, bytes_slice(after));
    }
    return true;
}

/* The value is that of the ID's latest record, so repeating it is safe at any time. */
bool txn_coordinator_repeat(struct txn_coordinator *c, bool from_start)
{
    if (from_start)
        bytes_clear(&c->repeated);
    struct id_cursor at = id_table_after(&c->table, bytes_slice(&c->repeated));
    if (!id_table_next(&c->table, &at))
        return false;
    cursor_keep(&c->repeated, at.name);
    if (at.value.n == 0) {
        const struct txn_id *t = map_get(&c->ids, at.name);
        c->config.put(c->config.arg, at.name, t->record, t->tenant->holder);
    } else {
        struct finished f = finished_unpack(c, at.value);
        c->config.put(c->config.arg, at.name, record_encode(c, &f.record), f.tenant->holder);
    }
    return true;
}

/* ---- expiry ---- */

static bool has_expired(void *arg, const struct holder *holder, int64_t unused_ms)
{
    struct txn_coordinator *c = arg;
    int64_t left_ms = TXN_EXPIRY_DEFAULT_MS - unused_ms;
    (void)holder;
    if (left_ms > 0 && c->now.now_ms + left_ms < c->expiry.earliest_ms)
        c->expiry.earliest_ms = c->now.now_ms + left_ms;
    return left_ms <= 0;
}

int64_t expiry_deadline_ms(const struct txn_coordinator *c)
{
    const struct expiry *e = &c->expiry;
    return e->is_scanning || e->earliest_ms < e->next_ms ? e->next_ms : e->earliest_ms;
}

void expiry_tick(struct txn_coordinator *c)
{
    struct expiry *e = &c->expiry;
    if (expiry_deadline_ms(c) > c->now.now_ms)
        return;
    if (!e->is_scanning) {
        bytes_clear(&e->after);
        e->earliest_ms = INT64_MAX;
    }
    e->is_scanning = !c->config.has_room(c->config.arg, NULL, 0) ||
                     txn_sweep(c, &e->after, TXN_TICK_IDS, has_expired, c, c->now);
    e->next_ms = c->now.now_ms + (e->is_scanning ? TXN_EXPIRY_STEP_MS : TXN_EXPIRY_EVERY_MS);
}
