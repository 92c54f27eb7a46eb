/* Clients of consumer groups, on their way to whoever coordinates their group: one connection, one
 * request at a time. */
#include "harness/cluster_impl.h"

enum { FIND_VERSION = 3, AGAIN_US = 50000 };

void caller_again(struct cluster *c, struct sim_caller *at, int64_t wait_us)
{
    struct sim_conn *k = net_find(c, at->conn);
    if (k)
        net_close_by_client(c, k);
    at->conn = 0;
    at->asked = ASKED_NOTHING;
    at->wait_until_us = c->now_us + wait_us;
}

void caller_seek(struct cluster *c, struct sim_caller *at, int64_t wait_us)
{
    caller_again(c, at, wait_us);
    at->coordinator = -1;
}

void caller_ask(struct cluster *c, struct sim_caller *at, enum asked what, int16_t api,
                int16_t version, const void *request)
{
    at->asked = what;
    at->sent_us = c->now_us;
    net_to_server(c, net_find(c, at->conn), client_frame(api, version, 1, request));
}

static bool caller_connect(struct cluster *c, struct sim_caller *at, int node)
{
    if (!c->node[node].up) {
        caller_seek(c, at, AGAIN_US);
        return false;
    }
    struct sim_conn *k = net_open(c, node, -1);
    k->caller = at;
    at->conn = k->id;
    return true;
}

bool caller_ready(struct cluster *c, struct sim_caller *at)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    if (at->coordinator >= 0)
        return at->conn || caller_connect(c, at, at->coordinator);
    if (!caller_connect(c, at, (int)cluster_random(c, (uint64_t)c->nodes)))
        return false;
    req.key = slice_str(at->group);
    caller_ask(c, at, ASKED_FIND, WIRE_FIND_COORDINATOR, FIND_VERSION, &req);
    return false;
}

bool caller_refused(struct cluster *c, struct sim_caller *at, int16_t error)
{
    if (error == 0)
        return false;
    /* UNKNOWN_TOPIC_OR_PARTITION: the node's view is behind. */
    if (!wire_error_is_retriable(error))
        cluster_violation(c, "%s: error %d", at->group, error);
    caller_seek(c, at, cluster_between(c, AGAIN_US / 2, AGAIN_US * 2));
    return true;
}

void caller_hear(struct cluster *c, struct sim_caller *at, const struct buf *frame)
{
    if (at->asked != ASKED_FIND) {
        at->hear(c, at, frame);
        return;
    }
    const struct wire_find_coordinator_response *r =
        client_answer(c, frame, WIRE_FIND_COORDINATOR, FIND_VERSION);
    if (!r || caller_refused(c, at, r->error_code))
        return;
    caller_again(c, at, 0);
    at->coordinator = r->node_id - 1;
}
