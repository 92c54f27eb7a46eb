#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/topic_memory.h"
#include "broker/partitions/transactions/txn_outcome.h"

#include "base/codec.h"
#include "base/log.h"
#include "wire/outcome.h"

/* ---- queue of partitions with unread records ---- */

static void memory_line_up(struct broker *b, struct once_memory *m)
{
    if (m->behind || m->stuck || m->known_to >= plog_stable_offset(m->partition->log))
        return;
    m->behind = true;
    m->behind_next = NULL;
    *(b->partitions.once.behind_first ? &b->partitions.once.behind_last->behind_next
                                      : &b->partitions.once.behind_first) = m;
    b->partitions.once.behind_last = m;
}

static void memory_leave_line(struct broker *b, struct once_memory *m)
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

/* An entry is the beginning of a hash, and a checksum of the record or of the request. */
enum { HASH_BYTES = WIRE_IDEMPOTENCY_ID_BYTES };

static void memory_begin_anew(struct broker *b, struct once_memory *m)
{
    txn_once_free(m->ids);
    topic_memory_holder(b, m->partition->topic);
    m->ids = txn_once_new(&b->partitions.once.budget, &m->partition->topic->once, broker_random(b));
    txn_once_match_prefix(m->ids, HASH_BYTES);
    m->known_to = -1;
    m->led_epoch = -1;
    m->stuck = false;
    memory_line_up(b, m);
}

/* ---- lifecycle ---- */

static struct once_memory *memory_new(struct broker *b, struct partition *p)
{
    struct once_memory *m = MEM_NEW(struct once_memory);
    m->partition = p;
    LIST_INSERT_HEAD(&b->partitions.once.all, m, link);
    return m;
}

static void memory_free(struct broker *b, struct once_memory **owner)
{
    struct once_memory *m = *owner;
    if (!m)
        return;
    memory_leave_line(b, m);
    LIST_REMOVE(m, link);
    txn_once_free(m->ids);
    mem_free(m);
    *owner = NULL;
}

void once_memory_free(struct broker *b, struct partition *p)
{
    memory_free(b, &p->once);
    memory_free(b, &p->keys);
}

int64_t once_memory_retention_ms(const struct view_topic *t)
{
    bool once = t->governed && t->contract->once.id != ONCE_NONE;
    int64_t least_ms = once ? t->contract->once.window_ms + 2 * CONTRACT_ONCE_SLACK_MS : 0;
    return t->retention_ms < 0 || t->retention_ms > least_ms ? t->retention_ms : least_ms;
}

void once_memory_apply(struct broker *b, struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    struct once_memory *m = p->once;
    if (!t->governed || t->contract->once.id == ONCE_NONE) {
        memory_free(b, &p->once);
        return;
    }
    if (!m)
        m = p->once = memory_new(b, p);
    uint64_t rule = hash_bytes(t->contract->once.header, (uint64_t)t->contract->once.id);
    if (rule != m->rule || t->contract->once.window_ms > m->window_ms)
        memory_begin_anew(b, m);
    m->rule = rule;
    m->window_ms = t->contract->once.window_ms;
}

static bool memory_is_led(const struct once_memory *m)
{
    return m->partition->lead && m->led_epoch == m->partition->leader_epoch;
}

static void memory_moved(struct broker *b, struct once_memory *m)
{
    if (memory_is_led(m)) /* transaction markers have no IDs */
        m->known_to = plog_end_offset(m->partition->log);
    memory_line_up(b, m);
}

void once_memory_moved(struct broker *b, struct partition *p)
{
    if (!p->lead)
        memory_free(b, &p->keys);
    if (p->keys)
        memory_moved(b, p->keys);
    if (p->once)
        memory_moved(b, p->once);
}

void once_memory_truncated(struct broker *b, struct partition *p)
{
    struct once_memory *m = p->once;
    int64_t end = plog_end_offset(p->log);
    memory_free(b, &p->keys);
    if (!m)
        return;
    txn_once_truncate(m->ids, end);
    m->known_to = m->known_to < end ? m->known_to : end;
    memory_line_up(b, m);
}

