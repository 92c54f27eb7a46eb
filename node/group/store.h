/* The data of a shard's store: what is in the log, pending, or committed. Private to the group
 * module; internal.h declares the functions. */
#ifndef GROUP_STORE_H
#define GROUP_STORE_H

#include "base/map.h"
#include "group/group.h"
#include "wire/batch.h"

#include <sys/queue.h>

struct group;
struct member;
struct offset_row;

struct committed {
    int64_t offset;
    int32_t leader_epoch;
    bool is_reset; /* as in group_commit; not stored */
    int64_t time_ms;
    struct slice metadata; /* owned */
    int64_t expires_ms;    /* client's request (record version 1); -1: use the setting */
};

/* What a record does when it is committed. */
enum note_kind {
    NOTE_OFFSET,      /* the row's committed value becomes `value` */
    NOTE_OFFSET_GONE, /* the row loses its committed value */
    NOTE_GROUP,       /* the group's own record, or its tombstone */
    NOTE_REPEATED,    /* repeated by a rewrite; no effect */
};
struct note {
    enum note_kind kind;
    union {
        struct offset_row *row;
        struct group *group;
    };
    struct committed value; /* owns its metadata */
};

/* Records in sequence order, from when they are written until they are committed. In the queue,
 * batches in flight come before those that are waiting. */
struct write_batch {
    struct write_batch *next;
    struct wire_batch_builder builder; /* emptied when the batch is taken */
    struct note *note;                 /* owned; one for each record */
    size_t notes_n, notes_cap;
    uint64_t last_seq;
    int64_t end_offset;   /* after its last record; -1: not appended yet */
    int64_t memory_bytes; /* counted in the node's total */
};

/* The response that a classic member of a KIP-848 group gets when its record is committed. It is
 * one heap block that includes its strings. */
struct late_answer {
    bool is_sync; /* SyncGroup; otherwise JoinGroup */
    int32_t generation;
    struct slice member_id, protocol, assignment;
};

/* A waiter for a record's commit. Waiters are in sequence order. */
struct write_wait {
    uint64_t seq;
    int64_t deadline_ms;
    struct group *group; /* for members_stored; NULL: a reply is sent */
    int32_t generation;  /* of the group */
    uint64_t request;    /* of the reply */
    uint32_t part;
    struct late_answer *late; /* owned; NULL: the reply is only an error code */
};

/* An iterator for members_next_assigned. */
struct assigned_place {
    uint64_t assignment; /* assignments_n when the iteration began */
    struct map_iter topic;
    size_t at;
    int32_t partition; /* the current partition */
    const struct member *member;
};

/* A position in the list of groups, and in a group's rows, that stays valid when they are
 * removed. */
struct cursor {
    struct group *group; /* NULL: finished */
    bool in_rows;        /* the group's own record has been passed */
    struct offset_row *row;
    struct assigned_place assigned; /* for group_walk, after the rows */
};

/* A topic that was deleted while the shard was loading. */
struct topic_gone {
    struct topic_gone *next;
    struct slice name; /* owned */
};

struct entries {
    struct map by_key;
    TAILQ_HEAD(, entry) list; /* owned */
    struct entry *rewrite;    /* the next entry for a rewrite to examine */
    uint64_t live_bytes;
};

struct waiting_offsets {
    bool changed;
    uint64_t reserved_bytes; /* group memory reserved for their future rows */
    struct map by_producer;  /* -> struct waiting, owned */
    struct map places;       /* an offset's key -> how many transactions have it, owned */
    struct waiting *shown_first, *shown_last; /* owned; ended, but their records are uncommitted */
};

/* The pieces of a record that have been loaded so far (pieces.h). */
struct assembly {
    struct bytes key, value;
    size_t total_bytes;
};

struct store {
    struct group_shard *shard;
    struct write_batch *first, *last; /* owned */
    struct write_batch *waiting;      /* the first batch not yet taken */
    struct write_batch *spare;        /* owned; a few batches kept for reuse */
    size_t spares_n, under_way;
    uint64_t next_seq, taken_seq, committed_seq;
    uint64_t piece_seq;     /* of the last piece written */
    uint64_t waiting_bytes; /* in records not yet taken */
    size_t waiting_n;
    int64_t end_offset;                /* of the log, as far as known */
    int64_t time_off_ms;               /* wall-clock time relative to now_ms, as last seen */
    int64_t clock_ms, clock_behind_ms; /* loading: latest time in the log; how far this batch's
                                          clock was behind it */
    struct write_wait *wait;           /* owned; a ring */
    size_t waits_first, waits_n, waits_cap;

    bool rewriting;
    uint64_t rewrite_after_seq; /* later records come after the rewrite's base */
    uint64_t rewrite_last_seq;  /* after the scan: the rewrite is done when this commits */
    int64_t rewrite_base;       /* -1: nothing was appended since it began */
    int64_t rewritten;          /* -1: nothing new to report */
    struct cursor rewrite;
    enum { REWRITE_IDS_FIRST, REWRITE_IDS_NEXT, REWRITE_IDS_DONE } rewrite_ids;

    struct cursor expiry;
    int64_t expiry_ms;   /* of the next step */
    struct cursor walk;  /* of group_walk */
    struct cursor added; /* of the pass for added partitions; only its group is used */

    struct topic_gone *gone; /* owned */
    struct entries entries;
    struct waiting_offsets waiting_offsets;

    struct map aside; /* loading: modern_load.c */
    uint64_t aside_bytes;
    struct assembly assembly;

    struct bytes key, value;
    struct arena arena;
    struct bytes unpacked; /* of a compressed batch */
};

#endif
