#include "mirror/task.h"

#include "base/check.h"
#include "base/problem.h"
#include "events/loop/state.h"
#include "mirror/check.h"
#include "wire/header.h"

enum { TASK_IN_FLIGHT_MAX = 128, TASK_BROKER_TIMEOUT_MS = 10000 };

enum task_target { TASK_SOURCE, TASK_BROKER, TASK_CATALOGUE };

struct task_call {
    struct task *task;
    STAILQ_ENTRY(task_call) list;
    enum task_target target;
    union {
        struct source_request source;
        struct call_request broker;
        struct request *catalogue; /* NULL once it is sent */
    };
    struct topic_id topic;
    void *handle; /* while it is in flight */
    struct buf *frame;
    struct task_reply reply;
};

static void send_unsent(struct task *t);

static struct mirror_problem *new_problem(struct task_call *c)
{
    struct mirror_problem *p = TASK_NEW(c->task, struct mirror_problem, 1);
    c->reply.problem = p;
    return p;
}

static void keep_response(struct task_call *c, int16_t api_key, int16_t version, struct buf *frame)
{
    int32_t correlation_id;
    struct slice body;
    struct err err;
    c->frame = buf_ref(frame);
    c->reply.version = version;
    if (wire_decode_response_header(buf_bytes(frame), api_key, version, &correlation_id, &body,
                                    &err) == 0 &&
        wire_decode_response(api_key, version, body, &c->task->arena, &c->reply.response, &err) ==
            0)
        return;
    c->reply.response = NULL;
    mirror_problem_set(new_problem(c), "link.protocol", "the response to %s is not valid: %s",
                       wire_api_find(api_key)->name, err.msg);
}

static void end_call(struct task_call *c)
{
    c->handle = NULL;
    c->task->in_flight--;
    send_unsent(c->task);
}

static void on_source_result(void *arg, const struct source_result *result)
{
    struct task_call *c = arg;
    if (result->problem)
        *new_problem(c) = *result->problem;
    else
        keep_response(c, c->source.api_key, result->version, result->frame);
    end_call(c);
}

static void on_broker_result(void *arg, const struct call_result *result)
{
    struct task_call *c = arg;
    if (result->status != CALL_OK)
        mirror_problem_set(new_problem(c), "link.local", "in this cluster, %s", result->why);
    else
        keep_response(c, c->broker.api_key, c->broker.version, result->frame);
    end_call(c);
}

/* The code is not enough: controller.unavailable stands both for one missed response and for a lost
 * quorum, which must be reported at once. */
bool task_result_is_transient(const struct result *result)
{
    return problem_is_transient(result->reason) && phrase_in(PHRASE_TRY_AGAIN, result->message);
}

static void on_catalogue_result(void *arg, const struct result *result)
{
    struct task_call *c = arg;
    c->reply.catalogue_version = result->version;
    c->reply.has_changed = result->changed;
    c->reply.is_transient = task_result_is_transient(result);
    if (result->code != ERR_OK)
        mirror_problem_set(new_problem(c), "link.rejected", "%s",
                           result->violations.n > 0 ? result->violations.item->detail
                                                    : result->message);
    end_call(c);
}

static void send_unsent(struct task *t)
{
    struct gateway *g = t->gateway;
    for (; t->unsent && t->in_flight < TASK_IN_FLIGHT_MAX; t->in_flight++) {
        struct task_call *c = t->unsent;
        t->unsent = STAILQ_NEXT(c, list);
        if (c->target == TASK_SOURCE) {
            c->handle = source_call(t->source, &c->source, on_source_result, c);
        } else if (c->target == TASK_BROKER) {
            c->handle = gateway_call(g, &c->broker, on_broker_result, c);
        } else {
            c->handle = g->io->catalogue.ask(g, c->catalogue, on_catalogue_result, c);
            c->catalogue = NULL;
        }
    }
    if (t->in_flight == 0)
        gateway_timer_start(g, &t->timer, 0, t->next, t->owner);
}

