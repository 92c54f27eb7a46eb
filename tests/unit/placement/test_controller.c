/* The controller's clockwork: liveness, leases, what is enforced. Views are made by hand. */
#include "placement/controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { NODES = 3, LIVENESS = 500, LEASE = 2000, TAKEOVER = LEASE + 2 * LIVENESS };
enum { LONG_LIVENESS = 3000 };

struct stage {
    struct view_node node[NODES];
    int32_t replicas[NODES];
    struct view_partition partition;
    struct view_load load[NODES];
    struct view *view;
    struct controller *c;
};

/* The real view counts its references; here one lives as long as the test. */
const struct view *__wrap_view_ref(const struct view *v);
void __wrap_view_unref(const struct view *v);
const struct view *__wrap_view_ref(const struct view *v)
{
    return v;
}
void __wrap_view_unref(const struct view *v)
{
    (void)v;
}

static struct view stage_view;
static struct view_topic stage_topic;

const struct view_topic *__wrap_view_topic_at(const struct view *v, size_t i);
const struct view_topic *__wrap_view_topic_at(const struct view *v, size_t i)
{
    assert_true(i < v->topics_n);
    return &stage_topic;
}

static void stage_open_with(struct stage *s, int64_t liveness_ms)
{
    memset(s, 0, sizeof *s);
    for (int i = 0; i < NODES; i++) {
        s->node[i] = (struct view_node){.id = i + 1,
                                        .state = SLICE_LIT("active"),
                                        .broker_epoch = 7,
                                        .incarnation = (uint64_t)i + 100};
        s->replicas[i] = i + 1;
        s->load[i] = (struct view_load){.node = i + 1, .held = 1, .replicas = 1};
    }
    s->partition = (struct view_partition){.leader = 1,
                                           .replicas = s->replicas,
                                           .replicas_n = NODES,
                                           .isr = s->replicas,
                                           .isr_n = NODES,
                                           .last_leader = 1};
    stage_topic =
        (struct view_topic){.name = SLICE_LIT("t"), .partition = &s->partition, .partitions_n = 1};
    stage_view = (struct view){.version = 10,
                               .node = s->node,
                               .nodes_n = NODES,
                               .topics_n = 1,
                               .topics_all_n = 1,
                               .load = s->load,
                               .loads_n = NODES,
                               .partitions_n = 1};
    s->view = &stage_view;
    s->c = controller_new(&(struct controller_config){.node_id = 1,
                                                      .term = 3,
                                                      .liveness_ms = liveness_ms,
                                                      .lease_ms = LEASE,
                                                      .slow_ms = 1000,
                                                      .balance_ms = 3000},
                          s->view, 0);
}

static void stage_open(struct stage *s)
{
    stage_open_with(s, LIVENESS);
}

static struct heartbeat_answer beat(struct stage *s, int32_t node, int64_t now_ms)
{
    struct heartbeat h = {.node_id = node,
                          .incarnation = (uint64_t)node + 99,
                          .broker_epoch = s->node[node - 1].broker_epoch,
                          .sent_boot_ms = now_ms,
                          .applied_version = s->view->version,
                          .enforced_version = s->view->version,
                          .ready = true};
    struct heartbeat_answer a;
    controller_heard(s->c, &h, now_ms, &a);
    controller_check_invariants(s->c);
    return a;
}

static struct request *next_of(struct stage *s, int64_t now_ms, enum request_kind kind,
                               int32_t node)
{
    struct request *r = controller_next(s->c, now_ms);
    assert_non_null(r);
    assert_int_equal(r->kind, kind);
    if (kind != REQUEST_ELECT && kind != REQUEST_REASSIGN)
        assert_int_equal(r->node.id, node);
    return r;
}

static void settle(struct stage *s, struct request *r, int64_t now_ms)
{
    struct result result = {.request_id = r->id, .changed = true};
    controller_asked(s->c, &result, now_ms);
    request_free(r);
}

