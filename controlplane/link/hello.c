/* How the two ends of a connection prove who they are (frame.h). */
#include "link/internal.h"

#include "base/codec.h"
#include "base/log.h"

#include <sodium.h>
#include <stdio.h>

void link_hello_start(struct conn *c)
{
    if (c->dialled)
        return;
    uint8_t out[FRAME_CHALLENGE_BYTES];
    randombytes_buf(c->challenge, sizeof c->challenge);
    frame_challenge_put(c->challenge, out);
    link_conn_send_bytes(c, out, sizeof out);
}

static void tell_refused(struct link *l, int32_t peer, enum link_refusal why)
{
    if (l->hooks.refused)
        l->hooks.refused(l->hooks.arg, peer, why);
}

/* The node's own name would not do: its resolver may have cached the former address too. */
static void note_own_address(const struct conn *c)
{
    uint8_t digest[crypto_generichash_BYTES_MIN];
    nng_sockaddr a;
    if (c->l->own_address || !c->dialled ||
        nng_stream_get_addr(c->stream, NNG_OPT_LOCADDR, &a) != 0)
        return;
    struct slice ip = a.s_family == NNG_AF_INET6 ? slice_of(a.s_in6.sa_addr, sizeof a.s_in6.sa_addr)
                                                 : slice_of(&a.s_in.sa_addr, sizeof a.s_in.sa_addr);
    crypto_generichash(digest, sizeof digest, ip.p, ip.n, NULL, 0);
    c->l->own_address = be32_get(digest) | 1;
}

static void open_sessions(struct conn *c)
{
    const uint8_t *key = c->peer->key;
    frame_session_init(&c->send, c->dialled, key, c->challenge, c->hello.nonce);
    frame_session_init(&c->receive, !c->dialled, key, c->challenge, c->hello.nonce);
    note_own_address(c);
    pace_note_delay(c->peer, c->ticks);
    c->state = CONN_OPEN;
    c->ticks = 0;
}

static size_t take_challenge(struct conn *c, struct slice in)
{
    if (in.n < FRAME_CHALLENGE_BYTES)
        return 0;
    if (!frame_challenge_get(in.p, c->challenge)) {
        link_conn_close(c, "it does not speak this protocol", true);
        return FRAME_CHALLENGE_BYTES;
    }
    const struct link_identity *id = c->l->identity;
    c->hello = (struct frame_hello){
        .lane = (uint8_t)c->lane,
        .from = id->node_id,
        .to = c->peer->node_id,
        .from_incarnation = id->incarnation,
        .to_incarnation = c->peer->incarnation,
        .life = c->l->life,
    };
    randombytes_buf(c->hello.nonce, sizeof c->hello.nonce);
    uint8_t out[FRAME_HELLO_BYTES];
    frame_hello_put(&c->hello, c->peer->key, c->challenge, out);
    c->state = CONN_WELCOME;
    link_conn_send_bytes(c, out, sizeof out);
    return FRAME_CHALLENGE_BYTES;
}

/* Of one data folder one process may speak. The one that is connected keeps its place while it
 * gives signs of life: two that push each other out would both speak to Raft under one id. */
static bool is_taken(struct peer *p, uint64_t life)
{
    for (int i = 0; i < LINK_LANES; i++) {
        struct conn *in = p->lane[i].in;
        if (!in || in->hello.life == life)
            continue;
        /* Rest is no sign of death. The fast lane, if there is one, tells for both. */
        if (i == LINK_FAST || !p->lane[LINK_FAST].in)
            link_conn_wake(in);
        if (in->ticks < LINK_PONG_TICKS && link_conn_check(in))
            return true;
    }
    return false;
}

/* What a proven hello gets; the one after this is an open connection, or one that is refused. */
static enum frame_code judge(struct conn *c, struct peer *p, const struct frame_hello *h)
{
    const struct link_identity *id = c->l->identity;
    if (h->to != id->node_id || (h->to_incarnation && h->to_incarnation != id->incarnation))
        return FRAME_NOT_ME;
    if (!link_peer_accepts(p, h->from_incarnation))
        return FRAME_STRANGER;
    return is_taken(p, h->life) ? FRAME_TAKEN : FRAME_WELCOME;
}

/* Under whose key the hello is proven, and what it gets. NULL: of nobody known here. */
static const uint8_t *recognize(struct conn *c, struct peer *p, const uint8_t *in,
                                enum frame_code *code)
{
    const struct link *l = c->l;
    *code = FRAME_UNKNOWN;
    if (p && frame_hello_proven(in, p->key, c->challenge)) {
        *code = judge(c, p, &c->hello);
        return p->key;
    }
    for (size_t i = 0; i < l->formers; i++) {
        const struct former *f = &l->former[i];
        if (f->node_id != c->hello.from || !frame_hello_proven(in, f->key, c->challenge))
            continue;
        *code = f->why == LINK_REMOVED ? FRAME_REMOVED : FRAME_REPLACED;
        return f->key;
    }
    return NULL;
}

