/* Each promise of compaction by itself. */
#include "clean_model.h"

#include "base/codec.h"
#include "log/internal.h"
#include "wire/batch.h"

static void holds(struct model *m)
{
    if (!model_check(m)) {
        fail_msg("%s", m->why);
    }
}

/* The keys from..to-1, four in a batch; as tombstones if `deletes`. */
static void write_keys(struct model *m, int from, int to, bool deletes)
{
    for (int at = from; at < to; at += 4) {
        int key[4], n = to - at < 4 ? to - at : 4;
        for (int i = 0; i < n; i++) {
            key[i] = deletes ? ~(at + i) : at + i;
        }
        model_append(m, (struct model_batch){key, n, at / 4 % WIRE_CODECS_N, 0, false});
        fx_drain(&m->fx);
    }
}

static void test_the_newest_stays(void **state)
{
    (void)state;
    struct model *m = model_new(1);
    for (int i = 0; i < 20; i++) {
        write_keys(m, 1, 41, false);
    }
    uint64_t before = plog_size_bytes(m->p);
    assert_int_equal(model_compact(m), 1);
    holds(m);
    assert_int_equal(m->records_there, 40);
    assert_true(m->batches_there <= 11); /* what went leaves one empty batch, not 190 */
    assert_true(model_files(m) <= 4);
    assert_int_equal(m->counts.removed_records, 760);
    assert_int_equal(m->counts.freed_bytes, before - plog_size_bytes(m->p));
    assert_int_equal(plog_start_offset(m->p), 0);
    assert_int_equal(model_compact(m), 0);
    model_free(m);
}

static void test_tombstones_stay_for_their_time(void **state)
{
    (void)state;
    struct model *m = model_new(2);
    write_keys(m, 1, 21, false);
    write_keys(m, 1, 11, true);
    m->fx.now_ms += 60000; /* their time counts from the round that meets them */
    model_compact(m);
    m->fx.now_ms += 3999;
    assert_int_equal(model_compact(m), 0);
    holds(m);
    assert_int_equal(m->records_there, 20);

    sim_disk_power_cut_all(m->fx.sd); /* and it outlasts a restart */
    assert_true(model_reopen(m, m->end));
    m->rules.purge_below = 25; /* a follower lacks some */
    assert_int_equal(model_compact(m), 0);
    m->rules.purge_below = INT64_MAX;
    assert_int_equal(model_compact(m), 1);
    holds(m);
    assert_int_equal(m->records_there, 10);
    assert_int_equal(plog_purged_offset(m->p), 30);
    assert_int_equal(plog_end_offset(m->p), 30);
    for (int i = 0; i < 2; i++) { /* from the journal, then from a checkpoint */
        assert_true(model_reopen(m, m->end));
        assert_int_equal(plog_purged_offset(m->p), 30);
        assert_int_equal(plog_cleaned_offset(m->p), 30);
    }
    model_free(m);
}

static void test_ratio_and_lags(void **state)
{
    (void)state;
    struct model *m = model_new(3);
    m->rules.dirty_ratio = 0.5;
    m->rules.min_lag_ms = 10000;
    m->rules.max_lag_ms = 60000;
    write_keys(m, 1, 101, false);
    assert_int_equal(model_compact(m), 0); /* too young */
    m->fx.now_ms += 9000;
    assert_int_equal(model_compact(m), 1);

    write_keys(m, 1, 21, false);
    m->fx.now_ms += 20000;
    assert_int_equal(model_compact(m), 0); /* not worth it */
    m->fx.now_ms += 45000;
    assert_int_equal(plog_clean_need(m->p, &m->rules, m->fx.now_ms).late_ms, 6000);
    assert_int_equal(model_compact(m), 1);
    assert_int_equal(plog_clean_need(m->p, &m->rules, m->fx.now_ms).late_ms, 0);
    holds(m);
    assert_int_equal(m->records_there, 100);

    write_keys(m, 1, 121, false);
    store_set_time(m->fx.s, m->fx.now_ms + 20000, true);
    assert_int_equal(model_compact(m), 0); /* not by a clock that is in doubt */
    store_set_time(m->fx.s, m->fx.now_ms + 20000, false);
    assert_int_equal(model_compact(m), 1);
    model_free(m);
}

