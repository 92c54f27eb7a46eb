/* Consumers on several brokers: their sessions (KIP-227), the nearest replica (KIP-392), and who
 * leads instead (KIP-951). */
#include "trio.h"

static const uint8_t topic_id[16] = {7, 7, 7};

struct ask {
    int16_t version; /* 0: 12, the last one with names */
    int32_t id, epoch;
    int32_t parts_n; /* the first so many are named */
    int64_t offset;
    int32_t forget_n; /* likewise */
    int32_t wait_ms, max_bytes;
    int32_t leader_epoch; /* 0: it does not say */
    const char *rack, *topic;
};

static int16_t version_of(const struct ask *a)
{
    return a->version ? a->version : (int16_t)12;
}

static void ask_send(struct trio *t, uint64_t conn, struct ask a)
{
    struct wire_fetch_request_partition *p = mem_zalloc((size_t)a.parts_n + 1, sizeof *p);
    struct wire_fetch_request_topic topic = wire_fetch_request_topic_default;
    struct wire_fetch_request_forgotten_topic gone = wire_fetch_request_forgotten_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    int32_t forget[] = {0, 1, 2};
    for (int32_t i = 0; i < a.parts_n; i++) {
        p[i] = wire_fetch_request_partition_default;
        p[i].partition = i;
        p[i].fetch_offset = a.offset;
        p[i].partition_max_bytes = 1 << 20;
        p[i].current_leader_epoch = a.leader_epoch ? a.leader_epoch : -1;
    }
    topic.topic = gone.topic = slice_str(a.topic ? a.topic : "t");
    memcpy(topic.topic_id, topic_id, 16);
    memcpy(gone.topic_id, topic_id, 16);
    topic.partitions = p;
    topic.partitions_n = a.parts_n;
    gone.partitions = forget;
    gone.partitions_n = a.forget_n;
    req.topics = &topic;
    req.topics_n = a.parts_n > 0;
    req.forgotten_topics_data = &gone;
    req.forgotten_topics_data_n = a.forget_n > 0;
    req.session_id = a.id;
    req.session_epoch = a.epoch;
    req.max_wait_ms = a.wait_ms;
    req.min_bytes = 1;
    req.max_bytes = a.max_bytes ? a.max_bytes : INT32_MAX;
    req.rack_id = slice_str(a.rack ? a.rack : "");
    trio_send(t, conn, WIRE_FETCH, version_of(&a), &req);
    mem_free(p);
}

static struct wire_fetch_response *ask(struct trio *t, uint64_t conn, struct ask a)
{
    struct wire_fetch_response *r = NULL;
    ask_send(t, conn, a);
    TRIO_UNTIL(t, 100, (r = trio_poll(t, conn, WIRE_FETCH, version_of(&a))) != NULL);
    return r;
}

static int32_t named(const struct wire_fetch_response *r)
{
    int32_t n = 0;
    for (int32_t i = 0; i < r->responses_n; i++)
        n += r->responses[i].partitions_n;
    return n;
}

static struct wire_fetch_response_partition *only(const struct wire_fetch_response *r)
{
    assert_int_equal(r->error_code, 0);
    assert_int_equal(named(r), 1);
    return &r->responses[0].partitions[0];
}

static void put(struct trio *t, uint64_t conn, int part)
{
    assert_int_equal(trio_put(t, conn, part, -1, -1, -1, "a")->error_code, 0);
}

/* ---- sessions ---- */

