#include "link/tls_engine.h"

#include "base/check.h"
#include "link/x509.h"

#include <nng/nng.h>
#include <nng/supplemental/tls/engine.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <uv.h>

/* A record and its frame fit nng's send buffer of 16 KiB. */
enum { RECORD_BYTES = 16384 - 256 };

struct nng_tls_engine_config {
    SSL_CTX *ctx;
    bool client;
    char server_name[64];
};

struct nng_tls_engine_conn {
    SSL *ssl;
};

/* ---- bytes between OpenSSL and nng: a BIO whose data is nng's connection ---- */

static BIO_METHOD *bio_method;

static int bio_write(BIO *b, const char *p, int n)
{
    size_t size = (size_t)n;
    BIO_clear_retry_flags(b);
    int rv = nng_tls_engine_send(BIO_get_data(b), (const uint8_t *)p, &size);
    if (rv == NNG_EAGAIN)
        BIO_set_retry_write(b);
    return rv ? -1 : (int)size;
}

static int bio_read(BIO *b, char *p, int n)
{
    size_t size = (size_t)n;
    BIO_clear_retry_flags(b);
    int rv = nng_tls_engine_recv(BIO_get_data(b), (uint8_t *)p, &size);
    if (rv == NNG_EAGAIN)
        BIO_set_retry_read(b);
    return rv ? -1 : (int)size;
}

static long bio_control(BIO *b, int command, long number, void *arg)
{
    (void)b;
    (void)number;
    (void)arg;
    return command == BIO_CTRL_FLUSH; /* nng sends what it has at once */
}

static void make_bio_method(void)
{
    bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "nng");
    ASSERT(bio_method && BIO_meth_set_write(bio_method, bio_write) == 1 &&
           BIO_meth_set_read(bio_method, bio_read) == 1 &&
           BIO_meth_set_ctrl(bio_method, bio_control) == 1);
}

/* ---- certificates that have come since the start ---- */

enum { NODES_MAX = 64 }; /* of one process: tests have several */

static struct renewed {
    EVP_PKEY *key; /* by which the node is known: it stays the same */
    X509 *cert;
    X509_STORE *trusted;
} renewed[NODES_MAX];
static uv_mutex_t renewed_lock;

static void renewed_free(struct renewed *r)
{
    EVP_PKEY_free(r->key);
    X509_free(r->cert);
    X509_STORE_free(r->trusted);
    *r = (struct renewed){0};
}

static bool renewed_read(struct renewed *r, const char *ca_pem, const char *cert_pem,
                         const char *key_pem)
{
    X509 *ca[X509_AUTHORITIES_MAX];
    size_t n = x509_certs_read(ca_pem, ca);
    *r = (struct renewed){x509_key_read(key_pem), x509_cert_read(cert_pem), X509_STORE_new()};
    bool ok =
        n > 0 && r->key && r->cert && r->trusted && X509_check_private_key(r->cert, r->key) == 1;
    for (size_t i = 0; i < n; i++) {
        ok = ok && X509_STORE_add_cert(r->trusted, ca[i]) == 1;
        X509_free(ca[i]);
    }
    return ok;
}

bool link_tls_engine_renew(const char *ca_pem, const char *cert_pem, const char *key_pem)
{
    struct renewed now;
    size_t i = 0;
    link_tls_engine_use();
    bool ok = renewed_read(&now, ca_pem, cert_pem, key_pem);
    uv_mutex_lock(&renewed_lock);
    while (ok && i < NODES_MAX && renewed[i].key && EVP_PKEY_eq(renewed[i].key, now.key) != 1)
        i++;
    ok = ok && i < NODES_MAX;
    if (ok) {
        struct renewed before = renewed[i];
        renewed[i] = now;
        now = before;
    }
    uv_mutex_unlock(&renewed_lock);
    renewed_free(&now);
    ERR_clear_error();
    return ok;
}

/* False: memory. */
static bool show_renewed(SSL *ssl)
{
    const EVP_PKEY *own = SSL_get_privatekey(ssl);
    bool ok = true;
    uv_mutex_lock(&renewed_lock);
    for (size_t i = 0; own && i < NODES_MAX && renewed[i].key; i++) {
        if (EVP_PKEY_eq(renewed[i].key, own) != 1)
            continue;
        ok = SSL_use_certificate(ssl, renewed[i].cert) == 1 &&
             SSL_set1_verify_cert_store(ssl, renewed[i].trusted) == 1;
        break;
    }
    uv_mutex_unlock(&renewed_lock);
    return ok;
}

