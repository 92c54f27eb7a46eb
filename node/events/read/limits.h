/* The limits of reading over HTTP. docs/reference/limits.md lists those that clients meet. */
#ifndef EVENTS_READ_LIMITS_H
#define EVENTS_READ_LIMITS_H

enum {
    READ_TOPICS_MAX = 16,       /* of one stream */
    READ_PARTITIONS_MAX = 2000, /* of all its topics, when it is opened */
    READ_CURSOR_MAX_BYTES = 15000,

    READ_LIMIT_DEFAULT = 100,     /* records of a page */
    READ_PAGE_BYTES = 4 << 20,    /* a page ends with the record that passes this */
    READ_PAGES_BYTES = 64 << 20,  /* of all pages in memory; beyond it they are short */
    READ_BUDGET_DEFAULT = 100000, /* records that are examined for a page */
    READ_PAGE_MS = 5000,          /* a page that takes longer is returned as far as it got */
    READ_HEARTBEAT_DEFAULT_MS = 15000,
    READ_GROUP_MAX_BYTES = 255,

    FILTER_TERMS_MAX = 32,
    FILTER_MAX_BYTES = 2048, /* of all terms together */
    FILTER_DEPTH_MAX = 32,   /* of a pointer */

    TICKET_TTL_DEFAULT_MS = 15 * 60 * 1000,
    TICKET_MAX_BYTES = 8600,

    CHUNK_RECORDS_MAX = 20000,
    FEED_CHUNKS_MAX = 64, /* cached for one partition */
    FEED_CACHE_BYTES = 64 << 20,
    FEED_CACHE_MS = 10000,
    FEED_RETRY_MS = 100,
    /* A partition is unavailable if its tiered records take longer. Less than READ_PAGE_MS, so that
     * a page has the records of the other partitions. */
    FEED_DOWNLOAD_MS = 3500,
};

#endif
