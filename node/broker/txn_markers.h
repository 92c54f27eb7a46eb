/* The leader of a partition writes the markers that coordinators ask for, each once, and tells
 * them when it has: appended, and replicated. */
#ifndef BROKER_TXN_MARKERS_H
#define BROKER_TXN_MARKERS_H

#include "broker/txn_state.h"

/* Fills in the index when it is due. False: there is no room now. */
bool markers_append(struct broker *b, struct partition *p, struct txn_marker *m);
void markers_hear(struct broker *b, const struct wire_txn_post *post); /* TXN_COMMIT, TXN_ABORT */
void markers_step(struct broker *b);
void markers_free_all(struct broker *b);

#endif
