/* The core of queues at its limits, and its stored form. The simulator covers the rest. */
#include "queue/queue.h"
#include "queue/store.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { HOLDER = 7, LOCK_MS = 60000, HOUR_MS = 3600000 };

static const struct queue_name name = {{(const uint8_t *)"g", 1}, {(const uint8_t *)"t", 1}, 0};
static const struct queue_policy policy = {3, 1, {HOUR_MS}, true, false};

struct rig {
    struct queue_store *store;
    struct queue *q;
    struct queue_counters counters;
    struct queue_time time;
    size_t written_bytes;
    struct queue_acquired range; /* the last one */
    int32_t leader_epoch;
    int64_t history_offset; /* at which epoch 1 begins */
};

static void count_put(void *arg, struct slice key, struct slice value)
{
    ((struct rig *)arg)->written_bytes += key.n + value.n;
}

static void reopen(struct rig *r, int64_t log_end)
{
    struct queue_state state = {
        .name = name, .head.token = r->written_bytes + 1, .head.leader_epoch = r->leader_epoch};
    struct bytes bytes = {0};
    if (!r->store)
        r->store = queue_store_new(count_put, r);
    queue_free(r->q);
    queue_store_open(r->store, &state, &bytes);
    assert_true(queue_state_get(bytes_slice(&bytes), &state));
    r->q = queue_open(&state, log_end, r->time, &r->counters);
    queue_check_invariants(r->q);
    bytes_free(&bytes);
}

static void save(struct rig *r)
{
    struct queue_state state;
    struct bytes bytes = {0};
    queue_save_begin(r->q, &name, r->time, SIZE_MAX, &bytes);
    assert_true(queue_state_get(bytes_slice(&bytes), &state));
    assert_true(queue_store_save(r->store, &state));
    queue_save_done(r->q, r->time.now_ms);
    bytes_free(&bytes);
}

static void rig_free(struct rig *r)
{
    queue_check_invariants(r->q);
    queue_free(r->q);
    queue_store_free(r->store);
}

static void note_range(void *arg, struct queue_acquired range)
{
    ((struct rig *)arg)->range = range;
}

/* Acquires n new records, and returns the first. */
static int64_t acquire(struct rig *r, int64_t n)
{
    struct queue_request request = {HOLDER, r->time.now_ms + LOCK_MS, n, 0, note_range, r, false,
                                    false};
    int64_t first = queue_next(r->q);
    assert_int_equal(first, queue_front(r->q));
    queue_admit(r->q, first, first + n - 1, 0);
    queue_acquire(r->q, &policy, &request, first, first + n - 1);
    assert_int_equal(request.records_n, n);
    return first;
}

static void answer(struct rig *r, int64_t first, int64_t last, enum queue_verdict verdict)
{
    assert_true(queue_holds(r->q, HOLDER, first, last));
    (void)queue_apply_ack(r->q, &policy, HOLDER,
                          &(struct queue_outcome){first, last, verdict, 0, false, false},
                          r->time.now_ms);
}

static void test_neither_a_slow_record_nor_waiting_ones_add_to_the_work_of_others(void **state)
{
    (void)state;
    struct rig r = {0};
    reopen(&r, 0);
    acquire(&r, 1);
    for (int i = 0; i < 100000; i++) { /* every tenth record fails */
        int64_t first = acquire(&r, 10);
        answer(&r, first, first, QUEUE_RELEASE);
        answer(&r, first + 1, first + 9, QUEUE_ACCEPT);
    }
    save(&r);
    struct queue_stats stats = queue_stats(r.q);
    print_message("100,000 waiting records: %zu bytes in memory, %zu stored\n",
                  (size_t)stats.memory_bytes, r.written_bytes);
    assert_true(stats.start == 0 && stats.held == 1 && stats.waiting == 100000);
    assert_true(stats.memory_bytes <= UINT64_C(64) * 100000);
    for (int i = 0; i < 2000; i++) {
        int64_t first = acquire(&r, 500);
        answer(&r, first, first + 499, QUEUE_ACCEPT);
        r.written_bytes = 0;
        save(&r);
        assert_true(i < 3 || r.written_bytes < 100); /* only the head */
    }
    assert_true(queue_stats(r.q).memory_bytes < stats.memory_bytes + 1000);
    r.time = (struct queue_time){5, HOUR_MS - 1};
    reopen(&r, INT64_MAX);
    assert_true(queue_stats(r.q).waiting == 100000 && queue_deadline_ms(r.q) == 6);
    rig_free(&r);
}

