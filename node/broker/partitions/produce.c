/* From a batch to its acknowledgement. Each partition has two queues, both first in, first out:
 *
 *   admission   arrived batches, until their verdict is known and those before them have gone on
 *   ack         appended batches (and duplicates of such), until the high watermark has passed them
 *               (acks=all), or the disk of this node has them (acks=1: a queue of its own)
 *
 * Judging happens in the pool and finishes in any order; the admission queue puts it in order
 * again, so sequence numbers and offsets follow arrival. */
#include "broker/lease.h"
#include "broker/partitions/forward.h"
#include "broker/partitions/lead.h"
#include "broker/partitions/links/linked.h"
#include "broker/partitions/objects/steps.h"
#include "broker/partitions/objects/store.h"
#include "broker/partitions/once/once.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_queue.h"
#include "broker/partitions/produce_room.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/redrive/produce_redrive.h"
#include "broker/partitions/rejected.h"
#include "broker/partitions/resent.h"
#include "broker/partitions/restore/restore.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/standby/produce_site.h"
#include "broker/partitions/team_storage.h"
#include "policy/masks/personal.h"

#include <stdio.h>

enum { ADMIT_ZSTD_VERSION = 7 }; /* see admit_begin */

/* ---- the head of the admission queue ---- */

static bool part_needs_judging(const struct broker *b, const struct produce_part *part)
{
    bool governed = part->partition->topic->view->governed;
    /* Judged under the rules in force, or not governed now and then. */
    return (governed || part->judged_governed) && part->judged_version != b->view->version;
}

/* Some records of the batch are stored already (replays.c), and the job has the others. */
static bool part_is_rest(const struct produce_part *part)
{
    return part->job && part->job->place;
}

/* What there is to store: the batch as it came, or what is left of it. *buf holds it. */
static struct slice part_bytes(const struct produce_part *part, struct buf **buf)
{
    const struct admit_job *job = part->job;
    *buf = job && job->kept ? job->kept : part_is_rest(part) ? job->buf : part->append->buf;
    return job && job->kept     ? buf_bytes(job->kept)
           : part_is_rest(part) ? job->batch
                                : part->batch.bytes;
}

static size_t part_size_bytes(const struct produce_part *part)
{
    struct buf *buf;
    return part_bytes(part, &buf).n;
}

/* Validation of an invalid record may end before it reaches the signature. */
static bool part_is_unsigned(const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    return job && job->topic->governed && !job->redrives && !job->is_copy && job->signed_n == 0 &&
           job->valid_n > 0 && job->valid_n == job->signatures_n;
}

/* A batch that was rebuilt after its validation can have gained headers. */
static bool part_is_headerless(const struct produce_part *part, const struct wire_batch *stored)
{
    const struct admit_job *job = part->job;
    return job && !job->redrives && !job->is_copy && stored->bytes.p == part->batch.bytes.p &&
           job->valid_n == (uint32_t)stored->records_count && !job->has_valid_headers;
}

static void note_headerless(struct partition *p, int64_t from, int64_t to)
{
    if (p->headerless.to == from && partition_has_version(p, p->headerless.version))
        from = p->headerless.from;
    p->headerless = (struct partition_headerless){from, to, partition_version(p)};
}

void produce_store(struct broker *b, struct produce_part *part, struct buf *buf,
                   const struct wire_batch *batch)
{
    struct partition *p = part->partition;
    struct topic_row *t = p->topic;
    struct store_batch in = {
        .buf = buf,
        .bytes = batch->bytes,
        .records_n = wire_batch_offsets(batch),
        .max_timestamp_ms = batch->max_timestamp,
        .producer_id = batch->producer_id,
        .producer_epoch = batch->producer_epoch,
        .base_sequence = batch->base_sequence,
    };
    part->base_offset = store_append(b->store, p->log, &in, p->leader_epoch, b->now_ms);
    part->needed_offset = part->base_offset + in.records_n;
    sequence_appended(b, p, batch, part->base_offset);
    sequence_charge(p, batch, part->append);
    if (batch->producer_id >= 0)
        txn_resend_note_stored(p->producers, batch->producer_id, part->base_offset,
                               part->append->payer);
    if (part_is_headerless(part, batch))
        note_headerless(p, part->base_offset, part->needed_offset);
    if (part_is_unsigned(part))
        rebuild_appended_unsigned(b, p, batch->bytes.n, part->base_offset);
    else
        rebuild_appended(b, p, batch->bytes.n);
    t->counters.batches_in++;
    t->counters.records_in += (uint64_t)batch->records_count;
    t->counters.bytes_in += batch->bytes.n;
}

