#include "link/x509.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>

EVP_PKEY *x509_key_make(void)
{
    return EVP_EC_gen("P-256");
}

static BIO *bio_of(const char *pem)
{
    return BIO_new_mem_buf(pem, -1);
}

/* No private key of ours has a pass phrase; without this OpenSSL would ask the terminal. */
static int no_password(char *buf, int size, int writing, void *arg)
{
    (void)buf, (void)size, (void)writing, (void)arg;
    return -1;
}

EVP_PKEY *x509_key_read(const char *pem)
{
    BIO *b = bio_of(pem);
    EVP_PKEY *key = b ? PEM_read_bio_PrivateKey(b, NULL, no_password, NULL) : NULL;
    BIO_free(b);
    ERR_clear_error();
    return key;
}

static size_t read_certs(const char *pem, X509 **out, size_t most)
{
    BIO *b = bio_of(pem);
    size_t n = 0;
    while (b && n < most && (out[n] = PEM_read_bio_X509(b, NULL, no_password, NULL)) != NULL)
        /* decodes the extensions now, so that threads which share it only read */
        (void)X509_check_purpose(out[n++], -1, 0);
    BIO_free(b);
    ERR_clear_error();
    return n;
}

X509 *x509_cert_read(const char *pem)
{
    X509 *cert = NULL;
    return read_certs(pem, &cert, 1) ? cert : NULL;
}

size_t x509_certs_read(const char *pem, X509 *out[X509_AUTHORITIES_MAX])
{
    return read_certs(pem, out, X509_AUTHORITIES_MAX);
}

static bool bio_text(BIO *b, char out[LINK_PEM_MAX])
{
    int n = BIO_read(b, out, LINK_PEM_MAX - 1);
    if (n <= 0 || BIO_pending(b) != 0)
        return false;
    out[n] = 0;
    return true;
}

bool x509_key_write(EVP_PKEY *key, char out[LINK_PEM_MAX])
{
    BIO *b = BIO_new(BIO_s_mem());
    bool ok =
        b && PEM_write_bio_PrivateKey(b, key, NULL, NULL, 0, NULL, NULL) == 1 && bio_text(b, out);
    BIO_free(b);
    return ok;
}

bool x509_cert_write(X509 *cert, char out[LINK_PEM_MAX])
{
    BIO *b = BIO_new(BIO_s_mem());
    bool ok = b && PEM_write_bio_X509(b, cert) == 1 && bio_text(b, out);
    BIO_free(b);
    return ok;
}

static bool set_serial(X509 *cert)
{
    uint8_t random[16];
    if (RAND_bytes(random, sizeof random) != 1)
        return false;
    random[0] = (uint8_t)((random[0] & 0x3f) | 0x40); /* positive, and always 16 bytes */
    BIGNUM *n = BN_bin2bn(random, sizeof random, NULL);
    bool ok = n && BN_to_ASN1_INTEGER(n, X509_get_serialNumber(cert));
    BN_free(n);
    return ok;
}

static bool add_name(X509_NAME *to, const char *field, const char *text)
{
    return X509_NAME_add_entry_by_txt(to, field, MBSTRING_UTF8, (const unsigned char *)text, -1, -1,
                                      0) == 1;
}

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX ctx;
    X509V3_set_ctx_nodb(&ctx);
    X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    bool ok = e && X509_add_ext(cert, e, -1) == 1;
    X509_EXTENSION_free(e);
    return ok;
}