static void test_session_names_what_is_new(void **state)
{
    (void)state;
    static const int16_t versions[] = {7, 12, 13, 18};
    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        int16_t v = versions[i];
        struct trio *t = trio_new(1, 1, 3, 1);
        uint64_t c = trio_connect(t, 1, PEER_CLIENT), writer = trio_connect(t, 1, PEER_CLIENT);
        put(t, writer, 0);
        struct wire_fetch_response *r = ask(t, c, (struct ask){v, .parts_n = 3});
        int32_t id = r->session_id;
        assert_true(id > 0);
        assert_int_equal(named(r), 3);
        r = ask(t, c, (struct ask){v, id, 1, .parts_n = 1, .offset = 1});
        assert_int_equal(r->session_id, id);
        assert_int_equal(named(r), 0);
        /* It waits for those too that it has not named. */
        ask_send(t, c, (struct ask){v, id, 2, .wait_ms = 5000});
        trio_run_ms(t, 50);
        assert_null(trio_poll(t, c, WIRE_FETCH, v));
        put(t, writer, 1);
        TRIO_UNTIL(t, 10, (r = trio_poll(t, c, WIRE_FETCH, v)) != NULL);
        assert_int_equal(only(r)->partition_index, 1);
        assert_true(only(r)->records.n > 0);
        assert_int_equal(named(ask(t, c, (struct ask){v, id, 3, .forget_n = 2})), 0);
        /* Closing it takes no time, and leaves nothing. */
        r = ask(t, c, (struct ask){v, id, -1, .wait_ms = 5000});
        assert_int_equal(r->error_code, 0);
        assert_int_equal(r->session_id, 0);
        assert_int_equal(t->node[1].broker->sessions.fetch_sessions_n, 0);
        assert_int_equal(share_used(t->node[1].broker->sessions.fetch_sessions), 0);
        trio_free(t);
    }
}

static void test_session_starves_no_partition(void **state)
{
    (void)state;
    struct trio *t = trio_new(2, 1, 3, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    int32_t id = ask(t, c, (struct ask){.parts_n = 3})->session_id;
    for (int i = 0; i < 3; i++)
        put(t, c, i);
    /* Each has a new high watermark; there is room for the records of one. */
    assert_int_equal(named(ask(t, c, (struct ask){0, id, 1, .max_bytes = 1})), 3);
    int32_t served[7];
    for (int32_t i = 1; i < 7; i++) {
        struct ask a = {0, id, i + 1, .max_bytes = 1};
        served[i] = only(ask(t, c, a))->partition_index;
        assert_true(i < 4 || served[i] == served[i - 3]);
    }
    assert_int_equal((1 << served[1]) | (1 << served[2]) | (1 << served[3]), 7);
    trio_free(t);
}

static void test_session_examines_only_what_changed(void **state)
{
    (void)state;
    enum { PARTS = TRIO_PARTITIONS, RECORDS = 20 };
    struct trio *t = trio_new(7, 3, PARTS, 2);
    for (struct trio_part *p = t->part; p < t->part + PARTS; p++) {
        p->leader = 1;
        p->leader_epoch++;
        p->partition_epoch++;
    }
    trio_publish(t);
    trio_run_ms(t, 1000);
    const struct metrics *m = &t->node[1].broker->metrics;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), writer = trio_connect(t, 1, PEER_CLIENT);
    int32_t id = ask(t, c, (struct ask){.parts_n = PARTS})->session_id, epoch = 1;
    trio_run_ms(t, 2000);
    ask(t, c, (struct ask){0, id, .epoch = epoch++});
    uint64_t before = m->fetch_partitions;
    trio_run_ms(t, 5000);
    ask(t, c, (struct ask){0, id, .epoch = epoch++});
    assert_int_equal(m->fetch_partitions, before);
    for (int64_t i = 0; i < RECORDS; i++) {
        put(t, writer, 0);
        struct ask a = {0, id, epoch++, .parts_n = i > 0, .offset = i};
        assert_true(only(ask(t, c, a))->records.n > 0);
    }
    /* One partition for the consumer, and for a few fetches of each follower. */
    assert_in_range(m->fetch_partitions - before, RECORDS, RECORDS * 7);
    trio_free(t);
}

/* Its fetches show that it is caught up, although they do not examine the partition. */
static void test_quiet_follower_stays_in_sync(void **state)
{
    (void)state;
    struct trio *t = trio_new(8, 3, 1, 2);
    uint64_t writer = trio_connect(t, 1, PEER_CLIENT);
    trio_run_ms(t, 1000 + t->lag_ms);
    t->cut[2][1] = true;
    assert_int_equal(trio_put(t, writer, 0, 1, -1, -1, "a")->error_code, 0);
    trio_run_ms(t, t->lag_ms / 2);
    assert_true(trio_in_isr(t, 0, 2));
    TRIO_UNTIL(t, t->lag_ms, !trio_in_isr(t, 0, 2));
    trio_free(t);
}

