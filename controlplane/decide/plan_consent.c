/* Finds changes that one person or team cannot make alone: losing records where a policy
 * requires a second person (deletion.approval), and granting access to or taking over resources
 * of others. Such a change waits for approval (plan_waiting.h). */
#include "decide/plan_consent.h"

#include "catalogue/access/team_names.h"
#include "catalogue/config.h"
#include "catalogue/document_row.h"
#include "decide/access/access.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "decide/plan_waiting.h"
#include "policy/access/approval.h"
#include "policy/editions/edition.h"

/* Uses the stricter of the current and new policies, so that a request cannot exempt itself. */
static int32_t approval_for(struct plan *p, struct slice topic)
{
    int32_t was = policy_resolve(p->v->policy, p->v->policies_n, topic).deletion_approval;
    int32_t now = policy_resolve(p->policy, p->policies_n, topic).deletion_approval;
    p->policies_checked = true;
    return was > now ? was : now;
}

bool consent_for_loss(struct plan *p, struct slice topic)
{
    return approval_for(p, topic) >= APPROVAL_SECOND;
}

static void ask_second(struct plan *p, const struct need *n)
{
    if (plan_by_developer(p))
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, n->kind, n->name, -1,
                "a policy requires a second person: this change waits for approval");
    waiting_need(p, n);
}

void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what)
{
    struct slice name = view_topic_name(t);
    int32_t approval = approval_for(p, name);
    if (approval >= APPROVAL_SECOND)
        ask_second(p,
                   &(struct need){.kind = DOCUMENT_TOPIC,
                                  .name = name,
                                  .team = t->contract ? t->contract->team : SLICE_NULL,
                                  .topic = t,
                                  .what = arena_printf(&p->arena, "%s %.*s", what, SLICE_FMT(name)),
                                  .strict = approval == APPROVAL_INDEPENDENT});
}

/* Does any topic, including a soft-deleted one, have this prefix? */
static bool has_topics(const struct view *v, struct slice prefix)
{
    size_t first = view_topic_find(v, prefix);
    bool found = first < v->topics_n && slice_starts(view_topic_at(v, first)->name, prefix);
    for (size_t i = v->topics_n; i < v->topics_all_n && !found; i++)
        found = slice_starts(view_topic_name(view_topic_at(v, i)), prefix);
    return found;
}

/* The latest edition among the cluster's and those of the topics with this prefix. */
static enum edition edition_under(const struct view *v, struct slice prefix)
{
    enum edition edition = v->edition;
    for (size_t i = view_topic_find(v, prefix);
         i < v->topics_n && slice_starts(view_topic_at(v, i)->name, prefix); i++)
        if (contract_edition(view_topic_at(v, i)->contract) > edition)
            edition = view_topic_at(v, i)->contract->edition;
    return edition;
}

/* Where a second person is required, weakening the protection of this policy's prefix needs
 * approval. */
static void ask_weakened(struct plan *p, const struct policy *at)
{
    struct policy was = policy_resolve(p->v->policy, p->v->policies_n, at->prefix);
    if (was.deletion_approval < APPROVAL_SECOND)
        return;
    enum edition edition = edition_under(p->v, at->prefix);
    edition_complete_policy(edition, &was);
    struct policy now = policy_resolve_under(edition, p->policy, p->policies_n, at->prefix);
    bool shorter = was.deletion_grace_ms > 0 && now.deletion_grace_ms < was.deletion_grace_ms;
    bool weaker = now.deletion_approval < was.deletion_approval;
    if (!(weaker || shorter) || !has_topics(p->v, at->prefix))
        return;
    const char *what = now.deletion_approval < APPROVAL_SECOND
                           ? "remove the second-person requirement"
                       : weaker ? "no longer require an independent second person"
                                : "shorten the grace period";
    ask_second(p, &(struct need){.kind = DOCUMENT_POLICY,
                                 .name = at->name,
                                 .what = arena_printf(&p->arena, "%s for the topics %.*s*", what,
                                                      SLICE_FMT(at->prefix)),
                                 .strict = was.deletion_approval == APPROVAL_INDEPENDENT});
}

/* Where a second person is required, removing that requirement or shortening the grace period also
 * needs a second person. The rules for a name are those of its longest prefix among the old and new
 * policies, so checking these prefixes covers all names. */
