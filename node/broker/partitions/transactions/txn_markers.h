/* A partition's leader writes each marker that a coordinator requests exactly once. It notifies
 * the coordinator when the marker is appended, and again when it is replicated. */
#ifndef BROKER_PARTITIONS_TXN_MARKERS_H
#define BROKER_PARTITIONS_TXN_MARKERS_H

#include "broker/partitions/partition.h"

/* Appends a marker, with the index that it has or that is due. Returns false if there is no space
 * now. */
bool markers_append(struct broker *b, struct partition *p, struct txn_marker *m);
void markers_hear(struct broker *b, const struct wire_txn_post *post); /* TXN_COMMIT, TXN_ABORT */
void markers_step(struct broker *b);
void markers_free_all(struct broker *b);

#endif
