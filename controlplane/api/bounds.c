/* The limits of the caller's named token, and what the caller may see. */
#include "api/visible.h"
#include "catalogue/access/view_permits.h"

const struct access_bounds *api_bounds(const struct api_ctx *x)
{
    static const struct access_bounds nothing = {.role = ACCESS_ROLE_NONE};
    if (x->caller.via != CALLER_NAMED_TOKEN)
        return NULL;
    const struct view_token *t =
        x->token ? x->token : view_token_by_name(x->view, slice_str(x->caller.token));
    return t ? &t->bounds : &nothing;
}

struct access_question api_access_question(const struct api_ctx *x, struct access_need need,
                                           struct slice name)
{
    return (struct access_question){.principal = x->principal,
                                    .issuer_groups = issuer_groups_digests(&x->caller.groups),
                                    .need = need,
                                    .name = name,
                                    .host = access_host(slice_str(x->caller.address)),
                                    .root = caller_is_root(&x->caller),
                                    .bounds = api_bounds(x),
                                    .rules = x->view->access,
                                    .view = x->view};
}

struct viewer api_viewer(const struct api_ctx *x)
{
    const struct access_question q = api_access_question(x, (struct access_need){0}, SLICE_NULL);
    return viewer_of(&q, x->api->config.allows, x->arena);
}

enum visibility api_sees_named(struct viewer *s, enum document_kind kind, struct slice name)
{
    const struct view_document *d =
        s->all_documents ? NULL : view_document_by_name(s->caller.view, kind, name);
    return d ? viewer_sees_document(s, d->document) : VISIBLE_WHOLLY;
}

static bool is_operation(const struct api_ctx *x, const char *name)
{
    return x->route->operation && strcmp(x->route->operation, name) == 0;
}

/* SLICE_NULL unless the member is a string. The handler reports what is wrong with the body. */
static struct slice body_string(struct api_ctx *x, const char *member)
{
    struct json_doc doc = {0};
    struct slice text = SLICE_NULL;
    if (x->call->body.n > 0 && json_parse(&doc, x->call->body, NULL, NULL) == 0 &&
        json_type(&doc, 0) == JSON_OBJECT &&
        json_type(&doc, json_get(&doc, 0, member)) == JSON_STRING)
        text = json_string(&doc, json_get(&doc, 0, member), x->arena);
    json_free(&doc);
    return text;
}

bool api_manages_own_queue(struct api_ctx *x)
{
    if (!x->view || !x->view->access)
        return false;
    const struct access_question q = api_access_question(x, x->route->need, x->param[0]);
    if (is_operation(x, "startGroupRecords"))
        return view_is_own_webhook_api(&q, api_group_name(x), body_string(x, "topic"));
    if (is_operation(x, "getGroup") || is_operation(x, "startReset"))
        return view_is_own_webhook_group_api(&q, api_group_name(x));
    struct slice group = SLICE_NULL;
    if (is_operation(x, "beginRedrive") || is_operation(x, "getRedriveState") ||
        is_operation(x, "takeRedriveStep") || is_operation(x, "discardRecords"))
        group = api_query(x, "group");
    else if (is_operation(x, "startRedrive"))
        group = body_string(x, "group");
    const struct view_topic *dead = group.n ? view_dead_letters(x->view, x->param[0], group) : NULL;
    return dead && view_may_redrive_own_api(&q, dead->name);
}
