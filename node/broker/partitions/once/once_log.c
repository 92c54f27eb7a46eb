#include "broker/partitions/once/once_log.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/transactions/stable.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "idindex/index.h"
#include "policy/partitioner.h"
#include "wire/outcome.h"
#include "wire/removed_ids.h"

/* ---- queue of partitions with unread records ---- */

void once_log_enqueue(struct broker *b, struct once_memory *m)
{
    if (m->behind || m->stuck || m->is_opening ||
        m->known_to >= plog_stable_offset(m->partition->log))
        return;
    m->behind = true;
    m->behind_next = NULL;
    *(b->partitions.once.behind_first ? &b->partitions.once.behind_last->behind_next
                                      : &b->partitions.once.behind_first) = m;
    b->partitions.once.behind_last = m;
}

void once_log_dequeue(struct broker *b, struct once_memory *m)
{
    struct once_memory **at = &b->partitions.once.behind_first, *before = NULL;
    if (!m->behind)
        return;
    for (; *at != m; at = &(*at)->behind_next)
        before = *at;
    *at = m->behind_next;
    if (b->partitions.once.behind_last == m)
        b->partitions.once.behind_last = before;
    m->behind = false;
}

void once_log_rewind(struct broker *b, struct once_memory *m, int64_t offset)
{
    txn_once_truncate(m->ids, offset);
    m->known_to = offset;
    m->settled_to = min_i64(m->settled_to, offset);
    m->led_epoch = -1;
    m->stuck = false;
    once_log_enqueue(b, m);
}

/* ---- the window ---- */

int64_t once_log_since_ms(const struct broker *b, const struct once_memory *m)
{
    return b->early_ms - m->window_ms;
}

/* Returns the latest time at which the batch can have been stored (see once_stamp). */
static int64_t batch_stored_ms(const struct broker *b, const struct wire_batch *batch)
{
    return batch->max_timestamp < b->late_ms - CONTRACT_ONCE_SLACK_MS
               ? batch->max_timestamp + CONTRACT_ONCE_SLACK_MS
               : b->late_ms;
}

/* Finds the offset at which the window starts. Batch timestamps are not ordered, but if a
 * stamped batch was stored before the window, so were all earlier ones. Batches from before the
 * contract had `once` are not stamped, so the log's index is consulted too. The index alone is
 * not enough, because a rebuilt index uses the records' timestamps. */
int64_t once_memory_window_start(struct broker *b, const struct once_memory *m)
{
    struct partition *p = m->partition;
    struct wire_batch batch;
    int64_t from = plog_start_offset(p->log), to = plog_stable_offset(p->log);
    while (from < to) {
        int64_t middle = from + (to - from) / 2;
        if (txn_outcome_read_header(b, p, middle, &batch) &&
            wire_batch_last_offset(&batch) >= middle &&
            batch_stored_ms(b, &batch) < once_log_since_ms(b, m))
            from = wire_batch_last_offset(&batch) + 1;
        else
            to = middle;
    }
    int64_t first;
    if (plog_find_batch_time(b->store, p->log, once_log_since_ms(b, m) - CONTRACT_ONCE_SLACK_MS,
                             &first, NULL))
        return plog_start_offset(p->log);
    return first >= 0 && first < from ? first : from;
}

/* Sets m->known_to to the window's start, which may lie in the tier. Returns false if that cannot
 * be found yet. */
static bool find_start(struct broker *b, struct once_memory *m, struct err *err)
{
    struct partition *p = m->partition;
    int64_t start = partition_start(p), local = plog_start_offset(p->log), piece_end;
    int64_t since_ms = once_log_since_ms(b, m), least_ms = since_ms - CONTRACT_ONCE_SLACK_MS;
    if (!m->index) {
        m->known_to = once_memory_window_start(b, m);
        return true;
    }
    if (plog_start_wanted(p->log) > plog_stable_offset(p->log))
        return false; /* the log has been emptied, and still shows its former start */
    int64_t from = once_memory_window_start(b, m);
    if (from <= local && start < local && partition_tier_row(p).newest_ms >= least_ms) {
        from = start;
        enum tier_result result = tier_find_records(b, p, least_ms, &from, &piece_end);
        if (result == TIER_FAILED) {
            err_set(err, ERR_UNAVAILABLE, "the manifest of the tiered records cannot be read");
            m->stuck = true;
        }
        if (result != TIER_FOUND)
            return false;
        from = min_i64(from, local);
    }
    id_index_begin(m->index, from,
                   from <= start ? ID_EARLIER_UNKNOWN
                                 : (uint32_t)(max_i64(since_ms - 1, 0) / 1000));
    m->known_to = m->settled_to = m->flushed_to = from;
    return true;
}

/* ---- transactions ---- */

