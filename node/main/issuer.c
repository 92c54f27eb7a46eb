#include "main/issuer.h"

#include "admin/admin.h"
#include "alarm/table.h"
#include "api/api.h"
#include "base/codec.h"
#include "base/log.h"
#include "oidc/sign_in.h"
#include "policy/access/unknown_groups.h"
#include "threads/thread.h"

#include <stdio.h>

int issuer_start(struct node *n, struct err *err)
{
    const struct config *c = &n->config;
    struct oidc_config config = {.issuer = c->oauth_issuer,
                                 .keys = c->oauth_jwks,
                                 .authorities = c->oauth_jwks_ca,
                                 .token_file = c->oauth_jwks_token_file,
                                 .terms = {.audience = c->oauth_audience,
                                           .audience_claim = c->oauth_audience_claim,
                                           .claim = c->oauth_principal_claim,
                                           .scope = c->oauth_scope,
                                           .groups_claim = c->oauth_groups_claim,
                                           .clock_skew_ms = c->oauth_clock_skew_ms}};
    return *c->oauth_issuer ? oidc_start(&n->oidc, &config, err) : 0;
}

_Static_assert((int)JWT_GROUPS_MAX <= (int)ISSUER_GROUPS_MAX, "no group is left out");

static void copy_groups(const struct node *n, const struct jwt_profile *p,
                        struct issuer_groups *out)
{
    const char *name = p->groups;
    if (!*n->config.oauth_groups_claim)
        (void)issuer_groups_add(out, ISSUER_GROUPS_UNKNOWN);
    for (size_t i = 0; i < p->groups_n; i++, name += strlen(name) + 1)
        (void)issuer_groups_add(out, slice_str(name));
}

static void enter_as(const struct node *n, const struct jwt_who *who, struct caller *c)
{
    if (!caller_enter(c, CALLER_OAUTH, slice_str(who->principal)))
        return;
    c->credential.expires_ms = who->expires_ms;
    copy_groups(n, &who->profile, &c->groups);
}

bool issuer_check(const void *arg, struct slice token, int64_t now_ms, char user[128],
                  int64_t *expires_ms, struct issuer_groups *groups)
{
    const struct node *n = arg;
    struct jwt_who who;
    if (oidc_verify(n->oidc, token, now_ms, &who, NULL))
        return false;
    if (!caller_name_ok(slice_str(who.principal))) { /* Grants would read team:shop as a group */
        log_event(LOG_WARN, "main", "a token is of nobody", LOG_T("principal", who.principal));
        return false;
    }
    memcpy(user, who.principal, sizeof who.principal);
    *expires_ms = who.expires_ms;
    copy_groups(n, &who.profile, groups);
    return true;
}

void issuer_enter(const struct node *n, struct slice token, struct caller *c)
{
    struct jwt_who who;
    if (n->oidc && memchr(token.p, '.', token.n) &&
        !oidc_verify(n->oidc, token, thread_time_ms(), &who, NULL))
        enter_as(n, &who, c);
}

static bool has_group_grant(const struct view *v, bool only_deny)
{
    size_t from = 0, n = v ? view_documents_of(v, DOCUMENT_GRANT, &from) : 0;
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(v, i)->document->grant;
        if (g->issuer_groups.n > 0 && (g->deny || !only_deny))
            return true;
    }
    return false;
}

static bool denies_groups(const struct node *n)
{
    const struct view *v = admin_view(n->admin);
    if (!v)
        return true;
    bool denies = has_group_grant(v, true);
    view_unref(v);
    return denies;
}

int issuer_sign_in(void *arg, const struct api_issuer_step *step, struct bytes *out,
                   struct err *err)
{
    const struct node *n = arg;
    const struct config *c = &n->config;
    const struct code_client client = {.issuer = c->oauth_issuer,
                                       .authorities = c->oauth_jwks_ca,
                                       .id = c->oauth_console_client_id,
                                       .secret_file = c->oauth_console_secret_file,
                                       .scope = c->oauth_console_scope,
                                       .parameters = c->oauth_console_parameters,
                                       .redirect_uri = step->redirect_uri};
    struct code_tokens tokens = {0};
    struct jwt_who who;
    if (!step->code && !step->refresh_token)
        return code_flow_url(&client, step->challenge, out, err);
    int rc = step->code ? code_flow_redeem(&client, step->code, step->verifier, &tokens, err)
                        : code_flow_refresh(&client, step->refresh_token, &tokens, err);
    const struct sign_in sign_in = {.oidc = n->oidc,
                                    .client = &client,
                                    .tokens = &tokens,
                                    .scope = c->oauth_scope,
                                    .groups_claim = c->oauth_groups_claim,
                                    .is_renewal = !step->code,
                                    .denies_groups = denies_groups(n),
                                    .had_groups = step->had_groups,
                                    .now_ms = thread_time_ms()};
    if (rc == 0)
        rc = sign_in_identify(&sign_in, &who, err);
    struct api_issuer_login login = {0};
    if (rc == 0) {
        enter_as(n, &who, &login.caller);
        (void)snprintf(login.name, sizeof login.name, "%s", who.profile.name);
        bytes_add(out, &login, sizeof login);
        if (caller_has_entered(&login.caller))
            bytes_add_slice(out, bytes_slice(&tokens.refresh));
    } else if (rc != ERR_DENIED && sign_in.is_renewal && tokens.refresh.n > 0) {
        /* The old refresh token may be spent, so the new one is returned, without a caller. */
        log_event(LOG_WARN, "main", "a session cannot be renewed yet", LOG_T("why", err->msg));
        bytes_add(out, &login, sizeof login);
        bytes_add_slice(out, bytes_slice(&tokens.refresh));
        *err = (struct err){0};
        rc = 0;
    }
    code_tokens_free(&tokens);
    return rc;
}

void issuer_alarm(const struct node *n, const struct view *view, struct alarms *out)
{
    struct oidc_facts f;
    if (!n->oidc)
        return;
    if (!*n->config.oauth_groups_claim && has_group_grant(view, false))
        ALARM_RAISE(ISSUER_GROUPS_IGNORED, out);
    oidc_facts(n->oidc, &f);
    if (!*f.problem)
        return;
    if (f.keys)
        ALARM_RAISE(ISSUER_KEYS_OLD, out, TIME_TEXT(f.fetched_ms), f.problem);
    else
        ALARM_RAISE(ISSUER_KEYS_MISSING, out, f.problem);
}