static void test_silence_fences(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    for (int64_t t = 0; t <= 400; t += 100)
        for (int32_t n = 1; n <= NODES; n++)
            beat(&s, n, t);
    beat(&s, 1, 500);
    beat(&s, 2, 500);
    assert_null(controller_next(s.c, 700));
    assert_null(controller_next(s.c, 900)); /* node 3 was heard 500 ms ago */
    beat(&s, 1, 901);
    beat(&s, 2, 901);
    struct request *r = next_of(&s, 901, REQUEST_NODE_FENCE, 3);
    assert_int_equal(r->node.broker_epoch, 7);
    assert_null(controller_next(s.c, 902)); /* it is asked once */
    s.node[2].fenced = true;
    s.view->version++;
    controller_view(s.c, s.view, 910);
    settle(&s, r, 910);
    assert_null(controller_next(s.c, 911));
    beat(&s, 3, 920); /* it is back */
    settle(&s, next_of(&s, 921, REQUEST_NODE_UNFENCE, 3), 930);
    controller_free(s.c);
}

/* A start with thousands of partitions takes longer than a silence may: fencing the only node
 * closed each of them and opened it again, a row each time. */
static void test_the_only_node_is_never_fenced(void **state)
{
    (void)state;
    struct stage s;
    stage_open(&s);
    s.node[1].state = s.node[2].state = SLICE_LIT("gone");
    int64_t t = 0;
    for (; t <= 2 * LIVENESS; t += 100)
        assert_null(controller_next(s.c, t));
    s.node[1].state = SLICE_LIT("active");
    struct request *r = controller_next(s.c, t);
    assert_non_null(r);
    assert_int_equal(r->kind, REQUEST_NODE_FENCE);
    request_free(r);
    controller_free(s.c);
}

static void test_a_broken_connection_shortens_the_wait(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, 100);
    controller_lost(s.c, 2, 110);
    assert_null(controller_next(s.c, 100 + LIVENESS / 4));
    request_free(next_of(&s, 101 + LIVENESS / 4, REQUEST_NODE_FENCE, 2));
    controller_free(s.c);
}

static void test_another_life_is_not_heard(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    s.node[1].broker_epoch = 8; /* registered again; the view has it */
    controller_view(s.c, s.view, 0);
    struct heartbeat h = {
        .node_id = 2, .incarnation = 101, .broker_epoch = 7, .enforced_version = 99, .ready = true};
    struct heartbeat_answer a;
    controller_heard(s.c, &h, 10, &a);
    assert_false(a.granted);
    assert_true(a.fenced);
    h.broker_epoch = 8;
    h.incarnation = 555;
    controller_heard(s.c, &h, 10, &a);
    assert_false(a.granted);
    h.incarnation = 101;
    controller_heard(s.c, &h, 10, &a);
    assert_true(a.granted);
    controller_free(s.c);
}

static void test_enforced_waits_for_all_or_their_leases(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    int64_t t = 10000; /* long after any earlier controller's leases */
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, t);
    assert_true(controller_enforced(s.c, 10, t));
    s.view->version = 11;
    controller_view(s.c, s.view, t + 1);
    assert_false(controller_enforced(s.c, 11, t + 1));
    beat(&s, 1, t + 2);
    beat(&s, 2, t + 2);
    assert_false(controller_enforced(s.c, 11, t + LEASE));
    assert_true(controller_enforced(s.c, 11, t + LEASE + 1)); /* node 3's lease has lapsed */
    controller_free(s.c);
}

static void test_a_node_on_an_old_view_gets_no_lease(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open(&s);
    s.view->version = 11;
    controller_view(s.c, s.view, 1000);
    struct heartbeat h = {.node_id = 3,
                          .incarnation = 102,
                          .broker_epoch = 7,
                          .applied_version = 10,
                          .enforced_version = 10,
                          .ready = true};
    controller_heard(s.c, &h, 1000 + LIVENESS - 1, &a);
    assert_true(a.granted); /* it may not have had the time */
    controller_heard(s.c, &h, 1000 + LIVENESS, &a);
    assert_false(a.granted);
    controller_free(s.c);
}

static void test_a_new_controller_waits_for_old_leases(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    beat(&s, 1, 10);
    beat(&s, 2, 10);
    assert_false(controller_enforced(s.c, 10, TAKEOVER));
    assert_true(controller_enforced(s.c, 10, TAKEOVER + 1));
    controller_free(s.c);
}

