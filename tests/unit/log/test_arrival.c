/* Retention counts from a record's arrival, also after crashes, copies and wrong clocks. */
#include "log_fixture.h"

#include "log/arrival.h"
#include "log/clean.h"
#include "log/internal.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, DAY = 24 * HOUR, WEEK = 7 * DAY };
static const int64_t month_ms = INT64_C(30) * DAY, begin_ms = 1700000000000;

struct topic {
    struct fixture fx;
    struct plog *p;
    struct plog_settings set;
};

static void open_topic(struct topic *t, int64_t now_ms, bool counts_arrival)
{
    struct plog_id id = fx_id(1, 0);
    fx_init(&t->fx, 1);
    t->fx.config.segment_bytes = 1 << 30;
    t->fx.now_ms = now_ms;
    assert_int_equal(fx_open(&t->fx), 0);
    t->p = store_create(t->fx.s, &id, now_ms);
    t->set = (struct plog_settings){
        .retention_ms = WEEK, .retention_bytes = -1, .counts_arrival = counts_arrival};
    plog_set_settings(t->p, &t->set);
    fx_drain(&t->fx);
}

static void crash(struct topic *t)
{
    struct plog_id id = fx_id(1, 0);
    fx_close(&t->fx);
    sim_disk_power_cut(t->fx.sd);
    assert_int_equal(fx_open(&t->fx), 0);
    t->p = store_find(t->fx.s, &id);
    plog_set_settings(t->p, &t->set);
}

static void append(struct topic *t, int64_t age_ms)
{
    fx_append(&t->fx, t->p, 1, 100, t->fx.now_ms - age_ms, 0);
    fx_drain(&t->fx);
}

/* Returns the log start after the leader has applied retention at this time. */
static int64_t start_at(struct topic *t, int64_t now_ms)
{
    struct fixture *fx = &t->fx;
    assert_true(now_ms >= fx->now_ms);
    fx->now_ms = now_ms;
    store_tick(fx->s, now_ms, &fx->ops, NULL, NULL);
    int64_t offset = plog_retention_look(fx->s, t->p, now_ms);
    assert_int_equal(plog_delete_before(fx->s, t->p, offset, &fx->err), 0);
    fx_drain(fx);
    store_check_invariants(fx->s);
    return plog_start_offset(t->p);
}

static void test_a_backfill_stays_for_the_retention(void **state)
{
    (void)state;
    for (int counts = 0; counts <= 1; counts++) {
        struct topic t;
        open_topic(&t, begin_ms, counts);
        append(&t, month_ms);
        assert_int_equal(start_at(&t, begin_ms + 6 * MINUTE), counts ? 0 : 1);
        assert_int_equal(t.p->segments_n, 1); /* its timestamp does not close the segment */
        assert_int_equal(start_at(&t, begin_ms + WEEK), counts ? 0 : 1);
        assert_int_equal(start_at(&t, begin_ms + WEEK + MINUTE), 1);
        fx_free(&t.fx);
    }
}

static void test_current_and_future_timestamps_need_no_mark(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, true);
    append(&t, 5 * SECOND);
    append(&t, -DAY);
    assert_int_equal(plog_arrivals(t.p)->n, 0);
    for (int i = 0; i < 100; i++)
        append(&t, month_ms);
    assert_int_equal(plog_arrivals(t.p)->n, 1);
    assert_true(start_at(&t, begin_ms + WEEK + DAY) <= 1);
    assert_int_equal(start_at(&t, begin_ms + WEEK + DAY + MINUTE), 102);
    fx_free(&t.fx);
}

/* The first crash finds the mark in the journal, and the second in a checkpoint. */
static void test_arrivals_survive_crashes(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, true);
    append(&t, month_ms);
    for (int64_t day = 1; day <= 2; day++) {
        t.fx.now_ms = begin_ms + day * DAY;
        crash(&t);
        assert_int_equal(start_at(&t, t.fx.now_ms + 6 * MINUTE), 0);
    }
    assert_int_equal(start_at(&t, begin_ms + WEEK), 0);
    assert_int_equal(start_at(&t, begin_ms + WEEK + MINUTE), 1);
    fx_free(&t.fx);
}

