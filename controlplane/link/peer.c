/* Peers: who they are, and dialling them. */
#include "link/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

/* ---- dialling ---- */

static void redial_after(struct lane *lane, int64_t ms)
{
    lane->dial_at_ms = link_now(lane->peer->l) + ms;
    link_wake_at(lane->peer->l, lane->dial_at_ms);
}

static void bury_dialer(struct lane *lane)
{
    struct link *l = lane->peer->l;
    if (!lane->dialer)
        return;
    nng_stream_dialer_close(lane->dialer);
    struct buried *b = MEM_NEW(struct buried);
    b->dialer = lane->dialer;
    b->due_ms = link_now(l) + LINK_BURY_MS;
    b->next = l->buried;
    l->buried = b;
    lane->dialer = NULL;
    link_wake_at(l, b->due_ms);
}

static void complain(struct lane *lane, const char *why)
{
    if (lane->complained)
        return;
    lane->complained = true;
    log_event(LOG_WARN, "link", "cannot connect", LOG_I("node", lane->peer->node_id),
              LOG_T("address", lane->peer->address), LOG_T("why", why));
}

/* The other addresses of its name have their turn at once. */
static void cannot_dial(struct lane *lane, const char *why)
{
    link_wake_at(lane->peer->l, link_now(lane->peer->l)); /* another lane may be waiting */
    if (!where_more(lane))
        complain(lane, why);
    redial_after(lane, where_more(lane) ? 0 : pace_pause_ms(lane));
}

static int make_dialer(struct lane *lane, const struct address *at)
{
    struct peer *p = lane->peer;
    char url[LINK_URL_BYTES];
    link_url(p->l, at, url);
    lane->dialled = *at;
    int rv = nng_stream_dialer_alloc(&lane->dialer, url);
    if (rv == 0 && p->tls)
        rv = nng_stream_dialer_set_ptr(lane->dialer, NNG_OPT_TLS_CONFIG, p->tls);
    return rv;
}

static void dialled(struct link_io *io)
{
    struct lane *lane = io->owner;
    struct peer *p = lane->peer;
    struct link *l = p->l;
    int rv = nng_aio_result(io->aio);
    nng_stream *stream = rv == 0 ? nng_aio_get_output(io->aio, 0) : NULL;
    if (p->removed || l->closing || lane->dial_at_ms == INT64_MIN) { /* or: its address changed */
        if (stream)
            nng_stream_free(stream);
        bury_dialer(lane);
        redial_after(lane, 0);
        return;
    }
    if (!stream) {
        lane->stalls = rv == NNG_ETIMEDOUT ? lane->stalls : 0;
        cannot_dial(lane, nng_strerror(rv));
        if (rv == NNG_ECONNREFUSED && !where_more(lane) && l->hooks.absent)
            l->hooks.absent(l->hooks.arg, p->node_id);
        return;
    }
    lane->out = link_conn_new(l, stream, p, lane->lane);
}

/* The answer wakes it. */
static void wait_for_name(struct lane *lane)
{
    const struct peer *p = lane->peer;
    if (lane->nameless)
        complain(lane, *p->search_why ? p->search_why : "its host name has not been resolved yet");
    lane->nameless = true;
    redial_after(lane, LINK_SEARCH_MS);
}

static void dial(struct lane *lane)
{
    const struct address *at = where_next(lane);
    if (!at) {
        wait_for_name(lane);
        return;
    }
    if (lane->dialer && !address_is_same(at, &lane->dialled))
        bury_dialer(lane);
    size_t round = lane->attempts++ / lane->peer->found.n;
    int rv = lane->dialer ? 0 : make_dialer(lane, at);
    if (rv != 0) {
        cannot_dial(lane, nng_strerror(rv));
        return;
    }
    lane->peer->l->stats.dials++;
    lane->dialled_ms = link_now(lane->peer->l);
    link_io_begin(&lane->dial, pace_dial_timeout_ms(lane, round));
    nng_stream_dialer_dial(lane->dialer, lane->dial.aio);
}

