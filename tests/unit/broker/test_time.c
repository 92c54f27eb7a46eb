/* The time of the day moves by any amount, in doubt or for good, and back: what waits goes on
 * waiting as long as it should, and nothing is lost to a clock that was wrong. */
#include "catalogue/request.h"
#include "governed.h"

#define MINUTE INT64_C(60000)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)

static struct world *open_world(uint64_t seed, uint64_t *c)
{
    struct world *w = world_new(&(struct world_options){
        .seed = seed, .governance_off = true, .auto_create = true, .groups_partitions = 2});
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    *c = world_connect(w);
    client_create_topic(w, *c, "t", 1); /* kept for 7 days */
    req.key = SLICE_LIT("g");
    struct wire_find_coordinator_response *r = world_call(w, *c, WIRE_FIND_COORDINATOR, 3, &req);
    assert_int_equal(r->error_code, 0);
    world_run_ms(w, 100);
    return w;
}

static int64_t first(struct world *w, uint64_t c)
{
    return client_list_offset(w, c, "t", 0, -2);
}

/* Nothing goes by a clock that nobody confirms, and all of it by one that is believed. */
static void test_retention(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(1, &c);
    for (int i = 0; i < 10; i++)
        assert_int_equal(client_produce_text(w, c, "t", 0, "x").base_offset, i);
    world_doubt_time(w, 0, 8 * DAY);
    world_run_ms(w, 10 * MINUTE);
    assert_int_equal(first(w, c), 0);
    world_doubt_time(w, 8 * DAY, 0);
    world_run_ms(w, 10 * MINUTE);
    assert_int_equal(first(w, c), 0);
    world_set_time(w, 8 * DAY);
    world_run_ms(w, 10 * MINUTE);
    assert_int_equal(first(w, c), 10);
    world_free(w);
}

/* What a clock that was ahead has begun ends in its time all the same. */
static void test_retention_after(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(2, &c);
    world_set_time(w, 300 * DAY);
    assert_int_equal(client_produce_text(w, c, "t", 0, "x").base_offset, 0);
    world_set_time(w, 0);
    for (int day = 1; day <= 10; day++) {
        world_run_ms(w, DAY);
        assert_int_equal(client_produce_text(w, c, "t", 0, "x").base_offset, day);
    }
    assert_in_range(first(w, c), 2, 4); /* 7 days, and a tenth */
    world_free(w);
}

static int16_t commit(struct world *w, uint64_t c)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    req.group_id = SLICE_LIT("g");
    req.generation_id_or_member_epoch = -1;
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partitions = &p;
    t.partitions_n = 1;
    p.committed_offset = 1;
    struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    return r->topics[0].partitions[0].error_code;
}

static int64_t committed(struct world *w, uint64_t c)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    int32_t partition = 0;
    req.group_id = SLICE_LIT("g");
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partition_indexes = &partition;
    t.partition_indexes_n = 1;
    struct wire_offset_fetch_response *r = world_call(w, c, WIRE_OFFSET_FETCH, 7, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    return r->topics[0].partitions[0].committed_offset;
}

/* Offsets stay for their topic's retention too, which must not hide their own. */
static void keep_records_for_an_hour(struct world *w)
{
    struct view_config setting = {SLICE_LIT("retention.ms"), SLICE_LIT("3600000")};
    struct request *r = request_new(REQUEST_CONFIG_SET);
    r->name = SLICE_LIT("t");
    r->topic.config = &setting;
    r->topic.config_n = 1;
    struct result *result = world_request(w, r);
    assert_int_equal(result->code, 0);
    result_free(result);
    mem_free(result);
}

/* What was committed under one clock and judged by another: it stays for its 7 days, by whichever,
 * counted from the moment when the clock was set; also when the log is read again. */
static void test_offsets(void **state)
{
    (void)state;
    static const int64_t off_ms[] = {8 * DAY, -8 * DAY, -1700000000000 + DAY};
    for (size_t i = 0; i < sizeof off_ms / sizeof *off_ms; i++) {
        uint64_t c;
        struct world *w = open_world(10 + i, &c);
        keep_records_for_an_hour(w);
        assert_int_equal(client_produce_text(w, c, "t", 0, "x").error, 0);
        world_set_time(w, off_ms[i]);
        assert_int_equal(commit(w, c), 0);
        world_doubt_time(w, off_ms[i], 20 * DAY);
        world_run_ms(w, HOUR);
        assert_int_equal(committed(w, c), 1);
        world_set_time(w, 0);
        world_run_ms(w, 6 * DAY);
        assert_int_equal(committed(w, c), 1);
        world_kill(w);
        world_start(w, NULL);
        world_run_ms(w, HOUR);
        c = world_connect(w);
        assert_int_equal(committed(w, c), 1);
        if (i == 0) {
            world_run_ms(w, 8 * DAY);
            assert_int_equal(committed(w, c), -1);
        }
        world_free(w);
    }
}

