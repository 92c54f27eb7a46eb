#include "httpclient/keyfile.h"

#include "base/text_encoding.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    FILE_MAX_BYTES = 256 << 20, /* revocation lists can be large */
    SECRET_MAX_BYTES = 64 << 10,
    READ_BYTES = 64 << 10,
};

struct reading {
    enum keyfile_part wanted;
    const struct keyfile_password *source;
    struct bytes password;
    const char *password_setting; /* not NULL: the password was given as text, if at all */
    bool has_password_text, password_asked;
    char other[64]; /* the label of the first PEM block */
    struct keyfile *out;
    struct err *err;
};

static void wipe(struct bytes *b)
{
    if (b->p)
        OPENSSL_cleanse(b->p, b->cap);
    bytes_free(b);
}

static int read_all(const char *path, size_t most, struct bytes *out, struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : 1;
    while (n > 0 && out->n <= most) {
        bytes_reserve(out, READ_BYTES);
        n = read(fd, out->p + out->n, READ_BYTES);
        out->n += n > 0 ? (size_t)n : 0;
    }
    int saved = errno;
    if (fd >= 0)
        (void)close(fd);
    if (n < 0 && saved == EACCES)
        return err_set(err, ERR_INVALID, "%s: it must be readable by user id %u", strerror(saved),
                       (unsigned)geteuid());
    if (n < 0)
        return err_set(err, ERR_INVALID, "%s", strerror(saved));
    if (out->n > most)
        return err_set(err, ERR_INVALID, "it is larger than %zu bytes", most);
    return 0;
}

int keyfile_read_secret(const char *path, struct bytes *out, struct err *err)
{
    int rc = read_all(path, SECRET_MAX_BYTES, out, err);
    rc = rc ? err_wrap(err, "%s", path) : text_decode(path, out, err);
    out->n = rc ? 0 : strcspn(bytes_cstr(out), "\r\n");
    return rc;
}

static const char *reason(void)
{
    const char *text = ERR_reason_error_string(ERR_peek_last_error());
    return text ? text : "no reason is given";
}

/* ---- passwords ---- */

static bool has_password(const struct reading *r)
{
    return r->has_password_text || (r->source && r->source->file && *r->source->file);
}

static int give_password(char *out, int size, int writes, void *arg)
{
    struct reading *r = arg;
    (void)writes;
    r->password_asked = true;
    if (!has_password(r) || r->password.n > (size_t)size)
        return -1;
    memcpy(out, bytes_cstr(&r->password), r->password.n);
    return (int)r->password.n;
}

static int locked(const struct reading *r, const char *what)
{
    if (r->password_setting)
        return err_set(r->err, ERR_INVALID, "%s, and %s %s", what, r->password_setting,
                       has_password(r) ? "does not open it" : "is not set");
    if (has_password(r))
        return err_set(r->err, ERR_INVALID, "%s, and the password in %s does not open it", what,
                       r->source->file);
    if (!r->source)
        return err_set(r->err, ERR_INVALID, "%s: convert it to PEM without a password", what);
    return err_set(r->err, ERR_INVALID, "%s: set %s to a file that contains its password", what,
                   r->source->setting);
}

/* ---- DER ---- */

static bool add_certificates(struct reading *r, STACK_OF(X509) * certificates)
{
    return X509_add_certs(r->out->certificates, certificates, X509_ADD_FLAG_UP_REF) == 1;
}

/* Each of these consumes one object from the start of *der. False: it is of another type. */
static bool take_certificate(struct reading *r, struct slice *der)
{
    const uint8_t *p = der->p;
    X509 *one = d2i_X509(NULL, &p, (long)der->n);
    if (!one)
        return false;
    *der = slice_of(p, der->n - (size_t)(p - der->p));
    return sk_X509_push(r->out->certificates, one) > 0;
}

static bool take_list(struct reading *r, struct slice *der)
{
    const uint8_t *p = der->p;
    X509_CRL *one = d2i_X509_CRL(NULL, &p, (long)der->n);
    if (!one)
        return false;
    *der = slice_of(p, der->n - (size_t)(p - der->p));
    return sk_X509_CRL_push(r->out->lists, one) > 0;
}

