/* DescribeAcls, CreateAcls, DeleteAcls (29 to 31). ACLs are a view of the documents that define
 * permissions (access/acl.h). Each ACL created here becomes its own Grant, and only such Grants
 * can be deleted here. */
#include "access/acl.h"
#include "kafka/access/checks.h"
#include "kafka/admin.h"
#include "kafka/handlers.h"

#include <stdlib.h>

static const char no_filter[] = "the filter has a type that does not exist";

/* A matching ACL and the document that defines it. Strings are in the row's arena. */
struct found {
    struct acl acl;
    enum document_kind kind;
    struct slice document;
};
struct search {
    const struct broker *b;
    const struct request_row *row;
    bool all; /* the client may see every ACL */
    struct arena *arena;
    struct acl filter;
    const struct view_document *at;
    struct found *item;
    size_t n, cap;
};

static void visit(void *arg, const struct acl *acl)
{
    struct search *s = arg;
    if (!acl_matches(&s->filter, acl) || !acl_is_visible(s->b, s->row, s->all, acl))
        return;
    MEM_ROOM(s->item, s->n, s->cap, 64);
    struct found *f = &s->item[s->n++];
    *f = (struct found){*acl, s->at->kind, arena_copy(s->arena, s->at->name)};
    f->acl.name = arena_copy(s->arena, acl->name);
    f->acl.principal = arena_copy(s->arena, acl->principal);
    f->acl.host = arena_copy(s->arena, acl->host);
}

/* The caller must free s->item. */
static void search(const struct broker *b, const struct request_row *row, struct search *s)
{
    s->b = b;
    s->row = row;
    s->all = access_lists_all(b, row, ACCESS_DESCRIBE) || access_is_administrator(b, row);
    for (size_t i = 0; i < b->view->documents_n; i++) {
        s->at = view_document_at(b->view, i);
        acl_unfold(s->at->document, visit, s);
    }
}

static bool filter_ok(const struct acl *f)
{
    return f->resource > 0 && f->pattern > 0 && f->pattern <= ACL_PATTERN_PREFIXED &&
           f->operation > 0 && f->permission > 0 && f->permission <= ACL_ALLOW;
}

/* ---- DescribeAcls ---- */

static int compare_resource(const struct acl *x, const struct acl *y)
{
    int cmp = x->resource != y->resource ? x->resource - y->resource : x->pattern - y->pattern;
    return cmp ? cmp : slice_cmp(x->name, y->name);
}

static int compare_found(const void *a, const void *b)
{
    const struct acl *x = &((const struct found *)a)->acl, *y = &((const struct found *)b)->acl;
    int cmp = compare_resource(x, y);
    if (cmp == 0)
        cmp = slice_cmp(x->principal, y->principal);
    return cmp ? cmp : x->operation - y->operation;
}

static void put_resources(struct request_row *row, const struct search *s,
                          struct wire_describe_acls_response *resp)
{
    resp->resources = arena_alloc(&row->arena, (s->n + 1) * sizeof *resp->resources);
    for (size_t from = 0, to; from < s->n; from = to) {
        const struct acl *first = &s->item[from].acl;
        for (to = from + 1; to < s->n && !compare_resource(first, &s->item[to].acl); to++)
            ;
        struct wire_describe_acls_response_resource *o = &resp->resources[resp->resources_n++];
        *o = wire_describe_acls_response_resource_default;
        o->resource_type = first->resource;
        o->resource_name = first->name;
        o->pattern_type = first->pattern;
        o->acls = arena_alloc(&row->arena, (to - from) * sizeof *o->acls);
        for (size_t i = from; i < to; i++) {
            const struct acl *a = &s->item[i].acl;
            o->acls[o->acls_n++] = (struct wire_describe_acls_response_acl){
                .principal = a->principal,
                .host = a->host,
                .operation = a->operation,
                .permission_type = a->permission,
            };
        }
    }
}

static void describe_acls_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_acls_request *req = row->request;
    struct wire_describe_acls_response resp = wire_describe_acls_response_default;
    struct search s = {.arena = &row->arena,
                       .filter = {.resource = req->resource_type_filter,
                                  .pattern = req->pattern_type_filter,
                                  .operation = req->operation,
                                  .permission = req->permission_type,
                                  .name = req->resource_name_filter,
                                  .principal = req->principal_filter,
                                  .host = req->host_filter}};
    resp.error_code = access_refused(b, row, ACCESS_DESCRIBE, ACCESS_GRANT, SLICE_NULL);
    if (resp.error_code) {
        resp.error_message = SLICE_LIT(ACCESS_REFUSED);
    } else if (!filter_ok(&s.filter)) {
        resp.error_code = WIRE_E_INVALID_REQUEST;
        resp.error_message = slice_str(no_filter);
    } else {
        search(b, row, &s);
        if (s.n)
            qsort(s.item, s.n, sizeof *s.item, compare_found);
        put_resources(row, &s, &resp);
    }
    mem_free(s.item);
    row_answer(b, row, &resp);
}

