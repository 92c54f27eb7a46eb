/* Fetches, and what they wait for (fetch_wait.c). A row that may go on is handed to its handler
 * (resume). */
#ifndef BROKER_FETCH_WAIT_H
#define BROKER_FETCH_WAIT_H

#include "broker/conn.h"
#include "broker/partition.h"
#include "log/gaps.h"

struct fetch_session;
struct session_part;

/* Versions: with an error of the whole answer, topic ids, replica_state, addresses of leaders. */
enum { FETCH_TOP_ERROR = 7, FETCH_BY_ID = 13, FETCH_REPLICA_STATE = 15, FETCH_WITH_LEADERS = 16 };

struct fetch_part {
    struct request_row *row;
    struct session_part *session_part; /* when the work has a session */
    struct partition *partition;       /* NULL: answered with error */
    struct fetch_part *prev, *next;    /* in the partition's list of waiters */
    bool waiting;
    int64_t offset;
    int64_t from;       /* where the log is read: there is no record from offset up to here */
    int32_t from_epoch; /* leader epoch in which that was found */
    int64_t max_bytes;
    uint64_t room;       /* bytes that it may have in the response, */
    bool is_first;       /* or more, since no partition before it has records */
    int32_t epoch;       /* leader epoch that the reader knows, -1: it does not say */
    int32_t last_epoch;  /* of the reader's last record, -1: it does not say */
    uint64_t seen_bytes; /* plog_size_bytes when last looked at; UINT64_MAX: not all was visible */
    bool diverges;
    bool has_readers; /* consumers read from the follower that asks */
    bool sent_on;     /* the consumer is to read elsewhere (KIP-392): */
    int32_t replica;
    int64_t start; /* of a follower's log */
    int32_t diverging_epoch;
    int64_t diverging_end;
    int16_t error;
    struct plog_range range;
    bool is_sifted;            /* the range has been searched for gaps */
    struct plog_sifted sifted; /* what is sent of it; without pieces, all. In the row's arena */
    uint32_t pieces_cap;
    struct wire_fetch_response_aborted_transaction *aborted; /* within it; in the row's arena */
    int32_t aborted_n;
    uint64_t read_id;   /* EFFECT_READ under way; 0: none */
    int32_t read_epoch; /* leader epoch when it was asked for */
};

struct fetch_work {
    struct fetch_part *part;
    uint32_t parts_n;
    uint64_t known_bytes; /* found at the last look, plus what was appended since */
    uint32_t reads;       /* EFFECT_READ under way */
    bool reading;         /* they were asked for: it is answered when they are back */
    bool expired;
    bool
        hides_gaps; /* a Kafka client's; replicas and Writ's commands get the log as it is stored */
    uint32_t pieces, searches; /* since all parts were last looked at */
    bool committed;            /* a consumer with isolation.level=read_committed */
    bool has_rack;    /* a consumer that says where it stands: it may read from followers */
    int32_t follower; /* node of the follower that asks; -1: a consumer */
    uint64_t broker_epoch;
    uint64_t view_version;         /* by whose rules the reader was let in */
    struct fetch_session *session; /* its connection's, when the answer names only what is new */
};

void fetch_mark(struct broker *b,
                struct request_row *row);       /* it is looked at before the step ends */
void fetch_link(struct fetch_part *part);       /* it waits for its partition */
void fetch_unlink_all(struct fetch_work *work); /* its parts wait no more */
/* part->range comes into memory; then work->reads is one less, and at 0 the row goes on. */
void fetch_ask_read(struct broker *b, struct fetch_part *part);
void fetch_read_done(struct broker *b, uint64_t id, int status);
/* The log cannot be read at part->from: the part gets no records, and perhaps an error. */
void fetch_unreadable(const struct broker *b, struct fetch_part *part);
/* Is this node for the part's partition what its reader may read from? */
bool fetch_role_serves(const struct fetch_part *part);
void fetch_leave(struct broker *b, struct request_row *row); /* it waits for nothing any more */

/* ---- what happens to a partition (waiters.c) ---- */

/* Stable, written or start offset moved, or (visible) the high watermark. */
void fetch_moved(struct broker *b, struct partition *p, bool visible);
/* Followers that wait are to hear of another log start. */
void fetch_start_moved(struct broker *b, struct partition *p);
/* This node's role for the partition has changed: who waits is looked at again. */
void fetch_role_moved(struct broker *b, struct partition *p);
void fetch_repaired(struct broker *b, struct partition *p); /* less of it may be damaged */
void fetch_fail_all(struct broker *b, struct partition *p, int16_t error);
void fetch_print_metrics(const struct broker *b, struct bytes *out); /* of sessions and racks */
void fetch_look_again(struct broker *b); /* before the end of each step: rows that may go on */

#endif
