/* EVENT_RESET, which gives the next test an empty node. It aborts the transactions that do not end
 * soon. It then deletes the records of all topics, what the partitions remember of them, and the
 * groups without members. Topics, offsets, producer IDs and members remain, so connected clients
 * continue. Only a node of writ dev does this. */
#ifndef BROKER_RESET_H
#define BROKER_RESET_H

#include "broker/state.h"

/* Ends with EFFECT_GROUP_DONE for this ID. Its error is POLICY_VIOLATION if the node is not writ
 * dev, COORDINATOR_NOT_AVAILABLE during another reset, or REQUEST_TIMED_OUT. */
void reset_begin(struct broker *b, uint64_t id);

#endif
