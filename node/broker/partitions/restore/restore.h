/* Writing of batches from a backup (restore.c). */
#ifndef BROKER_PARTITIONS_RESTORE_H
#define BROKER_PARTITIONS_RESTORE_H

#include "broker/partitions/produce.h"

bool restore_decide(struct broker *b, struct produce_part *part); /* false: no space yet */
/* Appends one of the part's batches, which begins at the end of the log and for which the store has
 * room. */
void restore_append_batch(struct broker *b, const struct produce_part *part,
                          const struct wire_batch *batch);

#endif