static bool take_pkcs7(struct reading *r, struct slice *der)
{
    const uint8_t *p = der->p;
    PKCS7 *bundle = d2i_PKCS7(NULL, &p, (long)der->n);
    bool ok = bundle && PKCS7_type_is_signed(bundle) && bundle->d.sign &&
              add_certificates(r, bundle->d.sign->cert);
    if (ok)
        *der = slice_of(p, der->n - (size_t)(p - der->p));
    PKCS7_free(bundle);
    return ok;
}

static bool open_pkcs12(struct reading *r, PKCS12 *store)
{
    EVP_PKEY *key = NULL;
    X509 *own = NULL;
    STACK_OF(X509) *others = NULL;
    bool ok = PKCS12_parse(store, bytes_cstr(&r->password), &key, &own, &others) == 1 &&
              (!own || X509_add_cert(r->out->certificates, own, X509_ADD_FLAG_UP_REF) == 1) &&
              add_certificates(r, others);
    if (ok && r->wanted == KEYFILE_KEY)
        r->out->key = key;
    else
        EVP_PKEY_free(key);
    X509_free(own);
    sk_X509_pop_free(others, X509_free);
    return ok;
}

static int read_pkcs12(struct reading *r, PKCS12 *store)
{
    bool opens =
        !PKCS12_mac_present(store) || PKCS12_verify_mac(store, bytes_cstr(&r->password), -1) == 1;
    if (!opens) { /* it may have no password, which PKCS#12 can express in two ways */
        opens = PKCS12_verify_mac(store, "", 0) == 1 || PKCS12_verify_mac(store, NULL, 0) == 1;
        bytes_clear(&r->password);
    }
    if (opens && open_pkcs12(r, store))
        return 0;
    if (!opens || !PKCS12_mac_present(store))
        return locked(r, "it is an encrypted PKCS#12 store");
    /* Java 8, Windows and OpenSSL 1.1 encrypt the certificates with RC2. */
    OSSL_PROVIDER *legacy = OSSL_PROVIDER_try_load(NULL, "legacy", 1);
    bool ok = legacy && open_pkcs12(r, store);
    if (legacy)
        (void)OSSL_PROVIDER_unload(legacy);
    return ok ? 0
              : err_set(r->err, ERR_INVALID,
                        "this PKCS#12 store cannot be decrypted: it uses an unsupported cipher, or "
                        "its key has a password of its own (%s)",
                        reason());
}

static int read_der_key(struct reading *r, struct slice der)
{
    const uint8_t *p = der.p;
    r->out->key = d2i_AutoPrivateKey(NULL, &p, (long)der.n);
    if (r->out->key)
        return 0;
    BIO *in = BIO_new_mem_buf(der.p, (int)der.n);
    r->out->key = d2i_PKCS8PrivateKey_bio(in, NULL, give_password, r);
    BIO_free(in);
    return !r->out->key && r->password_asked ? locked(r, "the key is encrypted") : 0;
}

static int read_der(struct reading *r, struct slice der)
{
    const uint8_t *p = der.p;
    PKCS12 *store = d2i_PKCS12(NULL, &p, (long)der.n);
    if (store) {
        int rc = read_pkcs12(r, store);
        PKCS12_free(store);
        return rc;
    }
    struct slice rest = der;
    while (rest.n && (take_certificate(r, &rest) || take_list(r, &rest) || take_pkcs7(r, &rest)))
        ;
    if (rest.n && rest.n < der.n)
        return err_set(r->err, ERR_INVALID, "it is damaged or incomplete after byte %zu",
                       der.n - rest.n);
    return r->wanted == KEYFILE_KEY ? read_der_key(r, der) : 0;
}

/* ---- PEM ---- */

static bool take_block(struct reading *r, const char *label, struct slice der)
{
    if (!*r->other)
        (void)snprintf(r->other, sizeof r->other, "%s", label);
    if (strcmp(label, PEM_STRING_X509_TRUSTED) == 0) {
        X509 *one = d2i_X509_AUX(NULL, &der.p, (long)der.n);
        return one && sk_X509_push(r->out->certificates, one) > 0;
    }
    if (strcmp(label, PEM_STRING_X509) == 0 || strcmp(label, PEM_STRING_X509_OLD) == 0)
        return take_certificate(r, &der) || take_pkcs7(r, &der);
    if (strcmp(label, PEM_STRING_X509_CRL) == 0)
        return take_list(r, &der);
    return strcmp(label, PEM_STRING_PKCS7) != 0 || take_pkcs7(r, &der);
}

