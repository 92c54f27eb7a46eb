#include "txn/producer.h"
#include "txn/last_offset.h"
#include "txn/producer_holders.h"
#include "txn/producer_table.h"

#include "base/check.h"
#include "base/mem.h"

struct txn_producers *txn_producers_new(const struct txn_config *config)
{
    struct txn_producers *t = MEM_NEW(struct txn_producers);
    t->config = *config;
    if (!t->config.expiry_ms) {
        t->config.expiry_ms = TXN_EXPIRY_DEFAULT_MS;
    }
    if (!t->config.producers_max) {
        t->config.producers_max = (size_t)share_ceiling(TXN_PRODUCERS_MAX);
    }
    map_init(&t->by_id, config->seed);
    return t;
}

static struct slice id_key(const int64_t *id)
{
    return slice_of(id, sizeof *id);
}

static struct producer *find(const struct txn_producers *t, int64_t id)
{
    return map_get(&t->by_id, id_key(&id));
}

struct producer *producers_find(const struct txn_producers *t, int64_t id)
{
    return find(t, id);
}

/* ---- the list by silence ---- */

static void list_remove(struct txn_producers *t, struct producer *p)
{
    *(p->older ? &p->older->younger : &t->oldest) = p->younger;
    *(p->younger ? &p->younger->older : &t->youngest) = p->older;
    p->older = p->younger = NULL;
}

static void list_push(struct txn_producers *t, struct producer *p)
{
    p->older = t->youngest;
    *(t->youngest ? &t->youngest->younger : &t->oldest) = p;
    t->youngest = p;
}

static void drop(struct txn_producers *t, struct producer *p)
{
    producers_count(t, p, -1);
    list_remove(t, p);
    map_remove(&t->by_id, id_key(&p->id));
    mem_free(p->unstored);
    mem_free(p->resend);
    mem_free(p);
}

static bool is_expired(const struct txn_producers *t, const struct producer *p, int64_t now_ms)
{
    return now_ms - p->last_ms > t->config.expiry_ms;
}

/* Most producers come once, send something and go: they must not keep others away. */
static void forget_silent(struct txn_producers *t, int64_t now_ms)
{
    while (t->by_id.n >= TXN_PRODUCERS_KEPT && now_ms - t->oldest->last_ms > TXN_RETRY_MS) {
        drop(t, t->oldest);
    }
}

void txn_expire(struct txn_producers *t, int64_t now_ms)
{
    forget_silent(t, now_ms);
    while (t->oldest && is_expired(t, t->oldest, now_ms)) { /* the list is in order of silence */
        drop(t, t->oldest);
    }
}

/* Makes room by forgetting who has expired or was silent, then who never got anything stored, then
 * the early ones. */
static bool has_room(struct txn_producers *t, int64_t now_ms)
{
    forget_silent(t, now_ms);
    if (t->by_id.n < t->config.producers_max) {
        return true;
    }
    txn_expire(t, now_ms);
    struct producer *p = t->oldest;
    while (p && t->by_id.n >= t->config.producers_max) {
        struct producer *next = p->younger;
        if (!p->n) {
            drop(t, p);
        }
        p = next;
    }
    while (t->by_id.n >= t->config.producers_max && t->oldest && t->oldest->early) {
        drop(t, t->oldest);
    }
    return t->by_id.n < t->config.producers_max;
}

static size_t most_admitted(const struct txn_producers *t)
{
    return t->config.producers_max - t->config.producers_max / 6;
}

/* Each new leader has a reserve of its own. Beyond the first, it would admit producers for which
 * the next leader has to forget others that may still retry. */
static bool admits_new(struct txn_producers *t, int64_t now_ms)
{
    return has_room(t, now_ms) &&
           (!t->config.usage || t->by_id.n < most_admitted(t) || t->oldest->early);
}

void txn_lead(struct txn_producers *t)
{
    size_t admitted = most_admitted(t);
    size_t beyond = t->by_id.n > admitted ? t->by_id.n - admitted : 0;
    for (struct producer *p = t->oldest; p && beyond > 0; p = p->younger, beyond--) {
        p->early = true;
    }
    for (struct producer *p = t->oldest; p; p = p->younger) {
        p->refused = false;
        p->rejected = (struct rejected){0};
        p->gap_cause = TXN_GAP_FORMER_LEADER;
        p->gap_batches = TXN_BATCHES;
        p->ahead = false;
        mem_free(p->unstored);
        p->unstored = NULL;
        mem_free(p->resend); /* the log may have been truncated since */
        p->resend = NULL;
        p->conn = 0;
        p->knows_acknowledged = t->knows_high_watermark;
        p->acknowledged = t->high_watermark - 1;
    }
    t->knows_high_watermark = false;
}

