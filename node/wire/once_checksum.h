/* The gateway makes `once` IDs for the records of a request from their positions: "ID/0", "ID/1".
 * Another request can have other records at these positions. Brokers therefore remember a checksum
 * with each ID of this form, and give it in the `detail` of WIRE_OUTCOME_DUPLICATE, in decimal. */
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

#endif
