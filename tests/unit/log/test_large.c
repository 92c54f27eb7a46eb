/* Large groups are written once: to their segments, and the journal refers to them. */
#include "log_fixture.h"

#include "log/internal.h"

#include <errno.h>

enum { FROM = 1000, LARGE = 2000 };

/* With a topic whose file's name a checkpoint covers, and a journal file that may hold references:
 * both come by themselves when large batches come. */
static struct plog *open_ready(struct fixture *fx, uint64_t seed)
{
    fx_init(fx, seed);
    fx->config.stored_from_bytes = FROM;
    fx->config.segment_bytes = 1 << 20;
    assert_int_equal(fx_open(fx), 0);
    struct plog_id id = fx_id(1, 0);
    struct plog *p = store_create(fx->s, &id, fx->now_ms);
    for (int i = 0; i < 200 && !fx->s->stats.stored_bytes; i++) {
        fx_append(fx, p, 1, LARGE, 1, 0);
        fx_drain(fx);
    }
    assert_true(fx->s->stats.stored_bytes > 0);
    return p;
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

static void assert_whole(struct fixture *fx, struct plog *p, int64_t end)
{
    assert_int_equal(plog_stable_offset(p), end);
    struct plog_range r;
    for (int64_t at = 0; at < end; at++) {
        assert_int_equal(plog_read(fx->s, p, at, 1, INT64_MAX, &r, &fx->err), 0);
        assert_true(r.first_offset == at && r.first_batch_bytes > 0);
        assert_int_equal(plog_verify(fx->s, p, &r, &fx->err), 0);
    }
}

static void test_written_once(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 1);
    struct store_stats before, after;
    store_stats(fx.s, &before);
    for (int i = 0; i < 20; i++) {
        fx_append(&fx, p, 1, LARGE, 1, 0);
        fx_append(&fx, p, 1, 10, 1, 0);
        fx_drain(&fx);
    }
    store_stats(fx.s, &after);
    assert_true(after.stored_bytes - before.stored_bytes > 20 * LARGE);
    assert_true(after.group_bytes - before.group_bytes <= 21 * LOG_ALIGN);
    int64_t end = plog_end_offset(p);
    assert_whole(&fx, p, end);
    sim_disk_power_cut_all(fx.sd); /* nothing that is not synced stays */
    p = reopen(&fx);
    assert_whole(&fx, p, end);
    fx_free(&fx);
}

/* Whether so many batches of this size, waiting together, are written once. */
static bool go_once(struct fixture *fx, struct plog *p, int n, size_t bytes)
{
    uint64_t before = fx->s->stats.stored_bytes;
    for (int i = 0; i < n; i++) {
        fx_append(fx, p, 1, bytes, 1, 0);
    }
    fx_drain(fx);
    store_check_invariants(fx->s);
    assert_int_equal(p->waiting_weight, 0);
    return fx->s->stats.stored_bytes > before;
}

static void test_small_batches_need_more(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 7);
    assert_false(go_once(&fx, p, 1, FROM / 2));
    assert_true(go_once(&fx, p, 2, FROM / 2));
    assert_false(go_once(&fx, p, 20, FROM / 5));
    assert_true(go_once(&fx, p, 40, FROM / 5));
    fx_free(&fx);
}

static void test_border_follows_the_syncs(void **state)
{
    (void)state;
    enum { US = 1000, SECONDS = 60 };
    struct fixture fx;
    struct plog *p = open_ready(&fx, 8);
    store_set_sync_ns(fx.s, 100 * US);
    store_set_sync_ns(fx.s, UINT64_MAX); /* one that hung */
    assert_in_range(log_run_least_bytes(fx.s), FROM, 5 * FROM);
    for (int i = 0; i < SECONDS; i++) {
        store_set_sync_ns(fx.s, 2000 * US);
        store_set_sync_ns(fx.s, 0); /* none had the disk to itself */
    }
    assert_in_range(log_run_least_bytes(fx.s), 4 * FROM - 10, 4 * FROM);
    assert_false(go_once(&fx, p, 1, LARGE));
    assert_true(go_once(&fx, p, 2, LARGE));
    store_set_sync_ns(fx.s, 100 * US);
    assert_int_equal(log_run_least_bytes(fx.s), FROM);
    assert_true(go_once(&fx, p, 1, LARGE));
    fx_free(&fx);
}