/* A clock that goes back must not break the order of the list. */
static int64_t list_time(const struct txn_producers *t, int64_t now_ms)
{
    return t->youngest && t->youngest->last_ms > now_ms ? t->youngest->last_ms : now_ms;
}

static struct producer *make(struct txn_producers *t, int64_t id, int64_t now_ms)
{
    struct producer *p = MEM_NEW(struct producer);
    p->id = id;
    p->epoch = -1;
    p->last_ms = list_time(t, now_ms);
    map_put(&t->by_id, id_key(&p->id), p);
    list_push(t, p);
    producers_count(t, p, 1);
    return p;
}

/* NULL if there is no room for another producer. */
static struct producer *find_or_make(struct txn_producers *t, int64_t id, int64_t now_ms)
{
    struct producer *p = find(t, id);
    return p || !has_room(t, now_ms) ? p : make(t, id, now_ms);
}

/* ---- producer_holders.h ---- */

struct share *txn_refuses(struct txn_producers *t, int64_t producer_id, struct holder *h)
{
    return find(t, producer_id) ? NULL : producers_refusing_share(t, h);
}

void txn_charge(struct txn_producers *t, int64_t producer_id, struct holder *h)
{
    struct producer *p = find(t, producer_id);
    if (!p || p->holder || !h || !t->config.usage) {
        return;
    }
    if (!p->n && producers_refusing_share(t, h)) {
        drop(t, p);
    } else {
        producers_set_holder(t, p, h);
    }
}

void txn_forget_silent(struct txn_producers *t, const struct holder *h, size_t kept, int64_t now_ms)
{
    for (struct producer *p = t->oldest, *next;
         p && t->by_id.n > kept && now_ms - p->last_ms > TXN_RETRY_MS; p = next) {
        next = p->younger;
        if (!p->holder || p->holder == h) {
            drop(t, p);
        }
    }
}

/* ---- sequences ---- */

/* After 2^31 - 1 comes 0. */
static int32_t sequence_add(int32_t sequence, int32_t n)
{
    return (int32_t)(((int64_t)sequence + n) & INT32_MAX);
}

/* Epoch and next sequence that the producer must go on with. next < 0: nothing was ever taken from
 * it. */
static void expectation(const struct producer *p, int16_t *epoch, int32_t *next)
{
    *epoch = p->epoch;
    *next = -1;
    if (p->n) {
        const struct stored *last = stored_at(p, (uint8_t)(p->n - 1));
        *next = sequence_add(last->base_sequence, last->records_n);
    }
}

static int32_t expected_sequence(const struct producer *p, int16_t of_epoch)
{
    int16_t epoch;
    int32_t next;
    expectation(p, &epoch, &next);
    return epoch == of_epoch && next >= 0 ? next : 0;
}

static bool find_stored(const struct producer *p, const struct txn_batch *b, struct txn_stored *out)
{
    for (uint8_t i = 0; p->epoch == b->epoch && i < p->n; i++) {
        const struct stored *s = stored_at(p, i);
        if (s->base_sequence == b->base_sequence && s->records_n == b->records_n) {
            if (out) {
                *out = (struct txn_stored){.base_offset = s->base_offset,
                                           .last_offset = s->base_offset + s->records_n - 1,
                                           .append_time_ms = s->append_time_ms};
            }
            return true;
        }
    }
    return false;
}

bool txn_find_by_sequence(const struct txn_producers *t, struct txn_batch b, struct txn_stored *out)
{
    const struct producer *p = find(t, b.producer_id);
    for (uint8_t i = 0; p && i < p->n; i++) {
        b.records_n = stored_at(p, i)->records_n;
        if (find_stored(p, &b, out)) {
            return true;
        }
    }
    return false;
}

