/* The TLS listeners: accepting clients, assigning them to threads, and reporting status and
 * metrics. */
#include "tlsproxy/tlsproxy.h"

#include "base/log.h"
#include "base/mem.h"
#include "os/resources.h"
#include "threads/thread.h"
#include "tlsproxy/keys.h"
#include "tlsproxy/limits.h"
#include "tlsproxy/session.h"
#include "tlsproxy/trust.h"
#include "tlsproxy/worker.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* A listening socket. */
struct listening {
    struct side side; /* must be first: epoll returns its address */
    size_t door;
};

struct tlsproxy {
    struct door door[TLSPROXY_DOORS_MAX];
    int port[TLSPROXY_DOORS_MAX];
    size_t doors_n;
    struct listening *listening; /* owned */
    size_t listening_n;
    uint32_t connections_max;
    struct mapping *mapping;
    struct keys *keys;
    BIO_METHOD *method;
    struct tlsproxy_stats stats;
    struct tls_sessions sessions;
    struct carrier greeter; /* accepts clients and performs handshakes */
    struct carrier carrier[TLSPROXY_CARRIERS_MAX];
    size_t carriers_n;
    bool is_joined;
    _Atomic bool open[TLSPROXY_DOORS_MAX], stopping;

    /* Used only by the greeter's thread: */
    uint64_t rest_until_ms;
    uint64_t files_ms, logged_ms;
    uint32_t unlogged;
};

/* On a carrier's thread. */
static void on_heard(void *arg, struct passage *s)
{
    struct tlsproxy *f = arg;
    tls_session_enter(&f->sessions, s);
}

/* ---- on the greeter's thread ---- */

static void on_failed(void *arg, const struct passage *s)
{
    struct tlsproxy *f = arg;
    uint64_t now_ms = f->greeter.scratch.now_ms;
    if (!*s->why) /* only a probe of the port */
        return;
    atomic_fetch_add(&f->stats.failed, 1);
    if (f->logged_ms && now_ms - f->logged_ms < TLSPROXY_LOG_MS) {
        f->unlogged++;
        return;
    }
    log_event(LOG_WARN, "front", "a client was not let in", LOG_T("from", s->peer),
              LOG_T("at", s->door->is.whom), LOG_T("why", s->why), LOG_I("others", f->unlogged));
    f->logged_ms = now_ms;
    f->unlogged = 0;
}

/* Passes the connection to its server, or to the carrier that has the fewest. */
static void on_proven(void *arg, struct passage *s)
{
    struct tlsproxy *f = arg;
    atomic_fetch_add(&f->stats.handshakes, 1);
    if (s->door->is.direct && !s->door->is.awaits_data) {
        tls_session_enter(&f->sessions, s);
        return;
    }
    struct carrier *least = &f->carrier[0];
    for (size_t i = 1; i < f->carriers_n; i++)
        if (atomic_load(&f->carrier[i].passages_n) < atomic_load(&least->passages_n))
            least = &f->carrier[i];
    carrier_take(least, s);
}

/* The oldest handshake that is too slow while others wait, or NULL. */
static struct passage *find_slow(const struct carrier *g)
{
    for (struct passage *s = TAILQ_FIRST(&g->passages); s; s = TAILQ_NEXT(s, link)) {
        uint64_t age_ms = g->scratch.now_ms - s->began_ms;
        if (age_ms < TLSPROXY_HELLO_PRESSED_MS)
            break;
        if (!s->shaken_bytes || age_ms >= TLSPROXY_HANDSHAKE_PRESSED_MS)
            return s;
    }
    return NULL;
}

/* Whether a new client of this listener must wait until others have been served or dropped. */
static bool is_crowded(const struct tlsproxy *f, const struct door *door)
{
    return atomic_load(&f->greeter.passages_n) >= TLSPROXY_HANDSHAKES_MAX ||
           (atomic_load(&f->stats.unserved) > 0 && door_lacks_descriptors(door));
}

/* True if another handshake can start. At a limit, drops one that is too slow. */
static bool has_room(struct tlsproxy *f, const struct door *door)
{
    if (!is_crowded(f, door))
        return true;
    struct passage *slow = find_slow(&f->greeter);
    if (slow)
        carrier_end(&f->greeter, slow, "too many other handshakes are in progress");
    return slow && sockets_spare(door->is.use) >= door_descriptors(door);
}

