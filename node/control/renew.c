/* Keeps the cluster secrets in the node's files in step with the catalogue: the trusted
 * certificate authorities, the node's token, and its own certificate. The certificate is
 * renewed before it expires and when the signing authority changes. The node requests it from
 * the controller over the authenticated link. The key stays the same, so no secret is
 * transmitted. New connections use a certificate once it is in the file. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"

#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

enum {
    RENEW_BEFORE_DAYS = 5 * 365, /* of the twenty years that a certificate is valid */
    LOOK_MS = 3600 * 1000,
    FOLLOW_MS = 1000,
    AGAIN_MS = 10 * 1000, /* after the controller failed to respond */
    ANSWER_MS = 10000,
};

struct renewing {
    struct link_bundle kept; /* current contents of cluster.json */
    uint64_t looked;         /* catalogue version last examined */
    bool asking;
    int64_t look_ms, renewed_ms, expires_ms, authority_expires_ms;
};

static const struct link_identity *own(const struct control *c)
{
    return &c->config.bundle->identity;
}

/* ---- The files ---- */

struct store {
    struct link_bundle bundle;
    int dir_fd;
    bool token;                             /* the file `token` has changed too */
    bool shown;                             /* the certificates have changed */
    char admin_token[LINK_TOKEN_TEXT_SIZE]; /* for ADMIN_TOKEN_FILE, or "" */
    struct control_hooks hooks;
};

static int store_line(int dir_fd, const char *name, const char token[LINK_TOKEN_TEXT_SIZE],
                      struct err *err)
{
    char line[LINK_TOKEN_TEXT_SIZE + 1];
    (void)snprintf(line, sizeof line, "%s\n", token);
    int rc = small_file_store(dir_fd, name, 0600, slice_str(line), err);
    sodium_memzero(line, sizeof line);
    return rc;
}

/* The file may be the only copy, so its own content decides. The previous bundle is no evidence:
 * one that replaces a lost cluster file has a digest that the cluster never had. */
static void delete_replaced_admin_token(const struct store *s)
{
    struct bytes text = {0};
    struct err ignored;
    uint8_t sha256[crypto_hash_sha256_BYTES];
    bool found = false;
    if (small_file_load(s->dir_fd, ADMIN_TOKEN_FILE, &text, &found, &ignored) == 0 && found) {
        const char *line = bytes_cstr(&text);
        crypto_hash_sha256(sha256, (const uint8_t *)line, strcspn(line, "\r\n"));
        sodium_memzero(text.p, text.n);
        if (memcmp(sha256, s->bundle.admin_sha256, sizeof sha256) != 0)
            (void)unlinkat(s->dir_fd, ADMIN_TOKEN_FILE, 0);
    }
    bytes_free(&text);
}

/* The admin token's copy is durable before the other files lose it. */
static int store_files(const struct store *s, struct err *err)
{
    if (*s->admin_token) {
        int rc = store_line(s->dir_fd, ADMIN_TOKEN_FILE, s->admin_token, err);
        if (rc)
            return rc;
        log_event(
            LOG_WARN, "main", "the admin token was moved to the file " ADMIN_TOKEN_FILE,
            LOG_T("do", "move that file out of the data directory, or run writ rotate token"));
    }
    if (s->token)
        delete_replaced_admin_token(s);
    int rc = cluster_file_store(s->dir_fd, &s->bundle, err);
    if (rc || !s->token)
        return rc;
    char token[LINK_TOKEN_TEXT_SIZE];
    link_bundle_token(&s->bundle, token);
    rc = store_line(s->dir_fd, "token", token, err);
    sodium_memzero(token, sizeof token);
    return rc;
}

static void task_store(void *arg)
{
    struct store *s = arg;
    struct err err;
    if (store_files(s, &err))
        log_event(LOG_ERROR, "main", "the cluster's secrets cannot be written",
                  LOG_T("why", err.msg));
    else if (s->shown && !link_renewed(&s->bundle.identity))
        log_event(LOG_ERROR, "main", "the node's new certificate cannot be used");
    else if (s->shown && s->hooks.renewed)
        s->hooks.renewed(s->hooks.arg, &s->bundle.identity);
    sodium_memzero(s, sizeof *s);
    mem_free(s);
}

static bool has_other_token(const struct link_bundle *a, const struct link_bundle *b)
{
    return a->has_secret != b->has_secret ||
           memcmp(a->admin_sha256, b->admin_sha256, sizeof a->admin_sha256) != 0;
}

