#include "catalogue/access/team_rights.h"

#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_policies.h"
#include "catalogue/access/team_quotas.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"
#include "policy/limits.h"

#include <stdio.h>

bool team_rights_cover(const struct contract *k)
{
    return k != NULL && k->access == CONTRACT_ACCESS_TEAM;
}

/* `t` may be NULL. */
static bool runs_topic(struct slice team, const struct view_topic *t)
{
    return t && !t->deleted && team_rights_cover(t->contract) && slice_eq(t->contract->team, team);
}

/* Topics are usually named after their team, so the search begins there. A team that adopts
 * topics counts before its application has created the first. */
static bool runs_any_topic(const struct view *v, struct slice team)
{
    size_t n = v->topics_n;
    size_t from = n > 0 ? view_topic_find(v, team) : 0;
    for (size_t i = 0; i < n; i++)
        if (runs_topic(team, view_topic_at(v, (from + i) % n)))
            return true;
    return team_adopts_topics(v, team);
}

/* ---- members and logins ---- */

static bool runs_clients(const struct view *v, struct slice team)
{
    return view_team_has_internal_topics(v, team) || runs_any_topic(v, team);
}

static bool is_named_after(const struct view *v, struct slice name, struct slice team)
{
    return slice_starts(name, team) && slice_eq(team_named_by(v, name), team);
}

/* The leader of Kafka Connect's workers derives its transactional ID from their group, and no
 * setting changes that. An ID that is named after a team stays that team's alone. */
static bool is_of_connect_group(const struct access_question *q, struct slice team)
{
    struct slice group = q->name;
    return q->need.resource == ACCESS_TRANSACTIONAL_ID && slice_take(&group, "connect-cluster-") &&
           is_named_after(q->view, group, team) && team_named_by(q->view, q->name).n == 0;
}

/* The team for which the principal may delete a retry or dead-letter topic, or empty. The group's
 * name proves nothing, and even the row can come from it, so the principal must be a reader. */
static struct slice paying_team(struct access_question q, const struct view_topic *t)
{
    const struct view *v = q.view;
    char room[LADDER_NAME_SIZE];
    const struct view_topic *of =
        t && view_is_ladder(t) ? view_topic_live(v, t->parent.topic) : NULL;
    if (!of || !team_rights_cover(of->contract))
        return SLICE_NULL;
    bool is_known = leaf_of(t)->body->retry_team.n > 0 ||
                    view_group_webhook(v, ladder_group(&t->parent, room), of->name);
    q.need = (struct access_need){ACCESS_READ, ACCESS_TOPIC};
    q.name = of->name;
    q.bounds = NULL;
    return is_known && access_allows(&q) ? view_charged_team(v, t) : SLICE_NULL;
}

static bool pays_for(const struct access_question *q, struct slice team)
{
    const struct view_topic *live = view_topic_live(q->view, q->name);
    return slice_eq(paying_team(*q, live ? live : view_topic_kept(q->view, q->name)), team);
}

struct slice team_for_deletion(const struct view *v, const struct view_topic *t,
                               struct slice principal)
{
    struct access_question q = {.principal = principal, .rules = v->access, .view = v};
    if (t->link && !t->contract && !view_is_of_application(t))
        return SLICE_NULL; /* whoever could delete it at the source still can */
    struct slice owner = view_topic_team(v, t), payer = paying_team(q, t);
    return view_team_has_member(v, payer, principal) && !view_team_has_member(v, owner, principal)
               ? payer
               : owner;
}

static bool is_need_of_clients(struct access_need need)
{
    return (access_role_operations(ACCESS_ROLE_PRODUCER, need.resource) |
            access_role_operations(ACCESS_ROLE_CONSUMER, need.resource)) &
           1U << need.operation;
}

static bool client_may(const struct access_question *q, struct slice team, bool is_login)
{
    const struct view *v = q->view;
    if (q->need.resource == ACCESS_TOPIC && q->need.operation == ACCESS_DELETE)
        return !is_login && q->name.n > 0 && pays_for(q, team);
    if (q->need.resource == ACCESS_GROUP && q->need.operation == ACCESS_DELETE)
        return !is_login && q->name.n > 0 && is_named_after(v, q->name, team) &&
               runs_clients(v, team);
    if (q->need.resource == ACCESS_TOPIC && q->need.operation == ACCESS_CREATE)
        return is_login && team_login_creates(q, team);
    if (!is_need_of_clients(q->need))
        return false;
    switch (q->need.resource) {
    case ACCESS_TOPIC: /* members own it in any case */
        return is_login && (q->name.p ? runs_topic(team, view_topic_by_name(v, q->name))
                                      : runs_clients(v, team));
    case ACCESS_GROUP:
    case ACCESS_TRANSACTIONAL_ID:
        return (!q->name.p || is_named_after(v, q->name, team) || is_of_connect_group(q, team)) &&
               runs_clients(v, team);
    case ACCESS_CLUSTER: /* idempotent writes */
        return is_login && runs_clients(v, team);
    default:
        return false;
    }
}

