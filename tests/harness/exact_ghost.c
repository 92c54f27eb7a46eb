/* Requests that come late: a client has given a connection up, and what it had sent is still on its
 * way. */
#include "harness/exact_txn.h"

enum { LATE_MOST_US = 1500000, LINGER_US = 500000 };

bool ghost_ask(struct cluster *c, struct line *l, int node, int16_t api, int16_t version,
               const void *request)
{
    struct ghost *g = c->exact->txn->ghost, *end = g + TXN_GHOSTS_MAX;
    while (g < end && g->conn)
        g++;
    if (g == end || node < 0 || !c->node[node].up)
        return false;
    struct sim_conn *k = l->at.conn ? net_find(c, l->at.conn) : NULL;
    if (k && k->server == node && k->greeted)
        l->at.conn = 0;
    else if (api == WIRE_PRODUCE || api == WIRE_TXN_OFFSET_COMMIT)
        k = net_open(c, node, -1);
    else /* clients send these only when the node has answered on the connection */
        return false;
    k->caller = NULL;
    caller_again(c, &l->at, 0); /* the retry comes by a later connection */
    *g = (struct ghost){
        .conn = k->id,
        .frame = client_frame(api, version, 1, request),
        .at_us = c->now_us + cluster_between(c, 1000, cluster_random(c, 2) ? 150000 : LATE_MOST_US),
    };
    l->api = api;
    l->heard(c, l, NULL);
    return true;
}

static void ghost_tick(struct cluster *c, struct ghost *g)
{
    struct sim_conn *k = net_find(c, g->conn);
    if (g->frame && k && k->client_open) {
        cluster_trace(c, "a late request of API %d reaches node %d", be16_get(g->frame->data),
                      k->server + 1);
        net_to_server(c, k, g->frame);
        g->frame = NULL;
        g->at_us = c->now_us + LINGER_US;
        return;
    }
    if (k)
        net_close_by_client(c, k);
    buf_unref(g->frame);
    *g = (struct ghost){0};
}

void ghosts_tick(struct cluster *c)
{
    for (struct ghost *g = c->exact->txn->ghost; g < c->exact->txn->ghost + TXN_GHOSTS_MAX; g++)
        if (g->conn && c->now_us >= g->at_us)
            ghost_tick(c, g);
}

bool ghosts_are_gone(const struct cluster *c)
{
    for (int i = 0; i < TXN_GHOSTS_MAX; i++)
        if (c->exact->txn->ghost[i].conn)
            return false;
    return true;
}

void ghosts_free(struct cluster *c)
{
    for (int i = 0; i < TXN_GHOSTS_MAX; i++)
        buf_unref(c->exact->txn->ghost[i].frame);
}
