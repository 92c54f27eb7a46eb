/* Replicas onto nodes with few of them, with the real catalogue: nodes join, are drained, fenced
 * and taken back; followers catch up at once or are held. */
#include "../catalogue/cluster.h"

#include "base/mem.h"
#include "placement/controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { BALANCE = 1000, REBALANCE = 3000, AT_ONCE = 2, NODES_MOST = 16 };

struct stage {
    struct world w;
    struct controller *c;
    int64_t now_ms;
    bool silent[NODES_MOST + 1];
    bool held; /* new replicas do not catch up */
    int moves, most_at_once;
};

static const struct view *view_of(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    view_unref(v); /* the catalogue keeps it until the next change */
    return v;
}

static void open_stage(struct stage *s, int nodes, int64_t rebalance_ms)
{
    *s = (struct stage){.now_ms = 1000000};
    cluster_open(&s->w, nodes);
    s->w.check = false; /* at the end */
    s->c = controller_new(&(struct controller_config){.node_id = 1,
                                                      .term = 1,
                                                      .liveness_ms = 500,
                                                      .lease_ms = 2000,
                                                      .balance_ms = BALANCE,
                                                      .rebalance_ms = rebalance_ms,
                                                      .moves_at_once = AT_ONCE},
                          view_of(s), s->now_ms);
}

static void close_stage(struct stage *s)
{
    controller_free(s->c);
    catalogue_check_invariants(s->w.a);
    world_close(&s->w);
}

static void join(struct stage *s, int32_t id)
{
    cluster_do(&s->w, cluster_register(&s->w, id, true), true);
    cluster_unfence(&s->w, id);
}

static void beat(struct stage *s)
{
    const struct view *v = view_of(s);
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        struct heartbeat_answer a;
        if (s->silent[n->id])
            continue;
        controller_heard(s->c,
                         &(struct heartbeat){.node_id = n->id,
                                             .incarnation = n->incarnation,
                                             .broker_epoch = n->broker_epoch,
                                             .sent_boot_ms = s->now_ms,
                                             .applied_version = v->version,
                                             .enforced_version = v->version,
                                             .ready = true},
                         s->now_ms, &a);
    }
}

static int under_way(struct stage *s)
{
    const struct view *v = view_of(s);
    int n = 0;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            n += view_topic_at(v, i)->partition[k].target_n > 0;
    return n;
}

static void catch_up(struct stage *s, struct slice topic, int32_t k)
{
    char name[80];
    snprintf(name, sizeof name, "%.*s", SLICE_FMT(topic));
    const struct view_partition *p = cluster_partition(&s->w, name, k);
    if (p->isr_n == p->replicas_n || p->leader < 0)
        return;
    struct request *r = cluster_ask(&s->w, REQUEST_PARTITION_ALTER, name, k, NULL);
    struct request_partition *a = (struct request_partition *)(uintptr_t)r->partitions.item;
    for (int32_t i = 0; i < p->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(view_of(s), p->replicas[i]);
        if (n->fenced)
            continue;
        ((int32_t *)(uintptr_t)a->replica)[a->replicas_n] = n->id;
        ((uint64_t *)(uintptr_t)a->broker_epoch)[a->replicas_n++] = n->broker_epoch;
    }
    r->partitions.sender_id = p->leader;
    r->partitions.sender_epoch = cluster_broker_epoch(&s->w, p->leader);
    struct result out = world_do(&s->w, r);
    result_free(&out);
}

static void catch_up_all(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            catch_up(s, view_topic_at(v, i)->name, k);
    view_unref(v);
}

static void drive(struct stage *s)
{
    struct request *r;
    for (int i = 0; (r = controller_next(s->c, s->now_ms)); i++) {
        assert_true(i < 20);
        s->moves += r->kind == REQUEST_REASSIGN ? (int)r->partitions.n : 0;
        uint64_t id = r->id;
        r->principal = SLICE_LIT("controller");
        struct result out = world_do(&s->w, r);
        for (size_t k = 0; out.type == RESULT_PARTITIONS && k < out.partitions.n; k++)
            if (out.partitions.item[k].code)
                fail_msg("a move is refused: %s", out.partitions.item[k].reason);
        out.request_id = id;
        controller_view(s->c, view_of(s), s->now_ms);
        controller_asked(s->c, &out, s->now_ms);
        result_free(&out);
        int n = under_way(s);
        s->most_at_once = n > s->most_at_once ? n : s->most_at_once;
    }
}

