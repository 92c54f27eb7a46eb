/* Requests usage reports for the controller, and obtains this node's from the data thread. */
#include "control/internal.h"

#include "base/codec.h"
#include "base/mem.h"
#include "broker/usage.h"
#include "placement/usage.h"

enum {
    USAGE_TICK_MS = 250,
    USAGE_CALL_MS = 5000,
    USAGE_COLLECTING_MAX = 4,
};

struct usage_call {
    struct control *control;
    int32_t node;
    size_t position;
    uint64_t cursor;
    struct link_answer *to; /* NULL: this node has asked */
    struct bytes report;
};

static void usage_call_free(struct usage_call *k)
{
    bytes_free(&k->report);
    mem_free(k);
}

static void usage_returned(void *arg, enum err_code code, struct slice body)
{
    struct usage_call *k = arg;
    struct control *c = k->control;
    c->usage.is_pending[k->position] = false;
    if (code == ERR_OK && !c->stopping)
        control_step(c, &(struct member_event){.kind = MEMBER_ON_MESSAGE,
                                               .node = k->node,
                                               .message = MEMBER_USAGE,
                                               .body = body});
    usage_call_free(k);
}

static void usage_collected(struct control *c, void *arg)
{
    struct usage_call *k = arg;
    c->usage.collecting--;
    if (!k->to) {
        usage_returned(k, ERR_OK, bytes_slice(&k->report));
        return;
    }
    if (c->link)
        link_answer(c->link, k->to, ERR_OK, bytes_slice(&k->report));
    usage_call_free(k);
}

/* On the data thread. Without a broker, the node is ending and nobody waits. */
static void usage_collect(void *arg, struct broker *b)
{
    struct usage_call *k = arg;
    if (!b) {
        usage_call_free(k);
        return;
    }
    struct usage_report r = {.replica = mem_alloc(USAGE_REPLICAS_MAX * sizeof *r.replica)};
    broker_usage(b, k->cursor, &r);
    usage_encode(&r, &k->report);
    mem_free(r.replica);
    control_task(k->control, usage_collected, k);
}

static struct usage_call *usage_call_new(struct usage_call call)
{
    struct usage_call *k = MEM_NEW(struct usage_call);
    *k = call;
    return k;
}

static void usage_begin(struct control *c, struct usage_call call)
{
    c->usage.collecting++;
    c->config.hooks.with_broker(c->config.hooks.arg, usage_collect, usage_call_new(call));
}

void usage_poll_asked(struct control *c, struct slice body, struct link_answer *to)
{
    if (body.n != sizeof(uint64_t))
        link_answer(c->link, to, ERR_INVALID, SLICE_LIT("not a valid request for usage"));
    else if (!c->data_runs || c->usage.collecting >= USAGE_COLLECTING_MAX)
        link_answer(c->link, to, ERR_UNAVAILABLE, SLICE_LIT("no usage is available now"));
    else
        usage_begin(c, (struct usage_call){.control = c, .cursor = be64_get(body.p), .to = to});
}

void usage_poll_tick(struct control *c, int64_t now_ms)
{
    const struct controller *controller = member_clockwork(c->member);
    const struct view *v = member_view(c->member);
    if (!controller || !c->link || !c->data_runs || now_ms < c->usage.next_ms)
        return;
    c->usage.next_ms = now_ms + USAGE_TICK_MS;
    for (size_t i = 0; i < v->nodes_n && i < MEMBER_NODES_MAX; i++) {
        struct usage_call call = {.control = c, .node = v->node[i].id, .position = i};
        uint8_t body[sizeof(uint64_t)];
        if (v->node[i].fenced || c->usage.is_pending[i] ||
            !controller_wants_usage(controller, call.node, now_ms, &call.cursor))
            continue;
        c->usage.is_pending[i] = true;
        be64_put(body, call.cursor);
        if (call.node == control_self(c))
            usage_begin(c, call);
        else
            link_call(c->link, call.node, LINK_BULK, LINK_USAGE, slice_of(body, sizeof body),
                      USAGE_CALL_MS, usage_returned, usage_call_new(call));
    }
}
