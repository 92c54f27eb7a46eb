/* What the files about fetching from leaders share. */
#ifndef BROKER_PARTITIONS_FETCHER_H
#define BROKER_PARTITIONS_FETCHER_H

#include "broker/partitions/partition.h"

/* A partition that the leader's session is to forget. */
struct fetch_gone {
    struct topic_id topic;
    int32_t index;
};

/* A Fetch to a leader that is not answered yet. */
struct fetch_sent {
    int32_t correlation_id;
    int64_t sent_ms, deadline_ms;
    bool full;       /* it names all and begins a session */
    bool no_records; /* it only ends the wait of the one before it */
};

/* Received batches for which the journal had no room yet. */
struct fetch_backlog {
    struct topic_id topic;
    int32_t index, leader_epoch;
    int64_t offset;        /* the log end after which they belong */
    struct buf *frame;     /* owned */
    struct slice records;  /* in the frame */
    int64_t unsigned_from; /* as in the response */
};

/* All that this node follows from one other node. One Fetch is under way, also while what the last
 * one brought is written and synced; a second one only to tell the leader of partitions that the
 * first, which waits there, does not name: the leader then answers the first at once. The second
 * asks for no records, because they would repeat those of the first. How far the disk is, a message
 * without an answer tells meanwhile. */
enum { FETCHER_SENT_MAX = 2 };
struct fetcher {
    struct fetcher *next; /* in the broker's list */
    int32_t node;
    struct partition *first, *last; /* in the order of the next request */
    size_t partitions_n;
    size_t unsynced_n;            /* partitions with fetched records that are not stable yet */
    size_t paused_n;              /* partitions in a pause */
    int64_t pause_end_ms;         /* none of these pauses ends earlier */
    LIST_HEAD(, partition) stale; /* of which something is new to the leader */
    bool open;                    /* it has answered on this connection */
    int32_t session_id;           /* the leader's; 0: none, the next Fetch names all */
    int32_t session_epoch;        /* of the next Fetch */
    struct fetch_gone *gone;      /* owned */
    size_t gone_n, gone_cap;
    struct fetch_backlog *backlog; /* owned; nothing is fetched until it is empty */
    size_t backlog_n, backlog_cap;
    struct fetch_sent sent[FETCHER_SENT_MAX];
    size_t sent_n;
    int32_t correlation_id;
    bool changed;      /* partitions that the request under way does not name may be fetched */
    int64_t again_ms;  /* no request before */
    int64_t report_ms; /* until then, the next Fetch waits for the sync of what the last brought */
    int64_t wake_ms;   /* when to look at it again; INT64_MAX: when something happens */
    uint32_t failures; /* of the connection, in a row */
    int64_t unanswered_since_ms; /* of the first request that failed since the last response */
    int64_t receiving_ms;        /* when a part of a long response last arrived */
    struct recent_seconds late;
    uint32_t timeouts; /* since the leader was last prompt for a while */
    int64_t slow_ms;   /* when a response was last slow or missing */
};

enum {
    FETCH_VERSION = 16,
    FETCHER_REPORT_WAIT_MS = 5,          /* for a sync that is expected to take less than 0.5 ms */
    FETCHER_REPORT_MAX_BYTES = 64 << 10, /* of a response after which the next Fetch waits */
};

/* ---- follow.c: the partitions of a fetcher ---- */

void fetcher_follow(struct broker *b, struct partition *p, int32_t node);
void fetcher_leave(struct broker *b, struct partition *p);
void fetcher_rotate(struct fetcher *f, struct partition *p); /* it comes last in the next request */
void fetcher_untouch(struct partition *p); /* the leader has been sent its changes */
void fetcher_set_asked(struct partition *p, bool is_in_session);
/* The partition's next fetch waits until its log is stable to its end. */
void fetcher_bar(struct broker *b, struct partition *p);
void fetcher_appended(struct broker *b, struct partition *p); /* records that it fetched */
void fetcher_moved(struct broker *b, struct partition *p);
void fetcher_changed(struct broker *b, struct fetcher *f); /* there is something new to tell */
void fetcher_pause(struct broker *b, struct partition *p); /* after an error of one partition */
void fetcher_rest(struct broker *b, struct partition *p, int64_t until_ms); /* not fetched before */
void fetcher_resume(struct broker *b, struct partition *p); /* the cause of its pause is gone */
void fetcher_succeeded(struct partition *p); /* the next pause is a short one again */
/* Ends the pauses that are over. Returns when the next one will be. */
int64_t fetcher_end_pauses(struct broker *b, struct fetcher *f);
struct fetcher *fetcher_of(struct broker *b, int32_t node); /* NULL: nothing is followed there */

/* ---- fetcher.c: when to ask ---- */

void fetcher_closed(struct broker *b, int32_t node);
void fetcher_response(struct broker *b, int32_t node, struct buf *frame); /* takes it */
void fetchers_room(struct broker *b); /* the journal may have more room */
void fetchers_step(struct broker *b); /* before the end of each step: sends what can be sent */
int64_t fetchers_deadline_ms(const struct broker *b);
void fetchers_free(struct broker *b);

/* ---- fetcher_request.c ---- */

/* A Fetch of all that may be fetched, if there is anything. */
void fetcher_send(struct broker *b, struct fetcher *f, const struct view_node *to);
/* An empty Fetch without a session, to which the leader responds at once. */
void fetcher_send_empty(struct broker *b, struct fetcher *f, const struct view_node *to);
/* While a Fetch is under way: what the disk has done since, if it has done anything. */
void fetcher_tell(struct broker *b, struct fetcher *f, const struct view_node *to);

/* ---- fetcher_copy.c: replicas that a reassignment adds, held to a rate ---- */

void copy_begin(struct partition *p); /* it follows another leader */
int32_t copy_max_bytes(const struct broker *b, const struct partition *p); /* of one Fetch */
/* An answer brought so many bytes, 0 too: it may have to rest. */
void copy_took(struct broker *b, struct partition *p, size_t n);

/* ---- fetcher_link.c: the quality of the connection ---- */

/* When a Fetch that is sent now is abandoned. */
int64_t fetcher_link_deadline_ms(const struct broker *b, const struct fetcher *f);
/* held_ms: how long the leader kept the request; -1: unknown. */
void fetcher_link_answered(const struct broker *b, struct fetcher *f, const struct fetch_sent *sent,
                           int32_t held_ms, size_t size_bytes);
void fetcher_link_failed(const struct broker *b, struct fetcher *f); /* before `sent` is emptied */
void fetcher_link_receiving(struct broker *b, int32_t node);         /* EVENT_PEER_RECEIVING */
/* For a fetcher with neither partitions nor requests. Returns true if it must be kept. */
bool fetcher_link_probe(struct broker *b, struct fetcher *f);

/* ---- fetched.c: answers of leaders ---- */

/* Checks and appends the batch at the front of `rest`. ERR_UNAVAILABLE: no room now.
 * unsigned_from: as in the response. */
int fetched_append_one(struct broker *b, struct partition *p, struct buf *frame, struct slice *rest,
                       int64_t unsigned_from, struct err *err);
/* correlation_id: of the request. False: the answer makes no sense. */
bool fetched_take(struct broker *b, struct fetcher *f, int32_t correlation_id,
                  const struct wire_fetch_response *resp, struct buf *frame);
/* Appends what fits now, and drops what no longer belongs to its log. */
void fetched_append_backlog(struct broker *b, struct fetcher *f);
void fetched_free_backlog(struct fetcher *f);

#endif
