/* Transactions against the limits of a partition's log: its note, its start, compaction, and the
 * size of the journal. */
#include "../transactional.h"

#include "broker/partitions/transactions/stable.h"
#include "log/clean.h"
#include "txn/limits.h"

static struct plog *log_of(struct world *w)
{
    return topic_by_name(world_broker(w), SLICE_LIT(T))->partition[0]->log;
}

static struct world *crowded_world(bool large_journal, int32_t partitions)
{
    struct world *w = world_new(&(struct world_options){.seed = 1,
                                                        .governance_off = true,
                                                        .groups_partitions = 1,
                                                        .large_journal = large_journal,
                                                        .unchecked = true});
    client_create_topic(w, world_connect(w), T, partitions);
    return w;
}

/* Leaves n further transactions open in partition 0. */
static void open_many(struct app a, int n, int batches)
{
    char id[16];
    a.id = id;
    for (int i = 0; i < n; i++, world_forget(a.w)) {
        (void)snprintf(id, sizeof id, "%d", i);
        assert_int_equal(init(&a, 900000, false), 0);
        assert_int_equal(add(&a, T, 0), 0);
        for (int k = 0; k < batches; k++)
            assert_int_equal(put(&a, T, 0, "x"), 0);
    }
}

/* With all five batches of each producer the note would not fit into the journal. */
static void test_a_large_note_is_shortened(void **state)
{
    (void)state;
    struct world *w = crowded_world(false, 1);
    int64_t noted = -1;
    open_many(producer(w, "first"), 700, 5);
    world_sleep_ms(w, 4000);
    assert_non_null(plog_note(log_of(w), &noted).p);
    assert_int_equal(noted, 700 * 5);
    world_free(w);
}

static void test_the_oldest_open_transaction_repeats_a_batch_after_a_crash(void **state)
{
    (void)state;
    struct world *w = crowded_world(true, 1);
    struct app first = producer(w, "first");
    assert_int_equal(init(&first, 900000, false), 0);
    write_to(&first, 0, "1");
    open_many(first, TXN_PRODUCERS_KEPT + 1, 1);
    world_sleep_ms(w, 4000);
    restart(&first);
    world_run_ms(w, 1000);
    int64_t before = plog_end_offset(log_of(w));
    first.sequence[0] = 0;
    assert_int_equal(put(&first, T, 0, "1"), 0);
    assert_int_equal(plog_end_offset(log_of(w)), before);
    world_free(w);
}

static void test_open_transactions_are_bounded(void **state)
{
    (void)state;
    struct world *w = crowded_world(false, 1);
    struct app first = producer(w, "first"), late = producer(w, "late");
    assert_int_equal(init(&first, 900000, false), 0);
    write_to(&first, 0, "1");
    open_many(first, TXN_OPEN_MAX - 1, 1);
    assert_int_equal(add(&late, T, 0), 0);
    assert_int_equal(put(&late, T, 0, "2"), WIRE_E_NOT_ENOUGH_REPLICAS); /* clients retry */
    assert_int_equal(put(&first, T, 0, "1"), 0);
    assert_int_equal(end(&first, true), 0);
    world_run_ms(w, 100);
    assert_int_equal(put(&late, T, 0, "2"), 0);
    world_free(w);
}

/* The note says that a transaction is open, and its marker is deleted. Wherever the power fails,
 * the transaction must not be open again afterwards. */
static void test_the_log_start_never_passes_the_note(void **state)
{
    (void)state;
    struct wire_delete_records_request_partition part = {.offset = 2};
    struct wire_delete_records_request_topic t = {
        .name = SLICE_LIT(T), .partitions = &part, .partitions_n = 1};
    struct wire_delete_records_request req = {.topics = &t, .topics_n = 1, .timeout_ms = 5000};
    int deleted = 0;
    for (int steps = 0; steps < 30; steps++) {
        struct world *w = open_world(2);
        struct app a = producer(w, "a");
        write_to(&a, 0, "1");
        world_sleep_ms(w, 4000);
        assert_int_equal(end(&a, true), 0);
        assert_string_equal(seen(w, T, 0), "1");
        world_send(w, a.conn, WIRE_DELETE_RECORDS, 2, &req);
        for (int i = 0; i < steps && plog_start_offset(log_of(w)) == 0; i++)
            world_step(w);
        world_crash(w);
        world_start(w, NULL);
        deleted += plog_start_offset(log_of(w)) == 2;
        const struct partition *p = topic_by_name(world_broker(w), SLICE_LIT(T))->partition[0];
        assert_int_equal(partition_open_since(p, a.producer_id), -1);
        world_free(w);
    }
    assert_in_range(deleted, 1, 29);
}

