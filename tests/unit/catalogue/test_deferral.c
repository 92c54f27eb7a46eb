/* Topics with `flush: replicated`: who may defer syncs, and who leads after a loss of power. */
#include "cluster.h"

#include "catalogue/deferral.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define THREE(name, more) BYTES_TOPIC(name, ",\"replicas\":3,\"min_insync_replicas\":2" more)
#define REPLICATED        THREE("r", ",\"flush\":\"replicated\"")

static const struct view_topic *topic_r(struct world *w)
{
    const struct view *v = catalogue_view(w->b);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT("r"));
    view_unref(v);
    return t;
}

static bool awaits(struct world *w)
{
    const struct view *v = catalogue_view(w->b);
    bool result = deferral_awaits_comparison(v, topic_r(w), 0);
    view_unref(v);
    return result;
}

static struct request_partition *only_item(const struct request *r)
{
    return (struct request_partition *)(uintptr_t)r->partitions.item;
}

static struct request *through_codec(struct request *r)
{
    struct request *sent;
    struct bytes wire = {0};
    request_encode(r, &wire);
    assert_int_equal(request_decode(bytes_slice(&wire), &sent, NULL), 0);
    bytes_free(&wire);
    request_free(r);
    return sent;
}

static void defer(struct world *w, const char *topic, int32_t node, uint64_t version,
                  const char *reason)
{
    struct request *r = cluster_ask(w, REQUEST_DEFERRAL, topic, 0, NULL);
    r->partitions.sender_id = node;
    r->partitions.sender_epoch = cluster_broker_epoch(w, node);
    only_item(r)->end_offset = (int64_t)version;
    cluster_outcome(w, through_codec(r), ERR_OK, reason);
}

static void restart(struct world *w, int32_t node, bool lost_power)
{
    struct request *r = cluster_register(w, node, true);
    r->registration.lost_unsynced = lost_power;
    cluster_do(w, through_codec(r), true);
}

static void open_level(struct world *w)
{
    cluster_open(w, 4);
}

/* Nodes 1 to 3 hold "r", whose syncs they defer, and "s", which has `sync`. */
static void open_deferring(struct world *w)
{
    open_level(w);
    world_must(w, "[" TEAM("t") "," REPLICATED "," THREE("s", "") "]", true);
    cluster_place(w, "r", "1,2,3");
    cluster_place(w, "s", "1,2,3");
    for (int32_t node = 1; node <= 3; node++)
        defer(w, "r", node, 0, "");
}

static void all_lose_power(struct world *w)
{
    for (int32_t node = 1; node <= 3; node++)
        restart(w, node, true);
}

static void expect_impact(struct world *w, const char *documents, const char *code)
{
    struct result out = world_apply(w, documents);
    assert_int_equal(out.code, ERR_OK);
    assert_non_null(strstr(bytes_cstr(&out.body), code));
    result_free(&out);
}

static void test_the_contract_and_the_policy(void **state)
{
    struct world w;
    (void)state;
    open_level(&w);
    expect_impact(&w, "[" TEAM("t") "," REPLICATED "]", "flush.replicated");
    expect_impact(&w, "[{\"kind\":\"Policy\",\"name\":\"p\",\"flush\":[\"sync\"]}]",
                  "policy.existing");
    world_refused(&w, "[" THREE("n", ",\"flush\":\"replicated\"") "]", "policy.flush",
                  "/documents/0/flush");
    expect_impact(&w, "[" THREE("r", "") "]", "flush.sync");
    world_close(&w);
}

static void test_copies_and_single_replicas_are_synced(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    const struct view *real = catalogue_view(w.b);
    struct view v = *real;
    struct view_topic t = *topic_r(&w);
    struct topic_link link = {0};
    for (enum site_role role = 0; role < SITE_ROLES; role++) {
        v.site.status.role = role;
        assert_int_equal(deferral_is_allowed(&v, &t), role <= SITE_PREPARING);
    }
    v = *real;
    v.restore = RESTORE_ALONE;
    assert_true(!deferral_is_allowed(&v, &t) && deferral_conditions_differ(&v, real));
    t.link = &link;
    for (link.status.state = 0; link.status.state < LINK_STATES; link.status.state++)
        assert_int_equal(deferral_is_allowed(real, &t), link.status.state == LINK_PROMOTED);
    t.link = NULL;
    t.history = &(struct partition_history){.refilling = true};
    assert_false(deferral_is_allowed(real, &t));
    t.history = NULL;
    t.min_insync_replicas = 1; /* as after a recovery */
    assert_false(deferral_is_allowed(real, &t));
    view_unref(real);
    world_close(&w);
}

static void test_a_delayed_request_removes_no_later_deferral(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    defer(&w, "s", 1, 0, "not-needed");
    uint64_t first = deferral_version(topic_r(&w), 1);
    defer(&w, "r", 1, 0, "not-needed");
    defer(&w, "r", 1, first, "");
    assert_int_equal(deferral_version(topic_r(&w), 1), 0);
    defer(&w, "r", 1, 0, "");
    defer(&w, "r", 1, first, "not-needed");
    assert_true(deferral_version(topic_r(&w), 1) > first);
    world_close(&w);
}

