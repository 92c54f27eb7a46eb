/* What allocations really take, for tables that count their memory in a share. */
#ifndef USAGE_HEAP_H
#define USAGE_HEAP_H

#include <stddef.h>
#include <stdint.h>

/* glibc adds a header of 8 bytes, rounds up to 16, and allocates at least 32. */
static inline uint64_t heap_bytes(size_t size_bytes)
{
    return size_bytes <= 24 ? 32 : (size_bytes + 8 + 15) / 16 * 16;
}

/* An entry of base/map.h, with its copy of the key and its part of the buckets. */
static inline uint64_t heap_map_entry_bytes(size_t key_bytes)
{
    return heap_bytes(32 + key_bytes) + 12;
}

#endif