static int read_blocks(struct reading *r, struct slice text)
{
    BIO *in = BIO_new_mem_buf(text.p, (int)text.n);
    char *label, *header;
    uint8_t *der;
    long der_n;
    size_t n = 1;
    bool ok = true;
    while (ok && PEM_read_bio(in, &label, &header, &der, &der_n) == 1) {
        ok = take_block(r, label, slice_of(der, (size_t)der_n));
        n += ok;
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_clear_free(der, (size_t)der_n);
    }
    BIO_free(in);
    if (ok && n > 1 && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE)
        return 0; /* the end of the file */
    return err_set(r->err, ERR_INVALID,
                   "its PEM block %zu is damaged or incomplete; check the line breaks (%s)", n,
                   reason());
}

static int read_pem(struct reading *r, struct bytes *all)
{
    struct slice text = bytes_slice(all);
    /* Concatenated files can have a byte order mark before any block, which would hide it. */
    for (size_t at = 0; at < text.n; at++) {
        struct slice rest = slice_from(text, at);
        if (text_take_mark(&rest))
            memset(all->p + at, '\n', text.n - at - rest.n);
    }
    if (r->wanted == KEYFILE_KEY) {
        BIO *in = BIO_new_mem_buf(text.p, (int)text.n);
        r->out->key = PEM_read_bio_PrivateKey(in, NULL, give_password, r);
        BIO_free(in);
        ERR_clear_error();
    }
    if (r->out->key)
        return 0;
    return r->password_asked ? locked(r, "the key is encrypted") : read_blocks(r, text);
}

/* ---- whole files ---- */

static int check_part(const struct reading *r, bool empty)
{
    static const char *const names[] = {"certificate", "private key", "revocation list"};
    const struct keyfile *f = r->out;
    const char *name = names[r->wanted];
    const bool has[] = {sk_X509_num(f->certificates) > 0, f->key != NULL,
                        sk_X509_CRL_num(f->lists) > 0};
    if (has[r->wanted])
        return 0;
    if (empty)
        return err_set(r->err, ERR_INVALID, "it is empty and contains no %s (no start line)", name);
    if (*r->other)
        return err_set(r->err, ERR_INVALID,
                       "it contains no usable %s; its first PEM block is \"%s\"", name, r->other);
    if (has[KEYFILE_CERTIFICATES])
        return err_set(r->err, ERR_INVALID, "it contains certificates, but no %s", name);
    return err_set(r->err, ERR_INVALID, "it contains no %s in PEM, DER or PKCS#12 format", name);
}

static bool is_java_store(struct slice contents)
{
    return slice_starts(contents, SLICE_LIT("\xFE\xED\xFE\xED")) ||
           slice_starts(contents, SLICE_LIT("\xCE\xCE\xCE\xCE"));
}

static int read_contents(struct reading *r, struct bytes *contents)
{
    static const char begin[] = "-----BEGIN";
    if (text_decode_if_marked(NULL, contents, r->err) != 0)
        return ERR_INVALID;
    struct slice all = bytes_slice(contents);
    if (is_java_store(all))
        return err_set(r->err, ERR_INVALID,
                       "it is a Java key store (JKS): convert it to PKCS#12 with keytool "
                       "-importkeystore -srckeystore FILE -destkeystore FILE.p12 -deststoretype "
                       "pkcs12");
    int rc = 0;
    if (all.n)
        rc = memmem(all.p, all.n, begin, sizeof begin - 1) ? read_pem(r, contents)
                                                           : read_der(r, all);
    return rc ? rc : check_part(r, !all.n);
}

int keyfile_read(const char *path, enum keyfile_part wanted,
                 const struct keyfile_password *password, struct keyfile *out, struct err *err)
{
    struct reading r = {.wanted = wanted, .source = password, .out = out, .err = err};
    struct bytes all = {0};
    *out = (struct keyfile){.certificates = sk_X509_new_null(), .lists = sk_X509_CRL_new_null()};
    int rc = read_all(path, FILE_MAX_BYTES, &all, err);
    if (!rc && has_password(&r) && keyfile_read_secret(password->file, &r.password, err))
        rc = err_wrap(err, "%s", password->setting);
    ERR_clear_error();
    if (!rc)
        rc = read_contents(&r, &all);
    ERR_clear_error();
    wipe(&all);
    wipe(&r.password);
    return rc ? err_wrap(err, "%s", path) : 0;
}

