/* A *lane* reads one partition into a join, and knows until when it has read everything. */
#ifndef REPLIES_LANE_H
#define REPLIES_LANE_H

#include "catalogue/replies/relations.h"
#include "events/record_condition.h"
#include "replies/join.h"
#include "replies/marks.h"
#include "replies/poll.h"
#include "replies/reader.h"

enum lane_role { LANE_REQUESTS, LANE_REPLIES, LANE_COPIES };

enum lane_phase {
    LANE_FINDS_END,
    LANE_FINDS_EARLY, /* for the replies that came up to `within` before the beginning */
    LANE_READS,
};

struct lane_transaction;

struct lane {
    enum lane_role role;
    enum lane_phase phase;
    int32_t partition;
    int32_t leader_epoch; /* in which `position` was last valid */
    int64_t position;     /* of the next record to read */
    int64_t log_start;
    int64_t unidentified_ms; /* as in overdue_page */
    bool takes_log_start;    /* records that are missing before the first fetch do not matter */
    struct time_marks marks; /* at least one from LANE_READS on */
    /* The marks of requests end at the last stable offset, but their lower bounds come from the
     * high watermark, because a consumer of uncommitted records can reply before they are stable.
     */
    struct time_marks written;            /* of the high watermark */
    int64_t end_ms;                       /* until then, the last of `marks` was the end */
    struct time_marks settled;            /* of lane_settled, for replies */
    struct lane_transaction *transaction; /* those whose end has not been read */
    size_t transactions_n, transactions_cap;

    /* From the bookmark. Below `resume`, only the held requests are read. */
    int64_t resume;
    struct id_entries held; /* without hashes; by offset and tag */
    size_t held_at;
    int64_t seen; /* its writer had read the records below this */

    const char *fault; /* of the last poll; static */
    bool has_moved;    /* in the last poll */
    bool is_starved;   /* that poll has left records without reading any */
};

/* What the lanes of one topic share during one poll. */
struct lane_context {
    const struct view_topic *topic;
    uint16_t tag; /* of copies */
    struct join *join;
    struct id_reader *reader;           /* with this topic selected */
    struct record_condition *condition; /* may be NULL */
    uint64_t seed;
    int64_t since_ms;
    int64_t asked_ms; /* before the requests were sent; 0: the leaders may be former ones */
    int64_t got_ms;   /* after the last response */
    int64_t *without_id;
};

/* Begins with the records from this offset on, which are newer than since_ms. */
void lane_begin_at(struct lane *l, int64_t offset, int64_t since_ms);
struct poll_item lane_request(const struct lane *l, const struct view_topic *t,
                              int64_t early_from_ms);
void lane_take(struct lane *l, const struct lane_context *c, const struct poll_item *item);

/* The offset below which all committed records have been added to the join. */
int64_t lane_settled(const struct lane *l);
/* It has added every record that was readable, or for replies committed, at this time; 0: none. */
int64_t lane_complete_ms(const struct lane *l);
/* No record that it adds from now on was readable before this time. */
int64_t lane_remaining_from_ms(const struct lane *l);
/* All replies below the result were committed before this time. It is at most lane_settled. */
int64_t lane_replies_before(const struct lane *l, int64_t time_ms);
bool lane_is_behind(const struct lane *l); /* the next poll will find records */
void lane_free(struct lane *l);

#endif
