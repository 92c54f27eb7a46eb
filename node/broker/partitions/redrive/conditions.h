/* What a redrive's request makes its write depend on: that its claim is still the current one
 * (catalogue/redrive/resolved.h), that no record of a selection is rejected, and that no key has
 * been written since the sender has compared it. The leader checks these in the step in which it
 * writes. */
#ifndef BROKER_PARTITIONS_REDRIVE_CONDITIONS_H
#define BROKER_PARTITIONS_REDRIVE_CONDITIONS_H

#include "broker/partitions/partition.h"

/* Returns 0, PRODUCER_FENCED if the source's state has changed since that serial, or a retriable
 * error if this node does not know the serial yet. `source` may be NULL. */
int16_t redrive_check_claim(const struct view_topic *source, int32_t partition, int64_t serial);

struct redrive_claim;

/* Sets the producer and the sequence of the batch that a claim covers. A claim of all records does
 * not name one, so `records` must. Returns false if it is malformed. */
bool redrive_identify_claimed(const struct redrive_claim *claim, struct slice records,
                              struct wire_batch *out);

/* Does a record from `from` up to the stable offset have a key of the batch? Also true if too much
 * would have to be read. Records at the indexes in `ignored` do not count. */
bool redrive_is_overtaken(const struct broker *b, struct partition *p, int64_t from,
                          struct slice batch, const int32_t *ignored, int32_t ignored_n);

#endif
