/* The part of a view that has the erasures. Internal to the catalogue and to decide. */
#ifndef CATALOGUE_ERASURE_VIEW_H
#define CATALOGUE_ERASURE_VIEW_H

#include "catalogue/erasure/erasure_leaf.h"
#include "catalogue/internal.h"

struct erasure_totals {
    size_t size_bytes;    /* of the rows of all erasures */
    size_t unpacked_n;    /* those that are done and fit into a pack, but are in none */
    size_t recent_weight; /* of those that are done and could be summarized */
    size_t later_n;       /* those for which erasure_needs_kinds holds */
};

struct surplus_step {
    uint8_t key[ERASURE_KEY_BYTES], hash[ERASURE_HASH_BYTES];
};

struct part_erasures {
    _Atomic uint32_t refs;
    struct sorted by_key; /* struct leaf_erasure; holds the references */
    struct sorted by_id, pending, summaries;
    struct sorted by_topic; /* erasure_topics.h. The topics of a view borrow from it. */
    int64_t sequence;
    struct erasure_totals totals;
    bool has_salt;
    uint8_t salt[16]; /* which new erasures take */
    int64_t salt_id;  /* of the erasure that it comes from */
    struct erasure_confirmation *confirmation;
    size_t confirmations_n;
    struct surplus_step *surplus; /* the steps that the primary lacks */
    size_t surplus_n;
};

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
struct erasure_totals view_erasure_totals(const struct view *v);
bool view_erasures_need_summaries(const struct view *v);
/* Does a summary of the view supersede this erasure? */
bool view_supersedes_erasure(const struct view *v, const struct view_erasure *e);

#endif