const struct handler handler_describe_acls = {
    .begin = describe_acls_begin,
};

/* ---- changes, sent as a single catalogue request ---- */

/* The Grants to write (name and JSON) or delete (value NULL). */
struct changes {
    struct request *request;
    struct view_config *item;
    size_t n, most;
};

static struct changes changes_new(size_t most)
{
    struct changes c = {.request = request_new(REQUEST_GRANTS), .most = most};
    c.request->grants.kind = DOCUMENT_GRANT;
    c.item = arena_alloc(&c.request->arena, (most + 1) * sizeof *c.item);
    return c;
}

static bool changes_add(struct changes *c, struct slice name, struct slice value)
{
    for (size_t i = 0; i < c->n; i++)
        if (slice_eq(c->item[i].name, name))
            return true;
    if (c->n == c->most)
        return false;
    struct arena *a = &c->request->arena;
    c->item[c->n++] =
        (struct view_config){arena_copy(a, name), value.p ? arena_copy(a, value) : SLICE_NULL};
    return true;
}

static void changes_send(struct broker *b, struct request_row *row, struct changes *c)
{
    const struct conn *conn = row->conn;
    c->request->grants.item = c->item;
    c->request->grants.n = c->n;
    /* Team members may also grant permissions, but only on what their team owns. */
    c->request->owner_checked = !access_is_administrator(b, row);
    if (conn)
        c->request->principal = arena_copy(&c->request->arena, conn_principal(conn));
    if (c->n) {
        admin_ask(b, row, 0, c->request);
    } else {
        request_free(c->request);
        admin_settle(row, 0, 0, NULL);
    }
    admin_wait(b, row, 0);
}

/* Audits a rejected ACL under its resource, because users do not know the generated Grant name. */
static void audit_acl(struct audit_refusals *audit, int8_t resource, struct slice name,
                      int16_t error, const char *message)
{
    const char *kind = resource == ACCESS_TOPIC              ? "Topic"
                       : resource == ACCESS_GROUP            ? "Group"
                       : resource == ACCESS_CLUSTER          ? "Cluster"
                       : resource == ACCESS_TRANSACTIONAL_ID ? "TransactionalId"
                                                             : "Any";
    audit_refused(audit, kind, name, error, message);
}

/* ---- CreateAcls ---- */

static struct acl acl_created(const struct wire_create_acls_request_creation *in)
{
    return (struct acl){.resource = in->resource_type,
                        .pattern = in->resource_pattern_type,
                        .operation = in->operation,
                        .permission = in->permission_type,
                        .name = in->resource_name,
                        .principal = in->principal,
                        .host = in->host};
}

static void create_acls_finish(struct broker *b, struct request_row *row)
{
    const struct wire_create_acls_request *req = row->request;
    const struct admin_item *all = &((const struct admin_work *)row->work)->item[0];
    bool refused = all->error == WIRE_E_CLUSTER_AUTHORIZATION_FAILED;
    struct wire_create_acls_response resp = wire_create_acls_response_default;
    resp.results = arena_alloc(&row->arena, (size_t)(req->creations_n + 1) * sizeof *resp.results);
    struct audit_refusals audit = {.b = b, .row = row};
    for (; resp.results_n < req->creations_n; resp.results_n++) {
        struct wire_create_acls_response_result *o = &resp.results[resp.results_n];
        struct acl acl = acl_created(&req->creations[resp.results_n]);
        const char *wrong = refused ? NULL : acl_wrong(&acl);
        *o = wire_create_acls_response_result_default;
        o->error_code = wrong ? WIRE_E_INVALID_REQUEST : all->error;
        o->error_message = text_or_null(wrong ? wrong : all->message);
        audit_acl(&audit, acl.resource, acl.name, o->error_code, wrong ? wrong : all->message);
    }
    row_answer(b, row, &resp);
}

static void create_acls_begin(struct broker *b, struct request_row *row)
{
    const struct wire_create_acls_request *req = row->request;
    int16_t refused = access_refused(b, row, ACCESS_ALTER, ACCESS_GRANT, SLICE_NULL);
    admin_begin(row, 1, create_acls_finish)->not_audited = true;
    if (refused || req->creations_n > BROKER_ADMIN_TOPICS_MAX) {
        admin_settle(row, 0, refused ? refused : WIRE_E_INVALID_REQUEST,
                     refused ? ACCESS_REFUSED : "too many items in one request: split the request");
        admin_wait(b, row, 0);
        return;
    }
    struct changes c = changes_new((size_t)req->creations_n);
    struct bytes text = {0};
    for (int32_t i = 0; i < req->creations_n; i++) {
        char name[ACL_GRANT_NAME_BYTES];
        struct acl acl = acl_created(&req->creations[i]);
        bytes_clear(&text);
        if (acl_wrong(&acl))
            continue;
        acl_write_grant(&acl, &text, name);
        changes_add(&c, slice_str(name), bytes_slice(&text));
    }
    bytes_free(&text);
    changes_send(b, row, &c);
}

