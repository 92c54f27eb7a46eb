#include "decide/links/link_rules.h"

#include "catalogue/document_row.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/link_scope.h"
#include "decide/decisions.h"

void link_rules_hand_over(struct plan *p, struct slice link)
{
    const struct view_document *old =
        link.n ? view_document_by_name(p->v, DOCUMENT_LINK, link) : NULL;
    if (!old || site_role_has_other_primary(p->v->site.status.role) ||
        !marks_add(&p->marks, MARK_LINK_HANDED_OVER, link))
        return;
    const struct request_document *now = plan_document(p, DOCUMENT_LINK, link);
    const struct link_document *l = &old->document->link;
    const struct view_document **due = NULL;
    size_t n = link_due_for_handover(p->v, l, now ? &now->document->link.groups : &l->groups,
                                     &p->arena, &due);
    for (size_t i = 0; i < n; i++) {
        struct row r = link_owner_row(due[i]->kind, due[i]->name, link, &p->arena);
        r.cell[META_NUMBER].i = LINK_OWNER_HANDED_OVER;
        facts_put(&p->facts, &r, rows_rev(&p->c->rows, &r));
    }
}

void link_take_ownership(struct plan *p, enum document_kind kind, struct slice name,
                         struct slice link)
{
    struct row r = link_owner_row(kind, name, link, &p->arena);
    facts_put_any(&p->facts, &r);
}

void link_end_ownership(struct plan *p, enum document_kind kind, struct slice name)
{
    struct row r = link_owner_row(kind, name, SLICE_NULL, &p->arena);
    link_rules_hand_over(p, view_link_owner(p->v, kind, name)); /* first: it may write this row */
    facts_delete_any(&p->facts, &r);
}

static void forget_registry_secret(struct plan *p, struct slice link)
{
    struct row r = link_meta_row(META_KEY_LINK_REGISTRY_SECRET, link, SLICE_NULL, &p->arena);
    if (view_link_registry_secret(p->v, link).n > 0)
        facts_delete_any(&p->facts, &r);
}

static struct link_scopes *scopes_of_plan(struct plan *p)
{
    struct link_scopes *all = p->link_scopes;
    if (!all) {
        all = arena_zalloc(&p->arena, 1, sizeof *all);
        *all = (struct link_scopes){.view = p->v, .arena = &p->arena};
        p->link_scopes = all;
    }
    return all;
}

/* False if the same request ends the following. */
static bool goes_on_following(struct plan *p, struct slice link, enum document_kind kind)
{
    const struct request_document *now = plan_document(p, DOCUMENT_LINK, link);
    enum link_rule rule = kind == DOCUMENT_GRANT ? LINK_ACLS : LINK_QUOTAS;
    return now ? link_follows(&now->document->link, rule) : !plan_goes(p, DOCUMENT_LINK, link);
}

/* Only an administrator can read a source's ACLs, so nobody else imports them. */
static struct slice importing_link(struct plan *p)
{
    struct slice link = p->apply->imported_for;
    return link.n > 0 && !p->r->owner_checked && view_document_by_name(p->v, DOCUMENT_LINK, link)
               ? link
               : SLICE_NULL;
}

void link_rule_changes(struct plan *p, int index, const struct document *d)
{
    enum document_kind kind = d->kind;
    struct slice name = d->name;
    if (p->r->kind == REQUEST_LINK_RULES)
        return;
    const struct view_document *old = view_document_by_name(p->v, kind, name);
    const struct link_document *l = old ? link_scopes_follower(scopes_of_plan(p), old->document)
                                        : link_scopes_claimant(scopes_of_plan(p), d);
    if (l && goes_on_following(p, l->name, kind))
        plan_violation(p, index, VIOLATION_LINK_OWNED, "",
                       "the %s %.*s belongs to the link %.*s, which follows its source: make the "
                       "change there%s",
                       document_kind_name(kind), SLICE_FMT(name), SLICE_FMT(l->name),
                       kind == DOCUMENT_GRANT ? ", or add a Grant with another name" : "");
    else if (!old && importing_link(p).n > 0 && link_grant_is_imported(d))
        link_take_ownership(p, kind, name, importing_link(p));
    else if (view_link_owner(p->v, kind, name).n > 0)
        link_end_ownership(p, kind, name);
}

/* If two links import the same ACL, neither may remove it. */
void link_rule_repeats(struct plan *p, const struct document *d)
{
    struct slice link = importing_link(p);
    struct slice owner = link.n > 0 ? view_link_owner(p->v, d->kind, d->name) : SLICE_NULL;
    if (owner.n > 0 && !slice_eq(owner, link) && link_grant_is_imported(d))
        link_end_ownership(p, d->kind, d->name);
}

static size_t count_owned(const struct link_scope *s, enum document_kind kind, bool imported)
{
    size_t n = 0;
    for (size_t i = 0; i < s->owned_n; i++)
        n += s->owned[i]->kind == kind && link_grant_is_imported(s->owned[i]->document) == imported;
    return n;
}

