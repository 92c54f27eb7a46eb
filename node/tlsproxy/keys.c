#include "tlsproxy/keys.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "httpclient/keyfile.h"
#include "threads/thread.h"
#include "tlsproxy/limits.h"
#include "tlsproxy/trust.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

enum { CERTIFICATE, KEY, PASSWORD, CLIENT_CA, CLIENT_CRL, FILES };

/* The state of a file when it was read, for detecting changes. */
struct mark {
    struct timespec changed; /* contents, owner or mode */
    ino_t inode;
    off_t size;
};

/* When something expires, and when its renewal is due. */
struct term {
    _Atomic int64_t end_ms, due_ms;
    int64_t warned_ms; /* when the last expiry warning was logged */
};

struct keys {
    char *file[FILES]; /* "": none */
    struct mark mark[FILES];
    char *host[TLSPROXY_DOORS_MAX]; /* advertised by the listeners */
    size_t hosts_n;
    SSL_CTX *ctx;
    struct mark loaded[FILES]; /* `mark` when ctx was made */
    uint64_t edition;          /* incremented for each new ctx */
    struct term certificate, lists;
    _Atomic bool is_holding_back;
    _Atomic int64_t begin_ms; /* of the certificate's validity */
    pthread_mutex_t lock;     /* for writing the fields below, or reading them from other threads */
    char problem[TLSPROXY_PROBLEM_BYTES];  /* why the last reload failed, or "" */
    uint8_t sha256[TLSPROXY_DIGEST_BYTES]; /* of the certificate in use */
};

static void set_term(struct term *t, int64_t end_ms, int64_t due_ms)
{
    atomic_store(&t->end_ms, end_ms);
    atomic_store(&t->due_ms, due_ms);
}

/* Records the earliest expiry of the certificate and its intermediates. */
static void note_end(struct keys *k, SSL_CTX *ctx)
{
    STACK_OF(X509) *chain = NULL;
    const X509 *first = SSL_CTX_get0_certificate(ctx);
    (void)SSL_CTX_get0_chain_certs(ctx, &chain);
    for (int i = 0; i < sk_X509_num(chain); i++) {
        const X509 *its = sk_X509_value(chain, i);
        if (trust_time_ms(X509_get0_notAfter(its)) < trust_time_ms(X509_get0_notAfter(first)))
            first = its;
    }
    int64_t end_ms = trust_time_ms(X509_get0_notAfter(first));
    int64_t quarter_ms = (end_ms - trust_time_ms(X509_get0_notBefore(first))) / 4;
    set_term(&k->certificate, end_ms,
             end_ms - (quarter_ms < TLSPROXY_DUE_MS ? quarter_ms : TLSPROXY_DUE_MS));
}

static void warn(struct term *t, const char *soon, const char *now, const char *file)
{
    int64_t now_ms = thread_wall_ms(), end_ms = atomic_load(&t->end_ms);
    if (now_ms < atomic_load(&t->due_ms) || now_ms - t->warned_ms < TLSPROXY_WARN_EVERY_MS)
        return;
    t->warned_ms = now_ms;
    log_event(LOG_WARN, "front", now_ms < end_ms ? soon : now, LOG_T("end", TIME_TEXT(end_ms)),
              LOG_T("file", file),
              LOG_T("do", "replace it: the new one is loaded without a restart"));
}

static int read_file(const struct keys *k, int which, enum keyfile_part part, struct keyfile *out,
                     struct err *err)
{
    static const char *const setting[FILES] = {
        "tls-certificate", "tls-key", "tls-key-password-file", "tls-client-ca", "tls-client-crl"};
    struct keyfile_password password = {k->file[PASSWORD], setting[PASSWORD]};
    struct err why;
    if (keyfile_read(k->file[which], part, &password, out, &why))
        return err_set(err, ERR_INVALID, "%s %s", setting[which], why.msg);
    return 0;
}

static int load_own(const struct keys *k, SSL_CTX *ctx, struct err *err)
{
    struct keyfile chain, key = {0};
    int rc = read_file(k, CERTIFICATE, KEYFILE_CERTIFICATES, &chain, err);
    if (!rc)
        rc = read_file(k, KEY, KEYFILE_KEY, &key, err);
    if (!rc && keyfile_present(ctx, chain.certificates, key.key, err))
        rc =
            err_wrap(err, "tls-key %s with tls-certificate %s", k->file[KEY], k->file[CERTIFICATE]);
    keyfile_free(&chain);
    keyfile_free(&key);
    return rc;
}

static int load_trust(const struct keys *k, SSL_CTX *ctx, int64_t *lists_end_ms,
                      int64_t *lists_due_ms, struct err *err)
{
    struct keyfile authorities, revoked = {0};
    if (!*k->file[CLIENT_CA])
        return 0;
    /* Do not send the CA names to clients. Many send no certificate if theirs is from another
     * CA, and then never learn why they were rejected. */
    int rc = read_file(k, CLIENT_CA, KEYFILE_CERTIFICATES, &authorities, err);
    if (!rc)
        keyfile_trust(SSL_CTX_get_cert_store(ctx), &authorities);
    if (!rc && *k->file[CLIENT_CRL]) {
        rc = read_file(k, CLIENT_CRL, KEYFILE_LISTS, &revoked, err);
        trust_add_lists(SSL_CTX_get_cert_store(ctx), revoked.lists, lists_end_ms, lists_due_ms);
    }
    keyfile_free(&authorities);
    keyfile_free(&revoked);
    return rc;
}

