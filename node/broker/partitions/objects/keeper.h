/* The state of an index leader, which objects/store.c and objects/removal.c share. */
#ifndef BROKER_PARTITIONS_OBJECTS_KEEPER_H
#define BROKER_PARTITIONS_OBJECTS_KEEPER_H

#include "attachments/sweep.h"
#include "broker/partitions/partition.h"
#include "catalogue/erasure/erasures.h"

enum {
    OBJECT_APPEND_ROOM_BYTES = 128 << 10, /* for the records of one step */
    OBJECT_READ_BYTES = 256 << 10,        /* loaded or scanned in one step */
    OBJECT_STEP_MS = 2,                   /* between such steps */
    OBJECT_RETRY_MS = 1000,
};

struct object_ranges {
    struct object_range_item {
        int32_t partition;
        struct erased_range range;
    } * item; /* owned */
    size_t n, cap;
};

/* One round for the erasures that wait for the store (objects/erase.c). */
struct object_erasing {
    int64_t sequence; /* of the newest step in any source when it began; 0: there is no round */
    enum {
        OBJECT_ERASING_SWEEPS,
        OBJECT_ERASING_LOCATES, /* the garbage's records; until then no garbage is dropped */
        OBJECT_ERASING_DROPS,
        OBJECT_ERASING_ENDS,
    } phase;
    struct object_entry *garbage; /* owned; sorted by upload */
    size_t garbage_n, at;
    int64_t end;                  /* the index must be committed up to here */
    int64_t offset;               /* of the search for the garbage's entries */
    struct object_ranges chunks;  /* that the erasure does not have yet */
    struct object_ranges found;   /* by that search */
    struct object_ranges entries; /* those whose garbage is dropped */
    struct peer_call locate;
    uint32_t token; /* of the request that is with the catalogue; 0: none is */
    int64_t again_ms;
};

struct object_keeper {
    struct broker *broker;
    struct partition *partition;
    struct object_index *index; /* owned */
    int64_t loaded;             /* the index reflects the log below this offset */
    struct broker_timer timer;

    bool sweeping;
    int64_t began_ms; /* of the last sweep */
    int64_t swept_ms; /* when a sweep last completed or was not needed */
    int64_t pause_ms; /* added to the interval, in proportion to the cost of a sweep */
    int64_t retry_ms; /* no scan before this time */
    struct peer_call scan, drop;
    struct object_drop *dropping; /* owned; set while chunks are being deleted */
    bool dropped;                 /* their tombstones are durable */
    struct object_erasing erasing;
};

/* objects/removal.c */
struct object_host object_keeper_host(struct object_keeper *k);
/* May the index append records of its own, once the journal has room? */
bool object_keeper_is_writable(const struct broker *b, const struct object_keeper *k);
/* Expires uploads, deletes chunks and advances the sweep. Returns the time until the next step. */
int64_t object_removal_step(struct broker *b, struct object_keeper *k);

#endif
