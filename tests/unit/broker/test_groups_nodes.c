/* Consumer groups over several brokers: what a coordinator has answered, the next one knows. */
#include "trio.h"

#include "broker/coordinators/groups.h"

#include <stdio.h>
#include <stdlib.h>

static const struct group_config quick = {
    .session_timeout_min_ms = 100,
    .session_timeout_max_ms = 600000,
    .initial_rebalance_delay_ms = 0,
    .members_max = 100,
    .offsets_retention_ms = 86400000,
    .write_timeout_ms = 2000,
    .memory_max_bytes = 16 << 20,
};

/* ---- requests ---- */

struct commit_request {
    struct wire_offset_commit_request req;
    struct wire_offset_commit_request_topic topic;
    struct wire_offset_commit_request_partition partition;
};

static void commit_fill(struct commit_request *c, const char *group, int64_t offset,
                        struct slice member, int32_t generation)
{
    c->req = wire_offset_commit_request_default;
    c->topic = wire_offset_commit_request_topic_default;
    c->partition = wire_offset_commit_request_partition_default;
    c->req.group_id = slice_str(group);
    c->req.member_id = member;
    c->req.generation_id_or_member_epoch = generation;
    c->req.topics = &c->topic;
    c->req.topics_n = 1;
    c->topic.name = SLICE_LIT("t");
    c->topic.partitions = &c->partition;
    c->topic.partitions_n = 1;
    c->partition.committed_offset = offset;
}

static void commit_send(struct trio *t, uint64_t c, const char *group, int64_t offset)
{
    struct commit_request r;
    commit_fill(&r, group, offset, SLICE_LIT(""), -1);
    trio_send(t, c, WIRE_OFFSET_COMMIT, 8, &r.req);
}

static int16_t commit_error(const struct wire_offset_commit_response *r)
{
    return r->topics[0].partitions[0].error_code;
}

static int16_t commit_as(struct trio *t, uint64_t c, const char *group, int64_t offset,
                         struct slice member, int32_t generation)
{
    struct commit_request r;
    commit_fill(&r, group, offset, member, generation);
    return commit_error(trio_call(t, c, WIRE_OFFSET_COMMIT, 8, &r.req));
}

static int16_t commit(struct trio *t, uint64_t c, const char *group, int64_t offset)
{
    return commit_as(t, c, group, offset, SLICE_LIT(""), -1);
}

static int16_t committed(struct trio *t, uint64_t c, const char *group, int64_t *offset)
{
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic topic = wire_offset_fetch_request_topic_default;
    int32_t partition = 0;
    req.group_id = slice_str(group);
    req.topics = &topic;
    req.topics_n = 1;
    topic.name = SLICE_LIT("t");
    topic.partition_indexes = &partition;
    topic.partition_indexes_n = 1;
    struct wire_offset_fetch_response *r = trio_call(t, c, WIRE_OFFSET_FETCH, 7, &req);
    *offset = r->error_code ? -2 : r->topics[0].partitions[0].committed_offset;
    return r->error_code;
}

/* Asks until the coordinator is loaded. */
static int64_t committed_wait(struct trio *t, uint64_t c, const char *group)
{
    int64_t offset;
    int16_t error;
    for (int i = 0; (error = committed(t, c, group, &offset)) != 0; i++) {
        if (error != WIRE_E_COORDINATOR_LOAD_IN_PROGRESS || i > 3000)
            fail_msg("%s: error %d", group, error);
        trio_run_ms(t, 1);
    }
    return offset;
}

static void join_send(struct trio *t, uint64_t c, const char *group, struct slice member)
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
    trio_send(t, c, WIRE_JOIN_GROUP, 9, &req);
}

static struct wire_join_group_response *join(struct trio *t, uint64_t c, const char *group,
                                             struct slice member)
{
    struct wire_join_group_response *r = NULL;
    join_send(t, c, group, member);
    TRIO_UNTIL(t, 40000, (r = trio_poll(t, c, WIRE_JOIN_GROUP, 9)) != NULL);
    return r;
}

