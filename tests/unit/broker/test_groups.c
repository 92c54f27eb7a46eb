/* Consumer groups on one broker: the internal topic, and every API's way to a coordinator and back.
 * What the coordinator itself decides is tested in tests/unit/group. */
#include "harness/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct world *open_world(uint64_t seed)
{
    return world_new(
        &(struct world_options){.seed = seed, .governance_off = true, .auto_create = true});
}

/* ---- short ways ---- */

static int16_t find(struct world *w, uint64_t c, const char *group)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    req.key = slice_str(group);
    struct wire_find_coordinator_response *r = world_call(w, c, WIRE_FIND_COORDINATOR, 3, &req);
    return r->error_code;
}

/* The topic is there and all its partitions are loaded. */
static void ready(struct world *w, uint64_t c)
{
    assert_int_equal(find(w, c, "g"), 0);
    world_run_ms(w, 100);
}

static int16_t commit_as(struct world *w, uint64_t c, const char *group, const char *topic,
                         int32_t partition, int64_t offset, const char *member, int32_t generation)
{
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    req.group_id = slice_str(group);
    req.member_id = slice_str(member);
    req.generation_id_or_member_epoch = generation;
    req.topics = &t;
    req.topics_n = 1;
    t.name = slice_str(topic);
    t.partitions = &p;
    t.partitions_n = 1;
    p.partition_index = partition;
    p.committed_offset = offset;
    struct wire_offset_commit_response *r = world_call(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    assert_int_equal(r->topics_n, 1);
    assert_int_equal(r->topics[0].partitions_n, 1);
    return r->topics[0].partitions[0].error_code;
}

static int16_t commit(struct world *w, uint64_t c, const char *group, int32_t partition,
                      int64_t offset)
{
    return commit_as(w, c, group, "t", partition, offset, "", -1);
}

/* -1: none. Asks in version 7; the error must be 0. */
static int64_t committed(struct world *w, uint64_t c, const char *group, int32_t partition)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic t = wire_offset_fetch_request_topic_default;
    req.group_id = slice_str(group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partition_indexes = &partition;
    t.partition_indexes_n = 1;
    struct wire_offset_fetch_response *r = world_call(w, c, WIRE_OFFSET_FETCH, 7, &req);
    assert_int_equal(r->error_code, 0);
    assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    return r->topics[0].partitions[0].committed_offset;
}

static struct wire_join_group_response *join(struct world *w, uint64_t c, const char *group,
                                             struct slice member)
{
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = wire_join_group_request_protocol_default;
    req.group_id = slice_str(group);
    req.session_timeout_ms = 10000;
    req.rebalance_timeout_ms = 30000;
    req.member_id = member;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &p;
    req.protocols_n = 1;
    p.name = SLICE_LIT("range");
    p.metadata = SLICE_LIT("\0\0\0\0\0\1\0\1t\0\0\0\0");
    return world_call(w, c, WIRE_JOIN_GROUP, 9, &req);
}

static struct wire_sync_group_response *sync_one(struct world *w, uint64_t c, const char *group,
                                                 struct slice member, int32_t generation)
{
    struct wire_sync_group_request req = wire_sync_group_request_default;
    struct wire_sync_group_request_assignment a = wire_sync_group_request_assignment_default;
    req.group_id = slice_str(group);
    req.generation_id = generation;
    req.member_id = member;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocol_name = SLICE_LIT("range");
    req.assignments = &a;
    req.assignments_n = 1;
    a.member_id = member;
    a.assignment = SLICE_LIT("\0\0\0\0\0\1\0\1t\0\0\0\1\0\0\0\0\0\0\0\0");
    return world_call(w, c, WIRE_SYNC_GROUP, 5, &req);
}

static int16_t heartbeat(struct world *w, uint64_t c, const char *group, struct slice member,
                         int32_t generation)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = slice_str(group);
    req.generation_id = generation;
    req.member_id = member;
    struct wire_heartbeat_response *r = world_call(w, c, WIRE_HEARTBEAT, 4, &req);
    return r->error_code;
}