static void note_aborted(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    (void)producer_id;
    (void)first_offset;
    (void)last_offset;
    *(bool *)arg = true;
}

void once_log_settle(struct broker *b, struct once_memory *m)
{
    struct partition *p = m->partition;
    struct txn_outcome_asker requester = {.producer_id = -1};
    int64_t from = max_i64(m->settled_to, partition_start(p));
    int64_t to = min_i64(m->known_to, partition_stable_offset(p));
    bool has_aborted = false;
    if (to <= m->settled_to || p->incomplete)
        return;
    if (from < to && from < plog_start_offset(p->log)) {
        once_log_rewind(b, m, m->settled_to); /* only the tier still has their outcomes */
        return;
    }
    if (from < to)
        partition_aborted(p, from, to, note_aborted, &has_aborted);
    size_t end = has_aborted ? txn_once_count_below(m->ids, to) : 0;
    for (size_t i = txn_once_count_below(m->ids, from); i < end; i++) {
        int64_t offset = txn_once_at(m->ids, i).offset;
        enum txn_outcome outcome = txn_outcome_of(b, p, offset, &requester);
        if (outcome == TXN_OUTCOME_ABORTED) {
            txn_once_discard(m->ids, i);
        } else if (outcome != TXN_OUTCOME_COUNTS) { /* its batch cannot be read now */
            to = offset;
            break;
        }
    }
    m->settled_to = to;
}

/* ---- reading ---- */

uint64_t once_log_home_layout(const struct contract *c)
{
    ASSERT(c->partitions > 0);
    uint64_t id = key_layout_id(key_layout_of(c, c->partitions));
    return id ? id : (uint64_t)c->partitions << 32;
}

/* Call before the ID is added. All IDs in the table have lower offsets. */
static void note_home(struct once_memory *m, const struct contract *c, const struct admit_id *id,
                      int64_t offset)
{
    bool is_at_home = id->is_key && id->home == m->partition->index;
    uint64_t layout = is_at_home ? once_log_home_layout(c) : 0;
    if (layout != m->home_layout || txn_once_count(m->ids) == 0)
        m->home_from = offset;
    m->home_layout = layout;
}

void once_memory_add(struct once_memory *m, const struct contract *c, const struct admit_id *id,
                     int64_t offset, int64_t stored_ms)
{
    uint8_t entry[TXN_ONCE_ID_BYTES];
    if (!m->of_keys)
        note_home(m, c, id, offset);
    memcpy(entry, id->bytes, sizeof entry);
    if (!m->of_keys)
        be32_put(entry + ID_HASH_BYTES, (uint32_t)(id->digest >> 32));
    txn_once_add_extra(m->ids, entry, m->of_keys ? 0 : (uint32_t)id->digest, offset, stored_ms);
}

struct id_entry once_log_entry(const struct txn_once_entry *e)
{
    struct id_entry entry = {.stored_s = e->stored_s,
                             .offset = e->offset,
                             .digest = (uint64_t)be32_get(e->id + ID_HASH_BYTES) << 32 | e->extra};
    memcpy(entry.hash, e->id, ID_HASH_BYTES);
    return entry;
}

struct memory_reading {
    struct broker *b;
    struct once_memory *m;
    int64_t left_bytes;
    int64_t base_offset, stored_ms; /* of the batch */
    struct err err;
};

static void reading_id(void *arg, int32_t offset_delta, const struct admit_id *id)
{
    struct memory_reading *r = arg;
    if (r->base_offset + offset_delta >= r->m->known_to)
        once_memory_add(r->m, r->m->partition->topic->view->contract, id,
                        r->base_offset + offset_delta, r->stored_ms);
}

/* A leader that enforces the contract must know all its stored IDs, even if its topic gives way. */
static int reading_reserve(struct memory_reading *r, size_t n)
{
    struct partition *p = r->m->partition;
    bool enforces = p->lead && (r->m->of_keys || p->topic->view->contract->mode != MODE_SHADOW);
    if (enforces ? txn_once_reserve_stored(r->m->ids, n) : txn_once_reserve(r->m->ids, n))
        return 0;
    r->m->is_full = true;
    once_memory_note_full(r->b, p->topic);
    return err_set(&r->err, ERR_LIMIT, "once-memory is used up");
}