void once_memory_bypassed(struct partition *p)
{
    if (p->once)
        p->once->led_epoch = -1;
    if (p->keys)
        p->keys->led_epoch = -1;
}

void once_memory_restart(struct broker *b, struct partition *p)
{
    memory_free(b, &p->keys);
    if (p->once)
        memory_begin_anew(b, p->once);
}

void once_memory_reload(struct broker *b)
{
    for (struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m; m = LIST_NEXT(m, link))
        memory_begin_anew(b, m);
}

/* ---- when once-memory is full ---- */

const struct topic_row *once_memory_largest_topic(const struct broker *b)
{
    const struct topic_row *largest = NULL;
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link))
        if (!largest || m->partition->topic->once.bytes > largest->once.bytes)
            largest = m->partition->topic;
    return largest;
}

const struct topic_row *once_memory_full_topic(const struct broker *b, int64_t since_ms)
{
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link)) {
        const struct topic_row *t = m->partition->topic;
        if (t->once_full_ms && t->once_full_ms >= since_ms)
            return t;
    }
    return NULL;
}

void once_memory_note_full(struct broker *b, struct topic_row *t)
{
    t->once_full_ms = b->now_ms;
    if (t->once_logged_ms && b->now_ms - t->once_logged_ms < BROKER_ONCE_COMPLAIN_MS)
        return;
    t->once_logged_ms = b->now_ms;
    const struct txn_once_budget *budget = &b->partitions.once.budget;
    struct share *s = budget->refusing ? budget->refusing : budget->share;
    const struct holder *largest = share_largest(s);
    log_event(LOG_WARN, "broker", "once-memory is full", LOG_S("topic", t->name),
              LOG_I("topic_bytes", t->once.bytes), LOG_T("limit", share_name(s)),
              LOG_I("used_bytes", share_used(s)), LOG_I("limit_bytes", share_limit(s)),
              LOG_S("largest_holder", largest ? largest->name : SLICE_LIT("")),
              LOG_S("largest_topic", once_memory_largest_topic(b)->name),
              LOG_T("do", "raise the limit or shorten once.window"));
}

/* ---- reading the log ---- */

static int64_t memory_since_ms(const struct broker *b, const struct once_memory *m)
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
            batch_stored_ms(b, &batch) < memory_since_ms(b, m))
            from = wire_batch_last_offset(&batch) + 1;
        else
            to = middle;
    }
    int64_t first;
    if (plog_find_batch_time(b->store, p->log, memory_since_ms(b, m) - CONTRACT_ONCE_SLACK_MS,
                             &first, NULL))
        return plog_start_offset(p->log);
    return first >= 0 && first < from ? first : from;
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
        once_memory_add(r->m, id, r->base_offset + offset_delta, r->stored_ms);
}

/* A leader that enforces the contract must know all its stored IDs, even if its topic gives way. */
static int reading_reserve(struct memory_reading *r, size_t n)
{
    struct partition *p = r->m->partition;
    bool enforces = p->lead && (r->m->of_keys || p->topic->view->contract->mode != MODE_SHADOW);
    if (enforces ? txn_once_reserve_stored(r->m->ids, n) : txn_once_reserve(r->m->ids, n))
        return 0;
    once_memory_note_full(r->b, p->topic);
    return err_set(&r->err, ERR_LIMIT, "once-memory is used up");
}