static void test_an_intact_replica_is_awaited(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    cluster_fence(&w, 3);
    restart(&w, 2, false);
    restart(&w, 1, true);
    cluster_unfence(&w, 1);
    cluster_is(&w, "r", "leader -1 isr - elr 2 replicas 1,2,3");
    cluster_is(&w, "s", "leader 1 isr 1 elr 2 replicas 1,2,3");
    cluster_unfence(&w, 2);
    cluster_is(&w, "r", "leader 2 isr 2 replicas 1,2,3");
    assert_int_equal(view_history(topic_r(&w), 0).n, 0);
    world_close(&w);
}

static void test_all_replicas_compare_their_logs(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    all_lose_power(&w);
    cluster_unfence(&w, 2);
    cluster_unfence(&w, 3);
    assert_true(awaits(&w));
    cluster_is(&w, "r", "leader -1 isr - replicas 1,2,3");
    cluster_is(&w, "s", "leader 2 isr 2 elr 3 replicas 1,2,3");
    cluster_unfence(&w, 1);
    cluster_is(&w, "r", "leader 3 isr 3 replicas 1,2,3");

    /* The comparison begins again if a replica fails. */
    struct request *late = cluster_alter(&w, "r", "3");
    late->kind = REQUEST_HISTORY_START;
    cluster_fence(&w, 1);
    cluster_is(&w, "r", "leader -1 isr - replicas 1,2,3");
    cluster_unfence(&w, 1);
    cluster_outcome(&w, late, ERR_CONFLICT, "leader-epoch");

    /* The node that gives way has less, so it is not eligible. */
    struct request *r = cluster_alter(&w, "r", "1");
    r->kind = REQUEST_YIELD;
    r->partitions.cause = YIELD_TO_LONGER;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "r", "leader 1 isr 1 replicas 1,2,3");

    w.now_ms += 60000;
    int64_t before_ms = w.now_ms;
    r = cluster_alter(&w, "r", "1");
    r->kind = REQUEST_HISTORY_START;
    only_item(r)->end_offset = 70;
    cluster_outcome(&w, r, ERR_OK, "");
    struct partition_history h = view_history(topic_r(&w), 0);
    assert_true(h.n == 1 && h.change[0].cause == HISTORY_BY_POWER_LOSS && h.change[0].offset == 70);
    assert_int_equal(history_resume_since(h, 100, before_ms - 1), 70);
    world_close(&w);
}

static void test_an_operator_need_not_wait(void **state)
{
    for (int names_a_node = 0; names_a_node < 2; names_a_node++) {
        struct world w;
        (void)state;
        open_deferring(&w);
        all_lose_power(&w);
        cluster_unfence(&w, 2);
        struct request *r = cluster_ask(&w, REQUEST_ELECT, "r", 0, names_a_node ? "2" : NULL);
        only_item(r)->unclean = true;
        cluster_outcome(&w, r, ERR_OK, "");
        cluster_is(&w, "r", "leader 2 isr 2 replicas 1,2,3");
        assert_int_equal(awaits(&w), !names_a_node);
        world_close(&w);
    }
}

static void test_logs_are_compared_if_the_last_replica_never_returns(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    cluster_fence(&w, 2);
    cluster_fence(&w, 1);
    cluster_fence(&w, 3);
    for (int32_t node = 1; node <= 2; node++) {
        restart(&w, node, true);
        cluster_unfence(&w, node);
    }
    assert_true(cluster_partition(&w, "r", 0)->leader == -1 && !awaits(&w));
    struct request *r = cluster_ask(&w, REQUEST_ELECT, "r", 0, NULL);
    only_item(r)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    assert_true(cluster_partition(&w, "r", 0)->leader >= 0 && awaits(&w));
    world_close(&w);
}

static void test_a_cancelled_move_ends_the_wait_for_its_node(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "r", 0, "1,2,4"), ERR_OK, "");
    cluster_fence(&w, 4);
    all_lose_power(&w);
    for (int32_t node = 1; node <= 3; node++)
        cluster_unfence(&w, node);
    assert_int_equal(cluster_partition(&w, "r", 0)->leader, -1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "r", 0, NULL), ERR_OK, "");
    cluster_is(&w, "r", "leader 3 isr 3 replicas 1,2,3");
    world_close(&w);
}

/* Only a node can say when its records are synced. */
static void test_a_deferral_outlasts_the_contract(void **state)
{
    struct world w;
    (void)state;
    open_deferring(&w);
    world_must(&w, "[" THREE("r", "") "]", true);
    defer(&w, "r", 2, deferral_version(topic_r(&w), 2), "");
    defer(&w, "r", 2, 0, "not-needed");
    all_lose_power(&w);
    cluster_is(&w, "r", "leader -1 isr - elr 2 replicas 1,2,3");
    assert_false(awaits(&w));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_contract_and_the_policy),
        cmocka_unit_test(test_copies_and_single_replicas_are_synced),
        cmocka_unit_test(test_a_delayed_request_removes_no_later_deferral),
        cmocka_unit_test(test_an_intact_replica_is_awaited),
        cmocka_unit_test(test_all_replicas_compare_their_logs),
        cmocka_unit_test(test_an_operator_need_not_wait),
        cmocka_unit_test(test_logs_are_compared_if_the_last_replica_never_returns),
        cmocka_unit_test(test_a_cancelled_move_ends_the_wait_for_its_node),
        cmocka_unit_test(test_a_deferral_outlasts_the_contract),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
