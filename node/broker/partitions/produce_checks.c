/* What is decided when a batch arrives, before its records are read. */
#include "broker/lease.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/links/linked.h"
#include "broker/partitions/produce_steps.h"
#include "policy/delivery/quarantine.h"
#include "wire/client_ids.h"

/* In a topic with a contract, and in its retry and dead-letter topics, an acknowledged record must
 * outlive its leader, so acks=1 waits like acks=all. Kafka ignores the timeout of a request with
 * acks=1, so the client may have set none. A report of unconverted records stores nothing. */
void produce_choose_acks(struct produce_part *part)
{
    const struct view_topic *t = part->partition->topic->view;
    struct append *a = part->append;
    if (part->acks != 1 || !(t->contract || view_is_ladder(t)) || a->unconverted_n > 0)
        return;
    part->acks = -1;
    if (a->timeout_ms <= 0)
        a->timeout_ms = BROKER_PRODUCE_TIMEOUT_MS;
}

/* Proofs and later redrives recognize a redriven batch by its producer ID. A topic without a
 * quarantine has no redrives, and accepts any ID. */
int16_t produce_check_producer_id(const struct broker *b, const struct produce_part *part,
                                  struct err *why)
{
    if (part->batch.producer_id < QUARANTINE_PRODUCER_ID || part_is_redrive(part) ||
        !view_quarantine(b->view, part->partition->topic->view))
        return 0;
    err_set(why, ERR_INVALID, "this producer id is reserved for redrives: use InitProducerId");
    return WIRE_E_INVALID_RECORD;
}

/* Its transaction is the one that may write when it arrives, however long it waits then. */
int16_t produce_enter_transaction(struct broker *b, struct produce_part *part, struct err *why)
{
    if (!(part->batch.attributes & WIRE_BATCH_TRANSACTIONAL))
        return 0;
    if (!part->append->transactional_id.p || part->acks == 0) {
        err_set(why, ERR_INVALID,
                "a transactional batch needs a transactional id and acks other than 0");
        return WIRE_E_INVALID_TXN_STATE;
    }
    part->acks = -1; /* or it could be lost, and the rest commit */
    part->gate = (struct txn_gate){.id = part->append->transactional_id,
                                   .producer_id = part->batch.producer_id,
                                   .epoch = part->batch.producer_epoch,
                                   .number = -1,
                                   .answered = gate_wake_part};
    gate_check(b, part->partition, &part->gate);
    return 0;
}

/* Kafka Connect silently drops a dead letter after a final error, but keeps it while the error is
 * retriable. Other producers report the final error, and with it the remedy. */
static bool waits_for_adoption(const struct broker *b, const struct produce_part *part)
{
    return slice_starts(part->append->client_id, SLICE_LIT(WIRE_CLIENT_CONNECT_DLQ_PRODUCER)) &&
           view_adopting(b->view, part->partition->topic->name);
}

int16_t produce_check_topic(struct broker *b, struct produce_part *part, enum verdict_code *code)
{
    const struct topic_row *t = part->partition->topic;
    if (t->closed && !link_forbids_writes(t->view->link)) {
        *code = VERDICT_TOPIC_UNGOVERNED;
        return waits_for_adoption(b, part) ? WIRE_E_NOT_ENOUGH_REPLICAS : WIRE_E_POLICY_VIOLATION;
    }
    if (!lease_holds(b, part->partition)) {
        b->metrics.lease_refusals++;
        *code = VERDICT_CATALOGUE_STALE;
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    }
    *code = VERDICT_ACCEPTED;
    if ((part->acks == -1 && !lead_can_replicate(b, part->partition)) || store_is_full(b->store))
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    return 0;
}

struct gate_result produce_check_gate(struct broker *b, struct produce_part *part)
{
    const struct wire_batch *batch = &part->batch;
    if (part->gate.id.p)
        return gate_check(b, part->partition, &part->gate);
    if (batch->producer_id < 0 || !part->partition->outcomes)
        return (struct gate_result){0};
    struct txn_writer w = txn_outcomes_writer(part->partition->outcomes, batch->producer_id);
    if (w.last.epoch > batch->producer_epoch)
        return (struct gate_result){.error = WIRE_E_PRODUCER_FENCED};
    return (struct gate_result){.error = w.open_offset >= 0 ? WIRE_E_INVALID_TXN_STATE : 0};
}
