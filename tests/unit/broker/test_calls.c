/* Peer calls, and appends and waiting reads by a caller that is not a Kafka request. */
#include "trio.h"

#include "base/codec.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/fetch_read.h"
#include "broker/partitions/objects/serve.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/role.h"

#include <stdio.h>

#define ECHO_KIND PEER_CALL_COPY /* its handler is replaced; it has an old form too */

/* ---- running a function inside a step ---- */

struct action {
    struct broker_timer timer;
    void (*run)(struct broker *b, void *arg);
    void *arg;
};

static void action_fire(struct broker *b, struct broker_timer *timer)
{
    struct action *a = OWNER_OF(timer, struct action, timer);
    a->run(b, a->arg);
}

static void in_step(struct trio *t, int32_t node, void (*run)(struct broker *, void *), void *arg)
{
    struct action a = {.timer = {.fire = action_fire}, .run = run, .arg = arg};
    broker_timer_set(t->node[node].broker, &a.timer, 0);
    TRIO_UNTIL(t, 1000, !broker_timer_is_set(&a.timer));
}

/* ---- peer calls ---- */

static struct peer_incoming *held;

/* Responds with the principal and the payload, fails on "fail", and does not respond to "hold". */
static void echo(struct broker *b, struct peer_incoming *in)
{
    if (slice_eq_str(in->payload, "hold")) {
        held = in;
        return;
    }
    const char *text =
        arena_printf(&in->arena, "%.*s:%.*s", SLICE_FMT(in->principal), SLICE_FMT(in->payload));
    peer_reply(b, in, slice_eq_str(in->payload, "fail") ? WIRE_E_POLICY_VIOLATION : 0,
               slice_str(text));
}

static void release_held(struct broker *b, void *arg)
{
    (void)arg;
    peer_reply(b, held, 0, SLICE_LIT("late"));
    held = NULL;
}

static struct trio *echoing_trio(void)
{
    static peer_handler *const handlers[PEER_CALL_KINDS] = {[ECHO_KIND] = echo};
    struct trio *t = trio_new(1, 3, 3, 2);
    trio_publish(t);
    trio_run_ms(t, 100);
    for (int i = 1; i <= 3; i++)
        t->node[i].broker->peers.handlers = handlers;
    held = NULL;
    return t;
}

struct asking {
    struct peer_call call;
    struct peer_request request;
    int completions;
    int16_t error;
    char response[64];
};

static void asked(struct broker *b, struct peer_call *call, int16_t error, struct slice response)
{
    struct asking *a = call->arg;
    (void)b;
    a->completions++;
    a->error = error;
    snprintf(a->response, sizeof a->response, "%.*s", SLICE_FMT(response));
}

static void call_now(struct broker *b, void *arg)
{
    struct asking *a = arg;
    peer_call(b, &a->call, &a->request);
    assert_int_equal(a->completions, 0);
}

static void cancel_now(struct broker *b, void *arg)
{
    peer_call_cancel(b, &((struct asking *)arg)->call);
}

/* Node 1 calls. */
static void begin(struct trio *t, struct asking *a, enum peer_call_kind kind, int32_t node,
                  const char *payload)
{
    *a = (struct asking){.call = {.done = asked, .arg = a},
                         .request = {kind, node, SLICE_LIT("ann"), 300, slice_str(payload)}};
    in_step(t, 1, call_now, a);
}

static void expect(struct trio *t, struct asking *a, int16_t error, const char *response)
{
    TRIO_UNTIL(t, 400, a->completions > 0);
    assert_int_equal(a->completions, 1);
    assert_int_equal(a->error, error);
    assert_string_equal(a->response, response);
}

static void test_a_call_is_the_same_to_this_node_and_to_another(void **state)
{
    (void)state;
    struct trio *t = echoing_trio();
    struct asking a;
    for (int32_t node = 1; node <= 2; node++) {
        begin(t, &a, ECHO_KIND, node, "hello");
        expect(t, &a, 0, "ann:hello");
        begin(t, &a, ECHO_KIND, node, "fail");
        expect(t, &a, WIRE_E_POLICY_VIOLATION, "ann:fail");
        begin(t, &a, PEER_CALL_KINDS, node, "of a later release");
        expect(t, &a, WIRE_E_UNSUPPORTED_VERSION, "");
    }
    begin(t, &a, ECHO_KIND, 9, "no such node");
    expect(t, &a, WIRE_E_BROKER_NOT_AVAILABLE, "");
    trio_free(t);
}

static void test_a_late_response_completes_no_other_call(void **state)
{
    (void)state;
    struct trio *t = echoing_trio();
    for (int32_t node = 1; node <= 2; node++) {
        struct asking late, next;
        begin(t, &late, ECHO_KIND, node, "hold");
        expect(t, &late, WIRE_E_REQUEST_TIMED_OUT, "");
        struct peer_incoming *first = held;
        begin(t, &next, ECHO_KIND, node, "hold");
        TRIO_UNTIL(t, 100, held != first);
        struct peer_incoming *second = held;
        held = first;
        in_step(t, node, release_held, NULL);
        trio_run_ms(t, 20);
        assert_int_equal(late.completions, 1);
        assert_int_equal(next.completions, 0);
        held = second;
        in_step(t, node, release_held, NULL);
        expect(t, &next, 0, "late");
    }
    trio_free(t);
}