static void run_for(struct stage *s, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms; s->now_ms += 50) {
        controller_view(s->c, view_of(s), s->now_ms);
        beat(s);
        drive(s);
        if (!s->held)
            catch_up_all(s);
    }
}

/* Replicas, or first replicas, on the node. */
static int count(struct stage *s, int32_t node, bool first)
{
    const struct view *v = view_of(s);
    int n = 0;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            const struct view_partition *p = &view_topic_at(v, i)->partition[k];
            n += first ? p->replicas[0] == node : view_ids_have(p->replicas, p->replicas_n, node);
        }
    return n;
}

static void is_even(struct stage *s, int32_t nodes, bool first)
{
    int least = 1 << 30, most = 0;
    for (int32_t id = 1; id <= nodes; id++) {
        int n = count(s, id, first);
        least = n < least ? n : least;
        most = n > most ? n : most;
    }
    if (most - least > 1)
        fail_msg("%s: between %d and %d", first ? "leaders" : "replicas", least, most);
}

static const struct controller_job *job_of(struct stage *s, const char *id)
{
    static struct controller_job job[16];
    size_t n = controller_jobs(s->c, job, 16);
    for (size_t i = 0; i < n; i++)
        if (!strcmp(job[i].id, id))
            return &job[i];
    return NULL;
}

static void test_a_new_node_is_filled(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3, REBALANCE);
    cluster_topic(&s.w, "a", 9, 2, 0);
    cluster_topic(&s.w, "b", 3, 3, 0);
    run_for(&s, 5 * REBALANCE);
    assert_int_equal(s.moves, 0); /* it was even */
    join(&s, 4);
    run_for(&s, BALANCE + REBALANCE - 200);
    assert_int_equal(s.moves, 0); /* it may be gone again in a moment */
    const struct controller_job *j = job_of(&s, "rebalance");
    assert_non_null(j);
    assert_non_null(strstr(j->message, "will be moved in 1 s: node 4 will hold 0"));
    s.held = true;
    run_for(&s, 3000);
    assert_int_equal(under_way(&s), AT_ONCE); /* these have to end first */
    j = job_of(&s, "rebalance");
    assert_true(j && j->total == 6 && j->done == 0);
    s.held = false;
    run_for(&s, 20000);
    assert_int_equal(s.most_at_once, AT_ONCE);
    is_even(&s, 4, false);
    is_even(&s, 4, true);
    assert_true(count(&s, 4, true) >= 2);
    assert_null(job_of(&s, "rebalance"));
    /* And stays as it is. */
    int moves = s.moves;
    assert_true(moves <= 6 + 4);
    run_for(&s, 10 * REBALANCE);
    assert_int_equal(s.moves, moves);
    close_stage(&s);
}

static void test_it_can_be_switched_off(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3, 0);
    cluster_topic(&s.w, "a", 9, 2, 0);
    join(&s, 4);
    run_for(&s, 60000);
    assert_int_equal(s.moves, 0);
    assert_int_equal(count(&s, 4, false), 0);
    close_stage(&s);
}

/* A node that is down keeps what it has, and nobody is filled with it; time counts from its
 * return. */
static void test_a_fenced_node_takes_no_part(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 4, REBALANCE);
    cluster_topic(&s.w, "a", 12, 2, 0);
    run_for(&s, 2000);
    s.silent[4] = true;
    int held = count(&s, 4, false);
    run_for(&s, 10 * REBALANCE);
    assert_int_equal(s.moves, 0);
    assert_int_equal(count(&s, 4, false), held);
    cluster_topic(&s.w, "b", 9, 2, 0); /* on the others */
    run_for(&s, 3 * REBALANCE);
    assert_int_equal(count(&s, 4, false), held);
    s.silent[4] = false;
    run_for(&s, BALANCE + REBALANCE - 500);
    assert_int_equal(s.moves, 0);
    run_for(&s, 20000);
    is_even(&s, 4, false);
    close_stage(&s);
}

