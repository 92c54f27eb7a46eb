/* Signing in at the OpenID Connect issuer: the authorization code flow with PKCE (RFC 7636). The
 * verifier stays in a sealed cookie, so the code is useless in any other browser, and any node can
 * finish what another has begun. The challenge also serves as the flow's `state`. */
#include "api/access/internal.h"
#include "api/access/sessions.h"

#include "base/codec.h"

#include <openssl/sha.h>
#include <stdio.h>

enum { SIGN_IN_LIFETIME_MS = 10 * 60 * 1000, ORIGIN_MAX_BYTES = 300, CODE_MAX_BYTES = 8192 };

static const char *encoded(struct arena *a, const uint8_t bytes[SHA256_DIGEST_LENGTH])
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(bytes, SHA256_DIGEST_LENGTH));
    const char *copy = arena_strdup(a, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

static struct api_issuer_step step_of(const struct sealed *state, struct arena *a)
{
    struct api_issuer_step step = {0};
    uint8_t digest[SHA256_DIGEST_LENGTH];
    step.redirect_uri = arena_strdup(a, slice_str(state->text));
    step.verifier = encoded(a, state->credential.sha256);
    SHA256((const uint8_t *)step.verifier, strlen(step.verifier), digest);
    step.challenge = encoded(a, digest);
    return step;
}

static void on_url(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_writer w;
    cookie_set(x, COOKIE_SIGN_IN, p->item, SIGN_IN_LIFETIME_MS);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_text(&w, "url", bytes_slice(&r->body));
    json_end_object(&w);
}

/* It must not be able to change the origin, or to begin a query. */
static bool is_base_path(struct slice path)
{
    for (size_t i = 0; i < path.n; i++)
        if (path.p[i] <= ' ' || path.p[i] > '~' || strchr("?#\\", path.p[i]))
            return false;
    return !path.n || (path.p[0] == '/' && path.n <= ORIGIN_MAX_BYTES);
}

void api_begin_issuer_sign_in(struct api_ctx *x)
{
    struct slice origin = api_header(x->call, "origin"), base = api_query(x, "base");
    struct sealed state = {.credential.expires_ms = x->call->now_ms + SIGN_IN_LIFETIME_MS};
    struct bytes cookie = {0};
    if (!x->api->config.has_issuer) {
        api_problem(x, 409, "issuer.unset",
                    "single sign-on needs the settings oauth-issuer and oauth-console-client-id");
        return;
    }
    if (!origin.n || origin.n > ORIGIN_MAX_BYTES || !cookie_origin_is_own(x->call)) {
        cookie_reject_origin(x);
        return;
    }
    if (!is_base_path(base)) {
        api_problem(x, 400, "query.invalid", "base must be a path, such as /writ");
        return;
    }
    memcpy(state.credential.sha256, x->call->random, sizeof state.credential.sha256);
    (void)snprintf(state.text, sizeof state.text, "%.*s%s/console/signin", SLICE_FMT(origin),
                   base.n ? arena_strdup(x->arena, base) : "");
    if (!seal(x->view, SEAL_SIGN_IN, &state, session_keep_seed(x, x->arena)->random, &cookie)) {
        api_problem(x, 503, "unavailable", "the cluster has no key for sessions yet");
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->item = arena_copy(&p->arena, bytes_slice(&cookie));
    p->question.issuer = step_of(&state, &p->arena);
    p->on_reply = on_url;
    bytes_free(&cookie);
    api_ask(x, p);
}

static void on_principal(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct session_seed *seed = p->state;
    struct renewal *renewal = &seed->renewal;
    struct api_issuer_login login = {0};
    if (r->body.n >= sizeof login)
        memcpy(&login, r->body.p, sizeof login);
    bool has_token = r->body.n > sizeof login;
    if (has_token)
        renewal->refresh_token =
            arena_strdup(x->arena, slice_of(r->body.p + sizeof login, r->body.n - sizeof login));
    /* A refresh token without a caller is for the next attempt. */
    if (renewal->session && has_token && login.caller.via != CALLER_OAUTH) {
        api_problem(x, 503, "unavailable", "the issuer's tokens cannot be checked yet: try again");
        renewal_write(x, renewal, seed->now_ms, seed->random);
        return;
    }
    if (login.caller.via != CALLER_OAUTH ||
        (renewal->session && strcmp(renewal->principal, login.caller.principal) != 0)) {
        api_problem(x, 401, "token.wrong", "the issuer's token does not name a valid principal");
        return;
    }
    caller_set_address(&login.caller, slice_str(x->caller.address));
    x->caller = login.caller;
    renewal->principal = x->caller.principal;
    renewal->has_groups = x->caller.groups.size_bytes > 0;
    /* A renewal need not repeat the name or replace the refresh token. */
    if (!renewal->session || login.name[0])
        renewal->name = arena_strdup(x->arena, slice_str(login.name));
    if (!renewal->refresh_token)
        renewal->refresh_token = "";
    session_respond(x, seed);
}

void session_redeem_code(struct api_ctx *x, const char *code, struct slice state)
{
    struct sealed begun;
    if (!x->api->config.has_issuer || !*code || strlen(code) > CODE_MAX_BYTES ||
        !seal_open(x->view, SEAL_SIGN_IN, cookie_get(x, COOKIE_SIGN_IN), x->call->now_ms, &begun) ||
        !slice_eq_str(state, step_of(&begun, x->arena).challenge)) {
        api_problem(x, 401, "issuer.state",
                    "this sign-in was not begun in this browser, or has taken too long: try again");
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->question.issuer = step_of(&begun, &p->arena);
    p->question.issuer.code = arena_strdup(&p->arena, slice_str(code));
    p->question.operation = "beginIssuerSignIn";
    p->state = session_keep_seed(x, &p->arena);
    p->on_reply = on_principal;
    api_ask(x, p);
}

void session_renew(struct api_ctx *x)
{
    struct renewal r;
    if (!x->api->config.has_issuer || !renewal_read(x, x->arena, &r) || !*r.refresh_token) {
        api_problem(x, 401, "session.ended", "this session cannot be renewed: sign in again");
        return;
    }
    struct api_pending *p = api_pending_new(x);
    struct session_seed *seed = p->state = session_keep_seed(x, &p->arena);
    (void)renewal_read(x, &p->arena, &seed->renewal);
    p->question.issuer = (struct api_issuer_step){.refresh_token = seed->renewal.refresh_token,
                                                  .had_groups = r.has_groups};
    p->question.operation = "beginIssuerSignIn";
    p->on_reply = on_principal;
    api_ask(x, p);
}
