#include "webhook/webhooks.h"

#include "base/mem.h"
#include "events/loop/state.h"
#include "policy/limits.h"
#include "webhook/outbox.h"
#include "webhook/runner.h"
#include "webhook/signature.h"

#include <stdio.h>

enum {
    STOP_STEP_MS = 1000, /* for requests to finish, and then for the last acknowledgements */
    LAG_TIMEOUT_MS = 1000,
    FIND_VERSION = 3,
    DESCRIBE_VERSION = 1,
    TEST_TIMEOUT_MS = 10000,
    TESTS_MAX = 16,
};

struct webhooks {
    struct webhook_runners runners;
    LIST_HEAD(, operation) operations;
    size_t tests_n;
    struct gateway_timer stop_timer;
    bool stopping;
};

/* A request of the admin API that waits for the coordinator or for the endpoint. */
struct operation {
    struct webhooks *webhooks;
    struct webhook_question *question;
    struct json_writer w;
    char group[sizeof WEBHOOK_GROUP_PREFIX + POLICY_NAME_MAX];
    struct topic_id topic;
    struct gateway_call *call;
    struct webhook_post *post;
    struct webhook_message message; /* of a test */
    int64_t started_ms;
    LIST_ENTRY(operation) link;
};

static void finish(struct operation *op)
{
    json_end_object(&op->w);
    op->question->done(op->question->arg, NULL);
    LIST_REMOVE(op, link);
    webhook_message_free(&op->message);
    mem_free(op->question);
    mem_free(op);
}

/* ---- Status ---- */

static int64_t lag_of(const struct operation *op,
                      const struct wire_describe_share_group_offsets_response *r)
{
    int64_t lag = -1;
    for (int32_t t = 0; r->groups_n == 1 && t < r->groups->topics_n; t++) {
        const struct wire_describe_share_group_offsets_response_topic *topic =
            &r->groups->topics[t];
        if (memcmp(&topic->topic_id, &op->topic, sizeof op->topic) != 0)
            continue;
        lag = 0;
        for (int32_t p = 0; p < topic->partitions_n; p++) {
            if (topic->partitions[p].lag < 0)
                return -1;
            lag += topic->partitions[p].lag;
        }
    }
    return lag;
}

static void on_offsets(void *arg, const struct call_result *result)
{
    struct operation *op = arg;
    json_member_known(&op->w, "lag", result->status == CALL_OK ? lag_of(op, result->response) : -1);
    finish(op);
}

static void call(struct operation *op, int32_t node, int16_t api_key, int16_t version,
                 const void *body, call_done *done)
{
    struct gateway *g = op->webhooks->runners.gateway;
    struct call_request request = {.caller = gateway_own_caller(g),
                                   .node = node,
                                   .api_key = api_key,
                                   .version = version,
                                   .body = body,
                                   .timeout_ms = LAG_TIMEOUT_MS};
    op->call = gateway_call(g, &request, done, op);
}

static void on_coordinator(void *arg, const struct call_result *result)
{
    struct operation *op = arg;
    const struct wire_find_coordinator_response *found = result->response;
    struct wire_describe_share_group_offsets_request_group group = {
        .group_id = slice_str(op->group), .topics_n = -1 /* all */};
    struct wire_describe_share_group_offsets_request body = {.groups = &group, .groups_n = 1};
    if (result->status == CALL_OK && found->error_code == 0)
        call(op, found->node_id, WIRE_DESCRIBE_SHARE_GROUP_OFFSETS, DESCRIBE_VERSION, &body,
             on_offsets);
    else
        on_offsets(op, &(struct call_result){.status = CALL_UNAVAILABLE});
}

static void begin_status(struct operation *op, const struct webhook *w)
{
    struct gateway *g = op->webhooks->runners.gateway;
    const struct view_topic *t = view_topic_by_name(gateway_view(g), w->topic);
    (void)snprintf(op->group, sizeof op->group, WEBHOOK_GROUP_PREFIX "%.*s", SLICE_FMT(w->name));
    op->topic = t != NULL ? t->id : (struct topic_id){0};
    json_member_text(&op->w, "name", w->name);
    json_member_text(&op->w, "topic", w->topic);
    json_member_cstr(&op->w, "group", op->group);
    json_member_int(&op->w, "node", gateway_node_id(g));
    webhook_runners_describe(&op->webhooks->runners, w->name, &op->w);
    struct wire_find_coordinator_request body = {.key = slice_str(op->group)};
    call(op, gateway_node_id(g), WIRE_FIND_COORDINATOR, FIND_VERSION, &body, on_coordinator);
}

/* ---- Tests ---- */

static void on_tested(void *arg, struct endpoint_response response, const char *error)
{
    struct operation *op = arg;
    char why[ATTEMPT_ERROR_SIZE];
    webhook_explain(response.status, error, why);
    json_member_bool(&op->w, "delivered", response.status / 100 == 2);
    json_member_known(&op->w, "status", response.status ? response.status : -1);
    json_member_int(&op->w, "duration_ms",
                    gateway_now_ms(op->webhooks->runners.gateway) - op->started_ms);
    json_member_text(&op->w, "error", slice_str(why));
    op->webhooks->tests_n--;
    finish(op);
}

