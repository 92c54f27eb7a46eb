/* What replication needs of the log, promise by promise: a follower's appends, what is written but
 * not synced, truncation, leader epochs, the high watermark, log starts that follow a leader's. */
#include "log_fixture.h"

#include "base/codec.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "log/clean.h"
#include "log/internal.h"

#include <errno.h>
#include <stdio.h>

static struct plog *open_one(struct fixture *fx, uint64_t seed)
{
    fx_init(fx, seed);
    assert_int_equal(fx_open(fx), 0);
    struct plog_id id = fx_id(1, 0);
    return store_create(fx->s, &id, fx->now_ms);
}

static struct plog *reopen(struct fixture *fx)
{
    fx_close(fx);
    if (fx_open(fx)) {
        fail_msg("%s", fx->err.msg);
    }
    store_check_invariants(fx->s);
    struct plog_id id = fx_id(1, 0);
    return store_find(fx->s, &id);
}

/* As a leader of this epoch. */
static void lead(struct fixture *fx, struct plog *p, int32_t epoch, int records_n, int64_t ms)
{
    struct buf *b = fx_batch(records_n, 50, ms, 0, (uint8_t)epoch);
    struct store_batch sb = {.buf = b,
                             .bytes = buf_bytes(b),
                             .records_n = records_n,
                             .max_timestamp_ms = ms,
                             .producer_id = -1};
    store_append(fx->s, p, &sb, epoch, fx->now_ms);
    buf_unref(b);
}

static int follow(struct fixture *fx, struct plog *p, int64_t base, int32_t epoch, int records_n)
{
    struct buf *b = fx_batch(records_n, 50, 1000, 0, (uint8_t)epoch);
    log_batch_patch(b->data, base, epoch);
    int e = store_append_replica(fx->s, p, b, buf_bytes(b), fx->now_ms, &fx->err);
    buf_unref(b);
    return e;
}

/* The epochs and base offsets of what can be read, as "epoch@base epoch@base ...". */
struct told {
    char text[2000];
    size_t n;
};

static bool tell(void *arg, int64_t base, struct slice batch)
{
    struct told *t = arg;
    t->n += (size_t)snprintf(t->text + t->n, sizeof t->text - t->n, "%s%d@%lld", t->n ? " " : "",
                             (int)be32_get(batch.p + 12), (long long)base);
    return true;
}

static void assert_log(struct fixture *fx, struct plog *p, const char *text)
{
    struct told t = {0};
    if (plog_scan(fx->s, p, 0, tell, &t, &fx->err)) {
        fail_msg("%s", fx->err.msg);
    }
    assert_string_equal(t.text, text);
}

static void assert_epoch_end(const struct plog *p, int32_t asked, int32_t epoch, int64_t end)
{
    int32_t found;
    int64_t offset;
    plog_epoch_end(p, asked, &found, &offset);
    assert_int_equal(found, epoch);
    assert_int_equal(offset, end);
}

/* ---- a follower's appends ---- */

static void test_replica_keeps_the_bytes(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 1);
    struct buf *b = fx_batch(3, 100, 5000, 1, 9);
    log_batch_patch(b->data, 0, 7);
    struct buf *copy = buf_from(b->data, b->n);
    assert_int_equal(store_append_replica(fx.s, p, b, buf_bytes(b), fx.now_ms, &fx.err), 0);
    assert_int_equal(plog_end_offset(p), 3);
    assert_int_equal(plog_last_epoch(p), 7);
    assert_int_equal(plog_stable_offset(p), 0);
    fx_drain(&fx);
    assert_int_equal(plog_stable_offset(p), 3);
    assert_memory_equal(b->data, copy->data, b->n);
    assert_int_equal(plog_max_timestamp_ms(p, NULL), 5002);
    p = reopen(&fx);
    struct plog_range r;
    assert_int_equal(plog_read(fx.s, p, 0, 1 << 20, INT64_MAX, &r, &fx.err), 0);
    assert_int_equal(r.size_bytes, copy->n);
    uint8_t bytes[2000];
    struct disk *d = sim_disk_disk(fx.sd);
    assert_int_equal(d->read(d, r.path, r.position, bytes, copy->n), copy->n);
    assert_memory_equal(bytes, copy->data, copy->n);
    buf_unref(b);
    buf_unref(copy);
    fx_free(&fx);
}