static void test_a_drained_node_is_filled_again(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 4, REBALANCE);
    cluster_topic(&s.w, "a", 8, 3, 0);
    struct request *r = cluster_about(&s.w, REQUEST_NODE_DRAIN, 2);
    r->node.drain = true;
    cluster_do(&s.w, r, true);
    run_for(&s, 30000);
    assert_int_equal(count(&s, 2, false), 0);
    assert_true(job_of(&s, "drain-2")->ended);
    cluster_do(&s.w, cluster_about(&s.w, REQUEST_NODE_DRAIN, 2), true);
    run_for(&s, 30000);
    is_even(&s, 4, false);
    is_even(&s, 4, true);
    close_stage(&s);
}

static void join_rack(struct stage *s, int32_t id, const char *rack)
{
    struct request *r = cluster_register(&s->w, id, true);
    r->registration.node.rack = request_text(r, rack);
    cluster_do(&s->w, r, true);
    cluster_unfence(&s->w, id);
}

/* Two racks, then a third: every partition comes to lie in all three, and stays. */
static void test_racks_come_first(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 0, REBALANCE);
    join_rack(&s, 1, "a");
    join_rack(&s, 2, "a");
    join_rack(&s, 3, "b");
    cluster_topic(&s.w, "t", 10, 3, 0);
    run_for(&s, 3 * REBALANCE);
    assert_int_equal(s.moves, 0);
    join_rack(&s, 4, "c");
    run_for(&s, 40000);
    for (int32_t k = 0; k < 10; k++) {
        const struct view_partition *p = cluster_partition(&s.w, "t", k);
        assert_true(view_ids_have(p->replicas, 3, 4) && view_ids_have(p->replicas, 3, 3));
    }
    assert_int_equal(count(&s, 1, false), 5);
    assert_int_equal(count(&s, 2, false), 5);
    is_even(&s, 4, true);
    int moves = s.moves;
    run_for(&s, 10 * REBALANCE);
    assert_int_equal(s.moves, moves);
    close_stage(&s);
}

/* A tenth of the mean is not worth a copy. */
static void test_small_differences_stay(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3, REBALANCE);
    cluster_topic(&s.w, "many", 90, 1, 0);
    cluster_topic(&s.w, "x", 1, 1, 0);
    char on[2] = {(char)('0' + cluster_partition(&s.w, "x", 0)->replicas[0]), 0};
    for (int i = 0; i < 2; i++) {
        char name[8];
        snprintf(name, sizeof name, "y%d", i);
        cluster_topic(&s.w, name, 1, 1, 0);
        cluster_place(&s.w, name, on);
    }
    assert_int_equal(count(&s, on[0] - '0', false), 33);
    run_for(&s, 20000);
    assert_int_equal(s.moves, 0);
    close_stage(&s);
}

static void groups_topic(struct stage *s, int32_t partitions)
{
    struct request *r = world_request(&s->w, REQUEST_GROUPS_TOPIC);
    r->topic.partitions = partitions;
    cluster_do(&s->w, r, true);
}

/* __consumer_offsets, made when there was one node. */
static void test_internal_topics_grow_with_the_cluster(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 1, 0); /* also where replicas are not moved */
    groups_topic(&s, 5);
    cluster_topic(&s.w, "own", 5, 1, 0);
    run_for(&s, 10000);
    assert_int_equal(s.moves, 0);
    join(&s, 2);
    run_for(&s, 10000);
    for (int32_t k = 0; k < 5; k++)
        assert_int_equal(cluster_partition(&s.w, VIEW_GROUPS_TOPIC, k)->replicas_n, 2);
    join(&s, 3);
    join(&s, 4);
    run_for(&s, 10000);
    for (int32_t k = 0; k < 5; k++) {
        assert_int_equal(cluster_partition(&s.w, VIEW_GROUPS_TOPIC, k)->replicas_n, 3);
        assert_int_equal(cluster_partition(&s.w, "own", k)->replicas_n, 1);
    }
    assert_int_equal(s.most_at_once, AT_ONCE);
    assert_int_equal(s.moves, 10);
    close_stage(&s);
}

