/* Calls: answers, deadlines, lost connections, limits. */
#include "ring.h"

#include "base/mem.h"

#include <stdio.h>

static struct ring ring;

static void test_answers(void **state)
{
    for (int plain = 0; plain < 2; plain++) {
        enum { N = 200 };
        struct ring_done done[N] = {0}, large = {0};
        size_t answered = 0;
        ring_open(&ring, 2, plain);
        ring_all_peers(&ring);
        for (uint64_t i = 0; i < N; i++)
            link_call(ring.node[0].link, 2, i % 2 ? LINK_BULK : LINK_FAST, LINK_REPORT,
                      ring_number(i, 8 + i), 5000, ring_done, &done[i]);
        assert_int_equal(done[0].calls, 0); /* never from inside */
        link_call(ring.node[0].link, 2, LINK_BULK, LINK_HTTP, ring_number(1, LINK_MESSAGE_MAX),
                  20000, ring_done, &large);
        RING_UNTIL(&ring, 20000, large.calls == 1);
        RING_UNTIL(&ring, 5000, ring.node[1].notes >= N);
        for (int i = 0; i < N; i++)
            RING_UNTIL(&ring, 5000, done[i].calls == 1);
        for (size_t i = 0; i < N; i++) {
            if (done[i].code)
                fail_msg("call %zu: %s", i, done[i].text);
            assert_int_equal(done[i].bytes, 8 + i);
            answered += (size_t)done[i].calls;
        }
        assert_int_equal(answered, N);
        assert_string_equal(large.code ? large.text : "", "");
        assert_int_equal(large.bytes, LINK_MESSAGE_MAX);
        ring_close(&ring);
    }
    (void)state;
}

static void test_errors_of_the_peer(void **state)
{
    (void)state;
    struct ring_done done[4] = {0};
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    ring.node[1].hold = true;
    for (int i = 0; i < 4; i++)
        link_call(ring.node[0].link, 2, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 5000, ring_done,
                  &done[i]);
    struct ring_node *n = &ring.node[1];
    RING_UNTIL(&ring, 2000, n->held_n == 4);
    /* in any order */
    link_answer(n->link, n->held[3], ERR_CONFLICT, SLICE_LIT("it has moved"));
    link_answer(n->link, n->held[1], ERR_UNAVAILABLE, SLICE_LIT("not now"));
    link_answer(n->link, n->held[0], ERR_OK, SLICE_NULL);
    link_answer(n->link, n->held[2], ERR_OK, ring_number(1, LINK_FAST_MESSAGE_MAX + 1));
    for (int i = 0; i < 4; i++)
        RING_UNTIL(&ring, 2000, done[i].calls == 1);
    assert_int_equal(done[3].code, ERR_CONFLICT);
    assert_string_equal(done[3].text, "it has moved");
    assert_int_equal(done[1].code, ERR_UNAVAILABLE);
    assert_string_equal(done[1].text, "not now");
    assert_int_equal(done[0].code, ERR_OK);
    assert_int_equal(done[0].bytes, 0);
    assert_int_equal(done[2].code, ERR_LIMIT);
    ring_close(&ring);
}

static void test_deadline(void **state)
{
    (void)state;
    struct ring_done done = {0};
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    struct ring_node *n = &ring.node[1];
    n->hold = true;
    uint64_t start = ring_now();
    link_call(ring.node[0].link, 2, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 150, ring_done,
              &done);
    RING_UNTIL(&ring, 2000, done.calls == 1);
    assert_int_equal(done.code, ERR_UNAVAILABLE);
    assert_non_null(strstr(done.text, "150 ms"));
    assert_true(done.at_ms - start >= 140); /* libuv's clock is coarse */
    assert_speed(done.at_ms - start <= 400);
    link_answer(n->link, n->held[0], ERR_OK, SLICE_LIT("too late"));
    ring_rest(&ring, 100);
    assert_int_equal(done.calls, 1);
    ring_close(&ring);
}

/* Nobody there: after the grace, not after the deadline. And a peer that comes within it. */
static void test_not_connected(void **state)
{
    (void)state;
    struct ring_done nobody = {0}, unknown = {0}, late = {0};
    ring_open(&ring, 2, true);
    char address[64];
    struct link_peer p = ring_peer(&ring, 1, address);
    snprintf(address, sizeof address, "127.0.0.1:1");
    assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
    uint64_t start = ring_now();
    link_call(ring.node[0].link, 2, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 10000, ring_done,
              &nobody);
    link_call(ring.node[0].link, 77, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 10000, ring_done,
              &unknown);
    assert_int_equal(unknown.calls, 0);
    RING_UNTIL(&ring, 2000, nobody.calls == 1);
    assert_int_equal(nobody.code, ERR_UNAVAILABLE);
    assert_true(nobody.at_ms - start >= 300);
    assert_speed(nobody.at_ms - start <= 800);
    assert_true(nobody.at_ms - start < 10000); /* the grace ended it, not the deadline */
    assert_int_equal(unknown.calls, 1);
    assert_int_equal(unknown.code, ERR_UNAVAILABLE);
    assert_speed(unknown.at_ms - start <= 100);

    ring_introduce(&ring, 0, 1);
    ring_introduce(&ring, 1, 0);
    link_call(ring.node[0].link, 2, LINK_BULK, LINK_REQUEST, ring_number(5, 5000), 10000, ring_done,
              &late);
    RING_UNTIL(&ring, 2000, late.calls == 1);
    assert_int_equal(late.code, ERR_OK);
    assert_int_equal(late.bytes, 5000);
    ring_close(&ring);
}

