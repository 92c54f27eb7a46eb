/* Each direction holds at most one chunk: its source is not read until the chunk has been sent. */
#include "gateway/outbound.h"

#include "address/sockets.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/access/tokens.h"
#include "gateway/thread.h"
#include "net/forward.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

enum { READ_BYTES = 64 << 10 };

struct relay {
    LIST_ENTRY(relay) link;
    struct relays *all;
    struct relayed_client client;
    struct holder *holder; /* gateway_hold; NULL for an administrator */
    uv_poll_t poll;
    struct upstream *upstream;
    bool reads_client;   /* the upstream has sent everything */
    struct bytes unsent; /* for the client */
};

struct relays {
    struct gateway *gateway;
    LIST_HEAD(, relay) open;
    size_t n;
};

static void on_client(uv_poll_t *poll, int status, int events);

static void on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

static void end(struct relay *r)
{
    LIST_REMOVE(r, link);
    r->all->n--;
    gateway_release(r->all->gateway, SHARED_RELAYS, r->holder);
    upstream_close(r->upstream);
    bytes_free(&r->unsent);
    uv_close((uv_handle_t *)&r->poll, on_closed);
    close(r->client.fd);
    sockets_count(SOCKETS_HTTP, -1);
}

static void watch(struct relay *r)
{
    int events = (r->reads_client ? UV_READABLE : 0) | (r->unsent.n > 0 ? UV_WRITABLE : 0);
    (void)uv_poll_start(&r->poll, events, on_client);
}

/* Returns the number of bytes sent, or -1 if the client has gone. */
static ssize_t send_some(const struct relay *r, struct slice data)
{
    ssize_t sent = send(r->client.fd, data.p, data.n, MSG_DONTWAIT | MSG_NOSIGNAL);
    return sent < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : sent;
}

static bool write_client(struct relay *r)
{
    ssize_t sent = send_some(r, bytes_slice(&r->unsent));
    if (sent < 0)
        return false;
    r->unsent.n -= (size_t)sent;
    memmove(r->unsent.p, r->unsent.p + sent, r->unsent.n);
    if (r->unsent.n == 0)
        upstream_resume(r->upstream);
    return true;
}

static bool read_client(struct relay *r)
{
    uint8_t buffer[READ_BYTES];
    ssize_t got = recv(r->client.fd, buffer, sizeof buffer, MSG_DONTWAIT);
    if (got <= 0)
        return got < 0 && (errno == EAGAIN || errno == EINTR);
    r->reads_client = false;
    upstream_send(r->upstream, slice_of(buffer, (size_t)got));
    return true;
}

static void on_client(uv_poll_t *poll, int status, int events)
{
    struct relay *r = poll->data;
    bool open = status == 0;
    if (open && (events & UV_WRITABLE) != 0 && r->unsent.n > 0)
        open = write_client(r);
    if (open && (events & UV_READABLE) != 0 && r->reads_client)
        open = read_client(r);
    if (open)
        watch(r);
    else
        end(r);
}

static void on_data(void *arg, struct slice data)
{
    struct relay *r = arg;
    ssize_t sent = send_some(r, data);
    if (sent < 0) {
        end(r);
    } else if ((size_t)sent < data.n) {
        bytes_add(&r->unsent, data.p + sent, data.n - (size_t)sent);
        upstream_pause(r->upstream);
        watch(r);
    }
}

static void on_sent(void *arg)
{
    struct relay *r = arg;
    r->reads_client = true;
    watch(r);
}

static void on_opened(void *arg)
{
    (void)arg; /* on_sent follows */
}

static void on_failed(void *arg, enum upstream_failure cause, const char *why)
{
    (void)cause;
    (void)why; /* the upstream has logged it */
    end(arg);
}

/* ---- All relays ---- */

static void *open_relays(struct gateway *g)
{
    struct relays *all = MEM_NEW(struct relays);
    all->gateway = g;
    LIST_INIT(&all->open);
    return all;
}

/* The other broker checks the credential too, but does not know the caller's browser session. */
static void end_revoked(void *state)
{
    struct relays *all = state;
    for (struct relay *r = LIST_FIRST(&all->open), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        if (view_caller_revoked(gateway_view(all->gateway), &r->client.caller) != NULL)
            end(r);
    }
}

static void close_relays(void *state)
{
    struct relays *all = state;
    for (struct relay *r = LIST_FIRST(&all->open), *next; r != NULL; r = next) {
        next = LIST_NEXT(r, link);
        end(r);
    }
    mem_free(all);
}

static bool has_room(const struct relays *all, const struct relayed_client *client)
{
    if (!client->beyond_limit && !gateway_may_hold(all->gateway, SHARED_RELAYS, &client->caller))
        return false;
    size_t most = 2 * (size_t)GATEWAY_RELAYS_MAX;
    if (all->n < most)
        return sockets_admit(SOCKETS_ADMIN, 2);
    log_limit("gateway", "relayed connections", "a command's connection to another node was closed",
              LOG_I("most", most));
    return false;
}

void kafka_relay_start(struct gateway *g, const struct relayed_client *client)
{
    static const struct gateway_service service = {open_relays, end_revoked, close_relays};
    static const struct upstream_handler handler = {
        .opened = on_opened, .data = on_data, .sent = on_sent, .failed = on_failed};
    struct relays *all = gateway_service(g, &service);
    struct relay *r = MEM_NEW(struct relay);
    if (view_node_by_id(g->view, client->node) == NULL || !has_room(all, client) ||
        uv_poll_init(&thread_of(g)->loop, &r->poll, client->fd) != 0) {
        close(client->fd);
        mem_free(r);
        return;
    }
    r->all = all;
    r->client = *client;
    r->holder = client->beyond_limit ? NULL : gateway_hold(g, SHARED_RELAYS, &client->caller);
    r->poll.data = r;
    unsigned flags = FORWARD_BY_API | (client->backs_up ? FORWARD_BACKS_UP : 0U) |
                     (client->beyond_limit ? FORWARD_BEYOND_LIMIT : 0U);
    r->upstream = upstream_open(g, client->node, &client->caller, flags, &handler, r);
    LIST_INSERT_HEAD(&all->open, r, link);
    all->n++;
    sockets_count(SOCKETS_HTTP, 1);
}
