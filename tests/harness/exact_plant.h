/* Bugs for `cluster_sim --exact` to find; to plant one chooses that play. */
#ifndef HARNESS_EXACT_PLANT_H
#define HARNESS_EXACT_PLANT_H

#include "harness/cluster_plant.h"

enum exact_plant {
    PLANT_EXACT_FIRST = 100,
    PLANT_IDS_NOT_READ = PLANT_EXACT_FIRST,
    PLANT_IDS_OUTLIVE_TRUNCATION,
    PLANT_IDS_BY_RECORD_TIME,
    PLANT_SILENCE_IS_NO,
    PLANT_QUESTION_NOT_SEEN,
    PLANT_EXACT_END,
};

static inline bool exact_planted(enum exact_plant which)
{
    return cluster_planted((enum plant)which);
}

/* Rows of cluster_plants. */
/* clang-format off */
#define EXACT_PLANTS \
    {PLANT_IDS_NOT_READ, "once", "a replica knows only the ids that it has stored as leader"}, \
    {PLANT_IDS_OUTLIVE_TRUNCATION, "once", "ids outlive the truncation of their records"}, \
    {PLANT_IDS_BY_RECORD_TIME, "once", "after a start the window counts from the record's time"}, \
    {PLANT_SILENCE_IS_NO, "once", "a partition that does not answer is taken not to have the id"}, \
    {PLANT_QUESTION_NOT_SEEN, "once", "a partition that is about to store an id does not say so"}
/* clang-format on */

#endif
