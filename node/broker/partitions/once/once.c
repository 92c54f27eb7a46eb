/* Leaves repeated records out of produced batches. Kafka's response has one offset per batch,
 * and clients count from it. A repeat among new records therefore leaves an offset without a
 * record, as a quarantined record does: the new records get the offsets reported to the
 * producer, and the batch uses all its sequence numbers on every replica. The exception is
 * leading repeats that match the very end of the log. They take no offsets, so every reported
 * offset is correct. */
#include "broker/partitions/once/once.h"
#include "broker/partitions/once/once_ask.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/sequence.h"
#include "broker/partitions/transactions/txn_outcome.h"
#include "wire/once_checksum.h"

static const char no_room[] = "the memory for stored ids (once-memory) is full; try again";
static const char loading[] = "the stored ids are being loaded; try again";
static const char in_open[] =
    "a record with the same id is in a transaction that has not ended; try again";
static const char no_answer[] =
    "not all partitions of the topic can report their ids yet; try again";

/* The location of each record's first copy. */
struct firsts {
    int64_t *offset; /* owned; -1: this record is the first copy */
    int32_t *reused; /* owned; the repeats that differ from their first copies; NULL: none */
    size_t repeats, news, reused_n;
    size_t front; /* leading records that match the log's end, in order */
    int64_t most; /* highest offset of a first copy in this log */
    bool full;    /* no memory for the new IDs */
};

static bool part_is_shadow(const struct produce_part *part)
{
    return part->partition->topic->view->contract->mode == MODE_SHADOW && !part_is_redrive(part);
}

static size_t ids_count(const struct admit_job *job)
{
    size_t n = 0;
    for (size_t i = 0; job->id_of && i < job->signatures_n; i++)
        n += job->id_of[i].present;
    return n;
}

/* The number of leading records whose first copies are the last records of the log, in order. */
static size_t count_front(const struct firsts *f, size_t records_n, int64_t end)
{
    if (f->offset[0] < 0 || f->offset[0] >= end || (uint64_t)(end - f->offset[0]) > records_n)
        return 0;
    size_t front = (size_t)(end - f->offset[0]);
    for (size_t i = 1; i < front; i++)
        if (f->offset[i] != f->offset[0] + (int64_t)i)
            return 0;
    return front;
}

/* Looks for first copies in this partition and earlier in the batch. To find the latter, new IDs
 * are added temporarily as if they were stored. A copy in an aborted transaction does not count.
 * The search ends at a copy that may still be aborted, and returns that outcome: dropping the
 * record as a repeat could lose it. */
static enum txn_outcome firsts_find(struct broker *b, const struct produce_part *part,
                                    struct firsts *f)
{
    struct partition *p = part->partition;
    const struct admit_job *job = part->job;
    struct txn_outcome_asker asker = txn_outcome_asker_of(&part->batch);
    int64_t end = plog_end_offset(p->log);
    enum txn_outcome worst = TXN_OUTCOME_COUNTS;
    bool is_pending = false;
    for (size_t i = 0; i < job->signatures_n && worst == TXN_OUTCOME_COUNTS; i++) {
        const struct admit_id *id = &job->id_of[i];
        int64_t at = id->present ? once_memory_find(b, p, id->bytes) : -1;
        is_pending |= at == ONCE_MEMORY_PENDING;
        if (is_pending) /* the remaining IDs are looked up, so that they are read together */
            continue;
        if (at >= 0 && at < end) {
            enum txn_outcome outcome = once_memory_outcome(b, p, at, &asker);
            if (outcome == TXN_OUTCOME_ABORTED)
                at = -1;
            else
                worst = outcome;
        }
        f->offset[i] = at;
        f->repeats += at >= 0;
        if (at < end && at > f->most)
            f->most = at;
        if (at >= 0 || !id->present)
            continue;
        f->news++;
        if (txn_once_reserve(p->once->ids, 1))
            txn_once_add(p->once->ids, id->bytes, end + (int64_t)i, b->late_ms);
        else
            f->full = true;
    }
    txn_once_truncate(p->once->ids, end);
    if (is_pending)
        return TXN_OUTCOME_NOT_YET;
    if (worst == TXN_OUTCOME_COUNTS)
        f->front = count_front(f, job->signatures_n, end);
    return worst;
}

/* Looks for first copies in the topic's other partitions. */
static enum once_result firsts_ask(struct broker *b, struct produce_part *part, struct firsts *f,
                                   const char **why)
{
    const struct admit_job *job = part->job;
    int64_t end = plog_end_offset(part->partition->log);
    if (job->signatures_n > once_ask_most(b))
        return ONCE_TOO_MANY;
    enum once_asked asked = once_ask(b, part);
    *why = asked == ONCE_ASKED_OPEN ? in_open : no_answer;
    if (asked != ONCE_ASKED_ALL)
        return asked == ONCE_ASKED_WAITS ? ONCE_WAIT : ONCE_PUT_OFF;
    for (size_t i = 0; i < job->signatures_n; i++) {
        bool lies_here = f->offset[i] >= 0 && f->offset[i] < end;
        int64_t at =
            job->id_of[i].present && !lies_here ? once_ask_found(part, job->id_of[i].bytes) : -1;
        if (at < 0)
            continue;
        f->repeats += f->offset[i] < 0;
        f->news -= f->offset[i] < 0;
        f->offset[i] = at;
    }
    return ONCE_STORE;
}

