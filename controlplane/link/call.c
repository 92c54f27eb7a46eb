/* Calls: the table of those under way, and the answers that we owe. */
#include "link/internal.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

enum { FIRST_SLOTS = 64, SLOT_BITS = 13 };
_Static_assert(LINK_CALLS_MAX <= 1 << SLOT_BITS, "a call's id holds its slot");

/* ---- the table ---- */

static void unlink_call(struct link *l, struct call *c)
{
    l->call_slot[c->id & ((1u << SLOT_BITS) - 1)] = NULL;
    l->calls_n--;
    *(c->prev ? &c->prev->next : &l->calls) = c->next;
    *(c->next ? &c->next->prev : &l->calls_last) = c->prev;
    if (c->conn == 0)
        l->waiting_bytes -= c->body.n;
    bytes_free(&c->body);
}

/* Its caller is told at the end of the turn, never from inside of what made it fail. */
static void fail(struct link *l, struct call *c, enum err_code code, const char *why)
{
    c->code = code;
    snprintf(c->why, sizeof c->why, "%s", why);
    c->next = NULL;
    *l->failed_end = c;
    l->failed_end = &c->next;
    l->stats.calls_failed++;
    link_wake(l);
}

static void fail_live(struct link *l, struct call *c, enum err_code code, const char *why)
{
    unlink_call(l, c);
    fail(l, c, code, why);
}

static bool insert_call(struct link *l, struct call *c)
{
    if (l->calls_n == LINK_CALLS_MAX)
        return false;
    if (l->calls_n == l->call_slots) {
        size_t n = l->call_slots ? l->call_slots * 2 : FIRST_SLOTS;
        l->call_slot = mem_realloc(l->call_slot, n * sizeof *l->call_slot);
        memset(l->call_slot + l->call_slots, 0, (n - l->call_slots) * sizeof *l->call_slot);
        l->call_slots = n;
    }
    size_t at = ++l->call_serial % l->call_slots;
    while (l->call_slot[at])
        at = (at + 1) % l->call_slots;
    l->call_slot[at] = c;
    c->id = l->call_serial << SLOT_BITS | at;
    c->prev = l->calls_last;
    *(l->calls_last ? &l->calls_last->next : &l->calls) = c;
    l->calls_last = c;
    l->calls_n++;
    return true;
}

static struct call *find_call(struct link *l, uint64_t id)
{
    size_t at = id & ((1u << SLOT_BITS) - 1);
    struct call *c = at < l->call_slots ? l->call_slot[at] : NULL;
    return c && c->id == id ? c : NULL;
}

/* ---- the caller's side ---- */

static int64_t due_ms(const struct call *c)
{
    return c->conn == 0 && c->grace_ms < c->deadline_ms ? c->grace_ms : c->deadline_ms;
}

static bool send_call(struct conn *on, struct call *c, struct slice body)
{
    struct frame f = {.type = FRAME_CALL, .kind = (uint8_t)c->method, .id = c->id, .body = body};
    if (!link_conn_put(on, &f))
        return false;
    struct link_stats *s = &on->l->stats;
    s->sent[on->lane]++;
    s->sent_bytes[on->lane] += body.n;
    c->conn = on->id;
    return true;
}

void link_call(struct link *l, int32_t to, enum link_lane lane, enum link_method method,
               struct slice body, int64_t timeout_ms, link_done done, void *arg)
{
    uv_update_time(l->loop); /* the caller may have computed for long in this turn */
    struct call *c = MEM_NEW(struct call);
    struct peer *p = link_peer_find(l, to);
    struct conn *on = p ? p->lane[lane].out : NULL;
    bool open = on && on->state == CONN_OPEN;
    size_t most = lane == LINK_FAST ? LINK_FAST_MESSAGE_MAX : LINK_MESSAGE_MAX;
    c->node = to;
    c->lane = lane;
    c->method = method;
    c->timeout_ms = timeout_ms;
    c->deadline_ms = link_now(l) + (timeout_ms > 0 ? timeout_ms : 0);
    c->grace_ms = link_now(l) + LINK_GRACE_MS;
    c->done = done;
    c->arg = arg;
    l->stats.calls++;
    if (body.n > most)
        fail(l, c, ERR_LIMIT, "the call is too large");
    else if (l->closing)
        fail(l, c, ERR_UNAVAILABLE, "this node is stopping");
    else if (!p)
        fail(l, c, ERR_UNAVAILABLE, "that node is not a peer of this one");
    else if (!open && l->waiting_bytes && l->waiting_bytes + body.n > LINK_WAITING_BYTES)
        fail(l, c, ERR_UNAVAILABLE, "too many calls are waiting for a connection");
    else if (!insert_call(l, c))
        fail(l, c, ERR_UNAVAILABLE, "too many calls are under way");
    else if (!open) {
        bytes_add_slice(&c->body, body);
        l->waiting_bytes += body.n;
        link_wake_at(l, due_ms(c));
    } else if (!send_call(on, c, body))
        fail_live(l, c, ERR_UNAVAILABLE, "too much data is queued for that node");
    else
        link_wake_at(l, c->deadline_ms);
}

