/* A follower that catches up receives each record once, also with a slow disk or a narrow link. */
#include "trio.h"

#include "broker/fitness.h"
#include "broker/partitions/fetcher.h"

enum { FOLLOWER = 3, MISSED_BYTES = 600 << 10, RECORD_MAX_BYTES = 60 << 10, NARROW = 10 << 10 };

/* Nodes 1 and 2 lead the partitions, and have stored records while the follower was down. */
static struct trio *open_with_backlog(uint64_t seed, int partitions, size_t record_bytes)
{
    static char value[RECORD_MAX_BYTES + 1];
    struct trio *t = trio_new(seed, 3, partitions, 1);
    memset(value, 'x', record_bytes);
    value[record_bytes] = 0;
    trio_crash(t, FOLLOWER, false);
    for (int i = 0; i < partitions; i++) {
        t->part[i].isr = (struct trio_set){.node = {1, 2}, .n = 2};
        t->part[i].partition_epoch++;
        trio_elect(t, i, 1 + i % 2);
    }
    trio_run_ms(t, 100);
    uint64_t client[] = {trio_connect(t, 1, PEER_CLIENT), trio_connect(t, 2, PEER_CLIENT)};
    for (int i = 0; i < (int)(MISSED_BYTES / record_bytes); i++) {
        int part = i % partitions;
        assert_int_equal(trio_put(t, client[part % 2], part, -1, -1, -1, value)->error_code, 0);
    }
    t->response_bytes = 0;
    return t;
}

static struct broker *follower(const struct trio *t)
{
    return t->node[FOLLOWER].broker;
}

static bool is_in_sync(const struct trio *t)
{
    for (int i = 0; i < t->parts_n; i++)
        if (!trio_in_isr(t, i, FOLLOWER))
            return false;
    return true;
}

static void finish(struct trio *t)
{
    TRIO_UNTIL(t, 120000, is_in_sync(t));
    uint64_t stored_bytes = follower(t)->metrics.replica_bytes_in;
    assert_in_range(t->response_bytes, MISSED_BYTES, stored_bytes + stored_bytes / 10);
    assert_int_equal(follower(t)->metrics.replica_failures, 0);
    trio_run_ms(t, 2000);
    for (int i = 0; i < t->parts_n; i++)
        trio_assert_same(t, i);
    trio_free(t);
}

static void test_records_are_received_once(void **state)
{
    static const struct {
        int partitions;
        size_t record_bytes;
        int64_t sync_delay_ms;
    } cases[] = {{1, 20 << 10, 0}, {4, 2 << 10, 0}, {4, RECORD_MAX_BYTES, 0}, {4, 20 << 10, 300}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct trio *t = open_with_backlog(i + 1, cases[i].partitions, cases[i].record_bytes);
        t->sync_delay_ms = cases[i].sync_delay_ms;
        trio_start(t, FOLLOWER);
        finish(t);
    }
}

/* The end of a pause is reported in a second Fetch, while the first one's records are in transit.
 */
static void test_second_fetch_repeats_nothing(void **state)
{
    (void)state;
    struct trio *t = open_with_backlog(5, 4, RECORD_MAX_BYTES);
    t->response_delay_ms = 50;
    trio_start(t, FOLLOWER);
    for (int i = 0; i < 500 && !is_in_sync(t); i++) {
        trio_run_ms(t, 20);
        for (struct fetcher *f = follower(t)->partitions.fetchers; f; f = f->next)
            fetcher_changed(follower(t), f);
    }
    assert_true(is_in_sync(t));
    finish(t);
}

/* The leader would otherwise report an error for it in every response, and never wait. */
static void test_partition_that_leaves_during_the_first_fetch_is_forgotten(void **state)
{
    (void)state;
    struct trio *t = trio_new(10, 3, 4, 1);
    t->response_delay_ms = 10;
    trio_crash(t, 2, false);
    trio_start(t, 2);
    trio_run_ms(t, 5);
    trio_elect(t, 3, 2);
    trio_run_ms(t, 3000);
    uint64_t before = t->node[2].broker->metrics.replica_requests;
    trio_run_ms(t, 1000);
    assert_in_range(t->node[2].broker->metrics.replica_requests - before, 1, 10);
    trio_free(t);
}

static struct trio *open_with_kept_batches(uint64_t seed)
{
    struct trio *t = open_with_backlog(seed, 4, 20 << 10);
    t->sync_delay_ms = 300;
    trio_start(t, FOLLOWER);
    TRIO_UNTIL(t, 10000, fetcher_of(follower(t), 1) && fetcher_of(follower(t), 1)->backlog_n > 0);
    t->sync_delay_ms = 0;
    return t;
}

