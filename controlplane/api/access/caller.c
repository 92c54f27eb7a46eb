/* Authentication: identifies the caller by the request's token or by its connection. */
#include "api/access/internal.h"
#include "api/access/seal.h"
#include "api/access/sessions.h"

#include "base/base64.h"
#include "base/codec.h"
#include "catalogue/access/node_keys.h"
#include "catalogue/development.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdio.h>

/* The scheme's case does not matter, and it may be followed by several blanks (RFC 9110, 11.4). */
static struct slice credentials(struct slice field, struct slice scheme)
{
    if (field.n < scheme.n || !slice_eq_nocase(slice_of(field.p, scheme.n), scheme))
        return SLICE_NULL;
    size_t from = scheme.n;
    while (from < field.n && field.p[from] == ' ')
        from++;
    return slice_of(field.p + from, field.n - from);
}

/* Checks for the admin token: the one that the catalogue records, or else the one that the data
 * directory named at startup. The previous token also stays valid for a while. */
static bool is_admin(const struct api_ctx *x, const uint8_t digest[SHA256_DIGEST_LENGTH])
{
    const struct view_secrets *s = &x->view->secrets;
    const uint8_t *now = s->token_set ? s->token_sha256 : x->api->config.token_sha256;
    bool before = s->token_set && x->call->now_ms < s->token_before_until_ms &&
                  CRYPTO_memcmp(digest, s->token_before_sha256, SHA256_DIGEST_LENGTH) == 0;
    return CRYPTO_memcmp(digest, now, SHA256_DIGEST_LENGTH) == 0 || before;
}

bool api_enter_sealed(const struct api_ctx *x, enum seal_purpose purpose, struct slice text,
                      struct caller *c)
{
    struct caller opened;
    if (!seal_open_caller(x->view, purpose, text, x->call->now_ms, &opened) ||
        (opened.via == CALLER_TOKEN && !is_admin(x, opened.credential.sha256)))
        return false;
    if (purpose != SEAL_OPERATION)
        caller_set_address(&opened, slice_str(c->address));
    *c = opened;
    return true;
}

/* writ dev needs no login, except from the pages of other sites, including those whose names
 * resolve to a loopback address. The registry needs none anyway, and would trust a caller that has
 * one with changing contracts. */
static bool enter_without_login(const struct api_ctx *x, struct caller *c)
{
    return x->view->development && !(x->route && x->route->need.resource == ACCESS_SUBJECT) &&
           !caller_has_entered(c) && development_is_local(api_header(x->call, "host")) &&
           !cookie_is_foreign(x->call) && development_enter(x->view, c);
}

static bool enter_by_session(const struct api_ctx *x, struct caller *c)
{
    struct slice cookie = cookie_get(x, COOKIE_SESSION);
    return (cookie.n && cookie_origin_is_own(x->call) &&
            api_enter_sealed(x, SEAL_SESSION, cookie, c)) ||
           enter_without_login(x, c);
}

/* Accepts the admin token, or a node's token that stands for it. This node's own token is accepted
 * even before the node has registered, so that its status can be read without a majority. */
static bool enter_as_root(const struct api_ctx *x, const uint8_t digest[SHA256_DIGEST_LENGTH],
                          struct caller *c)
{
    const struct api_config *config = &x->api->config;
    const uint8_t *admin_sha256 = digest;
    uint64_t holder = 0;
    const struct node_token *token = view_node_token(x->view, digest, &holder);
    if (token)
        admin_sha256 = token->admin_sha256;
    else if (CRYPTO_memcmp(digest, config->own_token_sha256, SHA256_DIGEST_LENGTH) == 0)
        admin_sha256 = config->token_sha256;
    if (!is_admin(x, admin_sha256) || !caller_enter(c, CALLER_TOKEN, SLICE_LIT("admin")))
        return false;
    memcpy(c->credential.sha256, admin_sha256, SHA256_DIGEST_LENGTH);
    c->credential.rev = holder;
    return true;
}