void consent_ask_policies(struct plan *p)
{
    if (!p->policies_moved || p->out->violations.n)
        return;
    for (size_t i = 0; i < p->v->policies_n; i++)
        ask_weakened(p, p->v->policy[i]);
    for (size_t i = 0; i < p->policies_n; i++) {
        const struct view_document *old =
            view_document_by_name(p->v, DOCUMENT_POLICY, p->policy[i]->name);
        if (!old || !slice_eq(old->document->policy.prefix, p->policy[i]->prefix))
            ask_weakened(p, p->policy[i]);
    }
}

struct opening {
    struct plan *p;
    enum document_kind kind;
    struct slice name, team; /* of the document */
    const struct name_list *was;
    const char *verb; /* "opens", or "closes" for a deny */
    bool denies;
};

static bool covered(const struct name_list *patterns, struct slice topic)
{
    for (size_t i = 0; patterns && i < patterns->n; i++)
        if (policy_grant_covers(patterns->item[i], topic))
            return true;
    return false;
}

/* Does the same request include a topic of the team that matches this name or prefix? */
static bool brings_own(const struct opening *o, struct slice pattern)
{
    const struct request *r = o->p->r;
    enum { LOOK_MAX = 1000 };
    for (size_t i = 0; i < o->p->apply->documents_n && i < LOOK_MAX; i++) {
        const struct document *d = o->p->apply->documents[i].document;
        if (d->kind == DOCUMENT_TOPIC && policy_grant_covers(pattern, d->name) &&
            (slice_eq(d->topic.team, o->team) || plan_is_member(o->p, d->topic.team, r->principal)))
            return true;
    }
    return false;
}

/* Requires approval, described as "Grant g opens" followed by `rest`. `hidden` replaces `rest`
 * for a requester who may not see the topic. */
static void wait_for(const struct opening *o, struct slice team, const struct view_topic *t,
                     const char *rest, const char *hidden)
{
    struct plan *p = o->p;
    const char *head = arena_printf(&p->arena, "%s %.*s %s", document_kind_name(o->kind),
                                    SLICE_FMT(o->name), o->verb);
    waiting_need(
        p, &(struct need){.kind = o->kind,
                          .name = o->name,
                          .team = team,
                          .topic = t,
                          .what = arena_printf(&p->arena, "%s %s", head, rest),
                          .shown = hidden ? arena_printf(&p->arena, "%s %s", head, hidden) : NULL});
}

/* A prefix must not reveal the names that it matches. Returns NULL if the topic can be named. */
static const char *hidden_name(struct plan *p, struct slice pattern, const struct view_topic *t)
{
    return t && pattern_is_prefix(pattern) && !plan_shows_topic(p, t->name)
               ? arena_printf(&p->arena, "topics named %.*s", SLICE_FMT(pattern))
               : NULL;
}

/* A topic without a contract, or a future topic (t is NULL), has no team that could approve. */
static void opens_nobodys(const struct opening *o, struct slice pattern, const struct view_topic *t)
{
    struct plan *p = o->p;
    struct slice topic = t ? t->name : pattern;
    if (!p->r->owner_checked || covered(o->was, topic) || brings_own(o, topic))
        return;
    const char *hidden = hidden_name(p, pattern, t);
    wait_for(o, SLICE_NULL, t,
             arena_printf(&p->arena, "%.*s, which no team owns", SLICE_FMT(topic)),
             hidden ? arena_printf(&p->arena, "%s that no team owns", hidden) : NULL);
}

/* Permissions on a topic extend to its subjects, so a team cannot grant those that it does not own.
 * A prefix covers them whether or not the topic exists, and is left to ask_for_subjects. */
static void opens_subjects(const struct opening *o, const struct view_topic *t)
{
    struct plan *p = o->p;
    if (p->r->owner_checked && config_own_number(t, CONFIG_SUBJECTS_UNOWNED) &&
        !covered(o->was, t->name))
        wait_for(
            o, SLICE_NULL, t,
            arena_printf(&p->arena, "the subjects of %.*s, which no team owns", SLICE_FMT(t->name)),
            NULL);
}

