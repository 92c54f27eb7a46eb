/* The catalogue as an AsyncAPI document. It is generated on a thread that can run slow work,
 * from the same view as the ETag. */
#include "api/internal.h"

#include "asyncapi/write.h"

static void on_document(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)r; /* its body becomes the response body */
    bool yaml = strcmp(p->route->operation, "getAsyncApiYaml") == 0;
    x->resp->status = 200;
    x->resp->content_type = yaml ? "application/yaml" : "application/json";
    api_field(x, "ETag", "%.*s", SLICE_FMT(p->item));
}

/* The scope must contain only topics that the caller may see. A caller that may not see all
 * topics must specify the ones it wants. */
static bool may_see(struct api_ctx *x, const struct asyncapi_scope *scope)
{
    bool all = api_sees_all_topics(x);
    for (size_t i = 0; !all && i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        bool wanted = t->contract && (!scope->team.p || slice_eq(t->contract->team, scope->team)) &&
                      (!scope->topic.p || access_pattern_fits(scope->topic, t->name));
        if (!wanted || api_sees_topic(x, t->name))
            continue;
        api_problem(
            x, 403, "access.denied",
            "%.*s may not view some of these topics: specify the topics, such as topic=shop.*",
            SLICE_FMT(x->principal));
        return false;
    }
    return true;
}

static void get_document(struct api_ctx *x, enum asyncapi_form form)
{
    struct asyncapi_scope scope = {.team = api_query(x, "team"), .topic = api_query(x, "topic")};
    char digest[ASYNCAPI_TAG_SIZE];
    if (!may_see(x, &scope))
        return;
    asyncapi_tag(x->view, &scope, form, digest);
    const char *tag = arena_printf(x->arena, "\"%s\"", digest);
    if (api_client_has(x, tag)) {
        x->resp->status = 304;
        api_field(x, "ETag", "%s", tag);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->item = arena_copy(&p->arena, slice_str(tag));
    p->question.view = view_ref(x->view);
    if (scope.team.p)
        p->question.team = arena_copy(&p->arena, scope.team);
    if (scope.topic.p)
        p->question.name = arena_copy(&p->arena, scope.topic);
    p->takes_body = true;
    p->on_reply = on_document;
    api_ask(x, p);
}

void api_get_asyncapi_json(struct api_ctx *x)
{
    get_document(x, ASYNCAPI_JSON);
}

void api_get_asyncapi_yaml(struct api_ctx *x)
{
    get_document(x, ASYNCAPI_YAML);
}