/* Has the pool left out exactly these repeats? */
static bool job_leaves_out(const struct admit_job *job, const struct firsts *f)
{
    for (size_t i = 0; i < job->signatures_n; i++)
        if ((job->repeats && job->repeats[i]) != (f->offset[i] >= 0))
            return false;
    return true;
}

static enum once_result firsts_decide(struct produce_part *part, const struct firsts *f)
{
    struct admit_job *job = part->job;
    bool all = f->repeats == job->signatures_n;
    part->first_offset = all ? f->offset[0] : -1;
    if (all && part->batch.producer_id < 0) { /* otherwise the log needs its sequences */
        part->partition->topic->counters.repeats += f->repeats + (size_t)admit_place(job, 0);
        part->base_offset = part->first_offset;
        part->needed_offset = f->most + 1;
        return ONCE_REPEAT;
    }
    if (job_leaves_out(job, f))
        return ONCE_STORE;
    bool front = f->front > 0 && !all && !job->place && !job->redrives && !job->away;
    bool *named = mem_zalloc(job->signatures_n, sizeof *named);
    for (size_t i = 0; i < job->signatures_n; i++)
        named[i] = front ? i < f->front : f->offset[i] >= 0;
    mem_free(job->repeats);
    job->repeats = NULL;
    if (front)
        job->stored = named;
    else
        job->repeats = named;
    return ONCE_JUDGE;
}

/* For a producer that removes the repeats itself. `asked`: other partitions were queried. */
static enum once_result firsts_list(struct produce_part *part, const struct firsts *f, bool asked)
{
    const struct admit_job *job = part->job;
    for (int32_t i = 0; (size_t)i < job->signatures_n; i++) {
        const uint8_t *id = job->id_of[i].bytes;
        if (f->offset[i] < 0)
            continue;
        if (asked && once_ask_found(part, id) >= 0)
            outcomes_list_copy(part, i, WIRE_OUTCOME_DUPLICATE, -1);
        else if (f->offset[i] < plog_end_offset(part->partition->log))
            outcomes_list_copy(part, i, WIRE_OUTCOME_DUPLICATE, f->offset[i]);
        else
            outcomes_list_copy(part, i, WIRE_OUTCOME_LATER, -1);
    }
    return ONCE_LISTED;
}

/* Finds the repeats that differ from their first copies. Returns false if such a copy can still be
 * lost with this leader: the record may then be the one to store. */
static bool firsts_compare(struct broker *b, const struct produce_part *part, struct firsts *f,
                           bool asked)
{
    const struct admit_job *job = part->job;
    struct partition *p = part->partition;
    int64_t end = plog_end_offset(p->log);
    for (size_t i = 0; i < job->signatures_n; i++) {
        const struct admit_id *id = &job->id_of[i];
        if (f->offset[i] < 0)
            continue;
        bool is_elsewhere = asked && once_ask_found(part, id->bytes) == f->offset[i];
        bool is_in_batch = !is_elsewhere && f->offset[i] >= end;
        if (is_in_batch && outcomes_are_wanted(part)) /* its producer sends it again later */
            continue;
        uint64_t first = is_elsewhere  ? once_ask_digest(part, id->bytes)
                         : is_in_batch ? job->id_of[f->offset[i] - end].digest
                                       : once_memory_digest(b, p, id->bytes);
        if (!wire_once_digests_differ(first, id->digest))
            continue;
        if (!is_elsewhere && !is_in_batch && f->offset[i] >= p->high_watermark)
            return false;
        if (!f->reused)
            f->reused = mem_alloc(job->signatures_n * sizeof *f->reused);
        f->reused[f->reused_n++] = (int32_t)i;
    }
    return true;
}

static enum once_result once_find(struct broker *b, struct produce_part *part, struct firsts *f,
                                  const char **why)
{
    const struct view_topic *t = part->partition->topic->view;
    enum txn_outcome outcome = firsts_find(b, part, f);
    *why = in_open;
    if (outcome != TXN_OUTCOME_COUNTS)
        return outcome == TXN_OUTCOME_OPEN ? ONCE_PUT_OFF : ONCE_WAIT;
    bool asks = f->news > 0 && t->contract->once.replay == REPLAY_TOPIC && t->partitions_n > 1;
    if (asks) {
        enum once_result result = firsts_ask(b, part, f, why);
        if (result != ONCE_STORE)
            return result;
    }
    if (f->repeats > 0 && !firsts_compare(b, part, f, asks))
        return ONCE_WAIT;
    if (f->repeats > 0)
        produce_flow_repeated(b, part);
    enum once_result kept =
        f->reused ? reused_keep(b, part, f->reused, f->reused_n, why) : ONCE_STORE;
    if (kept != ONCE_STORE)
        return kept;
    if (f->repeats > 0 && outcomes_are_wanted(part))
        return firsts_list(part, f, asks);
    *why = no_room;
    return f->full && f->news > 0 ? ONCE_PUT_OFF : firsts_decide(part, f);
}