static void test_kept_batches_end_with_their_epoch(void **state)
{
    (void)state;
    struct trio *t = open_with_kept_batches(6);
    struct fetch_backlog kept = fetcher_of(follower(t), 1)->backlog[0];
    trio_cut(t, FOLLOWER, true);
    trio_elect(t, kept.index, 1);
    trio_run_ms(t, 3000);
    assert_int_equal(trio_end(t, FOLLOWER, kept.index), kept.offset);
    trio_cut(t, FOLLOWER, false);
    TRIO_UNTIL(t, 20000, is_in_sync(t));
    trio_assert_same(t, kept.index);
    trio_free(t);
}

static void test_full_disk_asks_for_no_records(void **state)
{
    (void)state;
    struct trio *t = open_with_kept_batches(7);
    trio_set_full(t, FOLLOWER, true);
    TRIO_UNTIL(t, 3000, fetcher_of(follower(t), 1)->sent_n > 0);
    uint64_t before_bytes = t->response_bytes;
    trio_run_ms(t, 5000);
    assert_in_range(t->response_bytes - before_bytes, 1, 20 << 10);
    trio_set_full(t, FOLLOWER, false);
    TRIO_UNTIL(t, 20000, is_in_sync(t));
    trio_free(t);
}

static uint32_t most_overdue_ms(const struct trio *t)
{
    struct link_faults faults;
    uint32_t most_ms = 0;
    broker_link_faults(follower(t), &faults);
    for (size_t i = 0; i < faults.n; i++)
        most_ms = faults.item[i].overdue_ms > most_ms ? faults.item[i].overdue_ms : most_ms;
    return most_ms;
}

struct delayed_call {
    struct broker_timer start;
    struct peer_call call;
    int16_t error;
};

static void note_error(struct broker *b, struct peer_call *call, int16_t error,
                       struct slice response)
{
    (void)b;
    (void)response;
    OWNER_OF(call, struct delayed_call, call)->error = error;
}

static void send_call(struct broker *b, struct broker_timer *timer)
{
    peer_call(b, &OWNER_OF(timer, struct delayed_call, start)->call,
              &(struct peer_request){.kind = PEER_CALL_COMPARE, .node = 1, .timeout_ms = 1000});
}

/* Calls the leader 1 s after it has begun a response that takes 8 s. */
static struct trio *open_with_narrow_link(uint64_t seed, struct delayed_call *a)
{
    *a = (struct delayed_call){.start.fire = send_call, .call.done = note_error};
    struct trio *t = open_with_backlog(seed, 1, 20 << 10);
    t->link_bytes_per_s = NARROW;
    trio_start(t, FOLLOWER);
    TRIO_UNTIL(t, 2000, t->response_bytes > 6 * (uint64_t)NARROW);
    broker_timer_set(follower(t), &a->start, 1000);
    TRIO_UNTIL(t, 2000, peer_call_is_pending(&a->call));
    return t;
}

static void test_narrow_link_is_alive(void **state)
{
    struct delayed_call a;
    (void)state;
    struct trio *t = open_with_narrow_link(8, &a);
    for (int i = 0; i < 200; i++) {
        assert_int_equal(most_overdue_ms(t), 0);
        trio_run_ms(t, 100);
    }
    assert_int_equal(a.error, WIRE_E_INVALID_REQUEST); /* the leader's response */
    finish(t);
}

static void test_silence_within_a_response_is_noticed(void **state)
{
    struct delayed_call a;
    (void)state;
    struct trio *t = open_with_narrow_link(9, &a);
    trio_run_ms(t, 3000);
    trio_cut(t, FOLLOWER, true);
    TRIO_UNTIL(t, 1100, a.error == WIRE_E_REQUEST_TIMED_OUT);
    TRIO_UNTIL(t, 1100, follower(t)->metrics.replica_failures == 1);
    assert_true(most_overdue_ms(t) >= BROKER_PEER_GRACE_MS);
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_records_are_received_once),
        cmocka_unit_test(test_second_fetch_repeats_nothing),
        cmocka_unit_test(test_partition_that_leaves_during_the_first_fetch_is_forgotten),
        cmocka_unit_test(test_kept_batches_end_with_their_epoch),
        cmocka_unit_test(test_full_disk_asks_for_no_records),
        cmocka_unit_test(test_narrow_link_is_alive),
        cmocka_unit_test(test_silence_within_a_response_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
