#include "decide/access/access.h"

#include "base/name_summary.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_quotas.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/access/users.h"
#include "decide/plan_caller.h"
#include "policy/access/ownership.h"
#include "policy/editions/edition.h"
#include "policy/name_list.h"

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

/* The name of a topic also stands for its derived topics. */
static bool pattern_extends_to(struct slice pattern, struct slice other)
{
    struct slice stem = pattern_stem(pattern);
    return slice_starts(other, stem) &&
           (pattern_is_prefix(pattern) || other.n == stem.n || other.p[stem.n] == '.');
}

static bool patterns_overlap(struct name_list a, struct name_list b)
{
    for (size_t i = 0; i < a.n; i++)
        for (size_t k = 0; k < b.n; k++)
            if (pattern_extends_to(a.item[i], b.item[k]) ||
                pattern_extends_to(b.item[k], a.item[i]))
                return true;
    return false;
}

static bool are_topics_of_others(const struct view *v, struct name_list topics, struct slice team)
{
    for (size_t i = 0; i < topics.n; i++) {
        struct slice pattern = topics.item[i], stem = pattern_stem(pattern);
        struct slice owner = policy_charged_team(v->policy, v->policies_n, v->governance, stem);
        for (size_t k = view_topic_find(v, stem);
             k < v->topics_n && !slice_eq(owner, team) &&
             policy_grant_covers(pattern, view_topic_at(v, k)->name);
             k++)
            owner = view_topic_team(v, view_topic_at(v, k));
        if (!stem.n || !owner.n || slice_eq(owner, team))
            return false;
    }
    return true;
}

/* For groups and transactional IDs. */
static bool are_names_of_others(const struct view *v, struct name_list names, struct slice team)
{
    for (size_t i = 0; i < names.n; i++) {
        const struct team *owner = team_of_name(v, pattern_stem(names.item[i]));
        if (!owner || slice_eq(owner->name, team) || policy_grant_covers(names.item[i], team))
            return false;
    }
    return true;
}

static bool is_for_named_resources(const struct grant *g)
{
    return !g->cluster && g->topics.n + g->groups.n + g->transactional_ids.n > 0;
}

/* Can the document give the team something that `deny` names? `grantee` is "team:NAME". */
static bool opens_denied(const struct document *d, const struct grant *deny, struct slice team,
                         struct slice grantee)
{
    const struct grant *g = &d->grant;
    if (d->kind == DOCUMENT_PRODUCER)
        return slice_eq(d->producer.team, team) &&
               patterns_overlap(d->producer.topics, deny->topics);
    if (d->kind != DOCUMENT_GRANT || g->deny ||
        !(name_list_has(g->principals, grantee) || name_list_has(g->principals, SLICE_LIT("*"))))
        return false;
    return (g->role != ACCESS_ROLE_NONE && !is_for_named_resources(g)) ||
           patterns_overlap(g->topics, deny->topics) || patterns_overlap(g->groups, deny->groups) ||
           patterns_overlap(g->transactional_ids, deny->transactional_ids);
}

/* Any team may deny its resources to anyone. That does not concern a team that cannot use them. */
static bool deny_concerns_team(struct plan *p, const struct grant *deny, struct slice team)
{
    const struct view *v = p->v;
    if (!edition_has(v->edition, EDITION_IGNORES_FOREIGN_DENIES) || !is_for_named_resources(deny) ||
        !are_topics_of_others(v, deny->topics, team) ||
        !are_names_of_others(v, deny->groups, team) ||
        !are_names_of_others(v, deny->transactional_ids, team))
        return true;
    struct slice grantee = slice_str(arena_printf(&p->arena, "team:%.*s", SLICE_FMT(team)));
    for (size_t i = 0; i < v->documents_n; i++)
        if (opens_denied(view_document_at(v, i)->document, deny, team, grantee))
            return true;
    return false;
}

/* With the password of a login, a member could do what is denied to that member alone. */
static bool is_denied_more_than_team(struct plan *p, struct slice team)
{
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        if (g->deny && (g->role != ACCESS_ROLE_NONE || g->operations) && singles_out(p, g, team) &&
            deny_concerns_team(p, g, team))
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