static void test_replica_refuses(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 2);
    assert_int_equal(follow(&fx, p, 1, 5, 2), ERR_INVALID); /* a gap */
    assert_int_equal(follow(&fx, p, 0, 5, 2), 0);
    assert_int_equal(follow(&fx, p, 0, 5, 2), ERR_INVALID); /* again */
    assert_int_equal(follow(&fx, p, 1, 5, 2), ERR_INVALID); /* overlapping */
    assert_int_equal(follow(&fx, p, 2, 4, 1), ERR_INVALID); /* an older leader */
    assert_int_equal(follow(&fx, p, 2, -1, 1), ERR_INVALID);
    assert_int_equal(follow(&fx, p, 2, 5, 1), 0);
    assert_int_equal(follow(&fx, p, 3, 6, 1), 0);
    struct buf *b = fx_batch(2, 50, 1, 0, 1);
    log_batch_patch(b->data, 4, 6);
    struct slice all = buf_bytes(b);
    for (size_t n = 0; n < b->n; n++) { /* torn */
        struct slice some = {all.p, n};
        assert_int_equal(store_append_replica(fx.s, p, b, some, 0, &fx.err), ERR_INVALID);
    }
    static const struct {
        size_t at;
        uint8_t value;
    } bad[] = {{16, 1}, {16, 0}, {8, 0xff}, {8, 1}, {23, 0xff}, {23, 0x7f}, {0, 0x7f}, {0, 0x80}};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        uint8_t old = b->data[bad[i].at];
        b->data[bad[i].at] = bad[i].value;
        if (bad[i].at == 23 && bad[i].value == 0x7f) {
            memset(b->data + 24, 0xff, 3); /* takes 2^31 offsets */
        }
        assert_int_equal(store_append_replica(fx.s, p, b, all, 0, &fx.err), ERR_INVALID);
        b->data[bad[i].at] = old;
        be32_put(b->data + 23, 1);
    }
    assert_int_equal(plog_end_offset(p), 4);
    assert_int_equal(store_append_replica(fx.s, p, b, all, 0, &fx.err), 0);
    buf_unref(b);
    fx_drain(&fx);
    assert_log(&fx, p, "5@0 5@2 6@3 6@4");
    fx_free(&fx);
}

static void test_replica_without_room(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 3);
    int e = 0;
    while (e == 0) {
        e = follow(&fx, p, plog_end_offset(p), 1, 20);
    }
    assert_int_equal(e, ERR_UNAVAILABLE);
    int64_t end = plog_end_offset(p);
    fx_drain(&fx);
    assert_int_equal(plog_stable_offset(p), end);
    assert_int_equal(follow(&fx, p, end, 1, 20), 0);
    fx_free(&fx);
}

/* ---- written ---- */

static int64_t written_told, stable_told;

static void written_moved(struct fixture *fx, struct plog *p)
{
    (void)fx;
    written_told = plog_written_offset(p);
    stable_told = plog_stable_offset(p);
}

static void test_written_is_told_before_the_sync(void **state)
{
    (void)state;
    int ahead = 0;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fixture fx;
        struct plog *p = open_one(&fx, seed);
        lead(&fx, p, 1, 1, 1000); /* makes the folder */
        fx_drain(&fx);
        fx.moved = written_moved;
        fx.moved_n = 0;
        lead(&fx, p, 1, 3, 1000);
        written_told = stable_told = 0;
        fx_flush(&fx);
        while (fx_step(&fx)) {
            if (written_told == 4 && stable_told == 1) {
                struct plog_range r;
                assert_int_equal(plog_read_written(fx.s, p, 1, 1 << 20, &r, &fx.err), 0);
                assert_true(r.size_bytes > 0 && r.verified);
                assert_int_equal(plog_read_written(fx.s, p, 4, 1 << 20, &r, &fx.err), 0);
                assert_int_equal(r.size_bytes, 0);
                assert_int_equal(plog_read_written(fx.s, p, 5, 1, &r, &fx.err), ERR_INVALID);
                assert_int_equal(plog_read(fx.s, p, 2, 1, INT64_MAX, &r, &fx.err), ERR_INVALID);
                assert_int_equal(plog_read(fx.s, p, 1, 1, INT64_MAX, &r, &fx.err), 0);
                assert_int_equal(r.size_bytes, 0);
                ahead++;
            }
        }
        assert_int_equal(written_told, 4);
        assert_int_equal(stable_told, 4);
        assert_true(fx.moved_n <= 2); /* once for the write, once for the group */
        fx_free(&fx);
    }
    assert_true(ahead > 3);
}

/* ---- truncation ---- */

/* Batches of 1 to 4 records over several segments; cut at each offset, while they wait, while they
 * are under way after any number of operations, or durable; read and appended to, and opened again.
 */