int32_t txn_stored_suffix_n(const struct txn_producers *t, const struct txn_batch *b)
{
    const struct producer *p = find(t, b->producer_id);
    int32_t longest = 0;
    for (uint8_t i = 0; p && i < p->n; i++) {
        const struct stored *s = stored_at(p, i);
        int64_t left_out = (int64_t)b->records_n - s->records_n;
        if (left_out > 0 && s->records_n > longest &&
            ((b->base_sequence + left_out) & INT32_MAX) == s->base_sequence) {
            longest = s->records_n;
        }
    }
    return longest;
}

enum txn_answer txn_check(struct txn_producers *t, const struct txn_batch *b, int64_t now_ms,
                          struct txn_stored *stored)
{
    ASSERT(b->producer_id >= 0 && b->records_n > 0);
    struct producer *p = find(t, b->producer_id);
    if (p && is_expired(t, p, now_ms)) {
        drop(t, p);
        p = NULL;
    }
    if (b->base_sequence < 0 || b->epoch < 0) {
        return TXN_OUT_OF_ORDER;
    }
    if (!p) {
        return !admits_new(t, now_ms)  ? TXN_FULL
               : b->base_sequence != 0 ? TXN_UNKNOWN_PRODUCER
                                       : TXN_NEXT;
    }
    int16_t epoch;
    int32_t next;
    expectation(p, &epoch, &next);
    if (b->epoch < epoch) {
        return TXN_INVALID_EPOCH;
    }
    if (find_stored(p, b, stored)) {
        return TXN_DUPLICATE;
    }
    if (b->base_sequence != expected_sequence(p, b->epoch)) {
        return next < 0 ? TXN_UNKNOWN_PRODUCER : TXN_OUT_OF_ORDER;
    }
    return TXN_NEXT;
}

bool txn_is_ahead(const struct txn_producers *t, const struct txn_batch *b)
{
    const struct producer *p = find(t, b->producer_id);
    int16_t epoch = -1;
    int32_t next = -1;
    if (b->base_sequence < 0 || b->epoch < 0) {
        return false;
    }
    if (p) {
        expectation(p, &epoch, &next);
    }
    if (b->epoch != epoch || next < 0) {
        next = 0;
    }
    return b->epoch >= epoch && txn_sequence_is_behind(next, b->base_sequence) &&
           !(p && p->refused);
}

void txn_refused(struct txn_producers *t, int64_t producer_id, int16_t epoch)
{
    struct producer *p = find(t, producer_id);
    if (p && epoch >= p->epoch) {
        p->refused = true;
        p->ahead = false;
    }
}

void txn_put_off(struct txn_producers *t, int64_t producer_id)
{
    struct producer *p = find(t, producer_id);
    if (p) {
        p->refused = p->ahead = false;
    }
}

static void note_rejection(struct producer *p)
{
    p->gap_cause = TXN_GAP_REJECTION;
    p->gap_batches = TXN_BATCHES;
    p->ahead = false;
}

void txn_rejected_in(struct txn_producers *t, const struct txn_batch *b, int64_t transaction,
                     int64_t now_ms)
{
    struct producer *p = find_or_make(t, b->producer_id, now_ms);
    if (!p) {
        return;
    }
    note_rejection(p);
    int32_t first = txn_follows_rejected(t, b, INT64_MAX) ? p->rejected.first : b->base_sequence;
    p->rejected = (struct rejected){transaction, first,
                                    sequence_add(b->base_sequence, b->records_n), b->epoch};
}

void txn_sequence_reused(struct txn_producers *t, const struct txn_batch *b)
{
    struct producer *p = find(t, b->producer_id);
    if (p && p->rejected.first == b->base_sequence) {
        p->rejected = (struct rejected){0};
    }
}

bool txn_follows_rejected(const struct txn_producers *t, const struct txn_batch *b,
                          int64_t transaction)
{
    const struct producer *p = find(t, b->producer_id);
    const struct rejected *r = p ? &p->rejected : NULL;
    return r && r->first != r->next && r->epoch == b->epoch && r->transaction < transaction &&
           r->next == b->base_sequence && r->first == expected_sequence(p, b->epoch);
}

