/* The difference that follows from who is in a team, and from what its topics are. */
#include "decide/access/difference_parts.h"

#include "base/check.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/internal.h"
#include "policy/name_list.h"

static const struct document *document_after(const struct difference_state *x,
                                             const struct view_document *d)
{
    const struct document_change *c = map_get(&x->changed[d->kind], d->name);
    return c ? c->now : d->document;
}

/* ---- members ---- */

/* A Grant that denies a team something, or gives it clearance. */
struct team_grant {
    const struct document *grant;
    const struct team_grant *next;
};

static void index_team_grants(struct difference_state *x, struct map *by_team)
{
    size_t from, n = view_documents_of(x->before, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(x->before, i)->document;
        if (!d->grant.deny && !d->grant.personal)
            continue;
        for (size_t k = 0; k < d->grant.principals.n; k++) {
            struct slice team = d->grant.principals.item[k];
            if (!slice_take(&team, "team:"))
                continue;
            struct team_grant *g = arena_alloc(&x->out->arena, sizeof *g);
            g->grant = d;
            g->next = map_put(by_team, team, g);
        }
    }
}

static const struct access_rules *all_rules_after(struct difference_state *x)
{
    if (x->rules_after)
        return x->rules_after;
    struct access_builder *b = view_access_begin();
    for (size_t i = 0; i < x->before->documents_n; i++) {
        const struct view_document *d = view_document_at(x->before, i);
        if (!map_get(&x->changed[d->kind], d->name))
            access_add(b, d->document);
    }
    for (size_t i = 0; i < x->transition->changes_n; i++)
        if (x->transition->change[i].now)
            access_add(b, x->transition->change[i].now);
    return x->rules_after = access_end(b);
}

/* Those of s->operations that the holder has on the name only in the second state. `bounds` are
 * those of its API token, or NULL. */
static uint32_t released_within(struct difference_state *x, const struct access_item *s,
                                struct slice name, const struct access_bounds *bounds)
{
    ASSERT(x->before->access);
    ASSERT(s->rule->kind == DOCUMENT_GRANT && s->rule->grant.deny);
    const struct name_list hosts = s->rule->grant.hosts;
    if (!work_spend(x->transition->work, (uint64_t)2 * WORK_CHECK))
        return 0;
    struct access_question after = {.principal = s->holder,
                                    .name = name,
                                    .host = hosts.n ? hosts.item[0] : SLICE_NULL,
                                    .bounds = bounds,
                                    .rules = all_rules_after(x),
                                    .view = x->before};
    uint32_t released = 0;
    for (enum access_operation o = ACCESS_READ; o < ACCESS_OPERATIONS_END; o++) {
        after.need = (struct access_need){o, s->resource};
        struct access_question before = after;
        before.rules = x->before->access;
        if (s->operations & 1U << o && access_allows(&after) && !access_allows(&before))
            released |= 1U << o;
    }
    return released;
}

static uint32_t released_operations(struct difference_state *x, const struct access_item *s,
                                    struct slice name)
{
    return released_within(x, s, name, NULL);
}

/* An API token needs no rule that allows. The difference does not depend on the time, so a token
 * counts until it is revoked. */
static uint32_t released_to_tokens(struct difference_state *x, const struct access_item *s)
{
    const struct slice stem = pattern_stem(s->name);
    uint32_t released = 0;
    for (size_t i = 0; i < x->before->tokens_n; i++) {
        const struct view_token *t = &x->before->token[i];
        if (view_token_is_revoked(t) || t->bounds.team.n > 0 || !slice_eq(t->principal, s->holder))
            continue;
        released |= released_within(x, s, stem, &t->bounds);
        for (size_t k = 0; pattern_is_prefix(s->name) && k < t->bounds.topics_n; k++)
            if (slice_starts(t->bounds.topics[k], stem))
                released |= released_within(x, s, pattern_stem(t->bounds.topics[k]), &t->bounds);
    }
    return released;
}

/* The operations that are released on the first name under the prefix that `d` allows, and on which
 * any is. `d` may be NULL. */
