#include "broker/partitions/rejected.h"

#include "base/map.h"
#include "broker/failover.h"
#include "broker/lease.h"
#include "broker/partitions/sequence.h"
#include "txn/last_offset.h"
#include "txn/resend.h"
#include "txn/skips.h"
#include "wire/client_ids.h"

/* Java's producer cannot split a batch if the records besides the largest have at most 21 bytes. */
enum { UNSPLITTABLE_RECORDS_MAX = 4 };

/* The gateway, which asks for outcomes, raises its epoch after every error. With acks=1, a gap can
 * be an acknowledged batch that was lost with its leader. The header may be malformed. */
static bool is_idempotent_client(const struct produce_part *part)
{
    const struct wire_batch *batch = &part->batch;
    return part->append->origin == APPEND_CLIENT && !part->append->lists_outcomes &&
           part->acks == -1 && batch->bytes.n > 0 && batch->producer_id >= 0 &&
           batch->producer_epoch >= 0 && batch->base_sequence >= 0 &&
           batch->last_offset_delta >= 0 && batch->last_offset_delta < INT32_MAX;
}

static bool is_transactional(const struct produce_part *part)
{
    return (part->batch.attributes & WIRE_BATCH_TRANSACTIONAL) != 0;
}

static struct txn_sending sending_of(const struct produce_part *part)
{
    return (struct txn_sending){sequence_batch(&part->batch), part->append->payer, part->batch.crc};
}

bool rejected_needs_new_id(const struct produce_part *part)
{
    return part->append->library == APPEND_LIBRARY_STOPS && part->error == WIRE_E_INVALID_RECORD &&
           part->record_errors_n > 0 && is_idempotent_client(part) && !is_transactional(part);
}

static enum txn_fate fate_of(const struct produce_part *part)
{
    switch (part->error) {
    case WIRE_E_INVALID_RECORD:
        return rejected_needs_new_id(part) ? TXN_FATE_SKIPPED : TXN_FATE_REJECTED;
    case WIRE_E_POLICY_VIOLATION:
    case WIRE_E_INVALID_TIMESTAMP:
    case WIRE_E_TOPIC_AUTHORIZATION_FAILED:
    case WIRE_E_UNKNOWN_SERVER_ERROR:
        return TXN_FATE_REJECTED;
    case WIRE_E_MESSAGE_TOO_LARGE: /* clients split a batch, and the pieces have its numbers */
        return part->batch.records_count == 1 ? TXN_FATE_REJECTED : TXN_FATE_FAILED;
    default:
        return TXN_FATE_FAILED;
    }
}

void rejected_note(const struct broker *b, struct partition *p, const struct produce_part *part)
{
    if (part->needed_offset > 0 && part->batch.producer_id >= 0) /* it is stored all the same */
        txn_resend_note_failure(p->producers, part->batch.producer_id);
    if (!is_idempotent_client(part) || is_transactional(part))
        return;
    struct txn_sending s = sending_of(part);
    txn_note_unstored(p->producers, &s, fate_of(part), b->now_ms);
}

void rejected_note_acknowledged(const struct broker *b, struct slice topic, int32_t index,
                                const struct produce_part *part)
{
    if (part->batch.producer_id < 0 || (part->error && !part->has_dropped))
        return;
    const struct topic_row *t = topic_by_name(b, topic);
    struct partition *p = t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
    if (p)
        txn_resend_note_acknowledged(p->producers, part->batch.producer_id,
                                     part->needed_offset - 1);
}

/* After an unclean election or a restore, the missing batches may have been acknowledged. The
 * producer must learn of that loss. Restored batches may have the new epoch, but lie below the
 * change's offset. */
static bool may_have_lost_batches(const struct partition *p, int64_t last_offset)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    const struct history_change *change = h.n > 0 ? &h.change[h.n - 1] : NULL;
    return change && (last_offset < change->offset || failover_follows(change, p, last_offset));
}

/* Does the gap lie between two batches of one transaction? */
static bool continues_transaction(const struct produce_part *part)
{
    const struct partition *p = part->partition;
    return is_transactional(part) &&
           (!p->outcomes ||
            txn_outcomes_writer(p->outcomes, part->batch.producer_id).open_offset >= 0);
}

