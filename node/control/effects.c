/* Executes the core's effects, in order, at the end of each loop iteration. */
#include "control/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "identity/removal.h"

#include <unistd.h>

enum { FREE_AT_ONCE = 200 /* documents */ };

void control_end(struct control *c, const char *why, const char *what_to_do)
{
    if (c->ended)
        return;
    c->ended = true;
    control_step(c, &(struct member_event){.kind = MEMBER_ON_ENDED});
    c->config.hooks.ended(c->config.hooks.arg, why, what_to_do);
}

static void keep_removal(const struct control *c, const char *why)
{
    struct err err;
    if (removal_store(c->config.dir_fd, why, &err))
        log_event(LOG_ERROR, "main", "the removal of this node cannot be stored",
                  LOG_T("why", err.msg),
                  LOG_T("do", "do not start the node with this data directory again"));
    (void)unlinkat(c->config.dir_fd, ADMIN_TOKEN_FILE, 0);
}

/* ---- Responses ---- */

/* A completed request waiting to be freed in slices, because freeing thousands of documents is
 * slow. */
struct answered {
    struct answered *next;
    struct request *request;
};

bool control_free_some(struct control *c)
{
    struct answered *a = c->answered;
    uint64_t start_ns = thread_clock_ns();
    while (a && request_free_some(a->request, FREE_AT_ONCE))
        if (!c->stopping && thread_clock_ns() - start_ns >= CONTROL_SLICE_NS)
            return true;
    if (!a)
        return false;
    request_free(a->request);
    c->answered = a->next;
    mem_free(a);
    return c->answered != NULL;
}

static void give_answer(struct control *c, struct member_effect *e)
{
    struct call *call = e->to;
    struct request *r = e->request;
    struct result *result = e->result;
    e->request = NULL;
    e->result = NULL;
    call->answer(call->arg, result);
    mem_free(call);
    if (request_as_apply(r)->documents_n <= FREE_AT_ONCE || c->stopping) {
        request_free(r);
        return;
    }
    struct answered *a = MEM_NEW(struct answered);
    *a = (struct answered){c->answered, r};
    c->answered = a;
}

static void give_told(struct member_effect *e)
{
    struct call *call = e->to;
    struct err err;
    if (e->code)
        err_set(&err, e->code, "%s", bytes_cstr(&e->text));
    call->done(call->arg, e->code ? &err : NULL, SLICE_NULL);
    mem_free(call);
}

/* ---- Other nodes ---- */

/* A heartbeat goes to any peer, because it tells this node's release. */
static void send_to(struct control *c, int32_t node, const struct member_effect *e)
{
    static const enum link_kind kind[] = {[MEMBER_HEARTBEAT] = LINK_HEARTBEAT,
                                          [MEMBER_HEARTBEAT_ANSWER] = LINK_HEARTBEAT_ANSWER,
                                          [MEMBER_MOVED] = LINK_MOVED,
                                          [MEMBER_STOPPING] = LINK_STOPPING};
    if (e->message == MEMBER_HEARTBEAT || peer_is_supported(c, node))
        link_send(c->link, node, LINK_FAST, kind[e->message], bytes_slice(&e->body));
}

static void send_message(struct control *c, const struct member_effect *e)
{
    const struct view *v = member_view(c->member);
    if (!c->link)
        return;
    if (e->node)
        send_to(c, e->node, e);
    for (size_t i = 0; !e->node && i < v->nodes_n; i++)
        if (v->node[i].id != control_self(c))
            send_to(c, v->node[i].id, e);
}

struct called {
    struct control *control;
    uint64_t id;
};

static void on_returned(void *arg, enum err_code code, struct slice body)
{
    struct called *k = arg;
    control_step(
        k->control,
        &(struct member_event){.kind = MEMBER_ON_RETURN, .id = k->id, .code = code, .body = body});
    mem_free(k);
}