int keyfile_parse(struct slice contents, enum keyfile_part wanted, struct slice password,
                  const char *setting, struct keyfile *out, struct err *err)
{
    struct reading r = {.wanted = wanted,
                        .password_setting = setting,
                        .has_password_text = password.p != NULL,
                        .out = out,
                        .err = err};
    struct bytes all = {0};
    *out = (struct keyfile){.certificates = sk_X509_new_null(), .lists = sk_X509_CRL_new_null()};
    if (is_java_store(contents))
        return err_set(err, ERR_UNSUPPORTED, "it is a Java key store (JKS)");
    bytes_add_slice(&all, contents);
    bytes_add_slice(&r.password, password);
    ERR_clear_error();
    int rc = read_contents(&r, &all);
    ERR_clear_error();
    wipe(&all);
    wipe(&r.password);
    return rc;
}

void keyfile_free(struct keyfile *f)
{
    sk_X509_pop_free(f->certificates, X509_free);
    sk_X509_CRL_pop_free(f->lists, X509_CRL_free);
    EVP_PKEY_free(f->key);
    *f = (struct keyfile){0};
}

/* ---- chains ---- */

/* The index of the certificate's issuer in the list; -1: none. */
static int find_issuer(STACK_OF(X509) * list, X509 *subject)
{
    for (int i = 0; i < sk_X509_num(list); i++)
        if (X509_check_issued(sk_X509_value(list, i), subject) == X509_V_OK)
            return i;
    return -1;
}

int keyfile_present(SSL_CTX *ctx, STACK_OF(X509) * certificates, EVP_PKEY *key, struct err *err)
{
    int at = 0, n = sk_X509_num(certificates);
    while (at < n && X509_check_private_key(sk_X509_value(certificates, at), key) != 1)
        at++;
    ERR_clear_error();
    if (at == n)
        return err_set(err, ERR_INVALID,
                       "the key does not belong to any of the certificates (key values mismatch)");
    STACK_OF(X509) *rest = sk_X509_dup(certificates);
    X509 *last = sk_X509_delete(rest, at);
    bool ok = SSL_CTX_use_certificate(ctx, last) == 1 && SSL_CTX_use_PrivateKey(ctx, key) == 1;
    while (ok && sk_X509_num(rest) > 0) {
        at = find_issuer(rest, last);
        last = sk_X509_delete(rest, at < 0 ? 0 : at);
        ok = SSL_CTX_add1_chain_cert(ctx, last) == 1;
    }
    sk_X509_free(rest);
    return ok ? 0 : err_set(err, ERR_INVALID, "OpenSSL rejects the certificate: %s", reason());
}

void keyfile_trust(X509_STORE *store, const struct keyfile *f)
{
    bool has_chain = false;
    for (int i = 0; i < sk_X509_num(f->certificates); i++) {
        X509 *one = sk_X509_value(f->certificates, i);
        bool is_root = X509_self_signed(one, 0) == 1;
        bool has_issuer = !is_root && find_issuer(f->certificates, one) >= 0;
        if (!is_root && !has_issuer && !X509_get0_trust_objects(one))
            (void)X509_add1_trust_object(one, OBJ_nid2obj(NID_anyExtendedKeyUsage));
        has_chain |= has_issuer;
        (void)X509_STORE_add_cert(store, one);
    }
    if (!has_chain) /* the peer's own certificate can then be an anchor too */
        (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    for (int i = 0; i < sk_X509_CRL_num(f->lists); i++)
        (void)X509_STORE_add_crl(store, sk_X509_CRL_value(f->lists, i));
    ERR_clear_error();
}

int keyfile_trust_path(X509_STORE *store, const char *path, struct err *err)
{
    struct keyfile authorities = {0};
    if (path == NULL || *path == '\0')
        return X509_STORE_set_default_paths(store) == 1
                   ? 0
                   : err_set(err, ERR_IO, "the system's certificate authorities cannot be read");
    int rc = keyfile_read(path, KEYFILE_CERTIFICATES, NULL, &authorities, err);
    if (rc == 0)
        keyfile_trust(store, &authorities);
    keyfile_free(&authorities);
    return rc != 0 ? err_wrap(err, "%s contains no CA certificates", path) : 0;
}
