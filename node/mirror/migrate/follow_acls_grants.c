/* Narrows a source's ACLs to a link's topics and groups, and combines them into Grants. */
#include "base/mem.h"
#include "catalogue/access/team_names.h"
#include "mirror/migrate/acls.h"
#include "mirror/migrate/follow_documents.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/residents.h"
#include "policy/limits.h"

#include <stdlib.h>

struct narrowing {
    struct rule_changes *changes;
    const struct link_scope *scope;
    struct arena *arena;
    struct permission *item;
    size_t n, cap;
    struct map writers; /* who may write to a topic of the link -> struct slice * */
    bool is_too_large;
};

static void add_permission(struct narrowing *x, struct permission p)
{
    x->is_too_large |= x->n == RULES_PERMISSIONS_MAX;
    if (x->is_too_large ||
        (p.resource != ACCESS_TOPIC && !link_scope_follows_principal(x->scope, p.principal)))
        return;
    MEM_ROOM(x->item, x->n, x->cap, 64);
    x->item[x->n++] = p;
}

static struct permission permission_of_acl(const struct acl *acl, struct arena *a)
{
    struct slice user = acl->principal;
    (void)slice_take(&user, "User:");
    return (struct permission){
        .resource = (enum access_resource)acl->resource,
        .denies = acl->permission == ACL_DENY,
        .name = acl->pattern == ACL_PATTERN_PREFIXED
                    ? slice_str(arena_printf(a, "%.*s*", SLICE_FMT(acl->name)))
                    : acl->name,
        .host = acl->host,
        .principal = slice_eq_str(user, "ANONYMOUS") ? SLICE_LIT("anonymous") : user,
        .operations = acl->operation == ACL_OPERATION_ALL ? (uint32_t)ACCESS_ALL_OPERATIONS
                                                          : UINT32_C(1) << acl->operation};
}

static void note_writer(struct narrowing *x, bool denies, uint32_t operations, struct slice who)
{
    if (denies || !(operations & UINT32_C(1) << ACCESS_WRITE) || map_get(&x->writers, who))
        return;
    struct slice *copy = arena_alloc(x->arena, sizeof *copy);
    *copy = who;
    map_put(&x->writers, who, copy);
}

/* A prefix would also cover topics that this cluster has, or gets later. */
static void narrow_to_topics(struct narrowing *x, struct permission p, enum link_relation relation)
{
    const struct view *v = x->scope->view;
    struct slice pattern = p.name;
    for (size_t i = view_topic_find(v, pattern_stem(pattern)); i < v->topics_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (x->is_too_large || !access_pattern_fits(pattern, t->name))
            return;
        if (link_relation_of(t, x->scope->link->name) != relation)
            continue;
        p.name = t->name;
        add_permission(x, p);
        note_writer(x, p.denies, p.operations, p.principal);
    }
}

/* Returns whether the permission covers any of the link's topics. */
static bool preview_topics(struct narrowing *x, struct permission p)
{
    const struct link_document *l = x->scope->link;
    bool covers = false;
    for (size_t i = 0; i < l->topics.n; i++) {
        if (!link_patterns_overlap(l->topics.item[i], p.name) ||
            link_patterns_contain(&l->exclude, p.name))
            continue;
        add_permission(x, p);
        note_writer(x, p.denies, p.operations, p.principal);
        covers = true;
    }
    return covers;
}

static void preview_acl(struct narrowing *x, const struct acl *acl, struct findings *f)
{
    struct permission p = permission_of_acl(acl, x->arena);
    if (preview_topics(x, p) && !p.denies && pattern_is_prefix(p.name) &&
        p.operations & UINT32_C(1) << ACCESS_CREATE)
        FINDINGS_WARN(f, "link.acl",
                      "%s is narrowed to the copied topics: to create further ones here, as Kafka "
                      "Streams does, the user needs a Grant for the prefix",
                      mirror_acl_text(acl, x->arena));
}

