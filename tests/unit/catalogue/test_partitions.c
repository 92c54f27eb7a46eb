/* A new ISR by its leader, elections, reassignments: KIP-497, 903, 966, 455; and where new topics
 * lie. */
#include "cluster.h"

#include "catalogue/outage.h"

#include "catalogue/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static struct request_partition *one(struct request *r)
{
    return (struct request_partition *)(uintptr_t)&r->partitions.item[0];
}

static void open_three(struct world *w, int32_t min_insync)
{
    cluster_open(w, 4);
    cluster_topic(w, "t", 1, 3, min_insync);
    cluster_place(w, "t", "1,2,3");
    cluster_is(w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
}

static struct view_counts counts_now(struct world *w, uint64_t *definitions_version)
{
    struct view_counts counts;
    const struct view *v = catalogue_view(w->a);
    view_count(v, 3, &counts);
    *definitions_version = view_definitions_version(v);
    view_unref(v);
    return counts;
}

/* What a view keeps so that nobody has to look at all topics or partitions. */
static void test_summaries_follow_placement(void **state)
{
    (void)state;
    struct world w;
    uint64_t before, after;
    open_three(&w, 2);
    struct view_counts c = counts_now(&w, &before);
    assert_true(c.total == 1 && c.held == 1 && c.led == 0 && c.under_replicated == 0);
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2"), ERR_OK, "");
    c = counts_now(&w, &after);
    assert_true(c.total == 1 && c.out_of_sync == 1 && c.under_replicated == 1);
    assert_int_equal(after, before);
    cluster_topic(&w, "u", 2, 1, 0);
    assert_int_equal(counts_now(&w, &after).total, 3);
    assert_true(after > before);
    world_close(&w);
}

static void test_alter(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 0);
    int32_t epoch = cluster_partition(&w, "t", 0)->partition_epoch;
    int32_t leader_epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    struct result out = world_do(&w, cluster_alter(&w, "t", "1,2"));
    assert_int_equal(out.partitions.item[0].partition_epoch, epoch + 1);
    assert_int_equal(out.partitions.item[0].leader_epoch, leader_epoch);
    assert_int_equal(out.partitions.item[0].leader, 1);
    assert_non_null(strstr(w.audit_line, "\"isr\":[1,2]"));
    assert_non_null(strstr(w.audit_line, "partition.alter-isr"));
    result_free(&out);
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,3"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
    /* The same again: nothing to write. */
    out = world_do(&w, cluster_alter(&w, "t", "1,2,3"));
    assert_true(out.code == ERR_OK && !out.changed && out.partitions.n == 1);
    assert_int_equal(out.partitions.item[0].partition_epoch, epoch + 2);
    result_free(&out);
    world_close(&w);
}

static void test_alter_refused(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 0);
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2"), ERR_OK, "");
    struct request *r = cluster_alter(&w, "t", "1,2,3");
    one(r)->partition_epoch--;
    cluster_outcome(&w, r, ERR_CONFLICT, "partition-epoch");
    r = cluster_alter(&w, "t", "1,2,3");
    one(r)->partition_epoch++;
    cluster_outcome(&w, r, ERR_CONFLICT, "partition-epoch");
    r = cluster_alter(&w, "t", "1,2,3");
    one(r)->leader_epoch--;
    cluster_outcome(&w, r, ERR_CONFLICT, "leader-epoch");
    /* Who does not lead. */
    r = cluster_alter(&w, "t", "1,2,3");
    r->partitions.sender_id = 2;
    r->partitions.sender_epoch = cluster_broker_epoch(&w, 2);
    cluster_outcome(&w, r, ERR_CONFLICT, "leader-epoch");
    cluster_outcome(&w, cluster_alter(&w, "t", "2,3"), ERR_INVALID, "replicas.invalid");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,4"), ERR_INVALID, "replicas.invalid");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,2"), ERR_INVALID, "replicas.invalid");
    cluster_outcome(&w, cluster_alter(&w, "t", NULL), ERR_INVALID, "replicas.invalid");
    /* The sender's life is over. */
    r = cluster_alter(&w, "t", "1,2,3");
    r->partitions.sender_epoch++;
    cluster_refused(&w, r, ERR_CONFLICT, "broker-epoch");
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    r = cluster_ask(&w, REQUEST_PARTITION_ALTER, "t", 7, "1");
    r->partitions.sender_id = 1;
    r->partitions.sender_epoch = 1;
    cluster_outcome(&w, r, ERR_NOT_FOUND, "partition.unknown");
    world_close(&w);
}

