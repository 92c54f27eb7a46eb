#include "harness/sim_admin.h"

#include "api/group_unknown.h"
#include "api/question.h"
#include "api/standby/site_status.h"
#include "broker/damage.h"
#include "catalogue/restore/archive.h"
#include "catalogue/standby/audit_copies.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

enum {
    ADMIN_POLL_US = 50000,
    CONTROLLER_WAIT_US = 5000000,
    RESULT_WAIT_US = 60000000,
    DECISIONS_MAX = 4, /* that are awaited at a time */
};

/* A call at one node. */
struct admin_visit {
    struct cluster *c;
    struct sim_node *n;
    uint64_t life;
    struct api *api;
    struct admin_result *out;
};

static struct awaited_decision {
    int number;
    struct sim_process *process; /* NULL: the row is free */
    struct result *result;
} awaited[DECISIONS_MAX];

const struct caller *sim_admin_caller(void)
{
    static struct caller admin;
    admin = (struct caller){0};
    (void)caller_enter(&admin, CALLER_TOKEN, SLICE_LIT("admin"));
    crypto_hash_sha256(admin.credential.sha256, (const uint8_t *)SIM_ADMIN_TOKEN,
                       strlen(SIM_ADMIN_TOKEN));
    return &admin;
}

static bool visit_lasts(const struct admin_visit *v)
{
    return v->n->life == v->life;
}

/* Returns false if the node has ended. */
static bool visit_await_node(const struct admin_visit *v)
{
    while (visit_lasts(v) && !node_runs(v->c, v->n))
        process_sleep(ADMIN_POLL_US, ADMIN_POLL_US);
    return visit_lasts(v);
}

/* ---- Questions to the node ---- */

static bool entry_has_action(struct slice line, struct slice action)
{
    char member[100];
    int n = snprintf(member, sizeof member, "\"action\":\"%.*s\"", SLICE_FMT(action));
    return !action.p || memmem(line.p, line.n, member, (size_t)n);
}

/* A node has the entries up to its catalogue's, and a site those that it has copied. */
static void reply_audit(const struct admin_visit *v, const struct api_entries *q,
                        struct api_reply *reply)
{
    struct audit_copies all;
    view_audit_copies(member_view(v->n->core), &all);
    const struct audit_copy *copy = audit_copies_find(&all, q->site);
    const struct cluster *source = copy ? v->c->other : v->c;
    int64_t head =
        (int64_t)(copy ? copy->head : catalogue_audit_head(member_catalogue(v->n->core))).seq;
    struct slice rest = source ? bytes_slice(&source->audit) : SLICE_NULL;
    for (int32_t found = 0; rest.n > 0 && found < q->limit;) {
        const uint8_t *before = q->ascending ? NULL : memrchr(rest.p, '\n', rest.n - 1);
        struct slice line = before ? slice_from(rest, (size_t)(before + 1 - rest.p)) : rest;
        line.n = (size_t)(slice_find(line, '\n') - line.p);
        rest = slice_of(rest.p + (q->ascending ? line.n + 1 : 0), rest.n - line.n - 1);
        struct slice number = slice_from(line, strlen("{\"seq\":"));
        int64_t seq = slice_take_int(&number, INT32_MAX);
        bool is_passed = q->after >= 0 && (q->ascending ? seq <= q->after : seq >= q->after);
        if (seq > head || is_passed || !entry_has_action(line, q->action))
            continue;
        bytes_printf(&reply->body, "%s%.*s", found++ > 0 ? "," : "", SLICE_FMT(line));
        reply->next = found == q->limit ? seq : -1;
    }
}

static void reply_status(const struct admin_visit *v, struct bytes *out)
{
    const struct view *view = member_view(v->n->core);
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "peer", "node.example:9292");
    int64_t until_ms = v->n->broker->lease_until_ms; /* INT64_MIN before the first lease */
    json_member_int(&w, "lease_left_ms",
                    until_ms == INT64_MIN ? 0 : until_ms - node_boot_ms(v->c, v->n));
    if (site_is_reported(view)) {
        json_name(&w, "site");
        json_begin_object(&w);
        site_put_members(&w, view);
        json_end_object(&w);
    }
    json_end_object(&w);
}

static void put_group_offset(void *w, const struct group_offset_fact *o)
{
    json_begin_object(w);
    json_member_text(w, "topic", o->topic);
    json_member_int(w, "partition", o->partition);
    json_member_int(w, "committed", o->offset);
    json_member_time(w, "committed_at", o->committed_ms);
    json_end_object(w);
}

