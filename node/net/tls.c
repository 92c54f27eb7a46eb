#include "net/tls.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/slice.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#define NAME_PREFIX "writ-node-"

enum { READ_AHEAD_BYTES = 4 * (TLS_RECORD_BYTES + 256) }; /* several records with one system call */

struct tls {
    SSL_CTX *accepting, *dialling;
    struct tls_key_check key_check;
};

/* ---- Names ---- */

/* The id in a subject's one common name; false when it is not a node's. */
static bool node_of(const X509 *cert, int32_t *node)
{
    const X509_NAME *name = X509_get_subject_name(cert);
    int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(name, NID_commonName, at) >= 0)
        return false;
    const ASN1_STRING *text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
    const char *p = (const char *)ASN1_STRING_get0_data(text);
    size_t n = (size_t)ASN1_STRING_length(text), prefix = strlen(NAME_PREFIX);
    if (n <= prefix || memcmp(p, NAME_PREFIX, prefix) != 0)
        return false;
    if (n > prefix + 1 && p[prefix] == '0') /* one name for each node */
        return false;
    int64_t id = slice_to_int(slice_of(p + prefix, n - prefix), INT32_MAX);
    if (id < 0)
        return false;
    *node = (int32_t)id;
    return true;
}

/* Is it only a clock that stands in the way? A certificate of the cluster's authority that is not
 * valid yet shows one that is behind, and one that has ended beside an own one that has, too, one
 * that is ahead. The node goes by the others' time then, and must reach them (link/tls_engine.c).
 */
static bool is_wrong_clock(const X509 *own, int why)
{
    return why == X509_V_ERR_CERT_NOT_YET_VALID ||
           (why == X509_V_ERR_CERT_HAS_EXPIRED && own &&
            X509_cmp_current_time(X509_get0_notAfter(own)) < 0);
}

static bool accepts_key(const struct tls_session *s, int32_t node)
{
    return !s->key_check.accepts || s->key_check.accepts(s->key_check.arg, node, s->key_sha256);
}

bool tls_key_is_accepted(const struct tls_session *s)
{
    return s->node == TLS_ANY_NODE || accepts_key(s, s->node);
}

/* Within the handshake, so that the other side hears of a refusal by an alert. */
static int on_verify(int ok, X509_STORE_CTX *store)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    if (!ok && is_wrong_clock(SSL_get_certificate(ssl), X509_STORE_CTX_get_error(store))) {
        X509_STORE_CTX_set_error(store, X509_V_OK);
        ok = 1;
    }
    if (!ok || X509_STORE_CTX_get_error_depth(store) > 0)
        return ok;
    struct tls_session *s = SSL_get_app_data(ssl);
    int32_t node;
    const X509 *cert = X509_STORE_CTX_get_current_cert(store);
    if (!node_of(cert, &node) || X509_pubkey_digest(cert, EVP_sha256(), s->key_sha256, NULL) != 1) {
        snprintf(s->why, sizeof s->why, "the certificate is not a node's");
    } else if (s->meant != TLS_ANY_NODE && node != s->meant) {
        snprintf(s->why, sizeof s->why,
                 "the certificate belongs to node %d, but node %d was expected", node, s->meant);
    } else if (!accepts_key(s, node)) {
        (void)snprintf(s->why, sizeof s->why,
                       "node %d is not a member, or has registered another key", node);
    } else {
        s->node = node;
        return 1;
    }
    X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
    return 0;
}

/* ---- Contexts ---- */

static const char *last_error(void)
{
    const char *why = ERR_reason_error_string(ERR_peek_last_error());
    return why ? why : "unknown";
}

static int add_authorities(SSL_CTX *ctx, const char *pem, struct err *err)
{
    BIO *in = BIO_new_mem_buf(pem, -1);
    X509 *cert;
    int n = 0;
    while ((cert = PEM_read_bio_X509(in, NULL, NULL, NULL))) {
        n += X509_STORE_add_cert(SSL_CTX_get_cert_store(ctx), cert);
        X509_free(cert);
    }
    BIO_free(in);
    ERR_clear_error(); /* the end of the text */
    return n ? 0 : err_set(err, ERR_INVALID, "no certificate from the cluster's authority");
}

static int use_own(SSL_CTX *ctx, const char *cert_pem, const char *key_pem, struct err *err)
{
    BIO *cert_in = BIO_new_mem_buf(cert_pem, -1), *key_in = BIO_new_mem_buf(key_pem, -1);
    X509 *cert = PEM_read_bio_X509(cert_in, NULL, NULL, NULL);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(key_in, NULL, NULL, NULL);
    int rc = 0;
    if (!cert || !key)
        rc = err_set(err, ERR_INVALID, "cannot read the node's %s: %s",
                     cert ? "key" : "certificate", last_error());
    else if (SSL_CTX_use_certificate(ctx, cert) != 1 || SSL_CTX_use_PrivateKey(ctx, key) != 1)
        rc = err_set(err, ERR_INVALID, "the node's key and certificate do not match: %s",
                     last_error());
    X509_free(cert);
    EVP_PKEY_free(key);
    BIO_free(cert_in);
    BIO_free(key_in);
    return rc;
}

