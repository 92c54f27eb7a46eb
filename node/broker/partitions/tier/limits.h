/* Limits and intervals of tiered storage. Those that a node or a test sets are in tier/config.h. */
#ifndef BROKER_PARTITIONS_TIER_LIMITS_H
#define BROKER_PARTITIONS_TIER_LIMITS_H

enum {
    TIER_TICK_MS = 1000,
    TIER_RETRY_FIRST_MS = 100, /* between two attempts of an operation */
    TIER_RETRY_MOST_MS = 3000,
    TIER_OPTIONAL_FAILURES = 10, /* until an operation that others wait behind is given up */
    TIER_POLL_MS = 100,          /* until readers that wait look again */
    TIER_READ_ERROR_MS = 10000,  /* until a reader of a block that does not arrive gets an error */
    TIER_ALARM_MS = 15000,       /* until an operation that keeps failing raises an alarm */
    TIER_MARKER_MS = 30000,      /* between two looks at the marker */

    TIER_BEACON_MS = 5000,          /* between two looks of a node at its own beacon */
    TIER_BEACON_RETURN_PERIODS = 3, /* of those, until a deleted beacon has to be back */
    TIER_TWIN_SEARCH_PERIODS = 120, /* and between two looks at all beacons */

    TIER_UPLOADS_MAX = 4,       /* objects in memory */
    TIER_UPLOAD_RANGES = 64,    /* segments in one object */
    TIER_STAGED_MAX = 256,      /* objects of a partition that wait for their commit */
    TIER_MANIFESTS_MAX = 16,    /* that are being written */
    TIER_COMMIT_PAUSE_MS = 250, /* after a request to the catalogue */
    /* A deletion waits this long for a manifest, and twice as long each time that was in vain. */
    TIER_PATIENCE_FIRST_MS = 2000,
    TIER_PATIENCE_MOST_MS = 16000,

    TIER_DOWNLOADS_MAX = 64,
    TIER_AHEAD_MAX = 48,       /* pieces that are downloaded ahead of one reader */
    TIER_AHEAD_LEAST = 2,      /* of those, for each of its partitions */
    TIER_AHEAD_PER_FOOTER = 8, /* of those, for each footer that is downloaded beyond them */
    TIER_FETCH_WAITS_MAX = 4,  /* partitions of a Fetch whose downloads go before read-ahead */
    TIER_SMALL_OBJECT_BYTES = 64 << 10, /* up to this, its piece is downloaded with its footer */
    TIER_SMALL_IDS_BYTES = 4 << 10,     /* likewise its index of IDs, for a search */
    TIER_JOINED_BYTES = 1 << 20,        /* of pieces that are copied into one range */
    TIER_JOINED_MAX = 256,              /* pieces in such a range */
    TIER_INDEX_LEAST_BYTES = 4 << 20,   /* of the cache, for blocks other than pieces */
    TIER_UNREAD_KEPT_MS = 5000,         /* a downloaded piece waits this long for its reader */
    TIER_BEGUN_KEPT_MS = 500,           /* and this long for one that has taken a part of it */
    TIER_IDLE_MS = 60000,               /* until an unused block leaves the cache */
    TIER_DONE_MS = 10000,     /* likewise one that was read to its end, or has not arrived */
    TIER_DAMAGE_FAILURES = 4, /* downloads of a block, after which it counts as damaged */

    TIER_DAMAGES_MAX = 1000, /* ranges that are known of one partition */
    TIER_RECHECK_MS = 5000,  /* between two looks at them */
    TIER_VERIFY_DOWNLOADS = 8,

    TIER_REINDEXES_MAX = 16,             /* partitions whose manifests are being rebuilt */
    TIER_REINDEX_READS = 4,              /* footers that each of them downloads at a time */
    TIER_REINDEX_UPLOADS_MAX = 4,        /* objects in memory for all of them */
    TIER_REINDEX_NAMES_MAX = 1 << 22,    /* files of one partition */
    TIER_REINDEX_PAUSE_MOST_MS = 300000, /* between two searches for lost records */

    TIER_READ_BACKS_MAX = 32, /* partitions that read their objects back at a time */
    /* Local copies go early below the watermark plus as much again, within these limits. */
    TIER_RESERVE_LEAST_BYTES = 16 << 20,
    TIER_RESERVE_MOST_BYTES = 1 << 30,
    TIER_DROP_MS = 2500,       /* until the space of dropped copies is free */
    TIER_DROP_STUCK_MS = 5000, /* until other copies go in place of those that stay */

    TIER_REWRITES_MAX = 2,      /* objects in memory for erasures */
    TIER_REWRITE_AHEAD = 8,     /* pieces of one of them that are downloaded at a time */
    TIER_REPLACEMENTS_DUE = 16, /* of a partition, which are then committed */
    TIER_LATE_PUT_MS = 5000,    /* after its connection has ended, a PUT may still take effect */

    TIER_DELETES_MAX = 8,        /* in flight */
    TIER_CONFIRMED_MS = 500,     /* from the confirmation of a replacement to the next request */
    TIER_SETTLE_MS = 7000,       /* TIER_LATE_PUT_MS, and time for a replaced leader to stop */
    TIER_GARBAGE_MAX = 4096,     /* names that wait for their deletion */
    TIER_DELETE_TURN_MS = 20000, /* until one that keeps failing lets the others go first */
    TIER_ORPHANS_MAX = 1024,     /* that a sweep keeps until it has seen all needed files */
    TIER_SWEEP_STEP = 200,       /* names that are examined in one step */

    TIER_UNACCOUNTED_MAX = 100,  /* directories with unaccounted objects that a node names */
    TIER_UNACCOUNTED_ROUNDS = 3, /* listings in a row until it does, so deletions can end first */
};

#endif
