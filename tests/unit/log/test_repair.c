/* Locating and replacing damage in one store: the offsets are exact, everything around them stays
 * readable, and a crash at any call of the disk loses nothing more. */
#include "log_fixture.h"

#include "log/gaps.h"
#include "log/limits.h"
#include "log/range_check.h"
#include "log/repair.h"
#include "wire/batch.h"

#include <errno.h>

enum { BATCHES = 30, RECORDS = 3, END = BATCHES * RECORDS, STEP_BYTES = 1500 };

struct made {
    struct fixture fx;
    struct plog *p;
    struct buf *batch[BATCHES];
    struct plog_range at[BATCHES];
};

static void reopen(struct made *m)
{
    struct plog_id id = fx_id(1, 0);
    assert_int_equal(fx_open(&m->fx), 0);
    m->p = store_find(m->fx.s, &id);
}

/* One segment, covered by a checkpoint. `restarted`: its index is neither in memory nor saved. */
static void make(struct made *m, bool restarted)
{
    struct plog_id id = fx_id(1, 0);
    fx_init(&m->fx, 3);
    assert_int_equal(fx_open(&m->fx), 0);
    m->p = store_create(m->fx.s, &id, m->fx.now_ms);
    for (int i = 0; i < BATCHES; i++) {
        m->batch[i] = fx_batch(RECORDS, 20 + (size_t)i, 1000 + i, 0, (uint8_t)i);
        fx_append_buf(&m->fx, m->p, m->batch[i], RECORDS, 1000 + i);
        fx_drain(&m->fx);
        assert_int_equal(
            plog_read(m->fx.s, m->p, (int64_t)i * RECORDS, 1, INT64_MAX, &m->at[i], NULL), 0);
    }
    plog_set_high_watermark(m->fx.s, m->p, RECORDS);
    for (int i = 0; i < 2; i++) {
        m->fx.now_ms += 6000;
        fx_tick(&m->fx);
        fx_drain(&m->fx);
    }
    if (restarted) {
        fx_close(&m->fx);
        reopen(m);
    }
}

static void unmake(struct made *m)
{
    for (int i = 0; i < BATCHES; i++) {
        buf_unref(m->batch[i]);
    }
    fx_free(&m->fx);
}

static void flip(struct made *m, int batch, uint64_t byte, uint8_t bits)
{
    assert_true(sim_disk_poke(m->fx.sd, m->at[batch].path, m->at[batch].position + byte, bits));
}

static void survey_all(struct made *m)
{
    plog_suspect(m->p, 0, END);
    for (struct survey *v; (v = plog_survey_begin(m->p, STEP_BYTES)); survey_free(v)) {
        int code;
        do {
            survey_step(v, sim_disk_disk(m->fx.sd));
        } while ((code = store_survey_stepped(m->fx.s, v, NULL)) == 1);
        assert_int_equal(code, 0);
    }
    store_check_invariants(m->fx.s);
}

/* One bit for each batch that cannot be read. All others are as they were appended, and the books
 * name exactly those. */
static uint64_t unreadable(struct made *m)
{
    struct disk *d = sim_disk_disk(m->fx.sd);
    uint64_t set = 0;
    uint8_t bytes[1024];
    for (int i = 0; i < BATCHES; i++) {
        struct plog_range r;
        int64_t offset = (int64_t)i * RECORDS + 1;
        const struct plog_damage *known = plog_damage_from(m->p, offset);
        if (known && known->first <= offset) {
            assert_int_equal(plog_read(m->fx.s, m->p, offset, 1, INT64_MAX, &r, NULL), ERR_CORRUPT);
            set |= UINT64_C(1) << i;
            continue;
        }
        assert_int_equal(plog_read(m->fx.s, m->p, offset, 1, INT64_MAX, &r, NULL), 0);
        assert_int_equal(d->read(d, r.path, r.position, bytes, r.size_bytes), r.size_bytes);
        assert_true(slice_eq(slice_of(bytes, r.size_bytes), buf_bytes(m->batch[i])));
    }
    return set;
}