/* Earlier releases wrote the same bytes as a log without marks. */
static void test_records_without_marks_expire_by_their_timestamps(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, false);
    append(&t, 3 * DAY);
    t.set.counts_arrival = true;
    crash(&t);
    assert_int_equal(start_at(&t, begin_ms + 4 * DAY), 0);
    assert_int_equal(start_at(&t, begin_ms + 4 * DAY + MINUTE), 1);
    fx_free(&t.fx);
}

static bool copy_batch(void *arg, int64_t base_offset, struct slice batch)
{
    struct topic *to = arg;
    struct buf *b = buf_from(batch.p, batch.n);
    (void)base_offset;
    assert_int_equal(store_append_replica(to->fx.s, to->p, b, buf_bytes(b), to->fx.now_ms, NULL),
                     0);
    buf_unref(b);
    fx_drain(&to->fx);
    return true;
}

/* The copy has the records of five days in one segment. */
static void test_a_late_copy_expires_with_the_original(void **state)
{
    (void)state;
    struct topic from, to;
    struct bytes marks = {0};
    open_topic(&from, begin_ms, true);
    for (int64_t day = 0; day < 5; day++) {
        assert_int_equal(start_at(&from, begin_ms + day * DAY), 0);
        append(&from, month_ms);
    }
    open_topic(&to, begin_ms + 6 * DAY, true);
    arrivals_encode(plog_arrivals(from.p), 0, 5, &marks);
    plog_add_arrivals(to.fx.s, to.p, bytes_slice(&marks));
    assert_int_equal(plog_scan(from.fx.s, from.p, 0, copy_batch, &to, NULL), 0);
    crash(&to);
    for (int64_t day = 0; day < 5; day++) {
        assert_int_equal(start_at(&to, begin_ms + WEEK + day * DAY), day);
        assert_int_equal(start_at(&to, begin_ms + WEEK + day * DAY + MINUTE), day + 1);
    }
    bytes_free(&marks);
    fx_free(&from.fx);
    fx_free(&to.fx);
}

static void test_a_lower_limit_cuts_a_backfill_within_its_segment(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, true);
    for (int64_t hour = 0; hour < 10; hour++) {
        assert_int_equal(start_at(&t, begin_ms + hour * HOUR), 0);
        append(&t, month_ms);
    }
    t.set.retention_ms = 90 * MINUTE;
    plog_set_settings(t.p, &t.set);
    assert_int_equal(start_at(&t, t.fx.now_ms + 10 * MINUTE), 8);
    t.set.retention_bytes = 0; /* the limit of size does not wait */
    plog_set_settings(t.p, &t.set);
    assert_int_equal(start_at(&t, t.fx.now_ms + SECOND), 10);
    fx_free(&t.fx);
}

static void test_a_truncation_takes_its_marks(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, true);
    append(&t, month_ms);
    t.fx.now_ms += HOUR;
    append(&t, month_ms);
    assert_int_equal(plog_truncate(t.fx.s, t.p, 1, NULL), 0);
    fx_drain(&t.fx);
    crash(&t);
    assert_in_range(arrivals_time_at(plog_arrivals(t.p), 1), begin_ms, begin_ms + MINUTE);
    fx_free(&t.fx);
}

/* A record that arrives under a wrong clock counts from the moment when the clock is right. */
static void test_a_wrong_clock_neither_shortens_nor_prolongs(void **state)
{
    (void)state;
    static const struct {
        int64_t off_ms;
        bool is_doubted;
    } clocks[] = {
        {INT64_C(-10) * DAY, true}, {INT64_C(900) * DAY, true}, {INT64_C(900) * DAY, false}};
    for (size_t i = 0; i < sizeof clocks / sizeof *clocks; i++) {
        struct topic t;
        open_topic(&t, begin_ms, true);
        store_set_time(t.fx.s, begin_ms + clocks[i].off_ms, clocks[i].is_doubted);
        append(&t, month_ms);
        store_set_time(t.fx.s, 0, false);
        assert_int_equal(start_at(&t, begin_ms + SECOND), 0);
        t.fx.now_ms += DAY;
        crash(&t);
        assert_int_equal(start_at(&t, begin_ms + WEEK), 0);
        assert_int_equal(start_at(&t, begin_ms + WEEK + MINUTE), 1);
        fx_free(&t.fx);
    }
}

