/* A Bloom filter whose bits for one ID lie in one block of 64 bytes. It can be folded to half its
 * size, which raises the rate of false positives and never causes a false negative. */
#ifndef IDINDEX_BLOOM_H
#define IDINDEX_BLOOM_H

#include "idindex/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ID_BLOOM_BLOCK_BYTES = 64 };

struct id_bloom {
    uint8_t *bits;     /* owned */
    uint32_t blocks_n; /* 0: every ID may be present */
    int folds;
};

/* The number of blocks for this many IDs, and whether a filter can have that number. */
uint32_t id_bloom_blocks_for(uint32_t ids_n);
bool id_bloom_blocks_are_valid(uint32_t blocks_n);

void id_bloom_init(struct id_bloom *f, uint32_t blocks_n);
void id_bloom_free(struct id_bloom *f);
size_t id_bloom_size_bytes(const struct id_bloom *f);

/* `hash` has ID_HASH_BYTES uniformly distributed bytes. */
void id_bloom_add(struct id_bloom *f, const uint8_t *hash);
bool id_bloom_may_contain(const struct id_bloom *f, const uint8_t *hash);
/* Lets the cache misses of several filters overlap. */
void id_bloom_prefetch(const struct id_bloom *f, const uint8_t *hash);
void id_bloom_fold(struct id_bloom *f); /* at most ID_BLOOM_FOLDS_MAX times */

#endif
