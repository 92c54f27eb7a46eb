#include "main/production/certificates.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <stdio.h>

enum { CHAIN_MAX = 1000, SERIAL_BITS = 127, COMMON_NAME_MAX_BYTES = 64 };

void key_pair_free(struct key_pair *pair)
{
    if (pair->key.cap > 0)
        sodium_memzero(pair->key.p, pair->key.cap);
    bytes_free(&pair->key);
    bytes_free(&pair->chain);
}

/* ---- PEM ---- */

static BIO *pem_source(struct slice text)
{
    return text.n > 0 ? BIO_new_mem_buf(text.p, (int)text.n) : NULL;
}

/* The empty password keeps OpenSSL from asking at the terminal. */
static EVP_PKEY *pem_read_key(struct slice text)
{
    char password[] = "";
    BIO *in = pem_source(text);
    EVP_PKEY *key = in ? PEM_read_bio_PrivateKey(in, NULL, NULL, password) : NULL;
    BIO_free(in);
    ERR_clear_error();
    return key;
}

static STACK_OF(X509) * pem_read_chain(struct slice text)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    BIO *in = pem_source(text);
    for (int i = 0; in && i < CHAIN_MAX; i++) {
        X509 *next = PEM_read_bio_X509(in, NULL, NULL, NULL);
        if (!next || sk_X509_push(chain, next) <= 0) {
            X509_free(next);
            break;
        }
    }
    BIO_free(in);
    ERR_clear_error();
    return chain;
}

/* Writes the certificate, or the key if that is NULL. */
static bool pem_write(X509 *certificate, EVP_PKEY *key, struct bytes *out)
{
    BIO *text = BIO_new(BIO_s_secmem());
    char *p = NULL;
    bool ok =
        text && (certificate ? PEM_write_bio_X509(text, certificate)
                             : PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL)) == 1;
    long n = ok ? BIO_get_mem_data(text, &p) : 0;
    if (n > 0)
        bytes_add(out, p, (size_t)n);
    BIO_free(text);
    return ok;
}

size_t certificates_copy(struct slice text, struct bytes *out)
{
    STACK_OF(X509) *chain = pem_read_chain(text);
    size_t n = 0;
    for (int i = 0; i < sk_X509_num(chain); i++)
        n += pem_write(sk_X509_value(chain, i), NULL, out);
    sk_X509_pop_free(chain, X509_free);
    return n;
}

/* ---- Issuing ---- */

static bool extend(X509 *certificate, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &context, nid, value);
    bool ok = e && X509_add_ext(certificate, e, -1) == 1;
    X509_EXTENSION_free(e);
    return ok;
}

/* It is valid from a day ago, for clients whose clocks are behind. Without an issuer, it names
 * itself. */
static bool describe_subject(X509 *certificate, EVP_PKEY *key, const char *name, X509 *issuer,
                             int days)
{
    X509_NAME *subject = X509_get_subject_name(certificate);
    BIGNUM *serial = BN_new();
    bool ok = serial && BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
              BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) &&
              X509_set_version(certificate, X509_VERSION_3) == 1 &&
              X509_time_adj_ex(X509_getm_notBefore(certificate), -1, 0, NULL) &&
              X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, NULL) &&
              X509_NAME_add_entry_by_NID(subject, NID_commonName, MBSTRING_UTF8,
                                         (const unsigned char *)name,
                                         (int)strnlen(name, COMMON_NAME_MAX_BYTES), -1, 0) == 1 &&
              X509_set_issuer_name(certificate, issuer ? X509_get_subject_name(issuer) : subject) &&
              X509_set_pubkey(certificate, key) == 1 &&
              extend(certificate, issuer, NID_subject_key_identifier, "hash");
    BN_free(serial);
    return ok;
}

static bool sign_and_write(X509 *certificate, EVP_PKEY *key, EVP_PKEY *signer, struct key_pair *out)
{
    /* Without a digest, OpenSSL takes SHA-256, or none for an EdDSA key. */
    return X509_sign(certificate, signer, NULL) > 0 && pem_write(certificate, NULL, &out->chain) &&
           pem_write(NULL, key, &out->key);
}

static int issuing_failed(struct err *err)
{
    const char *why = ERR_reason_error_string(ERR_get_error());
    ERR_clear_error();
    return err_set(err, ERR_IO, "cannot create a certificate: %s", why ? why : "OpenSSL failed");
}

