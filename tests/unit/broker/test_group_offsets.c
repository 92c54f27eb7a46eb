/* How long a group's offsets stay, and where it starts in partitions that are added. */
#include "broker/coordinators/groups.h"
#include "broker/lag.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define DAY INT64_C(86400000)

struct scene {
    struct world *w;
    uint64_t c;
};

static void put_topic(struct scene *s, const char *name, int partitions_n, const char *more)
{
    world_apply(s->w, arena_printf(world_arena(s->w),
                                   "[{\"kind\":\"Team\",\"name\":\"ops\"},{\"kind\":\"Topic\","
                                   "\"name\":\"%s\",\"team\":\"ops\",\"partitions\":%d,"
                                   "\"value\":{\"format\":\"bytes\"}%s}]",
                                   name, partitions_n, more));
}

static struct scene open_scene(uint64_t memory_bytes)
{
    struct scene s = {world_new(&(struct world_options){.seed = 1, .groups_partitions = 1}), 0};
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    world_broker(s.w)->config.groups.initial_rebalance_delay_ms = 0;
    world_broker(s.w)->config.groups.memory_max_bytes = memory_bytes;
    s.c = world_connect(s.w);
    put_topic(&s, "t", 1, "");
    req.key = SLICE_LIT("g");
    world_call(s.w, s.c, WIRE_FIND_COORDINATOR, 3, &req);
    world_run_ms(s.w, 100);
    return s;
}

/* The node is down meanwhile, so that its timers are not played. */
static void sleep_days(struct scene *s, int days)
{
    world_kill(s->w);
    world_sleep_ms(s->w, days * DAY);
    assert_int_equal(world_start(s->w, NULL), 0);
    world_run_ms(s->w, 500);
    world_sleep_ms(s->w, GROUP_EXPIRE_EVERY_MS);
    world_run_ms(s->w, 100);
    s->c = world_connect(s->w);
}

static int16_t commit(struct scene *s, const char *group, const char *topic, int64_t offset)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic t = {
        .name = slice_str(topic), .partitions = &p, .partitions_n = 1};
    p.committed_offset = offset;
    req.group_id = slice_str(group);
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_commit_response *r =
        world_call(s->w, s->c, WIRE_OFFSET_COMMIT, 8, &req);
    return r->topics[0].partitions[0].error_code;
}

static int64_t fetched(struct scene *s, const char *group, const char *topic, int32_t partition)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = {
        .name = slice_str(topic), .partition_indexes = &partition, .partition_indexes_n = 1};
    req.group_id = slice_str(group);
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_fetch_response *r = world_call(s->w, s->c, WIRE_OFFSET_FETCH, 7, &req);
    assert_int_equal(r->error_code, 0);
    return r->topics[0].partitions[0].committed_offset;
}

static const struct group_shard *shard_of(struct scene *s)
{
    const struct group_shard *shard;
    assert_int_equal(broker_group(world_broker(s->w), SLICE_LIT("g"), &shard), 0);
    return shard;
}

static bool is_stored(struct scene *s, const char *group, int32_t partition)
{
    struct group_offset_fact o;
    return group_offset_find(shard_of(s), slice_str(group), SLICE_LIT("t"), partition, &o);
}

static bool is_dormant(struct scene *s, const char *group)
{
    struct group_fact fact;
    assert_true(group_find_fact(shard_of(s), slice_str(group), &fact));
    return fact.is_dormant;
}

static void test_offsets_outlast_the_records(void **state)
{
    static const char *const lasting[] = {"forever", "table", "checked.quarantine"};
    struct scene s = open_scene(1 << 20);
    (void)state;
    put_topic(&s, "quarter", 1, ",\"retention\":{\"time\":\"90d\"}");
    put_topic(&s, "forever", 1, ",\"retention\":{\"time\":\"forever\"}");
    put_topic(&s, "table", 1, ",\"retention\":{\"cleanup\":\"compact\"}");
    put_topic(&s, "checked", 1, ",\"mode\":\"quarantine\"");
    assert_int_equal(commit(&s, "g", "t", 5), 0);
    assert_int_equal(commit(&s, "g", "quarter", 5), 0);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(commit(&s, "g", lasting[i], 5), 0);
    sleep_days(&s, 6);
    assert_false(is_dormant(&s, "g"));
    sleep_days(&s, 7);
    put_topic(&s, "t", 2, "");
    world_run_ms(s.w, 100);
    assert_true(is_stored(&s, "g", 1) && is_dormant(&s, "g"));
    assert_int_equal(fetched(&s, "g", "t", 0), 5);
    sleep_days(&s, 2);
    assert_int_equal(fetched(&s, "g", "t", 0), -1);
    sleep_days(&s, 81);
    assert_int_equal(fetched(&s, "g", "quarter", 0), 5);
    sleep_days(&s, 2);
    assert_int_equal(fetched(&s, "g", "quarter", 0), -1);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(fetched(&s, "g", lasting[i], 0), 5);
    world_free(s.w);
}

