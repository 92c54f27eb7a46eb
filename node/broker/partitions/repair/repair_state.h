/* State shared by the files that handle damage. */
#ifndef BROKER_PARTITIONS_REPAIR_STATE_H
#define BROKER_PARTITIONS_REPAIR_STATE_H

#include "broker/partitions/partition.h"
#include "broker/partitions/repair/repair_peer.h"
#include "log/repair.h"

/* Ascending ranges of offsets, for a message. Only the first few are kept. */
enum { OFFSET_LIST_MAX = 8, OFFSET_LIST_TEXT = 400 };
struct offset_list {
    struct {
        int64_t first, next;
    } range[OFFSET_LIST_MAX];
    size_t n; /* may be more than are kept */
    int64_t next, offsets;
};

/* Offsets that no replica has provided. */
struct repair_gap {
    int64_t first, next;
    enum damage_state state;
};

/* One attempt at one segment: copies are gathered, then written. */
struct repair_job {
    struct topic_id topic;
    int32_t index;
    struct repair *repair; /* owned; NULL while the shell has it */
    int64_t from, end;     /* the job's first offset; the segment's end */
    bool gathered;
    struct repair_plan plan;

    int64_t at, until; /* the offsets being requested */
    enum damage_skip skip;
    bool adopts;
    uint32_t turn, tried; /* the next replica to ask; how many were asked for `at` */
    int64_t gap_next;     /* a replica already asked may have data from here on */
    bool gap_waits;
    bool gap_busy;                   /* a replica responded that it is not ready */
    int32_t silent[REPLICA_SET_MAX]; /* nodes that are not asked again in this attempt */
    int32_t silent_n;
    int32_t asked_node;
    struct peer_call call;   /* to asked_node */
    int32_t source, lacking; /* node IDs or -1; `lacking` is in sync without the offsets */

    struct repair_gap *gap; /* owned */
    size_t gaps_n, gaps_cap;
    struct offset_list copied, skipped;
    uint64_t searched_bytes; /* read by lost_commits_find */
};

struct damage_note;

struct repairs {
    int64_t wake_ms; /* INT64_MAX: nothing to do */
    bool any;        /* the last check found known or suspected damage */
    bool surveying;
    bool awaits_stable; /* an incomplete replica waits; checked every step */
    int64_t survey_again_ms;
    struct repair_job *job; /* owned; NULL: none */

    struct { /* broker_offer_copies */
        struct topic_id topic;
        int32_t index;
        struct bytes batches; /* ascending */
    } offer;

    struct caller skipper; /* caller and reason of the last skip request */
    char skip_reason[256];

    struct damage_note *notes; /* owned; queued for the audit log, oldest first */
    size_t notes_n;
    bool note_sent;
    int64_t note_again_ms;

    uint64_t found, repaired, skipped, skipped_offsets, handed_over;
};

static inline struct partition *repair_partition(const struct broker *b,
                                                 const struct topic_id *topic, int32_t index)
{
    const struct topic_row *t = topic_by_id(b, topic->bytes);
    return t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
}

/* Readers get damaged records below this offset from the tier, so those are not lost. */
static inline int64_t repair_tiered_end(const struct partition *p)
{
    return p->topic->view->tier && !p->is_local_only ? partition_tier_row(p).end : 0;
}

static inline uint64_t repair_step_bytes(const struct broker *b)
{
    return b->config.compaction_step_bytes ? b->config.compaction_step_bytes
                                           : BROKER_CLEAN_STEP_BYTES;
}

/* ---- damage_audit.c: the node's log and the audit log ---- */

void offset_list_add(struct offset_list *l, int64_t first, int64_t next);
void offset_list_text(const struct offset_list *l, char out[OFFSET_LIST_TEXT]);
/* other: the node that provided the copy, or -1. An empty list is not reported. */
void damage_tell(struct broker *b, const struct partition *p, enum damage_event event,
                 const struct offset_list *offsets, int32_t other);
/* The same for a file that need not be a segment. */
void damage_tell_of(struct broker *b, const struct partition *p, enum damage_event event,
                    const struct offset_list *offsets, int32_t other, const char *file);
void damage_hand_over(struct broker *b, struct partition *p, int32_t to);
void damage_notes_send(struct broker *b);
int64_t damage_notes_deadline_ms(const struct broker *b);
void damage_notes_free(struct repairs *r);

/* ---- repair_commits.c ---- */

struct lost_commit {
    int64_t producer_id, last_batch;
    int64_t aborts_at; /* the marker must precede this offset; INT64_MAX: none is known */
    int16_t epoch;
};
struct lost_commits {
    struct lost_commit *item; /* owned */
    size_t n, cap;
};
/* Lists the committed transactions that have a batch from `floor` on, and no marker before the
 * range [from, to). Returns the number of bytes that it has read. */
uint64_t lost_commits_find(struct broker *b, const struct partition *p, int64_t floor, int64_t from,
                           int64_t to, struct lost_commits *out);
/* Removes the one whose marker is needed first. False: the list is empty. */
bool lost_commits_take(struct lost_commits *c, struct lost_commit *out);

/* ---- repair_gather.c ---- */

/* Validates the batches, and makes them the offer. */
int gather_offer(struct broker *b, const struct partition *p, struct slice batches,
                 struct err *err);
/* Sends the next request, or sets job->gathered. */
void gather_continue(struct broker *b, struct repair_job *job, struct partition *p);
/* Handles the response to the outstanding request; NULL: none arrived. */
void gather_take(struct broker *b, struct repair_job *job, struct partition *p,
                 const struct copy_response *response);

#endif
