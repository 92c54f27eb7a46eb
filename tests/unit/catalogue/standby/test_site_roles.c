/* The transitions of a site's role. SITE_TOPICS sets the size of the large takeover. */
#include "../sites.h"

#include "catalogue/links/links.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_histories.h"
#include "decide/recovery/recover.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct site_status status_of(const struct world *w)
{
    return cat_view(w->a)->site.status;
}

static struct partition_history changes_of(const struct world *w, int32_t partition)
{
    return view_history(view_topic_at(cat_view(w->a), 0), partition);
}

static void a_switchover_takes_its_steps_in_order(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct request *stale = sites_set(a, SITE_DRAINING, 0);
    cluster_refused(a, sites_set(a, SITE_STANDBY, 0), ERR_CONFLICT, "site.role");
    cluster_refused(a, sites_request(a, SITE_RESYNC), ERR_CONFLICT, "site.role");
    cluster_refused(a, sites_request(a, SITE_FAILOVER), ERR_CONFLICT, "site.role");
    cluster_refused(b, sites_request(b, SITE_TAKE_OVER), ERR_CONFLICT, "site.role");
    cluster_do(b, sites_request(b, SITE_SWITCHOVER), true);
    cluster_do(a, sites_request(a, SITE_SWITCHOVER), true);
    cluster_do(a, sites_request(a, SITE_SWITCHOVER), false);
    cluster_refused(a, stale, ERR_CONFLICT, "site.changed");
    cluster_topic(a, "t", 1, 3, 0);
    cluster_do(a, sites_set(a, SITE_DRAINING, 0), true);
    cluster_refused(a, named(a, REQUEST_TOPIC_CREATE, "u", NULL, NULL), ERR_CONFLICT,
                    "site.switching");
    cluster_do(a, sites_set(a, SITE_PRIMARY, 0), true);
    uint64_t version = cat_view(b->a)->site.version;
    sites_yield(a, b);
    assert_true(status_of(b).wants_to_lead && cat_view(b->a)->site.version == version);
    cluster_refused(a, sites_set(a, SITE_PRIMARY, 0), ERR_CONFLICT, "site.role");
    cluster_do(b, sites_request(b, SITE_TAKE_OVER), true);
    assert_true(cluster_partition(b, "t", 0)->leader_epoch >= 65536 && changes_of(b, 0).n == 0);
    (void)sites_copy(b, a);
    assert_true(status_of(a).term == 1 && !status_of(a).has_yielded);
}

static void a_failover_changes_histories_and_skips_ids(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 2, 3, 0);
    (void)sites_copy(a, b);
    struct request *r = sites_request(b, SITE_FAILOVER);
    r->accept.n = 0;
    cluster_refused(b, r, ERR_INVALID, "violations");
    sites_fail_over(b);
    const struct history_change *change = changes_of(b, 0).change;
    assert_true(change->cause == HISTORY_BY_FAILOVER && change->offset == 7);
    assert_int_equal(change->leader_epoch, cluster_partition(b, "t", 0)->leader_epoch);
    assert_true(history_is_pending(changes_of(b, 1)));
    assert_true(meta_number(b->a, "next_schema_id", 0) > 100000);
    assert_true(meta_number(b->a, "next_producer_id", 0) > 1000000000);
    sites_resync(a, b);
    (void)sites_copy(b, a);
    assert_true(changes_of(a, 0).n == 1 && changes_of(a, 1).n == 0);
}

static void a_failover_after_yielding_outranks_the_other_site(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    sites_yield(a, b);
    sites_fail_over(b);
    sites_fail_over(a);
    assert_true(status_of(a).term > status_of(b).term);
    assert_true(cluster_partition(a, "t", 0)->leader_epoch >
                cluster_partition(b, "t", 0)->leader_epoch + 65536);
    assert_true(meta_number(a->a, "next_schema_id", 0) > meta_number(b->a, "next_schema_id", 0));
}

static void failovers_without_a_copy_outrank_each_other(void **state)
{
    struct world *site = *state;
    cluster_topic(site, "t", 1, 3, 0);
    sites_switch(site, site + 1);
    (void)sites_copy(site + 1, site);
    sites_yield(site + 1, site);
    sites_fail_over(site + 1);
    cluster_do(site, sites_request(site, SITE_TAKE_OVER), true);
    for (int i = 0; i < 4; i++) {
        struct world *next = &site[i % 2], *last = &site[1 - i % 2];
        sites_resync(next, last);
        sites_fail_over(next);
        assert_true(cluster_partition(next, "t", 0)->leader_epoch >
                    cluster_partition(last, "t", 0)->leader_epoch + 32768);
        assert_true(meta_number(next->a, "next_producer_id", 0) >
                    meta_number(last->a, "next_producer_id", 0));
    }
}

