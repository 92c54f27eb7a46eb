/* The recovery from a lost majority: who leads, what is left of each partition, and how a topic
 * gets its replicas and its min.insync.replicas back. */
#include "../../../lib/expected_failure.h"
#include "../cluster.h"

#include "catalogue/access/view_permits.h"
#include "catalogue/internal.h"
#include "catalogue/restore/archive.h"
#include "catalogue/schemas/subjects.h"
#include "decide/recovery/recover.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static struct recover_replica replica(struct world *w, const char *topic, int32_t epoch,
                                      int64_t end)
{
    return (struct recover_replica){
        .topic = cluster_topic_id(w, topic), .epoch = epoch, .last_epoch = epoch, .end = end};
}

static struct recover_partition outcome(struct world *w, const struct recovery *r,
                                        const char *topic)
{
    const struct view *v = catalogue_view(w->a);
    struct recover_partition x = recover_partition(r, view_topic_by_name(v, slice_str(topic)), 0);
    view_unref(v);
    return x;
}

static int32_t min_insync(struct world *w, const char *topic)
{
    const struct view *v = catalogue_view(w->a);
    int32_t n = view_topic_by_name(v, slice_str(topic))->min_insync_replicas;
    view_unref(v);
    return n;
}

static void expect_declared_writes(struct catalogue *c)
{
    for (const enum table_id *id = state_tables; *id; id++) {
        if (!rows_has_table(&c->rows, *id))
            continue;
        sqlite3_stmt *st = rows_query(
            &c->rows, arena_printf(&c->scratch, "SELECT * FROM %s", table_of(*id)->name));
        for (struct row r; rows_step(st);) {
            rows_column_row(st, *id, &r);
            if (r.rev == c->version && state_of_row(&r)->recovery != STATE_CHANGED)
                fail_msg("state.def says that a recovery keeps %s", state_of_row(&r)->name);
        }
        sqlite3_finalize(st);
    }
}

/* Both catalogues go on from the image, as the survivors do. */
static void recover(struct world *w, const struct recovery *r)
{
    struct bytes line = {0}, image = {0};
    struct request *request = world_request(w, REQUEST_RECOVER);
    assert_int_equal(recover_catalogue(w->a, r, request, &line, NULL), 0);
    assert_non_null(strstr(bytes_cstr(&line), "cluster.recover"));
    expect_declared_writes(w->a);
    catalogue_snapshot(w->a, &image);
    assert_int_equal(catalogue_restore(w->a, bytes_slice(&image), NULL), 0);
    assert_int_equal(catalogue_restore(w->b, bytes_slice(&image), NULL), 0);
    catalogue_check_invariants(w->a);
    w->index = catalogue_applied_index(w->a);
    w->audit = catalogue_audit_head(w->a);
    request_free(request);
    bytes_free(&line);
    bytes_free(&image);
}

static int64_t next_producer_id(struct world *w)
{
    struct request *r = world_request(w, REQUEST_PRODUCER_IDS);
    r->producer_ids.count = 1;
    struct result result = world_do(w, r);
    int64_t id = result.first_producer_id;
    result_free(&result);
    return id;
}

static void test_two_of_five_survive(void **state)
{
    (void)state;
    static const char *const topics[] = {"both", "behind", "lost"};
    static const char *const places[] = {"3,1,2", "3,4,2", "3,4,5"};
    struct world w;
    cluster_open(&w, 5);
    for (size_t i = 0; i < 3; i++) {
        cluster_topic(&w, topics[i], 1, 3, 2);
        cluster_place(&w, topics[i], places[i]);
    }
    cluster_outcome(&w, cluster_alter(&w, "behind", "3,4"), ERR_OK, "");
    /* Node 1 has more records, but of an earlier epoch; node 2 knows an epoch that is news. */
    struct recover_replica one[] = {replica(&w, "both", 1, 90)};
    struct recover_replica two[] = {replica(&w, "both", 5000, 80), replica(&w, "behind", 0, 7)};
    qsort(two, 2, sizeof *two, recover_replica_compare);
    const struct recover_node nodes[] = {{1, one, 1}, {2, two, 2}};
    const struct recovery r = {.survivor = nodes, .survivors_n = 2, .first_voter = 1};
    assert_int_equal(outcome(&w, &r, "both").state, RECOVER_IN_SYNC);
    assert_int_equal(outcome(&w, &r, "behind").state, RECOVER_BEHIND);
    assert_int_equal(outcome(&w, &r, "lost").state, RECOVER_LOST);
    int64_t producer_id = next_producer_id(&w);

    recover(&w, &r);
    cluster_unfence(&w, 1);
    cluster_unfence(&w, 2);
    cluster_is(&w, "both", "leader 2 isr 2 replicas 1,2");
    cluster_is(&w, "behind", "leader 2 isr 2 replicas 2");
    cluster_is(&w, "lost", "leader 1 isr 1 replicas 1");
    assert_true(cluster_partition(&w, "both", 0)->leader_epoch > 5000);
    assert_true(next_producer_id(&w) > producer_id + 1000000);
    cluster_refused(&w, cluster_register(&w, 3, true), ERR_DENIED, "node.gone");

    assert_int_equal(min_insync(&w, "both"), 2);
    assert_int_equal(min_insync(&w, "behind"), 1);
    cluster_outcome(&w, cluster_ask(&w, REQUEST_REASSIGN, "behind", 0, "2,1"), ERR_OK, "");
    assert_int_equal(min_insync(&w, "behind"), 1); /* writes go on while it is copied */
    cluster_outcome(&w, cluster_alter(&w, "behind", "2,1"), ERR_OK, "");
    assert_int_equal(min_insync(&w, "behind"), 2);

    struct request *gone = world_request(&w, REQUEST_TOPIC_DELETE);
    gone->name = request_text(gone, "lost");
    cluster_do(&w, gone, true);
    world_close(&w);
}