static void narrow_to_groups(struct narrowing *x, struct permission p)
{
    const struct name_list *groups = &x->scope->link->groups;
    struct slice pattern = p.name;
    for (size_t i = 0; i < groups->n; i++) {
        p.name = link_pattern_contains(groups->item[i], pattern) ? pattern : groups->item[i];
        if (link_pattern_contains(pattern, p.name))
            add_permission(x, p);
    }
}

/* A Link selects no transactional IDs, so these are narrowed to its producers instead. */
static void narrow_to_writers(struct narrowing *x, struct permission p)
{
    if (map_get(&x->writers, SLICE_LIT("*")) || map_get(&x->writers, p.principal)) {
        add_permission(x, p);
        return;
    }
    bool is_for_everybody = slice_eq_str(p.principal, "*");
    for (struct map_iter it = {0}; is_for_everybody && map_next(&x->writers, &it);) {
        p.principal = *(const struct slice *)it.value;
        add_permission(x, p);
    }
}

/* An imported Grant is about to be removed, but a promoted topic must keep what it gave. */
static void carry_imported(struct narrowing *x, const struct grant *g)
{
    narrow_to_topics(x,
                     (struct permission){.resource = ACCESS_TOPIC,
                                         .denies = g->deny,
                                         .is_carried = true,
                                         .name = g->topics.item[0],
                                         .host = g->hosts.n ? g->hosts.item[0] : SLICE_LIT("*"),
                                         .principal = g->principals.item[0],
                                         .operations = g->operations},
                     LINK_RELATION_SETTLED);
}

static void consider_owned(struct narrowing *x)
{
    for (size_t i = 0; i < x->scope->owned_n; i++) {
        const struct document *d = x->scope->owned[i]->document;
        const struct grant *g = &d->grant;
        if (d->kind != DOCUMENT_GRANT || g->topics.n == 0 || g->principals.n == 0)
            continue;
        if (link_grant_is_imported(d))
            carry_imported(x, g);
        else if (!link_scope_follows(x->scope, d))
            for (size_t k = 0; k < g->principals.n; k++)
                note_writer(x, g->deny, g->operations, g->principals.item[k]);
    }
}

static void narrow_all(struct narrowing *x, const struct converted_acl *acl, size_t n,
                       struct findings *f)
{
    consider_owned(x);
    for (size_t i = 0; i < n; i++) {
        struct permission p = permission_of_acl(&acl[i].acl, x->arena);
        if (p.resource == ACCESS_TOPIC && x->changes->is_preview)
            preview_acl(x, &acl[i].acl, f);
        else if (p.resource == ACCESS_TOPIC)
            narrow_to_topics(x, p, LINK_RELATION_FOLLOWED);
        else if (p.resource == ACCESS_GROUP)
            narrow_to_groups(x, p);
        /* Whoever may write to a topic may use idempotence (KIP-679). */
        else if (p.resource == ACCESS_CLUSTER && acl[i].acl.operation != ACCESS_IDEMPOTENT_WRITE)
            FINDINGS_WARN(f, "link.acl", "%s is left out: ACLs on the cluster are not followed",
                          mirror_acl_text(&acl[i].acl, x->arena));
    }
    for (size_t i = 0; i < n; i++)
        if (acl[i].acl.resource == ACCESS_TRANSACTIONAL_ID)
            narrow_to_writers(x, permission_of_acl(&acl[i].acl, x->arena));
}

/* ---- Residents ---- */

/* One text stands for all topics, so that a wildcard does not give a finding for each. */
static const char *left_out_text(struct narrowing *x, const struct permission *p, const char *why)
{
    const char *on = p->resource == ACCESS_TOPIC
                         ? "topics"
                         : arena_printf(x->arena, "%s %.*s", access_resource_name(p->resource),
                                        SLICE_FMT(p->name));
    return arena_printf(x->arena, "%s User:%.*s on %s is left out: %s",
                        p->denies ? "deny" : "allow", SLICE_FMT(p->principal), on, why);
}

