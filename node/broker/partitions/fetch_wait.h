/* A read of one or more partitions that may wait for records, or for a range to be read into
 * memory. It knows nothing of the request or the connection that it serves. Its owner fills in a
 * fetch_work and its parts, and finds their ranges (fetch_read.h). If there is too little, it
 * calls fetch_link for each part and starts the timer. `resume` is called when it is worth looking
 * again. The owner calls fetch_leave before it frees a read that may still be waiting. */
#ifndef BROKER_PARTITIONS_FETCH_WAIT_H
#define BROKER_PARTITIONS_FETCH_WAIT_H

#include "broker/partitions/masks/redact.h"
#include "broker/partitions/visible.h"
#include "log/gaps.h"

struct fetch_session;
struct session_part;

struct fetch_part {
    struct fetch_work *work;
    struct session_part *session_part; /* when the work has a session */
    struct partition *partition;       /* NULL: the part has failed with `error` */
    LIST_ENTRY(fetch_part) link;       /* in the partition's list of waiters */
    bool waiting;
    int64_t offset;
    int64_t from;        /* read position; [offset, from) has no records */
    int32_t from_epoch;  /* leader epoch in which `from` was determined */
    uint32_t generation; /* of the log to which `from` and `range` refer */
    int64_t max_bytes;
    uint64_t room;       /* its byte limit in the response */
    bool is_first;       /* may exceed room: no earlier partition has records */
    int32_t epoch;       /* the reader's leader epoch; -1: not given */
    int32_t last_epoch;  /* of the reader's last record; -1: not given */
    uint64_t seen_bytes; /* plog_size_bytes at the last check; UINT64_MAX: not all was visible */
    bool diverges;
    bool has_readers; /* consumers read from the requesting follower */
    bool sent_on;     /* redirect the consumer to `replica` (KIP-392) */
    int32_t replica;
    int64_t start; /* of a follower's log */
    int32_t diverging_epoch;
    int64_t diverging_end;
    int16_t error;
    struct plog_range range;
    /* If not NULL, the range is in this buffer of the tier's cache, a redaction or a write in
     * progress. Borrowed during the step. */
    struct buf *tiered;
    bool reaches_limit;        /* the range ends with the last visible offset */
    bool is_sifted;            /* the range has been searched for gaps */
    struct plog_sifted sifted; /* pieces of range to send (none: all); in the work's arena */
    uint32_t pieces_cap;
    struct wire_fetch_response_aborted_transaction *aborted; /* within range; in the work's arena */
    int32_t aborted_n;
    struct broker_read read;
    int32_t read_epoch;   /* leader epoch when the read was requested */
    bool was_in_pool;     /* its range */
    bool as_uncleared;    /* the request asks for masking */
    bool is_masked;       /* for this reader; the owner keeps it current */
    bool lacks_clearance; /* the cause of `error` */
    bool is_in_job;       /* its range is being redacted */
};

_Static_assert(sizeof(struct fetch_part) <= BROKER_FETCH_PART_BYTES,
               "sessions are charged too little");

struct fetch_withheld {
    struct wire_fetch_response_withheld *range;
    int32_t n;
};

struct fetch_work {
    void (*resume)(struct broker *b, struct fetch_work *work);
    void *owner;
    struct arena *arena;       /* borrowed */
    struct broker_timer timer; /* must run while parts are linked; the owner sets `fire` */
    int32_t min_bytes;         /* appends resume it only when so many may be available */
    enum audience audience;
    bool dirty;           /* on the list of reads to resume before the step ends */
    bool is_only_invited; /* on that list because of fetch_invite alone */
    struct fetch_work *dirty_next;
    struct fetch_part *part;
    uint32_t parts_n, parts_cap;
    uint64_t known_bytes; /* found at the last check, plus later appends */
    uint32_t reads;       /* parts that are being loaded or verified */
    bool reading;         /* reads were requested; respond when they finish */
    bool expired, never_waits;
    bool is_full; /* waiting adds no records: they are from the tier, or enough for a redaction */
    bool hides_gaps; /* for Kafka clients; replicas and Writ's commands get the stored log */
    bool marks_gaps; /* the filler is a transaction marker (fetch_gaps.c) */
    bool reports_withheld;
    bool copies_log;           /* for a backup or a standby, which also get the resolved records */
    uint32_t pieces, searches; /* since all parts were last checked */
    uint32_t tiered_n, tier_waits; /* likewise: parts that the tier serves, and those that wait */
    bool committed;                /* a consumer with isolation.level=read_committed */
    bool has_rack;                 /* a consumer with a rack, which may read from followers */
    int32_t follower;              /* the requesting follower's node ID; -1: a consumer */
    uint64_t reader;               /* identifies the reader from one read to the next */
    uint64_t broker_epoch;
    uint64_t view_version;      /* of the view that authorized the reader */
    uint64_t clearance_version; /* of the view from which is_masked was set */
    uint64_t room;              /* the limit of the whole response */
    struct redaction redaction;
    struct fetch_withheld *withheld; /* of each part, in the arena; NULL: none has any */
    struct fetch_session *session;   /* the connection's, if the response is incremental */
};

void fetch_mark(struct broker *b, struct fetch_work *work); /* recheck it before the step ends */
/* The same, if its parts are unchanged but its owner has more for it. */
void fetch_invite(struct broker *b, struct fetch_work *work);
/* Adds a zeroed part, of at most `parts_max` in all. The other parts may move, so no read or
 * redaction may be pending. */
struct fetch_part *fetch_add_part(struct fetch_work *work, uint32_t parts_max);
void fetch_link(struct fetch_part *part);       /* add to its partition's waiters */
void fetch_unlink_all(struct fetch_work *work); /* remove all parts from the waiters */
/* Reads part->range into memory. Completion decrements work->reads, and resumes the work at 0. */
void fetch_ask_read(struct broker *b, struct fetch_part *part);
/* Likewise has the pool verify it. Returns false if the range is not one for the pool. */
bool fetch_ask_check(struct broker *b, struct fetch_part *part, bool is_loaded);
/* Counts work->redaction as a read. Call it before redaction_begin. */
void fetch_expect_redaction(struct fetch_work *work);
/* The log cannot be read at part->from: the part gets no records, and perhaps an error. */
void fetch_unreadable(const struct broker *b, struct fetch_part *part);
/* Does this node's role for the partition allow it to serve this reader? */
bool fetch_role_serves(const struct fetch_part *part);
void fetch_leave(struct broker *b, struct fetch_work *work); /* cancels all its waits */

/* ---- partition events (waiters.c) ---- */

/* The stable, written or start offset has moved; or, if `visible`, the high watermark. */
void fetch_moved(struct broker *b, struct partition *p, bool visible);
/* Notifies waiting followers of a new log start. */
void fetch_start_moved(struct broker *b, struct partition *p);
/* This node's role for the partition has changed, so waiting fetches are rechecked. */
void fetch_role_moved(struct broker *b, struct partition *p);
void fetch_repaired(struct broker *b, struct partition *p);   /* some damage may be repaired */
void fetch_tier_moved(struct broker *b, struct partition *p); /* a download may have ended */
void fetch_fail_all(struct broker *b, struct partition *p, int16_t error);
void fetch_look_again(struct broker *b); /* resumes marked reads before each step ends */

#endif
