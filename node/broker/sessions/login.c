/* SASL logins. The messages arrive as requests and are processed by governance/sasl. A login may
 * wait for the rate limit (login_guard.h), for a thread to hash its password, or for the delay
 * after a failure. */
#include "broker/sessions/login.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/codec.h"
#include "base/log.h"
#include "broker/sessions/login_guard.h"
#include "broker/sessions/permissions.h"
#include "broker/sessions/sessions.h"
#include "catalogue/access/tokens.h"
#include "catalogue/development.h"

enum {
    REMEMBERED = 1024, /* cached correct passwords, and as many wrong ones */
    DIGEST_BYTES = 16,
    NONCE_BYTES = 18,
};

struct logins {
    uint8_t secret[32];
    uint64_t nonces;
    struct login_guard guard;
    /* PLAIN: results are cached by a keyed digest of credential, user and password. A credential
     * has one correct password, so once that is cached, all others are known to be wrong. */
    struct right {
        uint8_t whose[DIGEST_BYTES], digest[DIGEST_BYTES];
    } right[REMEMBERED];
    uint8_t wrong[REMEMBERED][DIGEST_BYTES];
    struct login *first, *last; /* queue of logins waiting for a thread */
    int running;
    struct deadlines late; /* login deadlines of connections */
    struct bytes out;      /* scratch: the mechanism's response */
};

/* The state of a SaslAuthenticate whose response is delayed. */
struct token_row {
    enum sasl_next next; /* the delayed step; SASL_FAILED: report the failure */
    int64_t began_ms;    /* when the current step began */
    char why[200];       /* the reason for a failure */
    uint8_t whose[DIGEST_BYTES], digest[DIGEST_BYTES]; /* SASL_PASSWORD */
};

/* A password or token check, run on a pool thread. */
struct check {
    struct work work; /* work.id is the row's ID */
    struct scram_keys keys;
    struct broker_tokens tokens; /* used if keys.hash is 0 */
    int64_t now_ms;
    bool ok;
    char user[SASL_USER_MAX + 1];
    int64_t expires_ms;
    struct issuer_groups groups;
    size_t secret_n;
    uint8_t secret[];
};

struct logins *logins_new(const struct broker_config *config, uint64_t seed)
{
    struct logins *l = MEM_NEW(struct logins);
    memcpy(l->secret, config->login_secret, sizeof l->secret);
    l->guard.seed = seed;
    return l;
}

void logins_free(struct logins *l)
{
    deadlines_free(&l->late);
    bytes_free(&l->out);
    explicit_bzero(l, sizeof *l);
    mem_free(l);
}

static struct slice address_of(const struct conn *c)
{
    return access_host(c->peer);
}

static struct slice user_of(const struct login *l)
{
    return slice_of(l->sasl.user, l->sasl.user_n);
}

/* The user for rate limiting. A token's user is known too late, so only its address is counted. */
static struct slice guarded(const struct login *l)
{
    return l->sasl.mechanism == SASL_OAUTHBEARER ? SLICE_NULL : user_of(l);
}

/* The client's identity if its login succeeds. Returns false if the name is not a valid
 * principal. */
static bool caller_of(const struct conn *c, int64_t expires_ms, struct caller *out)
{
    static const enum caller_via via[] = {[SASL_PLAIN] = CALLER_PLAIN,
                                          [SASL_SCRAM_SHA_256] = CALLER_SCRAM_SHA_256,
                                          [SASL_SCRAM_SHA_512] = CALLER_SCRAM_SHA_512,
                                          [SASL_OAUTHBEARER] = CALLER_OAUTH};
    const struct login *l = c->login;
    *out = c->caller;
    if (!caller_enter(out, via[l->sasl.mechanism], user_of(l)))
        return false;
    out->credential =
        (struct caller_credential){.rev = l->rev, .hash = (int)l->hash, .expires_ms = expires_ms};
    return true;
}

/* ---- responses ---- */

