/* The memory of ids against a plain list. */
#include "txn/once.h"

#include "base/codec.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { STEPS = 40000, WINDOW_MS = 20000 };

static const uint8_t *id_of(uint64_t number, uint8_t id[TXN_ONCE_ID_BYTES])
{
    memset(id, 0, TXN_ONCE_ID_BYTES);
    be64_put(id + 8 * (number % 2), number + 1);
    return id;
}

enum { TOPICS = 4 };

struct node {
    struct account *account;
    struct txn_once_budget budget;
    struct txn_once_topic topic[TOPICS];
};

static struct node node_open(int64_t limit_bytes)
{
    struct node n = {.account = account_new(1, NULL, NULL)};
    n.budget.total = share_new(n.account, "memory-limit", INT64_MAX);
    n.budget.share = share_new(n.account, "once-memory", limit_bytes);
    share_nest(n.budget.share, n.budget.total, 1);
    for (size_t k = 0; k < TOPICS; k++)
        n.topic[k].holder = account_holder(n.account, slice_of(&"abcd"[k], 1));
    return n;
}

static void node_close(struct node *n)
{
    assert_int_equal(share_used(n->budget.total), 0);
    assert_int_equal(n->budget.entries, 0);
    share_free(n->budget.share);
    share_free(n->budget.total);
    for (size_t k = 0; k < TOPICS; k++) {
        assert_int_equal(n->topic[k].bytes, 0);
        holder_unref(n->topic[k].holder);
    }
    account_free(n->account);
}

static void test_against_a_list(void **state)
{
    (void)state;
    static struct {
        uint64_t number;
        int64_t stored_ms;
    } list[STEPS]; /* by offset */
    struct node node = node_open(1 << 20);
    struct txn_once *m = txn_once_new(&node.budget, node.topic, 1);
    uint8_t id[TXN_ONCE_ID_BYTES];
    uint64_t rng = 5, found = 0;
    int64_t now_ms = 1700000000000, end = 0;
    for (int step = 0; step < STEPS; step++) {
        uint64_t number = random_below(&rng, 1500), what = random_below(&rng, 1000);
        int64_t since_ms = now_ms - WINDOW_MS, at = end - 1;
        while (at >= 0 && list[at].number != number && list[at].stored_ms >= since_ms)
            at--;
        at = at >= 0 && list[at].stored_ms >= since_ms ? at : -1;
        assert_int_equal(txn_once_find(m, id_of(number, id), since_ms), at);
        found += at >= 0;
        if (what < 20) {
            now_ms += what == 0 ? 15000 : 1000;
            txn_once_expire(m, now_ms - WINDOW_MS);
        } else if (what < 30) {
            end -= (int64_t)random_below(&rng, end < 20 ? (uint64_t)end + 1 : 20);
            txn_once_truncate(m, end);
        } else {
            assert_true(txn_once_reserve(m, 1));
            txn_once_add(m, id, end, now_ms);
            list[end].number = number;
            list[end++].stored_ms = now_ms;
        }
        assert_int_equal(node.budget.entries, txn_once_count(m));
    }
    assert_in_range(found, STEPS / 10, STEPS - STEPS / 10);
    txn_once_expire(m, now_ms + 1);
    assert_int_equal(node.budget.entries, 0);
    txn_once_free(m);
    node_close(&node);
}

static void test_full_forgets_nothing(void **state)
{
    (void)state;
    struct node node = node_open(40000);
    struct txn_once *m[2] = {txn_once_new(&node.budget, node.topic, 1),
                             txn_once_new(&node.budget, node.topic, 2)};
    uint8_t id[TXN_ONCE_ID_BYTES];
    int64_t n = 0;
    for (; txn_once_reserve(m[n % 2], 1); n++)
        txn_once_add(m[n % 2], id_of((uint64_t)n, id), n, 1500);
    assert_in_range(n, 850, 1000);
    assert_true(share_used(node.budget.share) <= 40000);
    txn_once_expire(m[0], 1500);
    for (int64_t i = 0; i < n; i++)
        assert_int_equal(txn_once_find(m[i % 2], id_of((uint64_t)i, id), 1500), i);
    txn_once_free(m[0]);
    assert_true(txn_once_reserve(m[1], 400));
    txn_once_free(m[1]);
    node_close(&node);
}

/* Each topic that takes all it can leaves room for the next one, whichever limit is the lower. */
static void test_no_topic_takes_all(void **state)
{
    (void)state;
    static const int64_t least[TOPICS] = {10000, 950, 100, 10};
    for (int total_is_lower = 0; total_is_lower < 2; total_is_lower++) {
        struct node node = node_open(total_is_lower ? 1 << 30 : 400000);
        share_set_limit(node.budget.total, total_is_lower ? 400000 : 1 << 30);
        struct txn_once *m[TOPICS];
        uint8_t id[TXN_ONCE_ID_BYTES];
        for (size_t k = 0; k < TOPICS; k++) {
            int64_t n = 0;
            m[k] = txn_once_new(&node.budget, &node.topic[k], k);
            for (; txn_once_reserve(m[k], 1); n++)
                txn_once_add(m[k], id_of((uint64_t)n, id), n, 1500);
            assert_true(n >= least[k]);
        }
        assert_ptr_equal(node.budget.refusing,
                         total_is_lower ? node.budget.total : node.budget.share);
        assert_true(share_used(node.budget.share) <= 500000);
        assert_true(txn_once_reserve_stored(m[0], 1));
        assert_int_equal(txn_once_reserve_stored(m[0], 5000), total_is_lower);
        for (size_t k = 0; k < TOPICS; k++)
            txn_once_free(m[k]);
        node_close(&node);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_a_list),
        cmocka_unit_test(test_no_topic_takes_all),
        cmocka_unit_test(test_full_forgets_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
