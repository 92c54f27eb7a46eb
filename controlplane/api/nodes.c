/* Nodes: as the catalogue has them, and as the controller hears them. */
#include "api/internal.h"

#include <stdio.h>

/* What the controller tells of each node; its members are put into the node's object, null where
 * nothing is known. */
static const char *const fact_names[] = {"alive",
                                         "slow",
                                         "disk_full",
                                         "heard_ago_ms",
                                         "lease_left_ms",
                                         "applied_version",
                                         "enforced_version",
                                         "digest_differs",
                                         "raft_role",
                                         "raft_behind"};
/* These are left out instead. */
static const char *const optional_names[] = {"slow_reason", "probation", "probation_left_ms"};

/* facts: an array of objects with "id"; NULL: nothing is known. */
static uint32_t facts_of(const struct json_doc *f, int32_t node)
{
    int64_t id;
    for (uint32_t i = json_first(f, 0); i != JSON_NONE; i = json_sibling(f, 0, i))
        if (json_int64(f, json_get(f, i, "id"), &id) && id == node)
            return i;
    return JSON_NONE;
}

static void put_address(struct json_writer *w, const char *name, struct slice host, int32_t port)
{
    char text[300];
    json_name(w, name);
    if (!host.n) {
        json_put_null(w);
        return;
    }
    const char *form = memchr(host.p, ':', host.n) ? "[%.*s]:%d" : "%.*s:%d";
    snprintf(text, sizeof text, form, (int)(host.n > 255 ? 255 : host.n), (const char *)host.p,
             port);
    json_put_cstr(w, text);
}

/* 64-bit ids are texts: not every reader of JSON keeps them whole. */
static void put_id(struct json_writer *w, const char *name, uint64_t id)
{
    char text[20];
    json_name(w, name);
    if (!id) {
        json_put_null(w);
        return;
    }
    snprintf(text, sizeof text, "%016llx", (unsigned long long)id);
    json_put_cstr(w, text);
}

/* A string as it stands in the text, with its quotes. */
static void put_quoted(struct json_writer *w, struct slice raw)
{
    json_put_raw(w, slice_of(raw.p - 1, raw.n + 2));
}

/* What lies on the node, and what of it comes or goes. */
static void put_load(struct json_writer *w, const struct view *v, int32_t node)
{
    int64_t replicas = 0, leaders = 0, arriving = 0, leaving = 0;
    for (size_t i = 0; i < v->topics_all_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            const struct view_partition *p = &view_topic_at(v, i)->partition[k];
            if (!view_ids_have(p->replicas, p->replicas_n, node))
                continue;
            int32_t old = p->replicas_n - p->adding_n;
            replicas++;
            leaders += p->leader == node;
            arriving += p->target_n && view_ids_have(p->replicas + old, p->adding_n, node);
            leaving += p->target_n && !view_ids_have(p->target, p->target_n, node);
        }
    json_name(w, "replicas");
    json_put_int(w, replicas);
    json_name(w, "leaders");
    json_put_int(w, leaders);
    json_name(w, "arriving");
    json_put_int(w, arriving);
    json_name(w, "leaving");
    json_put_int(w, leaving);
}

void api_begin_node(struct json_writer *w, const struct view *v, const struct view_node *n,
                    const struct json_doc *f)
{
    json_begin_object(w);
    json_name(w, "id");
    json_put_int(w, n->id);
    put_address(w, "kafka", n->kafka_host, n->kafka_port);
    json_member_text(w, "admin", n->admin_url);
    json_member_text(w, "peer", n->peer_address);
    put_address(w, "replica", n->replica_host, n->replica_port);
    json_member_text(w, "rack", n->rack);
    json_member_text(w, "role", n->role);
    json_member_text(w, "state", n->state);
    json_member_bool(w, "controller", v->controller == n->id);
    json_member_bool(w, "fenced", n->fenced);
    json_member_bool(w, "draining", n->draining);
    json_member_bool(w, "removing", n->removing);
    put_load(w, v, n->id);
    json_name(w, "broker_epoch");
    json_put_int(w, (int64_t)n->broker_epoch);
    put_id(w, "raft_id", n->raft_id);
    put_id(w, "incarnation", n->incarnation);
    uint32_t told = f ? facts_of(f, n->id) : JSON_NONE;
    for (size_t i = 0; i < sizeof fact_names / sizeof fact_names[0]; i++) {
        uint32_t value = told == JSON_NONE ? JSON_NONE : json_get(f, told, fact_names[i]);
        json_name(w, fact_names[i]);
        if (value == JSON_NONE)
            json_put_null(w);
        else if (json_type(f, value) == JSON_STRING)
            put_quoted(w, json_raw(f, value));
        else
            json_put_raw(w, json_raw(f, value));
    }
    for (size_t i = 0; told != JSON_NONE && i < sizeof optional_names / sizeof *optional_names;
         i++) {
        uint32_t value = json_get(f, told, optional_names[i]);
        if (value == JSON_NONE)
            continue;
        json_name(w, optional_names[i]);
        if (json_type(f, value) == JSON_STRING)
            put_quoted(w, json_raw(f, value));
        else
            json_put_raw(w, json_raw(f, value));
    }
}

