/* A redrive's append to a topic or a retry topic, under the conditions of conditions.h. */
#ifndef BROKER_PARTITIONS_PRODUCE_REDRIVE_H
#define BROKER_PARTITIONS_PRODUCE_REDRIVE_H

#include "broker/partitions/produce.h"

enum redrive_decision { REDRIVE_PROCEED, REDRIVE_WAIT, REDRIVE_REFUSED /* and answered */ };
/* For a validated part at the head of the admission queue. */
enum redrive_decision redrive_check_conditions(struct broker *b, struct produce_part *part);
/* Copies the indexes of a selection's rejected records from the job to the part. */
void redrive_list_rejected(struct produce_part *part);

/* For the sender of a claim that it has taken over: sets *offset to where the claimed batch is
 * stored for good, or to -1 if it never will be. Returns Kafka's error. */
int16_t redrive_find_claimed(const struct broker *b, const struct partition *p,
                             const struct append_redrive *r, struct slice records, int64_t *offset);

#endif
