/* Probation, busy nodes and the pace of moves, from encoded heartbeats to the real catalogue. */
#include "../catalogue/cluster.h"

#include "placement/controller.h"
#include "placement/delays.h"
#include "placement/moves.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { NODES_MOST = 5, STEP_MS = 100, LIVENESS_MS = 3000 };

struct machine {
    int64_t silent_until_ms;
    uint32_t address, disk_age_ms, write_delay_ms;
    bool is_stopping, is_full;
};

struct stage {
    struct world w;
    struct controller *c;
    int64_t now_ms;
    int32_t nodes;
    struct machine at[NODES_MOST + 1];
    struct heartbeat_answer told; /* the last response to a voter */
    int fences, moves;
};

static const struct view *view_of(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    view_unref(v); /* the catalogue keeps it until the next change */
    return v;
}

static void elect(struct stage *s, int32_t node)
{
    controller_free(s->c);
    s->c = controller_new(
        &(struct controller_config){
            .node_id = node, .term = 1, .slow_ms = 2000, .balance_ms = 10000},
        view_of(s), s->now_ms);
    controller_inherit(s->c, &s->told.diagnoses, 0);
}

static void beat(struct stage *s, int32_t id)
{
    const struct view *v = view_of(s);
    const struct view_node *n = view_node_by_id(v, id);
    const struct machine *m = &s->at[id];
    struct heartbeat_answer a;
    struct bytes b = {0};
    struct heartbeat h = {.node_id = id,
                          .incarnation = n->incarnation,
                          .broker_epoch = n->broker_epoch,
                          .applied_version = v->version,
                          .enforced_version = v->version,
                          .disk_age_ms = m->disk_age_ms,
                          .ready = true,
                          .stopping = m->is_stopping,
                          .full = m->is_full,
                          .level = VIEW_LEVEL_LAST,
                          .has_vitals = true,
                          .address = m->address,
                          .write_delay_ms = m->write_delay_ms};
    heartbeat_encode(&h, &b);
    assert_true(heartbeat_decode(bytes_slice(&b), &h));
    controller_heard(s->c, &h, s->now_ms, &a);
    bytes_clear(&b);
    heartbeat_answer_encode(&a, &b);
    if (slice_eq_str(n->role, "voter"))
        assert_true(heartbeat_answer_decode(bytes_slice(&b), &s->told));
    bytes_free(&b);
}

static void set_facts(struct stage *s)
{
    int32_t unfit[NODES_MOST];
    struct exclusions exclusions;
    controller_view(s->c, view_of(s), s->now_ms);
    catalogue_set_unfit(s->w.a, unfit, controller_unfit(s->c, unfit, NODES_MOST));
    controller_exclusions(s->c, &exclusions);
    catalogue_set_exclusions(s->w.a, &exclusions);
}

static void drive(struct stage *s)
{
    set_facts(s);
    for (struct request *r; (r = controller_next(s->c, s->now_ms));) {
        uint64_t id = r->id;
        s->fences += r->kind == REQUEST_NODE_FENCE;
        s->moves += r->kind == REQUEST_REASSIGN ? (int)r->partitions.n : 0;
        r->principal = SLICE_LIT("controller");
        struct result out = world_do(&s->w, r);
        assert_true(out.code == ERR_OK && out.changed);
        out.request_id = id;
        set_facts(s);
        controller_asked(s->c, &out, s->now_ms);
        result_free(&out);
    }
    controller_check_invariants(s->c);
}

static void run_for(struct stage *s, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;) {
        s->now_ms += STEP_MS;
        controller_view(s->c, view_of(s), s->now_ms);
        for (int32_t id = 1; id <= s->nodes; id++)
            if (s->now_ms >= s->at[id].silent_until_ms)
                beat(s, id);
        drive(s);
    }
}

/* Node 1 is the controller, and node 3 leads the topic t. */
static struct stage *open_stage(int32_t nodes)
{
    static struct stage stage;
    struct stage *s = &stage;
    *s = (struct stage){.now_ms = 1000000, .nodes = nodes};
    cluster_open(&s->w, nodes);
    cluster_topic(&s->w, "t", 1, 3, 2);
    cluster_place(&s->w, "t", "3,2,1");
    for (int32_t id = 1; id <= nodes; id++)
        s->at[id].address = 100 + (uint32_t)id;
    elect(s, 1);
    run_for(s, 1000);
    return s;
}

static void close_stage(struct stage *s)
{
    controller_free(s->c);
    world_close(&s->w);
}

static struct controller_node node_of(struct stage *s, int32_t id)
{
    struct controller_node all[NODES_MOST];
    controller_nodes(s->c, s->now_ms, all, NODES_MOST);
    return all[id - 1];
}

static int32_t leader(struct stage *s)
{
    return cluster_partition(&s->w, "t", 0)->leader;
}

