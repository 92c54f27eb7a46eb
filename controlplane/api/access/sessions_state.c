/* Creates and describes a session, however the caller has signed in. */
#include "api/access/sessions.h"

#include "access/rules.h"
#include "api/access/internal.h"
#include "api/access/self_service.h"
#include "api/visible.h"
#include "base/codec.h"
#include "catalogue/access/sessions.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/view_permits.h"

enum { SESSION_LIFETIME_MS = 12 * 3600 * 1000 };

void session_put_expiry(struct json_writer *w, int64_t ms)
{
    json_member_time_if(w, "expires_at", ms, ms);
}

static bool is_newcomer(const struct api_ctx *x)
{
    static const enum access_resource resources[] = {
        ACCESS_CLUSTER, ACCESS_TOPIC,    ACCESS_GROUP,  ACCESS_TRANSACTIONAL_ID,
        ACCESS_TEAM,    ACCESS_PRODUCER, ACCESS_POLICY, ACCESS_GRANT,
        ACCESS_QUOTA,   ACCESS_AUDIT,    ACCESS_SECRET, ACCESS_WEBHOOK};
    for (size_t i = 0; i < sizeof resources / sizeof *resources; i++)
        for (enum access_operation op = ACCESS_READ; op <= ACCESS_ALTER_CONFIGS; op++)
            if (view_permits_client(x->view, &x->caller, (struct access_need){op, resources[i]},
                                    SLICE_NULL))
                return false;
    return x->view->access && caller_has_entered(&x->caller);
}

static void put_whom_to_ask(struct api_ctx *x, bool by_issuer, struct json_writer *w)
{
    const char *contact = x->api->config.access_contact;
    json_name(w, "no_permissions");
    json_begin_object(w);
    if (api_discovers_any(x))
        json_member_bool(w, "discovers", true);
    if (contact && *contact) {
        json_member_cstr(w, "contact", contact);
    } else if (by_issuer) {
        json_name(w, "administrators");
        api_put_administrators(x, x->view->access, w);
    }
    json_end_object(w);
}

static void put_teams(const struct api_ctx *x, struct json_writer *w)
{
    struct slice team;
    json_name(w, "teams");
    json_begin_array(w);
    for (size_t i = 0; (team = access_team(x->view->access, x->principal, i)).p; i++)
        if (access_bounds_admit_team(api_bounds(x), team))
            json_put_string(w, team);
    json_end_array(w);
}

static bool describes_all(const struct api_ctx *x, enum access_resource resource,
                          const struct name_list *patterns)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (!api_sees(x, (struct access_need){ACCESS_DESCRIBE, resource},
                      pattern_stem(patterns->item[i])))
            return false;
    return true;
}

/* Is no list filtered for the caller? This does not depend on whether anything hidden exists. */
static bool sees_all(const struct api_ctx *x)
{
    if (caller_is_root(&x->caller))
        return true;
    if (!api_oversees_cluster(x))
        return false;
    if (!x->view->access)
        return true;
    size_t from = 0, n = view_documents_of(x->view, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(x->view, i)->document->grant;
        if (g->deny && !(describes_all(x, ACCESS_TOPIC, &g->topics) &&
                         describes_all(x, ACCESS_GROUP, &g->groups)))
            return false;
    }
    return api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_AUDIT}, SLICE_NULL);
}