static void answer(struct broker *b, struct request_row *row, int16_t error, const char *message,
                   int64_t lifetime_ms)
{
    struct bytes *out = &b->sessions.logins->out;
    struct wire_sasl_authenticate_response resp = wire_sasl_authenticate_response_default;
    const struct login *l = row->conn->login;
    if (l && l->bare) {
        struct send_part *part = arena_zalloc(&row->arena, 1, sizeof *part);
        part->buf = buf_new(4 + out->n);
        part->buf->n = 4 + out->n;
        be32_put(part->buf->data, (uint32_t)out->n);
        if (out->n)
            memcpy(part->buf->data + 4, out->p, out->n);
        part->bytes = buf_bytes(part->buf);
        row_answer_parts(b, row, part, 1, part->bytes.n);
        return;
    }
    resp.error_code = error;
    resp.error_message = text_or_null(message);
    if (!error && out->n)
        resp.auth_bytes = bytes_slice(out);
    resp.session_lifetime_ms = lifetime_ms;
    row_answer(b, row, &resp);
}

/* For the audit log. */
static void tell_audit(struct broker *b, const struct request_row *row, const char *why)
{
    struct arena *a = &b->fx->arena;
    const struct login *l = row->conn->login;
    broker_effect(b, EFFECT_REJECTION)->rejection =
        (struct rejection){.login = true,
                           .time_ms = b->time_ms,
                           .principal = arena_copy(a, user_of(l)),
                           .client_id = arena_copy(a, row->header.client_id),
                           .path = arena_copy(a, address_of(row->conn)),
                           .rule = slice_str(sasl_mechanism_name(l->sasl.mechanism)),
                           .detail = arena_copy(a, slice_str(why))};
}

/* Delays the failure response, to slow down guessing and clients that keep retrying. The delay
 * is the same whether or not a password was hashed, so that timing does not reveal which users
 * exist or have logged in. */
static void fail(struct broker *b, struct request_row *row, const char *why)
{
    struct conn *c = row->conn;
    struct login *l = c->login;
    struct token_row *t = row->work;
    guard_ended(&b->sessions.logins->guard, address_of(c), guarded(l), b->now_ms, l->counted,
                false);
    b->metrics.logins_failed++;
    tell_audit(b, row, why);
    log_event(LOG_INFO, "broker", "login failed", LOG_S("user", user_of(l)), LOG_S("peer", c->peer),
              LOG_T("mechanism", sasl_mechanism_name(l->sasl.mechanism)), LOG_T("why", why));
    snprintf(t->why, sizeof t->why, "login by %s failed: %s",
             sasl_mechanism_name(l->sasl.mechanism), why);
    t->next = SASL_FAILED;
    l->begun = false;
    row_set_deadline(b, row,
                     BROKER_LOGIN_FAILURE_MS - (b->now_ms - t->began_ms) % BROKER_LOGIN_FAILURE_MS);
}

static void tell_failure(struct broker *b, struct request_row *row)
{
    struct conn *c = row->conn;
    const struct token_row *t = row->work;
    if (!c->login->bare) /* a bare token cannot carry an error */
        answer(b, row, WIRE_E_SASL_AUTHENTICATION_FAILED, t->why, 0);
    conn_end(b, c, arena_strdup(&b->fx->arena, slice_str(t->why)));
}

