/* Resources that only the running node can fill: the ledger, the audit log, status, metrics. */
#include "api/visible.h"

#include "api/handlers.h"
#include "api/masks/clearance.h"
#include "base/version.h"
#include "catalogue/access/team_names.h"
#include "catalogue/standby/audit_copies.h"

static void put_sites(const struct view *v, struct json_writer *w)
{
    struct audit_copies all;
    view_audit_copies(v, &all);
    if (all.n == 0)
        return;
    json_name(w, "sites");
    json_begin_array(w);
    for (size_t i = 0; i < all.n; i++)
        json_put_cstr(w, all.copy[i].name);
    json_end_array(w);
}

static void on_page_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_writer w;
    api_begin_list(x, &w);
    if (r->body.n)
        json_put_raw(&w, bytes_slice(&r->body));
    json_end_array(&w);
    json_name(&w, "next");
    if (r->next >= 0)
        json_put_cstr(&w, arena_printf(x->arena, "%lld", (long long)r->next));
    else
        json_put_null(&w);
    if (strcmp(p->question.operation, "listAudit") == 0)
        put_sites(p->question.view, &w);
    json_end_object(&w);
}

static bool take_cursor(struct api_ctx *x, struct slice cursor, int64_t *after)
{
    *after = cursor.p ? slice_to_int(cursor, API_CURSOR_MAX) : -1;
    return !cursor.p || *after >= 0 || api_reject_cursor(x);
}

static void ask_list(struct api_ctx *x, const char *operation, struct slice topic)
{
    struct api_pending *p = api_pending_new(x);
    struct api_entries *q = &p->question.entries;
    struct slice cursor, order = api_query(x, "order");
    p->question.operation = operation;
    if (!api_page(x, &q->limit, &cursor) || !take_cursor(x, cursor, &q->after) ||
        !api_query_times(x, &q->since_ms, &q->until_ms)) {
        api_pending_free(p);
        return;
    }
    q->ascending = slice_eq_str(order, "asc");
    q->by_people = slice_eq_str(api_query(x, "own"), "false");
    q->topic = arena_copy(&p->arena, topic);
    if (strcmp(operation, "listRejections") == 0) {
        p->question.view = view_ref(x->view);
        q->topics = api_topics_seen(x, &p->arena);
        q->creations =
            api_topic_creations(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, &p->arena);
    }
    if (strcmp(operation, "listAudit") == 0) {
        q->site = arena_copy(&p->arena, api_query(x, "site"));
        p->question.view = view_ref(x->view);
    }
    q->code = arena_copy(&p->arena, api_query(x, "code"));
    q->principal = arena_copy(&p->arena, api_query(x, "principal"));
    q->key_id = arena_copy(&p->arena, api_query(x, "key_id"));
    q->correlation_id = arena_copy(&p->arena, api_query(x, "correlation_id"));
    q->action = arena_copy(&p->arena, api_query(x, "action"));
    q->target = arena_copy(&p->arena, api_query(x, "target"));
    p->on_reply = on_page_reply;
    api_ask(x, p);
}

/* What is wrong with the question is said here, not by each node. */
static void check_and_gather(struct api_ctx *x)
{
    int64_t ignored;
    if (api_query_times(x, &ignored, &ignored))
        api_gather_pages(x);
}

/* Every node has the refusals of what it leads. */
void api_list_rejections(struct api_ctx *x)
{
    if (!api_scope_node(x)) {
        check_and_gather(x);
        return;
    }
    if (api_may_quote_records_or_503(x, api_query(x, "topic")))
        ask_list(x, "listRejections", api_query(x, "topic"));
}

void api_get_topic_rejections(struct api_ctx *x)
{
    if (!api_scope_node(x)) {
        check_and_gather(x);
        return;
    }
    if (api_may_quote_records_or_503(x, x->param[0]))
        ask_list(x, "listRejections", x->param[0]);
}

/* Voters write the audit log; other nodes ask the controller. */
static bool audit_here(struct api_ctx *x)
{
    const struct view_node *own = view_node_by_id(x->view, x->api->config.node_id);
    if (!own || slice_eq_str(own->role, "voter") || api_is_controller(x))
        return true;
    api_pass_on(x);
    return false;
}

void api_list_audit(struct api_ctx *x)
{
    if (!audit_here(x))
        return;
    ask_list(x, "listAudit", SLICE_NULL);
}