static void part_append(struct broker *b, struct produce_part *part)
{
    struct topic_row *t = part->partition->topic;
    struct wire_batch left, *batch = &part->batch;
    struct buf *buf;
    struct slice bytes = part_bytes(part, &buf);
    if (bytes.p != batch->bytes.p) {
        int code = wire_batch_parse(bytes, &left, NULL);
        ASSERT(code == 0);
        batch = &left;
    }
    if (t->view->log_append_time) {
        part->append_time_ms = batch->max_timestamp = b->time_ms;
        wire_batch_set_log_append_time((uint8_t *)batch->bytes.p, batch->bytes.n, b->time_ms);
    } else {
        batch->max_timestamp = once_stamp(b, part->partition, batch->max_timestamp);
        batch->max_timestamp = idempotency_stamp(b, part, batch->max_timestamp);
        wire_batch_set_max_timestamp((uint8_t *)batch->bytes.p, batch->bytes.n,
                                     batch->max_timestamp);
    }
    produce_store(b, part, buf, batch);
    produce_flow_stored(b, part, batch);
    once_stored(b, part);
    unstored_repeats(b, part, false);
    idempotency_stored(b, part);
    outcomes_list_violations(part);
    if (part->job && part->job->dropped_n > 0)
        produce_report_dropped(b, part);
    if (t->view->governed)
        produce_count_records(b, part, batch->records_count);
    if (part_is_rest(
            part)) { /* clients count from it, and the first new record's offset is right */
        t->counters.duplicates++;
        part->base_offset -=
            part->job->place[0] < part->base_offset ? part->job->place[0] : part->base_offset;
    }
    if (part->first_offset >= 0)
        part->base_offset = part->first_offset;
    produce_wait(b, part);
}

/* Refused before it is stored; it is to be sent again. */
static void part_put_off(struct broker *b, struct produce_part *part, const char *message)
{
    sequence_put_off(b, part->partition, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
    produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, message);
}

static void part_is_duplicate(struct broker *b, struct produce_part *part, int64_t base_offset,
                              int64_t last_offset)
{
    if (!outcomes_list_stored(b, part, base_offset)) {
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                       "the first copy of the batch cannot be read yet; try again");
        return;
    }
    part->partition->topic->counters.duplicates++;
    part->base_offset = base_offset;
    part->needed_offset = last_offset + 1;
    produce_wait(b, part);
}

/* Responds with the list of records that are already stored, and stores none of the others. */
static void part_has_copies(struct broker *b, struct produce_part *part)
{
    if (!outcomes_are_durable(part)) {
        part_put_off(b, part, "the first copy of a record is not durable yet; try again");
        return;
    }
    for (int32_t i = 0; i < part->outcomes_n; i++)
        part->partition->topic->counters.repeats +=
            part->outcome[i].kind == WIRE_OUTCOME_DUPLICATE ||
            part->outcome[i].kind == WIRE_OUTCOME_REPEATED;
    unstored_copies(b, part);
    sequence_refused(part->partition, &part->batch);
    produce_refuse(b, part, WIRE_E_INVALID_RECORD, "some records of the batch are already stored");
}

/* The job lists invalid records. The valid ones must not be lost with them, so the producer is
 * asked to split the batch if it can. If it can neither do that nor send them again, the batch is
 * validated once more, to be stored without the invalid ones. False: it keeps its turn for that. */
static bool part_reject_records(struct broker *b, struct produce_part *part, int16_t error)
{
    struct admit_job *job = part->job;
    ASSERT(job->refusals_n > 0);
    sequence_refused(part->partition, &part->batch);
    if (produce_request_split(b, part))
        return true;
    if (!job->drops_invalid && rejected_is_never_resent(part) && produce_has_valid_records(part)) {
        job->drops_invalid = true;
        produce_judge(b, part);
        return false;
    }
    produce_refuse_records(b, part, error, job->refusal, job->refusals_n);
    return true;
}

static bool part_is_shadow(const struct produce_part *part)
{
    const struct view_topic *t = part->partition->topic->view;
    return t->governed && t->contract->mode == MODE_SHADOW;
}

