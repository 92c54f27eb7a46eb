/* Runs the gateway's core on each simulated node, against the real brokers and over the simulated
 * network. Workloads make HTTP requests to it and respond to its webhooks. */
#ifndef HARNESS_SIM_GATEWAY_H
#define HARNESS_SIM_GATEWAY_H

#include "harness/cluster_impl.h"

#include "base/json.h"
#include "webhook/endpoint.h"
#include "webhook/signature.h"

/* Call it in a workload's `open`. Without it, nodes have no gateway. */
void sim_gateway_enable(struct cluster *c);

/* ---- HTTP clients ---- */

/* One request at a time. Embed it first in a client, and set the callbacks. */
struct sim_http {
    /* Optional: `body` has grown, by any number of bytes. It may remove bytes from `body`. */
    void (*received)(struct cluster *c, struct sim_http *h);
    /* The response or the connection has ended. It runs once for each request that has started. */
    void (*done)(struct cluster *c, struct sim_http *h);
    bool is_paused; /* the client does not read */

    int node;
    int64_t sent_us;
    int status;          /* 0: none has arrived */
    bool is_complete;    /* the whole response has arrived */
    struct bytes fields; /* "Name: value\n" for each */
    struct bytes body;
    struct http_conn *conn; /* NULL: no request is in progress */
};

/* Everything is copied. */
struct sim_request {
    const char *method, *target;
    /* "name: value\n" for each, with names in lower case; may be NULL. A bearer token that is no
     * ticket is taken as the name of a principal. With "upgrade: websocket", each line in either
     * direction is a message. */
    const char *fields;
    struct slice body;
};

enum { ANY_NODE = -1 };

/* Returns false if the node is down. No callback runs before it returns. */
bool sim_http_start(struct cluster *c, struct sim_http *h, int node, struct sim_request request);
void sim_http_send_message(struct sim_http *h, struct slice text); /* on a WebSocket */
/* Disconnects and calls `done`. The node notices it later. */
void sim_http_abort(struct cluster *c, struct sim_http *h);
/* Aborts a request that is older than the timeout. */
bool sim_http_is_idle(struct cluster *c, struct sim_http *h, int64_t timeout_us);
void sim_http_free(struct sim_http *h); /* in a workload's `close` */

/* ---- Webhook endpoints ---- */

struct sim_post {
    int node;
    const struct webhook *webhook;
    const struct webhook_message *message;
    const struct webhook_signature *signature;
};

struct sim_reply {
    struct endpoint_response response;
    int64_t delay_ms; /* beyond the webhook's timeout, the gateway gets no status */
};

/* Called when a request starts. The node may fail before the reply arrives. */
typedef struct sim_reply sim_endpoint(struct cluster *c, const struct sim_post *post);
void sim_gateway_set_endpoint(struct cluster *c, sim_endpoint *endpoint);

/* ---- Brokers of another cluster ---- */

enum { SIM_ADMIN_PORT = 9192 }; /* of the first node of cluster.other; the others follow */

struct foreign_request {
    int node;
    int32_t port;
    struct slice frame; /* without its length, like the response */
    int64_t waited_ms;
};

enum foreign_action { FOREIGN_RESPONDS, FOREIGN_WAITS, FOREIGN_CLOSES };

/* Called for the oldest request of a connection, and again as long as it waits. */
typedef enum foreign_action sim_foreign(struct cluster *c, const struct foreign_request *request,
                                        struct buf **response);
void sim_gateway_set_foreign(struct cluster *c, sim_foreign *serve);
struct gateway *sim_gateway_core(const struct cluster *c, int node); /* NULL: it does not serve */

/* ---- The schema registry of another cluster ---- */

struct sim_registry_reply {
    int status; /* 0: it is unreachable */
    const char *body;
    int64_t delay_ms;
};

typedef struct sim_registry_reply sim_registry(struct cluster *c, const char *url);
void sim_gateway_set_registry(struct cluster *c, sim_registry *serve);

/* ---- For the cluster ---- */

void sim_gateway_view(struct cluster *c, struct sim_node *n, const struct view *v);
void sim_gateway_result(struct cluster *c, struct sim_node *n, int call, const struct result *r);
void sim_gateway_killed(struct cluster *c, struct sim_node *n);
void sim_gateway_receive(struct upstream *u, struct buf *frame); /* takes it; NULL: closed */

#endif
