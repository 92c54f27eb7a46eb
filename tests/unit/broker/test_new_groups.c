/* The new protocol of groups on one broker: what its handlers add to the coordinator, which is
 * tested in tests/unit/group. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const char *secret; /* a topic that nobody may describe */

static bool decide(const struct access_question *q)
{
    return !secret || q->need.resource != ACCESS_TOPIC || !slice_eq_str(q->name, secret);
}

static struct world *open_world(uint64_t *c)
{
    struct world *w =
        world_new(&(struct world_options){.seed = 1, .governance_off = true, .access = decide});
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    secret = NULL;
    *c = world_connect(w);
    client_create_topic(w, *c, "t", 2);
    client_create_topic(w, *c, "u", 3);
    req.key = SLICE_LIT("g");
    world_call(w, *c, WIRE_FIND_COORDINATOR, 3, &req);
    world_run_ms(w, 100);
    return w;
}

static const struct wire_consumer_group_heartbeat_response *
beat(struct world *w, uint64_t c, int32_t epoch, const char *topic, const char *regex)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct slice name = slice_str(topic);
    req.group_id = SLICE_LIT("g");
    req.member_id = SLICE_LIT("m");
    req.member_epoch = epoch;
    req.rebalance_timeout_ms = 60000;
    req.subscribed_topic_names = &name;
    req.subscribed_topic_names_n = topic ? 1 : -1;
    req.subscribed_topic_regex = slice_str(regex);
    req.topic_partitions_n = -1;
    return world_call(w, c, WIRE_CONSUMER_GROUP_HEARTBEAT, 1, &req);
}

static int32_t partitions_n(const struct wire_consumer_group_heartbeat_response *r)
{
    int32_t n = 0;
    assert_int_equal(r->error_code, 0);
    for (int32_t i = 0; i < r->assignment->topic_partitions_n; i++)
        n += r->assignment->topic_partitions[i].partitions_n;
    return n;
}

static const struct wire_consumer_group_describe_response_group *describe(struct world *w,
                                                                          uint64_t c)
{
    struct slice id[2] = {SLICE_LIT("g"), SLICE_LIT("g")};
    struct wire_consumer_group_describe_request req = {id, 2, true};
    const struct wire_consumer_group_describe_response *r =
        world_call(w, c, WIRE_CONSUMER_GROUP_DESCRIBE, 1, &req);
    assert_int_equal(r->groups_n, 1);
    return r->groups;
}

static int32_t listed(struct world *w, uint64_t c, const char *type)
{
    struct slice filter = slice_str(type);
    struct wire_list_groups_request req = {.types_filter = &filter, .types_filter_n = 1};
    return ((const struct wire_list_groups_response *)world_call(w, c, WIRE_LIST_GROUPS, 5, &req))
        ->groups_n;
}

static void test_listed_described_and_asked_for_offsets(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(&c);
    assert_int_equal(partitions_n(beat(w, c, 0, "t", NULL)), 2);
    assert_int_equal(listed(w, c, "Consumer"), 1);
    assert_int_equal(listed(w, c, "classic"), 0);
    const struct wire_consumer_group_describe_response_group *g = describe(w, c);
    assert_true(slice_eq_str(g->group_state, "Stable") && g->authorized_operations > 0);
    assert_true(slice_eq_str(g->members[0].assignment.topic_partitions[0].topic_name, "t"));
    struct wire_offset_fetch_request_group asked = {
        .group_id = SLICE_LIT("g"), .member_id = SLICE_LIT("m"), .member_epoch = 2, .topics_n = -1};
    struct wire_offset_fetch_request req = {.groups = &asked, .groups_n = 1};
    const struct wire_offset_fetch_response *r = world_call(w, c, WIRE_OFFSET_FETCH, 9, &req);
    assert_int_equal(r->groups[0].error_code, WIRE_E_STALE_MEMBER_EPOCH);
    world_free(w);
}

static void test_nobody_hears_of_topics_that_he_may_not_describe(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(&c);
    secret = "u";
    assert_int_equal(beat(w, c, 0, "u", NULL)->error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(partitions_n(beat(w, c, 0, NULL, "[a-z]")), 2);
    client_create_topic(w, c, "v", 4);
    world_run_ms(w, 1000);
    assert_int_equal(partitions_n(beat(w, c, 1, NULL, NULL)), 6);
    secret = "t";
    const struct wire_consumer_group_describe_response_group *g = describe(w, c);
    assert_int_equal(g->error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(g->members_n, 0);
    world_free(w);
}

static void test_a_pattern_finds_the_groups_own_topic_like_any_other(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_world(&c);
    assert_true(partitions_n(beat(w, c, 0, NULL, "__consumer_.*")) > 0);
    assert_true(slice_eq_str(describe(w, c)->members[0].assignment.topic_partitions[0].topic_name,
                             "__consumer_offsets"));
    secret = "__consumer_offsets";
    assert_int_equal(partitions_n(beat(w, c, 0, NULL, ".*")), 5);
    world_free(w);
}

static int16_t configure(struct world *w, uint64_t c, const char *name, const char *value,
                         int8_t operation)
{
    struct wire_incremental_alter_configs_request_config config = {
        .name = slice_str(name), .config_operation = operation, .value = slice_str(value)};
    struct wire_incremental_alter_configs_request_resource resource = {
        .resource_type = 32, .resource_name = SLICE_LIT("g"), .configs = &config, .configs_n = 1};
    struct wire_incremental_alter_configs_request req = {.resources = &resource, .resources_n = 1};
    const struct wire_incremental_alter_configs_response *r =
        world_call(w, c, WIRE_INCREMENTAL_ALTER_CONFIGS, 1, &req);
    return r->responses[0].error_code;
}

static void test_a_group_has_settings_of_its_own(void **state)
{
    (void)state;
    enum { SET, DELETE, APPEND };
    const char *session = "consumer.session.timeout.ms",
               *interval = "consumer.heartbeat.interval.ms";
    uint64_t c;
    struct world *w = open_world(&c);
    assert_int_equal(configure(w, c, session, "0", SET), WIRE_E_INVALID_CONFIG);
    assert_int_equal(configure(w, c, session, "99999999999", SET), WIRE_E_INVALID_CONFIG);
    assert_int_equal(configure(w, c, session, "1000", APPEND), WIRE_E_INVALID_CONFIG);
    assert_int_equal(configure(w, c, "retention.ms", "1000", SET), WIRE_E_INVALID_CONFIG);
    assert_int_equal(configure(w, c, interval, "150", SET), 0);
    assert_int_equal(configure(w, c, session, "150", SET), WIRE_E_INVALID_CONFIG);
    assert_int_equal(beat(w, c, 0, "t", NULL)->heartbeat_interval_ms, 150);
    assert_int_equal(configure(w, c, interval, NULL, DELETE), 0);
    assert_int_equal(beat(w, c, 1, NULL, NULL)->heartbeat_interval_ms, 200);
    /* For members that are there, too. */
    assert_int_equal(configure(w, c, session, "1000", SET), 0);
    assert_int_equal(beat(w, c, 1, NULL, NULL)->error_code, 0);
    world_run_ms(w, 1100);
    assert_int_equal(beat(w, c, 1, NULL, NULL)->error_code, WIRE_E_UNKNOWN_MEMBER_ID);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_listed_described_and_asked_for_offsets),
        cmocka_unit_test(test_nobody_hears_of_topics_that_he_may_not_describe),
        cmocka_unit_test(test_a_pattern_finds_the_groups_own_topic_like_any_other),
        cmocka_unit_test(test_a_group_has_settings_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
