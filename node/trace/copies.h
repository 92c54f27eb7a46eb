/* How a record of a retry or dead-letter topic is recognized as the copy of another: by the offset
 * in its header writ-retry-origin or, without one, by its key and value. */
#ifndef TRACE_COPIES_H
#define TRACE_COPIES_H

#include "catalogue/view.h"
#include "wire/batch.h"

enum { COPIES_BLOCK_OFFSETS = 256 }; /* origins that share an index hash */

struct copy_origin {
    int32_t partition;
    int64_t offset; /* -1: unknown */
};
struct copy_origin copies_origin(const struct view_topic *ladder, const struct wire_record *r);
uint64_t copies_content(const struct wire_record *r);

/* The index has one of these for each such record, in the place of an erasure_index_hash. */
uint32_t copies_hash_of_origin(struct copy_origin origin);
uint32_t copies_hash_of(const struct view_topic *ladder, const struct wire_record *r);
static inline uint32_t copies_hash_of_content(uint64_t content)
{
    return (uint32_t)content;
}

#endif