static uint32_t released_by_document(struct difference_state *x, const struct access_item *s,
                                     const struct document *d)
{
    ASSERT(pattern_is_prefix(s->name));
    const struct slice stem = pattern_stem(s->name);
    if (!d)
        return 0;
    if (d->kind == DOCUMENT_TEAM) /* its members may use the groups of its name */
        return slice_starts(d->name, stem) ? released_operations(x, s, d->name) : 0;
    if (d->kind != DOCUMENT_GRANT && d->kind != DOCUMENT_PRODUCER)
        return 0;
    const struct rule_terms t = rule_terms_of(d);
    if (t.denies)
        return 0;
    for (size_t r = 0; r < RULE_RESOURCES; r++) {
        if (t.scope[r].resource != s->resource)
            continue;
        for (size_t i = 0; i < t.scope[r].names.n; i++) {
            const struct slice name = t.scope[r].names.item[i];
            if (!slice_starts(name, stem))
                continue;
            const uint32_t released = released_operations(x, s, pattern_stem(name));
            if (released)
                return released;
        }
    }
    return 0;
}

/* The operations that are released on the first topic under the prefix on which any is. */
static uint32_t released_on_topics(struct difference_state *x, const struct access_item *s)
{
    ASSERT(s->resource == ACCESS_TOPIC);
    const struct view *v = x->before;
    const struct slice stem = pattern_stem(s->name);
    for (size_t i = view_topic_find(v, stem); i < v->topics_n; i++) {
        const struct slice name = view_topic_at(v, i)->name;
        if (!slice_starts(name, stem))
            break;
        const uint32_t released = released_operations(x, s, name);
        if (released)
            return released;
    }
    return 0;
}

/* Whatever is allowed under a prefix is allowed on its stem, on a topic, or on a name that a
 * document has. */
static uint32_t released_under_prefix(struct difference_state *x, const struct access_item *s)
{
    const struct view *v = x->before;
    uint32_t released = 0;
    (void)work_spend(x->transition->work,
                     (v->documents_n + x->transition->changes_n) * WORK_LOOKUP);
    if (s->resource == ACCESS_TOPIC)
        released = released_on_topics(x, s);
    for (size_t i = 0; !released && i < v->documents_n; i++)
        released = released_by_document(x, s, view_document_at(v, i)->document);
    for (size_t i = 0; !released && i < x->transition->changes_n; i++)
        released = released_by_document(x, s, x->transition->change[i].now);
    return released;
}

/* One name on which the holder gains something makes the end of the deny an item. */
static void add_released(struct difference_state *x, struct access_item s)
{
    if (!work_spend(x->transition->work, x->before->tokens_n * WORK_COMPARISON))
        return;
    uint32_t released = released_operations(x, &s, pattern_stem(s.name));
    if (!released && pattern_is_prefix(s.name))
        released = released_under_prefix(x, &s);
    s.operations = released | released_to_tokens(x, &s);
    if (s.operations)
        difference_add(x, &s);
}

/* Whoever leaves a team leaves its denies too. That is a gain only with a rule that allows, or
 * with a token. */
static void add_ended_denies(struct difference_state *x, const struct document_change *c,
                             const struct team_grant *grants, struct slice who)
{
    ASSERT(c->kind == DOCUMENT_TEAM && c->was);
    for (const struct team_grant *g = grants;
         g && x->before->access && !x->transition->work->is_exceeded; g = g->next) {
        const struct rule_terms t = rule_terms_of(g->grant);
        for (size_t r = 0; t.denies && r < RULE_RESOURCES; r++)
            for (size_t i = 0; i < t.scope[r].names.n; i++)
                add_released(x, (struct access_item){.change = c,
                                                     .rule = g->grant,
                                                     .direction = DIRECTION_GAINS,
                                                     .cause = CAUSE_DENY,
                                                     .holder = who,
                                                     .resource = t.scope[r].resource,
                                                     .name = t.scope[r].names.item[i],
                                                     .operations = t.scope[r].operations});
    }
}

