/* The Kafka requests about replicas and leaders, on one node: what the view and the log say. */
#include "broker/usage.h"
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct world *world_with_topic(uint64_t *conn)
{
    struct world *w = world_new(&(struct world_options){.seed = 7, .governance_off = true});
    *conn = world_connect(w);
    client_create_topic(w, *conn, "t", 2);
    for (int i = 0; i < 3; i++)
        assert_int_equal(client_produce_text(w, *conn, "t", 0, "x").error, 0);
    return w;
}

static void test_epoch_end(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    struct wire_offset_for_leader_epoch_request req = wire_offset_for_leader_epoch_request_default;
    struct wire_offset_for_leader_epoch_request_topic t =
        wire_offset_for_leader_epoch_request_topic_default;
    struct wire_offset_for_leader_epoch_request_partition p[5];
    const struct view *v = world_view(w);
    int32_t epoch = view_topic_at(v, 0)->partition[0].leader_epoch;
    view_unref(v);
    for (int i = 0; i < 5; i++) {
        p[i] = wire_offset_for_leader_epoch_request_partition_default;
        p[i].leader_epoch = epoch;
    }
    p[0].current_leader_epoch = epoch;
    p[1].current_leader_epoch = epoch - 1;
    p[1].partition = 1;
    p[2].current_leader_epoch = epoch + 1;
    p[3].partition = 9;
    p[4].leader_epoch = epoch + 1;
    t.topic = SLICE_LIT("t");
    t.partitions = p;
    t.partitions_n = 5;
    req.topics = &t;
    req.topics_n = 1;
    struct wire_offset_for_leader_epoch_response *r =
        world_call(w, c, WIRE_OFFSET_FOR_LEADER_EPOCH, 4, &req);
    const struct wire_offset_for_leader_epoch_response_partition *o = r->topics[0].partitions;
    assert_int_equal(o[0].error_code, 0);
    assert_int_equal(o[0].leader_epoch, epoch);
    assert_int_equal(o[0].end_offset, 3);
    assert_int_equal(o[1].error_code, epoch > 0 ? WIRE_E_FENCED_LEADER_EPOCH : 0);
    assert_int_equal(o[2].error_code, WIRE_E_UNKNOWN_LEADER_EPOCH);
    assert_int_equal(o[3].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(o[4].error_code, 0); /* newer than any: nothing is known of it */
    assert_int_equal(o[4].leader_epoch, -1);
    assert_int_equal(o[4].end_offset, -1);
    world_free(w);
}

/* Tiered storage there is none: what is local is all (KIP-405). */
static void test_local_offsets(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    assert_int_equal(client_list_offset(w, c, "t", 0, -4), 0);
    assert_int_equal(client_list_offset(w, c, "t", 0, -5), -1);
    world_free(w);
}

static void test_log_dirs(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    struct wire_describe_log_dirs_request req = wire_describe_log_dirs_request_default;
    req.topics_n = -1;
    struct wire_describe_log_dirs_response *r = world_call(w, c, WIRE_DESCRIBE_LOG_DIRS, 4, &req);
    assert_int_equal(r->results_n, 1);
    assert_true(r->results[0].usable_bytes > 0);
    assert_true(r->results[0].total_bytes > r->results[0].usable_bytes);
    assert_int_equal(r->results[0].topics_n, 1);
    assert_int_equal(r->results[0].topics[0].partitions_n, 2);
    assert_true(r->results[0].topics[0].partitions[0].partition_size > 0);
    assert_int_equal(r->results[0].topics[0].partitions[1].partition_size, 0);
    int32_t wanted[] = {1, 5};
    struct wire_describe_log_dirs_request_topic t[2];
    t[0] = t[1] = wire_describe_log_dirs_request_topic_default;
    t[0].topic = SLICE_LIT("t");
    t[0].partitions = wanted;
    t[0].partitions_n = 2;
    t[1].topic = SLICE_LIT("unknown");
    req.topics = t;
    req.topics_n = 2;
    r = world_call(w, c, WIRE_DESCRIBE_LOG_DIRS, 1, &req);
    assert_int_equal(r->results[0].topics_n, 1);
    assert_int_equal(r->results[0].topics[0].partitions_n, 1);
    assert_int_equal(r->results[0].topics[0].partitions[0].partition_index, 1);
    world_free(w);
}

static void test_no_moves(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    struct wire_list_partition_reassignments_request req =
        wire_list_partition_reassignments_request_default;
    req.topics_n = -1;
    struct wire_list_partition_reassignments_response *r =
        world_call(w, c, WIRE_LIST_PARTITION_REASSIGNMENTS, 0, &req);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->topics_n, 0);
    world_free(w);
}

