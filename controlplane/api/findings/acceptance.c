/* POST /v1/findings/accept and /v1/findings/revoke. */
#include "api/findings/findings.h"

#include "api/reason.h"
#include "catalogue/findings/acceptances.h"

enum { ACCEPTED_CAUSES_MAX = 1000 };

/* A member of another type has been read as empty. */
static bool is_acceptance_text(struct slice text)
{
    return text.n > 0 && !slice_find(text, '\0');
}

/* Returns SLICE_NULL after responding with the problem. */
static struct slice read_acceptance_key(struct api_ctx *x, struct slice code, struct slice name)
{
    const struct finding_row *row = finding_by_code(code);
    struct viewer viewer = api_viewer(x);
    if (!is_acceptance_text(code) || !is_acceptance_text(name) ||
        name.n > ACCEPTANCE_NAME_MAX_BYTES)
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
static bool read_reason_and_causes(struct api_ctx *x,
                                   const struct body_finding_accept_request *body,
                                   struct request *r)
{
    bool is_valid = !BODY_IS_INVALID(body, causes) && body->causes.n <= ACCEPTED_CAUSES_MAX;
    if (!is_acceptance_text(body->reason) || !api_is_reason(body->reason)) {
        api_problem(x, 422, "value.invalid", "reason must be one line of 1 to %d characters",
                    API_REASON_MAX);
        return false;
    }
    struct view_config *cause = arena_zalloc(&r->arena, ACCEPTED_CAUSES_MAX, sizeof *cause);
    r->reason = arena_copy(&r->arena, body->reason);
    r->audit.value = cause;
    for (size_t i = 0; is_valid && i < body->causes.n; i++) {
        is_valid = is_acceptance_text(body->causes.item[i]);
        cause[r->audit.values_n++].name = arena_copy(&r->arena, body->causes.item[i]);
    }
    if (!is_valid)
        api_problem(x, 422, "value.invalid", "causes must be a list of at most %d texts",
                    ACCEPTED_CAUSES_MAX);
    return is_valid;
}

/* The members of a revocation are among those of an acceptance. */
static void change_acceptance(struct api_ctx *x, enum request_kind kind, body_type *type)
{
    struct json_doc doc = {0};
    const struct body_finding_accept_request *body = NULL;
    if (api_body(x, &doc) && api_has_known_members(x, &doc, type))
        body = API_READ(x, &doc, finding_accept_request);
    struct slice key = body ? read_acceptance_key(x, body->code, body->name) : SLICE_NULL;
    struct request *r = key.p ? api_request_new(x, kind) : NULL;
    if (r && (kind == REQUEST_FINDING_REVOKE || read_reason_and_causes(x, body, r))) {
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
    change_acceptance(x, REQUEST_FINDING_ACCEPT, body_finding_accept_request_type);
}

void api_revoke_finding(struct api_ctx *x)
{
    change_acceptance(x, REQUEST_FINDING_REVOKE, body_finding_revoke_request_type);
}