static int32_t aborts_reported(const struct app *a)
{
    struct wire_fetch_request_partition part = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = {
        .topic = SLICE_LIT(T), .partitions = &part, .partitions_n = 1};
    struct wire_fetch_request req = wire_fetch_request_default;
    part.partition_max_bytes = 1 << 20;
    req.isolation_level = 1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_fetch_response *r =
        world_call(a->w, world_connect(a->w), WIRE_FETCH, 11, &req);
    assert_true(r->responses[0].partitions[0].records.n > 0);
    return r->responses[0].partitions[0].aborted_transactions_n;
}

/* A reader that is told of an abort skips the producer's records until it meets the marker. */
static void test_an_abort_whose_marker_was_compacted_is_not_reported(void **state)
{
    (void)state;
    struct world *w = world_new(
        &(struct world_options){.seed = 3, .governance_off = true, .groups_partitions = 1});
    struct app a = producer(w, "a");
    struct wire_create_topics_request_config config[] = {
        {.name = SLICE_LIT("cleanup.policy"), .value = SLICE_LIT("compact")},
        {.name = SLICE_LIT("max.compaction.lag.ms"), .value = SLICE_LIT("1000")},
        {.name = SLICE_LIT("delete.retention.ms"), .value = SLICE_LIT("1000")}};
    struct wire_create_topics_request_topic t = {.name = SLICE_LIT(T),
                                                 .num_partitions = 1,
                                                 .replication_factor = 1,
                                                 .configs = config,
                                                 .configs_n = 3};
    const struct wire_create_topics_response *r = world_call(
        w, a.conn, WIRE_CREATE_TOPICS, 7,
        &(struct wire_create_topics_request){.topics = &t, .topics_n = 1, .timeout_ms = 5000});
    assert_int_equal(r->topics[0].error_code, 0);
    a.key = "k";
    write_to(&a, 0, "x");
    assert_int_equal(end(&a, false), 0);
    for (int i = 0; i <= TXN_BATCHES; i++) /* compaction keeps a producer's last batches */
        write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    assert_int_equal(aborts_reported(&a), 1);
    for (int s = 0; s < 300 && plog_purged_offset(log_of(w)) < 2; s++)
        world_run_ms(w, 1000);
    assert_true(plog_purged_offset(log_of(w)) >= 2);
    assert_true(aborts_reported(&a) <= 0);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

/* The coordinator's record lists the partitions, and must fit into the journal. */
static void test_partitions_of_a_transaction_fit_a_small_journal(void **state)
{
    (void)state;
    enum { PARTITIONS = 1000 };
    struct world *w = crowded_world(false, PARTITIONS);
    struct app a = producer(w, "a");
    int16_t error = 0;
    int32_t added = 0;
    while (added < PARTITIONS && (error = add(&a, T, added)) == 0)
        added++;
    assert_int_equal(error, WIRE_E_POLICY_VIOLATION);
    assert_true(added > 500);
    assert_int_equal(put(&a, T, 0, "1"), 0);
    assert_int_equal(end(&a, true), 0);
    world_run_ms(w, 5000);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_large_note_is_shortened),
        cmocka_unit_test(test_the_oldest_open_transaction_repeats_a_batch_after_a_crash),
        cmocka_unit_test(test_open_transactions_are_bounded),
        cmocka_unit_test(test_the_log_start_never_passes_the_note),
        cmocka_unit_test(test_an_abort_whose_marker_was_compacted_is_not_reported),
        cmocka_unit_test(test_partitions_of_a_transaction_fit_a_small_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