static int repair(struct made *m, uint64_t set, bool may_overwrite)
{
    struct repair_plan plan = {
        .may_overwrite = may_overwrite, .room_bytes = UINT64_MAX, .step_bytes = STEP_BYTES};
    int64_t end;
    int code;
    struct repair *r = plog_repair_begin(m->p, 0, &end);
    assert_non_null(r);
    for (int i = 0; i < BATCHES; i++) {
        if (set >> i & 1) {
            repair_add(r, buf_bytes(m->batch[i]));
        }
    }
    for (int i = 0; (code = store_repair_plan(m->fx.s, r, &plan, NULL)) == ERR_UNAVAILABLE && i < 3;
         i++) {
        fx_drain(&m->fx);
    }
    for (enum repair_outcome outcome = REPAIR_GOES_ON; !code && outcome == REPAIR_GOES_ON;) {
        struct err err = {0};
        repair_step(r, sim_disk_disk(m->fx.sd));
        outcome = store_repair_stepped(m->fx.s, r, &m->fx.ops, &err);
        code = err.code;
        assert_int_equal(code != 0, outcome == REPAIR_GIVEN_UP || outcome == REPAIR_FAILED);
    }
    repair_free(r);
    fx_drain(&m->fx);
    return code;
}

static void test_any_bit_is_located_exactly(void **state)
{
    static const int batches[] = {0, 13, BATCHES - 1};
    struct made m;
    (void)state;
    for (int variant = 0; variant < 6; variant++) {
        int batch = batches[variant / 2];
        make(&m, variant % 2);
        for (uint64_t bit = 0; bit < 8 * UINT64_C(70); bit++) {
            flip(&m, batch, bit / 8, (uint8_t)(1u << bit % 8));
            survey_all(&m);
            assert_int_equal(unreadable(&m), UINT64_C(1) << batch);
            assert_int_equal(repair(&m, UINT64_C(1) << batch, true), 0);
            assert_false(plog_has_damage(m.p));
        }
        assert_int_equal(unreadable(&m), 0);
        unmake(&m);
    }
}

static void test_intact_batches_between_damaged_headers(void **state)
{
    static const uint64_t fields[] = {7, 11, 15, 16, 26};
    struct made m;
    (void)state;
    for (int variant = 0; variant < 50; variant++) {
        make(&m, variant % 2);
        flip(&m, 8, fields[variant / 2 % 5], 4);
        flip(&m, 11, fields[variant / 10], 4);
        survey_all(&m);
        assert_int_equal(unreadable(&m), 1 << 8 | 1 << 11);
        unmake(&m);
    }
}

static void wipe_header(struct made *m, int batch)
{
    assert_true(sim_disk_zero(m->fx.sd, m->at[batch].path, m->at[batch].position, 61));
}

/* The survey cannot link batches 9 and 10, and no other replica provides them. */
static void test_intact_batches_in_a_range_survive_its_repair(void **state)
{
    static const uint64_t copies[][2] = {
        {1 << 8 | 1 << 11, 0}, {1 << 8, 1 << 11}, {1 << 11, 1 << 8}, {1 << 12, 1 << 8 | 1 << 11}};
    struct made m;
    (void)state;
    for (int variant = 0; variant < 16; variant++) {
        const uint64_t *copy = copies[variant / 4];
        uint64_t wiped = copy[0] | copy[1];
        make(&m, false);
        for (int batch = 8; batch <= 12; batch++) {
            if (wiped >> batch & 1) {
                wipe_header(&m, batch);
            }
        }
        survey_all(&m);
        assert_int_equal(unreadable(&m), wiped | 1 << 9 | 1 << 10);
        assert_int_equal(repair(&m, copy[0], variant & 1), 0);
        if (variant & 2) {
            fx_close(&m.fx);
            reopen(&m);
        }
        survey_all(&m);
        assert_int_equal(unreadable(&m), copy[0] == 1 << 12 ? 15 << 8 : copy[1]);
        if (copy[1]) {
            assert_int_equal(repair(&m, copy[1], variant & 1), 0);
        }
        assert_int_equal(unreadable(&m), 0);
        unmake(&m);
    }
}