/* A topic of another team needs that team's approval, unless the requester is a member. */
static void opens(const struct opening *o, struct slice pattern, const struct view_topic *t)
{
    struct plan *p = o->p;
    struct slice team = view_topic_team(p->v, t);
    if (!team.n)
        opens_nobodys(o, pattern, t);
    if (!team.n || slice_eq(team, o->team) || covered(o->was, t->name))
        return;
    const char *hidden = hidden_name(p, pattern, t);
    if (hidden)
        hidden = arena_printf(&p->arena, "%s of the team %.*s", hidden, SLICE_FMT(team));
    if (!hidden)
        plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1,
                    "%s %.*s, a topic of the team %.*s", o->verb, SLICE_FMT(t->name),
                    SLICE_FMT(team));
    else if (marks_add(&p->marks, MARK_HIDDEN_OPENING,
                       slice_str(arena_printf(&p->arena, "%d %.*s %s", o->kind, SLICE_FMT(o->name),
                                              hidden))))
        plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1, "%s %s",
                    o->verb, hidden);
    if (p->r->owner_checked && !plan_is_member(p, team, p->r->principal))
        wait_for(
            o, team, t,
            arena_printf(&p->arena, "%.*s of the team %.*s", SLICE_FMT(t->name), SLICE_FMT(team)),
            hidden);
}

/* `t` may be NULL. */
static bool is_requesters(const struct plan *p, const struct team *t)
{
    return t && plan_is_member(p, t->name, p->r->principal);
}

/* "shop*" would also match the topics that the team shop-payments creates later. */
static bool reaches_other_team(const struct opening *o, struct slice prefix)
{
    const struct plan *p = o->p;
    const struct team *t;
    for (size_t i = 0; p->r->owner_checked && (t = team_with_prefix(p->v, prefix, i)); i++)
        if (prefix.n && !is_requesters(p, t) &&
            is_requesters(p, team_of_name(p->v, slice_of(t->name.p, t->name.n - 1))))
            return true;
    return false;
}

/* A prefix also opens future topics. This is reported if the requester has no topic under it. */
static void opens_later(const struct opening *o, struct slice pattern, bool own)
{
    struct plan *p = o->p;
    struct slice begin = pattern_stem(pattern);
    if (covered(o->was, pattern) ||
        ((own || brings_own(o, pattern)) && !reaches_other_team(o, begin) &&
         !prefix_reaches_other_owner(p, begin)))
        return;
    plan_impact(p, o->denies ? IMPACT_CLOSES_LATER : IMPACT_OPENS_LATER, o->kind, o->name, -1,
                "%s every future topic%s", o->verb,
                begin.n
                    ? arena_printf(&p->arena, " whose name begins with \"%.*s\"", SLICE_FMT(begin))
                    : "");
    if (p->r->owner_checked)
        wait_for(o, SLICE_NULL, NULL,
                 arena_printf(&p->arena, "every future topic named %.*s", SLICE_FMT(pattern)),
                 NULL);
}

static void ask_owners(const struct opening *o, const struct name_list *topics)
{
    struct plan *p = o->p;
    for (size_t i = 0; i < topics->n; i++) {
        struct slice pattern = topics->item[i], begin = pattern_stem(pattern);
        bool prefix = pattern_is_prefix(pattern), own = false, found = false;
        for (size_t k = view_topic_find(p->v, begin); k < p->v->topics_n; k++) {
            const struct view_topic *t = view_topic_at(p->v, k);
            if (prefix ? !slice_starts(t->name, begin) : !slice_eq(t->name, begin))
                break;
            own |= t->contract && (slice_eq(t->contract->team, o->team) ||
                                   plan_is_member(p, t->contract->team, p->r->principal));
            found = true;
            opens(o, pattern, t);
            if (!prefix)
                opens_subjects(o, t);
        }
        if (!prefix && !found)
            opens_nobodys(o, pattern, NULL);
        if (prefix)
            opens_later(o, pattern, own);
    }
}

void consent_ask_owners(struct plan *p, enum document_kind kind, struct slice name,
                        struct slice team, const struct name_list *topics,
                        const struct name_list *was)
{
    ask_owners(&(struct opening){p, kind, name, team, was, "opens", false}, topics);
}

