#include "base/map.h"

#include "base/check.h"
#include "base/mem.h"

#include <endian.h>
#include <sodium/crypto_shorthash_siphash24.h>

enum { MAP_FIRST_SIZE = 16 };

struct map_entry {
    struct map_entry *next;
    void *value;
    uint64_t hash;
    size_t n;
    uint8_t key[];
};

/* Hashes are stored and exchanged, so the key and the result are little-endian everywhere. */
uint64_t hash_bytes(struct slice s, uint64_t seed)
{
    const uint64_t key[2] = {htole64(seed), htole64(~seed)};
    uint64_t hash;
    _Static_assert(sizeof key == crypto_shorthash_siphash24_KEYBYTES, "the size of the key");
    _Static_assert(sizeof hash == crypto_shorthash_siphash24_BYTES, "the size of the result");
    if (s.n == 0)
        s = SLICE_LIT(""); /* libsodium computes with the pointer */
    crypto_shorthash_siphash24((uint8_t *)&hash, s.p, s.n, (const uint8_t *)key);
    return le64toh(hash);
}

void map_init(struct map *m, uint64_t seed)
{
    *m = (struct map){.seed = seed};
}

void map_free(struct map *m)
{
    for (size_t i = 0; i < m->cap; i++) {
        struct map_entry *e = m->buckets[i];
        while (e) {
            struct map_entry *next = e->next;
            mem_free(e);
            e = next;
        }
    }
    mem_free(m->buckets);
    *m = (struct map){.seed = m->seed};
}

static struct map_entry **find(const struct map *m, struct slice key, uint64_t hash)
{
    struct map_entry **link = &m->buckets[hash & (m->cap - 1)];
    while (*link && !((*link)->hash == hash && slice_eq(slice_of((*link)->key, (*link)->n), key)))
        link = &(*link)->next;
    return link;
}

void *map_get(const struct map *m, struct slice key)
{
    if (m->n == 0)
        return NULL;
    struct map_entry *e = *find(m, key, hash_bytes(key, m->seed));
    return e ? e->value : NULL;
}

static void grow(struct map *m)
{
    size_t cap = m->cap ? m->cap * 2 : MAP_FIRST_SIZE;
    struct map_entry **buckets = mem_zalloc(cap, sizeof(struct map_entry *));
    for (size_t i = 0; i < m->cap; i++) {
        struct map_entry *e = m->buckets[i];
        while (e) {
            struct map_entry *next = e->next;
            e->next = buckets[e->hash & (cap - 1)];
            buckets[e->hash & (cap - 1)] = e;
            e = next;
        }
    }
    mem_free(m->buckets);
    m->buckets = buckets;
    m->cap = cap;
}

void *map_put(struct map *m, struct slice key, void *value)
{
    ASSERT(value != NULL); /* NULL is the answer for "absent" */
    if (m->n >= m->cap)
        grow(m);
    uint64_t hash = hash_bytes(key, m->seed);
    struct map_entry **link = find(m, key, hash);
    if (*link) {
        void *old = (*link)->value;
        (*link)->value = value;
        return old;
    }
    struct map_entry *e = mem_alloc(sizeof *e + key.n);
    *e = (struct map_entry){.value = value, .hash = hash, .n = key.n};
    if (key.n > 0)
        memcpy(e->key, key.p, key.n);
    *link = e;
    m->n++;
    return NULL;
}

void *map_remove(struct map *m, struct slice key)
{
    if (m->n == 0)
        return NULL;
    struct map_entry **link = find(m, key, hash_bytes(key, m->seed));
    struct map_entry *e = *link;
    if (e == NULL)
        return NULL;
    void *value = e->value;
    *link = e->next;
    mem_free(e);
    m->n--;
    return value;
}

static bool next_entry(const struct map *m, struct map_iter *it)
{
    struct map_entry *e = it->entry ? it->entry->next : NULL;
    while (e == NULL && it->bucket < m->cap)
        e = m->buckets[it->bucket++];
    if (e == NULL)
        return false;
    it->entry = e;
    it->key = slice_of(e->key, e->n);
    it->value = e->value;
    return true;
}

bool map_next(const struct map *m, struct map_iter *it)
{
#ifdef WRIT_POISON
    /* Entries never move, but any addition may reorder them, so that an iteration repeats or misses
     * some. The upper half of `bucket` holds the number of entries at the previous call. */
    ASSERT(it->entry == NULL || m->n <= it->bucket >> 32);
    it->bucket &= UINT32_MAX;
    bool found = next_entry(m, it);
    it->bucket |= m->n << 32;
    return found;
#else
    return next_entry(m, it);
#endif
}