/* KIP-903: a replica that has restarted since, or is fenced, does not come into the ISR. */
static void test_alter_broker_epochs(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 0);
    cluster_do(&w, cluster_register(&w, 3, true), true);
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,3"), ERR_CONFLICT, "fenced");
    cluster_unfence(&w, 3);
    struct request *r = cluster_alter(&w, "t", "1,2,3");
    ((uint64_t *)(uintptr_t)one(r)->broker_epoch)[2] = 1;
    cluster_outcome(&w, r, ERR_CONFLICT, "broker-epoch");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,3"), ERR_OK, "");
    /* The sender is fenced meanwhile. */
    r = cluster_alter(&w, "t", "1,2");
    cluster_fence(&w, 1);
    cluster_refused(&w, r, ERR_CONFLICT, "fenced");
    world_close(&w);
}

/* Several partitions in one request: each for itself, one entry. */
static void test_alter_many(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 2);
    cluster_topic(&w, "t", 6, 2, 0);
    struct request *r = world_request(&w, REQUEST_PARTITION_ALTER);
    struct request_partition *list = arena_zalloc(&r->arena, 7, sizeof *list);
    static const int32_t isr[] = {1};
    static const uint64_t epochs[] = {1};
    uint64_t version = catalogue_version(w.a);
    struct topic_id id = cluster_topic_id(&w, "t");
    for (int32_t i = 0; i < 6; i++) {
        const struct view_partition *p = cluster_partition(&w, "t", i);
        list[i] = (struct request_partition){.topic = id,
                                             .partition = i,
                                             .leader_epoch = p->leader_epoch,
                                             .partition_epoch = p->partition_epoch,
                                             .replica = isr,
                                             .replicas_n = 1,
                                             .broker_epoch = epochs};
    }
    r->partitions.item = list;
    r->partitions.n = 6;
    r->partitions.sender_id = 1;
    r->partitions.sender_epoch = 1;
    struct result out = world_do(&w, r);
    assert_int_equal(out.code, ERR_OK);
    assert_int_equal(out.partitions.n, 6);
    assert_int_equal(catalogue_version(w.a), version + 1);
    int done = 0;
    for (int32_t i = 0; i < 6; i++) {
        bool led = cluster_partition(&w, "t", i)->leader == 1;
        assert_int_equal(out.partitions.item[i].code, led ? ERR_OK : ERR_CONFLICT);
        assert_int_equal(cluster_partition(&w, "t", i)->isr_n, led ? 1 : 2);
        done += led;
    }
    assert_int_equal(done, 3); /* leaders are spread evenly */
    result_free(&out);
    r = cluster_alter(&w, "t", "1,2");
    list = arena_zalloc(&r->arena, 2, sizeof *list);
    list[0] = list[1] = r->partitions.item[0];
    r->partitions.item = list;
    r->partitions.n = 2;
    cluster_refused(&w, r, ERR_INVALID, "partitions.twice");
    r = cluster_alter(&w, "t", "1,2");
    r->partitions.n = CATALOGUE_REQUEST_PARTITIONS_MAX + 1;
    cluster_refused(&w, r, ERR_LIMIT, "partitions.too-many");
    world_close(&w);
}

static void test_elect(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 0);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_OK, "not-needed");
    cluster_fence(&w, 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_UNAVAILABLE,
                    "preferred-unavailable");
    cluster_unfence(&w, 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_UNAVAILABLE,
                    "preferred-unavailable");
    cluster_outcome(&w, cluster_alter(&w, "t", "2,3,1"), ERR_OK, "");
    int32_t epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->leader_epoch, epoch + 1);
    struct request *r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    one(r)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "not-needed");
    world_close(&w);
}

