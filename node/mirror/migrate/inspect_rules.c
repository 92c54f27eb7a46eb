/* Checks what `follow` needs, and names what stays behind without it. */
#include "mirror/migrate/inspection.h"

#include "access/rules.h"
#include "catalogue/access/users.h"
#include "catalogue/links/link_scope.h"
#include "catalogue/links/source_schema.h"
#include "catalogue/schemas/subjects.h"
#include "mirror/migrate/follow_documents.h"
#include "mirror/migrate/follow_schemas.h"
#include "mirror/migrate/residents.h"

enum {
    SCHEMA_IDS_PER_STEP = 100,
    SCHEMA_IDS_MAX_MS = 30000, /* leaves time for the other checks */
};

/* The stored secret is sent only to the registry for which it was set. */
static struct slice stored_registry_secret(const struct inspection *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->link->name);
    return d && slice_eq(d->document->link.registry, x->link->registry) &&
                   slice_eq(d->document->link.registry_ca, x->link->registry_ca)
               ? view_link_registry_secret(x->view, x->link->name)
               : SLICE_NULL;
}

static void ask_for_own_ids(void *owner)
{
    struct inspection *x = owner;
    size_t n = view_schemas_n(x->view), end = x->same_ids_n + SCHEMA_IDS_PER_STEP;
    if (x->same_ids_n == n || gateway_now_ms(x->task.gateway) >= x->same_ids_until_ms) {
        x->after_registry(x);
        return;
    }
    for (; x->same_ids_n < n && x->same_ids_n < end; x->same_ids_n++) {
        const struct view_schema *s = view_schema_at(x->view, x->same_ids_n);
        if (s && s->context.n == 0)
            x->same_id[x->same_ids_n] =
                registry_ask(&x->registry, arena_printf(&x->task.arena, "/schemas/ids/%d", s->id));
    }
    registry_then(&x->registry, ask_for_own_ids);
}

/* Once the link follows schemas, its status names the IDs that collide. */
void inspect_ask_registry(struct inspection *x, task_step *next)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->link->name);
    registry_client_open(&x->registry, x->task.gateway, x->link, stored_registry_secret(x), x);
    if (link_follows(x->link, LINK_SCHEMAS) && !x->request.lists_acls)
        x->subjects = registry_ask_list(&x->registry, "/subjects?deleted=true", SIZE_MAX);
    if (!x->subjects || (d && link_follows(&d->document->link, LINK_SCHEMAS))) {
        registry_then(&x->registry, next);
        return;
    }
    x->same_id =
        arena_zalloc(&x->task.arena, view_schemas_n(x->view) + 1, sizeof(struct registry_reply *));
    x->same_ids_until_ms = gateway_now_ms(x->task.gateway) + SCHEMA_IDS_MAX_MS;
    x->after_registry = next;
    registry_then(&x->registry, ask_for_own_ids);
}

static bool has_registry_topic(const struct inspection *x)
{
    const struct wire_metadata_response *r = x->metadata->response;
    for (int32_t i = 0; i < r->topics_n; i++)
        if (slice_eq_str(r->topics[i].name, "_schemas"))
            return true;
    return false;
}

static void compare_own_ids(struct inspection *x)
{
    size_t unknown_n = view_schemas_n(x->view);
    for (size_t i = 0; i < x->same_ids_n; i++) {
        const struct registry_reply *r = x->same_id[i];
        struct source_schema schema;
        struct mirror_problem p;
        if (!r || r->problem)
            continue;
        unknown_n--;
        int32_t id = view_schema_at(x->view, i)->id;
        if (r->is_absent ||
            source_schema_read(&r->doc, 0, SLICE_LIT(""), &x->task.arena, &schema) ||
            view_schema_presence(x->view, SLICE_LIT(""), id, schema.identity) != SCHEMA_COLLIDES)
            continue;
        schemas_explain_collision(&p, id);
        findings_add(&x->findings, FINDING_ERROR, p.code, p.detail);
    }
    if (unknown_n > 0)
        FINDINGS_WARN(&x->findings, "link.unchecked",
                      "schema IDs of this cluster (%zu) were not compared; if the source uses one "
                      "of them for another schema, the records with that ID cannot be copied",
                      unknown_n);
}

void inspect_read_registry(struct inspection *x)
{
    struct findings *f = &x->findings;
    const struct registry_reply *r = x->subjects;
    if (r && r->problem)
        findings_add(f,
                     r->status == 401 && !x->registry.has_secret ? FINDING_WARNING : FINDING_ERROR,
                     r->problem->code, r->problem->detail);
    else if (r && r->is_absent)
        FINDINGS_ERROR(f, "link.registry", "%.*s is not a schema registry: it has no /subjects",
                       SLICE_FMT(x->link->registry));
    if (x->same_id)
        compare_own_ids(x);
    if (r || x->request.lists_acls)
        return;
    if (x->link->registry.n > 0)
        FINDINGS_WARN(f, "link.stays-behind",
                      "schemas stay behind until you run writ link import, and later ones until "
                      "the promotion, so consumers here may fail to decode records; add schemas "
                      "to follow");
    else if (has_registry_topic(x))
        FINDINGS_WARN(f, "link.stays-behind",
                      "the source has a schema registry (the topic _schemas), whose schemas stay "
                      "behind; set registry, and add schemas to follow");
}

