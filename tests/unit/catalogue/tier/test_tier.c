/* The rows of tiered storage: who may commit them, what they survive, and what they leave. */
#include "../cluster.h"

#include "catalogue/restore/archive.h"
#include "catalogue/tier/tier_rows.h"
#include "decide/decide.h"
#include "decide/recovery/recover.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define TIERED(more) BYTES_TOPIC("t", ",\"partitions\":2,\"replicas\":2" more)
#define ON           ",\"retention\":{\"time\":\"7y\",\"local\":\"2d\"}"
#define OFF          ",\"retention\":{\"time\":\"7y\"}"
#define GRACE                                                                                      \
    "{\"kind\":\"Policy\",\"name\":\"g\",\"prefix\":\"t\",\"deletion\":{\"grace\":\"1h\"}}"

/* Valid until the next change. */
static const struct view *view_of(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    view_unref(v);
    return v;
}

static const struct view_topic *topic_of(struct world *w)
{
    const struct view_topic *kept = view_topic_kept(view_of(w), SLICE_LIT("t"));
    return kept ? kept : view_topic_by_name(view_of(w), SLICE_LIT("t"));
}

static void open_tiered(struct world *w)
{
    cluster_open(w, 2);
    world_must(w, "[" TEAM("t") "," TIERED(ON) "]", true);
}

static struct request_tier_item *item_of(const struct request *r)
{
    return (struct request_tier_item *)(uintptr_t)r->tier.item;
}

/* The next row of partition 0, as its leader would propose it. There is room for a second item. */
static struct request *next_row(struct world *w, int64_t start, int64_t end)
{
    const struct view_topic *t = topic_of(w);
    struct request *r = world_request(w, REQUEST_TIER);
    struct request_tier_item *item = arena_zalloc(&r->arena, 2, sizeof *item);
    *item = (struct request_tier_item){
        .topic = t->id,
        .leader_epoch = t->partition[0].leader_epoch,
        .topic_version = t->version,
        .row = {.version = view_tier(t, 0).version + 1,
                .start = start,
                .end = end,
                .size_bytes = 100 * (end - start)},
    };
    r->tier = (struct request_tier){.item = item, .n = 1, .sender_id = t->partition[0].leader};
    r->tier.sender_epoch = cluster_broker_epoch(w, r->tier.sender_id);
    return r;
}

static struct request *removal(struct world *w)
{
    struct request *r = next_row(w, 0, 0);
    item_of(r)->removes = true;
    return r;
}

/* Sends it through the codec, as another node would. */
static void send(struct world *w, struct request *r, bool takes_effect)
{
    struct bytes wire = {0};
    request_encode_at(r, VIEW_LEVEL_FIFTH, &wire);
    size_t older_n = wire.n; /* the only prefix that is valid */
    bytes_clear(&wire);
    request_encode(r, &wire);
    request_free(r);
    assert_int_equal(request_decode(bytes_slice(&wire), &r, NULL), 0);
    for (size_t n = 0; n < wire.n; n++) {
        struct request *cut;
        int rc = request_decode(slice_of(wire.p, n), &cut, NULL);
        assert_int_equal(rc, n == older_n ? ERR_OK : ERR_INVALID);
        if (rc == ERR_OK)
            request_free(cut);
    }
    bytes_free(&wire);
    struct result out = world_do(w, r);
    assert_int_equal(out.code, ERR_OK);
    assert_int_equal(out.changed, takes_effect);
    assert_int_equal(out.version, view_of(w)->version);
    result_free(&out);
}

static void delete_topic(struct world *w)
{
    struct result out = world_purge(w, "t");
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
}

static void reload(struct world *w)
{
    struct bytes image = {0};
    catalogue_snapshot(w->a, &image);
    assert_int_equal(catalogue_restore(w->a, bytes_slice(&image), NULL), 0);
    catalogue_check_invariants(w->a);
    bytes_free(&image);
}