/* ---- connections; nng holds the connection's lock over each of these ---- */

static int connection_init(nng_tls_engine_conn *c, void *tls, nng_tls_engine_config *config)
{
    BIO *b = BIO_new(bio_method);
    c->ssl = SSL_new(config->ctx);
    bool ok = b && c->ssl && show_renewed(c->ssl);
    if (ok && config->client && config->server_name[0])
        ok = SSL_set1_host(c->ssl, config->server_name) == 1 &&
             SSL_set_tlsext_host_name(c->ssl, config->server_name) == 1;
    if (!ok) {
        BIO_free(b);
        ERR_clear_error();
        return NNG_ENOMEM; /* nng calls connection_fini */
    }
    BIO_set_data(b, tls);
    BIO_set_init(b, 1);
    SSL_set_bio(c->ssl, b, b);
    if (config->client)
        SSL_set_connect_state(c->ssl);
    else
        SSL_set_accept_state(c->ssl);
    return 0;
}

static void connection_fini(nng_tls_engine_conn *c)
{
    SSL_free(c->ssl);
    c->ssl = NULL;
}

static void connection_close(nng_tls_engine_conn *c)
{
    if (c->ssl && SSL_is_init_finished(c->ssl))
        (void)SSL_shutdown(c->ssl);
    ERR_clear_error();
}

/* Whether it was about certificates: ours, theirs, or none. */
static bool about_certificates(unsigned long e)
{
    switch (ERR_GET_REASON(e)) {
    case SSL_R_CERTIFICATE_VERIFY_FAILED:
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR: /* a signature that does not fit */
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
        return true;
    default:
        return false;
    }
}

static int result(nng_tls_engine_conn *c, int rv)
{
    int kind = SSL_get_error(c->ssl, rv);
    unsigned long e = ERR_peek_error();
    ERR_clear_error();
    switch (kind) {
    case SSL_ERROR_NONE:
        return 0;
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
        return NNG_EAGAIN;
    case SSL_ERROR_SSL:
        return about_certificates(e) ? NNG_EPEERAUTH : NNG_ECRYPTO;
    default:
        return NNG_ECONNSHUT;
    }
}

static int connection_handshake(nng_tls_engine_conn *c)
{
    ERR_clear_error();
    return result(c, SSL_do_handshake(c->ssl));
}

/* As many records as are there: each turn of the loop costs more than a record. */
static int connection_recv(nng_tls_engine_conn *c, uint8_t *p, size_t *n)
{
    size_t got = 0, once;
    int rv = 0;
    while (got < *n && rv == 0) {
        ERR_clear_error();
        rv = result(c, SSL_read_ex(c->ssl, p + got, *n - got, &once));
        got += rv ? 0 : once;
    }
    *n = got;
    return got ? 0 : rv; /* an error behind them comes again at the next call */
}

static int connection_send(nng_tls_engine_conn *c, const uint8_t *p, size_t *n)
{
    ERR_clear_error();
    return result(c, SSL_write_ex(c->ssl, p, *n, n));
}

static bool connection_verified(nng_tls_engine_conn *c)
{
    return SSL_get_verify_result(c->ssl) == X509_V_OK && SSL_get0_peer_certificate(c->ssl);
}

/* ---- configurations ---- */

/* A certificate of the cluster's authority that is not valid yet shows a clock that is behind, and
 * one that has ended beside an own one that has, too, a clock that is ahead. Such a node must reach
 * the others all the same: they tell it what time it is. */
static int on_verify(int ok, X509_STORE_CTX *store)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const X509 *own = ssl ? SSL_get_certificate(ssl) : NULL;
    int why = X509_STORE_CTX_get_error(store);
    if (ok || (why != X509_V_ERR_CERT_NOT_YET_VALID && why != X509_V_ERR_CERT_HAS_EXPIRED))
        return ok;
    if (why == X509_V_ERR_CERT_HAS_EXPIRED &&
        (!own || X509_cmp_current_time(X509_get0_notAfter(own)) > 0))
        return 0;
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
}

