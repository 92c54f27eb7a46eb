/* What a redrive's request makes its write depend on: that its claim is still the current one
 * (catalogue/redrive/resolved.h), that no record of a selection is rejected, and that no key has
 * been written since the sender has compared it. The leader checks these in the step in which it
 * writes. */
#ifndef BROKER_PARTITIONS_REDRIVE_CONDITIONS_H
#define BROKER_PARTITIONS_REDRIVE_CONDITIONS_H

#include "broker/partitions/produce.h"

/* Returns 0, PRODUCER_FENCED if the source's state has changed since that serial, or a retriable
 * error if this node does not know the serial yet. `source` may be NULL. */
int16_t redrive_check_claim(const struct view_topic *source, int32_t partition, int64_t serial);

/* Does a record from `from` up to the stable offset have a key of the batch? Also true if too much
 * would have to be read. Records at the indexes in `ignored` do not count. */
bool redrive_is_overtaken(const struct broker *b, struct partition *p, int64_t from,
                          struct slice batch, const int32_t *ignored, int32_t ignored_n);

enum redrive_decision { REDRIVE_PROCEED, REDRIVE_WAIT, REDRIVE_REFUSED /* and answered */ };
/* For a validated part at the head of the admission queue. */
enum redrive_decision redrive_check_conditions(struct broker *b, struct produce_part *part);
/* Copies the indexes of a selection's rejected records from the job to the part. */
void redrive_list_rejected(struct produce_part *part);

/* For the sender of a claim that it has taken over: sets *offset to where the claimed batch is
 * stored for good, or to -1 if it never will be. Returns Kafka's error. */
int16_t redrive_find_claimed(const struct broker *b, const struct partition *p,
                             const struct append_redrive *r, int64_t *offset);

#endif