static int on_verify_own(int ok, X509_STORE_CTX *store)
{
    return ok || X509_STORE_CTX_get_error(store) == X509_V_ERR_CERT_NOT_YET_VALID;
}

/* What others would refuse is refused at the start, where it can be told. */
static int check_own(SSL_CTX *ctx, int32_t node_id, struct err *err)
{
    X509 *cert = SSL_CTX_get0_certificate(ctx);
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    int32_t node = -1;
    int rc = 0;
    bool begun = X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(ctx), cert, NULL) == 1;
    if (begun)
        X509_STORE_CTX_set_verify_cb(store, on_verify_own);
    if (!begun || X509_verify_cert(store) != 1)
        rc = err_set(err, ERR_INVALID, "the node's certificate: %s",
                     X509_verify_cert_error_string(X509_STORE_CTX_get_error(store)));
    else if (!node_of(cert, &node))
        rc = err_set(err, ERR_INVALID, "the node's certificate is not named " NAME_PREFIX "<id>");
    else if (node != node_id)
        rc = err_set(err, ERR_INVALID, "the certificate belongs to node %d, but this is node %d",
                     node, node_id);
    X509_STORE_CTX_free(store);
    return rc;
}

static int make_context(SSL_CTX **out, const SSL_METHOD *method, const char *ca, const char *cert,
                        const char *key, struct err *err)
{
    SSL_CTX *ctx = SSL_CTX_new(method);
    if (!ctx)
        return err_set(err, ERR_IO, "TLS: %s", last_error());
    *out = ctx;
    SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION);
    SSL_CTX_set_ciphersuites(
        ctx, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(ctx, 0);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verify);
    SSL_CTX_set_verify_depth(ctx, 0); /* nobody between authority and node */
    SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(ctx, 1);
    SSL_CTX_set_default_read_buffer_len(ctx, READ_AHEAD_BYTES);
    int rc = add_authorities(ctx, ca, err);
    return rc ? rc : use_own(ctx, cert, key, err);
}

int tls_new(struct tls **out, const char *ca_cert_pem, const char *cert_pem, const char *key_pem,
            int32_t node_id, struct err *err)
{
    struct tls *t = MEM_NEW(struct tls);
    ERR_clear_error();
    int rc = make_context(&t->accepting, TLS_server_method(), ca_cert_pem, cert_pem, key_pem, err);
    if (!rc)
        rc = make_context(&t->dialling, TLS_client_method(), ca_cert_pem, cert_pem, key_pem, err);
    if (!rc)
        rc = check_own(t->accepting, node_id, err);
    if (rc) {
        tls_free(t);
        return rc;
    }
    *out = t;
    return 0;
}

int tls_renew(struct tls *t, const char *ca_cert_pem, const char *cert_pem, const char *key_pem,
              int32_t node_id, struct err *err)
{
    struct tls *now = NULL, before = *t;
    int rc = tls_new(&now, ca_cert_pem, cert_pem, key_pem, node_id, err);
    if (rc)
        return rc;
    now->key_check = t->key_check;
    *t = *now;
    *now = before; /* sessions hold what they began with */
    tls_free(now);
    return 0;
}

void tls_free(struct tls *t)
{
    if (!t)
        return;
    SSL_CTX_free(t->accepting);
    SSL_CTX_free(t->dialling);
    mem_free(t);
}

void tls_set_key_check(struct tls *t, struct tls_key_check check)
{
    t->key_check = check;
}

/* ---- Sessions ---- */

static struct tls_session *session(SSL_CTX *ctx, int fd, int32_t meant)
{
    struct tls_session *s = MEM_NEW(struct tls_session);
    s->ssl = SSL_new(ctx);
    ASSERT(s->ssl); /* memory */
    s->meant = meant;
    s->node = TLS_ANY_NODE;
    s->stage = mem_alloc(TLS_RECORD_BYTES);
    SSL_set_app_data(s->ssl, s);
    int rc = SSL_set_fd(s->ssl, fd);
    ASSERT(rc == 1);
    return s;
}

struct tls_session *tls_accept(struct tls *t, int fd)
{
    struct tls_session *s = session(t->accepting, fd, TLS_ANY_NODE);
    s->key_check = t->key_check;
    SSL_set_accept_state(s->ssl);
    return s;
}

struct tls_session *tls_connect(struct tls *t, int fd, int32_t node)
{
    struct tls_session *s = session(t->dialling, fd, node);
    s->key_check = t->key_check;
    SSL_set_connect_state(s->ssl);
    return s;
}