/* Signatures of the window are checked and remembered; false: not yet, the part keeps its turn. */
static bool part_check_replay(struct broker *b, struct produce_part *part, bool *append)
{
    enum replay_result found = replays_check(b, part);
    *append = false;
    if (part_is_shadow(part) &&
        (found == REPLAY_REFUSED || found == REPLAY_FULL || found == REPLAY_OPEN))
        found = REPLAY_NONE; /* what was found is told when it is stored */
    switch (found) {
    case REPLAY_NONE:
        *append = true;
        return true;
    case REPLAY_RETRY:
        part_is_duplicate(b, part, part->base_offset, part->needed_offset - 1);
        return true;
    case REPLAY_LISTED:
        part_has_copies(b, part);
        return true;
    case REPLAY_REFUSED:
        return part_reject_records(b, part, WIRE_E_INVALID_RECORD);
    case REPLAY_FULL:
        part_put_off(b, part, "the memory for signatures is full; try again");
        return true;
    case REPLAY_OPEN:
        part_put_off(b, part,
                     "the same signature is in a transaction that has not ended; try again");
        return true;
    case REPLAY_AWAY:
        produce_judge(b, part);
        return false;
    case REPLAY_WAIT:
        if (part->job->stored)
            produce_judge(b, part); /* without these */
        return false;
    }
    UNREACHABLE();
}

/* The same for ids. Repeats are left out first: their signatures are nobody's business then. */
static bool part_check_once(struct broker *b, struct produce_part *part, bool *append)
{
    const char *why = NULL;
    *append = false;
    switch (once_check(b, part, &why)) {
    case ONCE_STORE:
        return part_check_replay(b, part, append);
    case ONCE_REPEAT:
        unstored_repeats(b, part, true);
        part_is_duplicate(b, part, part->base_offset, part->needed_offset - 1);
        return true;
    case ONCE_LISTED:
        part_has_copies(b, part);
        return true;
    case ONCE_REUSED:
        sequence_refused(part->partition, &part->batch);
        produce_refuse_reused(b, part, part->job->refusal, part->job->refusals_n);
        return true;
    case ONCE_JUDGE:
        produce_judge(b, part);
        return false;
    case ONCE_WAIT:
        return false;
    case ONCE_PUT_OFF:
        part_put_off(b, part, why);
        return true;
    case ONCE_TOO_MANY:
        produce_refuse(b, part, WIRE_E_MESSAGE_TOO_LARGE,
                       "the ids of the batch do not fit into one request (request-max)");
        return true;
    }
    UNREACHABLE();
}

/* The same for the objects that its records name. */
static bool part_check_objects(struct broker *b, struct produce_part *part, bool *append)
{
    enum object_claimed claimed =
        part->job && part->job->objects.n > 0 ? object_claim(b, part) : OBJECT_CLAIMED;
    *append = claimed == OBJECT_CLAIMED;
    if (claimed == OBJECT_CLAIM_MISSING)
        produce_judge(b, part);
    if (claimed == OBJECT_CLAIM_FAILED)
        part_put_off(b, part, "the topic's objects are unavailable; try again");
    return *append || claimed == OBJECT_CLAIM_FAILED;
}

static const char disk_full[] = "the disk is full; try again";
static const char not_enough_replicas[] =
    "fewer replicas are in sync than min.insync.replicas; try again";
static const char clock_doubted[] = "this node's clock is not trusted, and by that clock the batch "
                                    "is too old or too new; try again";

static void part_refuse_stale(struct broker *b, struct produce_part *part)
{
    b->metrics.lease_refusals++;
    sequence_put_off(b, part->partition, &part->batch, WIRE_E_NOT_ENOUGH_REPLICAS);
    produce_reject_batch(b, part, VERDICT_CATALOGUE_STALE, WIRE_E_NOT_ENOUGH_REPLICAS);
}

static void part_refuse_large(struct broker *b, struct produce_part *part)
{
    char why[200];
    snprintf(
        why, sizeof why,
        "the batch has %zu bytes, but the journal accepts at most %llu: a third of "
        "journal-file, or less; a larger limits.record or max.message.bytes does not raise that",
        part_size_bytes(part), (unsigned long long)store_room_max(b->store));
    produce_refuse(b, part, WIRE_E_MESSAGE_TOO_LARGE, why);
}

/* All that stands in the way of storing it has been asked, but for its signatures. False: it keeps
 * its turn. */