/* And give up what has nowhere to go when it shrinks. */
static void test_internal_topics_shrink_with_the_cluster(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3, REBALANCE);
    groups_topic(&s, 4);
    run_for(&s, 2000);
    assert_int_equal(count(&s, 3, false), 4);
    struct request *r = cluster_about(&s.w, REQUEST_NODE_DRAIN, 3);
    r->node.drain = true;
    cluster_do(&s.w, r, true);
    run_for(&s, 10000);
    assert_true(job_of(&s, "drain-3")->ended);
    for (int32_t k = 0; k < 4; k++)
        assert_int_equal(cluster_partition(&s.w, VIEW_GROUPS_TOPIC, k)->replicas_n, 2);
    /* Its records are to be on two nodes: one more cannot go. */
    r = cluster_about(&s.w, REQUEST_NODE_DRAIN, 2);
    r->node.drain = true;
    cluster_refused(&s.w, r, ERR_CONFLICT, "node.nowhere");
    cluster_do(&s.w, cluster_about(&s.w, REQUEST_NODE_DRAIN, 3), true);
    run_for(&s, 10000);
    assert_int_equal(count(&s, 3, false), 4);
    close_stage(&s);
}

/* A drain that cannot go on says what it needs. */
static void test_a_stuck_drain_says_why(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 4, 0);
    cluster_topic(&s.w, "t", 1, 3, 0);
    cluster_place(&s.w, "t", "1,2,3");
    run_for(&s, 1000);
    s.silent[4] = true;
    run_for(&s, 2000); /* it is down, but it might take over */
    struct request *r = cluster_about(&s.w, REQUEST_NODE_DRAIN, 3);
    r->node.drain = true;
    cluster_do(&s.w, r, true);
    run_for(&s, 3000);
    const struct controller_job *j = job_of(&s, "drain-3");
    assert_non_null(j);
    assert_false(j->ended);
    assert_true(j->stuck);
    assert_non_null(strstr(j->message, "nowhere to go (t/0"));
    assert_non_null(strstr(j->message, "writ node undrain 3"));
    s.silent[4] = false;
    run_for(&s, 10000);
    j = job_of(&s, "drain-3");
    assert_true(j->ended && !j->stuck);
    close_stage(&s);
}

static void set_drained(struct stage *s, int32_t node, bool drained)
{
    struct request *r = cluster_about(&s->w, REQUEST_NODE_DRAIN, node);
    r->node.drain = drained;
    cluster_do(&s->w, r, true);
}

static void remove_node(struct stage *s, int32_t node)
{
    struct request *r = cluster_about(&s->w, REQUEST_NODE_REMOVE, node);
    r->node.drain = true;
    cluster_do(&s->w, r, true);
}

/* Five nodes, t/0 on the first three: node 1 is drained, the copy on its way to node 4. */
static void open_drain(struct stage *s)
{
    open_stage(s, 5, 0);
    cluster_topic(&s->w, "t", 1, 3, 0);
    cluster_place(&s->w, "t", "1,2,3");
    run_for(s, 1000);
    s->held = true;
    set_drained(s, 1, true);
    run_for(s, 2000);
    cluster_is(&s->w, "t", "leader 2 isr 1,2,3 replicas 1,2,3,4 target 4,2,3");
}

static void test_a_drain_whose_target_dies_goes_elsewhere(void **state)
{
    struct stage s;
    (void)state;
    open_drain(&s);
    s.silent[4] = true;
    run_for(&s, 5000); /* it may only be starting again: half of the copy is there */
    cluster_is(&s.w, "t", "leader 2 isr 1,2,3 replicas 1,2,3,4 target 4,2,3");
    assert_false(job_of(&s, "drain-1")->stuck);
    run_for(&s, 8000);
    cluster_is(&s.w, "t", "leader 2 isr 1,2,3 replicas 1,2,3,5 target 5,2,3");
    s.held = false;
    run_for(&s, 2000);
    cluster_is(&s.w, "t", "leader 5 isr 5,2,3 replicas 5,2,3");
    assert_true(job_of(&s, "drain-1")->ended);
    close_stage(&s);
}