static void accept_one(struct tlsproxy *f, const struct listening *l, int fd,
                       const struct address *from)
{
    if (atomic_load(&f->stats.open_by_use[f->door[l->door].is.use]) >= f->connections_max) {
        atomic_fetch_add(&f->stats.refused, 1);
        log_limit("front", "max-connections",
                  "a new connection was closed because the node has too many",
                  LOG_I("most", f->connections_max));
        close(fd);
        return;
    }
    if (!sockets_admit(f->door[l->door].is.use, door_descriptors(&f->door[l->door]))) {
        atomic_fetch_add(&f->stats.refused, 1);
        close(fd);
        return;
    }
    struct passage *s = passage_new(keys_context(f->keys), f->method, &f->door[l->door], fd, from);
    s->began_ms = f->greeter.scratch.now_ms;
    s->edition = keys_edition(f->keys);
    carrier_take_own(&f->greeter, s);
}

static void on_listening(void *arg, struct side *side)
{
    struct tlsproxy *f = arg;
    const struct listening *l = (struct listening *)side;
    for (int i = 0; i < TLSPROXY_ACCEPTS_PER_TURN && has_room(f, &f->door[l->door]); i++) {
        struct address from = {.size = sizeof from.at};
        int fd = accept4(side->fd, (struct sockaddr *)&from.at, &from.size,
                         SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            accept_one(f, l, fd, &from);
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            log_limit("front", "open files", "a connection cannot be accepted",
                      LOG_T("error", strerror(errno)));
            f->rest_until_ms = f->greeter.scratch.now_ms + TLSPROXY_ACCEPT_PAUSE_MS;
            return;
        } else if (errno != ECONNABORTED && errno != EINTR) {
            return;
        }
    }
}

/* Enables or disables accepting on each listening socket, as currently needed. */
static void arm_doors(struct tlsproxy *f)
{
    const struct carrier *g = &f->greeter;
    bool rests = g->scratch.now_ms < f->rest_until_ms || atomic_load(&f->stopping);
    for (size_t i = 0; i < f->listening_n; i++) {
        struct side *d = &f->listening[i].side;
        size_t door = f->listening[i].door;
        bool waits = (f->door[door].is.waits && !atomic_load(&f->open[door])) ||
                     (is_crowded(f, &f->door[door]) && !find_slow(g));
        uint32_t want = rests || waits ? 0 : EPOLLIN;
        struct epoll_event ev = {.events = want, .data.ptr = d};
        if (want != d->armed &&
            epoll_ctl(g->scratch.epoll_fd, want ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, d->fd, &ev) == 0)
            d->armed = want;
    }
}

/* Makes the carriers and the sessions close connections whose certificates are no longer trusted.
 */
static void trust_anew(struct tlsproxy *f)
{
    tls_sessions_trust(&f->sessions, SSL_CTX_get_cert_store(keys_context(f->keys)),
                       keys_edition(f->keys));
    for (size_t i = 0; i < f->carriers_n; i++)
        carrier_trust(&f->carrier[i], SSL_CTX_get_cert_store(keys_context(f->keys)),
                      keys_edition(f->keys));
}

static void on_round(void *arg)
{
    struct tlsproxy *f = arg;
    uint64_t now_ms = f->greeter.scratch.now_ms;
    if (now_ms - f->files_ms >= TLSPROXY_FILES_MS) {
        f->files_ms = now_ms;
        if (keys_look(f->keys))
            trust_anew(f);
    }
    trust_log_ended(atomic_exchange(&f->sessions.revoked_n, 0));
    arm_doors(f);
}

/* ---- lifecycle ---- */

static int listen_at(struct tlsproxy *f, size_t i, const struct tlsproxy_listener *d,
                     struct err *err)
{
    struct addresses at;
    struct address_doors doors;
    struct err why;
    int rc = address_find(d->host, d->port, &at, &why);
    if (!rc)
        rc = address_listen(&at, TLSPROXY_BACKLOG, &doors, &why);
    if (rc)
        return err_set(err, why.code, "cannot listen for %s on %s:%d: %s", d->whom, d->host,
                       d->port, why.msg);
    f->port[i] = doors.port;
    f->listening = mem_realloc(f->listening, (f->listening_n + doors.n) * sizeof *f->listening);
    for (size_t k = 0; k < doors.n; k++)
        f->listening[f->listening_n++] = (struct listening){.side = {.fd = doors.fd[k]}, .door = i};
    return 0;
}

static int open_doors(struct tlsproxy *f, const struct tlsproxy_config *k, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < k->doors_n && !rc; i++) {
        f->door[i] = (struct door){.is = k->door[i], .mapping = f->mapping, .stats = &f->stats};
        f->door[i].is.host = NULL;
        f->door[i].is.whom = mem_strdup(k->door[i].whom);
        f->doors_n++;
        rc = listen_at(f, i, &k->door[i], err);
    }
    return rc;
}

