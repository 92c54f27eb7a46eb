/* Whoever owns a name approves what is allowed or denied on it. The texts of the needs identify
 * them in pending changes, so a change that an earlier release has stored depends on them. */
#include "decide/access/approval.h"

#include "base/check.h"
#include "catalogue/access/team_names.h"
#include "catalogue/config.h"
#include "decide/access/access.h"
#include "decide/access/owners.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/plan_waiting.h"
#include "policy/access/ownership.h"

struct owner_check {
    struct plan *p;
    const struct document_change *change;
    const char *verb;
    bool waits;
};

/* Requires the approval of the team or, if `team` is empty, of an administrator. The need is
 * described as "Grant g opens" followed by `rest`. `hidden` replaces `rest` for a requester who may
 * not see the topic. */
static void require_team(struct owner_check *a, struct slice team, const struct view_topic *t,
                         const char *rest, const char *hidden)
{
    ASSERT(a->verb && rest);
    struct plan *p = a->p;
    const struct document_change *c = a->change;
    const char *head = arena_printf(&p->arena, "%s %.*s %s", document_kind_name(c->kind),
                                    SLICE_FMT(c->name), a->verb);
    /* The names are then those of a Grant, which the requester has not written and may not see. */
    if (c->kind == DOCUMENT_TEAM)
        hidden = team.n ? arena_printf(&p->arena, "what the team %.*s owns", SLICE_FMT(team))
                        : "what no team owns";
    a->waits = true;
    waiting_need(
        p, &(struct need){.kind = c->kind,
                          .name = c->name,
                          .team = team,
                          .topic = t,
                          .what = arena_printf(&p->arena, "%s %s", head, rest),
                          .shown = hidden ? arena_printf(&p->arena, "%s %s", head, hidden) : NULL});
}

/* ---- what begins ---- */

/* The team of the topic from which one of this name would be derived, if no other team can take
 * the name. */
static struct slice team_of_future_topic(const struct plan *p, struct slice name)
{
    const struct view_topic *of = view_resolve(p->v, name).of;
    if (!of || view_topic_kept(p->v, name))
        return SLICE_NULL;
    const struct slice team = view_topic_team(p->v, of);
    const struct policy *owning = policy_owning(p->v->policy, p->v->policies_n, name);
    return !owning || slice_eq(owning->owner, team) ? team : SLICE_NULL;
}

/* A topic needs its team. One without a contract, or a future topic (t is NULL), has no team, so it
 * needs an administrator, unless the same request gives it a contract of the requester's. */
static void require_for_topic(struct owner_check *a, struct slice pattern,
                              const struct view_topic *t)
{
    struct plan *p = a->p;
    struct slice name = pattern, team = SLICE_NULL;
    if (t) {
        name = t->name;
        team = view_topic_team(p->v, t);
    }
    if (team.n == 0 && owners_brings_topic(p, name, SLICE_NULL))
        return;
    const char *rest;
    if (team.n > 0)
        rest = arena_printf(&p->arena, "%.*s of the team %.*s", SLICE_FMT(name), SLICE_FMT(team));
    else
        rest = arena_printf(&p->arena, "%.*s, which no team owns", SLICE_FMT(name));
    require_team(a, team, t, rest, owners_hidden_name(p, pattern, t));
}

/* A single name needs the team of its topic, or of the topic from which it would be derived.
 * Permissions on a topic extend to its subjects, so those that no team owns need an administrator,
 * even on the requester's own topic. */
static void require_for_name(struct owner_check *a, struct slice name)
{
    ASSERT(!pattern_is_prefix(name));
    struct plan *p = a->p;
    const struct view_topic *t = owners_next_topic(p, p->v, name, &(size_t){0});
    struct slice team = t ? view_topic_team(p->v, t) : team_of_future_topic(p, name);
    bool is_own = owners_has_team(p, team);
    if (!is_own && !t && team.n) /* the need keeps the text that earlier releases have stored */
        require_team(a, team, NULL,
                     arena_printf(&p->arena, "%.*s, which no team owns", SLICE_FMT(name)),
                     arena_printf(&p->arena, "%.*s, a future topic of the team %.*s",
                                  SLICE_FMT(name), SLICE_FMT(team)));
    else if (!is_own)
        require_for_topic(a, name, t);
    if (t && config_own_number(t, CONFIG_SUBJECTS_UNOWNED))
        require_team(
            a, SLICE_NULL, t,
            arena_printf(&p->arena, "the subjects of %.*s, which no team owns", SLICE_FMT(t->name)),
            NULL);
}