static bool add_extensions(X509 *cert, const char *name, X509 *ca)
{
    if (!ca)
        return add_extension(cert, cert, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
               add_extension(cert, cert, NID_key_usage, "critical,keyCertSign,cRLSign") &&
               add_extension(cert, cert, NID_subject_key_identifier, "hash");
    char san[X509_NAME_CAP + 8];
    snprintf(san, sizeof san, "DNS:%s", name);
    return add_extension(cert, ca, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(cert, ca, NID_key_usage, "critical,digitalSignature") &&
           add_extension(cert, ca, NID_ext_key_usage, "serverAuth,clientAuth") &&
           add_extension(cert, ca, NID_subject_alt_name, san) &&
           add_extension(cert, ca, NID_subject_key_identifier, "hash") &&
           add_extension(cert, ca, NID_authority_key_identifier, "keyid:always");
}

X509 *x509_cert_make(EVP_PKEY *key, const char *name, const char *organization, X509 *ca,
                     EVP_PKEY *ca_key)
{
    X509 *cert = X509_new();
    if (!cert)
        return NULL;
    X509_NAME *subject = X509_get_subject_name(cert);
    bool ok = X509_set_version(cert, X509_VERSION_3) == 1 && set_serial(cert) &&
              X509_time_adj_ex(X509_getm_notBefore(cert), -X509_EARLY_DAYS, 0, NULL) &&
              X509_time_adj_ex(X509_getm_notAfter(cert), X509_DAYS, 0, NULL) &&
              add_name(subject, "O", organization) && add_name(subject, "CN", name) &&
              X509_set_issuer_name(cert, ca ? X509_get_subject_name(ca) : subject) == 1 &&
              X509_set_pubkey(cert, key) == 1 && add_extensions(cert, name, ca) &&
              X509_sign(cert, ca ? ca_key : key, EVP_sha256()) > 0;
    if (ok)
        return cert;
    ERR_clear_error();
    X509_free(cert);
    return NULL;
}

bool x509_request_write(EVP_PKEY *key, const char *name, struct bytes *out)
{
    X509_REQ *r = X509_REQ_new();
    BIO *b = BIO_new(BIO_s_mem());
    bool ok = r && b && X509_REQ_set_version(r, X509_REQ_VERSION_1) == 1 &&
              add_name(X509_REQ_get_subject_name(r), "CN", name) &&
              X509_REQ_set_pubkey(r, key) == 1 && X509_REQ_sign(r, key, EVP_sha256()) > 0 &&
              PEM_write_bio_X509_REQ(b, r) == 1;
    if (ok) {
        char *text;
        long n = BIO_get_mem_data(b, &text);
        bytes_add(out, text, (size_t)n);
    }
    X509_REQ_free(r);
    BIO_free(b);
    ERR_clear_error();
    return ok;
}

static bool is_p256(EVP_PKEY *key)
{
    char group[64];
    size_t n;
    return EVP_PKEY_get_base_id(key) == EVP_PKEY_EC &&
           EVP_PKEY_get_group_name(key, group, sizeof group, &n) == 1 &&
           strcmp(group, "prime256v1") == 0;
}

EVP_PKEY *x509_request_key(struct slice pem, struct err *err)
{
    if (pem.n > LINK_PEM_MAX) {
        err_set(err, ERR_LIMIT, "the certificate request is longer than %d bytes", LINK_PEM_MAX);
        return NULL;
    }
    BIO *b = BIO_new_mem_buf(pem.p, (int)pem.n);
    X509_REQ *r = b ? PEM_read_bio_X509_REQ(b, NULL, no_password, NULL) : NULL;
    BIO_free(b);
    EVP_PKEY *key = r ? X509_REQ_get_pubkey(r) : NULL;
    const char *why = NULL;
    if (!r)
        why = "is not a PEM certificate request";
    else if (!key || !is_p256(key))
        why = "has a key that is not P-256";
    else if (X509_REQ_verify(r, key) != 1)
        why = "is not signed by its own key";
    X509_REQ_free(r);
    ERR_clear_error();
    if (!why)
        return key;
    EVP_PKEY_free(key);
    err_set(err, ERR_INVALID, "the certificate request %s", why);
    return NULL;
}

bool x509_subject(X509 *cert, int nid, char out[X509_NAME_CAP])
{
    X509_NAME *name = X509_get_subject_name(cert);
    int at = X509_NAME_get_index_by_NID(name, nid, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(name, nid, at) >= 0)
        return false;
    ASN1_STRING *s = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at));
    int n = ASN1_STRING_length(s);
    const unsigned char *p = ASN1_STRING_get0_data(s);
    if (n <= 0 || n >= X509_NAME_CAP || memchr(p, 0, (size_t)n))
        return false;
    memcpy(out, p, (size_t)n);
    out[n] = 0;
    return true;
}

int64_t x509_expires_ms(X509 *cert)
{
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    int days = 0, seconds = 0;
    bool ok = epoch && ASN1_TIME_diff(&days, &seconds, epoch, X509_get0_notAfter(cert)) == 1;
    ASN1_TIME_free(epoch);
    ERR_clear_error();
    return ok ? ((int64_t)days * 86400 + seconds) * 1000 : -1;
}

bool x509_signed_by(X509 *cert, X509 *ca, const char **why)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    bool ok = store && ctx && X509_STORE_add_cert(store, ca) == 1 &&
              X509_STORE_CTX_init(ctx, store, cert, NULL) == 1 && X509_verify_cert(ctx) == 1;
    if (!ok)
        *why = ctx ? X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)) : "no memory";
    X509_STORE_CTX_free(ctx);
    X509_STORE_free(store);
    ERR_clear_error();
    return ok;
}
