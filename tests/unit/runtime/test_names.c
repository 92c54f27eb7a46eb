/* Replica ports of nodes that are known by names: a resolver that takes longer than a dial may, and
 * a name of which one address is silent. */
#include "address/address.h"
#include "pair.h"
#include "resolver.h"

static struct resolver_name names[] = {
    {.name = "slow.test", .address = {"127.0.0.1"}, .delay_ms = 2 * PEER_CONNECT_MS},
    {.name = "dead.test", .delay_ms = 2 * PEER_CONNECT_MS},
    {.name = "two.test", .address = {"127.0.0.2", "127.0.0.1"}},
    {.name = "moved.test", .address = {"127.0.0.1"}},
    {.name = "stale.test", .address = {"127.0.0.2"}},
    {0},
};

/* As the broker does: whoever was told that the node is lost asks again. */
static void ask_until_answered(struct world *w, const char *name)
{
    uint32_t lost = w->a.peer_closed;
    w->b.answer_bytes = 100;
    pair_send_to(w, name, net_replica_port(w->b.net), 20);
    for (int i = 0; i < 20 && !w->a.answers; i++) {
        SPIN_UNTIL(w, w->a.answers || w->a.peer_closed > lost, PAIR_WAIT_MS);
        if (w->a.answers)
            break;
        lost = w->a.peer_closed;
        pair_send_to(w, name, net_replica_port(w->b.net), 20);
    }
    assert_int_equal(w->a.answers, 1);
}

static void test_a_slow_resolver(void **state)
{
    (void)state;
    struct world w;
    pair_set_up_timed(&w, true);
    ask_until_answered(&w, "slow.test");
    pair_tear_down(&w);
}

/* Another door of that host has told where it is. */
static void test_a_dead_resolver(void **state)
{
    (void)state;
    struct world w;
    struct addresses at;
    pair_set_up_timed(&w, true);
    assert_true(address_number("127.0.0.1", 1, &at));
    address_remember("dead.test", &at);
    ask_until_answered(&w, "dead.test");
    assert_int_equal(w.a.peer_closed, 0);
    pair_tear_down(&w);
}

static void test_a_silent_address(void **state)
{
    (void)state;
    struct world w;
    struct silent silent;
    pair_set_up_timed(&w, true);
    silent_open(&silent, "127.0.0.2", net_replica_port(w.b.net));
    ask_until_answered(&w, "two.test");
    assert_int_equal(w.a.peer_closed, 0); /* within the one dial */
    net_peer_close(w.a.net, OTHER, "test");
    SPIN_UNTIL(&w, w.a.peer_closed == 1, PAIR_WAIT_MS);
    pair_send_to(&w, "two.test", net_replica_port(w.b.net), 20);
    SPIN_UNTIL(&w, w.a.answers == 2, PAIR_WAIT_MS);
    assert_int_equal(w.a.answers, 2);
    assert_int_equal(w.a.peer_closed, 1);
    silent_close(&silent);
    pair_tear_down(&w);
}

/* The resolver contradicts the known address, and only 127.0.0.1 responds. */
static void expect_one_dial(const char *name, const char *known)
{
    struct world w;
    struct silent silent;
    struct addresses at;
    pair_set_up(&w, true);
    silent_open(&silent, "127.0.0.2", net_replica_port(w.b.net));
    assert_true(address_number(known, 1, &at));
    address_remember(name, &at);
    ask_until_answered(&w, name);
    assert_int_equal(w.a.peer_closed, 0);
    silent_close(&silent);
    pair_tear_down(&w);
}

static void test_a_new_address_replaces_a_silent_one(void **state)
{
    (void)state;
    expect_one_dial("moved.test", "127.0.0.2");
}

static void test_an_outdated_resolver_interrupts_nothing(void **state)
{
    (void)state;
    expect_one_dial("stale.test", "127.0.0.1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_slow_resolver),
        cmocka_unit_test(test_a_dead_resolver),
        cmocka_unit_test(test_a_silent_address),
        cmocka_unit_test(test_a_new_address_replaces_a_silent_one),
        cmocka_unit_test(test_an_outdated_resolver_interrupts_nothing),
    };
    resolver_names = names;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