static void put_node(struct json_writer *w, const struct view *v, const struct view_node *n,
                     const struct json_doc *f)
{
    api_begin_node(w, v, n, f);
    json_end_object(w);
}

static void put_list(struct api_ctx *x, const struct json_doc *f, const struct api_part *part,
                     size_t n)
{
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t i = 0; i < x->view->nodes_n; i++)
        put_node(&w, x->view, &x->view->node[i], f);
    json_end_array(&w);
    json_name(&w, "next");
    json_put_null(&w);
    api_put_missing(&w, part, n);
    json_end_object(&w);
}

static void put_one(struct api_ctx *x, int32_t id, const struct json_doc *f)
{
    const struct view_node *n = view_node_by_id(x->view, id);
    struct json_writer w;
    if (!n) {
        api_problem(x, 404, "node.unknown", "there is no node with this id");
        return;
    }
    api_json(x, 200, &w);
    put_node(&w, x->view, n, f);
}

void api_answer_node(struct api_ctx *x, int32_t id)
{
    put_one(x, id, NULL);
}

const struct view_node *api_node_or_404(struct api_ctx *x)
{
    int64_t id = slice_to_int(x->param[0], INT32_MAX);
    const struct view_node *n = id >= 0 ? view_node_by_id(x->view, (int32_t)id) : NULL;
    if (!n)
        api_problem(x, 404, "node.unknown", "there is no node with this id");
    return n;
}

/* ---- On the controller ---- */

static void on_facts(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_doc f = {0};
    if (json_parse(&f, bytes_slice(&r->body), NULL, NULL) || json_type(&f, 0) != JSON_ARRAY) {
        api_problem(x, 500, "internal", "the controller's node information cannot be read");
        json_free(&f);
        return;
    }
    if (p->node < 0)
        put_list(x, &f, NULL, 0);
    else
        put_one(x, p->node, &f);
    json_free(&f);
}

/* ---- On another node: as the controller answers; when it does not, what the view has ---- */

static void on_controller(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                          size_t n)
{
    struct json_writer w;
    if (n && part[0].status == 200) {
        api_json(x, 200, &w);
        json_put_raw(&w, bytes_slice(&part[0].body));
    } else if (p->node < 0) {
        put_list(x, NULL, part, n);
    } else {
        put_one(x, p->node, NULL);
    }
}

/* node -1: all. */
static void ask(struct api_ctx *x, int32_t node)
{
    struct api_pending *p = api_pending_new(x);
    p->node = node;
    if (api_is_controller(x)) {
        p->question.operation = "listNodes"; /* also for one */
        p->on_reply = on_facts;
        api_ask(x, p);
        return;
    }
    p->on_gathered = on_controller;
    if (x->call->controller >= 0 && !x->call->passed_on && !api_scope_node(x)) {
        api_gather_one(x, p, x->call->controller, x->call->path);
        return;
    }
    /* Who took this node for the controller knows more than one that may still be catching up. */
    if (x->call->passed_on)
        api_problem(x, 503, "controller.elsewhere", "this node is not the controller");
    else
        on_controller(x, p, NULL, 0);
    api_pending_free(p);
}

void api_list_nodes(struct api_ctx *x)
{
    ask(x, -1);
}

void api_get_node(struct api_ctx *x)
{
    const struct view_node *n = api_node_or_404(x);
    if (n)
        ask(x, n->id);
}