static bool part_store(struct broker *b, struct produce_part *part)
{
    const struct admit_job *job = part->job;
    bool append;
    enum storage_decision storage = team_storage_check(b, part);
    if (storage != STORAGE_ADMIT)
        return storage == STORAGE_FULL;
    if (!part_check_objects(b, part, &append) || (append && !part_check_once(b, part, &append)))
        return false;
    if (append && job && job->away && part->away_set != job->away_set) {
        replays_forget(b, part); /* they are looked at again when it is stored */
        if (job->tells_offsets && !job->base_is_final &&
            job->base_offset != plog_end_offset(part->partition->log)) {
            part->job->base_is_final = true; /* other batches were stored while it was validated */
            produce_judge(b, part);
            return false;
        }
        const char *why = quarantine_send(b, part);
        if (why)
            part_put_off(b, part, why);
        return why != NULL;
    }
    if (append)
        part_append(b, part);
    return true;
}

/* Dead letters of other topics are stored first. False: the part keeps its turn. */
static bool part_forward_and_store(struct broker *b, struct produce_part *part)
{
    const char *why = NULL;
    enum redrive_decision conditions =
        part_is_redrive(part) ? redrive_check_conditions(b, part) : REDRIVE_PROCEED;
    if (conditions != REDRIVE_PROCEED)
        return conditions == REDRIVE_REFUSED;
    struct buf *buf;
    struct resent_copy copy;
    enum resent_result resent = resent_check(b, part, part_bytes(part, &buf), &copy);
    if (resent == RESENT_COPY) {
        produce_store(b, part, copy.buf, &copy.empty);
        resent_finish(b, part, &copy);
    }
    if (resent != RESENT_NO)
        return resent == RESENT_COPY;
    switch (forward_letters(b, part, &why)) {
    case FORWARD_WAIT:
        return false;
    case FORWARD_PUT_OFF:
        part_put_off(b, part, why);
        return true;
    case FORWARD_DONE:
        break;
    }
    if (!forward_leaves_nothing(part))
        return part_store(b, part);
    part->partition->topic->counters.batches_in++;
    produce_answer(b, part, 0);
    return true;
}

static struct sequence_result part_sequence(struct broker *b, struct produce_part *part)
{
    if (!part_is_redrive(part)) {
        struct sequence_result r = sequence_check(b, part);
        if (r.is_duplicate)
            r.stored.base_offset = once_offset_again(b, part, r.stored.base_offset);
        if (r.error && once_is_stored_rest(b, part, &r.stored))
            return (struct sequence_result){.is_duplicate = true, .stored = r.stored};
        return r;
    }
    if (!part->job->error) {
        produce_tell_returned(part);
        redrive_list_rejected(part);
    }
    return sequence_returned(b, part);
}

static void part_refuse_gate(struct broker *b, struct produce_part *part, int16_t error)
{
    if (error == WIRE_E_COORDINATOR_NOT_AVAILABLE) {
        part_put_off(b, part,
                     "the transaction's coordinator does not respond, or too many transactions are "
                     "open here; try again");
        return;
    }
    sequence_refused(part->partition, &part->batch);
    if (error == WIRE_E_PRODUCER_FENCED)
        produce_refuse(b, part, WIRE_E_INVALID_PRODUCER_EPOCH,
                       "the producer is fenced: another producer has its transactional id, or its "
                       "transaction has timed out");
    else
        produce_refuse(b, part, error, "the partition is not in the producer's open transaction");
}

static bool part_decide_unvalidated(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    bool decided;
    enum storage_decision storage = team_storage_check(b, part);
    if (storage != STORAGE_ADMIT)
        return storage == STORAGE_FULL;
    once_memory_bypassed(p);
    if (part->append->origin == APPEND_RESTORE)
        decided = restore_decide(b, part);
    else if (part->append->origin == APPEND_LINK || part->append->origin == APPEND_STANDBY)
        decided = linked_decide(b, part);
    else if (p->objects)
        decided = object_store_decide(b, part);
    else /* an object's chunks are stored as they are, like quarantined records */
        decided = quarantine_decide(b, part);
    if (!decided)
        partition_wait_room(b, p);
    return decided;
}

static bool part_finish_dry_run(struct broker *b, struct produce_part *part)
{
    bool passed;
    bool decided = part_check_objects(b, part, &passed);
    if (passed)
        produce_answer(b, part, 0);
    return decided;
}

/* The verdict is known and it is this batch's turn. In order: was it stored already (by sequence),
 * was it refused, is its sequence next, may this node still decide, are enough replicas in sync, is
 * there room, were its signatures seen. False: not yet. */