/* Joins twice (KIP-394) and syncs as the only member; returns its id, *generation is set. */
static struct slice enter(struct world *w, uint64_t c, const char *group, int32_t *generation)
{
    struct wire_join_group_response *j = join(w, c, group, SLICE_LIT(""));
    assert_int_equal(j->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    j = join(w, c, group, j->member_id);
    assert_int_equal(j->error_code, 0);
    assert_true(slice_eq(j->leader, j->member_id));
    assert_int_equal(j->members_n, 1);
    *generation = j->generation_id;
    struct wire_sync_group_response *s = sync_one(w, c, group, j->member_id, j->generation_id);
    assert_int_equal(s->error_code, 0);
    assert_int_equal(s->assignment.n, 21);
    return j->member_id;
}

/* ---- the topic ---- */

static void test_topic(void **state)
{
    (void)state;
    struct world *w = open_world(1);
    uint64_t c = world_connect(w);
    const struct view *v = world_view(w);
    assert_null(view_topic_by_name(v, SLICE_LIT(VIEW_GROUPS_TOPIC)));
    view_unref(v);
    /* Before anybody asked for a coordinator there is none; nothing is made by asking for more. */
    client_create_topic(w, c, "t", 2);
    assert_int_equal(commit(w, c, "g", 0, 1), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(find(w, c, "g"), 0);
    struct wire_metadata_request m = wire_metadata_request_default;
    m.topics_n = -1;
    struct wire_metadata_response *r = world_call(w, c, WIRE_METADATA, 12, &m);
    assert_int_equal(r->topics_n, 2);
    assert_true(slice_eq_str(r->topics[0].name, VIEW_GROUPS_TOPIC));
    assert_true(r->topics[0].is_internal);
    assert_false(r->topics[1].is_internal);
    assert_int_equal(r->topics[0].partitions_n, 16);
    /* Clients read it, and do nothing else to it. */
    struct client_outcome o = client_produce_text(w, c, VIEW_GROUPS_TOPIC, 0, "x");
    assert_int_equal(o.error, WIRE_E_INVALID_TOPIC_EXCEPTION);
    struct wire_delete_topics_request d = wire_delete_topics_request_default;
    struct slice name = SLICE_LIT(VIEW_GROUPS_TOPIC);
    d.topic_names = &name;
    d.topic_names_n = 1;
    struct wire_delete_topics_response *gone = world_call(w, c, WIRE_DELETE_TOPICS, 5, &d);
    assert_int_equal(gone->responses[0].error_code, WIRE_E_POLICY_VIOLATION);
    struct client_fetch f = {.max_wait_ms = 1, .leader_epoch = -1};
    assert_int_equal(
        client_fetch(w, c, VIEW_GROUPS_TOPIC, 0, &f)->responses[0].partitions[0].error_code, 0);
    world_free(w);
}

static void test_find(void **state)
{
    (void)state;
    struct world *w = open_world(2);
    uint64_t c = world_connect(w);
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    struct slice key[] = {SLICE_LIT("a"), SLICE_LIT("b"), SLICE_LIT("")};
    char large[1100];
    memset(large, 'x', sizeof large);
    req.coordinator_keys = key;
    req.coordinator_keys_n = 3;
    key[2] = slice_of(large, sizeof large);
    struct wire_find_coordinator_response *r = world_call(w, c, WIRE_FIND_COORDINATOR, 4, &req);
    assert_int_equal(r->coordinators_n, 3);
    for (int i = 0; i < 2; i++) {
        assert_true(slice_eq(r->coordinators[i].key, key[i]));
        assert_int_equal(r->coordinators[i].error_code, 0);
        assert_int_equal(r->coordinators[i].node_id, 1);
        assert_true(r->coordinators[i].port > 0);
    }
    assert_int_equal(r->coordinators[2].error_code, WIRE_E_INVALID_GROUP_ID);
    assert_int_equal(r->coordinators[2].node_id, -1);
    req.key_type = 1;
    r = world_call(w, c, WIRE_FIND_COORDINATOR, 4, &req);
    assert_int_equal(r->coordinators[0].error_code, 0);
    /* A catalogue that does not answer: the client asks again. */
    world_free(w);
    w = open_world(3);
    c = world_connect(w);
    world_hold_catalogue(w, true);
    assert_int_equal(find(w, c, "g"), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    world_hold_catalogue(w, false);
    assert_int_equal(find(w, c, "g"), 0);
    world_free(w);
}

/* ---- offsets ---- */

static void test_offsets(void **state)
{
    (void)state;
    struct world *w = open_world(4);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    assert_int_equal(committed(w, c, "nobody", 0), -1);
    assert_int_equal(commit(w, c, "g", 0, 41), 0);
    assert_int_equal(commit(w, c, "g", 0, 42), 0);
    assert_int_equal(commit(w, c, "h", 1, 7), 0);
    assert_int_equal(commit(w, c, "g", 2, 1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(commit_as(w, c, "g", "u", 0, 1, "", -1), WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    assert_int_equal(committed(w, c, "g", 0), 42);
    assert_int_equal(committed(w, c, "g", 1), -1);
    assert_int_equal(committed(w, c, "h", 1), 7);
    /* Several groups in one request, one of them unknown, one named twice; all topics of one. */
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_group g[4];
    static const char *const id[] = {"g", "nobody", "h", "g"};
    for (int i = 0; i < 4; i++) {
        g[i] = wire_offset_fetch_request_group_default;
        g[i].group_id = slice_str(id[i]);
        g[i].topics_n = -1;
    }
    req.groups = g;
    req.groups_n = 4;
    struct wire_offset_fetch_response *r = world_call(w, c, WIRE_OFFSET_FETCH, 9, &req);
    assert_int_equal(r->groups_n, 3);
    assert_int_equal(r->groups[0].topics[0].partitions[0].committed_offset, 42);
    assert_int_equal(r->groups[1].error_code, 0);
    assert_int_equal(r->groups[1].topics_n, 0);
    assert_int_equal(r->groups[2].topics[0].partitions[0].committed_offset, 7);
    /* What was acknowledged is there after a power cut. */
    world_crash(w);
    world_start(w, NULL);
    c = world_connect(w);
    ready(w, c);
    assert_int_equal(committed(w, c, "g", 0), 42);
    assert_int_equal(committed(w, c, "h", 1), 7);
    /* The topic goes, so do its offsets, also of a topic made anew. */
    struct wire_delete_topics_request d = wire_delete_topics_request_default;
    struct slice name = SLICE_LIT("t");
    d.topic_names = &name;
    d.topic_names_n = 1;
    struct wire_delete_topics_response *gone = world_call(w, c, WIRE_DELETE_TOPICS, 5, &d);
    assert_int_equal(gone->responses[0].error_code, 0);
    client_create_topic(w, c, "t", 2);
    world_run_ms(w, 100);
    assert_int_equal(committed(w, c, "g", 0), -1);
    world_free(w);
}

/* More commits at once than the journal takes in one batch: they share batches that fit, and wait
 * for room in their turn. */
static void test_many_at_once(void **state)
{
    (void)state;
    enum { MANY = 200 };
    struct world *w = open_world(12);
    uint64_t c = world_connect(w);
    char note[4000];
    memset(note, 'n', sizeof note);
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    struct wire_offset_commit_request req = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic t = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition p = wire_offset_commit_request_partition_default;
    req.group_id = SLICE_LIT("g");
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partitions = &p;
    t.partitions_n = 1;
    p.committed_metadata = slice_of(note, sizeof note);
    for (int i = 0; i < MANY; i++) {
        p.committed_offset = i;
        world_send(w, c, WIRE_OFFSET_COMMIT, 8, &req);
    }
    for (int i = 0; i < MANY; i++) {
        struct wire_offset_commit_response *r = world_receive(w, c);
        assert_int_equal(r->topics[0].partitions[0].error_code, 0);
    }
    assert_int_equal(committed(w, c, "g", 0), MANY - 1);
    world_free(w);
}

/* A node that is started anew loads what it coordinates; until then it says so. */
static void test_loading(void **state)
{
    (void)state;
    struct world *w = open_world(5);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    for (int i = 0; i < 200; i++)
        assert_int_equal(commit(w, c, "g", 0, i), 0);
    world_crash(w);
    world_start(w, NULL);
    c = world_connect(w);
    int16_t error;
    int loading = 0;
    for (int i = 0; (error = commit(w, c, "g", 1, 5)) != 0; i++) {
        assert_int_equal(error, WIRE_E_COORDINATOR_LOAD_IN_PROGRESS);
        assert_true(i < 1000);
        loading++;
    }
    (void)loading;
    assert_int_equal(committed(w, c, "g", 0), 199);
    world_free(w);
}

/* Commits of one partition for a long time: the log that holds them stays small, and what it says
 * is the same. */
static void test_log_stays_small(void **state)
{
    (void)state;
    struct world *w = open_world(6);
    uint64_t c = world_connect(w);
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    assert_int_equal(commit(w, c, "g", 1, 77), 0); /* the oldest record of all */
    char group[1000];
    memset(group, 'g', sizeof group - 1);
    group[sizeof group - 1] = 0;
    for (int i = 0; i < 6000; i++)
        assert_int_equal(commit(w, c, i % 2 ? "g" : group, 0, i), 0);
    struct arena a = {0};
    struct report report;
    broker_report(world_broker(w), world_now_ms(w), &a, &report);
    int64_t dropped = 0;
    for (size_t i = 0; i < report.partitions_n; i++)
        if (slice_eq_str(report.partition[i].topic, VIEW_GROUPS_TOPIC)) {
            dropped += report.partition[i].log_start_offset;
            assert_true(report.partition[i].size_bytes < 4 << 20);
        }
    assert_true(dropped > 1000);
    arena_free(&a);
    world_crash(w);
    world_start(w, NULL);
    c = world_connect(w);
    ready(w, c);
    assert_int_equal(committed(w, c, "g", 1), 77);
    assert_int_equal(committed(w, c, "g", 0), 5999);
    assert_int_equal(committed(w, c, group, 0), 5998);
    world_free(w);
}

/* ---- members ---- */

static void test_members(void **state)
{
    (void)state;
    struct world *w = open_world(7);
    uint64_t c = world_connect(w), d = world_connect(w);
    int32_t generation;
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    int64_t began = world_now_ms(w);
    struct slice a = enter(w, c, "g", &generation);
    assert_true(world_now_ms(w) - began >= 3000); /* the initial delay */
    assert_int_equal(generation, 1);
    assert_int_equal(heartbeat(w, c, "g", a, generation), 0);
    assert_int_equal(heartbeat(w, c, "g", a, generation + 1), WIRE_E_ILLEGAL_GENERATION);
    assert_int_equal(heartbeat(w, c, "h", a, generation), WIRE_E_UNKNOWN_MEMBER_ID);
    assert_int_equal(commit_as(w, c, "g", "t", 0, 5, "", -1), WIRE_E_UNKNOWN_MEMBER_ID);
    /* After a crash the member goes on as if nothing had been. */
    world_crash(w);
    world_start(w, NULL);
    c = world_connect(w);
    d = world_connect(w);
    world_run_ms(w, 100);
    assert_int_equal(heartbeat(w, c, "g", a, generation), 0);
    /* A second one: the first hears of it, both join, the generation rises. */
    struct wire_join_group_response *j = join(w, d, "g", SLICE_LIT(""));
    assert_int_equal(j->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = wire_join_group_request_protocol_default;
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = 10000;
    req.rebalance_timeout_ms = 30000;
    req.member_id = j->member_id;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &p;
    req.protocols_n = 1;
    p.name = SLICE_LIT("range");
    p.metadata = SLICE_LIT("\0\0\0\0\0\1\0\1t\0\0\0\0");
    world_send(w, d, WIRE_JOIN_GROUP, 9, &req);
    world_run_ms(w, 10);
    assert_int_equal(heartbeat(w, c, "g", a, generation), WIRE_E_REBALANCE_IN_PROGRESS);
    j = join(w, c, "g", a);
    assert_int_equal(j->error_code, 0);
    assert_int_equal(j->members_n, 2); /* it leads */
    assert_int_equal(j->generation_id, generation + 1);
    j = world_receive(w, d);
    assert_int_equal(j->error_code, 0);
    assert_int_equal(j->members_n, 0);
    assert_int_equal(j->generation_id, generation + 1);
    /* One that is silent is taken out after its session timeout. */
    world_sleep_ms(w, 11000);
    assert_int_equal(heartbeat(w, c, "g", a, generation + 1), WIRE_E_UNKNOWN_MEMBER_ID);
    world_free(w);
}

static void test_leave(void **state)
{
    (void)state;
    for (int16_t version = 0; version <= 5; version++) {
        struct world *w = open_world(8);
        uint64_t c = world_connect(w);
        int32_t generation;
        client_create_topic(w, c, "t", 2);
        ready(w, c);
        struct wire_leave_group_request req = wire_leave_group_request_default;
        struct wire_leave_group_request_member m = wire_leave_group_request_member_default;
        req.group_id = SLICE_LIT("g");
        req.member_id = m.member_id = enter(w, c, "g", &generation);
        req.members = &m;
        req.members_n = version < 3 ? 0 : 1;
        struct wire_leave_group_response *r = world_call(w, c, WIRE_LEAVE_GROUP, version, &req);
        assert_int_equal(r->error_code, 0);
        if (version >= 3)
            assert_int_equal(r->members[0].error_code, 0);
        r = world_call(w, c, WIRE_LEAVE_GROUP, version, &req);
        int16_t error = version < 3 ? r->error_code : r->members[0].error_code;
        assert_int_equal(error, WIRE_E_UNKNOWN_MEMBER_ID);
        world_free(w);
    }
}

/* ---- whole groups ---- */

static int32_t list(struct world *w, uint64_t c, const char *state, const char *type)
{
    struct wire_list_groups_request req = wire_list_groups_request_default;
    struct slice s = slice_str(state ? state : ""), t = slice_str(type ? type : "");
    req.states_filter = &s;
    req.states_filter_n = state != NULL;
    req.types_filter = &t;
    req.types_filter_n = type != NULL;
    struct wire_list_groups_response *r = world_call(w, c, WIRE_LIST_GROUPS, 5, &req);
    assert_int_equal(r->error_code, 0);
    return r->groups_n;
}

static int16_t delete_group(struct world *w, uint64_t c, const char *group)
{
    struct wire_delete_groups_request req = wire_delete_groups_request_default;
    struct slice id[] = {slice_str(group), SLICE_LIT("nobody")};
    req.groups_names = id;
    req.groups_names_n = 2;
    struct wire_delete_groups_response *r = world_call(w, c, WIRE_DELETE_GROUPS, 2, &req);
    assert_int_equal(r->results_n, 2);
    assert_int_equal(r->results[1].error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    return r->results[0].error_code;
}

static int16_t delete_offset(struct world *w, uint64_t c, const char *group, int32_t partition,
                             int16_t *of_group)
{
    struct wire_offset_delete_request req = wire_offset_delete_request_default;
    struct wire_offset_delete_request_topic t = wire_offset_delete_request_topic_default;
    struct wire_offset_delete_request_partition p = wire_offset_delete_request_partition_default;
    req.group_id = slice_str(group);
    req.topics = &t;
    req.topics_n = 1;
    t.name = SLICE_LIT("t");
    t.partitions = &p;
    t.partitions_n = 1;
    p.partition_index = partition;
    struct wire_offset_delete_response *r = world_call(w, c, WIRE_OFFSET_DELETE, 0, &req);
    *of_group = r->error_code;
    return r->topics_n ? r->topics[0].partitions[0].error_code : 0;
}

static void test_groups(void **state)
{
    (void)state;
    struct world *w = open_world(9);
    uint64_t c = world_connect(w);
    int32_t generation;
    int16_t error;
    assert_int_equal(list(w, c, NULL, NULL), 0); /* no topic: no groups */
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    struct slice member = enter(w, c, "g", &generation);
    assert_int_equal(commit(w, c, "h", 0, 3), 0);
    assert_int_equal(list(w, c, NULL, NULL), 2);
    assert_int_equal(list(w, c, "stable", NULL), 1);
    assert_int_equal(list(w, c, "Empty", "Classic"), 1);
    assert_int_equal(list(w, c, NULL, "consumer"), 0);
    struct wire_describe_groups_request req = wire_describe_groups_request_default;
    struct slice id[] = {SLICE_LIT("g"), SLICE_LIT("nobody"), SLICE_LIT("g")};
    req.groups = id;
    req.groups_n = 3;
    struct wire_describe_groups_response *r = world_call(w, c, WIRE_DESCRIBE_GROUPS, 5, &req);
    assert_int_equal(r->groups_n, 2);
    assert_int_equal(r->groups[0].authorized_operations, INT32_MIN);
    req.include_authorized_operations = true;
    r = world_call(w, c, WIRE_DESCRIBE_GROUPS, 5, &req);
    assert_int_equal(r->groups[0].authorized_operations, 0xd48); /* as Kafka 4.3.1 without ACLs */
    assert_true(slice_eq_str(r->groups[0].group_state, "Stable"));
    assert_true(slice_eq_str(r->groups[0].protocol_data, "range"));
    assert_int_equal(r->groups[0].members_n, 1);
    assert_true(slice_eq(r->groups[0].members[0].member_id, member));
    assert_true(slice_starts(r->groups[0].members[0].client_host, SLICE_LIT("/")));
    assert_true(slice_eq_str(r->groups[1].group_state, "Dead"));
    assert_int_equal(r->groups[1].error_code, 0);
    r = world_call(w, c, WIRE_DESCRIBE_GROUPS, 6, &req);
    assert_int_equal(r->groups[0].error_code, 0);
    assert_int_equal(r->groups[1].error_code, WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(delete_group(w, c, "g"), WIRE_E_NON_EMPTY_GROUP);
    assert_int_equal(delete_offset(w, c, "g", 0, &error), WIRE_E_GROUP_SUBSCRIBED_TO_TOPIC);
    assert_int_equal(delete_offset(w, c, "nobody", 0, &error), 0);
    assert_int_equal(error, WIRE_E_GROUP_ID_NOT_FOUND);
    assert_int_equal(delete_offset(w, c, "h", 0, &error), 0);
    assert_int_equal(error, 0);
    assert_int_equal(committed(w, c, "h", 0), -1);
    assert_int_equal(commit(w, c, "h", 0, 4), 0);
    assert_int_equal(delete_group(w, c, "h"), 0);
    assert_int_equal(committed(w, c, "h", 0), -1);
    assert_int_equal(list(w, c, NULL, NULL), 1);
    world_free(w);
}

/* A governed cluster needs no contract for the topic of groups, and offsets of governed topics are
 * committed like others. */
static void test_governed(void **state)
{
    (void)state;
    struct world *w = world_new(&(struct world_options){.seed = 10});
    uint64_t c = world_connect(w);
    world_apply(w, "[{\"kind\":\"Team\",\"name\":\"team\"},"
                   "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"team\",\"event\":\"event\","
                   "\"type\":\"com.example.T\",\"value\":{\"format\":\"bytes\"},"
                   "\"partitions\":2,\"replicas\":1}]");
    ready(w, c);
    assert_int_equal(commit(w, c, "g", 1, 9), 0);
    assert_int_equal(committed(w, c, "g", 1), 9);
    world_free(w);
}

/* A group that waits for members holds up nobody else: not another connection, and not the fetches
 * of its own that came before. A connection that goes leaves its answer to nobody. */
static void test_waiting_joins(void **state)
{
    (void)state;
    struct world *w = open_world(11);
    uint64_t c = world_connect(w), d = world_connect(w);
    client_create_topic(w, c, "t", 2);
    ready(w, c);
    struct wire_join_group_request req = wire_join_group_request_default;
    struct wire_join_group_request_protocol p = wire_join_group_request_protocol_default;
    req.group_id = SLICE_LIT("g");
    req.session_timeout_ms = 10000;
    req.protocol_type = SLICE_LIT("consumer");
    req.protocols = &p;
    req.protocols_n = 1;
    p.name = SLICE_LIT("range");
    world_send(w, c, WIRE_JOIN_GROUP, 3, &req); /* ids are not required before version 4 */
    world_run_ms(w, 50);
    int64_t began = world_now_ms(w);
    assert_int_equal(client_produce_text(w, d, "t", 0, "x").error, 0);
    assert_true(world_now_ms(w) - began < 100);
    assert_null(world_poll(w, c));
    struct wire_join_group_response *j = world_receive(w, c);
    assert_int_equal(j->error_code, 0);
    assert_true(world_now_ms(w) - began >= 2900);
    world_send(w, c, WIRE_JOIN_GROUP, 3, &req);
    world_run_ms(w, 10);
    world_disconnect(w, c);
    world_run_ms(w, 60000);
    assert_null(world_fatal(w));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_topic),         cmocka_unit_test(test_find),
        cmocka_unit_test(test_offsets),       cmocka_unit_test(test_many_at_once),
        cmocka_unit_test(test_loading),       cmocka_unit_test(test_log_stays_small),
        cmocka_unit_test(test_members),       cmocka_unit_test(test_leave),
        cmocka_unit_test(test_groups),        cmocka_unit_test(test_governed),
        cmocka_unit_test(test_waiting_joins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
