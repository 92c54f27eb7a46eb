/* Who waits for what happens to a partition (waiters.c). Nobody else tells them. */
#ifndef BROKER_WAITERS_H
#define BROKER_WAITERS_H

#include "broker/partition.h"

/* Tells all that was noted (partition_note), and what follows from it. */
void waiters_tell(struct broker *b);
/* There is another view: the same, and who waits for views. */
void waiters_tell_view(struct broker *b);
/* This node leads it no more: batches, DeleteRecords and groups that wait get this error. */
void waiters_end(struct broker *b, struct partition *p, int16_t error);
/* The partition is removed: nobody waits for it any more. */
void waiters_dismiss(struct broker *b, struct partition *p, int16_t error);
/* A topic is removed: groups forget what they have committed of it. */
void waiters_topic_gone(struct broker *b, struct slice topic);
/* It was deleted, but kept, and is back. */
void waiters_topic_back(struct broker *b, struct slice topic);

#endif