/* Shadow mode stores everything and counts the repeats found in this partition. */
static void once_shadow(struct broker *b, struct produce_part *part, struct firsts *f)
{
    struct partition *p = part->partition;
    if (once_memory_knows(b, p) == ONCE_KNOWS_ALL)
        firsts_find(b, part, f);
    p->topic->counters.repeats += f->repeats;
    if (!txn_once_reserve(p->once->ids, ids_count(part->job)))
        once_memory_bypassed(p);
}

enum once_result once_check(struct broker *b, struct produce_part *part, const char **why)
{
    struct partition *p = part->partition;
    struct admit_job *job = part->job;
    part->first_offset = -1;
    if (job && job->repeats && (!p->once || part_is_shadow(part))) { /* the contract has changed */
        mem_free(job->repeats);
        job->repeats = NULL;
        return ONCE_JUDGE;
    }
    if (!p->once || !job || !job->id_of)
        return ONCE_STORE;
    struct firsts f = {.offset = mem_alloc(job->signatures_n * sizeof *f.offset), .most = -1};
    enum once_result result = ONCE_STORE;
    enum once_knows knows = once_memory_knows(b, p);
    *why = knows == ONCE_KNOWS_LATER ? loading : no_room;
    if (part_is_shadow(part))
        once_shadow(b, part, &f);
    else if (knows != ONCE_KNOWS_ALL)
        result = knows == ONCE_KNOWS_SOON ? ONCE_WAIT : ONCE_PUT_OFF;
    else
        result = once_find(b, part, &f, why);
    mem_free(f.offset);
    mem_free(f.reused);
    if (result == ONCE_PUT_OFF && *why == no_room) {
        b->partitions.once.full++;
        once_memory_note_full(b, p->topic);
    } else if (result == ONCE_PUT_OFF) {
        b->partitions.once.undecided++;
    }
    return result;
}

/* After a restart, the window counts from the batch header's timestamp, which retention also
 * uses. It must therefore not be much older than the append, however old the records' timestamps
 * are. */
int64_t once_stamp(const struct broker *b, const struct partition *p, int64_t max_ms)
{
    return p->once && max_ms < b->late_ms - CONTRACT_ONCE_SLACK_MS ? b->late_ms : max_ms;
}

void once_stored(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    const struct admit_job *job = part->job;
    if (!p->once || !job || !job->id_of)
        return;
    bool adds = p->once->led_epoch == p->leader_epoch;
    p->topic->counters.repeats += (size_t)admit_place(job, 0);
    for (size_t i = 0; i < job->signatures_n; i++) {
        if (job->repeats && job->repeats[i])
            p->topic->counters.repeats++;
        else if (adds && job->id_of[i].present)
            once_memory_add(p->once, job->topic->contract, &job->id_of[i],
                            part->base_offset + (int64_t)i, b->late_ms);
    }
    if (adds)
        p->once->known_to = part->needed_offset;
}

bool once_is_stored_rest(const struct broker *b, const struct produce_part *part,
                         struct txn_stored *stored)
{
    struct partition *p = part->partition;
    struct wire_batch rest = part->batch;
    struct txn_batch whole = sequence_batch(&rest);
    int32_t rest_n = p->once ? txn_stored_suffix_n(p->producers, &whole) : 0;
    if (rest_n == 0)
        return false;
    int32_t left_out = whole.records_n - rest_n;
    rest.base_sequence = (int32_t)(((int64_t)rest.base_sequence + left_out) & INT32_MAX);
    rest.last_offset_delta -= left_out;
    if (!sequence_is_stored(b, p, &rest, stored))
        return false;
    stored->base_offset -= left_out < stored->base_offset ? left_out : stored->base_offset;
    return true;
}

int64_t once_offset_again(const struct broker *b, const struct produce_part *part, int64_t offset)
{
    const struct admit_job *job = part->job;
    int64_t first = offset;
    if (!part->partition->once || !job || !job->id_of || job->error || job->place)
        return offset;
    for (size_t i = job->signatures_n; i-- > 0;) {
        first =
            job->id_of[i].present ? once_memory_find(b, part->partition, job->id_of[i].bytes) : -1;
        if (first < 0 || first >= offset)
            return offset;
    }
    return first;
}
