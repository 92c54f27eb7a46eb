/* Connections and their requests: the caller's identity and the order of responses. */
#ifndef BROKER_SESSIONS_CONN_H
#define BROKER_SESSIONS_CONN_H

#include "broker/state.h"
#include "policy/access/caller.h"
#include "usage/connections.h"

#include <sys/queue.h>

struct fetch_session;
struct login;
struct share_session;

struct conn {
    uint64_t id;
    uint64_t order;        /* higher for one that was opened later */
    int32_t node;          /* PEER_CLIENT, PEER_UNPROVEN, or the node of a replica connection */
    struct slice peer;     /* owned text */
    struct caller caller;  /* the only principal and credential, however authenticated (login.h) */
    struct holder *holder; /* to which its usage is charged; a reference (conn_set_holder) */
    int64_t expires_ms;    /* of that credential, as Unix time; 0: never */
    uint32_t listener;     /* as in broker_visitor.listener */
    bool login_needed;     /* only login requests are served until it logs in */
    bool by_gateway;       /* on behalf of an HTTP client, or of the gateway itself */
    bool by_api;           /* handed over by the admin listener */
    bool backs_up;         /* as in broker_visitor */
    bool is_link;          /* of the other site: backs_up, with a token of the role standby */
    bool administers;      /* by_api, and an administrator in the current view */
    struct login *login;   /* owned; NULL: no login has begun */
    struct deadline login_by;
    char request_id[BROKER_REQUEST_ID_SIZE];         /* as in broker_visitor */
    int64_t login_until_ms;                          /* deadline to reauthenticate; 0: none */
    uint32_t login_requests;                         /* requests received before the login */
    char client_id[64];                              /* of the last request, truncated */
    char software[BROKER_SOFTWARE_NAME_MAX * 2 + 2]; /* "name/version" from ApiVersions v3+ */
    struct request_row *first, *last;                /* requests with unsent responses, in order */
    uint32_t pending;
    uint64_t expected_again_bytes;     /* see quotas_expect_again */
    struct fetch_session *session;     /* owned; NULL: none */
    LIST_HEAD(, share_session) shares; /* owned list */
    uint32_t sent_on;                  /* redirects to a nearer replica (kafka/fetch_nearest.c) */
    int64_t sent_on_until_ms;          /* when sent_on is reset */
    struct quota_payer payer;          /* quotas.h */
    struct deadline rest;              /* reading is paused until then */
    unsigned rest_kinds;               /* the quotas for which it pauses, as bits */
    struct rights *rights;             /* owned; NULL until first needed (permissions.c) */
    bool closing;                      /* EFFECT_CLOSE was emitted; nothing more is sent */
    bool hung_up;                      /* the client has closed its side */
    bool is_ready;                     /* in sessions.ready */
    TAILQ_ENTRY(conn) ready_link;

    /* isolation.h */
    int64_t dismiss_ms;    /* when it has waited long enough; 0: it does not wait */
    bool is_dismissed;     /* it is closed when its requests have been answered */
    bool is_served;        /* its latest read or write was of use */
    bool has_old_metadata; /* it has asked for them during the isolation */
    struct diversion {
        bool is_reader;   /* librdkafka has fetched on it, or asked for the leaders of topics */
        bool is_possible; /* its latest Fetch had a partition with another replica */
        bool is_useless;  /* it has made a request for which only a disconnection helps */
        uint32_t count;   /* selects the replica */
        int64_t until_ms;
    } diversion;

    /* conn_limit.c */
    struct connection place;
    struct broker_timer refusal; /* closes it; `closing` is set already */
    bool is_beyond_limit;

    /* backlog.c */
    struct holder *writer; /* NULL before its first write; sessions.backlog has a reference */
    TAILQ_ENTRY(conn) backlog_link;
    bool is_backlogged; /* reading is paused */
};

/* c is NULL if the connection is gone. */
static inline struct slice conn_principal(const struct conn *c)
{
    return c ? caller_principal(&c->caller) : SLICE_LIT("anonymous");
}

/* Is it a Kafka client, as opposed to another node or one of Writ's own commands? */
static inline bool conn_is_application(const struct conn *c)
{
    return c->node == PEER_CLIENT && !c->by_api;
}

static inline bool conn_has_private_apis(const struct conn *c)
{
    return c->by_api || c->by_gateway;
}

/* Call when the connection's caller has been set or has changed. */
static inline void conn_set_holder(struct broker *b, struct conn *c)
{
    struct holder *former = c->holder;
    c->holder = account_client(b->account, conn_principal(c), access_host(c->peer));
    holder_unref(former);
}

enum row_state {
    ROW_QUEUED, /* not begun; waits to be first in the list (Fetch), or for a quota */
    ROW_DUE,    /* in sessions.due; begins in this step */
    ROW_ACTIVE, /* begun, response not ready */
    ROW_DONE,   /* response ready; waits for earlier responses */
    ROW_SENT,   /* is freed in this step */
};

