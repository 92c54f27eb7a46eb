/* The steps of a call. Each one runs the API on the worker (worker.c), and then acts on the outcome
 * on the API thread. */
#include "admin/internal.h"

#include "admin/admission.h"
#include "base/check.h"
#include "base/mem.h"
#include "http/admission.h"
#include "threads/thread.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <sys/random.h>

enum {
    BODIES_MAX_BYTES = 160 << 20,
    MOVED_MAX = 20, /* restarts of a call after concurrent changes */
};

/* ---- After a result or a reply ---- */

/* Should the call be restarted? A client's call is if it was not decided because this node is
 * not the controller (it has won an election but is not ready, or has lost one). A registry call
 * is if the subject or the contract has changed since the call was validated. */
static bool begins_anew(struct flight *f)
{
    const struct result *r = f->result;
    if (!f->relay.call.n || f->admin->ended || f->admin->stopping)
        return false;
    if (strcmp(r->reason, "subject.moved") == 0)
        return ++f->moved <= MOVED_MAX;
    return !f->to && r->code == ERR_UNAVAILABLE &&
           slice_starts(slice_str(r->reason), SLICE_LIT("controller."));
}

static void forget_result(struct flight *f)
{
    result_free(f->result);
    mem_free(f->result);
    f->result = NULL;
}

static void on_result(void *arg, struct result *result)
{
    struct flight *f = arg;
    f->result = result;
    flight_post(f->admin, MESSAGE_RESULT, f);
}

/* Sends the call's second request to the catalogue. */
static void ask_next(struct flight *f, struct request *next)
{
    struct api_response r;
    if (!f->admin->ended) {
        forget_result(f);
        f->request = next;
        control_ask(f->admin->control, next, on_result, f);
        return;
    }
    request_free(next);
    api_pending_free(f->pending);
    api_refuse(503, "unavailable", "the node is stopping", &r);
    flight_finish(f, &r);
}

struct resumption {
    struct flight *flight;
    enum admin_message kind;
    struct api_response response;
    struct request *next;
};

static void resume_work(void *arg)
{
    struct resumption *s = arg;
    struct flight *f = s->flight;
    const struct view *v = admin_view(f->admin);
    if (s->kind == MESSAGE_RESULT)
        s->next = api_result(f->admin->api, v, f->pending, f->result, &s->response);
    else
        api_reply(f->admin->api, v, f->pending, &f->reply, &s->response);
    view_unref(v);
}

static void resume_done(void *arg)
{
    struct resumption *s = arg;
    struct flight *f = s->flight;
    if (s->next) {
        ask_next(f, s->next);
    } else if (s->kind == MESSAGE_RESULT && begins_anew(f)) {
        api_response_free(&s->response);
        forget_result(f);
        f->pending = NULL;
        relay_again(f);
    } else {
        flight_finish(f, &s->response);
    }
    mem_free(s);
}

void flight_resume(struct flight *f, enum admin_message kind)
{
    struct resumption *s = MEM_NEW(struct resumption);
    s->flight = f;
    s->kind = kind;
    flight_work(f, resume_work, resume_done, s);
}

/* ---- Starting a call ---- */

/* On the control thread: removing the node's old Raft ID has succeeded or failed. */
static void on_forgotten(void *arg, const struct err *err, struct slice text)
{
    struct flight *f = arg;
    (void)text;
    if (!err) {
        control_ask(f->admin->control, f->request, on_result, f);
        return;
    }
    request_free(f->request);
    f->result = MEM_NEW(struct result);
    f->result->code = err->code;
    snprintf(f->result->message, sizeof f->result->message, "%s", err->msg);
    flight_post(f->admin, MESSAGE_RESULT, f);
}

/* Generates the new CA that the API has requested. This needs random numbers, so the shell does
 * it. */