/* Batch 8 has a record that looks like batch 9. Neither of the two is trusted. */
static void test_two_batches_with_one_offset_are_not_salvaged(void **state)
{
    struct made m;
    struct buf *inner = fx_batch(1, 1, 1000, 0, 9);
    (void)state;
    make(&m, false);
    wire_batch_set_base_offset(inner->data, (int64_t)9 * RECORDS);
    wire_batch_set_leader_epoch(inner->data, plog_epoch_at(m.p, (int64_t)9 * RECORDS));
    struct disk *d = sim_disk_disk(m.fx.sd);
    assert_int_equal(d->write(d, m.at[8].path, m.at[8].position + 70, inner->data, inner->n), 0);
    wipe_header(&m, 8);
    wipe_header(&m, 10);
    survey_all(&m);
    assert_int_equal(repair(&m, 1 << 8 | 1 << 10, false), 0);
    assert_int_equal(unreadable(&m), 1 << 9);
    assert_int_equal(plog_damage_from(m.p, 0)->first, 9 * RECORDS);
    buf_unref(inner);
    unmake(&m);
}

/* Batch 8 has a valid CRC and claims the offsets of batch 9, of which there is no copy. */
static void test_a_batch_with_a_damaged_offset_is_not_salvaged(void **state)
{
    struct made m;
    (void)state;
    make(&m, false);
    flip(&m, 8, 7, 8 * RECORDS ^ 9 * RECORDS);
    flip(&m, 9, 90, 1);
    survey_all(&m);
    assert_int_equal(repair(&m, 1 << 8, false), 0);
    assert_int_equal(unreadable(&m), 1 << 9);
    unmake(&m);
}

static void test_a_crash_at_any_call(void **state)
{
    const uint64_t damaged = 1 << 4 | 1 << 5 | 1 << 6 | 1 << 20;
    struct made m;
    (void)state;
    for (int overwrites = 0; overwrites < 2; overwrites++) {
        uint64_t copies = overwrites ? 1 << 4 | 1 << 20 : 1 << 5 | 1 << 20;
        bool cut = true;
        for (uint64_t calls = 1; cut; calls++) {
            make(&m, false);
            assert_true(sim_disk_zero(m.fx.sd, m.at[4].path, m.at[4].position,
                                      m.at[7].position - m.at[4].position));
            flip(&m, 20, 90, 1);
            survey_all(&m);
            assert_int_equal(unreadable(&m), damaged);
            sim_disk_cut_at(m.fx.sd, sim_disk_calls(m.fx.sd) + calls);
            int code = repair(&m, copies, overwrites);
            cut = sim_disk_is_cut(m.fx.sd);
            assert_true(cut || (code == 0 && unreadable(&m) == (damaged & ~copies)));
            fx_close(&m.fx);
            sim_disk_power_cut(m.fx.sd);
            reopen(&m);
            survey_all(&m);
            assert_int_equal(unreadable(&m) & ~(cut ? damaged : damaged & ~copies), 0);
            assert_int_equal(plog_high_watermark(m.p), RECORDS);
            unmake(&m);
        }
    }
}

