/* The judgement of nodes, from their measurements to the real catalogue. */
#include "../catalogue/cluster.h"

#include "placement/controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { NODES_MOST = 5, STEP_MS = 100, FAST_US = 2000, SLOW_US = 500000, LIVENESS_MS = 3000 };

struct machine {
    uint32_t sync_us;
    int64_t hung_since_ms, stuck_since_ms, paused_until_ms;
    struct vitals_report network;
    struct vitals vitals;
    struct disk_timings probe;
    int64_t probing_since_ms;
    bool is_suspected;
};

struct stage {
    struct world w;
    struct controller *c;
    int64_t now_ms;
    int32_t nodes;
    struct machine at[NODES_MOST + 1];
    int requests;
};

static const struct view *view_of(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    view_unref(v); /* the catalogue keeps it until the next change */
    return v;
}

static struct controller *new_controller(struct stage *s, int32_t node)
{
    return controller_new(
        &(struct controller_config){
            .node_id = node, .term = 1, .liveness_ms = LIVENESS_MS, .slow_ms = 2000},
        view_of(s), s->now_ms);
}

static uint32_t age_ms(const struct stage *s, int64_t since_ms)
{
    return since_ms ? (uint32_t)(s->now_ms - since_ms) : 0;
}

/* The machines have no traffic, so only probes show how their disks are. */
static void measure(struct stage *s, struct machine *m)
{
    if (m->probing_since_ms && !m->hung_since_ms &&
        age_ms(s, m->probing_since_ms) * 1000 >= m->sync_us) {
        m->probe.syncs++;
        m->probe.sync_ns += (uint64_t)m->sync_us * 1000;
        m->probing_since_ms = 0;
    }
    m->probe.age_ms = age_ms(s, m->probing_since_ms);
    struct vitals_input in = {.data_age_ms = age_ms(s, m->stuck_since_ms),
                              .journal.age_ms = age_ms(s, m->hung_since_ms),
                              .probe = m->probe,
                              .is_suspected = m->is_suspected};
    if (vitals_step(&m->vitals, &in, s->now_ms))
        m->probing_since_ms = s->now_ms;
}

static void beat(struct stage *s, int32_t id)
{
    const struct view *v = view_of(s);
    const struct view_node *n = view_node_by_id(v, id);
    struct machine *m = &s->at[id];
    struct heartbeat_answer a;
    if (s->now_ms < m->paused_until_ms)
        return;
    measure(s, m);
    struct heartbeat h = {.node_id = id,
                          .incarnation = n->incarnation,
                          .broker_epoch = n->broker_epoch,
                          .applied_version = v->version,
                          .enforced_version = v->version,
                          .data_age_ms = m->vitals.data_age_ms,
                          .disk_age_ms = m->vitals.disk_age_ms,
                          .ready = true,
                          .level = VIEW_LEVEL_LAST,
                          .has_vitals = true};
    h.vitals = m->network;
    h.vitals.sync_us = m->vitals.sync_us;
    h.vitals.paused_s += m->vitals.paused_s;
    h.vitals.starved_ms = m->vitals.starved_ms;
    controller_heard(s->c, &h, s->now_ms, &a);
    m->is_suspected = diagnoses_want_probes(&a.diagnoses, id);
}

static void drive(struct stage *s)
{
    int32_t unfit[NODES_MOST];
    struct exclusions exclusions;
    catalogue_set_unfit(s->w.a, unfit, controller_unfit(s->c, unfit, NODES_MOST));
    controller_exclusions(s->c, &exclusions);
    catalogue_set_exclusions(s->w.a, &exclusions);
    for (struct request *r; (r = controller_next(s->c, s->now_ms)); s->requests++) {
        uint64_t id = r->id;
        assert_int_equal(r->kind, REQUEST_NODE_DEMOTE);
        r->principal = SLICE_LIT("controller");
        struct result out = world_do(&s->w, r);
        assert_true(out.code == ERR_OK && out.changed);
        out.request_id = id;
        controller_view(s->c, view_of(s), s->now_ms);
        controller_asked(s->c, &out, s->now_ms);
        result_free(&out);
    }
}

static void run_for(struct stage *s, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;) {
        s->now_ms += STEP_MS;
        controller_view(s->c, view_of(s), s->now_ms);
        for (int32_t id = 1; id <= s->nodes; id++)
            beat(s, id);
        drive(s);
    }
}