static void test_session_is_its_connections(void **state)
{
    (void)state;
    struct trio *t = trio_new(3, 1, 3, 1);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT), other = trio_connect(t, 1, PEER_CLIENT);
    int32_t id = ask(t, c, (struct ask){.parts_n = 3})->session_id;
    assert_int_equal(ask(t, other, (struct ask){0, id, .epoch = 1})->error_code,
                     WIRE_E_FETCH_SESSION_ID_NOT_FOUND);
    /* As Java's consumer comes back: with the old id, to close it, and all its partitions. */
    struct wire_fetch_response *r = ask(t, other, (struct ask){0, id, 0, .parts_n = 3});
    assert_true(r->session_id > 0 && r->session_id != id);
    assert_int_equal(named(r), 3);
    assert_int_equal(ask(t, c, (struct ask){0, id, .epoch = 2})->error_code,
                     WIRE_E_INVALID_FETCH_SESSION_EPOCH);
    assert_int_equal(ask(t, c, (struct ask){13, id, .epoch = 1})->error_code,
                     WIRE_E_FETCH_SESSION_TOPIC_ID_ERROR);
    assert_int_equal(ask(t, c, (struct ask){0, id, .epoch = 1})->error_code, 0);
    ask_send(t, c, (struct ask){0, id, 2, .wait_ms = 5000});
    trio_run_ms(t, 10);
    assert_int_equal(t->node[1].broker->sessions.fetch_sessions_n, 2);
    trio_hang_up(t, c);
    trio_hang_up(t, other);
    trio_run_ms(t, 10);
    assert_int_equal(t->node[1].broker->sessions.fetch_sessions_n, 0);
    assert_int_equal(share_used(t->node[1].broker->sessions.fetch_sessions), 0);
    trio_free(t);
}

static void test_sessions_are_bounded(void **state)
{
    (void)state;
    enum { MOST = BROKER_CONSUMER_SESSION_MAX };
    struct trio *t = trio_new(4, 1, 1, 1);
    const struct broker *b = t->node[1].broker;
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    char name[1000] = {0};
    memset(name, 'n', sizeof name - 1);
    assert_int_equal(ask(t, c, (struct ask){.parts_n = 1, .topic = name})->session_id, 0);
    struct wire_fetch_response *r = ask(t, c, (struct ask){.parts_n = MOST + 1});
    assert_int_equal(r->session_id, 0);
    assert_int_equal(named(r), MOST + 1);
    assert_int_equal(share_used(b->sessions.fetch_sessions), 0);
    int32_t id = ask(t, c, (struct ask){.parts_n = 1})->session_id;
    int given = 0;
    while (ask(t, trio_connect(t, 1, PEER_CLIENT), (struct ask){.parts_n = MOST})->session_id)
        assert_true(++given < 10);
    assert_true(given > 2 &&
                share_used(b->sessions.fetch_sessions) <= BROKER_CONSUMER_SESSIONS_BYTES);
    /* One that grows beyond what is left ends. */
    assert_int_equal(ask(t, c, (struct ask){0, id, 1, .parts_n = MOST})->error_code,
                     WIRE_E_FETCH_SESSION_ID_NOT_FOUND);
    assert_int_equal(b->sessions.fetch_sessions_n, given);
    trio_free(t);
}

/* ---- the nearest replica ---- */

/* Node 1 leads one partition with one record; racks are a, b and c. */
static struct trio *racks(uint64_t seed, uint64_t at[4])
{
    struct trio *t = trio_new(seed, 3, 1, 2);
    t->node[1].rack = "a";
    t->node[2].rack = "b";
    t->node[3].rack = "c";
    trio_publish(t);
    trio_run_ms(t, 100);
    for (int32_t i = 1; i <= 3; i++)
        at[i] = trio_connect(t, i, PEER_CLIENT);
    put(t, at[1], 0);
    trio_run_ms(t, 100);
    return t;
}

static struct wire_fetch_response_partition *from(struct trio *t, uint64_t conn, const char *rack,
                                                  int64_t offset)
{
    return only(ask(t, conn, (struct ask){.epoch = -1, .parts_n = 1, offset, .rack = rack}));
}

