#include "mirror/migrate/residents.h"

#include "access/rules.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/tokens.h"

/* A pattern of groups or transactional IDs in a document. */
struct name_use {
    enum access_resource resource;
    struct slice pattern;
    const struct document *document;
    struct name_use *next;
};

static struct name_use *add_name_uses(struct residents *r, struct name_use *list,
                                      const struct document *d, enum access_resource resource,
                                      const struct name_list *patterns)
{
    for (size_t i = 0; i < patterns->n; i++) {
        struct name_use *use = arena_alloc(r->arena, sizeof *use);
        *use = (struct name_use){resource, patterns->item[i], d, list};
        list = use;
    }
    return list;
}

static struct name_use *add_grant_uses(struct residents *r, struct name_use *list,
                                       const struct document *d)
{
    list = add_name_uses(r, list, d, ACCESS_GROUP, &d->grant.groups);
    return add_name_uses(r, list, d, ACCESS_TRANSACTIONAL_ID, &d->grant.transactional_ids);
}

static const struct name_list *users_named_by(const struct document *d)
{
    return d->kind == DOCUMENT_GRANT      ? &d->grant.principals
           : d->kind == DOCUMENT_PRODUCER ? &d->producer.principals
           : d->kind == DOCUMENT_TEAM     ? &d->team.members
                                          : NULL;
}

static void note_link_grant(struct residents *r, const struct document *d)
{
    const struct grant *g = &d->grant;
    for (size_t i = 0; i < g->principals.n; i++) {
        struct slice who = g->principals.item[i];
        if (!g->deny)
            map_put(&r->admitted, who, r);
        if (g->groups.n + g->transactional_ids.n > 0)
            map_put(&r->given, who, add_grant_uses(r, map_get(&r->given, who), d));
    }
    if (!g->deny && g->principals.n == 1 && !link_scope_follows(r->scope, d))
        r->left = add_grant_uses(r, r->left, d);
}

static void note_listed_users(struct residents *r)
{
    const struct name_list *users = &r->scope->link->shared.users;
    r->prefixes.item = arena_zalloc(r->arena, users->n + 1, sizeof *r->prefixes.item);
    for (size_t i = 0; i < users->n; i++) {
        if (pattern_is_prefix(users->item[i]))
            r->prefixes.item[r->prefixes.n++] = users->item[i];
        else
            map_put(&r->listed, users->item[i], r);
    }
}

static bool is_user_listed(const struct residents *r, struct slice user)
{
    return map_get(&r->listed, user) || access_patterns_fit(&r->prefixes, user);
}

static bool is_user_shared(const struct residents *r, struct slice user)
{
    return map_get(&r->admitted, user) || is_user_listed(r, user);
}

/* The view has no compiled rules while access control is off. */
static bool is_resident_administrator(const struct residents *r, struct slice user)
{
    return map_get(&r->administrators, user) || access_administers(r->scope->view->access, user);
}

static void note_token_holder(struct residents *r, struct slice user)
{
    if (is_user_shared(r, user) || is_resident_administrator(r, user))
        return;
    map_put(&r->token_holders, user, r);
    if (r->unshared.n == 0)
        r->unshared = user;
}

static void note_resident_user(struct residents *r, struct slice user, const struct document *d)
{
    map_put(&r->users, user, (void *)d);
    if (r->unshared.n == 0 && !is_user_shared(r, user))
        r->unshared = user;
}

/* Administrators gain nothing by an ACL, and every cluster has one. */
static void note_resident_document(struct residents *r, const struct document *d)
{
    const struct name_list *users = users_named_by(d);
    bool is_grant = d->kind == DOCUMENT_GRANT;
    if (!users || (is_grant && d->grant.deny))
        return;
    if (is_grant && access_makes_administrators(&d->grant)) {
        for (size_t i = 0; i < users->n; i++)
            map_put(&r->administrators, users->item[i], r);
        return;
    }
    for (size_t i = 0; i < users->n; i++)
        if (!slice_eq_str(users->item[i], "*") && !slice_starts(users->item[i], SLICE_LIT("team:")))
            note_resident_user(r, users->item[i], d);
    for (size_t i = 0; is_grant && i < d->grant.issuer_groups.n; i++)
        note_resident_user(r, d->grant.issuer_groups.item[i], d);
    if (is_grant)
        r->own = add_grant_uses(r, r->own, d);
    else if (d->kind == DOCUMENT_PRODUCER)
        r->own = add_name_uses(r, r->own, d, ACCESS_GROUP, &d->producer.groups);
}

static bool is_link_grant(const struct link_scope *s, const struct document *d)
{
    return d->kind == DOCUMENT_GRANT &&
           slice_eq(view_link_owner(s->view, d->kind, d->name), s->link->name);
}

void residents_open(struct residents *r, const struct link_scope *s, struct arena *a)
{
    *r = (struct residents){.scope = s, .arena = a};
    note_listed_users(r);
    for (size_t i = 0; i < s->owned_n; i++)
        if (s->owned[i]->kind == DOCUMENT_GRANT)
            note_link_grant(r, s->owned[i]->document);
    for (size_t i = 0; i < s->view->documents_n; i++)
        if (!is_link_grant(s, view_document_at(s->view, i)->document))
            note_resident_document(r, view_document_at(s->view, i)->document);
    for (size_t i = 0; i < s->view->tokens_n; i++)
        if (!view_token_is_revoked(&s->view->token[i]))
            note_token_holder(r, s->view->token[i].principal);
}

