/* The state that index.c and sweep.c share. Internal to the module. */
#ifndef ATTACHMENTS_STATE_H
#define ATTACHMENTS_STATE_H

#include "attachments/sweep.h"
#include "base/map.h"

#include <sys/queue.h>

enum { OBJECT_FILTER_BYTES = 8192 };

/* The last record of a source that names an object. */
struct object_use {
    uint32_t source, generation;
    int64_t offset;
};

struct object {
    struct object_entry entry;
    TAILQ_ENTRY(object) link; /* in the list of its state */
    int64_t offset;           /* of the record that gave it this state */
    int64_t named_end;        /* after the record that cleared entry.is_unnamed */
    int64_t known_ms;         /* monotonic time of its last record, or of loading it */
    int64_t age_ms;           /* at known_ms */
    struct object_use *use;   /* owned */
    uint32_t uses_n, uses_cap;
    uint64_t touched_in;      /* the sweep during or after which it was last uploaded or claimed */
    uint64_t unused_in;       /* the first sweep since then that found no use; 0: none */
    bool claimed;             /* since its last upload */
    bool named;               /* a sweep has seen a new record since that claim */
    bool may_have_been_named; /* ever, also under an earlier leader */
};

TAILQ_HEAD(object_list, object);

struct sweep_source {
    struct object_source id;
    uint32_t number;
    uint32_t generation; /* uses of earlier generations are void */
    uint64_t swept_in;   /* the last sweep that included it */
    int64_t start, next, end, compacted;
};

struct object_index {
    struct map by_upload;
    struct map by_digest; /* stored objects */
    struct object_list list[OBJECT_GARBAGE + 1];
    uint64_t count[OBJECT_GARBAGE + 1];
    uint64_t bytes, removed;

    uint64_t sweep; /* number of the current or last one */
    struct map sources_by_id;
    struct sweep_source **source; /* owned; all that any sweep has included */
    size_t sources_n, sources_cap;
    struct sweep_source **order; /* owned array: those of this sweep */
    size_t order_n, order_at;
    bool scanning_began; /* order[order_at] has had its first scan */
    uint64_t undecided;
    bool wanted;
    uint64_t hastened_from; /* the first sweep for an erasure; 0: there is none */
    uint64_t suspects;      /* objects that this sweep has left, and that the erasure removes */
    /* A Bloom filter of digests that records named while no such object existed, as they may in
     * a quarantine. If one is uploaded later, all sources are scanned again. */
    uint8_t *unknown;
    bool rescan;
};

/* Appends the entry to the log and applies it. */
void object_index_put(struct object_index *ix, const struct object_host *host,
                      const struct object_entry *e);
/* Clears entry.is_unnamed, also in the log, if that is no longer true. The age is unchanged. */
void object_save_naming(struct object *o, const struct object_host *host);
bool object_is_older(const struct object *o, const struct object_host *host, int64_t age_ms);
void object_unknown_add(struct object_index *ix, const uint8_t *sha256);

#endif
