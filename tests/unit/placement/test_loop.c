/* The placement loop with the real catalogue: absent nodes, usage reports, progress, the return of
 * leaders, and its cost while nothing changes. */
#include "stage.h"

#include "decide/chosen_role.h"
#include "placement/moves.h"
#include "placement/usage.h"

enum { REPLACE = 10000, RESTART = 300000, MEGABYTE = 1 << 20 };

static size_t topics_visited;

const struct view_topic *__real_view_topic_at(const struct view *v, size_t i);
const struct view_topic *__wrap_view_topic_at(const struct view *v, size_t i);
const struct view_topic *__wrap_view_topic_at(const struct view *v, size_t i)
{
    topics_visited++;
    return __real_view_topic_at(v, i);
}

/* A node for each letter, which names its rack, and a topic "t" with three replicas. */
static void open_racks(struct stage *s, const char *racks, int64_t rebalance_ms, int64_t replace_ms)
{
    open_stage_with(s, 0, rebalance_ms, replace_ms);
    for (int32_t i = 0; racks[i]; i++)
        join_rack(s, i + 1, (char[]){racks[i], 0});
    cluster_topic(&s->w, "t", 6, 3, 2);
    run_for(s, 3 * REBALANCE);
    s->moves = 0;
}

static bool vote_is_due(struct stage *s, int32_t node)
{
    struct voter_facts facts = {.id = node};
    controller_judge_voter(s->c, &facts);
    return facts.is_dead;
}

static void test_no_rebuild_is_announced_without_a_spare_node(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "aaa", REBALANCE, REPLACE);
    s.silent[1] = true;
    run_for(&s, REPLACE);
    assert_non_null(strstr(job_of(&s, "rebuild-1")->message, "no other node can take"));
    close_stage(&s);
}

static void test_a_dead_nodes_replicas_are_rebuilt_in_its_rack(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "aabbcc", REBALANCE, REPLACE);
    s.silent[1] = true;
    run_for(&s, REPLACE);
    assert_true(s.moves == 0 && !vote_is_due(&s, 1));
    assert_non_null(strstr(job_of(&s, "rebuild-1")->message, "will be rebuilt in 1 s"));
    run_for(&s, 3000);
    assert_true(vote_is_due(&s, 1));
    assert_int_equal(count(&s, 1, false), 0);
    assert_int_equal(count(&s, 2, false), 6);
    assert_null(job_of(&s, "rebuild-1"));
    close_stage(&s);
}

static void test_replicas_stay_unless_both_settings_allow_it(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct stage s;
        open_racks(&s, "aabbcc", i ? 0 : REBALANCE, i ? REPLACE : 0);
        s.silent[1] = true;
        run_for(&s, 59000);
        assert_true(i || !vote_is_due(&s, 1));
        run_for(&s, 3000);
        assert_true(vote_is_due(&s, 1) && s.moves == 0);
        assert_null(job_of(&s, "rebuild-1"));
        close_stage(&s);
    }
}

static void test_a_planned_restart_moves_nothing(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "aabbcc", REBALANCE, REPLACE);
    controller_expect_restart(s.c, 1, cluster_broker_epoch(&s.w, 1));
    s.silent[1] = true;
    run_for(&s, RESTART);
    assert_true(s.moves == 0 && !vote_is_due(&s, 1));
    cluster_do(&s.w, cluster_register(&s.w, 1, true), true);
    s.silent[1] = false;
    run_for(&s, 3 * REBALANCE);
    assert_int_equal(s.moves, 0);
    s.silent[1] = true; /* the announcement does not cover the next process */
    run_for(&s, REPLACE + 3000);
    assert_int_equal(count(&s, 1, false), 0);
    close_stage(&s);
}

static void test_a_rack_that_is_away_keeps_its_replicas(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "aabbcc", REBALANCE, REPLACE);
    s.silent[1] = s.silent[2] = true;
    run_for(&s, 3 * REPLACE);
    assert_int_equal(s.moves, 0);
    assert_non_null(strstr(job_of(&s, "rebuild-2")->message, "whole rack"));
    s.silent[1] = false;
    run_for(&s, REPLACE - 2000); /* the other one may be just behind it */
    assert_int_equal(s.moves, 0);
    run_for(&s, 6000);
    assert_int_equal(count(&s, 2, false), 0);
    close_stage(&s);
}