/* Node 2 has 50 records of the first epoch. Node 1 has others from offset 40 on, of a later epoch.
 * It was down when an unclean election gave up its records. Node 2 has written none since. */
static void test_a_recovery_keeps_the_result_of_an_unclean_election(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 5);
    cluster_topic(&w, "t", 1, 2, 0);
    cluster_place(&w, "t", "2,1");
    int32_t first = cluster_partition(&w, "t", 0)->leader_epoch;
    cluster_fence(&w, 2);
    cluster_is(&w, "t", "leader 1 isr 1 replicas 2,1");
    int32_t abandoned = cluster_partition(&w, "t", 0)->leader_epoch;
    cluster_fence(&w, 1);
    cluster_unfence(&w, 2);
    struct request *elect = cluster_ask(&w, REQUEST_ELECT, "t", 0, NULL);
    ((struct request_partition *)(uintptr_t)elect->partitions.item)->unclean = true;
    cluster_outcome(&w, elect, ERR_OK, "");
    cluster_is(&w, "t", "leader 2 isr 2 replicas 2,1");

    struct recover_replica one = replica(&w, "t", abandoned, 45), two = replica(&w, "t", first, 50);
    two.last_epoch = cluster_partition(&w, "t", 0)->leader_epoch;
    const struct recover_node nodes[] = {{1, &one, 1}, {2, &two, 1}};
    recover(&w, &(struct recovery){.survivor = nodes, .survivors_n = 2, .first_voter = 2});
    cluster_unfence(&w, 1);
    cluster_unfence(&w, 2);
    assert_int_equal(cluster_partition(&w, "t", 0)->leader, 2);
    world_close(&w);
}

/* Returns the leader epoch of "t", which is at least 2. */
static int32_t open_with_isr(struct world *w, const char *isr)
{
    cluster_open(w, 5);
    cluster_topic(w, "t", 1, 4, 1);
    cluster_place(w, "t", "1,2,3,4");
    cluster_place(w, "t", "2,1,3,4");
    cluster_place(w, "t", "4,1,2,3");
    cluster_outcome(w, cluster_alter(w, "t", isr), ERR_OK, "");
    assert_true(cluster_partition(w, "t", 0)->leader_epoch >= 2);
    return cluster_partition(w, "t", 0)->leader_epoch;
}

static int32_t chosen(struct world *w, const struct recover_node *nodes, size_t n)
{
    return outcome(w, &(struct recovery){.survivor = nodes, .survivors_n = n}, "t").leader;
}

/* Node 2 has acknowledged records above its stored watermark. */
static void test_a_log_from_a_snapshot_replaces_no_acknowledged_records(void **state)
{
    static const struct {
        const char *isr;
        int64_t unconfirmed;
    } cases[] = {{"4,2", 10}, {"4,2", 20}, {"4,1,2", 20}, {"4,1", 10}, {"4", 10}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world w;
        int32_t epoch = open_with_isr(&w, cases[i].isr);
        struct recover_replica a = replica(&w, "t", epoch - 2, 100),
                               b = replica(&w, "t", epoch - 1, 110);
        a.last_epoch = epoch;
        b.unconfirmed = cases[i].unconfirmed;
        assert_int_equal(chosen(&w, (struct recover_node[]){{1, &a, 1}, {2, &b, 1}}, 2), 2);
        world_close(&w);
    }
}