/* Node 3 is away for 4 s, and then in sync again. */
static void restart(struct stage *s, bool is_planned, uint32_t address)
{
    s->at[3].is_stopping = is_planned;
    run_for(s, 200);
    s->at[3] = (struct machine){.silent_until_ms = s->now_ms + 4100, .address = address};
    run_for(s, 4000);
    cluster_do(&s->w, cluster_register(&s->w, 3, true), true);
    run_for(s, 200);
    cluster_outcome(&s->w, cluster_alter(&s->w, "t", "3,2,1"), ERR_OK, "");
}

static void assert_turn(struct stage *s, int32_t node, bool is_given)
{
    struct request *r = cluster_about(&s->w, REQUEST_NODE_TURN, node);
    r->dry_run = true;
    struct result out = world_do(&s->w, r);
    assert_int_equal(out.code, is_given ? ERR_OK : ERR_CONFLICT);
    result_free(&out);
}

static void test_planned_restarts_bring_no_probation(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    for (int i = 0; i < 3; i++) {
        restart(s, true, 103);
        assert_int_equal(node_of(s, 3).probation_left_ms, 0);
        assert_turn(s, 2, true);
        run_for(s, 11500);
        assert_int_equal(leader(s), 3);
    }
    close_stage(s);
}

static void test_new_address_outlasts_controllers(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    elect(s, 2); /* which has never heard the old address itself */
    restart(s, true, 999);
    for (int32_t i = 0; i < 4; i++) {
        elect(s, 1 + i % 3);
        run_for(s, 11000);
        assert_int_equal(leader(s), 2);
        assert_turn(s, 2, false);
        assert_turn(s, 3, true);
    }
    struct controller_node n = node_of(s, 3);
    assert_true(n.on_probation[PROBATION_ADDRESS] && !n.on_probation[PROBATION_ABSENCE] && !n.slow);
    run_for(s, 2500);
    assert_int_equal(leader(s), 3);
    assert_turn(s, 2, true);
    close_stage(s);
}

static void test_full_disks_yield_to_a_new_address(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    restart(s, true, 999);
    assert_int_equal(leader(s), 2);
    s->at[1].is_full = s->at[2].is_full = true;
    run_for(s, 2000);
    assert_int_equal(leader(s), 3);
    close_stage(s);
}

static void test_only_replica_in_sync_leads_until_another_can(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    restart(s, true, 999);
    cluster_outcome(&s->w, cluster_alter(&s->w, "t", "3,2"), ERR_OK, "");
    s->at[2].silent_until_ms = INT64_MAX;
    run_for(s, 3200);
    assert_int_equal(leader(s), 3);
    cluster_outcome(&s->w, cluster_alter(&s->w, "t", "3,1"), ERR_OK, "");
    run_for(s, 400);
    cluster_is(&s->w, "t", "leader 1 isr 3,1 replicas 3,2,1");
    s->at[1].disk_age_ms = 2500; /* an ill leader is worse */
    run_for(s, 400);
    assert_int_equal(leader(s), 3);
    close_stage(s);
}

static void test_dead_node_with_new_address_delays_no_turn_for_long(void **state)
{
    struct stage *s = open_stage(5);
    (void)state;
    restart(s, true, 999);
    s->at[3].silent_until_ms = INT64_MAX;
    run_for(s, PROBATION_ADDRESS_MS);
    assert_turn(s, 5, true);
    close_stage(s);
}

static void test_flapping_node_stops_leading(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    for (int32_t i = 0; i < 6; i++) {
        assert_int_equal(leader(s) == 3, i < 2);
        if (i == 1 || i == 4)
            elect(s, 2);
        restart(s, false, 103);
        assert_int_equal(node_of(s, 3).on_probation[PROBATION_ABSENCE], i > 0);
        assert_turn(s, 2, true);
        run_for(s, 30000);
    }
    run_for(s, PROBATION_MAX_MS - 28000);
    assert_int_equal(leader(s), 3);
    run_for(s, PROBATION_MEMORY_MS - PROBATION_MAX_MS);
    restart(s, false, 103);
    assert_false(node_of(s, 3).on_probation[PROBATION_ABSENCE]);
    restart(s, false, 103);
    assert_true(node_of(s, 3).on_probation[PROBATION_ABSENCE]);
    restart(s, true, 103);
    assert_false(node_of(s, 3).on_probation[PROBATION_ABSENCE]);
    close_stage(s);
}

static int64_t fenced_after_ms(struct stage *s, int32_t id)
{
    int64_t start_ms = s->now_ms;
    s->at[id].silent_until_ms = INT64_MAX;
    while (!node_of(s, id).fenced && s->now_ms - start_ms < 60000)
        run_for(s, STEP_MS);
    return s->now_ms - start_ms;
}

static void pause_nodes(struct stage *s, int32_t first, int32_t last, int64_t ms)
{
    for (int32_t id = first; id <= last; id++)
        s->at[id].silent_until_ms = s->now_ms + ms;
    run_for(s, ms);
}