static int32_t add_second_partition(struct world *w)
{
    struct request *r = named(w, REQUEST_PARTITIONS_ADD, "t", NULL, NULL);
    r->topic.partitions = 2;
    cluster_do(w, r, true);
    return cluster_partition(w, "t", 1)->leader_epoch;
}

static void an_added_partition_begins_between_two_failovers(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    sites_yield(a, b);
    cluster_do(b, sites_request(b, SITE_TAKE_OVER), true);
    sites_fail_over(a);
    sites_resync(b, a);
    (void)sites_copy(a, b);
    int32_t epoch = add_second_partition(a);
    assert_true(epoch >= changes_of(a, 0).change[0].leader_epoch);
    sites_fail_over(b);
    int32_t next = changes_of(b, 0).change[1].leader_epoch;
    assert_true(epoch / SITE_EPOCH_JUMP < next / SITE_EPOCH_JUMP);
    assert_true(add_second_partition(b) >= next);
    assert_int_not_equal(epoch, status_of(b).term * SITE_EPOCH_JUMP); /* release 0.4.0's choice */
}

/* Both sites add a partition, and the first takes over again with a log of 20 records. */
static int64_t offset_of_failback(struct world *a, bool has_copied_log)
{
    struct world *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    (void)sites_copy(a, b);
    int32_t own_epoch = add_second_partition(a);
    sites_fail_over(b);
    int32_t copied_epoch = add_second_partition(b);
    sites_resync(a, b);
    (void)sites_copy(b, a);
    cluster_do(a, sites_request(a, SITE_FAILOVER), true);
    struct request *r = sites_request(a, SITE_TAKE_OVER);
    const struct request_site_end end = {view_topic_at(cat_view(a->a), 0)->id, 1,
                                         has_copied_log ? copied_epoch : own_epoch, 20};
    r->site.end = &end;
    r->site.ends_n = 1;
    cluster_do(a, r, true);
    return changes_of(a, 1).change[0].offset;
}

static void a_failback_shares_nothing_of_its_own_partition(void **state)
{
    assert_int_equal(offset_of_failback(*state, false), 0);
}

static void a_failback_shares_what_it_has_copied(void **state)
{
    assert_int_equal(offset_of_failback(*state, true), 20);
}

static void an_election_keeps_a_pending_failover(void **state)
{
    struct world *a = *state;
    cluster_topic(a, "t", 1, 2, 0);
    cluster_place(a, "t", "1,2");
    sites_yield(a, a + 1);
    cluster_fence(a, 2);
    cluster_fence(a, 1);
    cluster_unfence(a, 2);
    cluster_do(a, sites_request(a, SITE_FAILOVER), true);
    cluster_do(a, sites_request(a, SITE_TAKE_OVER), true);
    const struct history_change failover = changes_of(a, 0).change[0];
    struct request *r = cluster_ask(a, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)r->partitions.item)->unclean = true;
    cluster_outcome(a, r, ERR_OK, "");
    assert_int_equal(cluster_partition(a, "t", 0)->leader, 2);
    assert_int_equal(changes_of(a, 0).n, 1);
    assert_int_equal(changes_of(a, 0).change[0].cause, HISTORY_BY_FAILOVER);
    assert_int_equal(changes_of(a, 0).change[0].time_ms, failover.time_ms);
}

/* The leader reports the loss of a snapshot, and then a log of 20 records. */
static void report_snapshot(struct world *w, int32_t partition, int32_t last_epoch)
{
    for (int step = 0; step < 2; step++) {
        const struct view_partition *now = cluster_partition(w, "t", partition);
        struct request *r = cluster_ask(w, REQUEST_HISTORY_START, "t", partition, NULL);
        struct request_partition *item = (struct request_partition *)r->partitions.item;
        r->partitions.sender_id = now->leader;
        r->partitions.sender_epoch = cluster_broker_epoch(w, now->leader);
        item->leader_epoch = now->leader_epoch;
        item->unclean = step == 0;
        item->end_offset = 20;
        item->last_epoch = last_epoch;
        w->now_ms += 1000;
        cluster_outcome(w, r, ERR_OK, "");
    }
}

/* Of a log of 30 records at the deposed site `a`. */
static int64_t shared_end_of(const struct world *a, int32_t partition)
{
    const struct local_log log = {changes_of(a, partition), 30, 0, true, changes_of(a, 0),
                                  changes_of(a + 1, 0)};
    return history_shared_end(&log, changes_of(a + 1, partition));
}

static void a_snapshot_keeps_a_shared_partition_shared(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 3, 3, 0);
    (void)sites_copy(a, b);
    sites_fail_over(b);
    report_snapshot(b, 1, 0);
    assert_int_equal(shared_end_of(a, 1), 20);
    report_snapshot(b, 2, changes_of(b, 2).change[0].leader_epoch); /* it has newer records */
    assert_int_equal(shared_end_of(a, 2), 0);
}

