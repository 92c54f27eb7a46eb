/* A set of offsets of one partition, as ascending ranges that neither overlap nor touch. */
#ifndef CATALOGUE_OFFSET_SET_H
#define CATALOGUE_OFFSET_SET_H

#include "base/bytes.h"

#define OFFSET_SET_END_MAX (INT64_C(1) << 62)

struct offset_range {
    int64_t first, end;
    int64_t before; /* the number of offsets in the earlier ranges */
};

/* Zero-initialize it. */
struct offset_set {
    struct offset_range *range; /* owned */
    size_t n, cap;
};

/* Adds [first, end). `first` must not be below the beginning of the last range. */
void offset_set_add(struct offset_set *s, int64_t first, int64_t end);
void offset_set_add_all(struct offset_set *s, const struct offset_set *more);
void offset_set_add_below(struct offset_set *s, int64_t end);
void offset_set_remove_below(struct offset_set *s, int64_t end);
void offset_set_remove_from(struct offset_set *s, int64_t first);
void offset_set_free(struct offset_set *s); /* leaves it empty */

int64_t offset_set_size(const struct offset_set *s);
int64_t offset_set_count(const struct offset_set *s, int64_t first, int64_t end);
bool offset_set_has(const struct offset_set *s, int64_t offset);
bool offset_set_overlaps(const struct offset_set *a, const struct offset_set *b);
/* The lowest offset from `offset` on that the set does not have. */
int64_t offset_set_skip(const struct offset_set *s, int64_t offset);

/* The text has "GAP+LENGTH," for each range, where GAP is its distance from the end of the previous
 * one, or from 0. */
void offset_set_write(const struct offset_set *s, struct bytes *out);
/* Returns false, and leaves *out empty, if the text is malformed. */
bool offset_set_read(struct slice text, struct offset_set *out);

#endif
