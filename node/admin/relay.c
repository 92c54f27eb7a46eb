/* Calls that other nodes answer, on the API thread.
 *
 * Forwarding: the whole call goes to the controller over the link, and its answer to the client. No
 * controller, or a lost one: it is looked for again for a few seconds; a call that changes
 * something carries an Idempotency-Key, so passing it on twice changes nothing twice. Who is passed
 * a call answers it or refuses it; nobody passes on what was passed on.
 *
 * Gathering: one GET to each node named, this one included; the answer is made when all have
 * answered or their time is over. */
#include "admin/internal.h"

#include "admin/compress.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

enum {
    TICK_MS = 50,
    LOOK_FOR_MS = 3000,      /* for a controller, or for one that takes the call */
    AGAIN_MS = 100,          /* between two attempts */
    FORWARD_MAX_MS = 240000, /* for all of them: thousands of documents on a busy machine */
};

struct gather {
    struct flight *flight;
    struct api_part *part; /* of the flight's pending */
    size_t waiting;
    struct api_response response; /* what is made of the parts, */
    struct bytes again;           /* or the call that begins anew */
};

static int64_t now_ms(void)
{
    return (int64_t)(thread_clock_ns() / 1000000u);
}

int32_t relay_controller(struct admin *a)
{
    return control_controller(a->control);
}

/* On the control thread, also when it ends. */
static void on_passed(void *arg, enum err_code code, struct slice body)
{
    struct passed *p = arg;
    p->code = code;
    bytes_add_slice(&p->body, body);
    inbox_send(&p->admin->inbox, MESSAGE_PASSED, 0, p);
}

static void pass(struct admin *a, int32_t node, struct slice call, int64_t timeout_ms,
                 const struct passed *what)
{
    struct passed *p = MEM_NEW(struct passed);
    *p = *what;
    p->admin = a;
    control_http(a->control, node, call, timeout_ms, on_passed, p);
}

/* ---- Gathering ---- */

/* A call that this node encoded itself. */
static void begin_again(struct flight *f, struct bytes *text)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    bool ok = message_decompress(text) && api_call_decode(bytes_slice(text), &call, field);
    ASSERT(ok);
    call.own = !f->to;
    flight_begin(f, &call);
    bytes_free(text);
}

static void gathered_work(void *arg)
{
    struct gather *g = arg;
    struct admin *a = g->flight->admin;
    const struct view *v = admin_view(a);
    api_gathered(a->api, v, g->flight->pending, &g->response, &g->again);
    view_unref(v);
}

static void gathered_done(void *arg)
{
    struct gather *g = arg;
    if (g->again.n)
        begin_again(g->flight, &g->again);
    else
        flight_finish(g->flight, &g->response);
    mem_free(g);
}

static void part_done(struct gather *g)
{
    if (--g->waiting == 0)
        flight_work(g->flight, gathered_work, gathered_done, g);
}

void relay_part(struct gather *g, size_t part, struct api_response *r)
{
    g->part[part].status = r->status;
    g->part[part].body = r->body;
    r->body = (struct bytes){0};
    part_done(g);
}

static struct slice method_of(const struct api_part *part)
{
    return slice_str(part->remove ? "DELETE" : part->post ? "POST" : "GET");
}

static void gather_own(struct gather *g, size_t i)
{
    const struct api_part *part = &g->part[i];
    struct slice method = method_of(part);
    struct flight *f = flight_new(g->flight->admin, method, part->path);
    struct api_call call = {.method = method,
                            .path = part->path,
                            .query = part->query,
                            .body = part->request,
                            .passed_on = true,
                            .caller = g->flight->caller};
    memcpy(f->correlation_id, g->flight->correlation_id, sizeof f->correlation_id);
    f->gather = g;
    f->part = i;
    flight_begin(f, &call);
}

static void gather_other(struct gather *g, size_t i)
{
    const struct api_part *part = &g->part[i];
    struct api_call call = {.method = method_of(part),
                            .path = part->path,
                            .query = part->query,
                            .body = part->request,
                            .correlation_id = slice_str(g->flight->correlation_id)};
    struct bytes text = {0};
    api_call_encode(&call, &g->flight->caller, SLICE_NULL, &text);
    pass(g->flight->admin, part->node, bytes_slice(&text), part->timeout_ms,
         &(struct passed){.gather = g, .part = i});
    bytes_free(&text);
}

