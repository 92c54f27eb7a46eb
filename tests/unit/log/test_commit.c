/* Overlapping and deferred syncs of the journal, and the pace of checkpoints. */
#include "log/reconstruct_state.h"
#include "log_fixture.h"

#include "base/codec.h"
#include "wire/batch.h"

enum { SLOW_NS = 3000000, HELD_MAX = 128 };

static struct fixture fx;
static struct disk_op held[HELD_MAX]; /* syncs that the test completes itself */
static size_t held_n;

static int setup(void **state)
{
    (void)state;
    fx_init(&fx, 1);
    fx.config.stored_from_bytes = 0;
    held_n = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fx_free(&fx);
    return 0;
}

/* Executes everything except the operations of the queues [first, end). */
static void run_except(int first, int end)
{
    uint64_t id;
    int status;
    for (;;) {
        store_flush(fx.s, fx.now_ms, &fx.ops);
        store_check_invariants(fx.s);
        for (size_t i = 0; i < fx.ops.n; i++) {
            const struct disk_op *op = &fx.ops.op[i];
            bool is_held = (int)op->queue >= first && (int)op->queue < end && op->id &&
                           (op->kind != DISK_WRITE || first != DISK_JOURNAL_SYNC);
            assert_true(held_n < HELD_MAX);
            if (is_held)
                held[held_n++] = *op;
            else
                sim_disk_submit_one(fx.sd, op);
        }
        fx.ops.n = 0;
        if (!sim_disk_step(fx.sd, &id, &status))
            return;
        store_done(fx.s, id, status, fx.now_ms, &fx.ops, NULL, NULL);
    }
}

static void run_without_journal_syncs(void)
{
    run_except(DISK_JOURNAL_SYNC, DISK_CHECKPOINT_SYNC);
}

static void release(size_t i)
{
    sim_disk_submit_one(fx.sd, &held[i]);
    memmove(&held[i], &held[i + 1], (--held_n - i) * sizeof *held);
    fx.now_ms += 3;
}

static struct plog *create(int topic, bool defers_sync)
{
    struct plog_id id = fx_id(topic, 0);
    struct plog *p = store_create(fx.s, &id, fx.now_ms);
    plog_set_settings(p, &(struct plog_settings){-1, -1, .defers_sync = defers_sync});
    fx_drain(&fx);
    return p;
}

static void append(struct plog *p)
{
    fx_append(&fx, p, 1, 100, fx.now_ms, 0);
    run_without_journal_syncs();
}

static int64_t end_after_opening(int topic)
{
    struct plog_id id = fx_id(topic, 0);
    if (fx_open(&fx))
        fail_msg("%s", fx.err.msg);
    return plog_end_offset(store_find(fx.s, &id));
}

static struct plog *open_on_slow_disk(void)
{
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = create(1, false);
    store_set_sync_ns(fx.s, SLOW_NS);
    return p;
}

static void test_a_fast_disk_writes_and_syncs_in_one_operation(void **state)
{
    (void)state;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = create(1, false);
    store_set_sync_ns(fx.s, 100000);
    append(p);
    assert_int_equal(held_n, 0);
    assert_int_equal(plog_stable_offset(p), 1);
}

static void test_a_record_does_not_wait_for_the_previous_sync(void **state)
{
    (void)state;
    struct plog *p = open_on_slow_disk();
    for (int i = 0; i < DISK_JOURNAL_SYNCS_N + 2; i++)
        append(p);
    assert_int_equal(held_n, DISK_JOURNAL_SYNCS_N);
    assert_int_equal(plog_written_offset(p), DISK_JOURNAL_SYNCS_N);
    release(1); /* it could have missed the error of the first */
    run_without_journal_syncs();
    assert_int_equal(plog_stable_offset(p), 0);
    release(0);
    run_without_journal_syncs();
    assert_int_equal(plog_stable_offset(p), 2);
    assert_int_equal(held_n, DISK_JOURNAL_SYNCS_N - 1); /* the last two share a group */
    assert_int_equal(plog_written_offset(p), DISK_JOURNAL_SYNCS_N + 2);
}

/* Three groups in flight, of which the first is then lost. Returns its position. */
static uint64_t write_three_groups(struct plog *p)
{
    uint64_t position = fx.s->journal.position;
    for (int i = 0; i < 3; i++)
        append(p);
    return position;
}

static void test_a_gap_among_unsynced_groups_is_a_torn_tail(void **state)
{
    (void)state;
    uint64_t position = write_three_groups(open_on_slow_disk());
    fx_close(&fx);
    assert_true(sim_disk_zero(fx.sd, "journal/0000.jnl", position, LOG_ALIGN));
    assert_int_equal(end_after_opening(1), 0);
}

static void test_a_gap_below_a_known_sync_is_damage(void **state)
{
    (void)state;
    struct plog *p = open_on_slow_disk();
    uint64_t position = write_three_groups(p);
    release(0);
    run_without_journal_syncs();
    append(p);
    fx_close(&fx);
    assert_true(sim_disk_zero(fx.sd, "journal/0000.jnl", position, LOG_ALIGN));
    assert_int_equal(fx_open(&fx), ERR_CORRUPT);
}