static void test_the_order_of_the_survivors_does_not_matter(void **state)
{
    (void)state;
    struct world w;
    int32_t epoch = open_with_isr(&w, "4");
    struct recover_replica log[] = {replica(&w, "t", epoch - 2, 100),
                                    replica(&w, "t", epoch - 1, 105),
                                    replica(&w, "t", epoch - 2, 120)};
    log[0].last_epoch = epoch;
    log[1].unconfirmed = 15;
    log[2].unconfirmed = 30;
    for (int order = 0; order < 6; order++) {
        struct recover_node nodes[3];
        for (int i = 0; i < 3; i++)
            nodes[(order + i * (1 + order / 3)) % 3] = (struct recover_node){i + 1, &log[i], 1};
        assert_int_equal(chosen(&w, nodes, 3), 3);
    }
    world_close(&w);
}

/* After both survivors had failed, a lost node with the log of node 2 was elected uncleanly. The
 * survivors look as they would without that, so node 2 follows, and saves the records that it
 * discards (tests/system/storage/snapshots.py). */
static void test_an_election_that_no_survivor_shows(void **state)
{
    (void)state;
    struct world w;
    int32_t epoch = open_with_isr(&w, "4,1");
    struct recover_replica one = replica(&w, "t", epoch, 45), two = replica(&w, "t", epoch - 1, 50);
    expect_failure("recovery-of-two-histories",
                   chosen(&w, (struct recover_node[]){{1, &one, 1}, {2, &two, 1}}, 2) == 2);
    world_close(&w);
}

static void restore_step(struct world *w, enum restore_step step, struct slice units)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore = (struct request_restore){
        .step = step, .backup_id = SLICE_LIT("b"), .units = arena_copy(&r->arena, units)};
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%s", out.message);
    result_free(&out);
}

static void test_an_unknown_topic_is_restored_on_the_survivor(void **state)
{
    (void)state;
    struct world ahead, w;
    struct bytes text = {0}, units = {0};
    struct archive *a = NULL;
    cluster_open(&ahead, 3);
    cluster_topic(&ahead, "later", 1, 2, 2);
    assert_int_equal(catalogue_save(ahead.a, &text, NULL), 0);
    assert_int_equal(archive_open(bytes_slice(&text), ahead.now_ms, &a, NULL), 0);

    cluster_open(&w, 3);
    const struct recover_node node = {.id = 1};
    recover(&w, &(struct recovery){.survivor = &node, .survivors_n = 1, .first_voter = 1});
    cluster_unfence(&w, 1);
    const struct archive_selection everything = {0};
    archive_select(a, &everything);
    restore_step(&w, RESTORE_STEP_BEGIN, SLICE_NULL);
    for (enum archive_piece kind; (kind = archive_next(a, &units)) != ARCHIVE_END;)
        if (kind == ARCHIVE_STATE)
            restore_step(&w, RESTORE_STEP_UNITS, bytes_slice(&units));
    const struct view *v = catalogue_view(w.a);
    const struct view_topic *t = view_topic_by_name(v, SLICE_LIT("later"));
    assert_non_null(t);
    assert_true(t->partition[0].replicas_n == 1 && t->replicas_wanted == 2);
    assert_true(t->min_insync_replicas == 1 && t->min_insync_wanted == 2);
    view_unref(v);
    archive_free(a);
    bytes_free(&text);
    bytes_free(&units);
    world_close(&ahead);
    world_close(&w);
}

static void test_a_rewind_lowers_the_last_change(void **state)
{
    (void)state;
    struct world w;
    int32_t epoch = open_with_isr(&w, "4,1");
    struct recover_replica log = replica(&w, "t", epoch, 30);
    const struct recover_node node = {1, &log, 1};
    recover(&w, &(struct recovery){
                    .survivor = &node, .survivors_n = 1, .first_voter = 1, .awaits_restore = true});
    cluster_unfence(&w, 1);
    restore_step(&w, RESTORE_STEP_BEGIN, SLICE_NULL);
    restore_step(
        &w, RESTORE_STEP_UNITS,
        SLICE_LIT(
            "[{\"refill\":\"rewind\",\"topic\":\"t\",\"partitions\":[0],\"from\":[10,1000]}]"));
    const struct view *v = catalogue_view(w.a);
    assert_int_equal(view_history(view_topic_by_name(v, SLICE_LIT("t")), 0).change[0].offset, 10);
    view_unref(v);
    world_close(&w);
}

