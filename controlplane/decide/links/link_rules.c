#include "decide/links/link_rules.h"

#include "base/json_value.h"
#include "catalogue/document_row.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/link_scope.h"
#include "decide/decide_level.h"

static void take_ownership(struct plan *p, enum document_kind kind, struct slice name,
                           struct slice link)
{
    struct row r = link_owner_row(kind, name, link, &p->arena);
    facts_put_any(&p->facts, &r);
}

static void end_ownership(struct plan *p, enum document_kind kind, struct slice name)
{
    struct row r = link_owner_row(kind, name, SLICE_NULL, &p->arena);
    facts_delete_any(&p->facts, &r);
}

static void forget_registry_secret(struct plan *p, struct slice link)
{
    struct row r = link_meta_row(META_KEY_LINK_REGISTRY_SECRET, link, SLICE_NULL, &p->arena);
    if (view_link_registry_secret(p->v, link).n > 0)
        facts_delete_any(&p->facts, &r);
}

/* --- requests of others --- */

static struct link_scopes *scopes_of_plan(struct plan *p)
{
    struct link_scopes *all = map_get(&p->marks, SLICE_LIT("~link scopes"));
    if (!all) {
        all = arena_zalloc(&p->arena, 1, sizeof *all);
        *all = (struct link_scopes){.view = p->v, .arena = &p->arena};
        map_put(&p->marks, SLICE_LIT("~link scopes"), all);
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
    return link.n > 0 && !p->r->owner_checked && view_allows(p->v, FEATURE_LINK_RULES) &&
                   view_document_by_name(p->v, DOCUMENT_LINK, link)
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
        take_ownership(p, kind, name, importing_link(p));
    else if (view_link_owner(p->v, kind, name).n > 0)
        end_ownership(p, kind, name);
}

/* If two links import the same ACL, neither may remove it. */
void link_rule_repeats(struct plan *p, const struct document *d)
{
    struct slice link = importing_link(p);
    struct slice owner = link.n > 0 ? view_link_owner(p->v, d->kind, d->name) : SLICE_NULL;
    if (owner.n > 0 && !slice_eq(owner, link) && link_grant_is_imported(d))
        end_ownership(p, d->kind, d->name);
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

void link_rules_release(struct plan *p, struct slice link)
{
    const struct link_document *l =
        &view_document_by_name(p->v, DOCUMENT_LINK, link)->document->link;
    forget_registry_secret(p, link);
    if (site_role_has_other_primary(p->v->site.status.role))
        return; /* the rows are the primary's */
    const struct link_scope *s = link_scope_of(p->v, l, &p->arena);
    for (size_t i = 0; i < s->owned_n; i++)
        end_ownership(p, s->owned[i]->kind, s->owned[i]->name);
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
        bool is_followed = link_standing_of(t, owner) == LINK_STANDING_FOLLOWED;
        if (is_followed && d->document->grant.deny)
            continue;
        end_ownership(p, d->kind, d->name);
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

/* --- requests of the link --- */

static bool reject_rules(struct plan *p, const char *why)
{
    outcome_set(p->out, ERR_CONFLICT, "link.changed", "%s: try again", why);
    return false;
}

/* No request can make the link grant a role, the cluster, or a topic that is not its own. */
static bool is_within_link(const struct link_scope *s, const struct document *d, bool is_carried)
{
    const struct grant *g = &d->grant;
    struct slice topic = link_grant_topic(d);
    if (d->kind == DOCUMENT_QUOTA)
        return link_scope_follows(s, d);
    if (g->role != ACCESS_ROLE_NONE || g->cluster || g->personal || link_grant_is_imported(d))
        return false;
    if (g->topics.n == 0)
        return link_scope_follows(s, d);
    return topic.n > 0 && link_standing_named(s->view, s->link->name, topic) ==
                              (is_carried ? LINK_STANDING_SETTLED : LINK_STANDING_FOLLOWED);
}

static bool put_followed(struct plan *p, const struct link_scope *s, const struct document *d,
                         bool is_carried)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    const char *mark = arena_printf(&p->arena, "~rule/%.*s", SLICE_FMT(d->name));
    if (!is_within_link(s, d, is_carried) || map_put(&p->marks, slice_str(mark), p))
        return reject_rules(p, "the link's topics have changed");
    if (old && !slice_eq(view_link_owner(p->v, d->kind, d->name), s->link->name))
        return reject_rules(p, "a document of this name has been created");
    plan_grant(p, -1, d);
    if (!old)
        take_ownership(p, d->kind, d->name, s->link->name);
    return true;
}

static bool put_all_followed(struct plan *p, const struct link_scope *s, enum document_kind kind,
                             const struct json_doc *doc, const char *member)
{
    uint32_t list = json_get(doc, 0, member);
    bool ok = true;
    for (uint32_t i = json_first_item(doc, list); ok && i != JSON_NONE;
         i = json_sibling(doc, list, i)) {
        struct document_errors errors = {0};
        struct document *d = document_parse(doc, i, &errors);
        if (!d || d->kind != kind)
            outcome_set(p->out, ERR_INVALID, "document.refused", "a %s is not valid: %s",
                        document_kind_name(kind), errors.n ? errors.item->detail : "its kind");
        ok = p->out->code == ERR_OK && put_followed(p, s, d, strcmp(member, "carry") == 0);
        document_errors_free(&errors);
        document_free(d);
    }
    return ok;
}

static void delete_all_followed(struct plan *p, const struct link_scope *s, enum document_kind kind,
                                const struct json_doc *doc)
{
    uint32_t list = json_get(doc, 0, "delete");
    for (uint32_t i = json_first_item(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice name = json_string_or_null(doc, i, &p->arena);
        const struct view_document *d = name.n ? view_document_by_name(p->v, kind, name) : NULL;
        const char *mark = d ? arena_printf(&p->arena, "~rule/%.*s", SLICE_FMT(name)) : NULL;
        if (!d || !slice_eq(view_link_owner(p->v, kind, name), s->link->name) ||
            !link_scope_follows(s, d->document) || map_put(&p->marks, slice_str(mark), p)) {
            (void)reject_rules(p, "the link's topics have changed");
            return;
        }
        plan_mark_gone(p, kind, d->name);
        plan_document_delete(p, -1, d);
        end_ownership(p, kind, d->name);
    }
}

/* The revision keeps a delayed request from undoing what a later one has read at the source. */
static void follow_documents(struct plan *p, const struct link_document *l, enum document_kind kind,
                             const struct json_doc *doc)
{
    const struct link_scope *s = link_scope_of(p->v, l, &p->arena);
    int64_t revision;
    if (!json_int64(doc, json_get(doc, 0, "revision"), &revision) ||
        (uint64_t)revision != link_scope_revision(s, kind))
        (void)reject_rules(p, "the link's documents have changed");
    else if (put_all_followed(p, s, kind, doc, "put") && put_all_followed(p, s, kind, doc, "carry"))
        delete_all_followed(p, s, kind, doc);
}

static void follow_source(struct plan *p, const struct view_document *d)
{
    static const char *const actions[LINK_RULES] = {"link.acls", "link.quotas", "link.schemas"};
    const struct request_link_rules *asked = &p->r->link_rules;
    const struct link_document *l = &d->document->link;
    enum link_rule rule = (enum link_rule)asked->rule;
    struct json_doc doc = {0};
    if (asked->version != d->version || rule >= LINK_RULES || !link_follows(l, rule))
        (void)reject_rules(p, "the Link has changed");
    else if (p->v->restore != RESTORE_NONE || link_awaits_access(p->v, l))
        (void)reject_rules(p, "the link is paused");
    else if (json_parse(&doc, asked->text, NULL, NULL) != 0 || json_type(&doc, 0) != JSON_OBJECT)
        outcome_set(p->out, ERR_INVALID, "value.invalid", "the request is malformed");
    else if (rule == LINK_SCHEMAS)
        decide_link_subject(p, l, &doc);
    else
        follow_documents(p, l, rule == LINK_ACLS ? DOCUMENT_GRANT : DOCUMENT_QUOTA, &doc);
    p->action = rule < LINK_RULES ? actions[rule] : "";
    json_free(&doc);
}

/* It becomes a header of HTTP requests. */
static bool is_registry_secret(struct slice secret)
{
    for (size_t i = 0; i < secret.n; i++)
        if (secret.p[i] < ' ' || secret.p[i] == 0x7f)
            return false;
    return secret.n > 0 && secret.n <= LINK_SECRET_MAX_BYTES;
}

static void set_registry_secret(struct plan *p, const struct link_document *l)
{
    struct slice secret = p->r->link_rules.text;
    struct row r = link_meta_row(META_KEY_LINK_REGISTRY_SECRET, l->name, secret, &p->arena);
    p->action = "link.set-secret";
    bytes_add_str(&p->detail, ",\"for\":\"registry\"");
    if (l->registry.n == 0)
        outcome_set(p->out, ERR_CONFLICT, "link.no-login", "the Link names no registry");
    else if (!is_registry_secret(secret))
        outcome_set(p->out, ERR_INVALID, "value.invalid",
                    "the secret of a registry must be one line of at most %d bytes: USER:PASSWORD, "
                    "or a token",
                    LINK_SECRET_MAX_BYTES);
    else
        facts_put_any(&p->facts, &r);
}

void decide_link_rules(struct plan *p)
{
    const struct view_document *d = view_document_by_name(p->v, DOCUMENT_LINK, p->r->name);
    if (!d)
        outcome_set(p->out, ERR_NOT_FOUND, "not-found", "there is no Link %.*s",
                    SLICE_FMT(p->r->name));
    if (!d || !plan_owner(p, -1, SLICE_NULL) || !plan_needs(p, FEATURE_LINK_RULES))
        return;
    p->strict = true;
    if (p->r->link_rules.sets_secret)
        set_registry_secret(p, &d->document->link);
    else
        follow_source(p, d);
    if (!p->target.n)
        p->target = slice_str(arena_printf(&p->arena, "Link/%.*s", SLICE_FMT(d->name)));
}