static int start_threads(struct tlsproxy *f, unsigned cores, struct err *err)
{
    long n = cores ? (long)cores : resources_cpus();
    n = n > TLSPROXY_CARRIERS_MAX ? TLSPROXY_CARRIERS_MAX : n;
    int rc = 0;
    for (long i = 0; i < n && !rc; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "writ-tls-%ld", i);
        f->carriers_n++;
        f->carrier[i].heard = on_heard;
        f->carrier[i].arg = f;
        rc = carrier_start(&f->carrier[i], name, err);
    }
    f->greeter = (struct carrier){.yields = true,
                                  .proven = on_proven,
                                  .failed = on_failed,
                                  .other = on_listening,
                                  .round = on_round,
                                  .arg = f};
    trust_anew(f);
    return rc ? rc : carrier_start(&f->greeter, "writ-tls-greets", err);
}

int tlsproxy_start(struct tlsproxy **out, const struct tlsproxy_config *config, struct err *err)
{
    struct tlsproxy *f = MEM_NEW(struct tlsproxy);
    f->connections_max = config->connections_max;
    f->method = passage_method();
    tls_sessions_init(&f->sessions);
    int rc = mapping_new(&f->mapping, slice_str(config->rules), err);
    if (rc)
        err_wrap(err, "certificate-principal");
    if (!rc)
        rc = keys_new(&f->keys, config, err);
    if (!rc)
        rc = open_doors(f, config, err);
    if (!rc)
        rc = start_threads(f, config->cores, err);
    if (rc) {
        tlsproxy_free(f);
        return rc;
    }
    *out = f;
    return 0;
}

int tlsproxy_check(const struct tlsproxy_config *config, struct err *err)
{
    struct keys *keys = NULL;
    int rc = keys_new(&keys, config, err);
    keys_free(keys);
    return rc;
}

int tlsproxy_port(const struct tlsproxy *f, size_t door)
{
    return f->port[door];
}

void tlsproxy_open(struct tlsproxy *f, size_t door)
{
    atomic_store(&f->open[door], true);
    carrier_wake(&f->greeter);
}

void tlsproxy_stop(struct tlsproxy *f)
{
    atomic_store(&f->stopping, true);
    carrier_wake(&f->greeter);
}

void tlsproxy_join(struct tlsproxy *f)
{
    if (f->is_joined)
        return;
    f->is_joined = true;
    carrier_stop(&f->greeter);
    for (size_t i = 0; i < f->carriers_n; i++)
        carrier_stop(&f->carrier[i]);
    for (size_t i = 0; i < f->listening_n; i++)
        close(f->listening[i].side.fd);
}

void tlsproxy_free(struct tlsproxy *f)
{
    if (!f)
        return;
    tlsproxy_join(f);
    for (size_t i = 0; i < f->doors_n; i++)
        mem_free((void *)(uintptr_t)f->door[i].is.whom);
    mem_free(f->listening);
    tls_sessions_free(&f->sessions);
    keys_free(f->keys);
    mapping_free(f->mapping);
    BIO_meth_free(f->method);
    mem_free(f);
}

/* ---- status and metrics ---- */

void tlsproxy_certificate(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms)
{
    keys_certificate(f->keys, end_ms, due_ms);
}

int64_t tlsproxy_begin_ms(const struct tlsproxy *f)
{
    return keys_begin_ms(f->keys);
}

void tlsproxy_lists(const struct tlsproxy *f, int64_t *end_ms, int64_t *due_ms)
{
    keys_lists(f->keys, end_ms, due_ms);
}

bool tlsproxy_problem(const struct tlsproxy *f, char out[TLSPROXY_PROBLEM_BYTES])
{
    return keys_problem(f->keys, out);
}

bool tlsproxy_is_holding_back(const struct tlsproxy *f)
{
    return keys_is_holding_back(f->keys);
}

void tlsproxy_digest(const struct tlsproxy *f, uint8_t out[TLSPROXY_DIGEST_BYTES])
{
    keys_digest(f->keys, out);
}

void tlsproxy_metrics(const struct tlsproxy *f, struct metric_set *out)
{
    const struct tlsproxy_stats *s = &f->stats;
    int64_t end_ms, due_ms, lists_ms, lists_due_ms;
    char problem[TLSPROXY_PROBLEM_BYTES];
    tlsproxy_certificate(f, &end_ms, &due_ms);
    tlsproxy_lists(f, &lists_ms, &lists_due_ms);
#include "tlsproxy/metrics.def"
}
