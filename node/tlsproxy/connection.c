#include "tlsproxy/connection.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/thread.h"
#include "tlsproxy/limits.h"
#include "tlsproxy/subject.h"
#include "tlsproxy/trust.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

/* ---- OpenSSL's BIO ---- */

static int take_input(BIO *b, char *out, size_t n, size_t *got)
{
    const struct passage *s = BIO_get_data(b);
    struct slice *in = &s->scratch->input;
    BIO_clear_retry_flags(b);
    *got = n < in->n ? n : in->n;
    if (!*got) {
        BIO_set_retry_read(b);
        return 0;
    }
    memcpy(out, in->p, *got);
    *in = slice_of(in->p + *got, in->n - *got);
    return 1;
}

static int put_output(BIO *b, const char *p, size_t n, size_t *put)
{
    const struct passage *s = BIO_get_data(b);
    bytes_add(&s->scratch->sealed, p, n);
    *put = n;
    return 1;
}

static long control(BIO *b, int what, long number, void *p)
{
    (void)b, (void)number, (void)p;
    return what == BIO_CTRL_FLUSH;
}

BIO_METHOD *passage_method(void)
{
    BIO_METHOD *m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "writ");
    ASSERT(m);
    BIO_meth_set_read_ex(m, take_input);
    BIO_meth_set_write_ex(m, put_output);
    BIO_meth_set_ctrl(m, control);
    return m;
}

/* ---- client identity ---- */

static void note(struct passage *s)
{
    unsigned long e = ERR_peek_error();
    const char *why = ERR_reason_error_string(e);
    long verify = SSL_get_verify_result(s->ssl);
    if (*s->why)
        return; /* on_verify has set a more precise reason */
    if (verify != X509_V_OK)
        (void)snprintf(s->why, sizeof s->why, "its certificate: %s",
                       X509_verify_cert_error_string(verify));
    else if (ERR_GET_REASON(e) == SSL_R_HTTP_REQUEST ||
             ERR_GET_REASON(e) == SSL_R_WRONG_VERSION_NUMBER)
        (void)snprintf(s->why, sizeof s->why, "it does not speak TLS");
    else
        (void)snprintf(s->why, sizeof s->why, "%s", why ? why : "TLS failed");
}

