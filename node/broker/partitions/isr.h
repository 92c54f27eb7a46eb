/* ISR changes through the catalogue (KIP-497): isr.c. */
#ifndef BROKER_PARTITIONS_ISR_H
#define BROKER_PARTITIONS_ISR_H

#include "broker/partitions/partition.h"

/* An ISR change that is waiting to be sent, or for the catalogue's result. */
struct isr_wish {
    struct topic_id topic;
    int32_t index;
    struct replica_proposal proposal;
};

void isr_look(struct broker *b, struct partition *p); /* proposes a change if one is needed */
void isr_flush(struct broker *b);                     /* before the end of each step */
void isr_sweep(struct broker *b);                     /* looks for followers that lag */

#endif