static void test_a_last_copy_is_not_given_up(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "abcd", REBALANCE, REPLACE);
    cluster_topic(&s.w, "single", 1, 1, 0);
    cluster_place(&s.w, "single", "1");
    s.silent[1] = true;
    run_for(&s, 2 * REPLACE);
    assert_int_equal(count(&s, 1, false), 1);
    assert_true(job_of(&s, "rebuild-1")->stuck);
    s.silent[1] = false;
    run_for(&s, 1000);
    cluster_is(&s.w, "single", "leader 1 isr 1 replicas 1");
    close_stage(&s);
}

static void send_report(struct stage *s, int32_t node, struct usage_report r)
{
    struct bytes b = {0};
    usage_encode(&r, &b);
    controller_take_usage(s->c, node, bytes_slice(&b), s->now_ms);
    bytes_free(&b);
}

static void report_size(struct stage *s, int32_t node, bool leads, int64_t megabytes)
{
    struct usage_replica x = {
        .topic = cluster_topic_id(&s->w, "big"), .leads = leads, .bytes = megabytes * MEGABYTE};
    send_report(s, node,
                (struct usage_report){.disk_bytes = (leads ? 100 : 1000) * (int64_t)MEGABYTE,
                                      .held_bytes = x.bytes,
                                      .replica = &x,
                                      .replicas_n = 1});
}

static void test_a_move_tells_its_reason_and_progress(void **state)
{
    struct stage s;
    struct controller_move m;
    (void)state;
    open_stage(&s, 2, REBALANCE);
    cluster_topic(&s.w, "big", 1, 1, 0);
    cluster_place(&s.w, "big", "1");
    s.held = true;
    run_for(&s, 50);
    report_size(&s, 1, true, 90);
    run_for(&s, 3 * REBALANCE);
    assert_int_equal(s.moves, 0); /* node 2 has not reported its disk */
    report_size(&s, 2, false, 0);
    for (int i = 0; i < 200 && s.moves == 0; i++)
        run_for(&s, 50);
    assert_int_equal(controller_moves(s.c, &m, 1), 1);
    assert_true(m.reason == MOVE_DISK && m.copied_bytes == 0 && m.remaining_ms == -1);
    run_for(&s, 5000);
    report_size(&s, 2, false, 30);
    controller_moves(s.c, &m, 1);
    assert_true(m.total_bytes == 90 * MEGABYTE && m.copied_bytes == 30 * MEGABYTE);
    assert_in_range(m.remaining_ms, 10000, 10200);
    /* The controller gives up its own move if the node stays away. */
    s.silent[2] = true;
    run_for(&s, 13000);
    cluster_is(&s.w, "big", "leader 1 isr 1 replicas 1");
    cluster_outcome(&s.w, cluster_ask(&s.w, REQUEST_REASSIGN, "big", 0, "2"), ERR_OK, "");
    run_for(&s, 13000);
    assert_int_equal(controller_moves(s.c, &m, 1), 1);
    assert_int_equal(m.reason, MOVE_REQUESTED);
    close_stage(&s);
}

static void test_a_steady_rate_is_measured_as_such(void **state)
{
    struct stage s;
    struct usage u;
    (void)state;
    open_racks(&s, "abc", REBALANCE, 0);
    struct usage_replica x = {.topic = cluster_topic_id(&s.w, "t"),
                              .leads = true,
                              .written_bytes = 1000,
                              .read_bytes = 3000};
    usage_open(&u, 30000, 1, 0);
    for (int64_t now_ms = 1000; now_ms < 900000; now_ms += 1000) {
        usage_take(&u, view_of(&s), 1, &(struct usage_report){.replica = &x, .replicas_n = 1},
                   now_ms);
        struct usage_traffic rate = usage_rates(
            usage_find(&u, view_topic_at(view_of(&s), 0), 0)->traffic, usage_clock_at(&u, now_ms));
        assert_true(now_ms < 5000 ||
                    (rate.written > 980 && rate.written < 1020 && rate.read > 2940));
    }
    usage_close(&u);
    close_stage(&s);
}