static void test_a_call_ends_with_its_connection_or_when_cancelled(void **state)
{
    (void)state;
    struct trio *t = echoing_trio();
    struct asking lost, cancelled, other;
    begin(t, &cancelled, ECHO_KIND, 2, "hold");
    in_step(t, 1, cancel_now, &cancelled);
    begin(t, &lost, ECHO_KIND, 2, "hold");
    begin(t, &other, ECHO_KIND, 3, "hold");
    trio_crash(t, 2, false);
    expect(t, &lost, WIRE_E_NETWORK_EXCEPTION, "");
    expect(t, &other, WIRE_E_REQUEST_TIMED_OUT, "");
    assert_int_equal(cancelled.completions, 0);
    trio_free(t); /* with a call that node 3 has not replied to */
}

/* Sends the frame directly to node 1. Returns the number of effects of this kind. */
static size_t feed(struct trio *t, uint64_t conn, struct slice frame, enum effect_kind kind)
{
    struct broker *b = t->node[1].broker;
    struct effects fx = {0};
    struct event ev = {.kind = EVENT_REQUEST,
                       .conn = conn,
                       .frame = buf_from(frame.p, frame.n),
                       .boot_ms = b->boot_ms};
    size_t n = 0;
    broker_step(b, &ev, b->now_ms, &fx);
    broker_check_invariants(b);
    for (size_t i = 0; i < fx.n; i++)
        n += fx.effect[i].kind == kind && fx.effect[i].conn == conn;
    effects_free(&fx);
    return n;
}

static void test_only_nodes_call_and_bad_payloads_are_survived(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 1, 1, 1);
    uint8_t frame[96];
    uint64_t client = trio_connect(t, 1, PEER_CLIENT), node = trio_connect(t, 1, 2), seed = 1;
    trio_run_ms(t, 100);
    for (size_t n = 16; n <= sizeof frame; n++) {
        for (unsigned kind = 0; kind <= PEER_CALL_KINDS; kind++) {
            for (size_t i = 0; i < n; i++)
                frame[i] = (uint8_t)(random_next(&seed) % 4);
            be32_put(frame, (uint32_t)WIRE_PEER_CALL << 16);
            be32_put(frame + 4, (uint32_t)-7);
            be32_put(frame + 8, kind); /* after an empty principal */
            assert_int_equal(feed(t, node, slice_of(frame, n), EFFECT_SEND), 1);
        }
    }
    assert_int_equal(feed(t, client, slice_of(frame, sizeof frame), EFFECT_CLOSE), 1);
    assert_int_equal(feed(t, node, slice_of(frame, 15), EFFECT_CLOSE), 1);
    assert_int_equal(t->node[1].broker->peers.served.n, 0);
    trio_free(t);
}

/* ---- an append and a read ---- */

struct user {
    struct partition *partition;
    struct arena arena;
    struct append append;
    struct fetch_work work;
    struct fetch_part part;
    int appends_done, timeouts;
};

static void appended(struct broker *b, struct append *a)
{
    (void)b;
    OWNER_OF(a, struct user, append)->appends_done++;
}

static void append_now(struct broker *b, void *arg)
{
    struct user *u = arg;
    append_begin(&u->append, 2);
    append_add(b, &u->append.part[0], u->partition, buf_bytes(u->append.buf));
    append_fail(b, &u->append.part[1], WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, NULL);
    append_release(b, &u->append);
}

static int16_t append_copy(struct trio *t, struct user *u, struct slice batch,
                           enum append_origin origin)
{
    u->appends_done = 0;
    u->append = (struct append){.origin = origin,
                                .buf = buf_from(batch.p, batch.n),
                                .arena = &u->arena,
                                .acks = -1,
                                .timeout_ms = 200,
                                .done = appended};
    in_step(t, 1, append_now, u);
    TRIO_UNTIL(t, 300, u->appends_done > 0);
    assert_int_equal(u->appends_done, 1);
    assert_int_equal(u->append.part[1].error, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    buf_unref(u->append.buf);
    return u->append.part[0].error;
}

static void read_resume(struct broker *b, struct fetch_work *work)
{
    fetch_look(b, work->part, 1 << 20, true);
    if (work->part->range.size_bytes > 0)
        fetch_leave(b, work);
}

static void read_expire(struct broker *b, struct broker_timer *timer)
{
    struct user *u = OWNER_OF(timer, struct user, work.timer);
    u->timeouts++;
    fetch_leave(b, &u->work);
}

static void read_from_end(struct broker *b, void *arg)
{
    struct user *u = arg;
    int64_t end = u->partition->high_watermark;
    u->work = (struct fetch_work){.resume = read_resume,
                                  .arena = &u->arena,
                                  .timer = {.fire = read_expire},
                                  .min_bytes = 1,
                                  .part = &u->part,
                                  .parts_n = 1,
                                  .follower = -1};
    u->part = (struct fetch_part){.work = &u->work,
                                  .partition = u->partition,
                                  .offset = end,
                                  .from = end,
                                  .max_bytes = 1 << 20,
                                  .epoch = -1};
    fetch_look(b, &u->part, 1 << 20, true);
    assert_int_equal(u->part.range.size_bytes, 0);
    fetch_link(&u->part);
    broker_timer_set(b, &u->work.timer, 500);
}

static void test_an_append_wakes_a_read_without_any_request(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 3, 1, 2);
    trio_run_ms(t, 100);
    assert_int_equal(trio_put(t, trio_connect(t, 1, PEER_CLIENT), 0, -1, -1, -1, "a")->error_code,
                     0);
    struct slice batch = trio_log(t, 1, 0, 1);
    struct user u = {.partition = trio_part(t, 1, 0)};
    arena_init(&u.arena, 0);

