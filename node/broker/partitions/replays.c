/* Signed records that were stored before. Within its window a signature is stored once in a
 * partition; a retry of the very same record is a success, also beside new ones, which are then
 * stored without it. Anything else that shows the same key id and jti is refused
 * (docs/reference/signatures.md). */
#include "base/minmax.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/transactions/txn_outcome.h"
#include "log/tail.h"

#include <stdio.h>

static struct txn_replay_key replay_key(const struct partition *p, const struct judge_signature *s)
{
    struct txn_replay_key k = {.partition = p->replay_id, .kid_hash = s->kid_hash};
    memcpy(k.jti, s->jti, sizeof k.jti);
    return k;
}

/* ---- comparing a retry with what is stored ---- */

/* Loads the stored batch that holds `offset` into *buf; false when it cannot be read whole. */
static bool replay_load(struct broker *b, struct partition *p, int64_t offset, struct buf **buf)
{
    struct plog_range range;
    struct wire_batch batch;
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) || range.size_bytes == 0)
        return false;
    size_t n = (size_t)range.first_batch_bytes;
    *buf = buf_new(n);
    (*buf)->n = n;
    return store_range_read(b->store, &range, range.position, (*buf)->data, n) &&
           wire_batch_parse(buf_bytes(*buf), &batch, NULL) == 0 && wire_batch_crc_ok(&batch);
}

struct replay_compare {
    struct broker *b;
    struct partition *p;
    struct slice batch; /* the client's */
    struct admit_cursor mine, other;
    struct buf *buf;    /* the stored batch that `other` reads; NULL: none */
    int64_t base, last; /* offsets of what `other` reads; last < base: nothing yet */
    bool away;          /* job->seen names more than before */
};

/* Lets `other` read the batch that has this offset: a stored one or, from the log's end on, the
 * client's own, as if it were stored. */
static bool replay_open(struct replay_compare *rc, int64_t offset)
{
    int64_t end = plog_end_offset(rc->p->log);
    struct slice batch = rc->batch;
    buf_unref(rc->buf);
    rc->buf = NULL;
    rc->base = 0;
    rc->last = -1;
    if (offset < end) {
        if (!replay_load(rc->b, rc->p, offset, &rc->buf))
            return false;
        batch = buf_bytes(rc->buf);
    }
    if (!admit_cursor_open(&rc->other, broker_scratch(rc->b), 1, batch))
        return false;
    rc->base = offset < end ? rc->other.batch.base_offset : end;
    rc->last = rc->base + rc->other.batch.last_offset_delta;
    return true;
}

static bool replay_equal(struct replay_compare *rc, int32_t index, int64_t offset)
{
    if ((offset < rc->base || offset > rc->last) && !replay_open(rc, offset))
        return false;
    return admit_cursor_at(&rc->mine, index) &&
           admit_cursor_at(&rc->other, (int32_t)(offset - rc->base)) &&
           admit_records_equal(&rc->mine.record, &rc->other.record);
}

/* ---- refusing ---- */

/* Is the batch stored without its replayed records? */
static bool replay_leaves_out(const struct admit_job *job)
{
    enum contract_mode mode = admit_mode(job);
    return job->redrives || mode == MODE_QUARANTINE || (mode != MODE_SHADOW && job->drops_invalid);
}

static void replay_refuse(struct replay_compare *rc, struct produce_part *part, size_t index,
                          enum verdict_code code)
{
    struct admit_job *job = part->job;
    if (replay_leaves_out(job)) {
        if (!job->seen)
            job->seen = mem_zalloc(job->signatures_n, sizeof *job->seen);
        job->seen[index] = (uint8_t)code;
        rc->away = true;
        return;
    }
    if (job->refusals_n == ADMIT_REFUSALS_MAX)
        return;
    if (!job->refusal)
        job->refusal = mem_alloc(ADMIT_REFUSALS_MAX * sizeof *job->refusal);
    struct admit_refusal *r = &job->refusal[job->refusals_n++];
    memset(r, 0, sizeof *r);
    r->batch_index = admit_place(job, (int32_t)index);
    admit_seen_verdict(code, &r->verdict);
    if (admit_cursor_at(&rc->mine, (int32_t)index))
        admit_describe(r, &rc->mine.record);
}

/* ---- the check ---- */

