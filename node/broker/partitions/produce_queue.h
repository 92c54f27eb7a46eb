/* A queue of one partition's batches. Private to the Produce files. */
#ifndef BROKER_PARTITIONS_PRODUCE_QUEUE_H
#define BROKER_PARTITIONS_PRODUCE_QUEUE_H

#include "broker/partitions/produce.h"

static inline void queue_push(struct produce_queue *q, struct produce_part *part)
{
    part->next = NULL;
    if (q->last)
        q->last->next = part;
    else
        q->first = part;
    q->last = part;
}

static inline void queue_push_front(struct produce_queue *q, struct produce_part *part)
{
    part->next = q->first;
    q->first = part;
    if (!q->last)
        q->last = part;
}

/* Inserts in order of needed_offset. A duplicate needs a lower offset than the batches appended
 * after its original. */
static inline void queue_insert(struct produce_queue *q, struct produce_part *part)
{
    if (!q->last || q->last->needed_offset <= part->needed_offset) {
        queue_push(q, part);
        return;
    }
    struct produce_part **at = &q->first;
    while ((*at)->needed_offset <= part->needed_offset)
        at = &(*at)->next;
    part->next = *at;
    *at = part;
}

static inline struct produce_part *queue_pop(struct produce_queue *q)
{
    struct produce_part *part = q->first;
    q->first = part->next;
    if (!q->first)
        q->last = NULL;
    part->next = NULL;
    return part;
}

#endif
