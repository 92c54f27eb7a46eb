/* Chooses the holders and names whose access can change although their rules do not. It only has to
 * choose enough of them, because the checks decide what is reported. */
#include "decide/access/effects.h"

#include "base/check.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/team_rights.h"
#include "decide/access/difference_parts.h"
#include "decide/access/owners.h"
#include "policy/access/ownership.h"

/* A topic that changes its team, or a prefix that begins or ceases to be claimed: by a team for
 * groups and transactional IDs, or by a Producer for internal topics. */
struct moved_name {
    const struct document_change *change;
    struct slice name;
    const struct moved_name *next;
};

struct implied {
    struct effects *x;
    struct map topics, teams; /* each pattern that matches such a name -> struct moved_name */
    struct map topic_stems, team_stems; /* those of the prefixes -> struct document_change */
    struct map limits; /* a team whose logins get another limit -> struct document_change */
    const struct document_change *all_limits; /* a Policy that turns the limit on or off; or NULL */
};

/* A probe without samples finds nothing, so the search ends with them. */
static bool can_probe(const struct effects *x)
{
    return x->samples_left > 0 && !x->p->work->is_exceeded;
}

static struct slice team_principal(const struct effects *x, struct slice team)
{
    return slice_str(arena_printf(&x->p->arena, "team:%.*s", SLICE_FMT(team)));
}

static void add_moved(struct effects *x, struct map *by_pattern, struct slice pattern,
                      struct moved_name moved)
{
    ASSERT(moved.change);
    struct moved_name *m = arena_alloc(&x->p->arena, sizeof *m);
    *m = moved;
    m->next = map_put(by_pattern, pattern, m);
}

/* Notes the name under each pattern that matches all of it. */
static void note_moved(struct effects *x, struct map *by_pattern, const struct document_change *c,
                       struct slice name)
{
    const bool is_prefix = pattern_is_prefix(name);
    const struct slice stem = pattern_stem(name);
    if (!can_probe(x) || !work_spend(x->p->work, stem.n * 2 * WORK_LOOKUP))
        return;
    for (size_t n = 0; n <= stem.n; n++) {
        const char *prefix = arena_printf(&x->p->arena, "%.*s*", (int)n, (const char *)stem.p);
        add_moved(x, by_pattern, slice_str(prefix), (struct moved_name){c, name, NULL});
    }
    if (!is_prefix)
        add_moved(x, by_pattern, name, (struct moved_name){c, name, NULL});
}

static bool is_deleted_team(const struct effects *x, struct slice team)
{
    return !view_document_by_name(x->after, DOCUMENT_TEAM, team);
}

/* ---- what a team has without a rule ---- */

static void probe_names_of_team(struct effects *x, const struct document_change *c,
                                struct slice team, struct slice stem)
{
    if (team.n == 0 || is_deleted_team(x, team))
        return;
    struct access_item s = {.change = c,
                            .holder = team_principal(x, team),
                            .resource = ACCESS_GROUP,
                            .name =
                                slice_str(arena_printf(&x->p->arena, "%.*s*", SLICE_FMT(stem)))};
    effects_probe(x, s, false);
    s.resource = ACCESS_TRANSACTIONAL_ID;
    effects_probe(x, s, false);
}

/* A team's rights on a topic, and on its groups, depend on the topic's team and contract. Both the
 * old and the new team are probed when these change. */
static void follow_moved_topic(struct implied *m, const struct document_change *c,
                               struct slice name)
{
    struct effects *x = m->x;
    const struct view_topic *was = view_topic_live(x->before, name);
    const struct view_topic *now = view_topic_live(x->after, name);
    const struct slice teams[] = {was ? view_topic_team(x->before, was) : SLICE_NULL,
                                  now ? view_topic_team(x->after, now) : SLICE_NULL};
    if (was && now && slice_eq(teams[0], teams[1]) && !was->contract == !now->contract &&
        team_rights_cover(was->contract) == team_rights_cover(now->contract))
        return;
    if (was && now)
        note_moved(x, &m->topics, c, name);
    for (size_t i = 0; i < 2; i++) {
        probe_names_of_team(x, c, teams[i], teams[i]);
        if (!was || !now || teams[i].n == 0)
            continue;
        const struct access_item s = {.change = c,
                                      .holder = team_principal(x, teams[i]),
                                      .resource = ACCESS_TOPIC,
                                      .name = name};
        effects_probe(x, s, true);
        effects_probe_logins(x, s, false);
    }
}

static void probe_each(struct effects *x, struct access_item s, struct name_list holders,
                       struct name_list names)
{
    for (size_t i = 0; i < names.n; i++)
        for (size_t k = 0; k < holders.n && can_probe(x); k++) {
            s.holder = holders.item[k];
            s.name = names.item[i];
            effects_probe(x, s, true);
        }
}

