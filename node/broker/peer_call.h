/* Calls from one broker to another (docs/internals/broker.md). A call can be lost, delayed
 * or, when its sender retries, repeated, so every handler must tolerate all three. Calls share
 * the connection on which the sender fetches, but do not wait behind its Fetch requests. */
#ifndef BROKER_PEER_CALL_H
#define BROKER_PEER_CALL_H

#include "base/arena.h"
#include "base/buf.h"
#include "broker/idmap.h"
#include "broker/pending.h"

/* These numbers are sent between nodes. */
enum peer_call_kind {
    PEER_CALL_NONE = 0,
    PEER_CALL_QUARANTINE = 1,   /* store rejected records (quarantine.h) */
    PEER_CALL_ONCE = 2,         /* are these IDs stored? (once_ask.h) */
    PEER_CALL_TXN_POSTS = 3,    /* one-way: permits, markers and their results (txn/post.h) */
    PEER_CALL_COPY = 4,         /* send a copy of damaged offsets (repair_peer.h) */
    PEER_CALL_OBJECT_CLAIM = 5, /* do these objects exist? (objects/store.h) */
    PEER_CALL_OBJECT_SCAN = 6,  /* which objects do records name? (objects/serve.h) */
    PEER_CALL_OBJECT_DROP = 7,  /* delete these chunks (objects/serve.h) */
    PEER_CALL_QUEUE_OPEN = 8,   /* take over the state of a queue (queue_calls.h) */
    PEER_CALL_QUEUE_SAVE = 9,   /* store its changes */
    PEER_CALL_QUEUE_ASK = 10,   /* where does its partition end? close it */
    PEER_CALL_COMPARE = 11,     /* may this replica delete records? (compare_ask.c) */
    PEER_CALL_POSITIONS = 12,   /* how far have groups read? (positions_ask.h) */
    PEER_CALL_QUEUE_ACKS = 13,  /* apply what a member sent to the former leader (queue_calls.h) */
    PEER_CALL_QUEUE_ALONE = 14, /* give this member no records for now */
    PEER_CALL_OBJECT_LOCATE = 15,  /* where are this object's chunks? (objects/locate.c) */
    PEER_CALL_TEAM_STORAGE = 16,   /* how many bytes do teams have there? (team_storage.h) */
    PEER_CALL_LEAD_CHECK = 17,     /* is this the newest leader epoch? (lead_check.h) */
    PEER_CALL_COMMITTED = 18,      /* one-way: groups have committed so far (committed_call.h) */
    PEER_CALL_COPIES = 19,         /* read or delete a queue's redriven letters (copies_call.h) */
    PEER_CALL_QUEUE_LIST = 20,     /* which queues must this leader open? (queue_calls.h) */
    PEER_CALL_COMPACTION = 21,     /* one-way: followers may compact so far (superseded.h) */
    PEER_CALL_WAITING = 22,        /* do retries or dead letters wait? (waiting_call.h) */
    PEER_CALL_WAITING_NOTICE = 23, /* one-way: some have begun to wait */
    PEER_CALL_ONCE_QUERIES = 24,   /* PEER_CALL_ONCE for several batches (once_query.h) */
    PEER_CALL_ONCE_PAGE = 25,      /* list the IDs of this partition (once_summary.h) */
    PEER_CALL_KINDS,
};

enum {
    PEER_CALL_VERSION = 0,
    PEER_CALL_PRINCIPAL_MAX = 256,
    PEER_CALL_RECEIVING_MS = 1000, /* no call expires this soon after bytes of a long response */
    PEER_CALL_EXTENSION_MAX_MS = 30000, /* of its timeout, for that reason */
    PEER_CALLS_SERVED_MAX = 65536,      /* received and not yet replied to */
};

/* ---- the caller: peer_call.c ---- */

struct peer_request {
    enum peer_call_kind kind;
    int32_t node;           /* may be this node */
    struct slice principal; /* on whose behalf; empty: the node's own */
    int32_t timeout_ms;
    struct slice payload; /* copied */
};

