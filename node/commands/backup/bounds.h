/* Finds the start and end offsets of many partitions, with one request to each leader. An
 * unreachable partition is marked and does not delay the others. */
#ifndef BACKUP_BOUNDS_H
#define BACKUP_BOUNDS_H

#include "commands/client/kafka.h"

enum {
    BOUNDS_FAILOVER_MS = 20000,  /* wait for an unresponsive leader's replacement */
    BOUNDS_LEADERLESS_MS = 3000, /* wait for a leaderless partition's election */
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
    const char *unreachable; /* borrowed reason, or NULL; once set, never retried */
    bool gone;               /* its topic was deleted; `unreachable` is set too */
};

/* What a run has learned about the nodes, so that it waits for each failure only once. */
struct reach {
    struct kafka *k;
    int32_t down[KAFKA_NODES_MAX];
    size_t down_n;
    bool waited_for_leaders;
};

/* Sets offset[kind] or `unreachable` in each element. Partitions of one topic should be
 * adjacent. Fails only if the cluster rejects the caller. */
int bounds_ask(struct reach *r, struct bound *b, size_t n, enum bound_kind kind, struct err *err);
/* Whether this run has given up on the node that leads this partition. */
bool reach_is_lost(struct reach *r, struct slice topic, int32_t partition);
/* Call when requests for a partition keep failing. Marks its leader as down if that is the
 * cause. */
void reach_suspect(struct reach *r, struct slice topic, int32_t partition);

#endif