struct request_row {
    uint64_t id; /* never reused */
    uint64_t conn_id;
    struct conn *conn;        /* NULL: the connection is gone, or no response is wanted */
    struct request_row *next; /* in the connection's list, or in the free list */
    STAILQ_ENTRY(request_row) due_link;
    const struct handler *handler;
    enum row_state state;
    struct wire_request_header header; /* slices in frame */
    struct buf *frame;                 /* owned reference; NULL once no longer needed */
    struct slice body;                 /* of the frame, after the header */
    struct arena arena;                /* kept when the row is reused */
    struct deadline deadline;
    int64_t received_ms;
    void *request;                 /* decoded, in the arena */
    void *work;                    /* the handler's state, in the arena */
    uint32_t left;                 /* parts that are not yet settled */
    uint32_t catalogue_waits;      /* its pending requests to the catalogue */
    bool no_answer;                /* not in the connection's list; see handler.unanswered */
    bool is_unsupported;           /* its version is not served, so `request` is NULL */
    struct request_row *wait_next; /* in the queue for producer IDs */
    struct send_part *send;        /* the response, in the arena */
    size_t send_n;
    uint64_t send_bytes;
    struct holder *writer; /* of a write; sessions.backlog has a reference */
    int64_t backlog_bytes;
};

/* The callbacks that handle the requests of one Kafka API. */
struct handler {
    bool when_head; /* begin only after the responses to all earlier requests */
    /* Starts the decoded request in row->request. Responds at once or leaves the row ROW_ACTIVE. */
    void (*begin)(struct broker *b, struct request_row *row);
    /* Returns true if the request expects no response, and so is not queued. NULL: all expect
     * one. */
    bool (*unanswered)(const struct conn *c, const struct request_row *row);
    /* Called when all parts of the row are settled, or the row must be rechecked. NULL: the row
     * never waits for the broker. */
    void (*resume)(struct broker *b, struct request_row *row);
    /* Called when a later request of the connection is waiting behind this one, or it waits in
     * vain at an isolated node. May be NULL. */
    void (*hurry)(struct broker *b, struct request_row *row);
    /* Called when the deadline has passed; must respond. NULL: the handler sets no deadline. */
    void (*expire)(struct broker *b, struct request_row *row);
    /* Called when the connection is gone; removes the row from all lists. Returns false if the
     * row must stay until its parts have completed, when it frees itself. NULL: nothing to do. */
    bool (*abandon)(struct broker *b, struct request_row *row);
    /* Receives the group module's reply for this row. NULL: the handler does not use that
     * module. */
    void (*group_reply)(struct broker *b, struct request_row *row, const struct group_reply *r);
    /* Called for an unsupported version, with nothing decoded. NULL: the connection is closed. */
    void (*unknown_version)(struct broker *b, struct request_row *row);
};

void conn_open(struct broker *b, const struct event *ev);
/* The connection's listener; NULL for the first listener and for connections of nodes. */
const struct broker_listener *conn_listener(const struct broker *b, const struct conn *c);
/* No request begins until conn_view_moved, because some topics still belong to the old view. */
void conn_view_moves(struct broker *b);
void conn_view_moved(struct broker *b); /* may disconnect or readmit clients */
void conn_gone(struct broker *b, uint64_t id);
void conn_request(struct broker *b, uint64_t id, struct buf *frame);
/* Sends the responses that are ready, and then emits EFFECT_CLOSE, once. */
void conn_close(struct broker *b, struct conn *c, const char *why);
/* The same without a protocol violation; the caller does the logging. `why` must outlive the
 * step. */
void conn_end(struct broker *b, struct conn *c, const char *why);
/* Closes each client's connection as soon as its requests have been answered. */
void conn_stop_all(struct broker *b);
void conn_free_all(struct broker *b);
/* Returns CLUSTER_AUTHORIZATION_FAILED (31) if a client claims to be a replica. Only nodes may,
 * on the replica port. */
int16_t conn_check_replica(const struct request_row *row, int32_t replica_id);

/* Encodes `response`, which is sent later in this step or when its turn comes. No other request
 * begins during the call. A row without a connection is freed, so do not use it afterwards. */
void row_answer(struct broker *b, struct request_row *row, const void *response);
/* The same, already encoded: parts in the row's arena, with the length prefix. */
void row_answer_parts(struct broker *b, struct request_row *row, struct send_part *part, size_t n,
                      uint64_t size_bytes);
/* Frees a row without responding (acks=0, or its connection is gone). */
void row_drop(struct broker *b, struct request_row *row);
void row_set_deadline(struct broker *b, struct request_row *row, int64_t wait_ms);
struct request_row *row_by_id(const struct broker *b, uint64_t id); /* NULL: gone */
/* Describes the requester for a group coordinator; the texts are in the row's arena. */
struct group_call row_group_call(struct request_row *row, uint32_t part);
/* The completions of coordinators, which know a row only by its ID. It may be gone. */
void row_group_reply(struct broker *b, const struct group_reply *reply);
void row_resume(struct broker *b, uint64_t id);
/* Starts a response in b->out: space for the length, then the header. Finish it with
 * wire_end_frame(&b->out, 0, cut). */
void row_begin_answer(struct broker *b, const struct request_row *row);
static inline struct slice text_or_null(const char *s) /* for error messages in responses */
{
    return s ? slice_str(s) : SLICE_NULL;
}

#endif
