/* Small partitions that are loaded together. Each step waits for the disks of all replicas, so its
 * requests are sent for all of them at once. A step is tried once, and load.c completes the rest.
 */
#ifndef BACKUP_LOAD_QUEUE_H
#define BACKUP_LOAD_QUEUE_H

#include "commands/backup/parts.h"

enum {
    LOAD_QUEUE_MAX = 256,
    LOAD_QUEUE_ITEM_BYTES = 1 << 20,
    LOAD_QUEUE_BYTES = 16 << 20,
};

/* The second and third are for a log whose first batch begins before its start. */
enum load_step { LOAD_APPEND, LOAD_READ_BACK, LOAD_DELETE, LOAD_DONE };

struct load_item {
    const struct manifest_topic *topic;
    struct bound at;
    struct bytes records;          /* all batches of the partition */
    int64_t start;                 /* of its log */
    uint64_t records_n, deleted_n; /* in the batches, and of those before the start */
    enum load_step step;           /* the first that has not succeeded */
};

struct load_queue {
    struct load_item *item; /* owned */
    size_t n, cap, size_bytes;
};

/* A request that restores these batches of the partition. *scratch holds its arrival times. */
struct wire_append_request load_request(const struct manifest_partition *p, const struct bound *at,
                                        struct slice batches, struct bytes *scratch);

void load_queue_add(struct load_queue *q, struct load_item item, struct slice records); /* copies */
bool load_queue_is_full(const struct load_queue *q);
void load_queue_send(struct load_queue *q, struct kafka *k);
void load_queue_free(struct load_queue *q); /* it can be used again */

#endif
