/* The requests that take and acknowledge records of share groups, and those for their offsets. The
 * queues behind them are tested in tests/unit/queue. */
#include "share_client.h"
#include "transactional.h"

#include "broker/broker.h"
#include "broker/queues/led_queue.h"

enum { GAP, ACCEPT, RELEASE, REJECT, RENEW, RETURN };

typedef struct wire_share_fetch_response_partition fetched;

/* A share consumer of partition 0 of "t", with a request that a test may change. */
struct member {
    struct world *w;
    uint64_t c;
    struct wire_share_fetch_request req;
    struct wire_share_request_topic topic;
    struct wire_share_request_partition partition;
    struct wire_share_acknowledgement ack[2];
    int8_t type[2][8];
};

static struct member *member_new(struct world *w, const char *id)
{
    struct member *m = arena_zalloc(world_arena(w), 1, sizeof *m);
    const struct view *view = world_view(w);
    m->w = w;
    m->c = world_connect(w);
    m->req = (struct wire_share_fetch_request){.group_id = GROUP,
                                               .member_id = slice_str(id),
                                               .max_bytes = 1 << 20,
                                               .max_records = 100,
                                               .topics = &m->topic,
                                               .topics_n = 1};
    memcpy(m->topic.topic_id, view_topic_by_name(view, SLICE_LIT("t"))->id.bytes, 16);
    m->topic.partitions = &m->partition;
    m->topic.partitions_n = 1;
    m->partition.acknowledgement_batches = m->ack;
    view_unref(view);
    return m;
}

/* Adds a range to the next request. `types` has one digit, or one for each offset. */
static void acknowledge(struct member *m, int64_t first, int64_t last, const char *types)
{
    int32_t i = m->partition.acknowledgement_batches_n++;
    m->ack[i] =
        (struct wire_share_acknowledgement){first, last, m->type[i], (int32_t)strlen(types)};
    for (size_t k = 0; types[k]; k++)
        m->type[i][k] = (int8_t)(types[k] - '0');
}

static void sent(struct member *m)
{
    m->req.share_session_epoch++;
    m->partition.acknowledgement_batches_n = 0;
}

static void send_fetch(struct member *m)
{
    world_send(m->w, m->c, WIRE_SHARE_FETCH, 2, &m->req);
    sent(m);
}

static const struct wire_share_fetch_response *fetch_all(struct member *m)
{
    send_fetch(m);
    return world_receive(m->w, m->c);
}

static const fetched *partition_of(const struct wire_share_fetch_response *r)
{
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->responses_n, 1);
    return r->responses[0].partitions;
}

static const fetched *fetch(struct member *m)
{
    return partition_of(fetch_all(m));
}

/* Sends the acknowledgements by themselves, and returns the first error. */
static int16_t commit(struct member *m)
{
    struct wire_share_acknowledge_request req = {
        GROUP, m->req.member_id, m->req.share_session_epoch, m->req.is_renew_ack, &m->topic, 1};
    const struct wire_share_acknowledge_response *r =
        world_call(m->w, m->c, WIRE_SHARE_ACKNOWLEDGE, 2, &req);
    sent(m);
    return r->error_code ? r->error_code : r->responses[0].partitions[0].error_code;
}

/* `ranges` is such as "0-2x1 4-4x2": offsets and delivery counts. */
static void assert_acquired(struct world *w, const fetched *p, const char *ranges)
{
    const char *got = "";
    assert_int_equal(p->error_code, 0);
    assert_int_equal(p->acknowledge_error_code, 0);
    for (int32_t i = 0; i < p->acquired_records_n; i++)
        got = arena_printf(world_arena(w), "%s%s%d-%dx%d", got, i ? " " : "",
                           (int)p->acquired_records[i].first_offset,
                           (int)p->acquired_records[i].last_offset,
                           p->acquired_records[i].delivery_count);
    assert_string_equal(got, ranges);
    assert_int_equal(p->records.n > 0, p->acquired_records_n > 0);
}

