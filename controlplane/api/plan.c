/* POST /v1/plan and /v1/apply: a set of documents, judged as one change. */
#include "api/handlers.h"

#include "api/abridge.h"
#include "api/violations.h"
#include "base/check.h"
#include "base/mem.h"
#include "policy/plan_code.h"

#include <stdio.h>

static const char refused[] = "nothing was changed: the documents violate the listed rules";

static void free_documents(struct request_document *d, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        document_free(d[i].document);
        schema_unref(d[i].schema);
    }
    mem_free(d);
}

static bool take_documents(struct api_ctx *x, const struct json_doc *doc, struct request *r,
                           struct document_errors *errors)
{
    uint32_t list = json_get(doc, 0, "documents");
    if (list == JSON_NONE || json_type(doc, list) != JSON_ARRAY) {
        api_problem(x, 400, "field.missing", "\"documents\" must be an array of documents");
        return false;
    }
    uint32_t n = doc->node[list].count;
    if (n > API_DOCUMENTS_MAX) {
        api_problem(x, 413, "documents.too-many", "%u documents at once; at most %d", n,
                    API_DOCUMENTS_MAX);
        return false;
    }
    r->apply.documents = mem_zalloc(n ? n : 1, sizeof *r->apply.documents);
    r->apply.documents_n = n;
    bool ok = true;
    struct defaults_source defaults = api_defaults_after(x, doc, list, &r->apply);
    uint32_t i = json_first(doc, list);
    for (uint32_t k = 0; k < n; k++, i = json_sibling(doc, list, i)) {
        char prefix[32];
        snprintf(prefix, sizeof prefix, "/documents/%u", k);
        struct request_document *d = &r->apply.documents[k];
        ok &= d->document || api_prepare_with(x, doc, i, prefix, &defaults, d, errors);
    }
    return ok;
}

static bool take_options(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    static const char *const members[] = {"documents",  "prune",        "scope",      "accept",
                                          "if_version", "imported_for", API_ABRIDGED, "edition"};
    /* The last two occur only in the stored request of a pending change. One from 0.6.0 or 0.7.0
     * can state an edition, whose defaults are the present ones unless it is "none". */
    bool has_other_defaults = json_string_is(doc, json_get(doc, 0, "edition"), SLICE_LIT("none"));
    if (!api_known_members(x, doc, 0, members, !x->consent.change ? 6 : has_other_defaults ? 7 : 8))
        return false;
    r->apply.is_abridged = json_get(doc, 0, API_ABRIDGED) != JSON_NONE;
    uint32_t link = json_get(doc, 0, "imported_for");
    if (link != JSON_NONE && json_type(doc, link) != JSON_STRING) {
        api_problem(x, 400, "value.invalid", "\"imported_for\" must be the name of a Link");
        return false;
    }
    if (link != JSON_NONE)
        r->apply.imported_for = arena_copy(&r->arena, json_string(doc, link, x->arena));
    uint32_t prune = json_get(doc, 0, "prune"), scope = json_get(doc, 0, "scope"),
             version = json_get(doc, 0, "if_version");
    int64_t v = 0;
    if (version != JSON_NONE && json_type(doc, version) != JSON_NULL &&
        (!json_int64(doc, version, &v) || v < 0)) {
        api_problem(x, 400, "value.invalid", "\"if_version\" must be a catalogue version");
        return false;
    }
    r->if_version = (uint64_t)v;
    if (prune != JSON_NONE && json_type(doc, prune) != JSON_TRUE &&
        json_type(doc, prune) != JSON_FALSE) {
        api_problem(x, 400, "value.invalid", "\"prune\" must be true or false");
        return false;
    }
    r->apply.prune = json_type(doc, prune) == JSON_TRUE;
    if (json_type(doc, scope) == JSON_STRING) {
        r->apply.prune_scope = arena_copy(&r->arena, json_string(doc, scope, x->arena));
    } else if (json_type(doc, scope) != JSON_NULL) {
        api_problem(x, 400, "value.invalid", "\"scope\" must be a string: a name prefix");
        return false;
    }
    if (r->apply.prune && r->apply.prune_scope.n == 0 && !x->view->development) {
        api_problem(x, 422, "scope.missing",
                    "prune removes documents that are not in the request, so \"scope\" must give "
                    "the name prefix to prune");
        return false;
    }
    return api_take_guards(x, doc, json_get(doc, 0, "accept"), r);
}

