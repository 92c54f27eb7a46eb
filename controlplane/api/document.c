/* Documents as resources: teams, producers, policies, and what topics share with them. */
#include "api/handlers.h"
#include "api/visible.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "schema/messages.h"
#include "schema/pydantic.h"

#include <stdio.h>

/* ---- preparing: parse, compile, check the examples ---- */

static void add_prefix(struct document_errors *errors, size_t from, const char *prefix)
{
    for (size_t i = from; i < errors->n; i++) {
        struct document_error *e = &errors->item[i];
        char joined[sizeof e->pointer];
        size_t n = strlen(prefix), k = strlen(e->pointer);
        if (n + k >= sizeof joined)
            k = sizeof joined - n - 1;
        memcpy(joined, prefix, n);
        memcpy(joined + n, e->pointer, k);
        joined[n + k] = 0;
        memcpy(e->pointer, joined, n + k + 1);
    }
}

/* The command repairs pydantic's schemas in the files that it reads. A contract that has one as
 * pydantic wrote it keeps that until the file changes, because its readers and rules rely on it. */
static void keep_pydantic_schemas(struct document *d, const struct contract *old)
{
    struct slice own = old->value.schema_text;
    struct slice messages = schema_messages_find(SCHEMA_JSON, d->topic.value.schema_text);
    struct bytes listed = {0};
    /* An import also lists the channel's messages, which release 0.7.0 did not do. */
    if (own.n > 0 && messages.n > 0 && slice_find(messages, '\n') == NULL) {
        schema_messages_set(SCHEMA_JSON, own, messages, &listed);
        own = bytes_slice(&listed);
    }
    if (pydantic_is_repair_of(d->topic.value.schema_text, own))
        d->topic.value.schema_text = arena_copy(&d->arena, own);
    bytes_free(&listed);
    if (pydantic_is_repair_of(d->topic.key.schema_text, old->key.schema_text))
        d->topic.key.schema_text = arena_copy(&d->arena, old->key.schema_text);
}

static bool compile_schemas(const struct api_ctx *x, struct request_document *d,
                            struct document_errors *errors)
{
    const struct view_topic *t =
        d->document->kind == DOCUMENT_TOPIC ? view_topic_by_name(x->view, d->document->name) : NULL;
    struct arena arena;
    arena_init(&arena, 0);
    const struct document *old = t ? view_topic_document(t, &arena) : NULL;
    if (old && !t->deleted)
        keep_pydantic_schemas(d->document, &old->topic);
    int rc = document_compile_new(d->document, old, &d->schema, errors);
    arena_free(&arena);
    return rc == 0;
}

bool api_prepare_with(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                      const char *prefix, const struct defaults_source *defaults,
                      struct request_document *out, struct document_errors *errors)
{
    size_t from = errors->n;
    *out = (struct request_document){0};
    out->document = document_parse_with_defaults(doc, node, defaults, errors);
    bool ok = out->document != NULL;
    if (ok && out->document->kind == DOCUMENT_TOPIC &&
        out->document->topic.value.reference_names.n > 0)
        ok = api_put_references(x, out->document, errors);
    ok = ok && compile_schemas(x, out, errors);
    add_prefix(errors, from, prefix);
    return ok;
}

bool api_prepare_document(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                          const char *prefix, struct request_document *out,
                          struct document_errors *errors)
{
    struct defaults_source defaults = view_defaults(x->view);
    return api_prepare_with(x, doc, node, prefix, &defaults, out, errors);
}

/* ---- reading ---- */

void api_get_document(struct api_ctx *x, enum document_kind kind)
{
    api_answer_resource(x, kind, x->param[0], 200);
}

static struct slice document_name_at(const struct view *v, size_t i)
{
    return view_document_at(v, i)->name;
}

