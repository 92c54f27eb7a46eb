#include "decide/access/access.h"

#include "catalogue/access/team_logins.h"
#include "policy/access/ownership.h"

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
    bool names_requester = false;
    for (size_t i = 0; i < g->issuer_groups.n; i++)
        names_requester |= issuer_groups_have(issuer_groups_digests(&p->r->caller.groups),
                                              g->issuer_groups.item[i]);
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

/* Without the field, the logins would become ordinary users whose passwords the team knows. */
void logins_check_policies(struct plan *p)
{
    size_t from = 0, teams_n = view_documents_of(p->v, DOCUMENT_TEAM, &from);
    if (!p->policies_moved || p->v->development || !view_has_team_logins(p->v))
        return;
    for (size_t i = 0; i < p->policies_n; i++)
        if (p->policy[i]->team_logins >= 0)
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