static void cut_at(int64_t to, int steps, uint64_t seed)
{
    struct fixture fx;
    struct plog *p = open_one(&fx, seed);
    struct plog_settings set = {.retention_ms = -1, .retention_bytes = -1, .segment_bytes = 600};
    plog_set_settings(p, &set);
    char want[2000] = "";
    size_t n = 0;
    int64_t end = 0, cut = to;
    for (int i = 0; i < 12; i++) {
        int records = 1 + i % 4;
        if (end + records <= to) {
            n += (size_t)snprintf(want + n, sizeof want - n, "%s%d@%d", n ? " " : "", i / 4,
                                  (int)end);
        } else if (end <= to) {
            cut = end;
        }
        lead(&fx, p, i / 4, records, 1000 + i * 7 % 5);
        end += records;
        if (steps >= 0) {
            fx_flush(&fx);
        }
        for (int k = 0; k < steps; k++) {
            fx_step(&fx);
        }
    }
    if (steps == 9) {
        fx_drain(&fx);
    }
    int64_t stable = plog_stable_offset(p);
    assert_int_equal(plog_truncate(fx.s, p, to, &fx.err), 0);
    store_check_invariants(fx.s);
    assert_int_equal(plog_end_offset(p), cut);
    assert_int_equal(plog_stable_offset(p), stable < cut ? stable : cut);
    fx_drain(&fx);
    assert_int_equal(plog_stable_offset(p), cut);
    assert_log(&fx, p, want);
    assert_int_equal(follow(&fx, p, cut, 9, 2), 0);
    snprintf(want + n, sizeof want - n, "%s9@%d", n ? " " : "", (int)cut);
    fx_drain(&fx);
    assert_log(&fx, p, want);
    p = reopen(&fx);
    assert_int_equal(plog_end_offset(p), cut + 2);
    assert_log(&fx, p, want);
    fx_free(&fx);
}

static void test_truncate_anywhere(void **state)
{
    (void)state;
    for (int64_t to = 0; to <= 30; to++) {
        for (int steps = -1; steps <= 3; steps++) {
            cut_at(to, steps, (uint64_t)to);
        }
        cut_at(to, 9, (uint64_t)to);
    }
}

/* What was given out before keeps its bytes, and its handle is not given again. */
static void test_truncate_keeps_what_was_given_out(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 5);
    for (int i = 0; i < 4; i++) {
        lead(&fx, p, 1, 1, 1000);
    }
    fx_drain(&fx);
    struct plog_range before, after;
    uint8_t old[2000], now[2000];
    struct disk *d = sim_disk_disk(fx.sd);
    assert_int_equal(plog_read(fx.s, p, 0, 1 << 20, INT64_MAX, &before, &fx.err), 0);
    assert_int_equal(d->read(d, before.path, 0, old, before.size_bytes), before.size_bytes);
    assert_int_equal(plog_truncate(fx.s, p, 2, &fx.err), 0);
    assert_int_equal(follow(&fx, p, 2, 2, 2), 0);
    fx_drain(&fx);
    assert_int_equal(d->read(d, before.path, 0, now, before.size_bytes), before.size_bytes);
    assert_memory_equal(old, now, before.size_bytes);
    assert_int_equal(plog_read(fx.s, p, 2, 1 << 20, INT64_MAX, &after, &fx.err), 0);
    assert_true(after.segment != before.segment);
    assert_string_not_equal(after.path, before.path);
    /* From the very first offset: a file of the same base. */
    assert_int_equal(plog_truncate(fx.s, p, 0, &fx.err), 0);
    assert_int_equal(follow(&fx, p, 0, 3, 2), 0);
    fx_drain(&fx);
    assert_int_equal(plog_read(fx.s, p, 0, 1 << 20, INT64_MAX, &after, &fx.err), 0);
    assert_true(after.segment != before.segment);
    assert_string_not_equal(after.path, before.path);
    assert_int_equal(d->size(d, before.path), -ENOENT);
    /* A check that ends late marks nothing. */
    plog_range_verified(p, &before);
    store_check_invariants(fx.s);
    fx_free(&fx);
}

/* A standby's leader truncates within its epoch, so a reader cannot tell from the epoch. */
static void test_a_truncated_range_is_replaced(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 5);
    for (int i = 0; i < 4; i++) {
        lead(&fx, p, 1, 1, 1000);
    }
    fx_drain(&fx);
    struct plog_range front, whole;
    assert_int_equal(plog_read(fx.s, p, 0, 1 << 20, 2, &front, &fx.err), 0);
    assert_int_equal(plog_read(fx.s, p, 0, 1 << 20, INT64_MAX, &whole, &fx.err), 0);
    assert_false(plog_range_is_replaced(p, &whole));
    assert_int_equal(plog_truncate(fx.s, p, 2, &fx.err), 0);
    assert_int_equal(follow(&fx, p, 2, 1, 2), 0);
    assert_false(plog_range_is_replaced(p, &front));
    assert_true(plog_range_is_replaced(p, &whole));
    assert_int_equal(plog_truncate(fx.s, p, 0, &fx.err), 0);
    assert_int_equal(follow(&fx, p, 0, 1, 4), 0);
    assert_true(plog_range_is_replaced(p, &front));
    fx_free(&fx);
}

