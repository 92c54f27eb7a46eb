/* Every bound of the group room. */
#ifndef GROUP_LIMITS_H
#define GROUP_LIMITS_H

enum {
    GROUP_BATCH_MAX_BYTES =
        1536 << 10,        /* of one batch of records; a group's own record may fill it */
    GROUP_BATCHES_MAX = 2, /* under way at one time */
    GROUP_PENDING_MAX_BYTES = 8 << 20, /* records that wait; beyond it COORDINATOR_NOT_AVAILABLE */
    GROUP_PENDING_COMMITS_MAX_BYTES = 6 << 20, /* commits leave the rest to groups' own records */
    GROUP_PENDING_ASSURED_BYTES = 256 << 10,   /* may wait even if the node's memory is full */
    /* Running clients may use a sixteenth of the shard's limit, up to this size, beyond the state
     * that was loaded or admitted, however much that is. */
    GROUP_ASSURED_MAX_BYTES = 1 << 20,
    GROUP_HOLDER_MAX_BYTES = 1024, /* a longer name is not stored */
    GROUP_ID_MAX_BYTES = 1024,
    GROUP_MEMBER_ID_MAX_BYTES = 512,
    GROUP_METADATA_MAX_BYTES = 4096,  /* of one committed offset (offset.metadata.max.bytes) */
    GROUP_PROTOCOLS_MAX = 64,         /* that one member offers */
    GROUP_RECORD_MAX_BYTES = 1 << 20, /* larger records are stored in pieces (pieces.h) */
    /* A group's metadata may take this fraction of the shard's memory, which holds it twice, */
    GROUP_MEMORY_SHARE = 3,
    GROUP_SPLIT_MAX_BYTES = 256 << 20, /* up to this size */
    GROUP_TOPIC_MAX_BYTES = 249,       /* of a topic's name, as in Kafka */
    GROUP_ITEMS_MAX = 100000,          /* partitions in one commit */
    GROUP_FETCH_MAX_BYTES = 64 << 20,  /* of a response that repeats offsets */
    GROUP_PENDING_MEMBERS_MAX = 10000, /* ids given out (KIP-394) and not used yet, of one group */
    GROUP_REWRITE_STEP_BYTES = 64 << 10, /* of one batch while a rewrite goes on */
    GROUP_STEP_ROWS = 4096,              /* rows looked at in one step of a rewrite, or of expiry */
    GROUP_STEP_MS = 10,                  /* between steps of expiry */
    GROUP_LOAD_MAX_BYTES = 64 << 20,     /* of the records of one batch, decompressed */
    GROUP_EXPIRE_EVERY_MS = 600000,      /* offsets.retention.check.interval.ms */
    GROUP_TIME_SET_MS = 60000, /* the time of the day has moved by so much more or less than
                                * time has passed: it was set */
};

/* Of the deletion of idle groups at a memory limit (evict.c). */
enum {
    GROUP_EVICT_IDLE_MS = 10000, /* twice the interval of clients' automatic commits */
    GROUP_EVICT_HOLDER_PART =
        8,                      /* a holder with less of the limit, if not the largest, keeps all */
    GROUP_EVICT_STEP_PART = 32, /* of the holder's memory is freed at a time */
    GROUP_EVICT_GROUPS_PER_MS = 200, /* limits searches to a few percent of a thread */
    GROUP_EVICT_LOGGED = 100,        /* groups of one step that the log names */
    GROUP_NAMED_BYTES = 256,         /* of a holder or team in the alarm */
};

/* Of the new protocol (KIP-848). A member's record holds what it wants, for a classic one twice,
 * and what it holds: together at most GROUP_RECORD_MAX_BYTES. The first two limits therefore
 * apply only until the cluster allows pieces. */
enum {
    GROUP_SUBSCRIPTION_MAX_BYTES = 256 << 10, /* names and pattern of one member */
    GROUP_HELD_MAX_BYTES = 496 << 10, /* some 60,000 partitions; the rest is not given out */
    GROUP_PATTERN_MAX_BYTES = 8192,
    GROUP_PATTERN_STEP_WORK = 4096, /* ordinary matches of names in one heartbeat */
    GROUP_PATTERN_EVERY_MS = 1000,  /* between two scans of all topics for one pattern, at least */
    GROUP_QUICK_MS = 200,           /* between the heartbeats of who is likely to hear something */
    GROUP_QUICK_EACH_MS = 5,        /* after a change: between two heartbeats of one group */
    GROUP_HEIR_ONE_IN = 16,         /* members that always come so often */
    GROUP_HEIRS_MAX = 64,
};

/* Of share groups (KIP-932), whose members are all in the group's record. */
enum {
    GROUP_SHARE_MEMBERS_MAX = 1000,
    GROUP_SHARE_WINDOW_MIN = 32, /* partitions of one topic that each subscriber reads */
};

#endif
