/* The link as a whole: opening, accepting, turns of the loop, closing. */
#include "link/internal.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>

/* ---- turns ---- */

static void on_closed(uv_handle_t *h)
{
    struct link *l = h->data;
    if (--l->handles)
        return;
    void (*closed)(void *) = l->closed;
    void *arg = l->closed_arg;
    uv_mutex_destroy(&l->lock);
    mem_free(l->call_slot);
    mem_free(l);
    closed(arg);
}

static bool is_accepting(const struct link *l)
{
    for (size_t i = 0; i < l->doors; i++)
        if (l->door[i].accept.busy)
            return true;
    return false;
}

static void free_if_idle(struct link *l)
{
    if (!l->closing || l->freed || l->unsent || l->conns || l->removed || l->buried || l->failed ||
        is_accepting(l))
        return;
    l->freed = true;
    link_call_free_answers(l);
    for (size_t i = 0; i < l->doors; i++) {
        link_io_free(&l->door[i].accept);
        nng_stream_listener_free(l->door[i].listener);
    }
    if (l->tls)
        nng_tls_config_free(l->tls);
    uv_close((uv_handle_t *)&l->timer, on_closed);
    uv_close((uv_handle_t *)&l->prepare, on_closed);
    uv_close((uv_handle_t *)&l->async, on_closed);
}

/* The end of each turn: what nobody is inside of any more is told and freed. */
static void end_turn(struct link *l)
{
    link_call_tell_failed(l);
    link_conn_free_closed(l);
    link_peer_free_removed(l);
    free_if_idle(l);
}

static void on_async(uv_async_t *h)
{
    struct link *l = h->data;
    uv_mutex_lock(&l->lock);
    struct link_io *io = l->finished;
    l->finished = NULL;
    l->finished_end = &l->finished;
    uv_mutex_unlock(&l->lock);
    while (io) {
        struct link_io *next = io->next;
        io->busy = false;
        io->done(io);
        io = next;
    }
    link_peer_take_answers(l);
    end_turn(l);
}

static void accept_next(struct door *d)
{
    link_io_begin(&d->accept, NNG_DURATION_INFINITE);
    nng_stream_listener_accept(d->listener, d->accept.aio);
}

static void accept_tick(struct link *l, int64_t now)
{
    for (size_t i = 0; i < l->doors && !l->closing; i++) {
        struct door *d = &l->door[i];
        if (d->accept.busy)
            continue;
        if (now >= d->accept_at_ms)
            accept_next(d);
        else
            link_wake_at(l, d->accept_at_ms);
    }
}

static void on_timer(uv_timer_t *h)
{
    struct link *l = h->data;
    int64_t now = link_now(l);
    l->timer_at_ms = INT64_MAX;
    if (l->closing) {
        end_turn(l);
        return;
    }
    if (now >= l->tick_at_ms) {
        pace_note_tick(l, now);
        l->tick_at_ms = now + LINK_TICK_MS;
        link_conns_tick(l);
    }
    link_wake_at(l, l->tick_at_ms);
    link_peers_tick(l);
    link_call_tick(l);
    accept_tick(l, now);
    end_turn(l);
}

static void on_prepare(uv_prepare_t *h)
{
    struct link *l = h->data;
    link_conn_flush(l);
    uv_prepare_stop(h);
    if (l->closing)
        link_wake(l);
}

/* ---- opening ---- */

static void accepted(struct link_io *io)
{
    struct door *d = io->owner;
    struct link *l = io->l;
    int rv = nng_aio_result(io->aio);
    nng_stream *stream = rv == 0 ? nng_aio_get_output(io->aio, 0) : NULL;
    if (l->closing) {
        if (stream)
            nng_stream_free(stream);
        return;
    }
    if (!stream) {
        log_event(LOG_WARN, "link", "accepting a connection failed",
                  LOG_T("why", nng_strerror(rv)));
        d->accept_at_ms = link_now(l) + LINK_ACCEPT_PAUSE_MS;
        link_wake_at(l, d->accept_at_ms);
        return;
    }
    if (l->conns_n >= l->conns_max) {
        l->stats.unfinished++;
        link_complain(l, "", -1, "too many connections");
        nng_stream_free(stream);
    } else {
        (void)link_conn_new(l, stream, NULL, LINK_FAST);
    }
    accept_next(d);
}

