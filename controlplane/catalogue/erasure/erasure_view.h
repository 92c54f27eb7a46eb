/* The part of a view that has the erasures. Internal to the catalogue and to decide. */
#ifndef CATALOGUE_ERASURE_VIEW_H
#define CATALOGUE_ERASURE_VIEW_H

#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/internal.h"

/* The steps of one erasure, shared by leaves that differ only in the head. */
struct erasure_body {
    _Atomic uint32_t refs;
    struct arena arena;
    struct erasure_step merged;
    struct stored_step {
        struct slice name, content;
    } * step;
    size_t steps_n;
    uint64_t rev; /* of the newest step */
};

struct leaf_erasure {
    struct view_erasure v; /* first */
    _Atomic uint32_t refs;
    struct erasure_body *body; /* a reference */
    uint8_t texts[];
};

struct part_erasures {
    _Atomic uint32_t refs;
    struct sorted by_key; /* struct leaf_erasure; holds the references */
    struct sorted by_id, pending;
    struct sorted by_topic; /* erasure_topics.h. The topics of a view borrow from it. */
    int64_t sequence;
    const struct view_erasure *salted; /* the one whose salt new erasures take; NULL: none */
    struct erasure_confirmation *confirmation;
    size_t confirmations_n;
    struct slice *surplus; /* the names of the steps that the primary lacks, sorted */
    size_t surplus_n;
    struct arena arena;
};

static inline const struct erasure_body *erasure_body_of(const struct view_erasure *e)
{
    return ((const struct leaf_erasure *)e)->body;
}

/* Notes a row of meta that an entry has written or deleted. */
void erasures_touch(struct touched *t, const struct row *r);
/* Returns a reference, or NULL if the catalogue has no erasure. */
struct part_erasures *erasures_build(struct catalogue *c, struct part_erasures *old,
                                     const struct touched *t);
void erasures_unref(struct part_erasures *p);

const struct view_erasure *view_erasure_by_key(const struct view *v,
                                               const uint8_t key[ERASURE_KEY_BYTES]);
/* As it is stored, or zeroed except for the node. */
struct erasure_confirmation view_erasure_confirmation(const struct view *v, int32_t node);
struct erasure_step erasure_step_at(const struct view_erasure *e, size_t i, struct arena *a);

#endif
