/* Opens the link to the other nodes, and dispatches the messages and calls that arrive on it. */
#include "control/internal.h"

#include "address/address.h"
#include "base/check.h"
#include "base/log.h"

#include <stdio.h>

/* ---- Incoming messages and calls ---- */

static void hear(struct control *c, int32_t from, enum member_message message, struct slice body)
{
    control_step(c, &(struct member_event){
                        .kind = MEMBER_ON_MESSAGE, .node = from, .message = message, .body = body});
}

static void on_message(void *arg, int32_t from, enum link_kind kind, struct slice body)
{
    struct control *c = arg;
    if (c->stopping)
        return;
    if (peers_is_gone(c, from) && kind != LINK_GONE) {
        link_send(c->link, from, LINK_FAST, LINK_GONE, SLICE_NULL);
        return;
    }
    if (kind == LINK_HEARTBEAT)
        peer_releases_heard(c, from, body);
    if (!peer_is_supported(c, from) && kind != LINK_GONE) {
        if (kind == LINK_MOVED && body.n == 0) /* it asks for this node's release too */
            hear(c, from, MEMBER_MOVED, body);
        return;
    }
    switch (kind) {
    case LINK_RAFT:
    case LINK_RAFT_CHUNK:
        state_message(c, from, body, kind == LINK_RAFT_CHUNK);
        break;
    case LINK_HEARTBEAT:
        hear(c, from, MEMBER_HEARTBEAT, body);
        break;
    case LINK_HEARTBEAT_ANSWER:
        hear(c, from, MEMBER_HEARTBEAT_ANSWER, body);
        break;
    case LINK_MOVED:
        hear(c, from, MEMBER_MOVED, body);
        break;
    case LINK_STOPPING:
        hear(c, from, MEMBER_STOPPING, body);
        break;
    case LINK_GONE:
        control_step(c, &(struct member_event){.kind = MEMBER_ON_GONE, .yes = true});
        break;
    }
}

static void on_call(void *arg, int32_t from, enum link_method method, struct slice body,
                    struct link_answer *to)
{
    struct control *c = arg;
    if (c->stopping || peers_is_gone(c, from)) {
        link_answer(c->link, to, c->stopping ? ERR_UNAVAILABLE : ERR_DENIED,
                    c->stopping ? SLICE_LIT("the node is stopping")
                                : SLICE_LIT("the node was removed from the cluster"));
        return;
    }
    if (!peer_is_supported(c, from)) {
        link_answer(c->link, to, ERR_UNAVAILABLE,
                    SLICE_LIT("the calling node has not reported a supported release"));
        return;
    }
    switch (method) {
    case LINK_REQUEST:
    case LINK_FEED:
        control_step(
            c, &(struct member_event){.kind = MEMBER_ON_CALL,
                                      .node = from,
                                      .call = method == LINK_FEED ? MEMBER_FEED : MEMBER_REQUEST,
                                      .body = body,
                                      .to = to});
        break;
    case LINK_HTTP:
        c->config.hooks.http(c->config.hooks.arg, from, body, to);
        break;
    case LINK_REPORT:
        report_asked(c, to);
        break;
    case LINK_USAGE:
        usage_poll_asked(c, body, to);
        break;
    case LINK_AUDIT:
        audit_asked(c, body, to);
        break;
    case LINK_RENEW:
        renew_asked(c, from, body, to);
        break;
    case LINK_LAG:
        lag_asked(c, body, to);
        break;
    case LINK_LOGS:
        log_copies_asked(c, body, to);
        break;
    case LINK_CLOCK:
        clock_asked(c, to);
        break;
    default:
        link_answer(c->link, to, ERR_UNSUPPORTED, SLICE_LIT("unknown method"));
    }
}

static void on_peer(void *arg, int32_t node, bool connected)
{
    struct control *c = arg;
    log_event(LOG_INFO, "main", connected ? "peer connected" : "peer lost", LOG_I("peer", node));
    if (!connected || c->stopping)
        return;
    peer_releases_connected(c, node);
    control_step(c, &(struct member_event){.kind = MEMBER_ON_PEER, .node = node, .yes = true});
}

/* The core does not hear of a connection that timed out: that must not shorten its own timeouts. */
static void on_closed(void *arg, int32_t node)
{
    struct control *c = arg;
    if (!c->stopping)
        control_step(c, &(struct member_event){.kind = MEMBER_ON_PEER, .node = node});
}

static void on_absent(void *arg, int32_t node)
{
    struct control *c = arg;
    if (!c->stopping)
        control_step(c, &(struct member_event){.kind = MEMBER_ON_ABSENT, .node = node});
}

static void on_stranger(void *arg, int32_t node, uint64_t incarnation)
{
    (void)arg;
    char text[24];
    snprintf(text, sizeof text, "%016llx", (unsigned long long)incarnation);
    log_event(LOG_ERROR, "main", "a node came with another data folder and is refused",
              LOG_I("peer", node), LOG_T("incarnation", text),
              LOG_T("do", "if its directory was emptied, create a join token for its id (writ node "
                          "replace) and start it with --join"));
}

/* A peer reports that this node's ID belongs to another data directory or process. */
static void on_refused(void *arg, int32_t peer, enum link_refusal why)
{
    struct control *c = arg;
    if (why == LINK_OTHER_PROCESS) {
        log_event(LOG_ERROR, "main", "a peer is connected to another process of this node",
                  LOG_I("peer", peer));
        control_end(c,
                    "another process is running as this node: one of the two has a copy of the "
                    "other's data directory",
                    "keep the original and delete the copy; start an additional node with an empty "
                    "directory and a join token (writ node add)");
        return;
    }
    if (why == LINK_REMOVED || why == LINK_REPLACED) {
        control_step(c, &(struct member_event){.kind = MEMBER_ON_GONE, .yes = why == LINK_REMOVED});
        return;
    }
    log_event(LOG_ERROR, "main", "a peer knows this node with another data folder",
              LOG_I("peer", peer));
    control_end(
        c,
        "the cluster knows this node id with a different data directory: this one is empty or a "
        "copy",
        "if the directory was emptied, create a join token for its id (writ node replace) and "
        "start it with --join on an empty directory; otherwise start it with its own directory");
}

/* ---- Open ---- */

int link_begin(struct control *c, struct err *err)
{
    const struct link_bundle *b = c->config.bundle;
    snprintf(c->raft_address, sizeof c->raft_address, "%d@", control_self(c));
    if (!*c->config.peer_listen)
        return 0;
    struct link_config config = {.identity = &b->identity,
                                 .listen = c->config.peer_listen,
                                 .plain = c->config.plain,
                                 .hooks = {.arg = c,
                                           .message = on_message,
                                           .call = on_call,
                                           .peer = on_peer,
                                           .closed = on_closed,
                                           .absent = on_absent,
                                           .stranger = on_stranger,
                                           .refused = on_refused}};
    int rc = link_open(&c->link, &c->loop, &config, err);
    if (rc)
        return rc;
    char host[256];
    int port;
    bool ok = address_split(c->config.peer_listen, host, &port);
    ASSERT(ok); /* link_open accepted it */
    port = 0;
    if (*c->config.peer_advertise)
        address_split(c->config.peer_advertise, host, &port);
    address_join(host, port ? port : link_port(c->link), c->peer_address, sizeof c->peer_address);
    link_set_address(c->link, c->peer_address);
    snprintf(c->raft_address, sizeof c->raft_address, "%d@%s", control_self(c), c->peer_address);
    return 0;
}