static void assert_served(const struct wire_fetch_response_partition *p)
{
    assert_int_equal(p->error_code, 0);
    assert_int_equal(p->preferred_read_replica, -1);
    assert_true(p->records.n > 0);
}

static void assert_sent_to(const struct wire_fetch_response_partition *p, int32_t node)
{
    assert_int_equal(p->error_code, 0);
    assert_int_equal(p->preferred_read_replica, node);
    assert_int_equal(p->records.n, 0);
}

static void test_sent_to_its_rack(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(5, at);
    assert_served(from(t, at[1], "a", 0));
    assert_served(from(t, at[1], "nowhere", 0));
    assert_served(from(t, at[1], NULL, 0));
    assert_sent_to(from(t, at[1], "b", 0), 2);
    assert_served(from(t, at[2], "b", 0));
    assert_int_equal(from(t, at[2], "b", 0)->high_watermark, 1);
    assert_int_equal(from(t, at[2], NULL, 0)->error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    /* It does not wait to be told so. */
    struct ask a = {.parts_n = 1, .offset = 1, .wait_ms = 5000, .rack = "c"};
    assert_sent_to(only(ask(t, at[1], a)), 3);
    /* Only the leader says that an offset is out of range. */
    assert_sent_to(from(t, at[2], "b", 9), 1);
    assert_int_equal(from(t, at[1], "b", 9)->error_code, WIRE_E_OFFSET_OUT_OF_RANGE);
    t->node[1].rack = "b";
    trio_publish(t);
    trio_run_ms(t, 20);
    assert_served(from(t, at[1], "b", 0));
    trio_free(t);
}

static void test_who_does_not_go_is_served(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(13, at);
    for (int i = 0; i < BROKER_SENT_ON_MAX; i++)
        assert_sent_to(from(t, at[1], "b", 0), 2);
    assert_served(from(t, at[1], "b", 0));
    trio_run_ms(t, BROKER_SENT_ON_REST_MS);
    assert_sent_to(from(t, at[1], "b", 0), 2);
    trio_free(t);
}

static void test_follower_shows_only_what_is_replicated(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(7, at);
    struct wire_fetch_response *r = NULL;
    trio_cut(t, 3, true);
    trio_produce(t, at[1], 0, -1, 30000, -1, -1, "b");
    TRIO_UNTIL(t, 100, plog_stable_offset(trio_part(t, 2, 0)->log) == 2);
    ask_send(t, at[2], (struct ask){.parts_n = 1, .offset = 1, .wait_ms = 30000, .rack = "b"});
    trio_run_ms(t, 200);
    assert_null(trio_poll(t, at[2], WIRE_FETCH, 12));
    trio_cut(t, 3, false);
    TRIO_UNTIL(t, 5000, (r = trio_poll(t, at[2], WIRE_FETCH, 12)) != NULL);
    assert_int_equal(trio_part(t, 1, 0)->high_watermark, 2);
    assert_served(only(r));
    trio_free(t);
}

static void test_follower_is_told_at_once(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(8, at);
    struct wire_fetch_response *r = NULL;
    for (int64_t offset = 1; offset < 30; offset++) {
        ask_send(t, at[2], (struct ask){.parts_n = 1, offset, .wait_ms = 30000, .rack = "b"});
        trio_run_ms(t, 100 + 100 * offset);
        put(t, at[1], 0);
        TRIO_UNTIL(t, 5, (r = trio_poll(t, at[2], WIRE_FETCH, 12)) != NULL);
        assert_served(only(r));
    }
    /* Where nobody reads it is in no hurry. */
    assert_true(trio_part(t, 3, 0)->high_watermark < 30);
    trio_free(t);
}

static void test_follower_that_is_cut_off(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(9, at);
    t->node[2].hears_views = false;
    trio_cut(t, 2, true);
    trio_run_ms(t, 3000);
    assert_true(trio_in_isr(t, 0, 2)); /* nothing was written */
    assert_sent_to(from(t, at[2], "b", 0), 1);
    assert_served(from(t, at[1], "b", 0));
    trio_cut(t, 2, false);
    TRIO_UNTIL(t, 5000, from(t, at[1], "b", 0)->preferred_read_replica == 2);
    trio_run_ms(t, 1000);
    assert_served(from(t, at[2], "b", 0));
    trio_free(t);
}

static void test_follower_out_of_sync_or_moved(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(10, at);
    t->refuse_alter = true; /* or it would be back at once */
    t->part[0].isr = (struct trio_set){{1, 3}, 2};
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_run_ms(t, 50);
    assert_served(from(t, at[1], "b", 0));
    assert_sent_to(from(t, at[2], "b", 0), 1);
    t->part[0].replicas = t->part[0].isr;
    t->part[0].partition_epoch++;
    trio_publish(t);
    trio_run_ms(t, 50);
    assert_null(trio_part(t, 2, 0));
    assert_sent_to(from(t, at[2], "b", 0), 1);
    trio_free(t);
}

/* Node 3 has a record that the next leader never had, and another one comes to that offset. */
static void test_follower_whose_log_has_parted(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(11, at);
    struct wire_fetch_response *r = NULL;
    trio_cut(t, 2, true);
    trio_produce(t, at[1], 0, -1, 30000, -1, -1, "lost");
    TRIO_UNTIL(t, 100, plog_stable_offset(trio_part(t, 3, 0)->log) == 2);
    ask_send(t, at[3], (struct ask){.parts_n = 1, .offset = 1, .wait_ms = 30000, .rack = "c"});
    trio_run_ms(t, 10);
    trio_elect(t, 0, 2);
    TRIO_UNTIL(t, 100, (r = trio_poll(t, at[3], WIRE_FETCH, 12)) != NULL);
    assert_sent_to(only(r), 2);
    trio_cut(t, 2, false);
    trio_run_ms(t, 4000);
    assert_int_equal(trio_put(t, at[2], 0, -1, -1, -1, "kept")->base_offset, 1);
    trio_run_ms(t, 100);
    struct wire_fetch_response_partition *p = from(t, at[3], "c", 1);
    assert_served(p);
    assert_true(slice_eq(p->records, from(t, at[2], NULL, 1)->records));
    trio_free(t);
}

static void test_told_who_leads(void **state)
{
    (void)state;
    uint64_t at[4];
    struct trio *t = racks(12, at);
    trio_elect(t, 0, 1);
    int32_t old = t->part[0].leader_epoch;
    trio_elect(t, 0, 3);
    trio_run_ms(t, 100);
    assert_int_equal(only(ask(t, at[1], (struct ask){15, .parts_n = 1}))->current_leader.leader_id,
                     -1);
    for (int32_t node = 1; node <= 3; node += 2) {
        struct wire_fetch_response *r =
            ask(t, at[node], (struct ask){16, .parts_n = 1, .leader_epoch = old});
        assert_int_equal(only(r)->error_code,
                         node == 1 ? WIRE_E_NOT_LEADER_OR_FOLLOWER : WIRE_E_FENCED_LEADER_EPOCH);
        assert_int_equal(only(r)->current_leader.leader_id, 3);
        assert_int_equal(only(r)->current_leader.leader_epoch, old + 1);
        assert_int_equal(r->node_endpoints_n, 1);
        assert_int_equal(r->node_endpoints[0].node_id, 3);
    }
    trio_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_session_names_what_is_new),
        cmocka_unit_test(test_session_starves_no_partition),
        cmocka_unit_test(test_session_examines_only_what_changed),
        cmocka_unit_test(test_quiet_follower_stays_in_sync),
        cmocka_unit_test(test_session_is_its_connections),
        cmocka_unit_test(test_sessions_are_bounded),
        cmocka_unit_test(test_sent_to_its_rack),
        cmocka_unit_test(test_who_does_not_go_is_served),
        cmocka_unit_test(test_follower_shows_only_what_is_replicated),
        cmocka_unit_test(test_follower_is_told_at_once),
        cmocka_unit_test(test_follower_that_is_cut_off),
        cmocka_unit_test(test_follower_out_of_sync_or_moved),
        cmocka_unit_test(test_follower_whose_log_has_parted),
        cmocka_unit_test(test_told_who_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