/* Accepts the admin token, a node's token, a named token, or the token of an operation. */
static bool enter_by_token(struct api_ctx *x, struct slice text, struct caller *c)
{
    const struct slice prefix = SLICE_LIT(SEAL_OPERATION_PREFIX);
    uint8_t digest[SHA256_DIGEST_LENGTH];
    if (slice_starts(text, prefix) &&
        api_enter_sealed(x, SEAL_OPERATION, slice_of(text.p + prefix.n, text.n - prefix.n), c))
        return true;
    SHA256(text.p, text.n, digest);
    x->former = view_former_token_holder(x->view, digest);
    if (!x->former && enter_as_root(x, digest, c))
        return true;
    const struct view_token *t = view_token_by_digest(x->view, digest);
    if (t && !view_token_is_good(t, x->call->now_ms))
        x->over = t;
    if (!t || x->over || !caller_enter(c, CALLER_NAMED_TOKEN, t->principal))
        return false;
    snprintf(c->token, sizeof c->token, "%.*s", SLICE_FMT(t->name));
    memcpy(c->credential.sha256, digest, sizeof digest);
    return true;
}

/* Accepts a bearer token, or a token as the password of basic authentication with any user name.
 * Many registry clients can send nothing else. */
static bool enter(struct api_ctx *x, struct caller *c)
{
    struct slice field = api_header(x->call, "authorization");
    if (!field.n)
        return enter_by_session(x, c);
    struct slice bearer = credentials(field, SLICE_LIT("bearer "));
    struct slice basic = credentials(field, SLICE_LIT("basic "));
    struct bytes pair = {0};
    bool known = bearer.p && enter_by_token(x, bearer, c);
    if (basic.p && basic.n <= API_BASIC_MAX && base64_get_secret(basic, &pair)) {
        const uint8_t *colon = pair.n ? memchr(pair.p, ':', pair.n) : NULL;
        size_t at = colon ? (size_t)(colon - pair.p) + 1 : 0;
        known = colon && enter_by_token(x, slice_of(pair.p + at, pair.n - at), c);
    }
    if (pair.p)
        explicit_bzero(pair.p, pair.n);
    bytes_free(&pair);
    return known;
}

bool api_knows_caller(const struct api *a, const struct view *view, const struct api_call *call)
{
    struct api_ctx x = {.api = (struct api *)(uintptr_t)a, .view = view, .call = call};
    struct caller c = call->caller;
    return caller_has_entered(&c) || enter(&x, &c);
}

bool api_identify(const struct api *a, const struct view *view, struct slice authorization,
                  int64_t now_ms, struct caller *c)
{
    struct api_field field = {SLICE_LIT("authorization"), authorization};
    struct api_call call = {.field = &field, .fields_n = 1, .now_ms = now_ms};
    struct api_ctx x = {.api = (struct api *)(uintptr_t)a, .view = view, .call = &call};
    return enter(&x, c);
}

bool api_identify_session(const struct api *a, const struct view *view, const struct api_call *call,
                          struct caller *c)
{
    struct api_ctx x = {.api = (struct api *)(uintptr_t)a, .view = view, .call = call};
    return enter_by_session(&x, c);
}

void api_authenticate(struct api_ctx *x)
{
    x->caller = x->call->caller;
    if (!x->call->passed_on)
        enter(x, &x->caller);
    if (x->caller.via == CALLER_NAMED_TOKEN) {
        x->token = view_token_by_name(x->view, slice_str(x->caller.token));
        if (!x->token || !view_token_is_good(x->token, x->call->now_ms)) {
            x->over = x->token; /* became invalid after forwarding or while waiting */
            x->token = NULL;
            x->caller = (struct caller){0};
            caller_set_address(&x->caller, slice_str(x->call->caller.address));
        }
    }
    x->principal = caller_principal(&x->caller);
}