static void test_others_do_not_wait(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 2);
    struct plog_id id = fx_id(2, 0);
    struct plog *q = store_create(fx.s, &id, fx.now_ms);
    fx_drain(&fx);
    int64_t end = plog_end_offset(p);
    fx_append(&fx, p, 1, LARGE, 1, 0);
    fx_append(&fx, p, 1, 10, 1, 0); /* comes behind the large one, in order */
    fx_append(&fx, q, 1, 10, 1, 0);
    store_flush(fx.s, fx.now_ms, &fx.ops);
    assert_int_equal(fx.s->runs_n, 1);
    assert_int_equal(fx.s->held_n, 0 + 2);
    assert_true(fx.s->commits.touched_n > 0); /* with q's */
    for (size_t i = 0; i < fx.ops.n; i++) {   /* nor is q's write queued behind the large one */
        if (fx.ops.op[i].kind == DISK_WRITE) {
            assert_int_equal(fx.ops.op[i].queue >= DISK_DATA,
                             strstr(fx.ops.op[i].path, "1112") != NULL);
        }
    }
    /* The sync of the large one never comes: q's batch is stable all the same. */
    for (size_t i = 0; i < fx.ops.n; i++) {
        struct disk_ops none = {0};
        if (fx.ops.op[i].queue != DISK_JOURNAL && strstr(fx.ops.op[i].path, "1112")) {
            continue;
        }
        store_done(fx.s, fx.ops.op[i].id, 0, fx.now_ms, &none, NULL, NULL);
        disk_ops_free(&none);
    }
    assert_int_equal(plog_stable_offset(q), 1);
    assert_int_equal(plog_stable_offset(p), end);
    fx_free(&fx);
}

static void test_full_disk(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 3);
    sim_disk_fail(fx.sd, SIM_DISK_WRITE, ".log", 1, ENOSPC, 0);
    int64_t end = plog_end_offset(p);
    fx_append(&fx, p, 1, LARGE, 1, 0);
    fx_drain(&fx);
    assert_int_equal(store_room(fx.s), 0);
    assert_int_equal(plog_stable_offset(p), end);
    assert_int_equal(fx.s->runs_n, 0); /* the journal has it: a deletion need not wait */
    assert_int_equal(fx.s->entries_n, 0);
    sim_disk_fail(fx.sd, 0, NULL, 0, 0, 0);
    fx.now_ms += 2000;
    fx_tick(&fx);
    fx_drain(&fx);
    assert_true(store_room(fx.s) > 0);
    assert_whole(&fx, p, end + 1);
    p = reopen(&fx);
    assert_whole(&fx, p, end + 1);
    fx_free(&fx);
}

static void test_failed_sync(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 4);
    int64_t end = plog_end_offset(p);
    fx_append(&fx, p, 1, LARGE, 1, 0);
    sim_disk_fail(fx.sd, SIM_DISK_SYNC, ".log", 1, EIO, 1);
    fx_drain(&fx);
    assert_true(store_failed(fx.s));
    assert_int_equal(plog_stable_offset(p), end);
    sim_disk_power_cut_all(fx.sd);
    p = reopen(&fx);
    assert_whole(&fx, p, end);
    fx_free(&fx);
}

/* Whether the next large batch is to go past the page cache. */
static bool goes_past(struct fixture *fx, struct plog *p)
{
    bool unread = false;
    fx_append(fx, p, 1, LARGE, 1, 0);
    store_flush(fx->s, fx->now_ms, &fx->ops);
    for (size_t i = 0; i < fx->ops.n; i++) {
        unread |= fx->ops.op[i].unread;
    }
    fx_drain(fx);
    return unread;
}

