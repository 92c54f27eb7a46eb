/* Every bound of the txn room in one place. */
#ifndef TXN_LIMITS_H
#define TXN_LIMITS_H

enum {
    TXN_BATCHES = 5, /* remembered per producer (KIP-98: max.in.flight of an idempotent one) */
    TXN_PRODUCERS_MAX = 16384, /* of one partition, without the reserves */
    /* So many are remembered though they are silent; of more, those that may retry. */
    TXN_PRODUCERS_KEPT = 4096,
    /* Longer silent than clients go on sending a batch again (librdkafka: 5 minutes). */
    TXN_RETRY_MS = 6 * 60000,
    TXN_ID_BLOCKS_MAX = 4,  /* blocks of producer ids waiting to be given out */
    TXN_REPLAY_SHARDS = 64, /* of the replay memory: it grows one shard at a time */
    TXN_REPLAY_SWEEP = 8,   /* entries looked at for expiry with each insert */
};

/* Of one producer whose batches are rejected (unstored.h). */
enum {
    TXN_UNSTORED_MAX = 2 * TXN_BATCHES,
    TXN_REASONS_MAX = 4, /* that are sent for its client's log within: */
    TXN_REASON_MS = 60000,
    /* So often in a row is it asked to split the same batch. Java's first split is by `batch.size`,
     * and normally returns the batch unchanged. It cannot split a few very small records at all. */
    TXN_SPLIT_TIMES_MAX = 2,
};

enum {
    TXN_PARTITIONS_MAX = 20000, /* of one transaction */
    /* In one partition, so that its note fits: transactions that readers wait for, and markers that
     * are not replicated yet. */
    TXN_OPEN_MAX = 12288,
    TXN_UNSETTLED_MAX = 4096,
    TXN_WAITERS_MAX = 4,    /* requests that wait for one transactional id */
    TXN_DOUBTERS_MAX = 64,  /* and for the coordinator to know that it still leads, */
    TXN_CONFIRMED_MS = 100, /* which it takes for granted so long */
    /* A partition stays listed for so many transactions that do not use it, while they follow each
     * other within TXN_TIDY_MS. */
    TXN_LISTED_FOR = 8,
    TXN_TIDY_MS = 100,
    TXN_MARK_AGAIN_MS = 100, /* a marker that is not confirmed is asked for again: doubling up to */
    TXN_MARK_AGAIN_MOST_MS = 800,
    TXN_TICK_IDS = 1024,          /* looked at in one step */
    TXN_EXPIRY_STEP_MS = 10,      /* between the steps of a scan for expired IDs */
    TXN_EXPIRY_EVERY_MS = 600000, /* between two scans, at least */
    /* Whatever the clocks say, a new coordinator leaves an open transaction so long, and an id: */
    TXN_GRACE_MS = 10000,
    TXN_EXPIRY_LEAST_MS = 86400000,
    TXN_WRITER_EXPIRY_MS = 86400000, /* a partition remembers a producer's last marker so long */
    TXN_INDEX_EVERY = 256,           /* aborted transactions that one marker lists */
};

#define TXN_EXPIRY_DEFAULT_MS (INT64_C(7) * 86400000)

#endif
