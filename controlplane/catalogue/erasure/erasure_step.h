/* One step of an erasure: its validation, its hash, and the merging of several. */
#ifndef CATALOGUE_ERASURE_STEP_H
#define CATALOGUE_ERASURE_STEP_H

#include "catalogue/erasure/erasures.h"
#include "catalogue/pack.h"

enum { ERASURE_HASH_BYTES = 12 };

/* Borrows its arrays. */
struct erasure_step {
    int64_t time_ms, sequence; /* the sequence is not packed */
    const struct erasure_topic *topic;
    size_t topics_n;
    const struct erasure_gap *gap;
    size_t gaps_n;
};

size_t erasure_step_ranges(const struct erasure_step *s);
int64_t erasure_topic_records(const struct erasure_topic *t);
/* Says what is wrong with the step, or returns NULL. */
const char *erasure_step_problem(const struct erasure_step *s);
bool erasure_reference_is_valid(struct slice reference);

/* Identifies a merged step within its erasure, in every cluster and at every level. */
void erasure_step_hash(const struct erasure_step *s, uint8_t out[ERASURE_HASH_BYTES]);

/* Returns the union of valid steps, sorted and copied into the arena, with their highest time and
 * sequence. Ranges and partitions get the sequences of their steps, and a partition gets the lowest
 * of its ends. */
struct erasure_step erasure_steps_merge(const struct erasure_step *step, size_t n, struct arena *a);
/* Sets the members of an erasure that follow from its merged steps, which it then borrows. */
void erasure_take_steps(struct view_erasure *e, const struct erasure_step *merged, size_t steps);

bool erased_ranges_equal(const struct erased_range *a, const struct erased_range *b);
/* Is each range of `some` also one of `all`? Both are merged. */
bool erased_ranges_include(const struct erasure_partition *all,
                           const struct erasure_partition *some);
void erased_ranges_sort(struct erased_range *range, size_t n);
/* Fills `reach` (partition_erasures.reach) for sorted ranges. */
void erased_ranges_index(const struct erased_range *range, size_t n, int64_t *reach);

#endif
