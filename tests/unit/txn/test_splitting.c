/* The limits on asking a producer to split its batches. */
#include "txn/splitting.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { RECORDS = 128, BATCHES = 1000 };

/* In each batch, the first record is invalid. */
static void test_a_producer_is_asked_as_long_as_its_batches_shrink(void **state)
{
    struct txn_splitting s = {0};
    (void)state;
    for (int32_t i = 0; i < BATCHES; i++) {
        for (int32_t n = RECORDS; n > 1; n /= 2)
            assert_true(txn_splitting_request(&s, &(struct txn_split_batch){1, 0, i * RECORDS, n}));
        assert_int_equal(s.pending_n, RECORDS);
        txn_splitting_finish(&s, 1);
        for (int32_t n = 1; n < RECORDS; n *= 2)
            txn_splitting_finish(&s, n);
        assert_int_equal(s.pending_n, 0);
    }
}

static void test_repetitions_count_on_one_connection(void **state)
{
    struct txn_splitting s = {0};
    struct txn_split_batch batch = {1, 0, 0, 2};
    (void)state;
    for (; batch.conn <= 2; batch.conn++) {
        assert_true(txn_splitting_request(&s, &batch));
        assert_true(txn_splitting_request(&s, &batch));
        assert_false(txn_splitting_request(&s, &batch));
        assert_false(txn_splitting_request(&s, &batch));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_producer_is_asked_as_long_as_its_batches_shrink),
        cmocka_unit_test(test_repetitions_count_on_one_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