/* Of 40 such, one every step_ms. */
static int gone_past(struct fixture *fx, struct plog *p, int64_t step_ms)
{
    int n = 0;
    for (int i = 0; i < 40; i++) {
        fx->now_ms += step_ms;
        n += goes_past(fx, p);
    }
    return n;
}

static void test_only_a_flood_goes_past_the_cache(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog *p = open_ready(&fx, 9);
    fx.s->config.bypass_from_bytes = (uint64_t)100 * LARGE; /* a burst: twelve */
    assert_int_equal(gone_past(&fx, p, 11), 0);
    assert_in_range(gone_past(&fx, p, 0), 25, 30);
    assert_in_range(gone_past(&fx, p, 9), 38, 40);
    fx.now_ms += 300;
    assert_false(goes_past(&fx, p));
    fx.s->config.bypass_from_bytes = 0;
    assert_int_equal(gone_past(&fx, p, 0), 0);
    fx_free(&fx);
}

static void test_readers_keep_runs_in_memory(void **state)
{
    (void)state;
    struct fixture fx;
    struct plog_range r;
    struct plog *p = open_ready(&fx, 10);
    fx.s->config.bypass_from_bytes = LARGE;
    assert_true(goes_past(&fx, p));
    for (int follower = 0; follower < 2; follower++) {
        int64_t end = plog_end_offset(p); /* where it finds nothing, and waits for long */
        assert_int_equal(follower ? plog_read_written(fx.s, p, end, LARGE, &r, &fx.err)
                                  : plog_read(fx.s, p, end, LARGE, INT64_MAX, &r, &fx.err),
                         0);
        fx.now_ms += (int64_t)10 * LOG_READER_MS;
        assert_false(goes_past(&fx, p));
        fx.now_ms += LOG_READER_MS - 1;
        assert_false(goes_past(&fx, p));
        fx.now_ms += 1;
        assert_true(goes_past(&fx, p));
    }
    fx_append(&fx, p, 1, 10, 1, 0);
    fx_flush(&fx); /* its write is under way */
    assert_false(goes_past(&fx, p));
    assert_true(goes_past(&fx, p));
    fx_free(&fx);
}

static uint32_t newest_file(struct fixture *fx)
{
    uint32_t version = 0;
    for (int i = 0; i < LOG_SLOTS_MAX; i++) {
        char path[DISK_PATH_MAX];
        uint8_t head[LOG_FILE_HEADER_BYTES];
        struct log_file_header h;
        log_path_journal(i, path);
        struct disk *d = sim_disk_disk(fx->sd);
        if (d->read(d, path, 0, head, sizeof head) == sizeof head &&
            log_file_header_get(head, &h)) {
            version = h.version > version ? h.version : version;
        }
    }
    return version;
}

/* Only a folder that may hold references says so to older programs. */
static void test_version(void **state)
{
    (void)state;
    struct fixture fx;
    open_ready(&fx, 5);
    assert_int_equal(newest_file(&fx), LOG_FORMAT_STORED);
    fx_free(&fx);

    fx_init(&fx, 6);
    fx.config.stored_from_bytes = FROM;
    assert_int_equal(fx_open(&fx), 0);
    struct plog_id id = fx_id(1, 0);
    struct plog *p = store_create(fx.s, &id, fx.now_ms);
    for (int i = 0; i < 300; i++) {
        fx_append(&fx, p, 1, 500, 1, 0);
        fx_drain(&fx);
    }
    assert_int_equal(newest_file(&fx), LOG_FORMAT_VERSION);
    fx_free(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_written_once),
        cmocka_unit_test(test_others_do_not_wait),
        cmocka_unit_test(test_full_disk),
        cmocka_unit_test(test_failed_sync),
        cmocka_unit_test(test_version),
        cmocka_unit_test(test_small_batches_need_more),
        cmocka_unit_test(test_border_follows_the_syncs),
        cmocka_unit_test(test_only_a_flood_goes_past_the_cache),
        cmocka_unit_test(test_readers_keep_runs_in_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