/* Never unclean but by the operator's word: audited, the epoch raised, the others follow. */
static void test_unclean(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 2);
    cluster_fence(&w, 3);
    cluster_fence(&w, 1);
    cluster_fence(&w, 2);
    cluster_unfence(&w, 3);
    cluster_is(&w, "t", "leader -1 isr 2 elr 1 replicas 1,2,3");
    int32_t epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_UNAVAILABLE,
                    "no-eligible");
    struct request *r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    one(r)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader 3 isr 3 replicas 1,2,3");
    assert_true(cluster_partition(&w, "t", 0)->leader_epoch >= epoch + OUTAGE_SKIP_LEAST_EPOCHS);
    assert_non_null(strstr(w.audit_line, "partition.elect-unclean"));
    /* Where everybody lost everything: the last leader first. */
    for (int32_t id = 1; id <= 3; id++)
        cluster_do(&w, cluster_register(&w, id, false), true);
    cluster_is(&w, "t", "leader -1 isr - replicas 1,2,3");
    r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    one(r)->unclean = true;
    cluster_outcome(&w, r, ERR_UNAVAILABLE, "no-eligible");
    for (int32_t id = 1; id <= 3; id++)
        cluster_unfence(&w, id);
    r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    one(r)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader 3 isr 3 replicas 1,2,3");
    world_close(&w);
}

/* The only replica is lost with its node: the new one that takes its place leads, empty, and the
 * move has ended with that. */
static void test_unclean_ends_a_move(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 2);
    cluster_topic(&w, "t", 1, 1, 0);
    cluster_place(&w, "t", "1");
    cluster_fence(&w, 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "2"), ERR_OK, "");
    cluster_is(&w, "t", "leader -1 isr 1 replicas 1,2 target 2");
    struct request *r = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    one(r)->unclean = true;
    cluster_outcome(&w, r, ERR_OK, "");
    cluster_is(&w, "t", "leader 2 isr 2 replicas 2");
    world_close(&w);
}

static void test_reassign(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 2);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "4,2,3"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2,3 replicas 1,2,3,4 target 4,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->adding_n, 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "4,2,3"), ERR_OK, "not-needed");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3,4 target 4,2,3");
    int32_t epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    /* The new one has caught up: the move is done, and the leader with it. */
    cluster_outcome(&w, cluster_alter(&w, "t", "1,2,4"), ERR_OK, "");
    cluster_is(&w, "t", "leader 4 isr 4,2 replicas 4,2,3");
    assert_int_equal(cluster_partition(&w, "t", 0)->leader_epoch, epoch + 1);
    assert_int_equal(cluster_partition(&w, "t", 0)->adding_n, 0);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, NULL), ERR_NOT_FOUND,
                    "no-reassignment");
    /* Fewer replicas: at once, when enough of them are in sync. */
    cluster_outcome(&w, cluster_alter(&w, "t", "4,2,3"), ERR_OK, "");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "2,3"), ERR_OK, "");
    cluster_is(&w, "t", "leader 2 isr 2,3 replicas 2,3");
    world_close(&w);
}

static void test_reassign_refused(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 2);
    static const char *const bad[] = {"1,1", "1,9", "1", "1,2,2"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, bad[i]), ERR_INVALID,
                        "replicas.invalid");
    struct request *r = cluster_about(&w, REQUEST_NODE_DRAIN, 4);
    r->node.drain = true;
    cluster_do(&w, r, true);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "1,2,4"), ERR_INVALID,
                    "draining");
    /* Nobody of the new ones has anything, and the old ones would go. */
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DRAIN, 4), true);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "4,3"), ERR_OK, "");
    cluster_outcome(&w, cluster_alter(&w, "t", "1,4"), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,4 replicas 1,2,3,4 target 4,3");
    world_close(&w);
}

/* Cancelled: the replicas that there were, unless only new ones are in sync. */
static void test_cancel(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 2);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "4,2,3"), ERR_OK, "");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, NULL), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2,3 replicas 1,2,3");
    world_close(&w);
    /* Another target replaces the first; what it alone would have added is dropped. */
    cluster_open(&w, 5);
    cluster_topic(&w, "u", 1, 2, 0);
    cluster_place(&w, "u", "1,2");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "u", 0, "3,4,5"), ERR_OK, "");
    cluster_outcome(&w, cluster_alter(&w, "u", "1,2,3"), ERR_OK, "");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "u", 0, "2,5"), ERR_OK, "");
    cluster_is(&w, "u", "leader 1 isr 1,2 replicas 1,2,5 target 2,5");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "u", 0, "4,5"), ERR_OK, "");
    cluster_outcome(&w, cluster_alter(&w, "u", "1,4"), ERR_OK, "");
    cluster_fence(&w, 1);
    cluster_is(&w, "u", "leader 4 isr 4 replicas 1,2,4,5 target 4,5");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "u", 0, NULL), ERR_UNAVAILABLE,
                    "would-be-unclean");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "u", 0, "2,5"), ERR_UNAVAILABLE,
                    "would-be-unclean");
    world_close(&w);
}

