#include "decide/access/access.h"

#include "base/name_summary.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/users.h"
#include "decide/plan_caller.h"
#include "policy/access/ownership.h"
#include "policy/access/unknown_groups.h"

static bool is_service_name(struct slice name)
{
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i], lower = c | 0x20;
        if ((lower < 'a' || lower > 'z') && (c < '0' || c > '9') && c != '.' && c != '_' &&
            c != '-')
            return false;
    }
    return name.n > 0;
}

/* Does the Grant name the requester, but not the logins of the team? */
static bool singles_out(struct plan *p, const struct grant *g, struct slice team)
{
    bool names_requester =
        grant_applies_to_issuer_groups(g, issuer_groups_digests(&p->r->caller.groups));
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice who = g->principals.item[i];
        bool is_team = slice_take(&who, "team:");
        if (is_team ? slice_eq(who, team) : slice_eq_str(who, "*"))
            return false;
        names_requester |=
            is_team ? plan_is_member(p, who, p->r->principal) : slice_eq(who, p->r->principal);
    }
    return names_requester;
}

/* With the password of a login, a member could do what is denied to that member alone. */
static bool is_denied_more_than_team(struct plan *p, struct slice team)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        if (g->deny && (g->role != ACCESS_ROLE_NONE || g->operations) && singles_out(p, g, team))
            return true;
    }
    return false;
}

static void check_password(struct plan *p, const struct request_credential *k, struct slice team)
{
    bool exists = view_credential(p->v, k->user, SCRAM_SHA_256) ||
                  view_credential(p->v, k->user, SCRAM_SHA_512);
    if (!policy_allows_logins(p->policy, p->policies_n, team))
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "the team %.*s may not create logins or set their passwords: that needs a "
                    "Policy with owner: %.*s and team_logins: true",
                    SLICE_FMT(team), SLICE_FMT(team));
    else if (!is_service_name(slice_from(k->user, sizeof TEAM_LOGIN_PREFIX + team.n)))
        outcome_set(p->out, ERR_INVALID, "user.invalid",
                    "the name must be " TEAM_LOGIN_PREFIX "%.*s/SERVICE, where SERVICE has only "
                    "letters, digits, '.', '_' and '-'",
                    SLICE_FMT(team));
    else if (is_denied_more_than_team(p, team))
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "a Grant denies something to %.*s but not to the team %.*s, so another member "
                    "must set the passwords of its logins",
                    SLICE_FMT(p->r->principal), SLICE_FMT(team));
    else if (!exists && view_team_logins_n(p->v, team) >= CATALOGUE_TEAM_LOGINS_MAX)
        outcome_set(p->out, ERR_LIMIT, "limit.credentials",
                    "the team %.*s has %d logins already: remove one first", SLICE_FMT(team),
                    CATALOGUE_TEAM_LOGINS_MAX);
}

/* A team can remove its logins even after the Policy has gone. */
bool logins_allow_change(struct plan *p, const struct request_credential *k)
{
    if (!view_is_own_login(p->v, k->user, p->r->principal))
        outcome_set(p->out, ERR_DENIED, "access.denied",
                    "%.*s may change only the logins of its own teams", SLICE_FMT(p->r->principal));
    else if (!k->remove)
        check_password(p, k, team_login_team(k->user));
    return p->out->code == ERR_OK;
}

/* Without the team, nothing would limit the permissions of its logins. */
void logins_check_team_deletion(struct plan *p, int index, struct slice team)
{
    if (view_team_logins_n(p->v, team) > 0)
        plan_violation(p, index, VIOLATION_TEAM_IN_USE, "",
                       "the team %.*s has logins: see writ user list, and remove them first",
                       SLICE_FMT(team));
}

static bool will_have_team_logins(const struct plan *p)
{
    for (size_t i = 0; i < p->policies_n; i++)
        if (p->policy[i]->team_logins >= 0)
            return true;
    return p->v->development != NULL;
}

/* Returns the next few logins of the team, as many as suit one impact, or "". */
static const char *next_logins(struct plan *p, struct slice team, size_t *at)
{
    struct name_summary names = {.arena = &p->arena, .shown_max = 4};
    for (; *at < view_credentials_n(p->v) && names.n < names.shown_max; ++*at) {
        struct slice user = view_credential_at(p->v, *at)->user;
        if (slice_eq(team_login_team(user), team) &&
            (*at == 0 || !slice_eq(user, view_credential_at(p->v, *at - 1)->user)))
            name_summary_add(&names, user);
    }
    return name_summary_text(&names);
}

/* As with a Grant, the topic's team must agree, which plan_owner ensures for every contract. */
void logins_report_opened(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    if (!old || !p->v->access || !team_rights_cover(k) ||
        (team_rights_cover(old->contract) && slice_eq(old->contract->team, k->team)) ||
        !plan_examines(p, IMPACT_OPENS, p->impacts < CATALOGUE_IMPACTS_MAX))
        return;
    const char *verbs = k->signing.required ? "read" : "read and write";
    bool has_logins = will_have_team_logins(p);
    plan_impact(p, IMPACT_OPENS, DOCUMENT_TOPIC, k->name, -1,
                "all members%s of the team %.*s may %s it without a Grant or Producer, and use the "
                "groups and transactional IDs with the team's name, unless a Grant denies that",
                has_logins ? " and logins" : "", SLICE_FMT(k->team), verbs);
    bool sees_logins = plan_is_member(p, k->team, p->r->principal) ||
                       viewer_may(plan_viewer(p),
                                  (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET}, SLICE_NULL);
    if (!has_logins || !sees_logins)
        return;
    size_t at = 0;
    for (const char *names; *(names = next_logins(p, k->team, &at));)
        plan_impact(p, IMPACT_OPENS, DOCUMENT_TOPIC, k->name, -1,
                    "%s may then %s it, unless a Grant denies that", names, verbs);
}

/* Without the field, the logins would become ordinary users whose passwords the team knows. */
void logins_check_policies(struct plan *p)
{
    size_t from = 0, teams_n = view_documents_of(p->v, DOCUMENT_TEAM, &from);
    if (!p->policies_moved || !view_has_team_logins(p->v) || will_have_team_logins(p))
        return;
    for (size_t i = from; i < from + teams_n; i++) {
        struct slice team = view_document_at(p->v, i)->name;
        if (view_team_logins_n(p->v, team) > 0)
            plan_violation(p, -1, VIOLATION_TEAM_IN_USE, "",
                           "the team %.*s has logins, so a Policy must state team_logins: set it "
                           "to false, or remove the logins first",
                           SLICE_FMT(team));
    }
}
