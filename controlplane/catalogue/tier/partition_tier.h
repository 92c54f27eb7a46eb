/* What the catalogue knows of tiered storage (docs/internals/history.md): one row for each
 * partition that has used it, whatever the number of its objects. Only the partition's leader
 * changes the row, by compare-and-set. */
#ifndef CATALOGUE_PARTITION_TIER_H
#define CATALOGUE_PARTITION_TIER_H

#include "base/bytes.h"

enum { TIER_DIGEST_BYTES = 32 };

/* Identifies the root of a partition's manifest in the store. */
struct tier_root {
    uint32_t size_bytes; /* 0: there is no manifest */
    int32_t leader_epoch;
    uint64_t version; /* of the row for which it was written */
    uint8_t digest[TIER_DIGEST_BYTES];
};

struct partition_tier {
    uint64_t version; /* 1, 2, ...; 0: the partition has no row */
    /* The log start that clients see, and the offset below which all records are in the store.
     * start <= end, and only a standby lowers them. */
    int64_t start, end;
    int32_t last_epoch; /* of the batch before `end`; -1: unknown */
    int64_t last_crc;   /* of that batch as it was uploaded, plus 1; 0: unknown */
    int64_t size_bytes, objects;
    int64_t newest_ms; /* the largest timestamp */
    /* The first object, so that retention can be evaluated without the store. */
    int64_t oldest_end, oldest_bytes, oldest_ms;
    struct tier_root root;
    /* Sequences of erasures (docs/internals/erasure.md). The manifest's objects reflect all
     * steps up to `erased`. The store has no other file with records of those up to `swept`. */
    int64_t erased, swept;
    /* The markers that decide the tiered transactions are below this offset; 0: unknown. */
    int64_t markers_end;
    /* Of an empty tier: the start before a standby lowered it; 0: none. */
    int64_t former_start;
};

#endif