int64_t txn_ahead_since(struct txn_producers *t, const struct txn_batch *b, int64_t now_ms,
                        int64_t pause_ms)
{
    struct producer *p = find(t, b->producer_id);
    if (!p) {
        p = make(t, b->producer_id, now_ms);
    }
    bool again = p->ahead && now_ms - p->ahead_last_ms < pause_ms;
    if (again && txn_sequence_is_behind(p->ahead_sequence, b->base_sequence)) {
        return now_ms;
    }
    if (!again || b->base_sequence != p->ahead_sequence) {
        p->ahead_first_ms = now_ms;
    }
    p->ahead = true;
    p->ahead_sequence = b->base_sequence;
    p->ahead_last_ms = now_ms;
    return p->ahead_first_ms;
}

/* ---- skips.h ---- */

static struct txn_attempt attempt_of(const struct txn_sending *s)
{
    const struct txn_batch *b = &s->batch;
    return (struct txn_attempt){s->conn, b->epoch, b->base_sequence,
                                sequence_add(b->base_sequence, b->records_n), s->crc};
}

static struct txn_unstored *unstored_of(struct producer *p)
{
    if (!p->unstored) {
        p->unstored = MEM_NEW(struct txn_unstored);
    }
    return p->unstored;
}

void txn_note_unstored(struct txn_producers *t, const struct txn_sending *s, enum txn_fate fate,
                       int64_t now_ms)
{
    bool is_rejected = fate != TXN_FATE_FAILED;
    int64_t id = s->batch.producer_id;
    struct producer *p = is_rejected ? find_or_make(t, id, now_ms) : find(t, id);
    if (!p || s->batch.epoch < p->epoch || !(is_rejected || p->unstored)) {
        return;
    }
    if (is_rejected) {
        note_rejection(p);
        txn_splitting_finish(&unstored_of(p)->splitting, s->batch.records_n);
    }
    struct txn_attempt a = attempt_of(s);
    txn_unstored_add(unstored_of(p), &a, fate);
}

bool txn_has_skipped(const struct txn_producers *t, const struct txn_sending *s)
{
    const struct producer *p = find(t, s->batch.producer_id);
    if (!p || !p->unstored) {
        return false;
    }
    struct txn_attempt a = attempt_of(s);
    int32_t expected = expected_sequence(p, a.epoch);
    return txn_sequence_is_behind(expected, a.first) &&
           txn_unstored_explains(p->unstored, &a, expected);
}

enum txn_gap_cause txn_gap_cause(const struct txn_producers *t, const struct txn_batch *b,
                                 int64_t transaction)
{
    const struct producer *p = find(t, b->producer_id);
    if (!p || p->gap_batches == 0 || b->epoch < p->epoch ||
        !txn_sequence_is_behind(expected_sequence(p, b->epoch), b->base_sequence)) {
        return TXN_GAP_UNEXPLAINED;
    }
    const struct rejected *r = &p->rejected;
    bool in_this_one = r->first != r->next && r->epoch == b->epoch && r->transaction >= transaction;
    return in_this_one ? TXN_GAP_UNEXPLAINED : p->gap_cause;
}

bool txn_reason_is_new(struct txn_producers *t, int64_t producer_id, uint64_t hash, int64_t now_ms)
{
    struct producer *p = find_or_make(t, producer_id, now_ms);
    return p && txn_unstored_reason_is_new(unstored_of(p), hash, now_ms);
}

bool txn_request_split(struct txn_producers *t, int64_t producer_id,
                       const struct txn_split_batch *batch, int64_t now_ms)
{
    struct producer *p = find_or_make(t, producer_id, now_ms);
    return p && txn_splitting_request(&unstored_of(p)->splitting, batch);
}

bool txn_is_splitting(const struct txn_producers *t, int64_t producer_id)
{
    const struct producer *p = find(t, producer_id);
    return p && p->unstored && p->unstored->splitting.pending_n > 0;
}

/* ---- what is stored ---- */

static void store(struct txn_producers *t, struct producer *p, const struct txn_batch *b,
                  int64_t base_offset, int64_t append_time_ms, int64_t now_ms)
{
    if (b->epoch != p->epoch) {
        p->epoch = b->epoch;
        p->n = p->first = 0;
        p->has_failed = false;
    }
    p->conn = 0;
    struct stored *s;
    if (p->n < TXN_BATCHES) {
        s = &p->stored[(p->first + p->n++) % TXN_BATCHES];
    } else {
        s = &p->stored[p->first];
        p->first = (uint8_t)((p->first + 1) % TXN_BATCHES);
    }
    *s = (struct stored){b->base_sequence, b->records_n, base_offset, append_time_ms};
    p->last_ms = list_time(t, now_ms);
    p->ahead = p->refused = p->early = false;
    if (p->gap_batches > 0) {
        p->gap_batches--;
    }
    if (p->unstored) {
        txn_unstored_advance(p->unstored, b->base_sequence,
                             sequence_add(b->base_sequence, b->records_n));
        txn_splitting_finish(&p->unstored->splitting, b->records_n);
    }
    list_remove(t, p);
    list_push(t, p);
}

