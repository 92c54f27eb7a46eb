/* One address of a source, with its connection. Internal to source.c and source_server.c. */
#ifndef MIRROR_SOURCE_SERVER_H
#define MIRROR_SOURCE_SERVER_H

#include "mirror/source/source.h"
#include "mirror/source/source_handshake.h"
#include "mirror/source/source_token.h"

#include <sys/queue.h>

enum { SOURCE_HOST_BYTES = 256 };

TAILQ_HEAD(source_calls, source_call);

struct source_call {
    struct source *source;
    struct source_calls *queue; /* that it is in */
    TAILQ_ENTRY(source_call) list;
    struct source_request request;
    source_done *done; /* NULL: it was cancelled after it was sent */
    void *arg;
    int64_t began_ms;
    struct gateway_timer timeout;
    struct source_server *server; /* that it waits for or was sent to; may be NULL */
    struct wire_request_header header;
    struct buf *frame;
    struct mirror_problem problem;
};

enum server_state { SERVER_CLOSED, SERVER_CONNECTING, SERVER_READY };

struct source_server {
    struct source *source;
    int32_t broker; /* SOURCE_ANY_BROKER: one of the document's servers */
    char host[SOURCE_HOST_BYTES];
    int32_t port;
    /* A broker of a site has no address. It is reached through one of the document's servers. */
    size_t via;
    int32_t responder; /* the node that has accepted the latest connection; -1: unknown */
    bool is_http;      /* a server whose URL asks for no TLS */

    enum server_state state;
    struct upstream *upstream;
    struct handshake handshake;
    struct gateway_timer timer; /* for the handshake, and then for idleness */
    int64_t dialled_ms;
    int64_t partial_ms; /* when a part of a response last arrived */
    int64_t renew_ms;   /* from then on, requests wait for a new connection */
    int64_t expires_ms; /* until then, the connection is still used while no token is ready */
    uint64_t token_version;
    struct source_calls sent;

    struct mirror_problem problem; /* of the last connection, until another one is ready */
    int64_t retry_ms, backoff_ms;
};

struct source {
    struct gateway *gateway;
    struct arena arena;
    struct link_tls tls;
    struct slice key_pem, cluster_id;
    struct sasl_credential *credential; /* NULL: no login */
    struct source_token bearer;         /* of a login with OAUTHBEARER */
    bool tries_without_password;
    bool is_site; /* a Writ cluster, whose admin listeners take `token` */
    struct slice token;

    struct source_server **server; /* the document's come first */
    size_t servers_n;
    size_t urls_n, working_url; /* of a site: its servers, and the one that responded last */

    struct source_calls waiting, ended;
    struct gateway_timer timer;
    void (*run)(void *source); /* sends waiting calls and reports ended ones */
    bool is_reporting, is_closed;
};

static inline bool source_uses_bearer(const struct source *s)
{
    return s->credential && s->credential->mechanism == SASL_OAUTHBEARER;
}

void source_wake(struct source *s); /* schedules `run` */
/* Moves the call to the ended ones. Without a problem, it must have a frame. */
void source_call_end(struct source_call *c, const struct mirror_problem *problem);
void source_call_free(struct source_call *c);

void source_server_add(struct source *s, int32_t broker, struct slice host, int32_t port);
void source_server_add_node(struct source *s, int32_t broker);                    /* of a site */
struct source_server *source_server_find(const struct source *s, int32_t broker); /* or NULL */
/* Connects, or replaces a connection that is due. Returns whether requests can be sent now. */
bool source_server_prepare(struct source_server *v);
void source_server_send(struct source_server *v, struct source_call *c);
void source_server_time_out(struct source_server *v, struct source_call *c);
void source_server_close(struct source_server *v); /* ends the sent calls with its problem */

#endif
