/* Brokers remember a digest with each `once` ID, which tells a repeat from a different record. It
 * has two checksums. The high half is that of the stored key and value. The low half is that of
 * the JSON from which the gateway has converted them, because a new schema converts the same JSON
 * to other bytes. For any other record, the halves are equal.
 *
 * A node of release 0.7.0 knows only the low half, and only for IDs of the form "ID/0". It gives
 * that in the `detail` of WIRE_OUTCOME_DUPLICATE, in decimal. */
#ifndef WIRE_ONCE_CHECKSUM_H
#define WIRE_ONCE_CHECKSUM_H

#include "base/crc32c.h"
#include "base/slice.h"

/* Never 0, which stands for no checksum. */
static inline uint32_t wire_once_checksum(struct slice key, struct slice value)
{
    uint32_t crc = key.p ? crc32c(1, key.p, key.n) + 1 : 0;
    crc = value.p ? crc32c(crc, value.p, value.n) + 1 : crc;
    return crc ? crc : 1;
}

static inline uint64_t wire_once_digest(uint32_t stored, uint32_t source)
{
    return (uint64_t)stored << 32 | source;
}

/* Records are equal if they share a checksum. A digest of 0 is unknown, and differs from none. */
static inline bool wire_once_digests_differ(uint64_t a, uint64_t b)
{
    const uint32_t of_a[] = {(uint32_t)(a >> 32), (uint32_t)a};
    for (int i = 0; i < 2; i++)
        if (of_a[i] != 0 && (of_a[i] == (uint32_t)(b >> 32) || of_a[i] == (uint32_t)b))
            return false;
    return a != 0 && b != 0;
}

#endif