/* Each node has what was refused at its own doors. */
void api_list_refusals(struct api_ctx *x)
{
    if (api_scope_node(x))
        ask_list(x, "listRefusals", SLICE_NULL);
    else
        check_and_gather(x);
}

static void on_text_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    x->resp->status = 200;
    x->resp->content_type = "text/plain; version=0.0.4; charset=utf-8";
    bytes_add_slice(&x->resp->body, bytes_slice(&r->body));
}

/* Ready: an empty list of reasons. */
static void on_ready_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    struct json_writer w;
    api_json(x, r->body.n ? 503 : 200, &w);
    json_begin_object(&w);
    json_name(&w, "ready");
    json_put_bool(&w, r->body.n == 0);
    json_name(&w, "reasons");
    json_begin_array(&w);
    if (r->body.n)
        json_put_raw(&w, bytes_slice(&r->body));
    json_end_array(&w);
    if (*r->message)
        json_member_cstr(&w, "note", r->message);
    json_end_object(&w);
}

static void ask_one(struct api_ctx *x, api_reply_fn reply)
{
    struct api_pending *p = api_pending_new(x);
    p->on_reply = reply;
    api_ask(x, p);
}

static void on_reset_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    (void)r;
    x->resp->status = 204;
}

/* The broker refuses unless the node is writ dev. */
void api_reset_node(struct api_ctx *x)
{
    ask_one(x, on_reset_reply);
}

void api_verify_audit(struct api_ctx *x)
{
    if (!audit_here(x))
        return;
    api_ask_node(x);
}

void api_ask_node(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->question.name = arena_copy(&p->arena, x->param[0]);
    api_ask(x, p);
}

void api_get_catalogue(struct api_ctx *x)
{
    if (!api_may_see_all(x) || !api_may_see_documents(x))
        return;
    api_ask(x, api_pending_new(x));
}

static void on_status_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)p;
    struct json_writer w;
    api_json(x, 200, &w);
    api_put_without_topics(x, &w, bytes_slice(&r->body));
}

void api_get_status(struct api_ctx *x)
{
    if (!api_scope_node(x)) {
        api_gather_status(x);
        return;
    }
    ask_one(x, on_status_reply);
}

static bool sees_patterns(struct api_ctx *x, enum access_resource resource,
                          const struct name_list *patterns)
{
    for (size_t i = 0; i < patterns->n; i++)
        if (!api_sees(x, (struct access_need){ACCESS_DESCRIBE, resource},
                      pattern_stem(patterns->item[i])))
            return false;
    return true;
}

/* The catalogue does not list groups, so this checks the names that Grants deny. */
static bool is_denied_a_name(struct api_ctx *x)
{
    size_t from, n = view_documents_of(x->view, DOCUMENT_GRANT, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct grant *g = &view_document_at(x->view, i)->document->grant;
        if (g->deny && !(sees_patterns(x, ACCESS_GROUP, &g->groups) &&
                         sees_patterns(x, ACCESS_TOPIC, &g->topics)))
            return true;
    }
    return false;
}

/* Metrics name every topic and group, and only a rule for all names matches the empty one. */
static bool may_see_metrics(struct api_ctx *x)
{
    if (api_sees_topic(x, SLICE_LIT("")) && api_sees_every_topic(x) && !is_denied_a_name(x) &&
        api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, SLICE_LIT("")))
        return true;
    api_problem(x, 403, "access.denied",
                "metrics name all topics and groups, and %.*s may not describe all of them: use a "
                "token with the role viewer",
                SLICE_FMT(x->principal));
    return false;
}

void api_get_metrics(struct api_ctx *x)
{
    if (!x->api->config.metrics_login || api_oversees_cluster(x) || may_see_metrics(x))
        ask_one(x, on_text_reply);
}

void api_readyz(struct api_ctx *x)
{
    ask_one(x, on_ready_reply);
}

void api_healthz(struct api_ctx *x)
{
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "alive");
    json_put_bool(&w, true);
    json_name(&w, "node");
    json_put_int(&w, x->api->config.node_id);
    json_name(&w, "version");
    json_put_cstr(&w, writ_version);
    json_member_cstr(&w, "build", writ_build);
    api_put_authorities(x, &w);
    json_end_object(&w);
}
