/* The difference that a Grant or Producer makes. Each is a set of permissions, of one holder on one
 * name or prefix, and a permission differs unless the other state covers it. */
#include "decide/access/difference_parts.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/authors.h"
#include "catalogue/access/team_names.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"
#include "policy/name_list.h"

/* Every item passes here, so the decisions about approval can rely on these facts. */
void difference_add(struct difference_state *x, const struct access_item *s)
{
    ASSERT(s->change);
    ASSERT(s->direction != DIRECTION_LACKS && s->cause != CAUSE_CLEARANCE); /* see effects.h */
    if (s->cause == CAUSE_ALLOW || s->cause == CAUSE_DENY)
        ASSERT(s->rule && s->operations != 0);
    if (s->holder_kind == HOLDER_KEYS)
        ASSERT(s->rule && s->rule->kind == DOCUMENT_PRODUCER);
    /* This also pays for compiling the permission, which is not divided into steps either. */
    if (!work_spend(x->transition->work, (uint64_t)2 * WORK_CHECK - WORK_LOOKUP))
        return;
    MEM_ROOM(x->out->item, x->out->n, x->out->cap, 16);
    x->out->item[x->out->n++] = *s;
}

struct slice difference_team_principal(struct difference_state *x, struct slice team)
{
    return slice_str(arena_printf(&x->out->arena, "team:%.*s", SLICE_FMT(team)));
}

/* ---- terms ---- */

static struct name_list list_of_one(const struct slice *name)
{
    return (struct name_list){(struct slice *)(uintptr_t)name, 1};
}

static struct name_list every_name(void)
{
    static const struct slice star = {(const uint8_t *)"*", 1};
    return list_of_one(&star);
}

/* What a Grant covers of one resource. A role without names applies to every name. An allow
 * includes the operations that its own imply, and a deny does not. */
static struct rule_scope scope_of_grant(const struct grant *g, enum access_resource resource,
                                        struct name_list names)
{
    const uint32_t of_cluster = 1U << ACCESS_CLUSTER_ACTION | 1U << ACCESS_IDEMPOTENT_WRITE;
    uint32_t operations = g->role ? access_role_operations(g->role, resource) : g->operations;
    bool is_for_all = g->role && g->topics.n + g->groups.n + g->transactional_ids.n == 0;
    if (!g->deny)
        operations = access_with_implied(operations);
    if (resource != ACCESS_CLUSTER)
        operations &= ~of_cluster;
    if (resource == ACCESS_TOPIC && g->personal)
        operations |= OPERATION_UNMASKED;
    if (is_for_all || (resource == ACCESS_CLUSTER && g->cluster))
        names = every_name();
    return (struct rule_scope){resource, names, operations};
}

struct rule_terms rule_terms_of(const struct document *d)
{
    if (!d)
        return (struct rule_terms){0};
    if (d->kind == DOCUMENT_PRODUCER)
        return (struct rule_terms){
            .holders = {[HOLDER_PRINCIPAL] = d->producer.principals,
                        [HOLDER_KEYS] = list_of_one(&d->name)},
            .scope = {{ACCESS_TOPIC, d->producer.topics, 1U << ACCESS_WRITE}}};
    ASSERT(d->kind == DOCUMENT_GRANT);
    const struct grant *g = &d->grant;
    return (struct rule_terms){
        .holders = {[HOLDER_PRINCIPAL] = g->principals, [HOLDER_ISSUER_GROUP] = g->issuer_groups},
        .scope = {scope_of_grant(g, ACCESS_TOPIC, g->topics),
                  scope_of_grant(g, ACCESS_GROUP, g->groups),
                  scope_of_grant(g, ACCESS_TRANSACTIONAL_ID, g->transactional_ids),
                  scope_of_grant(g, ACCESS_CLUSTER, (struct name_list){0})},
        .hosts = g->hosts,
        .denies = g->deny};
}

/* ---- what covers a permission ---- */

/* A prefix covers the names and prefixes that begin with it. A name covers only itself. */
static bool patterns_cover(struct name_list patterns, struct slice pattern)
{
    for (size_t i = 0; i < patterns.n; i++) {
        const struct slice wider = patterns.item[i];
        if (!pattern_is_prefix(wider) && slice_eq(pattern, wider))
            return true;
        if (pattern_is_prefix(wider) && slice_starts(pattern_stem(pattern), pattern_stem(wider)))
            return true;
    }
    return false;
}

/* Does `version`, which has the terms `t`, apply to the holder wherever s->rule does? */
static bool version_has_holder(const struct document *version, const struct rule_terms *t,
                               const struct access_item *s)
{
    if (!version)
        return false;
    ASSERT(version->kind == s->rule->kind && s->holder_kind <= HOLDER_KEYS);
    if (s->holder_kind == HOLDER_KEYS) /* its team decides who has them */
        return slice_eq(version->producer.team, s->rule->producer.team);
    if (version->kind == DOCUMENT_PRODUCER)
        return name_list_has(t->holders[s->holder_kind], s->holder);
    if (t->denies != s->rule->grant.deny || !access_hosts_cover(t->hosts, s->rule->grant.hosts))
        return false;
    return name_list_has(t->holders[s->holder_kind], s->holder) ||
           name_list_has_str(t->holders[HOLDER_PRINCIPAL], "*");
}