static int config_auth(nng_tls_engine_config *c, nng_tls_auth_mode mode)
{
    int flags = mode == NNG_TLS_AUTH_MODE_NONE ? SSL_VERIFY_NONE : SSL_VERIFY_PEER;
    if (mode == NNG_TLS_AUTH_MODE_REQUIRED)
        flags |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_CTX_set_verify(c->ctx, flags, on_verify);
    return 0;
}

static int config_init(nng_tls_engine_config *c, nng_tls_mode mode)
{
    c->client = mode == NNG_TLS_MODE_CLIENT;
    c->ctx = SSL_CTX_new(c->client ? TLS_client_method() : TLS_server_method());
    if (!c->ctx)
        return NNG_ENOMEM;
    /* nng calls again with the same bytes, from wherever they are then. Buffers only while busy. */
    SSL_CTX_set_mode(c->ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                 SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_max_send_fragment(c->ctx, RECORD_BYTES);
    SSL_CTX_set_session_cache_mode(c->ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(c->ctx, 0); /* each connection shows its certificates */
    return config_auth(c, c->client ? NNG_TLS_AUTH_MODE_REQUIRED : NNG_TLS_AUTH_MODE_NONE);
}

static void config_fini(nng_tls_engine_config *c)
{
    SSL_CTX_free(c->ctx);
    c->ctx = NULL;
}

static int config_server(nng_tls_engine_config *c, const char *name)
{
    if (strlen(name) >= sizeof c->server_name)
        return NNG_EINVAL;
    memcpy(c->server_name, name, strlen(name) + 1);
    return 0;
}

static int config_ca_chain(nng_tls_engine_config *c, const char *pem, const char *revoked)
{
    X509 *ca[X509_AUTHORITIES_MAX];
    size_t n = x509_certs_read(pem, ca);
    bool ok = n > 0 && !revoked;
    for (size_t i = 0; i < n; i++) {
        ok = ok && X509_STORE_add_cert(SSL_CTX_get_cert_store(c->ctx), ca[i]) == 1;
        X509_free(ca[i]);
    }
    return ok ? 0 : NNG_ECRYPTO;
}

static int config_own_cert(nng_tls_engine_config *c, const char *cert_pem, const char *key_pem,
                           const char *password)
{
    X509 *cert = x509_cert_read(cert_pem);
    EVP_PKEY *key = x509_key_read(key_pem);
    bool ok = cert && key && !password && SSL_CTX_use_certificate(c->ctx, cert) == 1 &&
              SSL_CTX_use_PrivateKey(c->ctx, key) == 1;
    X509_free(cert);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return ok ? 0 : NNG_ECRYPTO;
}

static int config_version(nng_tls_engine_config *c, nng_tls_version least, nng_tls_version most)
{
    int low = least == NNG_TLS_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION;
    int high = most == NNG_TLS_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION;
    bool ok = least <= most && SSL_CTX_set_min_proto_version(c->ctx, low) == 1 &&
              SSL_CTX_set_max_proto_version(c->ctx, high) == 1;
    return ok ? 0 : NNG_ENOTSUP;
}

static nng_tls_engine_config_ops config_ops = {
    .size = sizeof(nng_tls_engine_config),
    .init = config_init,
    .fini = config_fini,
    .server = config_server,
    .auth = config_auth,
    .ca_chain = config_ca_chain,
    .own_cert = config_own_cert,
    .version = config_version,
};

static nng_tls_engine_conn_ops conn_ops = {
    .size = sizeof(nng_tls_engine_conn),
    .init = connection_init,
    .fini = connection_fini,
    .close = connection_close,
    .handshake = connection_handshake,
    .recv = connection_recv,
    .send = connection_send,
    .verified = connection_verified,
};

static const nng_tls_engine engine = {
    .version = NNG_TLS_ENGINE_VERSION,
    .config_ops = &config_ops,
    .conn_ops = &conn_ops,
    .name = "openssl",
    .description = "OpenSSL 3",
    .fips_mode = false,
};

static void register_once(void)
{
    nng_aio *aio; /* starts nng, which registers its own engine: ours has to come after it */
    ASSERT(nng_aio_alloc(&aio, NULL, NULL) == 0);
    nng_aio_free(aio);
    make_bio_method();
    ASSERT(uv_mutex_init(&renewed_lock) == 0);
    ASSERT(nng_tls_engine_register(&engine) == 0);
}

void link_tls_engine_use(void)
{
    static uv_once_t once = UV_ONCE_INIT;
    uv_once(&once, register_once);
}
