/* Shared by the files that implement Fetch: building the response, validating followers, and
 * choosing the replica that a consumer reads from. */
#ifndef KAFKA_FETCH_H
#define KAFKA_FETCH_H

#include "broker/partitions/fetch_read.h"
#include "broker/sessions/fetch_session.h"

static inline struct request_row *fetch_row(const struct fetch_part *part)
{
    return part->work->owner;
}

static inline bool fetch_is_by_standby(const struct request_row *row)
{
    return row->conn && row->conn->is_link;
}

/* c is NULL if the connection is gone. */
static inline enum audience fetch_audience(const struct conn *c, bool searches)
{
    if (c && c->backs_up)
        return AUDIENCE_BACKUP;
    return searches || (c && !conn_is_application(c)) ? AUDIENCE_TOOL : AUDIENCE_APPLICATION;
}

/* ---- fetch_response.c ---- */

/* Looks up the requested topic by name or ID. */
struct topic_row *fetch_topic(const struct broker *b, const struct request_row *row,
                              const struct wire_fetch_request_topic *in);
/* For read_committed, collects the aborted transactions in the ranges found. Must run in the
 * step that found the ranges, because the log may forget the transactions while the ranges are
 * read into memory. */
void fetch_find_aborted(struct request_row *row);
void fetch_stop_listening(const struct fetch_work *work); /* to its session, if any */
/* Sends the response with the ranges found. */
void fetch_answer(struct broker *b, struct request_row *row);
/* Rejects the whole request with one error. */
void fetch_refuse(struct broker *b, struct request_row *row, int16_t error);

/* ---- fetch_replica.c ---- */

/* Identifies the requester: sets *follower to its node ID, or to -1 for a consumer. `proven` is
 * the connection's authenticated node. Returns 0 or an error for the whole request. */
int16_t fetch_who(const struct request_row *row, int32_t proven, int32_t *follower);
/* Has the follower's log, or a consumer's position, diverged from this log? (KIP-320, KIP-595)
 * Also true, but without part->diverges, while the answer waits for a download from the tier. */
bool fetch_has_parted(struct broker *b, struct fetch_part *part);
/* For a follower or a standby that will begin at `start`. In the work's arena. */
struct slice fetch_producers_at_start(const struct fetch_part *part, int64_t start);
/* Records the progress that the follower reports, before anything is read for it. */
int16_t fetch_progress(struct broker *b, struct fetch_part *part,
                       const struct wire_fetch_request_partition *in);

/* ---- fetch_nearest.c: consumers that name their rack ---- */

/* For an existing partition that this node does not lead: points the part at the local replica,
 * redirects it to the leader, or sets an error. */
void fetch_begin_following(struct broker *b, struct fetch_part *part, const struct topic_row *t,
                           int32_t index);
/* Returns true if the consumer is redirected instead of being served here. */
bool fetch_send_on(const struct broker *b, struct fetch_part *part);
/* Counts a response in which this node, as leader, redirects the connection's consumer. */
void fetch_count_sent_on(const struct broker *b, struct conn *c);

#endif