void relay_gather(struct flight *f, struct api_part *part, size_t n)
{
    struct gather *g = MEM_NEW(struct gather);
    *g = (struct gather){.flight = f, .part = part, .waiting = n + 1};
    for (size_t i = 0; i < n; i++) {
        if (part[i].node == f->admin->config.folder->node_id)
            gather_own(g, i);
        else
            gather_other(g, i);
    }
    part_done(g); /* the one that held it open until all were asked */
}

/* ---- Forwarding ---- */

static void unlink_relay(struct flight *f)
{
    struct admin *a = f->admin;
    LIST_REMOVE(f, relay.link);
    if (LIST_EMPTY(&a->relaying))
        uv_timer_stop(&a->relay_timer);
}

static void refuse(struct flight *f, int status, const char *code, const char *detail)
{
    struct api_response r;
    unlink_relay(f);
    api_refuse(status, code, detail, &r);
    flight_finish(f, &r);
}

/* This node is the controller, or has become it meanwhile. */
static void answer_here(struct flight *f)
{
    struct bytes text = f->relay.call;
    unlink_relay(f);
    f->relay.call = (struct bytes){0};
    begin_again(f, &text);
}

/* Sends it if there is somebody to send it to; gives up when that takes too long. False: the flight
 * has ended or gone on. */