static bool reading_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct memory_reading *r = arg;
    struct once_memory *m = r->m;
    struct wire_batch batch;
    int code = wire_batch_parse(bytes, &batch, &r->err);
    size_t ids_n = code ? 0 : (size_t)batch.records_count + wire_removed_ids_count(&batch);
    r->base_offset = base_offset;
    r->stored_ms = code ? 0 : batch_stored_ms(r->b, &batch);
    /* An index has all IDs of its range, so that it stays valid when the window grows. */
    bool counts = !code;
    if (counts && m->of_keys) /* only uncompressed batches can list outcomes */
        counts = r->stored_ms >= once_log_since_ms(r->b, m) &&
                 wire_batch_codec(&batch) == WIRE_CODEC_NONE &&
                 batch.records_count <= WIRE_OUTCOME_RECORDS_MAX;
    if (counts)
        code = reading_reserve(r, ids_n);
    if (counts && !code)
        code = admit_ids(&batch, m->of_keys ? NULL : m->partition->topic->view->contract,
                         broker_scratch(r->b), reading_id, r, &r->err);
    if (code) {
        txn_once_truncate(m->ids, m->known_to);
        m->stuck = true;
        return false;
    }
    m->known_to = base_offset + wire_batch_offsets(&batch);
    r->left_bytes -= (int64_t)bytes.n + (int64_t)ids_n * BROKER_ONCE_RECORD_BYTES;
    return r->left_bytes > 0;
}

static bool is_aborted_in_tier(struct slice aborted, struct slice bytes)
{
    struct wire_batch batch;
    struct tier_aborted a;
    if (wire_batch_parse(bytes, &batch, NULL) || !(batch.attributes & WIRE_BATCH_TRANSACTIONAL))
        return false;
    while (tier_aborted_take(&aborted, &a))
        if (a.producer_id == batch.producer_id &&
            a.first_offset <= wire_batch_last_offset(&batch) && batch.base_offset <= a.last_offset)
            return true;
    return false;
}

/* Reads one piece of the tier, where all transactions have ended. Returns false if it must wait. */
static bool read_tier(struct memory_reading *r)
{
    struct once_memory *m = r->m;
    struct tier_range range;
    struct log_batch batch;
    struct tier_reading reading = {.offset = m->known_to,
                                   .limit = INT64_MAX,
                                   .max_bytes = UINT64_MAX,
                                   .continues = true,
                                   .yields = true};
    enum tier_result result = tier_read(r->b, m->partition, reading, &range);
    if (result == TIER_FAILED) {
        err_set(&r->err, ERR_UNAVAILABLE, "the tiered records at offset %lld cannot be read",
                (long long)m->known_to);
        m->stuck = true;
    }
    if (result != TIER_FOUND)
        return false;
    for (struct slice bytes; !m->stuck && tier_batch_take(&range.batches.bytes, &bytes, &batch);) {
        if (is_aborted_in_tier(range.aborted, bytes))
            m->known_to = batch.base_offset + batch.last_delta + 1;
        else
            (void)reading_batch(r, batch.base_offset, bytes);
    }
    m->settled_to = m->known_to;
    r->left_bytes -= BROKER_ONCE_RECORD_BYTES;
    return !m->stuck;
}

/* Reads what lies below the local log. Returns true once the local log is next. */
static bool reach_local_log(struct memory_reading *r)
{
    struct once_memory *m = r->m;
    struct partition *p = m->partition;
    if (m->known_to < partition_start(p)) {
        m->skipped_from = m->known_to;
        m->known_to = m->settled_to = m->skipped_to = partition_start(p);
    }
    if (m->known_to >= plog_start_offset(p->log))
        return true;
    if (m->settled_to < m->known_to) {
        once_log_rewind(r->b, m, m->settled_to); /* the tier has their outcomes */
        return false;
    }
    while (m->known_to < plog_start_offset(p->log))
        if (r->left_bytes <= 0 || !read_tier(r))
            return false;
    return r->left_bytes > 0;
}

int64_t once_log_read(struct broker *b, struct once_memory *m, int64_t bytes)
{
    ASSERT(bytes > 0 && m->ids && !m->is_opening);
    struct partition *p = m->partition;
    struct memory_reading r = {.b = b, .m = m, .left_bytes = bytes};
    if ((m->known_to >= 0 || find_start(b, m, &r.err)) && (m->of_keys || reach_local_log(&r))) {
        if (plog_scan(b->store, p->log, m->known_to, reading_batch, &r, &r.err))
            m->stuck = true;
        if (!m->stuck && r.left_bytes > 0 && m->known_to < plog_stable_offset(p->log))
            m->known_to = plog_stable_offset(p->log); /* no batch has these offsets */
        /* At once, because a round of compaction may be about to remove what was just read. */
        if (m->index)
            once_log_settle(b, m);
    }
    if (m->stuck && b->now_ms >= b->partitions.once.complain_at_ms) {
        b->partitions.once.complain_at_ms = b->now_ms + BROKER_ONCE_COMPLAIN_MS;
        log_event(LOG_ERROR, "broker", "stored ids are not all known",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", r.err.msg));
    }
    return r.left_bytes - BROKER_ONCE_RECORD_BYTES;
}
