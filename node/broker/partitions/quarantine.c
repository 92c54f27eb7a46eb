/* Quarantine mode. The leader of a topic's partition sends rejected records to the leader of the
 * matching quarantine partition, which may be this node, in a peer call. */
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/team_storage.h"

#include "policy/delivery/quarantine.h"

#include <stdio.h>

enum {
    HEAD_BYTES = 1024,         /* left free in the journal */
    REQUEST_HEAD_BYTES = 2048, /* includes the topic, the principal and the transactional ID */
};

/* ---- on the topic's leader ---- */

static const struct topic_row *quarantine_of(const struct broker *b, const struct topic_row *t)
{
    /* What fails again in a redrive stays a dead letter. */
    const struct view_topic *q = view_is_rung(t->view)
                                     ? view_ladder_topic(b->view, &t->view->parent, LADDER_DEAD)
                                     : view_quarantine(b->view, t->view);
    return q && q->partitions_n > 0 ? topic_by_name(b, q->name) : NULL;
}

bool quarantine_exists(const struct broker *b, const struct topic_row *t)
{
    return (t->view->contract || view_is_rung(t->view)) && quarantine_of(b, t) != NULL;
}

bool quarantine_is_full(const struct broker *b, const struct produce_part *part)
{
    /* A redrive only returns records, and this batch may have sent its invalid ones already. */
    const struct topic_row *t = part->partition->topic;
    if (!t->view->governed || t->view->contract->mode != MODE_QUARANTINE || part_is_redrive(part) ||
        part->away_set)
        return false;
    const struct topic_row *q = quarantine_of(b, t);
    return q && !team_storage_can_keep(q);
}

size_t quarantine_max_bytes(const struct broker *b)
{
    int64_t room = (int64_t)store_room_max(b->store) - HEAD_BYTES;
    int64_t request = b->config.max_request_bytes - REQUEST_HEAD_BYTES;
    int64_t most = room < request ? room : request;
    return most > 0 ? (size_t)most : 0;
}

static void quarantine_answered(struct broker *b, struct peer_call *call, int16_t error,
                                struct slice response)
{
    (void)response;
    produce_quarantined(b, call->arg, error);
}

const char *quarantine_send(struct broker *b, struct produce_part *part)
{
    const struct topic_row *q = quarantine_of(b, part->partition->topic);
    const struct slice batch = buf_bytes(part->job->away);
    if (!q)
        return "the topic has no quarantine yet; try again";
    if (!quarantine_call(b, part, q, batch, part->partition->leader_epoch, quarantine_answered))
        return "the quarantine's partition has no leader; try again";
    if (!part_is_redrive(part))
        team_storage_add_kept(b, q, batch.n);
    return NULL;
}

/* ---- on the quarantine's leader ---- */

struct quarantine_write {
    struct append append;
    struct peer_incoming *in;
};

static void quarantine_written(struct broker *b, struct append *a)
{
    peer_reply(b, OWNER_OF(a, struct quarantine_write, append)->in, a->part->error, SLICE_NULL);
}

/* A call that its sender has given up may still arrive, for example on an earlier connection. By
 * then the producer's retry may be stored, and too many batches after it for the sequence numbers
 * to reveal the duplicate. A partition or queue makes one call at a time, so a call is stale if a
 * later one has arrived, here or at another leader of the quarantine. */
static bool quarantine_is_stale(const struct broker *b, struct partition *p,
                                const struct wire_peer_quarantine *q, int32_t correlation_id)
{
    const struct partition_sender *last = &p->sender;
    bool is_queue = q->queue_epoch >= 0;
    int32_t epoch = is_queue ? q->queue_epoch : q->from_epoch;
    if (q->leader_epoch < p->leader_epoch)
        return true;
    if (correlation_id >= 0 || epoch < 0) /* it cannot be ordered */
        return false;
    bool has_same_sender = b->now_ms < last->until_ms && last->partition == q->from_partition &&
                           last->is_queue == is_queue;
    if (has_same_sender && epoch < last->leader_epoch)
        return true;
    if (has_same_sender && epoch == last->leader_epoch &&
        !peer_call_is_later(correlation_id, last->correlation_id))
        return true;
    p->sender = (struct partition_sender){q->from_partition, epoch, correlation_id, is_queue,
                                          b->now_ms + BROKER_QUARANTINE_SENDER_MS};
    return false;
}

