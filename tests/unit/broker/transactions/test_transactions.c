/* Transactions on one broker, request by request: what is seen when, who is fenced, what a crash
 * and a time-out leave behind. */
#include "../transactional.h"

#include "broker/limits.h"

static void test_all_or_nothing(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    struct app a = producer(w, "a"), b = producer(w, "b");
    write_to(&a, 0, "1");
    write_to(&a, 1, "2");
    write_to(&b, 0, "3");
    assert_int_equal(client_produce_text(w, a.conn, T, 0, "4").error, 0);
    assert_int_equal(end(&b, true), 0);
    assert_string_equal(seen(w, T, 0), ""); /* all wait for the oldest */
    assert_int_equal(end(&a, false), 0);
    assert_int_equal(end(&a, false), 0);
    assert_int_equal(end(&a, true), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(end(&b, false), WIRE_E_INVALID_TXN_STATE);
    write_to(&a, 0, "5");
    write_to(&a, 1, "6");
    assert_int_equal(end(&a, true), 0);
    for (int life = 0; life < 2; life++, restart(&a)) {
        assert_string_equal(seen(w, T, 0), "345");
        assert_string_equal(seen(w, T, 1), "6");
    }
    world_free(w);
}

static void test_only_what_was_added(void **state)
{
    (void)state;
    struct world *w = open_world(2);
    struct app a = producer(w, "a");
    assert_int_equal(put(&a, T, 0, "x"), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(add(&a, T, 3), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(add(&a, VIEW_GROUPS_TOPIC, 0), WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    write_to(&a, 0, "1");
    assert_int_equal(put(&a, T, 1, "x"), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(commit_offset(&a, 5, -1, false), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(end(&a, true), 0);
    assert_int_equal(put(&a, T, 0, "late"), WIRE_E_INVALID_TXN_STATE); /* KAFKA-14402 */
    write_to(&a, 1, "2");
    assert_int_equal(put(&a, T, 0, "late"), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(end(&a, true), 0);
    assert_int_equal(client_produce_text(w, a.conn, T, 0, "3").error, 0);
    assert_string_equal(seen(w, T, 0), "13");
    world_free(w);
}

static void test_fencing(void **state)
{
    (void)state;
    struct world *w = open_world(3);
    struct app old = producer(w, "a");
    write_to(&old, 0, "x");
    struct app now = producer(w, "a");
    assert_true(now.producer_id == old.producer_id && now.epoch > old.epoch);
    assert_int_equal(put(&old, T, 0, "x"), WIRE_E_INVALID_PRODUCER_EPOCH);
    assert_int_equal(put(&old, T, 1, "x"), WIRE_E_INVALID_PRODUCER_EPOCH);
    assert_int_equal(add(&old, T, 0), WIRE_E_PRODUCER_FENCED);
    assert_int_equal(end(&old, true), WIRE_E_PRODUCER_FENCED);
    assert_int_equal(init(&old, 60000, true), WIRE_E_PRODUCER_FENCED);
    struct app retry = now;
    assert_int_equal(init(&now, 60000, true), 0);
    assert_int_equal(init(&retry, 60000, true), 0); /* the answer was lost */
    assert_int_equal(retry.epoch, now.epoch);
    assert_int_equal(init(&retry, 900001, false), WIRE_E_INVALID_TRANSACTION_TIMEOUT);
    write_to(&now, 0, "1");
    assert_int_equal(end(&now, true), 0);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

static void test_id_zero_is_none(void **state)
{
    (void)state;
    struct world *w = open_world(3);
    struct app other = producer(w, "other"), first = {w, other.conn, .id = "a"}, second = first;
    assert_int_equal(init(&first, 60000, true), 0);
    assert_int_equal(init(&second, 60000, true), 0);
    assert_int_equal(second.epoch, first.epoch + 1);
    world_free(w);
}

static void fetch_committed(struct world *w, uint64_t conn, int64_t offset, int32_t max_bytes)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = {
        .topic = SLICE_LIT(T), .partitions = &p, .partitions_n = 1};
    struct wire_fetch_request req = wire_fetch_request_default;
    p.fetch_offset = offset;
    p.partition_max_bytes = max_bytes;
    req.topics = &t;
    req.topics_n = req.min_bytes = 1;
    req.isolation_level = 1;
    req.max_wait_ms = 30000;
    world_send(w, conn, WIRE_FETCH, 12, &req);
}

static int64_t list_committed(struct world *w, uint64_t conn, int64_t timestamp)
{
    struct wire_list_offsets_request_partition p = {.current_leader_epoch = -1,
                                                    .timestamp = timestamp};
    struct wire_list_offsets_request_topic t = {SLICE_LIT(T), &p, 1};
    struct wire_list_offsets_request req = {
        .replica_id = -1, .isolation_level = 1, .topics = &t, .topics_n = 1};
    const struct wire_list_offsets_response *r = world_call(w, conn, WIRE_LIST_OFFSETS, 7, &req);
    return r->topics[0].partitions[0].offset;
}

/* Who reads committed records waits behind an open transaction, and is told of the aborted ones
 * within what it gets, not of all that follow. */
static void test_readers_wait(void **state)
{
    (void)state;
    struct world *w = open_world(3);
    struct app p = producer(w, "a");
    uint64_t c = world_connect(w);
    fetch_committed(w, c, 0, 1 << 20);
    write_to(&p, 0, "open");
    client_produce_text(w, p.conn, T, 0, "behind it");
    world_run_ms(w, 100);
    assert_null(world_poll(w, c));
    assert_int_equal(list_committed(w, p.conn, -1), 0);
    assert_int_equal(list_committed(w, p.conn, 0), -1);
    assert_int_equal(list_committed(w, p.conn, -3), -1);
    assert_int_equal(end(&p, false), 0);
    world_run_ms(w, 100);
    const struct wire_fetch_response *r = world_poll(w, c);
    assert_non_null(r);
    assert_int_equal(r->responses[0].partitions[0].last_stable_offset, 3);
    assert_int_equal(r->responses[0].partitions[0].aborted_transactions_n, 1);
    assert_int_equal(list_committed(w, p.conn, 0), 0);
    for (int i = 0; i < 3; i++) {
        write_to(&p, 0, "aborted");
        assert_int_equal(end(&p, false), 0);
    }
    world_run_ms(w, 100);
    fetch_committed(w, c, 5, 1);
    r = world_receive(w, c);
    assert_int_equal(r->responses[0].partitions[0].aborted_transactions_n, 1);
    assert_int_equal(r->responses[0].partitions[0].aborted_transactions[0].first_offset, 5);
    world_free(w);
}

static void test_late_end_by_an_older_connection(void **state)
{
    (void)state;
    struct world *w = open_world(4);
    struct app a = producer(w, "a"), late = a;
    a.conn = world_connect(w);
    write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    write_to(&a, 0, "x");
    assert_int_equal(end(&late, true), WIRE_E_NETWORK_EXCEPTION);
    assert_int_equal(end(&a, false), 0);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

static void test_time_out(void **state)
{
    (void)state;
    for (int crashes = 0; crashes < 2; crashes++) {
        struct world *w = open_world(5);
        struct app a = producer(w, "a");
        write_to(&a, 0, "1");
        assert_int_equal(end(&a, true), 0);
        write_to(&a, 0, "x"); /* no record says that this one has begun */
        if (crashes)
            restart(&a);
        assert_int_equal(client_produce_text(w, a.conn, T, 0, "2").error, 0);
        world_sleep_ms(w, 59000);
        assert_string_equal(seen(w, T, 0), "1");
        world_sleep_ms(w, 2000);
        assert_string_equal(seen(w, T, 0), "12");
        assert_int_equal(end(&a, true), WIRE_E_PRODUCER_FENCED);
        assert_int_equal(init(&a, 60000, true), 0);
        world_free(w);
    }
}

/* The next coordinator cannot know whether another transaction has begun. */
static void test_crash_between_transactions(void **state)
{
    (void)state;
    struct world *w = open_world(6);
    struct app a = producer(w, "a");
    write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    restart(&a);
    assert_int_equal(end(&a, false), WIRE_E_INVALID_TXN_STATE);
    write_to(&a, 0, "2");
    assert_int_equal(end(&a, true), 0);
    restart(&a);
    world_sleep_ms(w, 120000);
    write_to(&a, 0, "3"); /* who had nothing open is not fenced */
    assert_int_equal(end(&a, true), 0);
    write_to(&a, 0, "x");
    restart(&a);
    assert_int_equal(end(&a, false), 0);
    write_to(&a, 0, "4");
    restart(&a);
    assert_int_equal(put(&a, T, 0, "5"), 0);
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "12345");
    world_free(w);
}

static void test_offsets(void **state)
{
    (void)state;
    struct world *w = open_world(7);
    struct app a = producer(w, "a");
    assert_int_equal(commit_offset(&a, 5, 3, true), WIRE_E_ILLEGAL_GENERATION);
    assert_int_equal(commit_offset(&a, 5, -1, true), 0);
    for (int life = 0; life < 2; life++, restart(&a)) {
        assert_int_equal(offset(w, false), -1);
        assert_int_equal(offset(w, true), -WIRE_E_UNSTABLE_OFFSET_COMMIT);
    }
    assert_int_equal(end(&a, true), 0);
    assert_int_not_equal(offset(w, true), -1);
    assert_int_equal(commit_offset(&a, 9, -1, true), 0);
    assert_int_equal(end(&a, false), 0);
    restart(&a);
    assert_int_equal(offset(w, true), 5);
    world_free(w);
}

/* Enough that the log of the coordinator is rewritten, and that markers carry the index. */
static void test_many(void **state)
{
    (void)state;
    enum { ROUNDS = 1200 };
    struct world *w = open_world(8);
    char id[1000] = {0}, wanted[ROUNDS] = {0};
    memset(id, 'a', sizeof id - 1);
    struct app a = producer(w, id), open = producer(w, "c");
    assert_int_equal(init(&open, 900000, false), 0);
    write_to(&open, 1, "1");
    assert_int_equal(commit_offset(&open, 7, -1, true), 0);
    for (size_t i = 0, n = 0; i < ROUNDS; i++) {
        bool commit = i % 3 == 0;
        write_to(&a, 0, commit ? "c" : "x");
        assert_int_equal(end(&a, commit), 0);
        if (commit)
            wanted[n++] = 'c';
        world_forget(w);
    }
    world_sleep_ms(w, 4000);
    assert_true(
        client_list_offset(w, a.conn, VIEW_GROUPS_TOPIC, group_shard_of(slice_str(id), 2), -2) > 0);
    assert_int_equal(group_shard_of(slice_str(id), 2), group_shard_of(SLICE_LIT("c"), 2));
    assert_int_equal(group_shard_of(slice_str(id), 2), group_shard_of(SLICE_LIT("g"), 2));
    restart(&open);
    assert_string_equal(seen(w, T, 0), wanted);
    assert_int_equal(end(&open, true), 0);
    assert_string_equal(seen(w, T, 1), "1");
    assert_int_equal(offset(w, true), 7);
    world_free(w);
}

/* Their note once was larger than the journal takes. */
static void test_ten_thousand_are_open(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){
        .seed = 12, .governance_off = true, .groups_partitions = 1, .unchecked = true});
    struct app first = producer(w, "first"), a = first;
    client_create_topic(w, a.conn, T, 1);
    assert_int_equal(init(&first, 900000, false), 0);
    write_to(&first, 0, "1");
    char id[16];
    for (int i = 0; i < 10000; i++, world_forget(w)) {
        (void)snprintf(id, sizeof id, "%d", i);
        a.id = id;
        assert_int_equal(init(&a, 900000, false), 0);
        write_to(&a, 0, "x");
        for (int k = 0; k < 4 && i > 5000; k++)
            assert_int_equal(put(&a, T, 0, "x"), 0);
    }
    world_sleep_ms(w, 4000);
    restart(&first);
    assert_int_equal(end(&first, true), 0);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

static void test_a_permit_is_of_one_id(void **state)
{
    (void)state;
    struct world *w = open_world(13);
    struct app a = producer(w, "a"), b = producer(w, "b");
    write_to(&a, 0, "1");
    a.id = b.id;
    assert_int_equal(put(&a, T, 0, "x"), WIRE_E_INVALID_PRODUCER_ID_MAPPING);
    world_free(w);
}

static struct world *governed_world(const char *mode)
{
    struct world *w = world_new(&(struct world_options){.seed = 9, .groups_partitions = 2});
    world_apply(w, arena_printf(world_arena(w),
                                "[{\"kind\":\"Team\",\"name\":\"a\"},{\"kind\":\"Producer\","
                                "\"name\":\"p\",\"team\":\"a\","
                                "\"topics\":[\"t\"],\"principals\":[\"anonymous\"]},{\"kind\":"
                                "\"Topic\",\"name\":\"t\",\"team\":\"a\","
                                "\"mode\":\"%s\",\"value\":{\"format\":\"json\",\"schema\":{"
                                "\"type\":\"number\"}},\"partitions\":1}]",
                                mode));
    return w;
}

static void test_a_refused_record_dooms(void **state)
{
    (void)state;
    struct world *w = governed_world("enforce");
    struct app a = producer(w, "a");
    write_to(&a, 0, "1");
    assert_int_equal(put(&a, T, 0, "true"), WIRE_E_INVALID_RECORD);
    restart(&a);
    assert_int_equal(end(&a, true), WIRE_E_INVALID_TXN_STATE);
    assert_int_equal(end(&a, false), 0);
    write_to(&a, 0, "2");
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "2");
    world_free(w);
}

/* As librdkafka does it: the sequence numbers of a rejected batch are not used again. */
static void reject_and_count_on(struct app *a)
{
    assert_int_equal(add(a, T, 0), 0);
    assert_int_equal(put(a, T, 0, "true"), WIRE_E_INVALID_RECORD);
    a->sequence[0]++;
}

static void test_the_next_transaction_follows_a_rejected_batch(void **state)
{
    (void)state;
    struct world *w = governed_world("enforce");
    /* A producer that the partition does not know, then one with a new epoch. */
    for (int life = 0; life < 2; life++) {
        struct app a = producer(w, "a");
        for (int rejected = 1; rejected <= 2; rejected++) {
            for (int i = 0; i < rejected; i++) {
                reject_and_count_on(&a);
                assert_int_equal(end(&a, false), 0);
            }
            write_to(&a, 0, "1");
            assert_int_equal(end(&a, true), 0);
        }
    }
    assert_string_equal(seen(w, T, 0), "1111");
    world_free(w);
}

static void test_only_the_rejected_sequences_may_be_missing(void **state)
{
    (void)state;
    struct world *w = governed_world("enforce");
    struct app a = producer(w, "a");
    write_to(&a, 0, "1");
    reject_and_count_on(&a);
    /* Sent behind it, by a client that may yet use both numbers again. */
    assert_int_equal(put(&a, T, 0, "2"), WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER);
    assert_int_equal(end(&a, false), 0);
    assert_int_equal(add(&a, T, 0), 0);
    a.sequence[0] = 3;
    assert_int_equal(put(&a, T, 0, "3"), WIRE_E_NOT_LEADER_OR_FOLLOWER);
    /* The client does use them again, and its first batch is told to come again. */
    a.sequence[0] = 1;
    world_set_space(w, 0, 1 << 20);
    assert_int_equal(put(&a, T, 0, "4"), WIRE_E_NOT_ENOUGH_REPLICAS);
    world_set_space(w, 1U << 30, 1 << 20);
    a.sequence[0] = 2;
    assert_int_equal(put(&a, T, 0, "5"), WIRE_E_NOT_ENOUGH_REPLICAS);
    a.sequence[0] = 1;
    assert_int_equal(put(&a, T, 0, "4"), 0);
    assert_int_equal(put(&a, T, 0, "5"), 0);
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "45");
    world_free(w);
}

/* aiokafka skips the numbers of all batches that have failed. */
static void test_the_next_transaction_follows_after_a_restart(void **state)
{
    (void)state;
    struct world *w = governed_world("enforce");
    struct app a = producer(w, "a");
    write_to(&a, 0, "1");
    reject_and_count_on(&a);
    assert_int_equal(put(&a, T, 0, "2"), WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER);
    a.sequence[0]++;
    assert_int_equal(end(&a, false), 0);
    restart(&a);
    world_run_ms(w, BROKER_GAP_MS);
    assert_int_equal(add(&a, T, 0), 0);
    assert_int_equal(put(&a, T, 0, "3"), WIRE_E_NOT_LEADER_OR_FOLLOWER);
    world_run_ms(w, BROKER_GAP_UNKNOWN_MS);
    assert_int_equal(put(&a, T, 0, "3"), 0);
    a.sequence[0]++; /* within a transaction, nothing may be missing */
    assert_int_equal(put(&a, T, 0, "4"), WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER);
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "3");
    world_free(w);
}

/* librdkafka reuses the sequence of a stored batch whose response it had not received. */
static void test_a_batch_is_no_duplicate_of_an_aborted_one(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    struct app a = producer(w, "a");
    write_to(&a, 0, "x");
    a.sequence[0] = 0;
    assert_int_equal(put(&a, T, 0, "x"), 0); /* a retry */
    assert_int_equal(end(&a, false), 0);
    assert_int_equal(add(&a, T, 0), 0);
    a.sequence[0] = 0;
    assert_int_equal(put(&a, T, 0, "1"), WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER);
    restart(&a);
    assert_int_equal(put(&a, T, 0, "1"), WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER);
    a = producer(w, "a");
    write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

static void test_quarantined_records_share_its_fate(void **state)
{
    (void)state;
    struct world *w = governed_world("quarantine");
    struct app a = producer(w, "a");
    write_to(&a, 0, "true");
    assert_string_equal(seen(w, "t.quarantine", 0), "");
    assert_int_equal(end(&a, false), 0);
    write_to(&a, 0, "null");
    write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, "t.quarantine", 0), "null");
    assert_string_equal(seen(w, T, 0), "1");
    world_free(w);
}

static void test_an_operator_aborts(void **state)
{
    (void)state;
    struct world *w = open_world(10);
    struct app a = producer(w, "a");
    int32_t zero = 0;
    write_to(&a, 0, "x");
    write_to(&a, 1, "x");
    struct wire_describe_producers_request_topic asked = {
        .name = SLICE_LIT(T), .partition_indexes = &zero, .partition_indexes_n = 1};
    const struct wire_describe_producers_response *found =
        world_call(w, a.conn, WIRE_DESCRIBE_PRODUCERS, 0,
                   &(struct wire_describe_producers_request){.topics = &asked, .topics_n = 1});
    const struct wire_describe_producers_response_producer *p =
        found->topics[0].partitions[0].active_producers;
    assert_int_equal(p->current_txn_start_offset, 0);
    struct wire_write_txn_markers_request_topic t = {
        .name = SLICE_LIT(T), .partition_indexes = &zero, .partition_indexes_n = 1};
    struct wire_write_txn_markers_request_marker m = {.producer_id = p->producer_id,
                                                      .producer_epoch = (int16_t)p->producer_epoch,
                                                      .topics = &t,
                                                      .topics_n = 1};
    const struct wire_write_txn_markers_response *r =
        world_call(w, a.conn, WIRE_WRITE_TXN_MARKERS, 1,
                   &(struct wire_write_txn_markers_request){.markers = &m, .markers_n = 1});
    assert_int_equal(r->markers[0].topics[0].partitions[0].error_code, 0);
    assert_int_equal(end(&a, true), WIRE_E_PRODUCER_FENCED);
    assert_int_equal(client_produce_text(w, a.conn, T, 1, "1").error, 0);
    assert_string_equal(seen(w, T, 1), "1"); /* the whole of it */
    world_free(w);
}

/* The number of transactional ids that match, or the error negated. */
static int32_t count_listed(const struct app *p, const char *pattern)
{
    struct wire_list_transactions_request req = wire_list_transactions_request_default;
    req.transactional_id_pattern = slice_str(pattern);
    const struct wire_list_transactions_response *r =
        world_call(p->w, p->conn, WIRE_LIST_TRANSACTIONS, 2, &req);
    return r->error_code ? -r->error_code : r->transaction_states_n;
}

static void test_list_by_pattern(void **state)
{
    (void)state;
    struct world *w = open_world(14);
    struct app a = producer(w, "shop-1");
    producer(w, "shop-2");
    producer(w, "workshop-1");
    assert_int_equal(count_listed(&a, ""), 3);
    assert_int_equal(count_listed(&a, "shop-.*"), 2);
    assert_int_equal(count_listed(&a, "shop"), 0);
    assert_int_equal(count_listed(&a, "shop("), -WIRE_E_INVALID_REGULAR_EXPRESSION);
    world_free(w);
}

static int64_t lag_from(struct world *w, int64_t from)
{
    struct broker_lag lag;
    const struct view *v = world_view(w);
    broker_lag_look(world_broker(w), view_topic_by_name(v, SLICE_LIT(T))->id.bytes, 0, from, -1,
                    true, &lag);
    view_unref(v);
    assert_true(lag.known);
    return lag.end - lag.first;
}

static void test_markers_and_aborted_records_are_no_lag(void **state)
{
    (void)state;
    struct world *w = open_world(15);
    struct app a = producer(w, "a");
    write_to(&a, 0, "1");
    assert_int_equal(end(&a, true), 0);
    write_to(&a, 0, "x");
    assert_int_equal(end(&a, false), 0);
    assert_string_equal(seen(w, T, 0), "1");
    assert_int_equal(lag_from(w, 0), 4);
    assert_int_equal(lag_from(w, 1), 0);
    write_to(&a, 0, "2");
    assert_int_equal(end(&a, true), 0);
    assert_string_equal(seen(w, T, 0), "12");
    assert_int_equal(lag_from(w, 1), 5);
    world_free(w);
}

/* The coordinator passes back the offset whose time it remembers. */
static void test_lag_ends_when_the_transaction_aborts(void **state)
{
    (void)state;
    struct world *w = open_world(16);
    struct app a = producer(w, "a");
    struct broker_lag open, ended;
    uint8_t id[16];
    int32_t leader;
    write_to(&a, 0, "x");
    assert_true(broker_lag_place(world_broker(w), SLICE_LIT(T), 0, id, &leader));
    broker_lag_look(world_broker(w), id, 0, 0, -1, true, &open);
    assert_true(open.end == 1 && open.time_ms > 0);
    assert_int_equal(end(&a, false), 0);
    assert_string_equal(seen(w, T, 0), "");
    broker_lag_look(world_broker(w), id, 0, 0, open.first, true, &ended);
    assert_int_equal(ended.end, 0);
    broker_lag_look(world_broker(w), id, 0, -1, -1, true, &ended); /* nothing is committed */
    assert_int_equal(ended.end, 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_all_or_nothing),
        cmocka_unit_test(test_only_what_was_added),
        cmocka_unit_test(test_fencing),
        cmocka_unit_test(test_id_zero_is_none),
        cmocka_unit_test(test_readers_wait),
        cmocka_unit_test(test_late_end_by_an_older_connection),
        cmocka_unit_test(test_time_out),
        cmocka_unit_test(test_crash_between_transactions),
        cmocka_unit_test(test_offsets),
        cmocka_unit_test(test_many),
        cmocka_unit_test(test_ten_thousand_are_open),
        cmocka_unit_test(test_a_permit_is_of_one_id),
        cmocka_unit_test(test_a_refused_record_dooms),
        cmocka_unit_test(test_the_next_transaction_follows_a_rejected_batch),
        cmocka_unit_test(test_only_the_rejected_sequences_may_be_missing),
        cmocka_unit_test(test_the_next_transaction_follows_after_a_restart),
        cmocka_unit_test(test_a_batch_is_no_duplicate_of_an_aborted_one),
        cmocka_unit_test(test_quarantined_records_share_its_fate),
        cmocka_unit_test(test_an_operator_aborts),
        cmocka_unit_test(test_list_by_pattern),
        cmocka_unit_test(test_markers_and_aborted_records_are_no_lag),
        cmocka_unit_test(test_lag_ends_when_the_transaction_aborts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