static void test_not_late_when_the_clock_was_set_back(void **state)
{
    (void)state;
    struct model *m = model_new(3);
    m->rules.max_lag_ms = INT64_MAX;
    write_keys(m, 1, 101, false);
    assert_int_equal(plog_clean_need(m->p, &m->rules, m->fx.now_ms - 3600000).late_ms, 0);
    model_free(m);
}

static void test_keys_that_do_not_fit_take_several_rounds(void **state)
{
    (void)state;
    struct model *m = model_new(4);
    m->means.memory_bytes = 50 * 20;
    m->rules.dirty_ratio = 0.9;
    write_keys(m, 1, 201, false);
    write_keys(m, 1, 201, false);
    assert_in_range(model_compact(m), 8, 9);
    holds(m);
    assert_int_equal(m->records_there, 200);
    model_free(m);
}

static void test_what_needs_no_change_is_not_written(void **state)
{
    (void)state;
    struct model *m = model_new(5);
    m->value_bytes = 200;
    for (int i = 1; i <= 40; i += 4) {
        model_append(m, (struct model_batch){(int[]){i, i + 1, i + 2, i + 3}, 4, 0, 0, false});
    }
    assert_int_equal(model_compact(m), 1);
    assert_int_equal(m->counts.written_bytes, 0);
    assert_int_equal(plog_cleaned_offset(m->p), 40);
    model_free(m);
}

static void test_transactions(void **state)
{
    (void)state;
    struct model *m = model_new(6);
    model_append(m, (struct model_batch){(int[]){1, 2, 3}, 3, 0, 0, false});
    model_append(m, (struct model_batch){(int[]){1}, 1, 0, 2, true});
    model_append(m, (struct model_batch){(int[]){2}, 1, 0, 3, true});
    model_marker(m, 2, false);
    assert_int_equal(model_compact(m), 0); /* one is open */
    model_marker(m, 3, true);
    model_compact(m);
    holds(m);
    const bool there[] = {true, false, true, false, true, true, true};
    for (int i = 0; i < 7; i++) {
        assert_int_equal(m->record[i].there, there[i]);
    }
    model_append(m, (struct model_batch){(int[]){4}, 1, 0, 2, true});
    model_marker(m, 2, true);
    m->fx.now_ms += 5000;
    model_compact(m);
    holds(m);
    assert_false(m->record[5].there);
    assert_true(m->record[6].there); /* the last word of a producer that is remembered */
    model_free(m);
}

static void test_damage_and_a_full_disk_change_nothing(void **state)
{
    (void)state;
    struct model *m = model_new(7);
    char path[DISK_PATH_MAX];
    write_keys(m, 1, 41, false);
    write_keys(m, 1, 41, false);
    int files = model_files(m);
    m->means.room_bytes = 50;
    model_compact(m);
    assert_int_equal(m->last, CLEAN_FAILED);
    assert_non_null(strstr(m->err.msg, "no space"));

    m->means.room_bytes = UINT64_MAX;
    log_path_segment(plog_id(m->p), 0, 0, ".log", path);
    sim_disk_poke(m->fx.sd, path, 70, 1);
    model_compact(m);
    assert_int_equal(m->last, CLEAN_FAILED);
    assert_non_null(strstr(m->err.msg, "damaged"));
    sim_disk_poke(m->fx.sd, path, 70, 1);
    holds(m);
    assert_int_equal(m->records_there, 80);
    assert_int_equal(model_files(m), files);
    model_free(m);
}