/* `k` has the expiry and the groups of a token; it may be NULL. */
static void succeed(struct broker *b, struct request_row *row, const struct check *k)
{
    int64_t until_ms = k ? k->expires_ms : 0;
    struct conn *c = row->conn;
    struct login *l = c->login;
    struct caller caller;
    if (l->done && !slice_eq(user_of(l), conn_principal(c))) {
        fail(b, row, "a connection must reauthenticate as the same user");
        return;
    }
    if (!caller_of(c, until_ms, &caller)) {
        fail(b, row, "no principal can have this name");
        return;
    }
    if (view_caller_revoked(b->view, &caller)) {
        fail(b, row, "the password has just been changed");
        return;
    }
    guard_ended(&b->sessions.logins->guard, address_of(c), guarded(l), b->now_ms, l->counted, true);
    b->metrics.logins++;
    rights_free(b, c); /* cached decisions are those of the previous principal */
    c->caller = caller;
    conn_set_holder(b, c);
    if (c->closing || !conn_limit_admit(b, c))
        return;
    if (k)
        c->caller.groups = k->groups;
    c->expires_ms = view_caller_expires_ms(b->view, &caller);
    if (c->login_needed)
        broker_effect(b, EFFECT_ADMIT)->conn = c->id;
    c->login_needed = false;
    c->payer.edition = 0;
    deadlines_remove(&b->sessions.logins->late, &c->login_by);
    int64_t lifetime_ms = b->config.login_session_ms;
    if (until_ms && (!lifetime_ms || until_ms - b->time_ms < lifetime_ms))
        lifetime_ms = until_ms > b->time_ms ? until_ms - b->time_ms : 1;
    c->login_until_ms = lifetime_ms ? b->now_ms + lifetime_ms : 0;
    l->done = true;
    l->begun = false;
    answer(b, row, 0, NULL, lifetime_ms);
}

/* ---- checks on pool threads ---- */

static void check_run(struct work *w)
{
    struct check *k = (struct check *)w;
    struct slice secret = slice_of(k->secret, k->secret_n);
    if (k->keys.hash)
        k->ok = scram_password_is(&k->keys, secret);
    else
        k->ok =
            k->tokens.check(k->tokens.arg, secret, k->now_ms, k->user, &k->expires_ms, &k->groups);
}

static void check_free(struct work *w)
{
    struct check *k = (struct check *)w;
    explicit_bzero(k->secret, k->secret_n);
    mem_free(k);
}

static void check_begin(struct broker *b, const struct login *l)
{
    struct slice secret = l->sasl.secret;
    struct check *k = mem_zalloc(1, sizeof *k + secret.n);
    k->work =
        (struct work){.id = l->row->id, .run = check_run, .done = login_worked, .free = check_free};
    if (l->sasl.mechanism == SASL_PLAIN)
        k->keys = l->sasl.keys;
    k->tokens = b->config.tokens;
    k->now_ms = b->time_ms;
    k->secret_n = secret.n;
    memcpy(k->secret, secret.p, secret.n);
    b->sessions.logins->running++;
    broker_effect(b, EFFECT_WORK)->work = &k->work;
}

static void check_next(struct broker *b)
{
    struct logins *all = b->sessions.logins;
    while (all->first && all->running < BROKER_LOGIN_CHECKS) {
        struct login *l = all->first;
        all->first = l->next;
        l->next = NULL;
        if (!all->first)
            all->last = NULL;
        check_begin(b, l);
    }
}

static void check(struct broker *b, struct request_row *row)
{
    struct login *l = row->conn->login;
    l->row = row;
    if (b->sessions.logins->last)
        b->sessions.logins->last->next = l;
    else
        b->sessions.logins->first = l;
    b->sessions.logins->last = l;
    check_next(b);
}

/* ---- PLAIN: cached passwords ---- */

/* With password SLICE_NULL, the digest identifies only the user and credential. */
static void digest_password(const struct logins *all, const struct login *l, struct slice password,
                            uint8_t out[DIGEST_BYTES])
{
    uint8_t whole[SCRAM_KEY_MAX];
    struct bytes text = {0};
    bytes_add_be64(&text, l->rev);
    bytes_add(&text, l->sasl.user, l->sasl.user_n + 1);
    bytes_add_slice(&text, password);
    scram_hmac(SCRAM_SHA_256, slice_of(all->secret, sizeof all->secret), bytes_slice(&text), whole);
    explicit_bzero(text.p, text.n);
    bytes_free(&text);
    memcpy(out, whole, DIGEST_BYTES);
}

