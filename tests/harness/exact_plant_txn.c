/* Bugs of transactions; exact_plant.h lists them. */
#include "harness/exact_plant.h"

#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_gate.h"
#include "broker/partitions/transactions/txn_markers.h"
#include "broker/partitions/transactions/txn_outcome.h"
#include "txn/coordinator.h"
#include "txn/outcomes.h"

/* ---- partitions ---- */

WRAPPED(struct gate_result, gate_check, struct broker *b, struct partition *p, struct txn_gate *g)
{
    struct gate_result found = __real_gate_check(b, p, g);
    bool late = !p->coordinator && found.error == WIRE_E_INVALID_TXN_STATE;
    return exact_planted(PLANT_LATE_PRODUCE_TAKEN) && late ? (struct gate_result){0} : found;
}

WRAPPED(void, gate_doom, struct broker *b, struct partition *p, struct produce_part *part)
{
    if (!exact_planted(PLANT_REFUSAL_FORGOTTEN))
        __real_gate_doom(b, p, part);
}

WRAPPED(enum txn_answer, txn_check, struct txn_producers *t, const struct txn_batch *b,
        int64_t now_ms, struct txn_stored *stored)
{
    /* Only where the batch is then taken at once; other producers would be told to wait. */
    bool expired = exact_planted(PLANT_PRODUCER_EXPIRES_EARLY) && b->base_sequence == 0 && b->epoch;
    return __real_txn_check(t, b, now_ms + (expired ? 2 * TXN_EXPIRY_DEFAULT_MS : 0), stored);
}

WRAPPED(void, markers_hear, struct broker *b, const struct wire_txn_post *post)
{
    struct partition *p = txn_led(b, post);
    struct txn_marker m = {.producer_id = post->producer_id,
                           .epoch = post->producer_epoch,
                           .commit = post->kind == TXN_COMMIT,
                           .number = -1};
    if (exact_planted(PLANT_LATE_MARKER_TAKEN) && p && !p->coordinator &&
        post->number <= txn_outcomes_writer(p->outcomes, post->producer_id).last.number)
        markers_append(b, p, &m);
    __real_markers_hear(b, post);
}

WRAPPED(int64_t, partition_stable_offset, const struct partition *p)
{
    /* The first transaction without a marker; but a marker may be lost until it is replicated. */
    int64_t stable = __real_partition_stable_offset(p);
    if (!exact_planted(PLANT_STABLE_BY_END))
        return stable;
    int64_t open = p->high_watermark;
    for (int64_t id = 0; id < 8000 && stable < p->high_watermark; id += id % 1000 < 3 ? 1 : 997) {
        int64_t since = partition_open_since(p, id);
        open = since >= 0 && since < open ? since : open;
    }
    return open;
}

WRAPPED(void, txn_aborted_add_list, struct txn_aborted *a, struct slice list)
{
    if (!exact_planted(PLANT_ABORTED_LOST))
        __real_txn_aborted_add_list(a, list);
}

WRAPPED(enum txn_outcome, txn_outcome_of, struct broker *b, struct partition *p, int64_t offset,
        struct txn_outcome_asker *asker)
{
    enum txn_outcome fate = __real_txn_outcome_of(b, p, offset, asker);
    return (exact_planted(PLANT_ABORTED_ID_USED) && fate == TXN_OUTCOME_ABORTED) ||
                   (exact_planted(PLANT_OPEN_ID_COUNTS) && fate == TXN_OUTCOME_OPEN)
               ? TXN_OUTCOME_COUNTS
               : fate;
}

/* ---- coordinators ---- */

WRAPPED(int16_t, txn_init, struct txn_coordinator *c, const struct txn_call *call,
        struct txn_init *init)
{
    if (exact_planted(PLANT_NO_TIMEOUT))
        init->timeout_ms = 600000;
    int16_t error = __real_txn_init(c, call, init);
    return exact_planted(PLANT_FENCE_TOLD_EARLY) && error == TXN_WAIT && init->granted ? 0 : error;
}

WRAPPED(int16_t, txn_end, struct txn_coordinator *c, const struct txn_call *call, bool commit)
{
    struct txn_call by_the_last = *call;
    by_the_last.connection = 0;
    if (!exact_planted(PLANT_LATE_END_TAKEN))
        return __real_txn_end(c, call, commit);
    return __real_txn_end(c, &by_the_last, commit); /* no connection is ever an earlier one */
}

WRAPPED(void, group_transaction_end, struct group_shard *s, int64_t producer_id, int64_t number,
        bool commit, int64_t now_ms)
{
    __real_group_transaction_end(s, producer_id, number,
                                 commit || exact_planted(PLANT_ABORTED_OFFSETS_SHOWN), now_ms);
}

WRAPPED(bool, group_offset_is_unstable, struct group_shard *s, struct slice group,
        struct slice topic, int32_t partition)
{
    return __real_group_offset_is_unstable(s, group, topic, partition) &&
           !exact_planted(PLANT_OFFSETS_ALWAYS_STABLE);
}