static bool part_decide(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    enum append_origin origin = part->append->origin;
    if (produce_site_rejects(b, part))
        return true;
    if (!append_is_validated(origin))
        return part_decide_unvalidated(b, part);
    const struct admit_job *job = part->job;
    struct gate_result gate = produce_check_gate(b, part);
    if (gate.must_wait)
        return false;
    struct sequence_result sequence = part_sequence(b, part);
    const char *why = NULL;
    enum idempotency_result keys =
        sequence.is_duplicate || gate.error ? IDEMPOTENCY_NEW : idempotency_check(b, part, &why);
    if (keys == IDEMPOTENCY_WAIT)
        return false;
    if (origin == APPEND_REDRIVE_DRY_RUN && !job->error)
        return part_finish_dry_run(b, part);
    if (sequence.is_duplicate) {
        if (job && job->refusals_n && rejected_may_have_dropped(part))
            produce_report_dropped_again(part);
        part_is_duplicate(b, part, sequence.stored.base_offset, sequence.stored.last_offset);
    } else if (link_forbids_writes(p->topic->view->link)) {
        linked_reject(b, part);
    } else if (gate.error) {
        part_refuse_gate(b, part, gate.error);
    } else if (keys == IDEMPOTENCY_PUT_OFF) {
        part_put_off(b, part, why);
    } else if (keys == IDEMPOTENCY_LISTED) { /* also if the records are no longer valid */
        part_has_copies(b, part);
    } else if (job && (job->error || job->away) && produce_may_be_in_time(b, job)) {
        part_put_off(b, part, clock_doubted);
    } else if (job && (job->error || job->violations_n) &&
               part->append->catalogue_version > b->view->version) {
        part_put_off(b, part, "this node's catalogue is older than the sender's; try again");
    } else if (job && job->error && job->refusals_n) {
        return part_reject_records(b, part, job->error);
    } else if (job && job->error) {
        sequence_refused(p, &part->batch);
        produce_refuse(b, part, job->error, job->message);
    } else if (sequence.error) {
        produce_refuse(b, part, sequence.error, sequence.message);
    } else if (!lease_holds(b, p)) {
        part_refuse_stale(b, part);
    } else if (part->acks == -1 && !replica_leader_accepts(p->lead)) {
        part_put_off(b, part, not_enough_replicas);
    } else if (store_is_full(b->store)) {
        part_put_off(b, part, disk_full);
    } else if (part_size_bytes(part) > store_room_max(b->store)) {
        part_refuse_large(b, part);
    } else if (store_room(b->store) < part_size_bytes(part)) {
        partition_wait_room(b, p);
        return false;
    } else {
        return part_forward_and_store(b, part);
    }
    return true;
}

/* The head of the queue may go on. */
static void produce_kick(struct broker *b, struct partition *p)
{
    while (p->admission.first && p->admission.first->state == PART_JUDGED) {
        struct produce_part *part = p->admission.first;
        if (append_is_validated(part->append->origin) && part_needs_judging(b, part)) {
            produce_judge(b, part); /* keeps its place */
            return;
        }
        queue_pop(&p->admission);
        if (!part_decide(b, part)) {
            queue_push_front(&p->admission, part);
            return;
        }
    }
}

/* ---- what the queue waits for ---- */

void produce_moved(struct broker *b, struct partition *p)
{
    produce_acknowledge(b, p);
    if (p->admission.first)
        produce_kick(b, p); /* a retry may have waited for the record that it repeats */
}

void produce_judged(struct broker *b, struct admit_job *job)
{
    struct produce_part *part = produce_take_judged(b, job);
    if (!part)
        return;
    struct partition *p = part->partition;
    produce_kick(b, p);
    once_query_ahead(b, p);
}

void produce_room(struct broker *b)
{
    struct partition *p = partition_take_room_list(b);
    while (p) {
        struct partition *next = partition_end_room_wait(p);
        produce_kick(b, p);
        p = next;
    }
}

/* ---- the door ---- */

