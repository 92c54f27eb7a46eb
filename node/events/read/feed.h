/* A feed is what all readers of one partition share: the chunks that were fetched recently, and the
 * demands for those that are missing. Readers at the same position share one demand, so the tail
 * of a partition is fetched and decoded once. A reader keeps no chunk: if it is slow, the chunk is
 * evicted and fetched again from the log.
 *
 * The shell sends the demands in feeds.unsent as Fetch requests and reports the responses. */
#ifndef EVENTS_READ_FEED_H
#define EVENTS_READ_FEED_H

#include "catalogue/history/partition_history.h"
#include "events/chunk.h"

enum feed_news {
    FEED_RECORDS,   /* the cache has a chunk for the position */
    FEED_END,       /* nothing can be read at the position yet */
    FEED_DELETED,   /* the log starts at `offset`, after the position */
    FEED_TRUNCATED, /* the position's history ends at `offset` */
    FEED_FAILED,    /* the demand remains and is sent again */
};

struct feed_result {
    enum feed_news news;
    int64_t offset;
    uint64_t serial;      /* of the fetch */
    int32_t leader_epoch; /* in which `offset` is valid; -1: unknown */
};

/* Embedded in a reader. Except after FEED_FAILED, it no longer waits when it is notified. notify
 * must not call the functions of this header. */
struct feed_waiter {
    struct feed_demand *demand; /* NULL: it does not wait */
    void (*notify)(struct feed_waiter *w, const struct feed_result *result);
    LIST_ENTRY(feed_waiter) link;
};

struct feed_demand {
    struct feed *feed;
    struct position at;
    bool waits;      /* at the end of the log: the broker may hold the request */
    bool failed;     /* the last attempt did */
    uint64_t serial; /* of the fetch that is under way; 0: it is in feeds.unsent */
    int64_t not_before_ms;
    int32_t reader_epoch;   /* the newest in which a backward reader of it began; 0: none */
    int64_t ahead_since_ms; /* its epoch is newer than the view's; 0: not seen */
    /* The leader has responded without the records, and is downloading them from the tier. The
     * broker may hold the request. */
    bool is_downloading;
    int64_t download_since_ms;
    /* Set by the shell: the epoch of the leader that responds (-1: unknown), and the partition's
     * history, which is borrowed during feed_demand_done. */
    int32_t leader_epoch;
    struct partition_history history;
    LIST_HEAD(, feed_waiter) waiters;
    LIST_ENTRY(feed_demand) in_feed;
    TAILQ_ENTRY(feed_demand) in_unsent;
};

TAILQ_HEAD(chunk_list, chunk);

/* Zero-initialize it and call feed_init. It must not move. */
struct feed {
    struct feeds *feeds;
    void *owner;
    int32_t partition;
    int64_t start;      /* of the log, as last reported */
    int64_t tiered_end; /* earlier records may be only in the tier; set by the shell */
    struct slice skips; /* the topic's (catalogue/history/skips.h); borrowed; set by the shell */
    uint64_t serial;    /* of the latest fetch that succeeded */
    /* The generation of the leader's log from which the chunks were read, and feeds.serial when it
     * was first reported. */
    int64_t generation;
    uint64_t generation_serial;
    struct chunk_list chunks; /* newest first */
    size_t chunks_n;
    LIST_HEAD(, feed_demand) demands;
};

struct feeds {
    struct chunk_list cache; /* oldest first */
    size_t cache_bytes;
    /* Advances with each byte that is cached. The shell adds those of the node's other caches. */
    uint64_t clock_bytes;
    size_t others_bytes; /* in those caches now; set by the shell */
    TAILQ_HEAD(, feed_demand) unsent;
    uint64_t serial; /* of the last demand that was sent */
    struct chunk_scratch scratch;
};

void feeds_init(struct feeds *all);
void feeds_free(struct feeds *all); /* after feed_close of each feed */
/* Drops the chunks that are too old or exceed max_bytes, which all caches share. Readers should run
 * before it. */
void feeds_evict(struct feeds *all, size_t max_bytes, int64_t now_ms);

void feed_init(struct feed *f, struct feeds *all, int32_t partition, void *owner);
void feed_clear(struct feed *f); /* drops its chunks */
void feed_close(struct feed *f); /* it must have no demands */

/* ---- for readers ---- */

struct chunk *feed_chunk_after(const struct feed *f, struct position at); /* or NULL */
struct chunk *feed_chunk_before(const struct feed *f, int64_t offset);    /* or NULL */
void feed_recount(struct chunk *c); /* after items were added to it */
void feed_wait(struct feed *f, struct position at, bool waits, struct feed_waiter *w);
void feed_leave(struct feed_waiter *w); /* it need not be waiting */

/* ---- for the shell ---- */

/* Takes the demand from feeds.unsent. It is valid until one of the next three functions. */
void feed_demand_send(struct feed_demand *d);
/* Returns the bytes of the chunk that was made, which takes records up to about max_bytes. */
size_t feed_demand_done(struct feed_demand *d, const struct wire_fetch_response_partition *got,
                        size_t max_bytes, int64_t now_ms);
void feed_demand_failed(struct feed_demand *d, int64_t now_ms);
void feed_demand_again(struct feed_demand *d); /* its request was cancelled */

#endif