/* Deleted records whose bytes were deallocated read as zeros, and are no damage. */
static void test_a_segment_with_a_hole(void **state)
{
    const int64_t start = (int64_t)10 * RECORDS;
    struct made m;
    struct plog_range r;
    bool done = false;
    (void)state;
    make(&m, false);
    fx_close(&m.fx);
    m.fx.config.hole_least_bytes = 500;
    reopen(&m);
    plog_set_high_watermark(m.fx.s, m.p, END);
    assert_int_equal(plog_delete_before(m.fx.s, m.p, start, NULL), 0);
    for (int i = 0; i < 4; i++) {
        fx_drain(&m.fx);
        m.fx.now_ms += 1000;
        fx_tick(&m.fx);
    }
    assert_int_equal(plog_first_offset(m.p), start);
    assert_true(sim_disk_zero(m.fx.sd, m.at[0].path, 0, m.at[10].position));
    for (int round = 0; round < 2; round++) {
        struct scrub *c = store_scrub_begin(m.fx.s, NULL, 0);
        for (struct survey *v; (v = store_scrub_next(m.fx.s, c, STEP_BYTES, &done));
             survey_free(v)) {
            survey_step(v, sim_disk_disk(m.fx.sd));
            store_scrub_stepped(m.fx.s, c, v);
        }
        scrub_free(c);
        assert_true(done && !store_take_suspicion(m.fx.s));
        if (round == 0) {
            flip(&m, 10, 90, 1);
            survey_all(&m);
            assert_true(store_take_suspicion(m.fx.s));
            assert_int_equal(plog_damage_from(m.p, 0)->first, start);
            assert_int_equal(repair(&m, 1 << 10, false), 0);
        }
    }
    assert_int_equal(plog_read(m.fx.s, m.p, start, 1 << 20, INT64_MAX, &r, NULL), 0);
    assert_int_equal(plog_verify(m.fx.s, m.p, &r, NULL), 0);
    assert_true(r.first_offset == start && r.next_offset == END);
    unmake(&m);
}

/* The header claims that the batch reaches the cut, which would then take acknowledged records. */
static void test_a_truncation_does_not_trust_a_damaged_header(void **state)
{
    struct made m;
    (void)state;
    make(&m, false);
    for (int batch = 10; batch < 13; batch++) {
        flip(&m, batch, 26, 64);
    }
    assert_int_equal(plog_truncate(m.fx.s, m.p, (int64_t)12 * RECORDS, NULL), ERR_CORRUPT);
    assert_int_equal(plog_end_offset(m.p), END);
    survey_all(&m);
    assert_int_equal(plog_truncate(m.fx.s, m.p, (int64_t)11 * RECORDS, NULL), ERR_CORRUPT);
    assert_int_equal(plog_truncate(m.fx.s, m.p, (int64_t)10 * RECORDS, NULL), 0);
    assert_int_equal(plog_end_offset(m.p), 10 * RECORDS);
    assert_false(plog_has_damage(m.p));
    unmake(&m);
}

/* A record whose value is a batch with a plausible offset, in a batch whose length is damaged. */
static void test_a_batch_within_a_record_is_not_taken_for_one(void **state)
{
    struct made m;
    struct buf *inner = fx_batch(1, 1, 1000, 0, 9);
    (void)state;
    make(&m, false);
    wire_batch_set_base_offset(inner->data, (int64_t)25 * RECORDS + 1);
    wire_batch_set_leader_epoch(inner->data, 1);
    struct disk *d = sim_disk_disk(m.fx.sd);
    assert_int_equal(d->write(d, m.at[25].path, m.at[25].position + 70, inner->data, inner->n), 0);
    flip(&m, 25, 11, 8);
    survey_all(&m);
    assert_int_equal(unreadable(&m), 1 << 25);
    assert_int_equal(plog_damage_from(m.p, 0)->next, 26 * RECORDS);
    assert_null(plog_damage_from(m.p, (int64_t)26 * RECORDS));
    buf_unref(inner);
    unmake(&m);
}

static int64_t not_cached(struct disk *d, const char *path, uint64_t offset, void *p, size_t n)
{
    (void)d, (void)path, (void)offset, (void)p, (void)n;
    return -EAGAIN;
}

/* Looks up the fourth batch at this time, and tries to verify it without waiting. */
static bool verifies_at_once(struct made *m, int64_t after_ms)
{
    struct plog_range r;
    store_set_steady(m->fx.s, m->fx.now_ms + after_ms);
    assert_int_equal(plog_read(m->fx.s, m->p, (int64_t)3 * RECORDS, 1, INT64_MAX, &r, NULL), 0);
    assert_false(r.verified);
    plog_verify_cached(m->fx.s, m->p, &r);
    return store_range_is_verified(m->fx.s, &r);
}

