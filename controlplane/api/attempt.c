/* Describes a rejected request for the audit log. Targets are named as they are for successful
 * changes, so that one query finds both. */
#include "api/attempt.h"
#include "api/accepts_loss.h"

#include "api/internal.h"
#include "base/json_value.h"
#include "catalogue/schemas/subjects.h"

#include <stdio.h>
#include <stdlib.h>

enum { NAME_MAX_BYTES = 255, KIND_MAX_BYTES = 30 };

/* ---- the request ---- */

static const char *resource_name(enum access_resource r)
{
    switch (r) {
    case ACCESS_TOPIC:
        return "Topic";
    case ACCESS_GROUP:
        return "Group";
    case ACCESS_TEAM:
        return "Team";
    case ACCESS_PRODUCER:
        return "Producer";
    case ACCESS_POLICY:
        return "Policy";
    case ACCESS_SUBJECT:
        return "Subject";
    case ACCESS_GRANT:
        return "Grant";
    case ACCESS_QUOTA:
        return "Quota";
    case ACCESS_WEBHOOK:
        return "Webhook";
    case ACCESS_SECRET:
        return "Token";
    default:
        return "Cluster";
    }
}

static void set_target(struct api_attempt *out, const char *kind, struct slice name)
{
    if (name.n)
        snprintf(out->target, sizeof out->target, "%s/%.*s", kind,
                 (int)(name.n < NAME_MAX_BYTES ? name.n : NAME_MAX_BYTES), (const char *)name.p);
}

/* The target of a decision on a proposal is the proposal's topic. */
static void target_proposal(struct api_ctx *x, struct api_attempt *out)
{
    long id = strtol(arena_strdup(x->arena, x->param[0]), NULL, 10);
    const struct view_proposal *v =
        id > 0 && id <= INT32_MAX ? view_proposal_by_id(x->view, (int32_t)id) : NULL;
    set_target(out, v ? "Topic" : "Proposal", v ? v->topic : x->param[0]);
}

static void target_new_token(struct api_ctx *x, struct api_attempt *out)
{
    struct json_doc doc = {0};
    if (json_parse(&doc, x->call->body, NULL, NULL) == 0)
        set_target(out, "Token", json_get_text(&doc, 0, "name", x->arena));
    json_free(&doc);
}

static bool is_under(const struct api_route *r, const char *path)
{
    return slice_starts(slice_str(r->path), slice_str(path));
}

void attempt_describe(struct api_ctx *x, struct api_attempt *out)
{
    const struct api_route *r = x->route;
    /* These handlers check permissions themselves, based on the body or on the pending item. */
    bool decides = slice_eq_str(slice_str(r->method), "POST") &&
                   (is_under(r, "/v1/proposals/") || is_under(r, "/v1/changes/") ||
                    is_under(r, "/v1/erasures") || is_under(r, "/v1/personal/"));
    if (r->need.operation == ACCESS_DESCRIBE && !decides && r->handle != api_apply)
        return;
    out->action = r->operation;
    out->accepts_loss = r->handle == api_delete_group && api_accepts_loss(x);
    if (r->handle == api_apply) /* do not parse an unauthenticated caller's body */
        out->of_documents = caller_has_entered(&x->caller) || !x->api->config.token_required;
    else if (r->handle == api_add_token)
        target_new_token(x, out);
    else if (r->handle == api_put_access)
        set_target(out, "Access", SLICE_LIT("cluster"));
    else if (r->handle == api_delete_group)
        set_target(out, "Group", api_group_name(x));
    else if (r->handle == api_unused)
        set_target(out, "Principal", api_query(x, "principal"));
    else if (r->handle == api_registry)
        set_target(out, "Subject", api_registry_subject(x));
    else if (is_under(r, "/v1/users/"))
        set_target(out, "User", api_user_name(x));
    else if (is_under(r, "/v1/proposals/"))
        target_proposal(x, out);
    else
        set_target(out,
                   is_under(r, "/v1/changes/")       ? "Change"
                   : is_under(r, "/v1/links/")       ? "Link"
                   : is_under(r, "/v1/nodes/")       ? "Node"
                   : is_under(r, "/v1/join-tokens/") ? "JoinToken"
                                                     : resource_name(r->need.resource),
                   x->param[0]);
}

static void add_text(struct bytes *out, struct slice text, size_t most)
{
    if (text.n)
        bytes_add(out, text.p, strnlen((const char *)text.p, text.n < most ? text.n : most));
}

