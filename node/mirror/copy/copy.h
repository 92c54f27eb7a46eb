/* The state of a link's copier, which copies the partitions that this node leads, and the functions
 * that its files share. copier.c drives them; the others only change this state. */
#ifndef MIRROR_COPY_H
#define MIRROR_COPY_H

#include "base/map.h"
#include "mirror/bounds.h"
#include "mirror/copy/batches.h"
#include "mirror/copy/lag.h"
#include "mirror/groups.h"
#include "mirror/run.h"
#include "mirror/standby/barrier.h"

/* Any failure leads back to COPY_CLOSED. */
enum copy_phase {
    COPY_CLOSED,
    COPY_OPENING,     /* a new session is asking for the end of the local log */
    COPY_UNVALIDATED, /* the source's leader must confirm that its log continues this one */
    COPY_FETCHING,
};

/* Of a standby's partition, in one session. */
struct copy_exact {
    int32_t last_epoch;    /* of the batch before `next`; -1: unknown */
    int64_t purged_offset; /* of the local log, when the session began */
    int64_t own_start;     /* likewise; 0 once the primary is known not to start below it */
    int64_t gap_end;       /* if above `next`, the primary's log starts here */
    int64_t rewrite_start,
        rewrite_end; /* the log may start at the first once it has reached the second */
    int64_t redriven_start, redriven_ms; /* a start that waits for the barrier of that moment */
    /* The checkpoint has been marked as not exact for each compacted_end below the first, and the
     * request in flight does so below the second. */
    int64_t marked_end, marking_end;
};

/* The source's log had this end at this time. */
struct copy_sighting {
    int64_t end, at_ms; /* end 0: none */
    int32_t source_epoch;
};

struct copy_partition {
    struct copy_topic *topic;
    int32_t index, leader_epoch;       /* in this cluster */
    TAILQ_ENTRY(copy_partition) order; /* one that receives records moves to the end */
    enum copy_phase phase;
    int64_t again_ms; /* COPY_CLOSED: when to open it */

    int64_t session;
    int64_t next;         /* the end of the local log after all appends in flight */
    int64_t acknowledged; /* its replicated end */
    int64_t start_sent;
    struct slice arrivals; /* of the response that is being taken, until an append has sent them */
    LIST_HEAD(, copy_append) appends;

    int32_t source_leader, source_epoch; /* -1: unknown */
    struct copy_lane *asked_by;          /* a response from any other lane is outdated */
    bool is_out_of_range;                /* so said the last Fetch */
    struct batch_summary last;
    bool refetches_last; /* Kafka can lose records without beginning a new epoch */
    struct lag lag;
    struct copy_exact exact;
    /* If gap_end is not 0, the source's log starts there, and may have had uncopied records from
     * gap_from on. Nothing is fetched until the groups of this cluster have been checked. */
    int64_t gap_from, gap_end;
    bool is_gap_asked;                /* the present check is for this gap too */
    struct copy_sighting sighting[2]; /* of records that wait for rules; the older one first */

    enum { ROW_STORED, ROW_WANTED, ROW_SENT } row_state; /* it is fetched only in the first */
    struct partition_link row;                           /* otherwise, the new row */
    bool has_new_gap;                                    /* that row has */

    struct mirror_problem *problem; /* owned; NULL: none */
    int64_t problem_ms;             /* since when there has been one */
};

struct copy_topic {
    struct copier *copier;
    const struct view_topic *view;
    struct copy_partition **partition; /* owned; NULL where another node leads */
    int32_t partitions_n;
    uint8_t source_id[16];
    const struct topic_link *link; /* with its rows; NULL at a standby */
    bool is_dependent;             /* its records may have to wait for those of other topics */
    int64_t recreated_ms;          /* since when Metadata has shown another ID; 0: it does not */
    struct link_status stop;       /* with a cause: the topic is about to be stopped */
};

/* The requests to one broker of the source. */
struct copy_lane {
    struct copier *copier;
    int32_t broker;
    bool is_dependent; /* it serves those topics, on a connection of their own */
    SLIST_ENTRY(copy_lane) list;
    struct task task;
    bool is_busy;
    int64_t again_ms;
    size_t asked_n;
    int32_t fetch_bytes;
    int64_t sent_ms, received_ms; /* of the last Fetch */
    bool is_held;                 /* its response has not been admitted yet */
    struct task_reply *reply, *ids;
    struct bounds starts, ends, times, local_starts;
};

/* COPY_HOLD ends after MIRROR_HOLD_MS, and COPY_WAIT does not. */
enum copy_admission { COPY_TAKE, COPY_HOLD, COPY_WAIT, COPY_DISCARD };