static void place(struct stage *s, const char *topic, const char *replicas, int32_t min_insync)
{
    cluster_topic(&s->w, topic, 1, (int32_t)(strlen(replicas) + 1) / 2, min_insync);
    cluster_place(&s->w, topic, replicas);
}

/* Node 1 is the controller, and leads the topic t. */
static void open_stage(struct stage *s, int32_t nodes)
{
    *s = (struct stage){.now_ms = 1000000, .nodes = nodes};
    cluster_open(&s->w, nodes);
    place(s, "t", "1,2,3", 2);
    for (int32_t id = 1; id <= nodes; id++)
        s->at[id].sync_us = FAST_US;
    s->c = new_controller(s, 1);
    run_for(s, 30000);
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

static void assert_only_excluded(struct stage *s, int32_t id, const char *evidence)
{
    int32_t unfit[NODES_MOST];
    char text[SYMPTOM_TEXT_BYTES];
    struct controller_node n = node_of(s, id);
    assert_int_equal(controller_unfit(s->c, unfit, NODES_MOST), 1);
    assert_int_equal(unfit[0], id);
    symptom_describe(&n.evidence, text);
    if (!strstr(text, evidence))
        fail_msg("the evidence is: %s", text);
}

static void assert_nobody_excluded(struct stage *s)
{
    int32_t unfit[NODES_MOST];
    assert_int_equal(controller_unfit(s->c, unfit, NODES_MOST), 0);
    assert_int_equal(s->requests, 0);
}

static void test_hung_disk_loses_every_role(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    place(&s, "followed", "2,1,3", 2);
    place(&s, "all", "1,2,3", 3);
    place(&s, "pair", "1,2", 1);
    s.at[1].hung_since_ms = s.now_ms;
    run_for(&s, 2000);
    assert_nobody_excluded(&s);
    run_for(&s, 600);
    assert_only_excluded(&s, 1, "a disk write has not completed for 2.6 s");
    assert_true(controller_should_resign(s.c));
    cluster_is(&s.w, "t", "leader 2 isr 2,3 replicas 1,2,3");
    cluster_is(&s.w, "followed", "leader 2 isr 2,3 replicas 2,1,3");
    cluster_is(&s.w, "all", "leader 2 isr 1,2,3 replicas 1,2,3");
    cluster_is(&s.w, "pair", "leader 2 isr 1,2 replicas 1,2");
    run_for(&s, 600); /* beyond the liveness timeout, it counts as failed */
    cluster_is(&s.w, "pair", "leader 2 isr 2 replicas 1,2");
    cluster_is(&s.w, "all", "leader 2 isr 1,2,3 replicas 1,2,3");
    close_stage(&s);
}

static void test_slowness_never_leaves_one_replica(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    place(&s, "pair", "2,1", 1);
    s.at[2].sync_us = SLOW_US;
    run_for(&s, 13000);
    assert_only_excluded(&s, 2, "takes 500 ms, compared with 2.0 ms");
    assert_false(controller_should_resign(s.c));
    cluster_is(&s.w, "t", "leader 1 isr 1,3 replicas 1,2,3");
    run_for(&s, 60000);
    assert_only_excluded(&s, 2, "takes 500 ms");
    cluster_is(&s.w, "pair", "leader 1 isr 2,1 replicas 2,1");
    /* It may not return, unless the partition needs it. */
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2,3"), ERR_CONFLICT, "unfit");
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2"), ERR_OK, "");
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2,3"), ERR_OK, "");
    run_for(&s, 500);
    cluster_is(&s.w, "t", "leader 1 isr 1,3 replicas 1,2,3");
    close_stage(&s);
}

static void test_excluded_node_does_not_block_other_isr_changes(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 4);
    place(&s, "wide", "1,2,3,4", 2);
    s.at[4].stuck_since_ms = s.now_ms;
    run_for(&s, 2500);
    assert_only_excluded(&s, 4, "data thread");
    cluster_outcome(&s.w, cluster_alter(&s.w, "wide", "1,2,4"), ERR_OK, "");
    cluster_is(&s.w, "wide", "leader 1 isr 1,2 replicas 1,2,3,4");
    close_stage(&s);
}