static int reply_group(const struct admin_visit *v, struct slice id, struct bytes *out,
                       struct err *err)
{
    const struct group_shard *shard;
    struct group_fact fact;
    struct json_writer w;
    int16_t code = broker_group(v->n->broker, id, &shard);
    if (code != 0)
        return err_set(
            err, code == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS ? ERR_UNAVAILABLE : ERR_NOT_FOUND,
            "this node does not coordinate the group");
    if (!group_find_fact(shard, id, &fact))
        return err_set(err, ERR_NOT_FOUND, API_GROUP_UNKNOWN);
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_name(&w, "offsets");
    json_begin_array(&w);
    group_each_offset(shard, id, put_group_offset, &w);
    json_end_array(&w);
    json_end_object(&w);
    return 0;
}

static void reply_question(const struct admin_visit *v, const struct api_question *q,
                           struct api_reply *reply)
{
    struct slice operation = slice_str(q->operation);
    struct err err = {0};
    if (slice_eq_str(operation, "saveCatalogue")) {
        (void)catalogue_save(member_catalogue(v->n->core), &reply->body, &err);
    } else if (slice_eq_str(operation, "listAudit")) {
        reply_audit(v, &q->entries, reply);
    } else if (slice_eq_str(operation, "getStatus")) {
        reply_status(v, &reply->body);
    } else if (slice_eq_str(operation, "getGroup")) {
        (void)reply_group(v, q->name, &reply->body, &err);
    } else if (slice_eq_str(operation, "getDamage")) {
        broker_damage_json(v->n->broker, &reply->body);
    } else if (slice_eq_str(operation, "listNodes")) { /* the view has all that commands need */
        bytes_add_str(&reply->body, "[]");
    } else if (slice_eq_str(operation, "takeKafka")) {
        ASSERT(caller_is_root(q->caller));
        v->out->node = q->kafka.node > 0 ? q->kafka.node - 1 : v->n->at;
        v->out->visitor = (struct broker_visitor){.caller = sim_admin_caller(),
                                                  .backs_up = q->kafka.backs_up,
                                                  .beyond_limit = q->kafka.beyond_limit};
    } else if (slice_eq_str(operation, "getLinkStatus")) {
        (void)err_set(&err, ERR_UNAVAILABLE, "the gateway does not respond");
    } else {
        cluster_violation(v->c, "a command needs %s, which sim_admin.c lacks", q->operation);
        (void)err_set(&err, ERR_UNSUPPORTED, "not simulated");
    }
    reply->code = err.code;
    (void)snprintf(reply->message, sizeof reply->message, "%.200s", err.msg);
}

/* ---- Decisions of the catalogue ---- */

void sim_admin_result(int number, struct result *result)
{
    for (struct awaited_decision *a = awaited; a < awaited + DECISIONS_MAX; a++) {
        if (a->process && a->number == number) {
            a->result = result;
            process_wake(a->process);
            return;
        }
    }
    result_free(result);
    mem_free(result);
}

/* NULL: the node has ended, or has not responded in time. */
static struct result *await_decision(const struct admin_visit *v, struct request *request)
{
    static int last_number;
    struct awaited_decision *a = awaited;
    int64_t until_us = v->c->now_us + RESULT_WAIT_US;
    while (a < awaited + DECISIONS_MAX && a->process)
        a++;
    ASSERT(a < awaited + DECISIONS_MAX);
    *a = (struct awaited_decision){.number = ++last_number, .process = process_self()};
    control_decide(v->c, v->n, request, a->number);
    while (!a->result && visit_lasts(v) && v->c->now_us < until_us)
        process_wait(v->c->now_us + ADMIN_POLL_US);
    a->process = NULL;
    return a->result;
}

static bool visit_decide(const struct admin_visit *v, struct api_outcome *outcome)
{
    for (struct request *request = outcome->request; request;) {
        struct result *result = await_decision(v, request);
        bool goes_on = result && visit_await_node(v);
        request = goes_on ? api_result(v->api, member_view(v->n->core), outcome->pending, result,
                                       &v->out->response)
                          : NULL;
        if (result)
            result_free(result);
        mem_free(result);
        if (!goes_on) {
            api_pending_free(outcome->pending);
            return false;
        }
    }
    return true;
}

/* ---- Calls between nodes ---- */

static bool visit_node(struct sim_node *n, struct api_call call, struct admin_result *out);

/* Returns false if there is no response. */
static bool pass_call(const struct admin_visit *v, int32_t to, struct slice encoded,
                      struct api_response *out)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    struct admin_result result = {0};
    struct sim_node *n = to > 0 ? &v->c->node[to - 1] : NULL;
    process_sleep(100, 1000);
    if (!n || !n->serving || !node_runs(v->c, n) || !nodes_linked(v->c, v->n->at, n->at) ||
        !nodes_linked(v->c, n->at, v->n->at))
        return false;
    bool is_call = api_call_decode(encoded, &call, field);
    ASSERT(is_call);
    bool responds = visit_node(n, call, &result);
    *out = result.response;
    return responds;
}

static bool controller_has_moved(const struct api_response *r)
{
    static const char code[] = "\"code\":\"controller.";
    return r->status == 503 && r->body.n > 0 && memmem(r->body.p, r->body.n, code, strlen(code));
}

