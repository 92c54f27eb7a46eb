/* Resting connections, and handshakes with a peer that is too slow for them. The tests wait for the
 * link's own ticks, so they do not depend on the speed of the machine. */
#include "ring.h"

#include "link/internal.h"

enum { WAIT_MS = 60000 };

static struct ring ring;
static struct ring other; /* on a loop of its own, so that it can be frozen */

#define UNTIL_WITH_OTHER(condition) RING_UNTIL(&ring, WAIT_MS, (ring_turn(&other), condition))

static struct lane *lane_of(const struct ring_node *n, int32_t peer, enum link_lane lane)
{
    return &link_peer_find(n->link, peer)->lane[lane];
}

static bool rests(const struct conn *c)
{
    return c && c->rests;
}

static void introduce_resting(struct ring_node *to, struct ring *r, size_t whom)
{
    char address[64];
    struct link_peer p = ring_peer(r, whom, address);
    p.may_rest = true;
    assert_int_equal(link_set_peer(to->link, &p, NULL), 0);
}

/* Runs node 2 of `ring` on the other loop too, or instead. */
static void open_other(void)
{
    ring_open(&other, 1, true);
    ring_node_close(&other, 0);
    other.node[0].identity = ring.node[1].identity;
    ring_node_open(&other, 0);
}

static void test_unused_connections_rest(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    struct ring_node *a = &ring.node[0];
    introduce_resting(a, &ring, 1);
    ring_introduce(&ring, 1, 0);
    struct lane *fast = lane_of(a, 2, LINK_FAST);
    RING_UNTIL(&ring, WAIT_MS, rests(fast->out) && rests(lane_of(a, 2, LINK_BULK)->out));
    uint64_t id = fast->out->id;
    uint64_t pings = a->link->stats.pings;
    RING_UNTIL(&ring, WAIT_MS, !rests(fast->out) || fast->out->ticks > LINK_IDLE_TICKS + 1);
    assert_true(rests(fast->out) && fast->out->id == id);
    assert_int_equal(a->link->stats.pings, pings);
    assert_false(rests(fast->in)); /* the other node watches this one */

    assert_true(link_send(a->link, 2, LINK_FAST, LINK_RAFT, ring_number(1, 8)));
    assert_false(rests(fast->out));
    RING_UNTIL(&ring, WAIT_MS, ring_count(&ring.node[1], LINK_RAFT) == 1);
    RING_UNTIL(&ring, WAIT_MS, rests(fast->out));

    struct ring_done done = {0};
    ring.node[1].hold = true;
    link_call(a->link, 2, LINK_FAST, LINK_CLOCK, SLICE_NULL, WAIT_MS, ring_done, &done);
    pings = a->link->stats.pings;
    RING_UNTIL(&ring, WAIT_MS, a->link->stats.pings > pings + 1);
    assert_false(rests(fast->out)); /* a response is outstanding */
    ring_close(&ring);
}

static void test_a_resting_process_keeps_its_place(void **state)
{
    (void)state;
    ring_open(&ring, 2, true);
    introduce_resting(&ring.node[0], &ring, 1);
    introduce_resting(&ring.node[1], &ring, 0);
    struct lane *fast = lane_of(&ring.node[0], 2, LINK_FAST);
    struct lane *bulk = lane_of(&ring.node[0], 2, LINK_BULK);
    RING_UNTIL(&ring, WAIT_MS,
               rests(fast->in) && fast->in->ticks > LINK_PONG_TICKS && rests(bulk->in) &&
                   bulk->in->ticks > LINK_PONG_TICKS);
    open_other();
    introduce_resting(&other.node[0], &ring, 0);
    UNTIL_WITH_OTHER(link_peer_find(other.node[0].link, 1)->taken >= 2);
    assert_false(link_connected(other.node[0].link, 1));
    assert_int_equal(ring_count(&ring.node[1], 100), 0);
    ring_close(&other);
    ring_close(&ring);
}

static void test_a_slow_handshake_gets_more_time(void **state)
{
    char address[64];
    (void)state;
    ring_open(&ring, 2, true);
    ring_node_close(&ring, 1);
    open_other();
    struct link_peer p = ring_peer(&other, 0, address);
    p.node_id = 2;
    assert_int_equal(link_set_peer(ring.node[0].link, &p, NULL), 0);
    struct lane *fast = lane_of(&ring.node[0], 2, LINK_FAST);
    RING_UNTIL(&ring, WAIT_MS, fast->out && fast->out->ticks > LINK_HANDSHAKE_TICKS);
    assert_true(fast->stalls > 0 && fast->out->state != CONN_OPEN);
    introduce_resting(&other.node[0], &ring, 0);
    UNTIL_WITH_OTHER(link_connected(ring.node[0].link, 2));
    assert_int_equal(fast->stalls, 0);
    ring_close(&other);
    ring_close(&ring);
}

static void test_handshakes_begin_a_few_at_a_time(void **state)
{
    enum { PEERS = 10 };
    char address[64];
    (void)state;
    ring_open(&ring, 2, true);
    open_other();
    struct link *l = ring.node[0].link;
    struct link_peer p = ring_peer(&other, 0, address);
    for (p.node_id = 2; p.node_id < 2 + PEERS; p.node_id++)
        assert_int_equal(link_set_peer(l, &p, NULL), 0);
    assert_int_equal(l->stats.dials, LINK_HANDSHAKES_MAX);
    /* Peers that never respond do not keep the others waiting. */
    for (int32_t id = 2; id < 2 + PEERS; id++)
        RING_UNTIL(&ring, WAIT_MS, lane_of(&ring.node[0], id, LINK_FAST)->attempts > 0);
    ring_close(&ring);
    ring_close(&other);
}

static void test_a_slow_peer_gets_longer_timeouts(void **state)
{
    (void)state;
    struct peer p = {0};
    struct conn c = {.peer = &p, .state = CONN_OPEN, .dialled = true};
    pace_note_delay(&p, 1);
    assert_int_equal(pace_timeout_ticks(&c), LINK_PONG_TICKS);
    pace_note_delay(&p, 5);
    assert_int_equal(pace_timeout_ticks(&c), LINK_PONG_TICKS + 8);
    pace_note_delay(&p, 1000);
    assert_true(LINK_REST_TICKS + pace_timeout_ticks(&c) < LINK_REST_IDLE_TICKS);
    for (int i = 0; i < 4; i++)
        pace_note_delay(&p, 0);
    assert_int_equal(pace_timeout_ticks(&c), LINK_PONG_TICKS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unused_connections_rest),
        cmocka_unit_test(test_a_resting_process_keeps_its_place),
        cmocka_unit_test(test_a_slow_handshake_gets_more_time),
        cmocka_unit_test(test_handshakes_begin_a_few_at_a_time),
        cmocka_unit_test(test_a_slow_peer_gets_longer_timeouts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
