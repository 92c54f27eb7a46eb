/* Transaction markers in a replicated partition. The test plays their coordinator. */
#include "../trio.h"

#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/transactions/txn_markers.h"
#include "txn/limits.h"

static bool append_marker(struct trio *t, int64_t number)
{
    struct txn_marker m = {.producer_id = 7, .commit = true, .number = number};
    return markers_append(t->node[1].broker, trio_part(t, 1, 0), &m);
}

static struct trio *open_trio(void)
{
    struct trio *t = trio_new(1, 3, 1, 2);
    trio_run_ms(t, 100);
    assert_int_equal(trio_put(t, trio_connect(t, 1, PEER_CLIENT), 0, -1, -1, -1, "x")->error_code,
                     0);
    return t;
}

/* A crash between the two would lose the markers behind the note. */
static void test_a_follower_writes_its_note_before_its_start(void **state)
{
    (void)state;
    struct trio *t = open_trio();
    const struct plog *copy = trio_part(t, 2, 0)->log;
    int64_t noted = -1;
    assert_true(append_marker(t, 0));
    TRIO_UNTIL(t, 2000, trio_part(t, 1, 0)->high_watermark == 2);
    start_wish(t->node[1].broker, trio_part(t, 1, 0), 2);
    for (int i = 0; i < 10000 && plog_start_wanted(copy) < 2; i++)
        trio_step(t);
    assert_int_equal(plog_start_wanted(copy), 2);
    assert_int_equal(trio_part(t, 2, 0)->noted_offset, 2);
    TRIO_UNTIL(t, 2000, plog_start_offset(copy) == 2);
    assert_non_null(plog_note(copy, &noted).p);
    assert_int_equal(noted, 2);
    trio_free(t);
}

/* The partition's note lists them, and must stay small enough to be written. */
static void test_unreplicated_markers_are_bounded(void **state)
{
    (void)state;
    struct trio *t = open_trio();
    t->refuse_alter = true; /* the followers stay in the ISR */
    trio_cut(t, 1, true);
    for (int i = 0; i < TXN_UNSETTLED_MAX; i++)
        TRIO_UNTIL(t, 5000, append_marker(t, i));
    trio_run_ms(t, 2000);
    assert_false(append_marker(t, TXN_UNSETTLED_MAX));
    trio_cut(t, 1, false);
    TRIO_UNTIL(t, 60000, append_marker(t, TXN_UNSETTLED_MAX));
    trio_free(t);
}

static void put_record(struct trio *t)
{
    int64_t offset = trio_put(t, trio_connect(t, 1, PEER_CLIENT), 0, -1, -1, -1, "x")->base_offset;
    TRIO_UNTIL(t, 2000, trio_part(t, 2, 0)->high_watermark > offset);
}

static void delete_before(struct trio *t, int64_t offset)
{
    start_wish(t->node[1].broker, trio_part(t, 1, 0), offset);
    TRIO_UNTIL(t, 2000, plog_start_offset(trio_part(t, 2, 0)->log) == offset);
}

/* A leader that began its log after the marker reports nothing for the standby's checkpoint. */
static void test_a_deleted_marker_holds_no_readers(void **state)
{
    (void)state;
    struct trio *t = open_trio();
    struct partition *p = trio_part(t, 2, 0);
    assert_true(append_marker(t, 0));
    put_record(t);
    p->checkpoint = (struct partition_checkpoint){.holds = true};
    assert_int_equal(partition_stable_offset(p), 0);
    delete_before(t, 2);
    assert_int_equal(partition_stable_offset(p), 3);
    assert_true(append_marker(t, 1));
    put_record(t);
    assert_int_equal(partition_stable_offset(p), 3);
    trio_free(t);
}

/* Only node 2 knows of the transaction, as if the others had begun their logs after its batches. */
static void open_on_follower(struct trio *t, int64_t producer_id, int64_t first, int64_t last)
{
    struct broker *b = t->node[2].broker;
    txn_outcomes_batch(partition_outcomes(b, trio_part(t, 2, 0)), producer_id, first, last,
                       b->now_ms);
}

static void restart_follower(struct trio *t)
{
    trio_crash(t, 2, false);
    trio_start(t, 2);
    TRIO_UNTIL(t, 5000, trio_part(t, 2, 0) != NULL);
}

static void test_a_deleted_transaction_ends_with_a_failover(void **state)
{
    (void)state;
    struct trio *t = open_trio();
    struct history_change failover = {t->part[0].leader_epoch + 1, HISTORY_BY_FAILOVER, 3, 1000};
    put_record(t);
    put_record(t);
    open_on_follower(t, 7, 0, 0);
    open_on_follower(t, 8, 1, 2);
    delete_before(t, 2);
    trio_run_ms(t, 3000);
    assert_int_equal(partition_open_since(trio_part(t, 2, 0), 7), 0);

    t->change = &failover;
    trio_elect(t, 0, 1);
    TRIO_UNTIL(t, 3000, partition_open_since(trio_part(t, 2, 0), 7) < 0);
    trio_run_ms(t, 3000);
    restart_follower(t);
    assert_int_equal(partition_open_since(trio_part(t, 2, 0), 7), -1);
    trio_run_ms(t, 3000);
    assert_int_equal(partition_open_since(trio_part(t, 2, 0), 8), 1); /* it still has a record */

    /* Transaction 9 begins after the failover, so it will get a marker. */
    put_record(t);
    open_on_follower(t, 9, 3, 3);
    delete_before(t, 4);
    TRIO_UNTIL(t, 3000, partition_open_since(trio_part(t, 2, 0), 8) < 0);
    assert_int_equal(partition_open_since(trio_part(t, 2, 0), 9), 3);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_follower_writes_its_note_before_its_start),
        cmocka_unit_test(test_unreplicated_markers_are_bounded),
        cmocka_unit_test(test_a_deleted_marker_holds_no_readers),
        cmocka_unit_test(test_a_deleted_transaction_ends_with_a_failover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