/* nng opens its sockets itself. 0, or its error; nothing is left open then. */
static int open_door(struct link *l, const struct address *at)
{
    char url[LINK_URL_BYTES];
    nng_stream_listener *listener = NULL;
    link_url(l, at, url);
    int rv = nng_stream_listener_alloc(&listener, url);
    if (rv == 0 && l->tls)
        rv = nng_stream_listener_set_ptr(listener, NNG_OPT_TLS_CONFIG, l->tls);
    rv = rv ? rv : nng_stream_listener_listen(listener);
    rv = rv ? rv : nng_stream_listener_get_int(listener, NNG_OPT_TCP_BOUND_PORT, &l->port);
    if (rv == 0)
        l->door[l->doors++].listener = listener;
    else if (listener)
        nng_stream_listener_free(listener);
    return rv;
}

static void close_doors(struct link *l)
{
    while (l->doors)
        nng_stream_listener_free(l->door[--l->doors].listener);
}

/* At all of them, at one port; what is no address of this machine is passed over while there is
 * another. */
static int open_doors(struct link *l, const struct addresses *at)
{
    int missing = NNG_EADDRINVAL;
    l->port = address_port(&at->v[0]);
    for (size_t i = 0; i < at->n; i++) {
        struct address a = at->v[i];
        address_set_port(&a, l->port);
        int rv = open_door(l, &a);
        if (rv == NNG_EADDRINUSE || rv == NNG_EPERM) {
            close_doors(l);
            return rv;
        }
        missing = rv ? rv : missing; /* nng has many words for it */
    }
    return l->doors ? 0 : missing;
}

static int check_plain(const struct addresses *at, const char *address, struct err *err)
{
    for (size_t i = 0; i < at->n; i++)
        if (!address_is_loopback(&at->v[i]))
            return err_set(err, ERR_INVALID,
                           "link: without TLS the address must be a loopback address, not \"%s\"",
                           address);
    return 0;
}

static int find_doors(const char *address, struct addresses *at, struct err *err)
{
    char host[LINK_ADDRESS_MAX + 1];
    int port;
    struct err why;
    if (!address || !address_split(address, host, &port))
        return err_set(err, ERR_INVALID, "link: \"%s\" is not host:port", address ? address : "");
    bool all = !strcmp(host, "*"); /* nng's sockets at :: take IPv4 too */
    if (address_find(all ? "::" : host, port, at, &why))
        return err_set(err, ERR_UNAVAILABLE, "link: cannot listen on %s: %s", address, why.msg);
    return 0;
}

static int listen_on(struct link *l, const char *address, struct err *err)
{
    struct addresses at;
    int e = find_doors(address, &at, err);
    if (!e && l->plain)
        e = check_plain(&at, address, err);
    if (!e)
        e = link_tls_listener(l, &l->tls, err);
    if (e)
        return e;
    bool any_port = address_port(&at.v[0]) == 0;
    int rv = open_doors(l, &at);
    for (int i = 0; any_port && rv == NNG_EADDRINUSE && i < LINK_PORT_TRIES; i++)
        rv = open_doors(l, &at); /* free at one address, in use at another */
    if (!rv)
        return 0;
    return err_set(err, rv == NNG_EPERM ? ERR_IO : ERR_UNAVAILABLE, "link: cannot listen on %s: %s",
                   address, nng_strerror(rv));
}

