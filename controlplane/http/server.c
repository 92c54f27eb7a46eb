#include "http/conn.h"

#include "base/check.h"
#include "base/mem.h"
#include "http/admission.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { SWEEP_MS = 100, BACKLOG = 4096, REFUSED_READS_MAX = 256 };

void http_server_handle_closed(struct http_server *s)
{
    ASSERT(s->open_handles > 0);
    if (--s->open_handles)
        return;
    void (*stopped)(void *) = s->stopped;
    void *arg = s->stopped_arg;
    mem_free(s->slot);
    mem_free(s->free_slot);
    bytes_free(&s->decoded);
    mem_free(s);
    if (stopped)
        stopped(arg);
}

static void on_handle_closed(uv_handle_t *h)
{
    http_server_handle_closed(h->data);
}

static void peer_text(struct http_conn *c)
{
    struct sockaddr_storage ss;
    int len = sizeof ss;
    char ip[48] = "?";
    int port = 0;
    if (uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&ss, &len) == 0) {
        if (ss.ss_family == AF_INET) {
            const struct sockaddr_in *a = (const struct sockaddr_in *)&ss;
            uv_ip4_name(a, ip, sizeof ip);
            port = ntohs(a->sin_port);
        } else if (ss.ss_family == AF_INET6) {
            const struct sockaddr_in6 *a = (const struct sockaddr_in6 *)&ss;
            uv_ip6_name(a, ip, sizeof ip);
            port = ntohs(a->sin6_port);
        }
    }
    snprintf(c->peer, sizeof c->peer, "%s:%d", ip, port);
}

/* The loop may accept many connections before it reads any, and they could displace this one. */
static void greet(struct http_conn *c)
{
    uv_os_fd_t fd = -1;
    char *buf = c->server->read_buf;
    http_conn_close(http_conn_take_place(c));
    if (!c->place || uv_fileno((uv_handle_t *)&c->tcp, &fd))
        return;
    ssize_t n = recv(fd, buf, sizeof c->server->read_buf, MSG_DONTWAIT);
    if (n > 0)
        http_conn_receive(c, slice_of(buf, (size_t)n));
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct http_conn *c =
        status ? NULL : http_conn_accept(listener->data, (struct http_listener *)listener);
    if (!c)
        return;
    peer_text(c);
    greet(c);
}

static void on_sweep(uv_timer_t *timer)
{
    struct http_server *s = timer->data;
    uint64_t now_ms = uv_now(s->loop);
    bool expired = s->stopping && now_ms >= s->stop_deadline_ms;
    for (struct http_conn *c = s->conns, *next; c; c = next) {
        next = c->next;
        if (expired)
            http_conn_close(c);
        else
            http_conn_check_deadline(c, now_ms);
    }
    if (s->stopping && !s->conns && !uv_is_closing((uv_handle_t *)&s->sweep))
        uv_close((uv_handle_t *)&s->sweep, on_handle_closed);
    else if (!s->conns)
        uv_timer_stop(timer);
}