/* Iterates over the teams that own what a pattern of groups or transactional IDs matches. Index
 * 0 is the owner of the stem, and later teams have longer names. Returns NULL at the end, or at
 * index 0 if no team owns the stem. */
static const struct team *owner_at(const struct plan *p, struct slice pattern, size_t i)
{
    if (i == 0)
        return team_of_name(p->v, pattern_stem(pattern));
    return pattern_is_prefix(pattern) ? team_with_prefix(p->v, pattern_stem(pattern), i - 1) : NULL;
}

static bool are_own(struct plan *p, const struct name_list *names)
{
    for (size_t i = 0; i < names->n; i++) {
        const struct team *t = owner_at(p, names->item[i], 0);
        for (size_t k = 1; is_requesters(p, t); k++)
            if (!(t = owner_at(p, names->item[i], k)))
                break;
        if (t || !owner_at(p, names->item[i], 0))
            return false;
    }
    return true;
}

static void ask_name_owners(const struct opening *o, const char *noun,
                            const struct name_list *names)
{
    struct plan *p = o->p;
    for (size_t i = 0; i < names->n; i++) {
        struct slice pattern = names->item[i];
        const struct team *t = owner_at(p, pattern, 0);
        if (!t)
            wait_for(o, SLICE_NULL, NULL,
                     arena_printf(&p->arena, "%s named %.*s, which do not begin with a team's name",
                                  noun, SLICE_FMT(pattern)),
                     NULL);
        for (size_t k = 1; t; t = owner_at(p, pattern, k++)) {
            if (is_requesters(p, t))
                continue;
            const char *rest = arena_printf(&p->arena, "%s of the team %.*s, named %.*s", noun,
                                            SLICE_FMT(t->name), SLICE_FMT(pattern));
            plan_impact(p, o->denies ? IMPACT_CLOSES : IMPACT_OPENS, o->kind, o->name, -1, "%s %s",
                        o->verb, rest);
            wait_for(o, t->name, NULL, rest, NULL);
        }
    }
}

/* A Grant that is not narrow covers the whole cluster or all topics. */
static bool is_narrow(const struct grant *g)
{
    return g->topics.n + g->groups.n + g->transactional_ids.n && !g->cluster &&
           (g->role == ACCESS_ROLE_NONE || g->role == ACCESS_ROLE_OWNER ||
            g->role == ACCESS_ROLE_PRODUCER || g->role == ACCESS_ROLE_CONSUMER);
}

/* Does the Grant cover nonexistent topics, or other teams' groups? A topic's owners may revoke
 * what was allowed together with their topic, including groups, but not what was denied. */
static bool is_beyond_teams(struct plan *p, const struct grant *g)
{
    for (size_t i = 0; i < g->topics.n; i++) {
        struct slice pattern = g->topics.item[i];
        size_t first = view_topic_find(p->v, pattern_stem(pattern));
        if (!g->deny && prefix_is_own(p, pattern))
            continue;
        if (first >= p->v->topics_n ||
            !policy_grant_covers(pattern, view_topic_at(p->v, first)->name))
            return true;
    }
    return (!g->topics.n || g->deny) &&
           !(are_own(p, &g->groups) && are_own(p, &g->transactional_ids));
}

bool consent_owns_grant(struct plan *p, const struct grant *g)
{
    if (!is_narrow(g) || is_beyond_teams(p, g))
        return false;
    for (size_t i = 0; i < p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        struct slice team = view_topic_team(p->v, t);
        if (covered(&g->topics, t->name) && !plan_is_member(p, team, p->r->principal))
            return false;
    }
    return true;
}

void consent_refuse_grant(struct plan *p, int index, const struct grant *g)
{
    if (!p->r->owner_checked)
        return;
    if (is_narrow(g))
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "the Grant %.*s covers resources that belong to no team of %.*s: only their "
                       "owners or an administrator may delete it",
                       SLICE_FMT(g->name), SLICE_FMT(p->r->principal));
    else
        plan_violation(p, index, VIOLATION_OWNER_REQUIRED, "",
                       "the Grant %.*s covers more than topics, groups and transactional ids: only "
                       "an administrator may create, change or delete it",
                       SLICE_FMT(g->name));
}

