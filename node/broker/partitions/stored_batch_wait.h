/* Requests of broker/stored_batch.h that wait for the tier. */
#ifndef BROKER_PARTITIONS_STORED_BATCH_WAIT_H
#define BROKER_PARTITIONS_STORED_BATCH_WAIT_H

struct broker;

void stored_batch_waits_free(struct broker *b); /* after the broker's timers have been removed */

#endif