/* Adds the members that join or, if `leave` is set, that leave. One can gain clearance by joining a
 * team that has it, or by leaving a team that is denied it. */
static void add_members(struct difference_state *x, const struct document_change *c,
                        const struct team_grant *grants, bool leave)
{
    ASSERT(c->kind == DOCUMENT_TEAM);
    const struct document *with = leave ? c->was : c->now, *without = leave ? c->now : c->was;
    struct access_item s = {.change = c,
                            .direction = leave ? DIRECTION_LOSES : DIRECTION_GAINS,
                            .cause = CAUSE_MEMBERSHIP,
                            .resource = ACCESS_TEAM,
                            .name = c->name};
    for (const struct team_grant *g = grants; g; g = g->next)
        if (g->grant->grant.personal && g->grant->grant.deny == leave)
            s.operations = OPERATION_UNMASKED;
    for (size_t i = 0; with && i < with->team.members.n; i++) {
        s.holder = with->team.members.item[i];
        if (without && team_has_member(&without->team, s.holder))
            continue;
        difference_add(x, &s);
        if (leave)
            add_ended_denies(x, c, grants, s.holder);
    }
}

void difference_of_members(struct difference_state *x)
{
    struct map by_team = {.seed = x->transition->seed};
    if (x->changed[DOCUMENT_TEAM].n == 0)
        return;
    index_team_grants(x, &by_team);
    for (size_t i = 0; i < x->transition->changes_n; i++) {
        const struct document_change *c = &x->transition->change[i];
        if (c->kind != DOCUMENT_TEAM)
            continue;
        add_members(x, c, map_get(&by_team, c->name), false);
        add_members(x, c, map_get(&by_team, c->name), true);
    }
    map_free(&by_team);
}

/* ---- the owners of topics ---- */

/* Notes the patterns that match the topic. */
static void note_moved(struct difference_state *x, struct map *moved,
                       const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_TOPIC && c->now);
    map_put(moved, c->name, (void *)(uintptr_t)c);
    for (size_t n = 0; n <= c->name.n; n++)
        map_put(moved,
                slice_str(arena_printf(&x->out->arena, "%.*s*", (int)n, (const char *)c->name.p)),
                (void *)(uintptr_t)c);
}

/* Grants and Producers refer to names, so a topic takes them along to its new team. */
static void add_kept_rule(struct difference_state *x, const struct map *moved,
                          const struct document *d)
{
    const struct rule_terms t = rule_terms_of(d);
    struct access_item s = {.rule = d,
                            .direction = DIRECTION_KEEPS,
                            .cause = CAUSE_OWNERSHIP,
                            .resource = ACCESS_TOPIC,
                            .operations = t.scope[0].operations};
    if (!d || t.denies || (d->kind == DOCUMENT_GRANT && d->grant.topics.n == 0))
        return;
    for (size_t i = 0; i < t.scope[0].names.n && !x->transition->work->is_exceeded; i++) {
        s.name = t.scope[0].names.item[i];
        s.change = map_get(moved, s.name);
        for (enum item_holder kind = 0; s.change && kind <= HOLDER_KEYS; kind++)
            for (size_t k = 0; k < t.holders[kind].n; k++) {
                s.holder_kind = kind;
                s.holder = t.holders[kind].item[k];
                difference_add(x, &s);
            }
    }
}

static void add_owner(struct difference_state *x, const struct document_change *c,
                      struct slice team, enum item_direction direction)
{
    difference_add(x, &(struct access_item){
                          .change = c,
                          .direction = direction,
                          .cause = CAUSE_OWNERSHIP,
                          .holder = difference_team_principal(x, team),
                          .resource = ACCESS_TOPIC,
                          .name = c->name,
                          .operations = access_role_operations(ACCESS_ROLE_OWNER, ACCESS_TOPIC)});
}

/* An existing topic moves when it gets its first contract, or one of another team. The new team
 * gains the rights of an owner, and the old one loses them. */