static void test_every_field_is_kept(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    assert_null(topic_of(&w)->tier);
    struct request *r = next_row(&w, 0, 0);
    struct partition_tier row = {1,
                                 INT64_MAX - 1,
                                 INT64_MAX,
                                 -1,
                                 0,
                                 INT64_MAX - 2,
                                 INT64_MAX - 3,
                                 INT64_MIN,
                                 INT64_MAX - 4,
                                 INT64_MAX - 5,
                                 INT64_MAX - 6,
                                 {UINT32_MAX, INT32_MAX, UINT64_MAX, {1, [31] = 2}},
                                 0,
                                 0,
                                 INT64_MAX - 7,
                                 INT64_MAX - 8};
    item_of(r)->row = row;
    send(&w, r, true);
    assert_non_null(strstr(w.audit_line, "\"action\":\"tier.commit\",\"target\":\"Topic/t/0\""));
    for (int round = 0; round < 2; round++) {
        struct partition_tier x = view_tier(topic_of(&w), 0);
        assert_true(x.version == 1 && x.start == row.start && x.end == row.end);
        assert_true(x.last_epoch == -1 && x.size_bytes == row.size_bytes);
        assert_true(x.objects == row.objects && x.newest_ms == row.newest_ms);
        assert_true(x.oldest_end == row.oldest_end && x.oldest_bytes == row.oldest_bytes);
        assert_true(x.oldest_ms == row.oldest_ms && x.markers_end == row.markers_end);
        assert_int_equal(x.former_start, row.former_start);
        assert_memory_equal(&x.root, &row.root, sizeof x.root);
        assert_int_equal(view_tier(topic_of(&w), 1).version, 0);
        assert_int_equal(view_tier(topic_of(&w), 2).version, 0);
        reload(&w);
    }
    world_close(&w);
}

static void test_a_commit_changes_no_document_or_backup(void **state)
{
    (void)state;
    struct world w;
    struct bytes before = {0}, after = {0};
    open_tiered(&w);
    uint64_t planned = view_of(&w)->version, version = topic_of(&w)->version;
    int64_t updated_ms = topic_of(&w)->updated_ms;
    assert_int_equal(catalogue_save(w.a, &before, NULL), 0);
    w.now_ms += 1000;
    struct request *r = next_row(&w, 0, 10);
    r->tier.store_id = 7;
    send(&w, r, true);
    assert_true(topic_of(&w)->version == version && topic_of(&w)->updated_ms == updated_ms);
    assert_int_equal(catalogue_save(w.a, &after, NULL), 0);
    /* Only the catalogue's version precedes the documents. */
    assert_string_equal(strstr(bytes_cstr(&before), "\"documents\""),
                        strstr(bytes_cstr(&after), "\"documents\""));
    r = world_documents(&w, "[" TIERED(OFF) "]");
    r->if_version = planned;
    cluster_do(&w, r, true);
    bytes_clear(&after);
    assert_int_equal(catalogue_save(w.a, &after, NULL), 0);
    assert_null(strstr(bytes_cstr(&after), "~tier"));
    delete_topic(&w);
    bytes_clear(&after);
    assert_int_equal(catalogue_save(w.a, &after, NULL), 0);
    assert_null(strstr(bytes_cstr(&after), "tier_"));
    bytes_free(&before);
    bytes_free(&after);
    world_close(&w);
}

static void test_repeated_and_invalid_items_are_skipped(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct request *r = next_row(&w, 5, 10), *again = next_row(&w, 5, 10);
    item_of(r)->topic_version--;
    send(&w, r, false);
    send(&w, next_row(&w, -1, 10), false);
    send(&w, next_row(&w, 5, 10), true);
    send(&w, again, false);
    send(&w, next_row(&w, 4, 10), false);
    send(&w, next_row(&w, 5, 9), false);
    send(&w, next_row(&w, 12, 11), false);
    r = next_row(&w, 5, 20);
    item_of(r)->row.version++;
    send(&w, r, false);

    r = next_row(&w, 5, 20); /* an unknown partition does not hold up the other item */
    item_of(r)[1] = item_of(r)[0];
    item_of(r)[0].partition = 2;
    r->tier.n = 2;
    send(&w, r, true);
    r = next_row(&w, 5, 30); /* of two items for a partition, the first counts */
    item_of(r)[1] = item_of(r)[0];
    item_of(r)[1].row.end = 25;
    r->tier.n = 2;
    send(&w, r, true);
    assert_true(view_tier(topic_of(&w), 0).version == 3 && view_tier(topic_of(&w), 0).end == 30);
    world_close(&w);
}

static void test_only_the_current_leader_commits(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct request *r = next_row(&w, 0, 10), *late = next_row(&w, 0, 10);
    int32_t leader = r->tier.sender_id;
    r->tier.sender_epoch++;
    send(&w, r, false);
    r = next_row(&w, 0, 10);
    r->tier.sender_id = 3 - leader;
    r->tier.sender_epoch = cluster_broker_epoch(&w, 3 - leader);
    send(&w, r, false);
    r = next_row(&w, 0, 10);
    item_of(r)->leader_epoch++;
    send(&w, r, false);
    cluster_fence(&w, leader);
    cluster_unfence(&w, leader);
    send(&w, late, false);
    send(&w, next_row(&w, 0, 10), true);
    cluster_fence(&w, 3 - leader);
    assert_int_equal(view_tier(topic_of(&w), 0).end, 10);
    world_close(&w);
}