void txn_record(struct txn_producers *t, const struct txn_batch *b, int64_t base_offset,
                int64_t append_time_ms, int64_t now_ms)
{
    struct producer *p = find(t, b->producer_id);
    if (!p) {
        if (!has_room(t, now_ms)) {
            drop(t, t->oldest);
        }
        p = make(t, b->producer_id, now_ms);
    }
    store(t, p, b, base_offset, append_time_ms, now_ms);
}

void producers_restore(struct txn_producers *t, const struct txn_batch *b, int64_t base_offset,
                       int64_t append_time_ms, int64_t now_ms)
{
    struct producer *p = find(t, b->producer_id);
    store(t, p ? p : make(t, b->producer_id, now_ms), b, base_offset, append_time_ms, now_ms);
}

int64_t txn_last_offset(const struct txn_producers *t, int64_t producer_id)
{
    const struct producer *p = find(t, producer_id);
    return p && p->n ? stored_at(p, (uint8_t)(p->n - 1))->base_offset : -1;
}

/* The first batch of a producer is of epoch 0 and sequence 0, and while it is remembered nothing
 * before it can have been forgotten. */
static bool knows_all(const struct producer *p)
{
    return p->epoch == 0 && p->n > 0 && stored_at(p, 0)->base_sequence == 0;
}

bool txn_truncate(struct txn_producers *t, int64_t end_offset)
{
    bool known = true;
    for (struct producer *p = t->oldest, *next; p; p = next) {
        next = p->younger;
        bool all = p->n == 0 || knows_all(p);
        while (p->n && stored_at(p, (uint8_t)(p->n - 1))->base_offset >= end_offset) {
            p->n--;
        }
        if (p->n == 0) {
            known = known && all;
            drop(t, p);
        }
    }
    return known;
}

/* ---- counting ---- */

void txn_each_oldest(const struct txn_producers *t,
                     void (*visit)(void *arg, int64_t producer_id, int64_t offset), void *arg)
{
    for (const struct producer *p = t->oldest; p; p = p->younger) {
        if (p->n) {
            visit(arg, p->id, p->stored[p->first].base_offset);
        }
    }
}

size_t txn_producers_count(const struct txn_producers *t)
{
    return t->by_id.n;
}

void txn_each_producer(const struct txn_producers *t,
                       void (*visit)(void *arg, const struct txn_producer_fact *f), void *arg)
{
    for (const struct producer *p = t->oldest; p; p = p->younger) {
        struct txn_producer_fact f = {.id = p->id, .last_ms = p->last_ms};
        expectation(p, &f.epoch, &f.last_sequence);
        f.last_sequence = sequence_add(f.last_sequence, -1);
        if (p->n) {
            visit(arg, &f);
        }
    }
}

int16_t txn_epoch(const struct txn_producers *t, int64_t producer_id, int16_t unknown)
{
    const struct producer *p = find(t, producer_id);
    return p && p->n ? p->epoch : unknown;
}

void txn_producers_free(struct txn_producers *t)
{
    if (!t) {
        return;
    }
    while (t->oldest) {
        drop(t, t->oldest);
    }
    map_free(&t->by_id);
    mem_free(t);
}

void txn_check_invariants(const struct txn_producers *t)
{
    size_t n = 0;
    int64_t last_ms = INT64_MIN;
    for (const struct producer *p = t->oldest; p; p = p->younger) {
        n++;
        ASSERT(find(t, p->id) == p && p->n <= TXN_BATCHES && (p->epoch >= 0) == (p->n > 0));
        ASSERT(p->last_ms >= last_ms);
        last_ms = p->last_ms;
        for (uint8_t i = 1; i < p->n; i++) {
            ASSERT(stored_at(p, (uint8_t)(i - 1))->base_offset < stored_at(p, i)->base_offset);
        }
    }
    ASSERT(n == t->by_id.n);
}
