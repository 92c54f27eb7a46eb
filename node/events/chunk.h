/* A chunk holds the committed records of one range of a partition, decompressed. All readers of the
 * range share it, together with whatever has been decoded from its records (item.h). */
#ifndef EVENTS_CHUNK_H
#define EVENTS_CHUNK_H

#include "events/cursor.h"
#include "wire/batch.h"
#include "wire/message.h"

#include <sys/queue.h>

struct feed;
struct item;

struct chunk_record {
    int64_t offset, time_ms;
    int32_t epoch;
    int16_t deliveries;      /* of a record from a queue: 1 the first time */
    bool stamped;            /* the broker set time_ms */
    struct wire_record wire; /* points into the chunk */
    struct item *item;       /* owned; NULL until a reader needs it */
};

/* Consecutive committed records that the reader may not see, because they cannot be masked. */
struct chunk_withheld {
    int64_t from;
    struct position next;
};

struct chunk {
    struct position from, next; /* the range; offsets without a committed record are part of it */
    int32_t partition;
    bool is_last;    /* nothing after it was readable when it was fetched */
    bool unreadable; /* the range is one batch that cannot be decoded, and has no records */
    struct chunk_record *record;
    size_t n;
    struct chunk_withheld *withheld; /* ascending, within the range */
    size_t withheld_n;
    struct arena arena; /* the records' bytes and items */

    /* The cache's own. */
    struct feed *feed;
    uint64_t serial; /* of the fetch */
    int64_t fetched_ms;
    uint64_t cached_at_bytes; /* feeds.clock_bytes when it was cached */
    size_t counted_bytes;
    TAILQ_ENTRY(chunk) in_feed, in_cache;
};

/* Memory that is reused from one call to the next. Zero-initialize it. */
struct chunk_scratch {
    struct wire_codec_scratch *codec;
    struct bytes plain;
};
void chunk_scratch_free(struct chunk_scratch *s);

/* Takes the records at and after `from` until they have max_bytes. Returns NULL if the response
 * does not get beyond `from`. */
struct chunk *chunk_new(const struct wire_fetch_response_partition *got, struct position from,
                        size_t max_bytes, struct chunk_scratch *scratch);
/* Takes the records that a queue has delivered until they have max_bytes. Unless `is_last` is set,
 * those from `next` on are left out. `unreadable` is set if a batch cannot be decoded, or if the
 * batches end before the acquired ranges, of which there must be at least one. */
struct chunk *chunk_of_acquired(const struct wire_share_fetch_response_partition *got,
                                size_t max_bytes, struct chunk_scratch *scratch);
void chunk_free(struct chunk *c);
size_t chunk_bytes(const struct chunk *c);

/* The index of the first record at or after the offset; c->n if there is none. */
size_t chunk_search(const struct chunk *c, int64_t offset);
/* The first, or else the last, that overlaps the offsets from `from` up to `to`. NULL: none. */
const struct chunk_withheld *chunk_find_withheld(const struct chunk *c, int64_t from, int64_t to,
                                                 bool last);
/* Whether a reader at this position can continue in the chunk. It cannot if the record that it
 * read last may belong to another history of the log. */
bool chunk_continues(const struct chunk *c, struct position at);

#endif