static void test_deferred_expiry(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, begin_ms, false);
    append(&t, 0);
    plog_defer_expiry(t.p, true);
    assert_int_equal(start_at(&t, begin_ms + month_ms - MINUTE), 0);
    plog_defer_expiry(t.p, false);
    assert_int_equal(start_at(&t, begin_ms + month_ms), 1);
    fx_free(&t.fx);
}

static void test_the_least_lag_of_compaction_counts_from_arrival(void **state)
{
    (void)state;
    const struct clean_rules rules = {.min_lag_ms = 2 * DAY, .max_lag_ms = WEEK, .below = 1};
    struct topic t;
    open_topic(&t, begin_ms, true);
    append(&t, month_ms);
    for (int64_t day = 1; day <= 3; day += 2) {
        int64_t reach = 1;
        assert_int_equal(start_at(&t, begin_ms + day * DAY), 0);
        assert_int_equal(plog_clean_reach(t.p, &rules, t.fx.now_ms, &reach), 0);
        assert_int_equal(plog_clean_need(t.p, &rules, t.fx.now_ms).end, day == 3);
        assert_int_equal(reach, day == 3);
    }
    fx_free(&t.fx);
}

/* A year of marks, one a minute. */
static void test_thinning_stays_within_the_tolerance(void **state)
{
    (void)state;
    enum { MINUTES = 365 * 24 * 60 };
    struct arrivals a = {0};
    for (int64_t i = 0; i < MINUTES; i++) {
        assert_true(arrivals_raise(&a, (struct arrival_mark){i, i * MINUTE}));
        if (i % 60 == 59)
            arrivals_thin(&a, i * MINUTE);
    }
    assert_in_range(a.n, 100, LOG_ARRIVALS_MAX / 2);
    for (int64_t i = 0; i < MINUTES; i += 7) {
        int64_t age_ms = (MINUTES - i) * MINUTE;
        assert_in_range(arrivals_time_at(&a, i), i * MINUTE, i * MINUTE + age_ms / 12);
    }
    arrivals_free(&a);
}

/* The table agrees with an array of all offsets, in whatever order marks come. */
static void test_marks_in_any_order(void **state)
{
    (void)state;
    enum { OFFSETS = 40 };
    uint64_t x = 1;
    for (int round = 0; round < 200; round++) {
        struct arrivals a = {0}, copy = {0};
        struct bytes encoded = {0};
        int64_t model[OFFSETS];
        memset(model, 0xff, sizeof model);
        for (int i = 0; i < 20; i++) {
            x = x * 6364136223846793005U + 1442695040888963407U;
            struct arrival_mark m = {(int64_t)(x >> 33) % OFFSETS - 1, (int64_t)(x >> 50) % 30 - 2};
            assert_int_equal(arrivals_raise(&a, m), m.offset >= 0 && m.time_ms > model[m.offset]);
            for (int64_t k = m.offset; k >= 0 && k < OFFSETS; k++)
                model[k] = model[k] > m.time_ms ? model[k] : m.time_ms;
        }
        for (int64_t first = 0; first < OFFSETS; first += 5)
            arrivals_encode(&a, first, first + 5, &encoded);
        arrivals_raise_all(&copy, bytes_slice(&encoded));
        assert_int_equal(copy.n, a.n);
        for (int k = 0; k < OFFSETS; k++)
            assert_int_equal(arrivals_time_at(&copy, k), model[k]);
        arrivals_free(&a);
        arrivals_free(&copy);
        bytes_free(&encoded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_backfill_stays_for_the_retention),
        cmocka_unit_test(test_current_and_future_timestamps_need_no_mark),
        cmocka_unit_test(test_arrivals_survive_crashes),
        cmocka_unit_test(test_records_without_marks_expire_by_their_timestamps),
        cmocka_unit_test(test_a_late_copy_expires_with_the_original),
        cmocka_unit_test(test_a_lower_limit_cuts_a_backfill_within_its_segment),
        cmocka_unit_test(test_a_truncation_takes_its_marks),
        cmocka_unit_test(test_a_wrong_clock_neither_shortens_nor_prolongs),
        cmocka_unit_test(test_deferred_expiry),
        cmocka_unit_test(test_the_least_lag_of_compaction_counts_from_arrival),
        cmocka_unit_test(test_thinning_stays_within_the_tolerance),
        cmocka_unit_test(test_marks_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
