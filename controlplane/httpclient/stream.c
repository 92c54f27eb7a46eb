#include "httpclient/stream.h"

#include "base/mem.h"
#include "httpclient/tls_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { STEP_MS = 200 };

struct stream {
    int fd;
    SSL *ssl; /* NULL: plaintext */
    BIO_METHOD *method;
    bool accepts_any_name;
    bool ended;      /* the server has closed its side */
    const char *why; /* the last TLS error; NULL: none */
    bool (*stopped)(void *arg);
    void *arg;
};

int64_t stream_now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* Waits for the socket. On failure, errno is ETIMEDOUT or the error from poll. */
static bool ready(const struct stream *s, short events, int64_t deadline_ms)
{
    struct pollfd p = {.fd = s->fd, .events = events};
    for (;;) {
        int64_t left = deadline_ms - stream_now_ms();
        if (left <= 0 || (s->stopped != NULL && s->stopped(s->arg))) {
            errno = ETIMEDOUT;
            return false;
        }
        int rc = poll(&p, 1, (int)(left < STEP_MS ? left : STEP_MS));
        if (rc > 0 || (rc < 0 && errno != EINTR))
            return rc > 0;
    }
}

/* ---- Custom BIO: OpenSSL's own socket BIO would raise SIGPIPE ---- */

static int below_write(BIO *b, const char *p, int n)
{
    const struct stream *s = BIO_get_data(b);
    ssize_t sent = send(s->fd, p, (size_t)n, MSG_NOSIGNAL);
    BIO_clear_retry_flags(b);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_write(b);
    return (int)sent;
}

static int below_read(BIO *b, char *p, int n)
{
    struct stream *s = BIO_get_data(b);
    ssize_t got = recv(s->fd, p, (size_t)n, 0);
    s->ended = got == 0;
    BIO_clear_retry_flags(b);
    if (got < 0 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_read(b);
    return (int)got;
}

static long below_ctrl(BIO *b, int command, long n, void *p)
{
    const struct stream *s = BIO_get_data(b);
    (void)n;
    (void)p;
    return command == BIO_CTRL_FLUSH || (command == BIO_CTRL_EOF && s->ended);
}

static bool put_below(struct stream *s)
{
    s->method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "stream");
    BIO *b = NULL;
    if (s->method != NULL && BIO_meth_set_write(s->method, below_write) == 1 &&
        BIO_meth_set_read(s->method, below_read) == 1 &&
        BIO_meth_set_ctrl(s->method, below_ctrl) == 1)
        b = BIO_new(s->method);
    if (b == NULL)
        return false;
    BIO_set_data(b, s);
    BIO_set_init(b, 1);
    SSL_set_bio(s->ssl, b, b);
    return true;
}

static const char *reason(void)
{
    unsigned long code = ERR_peek_last_error();
    const char *text = code != 0 ? ERR_reason_error_string(code) : NULL;
    return text != NULL ? text : "no reason is given";
}

/* Handles a failed OpenSSL call. Returns true if the call should be retried. */
static bool again(struct stream *s, int rc, int64_t deadline_ms)
{
    int saved = errno, what = SSL_get_error(s->ssl, rc);
    if (what == SSL_ERROR_WANT_READ || what == SSL_ERROR_WANT_WRITE)
        return ready(s, what == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline_ms);
    s->why = reason();
    errno = what == SSL_ERROR_SYSCALL && saved != 0 ? saved : EPROTO;
    return false;
}

/* ---- TLS ---- */

static int trust(SSL_CTX *ctx, const struct stream_to *to, struct err *err)
{
    struct keyfile authorities = {0};
    struct err ignored;
    if (to->more_authorities != NULL && *to->more_authorities != '\0' &&
        keyfile_read(to->more_authorities, KEYFILE_CERTIFICATES, NULL, &authorities, &ignored) == 0)
        keyfile_trust(SSL_CTX_get_cert_store(ctx), &authorities);
    keyfile_free(&authorities);
    return keyfile_trust_path(SSL_CTX_get_cert_store(ctx), to->authorities, err);
}

static int present(SSL_CTX *ctx, const struct stream_to *to, struct err *err)
{
    const char *path = to->certificate;
    struct keyfile_password password = {to->password_file, "WRIT_CLIENT_KEY_PASSWORD_FILE"};
    struct keyfile chain, key = {0};
    if (path == NULL || *path == '\0')
        return 0;
    int rc = keyfile_read(path, KEYFILE_CERTIFICATES, &password, &chain, err);
    if (rc == 0 && keyfile_read(path, KEYFILE_KEY, &password, &key, err) != 0) {
        /* OpenSSL asks for the password of a PEM key on the terminal or on standard input. */
        BIO *in = password.file == NULL || *password.file == '\0' ? BIO_new_file(path, "r") : NULL;
        key.key = in != NULL ? PEM_read_bio_PrivateKey(in, NULL, NULL, NULL) : NULL;
        rc = key.key != NULL ? 0 : ERR_INVALID;
        BIO_free(in);
    }
    if (rc == 0)
        rc = keyfile_present(ctx, chain.certificates, key.key, err);
    keyfile_free(&chain);
    keyfile_free(&key);
    return rc != 0 ? err_wrap(err, "%s does not hold a certificate and its key", path) : 0;
}

