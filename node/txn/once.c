/* A ring of entries with hash chains, each running from a bucket's newest entry to older ones.
 * Links are entry sequence numbers. The number shows whether an entry has left the ring, so
 * expiry need not update any chain. */
#include "txn/once.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"

struct entry {
    uint8_t id[TXN_ONCE_ID_BYTES];
    uint32_t extra;
    uint32_t offset_high, offset_low; /* an int64_t would need padding */
    uint32_t stored_s;
    uint32_t older; /* number of the next entry in the chain */
};

enum {
    ONCE_FIRST = 64,
    ONCE_MOST = 1 << 30,
    PLACE_BYTES = sizeof(struct entry) + sizeof(uint32_t)
};

#define DISCARDED_S UINT32_MAX /* in stored_s */

struct txn_once {
    struct txn_once_budget *budget;
    struct txn_once_topic *topic;
    uint64_t seed;
    size_t match_bytes;
    struct entry *ring; /* owned */
    uint32_t *bucket;   /* owned; `cap` numbers of the newest entries */
    uint32_t cap, head, n;
    uint32_t first; /* number of the entry at head */
};

struct txn_once *txn_once_new(struct txn_once_budget *budget, struct txn_once_topic *topic,
                              uint64_t seed)
{
    struct txn_once *m = MEM_NEW(struct txn_once);
    m->budget = budget;
    m->topic = topic;
    m->seed = seed;
    m->match_bytes = TXN_ONCE_ID_BYTES;
    return m;
}

void txn_once_match_prefix(struct txn_once *m, size_t n)
{
    ASSERT(m->n == 0 && n <= TXN_ONCE_ID_BYTES);
    m->match_bytes = n;
}

static void count_places(struct txn_once *m, int64_t change)
{
    share_add(m->budget->share, m->topic->holder, change * PLACE_BYTES);
    m->topic->bytes += change * PLACE_BYTES;
}

void txn_once_free(struct txn_once *m)
{
    if (!m)
        return;
    count_places(m, -(int64_t)m->cap);
    m->budget->entries -= m->n;
    mem_free(m->ring);
    mem_free(m->bucket);
    mem_free(m);
}

/* Returns the i-th oldest entry. */
static struct entry *entry_at(const struct txn_once *m, uint32_t i)
{
    uint32_t at = m->head + i;
    return &m->ring[at < m->cap ? at : at - m->cap];
}

static int64_t offset_of(const struct entry *e)
{
    return (int64_t)((uint64_t)e->offset_high << 32 | e->offset_low);
}

static uint32_t *bucket_of(const struct txn_once *m, const uint8_t *id)
{
    return &m->bucket[((hash_bytes(slice_of(id, m->match_bytes), m->seed) >> 32) * m->cap) >> 32];
}

static void push(struct txn_once *m, const struct entry *e)
{
    uint32_t *bucket = bucket_of(m, e->id);
    struct entry *to = entry_at(m, m->n);
    *to = *e;
    /* Do not link to an entry that has left the ring: its number is reused after 2^32 entries. */
    to->older = *bucket - m->first < m->n ? *bucket : m->first - 1;
    *bucket = m->first + m->n++;
}

/* In place, because a copy of a large table would need as much memory again. */
static void resize(struct txn_once *m, uint32_t cap)
{
    uint32_t n = m->n, to_end = m->cap - m->head < n ? m->cap - m->head : n;
    uint32_t head = to_end < n ? cap - to_end : 0;
    if (cap > m->cap)
        m->ring = mem_realloc(m->ring, (size_t)cap * sizeof *m->ring);
    if (n > 0)
        memmove(m->ring + head, m->ring + m->head, (size_t)to_end * sizeof *m->ring);
    if (cap < m->cap)
        m->ring = mem_realloc(m->ring, (size_t)cap * sizeof *m->ring);
    mem_free(m->bucket);
    m->bucket = mem_zalloc(cap, sizeof *m->bucket);
    count_places(m, (int64_t)cap - m->cap);
    m->cap = cap;
    m->head = head;
    m->first = 1;
    for (m->n = 0; m->n < n;)
        push(m, entry_at(m, m->n));
}

static int64_t free_places(const struct share *s)
{
    return (share_limit(s) - share_used(s)) / PLACE_BYTES;
}

bool txn_once_reserve(struct txn_once *m, size_t n)
{
    struct txn_once_budget *b = m->budget;
    int64_t need = (int64_t)m->n + (int64_t)n - m->cap, most = ONCE_MOST - (int64_t)m->cap;
    if (need <= 0)
        return true;
    b->refusing =
        need > most ? b->share : share_refuses(b->share, m->topic->holder, need * PLACE_BYTES);
    if (b->refusing)
        return false;
    /* A table takes at most half of what is left, because other partitions need space too. */
    int64_t step = min_i64(max_i64(m->cap / 2, ONCE_FIRST), most);
    int64_t left = min_i64(free_places(b->share), free_places(b->total));
    if (left >= need)
        step = min_i64(step, left / 2);
    while (left < need && step > need &&
           share_refuses(b->share, m->topic->holder, 2 * step * PLACE_BYTES))
        step /= 2;
    resize(m, (uint32_t)(m->cap + max_i64(step, need)));
    return true;
}