void produce_admit(struct broker *b, struct produce_part *part, struct slice records)
{
    struct partition *p = part->partition;
    const struct view_topic *t = p->topic->view;
    struct err why = {0};
    enum verdict_code code;
    produce_choose_acks(part);
    /* A contract limits records. A retry topic limits a batch after it has cut stack traces. */
    int64_t max =
        t->contract || view_is_ladder(t) ? b->config.max_request_bytes : t->max_message_bytes;
    int16_t version = part->append->forbids_zstd ? ADMIT_ZSTD_VERSION - 1 : ADMIT_ZSTD_VERSION;
    const struct batch_note *note = batch_notes_find(b->notes, records);
    int16_t malformed = admit_begin(records, note, version, max, &part->batch, &why);
    if (!malformed)
        malformed = produce_check_producer_id(b, part, &why);
    if (!malformed)
        malformed = produce_enter_transaction(b, part, &why);
    /* A retry of what is stored is answered from memory, before anything is asked that may have
     * changed since: contract, grants, signatures, replicas, room. An operator who puts records
     * back hears again which of them are still refused, so they are judged first. With `once`
     * the offset to tell may be that of a first copy, which its ids find. A producer whose invalid
     * records were dropped must hear of them again. */
    struct txn_stored stored;
    if (!malformed && !part_is_redrive(part) && !p->once && !outcomes_are_wanted(part) &&
        !rejected_may_have_dropped(part) && sequence_is_stored(b, p, &part->batch, &stored)) {
        part_is_duplicate(b, part, stored.base_offset, stored.last_offset);
        return;
    }
    if (!malformed && produce_site_rejects(b, part))
        return;
    int16_t error = produce_check_topic(b, part, &code);
    if (error && code != VERDICT_ACCEPTED) {
        if (error == WIRE_E_NOT_ENOUGH_REPLICAS)
            sequence_put_off(b, p, &part->batch, error);
        produce_reject_batch(b, part, code, error);
        return;
    }
    if (error) {
        part_put_off(b, part, store_is_full(b->store) ? disk_full : not_enough_replicas);
        return;
    }
    struct admit_refusal *unconverted = NULL;
    size_t unconverted_n = malformed ? 0 : outcomes_unconverted(part, &unconverted);
    if (unconverted_n > 0) {
        produce_refuse_records(b, part, WIRE_E_INVALID_RECORD, unconverted, unconverted_n);
        return;
    }
    error = malformed;
    bool plain = !t->governed && !view_is_ladder(t) && !part_is_redrive(part) &&
                 !contract_has_personal_data(t->contract) && !attachments_are_stored(t->contract) &&
                 p->topic->layout.partitioner == PARTITIONER_UNSET &&
                 t->cleanup == CLEANUP_DELETE && wire_batch_codec(&part->batch) == WIRE_CODEC_NONE;
    if (!error && plain)
        error = admit_walk(&part->batch, note, t, b->late_ms, &why);
    if (error == WIRE_E_INVALID_TIMESTAMP) { /* the pool finds which, and it is said in its turn */
        plain = false;
        error = 0;
    }
    if (error) {
        produce_refuse(b, part, error, why.msg);
        return;
    }
    part->state = PART_JUDGED;
    if (plain && !p->admission.first) {
        if (!part_decide(b, part))
            queue_push(&p->admission, part);
        return;
    }
    queue_push(&p->admission, part);
    if (!plain)
        produce_judge(b, part);
}

void produce_enqueue(struct broker *b, struct produce_part *part, struct slice records)
{
    struct partition *p = part->partition;
    part->batch.bytes = records;
    part->state = PART_JUDGED;
    queue_push(&p->admission, part);
    produce_kick(b, p);
}

void produce_quarantined(struct broker *b, struct produce_part *part, int16_t error)
{
    struct partition *p = part->partition;
    ASSERT(part->state == PART_QUARANTINING && p->admission.first == part);
    part->state = PART_JUDGED;
    if (error) {
        queue_pop(&p->admission);
        part_put_off(b, part, "the quarantine cannot accept the rejected records now; try again");
    } else {
        part->away_set = part->job->away_set;
    }
    produce_kick(b, p);
}

void produce_fail_all(struct broker *b, struct partition *p, int16_t error)
{
    while (p->admission.first) {
        struct produce_part *part = queue_pop(&p->admission);
        idmap_remove(&b->partitions.judging,
                     part->job_id); /* the pool's job comes back to nobody */
        part->job_id = 0;
        if (part->away)
            peer_call_cancel(b, part->away);
        forward_cancel(b, part);
        reused_cancel(b, part);
        object_claim_cancel(b, part);
        produce_answer(b, part, error);
    }
    produce_fail_appended(b, p, error);
    partition_forget_room(b, p);
}

void produce_forget(struct partition *p)
{
    for (struct produce_part *part = p->admission.first; part; part = part->next) {
        admit_job_free(part->job);
        part->job = NULL;
    }
}
