/* Erasing in one store: only the segments concerned are rewritten, no byte stays in any file, and a
 * crash at any call of the disk loses nothing else. */
#include "log_fixture.h"

#include "base/mem.h"
#include "log/erase.h"
#include "log/wipe.h"

#include <errno.h>
#include <stdio.h>

enum { BATCHES = 60, RECORDS = 3, END = BATCHES * RECORDS, VALUE_BYTES = 200, STEP_BYTES = 4000 };
enum { SEQUENCE = 7, START = 10, CUT = END - RECORDS, PRODUCER = 9, TRIES = 50 };
#define TIME INT64_C(1000)

struct erased_store {
    struct fixture fx;
    struct plog *p;
    int rewrites;
};

/* One record, one whole batch, and the newest record, which is in the active segment. */
static bool is_erased(int64_t offset)
{
    return offset == 76 || (offset >= 81 && offset <= 83) || offset == CUT - 1;
}

static bool rule_overlaps(const void *ctx, int64_t first, int64_t last, int32_t leader_epoch)
{
    (void)ctx;
    (void)leader_epoch;
    while (first <= last && !is_erased(first)) {
        first++;
    }
    return first <= last;
}

static bool rule_contains(const void *ctx, const struct record_identity *r)
{
    assert_int_equal(r->timestamp, TIME + r->offset);
    return rule_overlaps(ctx, r->offset, r->offset, r->leader_epoch);
}

static bool rule_is_new(const void *ctx, int64_t first, int64_t last, int64_t after)
{
    return after < SEQUENCE && rule_overlaps(ctx, first, last, 1);
}

static const struct erase_need need = {
    SEQUENCE, {rule_overlaps, rule_contains, NULL, START, false}, rule_is_new};

static void value_text(int64_t offset, char out[VALUE_BYTES])
{
    memset(out, ' ', VALUE_BYTES);
    (void)snprintf(out, VALUE_BYTES, "<record %lld>", (long long)offset);
}

static void append_batch(struct erased_store *m)
{
    struct wire_batch_builder bb;
    struct bytes out = {0};
    char value[VALUE_BYTES];
    int64_t base = plog_end_offset(m->p);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.producer_id = PRODUCER;
    bb.producer_epoch = 0;
    bb.base_sequence = (int32_t)base;
    for (int64_t offset = base; offset < base + RECORDS; offset++) {
        value_text(offset, value);
        wire_batch_builder_add(&bb, TIME + offset, SLICE_NULL, slice_of(value, sizeof value), NULL,
                               0);
    }
    assert_int_equal(wire_batch_builder_finish(&bb, &out, NULL), 0);
    struct buf *buf = buf_from(out.p, out.n);
    fx_append_buf(&m->fx, m->p, buf, RECORDS, TIME + base + RECORDS - 1);
    buf_unref(buf);
    bytes_free(&out);
    wire_batch_builder_free(&bb);
    fx_drain(&m->fx);
}

static void store_reopen(struct erased_store *m)
{
    struct plog_id id = fx_id(1, 0);
    fx_close(&m->fx);
    assert_int_equal(fx_open(&m->fx), 0);
    m->p = store_find(m->fx.s, &id);
    m->rewrites = 0;
}

/* Its log start lies inside a batch, and its last batch is truncated. The journal has gone round.
 */
static void store_make(struct erased_store *m, uint64_t seed)
{
    struct plog_id id = fx_id(1, 0);
    *m = (struct erased_store){0};
    fx_init(&m->fx, seed);
    m->fx.config.segment_bytes = 8 << 10;
    m->fx.config.stored_from_bytes = 0;
    assert_int_equal(fx_open(&m->fx), 0);
    m->p = store_create(m->fx.s, &id, m->fx.now_ms);
    for (int i = 0; i < BATCHES; i++) {
        append_batch(m);
    }
    assert_int_equal(plog_truncate(m->fx.s, m->p, CUT, NULL), 0);
    assert_int_equal(plog_delete_before(m->fx.s, m->p, START, NULL), 0);
    fx_drain(&m->fx);
}

/* ---- erasing, as the broker does it; each function returns 0 or what stopped it ---- */