void residents_close(struct residents *r)
{
    map_free(&r->users);
    map_free(&r->token_holders);
    map_free(&r->administrators);
    map_free(&r->listed);
    map_free(&r->admitted);
    map_free(&r->given);
}

uint64_t residents_revision(const struct view *v)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < v->documents_n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (users_named_by(d->document))
            sum += hash_bytes(d->name, d->version);
    }
    for (size_t i = 0; i < v->tokens_n; i++)
        sum += hash_bytes(v->token[i].principal, view_token_is_revoked(&v->token[i]));
    return sum;
}

static const char *namesake_text(const struct residents *r, struct slice user, const char *reason)
{
    return arena_printf(r->arena,
                        "%.*s is a user of this cluster (%s); if the source's rules should "
                        "apply to it, list it in shared.users",
                        SLICE_FMT(user), reason);
}

static const char *residents_user_conflict(const struct residents *r, struct slice principal)
{
    struct slice user = slice_eq_str(principal, "*") ? r->unshared : principal;
    if (user.n == 0 || is_user_shared(r, user))
        return NULL;
    const struct document *d = map_get(&r->users, user);
    if (!d)
        return map_get(&r->token_holders, user) ? namesake_text(r, user, "it has a token") : NULL;
    return namesake_text(
        r, user,
        arena_printf(r->arena, "%s %.*s", document_kind_name(d->kind), SLICE_FMT(d->name)));
}

/* For a deny or a quota. An administrator's allows pass unchecked, so they do not admit it. */
static const char *administrator_conflict(const struct residents *r, struct slice user)
{
    return user.n > 0 && !is_user_listed(r, user) && is_resident_administrator(r, user)
               ? namesake_text(r, user, "an administrator")
               : NULL;
}

const char *residents_quota_conflict(const struct residents *r, const struct quota *q)
{
    bool is_default =
        slice_eq_str(q->address, "*") || (q->principal.n == 0 && slice_eq_str(q->client_id, "*"));
    const char *why = residents_user_conflict(r, is_default ? SLICE_LIT("*") : q->principal);
    why = why ? why : administrator_conflict(r, q->principal);
    for (size_t i = 0; why && i < r->scope->owned_n; i++) {
        const struct document *d = r->scope->owned[i]->document;
        if (d->kind == DOCUMENT_QUOTA && slice_eq(d->quota.principal, q->principal) &&
            slice_eq(d->quota.client_id, q->client_id) && slice_eq(d->quota.address, q->address))
            return NULL;
    }
    return why;
}

/* A document that is applied later must not take away what a moved application relies on. */
static bool is_given_already(const struct residents *r, const struct permission *p)
{
    for (const struct name_use *use = map_get(&r->given, p->principal); use; use = use->next) {
        const struct grant *g = &use->document->grant;
        if (use->resource == p->resource && g->deny == p->denies &&
            link_pattern_contains(use->pattern, p->name) &&
            !(p->denies && p->operations & ~g->operations))
            return true;
    }
    return false;
}

static bool disturbs_use(const struct residents *r, const struct permission *p,
                         const struct name_use *use)
{
    const struct link_document *l = r->scope->link;
    const struct name_list *users = users_named_by(use->document);
    if (use->resource != p->resource || !link_patterns_overlap(use->pattern, p->name) ||
        link_patterns_contain(
            p->resource == ACCESS_GROUP ? &l->shared.groups : &l->shared.transactional_ids,
            link_pattern_contains(p->name, use->pattern) ? use->pattern : p->name))
        return false;
    bool is_named = false;
    for (size_t i = 0; i < users->n; i++)
        is_named |= slice_eq(users->item[i], p->principal) || slice_eq_str(users->item[i], "*");
    if (p->denies)
        return is_named || slice_eq_str(p->principal, "*") || map_get(&r->users, p->principal);
    /* A Grant on all names does not say which of them are in use. */
    return !is_named && (!slice_eq_str(use->pattern, "*") || slice_eq_str(p->name, "*"));
}

const char *residents_conflict(const struct residents *r, const struct permission *p)
{
    const char *why = p->denies || map_get(&r->admitted, p->principal)
                          ? NULL
                          : residents_user_conflict(r, p->principal);
    if (why || p->resource == ACCESS_TOPIC || is_given_already(r, p))
        return why;
    for (const struct name_use *use = r->own; use; use = use->next)
        if (disturbs_use(r, p, use))
            return arena_printf(r->arena, "it covers this cluster's own %.*s (%s %.*s); %s",
                                SLICE_FMT(use->pattern), document_kind_name(use->document->kind),
                                SLICE_FMT(use->document->name),
                                p->resource == ACCESS_GROUP
                                    ? "narrow the Link's groups, or list that in shared.groups"
                                    : "narrow the ACL, or list that in shared.transactional_ids");
    return p->denies ? administrator_conflict(r, p->principal) : NULL;
}

bool residents_would_revoke(const struct residents *r, const struct permission *p)
{
    if (!p->denies || p->resource == ACCESS_TOPIC || is_given_already(r, p))
        return false;
    for (const struct name_use *use = r->left; use; use = use->next)
        if (use->resource == p->resource && link_patterns_overlap(use->pattern, p->name) &&
            principals_overlap(use->document->grant.principals.item[0], p->principal))
            return true;
    return false;
}
