/* The limits on asking a producer to split its batches. */
#include "txn/splitting.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { TIMEOUT_MS = 30000, RECORDS = 100, STEP_MS = 100 };

struct producer_model {
    struct txn_splitting state;
    int32_t sequence, record_bytes;
    int64_t now_ms;
};

static bool must_split(struct producer_model *p, int32_t records_n, int64_t age_ms)
{
    struct txn_split_request r = {
        {1, 0, p->sequence, records_n}, records_n * p->record_bytes, TIMEOUT_MS, age_ms};
    return txn_splitting_request(&p->state, &r, p->now_ms);
}

static void finish(struct producer_model *p, int32_t records_n)
{
    txn_splitting_finish(&p->state, records_n, p->now_ms);
    p->sequence += records_n;
}

/* A batch with an invalid record takes split_ms if it is split, and whole_ms if it is rejected. */
static bool send_mixed(struct producer_model *p, int64_t age_ms, int64_t split_ms, int64_t whole_ms)
{
    bool is_split = must_split(p, RECORDS, age_ms);
    p->now_ms += is_split ? split_ms : 0;
    finish(p, RECORDS);
    p->now_ms += is_split ? 0 : whole_ms;
    return is_split;
}

static void test_a_backlog_takes_half_the_timeout_and_twice_its_own_time(void **state)
{
    enum { BATCHES = 2000, WHOLE_MS = 10 };
    (void)state;
    for (int has_age = 0; has_age <= 1; has_age++) {
        struct producer_model p = {0};
        int split_n = 0;
        for (int i = 0; i < BATCHES; i++)
            split_n += send_mixed(&p, has_age ? p.now_ms : INT64_MAX, STEP_MS, WHOLE_MS);
        assert_true(split_n > TIMEOUT_MS / 2 / STEP_MS);
        assert_true(p.now_ms <= TIMEOUT_MS / 2 + 2 * BATCHES * WHOLE_MS + STEP_MS);
    }
}

static void test_a_producer_without_a_backlog_always_splits(void **state)
{
    struct producer_model busy = {0}, pausing = {0};
    (void)state;
    for (int i = 0; i < 10 * TIMEOUT_MS / STEP_MS; i++) {
        assert_true(send_mixed(&busy, STEP_MS, STEP_MS, 0));
        assert_true(send_mixed(&pausing, INT64_MAX, STEP_MS, 0));
        pausing.now_ms += STEP_MS;
    }
}

/* It reprocesses old records, and splits all the time. But its buffer takes only seconds. */
static void test_a_producer_with_a_short_queue_always_splits(void **state)
{
    struct producer_model p = {.record_bytes = 5000};
    (void)state;
    for (int i = 0; i < 10 * TIMEOUT_MS / STEP_MS; i++)
        assert_true(send_mixed(&p, INT64_MAX, STEP_MS, 0));
}

static void test_splitting_continues_after_an_outage(void **state)
{
    struct producer_model p = {0};
    (void)state;
    assert_true(must_split(&p, RECORDS, 0));
    p.now_ms += TIMEOUT_MS;
    finish(&p, RECORDS / 2);
    assert_true(must_split(&p, RECORDS / 2, TIMEOUT_MS));
}

static void test_one_long_batch_is_given_up_and_the_producer_recovers(void **state)
{
    struct producer_model p = {0};
    int32_t left = 1000;
    (void)state;
    for (; left > 1 && must_split(&p, left, INT64_MAX); left--) {
        p.now_ms += STEP_MS;
        finish(&p, 1);
    }
    assert_int_equal(p.now_ms, TIMEOUT_MS * 2 / 3);
    p.now_ms += 3600000; /* the delay has a ceiling */
    finish(&p, left);
    assert_false(must_split(&p, RECORDS, INT64_MAX));
    p.now_ms += TIMEOUT_MS / 5;
    assert_true(must_split(&p, RECORDS, INT64_MAX));
}

static void test_repetitions_count_on_one_connection(void **state)
{
    struct txn_splitting s = {0};
    struct txn_split_request r = {{1, 0, 0, 2}, 100, TIMEOUT_MS, 0};
    (void)state;
    for (; r.batch.conn <= 2; r.batch.conn++) {
        assert_true(txn_splitting_request(&s, &r, 0));
        assert_true(txn_splitting_request(&s, &r, 0));
        assert_false(txn_splitting_request(&s, &r, 0));
        assert_false(txn_splitting_request(&s, &r, 0));
    }
}

static void test_any_timeout_is_handled(void **state)
{
    static const int32_t timeouts_ms[] = {INT32_MIN, -1, 0, INT32_MAX};
    (void)state;
    for (size_t i = 0; i < sizeof timeouts_ms / sizeof *timeouts_ms; i++) {
        struct txn_splitting s = {0};
        struct txn_split_request r = {{1, 0, 0, INT32_MAX}, INT32_MAX, timeouts_ms[i], 0};
        assert_int_equal(txn_splitting_request(&s, &r, 1), timeouts_ms[i] > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_backlog_takes_half_the_timeout_and_twice_its_own_time),
        cmocka_unit_test(test_a_producer_without_a_backlog_always_splits),
        cmocka_unit_test(test_a_producer_with_a_short_queue_always_splits),
        cmocka_unit_test(test_splitting_continues_after_an_outage),
        cmocka_unit_test(test_one_long_batch_is_given_up_and_the_producer_recovers),
        cmocka_unit_test(test_repetitions_count_on_one_connection),
        cmocka_unit_test(test_any_timeout_is_handled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
