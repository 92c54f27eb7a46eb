#include "api/bodies.h"

void api_respond(struct api_ctx *x, int status, struct body_value body)
{
    struct json_writer w;
    api_json(x, status, &w);
    body_write_value(&w, body);
}

struct body_integer_array api_missing_nodes(struct api_ctx *x, const struct api_part *part,
                                            size_t n)
{
    struct body_integer_array nodes = {0};
    for (size_t i = 0; i < n; i++)
        if (part[i].status != 200)
            *BODY_ADD(&nodes, x->arena) = part[i].node;
    return nodes;
}

bool api_has_known_members(struct api_ctx *x, const struct json_doc *doc, body_type *type)
{
    struct body_text_array names = {0};
    for (const struct body_row *m = type() + 1; m->name; m++)
        *BODY_ADD(&names, x->arena) = m->name;
    return api_known_members(x, doc, 0, names.item, names.n);
}

void *api_read_members(struct api_ctx *x, const struct json_doc *doc, body_type *type)
{
    return api_has_known_members(x, doc, type) ? body_read_doc(type, doc, x->arena) : NULL;
}

bool api_check_member(struct api_ctx *x, const struct body_source *request, const void *member)
{
    const struct body_row *m = body_member_row(request, member);
    enum body_kind kind = body_resolve(m)->kind;
    if (!body_member_is_in(request, member, request->invalid) &&
        (m->is_optional || body_member_is_in(request, member, request->given)))
        return true;
    api_problem(x, 422, "value.invalid", "%s must be %s", m->name,
                kind == BODY_BOOLEAN   ? "true or false"
                : kind != BODY_INTEGER ? "a string"
                : m->is_non_negative   ? "a non-negative integer"
                                       : "an integer");
    return false;
}

bool api_take_slice(struct api_ctx *x, const struct body_source *request,
                    const struct slice *member, struct slice *out)
{
    bool has_value = body_member_is_in(request, member, request->non_null);
    *out = has_value ? *member : SLICE_NULL;
    return !has_value || api_check_member(x, request, member);
}
