/* The index of one topic's objects, as the leader of the index partition holds it. It mirrors that
 * log up to its end, including records that are not replicated yet. */
#ifndef ATTACHMENTS_INDEX_H
#define ATTACHMENTS_INDEX_H

#include "attachments/format.h"

enum {
    OBJECT_ENTRIES_MAX = 1000000, /* of one topic, in all states */
    /* A new leader must know an entry for this long before its age by the wall clock counts. */
    OBJECT_CLOCK_GUARD_MS = 10 * 60000,
    OBJECT_DROP_UPLOADS_MAX = 256, /* whose chunks are deleted with one batch */
    OBJECT_DROP_CHUNKS_MAX = 4096,
};

struct object_index;

/* What the index needs of its owner during one call. */
struct object_host {
    int64_t now_ms;  /* monotonic */
    int64_t time_ms; /* wall clock */
    bool time_doubted;
    int64_t committed; /* the high watermark */
    /* Appends a record to the index partition and returns its offset. A NULL value is a
     * tombstone. */
    int64_t (*append)(void *arg, struct slice key, struct slice value, bool is_unnamed);
    /* May other records have taken the offsets of this object's chunks? NULL: never. */
    bool (*may_be_lost)(void *arg, const struct object_entry *e);
    void *arg;
};

struct object_index *object_index_new(uint64_t seed);
void object_index_free(struct object_index *ix); /* NULL is allowed */

/* Applies a record that is already in the log. Returns false if it cannot be read. */
bool object_index_load(struct object_index *ix, const struct object_host *host, int64_t offset,
                       struct slice key, struct slice value, bool is_unnamed);

enum object_written {
    OBJECT_WRITTEN,         /* durable when the log's current end is committed */
    OBJECT_WRITE_FULL,      /* OBJECT_ENTRIES_MAX */
    OBJECT_WRITE_ABANDONED, /* the upload is not open */
};

/* Opens, completes or aborts an upload, according to wanted->state. Each may be repeated. An
 * upload of content that is stored already renews that object and becomes garbage. If that object's
 * chunks may be lost, the upload replaces it instead. */
enum object_written object_index_write(struct object_index *ix, const struct object_host *host,
                                       const struct object_entry *wanted);

enum object_presence {
    OBJECT_ABSENT,
    OBJECT_UNCOMMITTED, /* its entry could still be lost */
    OBJECT_PRESENT,
};

/* Sets *out unless the object is absent. */
enum object_presence object_index_find(const struct object_index *ix,
                                       const struct object_host *host, const uint8_t *sha256,
                                       struct object_entry *out);
/* The same for a record that is about to be stored. It keeps the object until a sweep can see that
 * record. */
enum object_presence object_index_claim(struct object_index *ix, const struct object_host *host,
                                        const uint8_t *sha256);
/* After the claim of a present object: saves that it is named, so that an erasure removes it under
 * any later leader. Appends at most one record, if there is room, and returns false until that
 * is committed. */
bool object_index_save_claim(struct object_index *ix, const struct object_host *host,
                             const uint8_t *sha256, bool has_room);

/* Turns a limited number of abandoned uploads into garbage. */
void object_index_expire(struct object_index *ix, const struct object_host *host);

/* Uploads whose chunks may be deleted, all in one partition. */
struct object_drop {
    int32_t partition;
    size_t n;
    struct {
        uint8_t id[OBJECT_ID_BYTES];
        uint32_t chunks;
    } upload[OBJECT_DROP_UPLOADS_MAX];
};

/* Returns false if there is nothing to delete now. Garbage takes turns, so that one unavailable
 * partition does not delay the others. */
bool object_index_next_drop(struct object_index *ix, const struct object_host *host,
                            struct object_drop *out);
/* The tombstones of these chunks are durable. */
void object_index_dropped(struct object_index *ix, const struct object_host *host,
                          const struct object_drop *drop);

/* A copy of all entries that are garbage, which the caller frees. */
struct object_entry *object_index_garbage(const struct object_index *ix, size_t *n);
bool object_index_has_upload(const struct object_index *ix, const uint8_t *upload);

struct object_counts {
    uint64_t objects, bytes, uploads, garbage;
    uint64_t removed; /* objects, since the index was loaded */
};

struct object_counts object_index_counts(const struct object_index *ix);

#endif
