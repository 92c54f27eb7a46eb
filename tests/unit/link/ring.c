#include "ring.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

#include <nng/nng.h>
#include <stdio.h>

static void note(struct ring_node *n, int32_t from, int kind, struct slice body)
{
    ASSERT(n->notes < RING_LOG);
    n->note[n->notes++] = (struct ring_note){
        .from = from,
        .kind = kind,
        .bytes = body.n,
        .number = body.n >= 8 ? be64_get(body.p) : 0,
        .at_ms = ring_now(),
    };
}

static void on_message(void *arg, int32_t from, enum link_kind kind, struct slice body)
{
    note(arg, from, (int)kind, body);
}

static void on_call(void *arg, int32_t from, enum link_method method, struct slice body,
                    struct link_answer *to)
{
    struct ring_node *n = arg;
    note(n, from, -(int)method, body);
    if (n->hold)
        n->held[n->held_n++] = to;
    else
        link_answer(n->link, to, ERR_OK, body);
}

static void on_peer(void *arg, int32_t node, bool connected)
{
    note(arg, node, connected ? 101 : 100, SLICE_NULL);
}

static void on_stranger(void *arg, int32_t node, uint64_t incarnation)
{
    struct ring_node *n = arg;
    n->stranger_node = node;
    n->stranger_incarnation = incarnation;
}

static void on_peer_closed(void *arg, int32_t node)
{
    struct ring_node *n = arg;
    (void)node;
    n->notes_at_close = n->notes;
}

static void on_absent(void *arg, int32_t node)
{
    ((struct ring_node *)arg)->absent_node = node;
}

static void on_refused(void *arg, int32_t peer, enum link_refusal why)
{
    struct ring_node *n = arg;
    n->refused_by = peer;
    n->refused_why = why;
}

void ring_node_open(struct ring *r, size_t i)
{
    ring_node_open_at(r, i, 0);
}

void ring_node_open_at(struct ring *r, size_t i, int port)
{
    struct ring_node *n = &r->node[i];
    struct err err = {0};
    char listen[32];
    snprintf(listen, sizeof listen, "127.0.0.1:%d", port);
    struct link_config c = {
        .identity = n->identity,
        .listen = listen,
        .plain = r->plain,
        .hooks = {n, on_message, on_call, on_peer, on_stranger, on_refused, on_peer_closed,
                  on_absent},
    };
    if (link_open(&n->link, &r->loop, &c, &err))
        fail_msg("%s", err.msg);
    n->closed = false;
}

void ring_open(struct ring *r, size_t n, bool plain)
{
    struct link_voter voters[RING_MAX];
    struct err err = {0};
    memset(r, 0, sizeof *r);
    memset(voters, 0, sizeof voters);
    r->n = n;
    r->plain = plain;
    assert_int_equal(uv_loop_init(&r->loop), 0);
    r->bundle = mem_zalloc(n, sizeof *r->bundle);
    r->node = mem_zalloc(n, sizeof *r->node);
    for (size_t i = 0; i < n; i++) {
        voters[i].node_id = (int32_t)i + 1;
        snprintf(voters[i].address, sizeof voters[i].address, "127.0.0.1:%zu", i + 1);
    }
    assert_int_equal(link_bundles_make(voters, n, r->bundle, &err), 0);
    for (size_t i = 0; i < n; i++) {
        r->node[i].ring = r;
        r->node[i].identity = &r->bundle[i].identity;
        r->node[i].identity->incarnation = 1000 + i;
        ring_node_open(r, i);
    }
}

struct link_peer ring_peer(struct ring *r, size_t whom, char address[64])
{
    struct link_peer p = {.node_id = (int32_t)whom + 1, .address = address};
    snprintf(address, 64, "127.0.0.1:%d", link_port(r->node[whom].link));
    memcpy(p.key, r->node[whom].identity->link_public, sizeof p.key);
    return p;
}

void ring_introduce(struct ring *r, size_t to, size_t whom)
{
    char address[64];
    struct err err = {0};
    struct link_peer p = ring_peer(r, whom, address);
    if (link_set_peer(r->node[to].link, &p, &err))
        fail_msg("%s", err.msg);
}

static bool all_connected(struct ring *r)
{
    for (size_t i = 0; i < r->n; i++)
        for (size_t j = 0; j < r->n; j++)
            if (i != j && !link_connected(r->node[i].link, (int32_t)j + 1))
                return false;
    return true;
}

void ring_all_peers(struct ring *r)
{
    for (size_t i = 0; i < r->n; i++)
        for (size_t j = 0; j < r->n; j++)
            if (i != j)
                ring_introduce(r, i, j);
    RING_UNTIL(r, 5000, all_connected(r));
}

static void on_closed(void *arg)
{
    struct ring_node *n = arg;
    n->closed = true;
    n->link = NULL;
}

void ring_node_close(struct ring *r, size_t i)
{
    struct ring_node *n = &r->node[i];
    link_close(n->link, on_closed, n);
    RING_UNTIL(r, 3000, n->closed);
}

void ring_close(struct ring *r)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->node[i].link)
            ring_node_close(r, i);
    uv_run(&r->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&r->loop), 0);
    mem_free(r->bundle);
    mem_free(r->node);
}

static void nothing(uv_timer_t *t)
{
    (void)t;
}

static void count_down(uv_handle_t *h)
{
    (void)h;
}

void ring_turn(struct ring *r)
{
    uv_timer_t t;
    uv_timer_init(&r->loop, &t);
    uv_timer_start(&t, nothing, 5, 0);
    uv_run(&r->loop, UV_RUN_ONCE);
    uv_close((uv_handle_t *)&t, count_down);
    uv_run(&r->loop, UV_RUN_NOWAIT);
}

void ring_rest(struct ring *r, uint64_t ms)
{
    for (uint64_t end = ring_now() + ms; ring_now() < end;)
        ring_turn(r);
}

uint64_t ring_now(void)
{
    return uv_hrtime() / 1000000;
}

size_t ring_count(const struct ring_node *n, int kind)
{
    size_t count = 0;
    for (size_t i = 0; i < n->notes; i++)
        count += n->note[i].kind == kind;
    return count;
}

struct slice ring_number(uint64_t number, size_t bytes)
{
    static uint8_t body[(8 << 20) + 1];
    ASSERT(bytes >= 8 && bytes <= sizeof body);
    be64_put(body, number);
    return slice_of(body, bytes);
}

void ring_done(void *arg, enum err_code code, struct slice body)
{
    struct ring_done *d = arg;
    d->calls++;
    d->code = code;
    d->bytes = body.n;
    d->at_ms = ring_now();
    snprintf(d->text, sizeof d->text, "%.*s", (int)(body.n < 150 ? body.n : 150),
             body.p ? (const char *)body.p : "");
}