/* Do the names of `version` cover the item's? The prefixes of groups match less in the Grant of an
 * access request than in any other. */
static bool version_has_name(const struct view *before, const struct document *version,
                             struct name_list names, const struct access_item *s)
{
    if (!version || !patterns_cover(names, s->name))
        return false;
    if (s->resource != ACCESS_GROUP || !pattern_is_prefix(s->name))
        return true;
    ASSERT(version->kind == DOCUMENT_GRANT); /* a Producer names no groups */
    return !view_grant_is_requested(before, &version->grant) || grant_is_requested(&s->rule->grant);
}

static struct access_permission permission_of(const struct access_item *s)
{
    bool is_grant = s->rule->kind == DOCUMENT_GRANT;
    return (struct access_permission){.holder = s->holder,
                                      .is_issuer_group = s->holder_kind == HOLDER_ISSUER_GROUP,
                                      .resource = s->resource,
                                      .pattern = s->name,
                                      .operations = s->operations,
                                      .hosts =
                                          is_grant ? s->rule->grant.hosts : (struct name_list){0},
                                      .denies = is_grant && s->rule->grant.deny,
                                      .by = is_grant ? ACCESS_BY_GRANT : ACCESS_BY_PRODUCER};
}

/* A Producer allows writing. On a topic without a contract, a Grant does too. */
static bool could_write(const struct view *v, struct slice principal, struct slice topic)
{
    const struct view_topic *t = view_topic_live(v, topic);
    const struct access_question q = {.principal = principal,
                                      .need = {ACCESS_WRITE, ACCESS_TOPIC},
                                      .name = topic,
                                      .rules = v->access,
                                      .view = v};
    return view_principal_may_write(v, principal, topic) ||
           (t && !t->contract && v->access && access_allows(&q));
}

/* A principal that could write the topic gains nothing from a further Producer. */
static bool could_write_already(const struct view *before, const struct access_item *s)
{
    return s->rule->kind == DOCUMENT_PRODUCER && s->holder_kind == HOLDER_PRINCIPAL &&
           could_write(before, s->holder, s->name);
}

/* Another Grant that allows it already, or empty. The new Grant can outlive that one, so only a
 * prefix for the same holder counts, never for clearance, and only for a single name. A topic must
 * exist, so that its team sees the new Grant and can delete it. */
static struct slice approved_prefix(const struct view *before, const struct access_item *s)
{
    ASSERT(s->rule == s->change->now);
    struct access_permission permission = permission_of(s);
    if (s->rule->kind != DOCUMENT_GRANT || permission.denies ||
        s->operations & OPERATION_UNMASKED || pattern_is_prefix(s->name) ||
        (s->resource == ACCESS_TOPIC && !view_topic_live(before, s->name)))
        return SLICE_NULL;
    permission.only_prefixes = true;
    return access_covering_rule(before->access, &permission, NULL);
}

bool access_item_reaches(const struct view *before, const struct access_item *s, struct slice topic)
{
    ASSERT(s->resource == ACCESS_TOPIC && pattern_is_prefix(s->name));
    if (s->change->kind == DOCUMENT_TEAM) /* the rule is the same in both states */
        return true;
    const struct document *was = s->change->was;
    const struct rule_terms t = rule_terms_of(was);
    ASSERT(!was || t.scope[0].resource == ACCESS_TOPIC);
    struct access_item one = *s;
    one.name = topic;
    if (version_has_holder(was, &t, &one) && version_has_name(before, was, t.scope[0].names, &one))
        one.operations &= ~t.scope[0].operations;
    return one.operations != 0 && !could_write_already(before, &one);
}

const struct access_rules *difference_changed_rules(struct difference_state *x)
{
    if (x->changed_rules)
        return x->changed_rules;
    struct access_builder *b = access_begin(NULL);
    for (size_t i = 0; i < x->transition->changes_n; i++) {
        const struct document_change *c = &x->transition->change[i];
        if (c->now && (c->kind == DOCUMENT_GRANT || c->kind == DOCUMENT_PRODUCER))
            access_add(b, c->now);
    }
    return x->changed_rules = access_end(b);
}

/* The document that has the same effect in the second state, or empty: first an unchanged one, then
 * a new or changed one. Keys belong to one Producer, so no other can stand in for it. */
static struct slice remaining_rule(struct difference_state *x, const struct access_item *s)
{
    ASSERT(s->rule == s->change->was);
    const struct access_permission permission = permission_of(s);
    if (s->holder_kind == HOLDER_KEYS)
        return SLICE_NULL;
    struct slice name =
        access_covering_rule(x->before->access, &permission, &x->changed[s->rule->kind]);
    if (name.n == 0)
        name = access_covering_rule(difference_changed_rules(x), &permission, NULL);
    return name.n ? arena_copy(&x->out->arena, name) : SLICE_NULL;
}

