/* Idempotent producers (KIP-98, KIP-360): the partition's memory of sequences, asked in the order
 * of the admission queue. A refused batch leaves it untouched, so what the producer had sent behind
 * it is out of order, unless the producer has skipped its numbers (rejected.h).
 *
 * Kafka always answers that with 45, and clients pay for it: librdkafka raises its epoch and sends
 * again what it has no answer for, which may be stored already (confluentinc/librdkafka #4953), or
 * ends the producer (#3584, before 2.3.0); others give the error to the application. So 45 is said
 * only when the gap cannot be one that the cluster has made itself: one batch told to come again,
 * or lost with its connection, and the ones behind it already here; or this node does not know yet
 * that another one leads. While that may be, the ones behind it are told to come again too. They
 * come in order then. */
#include "broker/partitions/sequence.h"
#include "broker/failover.h"
#include "broker/lease.h"
#include "broker/partitions/forward.h"
#include "broker/partitions/rejected.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"
#include "txn/last_offset.h"

#include <stdio.h>

/* In place of TXN_PRODUCERS_KEPT. Only short-lived producers make a partition's table larger. */
enum { PRODUCERS_KEPT_IF_SHORT = 256 };

void sequence_put_off(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                      int16_t error)
{
    if (batch && batch->producer_id >= 0) {
        struct txn_batch t = {.producer_id = batch->producer_id,
                              .base_sequence = batch->base_sequence};
        txn_put_off(p->producers, batch->producer_id);
        txn_sequence_reused(p->producers, &t);
    }
    p->put_off_ms = b->now_ms;
    p->put_off_error = error;
}

void sequence_refused(struct partition *p, const struct wire_batch *batch)
{
    if (batch->producer_id >= 0)
        txn_refused(p->producers, batch->producer_id, batch->producer_epoch);
}

/* The number of the batch's transaction; -1: it is in none that may write here. */
static int64_t transaction_of(const struct partition *p, const struct wire_batch *batch)
{
    if (!(batch->attributes & WIRE_BATCH_TRANSACTIONAL) || !p->outcomes)
        return -1;
    return txn_outcomes_permitted(p->outcomes, batch->producer_id, batch->producer_epoch,
                                  p->leader_epoch);
}

void sequence_rejected_in_transaction(const struct broker *b, struct partition *p,
                                      const struct wire_batch *batch)
{
    int64_t transaction = transaction_of(p, batch);
    if (transaction < 0 || batch->base_sequence < 0 || batch->last_offset_delta < 0 ||
        batch->last_offset_delta == INT32_MAX) /* the batch may be malformed */
        return;
    struct txn_batch t = sequence_batch(batch);
    txn_rejected_in(p->producers, &t, transaction, b->now_ms);
}

void sequence_unled(struct broker *b)
{
    b->partitions.unled_until_ms = b->now_ms + BROKER_GAP_MS;
}

void sequence_lead(const struct broker *b, struct partition *p)
{
    /* Nobody led before the first epoch, so only this node can have sent a batch away. */
    if (p->leader_epoch > 0 || b->now_ms < b->partitions.unled_until_ms)
        sequence_put_off(b, p, NULL, WIRE_E_NOT_LEADER_OR_FOLLOWER);
}

/* For how long has this batch come again, with none of its producer before it? */
static int64_t insisted_ms(const struct broker *b, struct partition *p, const struct txn_batch *t)
{
    return b->now_ms - txn_ahead_since(p->producers, t, b->now_ms, BROKER_GAP_DOUBT_MS);
}

/* Can what is missing before this batch still come? */
static bool gap_may_close(const struct broker *b, struct partition *p, const struct txn_batch *t)
{
    if (b->now_ms - p->put_off_ms < BROKER_GAP_MS)
        return true;
    if (!p->replicated)
        return false;
    /* Another node may lead already, and have what is missing here. */
    p->put_off_error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    return !lease_confirmed(b) || insisted_ms(b, p, t) < BROKER_GAP_DOUBT_MS;
}

/* Nothing of this producer is stored, and its sequence is not 0. Either it has written to the
 * partition before (the topic was made anew, its records are deleted, it was silent for long): any
 * sequence is as good as 0 then, as in Kafka, and an error would end librdkafka's producer. Or
 * batches before this one are missing: lost, told to come again, or refused for good. This one must
 * not be stored then: it would shut out those that still come, and clients give their numbers again
 * after a refusal, so that a later batch would pass for a duplicate. Only the client knows, and it
 * sends a batch again when it has the answers to those before it. */
static bool may_begin_here(const struct broker *b, struct partition *p, const struct txn_batch *t)
{
    return lease_confirmed(b) && insisted_ms(b, p, t) >= BROKER_GAP_UNKNOWN_MS;
}

/* The former primary may have acknowledged the missing batches, which then never come again. If the
 * log no longer has the producer's last batch, nothing shows on which side of the failover it is.
 */
