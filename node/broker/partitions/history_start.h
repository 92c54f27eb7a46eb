/* After an unclean election, the elected node tells the catalogue where its log ends, which is
 * where the new history begins (catalogue/history/partition_history.h). It leads only when its view
 * shows that offset, so nothing is read, written or truncated under a change whose offset is
 * unknown. A node that has found a loss itself (positions_ask.h) first has the change recorded.
 * After a loss of power, the node first establishes that its log is the best one (standing.h). */
#ifndef BROKER_PARTITIONS_HISTORY_START_H
#define BROKER_PARTITIONS_HISTORY_START_H

#include "broker/partitions/partition.h"

/* Is this node the elected one, and has the offset still to be recorded? */
bool history_start_is_due(const struct broker *b, const struct partition *p);
/* Was the leader of this epoch accepted with whatever it lacks? */
bool history_starts_in_this_epoch(const struct partition *p);
/* Call when the view of the partition has changed. */
void history_start_look(struct broker *b, const struct partition *p);
/* Sends what is due. One request is in flight at a time. */
void history_start_step(struct broker *b);
int64_t history_start_deadline_ms(const struct broker *b);

#endif