static SSL_CTX *make_context(void)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    if (!ctx)
        return NULL;
    SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
    SSL_CTX_set_cipher_list(ctx, "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20");
    /* The cheapest come first. TLS 1.2 also rejects a certificate whose curve is not listed. */
    SSL_CTX_set1_groups_list(ctx, "X25519:P-256:P-384:P-521");
    SSL_CTX_set_ciphersuites(
        ctx, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                 SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(ctx, 0);
    SSL_CTX_set_max_cert_list(ctx, TLSPROXY_CERTIFICATES_BYTES);
    /* The file contains the intermediate certificates, so do not build the chain on every
     * handshake. */
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    return ctx;
}

static void mark_files(const struct keys *k, struct mark out[FILES])
{
    memset(out, 0, FILES * sizeof *out);
    for (int i = 0; i < FILES; i++) {
        struct stat s;
        if (*k->file[i] && stat(k->file[i], &s) == 0)
            out[i] = (struct mark){s.st_ctim, s.st_ino, s.st_size};
    }
}

static bool has_expired(const X509 *certificate)
{
    return trust_time_ms(X509_get0_notAfter(certificate)) <= thread_wall_ms();
}

static bool covers_host(X509 *certificate, const char *host)
{
    return X509_check_ip_asc(certificate, host, 0) == 1 ||
           X509_check_host(certificate, host, 0, 0, NULL) == 1;
}

/* Returns the issuer among the intermediates of ctx, an unexpired one if possible, or NULL. */
static X509 *find_intermediate(SSL_CTX *ctx, X509 *certificate)
{
    STACK_OF(X509) *chain = NULL;
    X509 *found = NULL;
    (void)SSL_CTX_get0_chain_certs(ctx, &chain);
    for (int i = 0; i < sk_X509_num(chain) && (!found || has_expired(found)); i++) {
        X509 *issuer = sk_X509_value(chain, i);
        if (X509_check_issued(issuer, certificate) == X509_V_OK && X509_self_signed(issuer, 0) != 1)
            found = issuer;
    }
    return found;
}

/* Returns why clients would reject the certificate in ctx for any host, or NULL. Their roots are
 * unknown, so the chain is judged no further than the issuer. */
static const char *find_defect(const struct keys *k, SSL_CTX *ctx)
{
    X509 *certificate = SSL_CTX_get0_certificate(ctx);
    const X509 *issuer = find_intermediate(ctx, certificate);
    if (has_expired(certificate))
        return "it has expired";
    if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1)
        return "its key usage does not allow a TLS server";
    if (issuer && has_expired(issuer))
        return "its intermediate certificate has expired";
    if (!issuer && find_intermediate(k->ctx, certificate))
        return "the file lacks its intermediate certificate";
    return NULL;
}

/* ERR_CONFLICT if clients that accept the certificate in use would reject the one in ctx. */
static int check_successor(const struct keys *k, SSL_CTX *ctx, struct err *err)
{
    X509 *current = k->ctx ? SSL_CTX_get0_certificate(k->ctx) : NULL;
    X509 *next = SSL_CTX_get0_certificate(ctx);
    if (!current || find_defect(k, k->ctx))
        return 0;
    const char *defect = find_defect(k, ctx);
    if (defect)
        return err_set(err, ERR_CONFLICT, "tls-certificate %s: %s", k->file[CERTIFICATE], defect);
    for (size_t i = 0; i < k->hosts_n; i++)
        if (covers_host(current, k->host[i]) && !covers_host(next, k->host[i]))
            return err_set(err, ERR_CONFLICT,
                           "tls-certificate %s: it is not valid for %s, which this node advertises",
                           k->file[CERTIFICATE], k->host[i]);
    return 0;
}

/* Replaces *ctx with a context that has the certificate and the key in use. */
static int keep_own(const struct keys *k, SSL_CTX **ctx, struct err *err)
{
    STACK_OF(X509) *chain = NULL;
    (void)SSL_CTX_get0_chain_certs(k->ctx, &chain);
    SSL_CTX_free(*ctx);
    *ctx = make_context();
    if (!*ctx || SSL_CTX_use_cert_and_key(*ctx, SSL_CTX_get0_certificate(k->ctx),
                                          SSL_CTX_get0_privatekey(k->ctx), chain, 1) != 1)
        return err_set(err, ERR_IO, "TLS cannot be used");
    return 0;
}