const struct handler handler_create_acls = {
    .begin = create_acls_begin,
    .expire = admin_expire,
};

/* ---- DeleteAcls ---- */

struct delete_work {
    struct admin_work admin; /* must be first */
    struct wire_delete_acls_response resp;
};

static void delete_acls_finish(struct broker *b, struct request_row *row)
{
    const struct wire_delete_acls_request *req = row->request;
    struct delete_work *work = row->work;
    const struct admin_item *item = &work->admin.item[0];
    struct audit_refusals audit = {.b = b, .row = row};
    for (int32_t i = 0; item->error && i < work->resp.filter_results_n; i++) {
        struct wire_delete_acls_response_result *o = &work->resp.filter_results[i];
        o->error_code = item->error;
        o->error_message = text_or_null(item->message);
        o->matching_acls_n = 0;
        audit_acl(&audit, req->filters[i].resource_type_filter,
                  req->filters[i].resource_name_filter, item->error, item->message);
    }
    row_answer(b, row, &work->resp);
}

static void put_deleted(struct request_row *row, const struct found *f, struct changes *c,
                        struct wire_delete_acls_response_acl *o)
{
    *o = wire_delete_acls_response_acl_default;
    o->resource_type = f->acl.resource;
    o->resource_name = f->acl.name;
    o->pattern_type = f->acl.pattern;
    o->principal = f->acl.principal;
    o->host = f->acl.host;
    o->operation = f->acl.operation;
    o->permission_type = f->acl.permission;
    bool is_acl =
        f->kind == DOCUMENT_GRANT && slice_starts(f->document, SLICE_LIT(ACL_GRANT_PREFIX));
    if (is_acl && changes_add(c, f->document, SLICE_NULL))
        return;
    o->error_code = WIRE_E_INVALID_REQUEST;
    o->error_message = slice_str(
        is_acl ? arena_printf(&row->arena,
                              "one request deletes at most %zu ACLs: repeat it to delete the rest",
                              c->most)
               : arena_printf(&row->arena, "it is defined in the document %s/%.*s: change it there",
                              document_kind_name(f->kind), SLICE_FMT(f->document)));
}

static void delete_one(struct broker *b, struct request_row *row,
                       const struct wire_delete_acls_request_filter *in, struct changes *c,
                       struct wire_delete_acls_response_result *o)
{
    struct search s = {.arena = &row->arena,
                       .filter = {.resource = in->resource_type_filter,
                                  .pattern = in->pattern_type_filter,
                                  .operation = in->operation,
                                  .permission = in->permission_type,
                                  .name = in->resource_name_filter,
                                  .principal = in->principal_filter,
                                  .host = in->host_filter}};
    *o = wire_delete_acls_response_result_default;
    if (!filter_ok(&s.filter)) {
        o->error_code = WIRE_E_INVALID_REQUEST;
        o->error_message = slice_str(no_filter);
        return;
    }
    if (row->arena.used_bytes > BROKER_LISTED_BYTES) {
        o->error_code = WIRE_E_INVALID_REQUEST;
        o->error_message = SLICE_LIT("the response would be too large: send fewer filters");
        return;
    }
    search(b, row, &s);
    o->matching_acls = arena_alloc(&row->arena, (s.n + 1) * sizeof *o->matching_acls);
    for (size_t i = 0; i < s.n; i++)
        put_deleted(row, &s.item[i], c, &o->matching_acls[o->matching_acls_n++]);
    mem_free(s.item);
}

static void delete_acls_begin(struct broker *b, struct request_row *row)
{
    const struct wire_delete_acls_request *req = row->request;
    struct delete_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    int16_t refused = access_refused(b, row, ACCESS_ALTER, ACCESS_GRANT, SLICE_NULL);
    size_t n = (size_t)req->filters_n;
    work->admin = *admin_begin(row, 1, delete_acls_finish);
    work->admin.not_audited = true;
    work->resp = wire_delete_acls_response_default;
    work->resp.filter_results =
        arena_alloc(&row->arena, (n + 1) * sizeof(*work->resp.filter_results));
    row->work = work;
    struct changes c = changes_new(BROKER_ADMIN_TOPICS_MAX);
    for (size_t i = 0; i < n; i++) {
        struct wire_delete_acls_response_result *o =
            &work->resp.filter_results[work->resp.filter_results_n++];
        *o = wire_delete_acls_response_result_default;
        if (!refused)
            delete_one(b, row, &req->filters[i], &c, o);
    }
    if (!refused) {
        changes_send(b, row, &c);
        return;
    }
    request_free(c.request);
    admin_settle(row, 0, refused, ACCESS_REFUSED);
    admin_wait(b, row, 0);
}

const struct handler handler_delete_acls = {
    .begin = delete_acls_begin,
    .expire = admin_expire,
};