static int rewrite_at(struct erased_store *m, int64_t offset, uint64_t room_bytes)
{
    struct repair_plan plan = {.room_bytes = room_bytes, .step_bytes = STEP_BYTES};
    int64_t end;
    struct repair *r = plog_erase_begin(m->p, &need, offset, &end, &m->fx.ops);
    int code = r ? store_repair_plan(m->fx.s, r, &plan, &m->fx.err) : ERR_UNAVAILABLE;
    for (enum repair_outcome outcome = REPAIR_GOES_ON; !code && outcome == REPAIR_GOES_ON;) {
        repair_step(r, sim_disk_disk(m->fx.sd));
        outcome = store_repair_stepped(m->fx.s, r, &m->fx.ops, &m->fx.err);
        if (outcome == REPAIR_GIVEN_UP || outcome == REPAIR_FAILED)
            code = m->fx.err.code;
    }
    repair_free(r);
    m->rewrites += code == 0;
    fx_drain(&m->fx);
    return code == ERR_UNAVAILABLE ? 0 : code;
}

static int rewrite_all(struct erased_store *m, uint64_t room_bytes)
{
    int code = 0;
    for (int i = 0; i < TRIES && !code && plog_erased(m->p).finished < SEQUENCE; i++) {
        struct erase_search found = plog_erase_search(m->p, &need);
        if (found.offset < 0 && !found.is_damaged) {
            plog_set_erased(m->fx.s, m->p, (struct plog_erased){SEQUENCE, SEQUENCE});
        }
        code = found.offset < 0 ? 0 : rewrite_at(m, found.offset, room_bytes);
    }
    return code ? code : plog_erased(m->p).finished < SEQUENCE ? ERR_UNAVAILABLE : 0;
}

static int check_leftovers(struct erased_store *m)
{
    struct leftovers *l = store_leftovers_begin(m->fx.s);
    leftovers_list(l, sim_disk_disk(m->fx.sd));
    int code = store_leftovers_check(m->fx.s, l, &m->fx.ops, &m->fx.err);
    leftovers_free(l);
    fx_drain(&m->fx);
    return code;
}

static int erase_all(struct erased_store *m)
{
    int code = rewrite_all(m, UINT64_MAX);
    if (code || store_wiped(m->fx.s) == SEQUENCE) {
        return code;
    }
    store_wipe_begin(m->fx.s);
    fx_drain(&m->fx);
    code = store_is_wiping(m->fx.s) ? ERR_UNAVAILABLE : check_leftovers(m);
    if (!code) {
        store_set_wiped(m->fx.s, SEQUENCE);
        fx_drain(&m->fx);
    }
    return code;
}

/* ---- what is left ---- */

struct log_reading {
    int64_t next;
    bool has[END];
};

static bool read_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct log_reading *l = arg;
    struct wire_batch b;
    struct wire_record_iter it;
    struct wire_record r;
    char value[VALUE_BYTES];
    assert_int_equal(wire_batch_parse(bytes, &b, NULL), 0);
    assert_true(b.producer_id == PRODUCER && b.base_sequence == base_offset);
    assert_true(wire_batch_offsets(&b) == RECORDS && base_offset == l->next);
    wire_record_iter_init(&it, b.records, &b, false);
    while (wire_record_next(&it, &r, NULL) == 1) {
        value_text(wire_record_offset(&b, &r), value);
        assert_true(slice_eq(r.value, slice_of(value, sizeof value)));
        l->has[wire_record_offset(&b, &r)] = true;
    }
    l->next += RECORDS;
    return true;
}

/* Returns the number of erased records that the log still has. It must have all others. */
static int erased_in_log(struct erased_store *m)
{
    struct log_reading l = {.next = START - START % RECORDS};
    int n = 0;
    assert_int_equal(plog_start_offset(m->p), START);
    assert_int_equal(plog_scan(m->fx.s, m->p, START, read_batch, &l, NULL), 0);
    assert_int_equal(l.next, CUT);
    for (int64_t offset = START; offset < CUT; offset++) {
        assert_true(l.has[offset] || is_erased(offset));
        n += l.has[offset] && is_erased(offset);
    }
    return n;
}

struct file_search {
    struct disk *disk;
    const char *dir;
    int *found;
};

/* NOLINTNEXTLINE(misc-no-recursion): each level is deeper */
static void search_entry(void *arg, const char *name)
{
    char path[DISK_PATH_MAX], value[VALUE_BYTES];
    struct file_search s = *(const struct file_search *)arg;
    (void)snprintf(path, sizeof path, "%s/%s", s.dir, name);
    s.dir = path;
    if (!strchr(name, '.')) {
        s.disk->list(s.disk, path, search_entry, &s);
        return;
    }
    size_t size = (size_t)s.disk->size(s.disk, path);
    uint8_t *bytes = mem_alloc(size + 1);
    assert_int_equal(s.disk->read(s.disk, path, 0, bytes, size), size);
    for (int64_t offset = 0; offset < END; offset++) {
        if (offset < START || offset >= CUT || is_erased(offset)) {
            value_text(offset, value);
            *s.found += memmem(bytes, size, value, strlen(value)) != NULL;
        }
    }
    mem_free(bytes);
}