/* Replacing a Grant that covers resources of others needs their approval, even for resources
 * that the new Grant no longer mentions. */
static void ask_former_owners(struct plan *p, const struct grant *now, const struct grant *was)
{
    struct opening o = {.p = p, .kind = DOCUMENT_GRANT, .name = was->name, .verb = "covered"};
    if (is_beyond_teams(p, was))
        wait_for(&o, SLICE_NULL, NULL,
                 "future topics, or groups or transactional ids of other teams", NULL);
    for (size_t i = 0; i < p->v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        struct slice team = view_topic_team(p->v, t);
        if (!covered(&was->topics, t->name) || plan_is_member(p, team, p->r->principal))
            continue;
        o.verb = covered(&now->topics, t->name) ? "replaces its rules for"
                 : was->deny                    ? "no longer closes"
                                                : "no longer opens";
        wait_for(&o, team, t, arena_strdup(&p->arena, t->name),
                 plan_shows_topic(p, t->name) ? NULL
                 : team.n ? arena_printf(&p->arena, "topics of the team %.*s", SLICE_FMT(team))
                          : "topics that no team owns");
    }
}

/* A team with one topic under a prefix may grant that prefix, but not the removal of subjects that
 * others have registered under it. */
static void ask_for_subjects(const struct opening *o, const struct grant *g,
                             const struct grant *was)
{
    const uint32_t changes = 1u << ACCESS_DELETE | 1u << ACCESS_ALTER | 1u << ACCESS_ALTER_CONFIGS;
    struct plan *p = o->p;
    if (g->deny || (g->role != ACCESS_ROLE_OWNER && !(g->operations & changes)))
        return;
    for (size_t i = 0; i < g->topics.n; i++) {
        struct slice pattern = g->topics.item[i];
        bool had = was && !was->deny && was->role == g->role && was->operations == g->operations &&
                   covered(&was->topics, pattern);
        if (pattern_is_prefix(pattern) && !had &&
            consent_reaches_subjects(p, pattern_stem(pattern)))
            wait_for(o, SLICE_NULL, NULL,
                     arena_printf(&p->arena, "subjects named %.*s that no team owns",
                                  SLICE_FMT(pattern)),
                     NULL);
    }
}

/* Approval does not widen what the requester may ask for. */
void consent_ask_grant(struct plan *p, int index, const struct grant *now, const struct grant *was)
{
    bool checked = p->r->owner_checked;
    if (checked && (!is_narrow(now) || (was && !is_narrow(was)))) {
        consent_refuse_grant(p, index, is_narrow(now) ? was : now);
        return;
    }
    if (checked && was && !consent_owns_grant(p, was))
        ask_former_owners(p, now, was);
    const struct opening o = {.p = p,
                              .kind = DOCUMENT_GRANT,
                              .name = now->name,
                              .verb = now->deny ? "closes" : "opens",
                              .denies = now->deny};
    ask_owners(&o, &now->topics);
    if (!checked)
        return;
    ask_for_subjects(&o, now, was);
    if (!p->apply->requests_access) /* the API has chosen groups that are the requester's */
        ask_name_owners(&o, "groups", &now->groups);
    ask_name_owners(&o, "transactional ids", &now->transactional_ids);
}

void consent_tell_new_team(struct plan *p, struct slice team)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_GRANT, &from);
    const struct team *former = team_of_name(p->v, team);
    for (size_t i = from; former && i < from + n; i++) {
        const struct grant *g = &view_document_at(p->v, i)->document->grant;
        const struct name_list lists[] = {g->groups, g->transactional_ids};
        bool reaches = false;
        for (size_t l = 0; l < sizeof lists / sizeof *lists; l++)
            for (size_t k = 0; k < lists[l].n; k++) {
                struct slice pattern = lists[l].item[k];
                reaches |= slice_starts(pattern, former->name) &&
                           (slice_starts(pattern, team) || policy_grant_covers(pattern, team));
            }
        if (reaches)
            plan_impact(p, IMPACT_TEAM_COVERED, DOCUMENT_TEAM, team, -1,
                        "the Grant %.*s covers groups or transactional ids that pass from the team "
                        "%.*s to this team",
                        SLICE_FMT(g->name), SLICE_FMT(former->name));
    }
}