static void produce(struct world *w, uint64_t c, size_t n)
{
    struct client_record record[8] = {0};
    struct client_producer none = CLIENT_PRODUCER_NONE;
    for (size_t i = 0; i < n; i++)
        record[i].value = SLICE_LIT("value");
    assert_int_equal(client_produce(w, c, "t", 0, &none, record, n).error, 0);
}

/* The group starts at the beginning, and the partition has one batch of n records. */
static struct world *open_queue(size_t n, uint64_t *c)
{
    struct world *w = open_share_world(c);
    assert_int_equal(configure(w, *c, "share.auto.offset.reset", "earliest"), 0);
    if (n > 0)
        produce(w, *c, n);
    return w;
}

static void test_each_type_of_acknowledgement(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(6, &c);
    struct member *a = member_new(w, "a"), *b = member_new(w, "b");
    assert_acquired(w, fetch(a), "0-5x1");
    assert_acquired(w, fetch(b), "");
    acknowledge(b, 0, 0, "1");
    assert_int_equal(commit(b), WIRE_E_INVALID_RECORD_STATE);
    acknowledge(a, 0, 4, "12230");
    assert_acquired(w, fetch(a), "1-2x2");
    acknowledge(a, 1, 1, "1");
    acknowledge(a, 3, 3, "1"); /* it was rejected, so neither range is applied */
    assert_int_equal(fetch(a)->acknowledge_error_code, WIRE_E_INVALID_RECORD_STATE);
    world_run_ms(w, 20000);
    acknowledge(a, 5, 5, "4");
    assert_int_equal(commit(a), WIRE_E_INVALID_REQUEST);
    a->req.is_renew_ack = true;
    acknowledge(a, 5, 5, "4");
    assert_int_equal(commit(a), 0);
    assert_int_equal(fetch_all(a)->error_code, WIRE_E_INVALID_REQUEST); /* it asks for records */
    world_run_ms(w, 20000);
    assert_acquired(w, fetch(b), "1-2x3");
    assert_int_equal(configure(w, c, "share.renew.acknowledge.enable", "false"), 0);
    b->req.is_renew_ack = true;
    acknowledge(b, 1, 2, "4");
    assert_int_equal(commit(b), WIRE_E_INVALID_RECORD_STATE);
    world_free(w);
}

static void test_malformed_acknowledgements(void **state)
{
    (void)state;
    static const struct {
        int64_t first, last;
        const char *types;
    } wrong[] = {{3, 2, "1"},  {0, 1, "1"}, {2, 4, "11"},        {2, 2, ""},
                 {-1, 3, "1"}, {2, 2, "5"}, {2, INT64_MAX, "11"}};
    uint64_t c;
    struct world *w = open_queue(6, &c);
    struct member *a = member_new(w, "a");
    fetch(a);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        acknowledge(a, 0, 0, "1");
        acknowledge(a, wrong[i].first, wrong[i].last, wrong[i].types);
        assert_int_equal(commit(a), WIRE_E_INVALID_REQUEST);
    }
    acknowledge(a, 0, INT64_MAX, "1");
    assert_int_not_equal(commit(a), 0);
    acknowledge(a, 0, 5, "1");
    assert_int_equal(commit(a), 0);
    world_free(w);
}

static void test_the_limit_is_strict_on_request(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(6, &c);
    struct member *a = member_new(w, "a");
    a->req.max_records = 2;
    a->req.share_acquire_mode = 1;
    assert_acquired(w, fetch(a), "0-1x1");
    a->req.share_acquire_mode = 0;
    assert_acquired(w, fetch(a), "2-3x1");
    assert_acquired(w, fetch(a), "4-5x1");
    produce(w, c, 3);
    assert_acquired(w, fetch(a), "6-8x1"); /* a whole batch */
    world_free(w);
}

static void test_a_new_group_starts_by_its_setting(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    produce(w, c, 2);
    world_sleep_ms(w, 120000);
    produce(w, c, 2);
    assert_acquired(w, fetch(member_new(w, "a")), "0-3x1");
    assert_int_equal(delete_group(w, c), 0);
    assert_int_equal(configure(w, c, "share.auto.offset.reset", "latest"), 0);
    assert_acquired(w, fetch(member_new(w, "a")), "");
    produce(w, c, 1);
    assert_acquired(w, fetch(member_new(w, "a")), "4-4x1");
    assert_int_equal(delete_group(w, c), 0);
    assert_int_equal(configure(w, c, "share.auto.offset.reset", "by_duration:PT1M"), 0);
    assert_acquired(w, fetch(member_new(w, "a")), "2-4x1");
    world_free(w);
}