/* Called only during the handshake, while stream_open's argument exists. */
static int verify(X509_STORE_CTX *store, void *arg)
{
    const struct stream_to *to = arg;
    uint8_t digest[EVP_MAX_MD_SIZE];
    bool known = X509_digest(X509_STORE_CTX_get0_cert(store), EVP_sha256(), digest, NULL) == 1;
    for (size_t i = 0; known && i < to->pins_n; i++)
        if (memcmp(digest, to->pin[i].sha256, sizeof to->pin[i].sha256) == 0)
            return 1;
    return X509_verify_cert(store) == 1;
}

static bool load_certificates(SSL_CTX *ctx, const struct stream_to *to,
                              const struct tls_settings *settings, struct err *err)
{
    if (settings == NULL)
        return trust(ctx, to, err) == 0 && present(ctx, to, err) == 0;
    return tls_settings_trust(settings, SSL_CTX_get_cert_store(ctx), err) == 0 &&
           tls_settings_present(settings, ctx, err) == 0;
}

static SSL_CTX *new_context(const struct stream_to *to, const struct tls_settings *settings,
                            struct err *err)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    if (ctx == NULL || SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) != 1) {
        (void)err_set(err, ERR_IO, "OpenSSL cannot be set up");
    } else if (load_certificates(ctx, to, settings, err)) {
        SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
        if (to->pins_n > 0) {
            SSL_CTX_set_cert_verify_callback(ctx, verify, (void *)(uintptr_t)to);
            SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION);
        }
        /* Many servers close without close_notify; HTTP lengths reveal any truncation. */
        SSL_CTX_set_options(ctx, SSL_OP_IGNORE_UNEXPECTED_EOF);
        return ctx;
    }
    SSL_CTX_free(ctx);
    return NULL;
}

/* An IP address must match an IP address in the certificate, and a host name a DNS name. */
static bool expect_name(SSL *ssl, const char *name)
{
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name) == 1)
        return true;
    ERR_clear_error();
    return SSL_set_tlsext_host_name(ssl, name) == 1 && SSL_set1_host(ssl, name) == 1;
}

static int shake_hands(struct stream *s, const char *name, bool *lacks_tls, int64_t deadline_ms,
                       struct err *err)
{
    int rc;
    if (!put_below(s) || !expect_name(s->ssl, name))
        return err_set(err, ERR_INVALID, "%s cannot be the name in a certificate", name);
    if (s->accepts_any_name) { /* the name is still sent, because proxies route by it */
        (void)SSL_set1_host(s->ssl, NULL);
        (void)X509_VERIFY_PARAM_set1_ip(SSL_get0_param(s->ssl), NULL, 0);
    }
    do {
        ERR_clear_error();
        errno = 0;
        rc = SSL_connect(s->ssl);
    } while (rc != 1 && again(s, rc, deadline_ms));
    if (rc == 1)
        return 0;
    int saved = errno;
    long verdict = SSL_get_verify_result(s->ssl);
    if (verdict != X509_V_OK)
        return err_set(err, ERR_DENIED, "its certificate is not accepted: %s",
                       X509_verify_cert_error_string(verdict));
    if (ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_WRONG_VERSION_NUMBER) {
        if (lacks_tls != NULL)
            *lacks_tls = true;
        return err_set(err, ERR_UNAVAILABLE, "it does not speak TLS on this port: try http://");
    }
    if (saved == ETIMEDOUT)
        return err_set(err, ERR_UNAVAILABLE, "the TLS handshake timed out");
    errno = saved;
    return err_set(err, ERR_UNAVAILABLE, "no TLS connection: %s", stream_why(s));
}

/* ---- connecting ---- */

/* Connects to one address. Sets errno on failure. */
static bool dial(struct stream *s, int family, const struct sockaddr *a, socklen_t n,
                 int64_t deadline_ms)
{
    int on = 1, error = 0;
    socklen_t error_n = sizeof error;
    s->fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s->fd < 0)
        return false;
    if (family != AF_UNIX)
        (void)setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (connect(s->fd, a, n) == 0)
        return true;
    if (errno != EINPROGRESS || !ready(s, POLLOUT, deadline_ms))
        error = errno;
    else
        (void)getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &error, &error_n);
    if (error == 0)
        return true;
    (void)close(s->fd);
    s->fd = -1;
    errno = error;
    return false;
}

