#include "http/admission.h"

#include "address/sockets.h"
#include "base/log.h"
#include "base/mem.h"
#include "http/conn.h"
#include "usage/account.h"
#include "usage/connections.h"

#include <pthread.h>

enum {
    REPLACED_IDLE_MS = 1000, /* a connection that was used more recently may be about to be again */
    PROXY_DESCRIPTORS = 2,
};

struct http_admission {
    pthread_mutex_t lock;
    struct account *account;
    struct connections *table;
};

struct http_place {
    struct connection entry; /* must be first */
    struct http_admission *admission;
    struct http_conn *conn; /* under the lock; NULL while it moves */
    bool is_admitted;       /* for the connection's thread */
    atomic_bool is_displaced;
};

struct http_admission *http_admission_new(struct account *account, const char *name, int64_t limit)
{
    struct http_admission *a = MEM_NEW(struct http_admission);
    pthread_mutex_init(&a->lock, NULL);
    a->account = account;
    a->table = connections_new(account, name, limit);
    return a;
}

void http_admission_free(struct http_admission *a)
{
    connections_free(a->table);
    pthread_mutex_destroy(&a->lock);
    mem_free(a);
}

void http_admission_lock(struct http_admission *a)
{
    pthread_mutex_lock(&a->lock);
}

void http_admission_unlock(struct http_admission *a)
{
    pthread_mutex_unlock(&a->lock);
}

bool http_server_count_in(struct http_server *s)
{
    if (s->limits.totals->connections++ < s->limits.max_connections)
        return !s->limits.streams || sockets_admit(SOCKETS_HTTP, 1);
    log_limit("http", s->limits.max_connections_name,
              "a new connection was closed because the node has too many",
              LOG_I("most", s->limits.max_connections));
    return false;
}

/* How many more connections the server can accept. */
static int64_t count_spare(const struct http_server *s)
{
    int64_t slots = (int64_t)s->limits.max_connections - s->limits.totals->connections;
    int64_t spare = s->limits.streams      ? sockets_spare(SOCKETS_HTTP)
                    : s->limits.is_proxied ? sockets_spare(SOCKETS_ADMIN) / PROXY_DESCRIPTORS
                                           : slots;
    spare = spare < slots ? spare : slots;
    return spare > 0 ? spare : 0;
}

/* Releases the lock, and returns the displaced connection if it is this server's. That of another
 * is closed by its own server's next sweep. */
static struct http_conn *unlock_displacing(const struct http_server *s,
                                           struct connection *displaced)
{
    struct http_place *p = (struct http_place *)displaced;
    struct http_conn *own = p && p->conn && p->conn->server == s ? p->conn : NULL;
    if (p)
        p->is_displaced = true;
    http_admission_unlock(s->limits.admission);
    return own;
}

static struct slice host_of(const struct http_conn *c)
{
    const char *colon = strrchr(c->peer, ':');
    return slice_of(c->peer, colon ? (size_t)(colon - c->peer) : 0);
}

struct http_conn *http_conn_take_place(struct http_conn *c)
{
    struct http_admission *a = c->server->limits.admission;
    struct connection *displaced = NULL;
    if (!a)
        return NULL;
    http_admission_lock(a);
    if (!c->place) {
        c->place = MEM_NEW(struct http_place);
        c->place->admission = a;
        http_conn_note_busy(c, false);
        displaced =
            connections_arrive(a->table, &c->place->entry, host_of(c), count_spare(c->server));
    }
    c->place->conn = c;
    return unlock_displacing(c->server, displaced);
}

struct http_place *http_conn_give_place(struct http_conn *c)
{
    struct http_place *p = c->place;
    if (!p)
        return NULL;
    http_admission_lock(p->admission);
    p->conn = NULL;
    http_admission_unlock(p->admission);
    c->place = NULL;
    return p;
}

void http_place_free(struct http_place *p)
{
    if (!p)
        return;
    http_admission_lock(p->admission);
    connections_remove(p->admission->table, &p->entry);
    http_admission_unlock(p->admission);
    mem_free(p);
}

void http_conn_note_busy(const struct http_conn *c, bool is_busy)
{
    if (c->place)
        connection_note(&c->place->entry, (int64_t)uv_now(c->server->loop), is_busy);
}

void http_conn_note_leaving(const struct http_conn *c)
{
    struct http_place *p = c->place;
    if (!p)
        return;
    http_admission_lock(p->admission);
    if (!p->is_displaced)
        connections_dismiss(p->admission->table, &p->entry);
    http_admission_unlock(p->admission);
}

bool http_conn_is_displaced(const struct http_conn *c)
{
    return c->place && c->place->is_displaced;
}

bool http_needs_admission(const struct http_conn *c)
{
    return c->place && !c->place->is_admitted;
}

struct http_conn *http_conn_admit(struct http_conn *c, struct slice principal, struct slice host)
{
    struct http_place *p = c->place;
    struct connection_verdict v = {0};
    http_admission_lock(p->admission);
    if (!p->is_displaced) {
        struct holder *h = account_client(p->admission->account, principal, host);
        v = connections_admit(p->admission->table, &p->entry, h,
                              (int64_t)uv_now(c->server->loop) - REPLACED_IDLE_MS);
        holder_unref(h);
    }
    p->is_admitted = v.is_admitted;
    return unlock_displacing(c->server, v.displaced);
}