static void test_truncate_that_cannot_read(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 6);
    for (int i = 0; i < 4; i++) {
        lead(&fx, p, 1, 2, 1000);
    }
    fx_drain(&fx);
    sim_disk_fail(fx.sd, SIM_DISK_READ, ".log", 1, EIO, 1);
    assert_int_equal(plog_truncate(fx.s, p, 3, &fx.err), ERR_IO);
    assert_int_equal(plog_end_offset(p), 8);
    assert_int_equal(plog_stable_offset(p), 8);
    assert_int_equal(plog_truncate(fx.s, p, 3, &fx.err), 0);
    assert_int_equal(plog_end_offset(p), 2);
    fx_free(&fx);
}

/* A checkpoint that was begun before a truncation still needs what that one takes: it syncs it, as
 * a crash may leave the checkpoint and lose the truncation. */
static void test_truncate_under_a_checkpoint(void **state)
{
    (void)state;
    int met = 0;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        struct fixture fx;
        struct plog *p = open_one(&fx, seed);
        struct plog_id other = fx_id(2, 0);
        struct plog *q = store_create(fx.s, &other, fx.now_ms);
        fx_drain(&fx);
        while (fx.s->checkpoint.step != CHECKPOINT_WAIT) {
            lead(&fx, p, 1, 1, 1000);
            fx_flush(&fx);
            lead(&fx, q, 1, 60, 1000);
            while (fx.s->checkpoint.step != CHECKPOINT_WAIT && fx_step(&fx)) {
            }
        }
        int64_t end = plog_stable_offset(p);
        assert_int_equal(plog_truncate(fx.s, p, 0, &fx.err), 0);
        while (fx_step(&fx) && fx.s->stats.checkpoints == 0 && p->gone_n) {
        }
        met += p->gone_n > 0;
        fx_close(&fx);
        sim_disk_power_cut_all(fx.sd);
        p = reopen(&fx);
        assert_true(plog_end_offset(p) == 0 || plog_end_offset(p) >= end);
        struct told t = {0};
        assert_int_equal(plog_scan(fx.s, p, 0, tell, &t, &fx.err), 0);
        fx_free(&fx);
    }
    assert_true(met > 0);
}

/* A recovery that found the truncation in the page cache alone is cut in its turn, and the next one
 * does not find it: the bytes are still there. */
static void test_truncation_that_comes_and_goes(void **state)
{
    (void)state;
    int gone = 0, kept = 0;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct fixture fx;
        struct plog *p = open_one(&fx, seed);
        lead(&fx, p, 1, 2, 1000);
        lead(&fx, p, 1, 2, 1000);
        fx_drain(&fx);
        fx.now_ms += 6000;
        fx_tick(&fx); /* a checkpoint: the journal does not have them any more */
        fx_drain(&fx);
        assert_int_equal(plog_truncate(fx.s, p, seed % 2 ? 2 : 0, &fx.err), 0);
        if (seed % 3) { /* a page that failed to sync is not written by a later sync either */
            sim_disk_fail(fx.sd, SIM_DISK_SYNC, ".jnl", 1, EIO, 1);
            fx_drain(&fx);
            sim_disk_fail(fx.sd, 0, NULL, 0, 0, 0);
        }
        fx_flush(&fx);
        fx_close(&fx);
        sim_disk_kill(fx.sd);
        sim_disk_cut_at(fx.sd, sim_disk_calls(fx.sd) + 1 + seed % 13);
        if (fx_open(&fx) == 0) {
            fx_close(&fx);
        }
        sim_disk_power_cut(fx.sd);
        p = reopen(&fx);
        bool whole = plog_end_offset(p) == 4;
        gone += whole;
        kept += !whole;
        assert_log(&fx, p, whole ? "1@0 1@2" : seed % 2 ? "1@0" : "");
        fx_free(&fx);
    }
    assert_true(gone > 20 && kept > 20);
}

/* ---- resets and starts ---- */