/* What the memory said about each record of the batch. */
struct replay_found {
    size_t inserted, seen, too_old;
    bool full;
    bool open;    /* a first copy is in the open transaction of another producer */
    int64_t most; /* stored offset of those seen, the batch's own left out */
};

/* What an aborted transaction has stored has not used its signature up. */
static bool replay_is_void(struct broker *b, struct partition *p, int64_t offset,
                           struct txn_outcome_asker *asker, struct replay_found *f)
{
    if (offset >= plog_end_offset(p->log) || offset < plog_start_offset(p->log))
        return false;
    enum txn_outcome outcome = txn_outcome_of(b, p, offset, asker);
    f->open |= outcome == TXN_OUTCOME_OPEN;
    return outcome == TXN_OUTCOME_ABORTED;
}

/* One that comes back is late, and may lie in the quarantine twice. */
static int64_t replay_expiry_ms(const struct broker *b, const struct produce_part *part,
                                const struct judge_signature *s)
{
    return (part_is_redrive(part) ? b->early_ms : s->iat_ms) + part->partition->replay_window_ms;
}

/* Counts the batch's signatures (1), or takes that back (-1). */
static void replay_count(struct broker *b, const struct produce_part *part, int64_t change)
{
    const struct admit_job *job = part->job;
    int64_t n = 0, expires_ms = 0;
    for (size_t i = 0; i < job->signatures_n; i++) {
        if (!job->signature[i].present)
            continue;
        n += change;
        expires_ms = max_i64(expires_ms, replay_expiry_ms(b, part, &job->signature[i]));
    }
    signatures_count(b, part->partition->topic, n, expires_ms, part->partition->replay_window_ms);
}

static struct replay_found replay_insert_all(struct broker *b, struct produce_part *part,
                                             int64_t *offset)
{
    struct partition *p = part->partition;
    const struct admit_job *job = part->job;
    struct txn_outcome_asker asker = txn_outcome_asker_of(&part->batch);
    int64_t base = plog_end_offset(p->log);
    int64_t end = base + (int64_t)job->signatures_n; /* as if the batch were stored */
    struct replay_found f = {.most = -1};
    for (size_t i = 0; i < job->signatures_n; i++) {
        const struct judge_signature *s = &job->signature[i];
        offset[i] = -1;
        if (!s->present || f.full)
            continue;
        struct txn_replay_key key = replay_key(p, s);
        int64_t seen = -1;
        int64_t expires_ms = replay_expiry_ms(b, part, s);
        partition_signed(part->partition, expires_ms);
        enum txn_replay_answer answer = txn_replay_insert(
            b->partitions.replay, &key, base + (int64_t)i, expires_ms, end, b->early_ms, &seen);
        if (answer == TXN_REPLAY_SEEN && replay_is_void(b, p, seen, &asker, &f)) {
            txn_replay_remove(b->partitions.replay, &key);
            answer = txn_replay_insert(b->partitions.replay, &key, base + (int64_t)i, expires_ms,
                                       end, b->early_ms, &seen);
        }
        switch (answer) {
        case TXN_REPLAY_NEW:
            offset[i] = REPLAY_INSERTED;
            f.inserted++;
            break;
        case TXN_REPLAY_SEEN:
            offset[i] = seen;
            f.seen++;
            f.most = seen > f.most && seen < base ? seen : f.most;
            break;
        case TXN_REPLAY_FULL:
            f.full = true;
            break;
        case TXN_REPLAY_TOO_OLD:
            offset[i] = REPLAY_TOO_OLD_MARK;
            f.too_old++;
            break;
        }
    }
    return f;
}

static void replay_take_back(struct broker *b, const struct produce_part *part,
                             const int64_t *offset)
{
    for (size_t i = 0; i < part->job->signatures_n; i++) {
        if (offset[i] != REPLAY_INSERTED)
            continue;
        struct txn_replay_key key = replay_key(part->partition, &part->job->signature[i]);
        txn_replay_remove(b->partitions.replay, &key);
    }
}

/* Which of the records are retries: equal to what stands under their signature. Any other use of a
 * signature is refused. */