/* Fast lanes come first. One that must wait is dialled when a handshake ends, or at a tick. */
void link_peers_tick(struct link *l)
{
    size_t may = pace_free_handshakes(l);
    size_t first = randombytes_uniform((uint32_t)l->peers); /* so that no peer is always last */
    for (int k = 0; k < LINK_LANES; k++) {
        for (size_t i = 0; i < l->peers; i++) {
            struct lane *lane = &l->peer[(first + i) % l->peers]->lane[k];
            if (lane->dial.busy || lane->out)
                continue;
            if (lane->dial_at_ms > link_now(l)) {
                link_wake_at(l, lane->dial_at_ms);
            } else if (may > 0) {
                dial(lane);
                may -= lane->dial.busy;
            }
        }
    }
}

void link_peer_lost(struct conn *c, bool refused)
{
    struct lane *lane = &c->peer->lane[c->lane];
    if (c->l->closing || c->peer->removed)
        return;
    lane->refusals = refused ? lane->refusals + 1 : 0;
    redial_after(lane, !refused && where_more(lane) ? 0 : pace_pause_ms(lane));
}

/* ---- who they are ---- */

bool link_peer_accepts(struct peer *p, uint64_t incarnation)
{
    if (p->incarnation == 0)
        p->incarnation = incarnation;
    if (p->incarnation == incarnation)
        return true;
    struct link *l = p->l;
    l->stats.strangers++;
    if (p->stranger == incarnation)
        return false;
    p->stranger = incarnation;
    log_event(LOG_WARN, "link", "a node has another data folder than the one known here",
              LOG_I("node", p->node_id));
    if (l->hooks.stranger)
        l->hooks.stranger(l->hooks.arg, p->node_id, incarnation);
    return false;
}

static void close_conns(struct peer *p, const char *why)
{
    for (int i = 0; i < LINK_LANES; i++) {
        if (p->lane[i].in)
            link_conn_close(p->lane[i].in, why, false);
        if (p->lane[i].out)
            link_conn_close(p->lane[i].out, why, false);
    }
}

/* With a dialler of its own: an attempt that is given up may still be on its way in the old one. */
static void dial_anew(struct lane *lane)
{
    lane->refusals = 0;
    if (lane->dial.busy) {
        lane->dial_at_ms = INT64_MIN; /* `dialled` throws it away */
        nng_aio_cancel(lane->dial.aio);
    } else {
        bury_dialer(lane);
        redial_after(lane, 0);
    }
}

static void found(struct peer *p, bool first)
{
    for (int i = 0; i < LINK_LANES; i++) {
        struct lane *lane = &p->lane[i];
        if (lane->dial.busy && addresses_find(&p->found, &lane->dialled) == p->found.n)
            dial_anew(lane);
        else if (first && !lane->dial.busy && !lane->out)
            redial_after(lane, 0);
    }
}

void link_peer_take_answers(struct link *l)
{
    for (size_t i = 0; i < l->peers; i++) {
        bool first;
        if (where_take(l->peer[i], &first))
            found(l->peer[i], first);
    }
}

static int64_t fresh_ms(const struct link *l)
{
    return link_now(l) < l->late_until_ms ? LINK_DIAL_LONG_MS : LINK_DIAL_FRESH_MS;
}

void link_peer_is_there(struct peer *p, const struct conn *from)
{
    int64_t now = link_now(p->l);
    bool restarted = p->life && p->life != from->hello.life;
    p->life = from->hello.life;
    where_heard(p, from->stream);
    for (int i = 0; i < LINK_LANES; i++) {
        struct lane *lane = &p->lane[i];
        if (restarted && lane->out && lane->out->state != CONN_OPEN &&
            lane->out->ticks >= LINK_HANDSHAKE_TICKS)
            link_conn_close(lane->out, "it has restarted", false);
        if (lane->out && link_conn_check(lane->out))
            link_conn_wake(lane->out); /* it may have been lost unnoticed */
        else if (!lane->dial.busy || now - lane->dialled_ms >= fresh_ms(p->l))
            dial_anew(lane);
    }
}

/* ---- where they are ----
 *
 * Messages of the node's number and its address. */

static void tell_address(struct conn *to, int32_t node, const char *address)
{
    struct bytes body = {0};
    bytes_add_be32(&body, (uint32_t)node);
    bytes_add_str(&body, address);
    (void)link_conn_put(
        to,
        &(struct frame){.type = FRAME_MESSAGE, .kind = LINK_ADDRESS, .body = bytes_slice(&body)});
    bytes_free(&body);
}

