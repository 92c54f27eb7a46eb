/* Connects a fetch session with a partition that it does not examine until the partition changes.
 * The session owns the watch, and the partition keeps it in a list. */
#ifndef BROKER_WATCH_H
#define BROKER_WATCH_H

#include "replica/leader.h"

#include <sys/queue.h>

struct broker;

struct partition_watch {
    LIST_ENTRY(partition_watch) link;
    void (*wake)(struct broker *b,
                 struct partition_watch *watch); /* must remove it from the list */
    struct replica_leader *const *lead;          /* the partition's; NULL for a consumer */
};

LIST_HEAD(partition_watches, partition_watch);

#endif