/* It never had a lease: a cluster whose third node has not come yet does not stand still. */
static void test_nobody_waits_for_one_that_never_started(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    s.node[2].state = SLICE_LIT("joining");
    s.node[2].incarnation = s.node[2].broker_epoch = 0;
    s.node[2].fenced = true;
    controller_view(s.c, s.view, 5);
    beat(&s, 1, 10);
    beat(&s, 2, 10);
    assert_true(controller_enforced(s.c, 10, 11));
    controller_free(s.c);
}

static void test_slow_nodes_lose_leadership_and_wait_longer_each_time(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open(&s);
    struct heartbeat h = {.node_id = 1,
                          .incarnation = 100,
                          .broker_epoch = 7,
                          .enforced_version = 10,
                          .applied_version = 10,
                          .data_age_ms = 1500,
                          .ready = true};
    beat(&s, 2, 100);
    beat(&s, 3, 100);
    controller_heard(s.c, &h, 100, &a);
    assert_null(controller_next(s.c, 100)); /* once is not enough */
    controller_heard(s.c, &h, 200, &a);
    settle(&s, next_of(&s, 200, REQUEST_NODE_DEMOTE, 1), 201);
    controller_free(s.c);
}

/* Node 1 tells that its disk is full, or not; the others are well. */
static void beat_full(struct stage *s, bool full, int64_t from_ms, int64_t to_ms)
{
    struct heartbeat h = {.node_id = 1,
                          .incarnation = 100,
                          .broker_epoch = 7,
                          .enforced_version = 10,
                          .applied_version = 10,
                          .full = full,
                          .ready = true};
    struct heartbeat_answer a;
    for (int64_t t = from_ms; t <= to_ms; t += 100) {
        beat(s, 2, t);
        beat(s, 3, t);
        controller_heard(s->c, &h, t, &a);
        assert_true(a.granted);
    }
}

static void test_a_full_disk_hands_over_and_leads_again_later(void **state)
{
    struct stage s;
    struct controller_node node[NODES];
    int32_t unfit[NODES];
    (void)state;
    stage_open(&s);
    beat_full(&s, true, 100, 100);
    assert_null(controller_next(s.c, 100)); /* once is not enough */
    beat_full(&s, true, 200, 200);
    settle(&s, next_of(&s, 200, REQUEST_NODE_DEMOTE, 1), 201);
    s.partition.leader = 2;
    beat_full(&s, true, 300, 20000);
    assert_null(controller_next(s.c, 20000));
    /* It had room for a moment, which counts for nothing. */
    beat_full(&s, false, 20100, 21000);
    beat_full(&s, true, 21100, 21200);
    beat_full(&s, false, 21300, 26100);
    assert_null(controller_next(s.c, 26100));
    assert_int_equal(controller_unfit(s.c, unfit, NODES), 1);
    assert_int_equal(unfit[0], 1);
    assert_int_equal(controller_nodes(s.c, 26100, node, NODES), NODES);
    assert_true(node[0].full && !node[0].slow && !node[1].full);
    beat_full(&s, false, 26200, 30000);
    assert_int_equal(controller_unfit(s.c, unfit, NODES), 0);
    settle(&s, next_of(&s, 30000, REQUEST_ELECT, 0), 30000);
    s.partition.leader = 1;
    /* The next time it waits twice as long. */
    beat_full(&s, true, 30100, 30200);
    settle(&s, next_of(&s, 30200, REQUEST_NODE_DEMOTE, 1), 30201);
    s.partition.leader = 2;
    beat_full(&s, false, 30300, 40100);
    assert_int_equal(controller_unfit(s.c, unfit, NODES), 1);
    beat_full(&s, false, 40200, 40200);
    assert_int_equal(controller_unfit(s.c, unfit, NODES), 0);
    controller_free(s.c);
}

static void test_orderly_stop_hands_over_first(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open(&s);
    struct heartbeat h = {.node_id = 1,
                          .incarnation = 100,
                          .broker_epoch = 7,
                          .enforced_version = 10,
                          .applied_version = 10,
                          .stopping = true,
                          .ready = true};
    beat(&s, 2, 100);
    beat(&s, 3, 100);
    controller_heard(s.c, &h, 100, &a);
    settle(&s, next_of(&s, 100, REQUEST_NODE_DEMOTE, 1), 101);
    s.partition.leader = 2;
    settle(&s, next_of(&s, 102, REQUEST_NODE_FENCE, 1), 103);
    controller_free(s.c);
}