static size_t place_of(const uint8_t *digest)
{
    return be32_get(digest) % REMEMBERED;
}

static void remember(struct logins *all, const struct token_row *t, bool is_right)
{
    struct right *r = &all->right[place_of(t->whose)];
    if (is_right) {
        memcpy(r->whose, t->whose, DIGEST_BYTES);
        memcpy(r->digest, t->digest, DIGEST_BYTES);
    } else {
        memcpy(all->wrong[place_of(t->digest)], t->digest, DIGEST_BYTES);
    }
}

/* A user may have keys for both hashes. Uses the newer one, or the cheaper if they are equally
 * old. */
static void password_keys(const struct broker *b, struct login *l)
{
    const struct view_credential *a = view_login_credential(b->view, user_of(l), SCRAM_SHA_256);
    const struct view_credential *z = view_login_credential(b->view, user_of(l), SCRAM_SHA_512);
    const struct view_credential *k = !a || (z && z->rev > a->rev) ? z : a;
    l->rev = k ? k->rev : 0;
    if (k)
        l->sasl.keys = k->keys;
    else
        scram_keys_of_nobody(&l->sasl.keys, SCRAM_SHA_256, view_credentials_secret(b->view),
                             user_of(l));
    l->hash = l->sasl.keys.hash;
}

/* Completes the login and returns true if the result is known without hashing. A nonexistent
 * user has no correct password. */
static bool password_known(struct broker *b, struct request_row *row)
{
    struct logins *all = b->sessions.logins;
    struct login *l = row->conn->login;
    struct token_row *t = row->work;
    password_keys(b, l);
    digest_password(all, l, SLICE_NULL, t->whose);
    digest_password(all, l, l->sasl.secret, t->digest);
    const struct right *r = &all->right[place_of(t->whose)];
    bool is_known = memcmp(r->whose, t->whose, DIGEST_BYTES) == 0;
    bool is_right = l->rev && is_known && memcmp(r->digest, t->digest, DIGEST_BYTES) == 0;
    if (l->rev && !is_known &&
        memcmp(all->wrong[place_of(t->digest)], t->digest, DIGEST_BYTES) != 0)
        return false;
    if (sasl_checked(&l->sasl, is_right, SLICE_NULL, &all->out) == SASL_DONE)
        succeed(b, row, NULL);
    else
        fail(b, row, l->sasl.why);
    return true;
}

/* ---- login steps ---- */

static void challenge(struct broker *b, struct request_row *row)
{
    struct logins *all = b->sessions.logins;
    struct login *l = row->conn->login;
    enum scram_hash hash = l->sasl.mechanism == SASL_SCRAM_SHA_512 ? SCRAM_SHA_512 : SCRAM_SHA_256;
    const struct view_credential *k = view_login_credential(b->view, user_of(l), hash);
    struct scram_keys keys;
    uint8_t random[SCRAM_KEY_MAX], count[8];
    struct bytes nonce = {0};
    be64_put(count, ++all->nonces);
    scram_hmac(SCRAM_SHA_256, slice_of(all->secret, sizeof all->secret), slice_of(count, 8),
               random);
    base64url_add(&nonce, slice_of(random, NONCE_BYTES));
    if (k)
        keys = k->keys;
    else
        scram_keys_of_nobody(&keys, hash, view_credentials_secret(b->view), user_of(l));
    l->rev = k ? k->rev : 0;
    l->hash = hash;
    sasl_found(&l->sasl, &keys, k != NULL, bytes_slice(&nonce), &all->out);
    bytes_free(&nonce);
    answer(b, row, 0, NULL, 0);
}