void http_server_start_sweep(struct http_server *s)
{
    if (!uv_is_active((uv_handle_t *)&s->sweep))
        uv_timer_start(&s->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
}

static int open_doors(const char *host, int port, struct address_doors *out, struct err *err)
{
    struct addresses at;
    struct err why;
    int rc = address_find(host, port, &at, &why);
    if (!rc)
        rc = address_listen(&at, BACKLOG, out, &why);
    return rc ? err_set(err, why.code, "cannot listen on %s:%d: %s", host, port, why.msg) : 0;
}

/* Takes the descriptors; those that are left are closed after an error. */
static int listen_at(struct http_server *s, struct address_doors *doors, unsigned tag,
                     struct err *err)
{
    int rc = 0, port = doors->port;
    while (doors->n && !rc) {
        struct http_listener *l = MEM_NEW(struct http_listener);
        *l = (struct http_listener){.tag = tag, .next = s->listeners};
        s->listeners = l;
        uv_tcp_init(s->loop, &l->tcp);
        s->open_handles++;
        l->tcp.data = s;
        rc = uv_tcp_open(&l->tcp, doors->fd[doors->n - 1]);
        if (!rc) {
            doors->n--;
            rc = uv_listen((uv_stream_t *)&l->tcp, BACKLOG, on_connection);
        }
    }
    address_close(doors);
    return rc ? err_set(err, ERR_IO, "cannot listen at port %d: %s", port, strerror(-rc)) : 0;
}

int http_server_listen(struct http_server *s, const char *address, int port, unsigned tag, int *got,
                       struct err *err)
{
    struct address_doors doors = {0};
    int rc = open_doors(address, port, &doors, err);
    *got = doors.port;
    return rc ? rc : listen_at(s, &doors, tag, err);
}

static void on_listener_closed(uv_handle_t *h)
{
    struct http_server *s = h->data;
    mem_free(h);
    http_server_handle_closed(s);
}

static void close_listeners(struct http_server *s)
{
    for (; s->listeners; s->listeners = s->listeners->next)
        uv_close((uv_handle_t *)&s->listeners->tcp, on_listener_closed);
}

int http_server_start(struct http_server **out, uv_loop_t *loop, const char *address, int port,
                      const struct http_limits *limits, http_handler handler, void *arg,
                      struct err *err)
{
    struct address_doors doors = {0};
    int rc = address ? open_doors(address, port, &doors, err) : 0;
    if (rc)
        return rc;
    ASSERT(limits->max_connections > 0 && limits->body_min_bytes_per_s > 0);
    struct http_server *s = MEM_NEW(struct http_server);
    s->loop = loop;
    s->limits = *limits;
    if (!limits->totals)
        s->limits.totals = &s->own_totals;
    if (!limits->streams) /* whose owner has divided the descriptors itself */
        s->limits.max_connections = address_doors_share(limits->max_connections);
    if (!limits->max_connections_name)
        s->limits.max_connections_name = "connections to the admin listener";
    TAILQ_INIT(&s->marked);
    s->port = doors.port;
    s->handler = handler;
    s->arg = arg;
    s->slot = mem_zalloc(s->limits.max_connections, sizeof *s->slot);
    s->free_slot = mem_zalloc(s->limits.max_connections, sizeof *s->free_slot);
    for (unsigned i = 0; i < s->limits.max_connections; i++)
        s->free_slot[s->free_n++] = s->limits.max_connections - 1 - i;
    uv_timer_init(loop, &s->sweep);
    s->open_handles = 1;
    s->sweep.data = s;
    rc = listen_at(s, &doors, 0, err);
    if (rc) {
        uv_close((uv_handle_t *)&s->sweep, on_handle_closed);
        close_listeners(s);
        return rc;
    }
    *out = s;
    return 0;
}

void http_server_take(struct http_server *s, int fd, struct slice peer, struct slice principal)
{
    http_conn_adopt(s, http_client_new(fd, 0, peer, principal));
}

void http_server_resume(struct http_server *s, struct http_client *client)
{
    http_conn_adopt(s, client);
}

struct http_client *http_client_new(int fd, unsigned tag, struct slice peer, struct slice principal)
{
    struct http_client *client = MEM_NEW(struct http_client);
    client->fd = fd;
    client->tag = tag;
    snprintf(client->peer, sizeof client->peer, "%.*s", SLICE_FMT(peer));
    snprintf(client->principal, sizeof client->principal, "%.*s", SLICE_FMT(principal));
    return client;
}

void http_client_free(struct http_client *client)
{
    if (client->fd >= 0)
        close(client->fd);
    if (client->totals)
        client->totals->connections--;
    http_place_free(client->place);
    filter_free(client->filter);
    bytes_free(&client->wire);
    bytes_free(&client->input);
    mem_free(client);
}

static void put_refusal(struct bytes *out, bool has_body, const char *code, const char *detail)
{
    struct bytes body = {0};
    bytes_printf(&body,
                 "{\"type\":\"about:blank\",\"title\":\"%s\",\"status\":503,\"detail\":\"%s\","
                 "\"code\":\"%s\"}",
                 http_status_phrase(503), detail, code);
    bytes_printf(out,
                 "HTTP/1.1 503 %s\r\nContent-Type: application/problem+json\r\n"
                 "Content-Length: %zu\r\nRetry-After: 1\r\nConnection: close\r\n\r\n%s",
                 http_status_phrase(503), body.n, has_body ? bytes_cstr(&body) : "");
    bytes_free(&body);
}

void http_client_refuse(struct http_client *client, const char *code, const char *detail)
{
    struct filter *f = client->filter;
    struct bytes plain = {0}, *out = f ? &client->wire : &plain;
    char unread[16384];
    if (client->input.n) {
        bool is_head = client->input.n > 5 && memcmp(client->input.p, "HEAD ", 5) == 0;
        put_refusal(&plain, !is_head, code, detail);
        if (f && f->methods->encode(f, bytes_slice(&plain), out))
            f->methods->end(f, out);
        (void)send(client->fd, out->p, out->n, MSG_DONTWAIT | MSG_NOSIGNAL);
        /* Unread input would turn the close into a reset. */
        for (int i = 0; i < REFUSED_READS_MAX; i++)
            if (recv(client->fd, unread, sizeof unread, MSG_DONTWAIT) <= 0)
                break;
    }
    bytes_free(&plain);
    http_client_free(client);
}

int http_server_port(const struct http_server *s)
{
    return s->port;
}

unsigned http_server_connections(const struct http_server *s)
{
    return s->conns_n;
}

/* The connection whose request waits for an answer; NULL: it has gone meanwhile. */
static struct http_conn *find(const struct http_server *s, uint64_t request_id)
{
    uint32_t slot = (uint32_t)request_id, generation = (uint32_t)(request_id >> 32);
    struct http_conn *c = slot < s->limits.max_connections ? s->slot[slot] : NULL;
    return c && c->generation == generation && c->state == HTTP_CONN_HANDLING ? c : NULL;
}

struct http_conn *http_server_conn(const struct http_server *s, uint64_t request_id)
{
    return find(s, request_id);
}

bool http_admit(struct http_conn *c, struct slice principal, struct slice host, bool is_exempt)
{
    http_conn_close(http_conn_admit(c, principal, host));
    if (is_exempt || !http_needs_admission(c))
        return true;
    c->close_after = true;
    return false;
}

int http_take(struct http_server *s, uint64_t request_id, const char *protocol, const char *fields)
{
    struct http_conn *c = find(s, request_id);
    return c ? http_conn_take(c, protocol, fields) : -1;
}

void http_read_body(struct http_server *s, uint64_t request_id, bool known)
{
    struct http_conn *c = find(s, request_id);
    if (c && c->identifying)
        http_conn_read_body(c, known);
}

void http_answer(struct http_server *s, uint64_t request_id, struct http_response *resp)
{
    struct http_conn *c = find(s, request_id);
    if (!c) {
        bytes_free(&resp->body); /* the client has gone meanwhile */
        return;
    }
    http_conn_answer(c, resp);
}

void http_server_stop(struct http_server *s, unsigned grace_ms, void (*done)(void *arg), void *arg)
{
    if (s->stopping)
        return;
    s->stopping = true;
    s->stopped = done;
    s->stopped_arg = arg;
    s->stop_deadline_ms = uv_now(s->loop) + grace_ms;
    close_listeners(s);
    http_server_start_sweep(s);
    for (struct http_conn *c = s->conns, *next; c; c = next) {
        next = c->next;
        c->close_after = true;
        if (c->state == HTTP_CONN_IDLE)
            http_conn_close(c);
    }
}