static bool reading_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct memory_reading *r = arg;
    struct once_memory *m = r->m;
    struct wire_batch batch;
    int code = wire_batch_parse(bytes, &batch, &r->err);
    r->base_offset = base_offset;
    r->stored_ms = code ? 0 : batch_stored_ms(r->b, &batch);
    bool counts = !code && r->stored_ms >= memory_since_ms(r->b, m);
    if (counts && m->of_keys) /* only uncompressed batches can list outcomes */
        counts = wire_batch_codec(&batch) == WIRE_CODEC_NONE &&
                 batch.records_count <= WIRE_OUTCOME_RECORDS_MAX;
    if (counts)
        code = reading_reserve(r, (size_t)batch.records_count);
    if (counts && !code)
        code = admit_ids(&batch, m->of_keys ? NULL : m->partition->topic->view->contract,
                         broker_scratch(r->b), reading_id, r, &r->err);
    if (code) {
        txn_once_truncate(m->ids, m->known_to);
        m->stuck = true;
        return false;
    }
    m->known_to = base_offset + wire_batch_offsets(&batch);
    r->left_bytes -= (int64_t)bytes.n + (int64_t)batch.records_count * BROKER_ONCE_RECORD_BYTES;
    return r->left_bytes > 0;
}

/* Reads IDs from about `bytes` of the log. Returns the unused part of that budget. */
static int64_t memory_read(struct broker *b, struct once_memory *m, int64_t bytes)
{
    ASSERT(bytes > 0 && m->ids);
    struct partition *p = m->partition;
    struct memory_reading r = {.b = b, .m = m, .left_bytes = bytes};
    if (m->known_to < 0)
        m->known_to = once_memory_window_start(b, m);
    if (plog_scan(b->store, p->log, m->known_to, reading_batch, &r, &r.err))
        m->stuck = true;
    if (!m->stuck && r.left_bytes > 0 && m->known_to < plog_stable_offset(p->log))
        m->known_to = plog_stable_offset(p->log); /* no batch has these offsets */
    if (m->stuck && b->now_ms >= b->partitions.once.complain_at_ms) {
        b->partitions.once.complain_at_ms = b->now_ms + BROKER_ONCE_COMPLAIN_MS;
        log_event(LOG_ERROR, "broker", "stored ids are not all known",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_T("why", r.err.msg));
    }
    return r.left_bytes - BROKER_ONCE_RECORD_BYTES;
}

static enum once_knows memory_knows(struct broker *b, struct once_memory *m)
{
    struct partition *p = m->partition;
    if (memory_is_led(m))
        return ONCE_KNOWS_ALL;
    int64_t stable = plog_stable_offset(p->log);
    /* A new leader lacks only the latest records, so read them now. A longer backlog is left to
     * once_memory_step. */
    if (!m->stuck && m->known_to < stable && b->partitions.once.hurried_ms != b->now_ms &&
        memory_read(b, m, BROKER_ONCE_SLICE_BYTES) <= 0)
        b->partitions.once.hurried_ms = b->now_ms;
    if (m->known_to < stable)
        return m->stuck ? ONCE_KNOWS_NO_MORE : ONCE_KNOWS_LATER;
    if (m->known_to < plog_end_offset(p->log))
        return ONCE_KNOWS_SOON;
    m->led_epoch = p->leader_epoch;
    return ONCE_KNOWS_ALL;
}

enum once_knows once_memory_knows(struct broker *b, struct partition *p)
{
    ASSERT(p->once);
    return memory_knows(b, p->once);
}

static int64_t keys_window_ms(const struct broker *b)
{
    return b->config.idempotency_window_ms ? b->config.idempotency_window_ms
                                           : BROKER_IDEMPOTENCY_WINDOW_MS;
}

int64_t once_memory_keys_start(struct broker *b, struct partition *p)
{
    return once_memory_window_start(
        b, &(struct once_memory){.partition = p, .window_ms = keys_window_ms(b)});
}

bool once_memory_loads_keys(struct broker *b, struct partition *p, int64_t end)
{
    if (once_memory_knows_keys(b, p) == ONCE_KNOWS_ALL)
        return true;
    bool is_loaded = p->keys->known_to >= end;
    if (is_loaded && txn_once_count(p->keys->ids) == 0)
        memory_free(b, &p->keys); /* it would go on reading what is appended */
    return is_loaded;
}

