/* Compiles documents into access rules. */
#include "access/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "policy/access/ownership.h"
#include "policy/access/unknown_groups.h"

#include <stdlib.h>

#define BIT(operation) (UINT32_C(1) << (operation))

/* The items of a part before it has an array: those of an earlier set, and a range of the
 * builder's. Principals that the same rules list have the same set, and then share one array. A
 * rule thus costs the sum of its principals and names, and not their product. */
struct item_set {
    size_t earlier; /* the index of a set; 0 is the empty one */
    size_t from, to;
    size_t items_n;              /* with the earlier ones */
    size_t extension;            /* the last set whose earlier set is this one, or 0 */
    const struct part *compiled; /* or NULL */
};

struct access_builder {
    struct access_rules *rules;
    struct item *item;
    size_t items_n, items_cap;
    struct item_set *set;
    size_t sets_n, sets_cap;
    struct part **part; /* those with items; until access_end, part->n is the index of a set */
    size_t parts_n, parts_cap;
};

struct access_builder *access_begin(access_team_of *team_of)
{
    struct access_builder *b = MEM_NEW(struct access_builder);
    struct access_rules *r = b->rules = MEM_NEW(struct access_rules);
    MEM_ROOM(b->set, b->sets_n, b->sets_cap, 64);
    b->set[b->sets_n++] = (struct item_set){0};
    r->team_of = team_of;
    atomic_init(&r->refs, 1);
    arena_init(&r->arena, 0);
    /* A fixed seed is safe: keys come from administrators and from authenticated principals, and
     * no one who could target a bucket can observe the response time. */
    map_init(&r->subjects, 0x9e3779b97f4a7c15);
    return b;
}

void access_set_origins(struct access_builder *b, access_origin_of *origin_of)
{
    b->rules->origin_of = origin_of;
}

void access_set_internal_topics(struct access_builder *b, access_internal_of *internal_of)
{
    b->rules->internal_of = internal_of;
}

void access_allow_anonymous(struct access_builder *b)
{
    b->rules->allows_anonymous = true;
    b->rules->has_team_logins = true; /* writ dev: as view_has_team_logins */
}

void access_set_team_rights(struct access_builder *b, access_team_may *team_may)
{
    b->rules->team_may = team_may;
}

void access_set_base(struct access_builder *b, const struct access_rules *rules)
{
    b->rules->base = access_ref(rules->base ? rules->base : rules);
}

void access_set_authors(struct access_builder *b, access_is_by_team *is_by_team)
{
    b->rules->is_by_team = is_by_team;
}

uint32_t access_with_implied(uint32_t operations)
{
    if (operations &
        (BIT(ACCESS_READ) | BIT(ACCESS_WRITE) | BIT(ACCESS_DELETE) | BIT(ACCESS_ALTER)))
        operations |= BIT(ACCESS_DESCRIBE);
    if (operations & BIT(ACCESS_ALTER_CONFIGS))
        operations |= BIT(ACCESS_DESCRIBE_CONFIGS);
    return operations;
}

static struct subject *subject_of(struct access_rules *set, struct slice principal)
{
    struct subject *s = map_get(&set->subjects, principal);
    if (s)
        return s;
    s = arena_zalloc(&set->arena, 1, sizeof *s);
    map_put(&set->subjects, principal, s);
    return s;
}

static void keep(struct arena *a, struct item *it)
{
    struct slice *host = it->hosts_n ? arena_zalloc(a, it->hosts_n, sizeof *host) : NULL;
    it->text = arena_copy(a, it->text);
    it->rule = arena_copy(a, it->rule);
    for (size_t i = 0; i < it->hosts_n; i++)
        host[i] = arena_copy(a, it->host[i]);
    it->host = host;
}

static void add_item(struct access_builder *b, struct slice pattern, struct item item)
{
    item.prefix = pattern.n > 0 && pattern.p[pattern.n - 1] == '*';
    item.text = slice_of(pattern.p, pattern.n - item.prefix);
    if (!item.deny)
        item.operations = access_with_implied(item.operations);
    keep(&b->rules->arena, &item);
    MEM_ROOM(b->item, b->items_n, b->items_cap, 64);
    b->item[b->items_n++] = item;
}