int certificates_make_authority(const char *cluster_id, struct key_pair *out, struct err *err)
{
    char name[2 * COMMON_NAME_MAX_BYTES];
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *ca = X509_new();
    (void)snprintf(name, sizeof name, "Writ cluster %s", cluster_id);
    bool ok = key && ca && describe_subject(ca, key, name, NULL, CERTIFICATES_AUTHORITY_DAYS) &&
              extend(ca, ca, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
              extend(ca, ca, NID_key_usage, "critical,keyCertSign,cRLSign") &&
              sign_and_write(ca, key, key, out);
    X509_free(ca);
    EVP_PKEY_free(key);
    return ok ? 0 : issuing_failed(err);
}

static bool is_ip_address(const char *name)
{
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(name);
    bool is_address = address != NULL;
    ASN1_OCTET_STRING_free(address);
    return is_address;
}

static bool issue_by(X509 *issuer, EVP_PKEY *signer, const struct production_host *name,
                     size_t names_n, struct key_pair *out)
{
    struct bytes names = {0};
    for (size_t i = 0; i < names_n; i++)
        bytes_printf(&names, "%s%s:%s", i > 0 ? "," : "",
                     is_ip_address(name[i].name) ? "IP" : "DNS", name[i].name);
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *node = X509_new();
    bool ok = key && node &&
              describe_subject(node, key, name[0].name, issuer, CERTIFICATES_NODE_DAYS) &&
              extend(node, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
              extend(node, issuer, NID_key_usage, "critical,digitalSignature") &&
              extend(node, issuer, NID_ext_key_usage, "serverAuth") &&
              extend(node, issuer, NID_subject_alt_name, bytes_cstr(&names)) &&
              extend(node, issuer, NID_authority_key_identifier, "keyid,issuer");
    /* The node warns of its own certificate's expiry, and does not see that of a root. */
    if (ok && ASN1_TIME_compare(X509_get0_notAfter(issuer), X509_get0_notAfter(node)) < 0)
        ok = X509_set1_notAfter(node, X509_get0_notAfter(issuer)) == 1;
    ok = ok && sign_and_write(node, key, signer, out);
    X509_free(node);
    EVP_PKEY_free(key);
    bytes_free(&names);
    return ok;
}

int certificates_issue(const struct key_pair *authority, const struct production_host *name,
                       size_t names_n, struct key_pair *out, struct err *err)
{
    STACK_OF(X509) *chain = pem_read_chain(bytes_slice(&authority->chain));
    EVP_PKEY *signer = pem_read_key(bytes_slice(&authority->key));
    X509 *issuer = NULL;
    int rc = 0;
    for (int i = 0; signer && !issuer && i < sk_X509_num(chain); i++)
        if (X509_check_private_key(sk_X509_value(chain, i), signer) == 1)
            issuer = sk_X509_value(chain, i);
    ERR_clear_error();
    if (!signer)
        rc = err_set(err, ERR_INVALID, "ca.key is not an unencrypted key in PEM");
    else if (!issuer)
        rc = err_set(err, ERR_INVALID, "ca.key belongs to no certificate in ca.crt");
    else if (!issue_by(issuer, signer, name, names_n, out))
        rc = issuing_failed(err);
    for (int i = 0; rc == 0 && i < sk_X509_num(chain); i++)
        if (X509_self_signed(sk_X509_value(chain, i), 0) == 0) /* an intermediate authority */
            (void)pem_write(sk_X509_value(chain, i), NULL, &out->chain);
    EVP_PKEY_free(signer);
    sk_X509_pop_free(chain, X509_free);
    return rc;
}

/* ---- Checking ---- */

/* NULL if the chain leads from `own` to one of the trusted roots. */
static const char *fault_of_chain(X509 *own, STACK_OF(X509) * chain, struct slice trusted)
{
    STACK_OF(X509) *roots = pem_read_chain(trusted);
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    const char *fault = "OpenSSL failed";
    if (context && X509_STORE_CTX_init(context, NULL, own, chain) == 1 &&
        X509_STORE_CTX_set_purpose(context, X509_PURPOSE_SSL_SERVER) == 1) {
        X509_STORE_CTX_set0_trusted_stack(context, roots);
        fault = X509_verify_cert(context) == 1
                    ? NULL
                    : X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
    }
    X509_STORE_CTX_free(context);
    sk_X509_pop_free(roots, X509_free);
    return fault;
}

static bool has_host(X509 *certificate, const char *name)
{
    return is_ip_address(name) ? X509_check_ip_asc(certificate, name, 0) == 1
                               : X509_check_host(certificate, name, 0,
                                                 X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) == 1;
}

int certificates_check(const struct key_pair *pair, struct slice trusted,
                       const struct production_host *name, size_t names_n, struct err *err)
{
    STACK_OF(X509) *chain = pem_read_chain(bytes_slice(&pair->chain));
    EVP_PKEY *key = pem_read_key(bytes_slice(&pair->key));
    X509 *own = NULL;
    int rc = 0;
    for (int i = 0; key && !own && i < sk_X509_num(chain); i++)
        if (X509_check_private_key(sk_X509_value(chain, i), key) == 1)
            own = sk_X509_value(chain, i);
    const char *fault = own ? fault_of_chain(own, chain, trusted) : NULL;
    if (!key)
        rc = err_set(err, ERR_INVALID, "its key is not an unencrypted key in PEM");
    else if (!own)
        rc = err_set(err, ERR_INVALID, "it is not in PEM, or does not belong to its key");
    else if (fault)
        rc = err_set(err, ERR_INVALID, "a client that trusts ca.crt would reject it: %s", fault);
    for (size_t i = 0; rc == 0 && i < names_n; i++)
        if (!has_host(own, name[i].name))
            rc = err_set(err, ERR_INVALID, "%s is not among its subject alternative names",
                         name[i].name);
    ERR_clear_error();
    EVP_PKEY_free(key);
    sk_X509_pop_free(chain, X509_free);
    return rc;
}