/* Nodes that are slow or full lead where nobody else can, and nowhere by choice. */
static void test_unfit(void **state)
{
    (void)state;
    struct world w;
    open_three(&w, 0);
    catalogue_set_unfit(w.a, (const int32_t[]){1, 2}, 2);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DEMOTE, 1), true);
    cluster_is(&w, "t", "leader 3 isr 1,2,3 replicas 1,2,3");
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DEMOTE, 3), false);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_UNAVAILABLE, "unfit");
    cluster_topic(&w, "u", 12, 3, 0);
    for (int32_t i = 0; i < 12; i++)
        assert_true(cluster_partition(&w, "u", i)->leader > 2);
    cluster_fence(&w, 3);
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    catalogue_set_unfit(w.a, (const int32_t[]){1}, 1);
    cluster_do(&w, cluster_about(&w, REQUEST_NODE_DEMOTE, 1), true);
    cluster_is(&w, "t", "leader 2 isr 1,2 replicas 1,2,3");
    catalogue_set_unfit(w.a, NULL, 0);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL), ERR_OK, "");
    cluster_is(&w, "t", "leader 1 isr 1,2 replicas 1,2,3");
    world_close(&w);
}

static void test_counts(void **state)
{
    (void)state;
    struct world w;
    struct view_counts c;
    open_three(&w, 2);
    cluster_topic(&w, "u", 1, 1, 0);
    cluster_place(&w, "u", "4");
    /* A replica that comes is not one that is missing. */
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "t", 0, "4,2,3"), ERR_OK, "");
    const struct view *v = catalogue_view(w.a);
    view_count(v, 4, &c);
    assert_true(c.total == 2 && c.reassigning == 1 && c.under_replicated == 0);
    assert_true(c.leaderless == 0 && c.under_min_isr == 0);
    assert_true(c.held == 2 && c.led == 1 && c.out_of_sync == 1);
    view_unref(v);
    for (int32_t id = 2; id <= 4; id++)
        cluster_fence(&w, id);
    v = catalogue_view(w.a);
    view_count(v, 1, &c);
    assert_true(c.leaderless == 1 && c.under_min_isr == 1 && c.under_replicated == 1);
    assert_true(slice_eq_str(c.first_leaderless.topic->name, "u"));
    assert_true(slice_eq_str(c.first_under_min_isr.topic->name, "t"));
    assert_true(c.held == 1 && c.led == 1 && c.out_of_sync == 0);
    view_unref(v);
    world_close(&w);
}

/* --- new topics ----------------------------------------------------------------------------------
 */

static void test_spread(void **state)
{
    (void)state;
    struct world w;
    int leads[8] = {0}, holds[8] = {0};
    cluster_open(&w, 6);
    for (int i = 0; i < 5; i++) {
        char name[16];
        snprintf(name, sizeof name, "t%d", i);
        cluster_topic(&w, name, 12, 3, 2);
        for (int32_t k = 0; k < 12; k++) {
            const struct view_partition *p = cluster_partition(&w, name, k);
            assert_int_equal(p->replicas_n, 3);
            assert_int_equal(p->isr_n, 3);
            assert_int_equal(p->leader, p->replicas[0]);
            leads[p->leader]++;
            for (int32_t j = 0; j < 3; j++)
                holds[p->replicas[j]]++;
        }
    }
    for (int id = 1; id <= 6; id++) {
        assert_int_equal(leads[id], 10);
        assert_in_range(holds[id], 29, 31);
    }
    world_close(&w);
}

static void test_racks(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 0);
    static const char *const racks[] = {"", "a", "a", "a", "a", "b", "c"};
    for (int32_t id = 1; id <= 6; id++) {
        struct request *r = cluster_register(&w, id, true);
        r->registration.node.rack = request_text(r, racks[id]);
        cluster_do(&w, r, true);
        cluster_unfence(&w, id);
    }
    cluster_topic(&w, "t", 20, 3, 0);
    for (int32_t k = 0; k < 20; k++) {
        const struct view_partition *p = cluster_partition(&w, "t", k);
        const char *x = racks[p->replicas[0]], *y = racks[p->replicas[1]],
                   *z = racks[p->replicas[2]];
        assert_true(strcmp(x, y) != 0 && strcmp(y, z) != 0 && strcmp(x, z) != 0);
    }
    world_close(&w);
}