static void make_authority(struct request *r, struct slice cluster_id)
{
    char cluster[64], id[2][25];
    char cert[LINK_PEM_MAX], key[LINK_PEM_MAX];
    struct err err;
    snprintf(cluster, sizeof cluster, "%.*s", SLICE_FMT(cluster_id));
    if (r->kind != REQUEST_AUTHORITY || r->authority.step != AUTHORITY_TRUSTED ||
        link_authority_make(cluster, cert, key, &err) || !link_authorities(cert, id))
        return; /* the catalogue rejects a request without them */
    r->authority.cert_pem = arena_copy(&r->arena, slice_str(cert));
    r->authority.key_pem = arena_copy(&r->arena, slice_str(key));
    r->authority.digest = arena_copy(&r->arena, slice_str(id[0]));
    OPENSSL_cleanse(key, sizeof key);
}

struct beginning {
    struct flight *flight;
    struct arena arena; /* copies of the call's strings; its connection may close */
    struct api_call call;
    struct api_outcome outcome;
};

static void copy_call(struct beginning *s, const struct api_call *call)
{
    struct arena *a = &s->arena;
    struct api_field *field = arena_alloc(a, (call->fields_n + 1) * sizeof *field);
    for (size_t i = 0; i < call->fields_n; i++)
        field[i] = (struct api_field){arena_copy(a, call->field[i].name),
                                      arena_copy(a, call->field[i].value)};
    s->call = *call;
    s->call.method = arena_copy(a, call->method);
    s->call.path = arena_copy(a, call->path);
    s->call.query = arena_copy(a, call->query);
    s->call.body = arena_copy(a, call->body);
    s->call.field = field;
    s->call.correlation_id = slice_str(s->flight->correlation_id);
}

static bool may_be_relayed(const struct flight *f, const struct api_outcome *out)
{
    if (out->next != API_CATALOGUE)
        return out->next == API_FORWARD;
    return !f->to || out->request->kind == REQUEST_SUBJECT ||
           request_as_apply(out->request)->made_of;
}

static void begin_work(void *arg)
{
    struct beginning *s = arg;
    struct admin *a = s->flight->admin;
    struct api_call *call = &s->call;
    struct api_outcome *out = &s->outcome;
    if (worker_is_stopping(a)) {
        api_refuse(503, "unavailable", "the node is stopping", &out->response);
        return;
    }
    call->now_ms = thread_time_ms();
    call->controller = relay_controller(a);
    ssize_t got = getrandom(call->random, sizeof call->random, 0);
    ASSERT(got == sizeof call->random);
    const struct view *v = admin_view(a);
    api_call(a->api, v, call, out);
    if (out->next == API_CATALOGUE)
        make_authority(out->request, v->cluster_id);
    view_unref(v);
    if (may_be_relayed(s->flight, out))
        relay_keep(s->flight, call, &out->caller);
    /* The body is gone when the response comes. */
    if (!call->passed_on && out->attempt.of_documents)
        api_attempt_documents(call->body, &s->flight->documents);
}

/* Fails the call because the threads that would process its outcome have ended. */
static void give_up(struct api_outcome *out)
{
    if (out->next == API_CATALOGUE)
        request_free(out->request);
    if (out->pending)
        api_pending_free(out->pending);
    *out = (struct api_outcome){.next = API_ANSWERED};
    api_refuse(503, "unavailable", "the node is stopping", &out->response);
}

static void follow(struct flight *f, const struct api_call *call, struct api_outcome *out)
{
    struct admin *a = f->admin;
    f->pending = out->pending;
    f->question = out->question;
    f->caller = out->caller;
    if (!call->passed_on) {
        f->attempt = out->attempt;
        f->is_browser = api_is_browser(&out->caller, f->same_origin);
        f->session = out->caller.credential.session;
    }
    switch (out->next) {
    case API_ANSWERED:
        flight_finish(f, &out->response);
        break;
    case API_CATALOGUE:
        f->request = out->request;
        if (out->forget > 0)
            control_forget(a->control, out->forget, on_forgotten, f);
        else
            control_ask(a->control, out->request, on_result, f);
        break;
    case API_QUESTION:
        flight_ask(f);
        break;
    case API_FORWARD:
        relay_forward(f);
        break;
    case API_GATHER:
        relay_gather(f, out->part, out->parts_n);
        break;
    }
}