static void test_reconstruction_ignores_discarded_groups(void **state)
{
    (void)state;
    uint64_t position = write_three_groups(open_on_slow_disk());
    fx_close(&fx);
    assert_true(sim_disk_zero(fx.sd, "journal/0000.jnl", position, LOG_ALIGN));
    assert_int_equal(end_after_opening(1), 0);
    struct plog_id id = fx_id(1, 0);
    fx_append(&fx, store_find(fx.s, &id), 5, 3000, fx.now_ms, 0);
    fx_drain(&fx);
    fx_close(&fx);
    struct journal_hints hints;
    assert_int_equal(log_hints_read(sim_disk_disk(fx.sd), &hints, &fx.err), 0);
    assert_int_equal(hints.hint[0]->end, 5);
    log_hints_free(&hints);
}

static void test_a_deferred_batch_is_stable_before_its_sync(void **state)
{
    (void)state;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *deferring = create(1, true), *syncing = create(2, false);
    append(deferring);
    assert_int_equal(plog_stable_offset(deferring), 1);
    assert_int_equal(plog_durable_offset(deferring), 0);
    assert_int_equal(held_n, 0);
    assert_int_equal(store_sync_deadline_ms(fx.s), fx.now_ms + LOG_DEFERRED_SYNC_MS);
    append(syncing);
    append(deferring);
    assert_int_equal(plog_stable_offset(syncing), 0);
    assert_int_equal(plog_stable_offset(deferring), 2);
    release(0);
    run_without_journal_syncs();
    assert_int_equal(plog_stable_offset(syncing), 1);
    assert_true(store_has_deferred(fx.s));
    fx.now_ms = store_sync_deadline_ms(fx.s);
    fx_drain(&fx);
    assert_false(store_has_deferred(fx.s));
    assert_int_equal(plog_durable_offset(deferring), 2);
}

static void test_a_hung_sync_stops_deferred_batches(void **state)
{
    (void)state;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = create(1, true);
    append(p);
    fx.now_ms += LOG_DEFERRED_SYNC_MS;
    append(p);
    fx.now_ms += LOG_DEFERRED_STALL_MS;
    append(p);
    assert_int_equal(plog_stable_offset(p), 2);
}

static void test_a_transaction_is_never_deferred(void **state)
{
    (void)state;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = create(1, true);
    store_set_sync_ns(fx.s, SLOW_NS);
    struct buf *b = fx_batch(1, 100, fx.now_ms, 0, 1);
    be16_put(b->data + LOG_BATCH_CRC_FROM, 0x10);
    wire_batch_set_crc(b->data, b->n);
    fx_append_buf(&fx, p, b, 1, fx.now_ms);
    buf_unref(b);
    run_without_journal_syncs();
    append(p);
    assert_int_equal(plog_stable_offset(p), 0);
    assert_int_equal(held_n, 2);
}

/* Producers offer more than the disk can take, while one file is synced at each step. */
static void test_a_long_checkpoint_slows_producers_evenly(void **state)
{
    (void)state;
    enum { LOGS = 400, STEPS = 1500, LONGEST_PAUSE = 40 };
    fx.config.journal_file_bytes = 512 << 10;
    fx.config.journal_total_bytes = 4 << 20;
    fx.config.segment_bytes = 1 << 20;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *log[LOGS];
    for (int i = 0; i < LOGS; i++) {
        struct plog_id id = fx_id(1, i);
        log[i] = store_create(fx.s, &id, fx.now_ms);
    }
    size_t next = 0, most_syncs = 0;
    int pause = 0, longest = 0;
    for (int step = 0; step < STEPS; step++) {
        uint64_t lsn = fx.s->journal.lsn;
        for (int i = 0; i < 8 && store_room(fx.s) > 2000; i++)
            fx_append(&fx, log[next++ % LOGS], 1, 1000, fx.now_ms, 0);
        run_except(DISK_CHECKPOINT_SYNC, DISK_DATA);
        most_syncs = held_n > most_syncs ? held_n : most_syncs;
        if (held_n)
            release(0);
        pause = fx.s->journal.lsn == lsn ? pause + 1 : 0;
        longest = pause > longest ? pause : longest;
    }
    assert_int_equal(most_syncs, DISK_CHECKPOINT_SYNCS_N);
    assert_true(fx.s->stats.checkpoints >= 2 && fx.s->stats.paced_ms > 0);
    assert_in_range(longest, 1, LONGEST_PAUSE);
}

static void test_the_small_first_file_is_not_used_again(void **state)
{
    (void)state;
    fx.config.journal_file_bytes = LOG_FIRST_FILE_BYTES + (1 << 20);
    fx.config.journal_total_bytes = 4 * fx.config.journal_file_bytes;
    fx.config.segment_bytes = 64 << 20;
    assert_int_equal(fx_open(&fx), 0);
    struct plog *p = create(1, false);
    const struct log_journal *j = &fx.s->journal;
    while (j->lsn < 3 * fx.config.journal_file_bytes) {
        fx_append(&fx, p, 1, 16000, fx.now_ms, 0);
        fx_drain(&fx);
        if (j->lsn > LOG_FIRST_FILE_BYTES)
            assert_int_equal(j->slot[j->current].capacity, fx.config.journal_file_bytes);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_fast_disk_writes_and_syncs_in_one_operation),
        TEST(test_a_record_does_not_wait_for_the_previous_sync),
        TEST(test_a_gap_among_unsynced_groups_is_a_torn_tail),
        TEST(test_a_gap_below_a_known_sync_is_damage),
        TEST(test_reconstruction_ignores_discarded_groups),
        TEST(test_a_deferred_batch_is_stable_before_its_sync),
        TEST(test_a_hung_sync_stops_deferred_batches),
        TEST(test_a_transaction_is_never_deferred),
        TEST(test_a_long_checkpoint_slows_producers_evenly),
        TEST(test_the_small_first_file_is_not_used_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
