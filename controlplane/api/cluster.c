/* What operators do with nodes (drain, promote, remove, replace, join), the jobs that come of it,
 * and the cluster in short. */
#include "api/visible.h"

#include "base/codec.h"
#include "catalogue/access/joins.h"

#include <stdio.h>

/* ---- Jobs ---- */

/* One that has just begun, or that has ended long ago. */
static void put_job(struct json_writer *w, const char *kind, int32_t node, bool ended)
{
    char id[40];
    snprintf(id, sizeof id, "%s-%d", kind, node);
    json_begin_object(w);
    json_name(w, "id");
    json_put_cstr(w, id);
    json_name(w, "kind");
    json_put_cstr(w, kind);
    json_name(w, "node");
    json_put_int(w, node);
    json_name(w, "total");
    json_put_null(w);
    json_name(w, "done");
    json_put_int(w, 0);
    json_name(w, "ended");
    json_put_bool(w, ended);
    json_name(w, "stuck");
    json_put_bool(w, false);
    json_name(w, "message");
    json_put_cstr(w, ended ? "the node has left the cluster" : "begun");
    json_end_object(w);
}

static void answer_job(struct api_ctx *x, const char *kind, int32_t node)
{
    struct json_writer w;
    api_json(x, 202, &w);
    put_job(&w, kind, node, false);
    api_field(x, "Location", "/v1/jobs/%s-%d", kind, node);
}

/* The reply is an array, of jobs or tokens. */
static void on_jobs_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_writer w;
    (void)p;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "items");
    api_put_without_topics(x, &w, bytes_slice(&r->body));
    json_name(&w, "next");
    json_put_null(&w);
    json_end_object(&w);
}

void api_list_jobs(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->on_reply = on_jobs_reply;
    api_ask(x, p);
}

/* The job "remove-4" of a node that has gone: the catalogue remembers it. */
static const struct view_node *removed_node(const struct view *v, struct slice job)
{
    for (size_t i = 0; i < v->nodes_n; i++) {
        char id[40];
        snprintf(id, sizeof id, "remove-%d", v->node[i].id);
        if (view_node_is_gone(&v->node[i]) && slice_eq_str(job, id))
            return &v->node[i];
    }
    return NULL;
}

static void on_job_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_doc doc = {0};
    uint32_t found = JSON_NONE;
    if (!json_parse(&doc, bytes_slice(&r->body), NULL, NULL) && json_type(&doc, 0) == JSON_ARRAY)
        for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i))
            if (json_string_is(&doc, json_get(&doc, i, "id"), p->name))
                found = i;
    struct json_writer w;
    const struct view_node *gone = found == JSON_NONE ? removed_node(x->view, p->name) : NULL;
    if (gone) {
        api_json(x, 200, &w);
        put_job(&w, "remove", gone->id, true);
    } else if (found == JSON_NONE) {
        api_problem(x, 404, "job.unknown", "there is no such job; finished jobs are not kept");
    } else {
        api_json(x, 200, &w);
        api_put_without_topics(x, &w, json_raw(&doc, found));
    }
    json_free(&doc);
}

void api_get_job(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, x->param[0]);
    p->question.operation = "listJobs";
    p->on_reply = on_job_reply;
    api_ask(x, p);
}

/* ---- Draining ---- */

static void on_drain_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    if (x->route->handle == api_undrain_node)
        api_answer_node(x, p->node);
    else
        answer_job(x, x->route->handle == api_drain_node ? "drain" : "remove", p->node);
}

static void drain(struct api_ctx *x, enum request_kind kind, bool enable)
{
    const struct view_node *n = api_node_or_404(x);
    if (!n)
        return;
    struct request *r = api_request_new(x, kind);
    r->node.id = n->id;
    r->node.drain = enable;
    struct api_pending *p = api_pending_new(x);
    p->node = n->id;
    p->on_result = on_drain_result;
    api_ask_catalogue(x, r, p);
}

void api_drain_node(struct api_ctx *x)
{
    drain(x, REQUEST_NODE_DRAIN, true);
}

void api_undrain_node(struct api_ctx *x)
{
    drain(x, REQUEST_NODE_DRAIN, false);
}

/* Drained first; the controller then takes its vote and ends it. */
void api_remove_node(struct api_ctx *x)
{
    drain(x, REQUEST_NODE_REMOVE, true);
}

/* ---- Membership ---- */

static void on_member_reply(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    (void)r;
    api_answer_node(x, p->node);
}