static struct wire_sync_group_response *sync_one(struct trio *t, uint64_t c, const char *group,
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
    a.assignment = SLICE_LIT("mine");
    return trio_call(t, c, WIRE_SYNC_GROUP, 5, &req);
}

static int16_t heartbeat(struct trio *t, uint64_t c, const char *group, struct slice member,
                         int32_t generation)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = slice_str(group);
    req.generation_id = generation;
    req.member_id = member;
    struct wire_heartbeat_response *r = trio_call(t, c, WIRE_HEARTBEAT, 4, &req);
    return r->error_code;
}

static void wait_serves(struct trio *t, uint64_t c, const char *group)
{
    committed_wait(t, c, group);
}

/* ---- tests ---- */

/* A commit that was answered stands on every in-sync replica; the next coordinator shows it. The
 * old one says that it is none (16). */
static void test_failover(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(1, 3, 1, 2, &quick);
    uint64_t c[4];
    for (int32_t n = 1; n <= 3; n++)
        c[n] = trio_connect(t, n, PEER_CLIENT);
    wait_serves(t, c[1], "g");
    int64_t offset;
    assert_int_equal(committed(t, c[2], "g", &offset), WIRE_E_NOT_COORDINATOR);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(commit(t, c[1], "g", i), 0);
        for (int32_t n = 1; n <= 3; n++)
            assert_true(trio_end(t, n, 0) > i);
    }
    trio_elect(t, 0, 2);
    trio_run_ms(t, 5);
    assert_int_equal(commit(t, c[1], "g", 99), WIRE_E_NOT_COORDINATOR);
    assert_int_equal(heartbeat(t, c[1], "g", SLICE_LIT("m"), 1), WIRE_E_NOT_COORDINATOR);
    assert_int_equal(committed_wait(t, c[2], "g"), 49);
    assert_int_equal(commit(t, c[2], "g", 50), 0);
    /* The leader dies with power cut, and the third knows it all. */
    trio_crash(t, 2, true);
    trio_elect(t, 0, 3);
    trio_run_ms(t, 5);
    assert_int_equal(committed_wait(t, c[3], "g"), 50);
    trio_free(t);
}

/* A coordinator that is cut off does not go on showing what its group had committed until then:
 * another one has newer offsets. As long as its followers are there it needs no lease. */