static void test_a_full_queue_delivers_only_what_it_has(void **state)
{
    (void)state;
    struct rig r = {0};
    reopen(&r, 0);
    answer(&r, acquire(&r, QUEUE_UNFINISHED_MAX), QUEUE_UNFINISHED_MAX - 2, QUEUE_RELEASE);
    assert_int_equal(queue_next(r.q), INT64_MAX);
    answer(&r, QUEUE_UNFINISHED_MAX - 1, QUEUE_UNFINISHED_MAX - 1, QUEUE_ACCEPT);
    assert_int_equal(acquire(&r, 1), QUEUE_UNFINISHED_MAX);
    queue_tick(r.q, &policy, HOUR_MS, NULL, NULL);
    assert_int_equal(queue_next(r.q), 0);
    rig_free(&r);
}

static void test_a_wrong_clock_cannot_delay_a_record_for_more_than_thirty_days(void **state)
{
    (void)state;
    struct rig r = {.time = {0, 1000 * QUEUE_DELAY_MAX_MS}};
    reopen(&r, 0);
    answer(&r, acquire(&r, 1), 0, QUEUE_RELEASE);
    save(&r);
    r.time.wall_ms = 0;
    reopen(&r, 1);
    assert_int_equal(queue_deadline_ms(r.q), QUEUE_DELAY_MAX_MS);
    rig_free(&r);
}

static void test_offsets_that_the_log_has_lost_are_acquired_again_when_it_has_them(void **state)
{
    (void)state;
    struct rig r = {0};
    reopen(&r, 0);
    answer(&r, acquire(&r, 5000), 4999, QUEUE_RELEASE);
    save(&r);
    reopen(&r, 10);
    assert_int_equal(queue_stats(r.q).unfinished, 10);
    assert_int_equal(acquire(&r, 6000), 10);
    answer(&r, 10, 6009, QUEUE_ACCEPT);
    save(&r);
    reopen(&r, 6010);
    assert_int_equal(queue_stats(r.q).unfinished, 10);
    rig_free(&r);
}

static int64_t resume(void *arg, const struct queue_name *of, const struct queue_head *head)
{
    const struct rig *r = arg;
    (void)of;
    return head->leader_epoch < 1 && r->history_offset < head->front ? r->history_offset
                                                                     : head->front;
}

static void test_a_change_of_history_takes_effect_with_the_first_save(void **state)
{
    (void)state;
    struct rig r = {0};
    struct queue_progress progress;
    reopen(&r, 0);
    answer(&r, acquire(&r, 3000), 999, QUEUE_ACCEPT);
    answer(&r, 1000, 2999, QUEUE_RELEASE);
    save(&r);
    queue_store_set_resume(r.store, resume);
    r.leader_epoch = 1;
    reopen(&r, 0); /* the partition is lost */
    save(&r);
    assert_int_equal(queue_front(r.q), 0);
    r.history_offset = 1500; /* a restore has refilled it, and producers have gone on */
    assert_true(queue_store_progress(r.store, 0, &progress));
    assert_true(progress.start == 1000 && progress.front == 1500 && progress.unfinished == 500);
    reopen(&r, 9000);
    assert_int_equal(queue_stats(r.q).unfinished, 500);
    answer(&r, acquire(&r, 2500), 3999, QUEUE_ACCEPT);
    save(&r);
    reopen(&r, 9000);
    assert_int_equal(queue_front(r.q), 4000);
    assert_int_equal(queue_stats(r.q).unfinished, 500);
    rig_free(&r);
}

static void test_a_key_goes_on_when_its_first_records_leave_the_log(void **state)
{
    (void)state;
    struct rig r = {0};
    reopen(&r, 0);
    for (int64_t offset = 0; offset < 4; offset++)
        queue_admit(r.q, offset, offset, queue_key(SLICE_LIT("")));
    assert_int_equal(queue_skip(r.q, 0, 1), 2);
    save(&r);
    assert_true(queue_next(r.q) == 2 && queue_stats(r.q).behind == 1);
    assert_int_equal(queue_key(SLICE_NULL), 0);
    rig_free(&r);
}

static void test_a_token_that_comes_back_late_cannot_save(void **state)
{
    (void)state;
    struct rig r = {0};
    struct bytes bytes = {0}, ignored = {0};
    struct queue_state late;
    reopen(&r, 0);
    answer(&r, acquire(&r, 2), 1, QUEUE_ACCEPT);
    queue_save_begin(r.q, &name, r.time, SIZE_MAX, &bytes);
    assert_true(queue_state_get(bytes_slice(&bytes), &late));
    reopen(&r, 2);
    answer(&r, acquire(&r, 1), 0, QUEUE_ACCEPT);
    save(&r);
    assert_false(queue_store_save(r.store, &late));
    queue_store_open(r.store, &late, &ignored);
    assert_false(queue_store_save(r.store, &late));
    bytes_free(&bytes);
    bytes_free(&ignored);
    rig_free(&r);
}