/* `d` is one version of the changed Producer, and may be NULL. */
static void follow_producer(struct implied *m, const struct document_change *c,
                            const struct document *d)
{
    struct effects *x = m->x;
    if (!d)
        return;
    const struct producer *producer = &d->producer;
    const struct access_item s = {.change = c, .rule = d, .resource = ACCESS_TOPIC};
    struct slice team = team_principal(x, producer->team);
    probe_each(x, s, producer->principals, producer->internal);
    probe_each(x, s, (struct name_list){&team, 1}, producer->internal);
    for (size_t i = 0; i < producer->principals.n; i++) {
        const struct slice of_login = team_login_team(producer->principals.item[i]);
        if (of_login.n == 0)
            continue;
        probe_each(x, s, (struct name_list){&producer->principals.item[i], 1}, producer->topics);
        map_put(&m->limits, of_login, (void *)(uintptr_t)c);
    }
    for (size_t i = 0; i < producer->internal.n; i++) {
        const struct slice entry = producer->internal.item[i];
        size_t at = 0;
        for (const struct view_topic *t;
             can_probe(x) && (t = owners_next_topic(x->p, x->before, entry, &at));)
            follow_moved_topic(m, c, t->name);
        note_moved(x, &m->topics, c, entry);
        if (pattern_is_prefix(entry))
            map_put(&m->topic_stems, pattern_stem(entry), (void *)(uintptr_t)c);
    }
    if (producer->internal.n > 0)
        probe_names_of_team(x, c, producer->team, producer->team);
}

/* A group belongs to the team with the longest name that it begins with. */
static void follow_team(struct implied *m, const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_TEAM && !(c->was && c->now));
    struct effects *x = m->x;
    const struct team *shorter = team_of_name(c->now ? x->before : x->after, c->name);
    if (shorter)
        probe_names_of_team(x, c, shorter->name, c->name);
    probe_names_of_team(x, c, c->name, c->name);
    note_moved(x, &m->teams, c, slice_str(arena_printf(&x->p->arena, "%.*s*", SLICE_FMT(c->name))));
    map_put(&m->team_stems, c->name, (void *)(uintptr_t)c);
    map_put(&m->limits, c->name, (void *)(uintptr_t)c);
}

/* A Policy affects the team that adopts topics by it, and whether logins are limited to their
 * teams' rights. */
static void follow_policy(struct implied *m, const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_POLICY);
    struct effects *x = m->x;
    if (c->was)
        probe_names_of_team(x, c, c->was->policy.adopt.team, c->was->policy.adopt.team);
    if (c->now)
        probe_names_of_team(x, c, c->now->policy.adopt.team, c->now->policy.adopt.team);
    if (view_has_team_logins(x->before) != view_has_team_logins(x->after))
        m->all_limits = c;
}

/* ---- what rules give ---- */

/* The change that can affect everything that rules give to this holder, or NULL. */
static const struct document_change *change_of_holder(const struct implied *m, struct slice holder)
{
    const struct slice of_login = team_login_team(holder);
    if (of_login.n > 0)
        return m->all_limits ? m->all_limits : map_get(&m->limits, of_login);
    const struct document_change *c =
        slice_take(&holder, "team:") ? map_get(&m->limits, holder) : NULL;
    return c && c->kind == DOCUMENT_TEAM && c->now ? c : NULL;
}

static void probe_moved(struct effects *x, struct access_item s)
{
    effects_probe(x, s, s.change->kind == DOCUMENT_PRODUCER);
    if (s.resource == ACCESS_TOPIC)
        effects_probe_logins(x, s, true);
}

/* Probes the names that both the pattern s.name and a moved one match. */
static void probe_moved_names(const struct implied *m, struct access_item s)
{
    struct effects *x = m->x;
    const struct map *moved = s.resource == ACCESS_TOPIC ? &m->topics : &m->teams;
    const struct slice pattern = s.name, stem = pattern_stem(pattern);
    for (const struct moved_name *n = map_get(moved, pattern); n && can_probe(x); n = n->next) {
        s.change = n->change;
        s.name = n->name;
        probe_moved(x, s);
    }
    s.name = pattern;
    const struct map *stems = s.resource == ACCESS_TOPIC ? &m->topic_stems : &m->team_stems;
    if (stems->n == 0)
        return;
    for (size_t n = stem.n; n > 0; n--) {
        s.change = map_get(stems, slice_of(stem.p, n));
        if (s.change)
            probe_moved(x, s);
    }
}

typedef void permission_visitor(const struct implied *m, struct access_item s);

/* Visits each holder and name of a Grant or Producer. */
static void visit_permissions(const struct implied *m, const struct document_change *c,
                              const struct document *rule, permission_visitor *visit)
{
    const struct rule_terms t = rule_terms_of(rule);
    struct access_item s = {.change = c, .rule = rule};
    for (s.holder_kind = 0; s.holder_kind < HOLDER_KEYS; s.holder_kind++)
        for (size_t k = 0; k < t.holders[s.holder_kind].n && !m->x->p->work->is_exceeded; k++)
            for (size_t r = 0; r < RULE_RESOURCES; r++)
                for (size_t i = 0; i < t.scope[r].names.n; i++) {
                    s.holder = t.holders[s.holder_kind].item[k];
                    s.resource = t.scope[r].resource;
                    s.name = t.scope[r].names.item[i];
                    s.operations = t.scope[r].operations;
                    visit(m, s);
                }
}

