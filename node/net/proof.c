/* Who is at the other end of a connection between nodes: the TLS handshake, within its time, and
 * beside others that may never finish theirs. */
#include "net/conn.h"

#include "base/log.h"
#include "base/mem.h"

#include <errno.h>
#include <poll.h>

/* While this node's own handshakes are slow, those of its peers probably are too. */
uint64_t conn_proof_timeout_ms(const struct net *n)
{
    unsigned stalls = 0;
    for (const struct peer *p = n->peers; p; p = p->next)
        stalls = p->stalls > stalls ? p->stalls : stalls;
    return (uint64_t)n->config.handshake_timeout_ms << stalls;
}

/* If the other side has responded, one of the nodes is merely busy, and another attempt would add
 * to its load. Timers run before sockets are read, so the response may still be unread. */
bool conn_is_progressing(const struct conn *c)
{
    struct pollfd ready = {.fd = c->fd, .events = c->connecting ? POLLOUT : POLLIN};
    uint64_t max_ms = (uint64_t)c->net->config.handshake_timeout_ms << NET_PROOF_DOUBLINGS;
    if (c->dead || uv_now(c->net->loop) - c->active_ms > max_ms)
        return false;
    return (c->proving && tls_has_hello(c->tls)) || poll(&ready, 1, 0) > 0;
}

void conn_prove(struct conn *c, const char *from)
{
    struct net *n = c->net;
    struct tls *t = n->config.tls;
    c->proving = true;
    c->tls = c->kind == CONN_DIALLED ? tls_connect(t, c->fd, c->node) : tls_accept(t, c->fd);
    c->tls->write_wants_read = c->kind != CONN_DIALLED;
    if (from) {
        c->from = mem_strdup(from);
        c->older_proof = n->newest_proof;
        *(c->older_proof ? &c->older_proof->newer_proof : &n->oldest_proof) = c;
        n->newest_proof = c;
        n->proofs_n++;
    }
    conn_arm(c);
}

bool conn_prove_on(struct conn *c)
{
    if (tls_handshake(c->tls) < 0) {
        if (errno == EAGAIN)
            conn_arm(c);
        else
            conn_kill(c, c->tls->why);
        return false;
    }
    conn_proof_ended(c);
    if (c->peer && uv_now(c->net->loop) - c->active_ms < c->net->config.handshake_timeout_ms / 2)
        c->peer->stalls = 0;
    c->node = c->tls->node;
    c->active_ms = uv_now(c->net->loop);
    c->again = true; /* what came with the end of the handshake */
    conn_mark(c);
    return true;
}

void net_check_node_keys(struct net *n)
{
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        if (c && c->kind != CONN_CLIENT && c->tls && !tls_key_is_accepted(c->tls))
            conn_kill(c, "the node was removed or replaced");
    }
}