static void test_a_drained_target_is_left_at_once(void **state)
{
    struct stage s;
    (void)state;
    open_drain(&s);
    s.silent[4] = true;
    run_for(&s, 1000);
    remove_node(&s, 4);
    run_for(&s, 1500);
    cluster_is(&s.w, "t", "leader 2 isr 1,2,3 replicas 1,2,3,5 target 5,2,3");
    assert_int_equal(count(&s, 4, false), 0);
    /* And where nobody else is left the move is called off, so that this one gets empty. */
    set_drained(&s, 1, false);
    set_drained(&s, 5, true);
    run_for(&s, 1500);
    cluster_is(&s.w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
    assert_true(job_of(&s, "drain-5")->ended);
    close_stage(&s);
}

/* Where the dead target is the only one there is, the drain says that it waits for it. */
static void test_a_drain_says_which_node_it_waits_for(void **state)
{
    struct stage s;
    (void)state;
    open_drain(&s);
    s.silent[4] = s.silent[5] = true;
    run_for(&s, 12000);
    const struct controller_job *j = job_of(&s, "drain-1");
    assert_true(j->stuck);
    assert_non_null(strstr(j->message, "1 wait for node 4, which is down"));
    assert_non_null(strstr(j->message, "(t/0)"));
    assert_true(job_of(&s, "reassign")->stuck);
    s.silent[4] = s.held = false;
    run_for(&s, 3000);
    cluster_is(&s.w, "t", "leader 4 isr 4,2,3 replicas 4,2,3");
    close_stage(&s);
}

/* Moves that somebody asked for wait for their node, and nobody waits for them. */
static void test_moves_to_a_dead_node_block_no_others(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 5, 0);
    cluster_topic(&s.w, "own", 4, 1, 0);
    cluster_topic(&s.w, "t", 1, 3, 0);
    cluster_place(&s.w, "t", "1,2,3");
    run_for(&s, 1000);
    s.silent[4] = s.held = true;
    int asked = 0;
    for (int32_t k = 0; k < 4; k++) {
        int32_t on = cluster_partition(&s.w, "own", k)->replicas[0];
        if (on == 4 || on == 1)
            continue;
        cluster_outcome(&s.w, cluster_ask(&s.w, REQUEST_REASSIGN, "own", k, "4"), ERR_OK, "");
        asked++;
    }
    assert_true(asked >= AT_ONCE);
    run_for(&s, 12000);
    const struct controller_job *j = job_of(&s, "reassign");
    assert_true(j->stuck);
    assert_non_null(strstr(j->message, "wait for node 4, which is down"));
    s.held = false;
    set_drained(&s, 1, true);
    run_for(&s, 5000);
    assert_int_equal(count(&s, 1, false), 0);
    assert_int_equal(under_way(&s), asked);
    s.silent[4] = false;
    run_for(&s, 3000);
    assert_int_equal(under_way(&s), 0);
    assert_true(count(&s, 4, false) >= asked);
    close_stage(&s);
}

/* A move may also wait for one that stays: too few would be in sync without it. When that one is
 * taken out both find another node. */
static void test_a_move_that_needs_a_removed_node(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 5, 0);
    cluster_topic(&s.w, "t", 1, 2, 2);
    cluster_place(&s.w, "t", "1,2");
    run_for(&s, 1000);
    s.silent[2] = true;
    run_for(&s, 1000);
    set_drained(&s, 1, true);
    run_for(&s, 12000);
    const struct controller_job *j = job_of(&s, "drain-1");
    assert_true(j->stuck);
    assert_non_null(strstr(j->message, "1 wait for node 2"));
    remove_node(&s, 2);
    run_for(&s, 3000);
    assert_int_equal(count(&s, 1, false) + count(&s, 2, false), 0);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_new_node_is_filled),
        cmocka_unit_test(test_it_can_be_switched_off),
        cmocka_unit_test(test_a_fenced_node_takes_no_part),
        cmocka_unit_test(test_a_drained_node_is_filled_again),
        cmocka_unit_test(test_racks_come_first),
        cmocka_unit_test(test_small_differences_stay),
        cmocka_unit_test(test_internal_topics_grow_with_the_cluster),
        cmocka_unit_test(test_internal_topics_shrink_with_the_cluster),
        cmocka_unit_test(test_a_stuck_drain_says_why),
        cmocka_unit_test(test_a_drain_whose_target_dies_goes_elsewhere),
        cmocka_unit_test(test_a_drained_target_is_left_at_once),
        cmocka_unit_test(test_a_drain_says_which_node_it_waits_for),
        cmocka_unit_test(test_moves_to_a_dead_node_block_no_others),
        cmocka_unit_test(test_a_move_that_needs_a_removed_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