static struct bytes decided(struct world *w, struct request *r)
{
    struct bytes entry = {0};
    struct result out;
    decide_request(w->a, r, &entry, &out);
    assert_true(entry.n > 0);
    result_free(&out);
    request_free(r);
    return entry;
}

static void open_with_store(struct world *w)
{
    open_tiered(w);
    struct request *r = world_request(w, REQUEST_TIER);
    r->tier.store_id = 1;
    send(w, r, true);
}

/* Applies an entry that was decided earlier, and closes the world. Returns the purge count. */
static size_t finish_with(struct world *w, struct bytes entry, enum err_code code)
{
    struct result out;
    catalogue_apply(w->a, ++w->index, bytes_slice(&entry), NULL, &out, NULL);
    assert_int_equal(out.code, code);
    reload(w);
    size_t purges = view_of(w)->tier_purges_n;
    result_free(&out);
    bytes_free(&entry);
    world_close(w);
    return purges;
}

static void test_conditions_hold_when_the_entry_is_applied(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct bytes entry = decided(&w, next_row(&w, 0, 10));
    cluster_fence(&w, topic_of(&w)->partition[0].leader);
    finish_with(&w, entry, ERR_CONFLICT);

    open_tiered(&w);
    entry = decided(&w, next_row(&w, 0, 10));
    send(&w, next_row(&w, 0, 20), true);
    finish_with(&w, entry, ERR_CONFLICT);

    open_tiered(&w);
    entry = decided(&w, next_row(&w, 0, 10));
    world_must(&w, "[" TIERED(OFF) "]", true);
    finish_with(&w, entry, ERR_CONFLICT);
}

static void test_a_first_row_arrives_during_a_large_decision(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct request *r =
        world_documents(&w, "[" TIERED(",\"key\":{\"required\":true},\"retention\":{\"time\":"
                                       "\"7y\",\"cleanup\":\"compact\"}") "]");
    world_report(&w, "t", 0);
    struct bytes entry = decided(&w, r);
    send(&w, next_row(&w, 0, 10), true);
    finish_with(&w, entry, ERR_CONFLICT);

    open_with_store(&w);
    r = world_request(&w, REQUEST_DELETE);
    r->deletion.kind = DOCUMENT_TOPIC;
    r->name = request_text(r, "t");
    world_report(&w, "t", 0);
    entry = decided(&w, request_accepting(r, "no-grace"));
    send(&w, next_row(&w, 0, 10), true);
    assert_int_equal(finish_with(&w, entry, ERR_OK), 1);
}

static void test_rows_outlive_tiering(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct request *first = next_row(&w, 0, 10);
    send(&w, next_row(&w, 0, 10), true);
    send(&w, removal(&w), false);
    world_must(&w, "[" TIERED(OFF) "]", true);
    assert_false(topic_of(&w)->tiering.on);
    send(&w, next_row(&w, 10, 10), true);
    send(&w, removal(&w), true);
    assert_null(topic_of(&w)->tier);
    send(&w, removal(&w), false);
    send(&w, next_row(&w, 0, 10), false);
    world_must(&w, "[" TIERED(ON) "]", true);
    send(&w, first, false);
    send(&w, next_row(&w, 0, 10), true);
    world_close(&w);
}

static void test_rows_outlive_settings_and_adoption(void **state)
{
    (void)state;
    static const struct view_config on = {{(const uint8_t *)"remote.storage.enable", 21},
                                          {(const uint8_t *)"true", 4}};
    struct world w;
    cluster_open(&w, 2);
    cluster_topic(&w, "t", 2, 2, 0);
    for (size_t n = 1; n != SIZE_MAX; n--) {
        struct request *r = world_request(&w, REQUEST_CONFIG_SET);
        r->name = request_text(r, "t");
        r->topic = (struct request_topic){.config = &on, .config_n = n, .replace_configs = true};
        cluster_do(&w, r, true);
        assert_int_equal(topic_of(&w)->config_n, n);
        send(&w, next_row(&w, 0, 10), true);
    }
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("t", ",\"partitions\":3,\"replicas\":2") "]",
               true);
    assert_int_equal(view_tier(topic_of(&w), 0).version, 2);
    world_close(&w);
}