bool team_includes(const struct view *v, struct slice team, struct slice principal)
{
    struct slice of_login = team_login_team(principal);
    return (of_login.n > 0 && slice_eq(of_login, team) && view_has_team_logins(v)) ||
           view_team_has_member(v, team, principal);
}

/* Without access control, nothing protects the membership or the passwords. */
bool team_may_write(const struct view *v, struct slice principal, const struct view_topic *t)
{
    return v->access && t && team_rights_cover(t->contract) &&
           team_includes(v, t->contract->team, principal);
}

bool view_principal_may_write(const struct view *v, struct slice principal, struct slice topic)
{
    return view_next_writer(v, principal, topic, &(size_t){0}) != NULL ||
           (v->development && slice_eq_str(principal, "anonymous")) ||
           (v->access && team_may_write(v, principal, view_topic_by_name(v, topic)));
}

bool team_sees_reader(const struct access_question *q, struct slice group, struct slice topic)
{
    const struct view *v = q->view;
    const struct view_topic *t = q->rules ? view_topic_live(v, topic) : NULL;
    if (t && view_is_derived(t))
        t = view_parent(v, t);
    if (!t || !team_rights_cover(t->contract) ||
        !view_team_has_member(v, t->contract->team, q->principal) ||
        !access_bounds_admit_team(q->bounds, t->contract->team))
        return false;
    struct access_question of_topic = *q, of_group = *q;
    of_topic.need = (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC};
    of_topic.name = topic;
    of_group.need = (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP};
    of_group.name = group;
    /* Another token sees the groups of its role and its prefixes, and no more. */
    return (!q->bounds || q->bounds->team.n > 0) && access_allows(&of_topic) &&
           !access_denies(&of_group);
}

bool team_may_redrive(const struct view *v, const struct permit_rules *rules,
                      const struct view_topic *first)
{
    const struct view_topic *t = view_parent(v, first);
    const struct view_topic *dead = view_ladder_topic(v, &first->parent, LADDER_DEAD);

    /* A queue has a retry topic only since its first late redrive, which takes no right away. */
    bool came_later = dead && dead->created_ms < first->created_ms;
    return t && (team_rights_cover(t->contract) || came_later) &&
           !rules->denies(rules->arg, (struct access_need){ACCESS_WRITE, ACCESS_TOPIC},
                          first->name) &&
           !rules->denies(rules->arg, (struct access_need){ACCESS_ALTER, ACCESS_TOPIC},
                          first->name);
}

/* ---- tokens ---- */

/* Does a Grant give it to the whole team, and not only to the token's principal? */
static bool is_granted_to_team(const struct access_question *q, struct slice team)
{
    char principal[sizeof "team:" + POLICY_NAME_MAX];
    (void)snprintf(principal, sizeof principal, "team:%.*s", SLICE_FMT(team));
    struct access_question of_team = *q;
    of_team.principal = slice_str(principal);
    of_team.bounds = NULL;
    return access_allows(&of_team);
}

static bool token_may_on_topic(const struct access_question *q, struct slice team, bool looks)
{
    const struct view *v = q->view;
    const struct view_topic *live = view_topic_live(v, q->name);
    const struct view_topic *t = live ? live : view_topic_kept(v, q->name);
    bool is_own = t && slice_eq(view_topic_team(v, t), team);
    if (looks)
        return is_own || is_granted_to_team(q, team);
    if (q->need.operation == ACCESS_ALTER) /* the catalogue checks the new contract */
        return is_own || !live;
    return q->need.operation == ACCESS_DELETE && runs_topic(team, live);
}

/* The catalogue checks who owns the documents that have no permissions by name. */
static bool token_may(const struct access_question *q, struct slice team)
{
    enum access_operation operation = q->need.operation;
    bool looks = operation == ACCESS_DESCRIBE || operation == ACCESS_DESCRIBE_CONFIGS;
    if (!view_team_has_member(q->view, team, q->principal))
        return false;
    switch (q->need.resource) {
    case ACCESS_TOPIC:
        return q->name.p ? token_may_on_topic(q, team, looks) : looks;
    case ACCESS_GROUP:
        return looks && (!q->name.p || is_named_after(q->view, q->name, team) ||
                         is_granted_to_team(q, team));
    case ACCESS_PRODUCER:
    case ACCESS_GRANT:
    case ACCESS_WEBHOOK:
        return looks || operation == ACCESS_ALTER || operation == ACCESS_DELETE;
    case ACCESS_TEAM:
        return looks || operation == ACCESS_ALTER;
    case ACCESS_CLUSTER:
    case ACCESS_POLICY:
    case ACCESS_QUOTA:
        return looks;
    default:
        return false;
    }
}

bool team_rights_allow(const struct access_question *q, struct slice team,
                       enum access_affiliation affiliation)
{
    return affiliation == ACCESS_AS_TOKEN ? token_may(q, team)
                                          : client_may(q, team, affiliation == ACCESS_AS_LOGIN);
}

bool team_manages_token(const struct view *v, const struct caller *c, struct slice name)
{
    struct slice principal = caller_principal(c);
    return v->access && caller_has_entered(c) && c->via != CALLER_NAMED_TOKEN &&
           access_login_team(v->access, principal).n == 0 &&
           view_team_has_member(v, team_login_team(name), principal);
}
