/* The parts of a view that state.def declares by VIEW_PART. They are immutable and shared. */
#ifndef CATALOGUE_META_PARTS_H
#define CATALOGUE_META_PARTS_H

#include "base/slice.h"

struct catalogue;

enum meta_part {
#define VIEW_PART(name, rows) META_PART_##name,
#include "catalogue/state.def"
    META_PARTS
};

/* All members are NULL in a view that has not been built from rows. */
struct meta_parts {
#define VIEW_PART(name, rows) struct part_##name *name;
#include "catalogue/state.def"
    _Atomic uint32_t *refs[META_PARTS]; /* how many views have each part */
};

/* The first function reads all rows of the part, and never returns NULL. */
#define VIEW_PART(name, rows)                                                                      \
    struct part_##name *part_##name##_make(struct catalogue *c);                                   \
    void part_##name##_free(struct part_##name *p);
#include "catalogue/state.def"

/* Notes the parts that depend on this row of meta. */
void meta_parts_touch(bool touched[META_PARTS], struct slice row_name);
/* Shares the untouched parts of `old`, and reads the others. */
struct meta_parts meta_parts_build(struct catalogue *c, const struct meta_parts *old,
                                   const bool touched[META_PARTS]);
void meta_parts_unref(struct meta_parts *p);

#endif