static bool is_withheld(struct narrowing *x, const struct residents *r, const struct permission *p,
                        struct findings *f)
{
    const char *why = residents_conflict(r, p);
    if (why) {
        const char *text = left_out_text(x, p, why);
        findings_add(f, FINDING_ERROR, "link.conflict", text);
        x->changes->conflict = x->changes->conflict ? x->changes->conflict : text;
    } else if (residents_would_revoke(r, p)) {
        why = "it would stop an application that has moved";
        findings_add(f, FINDING_WARNING, "link.acl", left_out_text(x, p, why));
    }
    return why != NULL;
}

/* Most operations imply one of the two that describe. */
static bool limits_allow(const struct permission *deny, const struct permission *allow)
{
    uint32_t implied = UINT32_C(1) << ACCESS_DESCRIBE;
    if (allow->operations & UINT32_C(1) << ACCESS_ALTER_CONFIGS)
        implied |= UINT32_C(1) << ACCESS_DESCRIBE_CONFIGS;
    return deny->resource == allow->resource && deny->operations & (allow->operations | implied) &&
           principals_overlap(deny->principal, allow->principal) &&
           link_patterns_overlap(deny->name, allow->name);
}

/* Without its denies, an allow would permit more here than at the source. This adds the parts of
 * the withheld denies that limit it, or returns false if one of these must be withheld too. */
static bool add_limits(struct narrowing *x, const struct residents *r,
                       const struct permission *allow, const struct permission *denied,
                       size_t denied_n)
{
    size_t before_n = x->n;
    for (size_t i = 0; i < denied_n; i++) {
        struct permission part = denied[i];
        if (!limits_allow(&part, allow))
            continue;
        if (slice_eq_str(part.principal, "*"))
            part.principal = allow->principal;
        if (link_pattern_contains(part.name, allow->name))
            part.name = allow->name;
        if (residents_conflict(r, &part) || residents_would_revoke(r, &part)) {
            x->n = before_n;
            return false;
        }
        add_permission(x, part);
    }
    return true;
}

/* On topics only the principal matters, so an ACL with a wildcard is reported once. */
static bool is_withheld_like(const struct permission *p, const struct permission *withheld)
{
    return p->resource == ACCESS_TOPIC && withheld->resource == ACCESS_TOPIC && !p->denies &&
           slice_eq(p->principal, withheld->principal);
}

static void protect_residents(struct narrowing *x, struct findings *f)
{
    struct residents r;
    struct permission *item = x->item, *denied = NULL, last = {0};
    size_t n = 0, denied_n = 0, denied_cap = 0;
    residents_open(&r, x->scope, x->arena);
    for (size_t i = 0; i < x->n; i++) {
        if (!is_withheld_like(&item[i], &last) && !is_withheld(x, &r, &item[i], f)) {
            item[n++] = item[i];
        } else if (item[i].denies) {
            MEM_ROOM(denied, denied_n, denied_cap, 8);
            denied[denied_n++] = item[i];
        } else {
            last = item[i];
        }
    }
    x->item = NULL;
    x->n = x->cap = 0;
    for (size_t i = 0; i < n && !x->is_too_large; i++) {
        const struct permission *p = &item[i];
        if (p->denies || p->resource == ACCESS_TOPIC || add_limits(x, &r, p, denied, denied_n))
            add_permission(x, *p);
        else
            findings_add(f, FINDING_WARNING, "link.acl",
                         left_out_text(x, p, "it overlaps a deny that is left out"));
    }
    mem_free(item);
    mem_free(denied);
    residents_close(&r);
}

/* ---- Grants ---- */

static int compare_targets(const struct permission *a, const struct permission *b)
{
    int order = a->resource != b->resource ? (int)a->resource - (int)b->resource
                                           : (int)a->denies - (int)b->denies;
    order = order ? order : slice_cmp(a->name, b->name);
    return order ? order : slice_cmp(a->host, b->host);
}

static int by_target_and_principal(const void *a, const void *b)
{
    const struct permission *x = a, *y = b;
    int order = compare_targets(x, y);
    return order ? order : slice_cmp(x->principal, y->principal);
}

static int by_target_and_operations(const void *a, const void *b)
{
    const struct permission *x = a, *y = b;
    int order = compare_targets(x, y);
    order = order ? order : (x->operations > y->operations) - (x->operations < y->operations);
    return order ? order : slice_cmp(x->principal, y->principal);
}

