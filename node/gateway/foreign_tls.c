#include "gateway/outbound.h"

#include "base/mem.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

enum { READ_AHEAD_BYTES = 256 << 10 };

struct foreign_tls {
    struct arena arena;
    char *host, *ca, *certificate, *key;
    bool host_is_address;
    SSL_CTX *context;
    const char *load_error;
};

struct foreign_tls *foreign_tls_new(const struct foreign_broker *to)
{
    struct foreign_tls *t = MEM_NEW(struct foreign_tls);
    struct slice host = to->host;
    host.n -= host.n > 1 && host.p[host.n - 1] == '.'; /* RFC 6066, section 3 */
    arena_init(&t->arena, 0);
    t->host = arena_strdup(&t->arena, host);
    t->ca = arena_strdup(&t->arena, to->tls->ca);
    t->certificate = arena_strdup(&t->arena, to->tls->certificate);
    t->key = arena_strdup(&t->arena, to->key_pem);
    return t;
}

void foreign_tls_free(struct foreign_tls *t)
{
    if (!t)
        return;
    SSL_CTX_free(t->context);
    OPENSSL_cleanse(t->key, strlen(t->key));
    arena_free(&t->arena);
    mem_free(t);
}

static bool trust(SSL_CTX *context, X509 *certificate)
{
    return X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate) == 1;
}

static bool present(SSL_CTX *context, X509 *certificate)
{
    return SSL_CTX_get0_certificate(context) ? SSL_CTX_add1_chain_cert(context, certificate) == 1
                                             : SSL_CTX_use_certificate(context, certificate) == 1;
}

static bool use_certificates(SSL_CTX *context, const char *pem, bool (*use)(SSL_CTX *, X509 *))
{
    BIO *in = BIO_new_mem_buf(pem, -1);
    char passphrase[] = ""; /* or OpenSSL would prompt for one */
    int found = 0, used = 0;
    for (X509 *c; (c = PEM_read_bio_X509(in, NULL, NULL, passphrase)) != NULL; found++) {
        used += use(context, c);
        X509_free(c);
    }
    BIO_free(in);
    return found > 0 && used == found;
}

static const char *use_key(SSL_CTX *context, const char *pem)
{
    BIO *in = BIO_new_mem_buf(pem, -1);
    char passphrase[] = "";
    EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, passphrase);
    BIO_free(in);
    if (!key)
        return "TLS: the link's secret has no unencrypted private key in PEM";
    bool fits =
        SSL_CTX_use_PrivateKey(context, key) == 1 && SSL_CTX_check_private_key(context) == 1;
    EVP_PKEY_free(key);
    return fits ? NULL : "TLS: the key in the link's secret does not match source.tls.certificate";
}

static const char *configure(struct foreign_tls *t)
{
    SSL_CTX *context = t->context;
    X509_VERIFY_PARAM *verify = SSL_CTX_get0_param(context);
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_default_read_buffer_len(context, READ_AHEAD_BYTES);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    X509_VERIFY_PARAM_set_flags(verify, X509_V_FLAG_PARTIAL_CHAIN); /* as in a Java truststore */
    t->host_is_address = X509_VERIFY_PARAM_set1_ip_asc(verify, t->host) == 1;
    if (!t->host_is_address && X509_VERIFY_PARAM_set1_host(verify, t->host, 0) != 1)
        return "TLS: the host cannot be the name in a certificate";
    if (!*t->ca && SSL_CTX_set_default_verify_paths(context) != 1)
        return "TLS: the system's authorities cannot be loaded; set source.tls.ca";
    if (*t->ca && !use_certificates(context, t->ca, trust))
        return "TLS: source.tls.ca has no valid certificate";
    if (!*t->certificate)
        return NULL;
    if (!use_certificates(context, t->certificate, present))
        return "TLS: source.tls.certificate has no valid certificate";
    return use_key(context, t->key);
}

void foreign_tls_load(struct foreign_tls *t)
{
    t->context = SSL_CTX_new(TLS_client_method());
    t->load_error = t->context ? configure(t) : "TLS: OpenSSL cannot be initialized";
    ERR_clear_error();
}

const char *foreign_tls_load_error(const struct foreign_tls *t)
{
    return t->load_error;
}

struct tls_session *foreign_tls_connect(struct foreign_tls *t, int fd)
{
    struct tls_session *s = tls_connect_with(t->context, fd);
    if (!t->host_is_address)
        SSL_set_tlsext_host_name(s->ssl, t->host);
    return s;
}

static const char *cure_for_certificate(long verdict)
{
    switch (verdict) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return "use a name that the certificate contains";
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "renew it, or correct the clock";
    default:
        return "set source.tls.ca to the authority that signed it";
    }
}

const char *foreign_tls_explain(struct foreign_tls *t, const struct tls_session *s)
{
    long verdict = SSL_get_verify_result(s->ssl);
    int alert = ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
    if (verdict != X509_V_OK)
        return arena_printf(&t->arena, "TLS: its certificate is not accepted (%s); %s",
                            X509_verify_cert_error_string(verdict), cure_for_certificate(verdict));
    if (alert > 0 && alert <= UINT8_MAX)
        return arena_printf(&t->arena, "TLS: it rejects the connection (%s); %s",
                            alert == SSL_AD_CERTIFICATE_REQUIRED
                                ? "certificate required"
                                : SSL_alert_desc_string_long(alert),
                            *t->certificate ? "check that it trusts source.tls.certificate"
                                            : "it may require source.tls.certificate");
    if (SSL_get0_peer_certificate(s->ssl))
        return NULL;
    return arena_printf(&t->arena,
                        "TLS: the handshake failed (%s); if this listener has no TLS, set "
                        "`tls: off` or use another port",
                        s->why);
}