static void replay_compare_all(struct replay_compare *rc, struct produce_part *part,
                               const int64_t *offset)
{
    struct admit_job *job = part->job;
    job->stored = mem_zalloc(job->signatures_n, sizeof *job->stored);
    for (size_t i = 0; i < job->signatures_n; i++) {
        if (offset[i] == REPLAY_TOO_OLD_MARK)
            replay_refuse(rc, part, i, VERDICT_SIGNATURE_EXPIRED);
        else if (offset[i] >= 0 && !replay_equal(rc, (int32_t)i, offset[i]))
            replay_refuse(rc, part, i, VERDICT_SIGNATURE_REPLAYED);
        else
            job->stored[i] = offset[i] >= 0;
        if (job->refusals_n == ADMIT_REFUSALS_MAX)
            break;
    }
}

/* For a producer that removes the retried records itself. */
static enum replay_result replay_list(struct produce_part *part, const int64_t *offset)
{
    struct admit_job *job = part->job;
    int64_t end = plog_end_offset(part->partition->log);
    for (int32_t i = 0; (size_t)i < job->signatures_n; i++) {
        if (offset[i] >= end)
            outcomes_list_copy(part, i, WIRE_OUTCOME_LATER, -1);
        else if (offset[i] >= 0)
            outcomes_list_copy(part, i, WIRE_OUTCOME_DUPLICATE, offset[i]);
    }
    mem_free(job->stored);
    job->stored = NULL;
    return REPLAY_LISTED;
}

static enum replay_result replay_judge(struct broker *b, struct produce_part *part,
                                       const int64_t *offset, const struct replay_found *f)
{
    struct partition *p = part->partition;
    struct admit_job *job = part->job;
    struct replay_compare rc = {.b = b, .p = p, .batch = job->batch, .last = -1};
    if (f->open)
        return REPLAY_OPEN;
    if (f->most >= plog_stable_offset(p->log))
        return REPLAY_WAIT;
    bool readable = admit_cursor_open(&rc.mine, broker_scratch(b), 0, job->batch);
    ASSERT(readable); /* it was judged */
    replay_compare_all(&rc, part, offset);
    buf_unref(rc.buf);
    if (rc.away) {
        mem_free(job->stored); /* they are found again among those that stay */
        job->stored = NULL;
        return REPLAY_AWAY;
    }
    if (job->refusals_n == 0 && outcomes_are_wanted(part))
        return replay_list(part, offset);
    bool rest = job->refusals_n == 0 && f->seen < job->signatures_n;
    if (rest)
        return REPLAY_WAIT; /* for the pool: job->stored says what it is to leave out */
    mem_free(job->stored);
    job->stored = NULL;
    if (job->refusals_n)
        return REPLAY_REFUSED;
    part->base_offset = offset[0] - admit_place(job, 0);
    part->needed_offset = f->most + 1;
    return REPLAY_RETRY;
}

void replays_forget(struct broker *b, const struct produce_part *part)
{
    const struct admit_job *job = part->job;
    for (size_t i = 0; job->topic->governed && i < job->signatures_n; i++) {
        if (!job->signature[i].present)
            continue;
        struct txn_replay_key key = replay_key(part->partition, &job->signature[i]);
        txn_replay_remove(b->partitions.replay, &key);
    }
    if (job->topic->governed)
        replay_count(b, part, -1);
}

static enum replay_result replay_is_full(struct broker *b, const struct produce_part *part,
                                         struct share *refusing)
{
    produce_log_share(part, refusing ? refusing : b->partitions.signatures,
                      "the memory for signatures is full");
    return REPLAY_FULL;
}

enum replay_result replays_check(struct broker *b, struct produce_part *part)
{
    const struct admit_job *job = part->job;
    if (!job || job->signatures_n == 0 || !job->topic->governed)
        return REPLAY_NONE;
    if (b->early_ms < part->partition->replay_blind_until_ms)
        return replay_is_full(b, part, NULL);
    int64_t *offset = arena_alloc(part->append->arena, job->signatures_n * sizeof *offset);
    struct replay_found f = replay_insert_all(b, part, offset);
    bool all_new = !f.full && f.seen == 0 && f.too_old == 0;
    struct share *refusing =
        all_new && f.inserted > 0
            ? signatures_refused(b, part->partition->topic, (int64_t)f.inserted)
            : NULL;
    if (all_new && !refusing) {
        replay_count(b, part, 1);
        return REPLAY_NONE;
    }
    replay_take_back(b, part, offset);
    b->partitions.replay_refusals += refusing != NULL;
    return f.full || refusing ? replay_is_full(b, part, refusing)
                              : replay_judge(b, part, offset, &f);
}