bool txn_once_reserve_stored(struct txn_once *m, size_t n)
{
    if (txn_once_reserve(m, n))
        return true;
    const struct share *s = m->budget->share;
    int64_t need = (int64_t)m->n + (int64_t)n - m->cap;
    int64_t left = min_i64((share_ceiling(share_limit(s)) - share_used(s)) / PLACE_BYTES,
                           ONCE_MOST - (int64_t)m->cap);
    if (need > left)
        return false;
    resize(m, (uint32_t)(m->cap + max_i64(min_i64(m->cap / 64, left / 2), need)));
    return true;
}

void txn_once_add(struct txn_once *m, const uint8_t *id, int64_t offset, int64_t stored_ms)
{
    txn_once_add_extra(m, id, 0, offset, stored_ms);
}

void txn_once_add_extra(struct txn_once *m, const uint8_t *id, uint32_t extra, int64_t offset,
                        int64_t stored_ms)
{
    ASSERT(m->n < m->cap && txn_once_last_offset(m) < offset);
    struct entry e = {.extra = extra,
                      .offset_high = (uint32_t)(offset >> 32),
                      .offset_low = (uint32_t)offset,
                      .stored_s = stored_ms > 0 ? (uint32_t)((stored_ms + 999) / 1000) : 0};
    memcpy(e.id, id, sizeof e.id);
    push(m, &e);
    m->budget->entries++;
}

int64_t txn_once_last_offset(const struct txn_once *m)
{
    return m->n ? offset_of(entry_at(m, m->n - 1)) : -1;
}

static bool has_expired(const struct entry *e, int64_t since_ms)
{
    return e->stored_s == DISCARDED_S || (int64_t)e->stored_s * 1000 < since_ms;
}

int64_t txn_once_find(const struct txn_once *m, const uint8_t *id, int64_t since_ms)
{
    uint8_t stored[TXN_ONCE_ID_BYTES];
    return txn_once_get(m, id, since_ms, stored);
}

int64_t txn_once_get(const struct txn_once *m, const uint8_t *id, int64_t since_ms, uint8_t *stored)
{
    struct txn_once_entry e;
    if (!txn_once_find_entry(m, id, since_ms, &e))
        return -1;
    memcpy(stored, e.id, TXN_ONCE_ID_BYTES);
    return e.offset;
}

bool txn_once_find_entry(const struct txn_once *m, const uint8_t *id, int64_t since_ms,
                         struct txn_once_entry *out)
{
    if (m->n == 0)
        return false;
    uint32_t below = m->n, i = *bucket_of(m, id) - m->first;
    while (i < below) {
        const struct entry *e = entry_at(m, i);
        if (memcmp(e->id, id, m->match_bytes) == 0 && !has_expired(e, since_ms)) {
            *out = txn_once_at(m, i);
            return true;
        }
        below = i;
        i = e->older - m->first;
    }
    return false;
}

void txn_once_truncate(struct txn_once *m, int64_t end_offset)
{
    while (m->n > 0 && txn_once_last_offset(m) >= end_offset) {
        const struct entry *e = entry_at(m, --m->n);
        *bucket_of(m, e->id) = e->older;
        m->budget->entries--;
    }
}

void txn_once_drop_oldest(struct txn_once *m, size_t n)
{
    ASSERT(n <= m->n);
    m->head = n > 0 ? (uint32_t)((m->head + n) % m->cap) : m->head;
    m->first += (uint32_t)n;
    m->n -= (uint32_t)n;
    m->budget->entries -= n;
    if (m->cap && (m->n == 0 || (m->cap > ONCE_FIRST && m->n < m->cap / 2)))
        resize(m, m->n + m->n / 4);
}

void txn_once_expire(struct txn_once *m, int64_t since_ms)
{
    uint32_t n = 0;
    while (n < m->n && has_expired(entry_at(m, n), since_ms))
        n++;
    txn_once_drop_oldest(m, n);
}

size_t txn_once_count(const struct txn_once *m)
{
    return m->n;
}

size_t txn_once_count_below(const struct txn_once *m, int64_t offset)
{
    uint32_t low = 0, high = m->n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (offset_of(entry_at(m, middle)) < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct txn_once_entry txn_once_at(const struct txn_once *m, size_t i)
{
    ASSERT(i < m->n);
    const struct entry *e = entry_at(m, (uint32_t)i);
    return (struct txn_once_entry){e->id, e->extra, offset_of(e), e->stored_s,
                                   e->stored_s == DISCARDED_S};
}

void txn_once_discard(struct txn_once *m, size_t i)
{
    ASSERT(i < m->n);
    entry_at(m, (uint32_t)i)->stored_s = DISCARDED_S;
}