static void begin_test(struct operation *op, struct webhook w)
{
    struct gateway *g = op->webhooks->runners.gateway;
    struct webhook_message event = {0}, *m = &op->message;
    struct webhook_signature signature = {0};
    struct webhook_scratch scratch = {0};
    struct webhook_signer signer;
    struct err err;
    uint8_t random[16];
    gateway_random(g, random, sizeof random);
    webhook_test_message(&w, slice_of(random, sizeof random), gateway_time_ms(g), &event);
    webhook_message_join(&w, &(const struct webhook_message *){&event}, 1, m);
    webhook_message_free(&event);
    bytes_add_str(&m->fields, "writ-test: true\r\n");
    json_member_cstr(&op->w, "id", m->id);
    op->webhooks->tests_n++;
    if (!site_accepts_writes(&gateway_view(g)->site)) {
        on_tested(op, (struct endpoint_response){0}, "only the primary site sends requests");
    } else if (view_webhook_check(gateway_view(g), &w, &err) != 0) {
        on_tested(op, (struct endpoint_response){0}, err.msg);
    } else {
        w.timeout_ms = w.timeout_ms < TEST_TIMEOUT_MS ? w.timeout_ms : TEST_TIMEOUT_MS;
        const struct view_webhook *state = view_webhook_by_name(gateway_view(g), w.name);
        bytes_add_slice(&m->fields, state->headers);
        webhook_signer_init(&signer, state);
        webhook_sign(&signer, m, gateway_time_ms(g), &scratch, &signature);
        webhook_scratch_free(&scratch);
        explicit_bzero(&signer, sizeof signer);
        op->post = g->io->post(g, &w, m, &signature, on_tested, op);
        bytes_free(&signature.fields);
    }
}

/* ---- The service ---- */

static void on_view(void *state)
{
    struct webhooks *s = state;
    webhook_runners_update(&s->runners, s->stopping);
}

static void *open_webhooks(struct gateway *g)
{
    struct webhooks *s = MEM_NEW(struct webhooks);
    s->runners.gateway = g;
    return s;
}

static void close_webhooks(void *state)
{
    struct webhooks *s = state;
    gateway_timer_stop(s->runners.gateway, &s->stop_timer);
    map_free(&s->runners.current);
    mem_free(s);
}

static const struct gateway_service service = {open_webhooks, on_view, close_webhooks};

void webhooks_start(struct gateway *g)
{
    struct webhooks *s = gateway_service(g, &service);
    if (LIST_EMPTY(&s->runners.list))
        on_view(s);
}

void webhooks_ask(struct gateway *g, struct webhook_question *q)
{
    struct webhooks *s = gateway_service(g, &service);
    const struct view_document *d =
        view_document_by_name(gateway_view(g), DOCUMENT_WEBHOOK, q->name);
    struct err err;
    if (d == NULL || s->stopping || (q->sends_test && s->tests_n == TESTS_MAX)) {
        (void)err_set(&err, ERR_UNAVAILABLE, "%s: try again",
                      d == NULL     ? "this node does not know the webhook yet"
                      : s->stopping ? "the node is stopping"
                                    : "too many tests are in progress");
        q->done(q->arg, &err);
        mem_free(q);
        return;
    }
    struct operation *op = MEM_NEW(struct operation);
    *op = (struct operation){.webhooks = s, .question = q, .started_ms = gateway_now_ms(g)};
    LIST_INSERT_HEAD(&s->operations, op, link);
    json_writer_init(&op->w, q->json);
    json_begin_object(&op->w);
    if (q->sends_test)
        begin_test(op, d->document->webhook);
    else
        begin_status(op, &d->document->webhook);
}

static void on_stop_timeout(void *arg)
{
    (void)arg; /* webhooks_are_stopped sees that the timer has stopped */
}

static void on_grace_over(void *arg)
{
    struct webhooks *s = arg;
    webhook_runners_abandon(&s->runners);
    gateway_timer_start(s->runners.gateway, &s->stop_timer, STOP_STEP_MS, on_stop_timeout, s);
}

void webhooks_stop(struct gateway *g)
{
    struct webhooks *s = gateway_service(g, &service);
    s->stopping = true;
    for (struct operation *op = LIST_FIRST(&s->operations), *next; op != NULL; op = next) {
        next = LIST_NEXT(op, link);
        if (op->post != NULL) {
            g->io->cancel_post(op->post);
            on_tested(op, (struct endpoint_response){0}, "the node is stopping");
        } else {
            gateway_call_cancel(op->call);
            on_offsets(op, &(struct call_result){.status = CALL_STOPPING});
        }
    }
    if (!LIST_EMPTY(&s->runners.list))
        on_view(s);
    gateway_timer_start(g, &s->stop_timer, STOP_STEP_MS, on_grace_over, s);
}

bool webhooks_are_stopped(struct gateway *g)
{
    const struct webhooks *s = gateway_service(g, &service);
    return LIST_EMPTY(&s->runners.list) &&
           (s->runners.acknowledging == 0 || !gateway_timer_is_running(&s->stop_timer));
}