/* The certificate must be valid and must also map to a principal. */
static int on_verify(int ok, X509_STORE_CTX *ctx)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(ctx, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct passage *s = SSL_get_app_data(ssl);
    struct bytes subject = {0};
    struct err err;
    int trusted = trust_verify(ok, ctx);
    if (!ok || !trusted || X509_STORE_CTX_get_error_depth(ctx) > 0)
        return trusted;
    const X509 *own = X509_STORE_CTX_get_current_cert(ctx);
    int rc = subject_text(X509_get_subject_name(own), &subject)
                 ? mapping_apply(s->door->mapping, bytes_slice(&subject), s->principal, &err)
                 : err_set(&err, ERR_DENIED, "its certificate's subject cannot be read");
    bytes_free(&subject);
    if (!rc)
        return 1;
    *s->principal = 0;
    (void)snprintf(s->why, sizeof s->why, "%s", err.msg);
    X509_STORE_CTX_set_error(ctx, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
}

/* ---- lifecycle ---- */

/* Send small responses without delay, and detect dead clients. */
static void set_options(int fd)
{
    int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

struct passage *passage_new(SSL_CTX *ctx, BIO_METHOD *method, const struct door *door, int fd,
                            const struct address *from)
{
    static const int verify[] = {SSL_VERIFY_NONE, SSL_VERIFY_PEER,
                                 SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT};
    struct passage *s = MEM_NEW(struct passage);
    BIO *bio = BIO_new(method);
    s->ssl = SSL_new(ctx);
    ASSERT(s->ssl && bio); /* fails only when out of memory */
    BIO_set_data(bio, s);
    BIO_set_init(bio, 1);
    SSL_set_bio(s->ssl, bio, bio);
    SSL_set_app_data(s->ssl, s);
    SSL_set_accept_state(s->ssl);
    SSL_set_verify(s->ssl, verify[door->is.certificates], on_verify);
    s->door = door;
    s->client = (struct side){.passage = s, .fd = fd};
    s->inner = (struct side){.passage = s, .fd = -1};
    s->in_chunk = s->out_chunk = TLSPROXY_CHUNK_LEAST_BYTES;
    address_text(from, s->peer);
    set_options(fd);
    atomic_fetch_add(&door->stats->open, 1);
    atomic_fetch_add(&door->stats->unserved, 1);
    atomic_fetch_add(&door->stats->open_by_use[door->is.use], 1);
    s->descriptors = door->is.direct ? 1 : 2; /* the server counts its end of a socket pair */
    sockets_count(door->is.use, s->descriptors);
    return s;
}

static void note_served(struct passage *s)
{
    if (!s->is_served)
        atomic_fetch_sub(&s->door->stats->unserved, 1);
    s->is_served = true;
}

void passage_free(struct passage *s)
{
    note_served(s);
    atomic_fetch_sub(&s->door->stats->open, 1);
    atomic_fetch_sub(&s->door->stats->open_by_use[s->door->is.use], 1);
    sockets_count(s->door->is.use, -s->descriptors);
    SSL_free(s->ssl);
    if (s->client.fd >= 0)
        close(s->client.fd);
    if (s->inner.fd >= 0)
        close(s->inner.fd);
    mem_free(s->in.p);
    mem_free(s->out.p);
    mem_free(s->early.p);
    mem_free(s);
}

int passage_take_socket(struct passage *s)
{
    int fd = s->client.fd;
    s->client.fd = -1;
    sockets_count(s->door->is.use, -s->descriptors);
    s->descriptors = 0;
    note_served(s);
    return fd;
}

/* ---- epoll registration ---- */

/* If no events are wanted, remove the socket from epoll, which would otherwise report a hangup
 * repeatedly. */
static void arm(struct passage *s, struct side *side, uint32_t want)
{
    struct epoll_event ev = {.events = want, .data.ptr = side};
    if (side->fd < 0 || want == side->armed)
        return;
    int rc = epoll_ctl(s->scratch->epoll_fd,
                       !side->armed ? EPOLL_CTL_ADD
                       : want       ? EPOLL_CTL_MOD
                                    : EPOLL_CTL_DEL,
                       side->fd, &ev);
    ASSERT(rc == 0 || errno == ENOMEM || errno == ENOSPC);
    side->armed = rc == 0 ? want : 0;
}

void passage_leave(struct passage *s)
{
    arm(s, &s->client, 0);
    arm(s, &s->inner, 0);
}

/* ---- unsent data ---- */

static void keep(struct backlog *b, const uint8_t *p, size_t n)
{
    if (!n)
        return;
    uint8_t *all = mem_alloc(b->n + n);
    if (b->n)
        memcpy(all, b->p + b->at, b->n);
    memcpy(all + b->n, p, n);
    mem_free(b->p);
    *b = (struct backlog){.p = all, .n = b->n + n};
}

/* Returns the number of bytes sent, or -1 if the socket has failed. */
static ssize_t push(int fd, const uint8_t *p, size_t n)
{
    ssize_t sent = n ? send(fd, p, n, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;
    if (sent < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    return sent;
}

static bool drain(struct backlog *b, int fd)
{
    ssize_t sent = push(fd, b->p + b->at, b->n);
    if (sent < 0)
        return false;
    b->at += (size_t)sent;
    b->n -= (size_t)sent;
    if (!b->n) {
        mem_free(b->p);
        *b = (struct backlog){0};
    }
    return true;
}

/* ---- to the client ---- */

/* Sends or queues OpenSSL's pending output. The shared buffer must be emptied even on failure,
 * or the thread's next connection would send its contents. */
static bool send_sealed(struct passage *s)
{
    struct bytes *b = &s->scratch->sealed;
    if (b->n == 0)
        return true;
    ssize_t sent = s->out.n ? 0 : push(s->client.fd, b->p, b->n);
    if (sent >= 0)
        keep(&s->out, b->p + sent, b->n - (size_t)sent);
    bytes_clear(b);
    return sent >= 0;
}

static bool read_inner(struct passage *s)
{
    struct scratch *w = s->scratch;
    for (int i = 0; i < TLSPROXY_READS_PER_TURN && !s->out.n && !s->inner_ended; i++) {
        ssize_t got = recv(s->inner.fd, w->plain, s->out_chunk, MSG_DONTWAIT);
        size_t sealed;
        if (got < 0 && (errno == EAGAIN || errno == EINTR))
            break;
        if (got <= 0) {
            s->inner_ended = true;
            s->deadline_ms = w->now_ms + TLSPROXY_LINGER_MS;
            ERR_clear_error();
            SSL_shutdown(s->ssl);
            return send_sealed(s);
        }
        if (s->leaves && w->now_ms - s->dismissed_ms < TLSPROXY_DISMISSAL_MAX_MS)
            s->deadline_ms = w->now_ms + TLSPROXY_DISMISSAL_MS;
        ERR_clear_error();
        bool ok = SSL_write_ex(s->ssl, w->plain, (size_t)got, &sealed) == 1;
        if (!send_sealed(s) || !ok)
            return false;
        atomic_fetch_add_explicit(&s->door->stats->out_bytes, (uint64_t)got, memory_order_relaxed);
        if ((size_t)got < s->out_chunk)
            break;
        if (s->out.n)
            s->out_chunk = TLSPROXY_CHUNK_LEAST_BYTES;
        else if (s->out_chunk < TLSPROXY_CHUNK_MOST_BYTES)
            s->out_chunk *= 4;
    }
    return true;
}

/* ---- from the client ---- */

enum { HANDSHAKE_RECORD = 22 }; /* RFC 8446 5.1 */

/* On the client's first data, creates the socket pair and passes one end to the server. */
static bool enter(struct passage *s)
{
    int pair[2];
    const struct tlsproxy_listener *door = &s->door->is;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0) {
        (void)snprintf(s->why, sizeof s->why, "%s", strerror(errno));
        return false;
    }
    /* A socket with megabytes of unsent data becomes writable so rarely that the HTTP server would
     * take a slow client for one that reads nothing. */
    int unsent_bytes = TLSPROXY_ADMIN_UNSENT_BYTES;
    if (door->use == SOCKETS_ADMIN)
        setsockopt(s->client.fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes,
                   sizeof unsent_bytes);
    s->inner.fd = pair[0];
    s->state = PASSAGE_OPEN;
    note_served(s);
    s->deadline_ms = 0;
    door->enter(door->arg, &(struct tlsproxy_client){
                               .fd = pair[1],
                               .peer = slice_str(s->peer),
                               .principal = *s->principal ? slice_str(s->principal) : SLICE_NULL});
    return true;
}

static bool give(struct passage *s, const uint8_t *p, size_t n)
{
    if (!n)
        return true;
    if (s->door->is.direct) {
        keep(&s->in, p, n);
        s->state = PASSAGE_HEARD;
        return true;
    }
    if (s->state == PASSAGE_SILENT && !enter(s))
        return false;
    atomic_fetch_add_explicit(&s->door->stats->in_bytes, n, memory_order_relaxed);
    ssize_t sent = s->deaf ? (ssize_t)n : push(s->inner.fd, p, n);
    if (sent < 0) { /* the server has closed; still deliver its output */
        s->deaf = true;
        return true;
    }
    keep(&s->in, p + sent, n - (size_t)sent);
    return true;
}

/* Decrypts all received input and forwards it. */
static bool unseal(struct passage *s)
{
    struct scratch *w = s->scratch;
    size_t n = 0, got;
    int error = SSL_ERROR_NONE;
    ERR_clear_error();
    while (error == SSL_ERROR_NONE) {
        if (SSL_read_ex(s->ssl, w->plain + n, 2 * TLSPROXY_CHUNK_MOST_BYTES - n, &got) == 1)
            n += got;
        else
            error = SSL_get_error(s->ssl, 0);
    }
    if (error == SSL_ERROR_ZERO_RETURN)
        s->client_ended = true;
    bool ok = send_sealed(s) && (s->client_ended || error == SSL_ERROR_WANT_READ);
    return ok && give(s, w->plain, n);
}

/* Sends the TLS alert, and gives the client time to read it before closing. */
static bool refuse(struct passage *s)
{
    note(s);
    s->state = PASSAGE_REFUSED;
    s->inner_ended = true;
    s->deadline_ms = s->scratch->now_ms + TLSPROXY_LINGER_MS;
    return send_sealed(s);
}

/* Sets when the client must reconnect: when its certificate expires or after lifetime_ms,
 * whichever comes first. */
static void set_end(struct passage *s)
{
    const X509 *own = SSL_get0_peer_certificate(s->ssl);
    if (!own)
        return;
    int64_t left_ms = trust_time_ms(X509_get0_notAfter(own)) - thread_wall_ms();
    int64_t lifetime_ms = s->door->is.lifetime_ms;
    if (lifetime_ms && lifetime_ms < left_ms)
        left_ms = lifetime_ms;
    s->until_ms = s->scratch->now_ms + (uint64_t)(left_ms > 0 ? left_ms : 0);
}

/* A client that gave up while it waited has usually connected again. If its first attempt still
 * cost a signature, a queue that is longer than the clients' timeout would never shrink. */
static bool is_abandoned(const struct passage *s)
{
    struct pollfd closed = {.fd = s->client.fd, .events = POLLRDHUP};
    return !s->shaken_bytes && poll(&closed, 1, 0) > 0;
}

static bool shake(struct passage *s)
{
    struct scratch *w = s->scratch;
    ERR_clear_error();
    int rc = SSL_do_handshake(s->ssl);
    if (rc != 1 && SSL_get_error(s->ssl, rc) != SSL_ERROR_WANT_READ)
        return refuse(s);
    if (rc == 1) {
        s->state = PASSAGE_SILENT;
        set_end(s);
        keep(&s->early, w->input.p, w->input.n);
    }
    return send_sealed(s);
}

static bool take(struct passage *s, const uint8_t *p, size_t n)
{
    s->scratch->input = slice_of(p, n);
    if (s->state == PASSAGE_REFUSED)
        return true;
    if (s->state != PASSAGE_HANDSHAKE)
        return unseal(s);
    if (*p == HANDSHAKE_RECORD && is_abandoned(s))
        return false;
    s->shaken_bytes += n;
    if (s->shaken_bytes <= TLSPROXY_HANDSHAKE_BYTES)
        return shake(s);
    (void)snprintf(s->why, sizeof s->why, "its handshake is too long");
    return false;
}

/* If the client does not start with TLS and the listener allows plaintext, passes its socket
 * directly to the server and returns true. */
static bool is_plain(struct passage *s)
{
    uint8_t first;
    if (!s->door->is.plain_too || s->state != PASSAGE_HANDSHAKE || s->shaken_bytes ||
        recv(s->client.fd, &first, 1, MSG_PEEK | MSG_DONTWAIT) != 1 || first == HANDSHAKE_RECORD)
        return false;
    passage_leave(s);
    s->door->is.enter(s->door->is.arg,
                      &(struct tlsproxy_client){.fd = s->client.fd, .peer = slice_str(s->peer)});
    s->client.fd = -1;
    return true;
}

static bool read_client(struct passage *s)
{
    struct scratch *w = s->scratch;
    if (is_plain(s))
        return false;
    enum passage_state before = s->state;
    for (int i = 0; i < TLSPROXY_READS_PER_TURN && !s->in.n && !s->client_ended; i++) {
        ssize_t got = recv(s->client.fd, w->cipher, s->in_chunk, MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR))
            break;
        if (got < 0)
            return false;
        if (got == 0) {
            s->client_ended = true;
            break;
        }
        if (!take(s, w->cipher, (size_t)got))
            return false;
        if ((size_t)got < s->in_chunk || s->state != before)
            break;
        if (s->in.n)
            s->in_chunk = TLSPROXY_CHUNK_LEAST_BYTES;
        else if (s->in_chunk < TLSPROXY_CHUNK_MOST_BYTES)
            s->in_chunk *= 4;
    }
    return true;
}

/* ---- event handling ---- */

/* Forwards end of stream in each direction once the preceding data is sent. Returns false when
 * both sides have ended. */
static bool settle(struct passage *s)
{
    if (s->state == PASSAGE_HEARD)
        return true;
    if (s->client_ended && !s->in.n && !s->inner_told && s->inner.fd >= 0) {
        s->inner_told = true;
        shutdown(s->inner.fd, SHUT_WR);
    }
    if (s->inner_ended && !s->out.n && !s->client_told) {
        s->client_told = true;
        s->deadline_ms = s->scratch->now_ms + TLSPROXY_LINGER_MS;
        shutdown(s->client.fd, SHUT_WR);
    }
    if (s->client_ended && (s->state != PASSAGE_OPEN || (s->inner_ended && !s->out.n)))
        return false;
    arm(s, &s->client,
        (!s->client_ended && !s->leaves && !s->in.n ? EPOLLIN : 0) |
            (s->out.n ? (uint32_t)EPOLLOUT : 0));
    arm(s, &s->inner,
        (!s->inner_ended && !s->out.n ? EPOLLIN : 0) | (s->in.n ? (uint32_t)EPOLLOUT : 0));
    return true;
}

void passage_dismiss(struct passage *s)
{
    if (!s->leaves)
        s->dismissed_ms = s->scratch->now_ms;
    s->leaves = true;
    if (s->state != PASSAGE_OPEN || s->inner_ended)
        return; /* it has a deadline already */
    s->deadline_ms = s->scratch->now_ms + TLSPROXY_DISMISSAL_MS;
    (void)settle(s);
}

bool passage_join(struct passage *s, struct scratch *scratch)
{
    s->scratch = scratch;
    struct backlog early = s->early;
    s->early = (struct backlog){0};
    bool ok = !early.n || take(s, early.p, early.n);
    mem_free(early.p);
    return ok && settle(s);
}

void passage_finish(struct passage *s)
{
    if (s->state != PASSAGE_OPEN || s->inner_ended)
        return;
    while (!s->out.n && !s->inner_ended && read_inner(s) && !s->out.n && !s->inner_ended) {
        uint8_t more;
        if (recv(s->inner.fd, &more, 1, MSG_PEEK | MSG_DONTWAIT) < 0)
            break;
    }
    if (!s->inner_ended && !s->out.n) {
        ERR_clear_error();
        SSL_shutdown(s->ssl);
        (void)send_sealed(s);
    }
}

static bool flush(struct passage *s)
{
    if (s->out.n && !drain(&s->out, s->client.fd))
        return false;
    if (s->inner_ended && s->deadline_ms) /* extend while the client keeps reading */
        s->deadline_ms = s->scratch->now_ms + TLSPROXY_LINGER_MS;
    return true;
}

bool passage_ready(struct passage *s, const struct side *side, uint32_t events)
{
    bool ok = true;
    if (side == &s->client) {
        if (events & EPOLLERR)
            return false;
        if (events & EPOLLOUT)
            ok = flush(s);
        if (ok && events & (EPOLLIN | EPOLLHUP))
            ok = read_client(s);
    } else {
        if (events & EPOLLOUT && s->in.n && !drain(&s->in, s->inner.fd)) {
            s->deaf = true;
            mem_free(s->in.p);
            s->in = (struct backlog){0};
        }
        if (events & (EPOLLIN | EPOLLHUP | EPOLLERR))
            ok = read_inner(s);
    }
    return ok && settle(s);
}
