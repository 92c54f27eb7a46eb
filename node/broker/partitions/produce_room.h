/* The list of partitions whose next batch waits for room. Private to the Produce files. */
#ifndef BROKER_PARTITIONS_PRODUCE_ROOM_H
#define BROKER_PARTITIONS_PRODUCE_ROOM_H

#include "broker/partitions/partition.h"

/* Batches wait for room in the order of their arrival. An error would make the client send them
 * again, and those behind would overtake them (librdkafka without idempotence has many under way).
 */
static inline void partition_wait_room(struct broker *b, struct partition *p)
{
    if (p->waits_room)
        return;
    p->waits_room = true;
    p->room_next = NULL;
    if (b->partitions.room_last)
        b->partitions.room_last->room_next = p;
    else
        b->partitions.room_first = p;
    b->partitions.room_last = p;
}

/* Empties the list, and returns its first partition. Call partition_end_room_wait for each. */
static inline struct partition *partition_take_room_list(struct broker *b)
{
    struct partition *first = b->partitions.room_first;
    b->partitions.room_first = b->partitions.room_last = NULL;
    return first;
}

/* Returns the next partition of the list that was taken. This one may then wait again. */
static inline struct partition *partition_end_room_wait(struct partition *p)
{
    p->waits_room = false;
    return p->room_next;
}

static inline void partition_forget_room(struct broker *b, struct partition *p)
{
    struct partition *before = NULL;
    for (struct partition **at = &b->partitions.room_first; *at; at = &(*at)->room_next) {
        if (*at == p) {
            *at = p->room_next;
            if (b->partitions.room_last == p)
                b->partitions.room_last = before;
            break;
        }
        before = *at;
    }
    p->waits_room = false;
}

#endif