/* A member that never commits. */
static void join_classic(struct scene *s, const char *group, const char *type)
{
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = {
        .name = SLICE_LIT("range"), .metadata = SLICE_LIT("\0\0\0\0\0\1\0\1t\0\0\0\0")};
    req.group_id = slice_str(group);
    req.session_timeout_ms = req.rebalance_timeout_ms = 60000;
    req.protocol_type = slice_str(type);
    req.protocols = &p;
    req.protocols_n = 1;
    const struct wire_join_group_response *r = world_call(s->w, s->c, WIRE_JOIN_GROUP, 3, &req);
    assert_int_equal(r->error_code, 0);
    struct wire_sync_group_request sync = wire_sync_group_request_default;
    sync.group_id = req.group_id;
    sync.generation_id = r->generation_id;
    sync.member_id = r->member_id;
    const struct wire_sync_group_response *done = world_call(s->w, s->c, WIRE_SYNC_GROUP, 3, &sync);
    assert_int_equal(done->error_code, 0);
}

static void join_modern(struct scene *s, const char *group)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    req.group_id = slice_str(group);
    req.member_id = SLICE_LIT("m");
    req.rebalance_timeout_ms = 60000;
    req.subscribed_topic_regex = SLICE_LIT("t");
    req.topic_partitions_n = -1;
    const struct wire_consumer_group_heartbeat_response *r =
        world_call(s->w, s->c, WIRE_CONSUMER_GROUP_HEARTBEAT, 1, &req);
    assert_int_equal(r->error_code, 0);
}

static void restart(struct scene *s)
{
    world_crash(s->w);
    assert_int_equal(world_start(s->w, NULL), 0);
    world_run_ms(s->w, 500);
    s->c = world_connect(s->w);
}

/* Each kind of reader is alone, so that no other has recorded the number of partitions for it. */
static void test_readers_start_at_the_beginning_of_added_partitions(void **state)
{
    (void)state;
    for (int i = 0; i < 6; i++) {
        struct scene s = open_scene(1 << 20);
        join_classic(&s, "workers", "connect");
        if (i % 3 == 0)
            assert_int_equal(commit(&s, "g", "t", 5), 0);
        else if (i % 3 == 1)
            join_classic(&s, "g", "consumer");
        else
            join_modern(&s, "g");
        world_run_ms(s.w, 100);
        assert_int_equal(fetched(&s, "g", "t", 2), 0); /* the coordinator may be the last to know */
        put_topic(&s, "t", 3, "");
        if (i >= 3)
            restart(&s); /* before the offsets are stored */
        assert_int_equal(fetched(&s, "g", "t", 1), 0);
        world_run_ms(s.w, 100);
        assert_true(is_stored(&s, "g", 1) && is_stored(&s, "g", 2));
        assert_int_equal(fetched(&s, "g", "t", 0), i % 3 == 0 ? 5 : -1);
        assert_int_equal(fetched(&s, "workers", "t", 1), -1);
        assert_int_equal(commit(&s, "later", "t", 5), 0);
        restart(&s);
        assert_int_equal(fetched(&s, "later", "t", 1), -1);
        assert_int_equal(fetched(&s, "g", "t", 2), 0);
        world_free(s.w);
    }
}

static void test_added_partitions_are_read_although_the_memory_is_full(void **state)
{
    struct scene s = open_scene(16 << 10);
    (void)state;
    assert_int_equal(commit(&s, "g", "t", 5), 0);
    put_topic(&s, "t", 100, "");
    world_run_ms(s.w, 100);
    assert_false(is_stored(&s, "g", 99));
    assert_int_equal(fetched(&s, "g", "t", 99), 0);
    world_free(s.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_offsets_outlast_the_records),
        cmocka_unit_test(test_readers_start_at_the_beginning_of_added_partitions),
        cmocka_unit_test(test_added_partitions_are_read_although_the_memory_is_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
