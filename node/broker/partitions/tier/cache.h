/* The blocks that were downloaded from the store, in memory. Pieces and other blocks have separate
 * limits, so that neither can displace the other. */
#ifndef BROKER_PARTITIONS_TIER_CACHE_H
#define BROKER_PARTITIONS_TIER_CACHE_H

#include "broker/partitions/tier/state.h"

/* What the request for a small object's footer brings too, to save a round trip. */
enum tier_extra { TIER_EXTRA_NONE, TIER_EXTRA_PIECE, TIER_EXTRA_IDS };

/* Who asks for the blocks of a partition. */
struct tier_asker {
    struct tier_source source;
    struct broker *b;
    struct partition *partition;
    bool is_ahead;   /* nobody waits for them yet */
    bool is_urgent;  /* a piece that it waits for is admitted even without room */
    bool yields;     /* it waits, but gets a download only if read-ahead would */
    bool only_looks; /* it begins no download, and does not wait */
    enum tier_extra extra;
    /* Set by `source`: the last object whose footer was asked for, and that block or NULL. */
    struct tier_entry object;
    struct tier_cached *footer;
};

/* The asker must stay where it is. */
void tier_asker_init(struct tier_asker *a, struct broker *b, struct partition *p);

/* Finds the block, or begins to download it. `object` is the entry that has its name, and may be
 * the same. A block that is found stays valid until the step ends. After TIER_WAIT or TIER_FAILED,
 * the partition gets CHANGED_TIER when it is worth asking again. *out is NULL if no download could
 * begin. */
enum tier_result tier_cache_get(const struct tier_asker *a, const struct tier_entry *entry,
                                const struct tier_entry *object, struct tier_cached **out);
/* Adds a block that this node has made itself. Takes a new reference. */
struct tier_cached *tier_cache_add(struct broker *b, const struct partition *p,
                                   const struct tier_entry *entry, struct buf *bytes);
/* Is it a page or an object that the leader's manifest is known not to have? A download outlives
 * its row. */
bool tier_cache_is_replaced(struct broker *b, struct partition *p, const struct tier_entry *entry);
/* Its reader has reached the end of the piece, which may now make room for another. */
void tier_cache_release(struct tier_cached *piece);
/* Has the partition's readers look again soon. */
void tier_cache_await(struct broker *b, struct partition *p);
/* Ends the downloads from files that overlap a new gap. Readers of other offsets begin them again.
 */
void tier_cache_cancel(struct broker *b, const struct partition *p, struct tier_gap gap);
/* Does a download that the offset needs keep finding its block damaged or missing? */
bool tier_cache_is_lost(const struct broker *b, const struct partition *p, int64_t offset);
/* Why a read of the partition does not succeed, for a person. Valid until the step ends. */
const char *tier_cache_failure(const struct broker *b, const struct partition *p);
void tier_cache_forget_partition(struct partition *p); /* before it is freed */
/* Frees the pieces of all partitions that have erasures. No block may be in use. */
void tier_cache_drop_erased(struct broker *b);
void tier_cache_tick(struct broker *b);
void tier_cache_free(struct broker *b);

#endif