static void call_node(struct control *c, const struct member_effect *e)
{
    if (!c->link) {
        control_step(c, &(struct member_event){
                            .kind = MEMBER_ON_RETURN, .id = e->id, .code = ERR_UNAVAILABLE});
        return;
    }
    struct called *k = MEM_NEW(struct called);
    *k = (struct called){c, e->id};
    bool feed = e->call == MEMBER_FEED;
    link_call(c->link, e->node, feed ? LINK_BULK : LINK_FAST, feed ? LINK_FEED : LINK_REQUEST,
              bytes_slice(&e->body), e->within_ms, on_returned, k);
}

/* ---- This node ---- */

static void take_view(struct control *c, struct member_effect *e)
{
    const struct view *v = e->view;
    e->view = NULL;
    if (e->yes)
        peers_view(c, v);
    c->config.hooks.view(c->config.hooks.arg, v); /* takes ownership */
}

static void keep_epoch(struct control *c, uint64_t epoch)
{
    struct err err;
    if (epoch_file_store(c->config.dir_fd, epoch, &err))
        c->config.hooks.fatal(c->config.hooks.arg, err.msg);
}

static void carry_here(struct control *c, struct member_effect *e)
{
    const struct control_hooks *h = &c->config.hooks;
    switch (e->kind) {
    case MEMBER_DO_VIEW:
        take_view(c, e);
        break;
    case MEMBER_DO_LEASE:
        h->lease(h->arg, e->until_ms);
        break;
    case MEMBER_DO_ISOLATED:
        h->isolated(h->arg, e->yes);
        break;
    case MEMBER_DO_REPORT:
        report_want(c, e->id);
        break;
    case MEMBER_DO_KEEP_EPOCH:
        keep_epoch(c, e->index);
        break;
    case MEMBER_DO_REGISTERED:
        audit_check_end(c);
        h->registered(h->arg, e->view, e->index);
        break;
    case MEMBER_DO_EPOCH:
        h->epoch(h->arg, e->index);
        break;
    case MEMBER_DO_SERVE:
        c->serving = true;
        h->serving(h->arg);
        break;
    case MEMBER_DO_LEFT:
        h->left(h->arg);
        break;
    default:
        if (e->yes)
            keep_removal(c, bytes_cstr(&e->text));
        control_end(c, bytes_cstr(&e->text), e->advice);
    }
}

static void carry_one(struct control *c, struct member_effect *e)
{
    switch (e->kind) {
    case MEMBER_DO_PROPOSE:
    case MEMBER_DO_ADD:
    case MEMBER_DO_REMOVE:
    case MEMBER_DO_TRANSFER:
        state_ask(c, e);
        break;
    case MEMBER_DO_LEADER_LOST:
        if (c->raft)
            raft_node_leader_lost(c->raft, e->raft_id);
        break;
    case MEMBER_DO_SEND:
        send_message(c, e);
        break;
    case MEMBER_DO_CALL:
        call_node(c, e);
        break;
    case MEMBER_DO_RETURN:
        if (c->link)
            link_answer(c->link, e->to, e->code, bytes_slice(&e->body));
        break;
    case MEMBER_DO_ANSWER:
        give_answer(c, e);
        break;
    case MEMBER_DO_TOLD:
        give_told(e);
        break;
    case MEMBER_DO_RECORD:
        break; /* already written in control_step */
    default:
        carry_here(c, e);
    }
}

void control_carry(struct control *c)
{
    if (c->carrying || !c->effects.n)
        return;
    c->carrying = true;
    for (size_t i = 0; i < c->effects.n; i++) {
        struct member_effect e = c->effects.effect[i]; /* the list may grow meanwhile */
        c->effects.effect[i] = (struct member_effect){.kind = e.kind};
        carry_one(c, &e);
        struct member_effects done = {.effect = &e, .n = 1};
        member_effects_clear(&done);
    }
    member_effects_clear(&c->effects);
    c->carrying = false;
    c->show = true;
}