static struct conn *open_to(const struct peer *p)
{
    struct conn *c = p->lane[LINK_FAST].out;
    return c && c->state == CONN_OPEN ? c : NULL;
}

/* Its own, and those of the others that it has reached: two nodes that both moved meet by the word
 * of a third. */
void link_peer_tell_addresses(struct conn *to)
{
    struct link *l = to->l;
    struct peer *p = to->peer;
    bool moved = strcmp(p->address, p->given) != 0;
    if (!*l->address)
        return;
    tell_address(to, l->identity->node_id, l->address);
    for (size_t i = 0; i < l->peers; i++) {
        struct peer *other = l->peer[i];
        struct conn *c = other == p ? NULL : open_to(other);
        if (c)
            tell_address(to, other->node_id, other->address);
        if (c && moved)
            tell_address(c, p->node_id, p->address);
    }
}

void link_peer_take_address(struct conn *from, struct slice body)
{
    char text[LINK_ADDRESS_MAX + 1], host[LINK_ADDRESS_MAX + 1];
    int port;
    if (body.n <= 4 || body.n - 4 > LINK_ADDRESS_MAX)
        return;
    struct peer *p = link_peer_find(from->l, (int32_t)be32_get(body.p));
    /* Who is connected speaks for itself. */
    if (!p || (p != from->peer && (open_to(p) || p->lane[LINK_FAST].in)))
        return;
    snprintf(text, sizeof text, "%.*s", (int)(body.n - 4), (const char *)body.p + 4);
    if (!address_split(text, host, &port) || port == 0 || !strcmp(text, p->address))
        return;
    log_event(LOG_INFO, "link", "a node is reached at another address", LOG_I("node", p->node_id),
              LOG_T("address", text), LOG_T("before", p->address));
    memcpy(p->address, text, sizeof p->address);
    where_begin(p);
    for (int i = 0; i < LINK_LANES; i++)
        dial_anew(&p->lane[i]); /* a connection that is open stays */
}

/* ---- set and removed ---- */

static int check_peer(struct link *l, const struct link_peer *p, uint8_t key[FRAME_KEY_BYTES],
                      struct err *err)
{
    char host[LINK_ADDRESS_MAX + 1];
    int port;
    if (p->node_id < 0 || p->node_id == l->identity->node_id)
        return err_set(err, ERR_INVALID, "node %d cannot be a peer of node %d", p->node_id,
                       l->identity->node_id);
    if (!p->address || strlen(p->address) > LINK_ADDRESS_MAX ||
        !address_split(p->address, host, &port) || port == 0)
        return err_set(err, ERR_INVALID, "node %d: \"%s\" is not host:port", p->node_id,
                       p->address ? p->address : "");
    const struct peer *known = link_peer_find(l, p->node_id);
    if (known && memcmp(known->public, p->key, sizeof known->public) == 0)
        memcpy(key, known->key, FRAME_KEY_BYTES); /* each view sets all peers again */
    else if (!frame_pair_key(l->identity->link_secret, l->identity->link_public, p->key, key))
        return err_set(err, ERR_INVALID, "node %d: not a link key", p->node_id);
    return 0;
}

static int add_peer(struct link *l, const struct link_peer *wanted, const uint8_t *key,
                    struct err *err)
{
    if (l->peers == LINK_PEERS_MAX)
        return err_set(err, ERR_LIMIT, "a node has at most %d peers", LINK_PEERS_MAX);
    struct peer *p = MEM_NEW(struct peer);
    int e = link_tls_dialer(l, wanted->node_id, &p->tls, err);
    if (e) {
        mem_free(p);
        return e;
    }
    p->l = l;
    p->node_id = wanted->node_id;
    p->incarnation = wanted->incarnation;
    p->may_rest = wanted->may_rest;
    snprintf(p->address, sizeof p->address, "%s", wanted->address);
    snprintf(p->given, sizeof p->given, "%s", wanted->address);
    memcpy(p->public, wanted->key, sizeof p->public);
    memcpy(p->key, key, sizeof p->key);
    where_begin(p);
    for (int i = 0; i < LINK_LANES; i++) {
        p->lane[i].peer = p;
        p->lane[i].lane = (enum link_lane)i;
        link_io_init(&p->lane[i].dial, l, dialled, &p->lane[i]);
        redial_after(&p->lane[i], 0);
    }
    l->peer[l->peers++] = p;
    l->stats.peers = (uint32_t)l->peers;
    link_peers_tick(l);
    return 0;
}