void api_put_plan(struct api_ctx *x, const struct result *r, bool planning)
{
    if (r->code && !(planning && r->body.n && r->code == ERR_INVALID)) {
        api_problem_result(x, r);
        return;
    }
    struct json_writer w;
    api_json(x, 200, &w);
    violations_write_plan(r, &w);
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
}

static void on_plan_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    api_put_plan(x, r, x->route->handle == api_plan);
}

/* Where only examples are wrong the rest can be judged, so that people hear of all at once: an
 * example that lacks a new field would hide that the field breaks the schema. */
static bool judge_without_examples(struct request *r, const struct document_errors *errors)
{
    for (size_t i = 0; i < errors->n; i++)
        if (!plan_code_is(errors->item[i].code, VIOLATION_EXAMPLE_INVALID))
            return false;
    for (size_t i = 0; i < r->apply.documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        struct document_errors none = {0};
        if (d->document->kind != DOCUMENT_TOPIC || d->schema)
            continue;
        struct document copy = *d->document;
        copy.topic.value.examples.n = 0;
        bool ok = document_compile(&copy, &d->schema, &none) == 0;
        document_errors_free(&none);
        if (!ok)
            return false;
    }
    return errors->n > 0;
}

static void keep_errors(struct api_pending *p, const struct document_errors *errors)
{
    struct document_errors *kept = p->state = arena_alloc(&p->arena, sizeof *kept);
    size_t size = errors->n * sizeof *errors->item;
    *kept = *errors;
    kept->item = memcpy(arena_alloc(&p->arena, size), errors->item, size);
}

static void on_wrong_examples(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    api_problem_list_with(x, 422, "document.refused", refused, p->state, r);
}

static bool only_looks(const struct api_ctx *x)
{
    return x->token && view_token_only_looks(x->token);
}

/* Each document as if it came alone. What a prune deletes the catalogue finds, and looks at. */
static bool may_change(struct api_ctx *x, struct request *r)
{
    for (size_t i = 0; r->dry_run && i < r->apply.documents_n; i++)
        if (!api_may_read(x, r->apply.documents[i].document))
            return false;
    return (r->dry_run && only_looks(x)) || api_may_write_all(x, r);
}

static void change(struct api_ctx *x, bool dry_run)
{
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    if (!api_body(x, &doc))
        goto out;
    struct request *r = api_request_new(x, REQUEST_APPLY);
    r->dry_run = dry_run;
    r->owner_checked = r->owner_checked && !(dry_run && only_looks(x));
    bool options = take_options(x, &doc, r);
    bool good = options && take_documents(x, &doc, r, &errors);
    bool examples = options && !good && judge_without_examples(r, &errors);
    bool ok = (good || examples) && may_change(x, r) && api_condition(x, r);
    if (!ok) {
        if (errors.n)
            api_problem_list(x, 422, "document.refused", refused, &errors);
        free_documents(r->apply.documents, r->apply.documents_n);
        r->apply.documents = NULL;
        r->apply.documents_n = 0;
        request_free(r);
        goto out;
    }
    struct api_pending *p = api_pending_new(x);
    p->on_result = examples ? on_wrong_examples : on_plan_result;
    if (examples) {
        r->dry_run = true;
        keep_errors(p, &errors);
    }
    api_abridge(x, &doc, r);
    api_ask_catalogue(x, r, p);
out:
    document_errors_free(&errors);
    json_free(&doc);
}

void api_plan(struct api_ctx *x)
{
    change(x, true);
}

void api_apply(struct api_ctx *x)
{
    change(x, false);
}