static void go_on(struct broker *b, struct request_row *row, enum sasl_next next)
{
    struct conn *c = row->conn;
    struct login *l = c->login;
    struct token_row *t = row->work;
    t->next = next;
    t->began_ms = b->now_ms;
    switch (next) {
    case SASL_ANSWER:
        answer(b, row, 0, NULL, 0);
        return;
    case SASL_DONE:
        succeed(b, row, NULL);
        return;
    case SASL_FAILED:
        fail(b, row, l->sasl.why);
        return;
    default:
        break;
    }
    if (!guard_begins(&b->sessions.logins->guard, address_of(c), guarded(l), b->now_ms,
                      &l->counted)) {
        row_set_deadline(b, row, GUARD_EVERY_MS);
        return;
    }
    if (next == SASL_LOOK_UP)
        challenge(b, row);
    else if (next != SASL_PASSWORD || !password_known(b, row))
        check(b, row);
}

void login_worked(struct broker *b, struct work *work)
{
    struct logins *all = b->sessions.logins;
    struct check *k = (struct check *)work;
    struct request_row *row = row_by_id(b, work->id);
    all->running--;
    if (row && row->conn) {
        struct login *l = row->conn->login;
        const struct token_row *t = row->work;
        bool password = k->keys.hash != 0;
        l->row = NULL;
        if (password)
            remember(all, t, k->ok);
        bytes_clear(&all->out);
        switch (
            sasl_checked(&l->sasl, k->ok && (!password || l->rev), slice_str(k->user), &all->out)) {
        case SASL_DONE:
            succeed(b, row, k);
            break;
        case SASL_ANSWER:
            answer(b, row, 0, NULL, 0);
            break;
        default:
            fail(b, row, l->sasl.why);
        }
    }
    check_free(work);
    check_next(b);
}

/* ---- requests ---- */

unsigned login_offers(const struct broker *b, const struct conn *c)
{
    const struct broker_listener *listener = conn_listener(b, c);
    unsigned offers = listener ? listener->logins : 0;
    if (!listener && b->view && b->view->development && !c->by_api && !c->by_gateway)
        offers = LOGIN_PLAIN | LOGIN_SCRAM_SHA_256 | LOGIN_SCRAM_SHA_512;
    return b->config.tokens.check ? offers : offers & ~(unsigned)LOGIN_OAUTHBEARER;
}

int16_t login_begin(struct broker *b, struct request_row *row, struct slice mechanism)
{
    struct conn *c = row->conn;
    enum sasl_mechanism m;
    unsigned offers = login_offers(b, c);
    if (!offers)
        return WIRE_E_ILLEGAL_SASL_STATE;
    if (!sasl_mechanism_find(mechanism, &m) || !(offers >> m & 1))
        return WIRE_E_UNSUPPORTED_SASL_MECHANISM;
    if (!c->login)
        c->login = MEM_NEW(struct login);
    else
        sasl_end(&c->login->sasl);
    sasl_begin(&c->login->sasl, m);
    c->login->begun = true;
    c->login->bare = row->header.api_version == 0;
    return 0;
}

void login_token(struct broker *b, struct request_row *row, struct slice token)
{
    struct login *l = row->conn->login;
    bytes_clear(&b->sessions.logins->out);
    if (!l || !l->begun) {
        answer(b, row, WIRE_E_ILLEGAL_SASL_STATE, "SaslHandshake must be sent first", 0);
        return;
    }
    row->work = arena_zalloc(&row->arena, 1, sizeof(struct token_row));
    go_on(b, row, sasl_take(&l->sasl, token, &b->sessions.logins->out));
}

void login_expire(struct broker *b, struct request_row *row)
{
    const struct token_row *t = row->work;
    bytes_clear(&b->sessions.logins->out);
    if (t->next == SASL_FAILED)
        tell_failure(b, row);
    else
        go_on(b, row, t->next);
}

bool login_abandon(struct broker *b, struct request_row *row)
{
    struct logins *all = b->sessions.logins;
    struct login **at = &all->first;
    all->last = NULL;
    while (*at) {
        if ((*at)->row == row) {
            *at = (*at)->next;
        } else {
            all->last = *at;
            at = &(*at)->next;
        }
    }
    return true;
}