static void test_too_many(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    struct request *r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "t");
    r->topic.partitions = 1;
    r->topic.replicas = 4;
    cluster_refused(&w, r, ERR_INVALID, "replicas.too-many");
    /* A node that is away for a moment does not make it impossible: it is filled later. */
    cluster_fence(&w, 2);
    cluster_topic(&w, "t", 3, 3, 2);
    for (int32_t k = 0; k < 3; k++) {
        const struct view_partition *p = cluster_partition(&w, "t", k);
        assert_true(p->replicas_n == 3 && p->isr_n == 2 && p->leader != 2 && p->elr_n == 0);
        assert_int_equal(p->replicas[2], 2);
    }
    r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "u");
    r->topic.partitions = 1;
    r->topic.replicas = 2;
    struct view_config *c = arena_zalloc(&r->arena, 1, sizeof *c);
    c->name = request_text(r, "min.insync.replicas");
    c->value = request_text(r, "3");
    r->topic.config = c;
    r->topic.config_n = 1;
    cluster_refused(&w, r, ERR_INVALID, "config.invalid");
    cluster_fence(&w, 1);
    cluster_fence(&w, 3);
    r = world_request(&w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, "u");
    r->topic.partitions = 1;
    r->topic.replicas = 1;
    cluster_refused(&w, r, ERR_INVALID, "replicas.too-many");
    world_must(&w, "[" TEAM("t") "]", true);
    world_refused(&w, "[" BYTES_TOPIC("c", ",\"replicas\":4") "]", "replicas.too-many",
                  "/documents/0/replicas");
    world_close(&w);
}

/* A contract with another number of replicas moves its partitions there. */
static void test_replicas_of_contract(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("c", ",\"replicas\":1") "]", true);
    cluster_place(&w, "c", "2");
    world_must(
        &w, "[" BYTES_TOPIC("c", ",\"replicas\":3,\"min_insync_replicas\":2,\"partitions\":2") "]",
        true);
    const struct view_partition *p = cluster_partition(&w, "c", 0);
    assert_true(p->leader == 2 && p->isr_n == 1 && p->replicas_n == 3 && p->target_n == 3);
    assert_true(p->replicas[0] == 2 && p->target[0] == 2 && p->adding_n == 2);
    assert_int_equal(cluster_partition(&w, "c", 1)->replicas_n, 3);
    assert_int_equal(cluster_partition(&w, "c", 1)->target_n, 0);
    cluster_outcome(&w, cluster_alter(&w, "c", "2,1,3"), ERR_OK, "");
    p = cluster_partition(&w, "c", 0);
    assert_true(p->target_n == 0 && p->isr_n == 3 && p->replicas[0] == 2);
    /* Something else changes: nothing moves. */
    int32_t epoch = p->partition_epoch;
    world_must(&w,
               "[" BYTES_TOPIC("c", ",\"replicas\":3,\"min_insync_replicas\":2,\"partitions\":2,"
                                    "\"retention\":{\"time\":\"9d\"}") "]",
               true);
    assert_int_equal(cluster_partition(&w, "c", 0)->partition_epoch, epoch);
    cluster_place(&w, "c", "2,1,3");
    world_must_accepting(
        &w,
        "[" BYTES_TOPIC("c",
                        ",\"replicas\":2,\"partitions\":2,\"retention\":{\"time\":\"9d\"}") "]",
        "lowers-replicas");
    cluster_is(&w, "c", "leader 2 isr 2,1 replicas 2,1");
    world_refused(&w,
                  "[" BYTES_TOPIC(
                      "c", ",\"replicas\":4,\"partitions\":2,\"retention\":{\"time\":\"9d\"}") "]",
                  "replicas.too-many", "/documents/0/replicas");
    world_close(&w);
}