static void a_snapshot_keeps_added_partitions_apart(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    (void)sites_copy(a, b);
    (void)add_second_partition(a);
    cluster_do(b, sites_request(b, SITE_FAILOVER), true);
    cluster_do(b, sites_request(b, SITE_TAKE_OVER), true);
    report_snapshot(b, 0, 0);
    report_snapshot(b, 1, add_second_partition(b));
    assert_int_equal(shared_end_of(a, 0), 20);
    assert_int_equal(shared_end_of(a, 1), 0);
}

static void no_cause_replaces_a_pending_failover(void **state)
{
    (void)state;
    for (enum history_cause cause = 0; cause < HISTORY_CAUSES; cause++) {
        struct history_list list = {0};
        struct bytes text = {0};
        history_append(&list, 70, HISTORY_BY_FAILOVER, 1);
        history_append(&list, 70, HISTORY_BY_POWER_LOSS, 2);
        history_append(&list, 71, cause, 3);
        history_write(history_of(&list), VIEW_LEVEL_SIXTH, &text);
        history_read(bytes_slice(&text), &list);
        assert_true(list.n == 2 && history_settled_count(history_of(&list)) == 0);
        history_settle(&list, 20, 0);
        assert_true(list.change[0].time_ms == 1 && list.change[0].offset == 20);
        assert_true(list.change[1].cause == cause && list.change[1].offset == 20);
        bytes_free(&text);
    }
}

static void a_salvaged_partition_begins_after_the_failover(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct bytes audit = {0};
    struct err err;
    cluster_topic(a, "t", 1, 3, 0);
    sites_yield(a, b);
    sites_fail_over(a);
    const struct recover_replica log = {.topic = view_topic_at(cat_view(a->a), 0)->id,
                                        .partition = 1,
                                        .epoch = -1,
                                        .last_epoch = -1};
    const struct recover_node own = {.id = 1, .replica = &log, .replicas_n = 1};
    const struct catalogue_salvage salvage = {.node.id = 1};
    const struct recovery recovery = {.salvage = &salvage, .survivor = &own, .survivors_n = 1};
    struct request *r = world_request(a, REQUEST_RECOVER);
    assert_int_equal(recover_catalogue(a->a, &recovery, r, &audit, &err), 0);
    assert_true(cluster_partition(a, "t", 1)->leader_epoch >=
                changes_of(a, 0).change[0].leader_epoch);
    request_free(r);
    bytes_free(&audit);
}

static void fail_over_at(struct world *w, int64_t offset, int32_t last_epoch)
{
    cluster_do(w, sites_request(w, SITE_FAILOVER), true);
    struct request *r = sites_request(w, SITE_TAKE_OVER);
    r->site.end =
        &(struct request_site_end){view_topic_at(cat_view(w->a), 0)->id, 0, last_epoch, offset};
    r->site.ends_n = 1;
    cluster_do(w, r, true);
}

static void a_failover_knows_where_an_untruncated_log_branched(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    (void)sites_copy(a, b);
    fail_over_at(b, 36, 0);
    int32_t epoch = cluster_partition(b, "t", 0)->leader_epoch;
    sites_resync(a, b);
    fail_over_at(a, 96, 0);
    sites_resync(b, a);
    (void)sites_copy(a, b);
    fail_over_at(b, 46, epoch);
    assert_int_equal(changes_of(b, 0).n, 2);
    assert_int_equal(changes_of(b, 0).change[1].offset, 36);
    cluster_do(b, named(b, REQUEST_TOPIC_DELETE, "t", NULL, NULL), true);
}

static void a_standby_manages_its_own_nodes(void **state)
{
    struct world *a = *state, *b = a + 1;
    cluster_topic(a, "t", 1, 3, 0);
    (void)sites_copy(a, b);
    struct request *r = cluster_register(b, 1, false);
    cluster_fence(b, 1);
    cluster_do(b, r, true);
    cluster_unfence(b, 1);
    r = cluster_ask(b, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)r->partitions.item)->unclean = true;
    sites_try(b, r);
    assert_true(cluster_partition(b, "t", 0)->leader == 1 && changes_of(b, 0).n == 0);
    world_refused(b, "[" SITE_LINK("second") "]", "limit.links", "/documents/0/source/kind");
}