/* Lives in the caller's memory. Zero-initialize it and set `done`. */
struct peer_call {
    /* Called exactly once unless the call is cancelled, and never from within peer_call. The
     * response is borrowed. The error is 0, the handler's, or one of these:
     *   REQUEST_TIMED_OUT, NETWORK_EXCEPTION   the call may or may not have been served
     *   BROKER_NOT_AVAILABLE                   the view has no address for the node
     *   UNSUPPORTED_VERSION                    the node lacks this kind
     *   CORRUPT_MESSAGE                        the response cannot be decoded */
    void (*done)(struct broker *b, struct peer_call *call, int16_t error, struct slice response);
    void *arg;
    int32_t id; /* 0: not pending */
    int32_t node;
    enum peer_call_kind kind;
    struct broker_timer timer;
    int64_t latest_ms; /* to which the timer may be extended */
};

void peer_call(struct broker *b, struct peer_call *call, const struct peer_request *request);
void peer_call_cancel(struct broker *b, struct peer_call *call); /* it need not be pending */
/* Sends a call that has no response and no deadline. */
void peer_send(struct broker *b, const struct peer_request *request);
bool peer_is_reachable(const struct broker *b, int32_t node); /* this node, or has an address */

static inline bool peer_call_is_pending(const struct peer_call *call)
{
    return call->id != 0;
}

/* Calls have negative correlation IDs, and a follower's Fetch requests have positive ones. */
bool peer_is_response(struct slice frame);
void peer_calls_response(struct broker *b, int32_t node, struct slice frame);
void peer_calls_receiving(struct broker *b, int32_t node);
void peer_calls_closed(struct broker *b, int32_t node);
/* Completes the calls whose results came from this node. Returns false if there were none. */
bool peer_calls_step(struct broker *b);
void peer_calls_check_invariants(const struct broker *b);

/* ---- the receiver: peer_serve.c ---- */

/* Sends a frame, which it takes, on a connection if that is still open. */
typedef void peer_responder(struct broker *b, uint64_t conn, struct buf *frame);

/* A received call. It is valid until peer_reply. */
struct peer_incoming {
    enum peer_call_kind kind;
    struct slice principal;
    int32_t timeout_ms;   /* how long the caller waits */
    struct slice payload; /* in buf */
    struct buf *buf;
    struct arena arena; /* for the handler's state */

    int32_t correlation_id; /* 0: one-way; see peer_call_is_later */

    /* How to respond; not for handlers. */
    uint64_t id, conn;
    peer_responder *respond; /* NULL: the caller is this node */
};

/* Did the caller make the call with this correlation ID after the one with `earlier`? Both must
 * come from one process, and be fewer than 2^30 calls apart. */
static inline bool peer_call_is_later(int32_t correlation_id, int32_t earlier)
{
    uint32_t distance = ((uint32_t)earlier - (uint32_t)correlation_id) & INT32_MAX;
    return distance > 0 && distance < INT32_MAX / 2;
}

/* Serves one kind of call. It must call peer_reply, now or later, also for a one-way call. */
typedef void peer_handler(struct broker *b, struct peer_incoming *in);

/* Copies the response and frees `in`. */
void peer_reply(struct broker *b, struct peer_incoming *in, int16_t error, struct slice response);
/* Is this request from another node a call? */
bool peer_is_call(struct slice frame);
/* Serves such a request and takes the frame. Returns false if it cannot be decoded. */
bool peer_receive(struct broker *b, uint64_t conn, struct buf *frame, peer_responder *respond);
void peer_receive_local(struct broker *b, const struct peer_request *request,
                        int32_t correlation_id);

/* ---- state ---- */

/* A result that waits for peer_calls_step. */
struct peer_result {
    int32_t id;
    int16_t error;
    struct buf *response; /* owned; may be NULL */
};

struct peer_calls {
    peer_handler *const *handlers; /* by kind */
    struct idmap pending;          /* id -> struct peer_call, borrowed */
    int32_t last_id;
    struct idmap served; /* id -> struct peer_incoming, owned */
    uint64_t last_served_id;
    struct peer_result *result; /* owned */
    size_t results_n, results_cap;
};

void peer_result_add(struct peer_calls *calls, struct peer_result result);
void peer_calls_free(struct peer_calls *calls); /* completes nothing */

#endif
