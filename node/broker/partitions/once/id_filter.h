/* A set of pairs of an ID and a partition, in about six bytes each. It never misses a pair that
 * was added and has not expired. It reports another pair with a probability of about 2^-25, so
 * that a stream of new IDs is hardly ever taken for stored ones. */
#ifndef BROKER_PARTITIONS_ID_FILTER_H
#define BROKER_PARTITIONS_ID_FILTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ID_FILTER_KEY_BYTES = 8 }; /* the part of an ID that counts */

struct id_filter_table;

/* Set the first three members, and zero the others. */
struct id_filter {
    uint64_t seed;
    int32_t partitions_n;
    int64_t keep_ms; /* the least time for which a pair is kept */
    struct id_filter_table *newest;
    size_t size_bytes;
};

void id_filter_clear(struct id_filter *f); /* frees its memory */
/* Returns false, and adds nothing, if the filter would have to grow by more than room_bytes. */
bool id_filter_add(struct id_filter *f, const uint8_t *id, int32_t partition, int64_t now_ms,
                   size_t room_bytes);
bool id_filter_has(const struct id_filter *f, const uint8_t *id, int32_t partition);
/* May it have the ID for any other partition than this one? */
bool id_filter_has_elsewhere(const struct id_filter *f, const uint8_t *id, int32_t partition);
/* Frees the expired pairs. Returns the time to call it again, or INT64_MAX if it is empty. */
int64_t id_filter_expire(struct id_filter *f, int64_t now_ms);

#endif