static int32_t register_schema(struct world *w, const char *context, const char *text)
{
    struct request *r = world_request(w, REQUEST_SUBJECT);
    r->subject = arena_zalloc(&r->arena, 1, sizeof *r->subject);
    *r->subject = (struct request_subject){.change = SUBJECT_REGISTER,
                                           .context = slice_str(context),
                                           .subject = slice_str(text),
                                           .format = SCHEMA_JSON,
                                           .text = slice_str(text)};
    cluster_do(w, r, true);
    const struct view *v = catalogue_view(w->a);
    const struct view_subject *s = view_subject_by_name(v, slice_str(context), slice_str(text));
    assert_non_null(s);
    int32_t id = s->version[0].schema->id;
    view_unref(v);
    return id;
}

static void test_lost_schema_ids_are_not_assigned_again(void **state)
{
    (void)state;
    struct world w;
    cluster_open(&w, 3);
    assert_int_equal(register_schema(&w, "staging", "true"), 1);
    const struct recover_node node = {.id = 1};
    recover(&w, &(struct recovery){.survivor = &node, .survivors_n = 1, .first_voter = 1});
    cluster_unfence(&w, 1);
    assert_int_equal(register_schema(&w, "", "false"), 10001);
    assert_int_equal(register_schema(&w, "staging", "false"), 10002);
    world_close(&w);
}

static bool may_read(struct world *w, const char *topic)
{
    const struct caller reader = {.via = CALLER_SCRAM_SHA_512, .principal = "ana"};
    const struct view *v = catalogue_view(w->a);
    bool may = view_permits_client(v, &reader, (struct access_need){ACCESS_READ, ACCESS_TOPIC},
                                   slice_str(topic));
    view_unref(v);
    return may;
}

static void test_a_topic_that_lost_its_contract_stays_closed(void **state)
{
    (void)state;
    static const char nameless[] = "recovered-02000000000000000000000000000000";
    const struct recover_replica log[] = {{.topic = {{1}}}, {.topic = {{2}}}};
    const struct recover_node own = {.id = 1, .replica = log, .replicas_n = 2};
    const struct salvaged_name name = {.id = {{1}}, .name = SLICE_LIT("named")};
    struct bytes audit = {0}, image = {0};
    struct world w;
    world_open(&w);
    world_must(&w,
               "[" TEAM("t") ",{\"kind\":\"Grant\",\"name\":\"lake\",\"principals\":[\"ana\"],"
                             "\"operations\":[\"read\"],\"topics\":[\"*\"]}]",
               true);
    struct request *r = request_accepting(world_request(&w, REQUEST_ACCESS), "no-administrator");
    r->access.enforce = true;
    cluster_do(&w, r, true);
    const struct catalogue_salvage salvage = {.node.id = 1, .name = &name, .names_n = 1};
    r = world_request(&w, REQUEST_RECOVER);
    assert_int_equal(
        recover_catalogue(
            w.a, &(struct recovery){.salvage = &salvage, .survivor = &own, .survivors_n = 1}, r,
            &audit, NULL),
        0);
    catalogue_snapshot(w.a, &image);
    assert_int_equal(catalogue_restore(w.a, bytes_slice(&image), NULL), 0);
    recover(&w, &(struct recovery){.survivor = &own, .survivors_n = 1, .first_voter = 1});
    cluster_unfence(&w, 1);
    restore_step(&w, RESTORE_STEP_OPEN, SLICE_NULL);
    assert_true(may_read(&w, "other") && !may_read(&w, "named") && !may_read(&w, nameless));

    world_must(&w, "[" BYTES_TOPIC("named", ",\"retention\":{\"time\":\"forever\"}") "]", true);
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"recovered-01000000000000000000000000000000\","
               "\"description\":\"edited\",\"effect\":\"deny\",\"principals\":[\"*\"],"
               "\"operations\":[\"read\"],\"topics\":[\"named\"]}]",
               true);
    assert_false(may_read(&w, "named"));
    restore_step(&w, RESTORE_STEP_OPEN, SLICE_NULL);
    assert_true(may_read(&w, "named") && !may_read(&w, nameless));
    request_free(r);
    bytes_free(&audit);
    bytes_free(&image);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_of_five_survive),
        cmocka_unit_test(test_a_recovery_keeps_the_result_of_an_unclean_election),
        cmocka_unit_test(test_an_unknown_topic_is_restored_on_the_survivor),
        cmocka_unit_test(test_a_log_from_a_snapshot_replaces_no_acknowledged_records),
        cmocka_unit_test(test_the_order_of_the_survivors_does_not_matter),
        cmocka_unit_test(test_an_election_that_no_survivor_shows),
        cmocka_unit_test(test_a_rewind_lowers_the_last_change),
        cmocka_unit_test(test_lost_schema_ids_are_not_assigned_again),
        cmocka_unit_test(test_a_topic_that_lost_its_contract_stays_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
