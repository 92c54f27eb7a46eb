#include "idindex/bloom.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

enum {
    PROBES = 7,
    PROBE_BITS = 9, /* select one bit of a block */
    BLOCK_BITS = ID_BLOOM_BLOCK_BYTES * 8,
    BLOCKS_MULTIPLE = 1 << (ID_BLOOM_FOLDS_MAX - 1),
};

uint32_t id_bloom_blocks_for(uint32_t ids_n)
{
    uint64_t groups = (uint64_t)ids_n * ID_BLOOM_BITS / BLOCK_BITS / BLOCKS_MULTIPLE + 1;
    return (uint32_t)(groups * BLOCKS_MULTIPLE);
}

bool id_bloom_blocks_are_valid(uint32_t blocks_n)
{
    return blocks_n > 0 && blocks_n % BLOCKS_MULTIPLE == 0 &&
           blocks_n <= id_bloom_blocks_for(ID_RUN_ENTRIES_MAX);
}

void id_bloom_init(struct id_bloom *f, uint32_t blocks_n)
{
    ASSERT(id_bloom_blocks_are_valid(blocks_n));
    *f =
        (struct id_bloom){.bits = mem_zalloc(blocks_n, ID_BLOOM_BLOCK_BYTES), .blocks_n = blocks_n};
}

void id_bloom_free(struct id_bloom *f)
{
    mem_free(f->bits);
    f->bits = NULL;
    f->blocks_n = 0;
}

size_t id_bloom_size_bytes(const struct id_bloom *f)
{
    return (size_t)f->blocks_n * ID_BLOOM_BLOCK_BYTES;
}

/* Blocks are in the order of the hashes, so a fold joins neighbours. */
static uint8_t *block_of(const struct id_bloom *f, const uint8_t *hash)
{
    return f->bits + ((uint64_t)be32_get(hash) * f->blocks_n >> 32) * ID_BLOOM_BLOCK_BYTES;
}

void id_bloom_add(struct id_bloom *f, const uint8_t *hash)
{
    uint8_t *block = block_of(f, hash);
    uint64_t probes = be64_get(hash + 4);
    for (int i = 0; i < PROBES; i++, probes >>= PROBE_BITS)
        block[probes % BLOCK_BITS / 8] |= (uint8_t)(1U << probes % 8);
}

void id_bloom_prefetch(const struct id_bloom *f, const uint8_t *hash)
{
    if (f->blocks_n == 0)
        return;
    const uint8_t *block = block_of(f, hash);
    __builtin_prefetch(block);
    __builtin_prefetch(block + ID_BLOOM_BLOCK_BYTES - 1); /* it need not be aligned */
}

bool id_bloom_may_contain(const struct id_bloom *f, const uint8_t *hash)
{
    if (f->blocks_n == 0)
        return true;
    const uint8_t *block = block_of(f, hash);
    uint64_t probes = be64_get(hash + 4);
    unsigned all = 1;
    for (int i = 0; i < PROBES; i++, probes >>= PROBE_BITS)
        all &= (unsigned)block[probes % BLOCK_BITS / 8] >> probes % 8;
    return all;
}

void id_bloom_fold(struct id_bloom *f)
{
    ASSERT(f->blocks_n > 0 && f->folds < ID_BLOOM_FOLDS_MAX);
    if (++f->folds == ID_BLOOM_FOLDS_MAX) {
        id_bloom_free(f);
        return;
    }
    f->blocks_n /= 2;
    for (size_t block = 0; block < f->blocks_n; block++) {
        uint8_t *to = f->bits + block * ID_BLOOM_BLOCK_BYTES;
        const uint8_t *from = f->bits + 2 * block * ID_BLOOM_BLOCK_BYTES;
        for (size_t i = 0; i < ID_BLOOM_BLOCK_BYTES; i++)
            to[i] = from[i] | from[ID_BLOOM_BLOCK_BYTES + i];
    }
    f->bits = mem_realloc(f->bits, id_bloom_size_bytes(f));
}