enum once_knows once_memory_knows_keys(struct broker *b, struct partition *p)
{
    if (!p->keys) {
        p->keys = memory_new(b, p);
        p->keys->of_keys = true;
        p->keys->window_ms = keys_window_ms(b);
        memory_begin_anew(b, p->keys);
    }
    return memory_knows(b, p->keys);
}

int64_t once_memory_find_key(const struct broker *b, const struct partition *p, const uint8_t *id,
                             uint8_t *stored)
{
    ASSERT(p->keys);
    return txn_once_get(p->keys->ids, id, memory_since_ms(b, p->keys), stored);
}

void once_memory_add(struct once_memory *m, const struct admit_id *id, int64_t offset,
                     int64_t stored_ms)
{
    uint8_t entry[TXN_ONCE_ID_BYTES];
    memcpy(entry, id->bytes, sizeof entry);
    if (!m->of_keys)
        be32_put(entry + HASH_BYTES, id->checksum);
    txn_once_add(m->ids, entry, offset, stored_ms);
}

uint32_t once_memory_checksum(const struct broker *b, const struct partition *p, const uint8_t *id)
{
    uint8_t entry[TXN_ONCE_ID_BYTES] = {0};
    (void)txn_once_get(p->once->ids, id, memory_since_ms(b, p->once), entry);
    return be32_get(entry + HASH_BYTES);
}

int64_t once_memory_find(const struct broker *b, const struct partition *p, const uint8_t *id)
{
    return txn_once_find(p->once->ids, id, memory_since_ms(b, p->once));
}

/* ---- periodic work ---- */

static void memories_expire(struct broker *b)
{
    b->partitions.once.expire_at_ms = b->now_ms + 1000;
    b->partitions.once.any_stuck = false;
    for (struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m; m = LIST_NEXT(m, link)) {
        txn_once_expire(m->ids, memory_since_ms(b, m));
        b->partitions.once.any_stuck |= m->stuck;
        m->stuck = false;
        memory_line_up(b, m);
    }
}

void once_memory_step(struct broker *b)
{
    if (!LIST_EMPTY(&b->partitions.once.all) && b->now_ms >= b->partitions.once.expire_at_ms)
        memories_expire(b);
    if (!b->partitions.once.behind_first || b->now_ms < b->partitions.once.read_at_ms)
        return;
    int64_t bytes = BROKER_ONCE_SLICE_BYTES;
    while (b->partitions.once.behind_first && bytes > 0) {
        struct once_memory *m = b->partitions.once.behind_first;
        memory_leave_line(b, m);
        bytes = memory_read(b, m, bytes);
        b->partitions.once.any_stuck |= m->stuck;
        memory_line_up(b, m);
    }
    b->partitions.once.read_at_ms = b->now_ms + (bytes > 0 ? BROKER_ONCE_FOLLOW_MS : 1);
}

int64_t once_memory_deadline_ms(const struct broker *b)
{
    if (b->partitions.once.behind_first)
        return b->partitions.once.read_at_ms;
    bool waits = !LIST_EMPTY(&b->partitions.once.all) &&
                 (share_used(b->partitions.once.budget.share) > 0 || b->partitions.once.any_stuck);
    return waits ? b->partitions.once.expire_at_ms : INT64_MAX;
}

static void add_topic_memory(const struct broker *b, struct metric_set *out)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_name, &it);) {
        const struct topic_row *t = it.value;
        if (t->once.bytes)
            METRIC_ADD(out, t->once.bytes, t->name);
    }
}

void once_memory_metrics(const struct broker *b, struct metric_set *out)
{
    uint64_t unread = 0;
    for (const struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m;
         m = LIST_NEXT(m, link)) {
        const struct plog *log = m->partition->log;
        int64_t from = m->known_to > plog_start_offset(log) ? m->known_to : plog_start_offset(log);
        unread += from < plog_stable_offset(log) ? (uint64_t)(plog_stable_offset(log) - from) : 0;
    }
#include "broker/partitions/once/once_metrics.def"
}