void inspect_read_quotas(struct inspection *x)
{
    struct findings *f = &x->findings;
    struct mirror_problem p;
    bool follows = link_follows(x->link, LINK_QUOTAS);
    if (mirror_quotas_have_failed(x->quotas, &p)) {
        if (follows && !x->request.lists_acls)
            findings_add(f, FINDING_ERROR, p.code, p.detail);
        else if (!follows)
            FINDINGS_WARN(f, "link.stays-behind", "any quotas stay behind, and %s", p.detail);
        return;
    }
    const struct wire_describe_client_quotas_response *r = x->quotas->response;
    struct residents residents;
    residents_open(&residents, link_scope_of(x->view, x->link, f->arena), f->arena);
    for (int32_t i = 0; i < r->entries_n; i++) {
        struct quota q;
        const char *text = mirror_quota_text(&r->entries[i], f->arena);
        const char *why = mirror_convert_quota(&r->entries[i], &q);
        const char *conflict = why ? NULL : residents_quota_conflict(&residents, &q);
        if (!follows || why)
            FINDINGS_WARN(f, "link.stays-behind", "%s stays behind%s%s", text, why ? ": " : "; ",
                          why ? why : "add quotas to follow");
        else if (conflict && !x->request.lists_acls)
            FINDINGS_ERROR(f, "link.conflict", "%s is left out: %s", text, conflict);
        else if (slice_eq_str(q.principal, "*") || slice_eq_str(q.address, "*") ||
                 (q.principal.n == 0 && slice_eq_str(q.client_id, "*")))
            FINDINGS_WARN(f, "link.quota", "%s also limits the clients that are already here",
                          text);
    }
    residents_close(&residents);
}

/* A user that has nothing but a password looks like one that was created for the migration. */
static void warn_of_passwords(struct inspection *x, const struct rule_changes *c)
{
    struct residents r;
    residents_open(&r, c->scope, c->arena);
    for (size_t i = 0; i < c->n; i++) {
        const struct document *d = c->item[i].document;
        for (size_t k = 0; d && !d->grant.deny && k < d->grant.principals.n; k++) {
            struct slice user = d->grant.principals.item[k];
            if (!map_get(&r.admitted, user) && !access_patterns_fit(&x->link->shared.users, user) &&
                (view_credential(x->view, user, SCRAM_SHA_256) ||
                 view_credential(x->view, user, SCRAM_SHA_512)))
                FINDINGS_WARN(&x->findings, "link.user",
                              "the user %.*s exists here, and gets the permissions that this name "
                              "has at the source",
                              SLICE_FMT(user));
        }
    }
    residents_close(&r);
}

static void warn_of_open_copies(struct inspection *x, const struct grant *g)
{
    for (size_t i = 0; !g->deny && i < g->topics.n; i++)
        for (size_t k = 0; k < x->link->topics.n; k++)
            if (link_patterns_overlap(g->topics.item[i], x->link->topics.item[k]))
                FINDINGS_WARN(&x->findings, "link.acl-extra",
                              "the Grant %.*s also gives access to the link's topics",
                              SLICE_FMT(g->name));
}

/* Only the ACLs that are left out matter here, so the changes are discarded. */
void inspect_followed_acls(struct inspection *x, const struct wire_describe_acls_response *r)
{
    struct findings *f = &x->findings;
    struct link_scope *scope = link_scope_of(x->view, x->link, f->arena);
    scope->is_finished = false; /* the Link may select further topics */
    struct rule_changes c = {
        .scope = scope, .is_preview = true, .kind = DOCUMENT_GRANT, .arena = f->arena};
    (void)mirror_want_grants(&c, r, f);
    if (!x->request.lists_acls)
        warn_of_passwords(x, &c);
    rule_changes_free(&c);
    size_t first = 0, n = view_documents_of(x->view, DOCUMENT_GRANT, &first), others_n = 0;
    for (size_t i = first; i < first + n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        if (view_link_owner(x->view, d->kind, d->name).n > 0)
            continue;
        if (link_grant_is_imported(d->document))
            others_n++;
        else
            warn_of_open_copies(x, &d->document->grant);
    }
    if (others_n > 0)
        FINDINGS_WARN(f, "link.acl-extra",
                      "Grants named acl.* (%zu) do not belong to the link, so they stay in force "
                      "when ACLs are removed at the source",
                      others_n);
}
