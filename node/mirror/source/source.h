/* An asynchronous Kafka client for the source of a link. It connects on demand, negotiates
 * versions, logs in, and verifies the cluster ID on every connection. It learns the addresses of
 * brokers from the Metadata and FindCoordinator responses that pass through it. A request is sent
 * at most once; the caller retries. */
#ifndef MIRROR_SOURCE_H
#define MIRROR_SOURCE_H

#include "base/buf.h"
#include "catalogue/links/links.h"
#include "events/loop/loop.h"
#include "mirror/problem.h"

struct source;
struct source_call;

enum { SOURCE_ANY_BROKER = -1 }; /* the first of the servers and known brokers that works */

/* OffsetFetch for several groups (KIP-709). It is used only if max_version asks for it. */
enum { SOURCE_FETCH_GROUPS_VERSION = 8 };

struct source_request {
    int32_t broker;
    int16_t api_key;
    int16_t max_version; /* 0: the highest that source_handshake.c lists */
    const void *body;    /* struct wire_..._request; borrowed until the call ends */
    int64_t timeout_ms;  /* including the connection; restarts as a response arrives; 0: 10 s */
};

/* Valid during the callback. */
struct source_result {
    const struct mirror_problem *problem; /* NULL if there is a response */
    int16_t version;
    struct buf *frame; /* the response without its length; take a reference to keep it */
};

typedef void source_done(void *arg, const struct source_result *result);

/* Copies its arguments. There is one connection to each broker, which responds in order. */
struct source *source_open(struct gateway *g, const struct link_source *settings,
                           struct view_link state);
/* Without a password, calls fail at once. After this, they fail only when the login needs it. */
void source_try_without_password(struct source *s);
/* All calls must have ended or been cancelled. It may be called from a callback. */
void source_close(struct source *s);

/* `done` runs once unless the call is cancelled, and never before this function has returned. */
struct source_call *source_call(struct source *s, const struct source_request *request,
                                source_done *done, void *arg);
void source_call_cancel(struct source_call *call);

#endif