/* What moves partitions leaves the topic's version, its contract and its settings alone. */
static void test_leaf(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    world_must(&w,
               "[" TEAM("t") "," JSON_TOPIC("j", "{\"type\":\"object\"}",
                                            ",\"replicas\":3,\"partitions\":4") "]",
               true);
    const struct view *before = catalogue_view(w.a);
    const struct view_topic *x = view_topic_by_name(before, slice_str("j"));
    cluster_fence(&w, x->partition[0].leader);
    const struct view *after = catalogue_view(w.a);
    const struct view_topic *y = view_topic_by_name(after, slice_str("j"));
    assert_ptr_not_equal(x, y);
    assert_ptr_equal(x->contract, y->contract);
    struct schema *s = NULL, *t = NULL;
    assert_true(view_topic_schema(x, &s) && view_topic_schema(y, &t));
    assert_ptr_equal(s, t);
    assert_int_equal(x->version, y->version);
    assert_int_equal(x->updated_ms, y->updated_ms);
    assert_ptr_equal(view_topic_by_id(after, &x->id), y);
    assert_int_equal(x->partition[0].isr_n, 3); /* who holds the old view sees the old */
    assert_int_equal(y->partition[0].isr_n, 2);
    view_unref(before);
    assert_true(slice_eq_str(y->name, "j")); /* shared parts outlive the old leaf */
    view_unref(after);
    world_close(&w);
}

/* What groups have read is kept three times where there are so many nodes, one that is away counted
 * in. */
static void test_groups_topic(void **state)
{
    (void)state;
    for (int nodes = 1; nodes <= 4; nodes++) {
        struct world w;
        cluster_open(&w, nodes);
        if (nodes > 1)
            cluster_fence(&w, 2);
        struct request *r = world_request(&w, REQUEST_GROUPS_TOPIC);
        r->topic.partitions = 2;
        cluster_do(&w, r, true);
        const struct view *v = catalogue_view(w.a);
        const struct view_topic *t = view_topic_by_name(v, slice_str(VIEW_GROUPS_TOPIC));
        assert_int_equal(t->partition[0].replicas_n, nodes < 3 ? nodes : 3);
        assert_int_equal(t->min_insync_replicas, nodes < 3 ? 1 : 2);
        assert_true(t->partition[0].leader > 0 && t->partition[0].leader != 2);
        view_unref(v);
        world_close(&w);
    }
}

/* When placement has given it three replicas and all are in sync, two must be. */
static void test_groups_topic_grows(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 1);
    struct request *r = world_request(&w, REQUEST_GROUPS_TOPIC);
    r->topic.partitions = 1;
    cluster_do(&w, r, true);
    for (int32_t n = 2; n <= 3; n++) {
        cluster_do(&w, cluster_register(&w, n, true), true);
        cluster_unfence(&w, n);
    }
    cluster_do(&w, world_request(&w, REQUEST_GROUPS_TOPIC), false);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, VIEW_GROUPS_TOPIC, 0, "1,2,3"), ERR_OK,
                    "");
    cluster_do(&w, world_request(&w, REQUEST_GROUPS_TOPIC), false); /* under way */
    cluster_do(&w, cluster_alter(&w, VIEW_GROUPS_TOPIC, "1,2,3"), true);
    cluster_do(&w, world_request(&w, REQUEST_GROUPS_TOPIC), true);
    const struct view *view = catalogue_view(w.a);
    assert_int_equal(view_topic_by_name(view, SLICE_LIT(VIEW_GROUPS_TOPIC))->min_insync_replicas,
                     2);
    view_unref(view);
    cluster_do(&w, world_request(&w, REQUEST_GROUPS_TOPIC), false);
    world_close(&w);
}

/* --- places by hand
 * -------------------------------------------------------------------------------
 */

/* "1,2,3/2,3,1": the replicas of new partitions from `from` on. */
static void place(struct request *r, int32_t from, const char *text)
{
    struct request_partition *p = arena_zalloc(&r->arena, 8, sizeof *p);
    int32_t *id = arena_zalloc(&r->arena, 64, sizeof *id);
    size_t n = 0;
    for (const char *at = text; *at; n++) {
        p[n] = (struct request_partition){.partition = from + (int32_t)n, .replica = id};
        for (; *at && *at != '/'; at += *at == ',') {
            char *end;
            *id++ = (int32_t)strtol(at, &end, 10);
            p[n].replicas_n++;
            at = end;
        }
        at += *at == '/';
    }
    r->topic.assignment = p;
    r->topic.assignments_n = n;
}

static struct request *create_placed(struct world *w, const char *name, int32_t partitions,
                                     const char *text)
{
    struct request *r = world_request(w, REQUEST_TOPIC_CREATE);
    r->name = slice_str(name);
    r->topic.partitions = partitions;
    place(r, 0, text);
    r->topic.replicas = r->topic.assignment[0].replicas_n;
    return r;
}

