/* Limits of files and disk threads. Those that an operator can set are in main/conf_table.h. */
#ifndef DISK_LIMITS_H
#define DISK_LIMITS_H

enum {
    /* Descriptors: main sets the process's limit to max-connections and 4096 if it may */
    DESCRIPTORS_OWN = 64,        /* loops, Raft, ledger, logs, and what is open for a moment */
    DESCRIPTORS_FILES_PART = 6,  /* of the limit, for cached files, up to what the caches take */
    DESCRIPTORS_ADMIN = 1200,    /* for the doors that are not Kafka's, or what */
    DESCRIPTORS_LINK = 464,      /* address_share_of gives them */
    NET_REPLICAS_MAX = 256,      /* accepted connections of nodes */
    DESCRIPTORS_WAIT_MS = 10000, /* a writer waits for a free one, before it gives up */

    /* Files */
    FDCACHE_READ_MAX = 512,              /* descriptors kept for sendfile */
    FDCACHE_WRITE_MAX = 256,             /* by each writer thread */
    FDCACHE_DIRECT_MAX = 64,             /* for direct writes to the journal's files */
    FDCACHE_OVERLAP_MAX = 48,            /* by each thread for overlapping syncs of the journal */
    FDCACHE_DISK_MAX = 64,               /* by the synchronous disk */
    SYNC_THREADS = 16,                   /* that sync what a replay has written */
    WRITER_IOV = 512,                    /* parts of one pwritev */
    WRITER_SMALL_SYNC_BYTES = 16 * 1024, /* up to this a sync takes what any takes on this disk */
    REMOVER_PIECE_PAGES = 2048,          /* given back at once; larger files are the remover's */
    REMOVER_PATIENCE_MS = 3000,          /* until others have closed a file */
    REMOVER_LOOK_MS = 20,
    COMPACTION_FILES = 4, /* that compaction keeps open */
    COMPACTION_ALONE_PIECE_BYTES =
        1 << 20, /* that it reads or writes at once while nobody produces */
    COMPACTION_CACHED_BYTES =
        8 << 20,               /* of a file that it makes stay in memory: all of a small one */
    COMPACTION_REST_TIMES = 3, /* as long as a piece of it took, while producers sync */
    DIRECT_ALIGN_BYTES = 4096,
    DIRECT_STAGE_BYTES = 8 << 20, /* journal groups up to this go past the page cache */
    BYPASS_STAGE_BYTES = 2 << 20, /* of a run that does, in one write: a huge page */

    /* Reading old records (reader.h); the pace is read_throttle.h's */
    NET_WARM_BYTES = 1 << 20,     /* of a file range that are looked at, or read in, at once */
    READER_STREAMS = 64,          /* places from which somebody reads on */
    READER_NEAR_BYTES = 4 << 20,  /* who has read more in a row reads history */
    READER_AHEAD_BYTES = 1 << 20, /* most that is read before it is asked for, beside the journal */
    READER_DROPS = 3,             /* of what the kernel has read ahead, when producers come back */
    READER_DROP_MS = 20,
    READER_GONE_MS = 5000,            /* who has not read for so long does not read on */
    READER_DROP_BYTES = 24 << 20,     /* more than twice what kernels read ahead */
    READER_TAIL_BYTES = 64 << 20,     /* this near the end of a file nothing is dropped */
    READER_BEHIND_BYTES = 64 << 20,   /* of history that has been asked for stay in memory */
    READER_FORGET_BYTES = 2 << 20,    /* of it leave memory at once */
    READER_RESERVED_BYTES = 12 << 20, /* more than a segment reserves behind its records */
    READER_BEYOND_BYTES = 64 * 1024,  /* behind a range: where the next one begins is looked at */
    READER_STEP_BYTES = 128 * 1024,   /* in one request: kernels cut larger ones */
    READER_TOUCH_BYTES = 64 * 1024,   /* one byte looked at in each */
};

#endif
