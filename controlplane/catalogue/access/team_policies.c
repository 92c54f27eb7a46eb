#include "catalogue/access/team_policies.h"

#include "base/check.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/team_names.h"
#include "catalogue/features.h"
#include "policy/access/ownership.h"
#include "policy/delivery/quarantine.h"
#include "policy/name_list.h"
#include "policy/policy.h"

static struct slice owner_of(const struct view *v, struct slice name)
{
    const struct policy *owning = policy_owning(v->policy, v->policies_n, name);
    return owning ? owning->owner : SLICE_NULL;
}

static bool is_by_team(const struct view *v, const struct policy *policy)
{
    return view_is_by_team(v, DOCUMENT_POLICY, policy->name);
}

struct slice team_policy_team(const struct view *v, const struct policy *policy)
{
    return is_by_team(v, policy) ? owner_of(v, policy->prefix) : SLICE_NULL;
}

/* ---- what a team may write ---- */

static void parse_own_text(struct slice text, struct json_doc *out)
{
    int rc = json_parse(out, text, NULL, NULL);
    ASSERT(rc == 0);
}

static bool is_field_of_teams(const char *field)
{
    static const char *const fields[] = {"name", "prefix", "adopt", "proposals"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (strcmp(field, fields[i]) == 0)
            return true;
    return false;
}

/* Compares the text with that of an empty Policy, so that every future field is foreign. */
const char *team_policy_foreign_field(const struct policy *policy, struct arena *a)
{
    struct json_doc source = {0}, empty = {0}, given = {0};
    struct bytes empty_text = {0}, given_text = {0};
    struct document_errors errors = {0};
    const char *found = NULL;
    parse_own_text(SLICE_LIT("{\"kind\":\"Policy\",\"name\":\"empty\"}"), &source);
    struct document *d = document_parse(&source, 0, &errors);
    ASSERT(d);
    document_write(d, &empty_text);
    document_write(&(struct document){.kind = DOCUMENT_POLICY, .policy = *policy}, &given_text);
    parse_own_text(bytes_slice(&empty_text), &empty);
    parse_own_text(bytes_slice(&given_text), &given);
    for (uint32_t i = json_first(&given, 0); i != JSON_NONE && !found;
         i = json_sibling(&given, 0, i + 1)) {
        const char *field = json_cstr(&given, i, a);
        uint32_t unset = json_get(&empty, 0, field);
        if (!is_field_of_teams(field) &&
            (unset == JSON_NONE ||
             !slice_eq(json_verbatim(&empty, unset), json_verbatim(&given, i + 1))))
            found = field;
    }
    json_free(&source);
    json_free(&empty);
    json_free(&given);
    bytes_free(&empty_text);
    bytes_free(&given_text);
    document_errors_free(&errors);
    document_free(d);
    return found;
}

/* The caller must be a member of the prefix's owner, and able to apply contracts there. */
static const char *why_not_own(struct access_question q, struct slice prefix, struct arena *a)
{
    struct slice team = owner_of(q.view, prefix);
    if (!view_team_has_member(q.view, team, q.principal) ||
        !access_bounds_admit_team(q.bounds, team))
        return arena_printf(a,
                            "the prefix \"%.*s\" is not within one that a team of %.*s owns: ask "
                            "an administrator for this Policy, or for one with \"owner\"",
                            SLICE_FMT(prefix), SLICE_FMT(q.principal));
    q.need = (struct access_need){ACCESS_ALTER, ACCESS_TOPIC};
    q.name = slice_str(arena_printf(a, "%.*s*", SLICE_FMT(prefix)));
    return access_allows(&q)
               ? NULL
               : arena_printf(a, "%.*s lacks the permission \"alter\" on the topics %.*s",
                              SLICE_FMT(q.principal), SLICE_FMT(q.name));
}

static const char *why_not_new(const struct view *v, const struct policy *now, struct slice team,
                               struct arena *a)
{
    if (now->name.n <= team.n || !slice_eq(team_named_by(v, now->name), team))
        return arena_printf(a,
                            "a Policy of the team %.*s must be named after it, such as "
                            "%.*s.adopt; other names are for administrators",
                            SLICE_FMT(team), SLICE_FMT(team));
    for (size_t i = 0; i < v->policies_n; i++) {
        const struct policy *inner = v->policy[i];
        if (inner->owner.n && !slice_eq(inner->owner, team) &&
            slice_starts(inner->prefix, now->prefix))
            return arena_printf(a,
                                "the prefix includes %.*s, which the team %.*s owns: choose a "
                                "longer prefix",
                                SLICE_FMT(inner->prefix), SLICE_FMT(inner->owner));
    }
    return NULL;
}

const char *team_policy_refusal(const struct access_question *q, struct slice name,
                                const struct policy *now, struct arena *a)
{
    const struct view *v = q->view;
    const struct view_document *old = view_document_by_name(v, DOCUMENT_POLICY, name);
    const struct policy *was = old ? &old->document->policy : NULL;
    struct access_question of_policies = *q;
    of_policies.need = (struct access_need){now ? ACCESS_ALTER : ACCESS_DELETE, ACCESS_POLICY};
    of_policies.name = name;
    if (!v->access || access_denies(&of_policies) || (!was && !now))
        return "only an administrator may do this";
    if (was && !is_by_team(v, was))
        return arena_printf(a,
                            "the policy %.*s is an administrator's, so only an administrator may "
                            "change or delete it; a team's own Policy needs another name",
                            SLICE_FMT(name));
    const char *why = was ? why_not_own(*q, was->prefix, a) : NULL;
    if (why || !now)
        return why;
    const char *field = team_policy_foreign_field(now, a);
    if (field)
        return arena_printf(a,
                            "only an administrator may set \"%s\" in a Policy; that of a team has "
                            "only \"prefix\", \"adopt\" and \"proposals\"",
                            field);
    if (!now->adopt.team.n && now->proposals == PROPOSALS_UNSET)
        return "a team's Policy needs \"adopt\" or \"proposals\"";
    why = why_not_own(*q, now->prefix, a);
    if (why)
        return why;
    struct slice team = owner_of(v, now->prefix);
    if (now->adopt.team.n && !slice_eq(now->adopt.team, team))
        return arena_printf(a, "\"adopt.team\" must be %.*s, which owns the prefix",
                            SLICE_FMT(team));
    return was && slice_eq(was->prefix, now->prefix) ? NULL : why_not_new(v, now, team, a);
}

/* ---- what its Policy gives to a team ---- */

bool team_adopts_topics(const struct view *v, struct slice team)
{
    for (size_t i = 0; i < v->policies_n && team.n; i++)
        if (slice_eq(v->policy[i]->adopt.team, team) &&
            slice_eq(team_policy_team(v, v->policy[i]), team))
            return true;
    return false;
}

bool team_login_creates(const struct access_question *q, struct slice team)
{
    const struct view *v = q->view;
    const struct policy *policy =
        q->name.n ? policy_adopting(v->policy, v->policies_n, q->name, v->governance) : NULL;
    struct slice origin;
    if (!policy || !slice_eq(policy->adopt.team, team))
        return false;
    if (quarantine_name(q->name, &origin) || view_resolve(v, q->name).hands_back ||
        (is_by_team(v, policy) && !owner_of(v, policy->prefix).n))
        return false;
    size_t from = 0, n = view_documents_of(v, DOCUMENT_PRODUCER, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct producer *producer = &view_document_at(v, i)->document->producer;
        if (slice_eq(producer->team, team) && view_producer_granted(producer, q->name) &&
            name_list_has(producer->principals, q->principal))
            return true;
    }
    return false;
}

enum proposals view_proposals_rule(const struct view *v, const struct contract *k)
{
    const struct policy *of_administrators = NULL, *of_team = NULL;
    for (size_t i = 0; i < v->policies_n; i++) {
        const struct policy *policy = v->policy[i];
        if (policy->proposals == PROPOSALS_UNSET || !slice_starts(k->name, policy->prefix))
            continue;
        if (!is_by_team(v, policy)) {
            if (policy_precedes(policy, of_administrators))
                of_administrators = policy;
        } else if (slice_eq(owner_of(v, policy->prefix), k->team) &&
                   policy_precedes(policy, of_team)) {
            of_team = policy;
        }
    }
    if (of_administrators && of_administrators->proposals == PROPOSALS_REVIEW)
        return PROPOSALS_REVIEW;
    if (of_team && policy_precedes(of_team, of_administrators))
        return of_team->proposals;
    return of_administrators ? of_administrators->proposals : PROPOSALS_UNSET;
}
