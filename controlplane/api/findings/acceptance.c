/* POST /v1/findings/accept and /v1/findings/revoke. */
#include "api/findings/findings.h"

#include "api/reason.h"
#include "base/json_read.h"
#include "catalogue/acceptances.h"

enum { ACCEPTED_CAUSES_MAX = 1000 };

/* SLICE_NULL unless the member is a string without NUL. */
static struct slice acceptance_text(struct api_ctx *x, const struct json_doc *doc, uint32_t at)
{
    struct slice text =
        json_type(doc, at) == JSON_STRING ? json_string(doc, at, x->arena) : SLICE_NULL;
    return slice_find(text, '\0') ? SLICE_NULL : text;
}

/* Returns SLICE_NULL after responding with the problem. */
static struct slice read_acceptance_key(struct api_ctx *x, const struct json_doc *doc)
{
    struct slice code = acceptance_text(x, doc, json_get(doc, 0, "code"));
    struct slice name = acceptance_text(x, doc, json_get(doc, 0, "name"));
    const struct finding_row *row = finding_by_code(code);
    struct viewer viewer = api_viewer(x);
    if (code.n == 0 || name.n == 0 || name.n > ACCEPTANCE_NAME_MAX_BYTES)
        api_problem(x, 422, "value.invalid", "code must be a text, and name one of 1 to %d bytes",
                    ACCEPTANCE_NAME_MAX_BYTES);
    else if (!row)
        api_problem(x, 404, "finding.unknown", "there is no finding with this code");
    else if (row->object == FINDING_OF_CLUSTER && !slice_eq_str(name, FINDING_CLUSTER_NAME))
        api_problem(x, 404, "not-found", "the only object of %s is \"" FINDING_CLUSTER_NAME "\"",
                    row->code);
    else if (!api_sees_finding_object(&viewer, row->object, name))
        api_problem(x, 403, "access.denied", "%.*s may not see the findings of this object",
                    SLICE_FMT(x->principal));
    else
        return acceptance_key(row->code, finding_object_name(row->object), name, x->arena);
    return SLICE_NULL;
}

/* Returns false after responding with the problem. */
static bool read_reason_and_causes(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    struct slice reason = acceptance_text(x, doc, json_get(doc, 0, "reason"));
    uint32_t causes = json_get(doc, 0, "causes");
    bool is_valid = causes == JSON_NONE || (json_type(doc, causes) == JSON_ARRAY &&
                                            doc->node[causes].count <= ACCEPTED_CAUSES_MAX);
    if (!api_is_reason(reason)) {
        api_problem(x, 422, "value.invalid", "reason must be one line of 1 to %d characters",
                    API_REASON_MAX);
        return false;
    }
    struct view_config *cause = arena_zalloc(&r->arena, ACCEPTED_CAUSES_MAX, sizeof *cause);
    r->reason = arena_copy(&r->arena, reason);
    r->audit.value = cause;
    JSON_EACH (item, doc, is_valid ? causes : JSON_NONE) {
        struct slice text = acceptance_text(x, doc, item);
        is_valid &= text.n > 0;
        cause[r->audit.values_n++].name = arena_copy(&r->arena, text);
    }
    if (!is_valid)
        api_problem(x, 422, "value.invalid", "causes must be a list of at most %d texts",
                    ACCEPTED_CAUSES_MAX);
    return is_valid;
}

static void change_acceptance(struct api_ctx *x, enum request_kind kind)
{
    static const char *const members[] = {"code", "name", "reason", "causes"};
    bool accepts = kind == REQUEST_FINDING_ACCEPT;
    struct json_doc doc = {0};
    struct slice key = SLICE_NULL;
    if (api_body(x, &doc) && api_known_members(x, &doc, 0, members, accepts ? 4 : 2))
        key = read_acceptance_key(x, &doc);
    struct request *r = key.p ? api_request_new(x, kind) : NULL;
    if (r && (!accepts || read_reason_and_causes(x, &doc, r))) {
        struct api_pending *p = api_pending_new(x);
        r->name = arena_copy(&r->arena, key);
        p->on_result = api_no_content;
        api_ask_catalogue(x, r, p);
    } else if (r) {
        request_free(r);
    }
    json_free(&doc);
}

void api_accept_finding(struct api_ctx *x)
{
    change_acceptance(x, REQUEST_FINDING_ACCEPT);
}

void api_revoke_finding(struct api_ctx *x)
{
    change_acceptance(x, REQUEST_FINDING_REVOKE);
}