static void test_leaders_go_back_to_their_preferred_replica(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    s.partition.leader = 2;
    for (int64_t t = 0; t <= 4000; t += 100)
        for (int32_t n = 1; n <= NODES; n++)
            beat(&s, n, t);
    struct request *r = controller_next(s.c, 4000);
    assert_non_null(r);
    assert_int_equal(r->kind, REQUEST_ELECT);
    assert_int_equal(r->partitions.n, 1);
    request_free(r);
    controller_free(s.c);
}

/* Its own pause (SIGSTOP, a slow machine) makes everybody look silent. */
static void test_who_stood_still_trusts_no_silence(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, 100);
    assert_null(controller_next(s.c, 100));
    int64_t t = 100 + LIVENESS + 400;
    assert_null(controller_next(s.c, t));
    beat(&s, 1, t + 100);
    beat(&s, 2, t + 100);
    assert_null(controller_next(s.c, t + 200));
    beat(&s, 1, t + LIVENESS);
    beat(&s, 2, t + LIVENESS);
    /* The time to speak is over for node 3. */
    request_free(next_of(&s, t + LIVENESS + 1, REQUEST_NODE_FENCE, 3));
    assert_null(controller_next(s.c, t + LIVENESS + 2));
    controller_free(s.c);
}

/* The timeout has passed when the controller resumes, although its stall was shorter. */
static void test_a_short_stall_of_its_own_fences_nobody(void **state)
{
    static const int64_t liveness_ms[] = {LIVENESS, LONG_LIVENESS};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        struct stage s;
        stage_open_with(&s, liveness_ms[i]);
        for (int32_t n = 1; n <= NODES; n++)
            beat(&s, n, 10);
        assert_null(controller_next(s.c, 100));
        int64_t t = 50 + liveness_ms[i];
        assert_null(controller_next(s.c, t));
        for (int32_t n = 1; n <= NODES; n++)
            beat(&s, n, t + 20);
        assert_null(controller_next(s.c, t + 50));
        controller_free(s.c);
    }
}

static void test_a_long_timeout_delays_only_the_fence_of_a_silent_node(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open_with(&s, LONG_LIVENESS);
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, 100);
    controller_lost(s.c, 2, 110);
    request_free(next_of(&s, 101 + LIVENESS / 4, REQUEST_NODE_FENCE, 2));
    s.view->version = 11;
    controller_view(s.c, s.view, 300);
    struct heartbeat stuck = {.node_id = 1, .incarnation = 100, .broker_epoch = 7, .ready = true};
    for (int64_t t = 300; t <= 100 + LONG_LIVENESS; t += 100) {
        controller_heard(s.c, &stuck, t, &a);
        assert_int_equal(a.granted, t < 300 + LIVENESS);
        assert_null(controller_next(s.c, t));
    }
    assert_true(controller_enforced(s.c, 10, TAKEOVER + 1));
    request_free(next_of(&s, 101 + LONG_LIVENESS, REQUEST_NODE_FENCE, 3));
    controller_free(s.c);
}

/* A process without a broker epoch has not registered: the one before it is gone. */
static void test_a_new_process_tells_that_the_old_one_is_gone(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open(&s);
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, 100);
    struct heartbeat h = {.node_id = 2, .incarnation = 101};
    controller_heard(s.c, &h, 150, &a);
    assert_false(a.granted);
    assert_null(controller_next(s.c, 100 + LIVENESS / 4));
    request_free(next_of(&s, 101 + LIVENESS / 4, REQUEST_NODE_FENCE, 2));
    controller_free(s.c);
}

/* What has nothing to change is not asked again at once: the answer may come within the call. */
static void test_a_refused_move_is_not_asked_in_a_circle(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    s.partition.replicas_n = s.partition.isr_n = 2;
    s.node[1].draining = true;
    s.partition.leader = 1;
    controller_view(s.c, s.view, 0);
    for (int64_t t = 0; t <= 1200; t += 100)
        for (int32_t n = 1; n <= NODES; n++)
            beat(&s, n, t);
    struct request *r = controller_next(s.c, 1200);
    assert_non_null(r);
    assert_int_equal(r->kind, REQUEST_REASSIGN);
    assert_int_equal(r->partitions.item[0].replica[1], 3);
    struct result result = {.request_id = r->id, .code = ERR_OK};
    controller_asked(s.c, &result, 1200);
    request_free(r);
    assert_null(controller_next(s.c, 1200));
    for (int32_t n = 1; n <= NODES; n++)
        beat(&s, n, 1600);
    assert_null(controller_next(s.c, 1600));
    request_free(controller_next(s.c, 2200));
    controller_free(s.c);
}