static void test_a_removed_topic_is_purged(void **state)
{
    (void)state;
    struct world w;
    open_with_store(&w);
    struct topic_id id = topic_of(&w)->id;
    world_must(&w, "[" GRACE "]", true);
    send(&w, next_row(&w, 0, 10), true);
    struct request *r = next_row(&w, 0, 20);
    struct result kept = world_delete(&w, DOCUMENT_TOPIC, "t", "loses-records");
    assert_int_equal(kept.code, ERR_OK);
    result_free(&kept);
    send(&w, r, true);
    assert_true(topic_of(&w)->kept_until_ms && view_of(&w)->tier_purges_n == 0);
    struct request *late = next_row(&w, 0, 30);
    w.now_ms += 7200000;
    r = world_request(&w, REQUEST_EXPIRE);
    int64_t removed_ms = r->now_ms;
    cluster_do(&w, r, true);
    send(&w, late, false);
    reload(&w);
    assert_int_equal(view_of(&w)->tier_purges_n, 1);
    assert_memory_equal(&view_of(&w)->tier_purge->topic, &id, sizeof id);
    assert_int_equal(view_of(&w)->tier_purge->removed_ms, removed_ms);
    for (int round = 0; round < 2; round++) {
        r = world_request(&w, REQUEST_TIER);
        r->tier = (struct request_tier){.purged = &id, .purged_n = 1};
        send(&w, r, round == 0);
        assert_int_equal(view_of(&w)->tier_purges_n, 0);
    }
    world_close(&w);
}

/* Earlier releases keep the purge when a resync brings the topic back. */
static void test_the_purge_of_a_live_topic_is_dropped(void **state)
{
    (void)state;
    struct world w;
    struct facts facts = {0};
    open_with_store(&w);
    struct request *r = world_request(&w, REQUEST_TIER);
    const struct topic_id ids[] = {topic_of(&w)->id, {{1}}};
    for (size_t i = 0; i < 2; i++) {
        struct row purge = tier_purge_row(&ids[i], 1, &r->arena);
        facts_put_any(&facts, &purge);
    }
    world_commit(&w, &facts);
    facts_free(&facts);
    send(&w, r, true);
    assert_int_equal(view_of(&w)->tier_purges_n, 1);
    assert_memory_equal(&view_of(&w)->tier_purge->topic, &ids[1], sizeof *ids);
    world_close(&w);
}

static void test_uploads_without_a_row_are_purged(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w); /* without a store, nothing was uploaded and no node could purge */
    delete_topic(&w);
    assert_int_equal(view_of(&w)->tier_purges_n, 0);
    world_close(&w);
    open_with_store(&w);
    delete_topic(&w);
    assert_int_equal(view_of(&w)->tier_purges_n, 1);
    world_must(&w, "[" TIERED(ON) "]", true);
    world_must(&w, "[" TIERED(OFF) "]", true);
    reload(&w);
    delete_topic(&w);
    assert_int_equal(view_of(&w)->tier_purges_n, 2);
    world_must(&w, "[" TIERED(OFF) "]", true);
    delete_topic(&w);
    assert_int_equal(view_of(&w)->tier_purges_n, 2);
    world_close(&w);
}

static void test_the_first_store_id_stays(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    for (uint64_t id = INT64_MAX; id >= INT64_MAX - 1; id--) {
        struct request *r = world_request(&w, REQUEST_TIER);
        r->tier.store_id = id;
        send(&w, r, id == INT64_MAX);
    }
    send(&w, next_row(&w, 0, 10), true);

    const struct recover_node survivor = {.id = 1};
    const struct recovery recovery = {.survivor = &survivor, .survivors_n = 1, .first_voter = 1};
    struct request *r = world_request(&w, REQUEST_RECOVER);
    struct bytes line = {0};
    assert_int_equal(recover_catalogue(w.a, &recovery, r, &line, NULL), 0);
    reload(&w);
    assert_true(view_of(&w)->tier_store_id == INT64_MAX && view_tier(topic_of(&w), 0).end == 10);
    request_free(r);
    bytes_free(&line);
    world_close(&w);
}

