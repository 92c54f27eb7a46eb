/* Creation, destruction and timers of the part that holds topics and partitions. */
#ifndef BROKER_PARTITIONS_PARTITIONS_H
#define BROKER_PARTITIONS_PARTITIONS_H

#include "broker/state.h"

void partitions_init(struct broker *b, const struct broker_seeds *seeds,
                     const struct coordinator_hooks *hooks, const struct queue_hooks *queue_hooks);
void partitions_free(struct broker *b); /* after the coordinators */
int64_t partitions_deadline_ms(const struct broker *b);

#endif
