/* Searches a partition's manifest. The caller supplies the blocks, from a cache or from the store.
 */
#ifndef TIER_FIND_H
#define TIER_FIND_H

#include "tier/format.h"

enum tier_result {
    TIER_FOUND,
    TIER_NONE,   /* nothing matches */
    TIER_WAIT,   /* a block is on its way; try again */
    TIER_FAILED, /* a block cannot be read for now */
};

struct tier_source {
    /* Sets *out to the block of an entry that is not a piece's. It has the entry's digest, has
     * passed tier_block_is_valid, and stays valid until the caller is done with the result. The
     * entry's `end` is that of the offsets in use. Never returns TIER_NONE. */
    enum tier_result (*get)(void *arg, const struct tier_entry *entry, struct slice *out);
    void *arg;
};

enum tier_result tier_source_open(const struct tier_source *source, const struct tier_entry *entry,
                                  struct tier_block *out); /* `get` and tier_block_open */

struct tier_query {
    int64_t offset;
    int64_t least_ms;  /* only entries with a timestamp at least this large; INT64_MIN: all */
    uint8_t level;     /* TIER_LEVEL_PIECE, or TIER_LEVEL_OBJECT, whose footer is then not read */
    bool records_only; /* the timestamps of transaction markers do not count */
};

struct tier_place {
    /* With is_gap, `entry` has only its offsets. Otherwise its `end` is at most where the next gap
     * or the next object begins. */
    bool is_gap;
    struct tier_entry entry;
    /* Of a piece: */
    struct tier_entry object;
    struct tier_block footer;
};

/* Finds the first entry that ends above the offset and is recent enough. Without least_ms, that is
 * the entry or the gap that contains the offset, and an offset in neither is TIER_FAILED. Offsets
 * below the row's start count as the start. */
enum tier_result tier_find(const struct tier_source *source, const struct partition_tier *row,
                           struct tier_query query, struct tier_place *out);
/* Does the manifest need the root, page or object of this name (tier_name_parse) for any offset
 * from the row's start on? TIER_FOUND or TIER_NONE, unless a block is missing. */
enum tier_result tier_needs(const struct tier_source *source, const struct partition_tier *row,
                            const struct tier_entry *name);

#endif