/* ---- the difference ---- */

/* The beginning of an allow and the end of a deny are gains, and their opposites are losses. If
 * another rule has the same effect, the holder keeps what it has. */
static void add_permission(struct difference_state *x, struct access_item s)
{
    const bool begins = s.rule == s.change->now, allows = s.cause == CAUSE_ALLOW;
    if (s.operations == 0 || (begins && could_write_already(x->before, &s)))
        return;
    if (begins) {
        s.other = approved_prefix(x->before, &s);
        s.direction = allows ? DIRECTION_GAINS : DIRECTION_LOSES;
        ASSERT(allows || s.other.n == 0); /* a new deny always counts */
    } else {
        s.other = remaining_rule(x, &s);
        s.direction = allows ? DIRECTION_LOSES : DIRECTION_GAINS;
    }
    if (s.other.n > 0)
        s.direction = DIRECTION_KEEPS;
    difference_add(x, &s);
}

static size_t count_holders(const struct rule_terms *t)
{
    size_t n = 0;
    for (enum item_holder kind = 0; kind <= HOLDER_KEYS; kind++)
        n += t->holders[kind].n;
    return n;
}

/* For each holder of `own`, in the order of their kinds: does `version` apply to it too? The caller
 * frees the result. */
static bool *find_kept_holders(struct difference_state *x, struct access_item s,
                               const struct rule_terms *own, const struct document *version,
                               const struct rule_terms *t)
{
    bool *is_kept = mem_zalloc(count_holders(own) + 1, sizeof *is_kept), *next = is_kept;
    for (s.holder_kind = 0; version && s.holder_kind <= HOLDER_KEYS; s.holder_kind++)
        for (size_t i = 0; i < own->holders[s.holder_kind].n; i++) {
            (void)work_spend(x->transition->work, t->holders[s.holder_kind].n * WORK_COMPARISON);
            s.holder = own->holders[s.holder_kind].item[i];
            *next++ = version_has_holder(version, t, &s);
        }
    return is_kept;
}

/* `covered` are the operations that the other version has on the same name. They are no difference
 * for the holders to which it applies. */
static void add_holders(struct difference_state *x, struct access_item s,
                        const struct rule_terms *own, const bool *is_kept, uint32_t covered)
{
    const uint32_t operations = s.operations;
    for (enum item_holder kind = 0; kind <= HOLDER_KEYS; kind++)
        for (size_t i = 0; i < own->holders[kind].n; i++) {
            s.operations = *is_kept++ ? operations & ~covered : operations;
            if (!work_spend(x->transition->work, s.operations ? WORK_LOOKUP : WORK_COMPARISON))
                return;
            s.holder_kind = kind;
            s.holder = own->holders[kind].item[i];
            add_permission(x, s);
        }
}

/* Adds the permissions of `rule` that `version`, the document in the other state, lacks. */
static void add_uncovered(struct difference_state *x, const struct document_change *c,
                          const struct document *rule, const struct document *version)
{
    const struct rule_terms own = rule_terms_of(rule), t = rule_terms_of(version);
    struct access_item s = {
        .change = c, .rule = rule, .cause = own.denies ? CAUSE_DENY : CAUSE_ALLOW};
    bool *is_kept = find_kept_holders(x, s, &own, version, &t);
    for (size_t r = 0; r < RULE_RESOURCES; r++)
        for (size_t i = 0; i < own.scope[r].names.n; i++) {
            (void)work_spend(x->transition->work, t.scope[r].names.n * WORK_COMPARISON);
            s.resource = own.scope[r].resource;
            s.name = own.scope[r].names.item[i];
            s.operations = own.scope[r].operations;
            uint32_t covered = 0;
            if (version_has_name(x->before, version, t.scope[r].names, &s)) {
                ASSERT(t.scope[r].resource == s.resource);
                covered = t.scope[r].operations;
            }
            add_holders(x, s, &own, is_kept, covered);
        }
    mem_free(is_kept);
}

void difference_expect_rules(const struct access_transition *t)
{
    uint64_t permissions = 0;
    for (const struct document_change *c = t->change; c < t->change + t->changes_n; c++) {
        if ((c->kind != DOCUMENT_GRANT && c->kind != DOCUMENT_PRODUCER) || (c->was && c->now))
            continue;
        const struct rule_terms terms = rule_terms_of(c->now ? c->now : c->was);
        for (size_t r = 0; r < RULE_RESOURCES; r++)
            permissions +=
                terms.scope[r].operations ? count_holders(&terms) * terms.scope[r].names.n : 0;
    }
    work_expect_in_step(t->work, permissions * 2 * WORK_CHECK);
}

/* What only the new version has begins, and what only the old one has ends. */
void difference_of_rule(struct difference_state *x, const struct document_change *c)
{
    ASSERT(c->kind == DOCUMENT_GRANT || c->kind == DOCUMENT_PRODUCER);
    if (x->transition->work->is_exceeded)
        return;
    add_uncovered(x, c, c->now, c->was);
    add_uncovered(x, c, c->was, c->now);
}
