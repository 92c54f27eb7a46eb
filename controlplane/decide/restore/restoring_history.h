/* The saved histories of a topic's partitions. A unit has them in two arrays: "histories" has the
 * texts of their chains (catalogue/history/history_chain.h), and "ends" the ends of the saved
 * records. */
#ifndef DECIDE_RESTORING_HISTORY_H
#define DECIDE_RESTORING_HISTORY_H

#include "decide/restore/restoring.h"

struct saved_histories {
    uint32_t chains, chain_at, ends, end_at; /* nodes of the unit */
};

struct saved_histories restoring_histories(const struct restoring *x);
/* Takes the history of the next partition, and continues it with its restore as this topic. The
 * result is for history_restored, and is empty if the backup has none. */
struct slice restoring_take_history(struct restoring *x, struct saved_histories *h,
                                    struct slice topic_id);
/* For a topic that an interrupted restore has created, and that a later backup now continues. */
void restoring_continue_histories(struct restoring *x, const struct view_topic *t);

#endif
