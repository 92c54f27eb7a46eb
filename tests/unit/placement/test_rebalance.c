/* Replicas onto nodes with few of them, with the real catalogue: nodes join, are drained, fenced
 * and taken back; followers catch up at once or are held. */
#include "catalogue/facts.h"
#include "catalogue/internal.h"
#include "stage.h"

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

/* Followers catch up at once here, so only the pace limits the moves. A drain has none. */
static void test_moves_for_balance_are_paced(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 8, REBALANCE);
    cluster_topic(&s.w, "a", 400, 2, 0);
    for (int32_t id = 9; id <= 16; id++)
        join(&s, id);
    run_for(&s, BALANCE + REBALANCE + 6000);
    assert_in_range(s.moves, 100, 200);
    struct request *r = cluster_about(&s.w, REQUEST_NODE_DRAIN, 2);
    r->node.drain = true;
    cluster_do(&s.w, r, true);
    run_for(&s, 3000);
    assert_int_equal(count(&s, 2, false), 0);
    run_for(&s, 30000);
    assert_in_range(count(&s, 16, false), 48, 58);
    assert_null(job_of(&s, "rebalance"));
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

/* It may come back with the previous release. */
static void test_a_stopped_node_keeps_the_level_from_rising(void **state)
{
    (void)state;
    struct stage s;
    int32_t behind[3];
    open_stage(&s, 3, 0);
    struct facts facts = {0};
    struct row level = meta_row(META_KEY_LEVEL, VIEW_LEVEL_LIVE, SLICE_LIT(""));
    facts_put_any(&facts, &level);
    world_commit(&s.w, &facts);
    facts_free(&facts);
    controller_view(s.c, view_of(&s), s.now_ms);
    beat(&s);
    assert_int_equal(controller_below_level(s.c, VIEW_LEVEL_LAST, behind, 3), 0);
    controller_lost(s.c, 2, s.now_ms);
    assert_int_equal(controller_below_level(s.c, VIEW_LEVEL_LAST, behind, 3), 1);
    beat(&s);
    assert_int_equal(controller_below_level(s.c, VIEW_LEVEL_LAST, behind, 3), 0);
    s.silent[3] = true;
    s.now_ms += 1000;
    beat(&s);
    assert_int_equal(controller_below_level(s.c, VIEW_LEVEL_LAST, behind, 3), 1);
    assert_int_equal(behind[0], 3);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stopped_node_keeps_the_level_from_rising),
        cmocka_unit_test(test_a_new_node_is_filled),
        cmocka_unit_test(test_moves_for_balance_are_paced),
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