/* Gives the part the builder's items from this index on. */
static void extend_part(struct access_builder *b, struct part *part, size_t from)
{
    const size_t earlier = part->n, known = b->set[earlier].extension;
    if (earlier == 0) {
        MEM_ROOM(b->part, b->parts_n, b->parts_cap, 64); /* NOLINT(bugprone-sizeof-expression) */
        b->part[b->parts_n++] = part;
    }
    if (known == 0 || b->set[known].from != from) {
        MEM_ROOM(b->set, b->sets_n, b->sets_cap, 64);
        b->set[b->sets_n] =
            (struct item_set){.earlier = earlier,
                              .from = from,
                              .to = b->items_n,
                              .items_n = b->set[earlier].items_n + b->items_n - from};
        b->set[earlier].extension = b->sets_n++;
    }
    part->n = b->set[earlier].extension;
}

static void put_names(struct access_builder *b, const struct name_list *principals,
                      enum access_resource resource, const struct name_list *names, bool or_all,
                      struct item item)
{
    const size_t from = b->items_n;
    if (!item.operations || principals->n == 0 || (names->n == 0 && !or_all))
        return;
    for (size_t i = 0; i < names->n; i++)
        add_item(b, names->item[i], item);
    if (names->n == 0)
        add_item(b, SLICE_LIT("*"), item);
    for (size_t i = 0; i < principals->n; i++)
        extend_part(b, &subject_of(b->rules, principals->item[i])->part[part_of(resource)], from);
}

static void put_all(struct access_builder *b, const struct name_list *principals,
                    enum access_resource resource, struct item item)
{
    put_names(b, principals, resource, &(struct name_list){0}, true, item);
}

/* Resource types whose permissions do not apply to individual names. */
static const enum access_resource whole[] = {ACCESS_CLUSTER, ACCESS_TEAM,   ACCESS_PRODUCER,
                                             ACCESS_POLICY,  ACCESS_GRANT,  ACCESS_QUOTA,
                                             ACCESS_AUDIT,   ACCESS_SECRET, ACCESS_WEBHOOK};
enum { WHOLE_N = sizeof whole / sizeof *whole };

static bool is_for_all(enum access_role role)
{
    return role != ACCESS_ROLE_OWNER && role != ACCESS_ROLE_PRODUCER &&
           role != ACCESS_ROLE_CONSUMER;
}

static void add_role(struct access_builder *b, const struct grant *g, struct item item)
{
    bool all = is_for_all(g->role) && g->topics.n + g->groups.n + g->transactional_ids.n == 0;
    const struct {
        enum access_resource resource;
        const struct name_list *names;
    } named[] = {{ACCESS_TOPIC, &g->topics},
                 {ACCESS_GROUP, &g->groups},
                 {ACCESS_TRANSACTIONAL_ID, &g->transactional_ids}};
    for (size_t i = 0; i < sizeof named / sizeof *named; i++) {
        item.operations = access_role_operations(g->role, named[i].resource);
        item.stops_at_teams = named[i].resource == ACCESS_GROUP && grant_is_requested(g);
        put_names(b, &g->principals, named[i].resource, named[i].names, all, item);
    }
    /* A topic's owner may deny it to anyone, so such a deny must not affect other resources. */
    if (g->deny && g->topics.n + g->groups.n + g->transactional_ids.n)
        return;
    for (size_t i = 0; i < WHOLE_N; i++) {
        item.operations = access_role_operations(g->role, whole[i]);
        put_all(b, &g->principals, whole[i], item);
    }
}

bool access_patterns_fit(const struct name_list *patterns, struct slice name)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (access_pattern_fits(patterns->item[i], name))
            return true;
    return false;
}

uint32_t access_granted(const struct grant *g, struct slice topic)
{
    bool all = g->role != ACCESS_ROLE_NONE && is_for_all(g->role) &&
               g->topics.n + g->groups.n + g->transactional_ids.n == 0;
    if (!all && !access_patterns_fit(&g->topics, topic))
        return 0;
    return g->role == ACCESS_ROLE_NONE ? g->operations
                                       : access_role_operations(g->role, ACCESS_TOPIC);
}

bool access_grants_clearance(const struct grant *g, struct slice topic)
{
    return g->personal && (g->topics.n == 0 || access_patterns_fit(&g->topics, topic));
}

bool access_makes_administrators(const struct grant *g)
{
    bool all = g->role == ACCESS_ROLE_ADMINISTRATOR;
    return !g->deny && (g->principals.n || g->issuer_groups.n) &&
           (all || (g->cluster && g->operations & BIT(ACCESS_ALTER)));
}

