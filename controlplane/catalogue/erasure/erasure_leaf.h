/* One erasure in a view. Internal to the catalogue and to decide. */
#ifndef CATALOGUE_ERASURE_LEAF_H
#define CATALOGUE_ERASURE_LEAF_H

#include "catalogue/erasure/erasure_pack.h"

#include <stdatomic.h>

/* The steps of one erasure, shared by leaves that differ only in the head or in their pack. */
struct erasure_body {
    _Atomic uint32_t refs;
    struct arena arena;
    struct erasure_step merged;
    struct packed_step *step;
    uint8_t (*hash)[ERASURE_HASH_BYTES];
    size_t steps_n, partitions_n, ranges_n;
    uint64_t rev; /* of the newest step */
};

/* Where an erasure is stored. */
struct erasure_home {
    bool is_packed;
    uint8_t pack[ERASURE_KEY_BYTES];
    size_t size_bytes; /* its share of the rows */
    uint64_t rev;      /* of its newest step, or of the pack */
};

struct leaf_erasure {
    struct view_erasure v; /* first */
    _Atomic uint32_t refs;
    struct erasure_body *body; /* a reference */
    struct erasure_home home;
    struct slice head; /* packed, in `texts`; `v` borrows from it */
    uint8_t texts[];
};

static inline const struct erasure_body *erasure_body_of(const struct view_erasure *e)
{
    return ((const struct leaf_erasure *)e)->body;
}

static inline const struct erasure_home *erasure_home_of(const struct view_erasure *e)
{
    return &((const struct leaf_erasure *)e)->home;
}

/* Returns NULL if the head is malformed, and leaves out malformed steps. `old` is the erasure's
 * previous leaf, or NULL. */
struct leaf_erasure *erasure_leaf_new(const struct packed_erasure *e, struct erasure_home home,
                                      const struct leaf_erasure *old);
void erasure_leaf_take(const void *leaf);
void erasure_leaf_drop(const void *leaf);

/* These take an erasure of a view. The first borrows from it. */
struct packed_erasure erasure_as_packed(const struct view_erasure *e);
struct erasure_step erasure_step_at(const struct view_erasure *e, size_t i, struct arena *a);
/* The index of the step with this hash, or SIZE_MAX. `e` may be NULL. */
size_t erasure_step_find(const struct view_erasure *e, const uint8_t hash[ERASURE_HASH_BYTES]);
/* Is it too large for a pack and for a summary, until some of its records have expired? */
bool erasure_is_oversized(const struct view_erasure *e);
/* A measure of the memory that it takes, in which a partition counts as 1. */
size_t erasure_weight(const struct view_erasure *e);

#endif