int link_set_peer(struct link *l, const struct link_peer *wanted, struct err *err)
{
    uint8_t key[FRAME_KEY_BYTES];
    if (l->closing)
        return err_set(err, ERR_UNAVAILABLE, "the link is closing");
    int e = check_peer(l, wanted, key, err);
    if (e)
        return e;
    struct peer *p = link_peer_find(l, wanted->node_id);
    if (!p)
        return add_peer(l, wanted, key, err);
    p->may_rest = wanted->may_rest;
    if (!p->may_rest && open_to(p))
        link_conn_wake(open_to(p));
    bool new_key = memcmp(p->public, wanted->key, sizeof p->public) != 0;
    /* The catalogue repeats the old address until the node has registered the one that it told. */
    bool new_address =
        strcmp(p->given, wanted->address) != 0 && strcmp(p->address, wanted->address) != 0;
    snprintf(p->given, sizeof p->given, "%s", wanted->address);
    bool new_life = new_key || (wanted->incarnation && wanted->incarnation != p->incarnation);
    if (!new_life && !new_address)
        return 0;
    bool pinned = new_life && p->incarnation == 0 && !new_key && !new_address;
    if (new_life)
        p->incarnation = wanted->incarnation;
    if (pinned) /* nobody has proven anything yet: nothing to undo */
        return 0;
    p->stranger = 0;
    snprintf(p->address, sizeof p->address, "%s", wanted->address);
    memcpy(p->public, wanted->key, sizeof p->public);
    memcpy(p->key, key, sizeof p->key);
    where_begin(p);
    close_conns(p, "its address, key or data directory changed");
    for (int i = 0; i < LINK_LANES; i++)
        dial_anew(&p->lane[i]);
    return 0;
}

void link_set_former(struct link *l, int32_t node_id, const uint8_t key[32], enum link_refusal why)
{
    for (size_t i = 0; i < l->formers; i++)
        if (l->former[i].node_id == node_id && !memcmp(l->former[i].public, key, 32))
            return;
    struct former f = {.node_id = node_id, .why = why};
    memcpy(f.public, key, sizeof f.public);
    if (l->formers < LINK_FORMER_MAX &&
        frame_pair_key(l->identity->link_secret, l->identity->link_public, key, f.key))
        l->former[l->formers++] = f;
}

void link_peer_remove(struct peer *p)
{
    struct link *l = p->l;
    p->removed = true;
    where_end(p);
    for (size_t i = 0; i < l->peers; i++)
        if (l->peer[i] == p)
            l->peer[i] = l->peer[--l->peers];
    l->stats.peers = (uint32_t)l->peers;
    p->next = l->removed;
    l->removed = p;
    close_conns(p, "the node was removed");
    for (int i = 0; i < LINK_LANES; i++)
        if (p->lane[i].dial.busy)
            nng_aio_cancel(p->lane[i].dial.aio);
    link_wake(l);
}

static void free_buried(struct link *l)
{
    for (struct buried **at = &l->buried; *at;) {
        struct buried *b = *at;
        if (b->due_ms > link_now(l)) {
            link_wake_at(l, b->due_ms);
            at = &b->next;
            continue;
        }
        *at = b->next;
        nng_stream_dialer_free(b->dialer);
        mem_free(b);
    }
}

void link_peer_free_removed(struct link *l)
{
    for (struct peer **at = &l->removed; *at;) {
        struct peer *p = *at;
        if (p->lane[LINK_FAST].dial.busy || p->lane[LINK_BULK].dial.busy) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        for (int i = 0; i < LINK_LANES; i++) {
            bury_dialer(&p->lane[i]);
            link_io_free(&p->lane[i].dial);
        }
        if (p->tls)
            nng_tls_config_free(p->tls);
        sodium_memzero(p->key, sizeof p->key);
        mem_free(p);
    }
    free_buried(l);
}