static void test_damaged_reports_are_harmless(void **state)
{
    struct stage s;
    struct bytes b = {0};
    uint64_t cursor;
    (void)state;
    open_racks(&s, "abc", REBALANCE, 0);
    struct usage_replica x = {
        .topic = cluster_topic_id(&s.w, "t"), .leads = true, .bytes = 1 << 30};
    usage_encode(
        &(struct usage_report){.cursor = 77, .other_bytes = -5, .replica = &x, .replicas_n = 1},
        &b);
    controller_take_usage(s.c, 1, slice_of(b.p, b.n - 1), s.now_ms);
    assert_true(controller_wants_usage(s.c, 1, s.now_ms, &cursor) && cursor == USAGE_CURSOR_FIRST);
    controller_take_usage(s.c, 1, bytes_slice(&b), s.now_ms);
    assert_true(!controller_wants_usage(s.c, 1, s.now_ms, &cursor) && cursor == 77);
    for (size_t bit = 0; bit < 8 * b.n; bit++) {
        b.p[bit / 8] ^= (uint8_t)(1 << bit % 8);
        controller_take_usage(s.c, 1, bytes_slice(&b), s.now_ms);
        controller_take_usage(s.c, 1, slice_of(b.p, bit / 8), s.now_ms);
        b.p[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    bytes_free(&b);
    close_stage(&s);
}

static void test_an_idle_controller_visits_no_topic(void **state)
{
    struct stage s;
    (void)state;
    open_racks(&s, "aabbcc", REBALANCE, 0);
    s.silent[6] = true;
    run_for(&s, 15000);
    topics_visited = 0;
    for (int i = 0; i < 2000; i++, s.now_ms += 50) {
        beat(&s);
        assert_null(controller_next(s.c, s.now_ms));
    }
    assert_int_equal(topics_visited, 0);
    close_stage(&s);
}

static void test_leaders_return_without_pauses(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 2, 0);
    s.held = true;
    for (char name[] = "a"; name[0] < 'f'; name[0]++)
        cluster_topic(&s.w, name, 1000, 2, 0);
    cluster_do(&s.w, cluster_about(&s.w, REQUEST_NODE_DEMOTE, 1), true);
    assert_int_equal(view_load_of(view_of(&s), 1).led, 0);
    run_for(&s, BALANCE + 100);
    assert_int_equal(view_load_of(view_of(&s), 1).led, 2500);
    close_stage(&s);
}

static bool choose_role(struct stage *s, const char *role, const char *principal)
{
    struct request *r = cluster_about(&s->w, REQUEST_NODE_ROLE, 1);
    r->node.role = slice_str(role);
    r->principal = slice_str(principal);
    cluster_do(&s->w, r, true);
    return chosen_role_applies(s->w.a, view_node_by_id(view_of(s), 1));
}

static void test_an_operators_role_is_recorded(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3, REBALANCE);
    assert_true(choose_role(&s, "observer", "olga"));
    assert_true(choose_role(&s, "voter", "olga"));
    assert_false(choose_role(&s, "observer", "controller"));
    assert_false(choose_role(&s, "voter", "controller"));
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_rebuild_is_announced_without_a_spare_node),
        cmocka_unit_test(test_a_dead_nodes_replicas_are_rebuilt_in_its_rack),
        cmocka_unit_test(test_replicas_stay_unless_both_settings_allow_it),
        cmocka_unit_test(test_a_planned_restart_moves_nothing),
        cmocka_unit_test(test_a_rack_that_is_away_keeps_its_replicas),
        cmocka_unit_test(test_a_last_copy_is_not_given_up),
        cmocka_unit_test(test_a_move_tells_its_reason_and_progress),
        cmocka_unit_test(test_a_steady_rate_is_measured_as_such),
        cmocka_unit_test(test_damaged_reports_are_harmless),
        cmocka_unit_test(test_an_idle_controller_visits_no_topic),
        cmocka_unit_test(test_leaders_return_without_pauses),
        cmocka_unit_test(test_an_operators_role_is_recorded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