void api_promote_node(struct api_ctx *x)
{
    const struct view_node *n = api_node_or_404(x);
    if (!n)
        return;
    if (slice_eq_str(n->role, "voter")) {
        api_answer_node(x, n->id);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->node = n->id;
    p->question.promotion = (struct api_promotion){n->id, p->correlation_id};
    p->on_reply = on_member_reply;
    api_ask(x, p);
}

static void on_role_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code)
        api_problem_result(x, r);
    else
        api_answer_node(x, p->node);
}

/* Only from an even number: an odd one would be made odd again, perhaps by the same node. */
void api_demote_node(struct api_ctx *x)
{
    const struct view_node *n = api_node_or_404(x);
    size_t voters = 0;
    for (size_t i = 0; n && i < x->view->nodes_n; i++)
        voters +=
            slice_eq_str(x->view->node[i].role, "voter") && !view_node_is_gone(&x->view->node[i]);
    if (!n)
        return;
    if (!slice_eq_str(n->role, "voter")) {
        api_answer_node(x, n->id);
        return;
    }
    if (voters == 1) {
        api_problem(x, 409, "node.last-voter", "node %d is the only voter", n->id);
        return;
    }
    if (voters % 2) {
        api_problem(x, 409, "voters.odd",
                    "none of the %zu voters can be demoted: the cluster would tolerate fewer "
                    "failures, and the next ready node would replace node %d as a voter. To remove "
                    "a node permanently, use writ node remove",
                    voters, n->id);
        return;
    }
    struct request *r = api_request_new(x, REQUEST_NODE_ROLE);
    r->node.id = n->id;
    r->node.role = SLICE_LIT("observer");
    x->outcome->forget = n->id; /* out of Raft first: what the catalogue means is put right there */
    struct api_pending *p = api_pending_new(x);
    p->node = n->id;
    p->on_result = on_role_result;
    api_ask_catalogue(x, r, p);
}

/* ---- Join tokens ---- */

static void on_token_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_json(x, 201, &w);
    json_begin_object(&w);
    json_name(&w, "token");
    json_put_cstr(&w, arena_printf(x->arena, "%.*s.%s", SLICE_FMT(p->item), x->api->ca_digest));
    json_name(&w, "node");
    json_put_int(&w, r->node.id);
    json_member_time(&w, "expires_at", p->expires_ms);
    json_end_object(&w);
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
}

/* "<id>.<secret>": 16 and 32 random bytes as base64url. */
static struct slice make_token(struct api_ctx *x, struct arena *a, bool automatic)
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(x->call->random, 16));
    if (automatic)
        memcpy(text.p, JOIN_AUTOMATIC_PREFIX, sizeof JOIN_AUTOMATIC_PREFIX - 1);
    bytes_add_u8(&text, '.');
    base64url_add(&text, slice_of(x->call->random + 16, 32));
    struct slice token = arena_copy(a, bytes_slice(&text));
    bytes_free(&text);
    return token;
}

static bool take_token_options(struct api_ctx *x, const struct json_doc *doc, bool new_node,
                               int64_t *lifetime_ms, int64_t *node, bool *automatic)
{
    static const char *const members[] = {"automatic", "lifetime", "node"};
    if (!api_known_members(x, doc, 0, members, new_node ? 3 : 2))
        return false;
    uint32_t flag = json_get(doc, 0, "automatic");
    *automatic = flag != JSON_NONE && json_type(doc, flag) == JSON_TRUE;
    if (flag != JSON_NONE && !*automatic && json_type(doc, flag) != JSON_FALSE) {
        api_problem(x, 422, "value.invalid", "automatic must be true or false");
        return false;
    }
    uint32_t lifetime = json_get(doc, 0, "lifetime"), id = json_get(doc, 0, "node");
    if (lifetime != JSON_NONE &&
        (json_type(doc, lifetime) != JSON_STRING ||
         !duration_parse(json_string(doc, lifetime, x->arena), lifetime_ms) || *lifetime_ms <= 0 ||
         *lifetime_ms > API_TOKEN_LIFETIME_MAX_MS)) {
        api_problem(x, 422, "value.invalid",
                    "lifetime must be a duration up to 7d, such as \"1h\"");
        return false;
    }
    if (id != JSON_NONE && (!json_int64(doc, id, node) || *node < 1 || *node > INT32_MAX)) {
        api_problem(x, 422, "value.invalid", "node must be a number above zero");
        return false;
    }
    return true;
}

/* A node receives the catalogue, and has a token that permits everything. */
static bool may_admit_node(struct api_ctx *x)
{
    if (api_is_administrator(x))
        return true;
    api_problem(x, 403, "access.denied",
                "%.*s is not an administrator, and only administrators may add or replace nodes, "
                "because a node's token permits everything",
                SLICE_FMT(x->principal));
    return false;
}

