/* A node's settings for tiered storage. In each field but the first, 0 means the default. */
#ifndef TIER_CONFIG_H
#define TIER_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tier_config {
    bool has_store;          /* the shell executes EFFECT_TIER */
    uint64_t cache_bytes;    /* memory for downloaded pieces; 256 MiB */
    int64_t upload_after_ms; /* the longest time that a record waits for its upload; 1 hour */

    /* For the store's lease (twin_search.c): the ID of the data directory, and its runs up to the
     * current one, which are borrowed while the broker lives. By default, no lease outlasts a run.
     */
    uint64_t directory;
    const uint64_t *run;
    size_t runs_n;

    /* Only tests change these. */
    uint32_t object_bytes; /* 16 MiB */
    uint32_t piece_bytes;  /* 1 MiB */
    uint32_t page_entries; /* 128 */
    int64_t commit_ms;     /* between two commits that nothing waits for; 1 minute */
    int64_t sweep_ms;      /* between two sweeps of a partition; 1 day */
    int64_t purge_ms;      /* until a deleted topic is searched for objects again; 15 minutes */
};

#endif
