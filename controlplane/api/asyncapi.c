/* The catalogue as an AsyncAPI document. It is generated on a thread that can run slow work,
 * from the same view as the ETag. The nodes are first asked for their listeners, and then for the
 * flows. After each step the call begins again, with a line for each result so far as its body. */
#include "api/access/self_service.h"
#include "api/flows/flows.h"
#include "api/handlers.h"
#include "api/visible.h"

#include "asyncapi/write.h"
#include "base/check.h"
#include "base/json_read.h"
#include "catalogue/readers/declared_reads.h"
#include "catalogue/readers/topic_uses.h"
#include "policy/deprecation.h"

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
        if (!wanted || api_sees_contract(x, t->name))
            continue;
        api_problem(x, 403, "access.denied",
                    "%s%.*s may not view some of these topics: select others with --team or "
                    "--topic (in the API: team, topic)",
                    api_bounds(x) ? "this token of " : "", SLICE_FMT(x->principal));
        return false;
    }
    return true;
}

static struct slice name_of(const struct flow *f)
{
    return f->id.name.n ? f->id.name : f->id.principal;
}

static bool is_same_operation(const struct flow *a, const struct flow *b)
{
    return a->id.kind == b->id.kind && slice_eq(name_of(a), name_of(b));
}

/* Anonymous clients share one operation, which can therefore have several services. */
static void put_services(struct api_ctx *x, struct json_writer *w, const struct api_flows *all,
                         const struct flow *const *flow, size_t n)
{
    struct map listed;
    map_init(&listed, (uint64_t)all->now_ms);
    json_name(w, "services");
    json_begin_array(w);
    for (size_t i = 0; i < n && is_same_operation(flow[0], flow[i]); i++) {
        struct service *s = &all->services[flow[i]->index].service;
        if (s->kind != SERVICE_NONE && w->out->n < API_PASSED_MAX / 2 &&
            !map_put(&listed, s->name, s))
            api_put_service(x, w, s);
    }
    json_end_array(w);
    map_free(&listed);
}

static void put_observed(struct api_ctx *x, struct json_writer *w, const struct api_flows *all,
                         const struct api_topic_flows *of)
{
    static const char *const kinds[FLOW_TRAFFIC_KINDS] = {"producer", "group", "consumer",
                                                          "http_reader"};
    const struct flow *last = NULL;
    for (size_t i = 0; i < of->n && w->out->n < API_PASSED_MAX / 2; i++) {
        const struct flow *f = of->flow[i];
        if ((last && is_same_operation(last, f)) || !api_flow_is_visible(x, f) ||
            (f->id.kind == FLOW_PRODUCER && f->total.records == 0))
            continue;
        last = f;
        json_begin_object(w);
        json_member_text(w, "topic", of->topic->name);
        json_member_cstr(w, "kind", kinds[f->id.kind]);
        json_member_text(w, "name", name_of(f));
        if (all->services)
            put_services(x, w, all, of->flow + i, of->n - i);
        json_end_object(w);
    }
}

/* Makes the call in p->again begin again, with this body. */
static void begin_with(struct api_ctx *x, struct api_pending *p, struct slice body)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    struct bytes first = p->again;
    bool decoded = api_call_decode(bytes_slice(&first), &call, field);
    ASSERT(decoded);
    call.body = body;
    p->again = (struct bytes){0};
    api_call_encode(&call, &x->caller, SLICE_NULL, &p->again);
    bytes_free(&first);
}

static void on_listeners(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                         size_t n)
{
    struct bytes body = {0};
    api_connection_write(x, part, n, &body);
    bytes_add_u8(&body, '\n');
    begin_with(x, p, bytes_slice(&body));
    bytes_free(&body);
}