static void test_a_replica_goes_during_a_round(void **state)
{
    (void)state;
    for (int steps = 1;; steps++) {
        struct model *m = model_new(8);
        write_keys(m, 1, 41, false);
        write_keys(m, 1, 31, false);
        model_replicated(m);
        assert_true(model_begin(m));
        for (int i = 0; i < steps && m->round; i++) {
            model_step(m);
        }
        bool over = !m->round;
        store_delete(m->fx.s, m->p, &m->fx.ops);
        while (m->round) {
            fx_drain(&m->fx);
            model_step(m);
        }
        fx_drain(&m->fx);
        assert_int_equal(model_files(m), 0);
        model_free(m);
        if (over) {
            break;
        }
    }
}

static void test_older_programs_are_kept_out(void **state)
{
    (void)state;
    struct model *m = model_new(9);
    struct disk *d = sim_disk_disk(m->fx.sd);
    char path[DISK_PATH_MAX];
    uint8_t head[LOG_FILE_HEADER_BYTES];
    write_keys(m, 1, 9, false);
    write_keys(m, 1, 9, false);
    for (int life = 0; life < 4; life++) {
        log_path_journal(m->fx.s->journal.current, path);
        assert_int_equal(d->read(d, path, 0, head, sizeof head), sizeof head);
        assert_int_equal(be32_get(head + 8), life ? LOG_FORMAT_CLEANED : LOG_FORMAT_VERSION);
        if (life) {
            assert_true(model_reopen(m, m->end));
            write_keys(m, 20, 21, false);
        } else {
            model_compact(m);
        }
    }
    model_free(m);
}

/* Retention leaves what an earlier release wrote for an hour; who asks for compaction need not
 * wait. */
static void test_what_is_spared_is_compacted_and_stays_spared(void **state)
{
    (void)state;
    struct model *m = model_new(10);
    write_keys(m, 1, 9, false);
    write_keys(m, 1, 9, false);
    m->p->segment[0].spared = true;
    m->fx.s->spared.until_ms = m->fx.now_ms + LOG_SPARE_MS;
    assert_int_equal(model_compact(m), 1);
    assert_true(model_reopen(m, m->end));
    holds(m);
    assert_true(m->records_there == 8 && m->p->segment[0].spared);
    model_free(m);
}

static void test_the_rest_of_a_batch_that_has_grown(void **state)
{
    (void)state;
    struct wire_batch_builder bb;
    struct bytes out = {0};
    struct wire_batch b, rest;
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    wire_batch_builder_init(&bb, WIRE_CODEC_LZ4);
    for (int i = 0; i < 2; i++) {
        wire_batch_builder_add(&bb, 5, SLICE_LIT("k"), SLICE_LIT("v"), NULL, 0);
    }
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    log_batch_patch(out.p, 10, 3);
    wire_batch_set_last_offset(out.p, 19);
    assert_int_equal(wire_batch_parse(bytes_slice(&out), &b, NULL), 0);
    for (int64_t at = 9; at <= 20; at++) {
        assert_int_equal(wire_batch_rest(&b, at, 1000, empty), at >= 12 && at <= 19);
    }
    assert_int_equal(wire_batch_parse(slice_of(empty, sizeof empty), &rest, NULL), 0);
    assert_int_equal(wire_batch_check(&rest, NULL), 0);
    assert_true(rest.base_offset == 19 && !rest.last_offset_delta && !rest.records_count);
    assert_int_equal(rest.partition_leader_epoch, 3);
    wire_batch_builder_free(&bb);
    bytes_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_newest_stays),
        cmocka_unit_test(test_tombstones_stay_for_their_time),
        cmocka_unit_test(test_ratio_and_lags),
        cmocka_unit_test(test_not_late_when_the_clock_was_set_back),
        cmocka_unit_test(test_keys_that_do_not_fit_take_several_rounds),
        cmocka_unit_test(test_what_needs_no_change_is_not_written),
        cmocka_unit_test(test_transactions),
        cmocka_unit_test(test_damage_and_a_full_disk_change_nothing),
        cmocka_unit_test(test_a_replica_goes_during_a_round),
        cmocka_unit_test(test_older_programs_are_kept_out),
        cmocka_unit_test(test_what_is_spared_is_compacted_and_stays_spared),
        cmocka_unit_test(test_the_rest_of_a_batch_that_has_grown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
