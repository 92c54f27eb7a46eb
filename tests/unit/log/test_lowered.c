/* A limit that is lowered takes effect within the tolerance and frees disk space, although the
 * segments were sized for the earlier limit and nothing more is written. */
#include "log_fixture.h"

#include "log/internal.h"
#include "log/repair.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, VALUE_BYTES = 1000 };

struct topic {
    struct fixture fx;
    struct plog *p;
    struct plog_settings set;
};

static void open_topic(struct topic *t, uint64_t seed)
{
    struct plog_id id = fx_id(1, 0);
    fx_init(&t->fx, seed);
    t->fx.config.segment_bytes = 1 << 30;
    t->fx.now_ms = 1700000000000;
    assert_int_equal(fx_open(&t->fx), 0);
    t->p = store_create(t->fx.s, &id, t->fx.now_ms);
    t->set = (struct plog_settings){.retention_ms = -1, .retention_bytes = -1, .batch_bytes = 2000};
    plog_set_settings(t->p, &t->set);
    fx_drain(&t->fx);
}

static void reopen(struct topic *t, void (*crash)(struct sim_disk *))
{
    struct plog_id id = fx_id(1, 0);
    fx_close(&t->fx);
    crash(t->fx.sd);
    assert_int_equal(fx_open(&t->fx), 0);
    t->p = store_find(t->fx.s, &id);
    plog_set_settings(t->p, &t->set);
}

static void limit(struct topic *t, int64_t ms, int64_t bytes)
{
    t->set.retention_ms = ms;
    t->set.retention_bytes = bytes;
    plog_set_settings(t->p, &t->set);
}

static void append(struct topic *t, int n, int64_t age_ms)
{
    for (int i = 0; i < n; i++) {
        fx_append(&t->fx, t->p, 1, VALUE_BYTES, t->fx.now_ms - age_ms, 0);
        fx_drain(&t->fx);
    }
}

/* What the leader does once a second. */
static void pass(struct topic *t, int seconds)
{
    struct fixture *fx = &t->fx;
    for (int i = 0; i < seconds; i++) {
        fx->now_ms += SECOND;
        store_tick(fx->s, fx->now_ms, &fx->ops, NULL, NULL);
        int64_t offset = plog_retention_look(fx->s, t->p, fx->now_ms);
        assert_int_equal(plog_delete_before(fx->s, t->p, offset, &fx->err), 0);
        fx_drain(fx);
        store_check_invariants(fx->s);
    }
}

static bool count_batch(void *arg, int64_t base_offset, struct slice batch)
{
    (void)base_offset;
    *(uint64_t *)arg += batch.n;
    return true;
}

static uint64_t readable_bytes(struct topic *t)
{
    uint64_t n = 0;
    assert_int_equal(plog_scan(t->fx.s, t->p, 0, count_batch, &n, &t->fx.err), 0);
    return n;
}

static void segment_path(const struct topic *t, const char *suffix, char path[DISK_PATH_MAX])
{
    log_path_segment(&t->p->id, t->p->segment[0].base, t->p->segment[0].generation, suffix, path);
}

static bool first_batch_is_deallocated(struct topic *t)
{
    static const uint8_t zeros[VALUE_BYTES];
    uint8_t bytes[VALUE_BYTES];
    char path[DISK_PATH_MAX];
    struct disk *d = sim_disk_disk(t->fx.sd);
    segment_path(t, ".log", path);
    assert_int_equal(d->read(d, path, 0, bytes, sizeof bytes), sizeof bytes);
    return memcmp(bytes, zeros, sizeof bytes) == 0;
}

static void test_an_unreplicated_batch_keeps_only_itself(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, 1);
    append(&t, 100, 0);
    plog_set_high_watermark(t.fx.s, t.p, 99);
    limit(&t, 5 * SECOND, -1);
    pass(&t, 10);
    assert_int_equal(plog_start_offset(t.p), 99);
    assert_int_equal(plog_size_bytes(t.p), readable_bytes(&t));
    assert_true(first_batch_is_deallocated(&t));
    plog_set_high_watermark(t.fx.s, t.p, 100);
    pass(&t, 1);
    assert_int_equal(plog_size_bytes(t.p), 0);
    fx_free(&t.fx);
}

static void test_a_lower_size_needs_no_newer_records(void **state)
{
    (void)state;
    static const int64_t limits[] = {250000, 100000, 20000, 1, 0};
    struct topic t;
    open_topic(&t, 2);
    append(&t, 300, 0);
    store_set_free_bytes(t.fx.s, 0, 1 << 20);
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        limit(&t, -1, limits[i]);
        pass(&t, 4);
        assert_in_range(readable_bytes(&t), limits[i], limits[i] + 2000);
        assert_int_equal(plog_size_bytes(t.p), readable_bytes(&t));
    }
    fx_free(&t.fx);
}

static void test_a_lower_size_holds_while_records_come(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, 3);
    append(&t, 300, 0);
    limit(&t, -1, 100000);
    for (int i = 0; i < 150; i++) {
        append(&t, 1, 0);
        pass(&t, 1);
        assert_in_range(readable_bytes(&t), 100000, 110000);
    }
    fx_free(&t.fx);
}

static void test_a_lower_time_cuts_the_segment_being_written(void **state)
{
    (void)state;
    struct topic t;
    int64_t time_ms;
    open_topic(&t, 4);
    for (int i = 0; i < 400; i++) {
        append(&t, 1, 0);
        pass(&t, 10);
        if (i == 250)
            limit(&t, 10 * MINUTE, -1);
        if (i <= 250)
            continue;
        assert_int_equal(plog_time_at(t.fx.s, t.p, plog_start_offset(t.p), &time_ms, NULL), 0);
        assert_in_range(t.fx.now_ms - time_ms, 10 * MINUTE - 10 * SECOND, 11 * MINUTE);
    }
    fx_free(&t.fx);
}

