/* Compares the source's ACLs and users with this cluster. */
#include "mirror/migrate/inspection.h"

#include "catalogue/access/users.h"
#include "catalogue/features.h"
#include "mirror/migrate/follow_documents.h"
#include "sasl/sasl.h"

void inspect_ask_acls(struct inspection *x)
{
    static const struct wire_describe_user_scram_credentials_request users = {.users_n = -1};
    x->acls = mirror_ask_acls(&x->task);
    x->quotas = mirror_ask_quotas(&x->task);
    if (x->request.lists_acls)
        x->users = task_ask_source(&x->task, SOURCE_ANY_BROKER,
                                   WIRE_DESCRIBE_USER_SCRAM_CREDENTIALS, &users);
}

/* The first topic that the ACL covers. `own` is sorted. */
static struct slice first_covered(const struct name_list *own, const struct acl *acl)
{
    size_t from = 0, to = own->n;
    while (from < to) { /* "*" sorts before every name */
        size_t middle = from + (to - from) / 2;
        if (slice_cmp(own->item[middle], acl->name) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from < own->n && mirror_acl_covers(acl, own->item[from]) ? own->item[from] : SLICE_NULL;
}

/* The source's ACLs were not written for the topics that this cluster has of its own. */
static void protect_own_topics(struct inspection *x)
{
    struct name_list own = {TASK_NEW(&x->task, struct slice, x->view->topics_n), 0};
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        bool is_copy = t->link ? t->link->link.n == 0 || slice_eq(t->link->link, x->link->name)
                               : link_selects_topic(x->link, t->name);
        if (t->kind == TOPIC_PLAIN && !is_copy)
            own.item[own.n++] = t->name;
    }
    size_t n = 0;
    for (size_t i = 0; i < x->grants_n; i++) {
        const struct acl *acl = &x->grant[i].acl;
        bool is_new = !view_document_by_name(x->view, DOCUMENT_GRANT, slice_str(x->grant[i].name));
        struct slice topic =
            is_new && acl->resource == ACCESS_TOPIC ? first_covered(&own, acl) : SLICE_NULL;
        if (topic.n == 0 || acl->permission == ACL_DENY)
            x->grant[n++] = x->grant[i];
        if (topic.n > 0)
            FINDINGS_WARN(
                &x->findings, "link.acl", "%s %s %.*s, which does not come from the source",
                mirror_acl_text(acl, &x->task.arena),
                acl->permission == ACL_DENY ? "also covers" : "is left out: it would also cover",
                SLICE_FMT(topic));
    }
    x->grants_n = n;
}

static void warn_of_extra(void *arg, const struct acl *acl)
{
    struct inspection *x = arg;
    struct bytes grant = {0};
    char name[ACL_GRANT_NAME_BYTES];
    if (acl_wrong(acl))
        return;
    acl_write_grant(acl, &grant, name);
    bytes_free(&grant);
    FINDINGS_WARN(&x->findings, "link.acl-extra",
                  "%s exists here but is not part of this import; if it is outdated, run writ "
                  "delete grant %s",
                  mirror_acl_text(acl, &x->task.arena), name);
}

static void find_extra_grants(struct inspection *x)
{
    struct map imported = {0};
    size_t from, n = view_documents_of(x->view, DOCUMENT_GRANT, &from);
    for (size_t i = 0; i < x->grants_n; i++)
        map_put(&imported, slice_str(x->grant[i].name), x);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        if (slice_starts(d->name, SLICE_LIT(ACL_GRANT_PREFIX)) && !map_get(&imported, d->name))
            acl_unfold(d->document, warn_of_extra, x);
    }
    map_free(&imported);
}

void inspect_read_acls(struct inspection *x)
{
    const struct wire_describe_acls_response *r = x->acls->response;
    struct findings *f = &x->findings;
    struct mirror_problem p;
    bool follows = link_follows(x->link, LINK_ACLS);
    if (r && r->error_code == WIRE_E_SECURITY_DISABLED && !follows) {
        if (x->view->access)
            FINDINGS_WARN(f, "link.access",
                          "the source has no ACLs, but its clients need Grants here");
        return;
    }
    if (mirror_acls_have_failed(x->acls, &p)) {
        findings_add(f, x->request.lists_acls || follows ? FINDING_ERROR : FINDING_WARNING, p.code,
                     p.detail);
        return;
    }
    x->grants_n = mirror_convert_acls(r, f, &x->grant);
    if (follows) {
        inspect_followed_acls(x, r);
        return;
    }
    if (x->grants_n > 0 && !x->request.lists_acls)
        FINDINGS_WARN(f, "link.stays-behind",
                      "the source's ACLs (%zu) stay behind until you run writ link import, and "
                      "their later changes and removals for good; add acls to follow",
                      x->grants_n);
    protect_own_topics(x);
    if (x->request.lists_acls)
        find_extra_grants(x);
    if (r->resources_n > 0 && !x->view->access)
        FINDINGS_WARN(f, "link.access",
                      "the source has ACLs, but every client may read the copies until you run "
                      "writ access on");
}

static void write_user(const struct inspection *x, struct slice user, struct map *seen,
                       struct json_writer *w)
{
    if (sasl_user_ok(user) && !slice_eq_str(user, "*") && !slice_eq_str(user, "ANONYMOUS") &&
        !slice_eq(user, x->link->source.login.user) &&
        !view_credential(x->view, user, SCRAM_SHA_256) &&
        !view_credential(x->view, user, SCRAM_SHA_512) && map_put(seen, user, seen) == NULL)
        json_put_string(w, user);
}

void inspect_write_acls(struct inspection *x, struct json_writer *w)
{
    const struct wire_describe_user_scram_credentials_response *users =
        x->users ? x->users->response : NULL;
    struct map seen = {0};
    json_member_text(w, "imported_for", x->link->name);
    json_name(w, "grants");
    json_begin_array(w);
    for (size_t i = 0; i < x->grants_n && !link_follows(x->link, LINK_ACLS); i++) {
        json_begin_object(w);
        json_member_cstr(w, "acl", mirror_acl_text(&x->grant[i].acl, &x->task.arena));
        json_name(w, "document");
        json_put_raw(w, x->grant[i].grant);
        json_end_object(w);
    }
    json_end_array(w);
    json_name(w, "users");
    json_begin_array(w);
    for (size_t i = 0; i < x->grants_n; i++) {
        struct slice user = x->grant[i].acl.principal;
        if (x->grant[i].acl.permission == ACL_ALLOW && slice_take(&user, "User:"))
            write_user(x, user, &seen, w);
    }
    for (int32_t i = 0; users && i < users->results_n; i++)
        write_user(x, users->results[i].user, &seen, w);
    json_end_array(w);
    map_free(&seen);
}