static void test_connection_lost(void **state)
{
    (void)state;
    struct ring_done lost = {0}, removed = {0}, stopped = {0};
    ring_open(&ring, 3, true);
    ring_all_peers(&ring);
    ring.node[1].hold = ring.node[2].hold = true;
    struct link *l = ring.node[0].link;
    link_call(l, 2, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 10000, ring_done, &lost);
    link_call(l, 3, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 10000, ring_done, &removed);
    RING_UNTIL(&ring, 2000, ring.node[1].held_n == 1 && ring.node[2].held_n == 1);
    ring_node_close(&ring, 1);
    RING_UNTIL(&ring, 1000, lost.calls == 1);
    assert_int_equal(lost.code, ERR_UNAVAILABLE);
    assert_int_equal(removed.calls, 0);
    link_remove_peer(l, 3);
    assert_int_equal(removed.calls, 0);
    RING_UNTIL(&ring, 1000, removed.calls == 1);
    assert_int_equal(removed.code, ERR_UNAVAILABLE);

    ring_introduce(&ring, 0, 2);
    RING_UNTIL(&ring, 3000, link_connected(l, 3));
    link_call(l, 3, LINK_FAST, LINK_REQUEST, ring_number(1, 8), 10000, ring_done, &stopped);
    ring_node_close(&ring, 0);
    assert_int_equal(stopped.calls, 1);
    assert_int_equal(stopped.code, ERR_UNAVAILABLE);
    assert_non_null(strstr(stopped.text, "stopping"));
    ring_close(&ring);
}

static void test_limits(void **state)
{
    (void)state;
    struct ring_done *done = mem_zalloc(LINK_CALLS_MAX + 2, sizeof *done);
    ring_open(&ring, 2, true);
    ring_all_peers(&ring);
    for (size_t i = 0; i < LINK_CALLS_MAX + 1; i++) /* to itself: its slots fill without traffic */
        link_call(ring.node[0].link, 2, LINK_FAST, LINK_REQUEST, SLICE_NULL, 60000, ring_done,
                  &done[i]);
    link_call(ring.node[0].link, 2, LINK_FAST, LINK_REQUEST,
              ring_number(0, LINK_FAST_MESSAGE_MAX + 1), 60000, ring_done,
              &done[LINK_CALLS_MAX + 1]);
    ring_turn(&ring);
    assert_int_equal(done[LINK_CALLS_MAX].code, ERR_UNAVAILABLE);
    assert_int_equal(done[LINK_CALLS_MAX + 1].code, ERR_LIMIT);
    ring.node[1].notes = 0;
    struct link_stats s;
    link_stats(ring.node[0].link, &s);
    assert_int_equal(s.calls, LINK_CALLS_MAX + 2);
    assert_int_equal(s.calls_failed, 2);
    ring_node_close(&ring, 0);
    for (size_t i = 0; i < LINK_CALLS_MAX + 2; i++)
        assert_int_equal(done[i].calls, 1);
    ring_close(&ring);
    mem_free(done);
}

/* A caller that calls again from each failure does not hold the loop. */
struct again {
    struct link *l;
    int left;
};

static void call_again(void *arg, enum err_code code, struct slice body)
{
    struct again *a = arg;
    (void)code;
    (void)body;
    if (a->left-- > 0)
        link_call(a->l, 99, LINK_FAST, LINK_REQUEST, SLICE_NULL, 1000, call_again, a);
}

static void test_from_inside(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    struct again a = {ring.node[0].link, 500};
    call_again(&a, ERR_OK, SLICE_NULL);
    int turns = 0;
    while (a.left > 0 && turns++ < 5000)
        ring_turn(&ring);
    assert_true(turns >= 10);
    assert_true(a.left <= 0);
    ring_rest(&ring, 20);
    ring_close(&ring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers),         cmocka_unit_test(test_errors_of_the_peer),
        cmocka_unit_test(test_deadline),        cmocka_unit_test(test_not_connected),
        cmocka_unit_test(test_connection_lost), cmocka_unit_test(test_limits),
        cmocka_unit_test(test_from_inside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