static void test_moves_are_told_as_jobs(void **state)
{
    struct stage s;
    struct controller_job job[4];
    (void)state;
    stage_open(&s);
    assert_int_equal(controller_jobs(s.c, job, 4), 0);
    static const int32_t target[] = {3};
    s.partition.target = target;
    s.partition.target_n = 1;
    struct view moved = *s.view;
    moved.moving = 1;
    controller_view(s.c, &moved, 10);
    assert_int_equal(controller_jobs(s.c, job, 4), 1);
    assert_string_equal(job[0].id, "reassign");
    assert_int_equal(job[0].total, 1);
    assert_int_equal(job[0].done, 0);
    controller_free(s.c);
}

static bool admits(const struct stage *s, int32_t node, bool clean)
{
    struct request r = {.kind = REQUEST_NODE_REGISTER,
                        .registration = {.node = {.id = node, .broker_epoch = 7}, .clean = clean}};
    return controller_admits(s->c, &r);
}

/* All have died; 1 and 2 come back. Were they to leave the ISR first, only node 3 would be in it.
 */
static void test_who_does_not_come_back_leaves_first(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    assert_false(admits(&s, 1, true));
    assert_false(admits(&s, 2, true));
    /* they are silent in the life that is known, but back */
    assert_null(controller_next(s.c, 200));
    assert_null(controller_next(s.c, 400));
    struct request *fence = next_of(&s, LIVENESS + 1, REQUEST_NODE_FENCE, 3);
    assert_false(admits(&s, 1, true));
    s.node[2].fenced = true;
    s.view->version++;
    controller_view(s.c, s.view, LIVENESS + 2);
    settle(&s, fence, LIVENESS + 2);
    assert_true(admits(&s, 1, true) && admits(&s, 2, true));
    settle(&s, next_of(&s, LIVENESS + 3, REQUEST_NODE_FENCE, 1), LIVENESS + 3);
    controller_free(s.c);
}

/* One that runs again, and may yet find its journal damaged, is no reason to leave the ISR to it.
 */
static void test_who_lost_its_disk_leaves_first(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    (void)state;
    stage_open(&s);
    for (int32_t n = 1; n <= NODES; n++) {
        struct heartbeat h = {.node_id = n, .incarnation = (uint64_t)n + 99};
        controller_heard(s.c, &h, 10, &a);
    }
    assert_false(admits(&s, 1, true));
    assert_false(admits(&s, 2, true));
    assert_true(admits(&s, 3, false));
    s.node[2].served_epoch = 8; /* a folder from a backup */
    assert_true(admits(&s, 3, true));
    assert_false(admits(&s, 1, true));
    s.node[2].served_epoch = 7;
    assert_true(admits(&s, 3, true) && admits(&s, 1, true) && admits(&s, 2, true));
    controller_free(s.c);
}

/* One that is heard in its present life holds nobody up, and neither does one that is fenced. */
static void test_a_single_restart_is_admitted(void **state)
{
    struct stage s;
    (void)state;
    stage_open(&s);
    beat(&s, 1, 10);
    assert_false(admits(&s, 3, true)); /* 2 was not heard yet */
    beat(&s, 2, 20);
    assert_true(admits(&s, 3, true));
    controller_free(s.c);
}