static void test_cut_off_shows_nothing_old(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(8, 3, 1, 2, &quick);
    int64_t offset;
    trio_crash(t, 1, false);
    t->lease_checked = true; /* and none is ever given */
    trio_start(t, 1);
    trio_elect(t, 0, 1);
    trio_run_ms(t, 5);
    uint64_t c1 = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    wait_serves(t, c1, "g");
    assert_int_equal(commit(t, c1, "g", 1), 0);
    /* Without a lease, it cannot know that a topic does not exist. */
    struct commit_request unknown;
    commit_fill(&unknown, "g", 1, SLICE_LIT(""), -1);
    unknown.topic.name = SLICE_LIT("new");
    assert_int_equal(commit_error(trio_call(t, c1, WIRE_OFFSET_COMMIT, 8, &unknown.req)),
                     WIRE_E_COORDINATOR_LOAD_IN_PROGRESS);
    trio_run_ms(t, 2 * BROKER_GROUP_FOLLOWED_MS);
    assert_int_equal(committed(t, c1, "g", &offset), 0);
    assert_int_equal(offset, 1);
    t->node[1].hears_views = false;
    trio_cut(t, 1, true);
    trio_elect(t, 0, 2);
    t->part[0].isr = (struct trio_set){{2, 3}, 2};
    trio_publish(t);
    trio_run_ms(t, BROKER_GROUP_FOLLOWED_MS);
    wait_serves(t, c2, "g");
    assert_int_equal(commit(t, c2, "g", 2), 0);
    assert_int_equal(trio_part(t, 1, 0)->role, ROLE_LEADER);
    assert_int_equal(committed(t, c1, "g", &offset), WIRE_E_NOT_COORDINATOR);
    /* Once it is isolated, a commit does not hold up the heartbeats behind it. */
    trio_set_isolated(t, 1, true);
    trio_run_ms(t, 100);
    int64_t end = trio_end(t, 1, 0);
    assert_int_equal(commit(t, c1, "g", 3), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(trio_end(t, 1, 0), end);
    trio_free(t);
}

static void test_replaced_within_its_lease_shows_nothing_old(void **state)
{
    (void)state;
    for (int is_cut = 0; is_cut <= 1; is_cut++) {
        struct trio *t = trio_new_groups(8, 3, 1, 2, &quick);
        int64_t offset;
        uint64_t c1 = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
        wait_serves(t, c1, "g");
        t->node[1].hears_views = false;
        trio_cut(t, 1, is_cut);
        trio_elect(t, 0, 2);
        t->part[0].isr = (struct trio_set){{2, 3}, 2};
        t->part[0].partition_epoch++;
        trio_publish(t);
        trio_run_ms(t, 100);
        wait_serves(t, c2, "g");
        assert_int_equal(commit(t, c2, "g", 2), 0);
        assert_int_equal(committed(t, c1, "g", &offset),
                         is_cut ? WIRE_E_COORDINATOR_LOAD_IN_PROGRESS : WIRE_E_NOT_COORDINATOR);
        trio_free(t);
    }
}

static uint64_t connect_librdkafka(struct trio *t, int32_t node)
{
    uint64_t c = trio_connect(t, node, PEER_CLIENT);
    struct wire_api_versions_request req = {.client_software_name = SLICE_LIT("librdkafka"),
                                            .client_software_version = SLICE_LIT("2.0.2")};
    (void)trio_call(t, c, WIRE_API_VERSIONS, 3, &req);
    return c;
}

/* librdkafka and aiokafka do not repeat the request for an error of the group alone. */
static void assert_offsets_are_refused(struct trio *t, int32_t node, int16_t group_error,
                                       int16_t old_partition_error)
{
    int32_t partition = 0;
    struct wire_offset_fetch_request_topic topic = {
        .name = SLICE_LIT("t"), .partition_indexes = &partition, .partition_indexes_n = 1};
    struct wire_offset_fetch_request req = {
        .group_id = SLICE_LIT("g"), .topics = &topic, .topics_n = 1};
    const struct wire_offset_fetch_response *r =
        trio_call(t, connect_librdkafka(t, node), WIRE_OFFSET_FETCH, 7, &req);
    assert_int_equal(r->error_code, group_error);
    assert_int_equal(r->topics_n, 1);
    assert_int_equal(r->topics[0].partitions[0].error_code, WIRE_E_UNSTABLE_OFFSET_COMMIT);
    assert_int_equal(r->topics[0].partitions[0].committed_offset, -1000);
    r = trio_call(t, trio_connect(t, node, PEER_CLIENT), WIRE_OFFSET_FETCH, 3, &req);
    assert_int_equal(r->error_code, group_error);
    assert_int_equal(r->topics_n, 1);
    assert_int_equal(r->topics[0].partitions[0].error_code, old_partition_error);
}

static void test_offset_fetch_fails_so_that_clients_repeat_it(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(9, 3, 1, 2, &quick);
    wait_serves(t, trio_connect(t, 1, PEER_CLIENT), "g");
    assert_offsets_are_refused(t, 2, WIRE_E_NOT_COORDINATOR, WIRE_E_NOT_COORDINATOR);
    t->refuse_alter = true;
    trio_cut(t, 3, true);
    assert_offsets_are_refused(t, 1, WIRE_E_COORDINATOR_LOAD_IN_PROGRESS,
                               WIRE_E_COORDINATOR_LOAD_IN_PROGRESS);
    trio_elect(t, 0, -1);
    trio_run_ms(t, 100);
    assert_offsets_are_refused(t, 1, WIRE_E_COORDINATOR_NOT_AVAILABLE, WIRE_E_NOT_COORDINATOR);
    trio_free(t);
}

/* librdkafka would use up its attempts at once. */
static void test_a_commit_of_librdkafka_waits_for_the_load(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(12, 3, 1, 1, &quick);
    uint64_t c1 = trio_connect(t, 1, PEER_CLIENT), c2 = connect_librdkafka(t, 2);
    wait_serves(t, c1, "g");
    t->refuse_alter = true;
    trio_cut(t, 3, true);
    commit_send(t, c1, "g", 1); /* the next coordinator loads until node 3 has it, or is removed */
    trio_run_ms(t, 200);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    assert_int_equal(commit(t, c2, "g", 2), WIRE_E_COORDINATOR_LOAD_IN_PROGRESS);
    commit_send(t, c2, "g", 3);
    trio_run_ms(t, 500);
    assert_null(trio_poll(t, c2, WIRE_OFFSET_COMMIT, 8));
    t->part[0].isr = (struct trio_set){{1, 2}, 2};
    t->part[0].partition_epoch++;
    t->refuse_alter = false;
    trio_publish(t);
    /* A later commit that arrives before the waiting one is stored must not be undone by it. */
    const struct wire_offset_commit_response *r;
    struct coordinator *loaded;
    for (int ms = 0; ms < 1000 && groups_find(t->node[2].broker, SLICE_LIT("g"), true, &loaded);
         ms++)
        trio_run_ms(t, 1);
    commit_send(t, c2, "g", 4);
    TRIO_UNTIL(t, 1000, (r = trio_poll(t, c2, WIRE_OFFSET_COMMIT, 8)) != NULL);
    assert_int_equal(commit_error(r), 0);
    TRIO_UNTIL(t, 1000, (r = trio_poll(t, c2, WIRE_OFFSET_COMMIT, 8)) != NULL);
    int64_t last_stored = commit_error(r) == 0 ? 4 : 3;
    assert_int_equal(committed_wait(t, c2, "g"), last_stored);
    trio_free(t);
}

/* The node's view may be behind the client's metadata. librdkafka would reset its position. */
static void test_librdkafka_looks_for_the_leader_of_an_unknown_partition(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(11, 3, 1, 2, &quick);
    struct wire_list_offsets_request_partition partition = {.timestamp = -2};
    struct wire_list_offsets_request_topic topic = {
        .name = SLICE_LIT("new"), .partitions = &partition, .partitions_n = 1};
    struct wire_list_offsets_request req = {.replica_id = -1, .topics = &topic, .topics_n = 1};
    const struct wire_list_offsets_response *r =
        trio_call(t, connect_librdkafka(t, 1), WIRE_LIST_OFFSETS, 2, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    r = trio_call(t, trio_connect(t, 1, PEER_CLIENT), WIRE_LIST_OFFSETS, 2, &req);
    assert_int_equal(r->topics[0].partitions[0].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    trio_free(t);
}

/* librdkafka aborts its transaction for OPERATION_NOT_ATTEMPTED. */
static void test_an_unknown_partition_delays_the_others_of_a_transaction(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(10, 3, 1, 2, &quick);
    int32_t partitions[] = {0, 1000};
    struct wire_add_partitions_to_txn_request_topic topic = {
        .name = SLICE_LIT("t"), .partitions = partitions, .partitions_n = 2};
    struct wire_add_partitions_to_txn_request req = {
        .transactional_id = SLICE_LIT("id"), .topics = &topic, .topics_n = 1};
    for (int is_librdkafka = 0; is_librdkafka <= 1; is_librdkafka++) {
        uint64_t c = is_librdkafka ? connect_librdkafka(t, 1) : trio_connect(t, 1, PEER_CLIENT);
        const struct wire_add_partitions_to_txn_response *r =
            trio_call(t, c, WIRE_ADD_PARTITIONS_TO_TXN, 3, &req);
        assert_int_equal(r->results[0].results[0].error_code,
                         is_librdkafka ? WIRE_E_COORDINATOR_LOAD_IN_PROGRESS
                                       : WIRE_E_OPERATION_NOT_ATTEMPTED);
        assert_int_equal(r->results[0].results[1].error_code, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION);
    }
    trio_free(t);
}

/* A member keeps its id, generation and assignment over a change of coordinators: it notices
 * nothing but a retry. Rules of generations hold on the new one. */
static void test_members_survive(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(2, 3, 1, 2, &quick);
    uint64_t c1 = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    wait_serves(t, c1, "g");
    struct wire_join_group_response *j = join(t, c1, "g", SLICE_LIT(""));
    assert_int_equal(j->error_code, WIRE_E_MEMBER_ID_REQUIRED);
    j = join(t, c1, "g", j->member_id);
    assert_int_equal(j->error_code, 0);
    struct slice member = j->member_id;
    int32_t generation = j->generation_id;
    assert_int_equal(sync_one(t, c1, "g", member, generation)->error_code, 0);
    assert_int_equal(commit_as(t, c1, "g", 5, member, generation), 0);
    trio_elect(t, 0, 2);
    trio_run_ms(t, 5);
    assert_int_equal(heartbeat(t, c1, "g", member, generation), WIRE_E_NOT_COORDINATOR);
    assert_int_equal(committed_wait(t, c2, "g"), 5);
    assert_int_equal(heartbeat(t, c2, "g", member, generation), 0);
    assert_int_equal(commit_as(t, c2, "g", 6, member, generation - 1), WIRE_E_ILLEGAL_GENERATION);
    assert_int_equal(commit_as(t, c2, "g", 7, member, generation), 0);
    assert_true(slice_eq_str(sync_one(t, c2, "g", member, generation)->assignment, "mine"));
    /* Another one joins: the generation goes on from where it was. */
    uint64_t d = trio_connect(t, 2, PEER_CLIENT);
    j = join(t, d, "g", SLICE_LIT(""));
    join_send(t, d, "g", j->member_id);
    trio_run_ms(t, 20);
    assert_int_equal(heartbeat(t, c2, "g", member, generation), WIRE_E_REBALANCE_IN_PROGRESS);
    j = join(t, c2, "g", member);
    assert_int_equal(j->error_code, 0);
    assert_int_equal(j->generation_id, generation + 1);
    assert_int_equal(j->members_n, 2);
    trio_free(t);
}

/* Who waits when leadership ends is told at once: members that join, commits that are not on all
 * replicas. */
static void test_resign_answers(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(3, 3, 1, 2, &quick);
    uint64_t a = trio_connect(t, 1, PEER_CLIENT), b = trio_connect(t, 1, PEER_CLIENT),
             c = trio_connect(t, 1, PEER_CLIENT);
    wait_serves(t, a, "g");
    struct wire_join_group_response *j = join(t, a, "g", SLICE_LIT(""));
    j = join(t, a, "g", j->member_id);
    assert_int_equal(sync_one(t, a, "g", j->member_id, j->generation_id)->error_code, 0);
    /* A second member waits for the first, which does not come. */
    struct wire_join_group_response *k = join(t, b, "g", SLICE_LIT(""));
    join_send(t, b, "g", k->member_id);
    trio_cut(t, 1, true);
    commit_send(t, c, "h", 3);
    trio_run_ms(t, 100);
    assert_null(trio_poll(t, b, WIRE_JOIN_GROUP, 9));
    assert_null(trio_poll(t, c, WIRE_OFFSET_COMMIT, 8));
    trio_elect(t, 0, 2);
    trio_run_ms(t, 5);
    k = trio_poll(t, b, WIRE_JOIN_GROUP, 9);
    assert_non_null(k);
    assert_int_equal(k->error_code, WIRE_E_NOT_COORDINATOR);
    struct wire_offset_commit_response *r = trio_poll(t, c, WIRE_OFFSET_COMMIT, 8);
    assert_non_null(r);
    assert_int_equal(commit_error(r), WIRE_E_NOT_COORDINATOR);
    trio_free(t);
}

/* With fewer in-sync replicas than two nothing is written: the client is told to come again, and
 * later it works. */
static void test_too_few_replicas(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(4, 3, 1, 2, &quick);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    wait_serves(t, c, "g");
    assert_int_equal(commit(t, c, "g", 1), 0);
    trio_crash(t, 2, false);
    trio_crash(t, 3, false);
    /* Appended, and not on the others: an error, though it will count. */
    assert_int_equal(commit(t, c, "g", 2), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    TRIO_UNTIL(t, 10000, t->part[0].isr.n == 1);
    trio_run_ms(t, 100); /* the leader hears it, too */
    int64_t end = trio_end(t, 1, 0);
    assert_int_equal(commit(t, c, "g", 2), WIRE_E_COORDINATOR_NOT_AVAILABLE);
    assert_int_equal(trio_end(t, 1, 0), end);
    assert_int_equal(committed_wait(t, c, "g"), 1);
    trio_start(t, 2);
    TRIO_UNTIL(t, 10000, t->part[0].isr.n == 2);
    TRIO_UNTIL(t, 1000, committed_wait(t, c, "g") == 2);
    assert_int_equal(commit(t, c, "g", 3), 0);
    assert_int_equal(committed_wait(t, c, "g"), 3);
    trio_free(t);
}

/* Nobody is served from a log that is not known to be committed to its end. */
static void test_loads_up_to_the_high_watermark(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(5, 3, 1, 1, &quick);
    uint64_t c1 = trio_connect(t, 1, PEER_CLIENT), c2 = trio_connect(t, 2, PEER_CLIENT);
    wait_serves(t, c1, "g");
    assert_int_equal(commit(t, c1, "g", 1), 0);
    trio_cut(t, 3, true);
    commit_send(t, c1, "g", 2); /* node 2 gets it, node 3 does not: it is not committed */
    trio_run_ms(t, 200);
    assert_null(trio_poll(t, c1, WIRE_OFFSET_COMMIT, 8));
    trio_elect(t, 0, 2);
    trio_run_ms(t, 100);
    int64_t offset;
    assert_int_equal(committed(t, c2, "g", &offset), WIRE_E_COORDINATOR_LOAD_IN_PROGRESS);
    /* Node 3 leaves the ISR: what node 2 has is committed, and counts. */
    TRIO_UNTIL(t, 10000, !trio_in_isr(t, 0, 3));
    assert_int_equal(committed_wait(t, c2, "g"), 2);
    trio_free(t);
}

/* Logs of several megabytes are kept small on all nodes, and tell the same on each. */
static void test_kept_small(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(6, 3, 1, 2, &quick);
    uint64_t c = trio_connect(t, 1, PEER_CLIENT);
    char group[900];
    memset(group, 'x', sizeof group - 1);
    group[sizeof group - 1] = 0;
    wait_serves(t, c, "g");
    assert_int_equal(commit(t, c, "old", 7), 0);
    for (int i = 0; i < 3000; i++)
        assert_int_equal(commit(t, c, group, i), 0);
    trio_run_ms(t, 2000);
    for (int32_t n = 1; n <= 3; n++) {
        const struct plog *log = trio_part(t, n, 0)->log;
        assert_true(plog_start_offset(log) > 500);
        assert_true(plog_size_bytes(log) < 2 << 20);
    }
    trio_elect(t, 0, 3);
    uint64_t d = trio_connect(t, 3, PEER_CLIENT);
    trio_run_ms(t, 5);
    assert_int_equal(committed_wait(t, d, "old"), 7);
    assert_int_equal(committed_wait(t, d, group), 2999);
    trio_free(t);
}

/* A topic that was made when the cluster was smaller, and has three replicas now: the leader of its
 * first partition asks that two are in sync, until they must be. */
static void test_requires_two(void **state)
{
    (void)state;
    struct trio *t = trio_new_groups(7, 3, 2, 1, &quick);
    trio_run_ms(t, 29000);
    assert_int_equal(t->groups_asked, 0);
    trio_run_ms(t, 2000);
    assert_int_equal(t->groups_asked, 1);
    trio_run_ms(t, 60000);
    assert_int_equal(t->groups_asked, 3);
    t->min_insync = 2;
    trio_publish(t);
    trio_run_ms(t, 60000);
    assert_int_equal(t->groups_asked, 3);
    trio_free(t);
}

/* ---- random histories ---- */

/* What is known of one group: the largest offset whose commit was answered, and the largest that
 * was ever sent. Offsets rise, one commit at a time, so the truth is between. */
struct book {
    char group[16];
    int64_t sent, answered;
    uint64_t conn;
    int32_t node;
    bool waits;
};

static void book_play(struct trio *t, struct book *k)
{
    struct wire_offset_commit_response *r;
    if (k->waits) {
        r = trio_poll(t, k->conn, WIRE_OFFSET_COMMIT, 8);
        if (!r && t->node[k->node].broker && t->conn[k->conn - 1].open)
            return;
        k->waits = false;
        if (r && commit_error(r) == 0)
            k->answered = k->sent;
        if (r && commit_error(r) == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION)
            fail_msg("the topic is known");
        if (!r) { /* lost with the connection */
            trio_hang_up(t, k->conn);
            k->node = 0;
        }
    }
    int32_t leader = t->part[0].leader;
    if (leader < 1 || !t->node[leader].broker)
        return;
    if (k->node != leader || !t->conn[k->conn - 1].open) {
        if (k->node)
            trio_hang_up(t, k->conn);
        k->conn = trio_connect(t, leader, PEER_CLIENT);
        k->node = leader;
    }
    commit_send(t, k->conn, k->group, ++k->sent);
    k->waits = true;
}

static uint64_t dice(uint64_t *x, uint64_t below)
{
    *x = *x * 6364136223846793005u + 1442695040888963407u;
    return (*x >> 33) % below;
}

/* Crashes, power cuts and elections among the in-sync replicas, while groups commit. */
static void random_history(uint64_t seed)
{
    struct trio *t = trio_new_groups(seed, 3, 1, 2, &quick);
    struct book book[4] = {0};
    uint64_t x = seed;
    for (int i = 0; i < 4; i++)
        snprintf(book[i].group, sizeof book[i].group, "group-%d", i);
    int32_t down = 0;
    for (int round = 0; round < 60 && t->conns_n + 200 < TRIO_CONNS; round++) {
        for (int i = 0; i < 20; i++) {
            for (int k = 0; k < 4; k++)
                book_play(t, &book[k]);
            trio_run_ms(t, 1 + (int64_t)dice(&x, 5));
        }
        uint64_t what = dice(&x, 4);
        if (down && what < 2) {
            trio_start(t, down);
            down = 0;
            trio_run_ms(t, 500);
        } else if (!down && what == 2) {
            down = 1 + (int32_t)dice(&x, 3);
            trio_crash(t, down, dice(&x, 2));
        }
        int32_t to = 1 + (int32_t)dice(&x, 3);
        if (t->part[0].leader == down || what == 3)
            for (int i = 0; i < 3; i++, to = to % 3 + 1)
                if (to != down && trio_in_isr(t, 0, to)) {
                    trio_elect(t, 0, to);
                    break;
                }
    }
    if (down)
        trio_start(t, down);
    trio_run_ms(t, 5000);
    uint64_t c = trio_connect(t, t->part[0].leader, PEER_CLIENT);
    for (int k = 0; k < 4; k++) {
        int64_t is = committed_wait(t, c, book[k].group);
        if (is < book[k].answered || is > book[k].sent)
            fail_msg("seed %llu %s: %lld, answered %lld, sent %lld", (unsigned long long)seed,
                     book[k].group, (long long)is, (long long)book[k].answered,
                     (long long)book[k].sent);
        assert_true(book[k].answered > 20);
    }
    trio_free(t);
}

static int seeds = 6;

static void test_random(void **state)
{
    (void)state;
    for (int i = 0; i < seeds; i++)
        random_history((uint64_t)(1000 + i));
}

int main(int argc, char **argv)
{
    if (argc > 1)
        seeds = atoi(argv[1]);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failover),
        cmocka_unit_test(test_cut_off_shows_nothing_old),
        cmocka_unit_test(test_replaced_within_its_lease_shows_nothing_old),
        cmocka_unit_test(test_offset_fetch_fails_so_that_clients_repeat_it),
        cmocka_unit_test(test_an_unknown_partition_delays_the_others_of_a_transaction),
        cmocka_unit_test(test_librdkafka_looks_for_the_leader_of_an_unknown_partition),
        cmocka_unit_test(test_a_commit_of_librdkafka_waits_for_the_load),
        cmocka_unit_test(test_members_survive),
        cmocka_unit_test(test_resign_answers),
        cmocka_unit_test(test_too_few_replicas),
        cmocka_unit_test(test_loads_up_to_the_high_watermark),
        cmocka_unit_test(test_kept_small),
        cmocka_unit_test(test_requires_two),
        cmocka_unit_test(test_random),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
