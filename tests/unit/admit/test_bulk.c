/* When the validation of a bulk load yields its core. */
#include "../broker/governed.h"

#include "admit/bulk.h"
#include "admit/within.h"

enum { BUSY_WAIT_NS = 8000000 };

static void test_only_a_backlog_yields(void **state)
{
    (void)state;
    struct bulk_pace p = {0};
    uint64_t cpu_ns = 0;
    for (int i = 0; i < 100; i++) { /* batches that each find none of their holder in the pool */
        bulk_begin(&p, true, 0, cpu_ns += BULK_BACKLOG_NS);
        assert_false(bulk_must_yield(&p, cpu_ns += BULK_BACKLOG_NS - 1));
    }
    assert_true(bulk_must_yield(&p, ++cpu_ns));
    bulk_begin(&p, true, BULK_BACKLOG_NS, cpu_ns);
    assert_true(bulk_must_yield(&p, cpu_ns));
    bulk_begin(&p, true, 0, cpu_ns); /* a neighbour's batch, on the same thread */
    assert_false(bulk_must_yield(&p, cpu_ns + BULK_SLICE_NS));
}

static void test_a_lone_load_does_not_yield(void **state)
{
    (void)state;
    const uint64_t window_ns = BULK_NEIGHBOUR_MS * UINT64_C(1000000);
    struct bulk_holders h = {0};
    struct bulk_pace p = {0};
    assert_false(bulk_note_batch(&h, 1, 0));
    assert_false(bulk_note_batch(&h, 1, 1));
    assert_true(bulk_note_batch(&h, 2, 2));
    assert_true(bulk_note_batch(&h, 1, 3));
    assert_true(bulk_note_batch(&h, 1, window_ns + 1));
    assert_false(bulk_note_batch(&h, 1, window_ns + 2));
    assert_false(bulk_note_batch(&h, 2, 3 * window_ns));
    bulk_begin(&p, false, BULK_BACKLOG_NS, 0);
    assert_false(bulk_must_yield(&p, window_ns));
}

/* Returns the time that the thread has given to others, if each yield takes wait_ns. */
static uint64_t yielded_ns(struct bulk_pace *p, uint64_t slices, uint64_t wait_ns)
{
    uint64_t sum_ns = 0;
    for (uint64_t i = 0; i < slices; i++) {
        bulk_begin(p, true, BULK_BACKLOG_NS, p->cpu_ns);
        if (!bulk_must_yield(p, p->cpu_ns + BULK_SLICE_NS))
            continue;
        bulk_note_yield(p, wait_ns);
        sum_ns += wait_ns;
    }
    return sum_ns;
}

static void test_a_load_progresses_on_a_busy_machine(void **state)
{
    (void)state;
    enum { SLICES = 10000, EARNED_NS = BULK_YIELD_TIMES * BULK_SLICE_NS };
    const uint64_t share_ns = (uint64_t)SLICES * EARNED_NS;
    struct bulk_pace p = {0};
    assert_int_equal(yielded_ns(&p, SLICES, EARNED_NS), share_ns); /* after every slice */
    assert_int_equal(yielded_ns(&p, SLICES, 0), 0);                /* which saves up little */
    assert_in_range(yielded_ns(&p, SLICES, BUSY_WAIT_NS), share_ns,
                    share_ns + BULK_CREDIT_MAX_NS + BUSY_WAIT_NS);
}

static void count_call(void *arg)
{
    ++*(int *)arg;
}

static int progress_calls(const char *value, size_t records_n)
{
    struct shop s = shop_open_seed(1);
    struct client_record *r = mem_zalloc(records_n, sizeof *r);
    struct client_producer producer = CLIENT_PRODUCER_NONE;
    struct admit_scratch *scratch = admit_scratch_new();
    struct admit_job *job = admit_job_new();
    struct bytes batch = {0};
    int calls = 0;
    for (size_t i = 0; i < records_n; i++)
        r[i].value = slice_str(value);
    client_batch(s.w, &producer, r, records_n, &batch);
    job->view = world_view(s.w);
    job->topic = view_topic_by_name(job->view, slice_str(ORDERS));
    job->batch = bytes_slice(&batch);
    admit_scratch_on_progress(scratch, count_call, &calls);
    admit_judge(job, scratch);
    admit_job_free(job);
    admit_scratch_free(scratch);
    bytes_free(&batch);
    mem_free(r);
    world_free(s.w);
    return calls;
}

static void test_validation_reports_its_progress(void **state)
{
    (void)state;
    static char large[20000];
    memset(large, '1', sizeof large - 1);
    assert_int_equal(progress_calls("1", 1), 1);
    assert_int_equal(progress_calls("1", 800), 1 + 100); /* also beyond the described refusals */
    assert_int_equal(progress_calls(large, 5), 1 + 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_backlog_yields),
        cmocka_unit_test(test_a_lone_load_does_not_yield),
        cmocka_unit_test(test_a_load_progresses_on_a_busy_machine),
        cmocka_unit_test(test_validation_reports_its_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