/* A team with one topic under a prefix may grant that prefix, but no changes of the subjects that
 * others have registered under it. If the prefix is reserved for the team or named after it, the
 * team may grant new versions. */
static bool changes_subjects(struct plan *p, const struct access_item *s)
{
    const uint32_t manages = 1U << ACCESS_DELETE | 1U << ACCESS_ALTER | 1U << ACCESS_ALTER_CONFIGS;
    struct slice name = s->name;
    if (s->cause != CAUSE_ALLOW || s->resource != ACCESS_TOPIC || !pattern_is_prefix(name) ||
        s->holder_kind == HOLDER_KEYS)
        return false;
    if (s->operations & manages)
        return true;
    if (!(s->operations & 1U << ACCESS_WRITE))
        return false;
    return !prefix_is_own(p, name) && !owners_has_names(p, (struct name_list){&name, 1});
}

/* A team can give access under a prefix that is reserved for it, even without a topic. */
static bool has_future_topics(struct plan *p, const struct access_item *s)
{
    return owners_has_future_topics(p, s->name, SLICE_NULL) ||
           (s->cause == CAUSE_ALLOW && prefix_is_own(p, s->name));
}

/* A prefix needs the team of each topic under it for which something changes. It also needs an
 * administrator for future topics and for subjects, unless they are the requester's. Returns false
 * if another holder could need further approvals for the same prefix. */
static bool require_for_prefix(struct owner_check *a, const struct access_item *s)
{
    ASSERT(s->resource == ACCESS_TOPIC && pattern_is_prefix(s->name));
    struct plan *p = a->p;
    bool is_complete = true;
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(p, p->v, s->name, &at));) {
        if (owners_has_team(p, view_topic_team(p->v, t)))
            continue;
        if (access_item_reaches(p->v, s, t->name))
            require_for_topic(a, s->name, t);
        else
            is_complete = false;
    }
    if (!has_future_topics(p, s))
        require_team(a, SLICE_NULL, NULL,
                     arena_printf(&p->arena, "every future topic named %.*s", SLICE_FMT(s->name)),
                     NULL);
    if (changes_subjects(p, s) && consent_reaches_subjects(p, pattern_stem(s->name)))
        require_team(
            a, SLICE_NULL, NULL,
            arena_printf(&p->arena, "subjects named %.*s that no team owns", SLICE_FMT(s->name)),
            NULL);
    return is_complete;
}

/* Groups and transactional IDs belong to teams by their names. A pattern needs each team whose
 * names it can match, or an administrator if it begins with no team's name. */
static void require_for_groups_or_ids(struct owner_check *a, const char *noun, struct slice pattern)
{
    struct plan *p = a->p;
    const struct team *t = owners_team_at(p->v, pattern, 0);
    if (!t)
        require_team(a, SLICE_NULL, NULL,
                     arena_printf(&p->arena, "%s named %.*s, which do not begin with a team's name",
                                  noun, SLICE_FMT(pattern)),
                     NULL);
    for (size_t k = 1; t; t = owners_team_at(p->v, pattern, k++))
        if (!owners_has_team(p, t->name))
            require_team(a, t->name, NULL,
                         arena_printf(&p->arena, "%s of the team %.*s, named %.*s", noun,
                                      SLICE_FMT(t->name), SLICE_FMT(pattern)),
                         NULL);
}

static const char *verb_of(const struct access_item *s)
{
    if (s->change->kind == DOCUMENT_TEAM)
        return "ends a member's deny on";
    return s->cause == CAUSE_DENY ? "closes" : "opens";
}