static void a_large_takeover_is_staged(void **state)
{
    struct world *a = *state, *b = a + 1;
    const char *given = getenv("SITE_TOPICS");
    unsigned long topics = given ? strtoul(given, NULL, 10) : 20;
    a->part_bytes = b->part_bytes = given ? CATALOGUE_PART_BYTES : 1000;
    for (unsigned long i = 0; i < topics; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "t%lu", i);
        cluster_topic(a, name, 20, 3, 0);
    }
    (void)sites_copy(a, b);
    sites_fail_over(b);
    sites_resync(a, b);
    sites_switch(b, a);
    (void)sites_copy(a, b);
    for (size_t i = 0; i < topics; i++) {
        const struct view_topic *t = view_topic_at(cat_view(b->b), i);
        assert_true(view_history(t, 0).n == 1 && t->partition[19].leader_epoch > 2 * 65536);
    }
}

static void test_a_resync_ends_an_interrupted_restore(void **state)
{
    struct world *a = *state, *b = a + 1;
    sites_copy(a, b);
    struct request *r = world_request(a, REQUEST_RESTORE);
    r->restore.step = RESTORE_STEP_BEGIN;
    r->restore.backup_id = SLICE_LIT("backup");
    cluster_do(a, r, true);
    sites_fail_over(b);
    sites_resync(a, b);
    const struct view *v = catalogue_view(a->a);
    assert_int_equal(v->restore, RESTORE_NONE);
    view_unref(v);
}

static void change_checkpoint(struct world *w, struct checkpoint_change change)
{
    struct request *r = sites_request(w, SITE_FAILOVER);
    struct bytes packed = {0};
    change.version = view_checkpoint(cat_view(w->a))->version;
    checkpoint_change_pack(&change, &packed);
    r->kind = REQUEST_SITE_CHECKPOINT;
    r->site.version = cat_view(w->a)->site.version;
    r->site.data = arena_copy(&r->arena, bytes_slice(&packed));
    bytes_free(&packed);
    cluster_do(w, r, true);
}

static void a_failover_that_cannot_know_the_offsets_keeps_all_commits(void **state)
{
    for (int i = 0; i < 4; i++) {
        bool is_exact = i & 1, lists_all = i & 2;
        (void)sites_open_pair(state);
        struct world *a = *state, *b = a + 1;
        change_checkpoint(
            b, (struct checkpoint_change){.step = CHECKPOINT_ADVANCE, .to.is_exact = is_exact});
        cluster_do(b, sites_request(b, SITE_FAILOVER), true);
        change_checkpoint(
            b, (struct checkpoint_change){.step = CHECKPOINT_DECIDE, .lists_all = lists_all});
        assert_int_equal(checkpoint_keeps(view_checkpoint(cat_view(b->a)), 0, 3),
                         !is_exact && !lists_all);
        (void)sites_close_pair(state);
    }
}

static void open_as(struct world *w, struct caller caller, const char *reason)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore.step = RESTORE_STEP_OPEN;
    r->caller = caller;
    struct result result = world_do(w, r);
    assert_string_equal(result.reason, reason);
    result_free(&result);
}

static void every_failover_is_held_and_no_switchover_is(void **state)
{
    (void)sites_open_pair(state);
    struct world *a = *state, *b = a + 1;
    (void)sites_copy(a, b);
    sites_switch(a, b);
    assert_int_equal(cat_view(b->a)->hold.cluster, HOLD_NOTHING);
    (void)sites_copy(b, a);
    sites_fail_over(a);
    assert_int_equal(cat_view(a->a)->hold.cluster, HOLD_ALL);
    open_as(a, (struct caller){.via = CALLER_CERTIFICATE, .principal = "ada"}, "restore.held");
    open_as(a, (struct caller){.via = CALLER_TOKEN, .principal = "admin"}, "");
    assert_int_equal(cat_view(a->a)->hold.cluster, HOLD_NOTHING);
    (void)sites_close_pair(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAIR(test_a_resync_ends_an_interrupted_restore),
        PAIR(a_switchover_takes_its_steps_in_order),
        PAIR(a_failover_changes_histories_and_skips_ids),
        PAIR(a_failover_after_yielding_outranks_the_other_site),
        PAIR(failovers_without_a_copy_outrank_each_other),
        PAIR(a_failback_shares_nothing_of_its_own_partition),
        PAIR(a_failback_shares_what_it_has_copied),
        PAIR(an_election_keeps_a_pending_failover),
        PAIR(a_snapshot_keeps_a_shared_partition_shared),
        PAIR(a_snapshot_keeps_added_partitions_apart),
        cmocka_unit_test(no_cause_replaces_a_pending_failover),
        PAIR(an_added_partition_begins_between_two_failovers),
        PAIR(a_salvaged_partition_begins_after_the_failover),
        PAIR(a_failover_knows_where_an_untruncated_log_branched),
        cmocka_unit_test(a_failover_that_cannot_know_the_offsets_keeps_all_commits),
        cmocka_unit_test(every_failover_is_held_and_no_switchover_is),
        PAIR(a_standby_manages_its_own_nodes),
        PAIR(a_large_takeover_is_staged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