/* The only member of its group. Returns the generation. */
static int32_t join(struct world *w, uint64_t c, char member[64])
{
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = wire_join_group_request_protocol_default;
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = 10000;
    req.rebalance_timeout_ms = 10000;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &p;
    req.protocols_n = 1;
    p.name = SLICE_LIT("range");
    const struct wire_join_group_response *r;
    do {
        r = world_call(w, c, WIRE_JOIN_GROUP, 5, &req);
        snprintf(member, 64, "%.*s", SLICE_FMT(r->member_id));
        req.member_id = slice_str(member);
    } while (r->error_code == WIRE_E_MEMBER_ID_REQUIRED);
    assert_int_equal(r->error_code, 0);
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    struct wire_sync_group_request_assignment a = wire_sync_group_request_assignment_default;
    sync.group_id = req.group_id;
    sync.protocol_type = req.protocol_type;
    sync.protocol_name = p.name;
    sync.member_id = a.member_id = req.member_id;
    sync.generation_id = r->generation_id;
    sync.assignments = &a;
    sync.assignments_n = 1;
    const struct wire_sync_group_response *s = world_call(w, c, WIRE_SYNC_GROUP, 5, &sync);
    assert_int_equal(s->error_code, 0);
    return r->generation_id;
}

/* Sessions go on, and groups form, whatever the time of the day does. */
static void test_groups(void **state)
{
    (void)state;
    static const int64_t off_ms[] = {60000, -HOUR, 8 * DAY, -8 * DAY, 0};
    uint64_t c;
    struct world *w = open_world(20, &c);
    char member[64];
    int32_t generation = join(w, c, member);
    for (size_t i = 0; i < sizeof off_ms / sizeof *off_ms; i++) {
        world_set_time(w, off_ms[i]);
        for (int k = 0; k < 5; k++) {
            struct wire_heartbeat_request beat = wire_heartbeat_request_default;
            beat.group_id = SLICE_LIT("g");
            beat.member_id = slice_str(member);
            beat.generation_id = generation;
            const struct wire_heartbeat_response *r = world_call(w, c, WIRE_HEARTBEAT, 4, &beat);
            assert_int_equal(r->error_code, 0);
            world_run_ms(w, 3000);
        }
        world_run_ms(w, 12000); /* it was silent for too long: out it goes, in its time */
        int64_t began_ms = world_now_ms(w);
        generation = join(w, c, member);
        assert_true(world_now_ms(w) - began_ms < 5000);
    }
    world_free(w);
}

/* Who is in time by one of two clocks is in time; who is by neither is told to come again. Only a
 * clock that is believed refuses for good. */
static void test_records(void **state)
{
    (void)state;
    static const char good[] = "{\"id\":\"a\",\"total\":1}";
    static const int64_t off_ms[] = {8 * DAY, -8 * DAY, 2 * HOUR, -2 * HOUR};
    struct shop s = shop_open_seed(30);
    int64_t stored = 0;
    for (size_t i = 0; i < sizeof off_ms / sizeof *off_ms; i++) {
        world_doubt_time(s.w, 0, off_ms[i]);
        assert_int_equal(shop_send(&s, 0, good).base_offset, stored++);
        world_doubt_time(s.w, off_ms[i], 0);
        assert_int_equal(shop_send(&s, 0, good).base_offset, stored++);
        world_doubt_time(s.w, off_ms[i], 2 * off_ms[i]);
        assert_int_equal(shop_send(&s, 0, good).error, WIRE_E_NOT_ENOUGH_REPLICAS);
        world_set_time(s.w, off_ms[i]);
        struct client_outcome o = shop_send(&s, 0, good);
        assert_true(o.error == WIRE_E_INVALID_RECORD || o.error == WIRE_E_INVALID_TIMESTAMP);
        world_set_time(s.w, 0);
        assert_int_equal(shop_send(&s, 0, good).base_offset, stored++);
    }
    world_free(s.w);
}

/* A clock that was ahead has made the memory of signatures forget what counts again. */
static void test_signatures(void **state)
{
    (void)state;
    struct shop s = shop_open_seed(31);
    struct client_producer none = CLIENT_PRODUCER_NONE;
    struct wire_record_header header[2];
    struct client_record r = shop_record(&s, "{\"id\":\"a\",\"total\":1}", header);
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &none, &r, 1).base_offset, 0);
    world_set_time(s.w, HOUR);
    world_run_ms(s.w, 70000); /* all of it is looked at once a minute */
    world_set_time(s.w, 0);
    header[1].key = SLICE_LIT("extra");
    header[1].value = SLICE_LIT("1");
    r.headers_n = 2;
    assert_int_equal(client_produce(s.w, s.conn, ORDERS, 0, &none, &r, 1).error,
                     WIRE_E_INVALID_RECORD);
    assert_int_equal(shop_last_code(&s), VERDICT_SIGNATURE_REPLAYED);
    assert_int_equal(shop_send(&s, 0, "{\"id\":\"b\",\"total\":1}").base_offset, 1);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_retention), cmocka_unit_test(test_retention_after),
        cmocka_unit_test(test_offsets),   cmocka_unit_test(test_groups),
        cmocka_unit_test(test_records),   cmocka_unit_test(test_signatures)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