/* node 0: the next free number, unless the body names one. The body may be left out. */
static void ask_token(struct api_ctx *x, int32_t node)
{
    struct json_doc doc = {0};
    int64_t lifetime_ms = API_TOKEN_LIFETIME_MS, id = node;
    bool automatic = false;
    if (!may_admit_node(x))
        return;
    if (x->call->body.n &&
        (!api_body(x, &doc) ||
         !take_token_options(x, &doc, node == 0, &lifetime_ms, &id, &automatic))) {
        json_free(&doc);
        return;
    }
    json_free(&doc);
    struct request *r = api_request_new(x, REQUEST_JOIN_TOKEN);
    r->join_token.node_id = (int32_t)id;
    r->join_token.lifetime_ms = lifetime_ms;
    /* A node that the cluster waits for keeps its vote. */
    x->outcome->forget = automatic && view_last_copies(x->view, node).n > 0 ? 0 : node;
    struct api_pending *p = api_pending_new(x);
    p->expires_ms = x->call->now_ms + lifetime_ms;
    p->item = make_token(x, &p->arena, automatic);
    r->join_token.token = arena_copy(&r->arena, p->item);
    /* Asked again, it is another token: the first one's secret is not kept where it could be told.
     */
    r->idempotency_key = SLICE_NULL;
    p->on_result = on_token_result;
    api_ask_catalogue(x, r, p);
}

void api_create_join_token(struct api_ctx *x)
{
    ask_token(x, 0);
}

void api_revoke_join_token(struct api_ctx *x)
{
    struct request *r = api_request_new(x, REQUEST_JOIN_TOKEN);
    struct api_pending *p = api_pending_new(x);
    r->join_token.revoke = arena_copy(&r->arena, x->param[0]);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}

void api_replace_node(struct api_ctx *x)
{
    const struct view_node *n = api_node_or_404(x);
    if (!n)
        return;
    if (n->fenced) /* asked here, too: its Raft id goes before the token is made */
        ask_token(x, n->id);
    else
        api_problem(x, 409, "node.in-use",
                    "node %d is running: only a node that is down can be replaced", n->id);
}

/* Open: the body proves by a MAC that its sender has a token; the shell checks it. */
void api_join(struct api_ctx *x)
{
    if (!x->call->body.n) {
        api_problem(x, 400, "body.missing", "this operation needs a JSON body");
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->question.join = arena_copy(&p->arena, x->call->body);
    api_ask(x, p);
}

/* ---- The cluster in short ---- */

static void put_nodes(struct json_writer *w, const struct view *v)
{
    static const char *const states[] = {"active", "joining", "draining", "fenced"};
    enum { STATES = sizeof states / sizeof states[0] };
    int64_t count[STATES] = {0}, total = 0, voters = 0;
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        if (view_node_is_gone(n))
            continue;
        total++;
        voters += slice_eq_str(n->role, "voter");
        for (size_t k = 0; k < STATES; k++)
            count[k] += slice_eq_str(n->state, states[k]);
    }
    json_name(w, "nodes");
    json_begin_object(w);
    json_member_int(w, "total", total);
    json_member_int(w, "voters", voters);
    for (size_t k = 0; k < STATES; k++)
        json_member_int(w, states[k], count[k]);
    json_end_object(w);
}

static void put_replication(struct json_writer *w, const struct view *v)
{
    struct view_counts c;
    view_count(v, -1, &c);
    json_name(w, "partitions");
    json_begin_object(w);
    json_member_int(w, "total", (int64_t)c.total);
    json_member_int(w, "leaderless", (int64_t)c.leaderless);
    json_member_int(w, "under_replicated", (int64_t)c.under_replicated);
    json_member_int(w, "under_min_isr", (int64_t)c.under_min_isr);
    json_member_int(w, "reassigning", (int64_t)c.reassigning);
    json_end_object(w);
}

void api_get_cluster(struct api_ctx *x)
{
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "cluster_id");
    json_put_string(&w, x->view->cluster_id);
    json_name(&w, "version");
    json_put_int(&w, (int64_t)x->view->version);
    json_name(&w, "governance");
    static const char *const governances[] = {
        [GOVERNANCE_ON] = "on", [GOVERNANCE_OFF] = "off", [GOVERNANCE_OPTIONAL] = "optional"};
    json_put_cstr(&w, governances[x->view->governance]);
    json_name(&w, "controller");
    if (x->call->controller >= 0)
        json_put_int(&w, x->call->controller);
    else
        json_put_null(&w);
    json_name(&w, "answered_by");
    json_put_int(&w, x->api->config.node_id);
    put_nodes(&w, x->view);
    put_replication(&w, x->view);
    json_end_object(&w);
}
