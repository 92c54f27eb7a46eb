/* Forwards requests to the controller and returns the responses. A request that is safe to
 * repeat is retried until its deadline. */
#include "member/internal.h"

#include "base/codec.h"
#include "base/mem.h"

enum {
    FORWARD_MS = 10000, /* how long to look for a responding controller */
    CALL_MS = 5000,
    PAUSE_MS = 100,
};

static struct ask *find(const struct member *m, uint64_t call)
{
    struct ask *a = m->away.first;
    while (a && a->call != call)
        a = a->next;
    return a;
}

static void send_one(struct member *m, struct ask *a, int32_t controller)
{
    int64_t left_ms = a->until_ms - m->now.boot_ms;
    struct member_effect *e = do_put(m, MEMBER_DO_CALL);
    a->call = e->id = who_next_id(m);
    e->node = controller;
    e->call = MEMBER_REQUEST;
    e->within_ms = left_ms < CALL_MS ? left_ms : CALL_MS;
    request_encode_at(a->request, m->view->level, &e->body);
    m->forwarded++;
}

void forward_send(struct member *m)
{
    int32_t controller = member_controller(m);
    int64_t now_ms = m->now.boot_ms;
    struct ask_list all = m->away;
    m->away = (struct ask_list){0};
    for (struct ask *a; (a = ask_list_take(&all));) {
        if (!a->call && now_ms >= a->until_ms) {
            ask_refuse(m, a, "controller.unavailable",
                       "there is no controller: a majority of the voters must be running");
            continue;
        }
        ask_list_put(&m->away, a);
        if (!a->call && now_ms >= a->again_ms && controller >= 0 && m->config.linked &&
            controller != who_self(m))
            send_one(m, a, controller);
    }
}

/* Adds an idempotency key if needed, so that a broker's request is safe to retry. */
static void make_repeatable(struct member *m, struct request *r)
{
    uint8_t random[16];
    struct bytes key = {0};
    if (ask_is_repeatable(r))
        return;
    who_random(m, random, sizeof random);
    hex_add(&key, slice_of(random, sizeof random));
    r->idempotency_key = arena_copy(&r->arena, bytes_slice(&key));
    bytes_free(&key);
}

void forward_put(struct member *m, struct ask *a)
{
    if (!request_can_be_forwarded(a->request)) {
        ask_refuse(m, a, "controller.elsewhere",
                   "this node is not the controller: send the request to the controller");
        return;
    }
    make_repeatable(m, a->request);
    a->call = 0;
    a->again_ms = 0;
    if (!a->until_ms)
        a->until_ms = m->now.boot_ms + FORWARD_MS;
    if (!ask_list_put(&m->away, a))
        ask_refuse(m, a, "controller.busy",
                   "too many requests are waiting for the controller: try again");
    else
        forward_send(m);
}

static void again_or_refuse(struct member *m, struct ask *a, enum err_code code, bool again)
{
    if (again && ask_is_repeatable(a->request) && m->now.boot_ms < a->until_ms) {
        a->call = 0;
        a->again_ms = m->now.boot_ms + PAUSE_MS;
        ask_list_put(&m->away, a);
    } else if (code == ERR_UNAVAILABLE) {
        ask_refuse_unknown(m, a);
    } else {
        ask_refuse(m, a, "controller.unavailable", "the controller did not respond: try again");
    }
}

bool forward_returned(struct member *m, const struct member_event *ev)
{
    struct ask *a = find(m, ev->id);
    struct result *r = NULL;
    struct err err;
    enum err_code code = ev->code;
    if (!a)
        return false;
    ask_list_remove(&m->away, a);
    if (code == ERR_OK && result_decode(a->request->kind, ev->body, &r, &err))
        code = err.code;
    bool again = code == ERR_UNAVAILABLE ||
                 (r && r->code == ERR_UNAVAILABLE && strcmp(r->reason, "outcome.unknown") != 0);
    if (r && !again) {
        result_free(&a->result);
        a->result = *r;
        if (save_is_awaited(m, a))
            feed_pull(m); /* no heartbeat reveals that this node has missed a save */
        ask_settle(m, a); /* a->call is set: wait only for this node */
    } else {
        if (r)
            result_free(r);
        again_or_refuse(m, a, code, again);
    }
    mem_free(r);
    return true;
}
