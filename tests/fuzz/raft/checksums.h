/* Corrects the checksums in a fuzzer's input, so that the code behind their check is reached. */
#ifndef FUZZ_RAFT_CHECKSUMS_H
#define FUZZ_RAFT_CHECKSUMS_H

#include "base/codec.h"
#include "base/crc32c.h"
#include "raft/format.h"

static inline void correct_snapshot_checksum(uint8_t *p, size_t n)
{
    size_t head_bytes = n >= 12 ? be32_get(p + 8) : 0;
    if (head_bytes >= 12 && head_bytes <= n)
        be32_put(p + 4, crc32c(0, p + 8, head_bytes - 8));
}

static inline void correct_group_checksums(uint8_t *p, size_t n)
{
    struct raft_group g;
    while (raft_group_peek(p, n, &g) && g.size_bytes <= n) {
        be32_put(p + 4, crc32c(0, p + 8, g.size_bytes - 8));
        p += g.size_bytes;
        n -= g.size_bytes;
    }
}

#endif