void quarantine_serve(struct broker *b, struct peer_incoming *in)
{
    void *decoded;
    if (wire_decode_data(WIRE_DATA_peer_quarantine, 0, in->payload, &in->arena, &decoded, NULL)) {
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
        return;
    }
    const struct wire_peer_quarantine *q = decoded;
    struct quarantine_write *w = arena_alloc(&in->arena, sizeof *w);
    w->in = in;
    w->append = (struct append){
        .origin = APPEND_QUARANTINE,
        .buf = in->buf,
        .arena = &in->arena,
        .principal = in->principal,
        .client_id = SLICE_LIT("writ-quarantine"),
        .transactional_id = q->transactional_id,
        .acks = q->acks == 1 ? 1 : -1,
        .timeout_ms = in->timeout_ms,
        .source = {q->from_partition, q->from_epoch, q->transaction, q->queue_epoch >= 0},
        .done = quarantine_written};
    append_begin(&w->append, 1);
    int16_t error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    struct topic_row *t = topic_by_name(b, q->topic);
    bool restoring =
        t && b->view->restore == RESTORE_BESIDE && view_topic_is_restoring(b->view, t->view);
    struct partition *p = restoring ? NULL : partition_find(b, t, q->partition, &error);
    if (p && quarantine_is_stale(b, p, q, in->correlation_id)) {
        append_fail(b, w->append.part, WIRE_E_FENCED_LEADER_EPOCH, NULL);
    } else if (p) {
        append_add(b, w->append.part, p, q->records);
    } else {
        sequence_unled(b);
        append_fail(b, w->append.part, error, NULL);
    }
    append_release(b, &w->append);
}

/* Is the sender still the leader of the topic's partition? A failed leader's request may arrive
 * long after its successor sent the same records, when sequence numbers no longer reveal the
 * duplicate. */
static bool quarantine_is_from_leader(const struct broker *b, const struct produce_part *part)
{
    const struct append_source *source = &part->append->source;
    char room[LADDER_NAME_SIZE];
    const struct view_topic *to = part->partition->topic->view;
    if (source->leader_epoch < 0)
        return true;
    if (!view_is_ladder(to) && !view_is_quarantine(to))
        return false;
    struct slice name =
        view_is_ladder(to) ? ladder_name_of(&to->parent, 1, room) : to->parent.topic;
    const struct topic_row *t = topic_by_name(b, name);
    int32_t i = source->partition;
    return t && i >= 0 && i < t->view->partitions_n &&
           t->view->partition[i].leader_epoch == source->leader_epoch;
}

/* Rejected records belong to the transaction that sent them. */
static struct gate_result quarantine_gate(struct broker *b, struct produce_part *part)
{
    const struct append *a = part->append;
    if (!(part->batch.attributes & WIRE_BATCH_TRANSACTIONAL))
        return (struct gate_result){0};
    if (!a->transactional_id.p || a->source.transaction < 0)
        return (struct gate_result){.error = WIRE_E_INVALID_TXN_STATE};
    if (!part->gate.id.p)
        part->gate = (struct txn_gate){.id = a->transactional_id,
                                       .producer_id = part->batch.producer_id,
                                       .epoch = part->batch.producer_epoch,
                                       .joins = true,
                                       .number = a->source.transaction,
                                       .answered = gate_wake_part};
    return gate_check(b, part->partition, &part->gate);
}

/* A queue's new leader builds a batch again without the records that have left the log. */
static bool quarantine_has(const struct broker *b, const struct produce_part *part,
                           struct txn_stored *stored)
{
    struct partition *p = part->partition;
    return sequence_is_stored(b, p, &part->batch, stored) ||
           (part->append->source.is_queue &&
            txn_find_by_sequence(p->producers, sequence_batch(&part->batch), stored));
}

/* Returns false if the batch must wait. */
static bool quarantine_store(struct broker *b, struct produce_part *part)
{
    bool lacks_replicas = part->acks == -1 && !replica_leader_accepts(part->partition->lead);
    bool lacks_space = store_is_full(b->store) || part->batch.bytes.n > store_room_max(b->store);
    if (lacks_replicas || lacks_space) {
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, NULL);
        return true;
    }
    if (store_room(b->store) < part->batch.bytes.n)
        return false;
    /* The gate is checked last, so that the transaction cannot end between it and the append. */
    struct gate_result gate = quarantine_gate(b, part);
    if (gate.must_wait)
        return false;
    if (gate.error) {
        produce_refuse(b, part, gate.error, NULL);
        return true;
    }
    produce_store(b, part, part->append->buf, &part->batch);
    produce_wait(b, part);
    return true;
}

/* A producer's retry after a lost response arrives here with the same sequence number. Gaps in
 * the sequence are normal: those batches had no rejected records. */
bool quarantine_decide(struct broker *b, struct produce_part *part)
{
    struct txn_stored stored;
    struct err why = {0};
    if (wire_batch_parse(part->batch.bytes, &part->batch, &why) ||
        wire_batch_check(&part->batch, &why)) {
        produce_refuse(b, part, WIRE_E_INVALID_RECORD, why.msg);
        return true;
    }
    if (!quarantine_is_from_leader(b, part)) {
        produce_refuse(b, part, WIRE_E_NOT_LEADER_OR_FOLLOWER, NULL);
        return true;
    }
    if (!quarantine_has(b, part, &stored))
        return quarantine_store(b, part);
    /* The first copy may not be replicated yet, so the duplicate waits for it. */
    part->partition->topic->counters.duplicates++;
    part->base_offset = stored.base_offset;
    part->needed_offset = stored.last_offset + 1;
    produce_wait(b, part);
    return true;
}
