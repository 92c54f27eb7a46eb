#include "front/keys.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "front/limits.h"
#include "front/trust.h"
#include "runtime/thread.h"

#include <errno.h>
#include <openssl/err.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <time.h>

enum { CERTIFICATE, KEY, CLIENT_CA, CLIENT_CRL, FILES };

/* As a file was when it was read. */
struct mark {
    struct timespec changed;
    ino_t inode;
    off_t size;
};

/* How long something is good. */
struct term {
    _Atomic int64_t end_ms, due_ms;
    int64_t warned_ms; /* when the log was last told that it ends */
};

struct keys {
    char *file[FILES]; /* "": none */
    struct mark mark[FILES];
    SSL_CTX *ctx;
    uint64_t edition; /* how often ctx has been made */
    struct term certificate, lists;
};

static int failed(struct err *err, const char *what, const char *file)
{
    unsigned long first = ERR_peek_error();
    const char *why = ERR_GET_LIB(first) == ERR_LIB_SYS
                          ? strerror(ERR_GET_REASON(first))
                          : ERR_reason_error_string(ERR_peek_last_error());
    return err_set(err, ERR_INVALID, "%s %s: %s", what, file, why ? why : "cannot be used");
}

static void set_term(struct term *t, int64_t end_ms, int64_t due_ms)
{
    atomic_store(&t->end_ms, end_ms);
    atomic_store(&t->due_ms, due_ms);
}

/* Also of what stands between it and its authority. */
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
             end_ms - (quarter_ms < FRONT_DUE_MS ? quarter_ms : FRONT_DUE_MS));
}

static void warn(struct term *t, const char *soon, const char *now, const char *file)
{
    int64_t now_ms = thread_wall_ms(), end_ms = atomic_load(&t->end_ms);
    char end[TIME_TEXT_SIZE];
    if (now_ms < atomic_load(&t->due_ms) || now_ms - t->warned_ms < FRONT_WARN_EVERY_MS)
        return;
    t->warned_ms = now_ms;
    time_text(end_ms, end);
    log_event(LOG_WARN, "front", now_ms < end_ms ? soon : now, LOG_T("end", end),
              LOG_T("file", file),
              LOG_T("do", "replace it: the new one is loaded without a restart"));
}

/* Nobody is there to type a password. */
static int no_password(char *out, int size, int writes, void *arg)
{
    (void)out, (void)size, (void)writes, (void)arg;
    return 0;
}

static int load(const struct keys *k, SSL_CTX *ctx, int64_t *lists_end_ms, int64_t *lists_due_ms,
                struct err *err)
{
    SSL_CTX_set_default_passwd_cb(ctx, no_password);
    if (SSL_CTX_use_certificate_chain_file(ctx, k->file[CERTIFICATE]) != 1)
        return failed(err, "tls-certificate", k->file[CERTIFICATE]);
    if (SSL_CTX_use_PrivateKey_file(ctx, k->file[KEY], SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(ctx) != 1)
        return failed(err, "tls-key", k->file[KEY]);
    if (!*k->file[CLIENT_CA])
        return 0;
    /* Clients are not told the authorities' names: many show no certificate when theirs is of none
     * of them, and then never hear why they are not let in. */
    if (SSL_CTX_load_verify_file(ctx, k->file[CLIENT_CA]) != 1)
        return failed(err, "tls-client-ca", k->file[CLIENT_CA]);
    if (*k->file[CLIENT_CRL] && !trust_add_lists(SSL_CTX_get_cert_store(ctx), k->file[CLIENT_CRL],
                                                 lists_end_ms, lists_due_ms))
        return failed(err, "tls-client-crl", k->file[CLIENT_CRL]);
    return 0;
}

static SSL_CTX *make_context(void)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    if (!ctx)
        return NULL;
    SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
    SSL_CTX_set_cipher_list(ctx, "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20");
    /* Every client has one of them; the first costs a third less. Others take ten times as long,
     * which who proposes them could make the node do for nothing. */
    SSL_CTX_set1_groups_list(ctx, "X25519:P-256");
    SSL_CTX_set_ciphersuites(
        ctx, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                 SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(ctx, 0);
    SSL_CTX_set_max_cert_list(ctx, FRONT_CERTIFICATES_BYTES);
    /* What stands between certificate and authority is in the file, and not to be looked for with
     * each handshake. */
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
    return ctx;
}

static void mark_files(const struct keys *k, struct mark out[FILES])
{
    memset(out, 0, FILES * sizeof *out);
    for (int i = 0; i < FILES; i++) {
        struct stat s;
        if (*k->file[i] && stat(k->file[i], &s) == 0)
            out[i] = (struct mark){s.st_mtim, s.st_ino, s.st_size};
    }
}

static int reload(struct keys *k, struct err *err)
{
    int64_t lists_end_ms = INT64_MAX, lists_due_ms = INT64_MAX;
    mark_files(k, k->mark);
    ERR_clear_error();
    SSL_CTX *ctx = make_context();
    int rc = ctx ? load(k, ctx, &lists_end_ms, &lists_due_ms, err)
                 : err_set(err, ERR_IO, "TLS cannot be used");
    ERR_clear_error();
    if (rc) {
        SSL_CTX_free(ctx);
        return rc;
    }
    SSL_CTX_free(k->ctx);
    k->ctx = ctx;
    k->edition++;
    note_end(k, ctx);
    set_term(&k->lists, lists_end_ms, lists_due_ms);
    return 0;
}

int keys_new(struct keys **out, const char *certificate, const char *key, const char *client_ca,
             const char *client_crl, struct err *err)
{
    struct keys *k = MEM_NEW(struct keys);
    const char *const file[FILES] = {certificate, key, client_ca, client_crl};
    for (int i = 0; i < FILES; i++)
        k->file[i] = mem_strdup(file[i]);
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
    if (memcmp(now, k->mark, sizeof now) == 0)
        return false;
    if (reload(k, &err) == 0) {
        log_event(LOG_INFO, "front", "the certificate for clients has been read anew",
                  LOG_T("file", k->file[CERTIFICATE]));
        return true;
    }
    log_event(LOG_WARN, "front", "the new certificate for clients cannot be used",
              LOG_T("why", err.msg), LOG_T("so", "the previous certificate remains in use"));
    return false;
}

void keys_certificate(const struct keys *k, int64_t *end_ms, int64_t *due_ms)
{
    *end_ms = atomic_load(&k->certificate.end_ms);
    *due_ms = atomic_load(&k->certificate.due_ms);
}

void keys_lists(const struct keys *k, int64_t *end_ms, int64_t *due_ms)
{
    *end_ms = atomic_load(&k->lists.end_ms);
    *due_ms = atomic_load(&k->lists.due_ms);
}