static void on_flows(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    const bool *with_services = p->state;
    struct api_flows all;
    struct bytes body = {0};
    struct json_writer w;
    api_flows_merge(x, p, &all);
    if (*with_services)
        api_flows_find_services(x, &all);
    bytes_printf(&body, "%.*s\n", SLICE_FMT(p->question.asyncapi.connection));
    json_writer_init(&w, &body);
    json_begin_object(&w);
    api_put_missing(&w, part, n);
    json_name(&w, "flows");
    json_begin_array(&w);
    for (size_t i = 0; i < x->view->topics_n; i++) {
        struct api_topic_flows of = api_flows_of(x, &all, view_topic_at(x->view, i));
        if (of.n > 0 && asyncapi_includes(&p->question.asyncapi, of.topic) &&
            api_sees_topic(x, of.topic->name))
            put_observed(x, &w, &all, &of);
    }
    json_end_array(&w);
    json_end_object(&w);
    begin_with(x, p, bytes_slice(&body));
    bytes_free(&body);
    api_flows_free(&all);
}

static struct api_pending *pending_for(struct api_ctx *x, const struct asyncapi_scope *scope)
{
    struct api_pending *p = api_pending_new(x);
    p->question.asyncapi =
        (struct asyncapi_scope){.team = arena_copy(&p->arena, scope->team),
                                .topic = arena_copy(&p->arena, scope->topic),
                                .observed = arena_copy(&p->arena, scope->observed),
                                .deprecations = arena_copy(&p->arena, scope->deprecations),
                                .services = arena_copy(&p->arena, scope->services),
                                .connection = arena_copy(&p->arena, scope->connection)};
    return p;
}

static struct api_pending *pending_step(struct api_ctx *x, const struct asyncapi_scope *scope,
                                        api_gathered_fn on_gathered)
{
    struct api_pending *p = pending_for(x, scope);
    struct api_call call = *x->call;
    call.body = SLICE_NULL;
    api_call_encode(&call, &x->caller, SLICE_NULL, &p->again);
    p->on_gathered = on_gathered;
    return p;
}

static void gather_flows(struct api_ctx *x, const struct asyncapi_scope *scope)
{
    struct api_pending *p = pending_step(x, scope, on_flows);
    bool *with_services = p->state = arena_zalloc(&p->arena, 1, sizeof *with_services);
    *with_services = api_wants_services(x);
    api_flows_gather(x, p, SLICE_LIT(""), SLICE_LIT(""));
}

static struct slice visible_deprecations(struct api_ctx *x, const struct asyncapi_scope *scope)
{
    struct viewer viewer = api_viewer(x);
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t i = 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (!contract_is_deprecated(t->contract) || !asyncapi_includes(scope, t) ||
            !api_sees_topic(x, t->name))
            continue;
        json_begin_object(&w);
        json_member_text(&w, "topic", t->name);
        api_put_deprecation(x, &w, &viewer, t);
        json_end_object(&w);
    }
    json_end_array(&w);
    struct slice result = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
    return result;
}

static void put_replying_service(struct json_writer *w, struct viewer *viewer,
                                 const struct document *d)
{
    const struct producer *p = &d->producer;
    bool is_whole = viewer_sees_document(viewer, d) == VISIBLE_WHOLLY;
    struct document shown = *d;
    struct bytes text = {0};
    shown.producer.keys_n = 0;
    if (!is_whole)
        shown.producer =
            (struct producer){.name = p->name,
                              .team = p->team,
                              .replies = viewer_visible_part(viewer, d).producer.replies};
    document_write(&shown, &text);
    json_begin_object(w);
    json_member_bool(w, "whole", is_whole);
    json_name(w, "document");
    json_put_raw(w, bytes_slice(&text));
    json_end_object(w);
    bytes_free(&text);
}

static struct slice visible_services(struct api_ctx *x)
{
    size_t from, n = view_documents_of(x->view, DOCUMENT_PRODUCER, &from);
    struct viewer viewer = api_viewer(x);
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        if (d->producer.replies.n > 0 && viewer_sees_user(&viewer, d))
            put_replying_service(&w, &viewer, d);
    }
    json_end_array(&w);
    struct slice result = arena_copy(x->arena, bytes_slice(&text));
    bytes_free(&text);
    return result;
}

