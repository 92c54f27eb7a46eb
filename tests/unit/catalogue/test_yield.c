/* A leader gives up a partition of which another replica has more, or something else. */
#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Node 1 leads alone, node 2 is eligible, node 3 is neither, and node 4 holds no replica. */
static void open_four(struct world *w)
{
    cluster_open(w, 4);
    cluster_topic(w, "t", 1, 3, 2);
    cluster_place(w, "t", "1,2,3");
    cluster_outcome(w, cluster_alter(w, "t", "1,2"), ERR_OK, "");
    cluster_outcome(w, cluster_alter(w, "t", "1"), ERR_OK, "");
}

static struct request_partition *item_of(const struct request *r)
{
    return (struct request_partition *)(uintptr_t)r->partitions.item;
}

/* As the leader sends it, through the codec. */
static struct request *yield_to(struct world *w, const char *node, enum yield_cause cause)
{
    struct request *r = cluster_alter(w, "t", node), *sent;
    struct bytes wire = {0};
    r->kind = REQUEST_YIELD;
    r->partitions.cause = cause;
    item_of(r)->end_offset = 10;
    request_encode(r, &wire);
    assert_int_equal(request_decode(bytes_slice(&wire), &sent, NULL), 0);
    bytes_free(&wire);
    request_free(r);
    return sent;
}

static struct request *elect_unclean(struct world *w, const char *node)
{
    struct request *r = cluster_ask(w, REQUEST_ELECT, "t", 0, node);
    item_of(r)->unclean = true;
    return r;
}

static struct view_counts counts_of(struct catalogue *c)
{
    struct view_counts counts;
    const struct view *v = catalogue_view(c);
    view_count(v, 1, &counts);
    view_unref(v);
    return counts;
}

static void test_another_replica_takes_over(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    struct request *late = yield_to(&w, "2", YIELD_TO_COMPLETE);
    cluster_outcome(&w, yield_to(&w, "3", YIELD_TO_LONGER), ERR_OK, "");
    cluster_is(&w, "t", "leader 3 isr 3 elr 1,2 replicas 1,2,3");
    cluster_outcome(&w, late, ERR_CONFLICT, "leader-epoch");

    /* The others lack acknowledged records, so the partition waits for this one. */
    cluster_fence(&w, 2);
    struct request *r = yield_to(&w, "2", YIELD_TO_COMPLETE);
    item_of(r)->last_epoch = 500;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader -1 isr 2 replicas 1,2,3");
    cluster_unfence(&w, 2);
    assert_int_equal(cluster_partition(&w, "t", 0)->leader, 2);
    assert_true(cluster_partition(&w, "t", 0)->leader_epoch > 500);
    cluster_refused(&w, yield_to(&w, "3", YIELD_CAUSES), ERR_INVALID, "request.invalid");
    world_close(&w);
}

static void test_the_leader_goes_on_if_the_other_has_restarted(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    int32_t epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    struct request *r = yield_to(&w, "3", YIELD_CONFLICT);
    cluster_do(&w, cluster_register(&w, 3, false), true);
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1 elr 2 replicas 1,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->leader_epoch, epoch + 1);
    world_close(&w);
}