/* Returns false if too many writes are pending. */
static bool keep(struct control *c, const struct link_bundle *b)
{
    struct store *s = mem_alloc(sizeof *s);
    const struct link_bundle *had = &c->renewing->kept;
    *s = (struct store){.bundle = *b,
                        .dir_fd = c->config.dir_fd,
                        .token = has_other_token(had, b),
                        .shown = strcmp(had->identity.cert_pem, b->identity.cert_pem) != 0 ||
                                 strcmp(had->identity.ca_cert_pem, b->identity.ca_cert_pem) != 0,
                        .hooks = c->config.hooks};
    if (!b->has_secret && keys_must_keep_admin_token(c, had))
        link_token_text(had->secret, s->admin_token);
    if (c->config.hooks.background(c->config.hooks.arg, task_store, s)) {
        c->renewing->kept = *b;
        return true;
    }
    sodium_memzero(s, sizeof *s);
    mem_free(s);
    return false;
}

/* Checks and stores a received certificate. */
static int take(struct control *c, struct slice pem, struct err *err)
{
    struct link_bundle *b = mem_alloc(sizeof *b);
    *b = c->renewing->kept;
    int rc = pem.n && pem.n < LINK_PEM_MAX
                 ? 0
                 : err_set(err, ERR_INVALID, "no certificate was received");
    if (!rc) {
        memcpy(b->identity.cert_pem, pem.p, pem.n);
        b->identity.cert_pem[pem.n] = 0;
        rc = link_identity_check(&b->identity, err);
    }
    int64_t until_ms = rc ? 0 : link_identity_expires_ms(b->identity.cert_pem);
    if (!rc && !keep(c, b))
        rc = err_set(err, ERR_UNAVAILABLE, "too many writes are pending");
    sodium_memzero(b, sizeof *b);
    mem_free(b);
    if (rc)
        return rc;
    c->renewing->renewed_ms = c->renewing->expires_ms = until_ms;
    log_event(LOG_INFO, "main", "the node's certificate was renewed");
    return 0;
}

/* Puts the catalogue's admin token into the bundle. Returns false while that must wait, because
 * the file `token` may change only when all nodes accept the new token. */
static bool follow_admin_token(struct control *c, struct link_bundle *b)
{
    const struct view_secrets *s = &member_view(c->member)->secrets;
    if (!s->has_node_keys) {
        if (catalogue_admin_secret(member_catalogue(c->member), b->secret))
            link_bundle_set_secret(b, b->secret);
        return true;
    }
    if (!keys_are_recorded(c))
        return false;
    memcpy(b->admin_sha256, s->token_sha256, sizeof b->admin_sha256);
    sodium_memzero(b->secret, sizeof b->secret);
    b->has_secret = false;
    return true;
}

/* Updates the files from the current catalogue. */
static void follow(struct control *c)
{
    struct catalogue *cat = member_catalogue(c->member);
    struct link_bundle *b = mem_alloc(sizeof *b);
    struct bytes trusted = {0};
    *b = c->renewing->kept;
    bool is_complete = follow_admin_token(c, b);
    bool token = has_other_token(&c->renewing->kept, b);
    bool other = catalogue_trusted(cat, &trusted) && trusted.n < LINK_PEM_MAX &&
                 !slice_eq_str(bytes_slice(&trusted), b->identity.ca_cert_pem);
    if (other)
        snprintf(b->identity.ca_cert_pem, LINK_PEM_MAX, "%s", bytes_cstr(&trusted));
    if (other)
        c->renewing->authority_expires_ms = link_identity_expires_ms(b->identity.ca_cert_pem);
    if (((!token && !other) || keep(c, b)) && is_complete)
        c->renewing->looked = catalogue_version(cat);
    if (other)
        log_event(LOG_INFO, "main", "the authorities of the nodes have changed");
    if (token)
        log_event(LOG_INFO, "main", "the file token in the data directory has a new token");
    sodium_memzero(b, sizeof *b);
    mem_free(b);
    bytes_free(&trusted);
}

/* Was the node's certificate signed by an authority other than the current one? */
static bool is_of_other(struct control *c)
{
    struct bytes ca = {0}, key = {0};
    bool other = member_view(c->member)->secrets.authority_step >= AUTHORITY_SIGNS &&
                 catalogue_authority(member_catalogue(c->member), &ca, &key) &&
                 link_identity_signer(bytes_cstr(&ca), c->renewing->kept.identity.cert_pem) < 0;
    if (key.n)
        sodium_memzero(key.p, key.n);
    bytes_free(&ca);
    bytes_free(&key);
    return other;
}

