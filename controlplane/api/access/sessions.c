/* Browser sessions and sign-in links. Both are sealed callers (seal.h); the catalogue knows only
 * which of them have ended early (catalogue/access/sessions.h). */
#include "api/access/sessions.h"

#include "api/access/internal.h"
#include "base/codec.h"
#include "catalogue/access/sessions.h"

enum { LINK_LIFETIME_MS = 15 * 60 * 1000 };

/* ---- Signing in ---- */

/* A session must not renew itself, and nothing would end it when a certificate is revoked. */
static bool has_credential(struct api_ctx *x)
{
    bool given = api_header(x->call, "authorization").n > 0;
    bool entered = caller_has_entered(&x->caller);
    if (entered && !x->caller.credential.session && x->caller.via != CALLER_CERTIFICATE)
        return true;
    if (x->over)
        api_problem(x, 401, view_token_is_revoked(x->over) ? "token.revoked" : "token.ended",
                    "the token has expired or was revoked");
    else if (given)
        api_problem(x, 401, "token.wrong", "the token or password is not valid for this cluster");
    else
        api_problem(x, 401, "token.required", "send a token or a password in Authorization%s",
                    x->caller.via == CALLER_CERTIFICATE
                        ? "; a browser with a client certificate needs no session"
                        : "");
    return false;
}

static struct request *end_request(struct api_ctx *x, enum request_kind kind)
{
    struct request *r = api_request_new(x, kind);
    r->name = slice_str(
        arena_printf(&r->arena, "%llu", (unsigned long long)x->caller.credential.session));
    r->idempotency_key = r->call = SLICE_NULL; /* a repeated request must not succeed again */
    return r;
}

static void reject_link(struct api_ctx *x)
{
    api_problem(x, 401, "link.invalid",
                "the link has expired or has already been used: run writ console for a new one");
}

static void on_link_used(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code && strcmp(r->reason, "link.used") == 0) {
        reject_link(x);
    } else if (r->code) {
        api_problem_result(x, r);
    } else {
        /* The link's expiry does not limit the session, but that of an issuer's token does. */
        if (x->caller.via != CALLER_OAUTH)
            x->caller.credential.expires_ms = 0;
        session_respond(x, p->state);
    }
}

static void redeem_link(struct api_ctx *x, struct slice link)
{
    if (!api_enter_sealed(x, SEAL_LINK, link, &x->caller)) {
        reject_link(x);
        return;
    }
    x->principal = caller_principal(&x->caller);
    x->token = NULL;
    struct api_pending *p = api_pending_new(x);
    p->state = session_keep_seed(x, &p->arena);
    p->on_result = on_link_used;
    api_ask_catalogue(x, end_request(x, REQUEST_LINK_USE), p);
}

static struct slice text_of(struct api_ctx *x, const struct json_doc *doc, const char *name)
{
    uint32_t at = doc->n ? json_get(doc, 0, name) : JSON_NONE;
    if (json_type(doc, at) == JSON_STRING)
        return json_string(doc, at, x->arena);
    return at == JSON_NONE ? SLICE_NULL : SLICE_LIT("");
}

/* Reads a body that may be left out. Returns false after responding. */
static bool read_body(struct api_ctx *x, struct json_doc *doc, const char *const *members, size_t n)
{
    return !x->call->body.n || (api_body(x, doc) && api_known_members(x, doc, 0, members, n));
}

/* The cookie could not be set in a response that comes from another node. */
static bool is_direct(struct api_ctx *x)
{
    if (x->call->passed_on)
        api_problem(x, 503, "unavailable", "the controller has changed: try again");
    return !x->call->passed_on;
}

