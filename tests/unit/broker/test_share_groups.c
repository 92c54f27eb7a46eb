/* Share groups at their coordinator: members, assignments, names and settings. */
#include "share_client.h"

#include "group/share_divide.h"

static int32_t assigned_n(const struct wire_share_group_heartbeat_response *r)
{
    assert_int_equal(r->error_code, 0);
    assert_non_null(r->assignment);
    return r->assignment->topic_partitions_n ? r->assignment->topic_partitions[0].partitions_n : 0;
}

static int32_t listed(struct world *w, uint64_t c, const char *type)
{
    struct slice filter = slice_str(type);
    struct wire_list_groups_request req = {.types_filter = &filter, .types_filter_n = 1};
    const struct wire_list_groups_response *r = world_call(w, c, WIRE_LIST_GROUPS, 5, &req);
    return r->groups_n;
}

static int advertised(struct world *w, uint64_t c)
{
    const struct wire_api_versions_response *r =
        world_call(w, c, WIRE_API_VERSIONS, 3, &wire_api_versions_request_default);
    int n = 0;
    for (int32_t i = 0; i < r->api_keys_n; i++)
        n += r->api_keys[i].api_key >= WIRE_SHARE_GROUP_HEARTBEAT;
    return n;
}

static void test_the_requests_are_advertised(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    assert_int_equal(advertised(w, c), 7);
    world_free(w);
}

static void test_a_webhook_keeps_its_group(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    struct slice id = SLICE_LIT("webhook.h"), topic = SLICE_LIT("t");
    struct wire_delete_groups_request deletion = {&id, 1};
    struct wire_share_group_heartbeat_request req = {.group_id = id,
                                                     .member_id = SLICE_LIT("a"),
                                                     .subscribed_topic_names = &topic,
                                                     .subscribed_topic_names_n = 1};
    assert_int_equal(assigned_n(world_call(w, c, WIRE_SHARE_GROUP_HEARTBEAT, 1, &req)), 2);
    world_apply(w, "[{\"kind\":\"Team\",\"name\":\"t\"},"
                   "{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"t\","
                   "\"webhooks\":{\"networks\":[\"10.0.0.0/8\"]}},"
                   "{\"kind\":\"Webhook\",\"name\":\"h\",\"team\":\"t\",\"topic\":\"t\","
                   "\"url\":\"http://10.1.0.1/\"}]");
    for (req.member_epoch = 1; req.member_epoch >= -1; req.member_epoch--) { /* stay, join, leave */
        const struct wire_share_group_heartbeat_response *r =
            world_call(w, c, WIRE_SHARE_GROUP_HEARTBEAT, 1, &req);
        assert_int_equal(r->error_code,
                         req.member_epoch < 0 ? 0 : WIRE_E_GROUP_AUTHORIZATION_FAILED);
    }
    const struct wire_delete_groups_response *r =
        world_call(w, c, WIRE_DELETE_GROUPS, 2, &deletion);
    assert_int_equal(r->results[0].error_code, WIRE_E_NON_EMPTY_GROUP);
    struct wire_delete_share_group_offsets_request_topic own = {topic};
    struct wire_delete_share_group_offsets_request offsets = {id, &own, 1};
    const struct wire_delete_share_group_offsets_response *kept =
        world_call(w, c, WIRE_DELETE_SHARE_GROUP_OFFSETS, 0, &offsets);
    assert_int_equal(kept->error_code, 0);
    assert_int_equal(kept->responses[0].error_code, WIRE_E_NON_EMPTY_GROUP);
    assert_true(slice_eq_str(kept->responses[0].error_message,
                             "a webhook delivers this topic with this group"));
    world_free(w);
}