static void add_grant(struct access_builder *b, const struct grant *g)
{
    struct item item = {.deny = g->deny,
                        .why = ACCESS_BY_GRANT,
                        .rule = g->name,
                        .host = g->hosts.item,
                        .hosts_n = g->hosts.n};
    if (g->personal) {
        item.operations = BIT(OPERATION_PERSONAL);
        put_names(b, &g->principals, ACCESS_TOPIC, &g->topics, true, item);
    }
    if (g->role != ACCESS_ROLE_NONE) {
        add_role(b, g, item);
        return;
    }
    item.operations = g->operations;
    item.is_acl = true;
    put_names(b, &g->principals, ACCESS_TOPIC, &g->topics, false, item);
    put_names(b, &g->principals, ACCESS_GROUP, &g->groups, false, item);
    put_names(b, &g->principals, ACCESS_TRANSACTIONAL_ID, &g->transactional_ids, false, item);
    /* In Kafka, cluster permissions control changes to ACLs, users and quotas. Monitoring tools
     * may describe the cluster, but that must not expose secrets or the audit log. */
    bool changes = g->deny || g->operations & BIT(ACCESS_ALTER);
    for (size_t i = 0; g->cluster && i < WHOLE_N; i++)
        if (changes || (whole[i] != ACCESS_SECRET && whole[i] != ACCESS_AUDIT))
            put_all(b, &g->principals, whole[i], item);
}

static void add_grant_to_group(struct access_builder *b, const struct grant *g, struct slice name)
{
    uint8_t digest[ISSUER_GROUP_BYTES];
    issuer_group_digest(name, digest);
    struct slice key = issuer_group_key(digest, arena_alloc(&b->rules->arena, GROUP_KEY_BYTES));
    struct grant one = *g;
    one.principals = (struct name_list){&key, 1};
    add_grant(b, &one);
}

static void add_grant_to_groups(struct access_builder *b, const struct grant *g)
{
    for (size_t i = 0; i < g->issuer_groups.n; i++)
        add_grant_to_group(b, g, g->issuer_groups.item[i]);
    if (grant_denies_issuer_groups(g))
        add_grant_to_group(b, g, ISSUER_GROUPS_UNKNOWN);
}

static bool lists_own_login(const struct producer *p)
{
    for (size_t i = 0; i < p->principals.n; i++)
        if (slice_eq(team_login_team(p->principals.item[i]), p->team))
            return true;
    return false;
}

/* Records whom the Producer's team has let write, for the limit of other teams' logins. */
static void add_other_logins(struct access_builder *b, const struct producer *p, struct item item)
{
    for (size_t i = 0; i < p->principals.n; i++) {
        const struct slice who = p->principals.item[i], team = team_login_team(who);
        if (team.n == 0 || slice_eq(team, p->team))
            continue;
        struct slice key =
            slice_str(arena_printf(&b->rules->arena, "team:%.*s" TEAM_PRODUCERS_MARK "%.*s",
                                   SLICE_FMT(p->team), SLICE_FMT(who)));
        put_names(b, &(struct name_list){&key, 1}, ACCESS_TOPIC, &p->topics, false, item);
    }
}

static void add_producer(struct access_builder *b, const struct producer *p)
{
    struct item item = {.why = ACCESS_BY_PRODUCER,
                        .rule = p->name,
                        .operations = access_role_operations(ACCESS_ROLE_PRODUCER, ACCESS_TOPIC)};
    put_names(b, &p->principals, ACCESS_TOPIC, &p->topics, false, item);
    if (lists_own_login(p)) {
        struct slice key = slice_str(
            arena_printf(&b->rules->arena, "team:%.*s" TEAM_PRODUCERS_MARK, SLICE_FMT(p->team)));
        put_names(b, &(struct name_list){&key, 1}, ACCESS_TOPIC, &p->topics, false, item);
    }
    add_other_logins(b, p, item);
    item.operations = access_role_operations(ACCESS_ROLE_PRODUCER, ACCESS_CLUSTER);
    put_all(b, &p->principals, ACCESS_CLUSTER, item);
}

static void add_team(struct access_builder *b, const struct team *t)
{
    struct access_rules *set = b->rules;
    struct slice key = slice_str(arena_printf(&set->arena, "team:%.*s", SLICE_FMT(t->name)));
    struct subject *team = subject_of(set, key);
    team->is_team = true;
    const char *any = arena_printf(&set->arena, TEAM_ANY_MEMBER "%.*s", SLICE_FMT(t->name));
    for (size_t i = 0; i <= t->members.n; i++) {
        struct subject *s = subject_of(set, i < t->members.n ? t->members.item[i] : slice_str(any));
        if (s->teams_n == s->teams_cap) {
            size_t cap = s->teams_cap ? 2 * s->teams_cap : 2;
            struct subject **teams = arena_zalloc(&set->arena, cap, sizeof(struct subject *));
            struct slice *names = arena_zalloc(&set->arena, cap, sizeof *names);
            for (size_t k = 0; k < s->teams_n; k++) {
                teams[k] = s->team[k];
                names[k] = s->team_name[k];
            }
            s->team = teams;
            s->team_name = names;
            s->teams_cap = cap;
        }
        s->team[s->teams_n] = team;
        s->team_name[s->teams_n++] = slice_of(key.p + 5, key.n - 5);
    }
}

