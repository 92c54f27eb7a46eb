#include "usage/turns.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { ITEMS = 1000, COSTLY_NS = 10000000, CHEAP_NS = 100000 };

static void drain(struct turns *q)
{
    for (struct turn *item = NULL; (item = turns_take(q));)
        turns_finish(q, item, 1);
    assert_true(q->n == 0 && LIST_EMPTY(&q->owners));
}

static void test_a_newcomer_passes_a_backlog(void **state)
{
    (void)state;
    struct turns q = {0};
    struct turn backlog[ITEMS], small;
    for (int i = 0; i < ITEMS; i++)
        turns_push(&q, 1, &backlog[i]);
    for (int i = 0; i < 10; i++) {
        assert_ptr_equal(turns_take(&q), &backlog[i]);
        turns_push(&q, 2, &small);
        turns_finish(&q, &backlog[i], COSTLY_NS);
        assert_ptr_equal(turns_take(&q), &small);
        turns_finish(&q, &small, CHEAP_NS);
    }
    drain(&q);
}

/* The costly items come one at a time, so their owner is idle between them. */
static void test_owners_get_equal_time(void **state)
{
    (void)state;
    struct turns q = {0};
    struct turn cheap[ITEMS], costly;
    int cheap_n = 0, costly_n = 0;
    for (int i = 0; i < ITEMS; i++)
        turns_push(&q, 1, &cheap[i]);
    turns_push(&q, 2, &costly);
    while (cheap_n < ITEMS) {
        struct turn *item = turns_take(&q);
        turns_finish(&q, item, item == &costly ? COSTLY_NS : CHEAP_NS);
        if (item != &costly) {
            assert_ptr_equal(item, &cheap[cheap_n++]);
            continue;
        }
        assert_true(++costly_n <= 11);
        turns_push(&q, 2, &costly);
    }
    assert_true(costly_n >= 9);
    drain(&q);
}

static void test_one_owner_leaves_a_thread_to_the_others(void **state)
{
    (void)state;
    struct turns q = {.running_max = 2};
    struct turn backlog[3], small;
    assert_true(turns_push(&q, 1, &backlog[0]));
    assert_true(turns_push(&q, 1, &backlog[1]));
    assert_false(turns_push(&q, 1, &backlog[2]));
    assert_ptr_equal(turns_take(&q), &backlog[0]);
    assert_ptr_equal(turns_take(&q), &backlog[1]);
    assert_null(turns_take(&q));
    assert_true(turns_push(&q, 2, &small));
    assert_ptr_equal(turns_take(&q), &small);
    turns_finish(&q, &small, CHEAP_NS);
    assert_null(turns_take(&q));
    turns_finish(&q, &backlog[1], COSTLY_NS);
    assert_ptr_equal(turns_take(&q), &backlog[2]);
    turns_finish(&q, &backlog[0], COSTLY_NS);
    turns_finish(&q, &backlog[2], COSTLY_NS);
    assert_int_equal(q.n, 0);
}

static void test_a_backlog_ends_with_its_last_item(void **state)
{
    (void)state;
    struct turns q = {0};
    struct turn item[3], other;
    turns_push(&q, 2, &other);
    assert_ptr_equal(turns_take(&q), &other); /* it keeps the queue from becoming empty */
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < 3; i++)
            turns_push(&q, 1, &item[i]);
        for (uint64_t i = 0; i < 3; i++) {
            assert_int_equal(turns_backlog_ns(turns_take(&q)), i * COSTLY_NS);
            turns_finish(&q, &item[i], COSTLY_NS);
        }
    }
    assert_int_equal(turns_backlog_ns(&other), 0);
    turns_finish(&q, &other, CHEAP_NS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_owner_leaves_a_thread_to_the_others),
        cmocka_unit_test(test_a_newcomer_passes_a_backlog),
        cmocka_unit_test(test_owners_get_equal_time),
        cmocka_unit_test(test_a_backlog_ends_with_its_last_item),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