struct tls_session *tls_connect_with(SSL_CTX *context, int fd)
{
    struct tls_session *s = session(context, fd, TLS_ANY_NODE);
    SSL_set_connect_state(s->ssl);
    return s;
}

void tls_session_free(struct tls_session *s)
{
    if (!s)
        return;
    SSL_free(s->ssl);
    mem_free(s->stage);
    mem_free(s);
}

/* Why a call failed that was not to be repeated. */
static void note_failure(struct tls_session *s, int error, int saved_errno)
{
    unsigned long e = ERR_peek_error();
    long verify = SSL_get_verify_result(s->ssl);
    s->is_invalid =
        error == SSL_ERROR_SSL && ERR_GET_REASON(e) != SSL_R_UNEXPECTED_EOF_WHILE_READING;
    if (*s->why)
        return; /* on_verify knows it better */
    if (error == SSL_ERROR_SYSCALL && saved_errno)
        snprintf(s->why, sizeof s->why, "%s", strerror(saved_errno));
    else if (error == SSL_ERROR_SYSCALL || error == SSL_ERROR_ZERO_RETURN ||
             ERR_GET_REASON(e) == SSL_R_UNEXPECTED_EOF_WHILE_READING)
        snprintf(s->why, sizeof s->why, "closed by the other side");
    else if (verify != X509_V_OK)
        snprintf(s->why, sizeof s->why, "its certificate: %s",
                 X509_verify_cert_error_string(verify));
    else
        snprintf(s->why, sizeof s->why, "TLS: %s", ERR_reason_error_string(e));
}

bool tls_has_hello(const struct tls_session *s)
{
    return SSL_get_pending_cipher(s->ssl) != NULL;
}

int tls_handshake(struct tls_session *s)
{
    ERR_clear_error();
    errno = 0;
    int rc = SSL_do_handshake(s->ssl);
    if (rc == 1) {
        s->drained = s->write_wants_read = false;
        return 0;
    }
    int saved = errno, error = SSL_get_error(s->ssl, rc);
    s->write_wants_read = error == SSL_ERROR_WANT_READ;
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        errno = EAGAIN;
        return -1;
    }
    note_failure(s, error, saved);
    errno = EPROTO;
    return -1;
}

/* One read. 1: *n bytes; 0: ended; -1 with errno. */
static int read_some(struct tls_session *s, void *p, size_t size, size_t *n)
{
    ERR_clear_error();
    errno = 0;
    if (SSL_read_ex(s->ssl, p, size, n) == 1)
        return 1;
    int saved = errno, error = SSL_get_error(s->ssl, 0);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        s->drained = true;
        s->read_wants_write = error == SSL_ERROR_WANT_WRITE;
        errno = EAGAIN;
        return -1;
    }
    note_failure(s, error, saved);
    errno = EPROTO;
    return error == SSL_ERROR_ZERO_RETURN ? 0 : -1;
}

ssize_t tls_receive(struct tls_session *s, const struct iovec *part, int parts_n)
{
    size_t total = 0;
    s->drained = s->read_wants_write = false;
    for (int i = 0; i < parts_n; i++) {
        for (size_t at = 0; at < part[i].iov_len;) {
            size_t n;
            int rc = read_some(s, (uint8_t *)part[i].iov_base + at, part[i].iov_len - at, &n);
            if (rc <= 0) /* an end after some bytes is told by the next call */
                return total ? (ssize_t)total : rc;
            at += n;
            total += n;
            /* A short record probably ended what was sent. If not, poll reports the rest. */
            s->drained = n < TLS_RECORD_BYTES && at < part[i].iov_len && !SSL_has_pending(s->ssl);
            if (s->drained)
                return (ssize_t)total;
        }
    }
    return (ssize_t)total;
}

ssize_t tls_send(struct tls_session *s, const uint8_t *p, size_t n)
{
    ASSERT(n && n <= TLS_RECORD_BYTES);
    ASSERT(!s->retry || (s->retry == p && s->retry_n == n));
    size_t sent = 0;
    s->write_wants_read = false;
    s->retry = NULL;
    ERR_clear_error();
    errno = 0;
    if (SSL_write_ex(s->ssl, p, n, &sent) == 1)
        return (ssize_t)sent;
    int saved = errno, error = SSL_get_error(s->ssl, 0);
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) {
        s->retry = p;
        s->retry_n = n;
        s->write_wants_read = error == SSL_ERROR_WANT_READ;
        errno = EAGAIN;
        return -1;
    }
    note_failure(s, error, saved);
    errno = EPROTO;
    return -1;
}

void tls_end(struct tls_session *s)
{
    ERR_clear_error();
    SSL_shutdown(s->ssl);
    ERR_clear_error();
}