static void put_declared_flow(struct json_writer *w, const struct view *v,
                              const struct declared_read *d)
{
    json_begin_object(w);
    json_member_text(w, "topic", d->read->topic);
    json_member_cstr(w, "kind", "declared");
    json_member_text(w, "name", d->service->name);
    json_name(w, "reader");
    json_begin_object(w);
    json_member_text(w, "service", d->service->name);
    json_member_text(w, "team", d->service->team);
    json_member_text(w, "contact", declared_read_contact(v, d->service));
    json_name(w, "fields");
    json_begin_array(w);
    for (size_t i = 0; i < d->read->fields.n; i++)
        json_put_string(w, d->read->fields.item[i]);
    json_end_array(w);
    json_end_object(w);
    json_end_object(w);
}

/* The scope's flows, preceded by one for each declared reader that the caller may see. */
static struct slice with_declared_readers(struct api_ctx *x, const struct asyncapi_scope *scope)
{
    struct declared_reads all = declared_reads_of(x->view, SLICE_NULL, x->arena);
    if (all.n == 0)
        return scope->observed;
    struct viewer viewer = api_viewer(x);
    struct json_doc seen = {0};
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_name(&w, "flows");
    json_begin_array(&w);
    for (const struct declared_read *d = all.item; d < all.item + all.n; d++) {
        const struct view_topic *t = view_topic_by_name(x->view, d->read->topic);
        if (t && !t->deleted && producer_read_of(d->service, t->name) &&
            asyncapi_includes(scope, t) && api_sees_topic(x, t->name) &&
            viewer_sees_user(
                &viewer,
                view_document_by_name(x->view, DOCUMENT_PRODUCER, d->service->name)->document))
            put_declared_flow(&w, x->view, d);
    }
    uint32_t missing = JSON_NONE;
    if (scope->observed.n && !json_parse(&seen, scope->observed, NULL, NULL)) {
        uint32_t flows = json_get(&seen, 0, "flows");
        JSON_EACH (i, &seen, flows)
            json_put_raw(&w, json_verbatim(&seen, i));
        missing = json_get(&seen, 0, "missing");
    }
    json_end_array(&w);
    if (missing != JSON_NONE) {
        json_name(&w, "missing");
        json_put_raw(&w, json_verbatim(&seen, missing));
    }
    json_end_object(&w);
    struct slice result = arena_copy(x->arena, bytes_slice(&text));
    json_free(&seen);
    bytes_free(&text);
    return result;
}

static void get_document(struct api_ctx *x, enum asyncapi_form form)
{
    struct asyncapi_scope scope = {.team = api_query(x, "team"), .topic = api_query(x, "topic")};
    char digest[ASYNCAPI_TAG_SIZE];
    if (!may_see(x, &scope))
        return;
    struct slice body = x->call->passed_on ? x->call->body : SLICE_NULL;
    const uint8_t *end = slice_find(body, '\n');
    if (!end) {
        api_connection_gather(x, pending_step(x, &scope, on_listeners));
        return;
    }
    scope.connection = slice_of(body.p, (size_t)(end - body.p));
    scope.observed = slice_from(body, scope.connection.n + 1);
    if (!scope.observed.n && !slice_eq_str(api_query(x, "observed"), "false")) {
        gather_flows(x, &scope);
        return;
    }
    scope.observed = with_declared_readers(x, &scope);
    scope.deprecations = visible_deprecations(x, &scope);
    scope.services = visible_services(x);
    asyncapi_tag(x->view, &scope, form, digest);
    const char *tag = arena_printf(x->arena, "\"%s\"", digest);
    if (api_client_has(x, tag)) {
        x->resp->status = 304;
        api_field(x, "ETag", "%s", tag);
        return;
    }
    struct api_pending *p = pending_for(x, &scope);
    p->item = arena_copy(&p->arena, slice_str(tag));
    p->question.view = view_ref(x->view);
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
