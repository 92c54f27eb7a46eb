/* What a node tells the controller about its disk, and about the replicas that have changed since
 * its previous report. */
#ifndef CATALOGUE_USAGE_REPORT_H
#define CATALOGUE_USAGE_REPORT_H

#include "catalogue/view.h"

enum {
    USAGE_REPLICAS_MAX = 4096, /* in one report */
    /* A request names the cursor of the previous report. Any other value asks for all replicas. */
    USAGE_CURSOR_FIRST = 0, /* and discards the traffic that has not been reported */
    USAGE_CURSOR_REFRESH = 1,
};

/* A replica that the node leads, or that is being copied to it. */
struct usage_replica {
    struct topic_id topic;
    int32_t partition;
    bool leads;
    int64_t bytes;
    int64_t written_bytes, read_bytes; /* on the leader, since it was last reported */
};

struct usage_report {
    uint64_t cursor;
    bool is_partial;     /* all replicas were requested, and some have yet to follow */
    int64_t disk_bytes;  /* 0: unknown */
    int64_t held_bytes;  /* of all its replicas */
    int64_t other_bytes; /* the rest of the used space; negative if the volume compresses */
    struct usage_replica *replica; /* has room for USAGE_REPLICAS_MAX; the caller owns it */
    size_t replicas_n;
};

#endif
