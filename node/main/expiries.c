#include "main/expiries.h"

#include "admin/admin.h"
#include "base/minmax.h"
#include "httpclient/authority.h"
#include "main/connection.h"
#include "main/listeners.h"
#include "main/node.h"
#include "threads/thread.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>
#include <time.h>

enum { EXPIRY_CERTIFICATES_MAX = 1000 }; /* that are examined in one file or Link */

static int64_t certificate_end_ms(const X509 *certificate)
{
    struct tm end;
    return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
               ? (int64_t)timegm(&end) * 1000
               : INT64_MAX;
}

static bool is_renewed_in(STACK_OF(X509) * all, int n, const X509 *certificate)
{
    for (int i = 0; i < n; i++)
        if (X509_subject_name_cmp(sk_X509_value(all, i), certificate) == 0 &&
            certificate_end_ms(sk_X509_value(all, i)) > certificate_end_ms(certificate))
            return true;
    return false;
}

/* The first end in a chain. Among trusted authorities, those that have a renewed certificate or
 * expired long ago are ignored, unless no other is left. Returns 0 if there are none. */
static int64_t first_end_ms(STACK_OF(X509) * all, bool are_authorities)
{
    int n = (int)min_i64(sk_X509_num(all), EXPIRY_CERTIFICATES_MAX);
    int64_t first_ms = INT64_MAX, last_ms = 0, long_ago_ms = thread_wall_ms() - EXPIRY_NOTICE_MS;
    for (int i = 0; i < n; i++) {
        const X509 *certificate = sk_X509_value(all, i);
        int64_t end_ms = certificate_end_ms(certificate);
        last_ms = end_ms < INT64_MAX ? max_i64(last_ms, end_ms) : last_ms;
        if (end_ms < first_ms &&
            (!are_authorities || (end_ms > long_ago_ms && !is_renewed_in(all, n, certificate))))
            first_ms = end_ms;
    }
    return first_ms < INT64_MAX ? first_ms : last_ms;
}

/* Returns true if the source must be read again. */
static bool restamp(struct cached_expiry *cached, struct slice source)
{
    uint64_t stamp = hash_bytes(source, (uint64_t)thread_wall_ms() / 86400000) | 1;
    bool has_changed = cached->stamp != stamp;
    cached->stamp = stamp;
    return has_changed;
}

/* A file that is missing counts as unchanged, because what was loaded remains in use. */
static bool has_file_changed(struct cached_expiry *cached, const char *path, int64_t other_input)
{
    struct stat s;
    if (!*path || stat(path, &s) != 0 || !S_ISREG(s.st_mode))
        return false;
    const int64_t state[] = {s.st_ctim.tv_sec, s.st_ctim.tv_nsec, (int64_t)s.st_ino, s.st_size,
                             other_input};
    return restamp(cached, slice_of(state, sizeof state));
}

static int64_t authority_file_end_ms(struct cached_expiry *cached, const struct config *c,
                                     const char *path)
{
    const struct keyfile_password password = {c->tls_key_password_file, "tls-key-password-file"};
    struct keyfile file = {0};
    struct err unused;
    if (has_file_changed(cached, path, 0) &&
        keyfile_read(path, KEYFILE_CERTIFICATES, &password, &file, &unused) == 0)
        cached->end_ms = first_end_ms(file.certificates, true);
    keyfile_free(&file);
    return cached->end_ms;
}

static int64_t pem_end_ms(struct cached_expiry *cached, struct slice pem, bool are_authorities)
{
    if (pem.n == 0)
        return 0;
    if (!restamp(cached, pem))
        return cached->end_ms;
    BIO *in = BIO_new_mem_buf(pem.p, (int)pem.n);
    STACK_OF(X509) *all = sk_X509_new_null();
    for (X509 *next; in && all && sk_X509_num(all) < EXPIRY_CERTIFICATES_MAX &&
                     (next = PEM_read_bio_X509(in, NULL, NULL, ""));)
        if (sk_X509_push(all, next) <= 0)
            X509_free(next);
    cached->end_ms = first_end_ms(all, are_authorities);
    sk_X509_pop_free(all, X509_free);
    BIO_free(in);
    ERR_clear_error();
    return cached->end_ms;
}