void api_attempt_documents(struct slice body, struct bytes *out)
{
    struct json_doc doc = {0};
    struct arena a;
    arena_init(&a, 0);
    bool parsed = json_parse(&doc, body, NULL, NULL) == 0;
    uint32_t list = parsed ? json_get(&doc, 0, "documents") : JSON_NONE;
    uint32_t i = json_first_item(&doc, list);
    for (size_t n = 0; i != JSON_NONE && n < API_DOCUMENTS_MAX;
         i = json_sibling(&doc, list, i), n++) {
        add_text(out, json_get_text(&doc, i, "kind", &a), KIND_MAX_BYTES);
        bytes_add_u8(out, '/');
        add_text(out, json_get_text(&doc, i, "name", &a), NAME_MAX_BYTES);
        bytes_add_u8(out, 0);
    }
    arena_free(&a);
    json_free(&doc);
}

/* ---- the response ---- */

/* Removes and returns the first entry of the list written by api_attempt_documents. */
static struct slice next_document(struct slice *documents)
{
    struct slice first = slice_str((const char *)documents->p);
    *documents = slice_of(documents->p + first.n + 1, documents->n - first.n - 1);
    return first;
}

/* Returns the document that a pointer like "/documents/3/topics" refers to, or an empty slice. */
static struct slice document_at(struct slice documents, const char *pointer)
{
    static const char begin[] = "/documents/";
    if (strncmp(pointer, begin, sizeof begin - 1) != 0)
        return SLICE_NULL;
    for (long index = strtol(pointer + sizeof begin - 1, NULL, 10); documents.n; index--) {
        struct slice one = next_document(&documents);
        if (index == 0)
            return one;
    }
    return SLICE_NULL;
}

/* Collects the documents that the problem's "errors" point at, each with its first error. */
static size_t take_pointed(const struct json_doc *doc, struct slice documents, struct arena *a,
                           struct api_refusal *out)
{
    size_t n = 0;
    uint32_t list = json_get(doc, 0, "errors");
    uint32_t i = json_first_item(doc, list);
    for (; i != JSON_NONE && n < API_REFUSALS_MAX; i = json_sibling(doc, list, i)) {
        struct slice target =
            document_at(documents, arena_strdup(a, json_get_text(doc, i, "pointer", a)));
        bool known = !target.n;
        for (size_t k = 0; k < n; k++)
            known |= slice_eq(out[k].target, target);
        if (!known)
            out[n++] = (struct api_refusal){target, json_get_text(doc, i, "code", a),
                                            json_get_text(doc, i, "detail", a)};
    }
    return n;
}

/* Does the name in "Kind/name" occur as a word in the sentence? */
static bool is_named(struct slice document, struct slice sentence)
{
    struct slice name = slice_str(strchr((const char *)document.p, '/') + 1);
    for (size_t from = 0, to; from < sentence.n; from = to + 1) {
        for (to = from; to < sentence.n && !strchr(" ,:;\"", sentence.p[to]); to++)
            ;
        if (name.n && slice_eq(slice_of(sentence.p + from, to - from), name))
            return true;
    }
    return false;
}

/* Collects the documents, attributing the overall problem to each. */
static size_t take_documents(struct slice documents, struct api_refusal whole, bool only_named,
                             struct api_refusal *out)
{
    size_t n = 0;
    while (documents.n && n < API_REFUSALS_MAX) {
        whole.target = next_document(&documents);
        if (!only_named || is_named(whole.target, whole.detail))
            out[n++] = whole;
    }
    return n;
}

size_t api_refusals_read(const struct api_response *r, const char *target, struct slice documents,
                         struct arena *a, struct api_refusal out[API_REFUSALS_MAX])
{
    struct api_refusal whole = {.target = slice_str(target)};
    struct json_doc doc = {0};
    size_t n = 0;
    if (!api_problem_read(r, a, &whole.code, &whole.detail))
        return 0;
    bool waits = slice_eq_str(whole.code, "change.waits");
    if (waits && slice_starts(whole.target, SLICE_LIT("Change/"))) /* the approval has succeeded */
        return 0;
    if (waits) /* not caused by any one document */
        documents = SLICE_NULL;
    if (json_parse(&doc, bytes_slice(&r->body), NULL, NULL) == 0) {
        n = take_pointed(&doc, documents, a, out);
        uint32_t list = json_get(&doc, 0, "errors");
        uint32_t first = json_first_item(&doc, list);
        if (first != JSON_NONE) { /* more informative than "1 violation" */
            whole.code = json_get_text(&doc, first, "code", a);
            whole.detail = json_get_text(&doc, first, "detail", a);
        }
    }
    json_free(&doc);
    if (!n)
        n = take_documents(documents, whole, true, out);
    if (!n)
        n = take_documents(documents, whole, false, out);
    if (!n)
        out[n++] = whole;
    return n;
}