void api_begin_session(struct api_ctx *x)
{
    static const char *const members[] = {"link", "code", "state", "renew"};
    struct json_doc doc = {0};
    if (is_direct(x) && read_body(x, &doc, members, 4)) {
        struct slice link = text_of(x, &doc, "link"), code = text_of(x, &doc, "code");
        struct slice state = text_of(x, &doc, "state");
        uint32_t renew = doc.n ? json_get(&doc, 0, "renew") : JSON_NONE;
        bool renews = json_type(&doc, renew) == JSON_TRUE;
        if (renew != JSON_NONE && !renews && json_type(&doc, renew) != JSON_FALSE)
            api_problem(x, 422, "value.invalid", "renew must be true or false");
        else if ((link.p || code.p || renews) && !cookie_origin_is_own(x->call))
            cookie_reject_origin(x);
        else if (renews)
            session_renew(x);
        else if (link.p)
            redeem_link(x, link);
        else if (code.p || state.p)
            session_redeem_code(x, arena_strdup(x->arena, code), state);
        else if (has_credential(x))
            session_respond(x, session_keep_seed(x, x->arena));
    }
    json_free(&doc);
}

/* ---- Signing out ---- */

/* The browser forgets the session even if the other nodes could not be told. */
static void on_ended(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    cookie_set(x, COOKIE_SESSION, SLICE_NULL, 0);
    if (x->api->config.has_issuer)
        cookie_set(x, COOKIE_RENEWAL, SLICE_NULL, 0);
    if (r && r->code)
        api_problem_result(x, r);
    else
        x->resp->status = 204;
}

void api_end_session(struct api_ctx *x)
{
    if (!is_direct(x))
        return;
    struct renewal r;
    /* A session whose token has expired could still be renewed. */
    if (!caller_has_entered(&x->caller) && renewal_read(x, x->arena, &r) &&
        caller_enter(&x->caller, CALLER_OAUTH, slice_str(r.principal))) {
        x->caller.credential.session = r.session;
        x->principal = caller_principal(&x->caller);
    }
    if ((cookie_get(x, COOKIE_SESSION).n || cookie_get(x, COOKIE_RENEWAL).n) &&
        !cookie_origin_is_own(x->call)) {
        cookie_reject_origin(x);
    } else if (x->caller.credential.session) {
        struct api_pending *p = api_pending_new(x);
        p->on_result = on_ended;
        api_ask_catalogue(x, end_request(x, REQUEST_SESSION_END), p);
    } else {
        on_ended(x, NULL, NULL);
    }
}

/* ---- Links ---- */

static void respond_link(struct api_ctx *x, int64_t lifetime_ms)
{
    struct bytes text = {0};
    struct json_writer w;
    if (!session_seal(x, session_keep_seed(x, x->arena), SEAL_LINK, lifetime_ms, &text))
        return;
    api_field(x, "Cache-Control", "no-store");
    api_json(x, 201, &w);
    json_begin_object(&w);
    json_member_text(&w, "link", bytes_slice(&text));
    /* A browser sends the fragment to no server, so no proxy logs it. */
    json_member_cstr(&w, "path", arena_printf(x->arena, "/console/#link=%s", bytes_cstr(&text)));
    session_put_expiry(&w, x->caller.credential.expires_ms);
    if (x->call->controller < 0)
        json_member_cstr(&w, "warning",
                         "the link cannot work until the cluster has a controller, which needs a "
                         "majority of the voters; open the console and sign in with a token or "
                         "password instead");
    json_end_object(&w);
    bytes_free(&text);
}

void api_create_link(struct api_ctx *x)
{
    static const char *const members[] = {"lifetime"};
    struct json_doc doc = {0};
    int64_t ms = LINK_LIFETIME_MS;
    if (has_credential(x) && read_body(x, &doc, members, 1)) {
        struct slice lifetime = text_of(x, &doc, "lifetime");
        if (lifetime.p &&
            (!duration_parse(lifetime, &ms) || ms <= 0 || ms > SESSION_LIFETIME_MAX_MS))
            api_problem(x, 422, "value.invalid",
                        "lifetime must be a duration up to 24h, such as \"15m\"");
        else
            respond_link(x, ms);
    }
    json_free(&doc);
}