static void test_members_join_follow_topics_and_leave(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    assert_int_equal(beat(w, c, "a", 0, NULL)->error_code, WIRE_E_INVALID_REQUEST);
    assert_int_equal(beat(w, c, "", 0, "t")->error_code, WIRE_E_INVALID_REQUEST);
    assert_int_equal(beat(w, c, "a", 1, NULL)->error_code, WIRE_E_UNKNOWN_MEMBER_ID);
    assert_int_equal(describe(w, c)->error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(assigned_n(beat(w, c, "a", 0, "t")), 2);
    assert_null(beat(w, c, "a", 1, NULL)->assignment);
    assert_int_equal(beat(w, c, "a", 9, NULL)->error_code, WIRE_E_FENCED_MEMBER_EPOCH);
    assert_int_equal(assigned_n(beat(w, c, "b", 0, "later")), 0);
    client_create_topic(w, c, "later", 3);
    assert_int_equal(assigned_n(beat(w, c, "b", 2, NULL)), 3);
    assert_int_equal(assigned_n(beat(w, c, "b", 2, NULL)), 3); /* the response was lost */
    assert_int_equal(assigned_n(beat(w, c, "b", 3, "t")), 1);
    const struct wire_share_group_describe_response_group *g = describe(w, c);
    assert_true(slice_eq_str(g->group_state, "Stable") && g->members_n == 2);
    assert_true(slice_eq_str(g->members[1].assignment.topic_partitions[0].topic_name, "t"));
    assert_int_equal(listed(w, c, "Share"), 1);
    assert_int_equal(listed(w, c, "consumer") + listed(w, c, "classic"), 0);
    assert_int_equal(delete_group(w, c), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(beat(w, c, "a", -1, NULL)->member_epoch, -1);
    assert_int_equal(describe(w, c)->members_n, 1);
    world_run_ms(w, 46000);
    assert_true(slice_eq_str(describe(w, c)->group_state, "Empty"));
    world_sleep_ms(w, 3600000); /* an empty consumer group would be removed by now */
    assert_int_equal(listed(w, c, "share"), 1);
    assert_int_equal(delete_group(w, c), 0);
    assert_int_equal(listed(w, restart_node(w), "share"), 0);
    world_free(w);
}

static void test_members_outlive_their_coordinator(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    beat(w, c, "a", 0, "t");
    int32_t epoch = beat(w, c, "b", 0, "t")->member_epoch;
    c = restart_node(w);
    assert_int_equal(describe(w, c)->members_n, 2);
    assert_int_equal(delete_group(w, c), WIRE_E_NON_EMPTY_GROUP);
    const struct wire_share_group_heartbeat_response *r = beat(w, c, "b", epoch, NULL);
    assert_int_equal(assigned_n(r), 1);
    assert_true(r->member_epoch > epoch);
    world_run_ms(w, 46000);
    c = restart_node(w);
    assert_true(slice_eq_str(describe(w, c)->group_state, "Empty"));
    world_free(w);
}

static void test_each_partition_of_a_large_topic_has_two_readers(void **state)
{
    (void)state;
    enum { PARTITIONS = 101, MEMBERS = 9 };
    uint64_t c;
    struct world *w = open_share_world(&c);
    client_create_topic(w, c, "large", PARTITIONS);
    assert_int_equal(configure(w, c, "share.assignment", "all"), 0);
    for (int members = 1; members <= MEMBERS; members++) {
        int readers[PARTITIONS] = {0};
        beat(w, c, arena_printf(world_arena(w), "m%d", members), 0, "large");
        const struct wire_share_group_describe_response_group *g = describe(w, c);
        for (int32_t i = 0; i < g->members_n; i++) {
            const struct wire_share_group_describe_response_topic *t =
                g->members[i].assignment.topic_partitions;
            assert_true(members < MEMBERS || t->partitions_n == 32);
            for (int32_t k = 0; k < t->partitions_n; k++) {
                assert_true(k == 0 || t->partitions[k] > t->partitions[k - 1]);
                readers[t->partitions[k]]++;
            }
        }
        for (int p = 0; p < PARTITIONS; p++)
            assert_true(readers[p] >= (members > 1 ? 2 : 1));
    }
    world_free(w);
}

static int16_t commit(struct world *w, uint64_t c)
{
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    struct wire_offset_commit_request_topic t = {SLICE_LIT("t"), &p, 1};
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    req.group_id = GROUP;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    return r->topics[0].partitions[0].error_code;
}

static void assert_closed_to_consumers(struct world *w, uint64_t c)
{
    struct slice topic = SLICE_LIT("t");
    struct wire_join_group_request_protocol range = {SLICE_LIT("range"), SLICE_LIT("")};
    struct wire_join_group_request join = wire_join_group_request_default;
    join.group_id = GROUP;
    join.session_timeout_ms = join.rebalance_timeout_ms = 10000;
    join.protocol_type = SLICE_LIT("consumer");
    join.protocols = &range;
    join.protocols_n = 1;
    const struct wire_join_group_response *joined = world_call(w, c, WIRE_JOIN_GROUP, 5, &join);
    assert_int_equal(joined->error_code, WIRE_E_INCONSISTENT_GROUP_PROTOCOL);
    struct wire_consumer_group_heartbeat_request modern = {.group_id = GROUP,
                                                           .member_id = SLICE_LIT("x"),
                                                           .subscribed_topic_names = &topic,
                                                           .subscribed_topic_names_n = 1};
    const struct wire_consumer_group_heartbeat_response *beaten =
        world_call(w, c, WIRE_CONSUMER_GROUP_HEARTBEAT, 1, &modern);
    assert_int_equal(beaten->error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    struct wire_consumer_group_describe_request about = {&join.group_id, 1, false};
    const struct wire_consumer_group_describe_response *described =
        world_call(w, c, WIRE_CONSUMER_GROUP_DESCRIBE, 1, &about);
    assert_int_equal(described->groups[0].error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    assert_true(slice_eq_str(described->groups[0].error_message, "it is a share group"));
    struct wire_leave_group_request leave = {.group_id = GROUP, .member_id = SLICE_LIT("a")};
    const struct wire_leave_group_response *left = world_call(w, c, WIRE_LEAVE_GROUP, 1, &leave);
    assert_int_equal(left->error_code, WIRE_E_UNKNOWN_MEMBER_ID);
    assert_int_equal(commit(w, c), WIRE_E_GROUP_ID_NOT_FOUND);
}

static void test_a_name_belongs_to_one_kind_of_group(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    assert_int_equal(commit(w, c), 0);
    assert_int_equal(beat(w, c, "a", 0, "t")->error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(delete_group(w, c), 0);
    assert_int_equal(beat(w, c, "a", 0, "t")->error_code, 0);
    assert_closed_to_consumers(w, c);
    beat(w, c, "a", -1, NULL);
    c = restart_node(w);
    assert_closed_to_consumers(w, c);
    assert_int_equal(world_delete_group(w, "s"), 0);
    assert_int_equal(commit(w, c), 0);
    assert_int_equal(listed(w, restart_node(w), "classic"), 1);
    world_free(w);
}

static bool has_setting(struct world *w, uint64_t c, const char *name, const char *value)
{
    struct slice key = slice_str(name);
    struct wire_describe_configs_request_resource resource = {32, GROUP, &key, 1};
    struct wire_describe_configs_request req = {.resources = &resource, .resources_n = 1};
    const struct wire_describe_configs_response *r =
        world_call(w, c, WIRE_DESCRIBE_CONFIGS, 4, &req);
    return r->results[0].configs_n == 1 && slice_eq_str(r->results[0].configs[0].value, value);
}

static void test_settings(void **state)
{
    (void)state;
    static const char *const invalid[][2] = {{"share.auto.offset.reset", "none"},
                                             {"share.auto.offset.reset", "by_duration:"},
                                             {"share.auto.offset.reset", "by_duration:P1DT"},
                                             {"share.auto.offset.reset", "by_duration:PT1M1H"},
                                             {"share.auto.offset.reset", "by_duration:-PT1H"},
                                             {"share.record.lock.duration.ms", "99"},
                                             {"share.record.lock.duration.ms", "15000\n"},
                                             {"share.delivery.count.limit", "99999999999"},
                                             {"share.isolation.level", ""},
                                             {"share.unknown", "1"}};
    const char *reset = "share.auto.offset.reset";
    uint64_t c;
    struct world *w = open_share_world(&c);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal(configure(w, c, invalid[i][0], invalid[i][1]), WIRE_E_INVALID_CONFIG);
    assert_true(has_setting(w, c, reset, "earliest"));
    assert_true(has_setting(w, c, "share.record.lock.duration.ms", "30000"));
    assert_int_equal(configure(w, c, reset, "by_duration:P1DT2H3M4.5S"), 0);
    assert_int_equal(configure(w, c, "consumer.session.timeout.ms", "7000"), 0);
    assert_int_equal(configure(w, c, "share.heartbeat.interval.ms", "150"), 0);
    assert_int_equal(configure(w, c, "share.session.timeout.ms", "150"), WIRE_E_INVALID_CONFIG);
    assert_int_equal(configure(w, c, "share.session.timeout.ms", "1000"), 0);
    c = restart_node(w);
    assert_true(has_setting(w, c, reset, "by_duration:P1DT2H3M4.5S"));
    assert_true(has_setting(w, c, "consumer.session.timeout.ms", "7000"));
    const struct view *view = world_view(w);
    assert_int_equal(view_group_of(view, GROUP).share.start_age_ms, 93784500);
    view_unref(view);
    assert_int_equal(beat(w, c, "a", 0, "t")->heartbeat_interval_ms, 150);
    world_run_ms(w, 1100);
    assert_int_equal(beat(w, c, "a", 1, NULL)->error_code, WIRE_E_UNKNOWN_MEMBER_ID);
    assert_int_equal(configure(w, c, reset, NULL), 0);
    assert_true(has_setting(w, c, reset, "earliest"));
    world_free(w);
}

static void test_permissions(void **state)
{
    (void)state;
    uint64_t c;
    struct world *w = open_share_world(&c);
    beat(w, c, "a", 0, "t");
    deny(ACCESS_GROUP);
    c = world_connect(w);
    assert_int_equal(beat(w, c, "b", 0, "t")->error_code, WIRE_E_GROUP_AUTHORIZATION_FAILED);
    assert_int_equal(describe(w, c)->error_code, WIRE_E_GROUP_AUTHORIZATION_FAILED);
    deny(ACCESS_TOPIC);
    c = world_connect(w);
    assert_int_equal(beat(w, c, "b", 0, "t")->error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    assert_int_equal(describe(w, c)->error_code, WIRE_E_TOPIC_AUTHORIZATION_FAILED);
    denies = false;
    assert_int_equal(describe(w, world_connect(w))->members_n, 1);
    world_free(w);
}

static void test_members_divide_the_partitions_and_then_share_them(void **state)
{
    (void)state;
    enum { PARTITIONS = 5, MEMBERS = 12 };
    uint64_t c;
    struct world *w = open_share_world(&c);
    client_create_topic(w, c, "five", PARTITIONS);
    for (int step = 0; step < 2 * MEMBERS - 1; step++) { /* all join, and all but one leave */
        int readers[PARTITIONS] = {0};
        beat(w, c, arena_printf(world_arena(w), "m%d", step % MEMBERS), step < MEMBERS ? 0 : -1,
             "five");
        beat(w, c, "m11", 1, NULL);
        const struct wire_share_group_describe_response_group *g = describe(w, c);
        int32_t n = g->members_n, sets = n > PARTITIONS && n % PARTITIONS ? 2 : 1;
        for (int32_t i = 0; i < n; i++) {
            const struct wire_share_group_describe_response_topic *t =
                g->members[i].assignment.topic_partitions;
            assert_in_range(t->partitions_n, sets, sets * ((PARTITIONS + n - 1) / n));
            for (int32_t k = 0; k < t->partitions_n; k++)
                readers[t->partitions[k]]++;
        }
        for (int p = 0; p < PARTITIONS; p++)
            assert_in_range(readers[p], (n + PARTITIONS - 1) / PARTITIONS,
                            sets * ((n + PARTITIONS - 1) / PARTITIONS));
    }
    world_free(w);
}

static void test_a_set_of_partitions_has_few_nodes(void **state)
{
    (void)state;
    static const char *const cases[][3] = {{"123123", "3", "012012"},
                                           {"123123", "2", "001011"},
                                           {"123123", "4", "023123"},
                                           {"312", "3", "012"},
                                           {"111111123", "3", "000111222"}};
    struct arena a;
    arena_init(&a, 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) { /* leaders, sets, result */
        int32_t leader[9] = {0}, n = (int32_t)strlen(cases[i][0]);
        for (int32_t k = 0; k < n; k++)
            leader[k] = cases[i][0][k] - '0';
        const int32_t *set = share_divide(leader, n, cases[i][1][0] - '0', &a);
        for (int32_t k = 0; k < n; k++)
            assert_int_equal(set[k], cases[i][2][k] - '0');
    }
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members_divide_the_partitions_and_then_share_them),
        cmocka_unit_test(test_a_set_of_partitions_has_few_nodes),
        cmocka_unit_test(test_the_requests_are_advertised),
        cmocka_unit_test(test_a_webhook_keeps_its_group),
        cmocka_unit_test(test_members_join_follow_topics_and_leave),
        cmocka_unit_test(test_members_outlive_their_coordinator),
        cmocka_unit_test(test_each_partition_of_a_large_topic_has_two_readers),
        cmocka_unit_test(test_a_name_belongs_to_one_kind_of_group),
        cmocka_unit_test(test_settings),
        cmocka_unit_test(test_permissions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
