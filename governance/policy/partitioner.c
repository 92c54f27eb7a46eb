#include "policy/partitioner.h"

#include "base/check.h"
#include "policy/frameworks.h"
#include "policy/verdict.h"

#include <stdio.h>
#include <zlib.h>

struct key_layout key_layout_of(const struct contract *c, int32_t partitions_n)
{
    if (!c || c->key.partitioner == PARTITIONER_UNSET)
        return (struct key_layout){.partitions_n = partitions_n};
    return (struct key_layout){c->key.partitioner, c->key.window, partitions_n};
}

uint64_t key_layout_id(struct key_layout layout)
{
    if (layout.partitioner == PARTITIONER_UNSET)
        return 0;
    return (uint64_t)layout.partitions_n << 8 | (uint64_t)layout.window << 4 |
           (uint64_t)layout.partitioner;
}

const char *partitioner_name(enum contract_partitioner partitioner)
{
    static const char *const names[] = {
        [PARTITIONER_MURMUR2] = "murmur2", [PARTITIONER_CRC32] = "crc32"};
    return names[partitioner];
}

enum contract_partitioner partitioner_parse(struct slice name)
{
    for (enum contract_partitioner p = PARTITIONER_MURMUR2; p <= PARTITIONER_CRC32; p++)
        if (slice_eq_str(name, partitioner_name(p)))
            return p;
    return PARTITIONER_UNSET;
}

/* ---- Hashes ---- */

/* MurmurHash2 with Kafka's seed, and without the sign bit. */
static uint32_t kafka_murmur2(struct slice key)
{
    const uint32_t m = 0x5bd1e995;
    uint32_t h = 0x9747b28c ^ (uint32_t)key.n;
    for (size_t at = 0; at < key.n; at += 4) {
        size_t n = key.n - at < 4 ? key.n - at : 4;
        uint32_t word = 0;
        for (size_t i = 0; i < n; i++)
            word |= (uint32_t)key.p[at + i] << 8 * i;
        if (n < 4) {
            h = (h ^ word) * m;
            break;
        }
        word *= m;
        h = h * m ^ (word ^ word >> 24) * m;
    }
    h = (h ^ h >> 13) * m;
    return (h ^ h >> 15) & INT32_MAX;
}

/* librdkafka uses all 32 bits of the CRC. Kafka Streams hashes a key without its window, so that
 * all windows of a key share a partition. */
static uint32_t hash_of_key(struct key_layout layout, struct slice key)
{
    struct slice inner;
    if (layout.partitioner == PARTITIONER_CRC32)
        return (uint32_t)crc32(0, key.p, (uInt)key.n);
    bool has_window =
        layout.window != KEY_WINDOW_NONE && frameworks_strip_window(layout.window, key, &inner);
    return kafka_murmur2(has_window ? inner : key);
}

int32_t key_partition(struct key_layout layout, struct slice key)
{
    ASSERT(layout.partitions_n > 0);
    return (int32_t)(hash_of_key(layout, key) % (uint32_t)layout.partitions_n);
}

/* ---- Earlier layouts ---- */

static void forget_counts(struct layout_history *h)
{
    h->counts_n = 0;
    h->has_unknown_counts = false;
}

void layout_history_note(struct layout_history *h, struct key_layout was, struct key_layout now,
                         int64_t now_ms)
{
    if (was.partitioner != now.partitioner) {
        h->partitioner = was.partitioner ? was.partitioner : PARTITIONER_MURMUR2;
        h->partitioner_until_ms = now_ms + LAYOUT_STALE_HASH_MS;
    }
    if (was.partitions_n == now.partitions_n)
        return;
    if (now_ms >= h->counts_until_ms)
        forget_counts(h);
    if (h->counts_n < LAYOUT_COUNTS_MAX)
        h->count[h->counts_n++] = was.partitions_n;
    else
        h->has_unknown_counts = true;
    h->counts_until_ms = now_ms + LAYOUT_STALE_COUNT_MS;
}

void layout_history_assume(struct layout_history *h, int64_t changed_ms)
{
    h->has_unknown_counts = true;
    h->counts_until_ms = changed_ms + LAYOUT_STALE_COUNT_MS;
}

struct layout_history layout_history_at(const struct layout_history *h, bool is_own_sender,
                                        int64_t now_ms)
{
    struct layout_history current = *h;
    if (now_ms >= h->counts_until_ms)
        forget_counts(&current);
    if (!is_own_sender || now_ms >= h->partitioner_until_ms)
        current.partitioner = PARTITIONER_UNSET;
    return current;
}