static void test_cached_ranges_are_verified_at_once(void **state)
{
    struct made m;
    (void)state;
    make(&m, false);
    struct disk *d = sim_disk_disk(m.fx.sd);
    m.fx.config.recheck_ms = 5000;
    fx_close(&m.fx);
    reopen(&m);
    d->read_cached = not_cached;
    assert_false(verifies_at_once(&m, 0));
    assert_false(plog_has_suspicion(m.p));
    d->read_cached = d->read;
    assert_false(verifies_at_once(&m, LOG_COLD_MS - 1)); /* the reader thread sets the pace */
    assert_true(verifies_at_once(&m, LOG_COLD_MS));
    flip(&m, 3, 90, 1);
    assert_false(verifies_at_once(&m, LOG_COLD_MS + 6000));
    unmake(&m);
}

static void test_the_next_range_is_verified_ahead(void **state)
{
    enum { LARGE = 4 };
    struct made m;
    struct plog_range r;
    (void)state;
    struct plog_id id = fx_id(1, 0);
    fx_init(&m.fx, 3);
    m.fx.config.journal_file_bytes = 1 << 20;
    m.fx.config.journal_total_bytes = 4 << 20;
    m.fx.config.group_max_bytes = 256 << 10;
    assert_int_equal(fx_open(&m.fx), 0);
    m.p = store_create(m.fx.s, &id, m.fx.now_ms);
    struct buf *large = fx_batch(1, LOG_AHEAD_LEAST_BYTES, 2000, 0, 1);
    for (int i = 0; i < LARGE; i++) {
        struct buf *copy = buf_new(large->n);
        memcpy(copy->data, large->data, copy->n = large->n);
        fx_append_buf(&m.fx, m.p, copy, 1, 2000);
        fx_drain(&m.fx);
        buf_unref(copy);
    }
    m.fx.config.recheck_ms = 5000;
    fx_close(&m.fx);
    reopen(&m);
    store_set_steady(m.fx.s, m.fx.now_ms + 6000);
    sim_disk_disk(m.fx.sd)->read_cached = sim_disk_disk(m.fx.sd)->read;
    for (int i = 0; i < LARGE; i++) {
        assert_int_equal(plog_read(m.fx.s, m.p, i, 1, INT64_MAX, &r, NULL), 0);
        assert_int_equal(r.verified, i > 0);
        plog_verify_cached(m.fx.s, m.p, &r);
        store_verify_ahead(m.fx.s);
    }
    buf_unref(large);
    fx_free(&m.fx);
}

/* As the pool does it, in one go. Returns whether the range should be loaded. */
static bool complete_check(struct made *m, struct range_check *c)
{
    range_check_run(c, sim_disk_disk(m->fx.sd));
    bool needs_loading = range_check_end(m->fx.s, c);
    range_check_free(c);
    return needs_loading;
}

static void make_unverified(struct made *m, uint64_t max_bytes, struct plog_range *r)
{
    make(m, false);
    m->fx.config.recheck_ms = 5000;
    fx_close(&m->fx);
    reopen(m);
    store_set_steady(m->fx.s, m->fx.now_ms + 6000);
    sim_disk_disk(m->fx.sd)->read_cached = sim_disk_disk(m->fx.sd)->read;
    assert_int_equal(plog_read(m->fx.s, m->p, 0, max_bytes, INT64_MAX, r, NULL), 0);
    assert_false(r->verified);
}

static void test_a_check_counts_only_for_an_unchanged_range(void **state)
{
    enum { UNCHANGED, FLIPPED, SUSPECTED, TRUNCATED, CASES };
    (void)state;
    for (int what = 0; what < CASES; what++) {
        struct made m;
        struct plog_range r;
        make_unverified(&m, 1 << 20, &r);
        struct range_check *c = range_check_begin(m.p, &r, true);
        if (what == FLIPPED)
            flip(&m, 3, 90, 1);
        range_check_run(c, sim_disk_disk(m.fx.sd));
        if (what == SUSPECTED)
            plog_suspect(m.p, 0, 1);
        if (what == TRUNCATED)
            assert_int_equal(plog_truncate(m.fx.s, m.p, 0, NULL), 0);
        assert_false(range_check_end(m.fx.s, c));
        assert_int_equal(plog_range_refresh(m.p, &r), what == UNCHANGED);
        range_check_free(c);
        unmake(&m);
    }
}