/* Counts the erased, deleted and truncated records in the files of a directory. */
static int copies_in(struct erased_store *m, const char *dir)
{
    int found = 0;
    struct file_search s = {sim_disk_disk(m->fx.sd), dir, &found};
    assert_int_equal(s.disk->list(s.disk, dir, search_entry, &s), 0);
    return found;
}

static void assert_no_copies(struct erased_store *m)
{
    assert_int_equal(erased_in_log(m), 0);
    assert_int_equal(copies_in(m, "journal") + copies_in(m, "topics"), 0);
}

/* ---- tests ---- */

static void test_only_the_segments_concerned_are_rewritten(void **state)
{
    struct erased_store m;
    int64_t offset, timestamp;
    (void)state;
    store_make(&m, 1);
    assert_true(copies_in(&m, "journal") > 0 && copies_in(&m, "topics") > START);
    assert_int_equal(erase_all(&m), 0);
    assert_int_equal(m.rewrites, 3); /* of six */
    assert_no_copies(&m);
    assert_int_equal(plog_max_timestamp_ms(m.p, &offset), TIME + CUT - 2);
    assert_int_equal(offset, CUT - 2);
    assert_int_equal(plog_find_time(m.fx.s, m.p, TIME + 81, &offset, &timestamp, NULL), 0);
    assert_int_equal(offset, 84);

    sim_disk_power_cut_all(m.fx.sd);
    store_reopen(&m);
    uint64_t calls = sim_disk_calls(m.fx.sd);
    assert_int_equal(erase_all(&m), 0);
    assert_int_equal(sim_disk_calls(m.fx.sd), calls);
    assert_no_copies(&m);
    fx_free(&m.fx);
}

static void test_a_crash_at_any_call(void **state)
{
    static void (*const crash[])(struct sim_disk *) = {sim_disk_kill, sim_disk_power_cut,
                                                       sim_disk_power_cut_all};
    struct erased_store m;
    uint64_t cut = 1;
    (void)state;
    for (bool was_cut = true; was_cut; cut++) {
        for (size_t way = 0; way < sizeof crash / sizeof *crash; way++) {
            store_make(&m, cut * 3 + way);
            sim_disk_cut_at(m.fx.sd, sim_disk_calls(m.fx.sd) + cut);
            (void)erase_all(&m);
            was_cut = sim_disk_is_cut(m.fx.sd);
            bool was_confirmed = store_wiped(m.fx.s) == SEQUENCE;
            crash[way](m.fx.sd);
            assert_true(!was_confirmed || copies_in(&m, "journal") + copies_in(&m, "topics") == 0);
            store_reopen(&m);
            assert_true(erased_in_log(&m) == 0 || plog_erased(m.p).applied == 0);
            assert_int_equal(erase_all(&m), 0);
            assert_no_copies(&m);
            fx_free(&m.fx);
        }
    }
    assert_true(cut > 30);
}

static void test_lowered_progress_survives_a_crash(void **state)
{
    struct erased_store m;
    (void)state;
    store_make(&m, 2);
    assert_int_equal(erase_all(&m), 0);
    plog_set_erased(m.fx.s, m.p, (struct plog_erased){SEQUENCE, SEQUENCE - 1});
    assert_int_equal(store_wiped(m.fx.s), 0);
    fx_drain(&m.fx);
    sim_disk_power_cut_all(m.fx.sd);
    store_reopen(&m);
    assert_int_equal(plog_erased(m.p).finished, SEQUENCE - 1);
    assert_int_equal(store_wiped(m.fx.s), 0);
    fx_free(&m.fx);
}

/* Recovery cuts the file, and no segment with an erased record is the truncated one. */
static void test_a_tail_that_recovery_has_cut_stays_away(void **state)
{
    struct erased_store m;
    (void)state;
    store_make(&m, 6);
    assert_int_equal(rewrite_all(&m, UINT64_MAX), 0);
    append_batch(&m);
    append_batch(&m);
    for (int i = 0; i < 2; i++) { /* until a checkpoint has synced the segment */
        m.fx.now_ms += 6000;
        fx_tick(&m.fx);
        fx_drain(&m.fx);
    }
    char path[DISK_PATH_MAX];
    plog_path_at(m.p, END, path);
    struct disk *d = sim_disk_disk(m.fx.sd);
    int64_t whole = d->size(d, path);
    assert_int_equal(plog_truncate(m.fx.s, m.p, END, NULL), 0);
    fx_drain(&m.fx);
    store_reopen(&m);
    assert_int_equal(erase_all(&m), 0);
    sim_disk_power_cut_all(m.fx.sd);
    assert_int_equal(d->size(d, path), whole / 2);
    fx_free(&m.fx);
}