static void test_reset(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 7);
    lead(&fx, p, 1, 4, 1000);
    plog_set_note(fx.s, p, 4, slice_str("four"));
    fx_drain(&fx);
    lead(&fx, p, 1, 1, 1000);
    plog_reset(fx.s, p, 100);
    store_check_invariants(fx.s);
    assert_int_equal(plog_end_offset(p), 100);
    assert_int_equal(plog_start_offset(p), 0);
    assert_int_equal(plog_stable_offset(p), 0);
    assert_int_equal(plog_written_offset(p), 0);
    assert_int_equal(plog_last_epoch(p), -1);
    struct plog_range r;
    assert_int_equal(plog_read(fx.s, p, 0, 100, INT64_MAX, &r, &fx.err), 0);
    assert_int_equal(r.size_bytes, 0);
    uint64_t moved = fx.moved_n;
    fx_drain(&fx);
    assert_true(fx.moved_n > moved);
    assert_int_equal(plog_start_offset(p), 100);
    assert_int_equal(plog_stable_offset(p), 100);
    assert_int_equal(plog_written_offset(p), 100);
    assert_int_equal(follow(&fx, p, 100, 3, 2), 0);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_start_offset(p), 100);
    assert_log(&fx, p, "3@100");
    int64_t offset;
    assert_null(plog_note(p, &offset).p);
    /* Below the start: the same, and the start goes back. */
    assert_int_equal(plog_truncate(fx.s, p, 50, &fx.err), 0);
    assert_int_equal(plog_start_offset(p), 50);
    assert_int_equal(plog_end_offset(p), 50);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_start_offset(p), 50);
    assert_int_equal(plog_end_offset(p), 50);
    fx_free(&fx);
}

/* The leader's log start lies within a batch: the follower's first batch begins below its start. */
static void test_first_batch_holds_the_start(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 8);
    lead(&fx, p, 1, 4, 1000);
    plog_reset(fx.s, p, 55);
    assert_int_equal(follow(&fx, p, 50, 2, 5), ERR_INVALID); /* ends at 54 */
    assert_int_equal(follow(&fx, p, 56, 2, 5), ERR_INVALID);
    assert_int_equal(follow(&fx, p, 50, 2, 10), 0);
    assert_int_equal(follow(&fx, p, 50, 2, 10), ERR_INVALID);
    assert_int_equal(follow(&fx, p, 60, 2, 1), 0);
    store_check_invariants(fx.s);
    fx_drain(&fx);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(plog_start_offset(p), 55);
        assert_int_equal(plog_stable_offset(p), 61);
        assert_log(&fx, p, "2@50 2@60");
        struct plog_range r;
        assert_int_equal(plog_read(fx.s, p, 54, 100, INT64_MAX, &r, &fx.err), ERR_INVALID);
        p = reopen(&fx);
    }
    /* Cut within that batch: nothing visible is left. */
    assert_int_equal(plog_truncate(fx.s, p, 58, &fx.err), 0);
    assert_int_equal(plog_end_offset(p), 55);
    fx_free(&fx);
}

/* The same after everything was deleted; what earlier reads remember says nothing about it. */
static void test_first_batch_after_deletion(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog_range r;
    struct plog *p = open_one(&fx, 19);
    lead(&fx, p, 1, 3, 1000);
    lead(&fx, p, 1, 3, 1000);
    fx_drain(&fx);
    assert_int_equal(plog_read(fx.s, p, 3, 1 << 20, INT64_MAX, &r, &fx.err), 0);
    assert_int_equal(plog_read(fx.s, p, 6, 1 << 20, INT64_MAX, &r, &fx.err), 0);
    assert_int_equal(plog_delete_before(fx.s, p, 6, &fx.err), 0);
    fx_drain(&fx);
    assert_int_equal(follow(&fx, p, 0, 1, 10), 0);
    fx_drain(&fx);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(plog_read(fx.s, p, 6, 1 << 20, INT64_MAX, &r, &fx.err), 0);
        assert_int_equal(r.first_offset, 0);
        assert_int_equal(plog_start_offset(p), 6);
        assert_int_equal(plog_stable_offset(p), 10);
        p = reopen(&fx);
    }
    fx_free(&fx);
}

static void test_start_follows_the_leader(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 9);
    for (int i = 0; i < 5; i++) {
        lead(&fx, p, 1, 2, 1000);
    }
    plog_advance_start(fx.s, p, 6); /* nothing is stable yet */
    fx_drain(&fx);
    assert_int_equal(plog_start_offset(p), 0);
    plog_set_high_watermark(fx.s, p, 3);
    plog_advance_start(fx.s, p, 6);
    fx_drain(&fx);
    assert_int_equal(plog_start_offset(p), 6);
    assert_int_equal(plog_high_watermark(p), 6);
    plog_advance_start(fx.s, p, 2);
    plog_advance_start(fx.s, p, 1000);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_start_offset(p), 10);
    assert_int_equal(plog_end_offset(p), 10);
    fx_free(&fx);
}

/* ---- epochs ---- */