static void test_a_replica_that_was_moved_away_returns_for_a_while(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    cluster_outcome(&w, yield_to(&w, "4", YIELD_TO_COMPLETE), ERR_OK, "");
    cluster_is(&w, "t", "leader 4 isr 4 replicas 1,2,3,4 target 1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "4,1,2"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    world_close(&w);
}

static void test_a_conflict_waits_for_a_named_node(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    cluster_outcome(&w, yield_to(&w, "3", YIELD_CONFLICT), ERR_OK, "");
    assert_non_null(strstr(w.audit_line, "partition.conflict"));
    cluster_do(&w, cluster_register(&w, 2, true), true);
    cluster_unfence(&w, 2);
    cluster_fence(&w, 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "3,2,1"), ERR_OK, "");
    cluster_outcome(&w, elect_unclean(&w, NULL), ERR_UNAVAILABLE, "conflict");
    cluster_outcome(&w, elect_unclean(&w, "1"), ERR_UNAVAILABLE, "node-unavailable");
    cluster_outcome(&w, elect_unclean(&w, "4"), ERR_UNAVAILABLE, "node-unavailable");
    assert_int_equal(counts_of(w.b).conflicting, 1);
    cluster_outcome(&w, elect_unclean(&w, "3"), ERR_OK, "");
    assert_int_equal(counts_of(w.b).conflicting, 0);

    /* Readers may have seen either log, so the new history begins where they parted. */
    struct request *r = cluster_alter(&w, "t", "3");
    r->kind = REQUEST_HISTORY_START;
    item_of(r)->end_offset = 100;
    cluster_outcome(&w, r, ERR_OK, "");
    const struct view *v = catalogue_view(w.b);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT("t"));
    assert_int_equal(view_history(t, 0).change[0].offset, 10);
    assert_null(t->conflict);
    view_unref(v);
    world_close(&w);
}

static void test_a_topic_in_conflict_can_be_deleted(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    cluster_outcome(&w, yield_to(&w, "3", YIELD_CONFLICT), ERR_OK, "");
    struct request *r = world_request(&w, REQUEST_TOPIC_DELETE);
    r->name = request_text(r, "t");
    cluster_do(&w, r, true); /* the invariants find a row that is left */
    assert_int_equal(counts_of(w.b).conflicting, 0);
    world_close(&w);
}

/* The voters may have forgotten the epochs that follow the last one they know. */
static void test_a_leader_after_an_outage_skips_epochs(void **state)
{
    struct world w;
    (void)state;
    open_four(&w);
    int32_t epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    for (int way = 0; way < 3; way++) {
        cluster_fence(&w, way == 0 ? 1 : 2); /* first, node 2 is elected from the ELR */
        if (way == 1)
            cluster_unfence(&w, 2);
        if (way == 2)
            cluster_outcome(&w, elect_unclean(&w, "3"), ERR_OK, "");
        assert_in_range(cluster_partition(&w, "t", 0)->leader_epoch - epoch, 100, 1101);
        epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    }
    cluster_unfence(&w, 2);
    cluster_outcome(&w, cluster_alter(&w, "t", "2,3"), ERR_OK, "");
    cluster_fence(&w, 3);
    assert_int_equal(cluster_partition(&w, "t", 0)->leader_epoch, epoch + 1);
    world_close(&w);
}

static void test_an_older_directory_is_not_the_choice_of_an_unclean_election(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    cluster_topic(&w, "t", 1, 3, 1);
    cluster_place(&w, "t", "1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "1"), ERR_OK, "");
    uint64_t copied = cluster_broker_epoch(&w, 1);
    cluster_do(&w, cluster_register(&w, 1, true), true);
    cluster_unfence(&w, 1);
    struct request *older = cluster_register(&w, 1, true);
    older->registration.node.broker_epoch = copied;
    older->registration.node.served_epoch = cluster_broker_epoch(&w, 1);
    cluster_do(&w, older, true);
    cluster_unfence(&w, 1);
    cluster_outcome(&w, elect_unclean(&w, NULL), ERR_OK, "");
    cluster_is(&w, "t", "leader 2 isr 2 replicas 1,2,3");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_another_replica_takes_over),
        cmocka_unit_test(test_the_leader_goes_on_if_the_other_has_restarted),
        cmocka_unit_test(test_a_replica_that_was_moved_away_returns_for_a_while),
        cmocka_unit_test(test_a_conflict_waits_for_a_named_node),
        cmocka_unit_test(test_a_topic_in_conflict_can_be_deleted),
        cmocka_unit_test(test_a_leader_after_an_outage_skips_epochs),
        cmocka_unit_test(test_an_older_directory_is_not_the_choice_of_an_unclean_election),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