static void test_busy_nodes_are_not_fenced(void **state)
{
    struct stage *s = open_stage(5);
    (void)state;
    for (int i = 0; i < 3; i++)
        pause_nodes(s, 3, 5, 2000);
    pause_nodes(s, 2, 2, 4000); /* it has been prompt, but most nodes have not */
    for (int32_t id = 3; id <= 5; id++) {
        pause_nodes(s, 2, 5, 2000);
        pause_nodes(s, id, id, 4000);
    }
    elect(s, 2);
    run_for(s, STEP_MS);
    controller_lost(s->c, 3, s->now_ms); /* it has given up a connection */
    pause_nodes(s, 3, 3, 1500);
    assert_int_equal(s->fences, 0);
    assert_in_range(fenced_after_ms(s, 5), LIVENESS_MS, 3 * LIVENESS_MS + STEP_MS);
    run_for(s, 20000);
    assert_int_equal(fenced_after_ms(s, 4), LIVENESS_MS + STEP_MS);
    close_stage(s);
}

static void test_busy_cluster_fences_an_ended_process_at_once(void **state)
{
    struct stage *s = open_stage(5);
    (void)state;
    for (int i = 0; i < 3; i++)
        pause_nodes(s, 2, 5, 2000);
    run_for(s, STEP_MS);
    controller_absent(s->c, 3); /* only the path to it is broken */
    pause_nodes(s, 3, 3, 4000);
    run_for(s, STEP_MS);
    assert_int_equal(s->fences, 0);
    controller_lost(s->c, 4, s->now_ms);
    controller_absent(s->c, 4);
    assert_in_range(fenced_after_ms(s, 4), 0, 125 + STEP_MS);
    close_stage(s);
}

static void test_one_pause_does_not_delay_a_failover(void **state)
{
    struct stage *s = open_stage(3);
    (void)state;
    pause_nodes(s, 3, 3, 10000);
    run_for(s, 2000);
    assert_in_range(fenced_after_ms(s, 3), LIVENESS_MS, 4000);
    close_stage(s);
}

static void test_pace_follows_the_delay_of_writes(void **state)
{
    struct move_pace p = {0};
    int64_t now_ms = 0;
    (void)state;
    for (; now_ms < 30000; now_ms += STEP_MS) {
        if (now_ms >= 20000)
            move_pace_note_move(&p, now_ms);
        move_pace_step(&p, 200, now_ms);
        assert_int_equal(p.slowdown, 0); /* writes were as slow without moves */
    }
    for (; now_ms < 150000; now_ms += STEP_MS) {
        move_pace_note_move(&p, now_ms);
        move_pace_step(&p, 2000, now_ms);
        if (now_ms == 32000)
            assert_int_equal(p.slowdown, MOVE_SLOWDOWN_MAX);
    }
    assert_int_equal(p.slowdown, 0); /* slowing down did not help */
}

/* Completes the moves in progress, as the leaders would. */
static void complete_moves(struct stage *s, int32_t partitions)
{
    for (int32_t k = 0; k < partitions; k++) {
        const struct view_partition *p = cluster_partition(&s->w, "many", k);
        if (p->target_n == 0)
            continue;
        struct request *r = cluster_ask(&s->w, REQUEST_PARTITION_ALTER, "many", k, "1,2,3,4");
        r->partitions.sender_id = p->leader;
        r->partitions.sender_epoch = cluster_broker_epoch(&s->w, p->leader);
        cluster_outcome(&s->w, r, ERR_OK, "");
    }
}

static int64_t drain_ms(uint32_t write_delay_ms)
{
    enum { PARTITIONS = 60 };
    struct stage *s = open_stage(4);
    cluster_topic(&s->w, "many", PARTITIONS, 3, 2);
    struct request *r = cluster_about(&s->w, REQUEST_NODE_DRAIN, 4);
    r->node.drain = true;
    cluster_do(&s->w, r, true);
    set_facts(s);
    int64_t start_ms = s->now_ms;
    while (!controller_is_drained(s->c, 4) && s->now_ms - start_ms < 100000) {
        s->at[2].write_delay_ms = s->moves > 0 ? write_delay_ms : 0;
        run_for(s, 500);
        complete_moves(s, PARTITIONS);
    }
    int64_t ms = s->now_ms - start_ms;
    assert_int_equal(s->told.diagnoses.move_slowdown > 0, write_delay_ms > 0);
    close_stage(s);
    return ms;
}

static void test_drain_slows_down_and_finishes(void **state)
{
    (void)state;
    assert_in_range(drain_ms(500), 2 * drain_ms(0), 60000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_planned_restarts_bring_no_probation),
        cmocka_unit_test(test_new_address_outlasts_controllers),
        cmocka_unit_test(test_full_disks_yield_to_a_new_address),
        cmocka_unit_test(test_only_replica_in_sync_leads_until_another_can),
        cmocka_unit_test(test_dead_node_with_new_address_delays_no_turn_for_long),
        cmocka_unit_test(test_flapping_node_stops_leading),
        cmocka_unit_test(test_busy_nodes_are_not_fenced),
        cmocka_unit_test(test_busy_cluster_fences_an_ended_process_at_once),
        cmocka_unit_test(test_one_pause_does_not_delay_a_failover),
        cmocka_unit_test(test_pace_follows_the_delay_of_writes),
        cmocka_unit_test(test_drain_slows_down_and_finishes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