static struct task_call *add_call(struct task *t, enum task_target target)
{
    struct task_call *c = TASK_NEW(t, struct task_call, 1);
    c->task = t;
    c->target = target;
    STAILQ_INSERT_TAIL(&t->calls, c, list);
    if (!t->unsent)
        t->unsent = c;
    return c;
}

void task_init(struct task *t, struct gateway *g, struct source *source, void *owner)
{
    *t = (struct task){.gateway = g, .source = source, .owner = owner};
    arena_init(&t->arena, 0);
    STAILQ_INIT(&t->calls);
}

void task_reset(struct task *t)
{
    for (struct task_call *c = STAILQ_FIRST(&t->calls); c; c = STAILQ_NEXT(c, list)) {
        if (c->handle && c->target == TASK_SOURCE)
            source_call_cancel(c->handle);
        else if (c->handle && c->target == TASK_BROKER)
            gateway_call_cancel(c->handle);
        else if (c->handle)
            t->gateway->io->catalogue.cancel(c->handle);
        else if (c->target == TASK_CATALOGUE && c->catalogue)
            request_free(c->catalogue);
        buf_unref(c->frame);
    }
    gateway_timer_stop(t->gateway, &t->timer);
    arena_free(&t->arena);
    task_init(t, t->gateway, t->source, t->owner);
}

struct task_reply *task_call_source(struct task *t, struct source_request request)
{
    struct task_call *c = add_call(t, TASK_SOURCE);
    c->source = request;
    return &c->reply;
}

struct task_reply *task_ask_source(struct task *t, int32_t broker, int16_t api_key,
                                   const void *body)
{
    return task_call_source(
        t, (struct source_request){.broker = broker, .api_key = api_key, .body = body});
}

struct task_reply *task_call_broker(struct task *t, struct call_request request)
{
    struct task_call *c = add_call(t, TASK_BROKER);
    c->broker = request;
    c->broker.caller = gateway_own_caller(t->gateway);
    c->broker.timeout_ms = request.timeout_ms ? request.timeout_ms : TASK_BROKER_TIMEOUT_MS;
    if (request.topic) {
        c->topic = *request.topic;
        c->broker.topic = &c->topic;
    }
    return &c->reply;
}

struct task_reply *task_ask_node(struct task *t, int32_t node, int16_t api_key, int16_t version,
                                 const void *body)
{
    return task_call_broker(
        t,
        (struct call_request){.node = node, .api_key = api_key, .version = version, .body = body});
}

struct task_reply *task_ask_catalogue(struct task *t, struct request *request)
{
    struct task_call *c = add_call(t, TASK_CATALOGUE);
    c->catalogue = request;
    return &c->reply;
}

void task_then(struct task *t, task_step *next)
{
    ASSERT(t->in_flight == 0);
    t->next = next;
    send_unsent(t);
}

void task_pause(struct task *t, int64_t delay_ms, task_step *next)
{
    ASSERT(t->in_flight == 0 && !t->unsent);
    gateway_timer_start(t->gateway, &t->timer, delay_ms, next, t->owner);
}

bool task_check_invariants(const struct task *t)
{
    size_t in_flight = 0;
    bool is_sent = true;
    for (const struct task_call *c = STAILQ_FIRST(&t->calls); c; c = STAILQ_NEXT(c, list)) {
        is_sent &= c != t->unsent;
        ASSERT(c->task == t && (is_sent || !c->handle));
        in_flight += c->handle != NULL;
    }
    ASSERT(in_flight == t->in_flight && in_flight <= TASK_IN_FLIGHT_MAX);
    ASSERT(!t->unsent || in_flight == TASK_IN_FLIGHT_MAX);
    ASSERT(in_flight == 0 || (t->next && !gateway_timer_is_running(&t->timer)));
    return in_flight > 0 || gateway_timer_is_running(&t->timer);
}