void api_list_documents(struct api_ctx *x, enum document_kind kind)
{
    int32_t limit;
    struct slice cursor, prefix = api_query(x, "prefix");
    if (!api_page(x, &limit, &cursor))
        return;
    struct json_writer w;
    api_begin_list(x, &w);
    struct slice next = SLICE_NULL;
    const struct view_document *last = NULL;
    struct viewer viewer = api_viewer(x);
    size_t from, n = view_documents_of(x->view, kind, &from);
    size_t start = api_page_start(x->view, from, from + n, document_name_at, cursor, prefix);
    for (size_t i = start; i < from + n; i++) {
        const struct view_document *d = view_document_at(x->view, i);
        if (!slice_starts(d->name, prefix))
            break;
        if (viewer_sees_document(&viewer, d->document) == VISIBLE_NOT)
            continue;
        if (limit-- == 0) {
            next = last->name;
            break;
        }
        api_write_visible(&w, &viewer, d);
        last = d;
    }
    json_end_array(&w);
    json_name(&w, "next");
    if (next.p)
        json_put_string(&w, next);
    else
        json_put_null(&w);
    json_end_object(&w);
}

/* ---- writing ---- */

/* Checks the kind and the name of an object in the body, if it has them. */
static bool agrees_with_path(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                             enum document_kind kind)
{
    for (uint32_t i = json_first(doc, object); i != JSON_NONE;
         i = json_sibling(doc, object, i + 1)) {
        bool is_kind = json_string_is(doc, i, SLICE_LIT("kind"));
        struct slice expected = is_kind ? slice_str(document_kind_name(kind)) : x->param[0];
        if ((is_kind || json_string_is(doc, i, SLICE_LIT("name"))) &&
            !json_string_is(doc, i + 1, expected)) {
            api_problem(x, 422, "name.mismatch",
                        "the %s in the body differs from the path; omit it or make them equal",
                        is_kind ? "kind" : "name");
            return false;
        }
    }
    return true;
}

/* The document with kind and name put in front, so that PUT /v1/teams/orders needs neither. */
static void complete_document(struct api_ctx *x, const struct json_doc *doc, uint32_t object,
                              enum document_kind kind, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "kind");
    json_put_cstr(&w, document_kind_name(kind));
    json_name(&w, "name");
    json_put_string(&w, x->param[0]);
    for (uint32_t i = json_first(doc, object); i != JSON_NONE;
         i = json_sibling(doc, object, i + 1)) {
        struct slice member = json_string(doc, i, x->arena);
        if (!slice_eq_str(member, "kind") && !slice_eq_str(member, "name")) {
            json_name_slice(&w, member);
            json_put_raw(&w, json_verbatim(doc, i + 1));
        }
    }
    json_end_object(&w);
}

static void on_put_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    api_answer_resource(x, p->kind, p->name, p->created_expected ? 201 : 200);
}

static bool resource_exists(struct api_ctx *x, enum document_kind kind, struct slice name)
{
    if (kind != DOCUMENT_TOPIC)
        return view_document_by_name(x->view, kind, name) != NULL;
    const struct view_topic *t = view_topic_by_name(x->view, name);
    return t && !t->deleted;
}