static int16_t reassign(struct world *w, uint64_t c, const char *topic, int32_t partition,
                        int32_t *replica, int32_t n)
{
    struct wire_alter_partition_reassignments_request req =
        wire_alter_partition_reassignments_request_default;
    struct wire_alter_partition_reassignments_request_topic t =
        wire_alter_partition_reassignments_request_topic_default;
    struct wire_alter_partition_reassignments_request_partition p =
        wire_alter_partition_reassignments_request_partition_default;
    p.partition_index = partition;
    p.replicas = replica;
    p.replicas_n = n;
    t.name = slice_str(topic);
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    struct wire_alter_partition_reassignments_response *r =
        world_call(w, c, WIRE_ALTER_PARTITION_REASSIGNMENTS, 1, &req);
    assert_int_equal(r->error_code, 0);
    return r->responses[0].partitions[0].error_code;
}

static void test_moves_that_make_no_sense(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    int32_t unknown[] = {2}, twice[] = {1, 1};
    assert_int_equal(reassign(w, c, "nope", 0, unknown, 1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(reassign(w, c, "t", 2, unknown, 1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(reassign(w, c, "t", 0, unknown, 1), WIRE_E_INVALID_REPLICA_ASSIGNMENT);
    assert_int_equal(reassign(w, c, "t", 0, twice, 2), WIRE_E_INVALID_REPLICA_ASSIGNMENT);
    world_free(w);
}

static int16_t create_on(struct world *w, uint64_t c, const char *topic, int32_t node,
                         const char *message)
{
    struct wire_create_topics_request req = wire_create_topics_request_default;
    struct wire_create_topics_request_topic t = wire_create_topics_request_topic_default;
    struct wire_create_topics_request_assignment a = wire_create_topics_request_assignment_default;
    a.broker_ids = &node;
    a.broker_ids_n = 1;
    t.name = slice_str(topic);
    t.num_partitions = t.replication_factor = -1;
    t.assignments = &a;
    t.assignments_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_create_topics_response *r = world_call(w, c, WIRE_CREATE_TOPICS, 7, &req);
    if (message)
        assert_true(slice_eq_str(r->topics[0].error_message, message));
    return r->topics[0].error_code;
}

static int16_t grow_on(struct world *w, uint64_t c, const char *topic, int32_t node, int32_t count)
{
    struct wire_create_partitions_request req = wire_create_partitions_request_default;
    struct wire_create_partitions_request_topic t = wire_create_partitions_request_topic_default;
    struct wire_create_partitions_request_assignment a =
        wire_create_partitions_request_assignment_default;
    a.broker_ids = &node;
    a.broker_ids_n = 1;
    t.name = slice_str(topic);
    t.count = count;
    t.assignments = &a;
    t.assignments_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_create_partitions_response *r =
        world_call(w, c, WIRE_CREATE_PARTITIONS, 2, &req);
    return r->results[0].error_code;
}

/* The nodes that a client names are those that get the replicas, or the answer says why not. */
static void test_placed_by_hand(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    assert_int_equal(create_on(w, c, "here", 1, NULL), 0);
    assert_int_equal(create_on(w, c, "there", 7, "partition 0: this cluster has no node 7"),
                     WIRE_E_INVALID_REPLICA_ASSIGNMENT);
    assert_int_equal(grow_on(w, c, "here", 7, 2), WIRE_E_INVALID_REPLICA_ASSIGNMENT);
    assert_int_equal(grow_on(w, c, "here", 1, 3), WIRE_E_INVALID_REPLICA_ASSIGNMENT);
    assert_int_equal(grow_on(w, c, "here", 1, 2), 0);
    world_free(w);
}

static void test_election_of_what_is_not_there(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    struct wire_elect_leaders_request req = wire_elect_leaders_request_default;
    struct wire_elect_leaders_request_topic t = wire_elect_leaders_request_topic_default;
    int32_t wanted[] = {7};
    t.topic = SLICE_LIT("t");
    t.partitions = wanted;
    t.partitions_n = 1;
    req.topic_partitions = &t;
    req.topic_partitions_n = 1;
    struct wire_elect_leaders_response *r = world_call(w, c, WIRE_ELECT_LEADERS, 2, &req);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->replica_election_results[0].partition_result[0].error_code,
                     WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    req.election_type = 9;
    r = world_call(w, c, WIRE_ELECT_LEADERS, 2, &req);
    assert_int_equal(r->error_code, WIRE_E_INVALID_REQUEST);
    world_free(w);
}

/* Kafka's error 84 for what was named, nothing of it where all was asked for. */
static void test_election_that_is_not_needed(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    struct wire_elect_leaders_request req = wire_elect_leaders_request_default;
    struct wire_elect_leaders_request_topic t = wire_elect_leaders_request_topic_default;
    int32_t wanted[] = {0, 1};
    t.topic = SLICE_LIT("t");
    t.partitions = wanted;
    t.partitions_n = 2;
    req.topic_partitions = &t;
    req.topic_partitions_n = 1;
    for (int8_t type = 0; type < 2; type++) {
        req.election_type = type;
        struct wire_elect_leaders_response *r = world_call(w, c, WIRE_ELECT_LEADERS, 2, &req);
        assert_int_equal(r->error_code, 0);
        assert_int_equal(r->replica_election_results[0].partition_result_n, 2);
        for (int i = 0; i < 2; i++)
            assert_int_equal(r->replica_election_results[0].partition_result[i].error_code,
                             WIRE_E_ELECTION_NOT_NEEDED);
    }
    req.topic_partitions_n = -1;
    struct wire_elect_leaders_response *r = world_call(w, c, WIRE_ELECT_LEADERS, 2, &req);
    assert_int_equal(r->replica_election_results_n, 0);
    world_free(w);
}

/* The view that had the topic's name is released while the request waits. */
static void test_election_of_all_outlives_a_topic(void **state)
{
    uint64_t c;
    struct world *w = world_with_topic(&c);
    struct slice name = SLICE_LIT("t");
    (void)state;
    struct wire_delete_topics_request deletion = {
        .topic_names = &name, .topic_names_n = 1, .timeout_ms = 60000};
    struct wire_elect_leaders_request req = {.topic_partitions_n = -1, .timeout_ms = 60000};
    world_hold_catalogue(w, true);
    world_send(w, world_connect(w), WIRE_DELETE_TOPICS, 5, &deletion);
    world_run_ms(w, 10);
    world_send(w, c, WIRE_ELECT_LEADERS, 2, &req);
    world_run_ms(w, 10);
    world_hold_catalogue(w, false);
    struct wire_elect_leaders_response *r = world_receive(w, c);
    assert_int_equal(r->replica_election_results_n, 1);
    assert_true(slice_eq(r->replica_election_results[0].topic, name));
    world_free(w);
}

static void test_usage_reports_only_what_changed(void **state)
{
    static struct usage_replica x[USAGE_REPLICAS_MAX];
    struct usage_report r = {.replica = x};
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    broker_usage(world_broker(w), USAGE_CURSOR_FIRST, &r);
    assert_true(r.replicas_n == 2 && !r.is_partial && r.disk_bytes > 0);
    assert_true(r.held_bytes > 0 && r.held_bytes == x[0].bytes + x[1].bytes);
    broker_usage(world_broker(w), r.cursor, &r);
    assert_int_equal(r.replicas_n, 0);
    assert_int_equal(client_produce_text(w, c, "t", 1, "y").error, 0);
    client_fetch(w, c, "t", 1, &(struct client_fetch){.leader_epoch = -1});
    uint64_t before = r.cursor;
    broker_usage(world_broker(w), before, &r);
    assert_true(r.replicas_n == 1 && x[0].partition == 1 && x[0].leads && x[0].bytes > 0);
    assert_true(x[0].written_bytes == x[0].bytes && x[0].read_bytes == x[0].bytes);
    broker_usage(world_broker(w), before, &r); /* the response was lost */
    assert_int_equal(r.replicas_n, 2);
    world_free(w);
}

static void test_usage_omits_the_reserve_of_the_file_system(void **state)
{
    static struct usage_replica x[USAGE_REPLICAS_MAX];
    const uint64_t gib = 1 << 30;
    struct usage_report r = {.replica = x};
    uint64_t c;
    struct world *w = world_with_topic(&c);
    (void)state;
    world_set_volume(w, 100 * gib, 70 * gib, 20 * gib);
    broker_usage(world_broker(w), USAGE_CURSOR_FIRST, &r);
    assert_int_equal(r.disk_bytes, 30 * gib);
    assert_int_equal(r.held_bytes + r.other_bytes, 10 * gib);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_epoch_end),
        cmocka_unit_test(test_local_offsets),
        cmocka_unit_test(test_log_dirs),
        cmocka_unit_test(test_election_of_all_outlives_a_topic),
        cmocka_unit_test(test_usage_reports_only_what_changed),
        cmocka_unit_test(test_usage_omits_the_reserve_of_the_file_system),
        cmocka_unit_test(test_no_moves),
        cmocka_unit_test(test_moves_that_make_no_sense),
        cmocka_unit_test(test_placed_by_hand),
        cmocka_unit_test(test_election_of_what_is_not_there),
        cmocka_unit_test(test_election_that_is_not_needed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
