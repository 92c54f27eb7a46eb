/* Decides on a partition's next row, and stores its manifest. */
#ifndef BROKER_PARTITIONS_TIER_PROPOSE_H
#define BROKER_PARTITIONS_TIER_PROPOSE_H

#include "broker/partitions/tier/state.h"

/* Begins a proposal if there is none and one is due. */
void tier_propose(struct broker *b, struct tier_leader *l);
/* Forgets it. One that was sent may still be committed. */
void tier_proposal_end(struct broker *b, struct tier_leader *l);
/* Wakes the next partition that has waited to write its manifest. False: none can go on. */
bool tier_writers_wake(struct broker *b);
void tier_writers_leave(struct broker *b, struct tier_leader *l);

#endif