static void replicas_are(struct world *w, const char *topic, int32_t number, int32_t leader,
                         const char *wanted)
{
    const struct view_partition *p = cluster_partition(w, topic, number);
    char text[64] = "";
    for (int32_t i = 0; i < p->replicas_n; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%s%d", i ? "," : "",
                 p->replicas[i]);
    assert_string_equal(text, wanted);
    assert_int_equal(p->leader, leader);
}

static void test_placed_by_hand(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 4);
    cluster_do(&w, create_placed(&w, "p", 2, "3,1/4,2"), true);
    replicas_are(&w, "p", 0, 3, "3,1");
    replicas_are(&w, "p", 1, 4, "4,2");
    struct request *r = world_request(&w, REQUEST_PARTITIONS_ADD);
    r->name = SLICE_LIT("p");
    r->topic.partitions = 4;
    place(r, 2, "2,3/1,4");
    cluster_do(&w, r, true);
    replicas_are(&w, "p", 2, 2, "2,3");
    replicas_are(&w, "p", 3, 1, "1,4");
    cluster_fence(&w, 3); /* the first that serves leads, and the other is not in sync */
    cluster_do(&w, create_placed(&w, "q", 1, "3,1"), true);
    replicas_are(&w, "q", 0, 1, "3,1");
    assert_int_equal(cluster_partition(&w, "q", 0)->isr_n, 1);
    static const char *const wrong[] = {"1,9",         "1,1",     "3",   "1/2,3",
                                        "1,2/3,1/2,3", "1,2/3,3", "1,2/"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        cluster_refused(&w, create_placed(&w, "x", strchr(wrong[i], '/') ? 2 : 1, wrong[i]),
                        ERR_INVALID, "assignment.invalid");
    r = world_request(&w, REQUEST_PARTITIONS_ADD); /* as many replicas as the topic has */
    r->name = SLICE_LIT("p");
    r->topic.partitions = 5;
    place(r, 4, "1,2,4");
    cluster_refused(&w, r, ERR_INVALID, "assignment.invalid");
    r = cluster_about(&w, REQUEST_NODE_DRAIN, 4);
    r->node.drain = true;
    cluster_do(&w, r, true);
    cluster_refused(&w, create_placed(&w, "x", 1, "1,4"), ERR_INVALID, "assignment.invalid");
    world_close(&w);
}

/* A topic with one partition on the nodes 1 to `replicas`. */
static struct request *create_wide(struct world *w, int32_t replicas)
{
    struct request *r = create_placed(w, "x", 1, "1");
    struct request_partition *p = arena_zalloc(&r->arena, 1, sizeof *p);
    int32_t *id = arena_zalloc(&r->arena, (size_t)replicas, sizeof *id);
    for (int32_t i = 0; i < replicas; i++)
        id[i] = i + 1;
    *p = (struct request_partition){.replica = id, .replicas_n = replicas};
    r->topic.assignment = p;
    r->topic.replicas = replicas;
    return r;
}

static void test_too_many_replicas_by_hand(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 70);
    cluster_refused(&w, create_wide(&w, 65), ERR_INVALID, "assignment.invalid");
    cluster_do(&w, create_wide(&w, 64), true);
    /* During a reassignment, the partition has its old and its new replicas. */
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "x", 0, "1,2,65"), ERR_INVALID,
                    "replicas.invalid");
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "x", 0, "1,2,3"), ERR_OK, "");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_summaries_follow_placement),
        cmocka_unit_test(test_alter),
        cmocka_unit_test(test_alter_refused),
        cmocka_unit_test(test_alter_broker_epochs),
        cmocka_unit_test(test_alter_many),
        cmocka_unit_test(test_elect),
        cmocka_unit_test(test_unclean),
        cmocka_unit_test(test_unclean_ends_a_move),
        cmocka_unit_test(test_reassign),
        cmocka_unit_test(test_reassign_refused),
        cmocka_unit_test(test_cancel),
        cmocka_unit_test(test_unfit),
        cmocka_unit_test(test_counts),
        cmocka_unit_test(test_placed_by_hand),
        cmocka_unit_test(test_too_many_replicas_by_hand),
        cmocka_unit_test(test_spread),
        cmocka_unit_test(test_racks),
        cmocka_unit_test(test_too_many),
        cmocka_unit_test(test_replicas_of_contract),
        cmocka_unit_test(test_leaf),
        cmocka_unit_test(test_groups_topic),
        cmocka_unit_test(test_groups_topic_grows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