bool approval_require_owners(struct plan *p, const struct access_item *s)
{
    ASSERT(s->cause == CAUSE_ALLOW || s->cause == CAUSE_DENY);
    ASSERT(s->change->kind != DOCUMENT_TEAM || s->cause == CAUSE_DENY);
    struct owner_check a = {.p = p, .change = s->change, .verb = verb_of(s)};
    /* The holders of one name mostly need the same approvals. */
    const struct slice key = slice_str(
        arena_printf(&p->arena, "%d %d %d %.*s %.*s", (int)s->change->kind, (int)s->resource,
                     changes_subjects(p, s), SLICE_FMT(s->change->name), SLICE_FMT(s->name)));
    if (marks_have(&p->marks, MARK_NAME_DECIDED, key))
        return marks_have(&p->marks, MARK_NAME_WAITS, key);
    bool is_complete = true;
    if (s->resource == ACCESS_TOPIC && pattern_is_prefix(s->name)) {
        is_complete = require_for_prefix(&a, s);
    } else if (s->resource == ACCESS_TOPIC) {
        require_for_name(&a, s->name);
    } else if (s->resource == ACCESS_TRANSACTIONAL_ID) {
        require_for_groups_or_ids(&a, "transactional ids", s->name);
    } else if (s->resource == ACCESS_CLUSTER) {
        require_team(&a, SLICE_NULL, NULL, "the cluster", NULL);
    } else {
        ASSERT(s->resource == ACCESS_GROUP); /* no resource passes without an owner's check */
        /* For an access request, the API has chosen groups that are the requester's. */
        if (!p->apply->requests_access)
            require_for_groups_or_ids(&a, "groups", s->name);
    }
    if (is_complete)
        (void)marks_add(&p->marks, MARK_NAME_DECIDED, key);
    if (a.waits)
        (void)marks_add(&p->marks, MARK_NAME_WAITS, key);
    return a.waits;
}

/* ---- a Grant that is replaced ---- */

/* Does the Grant allow something to the requester, or on the requester's groups? */
static bool is_grantee(const struct plan *p, const struct grant *g)
{
    if (g->deny)
        return false;
    for (size_t i = 0; i < g->principals.n; i++)
        if (owners_has_principal(p, g->principals.item[i]))
            return true;
    return g->groups.n > 0 && owners_has_names(p, g->groups);
}

/* Does it end a permission on the requester's own names, or end or keep one that the requester
 * holds? */
static bool ends_own_permission(struct plan *p, const struct access_item *s)
{
    ASSERT(s->change->kind == DOCUMENT_GRANT);
    ASSERT(s->rule == s->change->was || s->rule == s->change->now);
    struct slice name = s->name;
    if (s->cause == CAUSE_ALLOW && s->direction != DIRECTION_GAINS &&
        s->holder_kind == HOLDER_PRINCIPAL && owners_has_principal(p, s->holder))
        return true;
    if (s->rule != s->change->was)
        return false;
    if (s->resource != ACCESS_TOPIC)
        return owners_has_names(p, (struct name_list){&name, 1});
    if (s->cause == CAUSE_DENY && owners_reaches_other_prefix(p, name))
        return false;
    return owners_has_topics(p, name);
}

/* Each topic of another team that the old Grant covered needs that team, whether or not the new
 * Grant covers it. */
static void require_former_teams(struct owner_check *a, struct slice pattern)
{
    struct plan *p = a->p;
    const struct grant *was = &a->change->was->grant, *now = &a->change->now->grant;
    size_t at = 0;
    for (const struct view_topic *t; (t = owners_next_topic(p, p->v, pattern, &at));) {
        struct slice team = view_topic_team(p->v, t);
        if (owners_has_team(p, team))
            continue;
        const char *hidden =
            team.n ? arena_printf(&p->arena, "topics of the team %.*s", SLICE_FMT(team))
                   : "topics that no team owns";
        a->verb = was->deny ? "no longer closes" : "no longer opens";
        if (access_patterns_fit(&now->topics, t->name))
            a->verb = "replaces its rules for";
        require_team(a, team, t, arena_strdup(&p->arena, t->name),
                     plan_shows_topic(p, t->name) ? NULL : hidden);
    }
}

/* A Grant has no team, and belongs to the owners of what it covers. Without them, the requester can
 * only take away what is its own. */
bool approval_require_former_owners(struct plan *p, const struct document_change *c,
                                    const struct access_item *s, size_t n)
{
    ASSERT(c->kind == DOCUMENT_GRANT && c->was && c->now);
    ASSERT(n == 0 || (s[0].change == c && s[n - 1].change == c));
    const struct grant *was = &c->was->grant;
    struct owner_check a = {.p = p, .change = c, .verb = "covered"};
    if (owners_has_grant(p, was))
        return false;
    size_t own = 0;
    while (own < n && ends_own_permission(p, &s[own]))
        own++;
    if (n > 0 && own == n)
        return false;
    /* A change without an effect on access, as of the description, is open to the grantee. */
    if (n == 0 && is_grantee(p, was))
        return false;
    if (owners_grant_is_beyond_teams(p, was))
        require_team(&a, SLICE_NULL, NULL,
                     "future topics, or groups or transactional ids of other teams", NULL);
    for (size_t i = 0; i < was->topics.n; i++)
        require_former_teams(&a, was->topics.item[i]);
    return a.waits;
}
