/* Reads transactional IDs from the records of the log. Finished IDs are packed at once, so that
 * loading needs no more memory than serving. The others keep their latest record until the log has
 * been read, because their timeouts must not run before that. */
#include "txn/internal.h"

#include "base/codec.h"
#include "base/minmax.h"

/* Returns NULL if the record is malformed. The result is in the coordinator's arena. */
static const struct wire_txn_state_value *record_decode(struct txn_coordinator *c,
                                                        struct slice value)
{
    void *decoded;
    arena_reset(&c->arena);
    if (value.n < 2 || be16_get(value.p) != TXN_VALUE_VERSION ||
        wire_decode_data(WIRE_DATA_txn_state_value, TXN_VALUE_VERSION,
                         slice_of(value.p + 2, value.n - 2), &c->arena, &decoded, NULL))
        return NULL;
    const struct wire_txn_state_value *v = decoded;
    if (v->producer_id < 0 || v->epoch < 0 || v->timeout_ms <= 0 || v->number < 0 ||
        v->number > INT64_MAX / 2 || (uint8_t)v->result > RESULT_ABORT ||
        (uint8_t)v->ending > ENDING_PROBE_FENCE || v->places_n > TXN_PARTITIONS_MAX)
        return NULL;
    return v;
}

/* Returns the remainder of a period of `span_ms` that began at wall-clock time `began_ms`. In
 * case the clock is wrong, the result is at least min(least_ms, span_ms). */
static int64_t left_ms(struct txn_time now, int64_t began_ms, int64_t span_ms, int64_t least_ms)
{
    int64_t passed = began_ms >= 0 && now.day_ms > began_ms ? now.day_ms - began_ms : 0;
    return span_ms - min_i64(passed, span_ms - min_i64(least_ms, span_ms));
}

static int64_t expire_at_ms(struct txn_time now, const struct wire_txn_state_value *v)
{
    return now.now_ms + left_ms(now, v->written_ms, TXN_EXPIRY_DEFAULT_MS, TXN_EXPIRY_LEAST_MS);
}

bool txn_coordinator_load(struct txn_coordinator *c, struct slice id, struct slice value,
                          struct slice holder, struct txn_time now)
{
    c->now = now;
    id_remove(c, id);
    if (!value.p)
        return true;
    const struct wire_txn_state_value *v = record_decode(c, value);
    if (!v || id.n == 0 || id.n > UINT16_MAX)
        return false;
    struct tenant *tenant = tenant_of(c, holder);
    if (v->open || v->ending || v->places_n > 0)
        id_keep_record(c, id_new(c, id, tenant), value);
    else
        finished_put(c, id,
                     &(struct finished){.record = *v,
                                        .tenant = tenant,
                                        .expire_at_ms = expire_at_ms(now, v),
                                        .moved = true,
                                        .is_inherited = true});
    return true;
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

static void id_resume(struct txn_coordinator *c, struct txn_id *t)
{
    const struct wire_txn_state_value *v = record_decode(c, t->record);
    struct txn_time now = c->now;
    id_set_fields(t, v);
    t->inherited = v->number;
    t->moved = true;
    t->ending = (enum ending)v->ending;
    t->open = v->open;
    places_load(t, v);
    t->unsure = t->open && !v->open;
    t->doomed = t->open && v->doomed;
    t->started_ms = t->unsure ? now.day_ms : v->started_ms;
    t->timeout_at_ms = now.now_ms + left_ms(now, t->started_ms, t->timeout_ms, TXN_GRACE_MS);
    t->expire_at_ms = expire_at_ms(now, v);
    t->mark_at_ms = t->ending ? now.now_ms : INT64_MAX;
    t->mark_pause_ms = TXN_MARK_AGAIN_MS;
    id_count_memory(c, t);
    id_schedule(c, t);
}

void txn_coordinator_loaded(struct txn_coordinator *c, struct txn_time now)
{
    c->now = now;
    for (struct map_iter it = {0}; map_next(&c->ids, &it);)
        id_resume(c, it.value);
}
