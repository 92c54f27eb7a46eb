/* Connections and their requests (conn.c): who asks, and the order of answers. */
#ifndef BROKER_CONN_H
#define BROKER_CONN_H

#include "broker/state.h"
#include "policy/caller.h"

struct fetch_session;
struct login;

struct conn {
    uint64_t id;
    uint64_t order;       /* higher for one that was opened later */
    int32_t node;         /* PEER_CLIENT, PEER_UNPROVEN, or the node of a replica connection */
    struct slice peer;    /* owned text */
    struct caller caller; /* its one principal and credential, however it came in (login.h) */
    int64_t expires_ms;   /* of that credential, as Unix time; 0: never */
    uint32_t listener;    /* by which it came: broker_visitor.listener */
    bool login_needed;    /* until then it is served what a login takes, and nothing else */
    bool by_api;          /* the admin listener has handed it over */
    bool backs_up;        /* as in broker_visitor */
    bool administers;     /* by_api, and its caller is an administrator in the present view */
    struct login *login;  /* owned; NULL: it has not begun to log in */
    struct deadline login_by;
    int64_t login_until_ms;  /* then it must have logged in again; 0: never */
    uint32_t login_requests; /* before it had logged in */
    char client_id[64];      /* of the last request, cut */
    char software[BROKER_SOFTWARE_NAME_MAX * 2 + 2]; /* "name/version" from ApiVersions v3+ */
    struct request_row *first, *last; /* requests whose answers are not sent, in order */
    uint32_t pending;
    struct fetch_session *session; /* owned; NULL: none */
    uint32_t sent_on;         /* answers that named a nearer replica (kafka/fetch_nearest.c), */
    int64_t sent_on_until_ms; /* counted until then */
    struct quota_payer payer; /* quotas.h */
    struct deadline rest;     /* until then it is not read from */
    unsigned rest_kinds;      /* the quotas for which it pauses, as bits */
    struct rights *rights;    /* owned; NULL: nothing was asked for yet (permissions.c) */
    bool closing;             /* EFFECT_CLOSE was given: nothing more is sent */
    bool pumping;
};

/* c NULL: the connection is gone. */
static inline struct slice conn_principal(const struct conn *c)
{
    return c ? caller_principal(&c->caller) : SLICE_LIT("anonymous");
}

enum row_state {
    ROW_QUEUED, /* not begun: its handler waits until it is the head (Fetch) */
    ROW_ACTIVE, /* begun, answer not ready */
    ROW_DONE,   /* answer ready, waits for those before it */
};

struct request_row {
    uint64_t id;       /* never reused */
    uint64_t conn_id;  /* 0: this node itself asks */
    struct conn *conn; /* in its list; NULL: the connection is gone, or no answer is wanted */
    struct request_row *next; /* in the connection's list, or in the free list */
    const struct handler *handler;
    enum row_state state;
    struct wire_request_header header; /* slices in frame */
    struct buf *frame;                 /* owned reference; NULL once nobody needs it */
    struct slice body;                 /* of the frame, after the header */
    struct arena arena;                /* kept from use to use */
    struct deadline deadline;
    int64_t received_ms;
    void *request;                 /* decoded, in the arena */
    void *work;                    /* the handler's own, in the arena */
    uint32_t left;                 /* parts that are not answered yet */
    uint32_t catalogue_waits;      /* requests to the catalogue under way for it */
    bool no_answer;                /* it stands in no line: handler.unanswered */
    struct request_row *wait_next; /* in the line for producer ids */
    bool dirty;                    /* on the broker's list of fetches to look at again */
    struct request_row *dirty_next;
    struct send_part *send; /* the answer, in the arena */
    size_t send_n;
    uint64_t send_bytes;
};

/* What is done with the requests of one Kafka API. */
struct handler {
    bool when_head; /* begin only when every earlier request of the connection is answered */
    /* Decoded request in row->request. Answers at once or leaves the row ROW_ACTIVE. */
    void (*begin)(struct broker *b, struct request_row *row);
    /* It asks for no answer, and so stands in no line. NULL: none does. */
    bool (*unanswered)(const struct conn *c, const struct request_row *row);
    /* What the row waits for is there: all its parts are settled, or it is to be looked at again.
     * NULL: it waits for nothing of the broker's. */
    void (*resume)(struct broker *b, struct request_row *row);
    /* A later request of the connection waits behind this one. NULL: it does not care. */
    void (*hurry)(struct broker *b, struct request_row *row);
    /* The deadline has passed; must answer. NULL: the handler sets none. */
    void (*expire)(struct broker *b, struct request_row *row);
    /* The connection is gone: leave every list. Returns false when the row must live on until its
     * parts have come back (it frees itself then). NULL: nothing to do. */
    bool (*abandon)(struct broker *b, struct request_row *row);
    /* The group room answers what it was asked for this row. NULL: it is not asked. */
    void (*group_reply)(struct broker *b, struct request_row *row, const struct group_reply *r);
    /* The version is not served, and nothing was decoded. NULL: the connection is closed. */
    void (*unknown_version)(struct broker *b, struct request_row *row);
};

void conn_open(struct broker *b, const struct event *ev);
/* By which it came; NULL: the first one, or it is a node. */
const struct broker_listener *conn_listener(const struct broker *b, const struct conn *c);
void conn_view_moved(struct broker *b); /* clients may have to go, or may come again */
void conn_gone(struct broker *b, uint64_t id);
void conn_request(struct broker *b, uint64_t id, struct buf *frame);
void conn_close(struct broker *b, struct conn *c, const char *why); /* EFFECT_CLOSE, once */
/* The same where nobody broke the protocol: the log is the caller's. `why` outlives the step. */
void conn_end(struct broker *b, struct conn *c, const char *why);
void conn_free_all(struct broker *b);
/* Error 31 when a client names itself a replica: only nodes do, on the replica port. */
int16_t conn_check_replica(const struct request_row *row, int32_t replica_id);

/* Encodes `response` as the row's answer and sends it when its turn has come. The row may be freed
 * by this: do not touch it afterwards. */
void row_answer(struct broker *b, struct request_row *row, const void *response);
/* The same, already encoded: parts in the row's arena, with the length prefix. */
void row_answer_parts(struct broker *b, struct request_row *row, struct send_part *part, size_t n,
                      uint64_t size_bytes);
/* Answers one that stands in no line: to the node that asked, or to this one itself. Frees it. */
void row_answer_aside(struct broker *b, struct request_row *row, const void *response);
/* A request of this node to itself. The frame, without its length, is taken. */
void row_begin_own(struct broker *b, struct buf *frame);
/* Frees a row without an answer (acks=0, or its connection is gone). */
void row_drop(struct broker *b, struct request_row *row);
void row_set_deadline(struct broker *b, struct request_row *row, int64_t wait_ms);
struct request_row *row_by_id(const struct broker *b, uint64_t id); /* NULL: gone */
/* b->out: room for the length, and the response header. wire_end_frame(&b->out, 0, cut) ends it. */
void row_begin_answer(struct broker *b, const struct request_row *row);
static inline struct slice text_or_null(const char *s) /* for error messages of an answer */
{
    return s ? slice_str(s) : SLICE_NULL;
}

#endif