static bool gap_spans_failover(const struct partition *p, const struct txn_batch *t)
{
    const struct history_change *failover = partition_failover(p);
    if (!failover || !txn_is_ahead(p->producers, t))
        return false;
    int64_t last = txn_last_offset(p->producers, t->producer_id);
    return last < plog_start_offset(p->log) || failover_follows(failover, p, last);
}

/* A batch that matches an aborted one need not be its retry. When librdkafka aborts, it reuses the
 * sequence numbers of the batches that wait for a retry, although they may be stored. If the next
 * batch were acknowledged as a duplicate, its transaction would commit without it. */
static enum txn_answer classify_batch(const struct broker *b, struct partition *p,
                                      const struct txn_batch *t, struct txn_stored *stored)
{
    enum txn_answer answer = txn_check(p->producers, t, b->now_ms, stored);
    bool is_aborted =
        answer == TXN_DUPLICATE && p->outcomes &&
        txn_aborted_has(txn_outcomes_aborted(p->outcomes), t->producer_id, stored->base_offset);
    return is_aborted ? TXN_OUT_OF_ORDER : answer;
}

bool sequence_is_stored(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                        struct txn_stored *stored)
{
    if (batch->producer_id < 0)
        return false;
    struct txn_batch t = sequence_batch(batch);
    return classify_batch(b, p, &t, stored) == TXN_DUPLICATE;
}

/* Returns the error for a new producer that has no room, or 0. */
static int16_t check_room(struct broker *b, const struct produce_part *part, enum txn_answer answer,
                          const char **message)
{
    struct partition *p = part->partition;
    bool may_be_new = answer == TXN_UNKNOWN_PRODUCER || part->batch.base_sequence == 0;
    if (answer == TXN_FULL) {
        *message = "too many producers write to this partition; try again";
        log_limit("broker", "producers of a partition", "too many producers write to the partition",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("most", TXN_PRODUCERS_MAX));
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    }
    struct holder *h = part->append->holder;
    if (!may_be_new || !h)
        return 0;
    struct share *refusing = txn_refuses(p->producers, part->batch.producer_id, h);
    if (refusing) {
        const char *why = refusing == b->memory ? "the node has no memory for more producers"
                                                : "too many producers write to this partition";
        char text[200];
        (void)snprintf(
            text, sizeof text,
            "%s, and yours use %lld entries on this node; reuse producers, and try again", why,
            (long long)h->used[USAGE_PRODUCERS]);
        *message = arena_strdup(part->append->arena, slice_str(text));
        produce_log_share(part, refusing, why);
    }
    return refusing ? WIRE_E_NOT_ENOUGH_REPLICAS : 0;
}

struct sequence_search {
    const struct wire_batch *batch;
    bool follows_forwarded;
};

static void check_last_sequence(void *arg, const struct txn_producer_fact *f)
{
    struct sequence_search *s = arg;
    if (f->id == s->batch->producer_id && f->epoch == s->batch->producer_epoch)
        s->follows_forwarded = f->last_sequence >= FORWARD_SEQUENCE_FIRST;
}

/* In a transaction, forwarded dead letters have their client's producer ID. If they were its last
 * batch here, the number of its next one is unknown. This examines all producers. */
static bool follows_forwarded_letters(const struct partition *p, const struct wire_batch *batch)
{
    struct sequence_search s = {.batch = batch};
    if (p->topic->view->kind == TOPIC_DEAD_LETTERS &&
        (batch->attributes & WIRE_BATCH_TRANSACTIONAL))
        txn_each_producer(p->producers, check_last_sequence, &s);
    return s.follows_forwarded;
}

static const struct sequence_result in_sequence = {0};

static struct sequence_result sequence_error(int16_t error, const char *message)
{
    return (struct sequence_result){.error = error, .message = message};
}

