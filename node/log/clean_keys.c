/* Map from each key to its newest offset, at 16 bytes per key. Keys are identified by 96 bits of
 * a keyed hash. The chance of a collision among ten million keys is 1 in 10^15, and an attacker
 * cannot construct one. */
#include "log/clean_round.h"

#include "base/mem.h"

enum { SLOTS_LEAST = 8, FULL_PERCENT = 80 };

void clean_keys_init(struct clean_keys *k, int64_t from, int64_t end, const struct clean_means *m)
{
    uint64_t slots = m->memory_bytes / sizeof *k->slot, enough = 2 * (uint64_t)(end - from);
    slots = slots < enough ? slots : enough;
    slots = slots < UINT32_MAX ? slots : UINT32_MAX;
    slots = slots > SLOTS_LEAST ? slots : SLOTS_LEAST;
    *k = (struct clean_keys){.slot = mem_zalloc_table(slots, sizeof *k->slot),
                             .slots = slots,
                             .most = slots * FULL_PERCENT / 100,
                             .from = from,
                             .seed = {m->seed[0], m->seed[1]}};
}

struct clean_hashed clean_keys_hash(const struct clean_keys *k, struct slice key)
{
    uint64_t second = hash_bytes(key, k->seed[1]), at = (second >> 32) * k->slots >> 32;
    __builtin_prefetch(&k->slot[at]);
    return (struct clean_hashed){hash_bytes(key, k->seed[0]), (uint32_t)second, (uint32_t)at};
}

/* Returns the key's slot, or the free slot where it would be inserted. */
static struct clean_key *find(const struct clean_keys *k, struct clean_hashed key)
{
    uint64_t at = key.at;
    while (k->slot[at].offset && (k->slot[at].hash != key.hash || k->slot[at].more != key.more)) {
        at = at + 1 < k->slots ? at + 1 : 0;
    }
    return &k->slot[at];
}

bool clean_keys_put(struct clean_keys *k, struct clean_hashed key, int64_t offset)
{
    struct clean_key *slot = find(k, key);
    if (offset - k->from >= UINT32_MAX || (!slot->offset && k->n == k->most)) {
        return false;
    }
    k->n += !slot->offset;
    *slot = (struct clean_key){key.hash, key.more, (uint32_t)(offset - k->from) + 1};
    return true;
}

int64_t clean_keys_get(const struct clean_keys *k, struct clean_hashed key)
{
    const struct clean_key *slot = k->n ? find(k, key) : NULL;
    return slot && slot->offset ? k->from + slot->offset - 1 : -1;
}