/* As a new follower's does. Repairs and compaction have the same precondition. */
static void test_a_log_that_began_within_a_batch_is_rewritten(void **state)
{
    struct erased_store m;
    struct buf *batch = fx_batch(RECORDS, VALUE_BYTES, TIME + START - 1, 1, 0);
    (void)state;
    store_make(&m, 7);
    plog_reset(m.fx.s, m.p, START);
    fx_drain(&m.fx);
    wire_batch_set_base_offset(batch->data, START - 1);
    assert_int_equal(store_append_replica(m.fx.s, m.p, batch, buf_bytes(batch), m.fx.now_ms, NULL),
                     0);
    fx_drain(&m.fx);
    assert_int_equal(erase_all(&m), 0);
    assert_int_equal(m.rewrites, 1);
    buf_unref(batch);
    fx_free(&m.fx);
}

static void test_a_store_without_replicas_is_wiped(void **state)
{
    struct erased_store m;
    (void)state;
    store_make(&m, 3);
    store_delete(m.fx.s, m.p, &m.fx.ops);
    store_wipe_begin(m.fx.s);
    assert_int_equal(check_leftovers(&m), ERR_UNAVAILABLE); /* its directory is still there */
    assert_false(store_is_wiping(m.fx.s));
    struct disk *d = sim_disk_disk(m.fx.sd);
    assert_int_equal(d->make_dir(d, "topics/00000000000000000000000000000001-0"), 0);
    assert_int_equal(check_leftovers(&m), 0); /* an empty one does not count */
    sim_disk_power_cut_all(m.fx.sd);
    assert_int_equal(copies_in(&m, "journal") + copies_in(&m, "topics"), 0);
    store_reopen(&m);
    assert_null(m.p);
    fx_free(&m.fx);
}

static void test_obstacles_are_reported(void **state)
{
    struct erased_store m;
    char path[DISK_PATH_MAX];
    (void)state;
    store_make(&m, 4);
    struct disk *d = sim_disk_disk(m.fx.sd);
    assert_int_equal(rewrite_all(&m, 1000), ERR_LIMIT);
    sim_disk_fail(m.fx.sd, SIM_DISK_WRITE, "-c", 1, ENOSPC, 1);
    assert_int_not_equal(rewrite_all(&m, UINT64_MAX), 0);
    assert_int_equal(erased_in_log(&m), 5);

    plog_path_at(m.p, 76, path);
    sim_disk_fail(m.fx.sd, SIM_DISK_NAMES, path, 1, EIO, 0);
    assert_int_equal(erase_all(&m), ERR_UNAVAILABLE);
    assert_non_null(strstr(m.fx.err.msg, path));
    sim_disk_fail(m.fx.sd, 0, NULL, 0, 0, 0);
    store_reopen(&m);

    assert_int_equal(d->make_dir(d, "before-recovery-1"), 0);
    assert_int_equal(d->make_dir(d, "before-recovery-1/journal"), 0);
    assert_int_equal(d->write(d, "before-recovery-1/journal/0000.jnl", 0, "x", 1), 0);
    assert_int_equal(erase_all(&m), ERR_UNAVAILABLE);
    assert_non_null(strstr(m.fx.err.msg, "before-recovery-1/journal"));
    assert_int_equal(d->remove(d, "before-recovery-1/journal/0000.jnl"), 0);
    assert_int_equal(erase_all(&m), 0);
    assert_no_copies(&m);
    fx_free(&m.fx);
}

static void test_damage_delays_only_its_segment(void **state)
{
    struct erased_store m;
    (void)state;
    store_make(&m, 5);
    plog_suspect(m.p, 76, 77);
    assert_int_equal(erase_all(&m), ERR_UNAVAILABLE);
    assert_true(plog_erase_search(m.p, &need).is_damaged);
    assert_int_equal(erased_in_log(&m), 4);
    fx_free(&m.fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_segments_concerned_are_rewritten),
        cmocka_unit_test(test_a_crash_at_any_call),
        cmocka_unit_test(test_lowered_progress_survives_a_crash),
        cmocka_unit_test(test_a_tail_that_recovery_has_cut_stays_away),
        cmocka_unit_test(test_a_log_that_began_within_a_batch_is_rewritten),
        cmocka_unit_test(test_a_store_without_replicas_is_wiped),
        cmocka_unit_test(test_obstacles_are_reported),
        cmocka_unit_test(test_damage_delays_only_its_segment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