void access_add(struct access_builder *b, const struct document *d)
{
    if (d->kind == DOCUMENT_GRANT) {
        add_grant(b, &d->grant);
        add_grant_to_groups(b, &d->grant);
    } else if (d->kind == DOCUMENT_PRODUCER) {
        add_producer(b, &d->producer);
    } else if (d->kind == DOCUMENT_TEAM) {
        add_team(b, &d->team);
    } else if (d->kind == DOCUMENT_POLICY) {
        b->rules->has_team_logins |= d->policy.team_logins >= 0;
    }
}

static int compare_items(const void *a, const void *b)
{
    const struct item *x = a, *y = b;
    int cmp = slice_cmp(x->text, y->text);
    return cmp ? cmp : slice_cmp(x->rule, y->rule);
}

/* Sets the `up` links, so that every pattern that matches a name is on the chain that starts at
 * the last item that sorts at or before the name. */
static void link_items(struct part *p)
{
    for (size_t i = 1; i < p->n; i++) {
        const struct item *it = &p->item[i];
        size_t k = i;
        while (k > 0) {
            const struct item *before = &p->item[k - 1];
            if (slice_eq(before->text, it->text) ||
                (before->prefix && slice_starts(it->text, before->text)))
                break;
            k = before->up;
        }
        p->item[i].up = (uint32_t)k;
    }
}

static struct part compile_set(struct access_builder *b, const struct item_set *set)
{
    struct part p = {.item = arena_zalloc(&b->rules->arena, set->items_n, sizeof *p.item),
                     .n = set->items_n};
    for (; set->items_n > 0; set = &b->set[set->earlier])
        memcpy(p.item + b->set[set->earlier].items_n, b->item + set->from,
               (set->to - set->from) * sizeof *p.item);
    for (const struct item *it = p.item; it < p.item + p.n; it++) {
        p.denies |= it->deny;
        p.has_hosts |= it->hosts_n > 0;
        p.operations |= it->deny ? 0 : it->operations;
    }
    qsort(p.item, p.n, sizeof *p.item, compare_items);
    link_items(&p);
    return p;
}

struct access_rules *access_end(struct access_builder *b)
{
    struct access_rules *rules = b->rules;
    for (size_t i = 0; i < b->parts_n; i++) {
        struct part *p = b->part[i];
        struct item_set *set = &b->set[p->n];
        *p = set->compiled ? *set->compiled : compile_set(b, set);
        set->compiled = p;
        rules->items_n += p->n;
    }
    rules->everybody = map_get(&rules->subjects, SLICE_LIT("*"));
    mem_free(b->item);
    mem_free(b->set);
    mem_free((void *)b->part);
    mem_free(b);
    return rules;
}

struct access_rules *access_ref(const struct access_rules *r)
{
    struct access_rules *mine = (struct access_rules *)(uintptr_t)r;
    if (mine)
        atomic_fetch_add_explicit(&mine->refs, 1, memory_order_relaxed);
    return mine;
}

static void free_rules(struct access_rules *r)
{
    map_free(&r->subjects);
    arena_free(&r->arena);
    mem_free(r);
}

void access_unref(const struct access_rules *r)
{
    struct access_rules *mine = (struct access_rules *)(uintptr_t)r;
    if (!mine || atomic_fetch_sub_explicit(&mine->refs, 1, memory_order_acq_rel) != 1)
        return;
    struct access_rules *base = mine->base;
    free_rules(mine);
    if (base && atomic_fetch_sub_explicit(&base->refs, 1, memory_order_acq_rel) == 1)
        free_rules(base);
}

size_t access_rules_n(const struct access_rules *r)
{
    return r ? r->items_n + (r->base ? r->base->items_n : 0) : 0;
}

struct slice access_team(const struct access_rules *r, struct slice principal, size_t i)
{
    const struct subject *s = r ? map_get(&with_teams(r)->subjects, principal) : NULL;
    return s && i < s->teams_n ? s->team_name[i] : SLICE_NULL;
}