/* What differs between a link from Kafka and a standby's. */
struct copy_kind {
    int8_t purpose, isolation_level; /* of Append and of Fetch */
    bool has_same_ids;               /* topics are found by ID, whatever their names are */
    int32_t fetch_min_bytes, fetch_max_bytes;
    size_t unacknowledged_bytes;
    bool (*copies)(const struct link_run *run, const struct view_topic *t); /* t may be NULL */
    void (*describe)(struct copy_topic *t); /* sets source_id, link and is_dependent */
    void (*validate)(struct copy_lane *l);  /* leads from COPY_UNVALIDATED to COPY_FETCHING */
    void (*position)(const struct copy_partition *p, struct wire_fetch_request_partition *asked);
    /* Optional. May the lane's response be used? It is asked in each turn while that is held. */
    enum copy_admission (*admit)(struct copy_lane *l, struct mirror_problem *why);
    /* Does the response continue the log? If not, this acts on it. Its only possible error is
     * OFFSET_OUT_OF_RANGE. */
    bool (*check)(struct copy_partition *p, const struct wire_fetch_response_partition *got);
    void (*take)(struct copy_partition *p, const struct wire_fetch_response_partition *got);
};

extern const struct copy_kind copy_from_kafka, copy_from_primary;

struct copier {
    const struct copy_kind *kind;
    struct link_run *run;
    struct source *source[2]; /* by is_dependent; their connections are mostly held by a Fetch */
    struct barrier *barrier[BARRIER_SCOPES]; /* of a standby; owned, and created on demand */
    struct map by_name, by_source_id;
    TAILQ_HEAD(, copy_partition) partitions;
    SLIST_HEAD(, copy_lane) lanes;
    struct gateway_timer timer;
    void (*turn)(void *copier);

    size_t unacknowledged_bytes;
    struct bytes scratch;
    int64_t rate_bytes, rate_free_us; /* this node's share, and when it allows the next Fetch */

    struct task metadata;
    struct task_reply *metadata_reply; /* not NULL: the request is in flight */
    int64_t metadata_ms;               /* when the last one ended */
    bool wants_metadata;

    struct task rows;
    struct task_reply *rows_reply; /* likewise */

    struct gap_check {
        struct task task;
        bool is_busy;
        struct local_lists lists;
        struct gap_reader *readers;
    } gaps;
};

/* ---- copy_partition.c ---- */
int64_t copy_now_ms(const struct copier *c);
void copy_wake(struct copier *c);                                            /* runs `turn` soon */
struct copy_partition *copy_find(const struct copy_topic *t, int32_t index); /* t may be NULL */
struct partition_link copy_row(const struct copy_partition *p);
int64_t copy_position(const struct copy_partition *p); /* the next offset to fetch */
/* May the source be asked about it now? */
bool copy_is_ready(const struct copy_partition *p);
void copy_open(struct copy_partition *p);
/* Opens it again, after the broker has aligned the log. No append may be in flight. */
void copy_align(struct copy_partition *p, const struct wire_append_request_alignment *alignment);
/* Appends batches that end at `end`, or none, and raises the log start. */
void copy_append(struct copy_partition *p, struct slice batches, int64_t end, uint64_t records_n);
void copy_close(struct copy_partition *p);
void copy_set_problem(struct copy_partition *p, const struct mirror_problem *problem); /* or NULL */
/* Closes it for a moment, and forgets its leader at the source. */
void copy_fail(struct copy_partition *p, const struct mirror_problem *problem);
void copy_fail_by_source(struct copy_partition *p, int16_t error, const char *operation);
void copy_want_row(struct copy_partition *p, struct partition_link row);
/* The row with which the copy of the partition begins at this offset. */
struct partition_link copy_first_row(const struct copy_partition *p, int64_t offset);
void copy_stop(struct copy_topic *t, enum link_cause cause, int32_t partition, int64_t offset);
bool copy_lane_serves(const struct copy_lane *l, const struct copy_partition *p);
/* Fails the partitions that the response has left out, and frees the lane. */
void copy_lane_end(struct copy_lane *l);

/* Requests that name a topic may reach another one of that name. These ask the lane's broker for
 * the IDs of its topics, and in the next step fail the partitions of those that it does not
 * confirm. */
void copy_ask_ids(struct copy_lane *l);
void copy_check_ids(struct copy_lane *l);

/* Each of these starts its requests if any are due. */
void copy_ask_metadata(struct copier *c);
void copy_store_rows(struct copier *c);
void copy_check_gaps(struct copier *c);
void copy_validate(struct copy_lane *l);
void copy_fetch(struct copy_lane *l);
void copy_admit(struct copy_lane *l); /* reads a held response, if its time has come */
struct copy_topic *copy_find_topic(const struct copy_lane *l,
                                   const struct wire_fetch_response_topic *got); /* or NULL */
enum copy_admission copy_admit_by_rules(struct copy_lane *l, struct mirror_problem *why);

/* ---- standby/copy_compacted.c ---- */
/* Has the primary dropped tombstones or markers that this copy lacks? */
bool copy_may_have_missed(const struct copy_partition *p, int64_t purged_offset);
/* Returns true while the lane's response must wait for the checkpoint to be marked as not exact. */
bool copy_awaits_inexact_checkpoint(struct copy_lane *l);

#endif
