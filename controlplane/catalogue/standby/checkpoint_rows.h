/* The stored form of a checkpoint: one row with its state and producers, and one row for each topic
 * with partitions in it. Every change writes the first. */
#ifndef CATALOGUE_CHECKPOINT_ROWS_H
#define CATALOGUE_CHECKPOINT_ROWS_H

#include "catalogue/internal.h"
#include "catalogue/standby/checkpoint.h"

struct row checkpoint_row(const struct site_checkpoint *c, struct arena *a);
/* The partitions belong to one topic, and there is at least one. */
struct row checkpoint_topic_row(const struct checkpoint_partition *first, size_t n,
                                struct arena *a);

#endif