static int64_t hang_and_return_ms(struct stage *s, int32_t id)
{
    s->at[id].hung_since_ms = s->now_ms;
    run_for(s, 2500);
    s->at[id].hung_since_ms = 0;
    int64_t healed_ms = s->now_ms;
    while (node_of(s, id).slow && s->now_ms - healed_ms < 60000)
        run_for(s, STEP_MS);
    return s->now_ms - healed_ms;
}

static void test_return_is_more_cautious_each_time(void **state)
{
    struct stage s;
    struct diagnoses told;
    (void)state;
    open_stage(&s, 3);
    assert_int_equal(hang_and_return_ms(&s, 3), 5000);
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2,3"), ERR_OK, "");
    assert_int_equal(hang_and_return_ms(&s, 3), 10000);
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2,3"), ERR_OK, "");
    /* A new controller continues where its predecessor was. */
    s.at[3].hung_since_ms = s.now_ms;
    run_for(&s, 2500);
    controller_diagnoses(s.c, &told);
    controller_free(s.c);
    s.c = new_controller(&s, 2);
    controller_inherit(s.c, &told, 0);
    assert_only_excluded(&s, 3, "has not completed");
    assert_int_equal(hang_and_return_ms(&s, 3), 20000);
    close_stage(&s);
}

static void test_recovering_node_replaces_an_ill_one(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    assert_int_equal(hang_and_return_ms(&s, 3), 5000);
    s.at[3].hung_since_ms = s.now_ms;
    run_for(&s, 2500);
    s.at[3].hung_since_ms = 0;
    s.at[2].hung_since_ms = s.now_ms;
    run_for(&s, 2500);
    assert_int_equal(node_of(&s, 3).rank, FITNESS_RECOVERING);
    cluster_is(&s.w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    cluster_outcome(&s.w, cluster_alter(&s.w, "t", "1,2,3"), ERR_OK, "");
    run_for(&s, 500);
    cluster_is(&s.w, "t", "leader 1 isr 1,3 replicas 1,2,3");
    close_stage(&s);
}

static void test_nobody_is_excluded_if_all_are_slow(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    for (int32_t id = 1; id <= 3; id++)
        s.at[id].sync_us = SLOW_US;
    run_for(&s, 30000);
    for (int32_t id = 1; id <= 3; id++)
        s.at[id].sync_us = 2800000 + 200000 * (uint32_t)id;
    run_for(&s, 60000);
    for (int32_t id = 1; id <= 3; id++)
        s.at[id].hung_since_ms = s.now_ms;
    run_for(&s, 10000);
    assert_true(node_of(&s, 2).slow && node_of(&s, 2).evidence.is_shared);
    assert_nobody_excluded(&s);
    close_stage(&s);
}

static void set_link(struct stage *s, int32_t follower, struct link_fault fault)
{
    struct link_faults *links = &s->at[follower].network.links;
    links->item[links->n++] = fault;
}

/* Each pause makes responses late and the data thread seem stuck. */
static void test_ten_minutes_of_pauses_exclude_nobody(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    for (int i = 0; i < 400; i++) {
        struct machine *m = &s.at[i < 200 ? 2 : 1 + i % 3];
        m->paused_until_ms = s.now_ms + 1000;
        m->stuck_since_ms = s.now_ms - 1200;
        run_for(&s, 1200);
        m->stuck_since_ms = 0;
        if (i == 5)
            set_link(&s, 3, (struct link_fault){.leader = 2, .late_s = 7});
        run_for(&s, 300);
    }
    assert_nobody_excluded(&s);
    close_stage(&s);
}

static void test_network_faults_are_attributed(void **state)
{
    static const struct {
        int32_t link[3][2]; /* follower and leader */
        int32_t blamed;
    } cases[] = {
        {{{2, 1}, {3, 1}}, 1},         {{{2, 1}, {2, 3}}, 2},         {{{3, 1}}, 3},
        {{{3, 1}, {1, 3}, {2, 3}}, 3}, {{{1, 2}, {2, 3}, {3, 1}}, 0},
    };
    (void)state;
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) {
        struct stage s;
        bool is_lossy = i % 2;
        open_stage(&s, 3);
        for (size_t k = 0; k < 3 && cases[i / 2].link[k][0]; k++)
            set_link(&s, cases[i / 2].link[k][0],
                     (struct link_fault){.leader = cases[i / 2].link[k][1],
                                         .late_s = is_lossy ? 8 : 0,
                                         .overdue_ms = is_lossy ? 0 : 2000});
        run_for(&s, 900);
        assert_nobody_excluded(&s);
        run_for(&s, 600);
        if (cases[i / 2].blamed)
            assert_only_excluded(&s, cases[i / 2].blamed, is_lossy ? "delayed" : "no response");
        else
            assert_nobody_excluded(&s);
        close_stage(&s);
    }
}