static void test_a_recovery_takes_rows_from_the_store(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    send(&w, next_row(&w, 0, 10), true);
    const struct recover_replica log = {.topic = topic_of(&w)->id, .end = 10};
    const struct recover_node survivor = {topic_of(&w)->partition[0].leader, &log, 1};
    const struct recover_tier found = {
        log, {.version = 9, .end = 30, .root = {.size_bytes = 1, .leader_epoch = 5000000}}};
    const struct recovery recovery = {.survivor = &survivor,
                                      .survivors_n = 1,
                                      .first_voter = survivor.id,
                                      .awaits_restore = true,
                                      .tier = &found,
                                      .tiers_n = 1};
    struct request *r = world_request(&w, REQUEST_RECOVER);
    struct bytes line = {0};
    assert_int_equal(recover_catalogue(w.a, &recovery, r, &line, NULL), 0);
    reload(&w);
    struct partition_history history = view_history(topic_of(&w), 0);
    assert_true(view_tier(topic_of(&w), 0).version == 9 && view_tier(topic_of(&w), 0).end == 30);
    assert_true(topic_of(&w)->partition[0].leader_epoch > found.row.root.leader_epoch);
    assert_true(history.refilling && history.change[history.n - 1].offset == 30);
    request_free(r);
    bytes_free(&line);
    world_close(&w);
}

static void test_commits_during_a_restore_with_access_control(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    struct request *r = world_request(&w, REQUEST_ACCESS);
    struct slice accept = SLICE_LIT("no-administrator");
    r->access.enforce = true;
    r->accept = (struct name_list){&accept, 1};
    cluster_do(&w, r, true);
    r = world_request(&w, REQUEST_RESTORE);
    r->restore = (struct request_restore){.step = RESTORE_STEP_BEGIN, .backup_id = SLICE_LIT("b")};
    cluster_do(&w, r, true);
    assert_true(view_of(&w)->access && view_of(&w)->restore == RESTORE_BESIDE);
    r = next_row(&w, 0, 10);
    r->principal = SLICE_LIT("node");
    send(&w, r, true);
    world_close(&w);
}

static void expect_deletion_loses(struct world *w, const char *records)
{
    struct result out = world_delete(w, DOCUMENT_TOPIC, "t", NULL);
    assert_int_equal(out.violations.n, 1);
    if (!strstr(out.violations.item[0].detail, records))
        fail_msg("%s", out.violations.item[0].detail);
    result_free(&out);
}

static void test_guards_count_tiered_records(void **state)
{
    (void)state;
    struct world w;
    open_tiered(&w);
    send(&w, next_row(&w, 2, 10), true);
    world_report(&w, "t", 0); /* the local logs begin and end at 10 */
    expect_deletion_loses(&w, "holds up to 8 records");
    world_report(&w, "t", 5);
    expect_deletion_loses(&w, "holds up to 18 records");
    catalogue_set_report(w.a, &(struct report){.made_at_ms = w.now_ms + 1000});
    expect_deletion_loses(&w, "is assumed to hold records");
    world_report(&w, "t", 0);
    world_refused(&w, "[" TIERED(",\"retention\":{\"time\":\"7y\",\"bytes\":799}") "]",
                  "loses-records", "/documents/0/retention/bytes");

    static const int64_t offset = 6;
    struct request *r = world_request(&w, REQUEST_CUT);
    r->name = request_text(r, "t");
    r->cut = (struct request_cut){&offset, 1};
    world_report(&w, "t", 0);
    struct result out = world_do(&w, r);
    assert_int_equal(out.violations.n, 1);
    assert_non_null(strstr(out.violations.item[0].detail, "up to 4 records"));
    result_free(&out);

    world_must(&w, "[" TIERED(OFF) "]", true);
    struct request *compact =
        world_documents(&w, "[" TIERED(",\"key\":{\"required\":true},\"retention\":{\"time\":"
                                       "\"7y\",\"cleanup\":\"compact\"}") "]");
    out = world_do(&w, compact);
    assert_non_null(strstr(bytes_cstr(&out.body), "\"tiering.compacted\""));
    result_free(&out);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_field_is_kept),
        cmocka_unit_test(test_a_commit_changes_no_document_or_backup),
        cmocka_unit_test(test_repeated_and_invalid_items_are_skipped),
        cmocka_unit_test(test_only_the_current_leader_commits),
        cmocka_unit_test(test_conditions_hold_when_the_entry_is_applied),
        cmocka_unit_test(test_a_first_row_arrives_during_a_large_decision),
        cmocka_unit_test(test_rows_outlive_tiering),
        cmocka_unit_test(test_rows_outlive_settings_and_adoption),
        cmocka_unit_test(test_a_removed_topic_is_purged),
        cmocka_unit_test(test_the_purge_of_a_live_topic_is_dropped),
        cmocka_unit_test(test_uploads_without_a_row_are_purged),
        cmocka_unit_test(test_the_first_store_id_stays),
        cmocka_unit_test(test_a_recovery_takes_rows_from_the_store),
        cmocka_unit_test(test_commits_during_a_restore_with_access_control),
        cmocka_unit_test(test_guards_count_tiered_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
