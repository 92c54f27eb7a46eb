/* REQUEST_LINK_RULES. For Grants and Quotas, its text is
 *
 *   {"revision": N, "put": [DOCUMENT], "carry": [DOCUMENT], "delete": [NAME]}
 *
 * where "carry" has the Grants that replace imported ones on topics that no longer follow. */
#include "decide/links/link_rules.h"

#include "base/json_value.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/links/link_scope.h"
#include "decide/decisions.h"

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
    return topic.n > 0 && link_relation_named(s->view, s->link->name, topic) ==
                              (is_carried ? LINK_RELATION_SETTLED : LINK_RELATION_FOLLOWED);
}

static bool put_followed(struct plan *p, const struct link_scope *s, const struct document *d,
                         bool is_carried)
{
    const struct view_document *old = view_document_by_name(p->v, d->kind, d->name);
    if (!is_within_link(s, d, is_carried) || !marks_add(&p->marks, MARK_LINK_DOCUMENT, d->name))
        return reject_rules(p, "the link's topics have changed");
    if (old && !slice_eq(view_link_owner(p->v, d->kind, d->name), s->link->name))
        return reject_rules(p, "a document of this name has been created");
    link_rules_hand_over(p, s->link->name);
    plan_grant(p, -1, d);
    if (!old)
        link_take_ownership(p, d->kind, d->name, s->link->name);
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
        if (!d || !slice_eq(view_link_owner(p->v, kind, name), s->link->name) ||
            !link_scope_follows(s, d->document) ||
            !marks_add(&p->marks, MARK_LINK_DOCUMENT, d->name)) {
            (void)reject_rules(p, "the link's topics have changed");
            return;
        }
        plan_mark_gone(p, kind, d->name);
        plan_document_delete(p, -1, d);
        link_end_ownership(p, kind, d->name);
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
    plan_set_action(p, rule < LINK_RULES ? actions[rule] : "");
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
    plan_set_action(p, "link.set-secret");
    plan_add_detail(p, ",\"for\":\"registry\"");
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
    if (!d || !plan_owner(p, -1, SLICE_NULL))
        return;
    plan_require_same_version(p);
    if (p->r->link_rules.sets_secret)
        set_registry_secret(p, &d->document->link);
    else
        follow_source(p, d);
    if (!p->target.n)
        plan_set_target(p, slice_str(arena_printf(&p->arena, "Link/%.*s", SLICE_FMT(d->name))));
}