/* `r` may be NULL. */
static void describe(struct api_ctx *x, int status, const struct renewal *r, int64_t now_ms)
{
    const struct access_bounds *bounds = api_bounds(x);
    const char *name = x->api->config.cluster_name;
    bool entered = caller_has_entered(&x->caller);
    struct json_writer w;
    api_field(x, "Cache-Control", "no-store");
    api_json(x, status, &w);
    json_begin_object(&w);
    json_member_bool(&w, "signed_in", entered);
    json_member_text(&w, "principal", entered ? x->principal : SLICE_NULL);
    json_member_cstr(&w, "via", entered ? caller_via_name(x->caller.via) : NULL);
    json_member_cstr(&w, "role", bounds ? access_role_name(bounds->role) : NULL);
    json_member_bool(&w, "administrator",
                     caller_is_root(&x->caller) ||
                         (entered && (bounds || x->view->access) && api_is_administrator(x)));
    json_member_bool(&w, "sees_all", entered && sees_all(x));
    if (entered && x->view->access)
        put_teams(x, &w);
    session_put_expiry(&w, view_caller_expires_ms(x->view, &x->caller));
    json_member_bool(&w, "access", x->view->access != NULL);
    json_name(&w, "methods");
    json_begin_array(&w);
    json_put_cstr(&w, "token");
    json_put_cstr(&w, "password");
    if (x->api->config.has_issuer)
        json_put_cstr(&w, "oidc");
    json_end_array(&w);
    json_member_text(&w, "cluster_id", x->view->cluster_id);
    json_member_cstr(&w, "cluster_name", name && *name ? name : NULL);
    json_member_int(&w, "idempotency_window_ms", x->api->config.idempotency_window_ms);
    if (x->view->development)
        json_member_bool(&w, "development", true);
    if (r && entered && *r->name)
        json_member_cstr(&w, "name", r->name);
    if (r && *r->refresh_token)
        json_member_int(&w, "renew_in_ms", entered && r->due_ms > now_ms ? r->due_ms - now_ms : 0);
    if (is_newcomer(x))
        put_whom_to_ask(x, r != NULL, &w);
    json_end_object(&w);
}

void api_get_session(struct api_ctx *x)
{
    struct renewal r;
    bool is_own = renewal_read(x, x->arena, &r) &&
                  (!caller_has_entered(&x->caller) || x->caller.credential.session == r.session);
    describe(x, 200, is_own ? &r : NULL, x->call->now_ms);
}

struct session_seed *session_keep_seed(const struct api_ctx *x, struct arena *a)
{
    struct session_seed *seed = arena_zalloc(a, 1, sizeof *seed);
    seed->has_renewal_cookie = cookie_get(x, COOKIE_RENEWAL).n > 0;
    seed->now_ms = x->call->now_ms;
    memcpy(seed->random, x->call->random + sizeof x->call->random - sizeof seed->random,
           sizeof seed->random);
    return seed;
}

bool session_seal(struct api_ctx *x, const struct session_seed *seed, enum seal_purpose purpose,
                  int64_t lifetime_ms, struct bytes *out)
{
    if (!x->view->access && !caller_is_root(&x->caller) && x->caller.via != CALLER_NAMED_TOKEN) {
        api_problem(x, 403, "access.off",
                    "%.*s has no permissions while access control is off: sign in with a token, or "
                    "run writ access on",
                    SLICE_FMT(x->principal));
        return false;
    }
    x->caller.credential.session =
        seed->renewal.session ? seed->renewal.session
                              : session_id(seed->now_ms, be32_get(seed->random + SEAL_NONCE_BYTES));
    seal_limit(x->view, &x->caller, seed->now_ms, lifetime_ms);
    if (seal_caller(x->view, purpose, &x->caller, seed->random, out))
        return true;
    api_problem(x, 503, "unavailable", "the cluster has no key for sessions yet");
    return false;
}

void session_respond(struct api_ctx *x, const struct session_seed *seed)
{
    struct bytes text = {0};
    x->principal = caller_principal(&x->caller);
    x->token = NULL; /* api_bounds looks it up */
    struct renewal r = seed->renewal;
    if (!r.session)
        r.expires_ms = seed->now_ms + SESSION_LIFETIME_MS;
    if (!session_seal(x, seed, SEAL_SESSION, r.expires_ms - seed->now_ms, &text))
        return;
    int64_t lifetime_ms = x->caller.credential.expires_ms - seed->now_ms;
    cookie_set(x, COOKIE_SESSION, bytes_slice(&text), lifetime_ms);
    bytes_free(&text);
    if (r.principal) {
        r.session = x->caller.credential.session;
        r.due_ms = seed->now_ms + lifetime_ms / 2;
        if (x->caller.credential.expires_ms == r.expires_ms)
            r.refresh_token = "";
        renewal_write(x, &r, seed->now_ms, seed->random); /* the same nonce, but another key */
    } else if (seed->has_renewal_cookie) {
        cookie_set(x, COOKIE_RENEWAL, SLICE_NULL, 0);
    }
    describe(x, 201, r.principal ? &r : NULL, seed->now_ms);
}