static void test_checks_run_ahead_until_a_range_is_cold(void **state)
{
    struct made m;
    struct plog_range r;
    (void)state;
    make_unverified(&m, 1, &r);
    assert_false(complete_check(&m, range_check_ahead(m.p, &r, true)));
    assert_int_equal(plog_read(m.fx.s, m.p, r.next_offset, 1, INT64_MAX, &r, NULL), 0);
    assert_true(r.verified);
    sim_disk_disk(m.fx.sd)->read_cached = not_cached;
    assert_true(complete_check(&m, range_check_ahead(m.p, &r, false)));
    assert_int_equal(plog_read(m.fx.s, m.p, r.next_offset, 1, INT64_MAX, &r, NULL), 0);
    assert_null(range_check_begin(m.p, &r, false));
    assert_false(complete_check(&m, range_check_begin(m.p, &r, true)));
    assert_true(plog_range_refresh(m.p, &r));
    unmake(&m);
}

static void verify_empty_batch(bool in_pool)
{
    struct made m;
    struct plog_range all;
    struct buf *empty = buf_new(WIRE_BATCH_HEADER_BYTES);
    make(&m, false);
    wire_batch_put_empty(empty->data, END, END, 0);
    empty->n = WIRE_BATCH_HEADER_BYTES;
    fx_append_buf(&m.fx, m.p, empty, 1, 2000);
    fx_drain(&m.fx);
    for (int i = 0; i < 2; i++) { /* a checkpoint, so that the start replays nothing */
        m.fx.now_ms += 6000;
        fx_tick(&m.fx);
        fx_drain(&m.fx);
    }
    fx_close(&m.fx);
    reopen(&m);
    assert_int_equal(plog_read(m.fx.s, m.p, 0, 1 << 20, INT64_MAX, &all, NULL), 0);
    assert_false(plog_range_may_have_gaps(m.p, &all));
    sim_disk_disk(m.fx.sd)->read_cached = sim_disk_disk(m.fx.sd)->read;
    if (in_pool)
        assert_false(complete_check(&m, range_check_begin(m.p, &all, false)));
    else
        plog_verify_cached(m.fx.s, m.p, &all);
    assert_true(plog_range_may_have_gaps(m.p, &all));
    buf_unref(empty);
    unmake(&m);
}

static void test_verifying_at_once_notes_empty_batches(void **state)
{
    (void)state;
    verify_empty_batch(false);
    verify_empty_batch(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_bit_is_located_exactly),
        cmocka_unit_test(test_intact_batches_between_damaged_headers),
        cmocka_unit_test(test_intact_batches_in_a_range_survive_its_repair),
        cmocka_unit_test(test_two_batches_with_one_offset_are_not_salvaged),
        cmocka_unit_test(test_a_batch_with_a_damaged_offset_is_not_salvaged),
        cmocka_unit_test(test_cached_ranges_are_verified_at_once),
        cmocka_unit_test(test_the_next_range_is_verified_ahead),
        cmocka_unit_test(test_a_check_counts_only_for_an_unchanged_range),
        cmocka_unit_test(test_checks_run_ahead_until_a_range_is_cold),
        cmocka_unit_test(test_verifying_at_once_notes_empty_batches),
        cmocka_unit_test(test_a_crash_at_any_call),
        cmocka_unit_test(test_a_segment_with_a_hole),
        cmocka_unit_test(test_a_truncation_does_not_trust_a_damaged_header),
        cmocka_unit_test(test_a_batch_within_a_record_is_not_taken_for_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