static void test_a_renewed_lock_is_stored_but_not_backed_up(void **state)
{
    (void)state;
    struct rig r = {0};
    struct bytes backup = {0};
    struct queue_state restored;
    reopen(&r, 0);
    queue_store_locks(r.q);
    acquire(&r, 2);
    (void)queue_apply_ack(r.q, &policy, HOLDER,
                          &(struct queue_outcome){1, 1, QUEUE_RENEW, HOUR_MS, true, false}, 0);
    (void)queue_apply_ack(r.q, &policy, HOLDER,
                          &(struct queue_outcome){0, 1, QUEUE_RENEW, 1, true, false}, 0);
    queue_flush_locks(r.q);
    save(&r);
    r.time = (struct queue_time){5, 1005};
    reopen(&r, 2);
    assert_true(queue_holds(r.q, HOLDER, 0, 1));
    assert_int_equal(queue_lock_end_ms(r.q, 0), LOCK_MS - 1000);
    assert_int_equal(queue_lock_end_ms(r.q, 1), HOUR_MS - 1000);
    queue_store_state(r.store, 0, &backup);
    assert_true(queue_state_get(bytes_slice(&backup), &restored));
    queue_store_replace(r.store, &restored);
    reopen(&r, 2);
    assert_int_equal(queue_stats(r.q).ready, 2);
    bytes_free(&backup);
    rig_free(&r);
}

static void test_a_lock_is_inherited_behind_an_earlier_record_of_its_key(void **state)
{
    (void)state;
    struct rig r = {0};
    reopen(&r, 0);
    queue_store_locks(r.q);
    acquire(&r, 2);
    queue_set_key(r.q, 0, 1);
    queue_set_key(r.q, 1, 1);
    save(&r);
    reopen(&r, 2);
    assert_true(queue_holds(r.q, HOLDER, 0, 1));
    answer(&r, 1, 1, QUEUE_RETURN);
    assert_int_equal(queue_stats(r.q).behind, 1);
    answer(&r, 0, 0, QUEUE_ACCEPT);
    save(&r);
    assert_int_equal(queue_next(r.q), 1);
    rig_free(&r);
}

static void test_deferring_redriven_records_keeps_the_order_of_the_others(void **state)
{
    (void)state;
    static const int64_t order[] = {2, 3, 0, 1, 4};
    struct rig r = {0};
    reopen(&r, 0);
    answer(&r, acquire(&r, 5), 1, QUEUE_ACCEPT);
    answer(&r, 2, 2, QUEUE_RETURN);
    answer(&r, 3, 3, QUEUE_RELEASE);
    answer(&r, 4, 4, QUEUE_RETURN);
    queue_tick(r.q, &policy, HOUR_MS, NULL, NULL);
    queue_revive(r.q, 0, 0);
    queue_revive(r.q, 1, 0);
    for (int64_t offset = 0; offset < 5; offset++)
        queue_set_key(r.q, offset, 1);
    queue_defer_redriven(r.q, 0);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(queue_stats(r.q).ready, 1);
        assert_int_equal(queue_next(r.q), order[i]);
        assert_int_equal(queue_skip(r.q, order[i], order[i]), 1);
        save(&r);
    }
    rig_free(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_renewed_lock_is_stored_but_not_backed_up),
        cmocka_unit_test(test_neither_a_slow_record_nor_waiting_ones_add_to_the_work_of_others),
        cmocka_unit_test(test_a_full_queue_delivers_only_what_it_has),
        cmocka_unit_test(test_a_wrong_clock_cannot_delay_a_record_for_more_than_thirty_days),
        cmocka_unit_test(test_offsets_that_the_log_has_lost_are_acquired_again_when_it_has_them),
        cmocka_unit_test(test_a_change_of_history_takes_effect_with_the_first_save),
        cmocka_unit_test(test_a_key_goes_on_when_its_first_records_leave_the_log),
        cmocka_unit_test(test_a_token_that_comes_back_late_cannot_save),
        cmocka_unit_test(test_a_lock_is_inherited_behind_an_earlier_record_of_its_key),
        cmocka_unit_test(test_deferring_redriven_records_keeps_the_order_of_the_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
