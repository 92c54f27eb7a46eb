/* Every bound of the log room in one place. */
#ifndef LOG_LIMITS_H
#define LOG_LIMITS_H

enum {
    LOG_ALIGN = 4096,   /* groups start and end here: a write never touches a synced page */
    LOG_SLOTS_MAX = 64, /* journal files of one ring */
    LOG_SLOTS_MIN = 3,  /* the last is kept for a group that takes a snapshot */
    LOG_FIRST_FILE_BYTES = 4 << 20, /* first lap: enough to start, cheap to make */
    LOG_GROUP_RECORDS_MAX = 960,    /* parts of one write stay below IOV_MAX */
    LOG_COPY_MAX_BYTES = 2048,      /* smaller batches are copied into the group's own buffer */
    LOG_RUN_BATCHES_MAX = LOG_GROUP_RECORDS_MAX / 2, /* of one run: its write's parts */
    LOG_RUNS_MAX = 16,        /* under way: where syncs are dear the journal takes more */
    LOG_SYNC_CHEAP_US = 500,  /* where a sync takes longer, a run must be as many times larger, */
    LOG_SYNC_DEAR_US = 16000, /* up to here */
    LOG_SMALL_PART = 3,  /* a batch of less than this part of stored_from_bytes is a small one, */
    LOG_SMALL_TIMES = 8, /* and a run of such must be this many times larger */
    LOG_NAMES_PART = 32, /* of the ring: large batches to new files went through it: checkpoint */
    LOG_READER_MS = 60 * 1000, /* who has read a partition may be back: longer than a rebalance */
    LOG_TAIL_READERS = 6,      /* of one plog; for more, sendfile costs less than a copy for each */
    LOG_TAIL_MS = 2000,        /* a batch waits this long in a tail for a reader that has stopped */
    LOG_TAIL_MAX_BYTES = 32 << 20, /* of all tails */
    LOG_FLOOD_MS = 125, /* a burst of what bypass_from_bytes allows in this time is cached */
    LOG_UNWRITTEN_MAX_BYTES = 128 << 10, /* of a write that followers get a copy of */
    LOG_PENDING_GROUPS = 4,              /* bytes that may wait: this many times group_max_bytes */
    LOG_OVERLAP_FROM_US = 1000,          /* syncs of the journal overlap if one takes this long */
    LOG_DEFERRED_SYNC_MS = 100,          /* a sync that nothing waits for begins after this time */
    LOG_DEFERRED_STALL_MS = 1000,    /* while a sync takes longer, no further group is written */
    LOG_CALM_SYNCS_MAX = 4,          /* concurrent syncs of a checkpoint that is on schedule */
    LOG_PACE_FROM_FILES = 64,        /* a checkpoint with fewer left does not slow the journal */
    LOG_PACE_GROUP_BYTES = 64 << 10, /* a slowed journal still writes groups of this size */
    LOG_PACE_WARN_MS = 60 * 1000,
    LOG_PLOGS_MAX = 100000,
    LOG_SEGMENTS_MAX = 65536, /* of one plog */
    LOG_EPOCHS_MAX = 65536,   /* of one plog */
    LOG_NOTE_MAX_BYTES = 1 << 20,
    LOG_INDEX_MAX = 16384,         /* entries of one segment; beyond it every second one goes */
    LOG_INDEX_SAVE_ENTRIES = 1024, /* an active segment's index is saved when it grew by this */
    LOG_INDEXES_LOADED_MAX = 8,    /* of rolled segments, in memory at one time */
    LOG_INTERVALS_MAX = 16,        /* verified ranges remembered per segment */
    LOG_RECHECK_PARTS = 4,         /* ranges checked within this part of recheck_ms are joined */
    LOG_DAMAGE_MAX = 65536, /* ranges that one survey tells apart; the last takes in the rest */
    LOG_SURVEY_LINKS = 3,   /* headers that must follow a batch that a search has found */
    LOG_CURSORS = 4,        /* ends of recent reads remembered per plog */
    LOG_GAPS = 4,           /* gaps that consumers met, remembered per plog */
    LOG_AHEAD_LEAST_BYTES = 64 << 10, /* a smaller read is no sign of catching up */
    LOG_AHEAD_MOST_BYTES = 4 << 20,   /* verified ahead at once */
    LOG_COLD_MS = 5000, /* after a miss in the page cache, the reader thread paces a log's reads */
    LOG_SCAN_BYTES = 64 << 10,         /* read at once when scanning headers */
    LOG_ALLOCATE_FROM_BYTES = 1 << 20, /* segments reserve space ahead from this size on */
    LOG_ALLOCATE_CHUNK_BYTES = 8 << 20,
    LOG_DECOMPRESS_MAX_BYTES = 128 << 20, /* of one batch, when looking for a time in it */
    LOG_IDLE_CHECKPOINT_MS = 5000, /* quiet this long: checkpoint, so that a restart is quick */
    LOG_RETRY_MS = 1000,           /* failed segment writes are tried again */
    LOG_TICK_MS = 1000,
    LOG_RETENTION_LEAST_MS = 5 * 60 * 1000, /* a segment stays, whatever timestamps it holds */
    /* Whole segments go. So that records go in time, one is closed when it spans this part of the
     * topic's retention; but a few seconds within a minute, and one largest batch, are allowed. */
    LOG_RETENTION_PARTS = 12,
    LOG_RETENTION_SPAN_MS = 50 * 1000,
    LOG_ARRIVALS_MAX = 512, /* marks of one plog; thinning leaves fewer for a hundred years */
    LOG_ARRIVAL_PRECISION_PARTS = 100, /* arrival times are exact to this part of the retention, */
    LOG_ARRIVAL_PRECISION_MIN_MS = 1000, /* within these limits */
    LOG_ARRIVAL_PRECISION_MAX_MS = 30 * 1000,
    LOG_ARRIVAL_AHEAD_MS = 5 * 60 * 1000, /* a mark further ahead comes from a wrong clock */
    LOG_AGE_STEP_MS = 30 * 1000,          /* how often a replica notes its end offset (plog.aged) */
    LOG_AGES_N = LOG_RETENTION_LEAST_MS / LOG_AGE_STEP_MS + 1,
    LOG_LOOKS_PER_TICK = 64, /* look-ups within segments, for retention and for holes each */
    LOG_OVERDUE_STEPS = 100, /* a segment is cut again when this part of retention_bytes has come */
    LOG_OVERDUE_AGAIN_MS = 5000,
    LOG_BATCH_STANDARD_BYTES = 1 << 20, /* the largest batch of a topic that does not say */
    LOG_SPARE_MS =
        60 * 60 * 1000, /* what an earlier release would have kept stays after an upgrade */
    LOG_TIMES_SLICE_BYTES = 256 << 10, /* records looked at in one go, beside other work */
    LOG_TIMES_AGAIN_MS = 5,            /* between two of them: the rest is for others */
    LOG_SPARED_SAY_MS = 10 * 1000,     /* settings come one by one after a start */
    LOG_TIMES_SETTLE_BYTES = 16 << 20, /* segments up to this size are looked at when asked for */
    LOG_WATERMARK_MS = 1000, /* unsaved high watermarks wait this long for a group of their own */
    LOG_PREPARE_CHUNK_BYTES = 1 << 20,   /* zeros written at once into a new journal file */
    LOG_REPLAY_BUFFER_BYTES = 256 << 10, /* replayed bytes gathered per plog */
    LOG_REPLAY_TOTAL_BYTES = 8 << 20,
    LOG_REPLAY_SYNCS = 4096,           /* files and folders synced together after a replay */
    LOG_CLEAN_WRITE_BYTES = 256 << 10, /* compaction writes so much at a time */
    LOG_CLEAN_FILE_BYTES = 1 << 30,    /* and joins segments up to this size at most */
    /* A segment that needs no change is copied to join the next one only if it is this small, or no
     * more than this many times as large: so the number of files grows with the logarithm. */
    LOG_CLEAN_JOIN_BYTES = 1 << 20,
    LOG_CLEAN_JOIN_TIMES = 4,
    LOG_CLEAN_TRIFLE_BYTES = 256, /* so few join the next segment, also a full one */
    LOG_CLEAN_LAG_PARTS = 64,     /* segments within the least lag, however near the greatest is */
    LOG_CLEAN_SEGMENT_LEAST_MS = 500, /* no lag closes a segment sooner */
};

/* Clients add a record's time to it, some in nanoseconds: a hundred years. */
#define LOG_CLEAN_HORIZON_MOST_MS (100 * INT64_C(365) * 86400000)
/* Generations from here on name files that compaction has made. */
#define LOG_GENERATION_CLEANED 0x80000000u

#define LOG_SEGMENT_MAX_BYTES 2147483647u /* positions are 32 bits wide */

#endif