static void visit_forward(const struct admin_visit *v, const struct api_call *call,
                          const struct caller *caller)
{
    struct api_response *response = &v->out->response;
    struct bytes encoded = {0};
    int64_t until_us = v->c->now_us + CONTROLLER_WAIT_US;
    char key[40];
    (void)snprintf(key, sizeof key, "passed-%016" PRIx64, cluster_random(v->c, 0));
    api_call_encode(call, caller, slice_str(key), &encoded);
    while (visit_await_node(v) &&
           (!pass_call(v, member_controller(v->n->core), bytes_slice(&encoded), response) ||
            controller_has_moved(response))) {
        api_response_free(response);
        *response = (struct api_response){0};
        if (v->c->now_us >= until_us) {
            api_refuse(503, "outcome.unknown", "the controller did not respond in time", response);
            break;
        }
        process_sleep(ADMIN_POLL_US, ADMIN_POLL_US);
    }
    bytes_free(&encoded);
}

static void visit_gather(const struct admin_visit *v, const struct api_outcome *outcome)
{
    struct bytes encoded = {0}, again = {0};
    for (struct api_part *part = outcome->part; part < outcome->part + outcome->parts_n; part++) {
        struct api_call call = {
            .method = SLICE_LIT("GET"), .path = part->path, .query = part->query};
        struct api_response response = {0};
        ASSERT(!part->post && !part->remove);
        bytes_clear(&encoded);
        api_call_encode(&call, &outcome->caller, SLICE_NULL, &encoded);
        if (pass_call(v, part->node, bytes_slice(&encoded), &response)) {
            part->status = response.status;
            bytes_add_slice(&part->body, bytes_slice(&response.body));
        }
        api_response_free(&response);
    }
    bytes_free(&encoded);
    if (visit_await_node(v))
        api_gathered(v->api, member_view(v->n->core), outcome->pending, &v->out->response, &again);
    else
        api_pending_free(outcome->pending);
    ASSERT(again.n == 0);
}

/* ---- A call ---- */

static bool visit_follow(const struct admin_visit *v, const struct api_call *call,
                         struct api_outcome *outcome)
{
    struct api_reply reply = {.next = -1};
    switch (outcome->next) {
    case API_ANSWERED:
        v->out->response = outcome->response;
        break;
    case API_CATALOGUE:
        if (!visit_decide(v, outcome))
            return false;
        if (!call->passed_on && controller_has_moved(&v->out->response)) {
            api_response_free(&v->out->response);
            v->out->response = (struct api_response){0};
            visit_forward(v, call, &outcome->caller);
        }
        break;
    case API_QUESTION:
        reply_question(v, outcome->question, &reply);
        api_reply(v->api, member_view(v->n->core), outcome->pending, &reply, &v->out->response);
        bytes_free(&reply.body);
        break;
    case API_FORWARD:
        visit_forward(v, call, &outcome->caller);
        break;
    case API_GATHER:
        visit_gather(v, outcome);
        break;
    }
    return visit_lasts(v);
}

static bool visit_node(struct sim_node *n, struct api_call call, struct admin_result *out)
{
    struct api_config config = {.token_required = true, .node_id = n->at + 1};
    struct api_outcome outcome = {0};
    memcpy(config.token_sha256, sim_admin_caller()->credential.sha256, sizeof config.token_sha256);
    struct admin_visit v = {process_self()->c, n, n->life, api_new(&config), out};
    call.now_ms = node_time_ms(v.c, n);
    call.controller = member_controller(n->core);
    call.lacks_lease = n->broker->lease_until_ms < node_boot_ms(v.c, n);
    call.correlation_id = SLICE_LIT("simulated");
    for (size_t i = 0; i < sizeof call.random; i++)
        call.random[i] = (uint8_t)cluster_random(v.c, 256);
    api_call(v.api, member_view(n->core), &call, &outcome);
    bool responds = visit_follow(&v, &call, &outcome);
    api_free(v.api);
    return responds;
}

bool sim_admin_call(struct sim_node *n, const struct admin_request *request,
                    struct admin_result *out)
{
    const uint8_t *mark = slice_find(request->target, '?');
    size_t path_n = mark ? (size_t)(mark - request->target.p) : request->target.n;
    struct api_field field[] = {{SLICE_LIT("authorization"), request->authorization},
                                {SLICE_LIT("upgrade"), request->upgrade}};
    *out = (struct admin_result){0};
    if (!n->serving) {
        api_refuse(503, "starting", "the node does not have the catalogue yet", &out->response);
        return true;
    }
    return visit_node(n,
                      (struct api_call){
                          .method = request->method,
                          .path = slice_of(request->target.p, path_n),
                          .query = mark ? slice_from(request->target, path_n + 1) : SLICE_NULL,
                          .body = request->body,
                          .field = field,
                          .fields_n = request->upgrade.n > 0 ? 2 : request->authorization.n > 0,
                      },
                      out);
}