static void test_sessions(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(2, &c);
    struct member *a = member_new(w, "a");
    assert_int_equal(commit(a), WIRE_E_INVALID_SHARE_SESSION_EPOCH);
    assert_int_equal(fetch_all(a)->error_code, WIRE_E_SHARE_SESSION_NOT_FOUND);
    a->req.share_session_epoch = 0;
    acknowledge(a, 0, 0, "1");
    assert_int_equal(fetch_all(a)->error_code, WIRE_E_INVALID_REQUEST);
    a->req.share_session_epoch = 0;
    assert_acquired(w, fetch(a), "0-1x1");
    a->req.share_session_epoch = 0; /* an invalid request does not replace the session */
    acknowledge(a, 0, 0, "1");
    assert_int_equal(fetch_all(a)->error_code, WIRE_E_INVALID_REQUEST);
    a->req.share_session_epoch = 5;
    assert_int_equal(fetch_all(a)->error_code, WIRE_E_INVALID_SHARE_SESSION_EPOCH);
    a->req.share_session_epoch = 1;
    a->req.topics_n = 0; /* the session has the partition */
    assert_int_equal(fetch_all(a)->responses_n, 0);
    produce(w, c, 1);
    assert_acquired(w, fetch(a), "2-2x1");
    struct wire_share_fetch_request_forgotten_topic forgotten = {{0}, &(int32_t){0}, 1};
    memcpy(forgotten.topic_id, a->topic.topic_id, 16);
    a->req.forgotten_topics_data = &forgotten;
    a->req.forgotten_topics_data_n = a->req.topics_n = 1;
    acknowledge(a, 0, 2, "2");
    assert_acquired(w, fetch(a), "");
    a->req.forgotten_topics_data_n = a->req.topics_n = 0;
    assert_int_equal(fetch_all(a)->responses_n, 0);
    a->req.topics_n = 1;
    a->partition.partition_index = 2;
    a->req.max_wait_ms = 10000; /* an error does not wait */
    assert_int_equal(fetch(a)->error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    struct member *b = member_new(w, "b");
    b->topic.topic_id[3] ^= 1;
    assert_int_equal(fetch(b)->error_code, WIRE_E_UNKNOWN_TOPIC_ID);
    assert_int_equal(fetch_all(member_new(w, ""))->error_code, WIRE_E_INVALID_REQUEST);
    world_free(w);
}

/* A record that ends every process that takes it must reach its limit of deliveries. */
static void test_a_lost_connection_counts_and_a_close_does_not(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(3, &c);
    struct member *a = member_new(w, "a"), *b = member_new(w, "b");
    fetch(a);
    a->req.share_session_epoch = -1;
    acknowledge(a, 0, 0, "1");
    assert_int_equal(commit(a), 0);
    a->req.share_session_epoch = -1;
    assert_int_equal(commit(a), WIRE_E_SHARE_SESSION_NOT_FOUND);
    assert_acquired(w, fetch(b), "1-2x1");
    world_disconnect(w, b->c);
    world_run_ms(w, 100);
    b = member_new(w, "b");
    assert_acquired(w, fetch(b), "1-2x2");
    /* A session that has moved does not end with its former connection. */
    uint64_t former = b->c;
    b->c = world_connect(w);
    assert_acquired(w, fetch(b), "");
    world_disconnect(w, former);
    world_run_ms(w, 100);
    acknowledge(b, 1, 2, "1");
    assert_int_equal(commit(b), 0);
    world_free(w);
}

static void test_a_stop_disconnects_members_without_failing_their_records(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(3, &c);
    struct member *holder = member_new(w, "holder"), *waiter = member_new(w, "waiter");
    assert_acquired(w, fetch(holder), "0-2x1");
    waiter->req.max_wait_ms = 2000;
    send_fetch(waiter);
    world_run_ms(w, 100);
    world_begin_stop(w);
    uint64_t late = world_connect(w);
    world_run_ms(w, 1000);
    assert_true(world_closed(w, holder->c) && world_closed(w, late));
    assert_false(world_closed(w, waiter->c));
    assert_acquired(w, partition_of(world_receive(w, waiter->c)), "");
    world_run_ms(w, 100);
    assert_true(world_closed(w, waiter->c));
    world_free(w);
}

static void test_a_fetch_waits(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(0, &c);
    struct member *a = member_new(w, "a"), *gone = member_new(w, "gone");
    a->req.max_wait_ms = gone->req.max_wait_ms = 10000;
    send_fetch(gone);
    send_fetch(a);
    world_run_ms(w, 1000);
    assert_null(world_poll(w, a->c));
    world_disconnect(w, gone->c);
    produce(w, c, 1);
    assert_acquired(w, partition_of(world_receive(w, a->c)), "0-0x1");

    /* Acknowledgements behind it do not wait for its timeout. */
    int64_t began_ms = world_now_ms(w);
    send_fetch(a);
    world_run_ms(w, 100);
    a->req.max_wait_ms = 0;
    acknowledge(a, 0, 0, "1");
    send_fetch(a);
    assert_acquired(w, partition_of(world_receive(w, a->c)), "");
    assert_acquired(w, partition_of(world_receive(w, a->c)), "");
    assert_true(world_now_ms(w) - began_ms < 1000);

    /* A permission that is revoked meanwhile counts, and the record stays available. */
    a->req.max_wait_ms = 10000;
    send_fetch(a);
    world_run_ms(w, 100);
    deny(ACCESS_GROUP);
    client_create_topic(w, c, "changes-the-view", 1);
    produce(w, c, 1);
    const fetched *p = partition_of(world_receive(w, a->c));
    assert_int_equal(p->error_code, WIRE_E_GROUP_AUTHORIZATION_FAILED);
    assert_int_equal(p->records.n + (size_t)p->acquired_records_n, 0);
    denies = false;
    assert_acquired(w, fetch(member_new(w, "b")), "1-1x1");
    send_fetch(a);
    world_run_ms(w, 100);
    world_free(w); /* with a request that waits */
}

static void test_fetched_bytes_count_against_the_quota(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(0, &c);
    struct member *a = member_new(w, "a");
    char value[4096] = {0};
    memset(value, 'x', sizeof value - 1);
    for (int i = 0; i < 8; i++)
        client_produce_text(w, c, "t", 0, value);
    world_apply(w, "[{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"*\",\"fetch\":\"1KiB\"}]");
    int32_t pause_ms = 0;
    for (int i = 0; i < 8 && pause_ms == 0; i++)
        pause_ms = fetch_all(a)->throttle_time_ms;
    assert_true(pause_ms > 0);
    assert_true(broker_conn_pending(world_broker(w), a->c) == BROKER_CONN_PAUSED);
    world_free(w);
}

/* ---- offsets ---- */

static const struct wire_describe_share_group_offsets_response_group *offsets(struct world *w,
                                                                              uint64_t c, bool all)
{
    struct wire_describe_share_group_offsets_request_topic t = {SLICE_LIT("t"), &(int32_t){0}, 1};
    struct wire_describe_share_group_offsets_request_group g = {GROUP, &t, all ? -1 : 1};
    struct wire_describe_share_group_offsets_request req = {&g, 1};
    const struct wire_describe_share_group_offsets_response *r =
        world_call(w, c, WIRE_DESCRIBE_SHARE_GROUP_OFFSETS, 1, &req);
    return r->groups;
}

static void assert_offsets(struct world *w, uint64_t c, int64_t start, int64_t lag)
{
    const struct wire_describe_share_group_offsets_response_partition *p =
        offsets(w, c, false)->topics[0].partitions;
    assert_int_equal(p->error_code, 0);
    assert_int_equal(p->start_offset, start);
    assert_int_equal(p->lag, lag);
    assert_int_equal(offsets(w, c, true)->topics_n, start >= 0);
}

static int16_t alter(struct world *w, uint64_t c, const char *topic, int64_t start)
{
    struct wire_alter_share_group_offsets_request_partition p = {0, start};
    struct wire_alter_share_group_offsets_request_topic t = {slice_str(topic), &p, 1};
    struct wire_alter_share_group_offsets_request req = {
        .group_id = GROUP, .topics = &t, .topics_n = 1};
    const struct wire_alter_share_group_offsets_response *r =
        world_call(w, c, WIRE_ALTER_SHARE_GROUP_OFFSETS, 0, &req);
    return r->error_code ? r->error_code : r->responses[0].partitions[0].error_code;
}

static int16_t delete_offsets(struct world *w, uint64_t c)
{
    struct wire_delete_share_group_offsets_request_topic t = {SLICE_LIT("t")};
    struct wire_delete_share_group_offsets_request req = {GROUP, &t, 1};
    const struct wire_delete_share_group_offsets_response *r =
        world_call(w, c, WIRE_DELETE_SHARE_GROUP_OFFSETS, 0, &req);
    return r->error_code ? r->error_code : r->responses[0].error_code;
}

static void test_offsets_are_described_altered_and_deleted(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(6, &c);
    assert_offsets(w, c, -1, -1);
    assert_int_equal(delete_offsets(w, c), WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(alter(w, c, "unknown", 1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(alter(w, c, "t", -1), WIRE_E_OFFSET_OUT_OF_RANGE);
    assert_int_equal(alter(w, c, "t", 1), 0);
    assert_offsets(w, c, 1, 5); /* the lag is known before anything is read */
    assert_true(slice_eq_str(describe(w, c)->group_state, "Empty"));
    struct member *a = member_new(w, "a");
    assert_acquired(w, fetch(a), "1-5x1");
    acknowledge(a, 1, 5, "12111");
    assert_int_equal(commit(a), 0);
    c = restart_node(w);
    assert_offsets(w, c, 2, 1);
    beat(w, c, "a", 0, "t");
    assert_int_equal(alter(w, c, "t", 0), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(delete_offsets(w, c), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(delete_group(w, c), WIRE_E_NON_EMPTY_GROUP);
    assert_acquired(w, fetch(member_new(w, "a")), "2-2x2");
    beat(w, c, "a", -1, NULL);
    assert_int_equal(alter(w, c, "t", 4), 0);
    assert_acquired(w, fetch(member_new(w, "a")), "4-5x1");
    assert_int_equal(delete_offsets(w, c), 0);
    assert_offsets(w, c, -1, -1);
    assert_acquired(w, fetch(member_new(w, "a")), "0-5x1");
    assert_int_equal(world_delete_group(w, "s"), 0);
    assert_offsets(w, restart_node(w), -1, -1);
    world_free(w);
}

static void test_a_topic_is_deleted_and_created_again(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(6, &c);
    struct member *a = member_new(w, "a");
    int32_t epoch = beat(w, c, "a", 0, "t")->member_epoch;
    assert_acquired(w, fetch(a), "0-5x1");
    acknowledge(a, 0, 3, "1");
    a->req.max_wait_ms = 10000;
    send_fetch(a);
    world_run_ms(w, 100);
    struct wire_delete_topics_request req = {.topic_names =
                                                 &(struct slice){(const uint8_t *)"t", 1},
                                             .topic_names_n = 1,
                                             .timeout_ms = 5000};
    world_call(w, c, WIRE_DELETE_TOPICS, 5, &req);
    assert_int_not_equal(partition_of(world_receive(w, a->c))->error_code, 0);
    assert_int_equal(offsets(w, c, true)->topics_n, 0);
    assert_int_equal(describe(w, c)->members[0].assignment.topic_partitions_n, 0);

    client_create_topic(w, c, "t", 1);
    produce(w, c, 2);
    acknowledge(a, 4, 5, "1");
    assert_int_equal(commit(a), WIRE_E_UNKNOWN_TOPIC_ID);
    struct member *b = member_new(w, "a");
    const struct wire_share_group_heartbeat_response *r = beat(w, c, "a", epoch, NULL);
    assert_memory_equal(r->assignment->topic_partitions[0].topic_id, b->topic.topic_id, 16);
    assert_offsets(w, c, -1, -1);
    assert_acquired(w, fetch(b), "0-1x1");
    assert_offsets(w, c, 0, 2);
    world_free(w);
}

static void test_settings_reach_the_queue(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(0, &c);
    assert_int_equal(configure(w, c, "share.ordering", "key"), 0);
    assert_int_equal(configure(w, c, "share.delivery.count.limit", "2"), 0);
    assert_int_equal(configure(w, c, "share.record.lock.duration.ms", "1000"), 0);
    assert_int_equal(configure(w, c, "share.partition.max.record.locks", "2"), 0);
    struct client_record record[] = {{.key = "x"}, {.key = "x"}, {.key = "y"}, {.key = "z"}};
    struct client_producer none = CLIENT_PRODUCER_NONE;
    assert_int_equal(client_produce(w, c, "t", 0, &none, record, 4).error, 0);
    struct member *a = member_new(w, "a");
    a->req.share_acquire_mode = 1;
    const struct wire_share_fetch_response *r = fetch_all(a);
    assert_int_equal(r->acquisition_lock_timeout_ms, 1000);
    assert_acquired(w, partition_of(r), "0-0x1 2-2x1");
    world_run_ms(w, 1500);
    assert_acquired(w, fetch(a), "0-0x2 2-2x2");
    world_run_ms(w, 1500);
    assert_acquired(w, fetch(a), "1-1x1 3-3x1");
    world_free(w);
}

static void test_the_isolation_level_decides_about_open_and_aborted_records(void **state)
{
    (void)state;
    for (int committed = 0; committed <= 1; committed++) {
        uint64_t c;
        struct world *w = open_queue(0, &c);
        struct app p = producer(w, "p");
        if (!committed)
            assert_int_equal(configure(w, c, "share.isolation.level", "read_uncommitted"), 0);
        struct member *a = member_new(w, "a");
        write_to(&p, 0, "x");
        assert_int_equal(end(&p, false), 0);
        world_run_ms(w, 50);
        write_to(&p, 0, "y");
        assert_acquired(w, fetch(a), committed ? "" : "0-0x1 2-2x1");
        assert_int_equal(end(&p, true), 0);
        world_run_ms(w, 50);
        assert_acquired(w, fetch(a), committed ? "2-2x1" : "");
        world_free(w);
    }
}

/* ---- without a session ---- */

static uint64_t connect_gateway(struct world *w)
{
    return world_connect_as(w, (struct broker_visitor){.by_gateway = true});
}

static struct wire_queue_take_request take_request(const struct member *m, int32_t n)
{
    static int32_t partitions[] = {0, 1, 0};
    struct wire_queue_take_request req = wire_queue_take_request_default;
    req.group_id = GROUP;
    req.holder_id = m->req.member_id;
    memcpy(req.topic_id, m->topic.topic_id, 16);
    req.partitions = partitions;
    req.partitions_n = 3;
    req.max_records = n;
    req.lock_ms = 5000;
    req.start = -2;
    return req;
}

static const struct wire_queue_take_response *take(struct member *m, uint64_t c, int32_t n)
{
    struct wire_queue_take_request req = take_request(m, n);
    return world_call(m->w, c, WIRE_QUEUE_TAKE, 0, &req);
}

static const struct wire_queue_acknowledge_response *
settle(struct member *m, struct wire_queue_acknowledge_request_item *item, int32_t n)
{
    struct wire_queue_acknowledge_request req = {.group_id = GROUP, .items = item, .items_n = n};
    memcpy(req.topic_id, m->topic.topic_id, 16);
    return world_call(m->w, connect_gateway(m->w), WIRE_QUEUE_ACKNOWLEDGE, 0, &req);
}

static void test_the_gateway_needs_no_session(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    struct member *a = member_new(w, "a");
    const struct slice holder = a->req.member_id;
    produce(w, c, 4);
    assert_null(take(a, a->c, 3)); /* not for Kafka clients */
    uint64_t first = connect_gateway(w);
    struct wire_queue_take_request outdated = take_request(a, 3);
    outdated.schemas_revision = -1;
    const struct wire_queue_take_response *r = world_call(w, first, WIRE_QUEUE_TAKE, 0, &outdated);
    assert_int_equal(r->error_code, WIRE_E_OFFSET_NOT_AVAILABLE);
    r = take(a, first, 3);
    assert_int_equal(r->acquisition_lock_timeout_ms, 5000);
    assert_int_equal(r->partitions_n, 1);
    assert_acquired(w, r->partitions, "0-2x1");
    assert_true(r->opened && !take(a, first, 0)->opened);
    world_disconnect(w, first);
    struct wire_queue_acknowledge_request_item item[] = {
        {holder, 0, 0, 0, ACCEPT, -1, SLICE_NULL},
        {SLICE_LIT("other"), 0, 1, 1, ACCEPT, -1, SLICE_NULL},
        {holder, 0, 1, 1, RETURN, -1, SLICE_NULL},
        {holder, 0, 2, 2, GAP, -1, SLICE_NULL},
        {holder, 0, 2, 2, RELEASE, 60000, SLICE_NULL}};
    const int16_t errors[] = {0, WIRE_E_INVALID_RECORD_STATE, 0, WIRE_E_INVALID_REQUEST, 0};
    assert_memory_equal(settle(a, item, 5)->item_errors, errors, sizeof errors);
    assert_acquired(w, take(a, connect_gateway(w), 9)->partitions, "1-1x1 3-3x1");
    /* A renewal lasts as long as its response says, whatever the latest take has asked for. */
    item[0] = (struct wire_queue_acknowledge_request_item){holder, 0, 3, 3, RENEW, -1, SLICE_NULL};
    assert_int_equal(settle(a, item, 1)->acquisition_lock_timeout_ms, 30000);
    world_run_ms(w, 29000);
    assert_acquired(w, take(a, connect_gateway(w), 9)->partitions, "1-1x2");
    assert_true(slice_eq_str(describe(w, c)->group_state, "Empty"));
    world_free(w);
}

static void assert_kept_for_workers(struct world *w, uint64_t c)
{
    assert_int_equal(delete_group(w, c), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(delete_offsets(w, c), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(world_delete_group(w, "s"), WIRE_E_NON_EMPTY_GROUP);
}

static void test_the_group_of_http_workers_is_deleted_only_when_they_have_stopped(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(1, &c);
    struct member *a = member_new(w, "a");
    struct wire_queue_acknowledge_request_item item = {a->req.member_id, 0,  0, 0, RENEW,
                                                       100000,           {0}};
    assert_acquired(w, take(a, connect_gateway(w), 1)->partitions, "0-0x1");
    assert_kept_for_workers(w, c);

    /* A long job outlasts the session timeout. */
    assert_int_equal(settle(a, &item, 1)->item_errors[0], 0);
    world_run_ms(w, 60000);
    assert_kept_for_workers(w, c);
    item.type = ACCEPT;
    assert_int_equal(settle(a, &item, 1)->item_errors[0], 0);

    /* A worker that finds nothing counts too, also after a reset and a restart. */
    for (int i = 0; i < 3; i++) {
        world_run_ms(w, 30000);
        assert_kept_for_workers(w, c);
        (void)take(a, connect_gateway(w), 1);
    }
    world_run_ms(w, 100);
    assert_int_equal(alter(w, c, "t", 1), 0);
    c = restart_node(w);
    assert_kept_for_workers(w, c);
    world_run_ms(w, 45000);
    assert_int_equal(delete_group(w, c), 0);
    world_free(w);
}

static void assert_all_denied(struct world *w, int16_t error)
{
    struct member *a = member_new(w, "a");
    struct wire_queue_acknowledge_request_item item = {SLICE_LIT("a"), 0, 0, 0, ACCEPT, -1, {0}};
    const struct wire_share_fetch_response *r = fetch_all(a);
    assert_int_equal(r->error_code ? r->error_code : partition_of(r)->error_code, error);
    acknowledge(a, 0, 0, "1");
    assert_int_equal(commit(a), error);
    assert_int_equal(take(a, connect_gateway(w), 1)->error_code, error);
    assert_int_equal(settle(a, &item, 1)->error_code, error);
    const struct wire_describe_share_group_offsets_response_group *g = offsets(w, a->c, false);
    assert_int_equal(g->error_code ? g->error_code : g->topics[0].partitions[0].error_code, error);
    assert_int_equal(offsets(w, a->c, true)->topics_n, 0);
    const struct world_rejection *audited;
    world_clear_rejections(w);
    assert_int_equal(alter(w, a->c, "t", 1), error);
    assert_int_equal(delete_offsets(w, a->c), error);
    assert_int_equal(world_rejections(w, &audited), 2);
}

static void test_permissions(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(2, &c);
    assert_acquired(w, fetch(member_new(w, "a")), "0-1x1");
    deny(ACCESS_GROUP);
    assert_all_denied(w, WIRE_E_GROUP_AUTHORIZATION_FAILED);
    deny(ACCESS_TOPIC);
    assert_all_denied(w, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    denies = false;
    assert_offsets(w, world_connect(w), 0, 2);
    world_free(w);
}

static void test_no_bytes_lock_nothing_and_locks_keep_a_connection(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(1, &c);
    struct member *a = member_new(w, "a");
    a->req.max_bytes = 0;
    assert_acquired(w, fetch(a), "");
    assert_false(broker_conn_holds_locks(world_broker(w), a->c));
    a->req.max_bytes = 1;
    assert_acquired(w, fetch(a), "0-0x1");
    assert_true(broker_conn_holds_locks(world_broker(w), a->c));
    world_run_ms(w, QUEUE_LOCK_MS + 1);
    assert_false(broker_conn_holds_locks(world_broker(w), a->c));
    world_free(w);
}

static void test_a_member_keeps_inherited_locks_until_it_moves_on(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_queue(0, &c);
    struct member *a = member_new(w, "a"), *b = member_new(w, "b");
    beat(w, c, "a", 0, "t");
    fetch(a);
    queue_store_locks(LIST_FIRST(&world_broker(w)->queues.led)->core); /* as in a cluster */
    produce(w, c, 3);
    assert_acquired(w, fetch(a), "0-2x1");
    produce(w, c, 1);
    assert_acquired(w, fetch(b), "3-3x1");
    acknowledge(a, 0, 0, "1");
    assert_int_equal(commit(a), 0);
    restart_node(w);
    topic_by_name(world_broker(w), SLICE_LIT("t"))->partition[0]->handed_over = true;
    a = member_new(w, "a");
    b = member_new(w, "other");
    assert_acquired(w, fetch(b), "");
    world_run_ms(w, QUEUE_MEMBERS_MS + 100);
    assert_acquired(w, fetch(b), "3-3x1"); /* its holder is not in the group */
    assert_acquired(w, fetch(a), "");
    acknowledge(a, 1, 1, "1");
    assert_acquired(w, fetch(a), "2-2x1");
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_bytes_lock_nothing_and_locks_keep_a_connection),
        cmocka_unit_test(test_a_member_keeps_inherited_locks_until_it_moves_on),
        cmocka_unit_test(test_each_type_of_acknowledgement),
        cmocka_unit_test(test_malformed_acknowledgements),
        cmocka_unit_test(test_the_limit_is_strict_on_request),
        cmocka_unit_test(test_a_new_group_starts_by_its_setting),
        cmocka_unit_test(test_sessions),
        cmocka_unit_test(test_a_lost_connection_counts_and_a_close_does_not),
        cmocka_unit_test(test_a_stop_disconnects_members_without_failing_their_records),
        cmocka_unit_test(test_a_fetch_waits),
        cmocka_unit_test(test_fetched_bytes_count_against_the_quota),
        cmocka_unit_test(test_offsets_are_described_altered_and_deleted),
        cmocka_unit_test(test_a_topic_is_deleted_and_created_again),
        cmocka_unit_test(test_settings_reach_the_queue),
        cmocka_unit_test(test_the_isolation_level_decides_about_open_and_aborted_records),
        cmocka_unit_test(test_the_gateway_needs_no_session),
        cmocka_unit_test(test_the_group_of_http_workers_is_deleted_only_when_they_have_stopped),
        cmocka_unit_test(test_permissions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