/* ---- admission of connections and requests ---- */

/* Checks the connection's credential against the current view. Returns false if it was closed. */
static bool review(struct broker *b, struct conn *c)
{
    const struct caller *who = &c->caller;
    const char *why = view_caller_revoked(b->view, who);
    bool by_name = caller_has_entered(who) && !caller_is_root(who) && !who->token[0];
    if (!why && c->by_api && by_name && !b->view->access)
        why = "while access control is off, the admin listener accepts only tokens";
    c->expires_ms = view_caller_expires_ms(b->view, who);
    c->administers = !why && c->by_api && rights_administers(b, c);
    const struct view_token *token =
        !why && c->backs_up ? view_token_by_name(b->view, slice_str(who->token)) : NULL;
    c->is_link = token && token->bounds.role == ACCESS_ROLE_STANDBY;
    if (why)
        conn_end(b, c, why);
    return !why;
}

void login_opened(struct broker *b, struct conn *c)
{
    /* The view cannot revoke an issuer's token, so it is validated again after login-lifetime. */
    if (c->caller.via == CALLER_OAUTH && b->config.login_session_ms)
        c->login_until_ms = b->now_ms + b->config.login_session_ms;
    if (c->by_api || c->by_gateway)
        (void)review(b, c);
    if (c->login_needed)
        deadlines_add(&b->sessions.logins->late, &c->login_by, b->now_ms + BROKER_LOGIN_MS);
}

void login_closed(struct broker *b, struct conn *c)
{
    deadlines_remove(&b->sessions.logins->late, &c->login_by);
    if (!c->login)
        return;
    sasl_end(&c->login->sasl);
    mem_free(c->login);
    c->login = NULL;
}

int64_t login_deadline_ms(const struct broker *b)
{
    return deadlines_next_ms(&b->sessions.logins->late);
}

void login_tick(struct broker *b)
{
    struct deadline *d;
    while ((d = deadlines_pop(&b->sessions.logins->late, b->now_ms)))
        conn_close(b, (struct conn *)((char *)d - offsetof(struct conn, login_by)),
                   "the login timed out");
}

void login_view_moved(struct broker *b)
{
    size_t at = 0, passwords = 0, others = 0;
    struct conn *c;
    const void *id = view_credentials_id(b->view);
    bool passwords_changed = id != b->sessions.credentials;
    b->sessions.credentials = id;
    while ((c = idmap_next(&b->sessions.conns, &at))) {
        if (c->closing || !(c->by_api || c->by_gateway || passwords_changed) || review(b, c))
            continue;
        if (c->caller.credential.rev && !caller_is_root(&c->caller) &&
            view_caller_revoked(b->view, &c->caller))
            passwords++;
        else
            others++;
    }
    if (passwords)
        log_event(LOG_INFO, "broker", "connections ended with their users' passwords",
                  LOG_I("connections", passwords));
    if (others)
        log_event(LOG_INFO, "broker", "connections ended with their credentials",
                  LOG_I("connections", others));
}

bool login_is_bare(const struct conn *c)
{
    return c->login && c->login->begun && c->login->bare;
}

const char *login_refuses(const struct broker *b, struct conn *c, int16_t api_key, size_t size)
{
    bool for_login = api_key == WIRE_API_VERSIONS || api_key == WIRE_SASL_HANDSHAKE ||
                     api_key == WIRE_SASL_AUTHENTICATE;
    if (c->login_needed) {
        if (!for_login)
            return "this listener needs a login first";
        if (size > BROKER_LOGIN_FRAME_MAX)
            return "a request before the login is too large";
        return ++c->login_requests > BROKER_LOGIN_REQUESTS_MAX ? "too many requests before a login"
                                                               : NULL;
    }
    return login_has_expired(b, c) && !for_login
               ? "the login has expired, and the client did not reauthenticate"
               : NULL;
}