static bool may_be_rejections(const struct produce_part *part, const struct txn_batch *t,
                              int64_t transaction)
{
    const struct partition *p = part->partition;
    const struct view_topic *topic = p->topic->view;
    enum txn_gap_cause cause = txn_gap_cause(p->producers, t, transaction);
    int64_t last_offset = txn_last_offset(p->producers, t->producer_id);
    bool validates = topic->contract || view_is_ladder(topic);
    bool has_cause = cause == TXN_GAP_REJECTION || (cause == TXN_GAP_FORMER_LEADER && validates);
    if (!has_cause)
        return false;
    if (last_offset < 0) /* sequence.c decides where an unknown producer may begin */
        return false;
    /* A transaction with a gap would commit without the missing records. */
    return !may_have_lost_batches(p, last_offset) && !continues_transaction(part);
}

/* A client that still has an earlier batch sends it before it repeats this one, except while it
 * waits for a response from a former leader. */
static bool is_given_up(const struct broker *b, struct partition *p, const struct txn_batch *t)
{
    int64_t repeated_ms =
        b->now_ms - txn_ahead_since(p->producers, t, b->now_ms, BROKER_GAP_DOUBT_MS);
    bool may_wait = b->now_ms - p->put_off_ms < BROKER_GAP_MS;
    return lease_confirmed(b) && repeated_ms >= (may_wait ? BROKER_GAP_MS : BROKER_GAP_UNKNOWN_MS);
}

enum rejected_gap rejected_check_gap(const struct broker *b, const struct produce_part *part,
                                     int64_t transaction)
{
    if (!is_idempotent_client(part))
        return REJECTED_GAP_NONE;
    struct txn_sending s = sending_of(part);
    if (!is_transactional(part) && txn_has_skipped(part->partition->producers, &s))
        return REJECTED_GAP_SKIPPED;
    if (!may_be_rejections(part, &s.batch, transaction))
        return REJECTED_GAP_NONE;
    return is_given_up(b, part->partition, &s.batch) ? REJECTED_GAP_SKIPPED : REJECTED_GAP_UNSURE;
}

/* Without idempotence, the batches in flight would overtake the pieces. In a transaction, the
 * invalid record aborts the others anyway. */
bool rejected_needs_split(const struct broker *b, const struct produce_part *part)
{
    const struct wire_batch *batch = &part->batch;
    if (!part->append->can_split || !is_idempotent_client(part) || is_transactional(part))
        return false;
    struct txn_split_batch asked = {part->append->payer, batch->producer_epoch,
                                    batch->base_sequence, batch->records_count};
    return txn_request_split(part->partition->producers, batch->producer_id, &asked, b->now_ms);
}

/* After an error, a source task of Kafka Connect skips all records of the batch for good, or fails.
 * A task that is restarted repeats records anyway. A transaction is aborted as a whole. */
bool rejected_is_never_resent(const struct produce_part *part)
{
    const struct append *a = part->append;
    return a->origin == APPEND_CLIENT && !a->lists_outcomes && !is_transactional(part) &&
           slice_starts(a->client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_PRODUCER));
}

bool rejected_may_have_dropped(const struct produce_part *part)
{
    bool is_split = part->append->can_split && part->batch.records_count > UNSPLITTABLE_RECORDS_MAX;
    return rejected_is_never_resent(part) && !is_split;
}

bool rejected_awaits_split(const struct partition *p, const struct produce_part *part)
{
    return part->append->can_split && is_idempotent_client(part) &&
           fate_of(part) == TXN_FATE_FAILED &&
           txn_is_splitting(p->producers, part->batch.producer_id);
}

/* An idempotent producer has retries, and they cannot change the order of its records. */
bool rejected_needs_warning(const struct broker *b, const struct produce_part *part,
                            const struct verdict *verdict)
{
    if (part->append->library != APPEND_LIBRARY_JAVA || !part->partition->topic->view->governed ||
        !is_idempotent_client(part) || is_transactional(part))
        return false;
    uint64_t reason = hash_bytes(slice_str(verdict->rule), (uint64_t)verdict->code);
    return txn_reason_is_new(part->partition->producers, part->batch.producer_id,
                             hash_bytes(slice_str(verdict->path), reason), b->now_ms);
}