bool layout_history_is_recent(const struct layout_history *h, int64_t now_ms)
{
    int64_t hash_changed_ms = h->partitioner_until_ms - LAYOUT_STALE_HASH_MS;
    return now_ms < h->counts_until_ms || (h->partitioner != PARTITIONER_UNSET &&
                                           now_ms - hash_changed_ms < LAYOUT_STALE_COUNT_MS);
}

static bool hash_fits(uint32_t hash, int32_t partitions_n, const struct layout_history *earlier,
                      int32_t partition)
{
    if (hash % (uint32_t)partitions_n == (uint32_t)partition)
        return true;
    for (size_t i = 0; i < earlier->counts_n; i++)
        if (hash % (uint32_t)earlier->count[i] == (uint32_t)partition)
            return true;
    if (!earlier->has_unknown_counts)
        return false;
    if (partitions_n - partition > LAYOUT_GUESSES_MAX)
        return true;
    for (int32_t n = partition + 1; n < partitions_n; n++)
        if (hash % (uint32_t)n == (uint32_t)partition)
            return true;
    return false;
}

static bool key_fits(struct key_layout layout, const struct layout_history *earlier,
                     struct slice key, int32_t partition)
{
    return hash_fits(hash_of_key(layout, key), layout.partitions_n, earlier, partition);
}

bool key_is_misplaced(struct key_layout layout, const struct layout_history *earlier,
                      struct slice key, int32_t partition)
{
    /* By default, librdkafka sends an empty key to any partition. */
    if (layout.partitioner == PARTITIONER_UNSET || !key.p ||
        (layout.partitioner == PARTITIONER_CRC32 && key.n == 0) ||
        key_fits(layout, earlier, key, partition))
        return false;
    /* A plain producer knows nothing of windows. */
    struct key_layout plain = {layout.partitioner, KEY_WINDOW_NONE, layout.partitions_n};
    if (layout.window != KEY_WINDOW_NONE && key_fits(plain, earlier, key, partition))
        return false;
    plain.partitioner = earlier->partitioner;
    return plain.partitioner == PARTITIONER_UNSET || !key_fits(plain, earlier, key, partition);
}

void key_misplaced_verdict(struct key_layout layout, struct slice key, int32_t partition,
                           struct verdict *out)
{
    struct slice inner;
    bool may_have_window = layout.partitioner == PARTITIONER_MURMUR2 &&
                           frameworks_strip_window(KEY_WINDOW_TIME, key, &inner);
    *out = (struct verdict){.code = VERDICT_KEY_INVALID, .rule = "key.partitioner"};
    (void)snprintf(out->detail, sizeof out->detail,
                   "the key belongs in partition %d, not %d: let the producer partition by %s (in "
                   "librdkafka, partitioner=%s), or set key.partitioner: any in the contract%s",
                   key_partition(layout, key), partition, partitioner_name(layout.partitioner),
                   layout.partitioner == PARTITIONER_CRC32 ? "consistent_random" : "murmur2_random",
                   may_have_window ? "; for windowed keys of Kafka Streams, set key.window instead"
                                   : "");
}

bool contract_rejects_misplaced(const struct contract *c)
{
    return c != NULL && c->mode != MODE_OFF && c->key.partitioner != PARTITIONER_UNSET &&
           c->retention.cleanup != CLEANUP_DELETE && !contract_is_adopted(c);
}

/* ---- The hash of stored keys ---- */

void key_tally_add(struct key_tally *c, struct slice key, int32_t partition)
{
    if (!key.p || c->partitions_n < 2)
        return;
    for (enum contract_partitioner p = PARTITIONER_MURMUR2; p <= PARTITIONER_CRC32; p++)
        c->is_refuted[p] |=
            key_is_misplaced((struct key_layout){p, KEY_WINDOW_NONE, c->partitions_n},
                             &(struct layout_history){0}, key, partition);
    uint32_t digest = kafka_murmur2(key);
    for (size_t i = 0; i < c->distinct_n; i++)
        if (c->digest[i] == digest)
            return;
    if (c->distinct_n < KEY_TALLY_KEYS)
        c->digest[c->distinct_n++] = digest;
}

enum contract_partitioner key_tally_result(const struct key_tally *c)
{
    int64_t odds = 1;
    for (size_t i = 0; i < c->distinct_n && odds < KEY_TALLY_ODDS; i++)
        odds *= c->partitions_n;
    if (odds < KEY_TALLY_ODDS ||
        c->is_refuted[PARTITIONER_MURMUR2] == c->is_refuted[PARTITIONER_CRC32])
        return PARTITIONER_UNSET;
    return c->is_refuted[PARTITIONER_CRC32] ? PARTITIONER_MURMUR2 : PARTITIONER_CRC32;
}
