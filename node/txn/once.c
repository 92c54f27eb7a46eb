/* A ring of entries with hash chains, each running from a bucket's newest entry to older ones.
 * Links are entry sequence numbers. The number shows whether an entry has left the ring, so
 * expiry need not update any chain. */
#include "txn/once.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"

struct entry {
    uint8_t id[TXN_ONCE_ID_BYTES];
    int64_t offset;
    uint32_t stored_s;
    uint32_t older; /* number of the next entry in the chain */
};

enum {
    ONCE_FIRST = 64,
    ONCE_MOST = 1 << 30,
    SHARE_TO_FREE = 8, /* a topic may use this many times what remains free */
    PLACE_BYTES = sizeof(struct entry) + sizeof(uint32_t)
};

struct txn_once {
    struct txn_once_budget *budget;
    uint64_t *topic_bytes;
    uint64_t seed;
    size_t match_bytes;
    struct entry *ring; /* owned */
    uint32_t *bucket;   /* owned; `cap` numbers of the newest entries */
    uint32_t cap, head, n;
    uint32_t first; /* number of the entry at head */
};

struct txn_once *txn_once_new(struct txn_once_budget *budget, uint64_t *topic_bytes, uint64_t seed)
{
    struct txn_once *m = MEM_NEW(struct txn_once);
    m->budget = budget;
    m->topic_bytes = topic_bytes;
    m->seed = seed;
    m->match_bytes = TXN_ONCE_ID_BYTES;
    return m;
}

void txn_once_match_prefix(struct txn_once *m, size_t n)
{
    ASSERT(m->n == 0 && n <= TXN_ONCE_ID_BYTES);
    m->match_bytes = n;
}

void txn_once_free(struct txn_once *m)
{
    if (!m)
        return;
    m->budget->bytes -= (uint64_t)m->cap * PLACE_BYTES;
    *m->topic_bytes -= (uint64_t)m->cap * PLACE_BYTES;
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

static void resize(struct txn_once *m, uint32_t cap)
{
    struct txn_once next = {.budget = m->budget,
                            .topic_bytes = m->topic_bytes,
                            .seed = m->seed,
                            .match_bytes = m->match_bytes,
                            .cap = cap,
                            .first = 1};
    if (cap) {
        next.ring = mem_alloc((size_t)cap * sizeof *next.ring);
        next.bucket = mem_zalloc(cap, sizeof *next.bucket);
    }
    for (uint32_t i = 0; cap && i < m->n; i++)
        push(&next, entry_at(m, i));
    uint64_t change = ((uint64_t)cap - m->cap) * PLACE_BYTES; /* wraps around when it shrinks */
    m->budget->bytes += change;
    *m->topic_bytes += change;
    mem_free(m->ring);
    mem_free(m->bucket);
    *m = next;
}

/* Grows by `step`, but by at most half of the remaining slots unless more are needed, because
 * other partitions need space too. */
static bool grow(struct txn_once *m, size_t n, uint64_t step, uint64_t left)
{
    uint64_t need = (uint64_t)m->n + n;
    if (need > m->cap + left || need > ONCE_MOST)
        return false;
    uint64_t cap = m->cap + (step < left / 2 ? step : left / 2);
    cap = cap < ONCE_MOST ? cap : ONCE_MOST;
    resize(m, (uint32_t)(cap > need ? cap : need));
    return true;
}

static uint64_t free_places(const struct txn_once *m)
{
    return (m->budget->max_bytes - m->budget->bytes) / PLACE_BYTES;
}

bool txn_once_reserve(struct txn_once *m, size_t n)
{
    if ((uint64_t)m->n + n <= m->cap)
        return true;
    uint64_t used = *m->topic_bytes / PLACE_BYTES, most = SHARE_TO_FREE * free_places(m);
    uint64_t left = most > used ? (most - used) / (SHARE_TO_FREE + 1) : 0;
    return grow(m, n, m->cap / 2 > ONCE_FIRST ? m->cap / 2 : ONCE_FIRST, left);
}

bool txn_once_reserve_stored(struct txn_once *m, size_t n)
{
    return txn_once_reserve(m, n) || grow(m, n, m->cap / 64, free_places(m));
}

void txn_once_add(struct txn_once *m, const uint8_t *id, int64_t offset, int64_t stored_ms)
{
    ASSERT(m->n < m->cap && txn_once_last_offset(m) < offset);
    struct entry e = {.offset = offset,
                      .stored_s = stored_ms > 0 ? (uint32_t)((stored_ms + 999) / 1000) : 0};
    memcpy(e.id, id, sizeof e.id);
    push(m, &e);
    m->budget->entries++;
}

int64_t txn_once_last_offset(const struct txn_once *m)
{
    return m->n ? entry_at(m, m->n - 1)->offset : -1;
}

static bool has_expired(const struct entry *e, int64_t since_ms)
{
    return (int64_t)e->stored_s * 1000 < since_ms;
}

int64_t txn_once_find(const struct txn_once *m, const uint8_t *id, int64_t since_ms)
{
    uint8_t stored[TXN_ONCE_ID_BYTES];
    return txn_once_get(m, id, since_ms, stored);
}

int64_t txn_once_get(const struct txn_once *m, const uint8_t *id, int64_t since_ms, uint8_t *stored)
{
    if (m->n == 0)
        return -1;
    uint32_t below = m->n, i = *bucket_of(m, id) - m->first;
    while (i < below) {
        const struct entry *e = entry_at(m, i);
        if (memcmp(e->id, id, m->match_bytes) == 0 && !has_expired(e, since_ms)) {
            memcpy(stored, e->id, sizeof e->id);
            return e->offset;
        }
        below = i;
        i = e->older - m->first;
    }
    return -1;
}

void txn_once_truncate(struct txn_once *m, int64_t end_offset)
{
    while (m->n > 0 && entry_at(m, m->n - 1)->offset >= end_offset) {
        const struct entry *e = entry_at(m, --m->n);
        *bucket_of(m, e->id) = e->older;
        m->budget->entries--;
    }
}

void txn_once_expire(struct txn_once *m, int64_t since_ms)
{
    while (m->n > 0 && has_expired(entry_at(m, 0), since_ms)) {
        m->head = m->head + 1 == m->cap ? 0 : m->head + 1;
        m->first++;
        m->n--;
        m->budget->entries--;
    }
    if (m->cap && (m->n == 0 || (m->cap > ONCE_FIRST && m->n < m->cap / 2)))
        resize(m, m->n + m->n / 4);
}

size_t txn_once_count(const struct txn_once *m)
{
    return m->n;
}