/* ---- Requesting ---- */

static void end(struct control *c, const struct err *err)
{
    c->renewing->asking = false;
    c->renewing->look_ms = thread_boot_ms() + (err ? AGAIN_MS : FOLLOW_MS);
    if (err)
        log_event(LOG_WARN, "main", "the node's certificate was not renewed",
                  LOG_T("why", err->msg));
    c->show = true;
}

static void on_answer(void *arg, enum err_code code, struct slice body)
{
    struct control *c = arg;
    struct err err;
    if (c->stopping)
        return;
    int rc =
        code ? err_set(&err, code, "%.*s", (int)(body.n < 200 ? body.n : 200), (const char *)body.p)
             : take(c, body, &err);
    end(c, rc ? &err : NULL);
}

/* On the controller: signs a certificate for `node`, whatever name the request contains. */
static int sign(struct control *c, int32_t node, struct slice csr, struct bytes *cert,
                struct err *err)
{
    struct bytes ca = {0}, key = {0};
    int rc = 0;
    if (!catalogue_authority(member_catalogue(c->member), &ca, &key))
        rc = err_set(err, ERR_UNSUPPORTED, "this cluster has no authority to sign certificates");
    if (!rc)
        rc = link_identity_sign(bytes_cstr(&ca), bytes_cstr(&key), own(c)->cluster_id, node, csr,
                                cert, err);
    if (key.n)
        sodium_memzero(key.p, key.n);
    bytes_free(&ca);
    bytes_free(&key);
    return rc;
}

static void ask(struct control *c)
{
    struct bytes csr = {0}, cert = {0};
    struct err err;
    int32_t to = member_controller(c->member);
    int rc = link_identity_renew(own(c), &csr, &err);
    c->renewing->asking = true;
    if (rc) {
        end(c, &err);
    } else if (member_clockwork(c->member)) {
        rc = sign(c, own(c)->node_id, bytes_slice(&csr), &cert, &err);
        rc = rc ? rc : take(c, bytes_slice(&cert), &err);
        end(c, rc ? &err : NULL);
    } else {
        link_call(c->link, to, LINK_FAST, LINK_RENEW, bytes_slice(&csr), ANSWER_MS, on_answer, c);
    }
    bytes_free(&csr);
    bytes_free(&cert);
}

void renew_open(struct control *c)
{
    c->renewing = MEM_NEW(struct renewing);
    c->renewing->kept = *c->config.bundle;
    c->renewing->expires_ms = link_identity_expires_ms(own(c)->cert_pem);
    c->renewing->authority_expires_ms = link_identity_expires_ms(own(c)->ca_cert_pem);
}

void renew_free(struct control *c)
{
    if (c->renewing)
        sodium_memzero(c->renewing, sizeof *c->renewing);
    mem_free(c->renewing);
}

void renew_facts(const struct control *c, struct control_facts *out)
{
    out->cert_expires_ms = c->renewing->expires_ms;
    out->authority_expires_ms = c->renewing->authority_expires_ms;
    out->cert_renewed_ms = c->renewing->renewed_ms;
}

void renew_tick(struct control *c, int64_t now_ms)
{
    int64_t before_ms = c->config.renew_before_ms;
    if (!before_ms)
        before_ms = (int64_t)RENEW_BEFORE_DAYS * 86400000;
    if (!c->serving || member_is_applying(c->member))
        return;
    if (c->renewing->looked != member_view(c->member)->version)
        follow(c);
    if ((!c->link && !member_clockwork(c->member)) || c->renewing->asking ||
        now_ms < c->renewing->look_ms || member_controller(c->member) < 0)
        return;
    bool ends = !c->renewing->renewed_ms && c->link &&
                c->renewing->expires_ms - thread_time_ms() < before_ms;
    c->renewing->look_ms = now_ms + (ends ? LOOK_MS : FOLLOW_MS);
    if (ends || is_of_other(c))
        ask(c);
}

/* ---- Responding ---- */

void renew_asked(struct control *c, int32_t from, struct slice body, struct link_answer *to)
{
    struct bytes cert = {0};
    struct err err;
    int rc = member_clockwork(c->member)
                 ? sign(c, from, body, &cert, &err)
                 : err_set(&err, ERR_UNAVAILABLE, "this node is not the controller");
    if (!rc)
        log_event(LOG_INFO, "main", "a node's certificate was renewed", LOG_I("peer", from));
    link_answer(c->link, to, rc ? err.code : ERR_OK, rc ? slice_str(err.msg) : bytes_slice(&cert));
    bytes_free(&cert);
}