/* The root that verifies the listeners' certificate, if ca.crt beside that has it. */
static int64_t listener_authority_end_ms(struct node *n, int64_t own_end_ms)
{
    const struct config *c = &n->config;
    const struct keyfile_password password = {c->tls_key_password_file, "tls-key-password-file"};
    struct cached_expiry *cached = &n->expiries.listener_authority;
    struct keyfile own = {0}, candidates = {0};
    struct bytes root = {0};
    struct err unused;
    struct arena a;
    arena_init(&a, 0);
    const char *path = connection_authority_path(c, &a);
    if (has_file_changed(cached, path, own_end_ms)) {
        if (keyfile_read(c->tls_certificate, KEYFILE_CERTIFICATES, &password, &own, &unused) == 0 &&
            keyfile_read(path, KEYFILE_CERTIFICATES, &password, &candidates, &unused) == 0)
            (void)authority_find(own.certificates, candidates.certificates, &root);
        cached->end_ms = pem_end_ms(&(struct cached_expiry){0}, bytes_slice(&root), false);
    }
    keyfile_free(&own);
    keyfile_free(&candidates);
    bytes_free(&root);
    arena_free(&a);
    return cached->end_ms;
}

struct expiry_sink {
    expiry_visitor *visit;
    void *arg;
};

static void tell_expiry(const struct expiry_sink *to, enum expiry_kind kind, struct slice name,
                        int64_t end_ms)
{
    if (end_ms > 0 && end_ms < INT64_MAX)
        to->visit(to->arg, &(struct expiry){kind, name, end_ms});
}

static void visit_files(struct node *n, const struct expiry_sink *to)
{
    const struct config *c = &n->config;
    int64_t end_ms, due_ms;
    tell_expiry(to, EXPIRY_FILE, SLICE_LIT("oauth-jwks-ca"),
                authority_file_end_ms(&n->expiries.issuer_authority, c, c->oauth_jwks_ca));
    if (!n->doors->proxy)
        return;
    tlsproxy_certificate(n->doors->proxy, &end_ms, &due_ms);
    tell_expiry(to, EXPIRY_FILE, SLICE_LIT("tls-certificate"), end_ms);
    tell_expiry(to, EXPIRY_FILE, SLICE_LIT("ca.crt"), listener_authority_end_ms(n, end_ms));
    tlsproxy_lists(n->doors->proxy, &end_ms, &due_ms);
    tell_expiry(to, EXPIRY_FILE, SLICE_LIT("tls-client-crl"), end_ms);
    tell_expiry(to, EXPIRY_FILE, SLICE_LIT("tls-client-ca"),
                authority_file_end_ms(&n->expiries.client_authority, c, c->tls_client_ca));
}

static void visit_links(struct node *n, const struct view *v, const struct expiry_sink *to)
{
    size_t from = 0, links = view_documents_of(v, DOCUMENT_LINK, &from);
    for (size_t i = 0; i < links && i < LINKS_MAX; i++) {
        const struct link_document *l = &view_document_at(v, from + i)->document->link;
        if (l->source.tls.is_off)
            continue;
        tell_expiry(to, EXPIRY_LINK, l->name,
                    pem_end_ms(&n->expiries.link[i][0], l->source.tls.certificate, false));
        tell_expiry(to, EXPIRY_LINK_AUTHORITY, l->name,
                    pem_end_ms(&n->expiries.link[i][1], l->source.tls.ca, true));
    }
}

void expiries_visit(struct node *n, expiry_visitor *visit, void *arg)
{
    const struct expiry_sink to = {visit, arg};
    const struct view *v = admin_view(n->admin);
    struct control_facts f;
    control_facts(n->control, &f);
    if (f.linked) {
        tell_expiry(&to, EXPIRY_NODE, SLICE_LIT(""), f.cert_expires_ms);
        tell_expiry(&to, EXPIRY_AUTHORITY, SLICE_LIT(""), f.authority_expires_ms);
    }
    visit_files(n, &to);
    if (!v)
        return;
    visit_links(n, v, &to);
    view_unref(v);
}

static void add_expiry_sample(void *set, const struct expiry *e)
{
    int64_t end_s = e->end_ms / 1000;
    METRIC_ADD(set, end_s, slice_str(expiry_kind_name(e->kind)), e->name);
}

void expiries_add_samples(struct node *n, struct metric_set *out)
{
    const struct view *v = admin_view(n->admin);
    expiries_visit(n, add_expiry_sample, out);
    if (!v)
        return;
    expiry_visit_catalogue(v, thread_time_ms(), add_expiry_sample, out);
    view_unref(v);
}