static void test_records_with_old_timestamps_stay_five_minutes(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, 5);
    limit(&t, HOUR, -1);
    append(&t, 20, 24 * (int64_t)HOUR);
    append(&t, 5, 0);
    pass(&t, 299);
    assert_int_equal(plog_start_offset(t.p), 0);
    pass(&t, 10);
    assert_int_equal(plog_start_offset(t.p), 20);
    fx_free(&t.fx);
}

static void test_a_limit_raised_again_deletes_no_more(void **state)
{
    (void)state;
    struct topic t;
    open_topic(&t, 6);
    append(&t, 100, 0);
    plog_set_high_watermark(t.fx.s, t.p, 10);
    limit(&t, -1, 5000);
    pass(&t, 3);
    limit(&t, -1, -1);
    plog_set_high_watermark(t.fx.s, t.p, 100);
    pass(&t, 3);
    assert_int_equal(plog_start_offset(t.p), 10);
    fx_free(&t.fx);
}

/* After each second, with the hole in the journal or in a checkpoint, and without the index. */
static void test_a_hole_survives_crashes(void **state)
{
    (void)state;
    for (int seconds = 1; seconds < 24; seconds++) {
        struct topic t;
        char index[DISK_PATH_MAX];
        int64_t offset, time_ms;
        open_topic(&t, (uint64_t)seconds);
        append(&t, 100, 0);
        limit(&t, -1, 20000);
        pass(&t, seconds / 2 + 1);
        segment_path(&t, ".index", index);
        for (int life = 0; life < 2; life++) {
            reopen(&t, seconds % 2 ? sim_disk_power_cut : sim_disk_kill);
            sim_disk_disk(t.fx.sd)->remove(sim_disk_disk(t.fx.sd), index);
            assert_in_range(readable_bytes(&t), 20000, 22000);
            assert_int_equal(plog_find_time(t.fx.s, t.p, 0, &offset, &time_ms, NULL), 0);
            assert_int_equal(offset, plog_start_offset(t.p));
        }
        pass(&t, 3);
        assert_true(first_batch_is_deallocated(&t));
        assert_int_equal(plog_truncate(t.fx.s, t.p, 90, &t.fx.err), 0);
        fx_drain(&t.fx);
        assert_int_equal(plog_size_bytes(t.p), readable_bytes(&t));
        fx_free(&t.fx);
    }
}

static void poke(struct topic *t, int64_t offset, uint64_t byte, uint8_t bits)
{
    struct plog_range r;
    assert_int_equal(plog_read(t->fx.s, t->p, offset, 1, INT64_MAX, &r, NULL), 0);
    assert_true(sim_disk_poke(t->fx.sd, r.path, r.position + byte, bits));
}

static void test_a_damaged_timestamp_deletes_nothing(void **state)
{
    (void)state;
    enum { MAX_TIMESTAMP_AT = 35 };
    struct topic t;
    open_topic(&t, 8);
    append(&t, 10, 2 * HOUR);
    append(&t, 10, 0);
    pass(&t, 600);
    poke(&t, 10, MAX_TIMESTAMP_AT + 2, 1); /* 35 years earlier */
    t.p->segment[0].verified_n = 0;        /* the checks have expired */
    limit(&t, HOUR, -1);
    pass(&t, 5);
    assert_in_range(plog_start_offset(t.p), 0, 10);
    assert_true(plog_has_suspicion(t.p));
    fx_free(&t.fx);
}

/* No repair reaches it there, and compaction reads the segment from its hole on. */
static void test_damage_below_the_start_goes_into_a_hole(void **state)
{
    (void)state;
    for (int found_first = 0; found_first < 2; found_first++) {
        struct topic t;
        open_topic(&t, 9);
        t.fx.config.hole_least_bytes = 1 << 20;
        reopen(&t, sim_disk_power_cut);
        append(&t, 20, 0);
        poke(&t, 2, 100, 1);
        if (!found_first) {
            assert_int_equal(plog_delete_before(t.fx.s, t.p, 5, NULL), 0);
            pass(&t, 3);
        }
        plog_suspect(t.p, 2, 3);
        struct survey *v = plog_survey_begin(t.p, 1 << 20);
        do {
            survey_step(v, sim_disk_disk(t.fx.sd));
        } while (store_survey_stepped(t.fx.s, v, NULL) == 1);
        survey_free(v);
        assert_int_equal(t.p->segment[0].damage_n, 1);
        assert_int_equal(plog_delete_before(t.fx.s, t.p, 5, NULL), 0);
        pass(&t, 4);
        assert_int_equal(t.p->segment[0].damage_n, 0);
        assert_int_equal(plog_first_offset(t.p), 5);
        assert_int_equal(plog_size_bytes(t.p), readable_bytes(&t));
        fx_free(&t.fx);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_unreplicated_batch_keeps_only_itself),
        cmocka_unit_test(test_a_lower_size_needs_no_newer_records),
        cmocka_unit_test(test_a_lower_size_holds_while_records_come),
        cmocka_unit_test(test_a_lower_time_cuts_the_segment_being_written),
        cmocka_unit_test(test_records_with_old_timestamps_stay_five_minutes),
        cmocka_unit_test(test_a_limit_raised_again_deletes_no_more),
        cmocka_unit_test(test_a_hole_survives_crashes),
        cmocka_unit_test(test_a_damaged_timestamp_deletes_nothing),
        cmocka_unit_test(test_damage_below_the_start_goes_into_a_hole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
