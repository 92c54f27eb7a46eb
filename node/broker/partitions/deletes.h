/* DeleteRecords requests that wait for a partition's log start to advance (deletes.c). */
#ifndef BROKER_PARTITIONS_DELETES_H
#define BROKER_PARTITIONS_DELETES_H

#include "broker/partitions/partition.h"

struct delete_part {
    void (*done)(struct broker *b, struct delete_part *part);
    void *owner;
    struct partition *partition; /* NULL: settled */
    struct delete_part *next;    /* in the partition's list */
    int16_t error;
    int64_t wanted, low;
};

/* Requests that the log start at `offset` (-1: the high watermark). Settles the part when it
 * does. */
void deletes_begin(struct broker *b, struct delete_part *part, struct partition *p, int64_t offset);
/* Sets the part's result and calls `done`. */
void deletes_settle(struct broker *b, struct delete_part *part, int16_t error, int64_t low);
void deletes_expire(struct broker *b, struct delete_part *part); /* times out a waiting part */
void deletes_moved(struct broker *b, struct partition *p); /* the reported log start has moved */
void deletes_fail_all(struct broker *b, struct partition *p, int16_t error);

#endif