/* An unchanged rule can give more or less when its name moves, or when the limit of its holder
 * changes. */
static void follow_allow(const struct implied *m, struct access_item s)
{
    probe_moved_names(m, s);
    s.change = change_of_holder(m, s.holder);
    if (s.change)
        effects_probe(m->x, s, false);
}

static bool has_moved_name(const struct implied *m, enum access_resource resource,
                           struct slice pattern)
{
    const struct map *stems = resource == ACCESS_TOPIC ? &m->topic_stems : &m->team_stems;
    const struct slice stem = pattern_stem(pattern);
    for (size_t n = stem.n; n > 0 && stems->n > 0; n--)
        if (map_get(stems, slice_of(stem.p, n)))
            return true;
    return map_get(resource == ACCESS_TOPIC ? &m->topics : &m->teams, pattern) != NULL;
}

/* Would follow_allow probe any permission of the rule? This takes the sum of the lengths of its
 * lists, and not their product. */
static bool is_rule_affected(const struct implied *m, const struct document *rule)
{
    const struct rule_terms t = rule_terms_of(rule);
    for (size_t kind = 0; kind < HOLDER_KEYS; kind++)
        for (size_t i = 0; i < t.holders[kind].n; i++)
            if (change_of_holder(m, t.holders[kind].item[i]))
                return true;
    for (size_t r = 0; r < RULE_RESOURCES; r++)
        for (size_t i = 0; i < t.scope[r].names.n; i++)
            if (has_moved_name(m, t.scope[r].resource, t.scope[r].names.item[i]))
                return true;
    return false;
}

/* A Grant that goes with its topic takes its groups along. */
static void follow_departure(const struct implied *m, struct access_item s)
{
    struct slice team = s.holder;
    if (s.resource != ACCESS_TOPIC && !(slice_take(&team, "team:") && is_deleted_team(m->x, team)))
        effects_probe(m->x, s, false);
}

/* A team's deny spares those who run the cluster, until an administrator changes it. */
static void follow_adopted_deny(const struct implied *m, struct access_item s)
{
    s.direction = DIRECTION_LOSES;
    s.cause = CAUSE_DENY;
    s.reason = ", because of a deny that applies to administrators too from now on";
    if (s.operations && work_spend(m->x->p->work, WORK_CHECK))
        effects_add(m->x, &s, false);
}

static void follow_grant(const struct implied *m, const struct document_change *c)
{
    const struct effects *x = m->x;
    if (!c->now && x->p->has_departures)
        visit_permissions(m, c, c->was, follow_departure);
    else if (c->was && c->now && c->was->grant.deny && c->now->grant.deny &&
             view_is_by_team(x->before, c->kind, c->name) &&
             !view_is_by_team(x->after, c->kind, c->name))
        visit_permissions(m, c, c->now, follow_adopted_deny);
}

void effects_add_implied(struct effects *x)
{
    const uint64_t seed = x->probed.seed;
    struct implied m = {.x = x,
                        .topics.seed = seed,
                        .teams.seed = seed,
                        .topic_stems.seed = seed,
                        .team_stems.seed = seed,
                        .limits.seed = seed};
    for (size_t i = 0; i < x->changes_n; i++) {
        const struct document_change *c = &x->change[i];
        if (c->kind != DOCUMENT_GRANT && !can_probe(x))
            continue;
        if (c->kind == DOCUMENT_TOPIC) {
            follow_moved_topic(&m, c, c->name);
        } else if (c->kind == DOCUMENT_PRODUCER) {
            follow_producer(&m, c, c->was);
            follow_producer(&m, c, c->now);
        } else if (c->kind == DOCUMENT_POLICY) {
            follow_policy(&m, c);
        } else if (c->kind == DOCUMENT_GRANT) {
            follow_grant(&m, c);
        }
    }
    for (size_t i = 0; i < x->changes_n && can_probe(x); i++)
        if (x->change[i].kind == DOCUMENT_TEAM && !(x->change[i].was && x->change[i].now))
            follow_team(&m, &x->change[i]);
    size_t n = m.topics.n + m.limits.n > 0 || m.all_limits ? x->after->documents_n : 0;
    for (size_t i = 0; i < n && can_probe(x); i++) {
        const struct document *d = view_document_at(x->after, i)->document;
        const bool allows =
            (d->kind == DOCUMENT_GRANT && !d->grant.deny) || d->kind == DOCUMENT_PRODUCER;
        if (allows && is_rule_affected(&m, d))
            visit_permissions(&m, NULL, d, follow_allow);
    }
    (void)plan_examines(x->p, IMPACT_ACCESS_LOST, x->samples_left > 0);
    map_free(&m.topics);
    map_free(&m.teams);
    map_free(&m.topic_stems);
    map_free(&m.team_stems);
    map_free(&m.limits);
}