static void test_catalogues_that_came_apart_are_told(void **state)
{
    struct stage s;
    struct heartbeat_answer a;
    struct controller_node node[NODES];
    (void)state;
    stage_open(&s);
    struct heartbeat h = {.node_id = 1,
                          .incarnation = 100,
                          .broker_epoch = 7,
                          .applied_version = 10,
                          .applied_index = 20,
                          .digest = {1}};
    controller_heard(s.c, &h, 100, &a);
    h.node_id = 2;
    h.incarnation = 101;
    h.applied_version = 9; /* behind, or so it seems */
    h.applied_index = 19;
    h.digest[0] = 2;
    controller_heard(s.c, &h, 100, &a);
    assert_int_equal(controller_nodes(s.c, 100, node, NODES), NODES);
    assert_false(node[1].digest_differs);
    h.applied_index = 20; /* it has applied the same entries and counts another version */
    controller_heard(s.c, &h, 200, &a);
    assert_int_equal(controller_nodes(s.c, 200, node, NODES), NODES);
    assert_true(node[1].digest_differs);
    h.applied_version = 10;
    h.digest[0] = 1;
    controller_heard(s.c, &h, 300, &a);
    assert_int_equal(controller_nodes(s.c, 300, node, NODES), NODES);
    assert_false(node[1].digest_differs);
    controller_free(s.c);
}

static void test_heartbeats_survive_their_form(void **state)
{
    (void)state;
    struct heartbeat h = {.node_id = 3,
                          .incarnation = 1,
                          .raft_id = UINT64_MAX,
                          .broker_epoch = 4,
                          .sent_boot_ms = 5,
                          .applied_version = 6,
                          .enforced_version = 7,
                          .applied_index = 11,
                          .digest = {1, 2, 3},
                          .data_age_ms = 8,
                          .disk_age_ms = 9,
                          .ready = true,
                          .leaderships = 10},
                     g;
    struct bytes b = {0};
    heartbeat_encode(&h, &b);
    assert_true(heartbeat_decode(bytes_slice(&b), &g));
    assert_int_equal(g.raft_id, UINT64_MAX);
    assert_int_equal(g.leaderships, 10);
    assert_int_equal(g.applied_index, 11);
    assert_memory_equal(g.digest, h.digest, sizeof h.digest);
    assert_true(g.ready && !g.stopping);
    for (size_t n = 0; n < b.n; n++)
        assert_false(heartbeat_decode(slice_of(b.p, n), &g));
    bytes_free(&b);
    struct heartbeat_answer a = {.controller = 2,
                                 .term = 9,
                                 .version = 3,
                                 .wall_ms = 7,
                                 .granted = true},
                            z;
    heartbeat_answer_encode(&a, &b);
    assert_true(heartbeat_answer_decode(bytes_slice(&b), &z));
    assert_true(z.granted && !z.fenced && z.term == 9 && z.wall_ms == 7);
    for (size_t n = 0; n < b.n; n++)
        assert_false(heartbeat_answer_decode(slice_of(b.p, n), &z));
    bytes_free(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_silence_fences),
        cmocka_unit_test(test_the_only_node_is_never_fenced),
        cmocka_unit_test(test_a_broken_connection_shortens_the_wait),
        cmocka_unit_test(test_another_life_is_not_heard),
        cmocka_unit_test(test_enforced_waits_for_all_or_their_leases),
        cmocka_unit_test(test_a_node_on_an_old_view_gets_no_lease),
        cmocka_unit_test(test_a_new_controller_waits_for_old_leases),
        cmocka_unit_test(test_nobody_waits_for_one_that_never_started),
        cmocka_unit_test(test_slow_nodes_lose_leadership_and_wait_longer_each_time),
        cmocka_unit_test(test_a_full_disk_hands_over_and_leads_again_later),
        cmocka_unit_test(test_orderly_stop_hands_over_first),
        cmocka_unit_test(test_leaders_go_back_to_their_preferred_replica),
        cmocka_unit_test(test_who_stood_still_trusts_no_silence),
        cmocka_unit_test(test_a_short_stall_of_its_own_fences_nobody),
        cmocka_unit_test(test_a_long_timeout_delays_only_the_fence_of_a_silent_node),
        cmocka_unit_test(test_a_new_process_tells_that_the_old_one_is_gone),
        cmocka_unit_test(test_a_refused_move_is_not_asked_in_a_circle),
        cmocka_unit_test(test_moves_are_told_as_jobs),
        cmocka_unit_test(test_who_does_not_come_back_leaves_first),
        cmocka_unit_test(test_who_lost_its_disk_leaves_first),
        cmocka_unit_test(test_a_single_restart_is_admitted),
        cmocka_unit_test(test_catalogues_that_came_apart_are_told),
        cmocka_unit_test(test_heartbeats_survive_their_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
