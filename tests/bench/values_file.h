/* A file of record values, each preceded by its length in four big-endian bytes. */
#ifndef BENCH_VALUES_FILE_H
#define BENCH_VALUES_FILE_H

#include "base/check.h"
#include "base/codec.h"

struct values_file {
    struct slice bytes; /* borrowed */
    size_t position;
};

/* The first value follows the last. */
static inline struct slice values_file_next(struct values_file *f)
{
    struct slice rest = slice_from(f->bytes, f->position);
    ASSERT(rest.n >= 4 && be32_get(rest.p) <= rest.n - 4);
    struct slice value = slice_of(rest.p + 4, be32_get(rest.p));
    f->position = 4 + value.n < rest.n ? f->position + 4 + value.n : 0;
    return value;
}

#endif