static void epochs_of_the_test(struct plog *p)
{
    assert_int_equal(plog_last_epoch(p), 9);
    assert_epoch_end(p, 0, -1, 0); /* older than all: where the first begins */
    assert_epoch_end(p, 1, 1, 4);
    assert_epoch_end(p, 2, 1, 4); /* the largest not above it (KIP-279) */
    assert_epoch_end(p, 3, 3, 6);
    assert_epoch_end(p, 5, 3, 6);
    assert_epoch_end(p, 7, 7, 7);
    assert_epoch_end(p, 8, 7, 7); /* a leader of 9 noted where it began */
    assert_epoch_end(p, 9, 9, 7);
    assert_epoch_end(p, 10, 9, 7);
    assert_int_equal(plog_epoch_at(p, 3), 1);
    assert_int_equal(plog_epoch_at(p, 4), 3);
    assert_int_equal(plog_epoch_at(p, 7), 9);
}

static void test_epochs(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 10);
    assert_int_equal(plog_last_epoch(p), -1);
    assert_epoch_end(p, 5, -1, 0);
    lead(&fx, p, 1, 4, 1000);
    plog_set_epoch(fx.s, p, 2); /* led, wrote nothing: the next one stands at the same offset */
    assert_epoch_end(p, 2, 2, 4);
    lead(&fx, p, 3, 2, 1000);
    plog_set_epoch(fx.s, p, 7);
    plog_set_epoch(fx.s, p, 7);
    plog_set_epoch(fx.s, p, 5);
    lead(&fx, p, 7, 1, 1000);
    plog_set_epoch(fx.s, p, 9);
    epochs_of_the_test(p);
    fx_drain(&fx);
    p = reopen(&fx); /* from the journal */
    epochs_of_the_test(p);
    p = reopen(&fx); /* from a checkpoint */
    epochs_of_the_test(p);
    /* To the end: only the epoch without records goes. */
    assert_int_equal(plog_truncate(fx.s, p, 7, &fx.err), 0);
    assert_int_equal(plog_end_offset(p), 7);
    assert_int_equal(plog_last_epoch(p), 7);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_last_epoch(p), 7);
    assert_int_equal(plog_truncate(fx.s, p, 5, &fx.err), 0);
    assert_int_equal(plog_end_offset(p), 4);
    assert_int_equal(plog_last_epoch(p), 1);
    assert_int_equal(follow(&fx, p, 4, 2, 1), 0); /* what 3 and 7 wrote never was */
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_last_epoch(p), 2);
    assert_log(&fx, p, "1@0 2@4");
    fx_free(&fx);
}

/* ---- the high watermark ---- */

static void test_watermark_is_kept_lazily(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 11);
    struct store_stats a, b;
    assert_int_equal(plog_high_watermark(p), -1);
    lead(&fx, p, 1, 5, 1000);
    plog_set_high_watermark(fx.s, p, 9);
    assert_int_equal(plog_high_watermark(p), 5);
    plog_set_high_watermark(fx.s, p, 3);
    assert_int_equal(plog_high_watermark(p), 5);
    fx_drain(&fx);
    fx.now_ms += 1100;
    fx_tick(&fx);
    fx_drain(&fx);
    store_stats(fx.s, &a);
    for (int i = 0; i < 3; i++) { /* nothing new: nothing is written */
        fx.now_ms += 1100;
        fx_tick(&fx);
        fx_drain(&fx);
    }
    store_stats(fx.s, &b);
    assert_int_equal(a.groups, b.groups);
    p = reopen(&fx);
    assert_int_equal(plog_high_watermark(p), 5);
    /* With the next group, when there is one anyway. */
    lead(&fx, p, 1, 5, 1000);
    plog_set_high_watermark(fx.s, p, 8);
    lead(&fx, p, 1, 5, 1000);
    fx_drain(&fx);
    plog_set_high_watermark(fx.s, p, 15); /* never written */
    p = reopen(&fx);
    assert_int_equal(plog_high_watermark(p), 8);
    assert_int_equal(plog_truncate(fx.s, p, 7, &fx.err), 0);
    assert_int_equal(plog_high_watermark(p), 5);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_int_equal(plog_high_watermark(p), 5);
    fx_free(&fx);
}

/* One that was told when more had been appended than its group could hold. */
static void test_watermark_stays_below_the_recovered_end(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 17);
    lead(&fx, p, 1, 1, 1000);
    plog_set_high_watermark(fx.s, p, 1);
    for (int i = 0; i < 6; i++) {
        fx_append(&fx, p, 1, 3000, 1000, 0);
    }
    plog_set_high_watermark(fx.s, p, 7);
    fx_flush(&fx);
    while (!p->synced.offset) {
        fx_step(&fx);
    }
    fx_close(&fx);
    sim_disk_power_cut_all(fx.sd);
    p = reopen(&fx);
    assert_true(plog_end_offset(p) > 0 && plog_end_offset(p) < 7);
    assert_int_equal(plog_high_watermark(p), plog_end_offset(p));
    fx_free(&fx);
}