static void begin_done(void *arg)
{
    struct beginning *s = arg;
    struct admin *a = s->flight->admin;
    if (s->outcome.needs_worker) {
        s->call.stage = API_STAGE_REST;
        s->outcome = (struct api_outcome){0};
        flight_work(s->flight, begin_work, begin_done, s);
        return;
    }
    a->waiting_bytes -= s->call.body.n;
    if (a->ended && s->outcome.next != API_ANSWERED)
        give_up(&s->outcome);
    follow(s->flight, &s->call, &s->outcome);
    arena_free(&s->arena);
    mem_free(s);
}

void admin_set_memory(struct admin *a, int64_t bytes)
{
    a->memory_bytes = bytes < BODIES_MAX_BYTES ? (size_t)bytes : 0;
}

size_t admin_bodies_bytes(const struct admin *a)
{
    size_t bytes = a->memory_bytes;
    return bytes ? bytes : BODIES_MAX_BYTES;
}

/* Passwords and certificates have been checked, but not the tokens and sessions of the API. */
static struct caller identify(const struct admin *a, const struct view *v, struct api_call call)
{
    struct caller c = call.caller;
    call.now_ms = thread_time_ms();
    for (size_t i = 0; i < call.fields_n && !caller_has_entered(&c); i++)
        if (slice_eq_str(call.field[i].name, "authorization"))
            (void)api_identify(a->api, v, call.field[i].value, call.now_ms, &c);
    if (!caller_has_entered(&c))
        (void)api_identify_session(a->api, v, &call, &c);
    return c;
}

bool flight_admit(struct flight *f, const struct api_call *call)
{
    struct admin *a = f->admin;
    struct http_conn *c = a->http && !f->is_probe ? http_server_conn(a->http, f->http_id) : NULL;
    if (!c || !http_needs_admission(c))
        return true;
    const struct view *v = admin_view(a);
    struct caller caller = identify(a, v, *call);
    bool is_admitted = admission_admit(a->admission, c, v, &caller);
    view_unref(v);
    if (!is_admitted) {
        struct api_response full;
        api_refuse(503, ADMISSION_REFUSED_CODE, ADMISSION_REFUSED_TEXT, &full);
        flight_finish(f, &full);
    }
    return is_admitted;
}

void flight_begin(struct flight *f, const struct api_call *call)
{
    struct admin *a = f->admin;
    if (!flight_admit(f, call))
        return;
    if (a->waiting_bytes > 0 && call->body.n > 0 &&
        a->waiting_bytes + call->body.n > admin_bodies_bytes(a)) {
        struct api_response busy;
        api_refuse(503, "busy", "too many large requests are under way: try again", &busy);
        flight_finish(f, &busy);
        return;
    }
    struct beginning *s = MEM_NEW(struct beginning);
    s->flight = f;
    arena_init(&s->arena, 0);
    copy_call(s, call);
    const struct admin_hooks *hooks = &a->config.hooks;
    s->call.lacks_lease = hooks->lacks_lease && hooks->lacks_lease(hooks->arg);
    s->call.has_site_lease = hooks->has_site_lease && hooks->has_site_lease(hooks->arg);
    a->waiting_bytes += call->body.n;
    s->call.stage = api_is_lookup(call) ? API_STAGE_LOOKUP : API_STAGE_WHOLE;
    if (s->call.stage == API_STAGE_LOOKUP)
        worker_run(a, LANE_LOOKUPS, begin_work, begin_done, s);
    else
        flight_work(f, begin_work, begin_done, s);
}