void link_call_conn_open(struct conn *on)
{
    struct link *l = on->l;
    for (struct call *c = l->calls, *next; c; c = next) {
        next = c->next;
        if (c->conn || c->node != on->peer->node_id || c->lane != on->lane)
            continue;
        struct bytes body = c->body;
        if (!send_call(on, c, bytes_slice(&body))) {
            fail_live(l, c, ERR_UNAVAILABLE, "too much data is queued for that node");
            continue;
        }
        l->waiting_bytes -= body.n;
        bytes_free(&c->body);
    }
}

void link_call_conn_lost(struct conn *on)
{
    struct link *l = on->l;
    for (struct call *c = l->calls, *next; c; c = next) {
        next = c->next;
        if (c->conn == on->id)
            fail_live(l, c, ERR_UNAVAILABLE, "the connection was lost before the response arrived");
    }
}

void link_call_answered(struct conn *on, const struct frame *f)
{
    struct link *l = on->l;
    struct call *c = find_call(l, f->id);
    if (!c || c->conn != on->id)
        return; /* too late: its deadline has passed */
    unlink_call(l, c);
    enum err_code code = f->code <= -ERR_UNAVAILABLE ? (enum err_code)(-(int)f->code) : ERR_INVALID;
    c->done(c->arg, code, f->body);
    mem_free(c);
}

bool link_call_awaits(const struct conn *on)
{
    for (const struct call *c = on->l->calls; c; c = c->next)
        if (c->conn == on->id)
            return true;
    return false;
}

/* A connection that is being made is waited for a little longer, unless its handshake is slow. */
static bool more_grace(struct link *l, struct call *c, int64_t now)
{
    struct peer *p = link_peer_find(l, c->node);
    const struct conn *out = p ? p->lane[c->lane].out : NULL;
    if (!out || out->ticks >= LINK_HANDSHAKE_TICKS || c->deadline_ms <= now)
        return false;
    c->grace_ms = now + LINK_GRACE_MORE_MS;
    return true;
}

void link_call_tick(struct link *l)
{
    int64_t now = link_now(l), soonest = INT64_MAX;
    for (struct call *c = l->calls, *next; c; c = next) {
        next = c->next;
        if (due_ms(c) > now || (c->conn == 0 && more_grace(l, c, now))) {
            soonest = due_ms(c) < soonest ? due_ms(c) : soonest;
            continue;
        }
        char why[128];
        if (c->conn == 0)
            snprintf(why, sizeof why, "node %d is not connected", c->node);
        else
            snprintf(why, sizeof why, "node %d did not respond within %lld ms", c->node,
                     (long long)c->timeout_ms);
        fail_live(l, c, ERR_UNAVAILABLE, why);
    }
    if (soonest != INT64_MAX)
        link_wake_at(l, soonest);
}

void link_call_fail_all(struct link *l, const char *why)
{
    while (l->calls)
        fail_live(l, l->calls, ERR_UNAVAILABLE, why);
}

void link_call_tell_failed(struct link *l)
{
    struct call *c = l->failed; /* those that fail meanwhile have their turn */
    l->failed = NULL;
    l->failed_end = &l->failed;
    while (c) {
        struct call *next = c->next;
        c->done(c->arg, c->code, slice_str(c->why));
        mem_free(c);
        c = next;
    }
}

/* ---- the answering side ---- */

static void put_answer(struct link *l, uint64_t conn, uint64_t call, enum err_code code,
                       struct slice body)
{
    struct conn *c = link_conn_find(l, conn);
    if (!c)
        return;
    if (body.n > link_conn_body_max(c)) {
        code = ERR_LIMIT;
        body = SLICE_LIT("the response is too large for one message");
    }
    struct frame f = {
        .type = FRAME_ANSWER, .code = (uint8_t)(-(int)code), .id = call, .body = body};
    if (!link_conn_put(c, &f)) {
        l->stats.dropped[c->lane]++;
        return;
    }
    l->stats.sent[c->lane]++;
    l->stats.sent_bytes[c->lane] += body.n;
}

void link_call_received(struct conn *c, const struct frame *f)
{
    struct link *l = c->l;
    if (!l->hooks.call || l->answers_n == LINK_ANSWERS_MAX || l->closing) {
        put_answer(l, c->id, f->id, ERR_UNAVAILABLE, SLICE_LIT("the node cannot accept calls now"));
        return;
    }
    struct link_answer *a = MEM_NEW(struct link_answer);
    a->conn = c->id;
    a->call = f->id;
    a->next = l->answers;
    if (a->next)
        a->next->prev = a;
    l->answers = a;
    l->answers_n++;
    l->hooks.call(l->hooks.arg, c->peer->node_id, (enum link_method)f->kind, f->body, a);
}

static void unlink_answer(struct link *l, struct link_answer *a)
{
    *(a->prev ? &a->prev->next : &l->answers) = a->next;
    if (a->next)
        a->next->prev = a->prev;
    l->answers_n--;
    mem_free(a);
}

void link_answer(struct link *l, struct link_answer *to, enum err_code code, struct slice body)
{
    ASSERT(code <= ERR_OK && code >= ERR_UNAVAILABLE);
    put_answer(l, to->conn, to->call, code, body);
    unlink_answer(l, to);
}

void link_call_free_answers(struct link *l)
{
    while (l->answers)
        unlink_answer(l, l->answers);
}
