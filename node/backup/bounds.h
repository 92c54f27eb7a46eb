/* Where the logs of many partitions begin and end, with one request to each leader. A partition
 * that cannot be reached is marked and holds up no other. */
#ifndef BACKUP_BOUNDS_H
#define BACKUP_BOUNDS_H

#include "kafkaclient/kafka.h"

enum {
    BOUNDS_FAILOVER_MS = 20000,  /* for a leader that does not respond to be replaced */
    BOUNDS_LEADERLESS_MS = 3000, /* for a partition without a leader to get one */
};

enum bound_kind {
    BOUND_START,
    BOUND_END,    /* the high watermark */
    BOUND_STABLE, /* the first offset of the oldest open transaction, or the end */
    BOUND_KINDS
};

extern const char bounds_no_leader[]; /* a value of `unreachable` */

struct bound {
    struct slice topic;
    int32_t partition;
    int64_t offset[BOUND_KINDS];
    const char *unreachable; /* why, a constant; NULL: it can be reached. Never asked again */
    bool gone;               /* its topic was deleted; `unreachable` is set too */
};

/* What a run has learned about the nodes, so that it waits for each failure only once. */
struct reach {
    struct kafka *k;
    int32_t down[KAFKA_NODES_MAX];
    size_t down_n;
    bool waited_for_leaders;
};

/* Sets offset[kind] or `unreachable` of each. Partitions of one topic should be adjacent. Fails
 * only if the cluster rejects the caller. */
int bounds_ask(struct reach *r, struct bound *b, size_t n, enum bound_kind kind, struct err *err);
/* Whether the leader of this partition is a node that the run has given up. */
bool reach_is_lost(struct reach *r, struct slice topic, int32_t partition);
/* After requests for a partition have failed for long: gives its leader up, if that is the cause.
 */
void reach_suspect(struct reach *r, struct slice topic, int32_t partition);

#endif