    in_step(t, 1, read_from_end, &u);
    assert_int_equal(append_copy(t, &u, batch, APPEND_CLIENT), 0);
    assert_int_equal(u.append.part->base_offset, 1);
    assert_int_equal(u.part.range.first_offset, 1);
    assert_int_equal(u.part.range.size_bytes, batch.n);
    assert_int_equal(append_copy(t, &u, batch, APPEND_QUARANTINE), WIRE_E_INVALID_TOPIC_EXCEPTION);

    trio_cut(t, 3, true); /* nothing more is acknowledged or visible */
    in_step(t, 1, read_from_end, &u);
    assert_int_equal(append_copy(t, &u, batch, APPEND_CLIENT), WIRE_E_REQUEST_TIMED_OUT);
    TRIO_UNTIL(t, 500, u.timeouts == 1);
    assert_int_equal(u.part.range.size_bytes, 0);
    arena_free(&u.arena);
    trio_free(t);
}

/* ---- scans for attachments ---- */

static void scanned(struct broker *b, struct peer_call *call, int16_t error, struct slice response)
{
    struct asking *a = call->arg;
    (void)b;
    assert_int_equal(error, 0);
    a->completions++;
    memcpy(a->response, response.p, OBJECT_SCANNED_HEAD_BYTES);
}

/* Returns the state of the log. The next sweep reads the log again only if that has changed. */
static uint64_t scan_state(struct trio *t)
{
    const struct partition *p = trio_part(t, 1, 0);
    uint8_t text[OBJECT_SCAN_BYTES] = {[OBJECT_SCAN_FIRST] = 1};
    memcpy(text + OBJECT_SCAN_STORE, p->topic->id.bytes, sizeof p->topic->id.bytes);
    memcpy(text + OBJECT_SCAN_TOPIC, p->topic->id.bytes, sizeof p->topic->id.bytes);
    be32_put(text + OBJECT_SCAN_STORE_EPOCH, (uint32_t)p->leader_epoch);
    be32_put(text + OBJECT_SCAN_EPOCH, (uint32_t)p->leader_epoch);
    struct asking a = {
        .call = {.done = scanned, .arg = &a},
        .request = {PEER_CALL_OBJECT_SCAN, 1, SLICE_NULL, 300, slice_of(text, sizeof text)}};
    in_step(t, 1, call_now, &a);
    TRIO_UNTIL(t, 400, a.completions > 0);
    return be64_get((const uint8_t *)a.response + 24);
}

static void cut_now(struct broker *b, void *partition)
{
    role_resign(b, partition);
    assert_int_equal(cut_truncate(b, partition, 1, NULL), 0);
    role_apply(b, partition);
}

/* A restore replaces the last records of a leader within its epoch. */
static void test_a_cut_log_is_scanned_again(void **state)
{
    (void)state;
    struct trio *t = trio_new(1, 1, 1, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    assert_int_equal(trio_put(t, c, 0, -1, -1, 0, "kept")->error_code, 0);
    uint64_t before = scan_state(t);
    assert_int_equal(trio_put(t, c, 0, -1, -1, 0, "replaced")->error_code, 0);
    assert_int_equal(scan_state(t), before);
    in_step(t, 1, cut_now, trio_part(t, 1, 0));
    assert_int_equal(trio_put(t, c, 0, -1, -1, 0, "other")->base_offset, 1);
    assert_int_not_equal(scan_state(t), before);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_call_is_the_same_to_this_node_and_to_another),
        cmocka_unit_test(test_a_late_response_completes_no_other_call),
        cmocka_unit_test(test_a_call_ends_with_its_connection_or_when_cancelled),
        cmocka_unit_test(test_only_nodes_call_and_bad_payloads_are_survived),
        cmocka_unit_test(test_an_append_wakes_a_read_without_any_request),
        cmocka_unit_test(test_a_cut_log_is_scanned_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