static void test_many_watermarks_are_one_group(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 12);
    (void)p;
    for (int i = 0; i < 50; i++) {
        struct plog_id id = fx_id(2, i);
        lead(&fx, store_create(fx.s, &id, fx.now_ms), 1, 2, 1000);
        fx_drain(&fx);
        plog_set_high_watermark(fx.s, store_find(fx.s, &id), 2);
    }
    struct store_stats a, b;
    store_stats(fx.s, &a);
    fx.now_ms += 1100;
    fx_tick(&fx);
    fx_drain(&fx);
    store_stats(fx.s, &b);
    assert_int_equal(b.groups, a.groups + 1);
    reopen(&fx);
    for (int i = 0; i < 50; i++) {
        struct plog_id id = fx_id(2, i);
        assert_int_equal(plog_high_watermark(store_find(fx.s, &id)), 2);
    }
    fx_free(&fx);
}

static void test_nothing_above_the_watermark_is_deleted(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 13);
    struct plog_settings set = {.retention_ms = 1, .retention_bytes = 0, .segment_bytes = 600};
    plog_set_high_watermark(fx.s, p, 0);
    for (int i = 0; i < 20; i++) {
        lead(&fx, p, 1, 1, 1000);
    }
    fx_drain(&fx);
    plog_set_settings(p, &set);
    fx.now_ms += 100000;
    fx_tick(&fx);
    fx_drain(&fx);
    assert_int_equal(plog_start_offset(p), 0);
    assert_int_equal(plog_delete_before(fx.s, p, 1, &fx.err), ERR_INVALID);
    plog_set_high_watermark(fx.s, p, 11);
    fx_tick(&fx);
    fx_drain(&fx);
    assert_true(plog_start_offset(p) <= 11);
    assert_int_equal(plog_delete_before(fx.s, p, 11, &fx.err), 0);
    assert_int_equal(plog_delete_before(fx.s, p, 12, &fx.err), ERR_INVALID);
    fx_drain(&fx);
    assert_int_equal(plog_start_offset(p), 11);
    plog_set_high_watermark(fx.s, p, 20);
    fx_tick(&fx);
    fx_drain(&fx);
    assert_int_equal(plog_start_offset(p), 20);
    fx_free(&fx);
}

/* ---- the folder ---- */

static void test_clean(void **state)
{
    (void)state;
    struct fixture fx;
    open_one(&fx, 14);
    assert_false(store_was_clean(fx.s));
    uint64_t id = store_id(fx.s);
    assert_true(id != 0);
    fx_drain(&fx);
    reopen(&fx);
    assert_true(store_was_clean(fx.s));
    assert_true(store_id(fx.s) == id);
    fx_close(&fx);
    sim_disk_free(fx.sd); /* wiped */
    fx.sd = sim_disk_new(15);
    fx.now_ms++;
    assert_int_equal(fx_open(&fx), 0);
    assert_false(store_was_clean(fx.s));
    assert_true(store_id(fx.s) != id);
    fx_free(&fx);
}

/* ---- version 1 of the formats ---- */

static size_t get(struct fixture *fx, const char *path, uint8_t *p, size_t cap)
{
    struct disk *d = sim_disk_disk(fx->sd);
    int64_t n = d->read(d, path, 0, p, cap);
    return n > 0 ? (size_t)n : 0;
}

static void seal_version(uint8_t *p, size_t n, uint32_t version)
{
    be32_put(p + 8, version);
    be32_put(p + 4, crc32c(0, p + 8, n - 8));
}

static void journal_to_1(struct fixture *fx, const char *path)
{
    enum { CAP = 256 << 10 };
    struct disk *d = sim_disk_disk(fx->sd);
    uint8_t *p = mem_alloc(CAP);
    size_t n = get(fx, path, p, CAP);
    if (n >= LOG_ALIGN && be32_get(p) == 0x57524a46) {
        seal_version(p, LOG_FILE_HEADER_BYTES, 1);
        for (size_t at = LOG_ALIGN; at + LOG_GROUP_HEADER_BYTES < n; at += LOG_ALIGN) {
            if (be32_get(p + at) == 0x57524a47) {
                seal_version(p + at, be32_get(p + at + 40), 1);
            }
        }
        assert_int_equal(d->write(d, path, 0, p, n), 0);
        assert_int_equal(d->sync(d, path), 0);
    }
    mem_free(p);
}