static void tell_follow_changes(struct plan *p, const struct link_document *old,
                                const struct link_document *now)
{
    const struct link_scope *s = link_scope_of(p->v, old, &p->arena);
    size_t imported = count_owned(s, DOCUMENT_GRANT, true);
    if (!link_follows(old, LINK_ACLS) && link_follows(now, LINK_ACLS) && imported > 0)
        plan_impact(p, IMPACT_LINK_RULES, DOCUMENT_LINK, now->name, -1,
                    "the Grants that writ link import has created (%zu) are replaced by Grants "
                    "that cover only the link's topics and groups",
                    imported);
    for (enum link_rule rule = 0; rule < LINK_RULES; rule++)
        if (link_follows(old, rule) && !link_follows(now, rule))
            plan_impact(p, IMPACT_LINK_RULES, DOCUMENT_LINK, now->name, -1,
                        "the %s stay as they are, and no longer follow the source",
                        rule == LINK_ACLS ? "Grants" : link_rule_name(rule));
}

void link_rules_plan(struct plan *p, const struct link_document *old,
                     const struct link_document *now)
{
    if (link_follows(now, LINK_ACLS) && !p->v->access)
        plan_impact(p, IMPACT_LINK_RULES, DOCUMENT_LINK, now->name, -1,
                    "it follows ACLs, so it copies nothing until access control is on: writ access "
                    "on");
    if (!old)
        return;
    link_rules_hand_over(p, now->name);
    tell_follow_changes(p, old, now);
    if (slice_eq(old->registry, now->registry) && slice_eq(old->registry_ca, now->registry_ca))
        return;
    /* Otherwise a change of the document would send the secret to another server. */
    forget_registry_secret(p, now->name);
    if (view_link_registry_secret(p->v, now->name).n > 0 && now->registry.n > 0)
        plan_impact(p, IMPACT_LINK_NO_SECRET, DOCUMENT_LINK, now->name, -1,
                    "the registry changes, so its secret must be set again: writ link secret %.*s "
                    "--registry",
                    SLICE_FMT(now->name));
}

static void link_forget_subjects(struct plan *p, struct slice link)
{
    const char *prefix = meta_name(META_KEY_SUBJECT_OWNER);
    sqlite3_stmt *st = rows_query(&p->c->rows, "SELECT * FROM meta WHERE name GLOB ?");
    rows_bind_slice(st, 1, slice_str(arena_printf(&p->arena, "%s%.*s/*", prefix, SLICE_FMT(link))),
                    true);
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_META, &r);
        facts_delete_any(&p->facts, &r);
    }
    (void)sqlite3_finalize(st);
}

void link_rules_release(struct plan *p, struct slice link)
{
    const struct link_document *l =
        &view_document_by_name(p->v, DOCUMENT_LINK, link)->document->link;
    forget_registry_secret(p, link);
    if (site_role_has_other_primary(p->v->site.status.role))
        return; /* the rows are the primary's */
    const struct link_scope *s = link_scope_of(p->v, l, &p->arena);
    for (size_t i = 0; i < s->owned_n; i++)
        link_end_ownership(p, s->owned[i]->kind, s->owned[i]->name);
    link_forget_subjects(p, link);
    size_t grants = count_owned(s, DOCUMENT_GRANT, false);
    size_t quotas = count_owned(s, DOCUMENT_QUOTA, false);
    if (grants + quotas > 0)
        plan_impact(p, IMPACT_LINK_RULES, DOCUMENT_LINK, link, -1,
                    "its Grants (%zu) and Quotas (%zu) stay, as ordinary documents", grants,
                    quotas);
}

/* The allows of a followed topic must not pass to a new topic of that name. Its denies stay until
 * the link removes them, because the topic may be undeleted. */
void link_rules_topic_deleted(struct plan *p, const struct view_topic *t)
{
    size_t first = 0, n = t->link ? view_documents_of(p->v, DOCUMENT_GRANT, &first) : 0;
    for (size_t i = first; i < first + n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        struct slice owner = slice_eq(link_grant_topic(d->document), t->name)
                                 ? view_link_owner(p->v, d->kind, d->name)
                                 : SLICE_NULL;
        if (owner.n == 0 || plan_goes(p, d->kind, d->name) || plan_document(p, d->kind, d->name))
            continue;
        bool is_followed = link_relation_of(t, owner) == LINK_RELATION_FOLLOWED;
        if (is_followed && d->document->grant.deny)
            continue;
        link_end_ownership(p, d->kind, d->name);
        if (!is_followed)
            continue;
        struct row r = document_row(d->kind, d->name);
        facts_delete(&p->facts, &r, d->version);
        plan_change(p, "delete", d->kind, d->name, d->document, NULL);
    }
}

void link_rules_access_ends(struct plan *p)
{
    size_t first = 0, n = view_documents_of(p->v, DOCUMENT_LINK, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct link_document *l = &view_document_at(p->v, i)->document->link;
        if (link_follows(l, LINK_ACLS))
            plan_impact(p, IMPACT_LINK_RULES, DOCUMENT_LINK, l->name, -1,
                        "it stops copying, and every client can read what it has copied so far");
    }
}
