/* Every bound of this room in one place. What an operator may set is in the configuration table
 * (main/config.c); these are the values that nobody should need to touch, and the defaults. */
#ifndef RUNTIME_LIMITS_H
#define RUNTIME_LIMITS_H

enum {
    /* Connections */
    NET_CONNECTIONS_MAX = 1 << 20,      /* bits of a connection id that name its slot */
    NET_ACCEPT_PAUSE_MS = 100,          /* after EMFILE, ENFILE, ENOMEM */
    NET_LOOP_BUFFER_BYTES = 256 * 1024, /* shared by all connections of a loop */
    NET_CHUNK_LEAST_BYTES = 16 * 1024,  /* of one read: grows with what is taken, to the whole */
    NET_FRAME_FIRST_BYTES = 4096,       /* a frame's buffer grows by what came, from here */
    NET_FRAME_DIRECT_BYTES = 64 * 1024, /* rests larger than this are read without surplus */
    NET_READS_PER_TURN = 4,             /* of one connection, before others get their turn */
    NET_OUT_IOV = 64,                   /* memory parts of one sendmsg */
    NET_OUT_PER_TURN_BYTES = 4 << 20,   /* of one connection, before others get their turn */
    NET_OUT_QUEUE_BYTES = 1 << 20,      /* answers queued in memory: reading stops above */
    NET_OUT_SMALL_BYTES = 64 * 1024,    /* of an answer whose records are sent from files */
    NET_FRAMES_PER_TURN = 64,   /* of one connection: its answers are counted after each turn */
    NET_WARM_BYTES = 1 << 20,   /* of a file range that are looked at, or read in, at once */
    NET_FOLLOW_BYTES = 2 << 20, /* the reader thread hears that often where a cold file is sent */
    NET_WARM_STRIDE_BYTES = 256 * 1024,     /* one byte looked at in each */
    NET_SEND_BUFFER_BYTES = 1 << 20,        /* SO_SNDBUF; the kernel caps it at wmem_max */
    NET_LEAST_RATE_BYTES_PER_S = 16 * 1024, /* of a frame that is being sent, after its grace */
    NET_PRESSED_MS = 2000, /* a request may stand still while others wait for memory */
    NET_BACKLOG = 4096,
    NET_LISTENERS_MAX = 8,     /* beside the first one */
    NET_REFUSED_LOG_MS = 1000, /* one line about refused frames in that time */

    /* Between nodes */
    NET_REPLICAS_MAX = 256,                /* accepted connections of nodes */
    REPLICA_REQUEST_BYTES = 16 << 20,      /* a Fetch of a hundred thousand partitions */
    REPLICA_MEMORY_BYTES = 64 << 20,       /* of requests from nodes; answers come on top */
    REPLICA_ANSWER_EXTRA_BYTES = 16 << 20, /* what an answer has besides its records */
    NET_PROOFS_MAX = 64,                   /* of them in the handshake: the oldest goes */
    NET_PROOF_MS = 2000,                   /* for the handshake, each side */
    NET_PROOF_LOG_MS = 1000,               /* one line about failed ones in that time */
    NET_TLS_READ_BYTES = 256 * 1024,       /* of one connection at a time */
    NET_TLS_PER_TURN_BYTES = 1 << 20, /* sent of one connection, before others get their turn */
    REPLICA_SILENCE_MS = 2500,        /* sent bytes without any sign of the other kernel */
    PEERS_MAX = 1024,                 /* nodes that were ever dialled */
    PEER_HOST_BYTES = 256,
    PEER_WAITING_PARTS = 64, /* until the connection stands */
    PEER_LOG_MS = 5000,      /* of losing one node again and again, one line in that time */
    PEER_CONNECT_MS = 1000,  /* for each address of its name, and for the first answer to that */
    PEER_SEARCH_MS = 1000,   /* between look-ups of a name, while it is dialled */
    PEER_DIAL_CHECK_MS = 50,

    /* Threads */
    TICK_LEAST_MS = 1,
    TICK_MOST_MS = 1000,
    TURN_ROUNDS_MAX = 8,        /* of the data thread's turn before it looks at the world again */
    INBOX_MESSAGES_KEPT = 4096, /* memory kept between turns */
    POOL_THREADS_MAX = 64,
    POOL_QUEUE_JOBS = 4096, /* above: reading stops until the pool has caught up */
    THREAD_NICE = 5,        /* of threads that yield to others */
    THREAD_STACK_BYTES = 512 * 1024,

    /* Descriptors: main sets the process's limit to max-connections and 4096 if it may */
    DESCRIPTORS_OWN = 64,        /* loops, Raft, ledger, logs, and what is open for a moment */
    DESCRIPTORS_FILES_PART = 6,  /* of the limit, for cached files, up to what the caches take */
    DESCRIPTORS_ADMIN = 1000,    /* for the doors that are not Kafka's, or what */
    DESCRIPTORS_LINK = 464,      /* address_share_of gives them */
    DESCRIPTORS_WAIT_MS = 10000, /* a writer waits for a free one, before it gives up */

    /* Files */
    FDCACHE_READ_MAX = 512,              /* descriptors kept for sendfile */
    FDCACHE_WRITE_MAX = 256,             /* by each writer thread */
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

    LOG_LIMITS = 64,            /* limits whose events are counted separately */
    LOG_LIMIT_LINES = 5,        /* written of each, */
    LOG_LIMIT_EVERY_MS = 60000, /* within this time */
    LOG_LINES_PER_S = 2000,     /* further lines of the second are counted, not written */
    LOG_LINE_BYTES = 8192,
};

#endif
