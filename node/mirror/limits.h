/* The limits and intervals of links. */
#ifndef MIRROR_LIMITS_H
#define MIRROR_LIMITS_H

enum {
    /* Copying, on each node and for each link */
    MIRROR_FETCH_BYTES = 8 << 20,
    MIRROR_FETCH_WAIT_MS = 500,
    MIRROR_FETCH_SHORT_WAIT_MS = 20, /* while a partition is about to join the Fetch */
    MIRROR_FETCH_TIMEOUT_MS = 30000,
    MIRROR_LINGER_BYTES = 64 << 10, /* a smaller response is followed by a pause */
    MIRROR_LINGER_MS = 5,
    MIRROR_PARTITIONS_PER_LINGER_MS = 20, /* it grows with the size of the request */
    MIRROR_APPEND_BYTES = 1 << 20,
    MIRROR_APPEND_TIMEOUT_MS = 5000,
    MIRROR_UNACKNOWLEDGED_BYTES = 16 << 20,
    MIRROR_RECORDS_MAX_BYTES = 256 << 20, /* of one batch, decompressed */
    MIRROR_TICK_MS = 100,
    MIRROR_RETRY_MS = 250,
    MIRROR_METADATA_MS = 5000,
    MIRROR_ROWS_MAX = 500,             /* in one request to the catalogue */
    MIRROR_FIRST_COPY_MS = 10 * 60000, /* it may take this long, whatever delete.retention.ms is */
    MIRROR_TOMBSTONES_SAVE_MS = 60000,
    MIRROR_LAG_SAMPLES = 16,
    MIRROR_TROUBLE_MS = 3000, /* a problem that ends sooner, such as an election, is not reported */

    /* At a standby. The size of a Fetch adapts, so that one takes at most about
       MIRROR_FETCH_SLOW_MS. */
    MIRROR_STANDBY_FETCH_MIN_BYTES = 1 << 20,
    MIRROR_STANDBY_FETCH_MAX_BYTES = 32 << 20,
    MIRROR_STANDBY_UNACKNOWLEDGED_BYTES = 64 << 20,
    MIRROR_FETCH_SLOW_MS = 2000,
    MIRROR_HOLD_MS = 10000, /* a response that has waited this long is discarded */

    /* Supervising. A round is followed by a pause of its own duration, within these bounds. */
    MIRROR_TOPICS_MS = 2000,
    MIRROR_OFFSETS_MS = 1000,
    MIRROR_OTHER_GROUPS_MS = 30000,         /* between reads of the groups without linked topics */
    MIRROR_OTHER_GROUPS_SINGLY_MS = 120000, /* if each needs a request, as before Kafka 3.0 */
    MIRROR_GROUPS_PER_REQUEST = 500,
    MIRROR_WATCH_MS = 2000,
    MIRROR_MOVE_MS = 250,
    MIRROR_PAUSE_MAX_MS = 5000,
    MIRROR_QUIET_MS = 2000, /* without a write at the source, before a promotion */
    MIRROR_CONFIGS_PER_REQUEST = 500,
    MIRROR_FOLLOWS_PER_ROUND = 256,
    MIRROR_RETURNS_MAX = 8, /* partitions that a revert works on at once */

    /* Handing topics over to their producers */
    MIRROR_IDLE_MS = 500, /* between rounds while all promotions wait for the source to be quiet */
    MIRROR_PRODUCERS_MS = 1000,
    MIRROR_PRODUCERS_MAX = 200000, /* at the source, counted once for each partition */
    MIRROR_WAITING_TIMEOUT_MS = 2000,
    MIRROR_WAITING_LONG_MS = 60000, /* a producer that has waited this long is a problem */
    MIRROR_DENIALS_PER_ROUND = 200,
    MIRROR_DENIAL_SETTLE_MS = 1000, /* for writes that were authorized just before a denial */
    MIRROR_DENIAL_SWEEP_MS = 30000, /* between searches for one that was created too late */

    /* A pair of sites */
    SITE_NODES_MAX = 256,
    SITE_POLL_MS = 1000,
    SITE_CALL_TIMEOUT_MS = 5000,
    SITE_AGAIN_MS = 40,
    SITE_CLOSE_BEHIND_MS = 1500, /* below this lag, a switchover pauses writes at once */
    SITE_DRAIN_MS = 1000,        /* then unfinished work is left to the other site */
    SITE_TARGETS_MS = 1000,      /* a barrier that waits longer asks the primary again */
    SITE_PROGRESS_MS = 3000,     /* between a primary's comparisons with its standby */
    SITE_STALL_MS = 15000,       /* without progress; then the primary reports a problem */
    SITE_ENDS_MAX = 10000,       /* in the request that completes a failover */
};

#endif