int link_open(struct link **out, uv_loop_t *loop, const struct link_config *config, struct err *err)
{
    *out = NULL;
    if (sodium_init() < 0)
        return err_set(err, ERR_IO, "link: no random numbers");
    struct link *l = MEM_NEW(struct link);
    l->loop = loop;
    l->identity = config->identity;
    randombytes_buf(&l->life, sizeof l->life);
    l->hooks = config->hooks;
    l->plain = config->plain;
    l->conns_max = address_doors_share(LINK_CONNS_MAX);
    l->finished_end = &l->finished;
    l->failed_end = &l->failed;
    int e = listen_on(l, config->listen, err);
    if (e) {
        if (l->tls)
            nng_tls_config_free(l->tls);
        mem_free(l);
        return e;
    }
    ASSERT(uv_mutex_init(&l->lock) == 0 && uv_async_init(loop, &l->async, on_async) == 0 &&
           uv_timer_init(loop, &l->timer) == 0 && uv_prepare_init(loop, &l->prepare) == 0);
    l->async.data = l->timer.data = l->prepare.data = l;
    l->handles = 3;
    l->on_timer = on_timer;
    l->on_prepare = on_prepare;
    l->timer_at_ms = INT64_MAX;
    uv_update_time(loop);
    for (size_t i = 0; i < l->doors; i++) {
        link_io_init(&l->door[i].accept, l, accepted, &l->door[i]);
        accept_next(&l->door[i]);
    }
    link_wake_at(l, link_now(l));
    *out = l;
    return 0;
}

int link_port(const struct link *l)
{
    return l->port;
}

void link_set_address(struct link *l, const char *address)
{
    snprintf(l->address, sizeof l->address, "%s", address);
}

void link_close(struct link *l, void (*closed)(void *arg), void *arg)
{
    ASSERT(!l->closing);
    l->closing = true;
    l->closed = closed;
    l->closed_arg = arg;
    for (size_t i = 0; i < l->doors; i++)
        nng_stream_listener_close(l->door[i].listener);
    link_call_fail_all(l, "this node is stopping");
    while (l->peers)
        link_peer_remove(l->peer[0]);
    for (struct conn *c = l->conns; c; c = c->next)
        link_conn_close(c, "this node is stopping", false);
    link_wake(l);
}

/* ---- the small ones ---- */

void link_remove_peer(struct link *l, int32_t node_id)
{
    struct peer *p = link_peer_find(l, node_id);
    if (p)
        link_peer_remove(p);
}

bool link_send(struct link *l, int32_t to, enum link_lane lane, enum link_kind kind,
               struct slice body)
{
    struct peer *p = link_peer_find(l, to);
    struct conn *c = p ? p->lane[lane].out : NULL;
    struct frame f = {.type = FRAME_MESSAGE, .kind = (uint8_t)kind, .body = body};
    if (!c || c->state != CONN_OPEN || body.n > link_conn_body_max(c) || !link_conn_put(c, &f)) {
        l->stats.dropped[lane]++;
        return false;
    }
    l->stats.sent[lane]++;
    l->stats.sent_bytes[lane] += body.n;
    return true;
}

void link_stats(const struct link *l, struct link_stats *out)
{
    *out = l->stats;
}

bool link_connected(const struct link *l, int32_t node_id)
{
    const struct peer *p = link_peer_find(l, node_id);
    return p && p->lane[LINK_FAST].out && p->lane[LINK_FAST].out->state == CONN_OPEN;
}

bool link_hears(const struct link *l, int32_t node_id)
{
    const struct peer *p = link_peer_find(l, node_id);
    return p && p->lane[LINK_FAST].in;
}

uint32_t link_own_address(const struct link *l)
{
    return l->own_address;
}

int32_t link_unknown_caller(const struct link *l)
{
    return l->called_ms && link_now(l) - l->called_ms < LINK_CALLER_MS ? l->caller : -1;
}

uint64_t link_incarnation(const struct link *l, int32_t node_id)
{
    const struct peer *p = link_peer_find(l, node_id);
    return p ? p->incarnation : 0;
}