static void look(struct flight *f, int64_t now)
{
    struct admin *a = f->admin;
    struct relay *r = &f->relay;
    int32_t controller = relay_controller(a);
    if (controller == a->config.folder->node_id && r->target < 0 && now >= r->again_ms) {
        answer_here(f);
    } else if (r->call.n > API_PASSED_MAX && controller >= 0 &&
               controller != a->config.folder->node_id) {
        refuse(f, 413, "body.too-large",
               "the request is too large to forward: send it to the controller itself (GET "
               "/v1/cluster names it), or in parts");
    } else if (controller >= 0 && controller != r->target &&
               controller != a->config.folder->node_id && now >= r->again_ms) {
        r->target = controller;
        r->id = ++a->relay_id;
        r->sent = true;
        pass(a, controller, bytes_slice(&r->call), r->deadline_ms - now,
             &(struct passed){.relay_id = r->id});
    } else if (r->target < 0 && now - r->idle_since_ms >= LOOK_FOR_MS) {
        if (r->sent)
            refuse(f, 503, "outcome.unknown",
                   "the controller was lost while handling the request: check whether it took "
                   "effect, or send it again with the same Idempotency-Key");
        else
            refuse(f, 503, "controller.unknown",
                   "the cluster has no controller that this node can reach: try again");
    } else if (now >= r->deadline_ms) {
        refuse(f, 503, "outcome.unknown", "the controller did not respond in time");
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct admin *a = timer->data;
    int64_t now = now_ms();
    for (struct flight *f = LIST_FIRST(&a->relaying), *next; f; f = next) {
        next = LIST_NEXT(f, relay.link);
        look(f, now);
    }
}

void relay_keep(struct flight *f, const struct api_call *call, const struct caller *caller)
{
    struct bytes once = {0};
    uint8_t random[16];
    ssize_t got = getrandom(random, sizeof random, 0);
    ASSERT(got == sizeof random);
    bytes_add_str(&once, "passed-");
    hex_add(&once, slice_of(random, sizeof random));
    bytes_clear(&f->relay.call);
    api_call_encode(call, caller, bytes_slice(&once), &f->relay.call);
    if (f->relay.call.n > API_PASSED_MAX)
        (void)message_compress(&f->relay.call);
    bytes_free(&once);
}

static void link_relay(struct flight *f, int64_t now)
{
    struct admin *a = f->admin;
    struct relay *r = &f->relay;
    r->target = -1;
    if (!r->deadline_ms) {
        r->idle_since_ms = now;
        r->deadline_ms = now + FORWARD_MAX_MS;
    }
    if (LIST_EMPTY(&a->relaying))
        uv_timer_start(&a->relay_timer, on_tick, TICK_MS, TICK_MS);
    LIST_INSERT_HEAD(&a->relaying, f, relay.link);
}

void relay_again(struct flight *f)
{
    int64_t now = now_ms();
    f->relay.again_ms = now + AGAIN_MS;
    link_relay(f, now);
}

void relay_forward(struct flight *f)
{
    int64_t now = now_ms();
    link_relay(f, now);
    look(f, now);
}

static struct flight *relay_of(struct admin *a, uint64_t id)
{
    struct flight *f = LIST_FIRST(&a->relaying);
    while (f && f->relay.id != id)
        f = LIST_NEXT(f, relay.link);
    return f;
}

/* controller.moved, .elsewhere, .unavailable: it is not the controller (any more). */
static bool moved(const struct api_response *r)
{
    static const char code[] = "\"code\":\"controller.";
    return r->status == 503 && r->body.n && memmem(r->body.p, r->body.n, code, sizeof code - 1);
}

static void relay_answered(struct admin *a, const struct passed *p)
{
    struct flight *f = relay_of(a, p->relay_id);
    struct api_response r = {0};
    if (!f)
        return; /* it was given up, or another node has it */
    if (a->ended)
        return; /* the control thread has been freed; relay_close ends the call */
    bool whole = p->code == ERR_OK && api_response_decode(bytes_slice(&p->body), &r);
    /* Also when it lost its place with the call in its hands: the next one knows what it did. */
    bool refused =
        whole && r.status == 503 && (moved(&r) || relay_controller(a) != f->relay.target);
    if (whole && !refused) {
        unlink_relay(f);
        flight_finish(f, &r);
        return;
    }
    int64_t now = now_ms();
    f->relay.id = 0;
    f->relay.target = -1;
    f->relay.sent = f->relay.sent && !(refused && moved(&r));
    f->relay.idle_since_ms = refused && f->relay.refused ? f->relay.idle_since_ms : now;
    f->relay.refused = refused;
    f->relay.again_ms = now + AGAIN_MS;
    api_response_free(&r);
}

void relay_passed(struct admin *a, struct passed *p)
{
    if (!message_decompress(&p->body))
        p->code = ERR_CORRUPT;
    if (p->gather) {
        struct api_response r = {0};
        if (p->code != ERR_OK || !api_response_decode(bytes_slice(&p->body), &r))
            r.status = 0;
        relay_part(p->gather, p->part, &r);
    } else {
        relay_answered(a, p);
    }
    bytes_free(&p->body);
    mem_free(p);
}

/* ---- What other nodes pass on to this one ---- */

struct received {
    struct link_answer *to;
    struct bytes call;
};

/* On the control thread. */
void admin_received(struct admin *a, struct slice call, struct link_answer *to)
{
    struct received *got = MEM_NEW(struct received);
    got->to = to;
    bytes_add_slice(&got->call, call);
    inbox_send(&a->inbox, MESSAGE_RECEIVED, 0, got);
}

/* Once this thread has ended the control thread is gone, and with it the link. */
static void answer_node(struct admin *a, struct link_answer *to, enum err_code code,
                        struct slice body)
{
    if (!a->ended)
        control_http_answer(a->control, to, code, body);
}

/* Others may still take a node that has restarted for the controller. Its empty view would answer
 * that there are no nodes, topics or rules; by this code they look for the controller again. */
static void refuse_starting(struct flight *f)
{
    struct api_response r;
    api_refuse(503, "controller.unavailable", "the node does not have the catalogue yet", &r);
    flight_finish(f, &r);
}

void relay_received(struct admin *a, struct received *got)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    if (a->ended || !a->running || !message_decompress(&got->call) ||
        !api_call_decode(bytes_slice(&got->call), &call, field)) {
        answer_node(a, got->to, ERR_UNAVAILABLE, SLICE_LIT("this node cannot answer the call"));
    } else {
        struct flight *f = flight_new(a, call.method, call.path);
        f->to = got->to;
        flight_correlate(f, call.correlation_id);
        if (admin_may_answer(a, call.path))
            flight_begin(f, &call);
        else
            refuse_starting(f);
    }
    bytes_free(&got->call);
    mem_free(got);
}

void relay_answer(struct flight *f, struct api_response *r)
{
    struct bytes text = {0};
    api_response_encode(r, &text);
    bool fits = text.n <= API_PASSED_MAX || message_compress(&text);
    answer_node(f->admin, f->to, fits ? ERR_OK : ERR_LIMIT,
                fits ? bytes_slice(&text) : SLICE_LIT("the response is too large"));
    bytes_free(&text);
    api_response_free(r);
}

/* ---- Life ---- */

void relay_open(struct admin *a)
{
    uv_timer_init(&a->loop, &a->relay_timer);
    a->relay_timer.data = a;
}

void relay_close(struct admin *a)
{
    while (!LIST_EMPTY(&a->relaying))
        refuse(LIST_FIRST(&a->relaying), 503, "unavailable", "the node is stopping");
    uv_close((uv_handle_t *)&a->relay_timer, NULL);
}