/* sun_path holds only 108 bytes, so a longer path is reached through /proc/self/fd. */
static int dial_path(struct stream *s, const struct stream_to *to, struct err *err)
{
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    int fd = -1;
    if (strlen(to->host) < sizeof a.sun_path)
        memcpy(a.sun_path, to->host, strlen(to->host) + 1);
    else if ((fd = open(to->host, O_PATH | O_CLOEXEC)) >= 0)
        (void)snprintf(a.sun_path, sizeof a.sun_path, "/proc/self/fd/%d", fd);
    else
        return err_set(err, ERR_UNAVAILABLE, "%s", strerror(errno));
    int rc =
        dial(s, AF_UNIX, (const struct sockaddr *)&a, sizeof a, stream_now_ms() + to->timeout_ms)
            ? 0
            : err_set(err, ERR_UNAVAILABLE, "%s", strerror(errno));
    if (fd >= 0)
        (void)close(fd);
    return rc;
}

static int dial_any(struct stream *s, const struct stream_to *to, struct err *err)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list = NULL;
    bool done = false;
    if (strchr(to->host, '/'))
        return dial_path(s, to, err);
    int rc = getaddrinfo(to->host, to->port, &hints, &list);
    if (rc != 0)
        return err_set(err, ERR_UNAVAILABLE, "%s", gai_strerror(rc));
    for (const struct addrinfo *a = list; a != NULL && !done; a = a->ai_next)
        done = dial(s, a->ai_family, a->ai_addr, a->ai_addrlen, stream_now_ms() + to->timeout_ms);
    int saved = errno;
    freeaddrinfo(list);
    return done ? 0 : err_set(err, ERR_UNAVAILABLE, "%s", strerror(saved));
}

int stream_open(const struct stream_to *to, struct stream **out, struct err *err)
{
    return stream_open_with(to, NULL, out, err);
}

int stream_open_with(const struct stream_to *to, const struct tls_settings *settings,
                     struct stream **out, struct err *err)
{
    const char *name = to->name != NULL && *to->name != '\0' ? to->name : to->host;
    struct stream *s = MEM_NEW(struct stream);
    *s = (struct stream){.fd = -1, .stopped = to->stopped, .arg = to->arg};
    s->accepts_any_name = settings != NULL && settings->accepts_any_name;
    SSL_CTX *ctx = to->tls ? new_context(to, settings, err) : NULL;
    int rc = to->tls && ctx == NULL ? (int)err->code : dial_any(s, to, err);
    if (rc == 0 && to->tls) {
        s->ssl = SSL_new(ctx);
        rc = s->ssl != NULL
                 ? shake_hands(s, name, to->lacks_tls, stream_now_ms() + to->timeout_ms, err)
                 : err_set(err, ERR_IO, "OpenSSL cannot be set up");
    }
    SSL_CTX_free(ctx);
    ERR_clear_error();
    if (rc != 0)
        stream_close(s);
    *out = rc == 0 ? s : NULL;
    return rc;
}

void stream_close(struct stream *s)
{
    if (s == NULL)
        return;
    if (s->ssl != NULL && SSL_is_init_finished(s->ssl))
        (void)SSL_shutdown(s->ssl); /* sends close_notify without waiting */
    SSL_free(s->ssl);
    BIO_meth_free(s->method);
    ERR_clear_error();
    if (s->fd >= 0)
        (void)close(s->fd);
    mem_free(s);
}

/* ---- reading and writing ---- */

ssize_t stream_read(struct stream *s, void *p, size_t n, int64_t deadline_ms)
{
    for (;;) {
        size_t got = 0;
        ssize_t rc;
        errno = 0;
        if (s->ssl == NULL) {
            rc = recv(s->fd, p, n, 0);
            if (rc >= 0 || (errno != EAGAIN && errno != EINTR))
                return rc;
            if (!ready(s, POLLIN, deadline_ms))
                return -1;
            continue;
        }
        ERR_clear_error();
        rc = SSL_read_ex(s->ssl, p, n, &got);
        if (rc == 1)
            return (ssize_t)got;
        if (SSL_get_error(s->ssl, (int)rc) == SSL_ERROR_ZERO_RETURN)
            return 0;
        if (!again(s, (int)rc, deadline_ms))
            return -1;
    }
}

bool stream_write(struct stream *s, struct slice text, int64_t deadline_ms)
{
    while (text.n > 0) {
        size_t n = 0;
        errno = 0;
        if (s->ssl == NULL) {
            ssize_t sent = send(s->fd, text.p, text.n, MSG_NOSIGNAL);
            if (sent < 0 &&
                ((errno != EAGAIN && errno != EINTR) || !ready(s, POLLOUT, deadline_ms)))
                return false;
            n = sent > 0 ? (size_t)sent : 0;
        } else {
            ERR_clear_error();
            int rc = SSL_write_ex(s->ssl, text.p, text.n, &n);
            if (rc != 1 && !again(s, rc, deadline_ms))
                return false;
        }
        text = slice_of(text.p + n, text.n - n);
    }
    return true;
}

const char *stream_why(const struct stream *s)
{
    return errno == ETIMEDOUT                  ? "timed out waiting for a response"
           : errno == EPROTO && s->why != NULL ? s->why
           : errno != 0                        ? strerror(errno)
                                               : "it closed the connection";
}