/* One replica without a note: 80 and 40 bytes of version 2 become 64 and 36. */
static void checkpoint_to_1(struct fixture *fx, const char *path)
{
    uint8_t p[4096], q[4096];
    size_t n = get(fx, path, p, sizeof p);
    if (!n) {
        return;
    }
    uint32_t segments = be32_get(p + 80 + 48), epochs = be32_get(p + 80 + 52);
    memcpy(q, p, 80 + 64);
    size_t at = 80 + 80, to = 80 + 64;
    for (uint32_t i = 0; i < segments; i++, at += 40, to += 36) {
        memcpy(q + to, p + at, 36);
    }
    memcpy(q + to, p + at, (size_t)epochs * 12);
    to += (size_t)epochs * 12;
    be64_put(q + 48, to);
    seal_version(q, to, 1);
    struct disk *d = sim_disk_disk(fx->sd);
    assert_int_equal(d->truncate(d, path, 0), 0);
    assert_int_equal(d->write(d, path, 0, q, to), 0);
    assert_int_equal(d->sync(d, path), 0);
}

static void test_version_1_is_read(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_one(&fx, 16);
    struct plog_settings set = {.retention_ms = -1, .retention_bytes = -1, .segment_bytes = 600};
    plog_set_settings(p, &set);
    for (int i = 0; i < 8; i++) {
        lead(&fx, p, i / 3, 1, 1000);
    }
    fx_drain(&fx);
    fx.now_ms += 6000;
    fx_tick(&fx); /* a checkpoint */
    fx_drain(&fx);
    lead(&fx, p, 4, 2, 1000); /* and something behind it */
    fx_drain(&fx);
    fx_close(&fx);
    checkpoint_to_1(&fx, "journal/checkpoint.0");
    checkpoint_to_1(&fx, "journal/checkpoint.1");
    for (int i = 0; i < 4; i++) {
        char path[40];
        snprintf(path, sizeof path, "journal/%04d.jnl", i);
        journal_to_1(&fx, path);
    }
    p = reopen(&fx);
    assert_true(store_was_clean(fx.s));
    assert_log(&fx, p, "0@0 0@1 0@2 1@3 1@4 1@5 2@6 2@7 4@8");
    assert_int_equal(plog_high_watermark(p), -1);
    plog_set_high_watermark(fx.s, p, 4);
    assert_int_equal(plog_truncate(fx.s, p, 5, &fx.err), 0);
    lead(&fx, p, 5, 1, 1000);
    fx_drain(&fx);
    p = reopen(&fx);
    assert_log(&fx, p, "0@0 0@1 0@2 1@3 1@4 5@5");
    assert_int_equal(plog_high_watermark(p), 4);
    fx_free(&fx);
}

static void test_newer_version_is_refused(void **state)
{
    (void)state;
    struct fixture fx;
    open_one(&fx, 18);
    fx_drain(&fx);
    fx_close(&fx);
    struct disk *d = sim_disk_disk(fx.sd);
    uint8_t head[LOG_FILE_HEADER_BYTES];
    assert_int_equal(d->read(d, "journal/0000.jnl", 0, head, sizeof head), sizeof head);
    seal_version(head, sizeof head, LOG_FORMAT_CLEANED + 1);
    assert_int_equal(d->write(d, "journal/0000.jnl", 0, head, sizeof head), 0);
    assert_int_equal(fx_open(&fx), ERR_UNSUPPORTED);
    assert_non_null(strstr(fx.err.msg, "newer version"));
    fx_free(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_replica_keeps_the_bytes),
        cmocka_unit_test(test_replica_refuses),
        cmocka_unit_test(test_replica_without_room),
        cmocka_unit_test(test_written_is_told_before_the_sync),
        cmocka_unit_test(test_truncate_anywhere),
        cmocka_unit_test(test_truncate_keeps_what_was_given_out),
        cmocka_unit_test(test_a_truncated_range_is_replaced),
        cmocka_unit_test(test_truncate_that_cannot_read),
        cmocka_unit_test(test_truncate_under_a_checkpoint),
        cmocka_unit_test(test_truncation_that_comes_and_goes),
        cmocka_unit_test(test_reset),
        cmocka_unit_test(test_first_batch_holds_the_start),
        cmocka_unit_test(test_first_batch_after_deletion),
        cmocka_unit_test(test_start_follows_the_leader),
        cmocka_unit_test(test_epochs),
        cmocka_unit_test(test_watermark_is_kept_lazily),
        cmocka_unit_test(test_watermark_stays_below_the_recovered_end),
        cmocka_unit_test(test_many_watermarks_are_one_group),
        cmocka_unit_test(test_nothing_above_the_watermark_is_deleted),
        cmocka_unit_test(test_clean),
        cmocka_unit_test(test_version_1_is_read),
        cmocka_unit_test(test_newer_version_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
