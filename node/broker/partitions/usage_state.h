/* What usage.c keeps of each replica, and of the node. */
#ifndef BROKER_PARTITIONS_USAGE_STATE_H
#define BROKER_PARTITIONS_USAGE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct broker;
struct partition;

struct partition_usage {
    TAILQ_ENTRY(partition) link;
    int64_t bytes;                     /* as counted in usage_state.held_bytes */
    int64_t written_bytes, read_bytes; /* not reported yet */
    bool is_listed;
    bool leads; /* when its role was last noted */
};

struct usage_state {
    TAILQ_HEAD(, partition) changed; /* oldest first; not initialized while changed_n is 0 */
    size_t changed_n;
    size_t requested_n; /* the first ones, which belong to a request for all replicas */
    uint64_t cursor;    /* of the last report; 0: none */
    int64_t held_bytes, other_bytes;
    int64_t freeing_until_ms; /* the space of a removed replica may still count as used */
};

/* The replica's size may have changed, and it has transferred these bytes. */
void usage_note(struct broker *b, struct partition *p, uint64_t written_bytes, uint64_t read_bytes);
void usage_note_role(struct broker *b, struct partition *p);
void usage_forget(struct broker *b, struct partition *p);

#endif