struct sequence_result sequence_check(struct broker *b, const struct produce_part *part)
{
    struct txn_stored stored;
    const char *message = NULL;
    struct partition *p = part->partition;
    const struct wire_batch *batch = &part->batch;
    if (batch->producer_id < 0)
        return in_sequence;
    static const char early[] =
        "earlier batches of this producer have not arrived yet; send this one again after them";
    struct txn_batch t = sequence_batch(batch);
    enum txn_answer answer = classify_batch(b, p, &t, &stored);
    int16_t full = check_room(b, part, answer, &message);
    if (full) {
        sequence_put_off(b, p, batch, full);
        return sequence_error(full, message);
    }
    if (answer == TXN_OUT_OF_ORDER && batch->base_sequence >= 0 &&
        follows_forwarded_letters(p, batch))
        return in_sequence;
    if (answer == TXN_OUT_OF_ORDER || answer == TXN_UNKNOWN_PRODUCER) {
        int64_t transaction = transaction_of(p, batch);
        if (txn_follows_rejected(p->producers, &t, transaction))
            return in_sequence;
        enum rejected_gap gap = rejected_check_gap(b, part, transaction);
        if (gap == REJECTED_GAP_SKIPPED)
            return in_sequence;
        if (gap == REJECTED_GAP_UNSURE) {
            return sequence_error(
                b->now_ms - p->put_off_ms < BROKER_GAP_MS ? p->put_off_error
                                                          : WIRE_E_NOT_LEADER_OR_FOLLOWER,
                "an earlier batch of this producer is missing, and may have been rejected; "
                "send this one again");
        }
    }
    if (answer == TXN_OUT_OF_ORDER && gap_spans_failover(p, &t))
        answer = TXN_UNKNOWN_PRODUCER;
    switch (answer) {
    case TXN_NEXT:
        return in_sequence;
    case TXN_DUPLICATE:
        return (struct sequence_result){.is_duplicate = true, .stored = stored};
    case TXN_OUT_OF_ORDER:
        if (txn_is_ahead(p->producers, &t) && gap_may_close(b, p, &t)) {
            return sequence_error(p->put_off_error, early);
        }
        if (p->replicated && !lease_confirmed(b)) { /* a new leader may have what is missing */
            return sequence_error(WIRE_E_NOT_LEADER_OR_FOLLOWER, early);
        }
        return sequence_error(WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER,
                              "the batch's sequence number is not the next one for its producer");
    case TXN_INVALID_EPOCH:
        return sequence_error(WIRE_E_INVALID_PRODUCER_EPOCH, "the producer has a newer epoch");
    case TXN_UNKNOWN_PRODUCER:
        if (may_begin_here(b, p, &t))
            return in_sequence;
        return sequence_error(WIRE_E_NOT_LEADER_OR_FOLLOWER, early);
    case TXN_FULL:
        break;
    }
    UNREACHABLE();
}

struct sequence_result sequence_returned(struct broker *b, const struct produce_part *part)
{
    struct txn_stored stored;
    const char *message = NULL;
    struct partition *p = part->partition;
    const struct wire_batch *batch = &part->batch;
    if (batch->producer_id < 0) {
        return sequence_error(
            WIRE_E_INVALID_RECORD,
            "a redriven batch needs a producer id, by which a repetition is recognized");
    }
    struct txn_batch t = sequence_batch(batch);
    enum txn_answer answer = txn_check(p->producers, &t, b->now_ms, &stored);
    int16_t full = check_room(b, part, answer, &message);
    if (full)
        return sequence_error(full, message);
    switch (answer) {
    case TXN_DUPLICATE:
        return (struct sequence_result){.is_duplicate = true, .stored = stored};
    case TXN_NEXT:
    case TXN_UNKNOWN_PRODUCER:
        return in_sequence;
    case TXN_OUT_OF_ORDER:
        if (txn_is_ahead(p->producers, &t))
            return in_sequence;
        break;
    case TXN_INVALID_EPOCH:
    case TXN_FULL:
        break;
    }
    return sequence_error(WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER,
                          "these records were already redriven: another redrive is running");
}

void sequence_appended(struct broker *b, struct partition *p, const struct wire_batch *batch,
                       int64_t base_offset)
{
    struct txn_marker marker;
    if (batch->producer_id < 0)
        return;
    if (batch->attributes & WIRE_BATCH_CONTROL) {
        if (!txn_marker_read(batch, &marker))
            return;
        checkpoint_before_marker(p, base_offset);
        txn_outcomes_marker(partition_outcomes(b, p), &marker, base_offset, b->now_ms);
        return;
    }
    struct txn_batch t = sequence_batch(batch);
    txn_record(p->producers, &t, base_offset, -1, b->now_ms);
    if (batch->attributes & WIRE_BATCH_TRANSACTIONAL && batch->records_count > 0)
        txn_outcomes_batch(partition_outcomes(b, p), batch->producer_id, base_offset,
                           base_offset + batch->last_offset_delta, b->now_ms);
}

void sequence_charge(struct partition *p, const struct wire_batch *batch, const struct append *a)
{
    if (batch->producer_id >= 0 && p->lead)
        txn_charge(p->producers, batch->producer_id, a->holder);
}

void sequence_tick(struct broker *b)
{
    if (b->now_ms < b->partitions.expire_at_ms)
        return;
    b->partitions.expire_at_ms = b->now_ms + BROKER_PRODUCER_EXPIRY_EVERY_MS;
    /* When memory is short, those who give way keep no producer longer than necessary. */
    int64_t used = share_used(b->memory) + b->partitions.producers.unheld_bytes;
    bool is_short = b->budgets.state_bytes > 0 && used > b->budgets.state_bytes / 4 * 3;
    struct holder *largest = is_short ? share_largest(b->memory) : NULL;
    if (largest)
        holder_ref(largest);
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            const struct partition *p = t->partition[i];
            if (p)
                txn_expire(p->producers, b->now_ms);
            if (p && is_short)
                txn_forget_silent(p->producers, largest, PRODUCERS_KEPT_IF_SHORT, b->now_ms);
            if (p && p->outcomes)
                txn_outcomes_expire(p->outcomes, b->now_ms);
        }
    }
    holder_unref(largest);
}