void difference_of_owners(struct difference_state *x)
{
    struct map moved = {.seed = x->transition->seed};
    for (size_t i = 0; i < x->transition->changes_n; i++) {
        const struct document_change *c = &x->transition->change[i];
        if (c->kind != DOCUMENT_TOPIC || !c->now)
            continue;
        const struct view_topic *t = view_topic_live(x->before, c->name);
        if (!t || (t->contract && slice_eq(t->contract->team, c->now->topic.team)))
            continue;
        add_owner(x, c, c->now->topic.team, DIRECTION_GAINS);
        if (t->contract)
            add_owner(x, c, t->contract->team, DIRECTION_LOSES);
        note_moved(x, &moved, c);
    }
    for (size_t i = 0; moved.n > 0 && i < x->before->documents_n; i++) {
        const struct view_document *d = view_document_at(x->before, i);
        if (d->kind == DOCUMENT_GRANT || d->kind == DOCUMENT_PRODUCER)
            add_kept_rule(x, &moved, document_after(x, d));
    }
    map_free(&moved);
}

/* ---- pseudonyms ---- */

struct kind_users {
    struct name_list teams; /* it only grows, so an earlier copy stays valid */
    size_t cap;
};

/* Returns the other teams that use the kind, or none if this team uses it already. */
static struct name_list join_kind(struct difference_state *x, struct map *kinds, struct slice kind,
                                  struct slice team)
{
    struct kind_users *users = map_get(kinds, kind);
    if (!users) {
        users = arena_zalloc(&x->out->arena, 1, sizeof *users);
        map_put(kinds, kind, users);
    }
    const struct name_list others = users->teams;
    if (name_list_has(others, team))
        return (struct name_list){0};
    if (others.n == users->cap) {
        users->cap = 2 * users->cap + 2;
        users->teams.item = arena_zalloc(&x->out->arena, users->cap, sizeof *others.item);
        for (size_t i = 0; i < others.n; i++)
            users->teams.item[i] = others.item[i];
    }
    ASSERT(users->teams.n < users->cap);
    users->teams.item[users->teams.n++] = team;
    return others;
}

/* A deleted topic counts while it can be brought back. */
static void index_kinds(struct difference_state *x, struct map *kinds)
{
    for (size_t i = 0; i < x->before->topics_all_n; i++) {
        const struct contract *k = view_topic_at(x->before, i)->contract;
        for (size_t j = 0; k && j < k->personal.pseudonym_kinds.n; j++)
            (void)join_kind(x, kinds, k->personal.pseudonym_kinds.item[j], k->team);
    }
}

/* A topic that keeps its team and its kind gives nobody anything new. */
static bool had_kind(const struct view *before, const struct contract *k, struct slice kind)
{
    const struct view_topic *t = view_topic_live(before, k->name);
    return t && t->contract && slice_eq(t->contract->team, k->team) &&
           name_list_has(t->contract->personal.pseudonym_kinds, kind);
}

/* A team that has a topic with a kind of pseudonym can compute that of any ID, by writing the ID to
 * the topic. All teams that use one kind can thus compute each other's. */
void difference_of_pseudonyms(struct difference_state *x)
{
    struct map kinds = {.seed = x->transition->seed};
    for (size_t i = 0; i < x->transition->changes_n; i++) {
        const struct document_change *c = &x->transition->change[i];
        if (c->kind != DOCUMENT_TOPIC || !c->now)
            continue;
        const struct contract *k = &c->now->topic;
        for (size_t j = 0; j < k->personal.pseudonym_kinds.n; j++) {
            struct access_item s = {.change = c,
                                    .direction = DIRECTION_GAINS,
                                    .cause = CAUSE_PSEUDONYMS,
                                    .name = k->personal.pseudonym_kinds.item[j]};
            if (had_kind(x->before, k, s.name))
                continue;
            if (kinds.n == 0)
                index_kinds(x, &kinds);
            s.sharers = join_kind(x, &kinds, s.name, k->team);
            s.holder = difference_team_principal(x, k->team);
            if (s.sharers.n > 0)
                difference_add(x, &s);
        }
    }
    map_free(&kinds);
}