/* A certificate that is held back is an error, but does not delay new CAs or revocations. */
static int reload(struct keys *k, struct err *err)
{
    int64_t lists_end_ms = INT64_MAX, lists_due_ms = INT64_MAX;
    mark_files(k, k->mark);
    ERR_clear_error();
    SSL_CTX *ctx = make_context();
    int rc = ctx ? load_own(k, ctx, err) : err_set(err, ERR_IO, "TLS cannot be used");
    int held = rc ? 0 : check_successor(k, ctx, err);
    if (held)
        rc = memcmp(k->loaded, k->mark, sizeof k->mark) == 0 ? held : keep_own(k, &ctx, err);
    if (!rc)
        rc = load_trust(k, ctx, &lists_end_ms, &lists_due_ms, err);
    ERR_clear_error();
    if (rc) {
        SSL_CTX_free(ctx);
        return rc;
    }
    SSL_CTX_free(k->ctx);
    k->ctx = ctx;
    memcpy(k->loaded, k->mark, sizeof k->mark);
    k->edition++;
    note_end(k, ctx);
    atomic_store(&k->begin_ms, trust_time_ms(X509_get0_notBefore(SSL_CTX_get0_certificate(ctx))));
    pthread_mutex_lock(&k->lock);
    (void)X509_digest(SSL_CTX_get0_certificate(ctx), EVP_sha256(), k->sha256, NULL);
    pthread_mutex_unlock(&k->lock);
    set_term(&k->lists, lists_end_ms, lists_due_ms);
    return held;
}

int keys_new(struct keys **out, const struct tlsproxy_config *config, struct err *err)
{
    struct keys *k = MEM_NEW(struct keys);
    const char *const file[FILES] = {config->certificate, config->key,
                                     config->password_file ? config->password_file : "",
                                     config->client_ca, config->client_crl};
    pthread_mutex_init(&k->lock, NULL);
    for (int i = 0; i < FILES; i++)
        k->file[i] = mem_strdup(file[i]);
    for (size_t i = 0; i < config->doors_n && i < TLSPROXY_DOORS_MAX; i++)
        if (*config->door[i].advertised)
            k->host[k->hosts_n++] = mem_strdup(config->door[i].advertised);
    int rc = reload(k, err);
    if (rc)
        keys_free(k);
    else
        *out = k;
    return rc;
}

void keys_free(struct keys *k)
{
    if (!k)
        return;
    SSL_CTX_free(k->ctx);
    for (int i = 0; i < FILES; i++)
        mem_free(k->file[i]);
    for (size_t i = 0; i < k->hosts_n; i++)
        mem_free(k->host[i]);
    pthread_mutex_destroy(&k->lock);
    mem_free(k);
}

SSL_CTX *keys_context(struct keys *k)
{
    return k->ctx;
}

uint64_t keys_edition(const struct keys *k)
{
    return k->edition;
}

bool keys_look(struct keys *k)
{
    struct mark now[FILES];
    struct err err;
    warn(&k->certificate, "the certificate for clients ends soon",
         "the certificate for clients has ended", k->file[CERTIFICATE]);
    warn(&k->lists, "a revocation list is overdue soon", "a revocation list is overdue",
         k->file[CLIENT_CRL]);
    mark_files(k, now);
    /* After a failure the cause may lie elsewhere, such as in the permissions of a directory. */
    if (!*k->problem && memcmp(now, k->mark, sizeof now) == 0)
        return false;
    uint64_t edition = k->edition;
    bool loaded = reload(k, &err) == 0;
    atomic_store(&k->is_holding_back, !loaded && err.code == ERR_CONFLICT);
    if (loaded)
        log_event(LOG_INFO, "front", "the certificate for clients has been read anew",
                  LOG_T("file", k->file[CERTIFICATE]));
    else if (strcmp(k->problem, err.msg) != 0)
        log_event(LOG_WARN, "front", "the new certificate for clients cannot be used",
                  LOG_T("why", err.msg), LOG_T("so", "the previous certificate remains in use"));
    pthread_mutex_lock(&k->lock);
    (void)snprintf(k->problem, sizeof k->problem, "%s", loaded ? "" : err.msg);
    pthread_mutex_unlock(&k->lock);
    return k->edition != edition;
}

bool keys_problem(struct keys *k, char out[TLSPROXY_PROBLEM_BYTES])
{
    pthread_mutex_lock(&k->lock);
    memcpy(out, k->problem, sizeof k->problem);
    pthread_mutex_unlock(&k->lock);
    return *out != 0;
}

bool keys_is_holding_back(const struct keys *k)
{
    return atomic_load(&k->is_holding_back);
}

void keys_digest(struct keys *k, uint8_t out[TLSPROXY_DIGEST_BYTES])
{
    pthread_mutex_lock(&k->lock);
    memcpy(out, k->sha256, sizeof k->sha256);
    pthread_mutex_unlock(&k->lock);
}

void keys_certificate(const struct keys *k, int64_t *end_ms, int64_t *due_ms)
{
    *end_ms = atomic_load(&k->certificate.end_ms);
    *due_ms = atomic_load(&k->certificate.due_ms);
}

int64_t keys_begin_ms(const struct keys *k)
{
    return atomic_load(&k->begin_ms);
}

void keys_lists(const struct keys *k, int64_t *end_ms, int64_t *due_ms)
{
    *end_ms = atomic_load(&k->lists.end_ms);
    *due_ms = atomic_load(&k->lists.due_ms);
}