/* Nodes 1 to `last` run for one step in six. */
static void starve(struct stage *s, int32_t last, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;) {
        for (int32_t id = 1; id <= last; id++)
            s->at[id].paused_until_ms = s->now_ms + 600;
        run_for(s, 600);
    }
}

static void test_one_starved_node_is_excluded(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 5);
    starve(&s, 5, 30000);
    run_for(&s, 10000);
    starve(&s, 1, 4000);
    assert_nobody_excluded(&s);
    starve(&s, 1, 3000);
    cluster_is(&s.w, "t", "leader 2 isr 2,3 replicas 1,2,3");
    starve(&s, 2, 30000);
    assert_only_excluded(&s, 1, "a quarter of the time");
    assert_true(controller_should_resign(s.c));
    run_for(&s, 8000);
    assert_false(node_of(&s, 1).slow || node_of(&s, 2).slow);
    close_stage(&s);
}

static void test_busy_and_deaf_nodes(void **state)
{
    struct stage s;
    (void)state;
    open_stage(&s, 3);
    set_link(&s, 2, (struct link_fault){.leader = 1, .late_s = 8});
    s.at[1].network.paused_s = 4;
    run_for(&s, 5000);
    assert_nobody_excluded(&s);
    s.at[3].network.unanswered_ms = 2000;
    run_for(&s, 1500);
    assert_only_excluded(&s, 3, "nothing from the controller");
    close_stage(&s);
}

static void test_probes_are_rare(void **state)
{
    struct vitals idle = {0}, busy = {0};
    struct vitals_input none = {0}, traffic = {0};
    (void)state;
    for (int64_t now_ms = 100000; now_ms < 160000; now_ms += 50) {
        traffic.journal.syncs += 10;
        traffic.journal.sync_ns += (uint64_t)10 * FAST_US * 1000;
        none.probe.syncs += vitals_step(&idle, &none, now_ms);
        assert_false(vitals_step(&busy, &traffic, now_ms));
    }
    assert_in_range(none.probe.syncs, 11, 12);
    assert_in_range(busy.sync_us, FAST_US, FAST_US + 1);
    traffic.other_age_ms = VITALS_STRAINED_MS; /* large batches bypass the journal */
    assert_true(vitals_step(&busy, &traffic, 160000));
}

static void test_overload_does_not_spread(void **state)
{
    (void)state;
    struct stage s;
    open_stage(&s, 5);
    for (int32_t id = 1; id <= 4; id++) /* the fifth has no work */
        s.at[id].stuck_since_ms = s.now_ms;
    run_for(&s, 4000);
    assert_nobody_excluded(&s);
    for (int32_t id = 1; id <= 4; id++)
        s.at[id].stuck_since_ms = 0;
    run_for(&s, 6000);
    s.at[1].stuck_since_ms = s.at[2].stuck_since_ms = s.now_ms;
    run_for(&s, 9000);
    assert_only_excluded(&s, 1, "data thread");
    run_for(&s, 2000); /* a thread that stays stuck is not merely busy */
    assert_int_equal(node_of(&s, 2).rank, FITNESS_ILL);
    close_stage(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_overload_does_not_spread),
        cmocka_unit_test(test_hung_disk_loses_every_role),
        cmocka_unit_test(test_slowness_never_leaves_one_replica),
        cmocka_unit_test(test_excluded_node_does_not_block_other_isr_changes),
        cmocka_unit_test(test_return_is_more_cautious_each_time),
        cmocka_unit_test(test_recovering_node_replaces_an_ill_one),
        cmocka_unit_test(test_nobody_is_excluded_if_all_are_slow),
        cmocka_unit_test(test_ten_minutes_of_pauses_exclude_nobody),
        cmocka_unit_test(test_network_faults_are_attributed),
        cmocka_unit_test(test_one_starved_node_is_excluded),
        cmocka_unit_test(test_busy_and_deaf_nodes),
        cmocka_unit_test(test_probes_are_rare),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