static void put_prepared(struct api_ctx *x, enum document_kind kind,
                         const struct request_document *prepared)
{
    struct request *r = api_request_new(x, REQUEST_APPLY);
    r->apply.documents = MEM_NEW(struct request_document);
    r->apply.documents[0] = *prepared;
    r->apply.documents_n = 1;
    if (!api_condition(x, r)) {
        request_free(r);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->kind = kind;
    p->name = arena_copy(&p->arena, x->param[0]);
    p->created_expected = !resource_exists(x, kind, x->param[0]);
    p->on_result = on_put_result;
    api_ask_catalogue(x, r, p);
}

void api_put_document(struct api_ctx *x, enum document_kind kind)
{
    struct json_doc body = {0}, whole = {0};
    struct bytes text = {0};
    struct document_errors errors = {0};
    struct request_document prepared = {0};
    struct err err = {0};
    if (!api_body(x, &body) || !agrees_with_path(x, &body, 0, kind))
        goto out;
    uint32_t node = api_document_in_body(x, kind, &body);
    if (node == JSON_NONE || (node != 0 && !agrees_with_path(x, &body, node, kind)))
        goto out;
    complete_document(x, &body, node, kind, &text);
    if (json_parse(&whole, bytes_slice(&text), NULL, &err)) {
        api_problem(x, 400, "body.malformed", "the body is not valid JSON: %s", err.msg);
    } else if (!api_prepare_document(x, &whole, 0, node ? "/document" : "", &prepared, &errors)) {
        api_problem_list(x, 422, "document.refused", "the document violates the listed rules",
                         &errors);
        document_free(prepared.document);
        schema_unref(prepared.schema);
    } else if (!api_may_write(x, prepared.document)) {
        document_free(prepared.document);
        schema_unref(prepared.schema);
    } else {
        put_prepared(x, kind, &prepared);
    }
out:
    document_errors_free(&errors);
    bytes_free(&text);
    json_free(&whole);
    json_free(&body);
}

void api_take_accept(struct api_ctx *x, struct request *r)
{
    struct slice text = api_query(x, "accept");
    if (!text.n)
        return;
    size_t n = 1;
    for (size_t i = 0; i < text.n; i++)
        n += text.p[i] == ',';
    r->accept.item = arena_zalloc(&r->arena, n, sizeof *r->accept.item);
    size_t from = 0;
    for (size_t i = 0; i <= text.n; i++) {
        if (i < text.n && text.p[i] != ',')
            continue;
        if (i > from)
            r->accept.item[r->accept.n++] =
                arena_copy(&r->arena, slice_of(text.p + from, i - from));
        from = i + 1;
    }
}

static void on_reported_deletion(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code || r->body.n == 0)
        api_no_content_with_version(x, p, r);
    else
        api_put_plan(x, r, false);
}

api_result_fn api_deletion_result(struct api_ctx *x)
{
    return slice_eq_str(api_query(x, "report"), "true") && x->consent.change == 0
               ? on_reported_deletion
               : api_no_content_with_version;
}

void api_delete_document(struct api_ctx *x, enum document_kind kind)
{
    struct request *r = api_request_new(x, REQUEST_DELETE);
    r->deletion.kind = kind;
    r->name = arena_copy(&r->arena, x->param[0]);
    api_take_accept(x, r);
    if (!api_condition(x, r)) {
        request_free(r);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->on_result = api_deletion_result(x);
    api_ask_catalogue(x, r, p);
}

#define DOCUMENT_HANDLERS(one, many, KIND)                                                         \
    void api_list_##many(struct api_ctx *x)                                                        \
    {                                                                                              \
        api_list_documents(x, KIND);                                                               \
    }                                                                                              \
    void api_get_##one(struct api_ctx *x)                                                          \
    {                                                                                              \
        api_get_document(x, KIND);                                                                 \
    }                                                                                              \
    void api_put_##one(struct api_ctx *x)                                                          \
    {                                                                                              \
        api_put_document(x, KIND);                                                                 \
    }                                                                                              \
    void api_delete_##one(struct api_ctx *x)                                                       \
    {                                                                                              \
        api_delete_document(x, KIND);                                                              \
    }
DOCUMENT_HANDLERS(team, teams, DOCUMENT_TEAM)
DOCUMENT_HANDLERS(producer, producers, DOCUMENT_PRODUCER)
DOCUMENT_HANDLERS(policy, policies, DOCUMENT_POLICY)
DOCUMENT_HANDLERS(grant, grants, DOCUMENT_GRANT)
DOCUMENT_HANDLERS(quota, quotas, DOCUMENT_QUOTA)
DOCUMENT_HANDLERS(webhook, webhooks, DOCUMENT_WEBHOOK)
DOCUMENT_HANDLERS(link, links, DOCUMENT_LINK)
