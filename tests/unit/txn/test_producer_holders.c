#include "txn/producer_holders.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { LIMIT = 64 };

struct node {
    struct txn_usage usage;
    struct txn_producers *t;
    struct holder *ads, *shop;
    int64_t next_id, now_ms;
};

static void node_open(struct node *n)
{
    struct account *a = account_new(1, NULL, NULL);
    *n = (struct node){.usage = {a, share_new(a, "memory-limit", INT64_MAX), 0},
                       .ads = account_holder(a, SLICE_LIT("ads")),
                       .shop = account_holder(a, SLICE_LIT("shop"))};
    n->t = txn_producers_new(
        &(struct txn_config){.producers_max = (size_t)share_ceiling(LIMIT), .usage = &n->usage});
}

static void node_close(struct node *n)
{
    txn_check_invariants(n->t);
    txn_producers_free(n->t);
    assert_int_equal(n->usage.unheld_bytes, 0);
    assert_int_equal(share_used(n->usage.memory), 0);
    assert_int_equal(n->ads->used[USAGE_PRODUCERS] + n->shop->used[USAGE_PRODUCERS], 0);
    share_free(n->usage.memory);
    holder_unref(n->ads);
    holder_unref(n->shop);
    account_free(n->usage.account);
}

static bool write_batch(struct node *n, struct holder *h, int64_t id, int32_t sequence)
{
    static int64_t offset;
    struct txn_batch b = {id, 0, sequence, 1};
    if (txn_check(n->t, &b, n->now_ms, NULL) != TXN_NEXT || txn_refuses(n->t, id, h))
        return false;
    txn_record(n->t, &b, offset++, -1, n->now_ms);
    txn_charge(n->t, id, h);
    return true;
}

/* Starts up to `most` producers, and returns how many were admitted. */
static int start(struct node *n, struct holder *h, int most)
{
    int started = 0;
    for (; started < most && write_batch(n, h, n->next_id, 0); started++)
        n->next_id++;
    return started;
}

static void assert_all_remembered(struct node *n)
{
    for (int64_t id = 0; id < n->next_id; id++)
        assert_int_equal(txn_check(n->t, &(struct txn_batch){id, 0, 0, 1}, n->now_ms, NULL),
                         TXN_DUPLICATE);
}

static void test_the_largest_holder_gives_way(void **state)
{
    (void)state;
    struct node n;
    node_open(&n);
    assert_int_equal(start(&n, n.ads, 1000), LIMIT);
    assert_int_equal(n.ads->used[USAGE_PRODUCERS], LIMIT);
    assert_ptr_equal(share_largest(txn_refuses(n.t, n.next_id, n.ads)), n.ads);
    assert_int_equal(start(&n, n.shop, LIMIT / 8), LIMIT / 8);
    assert_true(write_batch(&n, n.ads, 0, 1)); /* a running producer goes on */
    assert_all_remembered(&n);
    node_close(&n);
}

static void test_a_new_leader_admits_others_and_forgets_nobody(void **state)
{
    (void)state;
    struct node n;
    node_open(&n);
    start(&n, n.ads, 1000);
    txn_resign(n.t);
    assert_int_equal(n.ads->used[USAGE_PRODUCERS], 0);
    txn_lead(n.t);
    assert_int_equal(start(&n, n.shop, 1), 1);
    assert_int_equal(start(&n, n.ads, 1000), LIMIT / 8 - 1);
    assert_int_equal(start(&n, n.shop, 1), 1);
    assert_true(write_batch(&n, n.ads, 0, 1));
    assert_int_equal(n.ads->used[USAGE_PRODUCERS], LIMIT / 8);
    assert_all_remembered(&n);
    node_close(&n);
}

static void test_repeated_failovers_forget_nobody(void **state)
{
    (void)state;
    struct node n;
    node_open(&n);
    for (int i = 0; i < 10; i++) {
        start(&n, n.ads, 1000);
        txn_resign(n.t);
        txn_lead(n.t);
    }
    assert_all_remembered(&n);
    node_close(&n);
}

static void test_the_memory_of_the_node_is_shared(void **state)
{
    (void)state;
    struct node n;
    node_open(&n);
    start(&n, n.shop, 1);
    share_set_limit(n.usage.memory, 16 * share_used(n.usage.memory));
    assert_int_equal(start(&n, n.ads, 1000), 15);
    assert_ptr_equal(txn_refuses(n.t, n.next_id, n.ads), n.usage.memory);
    assert_int_equal(start(&n, n.shop, 1), 1);
    /* A rejected batch leaves nothing behind for a holder that has no room. */
    txn_rejected_in(n.t, &(struct txn_batch){1000, 0, 0, 1}, 0, 0);
    txn_charge(n.t, 1000, n.ads);
    assert_int_equal(txn_producers_count(n.t), 17);
    txn_forget_silent(n.t, n.ads, 0, TXN_RETRY_MS);
    txn_forget_silent(n.t, n.ads, 17, TXN_RETRY_MS + 1);
    assert_all_remembered(&n);
    txn_forget_silent(n.t, n.ads, 0, TXN_RETRY_MS + 1);
    assert_int_equal(txn_producers_count(n.t), 2);
    node_close(&n);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_largest_holder_gives_way),
        cmocka_unit_test(test_a_new_leader_admits_others_and_forgets_nobody),
        cmocka_unit_test(test_repeated_failovers_forget_nobody),
        cmocka_unit_test(test_the_memory_of_the_node_is_shared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