/* What an earlier connection of the lane, or an earlier process, still brings is old. */
static void take_place(struct conn *c, struct peer *p)
{
    c->peer = p;
    c->lane = (enum link_lane)c->hello.lane;
    for (int i = 0; i < LINK_LANES; i++) {
        struct conn *in = p->lane[i].in;
        if (in && (i == (int)c->lane || in->hello.life != c->hello.life))
            link_conn_close(in, "a newer connection replaced it", false);
    }
    p->lane[c->lane].in = c;
}

static size_t take_hello(struct conn *c, struct slice in)
{
    static const char *const why[] = {
        NULL,
        "no known peer has this key",
        "it expects a different node or data directory",
        "its data directory differs from the one known here",
        "another process is running with a copy of its data directory",
        "its node id now belongs to another data directory",
        "it was removed from the cluster"};
    if (in.n < FRAME_HELLO_BYTES)
        return 0;
    struct frame_hello *h = &c->hello;
    if (!frame_hello_get(in.p, h)) {
        link_complain(c->l, c->remote, -1, "it does not speak this protocol");
        link_conn_close(c, NULL, true);
        return FRAME_HELLO_BYTES;
    }
    struct peer *p = link_peer_find(c->l, h->from);
    enum frame_code code;
    const uint8_t *key = recognize(c, p, in.p, &code);
    struct frame_welcome w = {(uint8_t)code, c->l->identity->incarnation};
    uint8_t out[FRAME_WELCOME_BYTES];
    frame_welcome_put(&w, key, h, c->challenge, out);
    link_conn_send_bytes(c, out, sizeof out);
    if (code != FRAME_WELCOME) {
        c->state = CONN_REFUSED;
        if (code == FRAME_NOT_ME && h->to == c->l->identity->node_id)
            tell_refused(c->l, h->from, LINK_OTHER_FOLDER);
        if (code == FRAME_UNKNOWN && h->to == c->l->identity->node_id &&
            h->to_incarnation == c->l->identity->incarnation) {
            c->l->caller = h->from;
            c->l->called_ms = link_now(c->l);
        }
        link_complain(c->l, c->remote, h->from, why[code]);
        return FRAME_HELLO_BYTES;
    }
    take_place(c, p);
    open_sessions(c);
    link_peer_is_there(p, c);
    return FRAME_HELLO_BYTES;
}

static void opened(struct conn *c)
{
    struct link *l = c->l;
    struct lane *lane = &c->peer->lane[c->lane];
    lane->attempts = lane->refusals = lane->stalls = 0;
    link_wake_at(l, link_now(l)); /* another lane may be waiting to dial */
    lane->complained = lane->nameless = false;
    addresses_prefer(&c->peer->found, &lane->dialled);
    c->peer->taken = 0;
    open_sessions(c);
    link_call_conn_open(c);
    if (c->lane != LINK_FAST || c->state != CONN_OPEN)
        return;
    l->stats.connected++;
    c->peer->timed_out = false;
    link_peer_tell_addresses(c);
    log_event(LOG_INFO, "link", "connected", LOG_I("node", c->peer->node_id));
    if (l->hooks.peer)
        l->hooks.peer(l->hooks.arg, c->peer->node_id, true);
}

static void refused(struct conn *c, enum frame_code code)
{
    struct peer *p = c->peer;
    if (code == FRAME_STRANGER)
        tell_refused(c->l, p->node_id, LINK_OTHER_FOLDER);
    else if (code == FRAME_TAKEN && c->lane == LINK_FAST && ++p->taken == LINK_TAKEN_MAX)
        tell_refused(c->l, p->node_id, LINK_OTHER_PROCESS);
    else if (code == FRAME_REPLACED || code == FRAME_REMOVED)
        tell_refused(c->l, p->node_id, code == FRAME_REMOVED ? LINK_REMOVED : LINK_REPLACED);
}

static size_t take_welcome(struct conn *c, struct slice in)
{
    static const char *const why[] = {
        NULL,
        "it does not know this node, or not with this key",
        "it is a different node or data directory",
        "it knows this node with a different data directory",
        "another process with this node's data directory, or a copy of it, is connected there",
        "this node's id now belongs to another data directory",
        "this node was removed from the cluster"};
    struct frame_welcome w;
    if (in.n < FRAME_WELCOME_BYTES)
        return 0;
    if (!frame_welcome_get(in.p, &w))
        link_conn_close(c, "it does not speak this protocol", true);
    else if (w.code == FRAME_UNKNOWN)
        link_conn_close(c, why[w.code], true);
    else if (!frame_welcome_proven(in.p, c->peer->key, &c->hello, c->challenge))
        link_conn_close(c, "it did not prove possession of its key", true);
    else if (!link_peer_accepts(c->peer, w.incarnation))
        link_conn_close(c, "its data directory differs from the one known here", true);
    else if (w.code != FRAME_WELCOME) {
        refused(c, (enum frame_code)w.code);
        link_conn_close(c, why[w.code], true);
    } else
        opened(c);
    return FRAME_WELCOME_BYTES;
}

size_t link_hello_take(struct conn *c, struct slice in)
{
    switch (c->state) {
    case CONN_CHALLENGE:
        return take_challenge(c, in);
    case CONN_HELLO:
        return take_hello(c, in);
    case CONN_WELCOME:
        return take_welcome(c, in);
    default:
        return in.n; /* refused: whatever it says */
    }
}