static void combine_operations(struct narrowing *x)
{
    size_t n = 0;
    if (x->n == 0)
        return;
    qsort(x->item, x->n, sizeof *x->item, by_target_and_principal);
    for (size_t i = 0; i < x->n; i++) {
        if (n > 0 && by_target_and_principal(&x->item[n - 1], &x->item[i]) == 0)
            x->item[n - 1].operations |= x->item[i].operations;
        else
            x->item[n++] = x->item[i];
    }
    x->n = n;
    qsort(x->item, x->n, sizeof *x->item, by_target_and_operations);
}

static struct name_list list_of_one(struct slice item, struct arena *a)
{
    struct name_list list = {arena_alloc(a, sizeof item), 1};
    list.item[0] = item;
    return list;
}

static struct name_list names_of_operations(uint32_t operations, struct arena *a)
{
    if (operations == (uint32_t)ACCESS_ALL_OPERATIONS)
        return list_of_one(SLICE_LIT("all"), a);
    struct name_list list = {arena_zalloc(a, ACCESS_OPERATIONS_N, sizeof *list.item), 0};
    for (enum access_operation op = ACCESS_READ; op < ACCESS_OPERATIONS_END; op++)
        if (operations >> op & 1)
            list.item[list.n++] = slice_str(access_operation_name(op));
    return list;
}

/* The n permissions differ only in their principals. */
static void want_grant(struct narrowing *x, const struct permission *p, size_t n)
{
    struct arena *a = x->arena;
    struct document d = {.kind = DOCUMENT_GRANT};
    struct grant *g = &d.grant;
    bool is_topic = p->resource == ACCESS_TOPIC;
    g->principals = (struct name_list){arena_zalloc(a, n, sizeof *g->principals.item), n};
    for (size_t i = 0; i < n; i++)
        g->principals.item[i] = p[i].principal;
    g->operations = p->operations;
    g->operation_names = names_of_operations(p->operations, a);
    g->deny = p->denies;
    *(is_topic                      ? &g->topics
      : p->resource == ACCESS_GROUP ? &g->groups
                                    : &g->transactional_ids) = list_of_one(p->name, a);
    if (!slice_eq_str(p->host, "*"))
        g->hosts = list_of_one(p->host, a);
    struct slice who = is_topic ? SLICE_LIT("") : p->principal;
    const char *key =
        arena_printf(a, "%d %d %d %u\n%.*s\n%.*s\n%.*s", p->resource, p->denies, p->is_carried,
                     p->operations, SLICE_FMT(p->name), SLICE_FMT(p->host), SLICE_FMT(who));
    rule_changes_want(x->changes, &d, slice_str(key), is_topic ? p->name : who, p->is_carried);
}

/* A topic's Grants stop following together, and those of groups and transactional IDs with their
 * principal. Only the former can therefore have several principals. */
static void want_all_grants(struct narrowing *x)
{
    for (size_t i = 0, n; i < x->n; i += n) {
        const struct permission *first = &x->item[i];
        size_t most = first->resource == ACCESS_TOPIC ? POLICY_LIST_MAX : 1;
        for (n = 1; n < most && i + n < x->n; n++)
            if (compare_targets(first, first + n) != 0 || first[n].operations != first->operations)
                break;
        want_grant(x, first, n);
    }
}

bool mirror_want_grants(struct rule_changes *c, const struct wire_describe_acls_response *r,
                        struct findings *f)
{
    struct narrowing x = {.changes = c, .scope = c->scope, .arena = c->arena};
    struct converted_acl *acl;
    size_t n = mirror_convert_acls(r, f, &acl);
    narrow_all(&x, acl, n, f);
    if (!x.is_too_large)
        protect_residents(&x, f);
    if (!x.is_too_large) {
        combine_operations(&x);
        want_all_grants(&x);
        rule_changes_finish(c);
    }
    map_free(&x.writers);
    mem_free(x.item);
    return !x.is_too_large;
}
