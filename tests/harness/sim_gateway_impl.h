/* What sim_gateway.c and sim_http.c share. All that happens inside a node is a timer of its
 * gateway, so it waits while the node is stalled. */
#ifndef HARNESS_SIM_GATEWAY_IMPL_H
#define HARNESS_SIM_GATEWAY_IMPL_H

#include "harness/sim_gateway.h"

#include "events/loop/state.h"

struct sim_gateway {
    struct gateway core; /* first, for sim_of */
    struct gateway_io io;
    struct cluster *cluster;
    struct sim_node *node;
    const struct view *next_view; /* NULL: the core has the newest */
    struct gateway_timer view_timer;
    int64_t wake_us;    /* 0: no turn is scheduled */
    int64_t skipped_ms; /* after a kill, while the core frees its state */
    int64_t site_lease_until_ms;
    unsigned jobs_n;
    LIST_HEAD(, http_conn) conns;
    LIST_HEAD(, catalogue_call) calls;
    int last_call;
};

struct sim_gateways {
    struct sim_gateway *of[CLUSTER_NODES_MAX]; /* NULL: the node does not serve */
    sim_endpoint *endpoint;
    sim_foreign *foreign;
    sim_registry *registry;
};

static inline struct sim_gateway *sim_of(const struct gateway *g)
{
    return (struct sim_gateway *)g;
}

void sim_gateway_schedule(struct sim_gateway *s); /* after a timer may have been started */
void sim_gateway_refresh_view(void *arg);

void sim_http_fill_io(struct gateway_io *io);
void sim_http_close_all(struct sim_gateway *s);

#endif
