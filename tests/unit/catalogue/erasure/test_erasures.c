/* Erasures: their ranges, who may request them, when they are done, and their way through lists,
 * restores and standbys. test_archive.c and test_site_copy.c have them in random histories. */
#include "../sites.h"

#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_site.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/restore/archive.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define MEMBERS(team, who) "{\"kind\":\"Team\",\"name\":\"" team "\",\"members\":[" who "]}"
#define POLICY(rule)       "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"a\"," rule "}]"
#define TOPIC(partitions)  BYTES_TOPIC("a", ",\"replicas\":1,\"partitions\":" partitions)

enum { TIME_MS = 5000 }; /* of all records */

static const struct view *view_of(struct world *w)
{
    return cat_view(w->b);
}

static const struct view_topic *topic(struct world *w, const char *name)
{
    return view_topic_row(view_of(w), slice_str(name));
}

static void add_topic(struct world *w)
{
    world_must(w, "[" MEMBERS("t", "\"ann\",\"bob\"") "," TOPIC("2") "]", true);
}

static int open_world(void **state)
{
    struct world *w = *state = test_calloc(1, sizeof *w);
    cluster_open(w, 2);
    add_topic(w);
    return 0;
}

static int close_world(void **state)
{
    world_close(*state);
    test_free(*state);
    return 0;
}

#define WORLD(test) cmocka_unit_test_setup_teardown(test, open_world, close_world)

/* n ranges of `length` offsets in partition 0, with one offset between them; the end is 1000. */
static struct request *ranges(struct world *w, enum request_kind kind, int64_t first,
                              int64_t length, size_t n)
{
    struct request *r = accepting(world_request(w, kind));
    struct erased_range *range = arena_zalloc(&r->arena, n + 1, sizeof *range);
    struct erasure_partition *p = arena_zalloc(&r->arena, 1, sizeof *p);
    struct erasure_topic *t = arena_zalloc(&r->arena, 1, sizeof *t);
    for (size_t i = 0; i < n; i++, first += length + 1)
        range[i] = (struct erased_range){.first = first,
                                         .last = first + length - 1,
                                         .leader_epoch = 3,
                                         .min_timestamp = TIME_MS,
                                         .max_timestamp = TIME_MS};
    *p = (struct erasure_partition){
        .end = 1000, .records = (int64_t)n * length, .range = range, .range_n = n};
    *t = (struct erasure_topic){.id = topic(w, "a")->id, .partition = p, .partitions_n = 1};
    r->erasure = (struct request_erasure){
        .reference = SLICE_LIT("DSR-1"), .has_digest = true, .topic = t, .topics_n = 1, .id = 1};
    memset(r->erasure.digest, 0xab, sizeof r->erasure.digest);
    return r;
}

static struct request *erase(struct world *w, int64_t first, int64_t last)
{
    return ranges(w, REQUEST_ERASE, first, last - first + 1, 1);
}

static struct request *forwarded(struct request *r)
{
    struct bytes encoded = {0};
    struct request *back;
    request_encode(r, &encoded);
    request_free(r);
    assert_int_equal(request_decode(bytes_slice(&encoded), &back, NULL), 0);
    bytes_free(&encoded);
    return back;
}

static bool contains(const struct partition_erasures *e, int64_t offset, int32_t epoch,
                     int64_t time_ms)
{
    return erasures_contain(e, &(struct record_identity){
                                   .offset = offset, .leader_epoch = epoch, .timestamp = time_ms});
}

static bool is_erased(struct world *w, int64_t offset)
{
    return contains(view_erased(topic(w, "a"), 0), offset, 3, TIME_MS);
}

static void confirm(struct world *w, int32_t node)
{
    for (enum erasure_part part = ERASURE_LOGS; part < ERASURE_PARTS; part++)
        sites_try(w, forwarded(erasure_confirmation(w, node, part)));
}

static void search(struct world *w, int64_t id, bool changed)
{
    struct request *r = world_request(w, REQUEST_ERASURE_EXTEND);
    r->erasure.id = id;
    r->erasure.sequence = view_erasure_by_id(view_of(w), id)->sequence;
    cluster_do(w, forwarded(r), changed);
}

static void finish(struct world *w, bool changed)
{
    cluster_do(w, world_request(w, REQUEST_ERASURE_FINISH), changed);
}

static void complete(struct world *w, int64_t id)
{
    for (size_t i = 0; i < view_of(w)->nodes_n; i++)
        confirm(w, view_of(w)->node[i].id);
    search(w, id, true);
    finish(w, true);
}

static enum erasure_state state_of(struct world *w, int64_t id)
{
    return view_erasure_state(view_of(w), view_erasure_by_id(view_of(w), id));
}

static void waits_for(struct world *w, int64_t id, const char *wanted)
{
    struct bytes text = {0};
    erasure_describe_waiting(view_of(w), view_erasure_by_id(view_of(w), id), &text);
    assert_string_equal(bytes_cstr(&text), wanted);
    bytes_free(&text);
}

static void violates(struct world *w, struct request *r, const char *code)
{
    struct result out = world_do(w, r);
    assert_int_equal(out.violations.n, 1);
    assert_string_equal(out.violations.item[0].code, code);
    result_free(&out);
}

static void reload(struct world *w)
{
    struct bytes image = {0};
    catalogue_snapshot(w->a, &image);
    assert_int_equal(catalogue_restore(w->b, bytes_slice(&image), NULL), 0);
    bytes_free(&image);
}

/* ---- ranges ---- */

static void overlapping_ranges_agree_with_a_model(void **state)
{
    enum { OFFSETS = 120, EPOCHS = 3 };
    struct world *w = *state;
    bool model[OFFSETS][EPOCHS] = {0};
    for (int round = 0; round < 30; round++) {
        int64_t first = pick(w, 100), length = 1 + pick(w, round % 5 ? 3 : 20);
        struct request *r =
            ranges(w, round % 3 ? REQUEST_ERASURE_EXTEND : REQUEST_ERASE, first, length, 1);
        int32_t epoch = (int32_t)pick(w, EPOCHS);
        ((struct erased_range *)r->erasure.topic->partition->range)->leader_epoch = epoch;
        sites_try(w, forwarded(r));
        while (length--)
            model[first + length][epoch] = true;
        if (round % 7 == 0)
            reload(w);
        const struct partition_erasures *e = view_erased(topic(w, "a"), 0);
        assert_int_equal(e->sequence, view_erasure_sequence(view_of(w)));
        for (int32_t k = 0; k < EPOCHS; k++)
            for (int64_t i = 0; i + 1 < OFFSETS; i++) {
                assert_int_equal(contains(e, i, k, -1), model[i][k]);
                assert_int_equal(erasures_overlap(e, i, i + 1, k), model[i][k] || model[i + 1][k]);
            }
    }
    assert_null(view_erased(topic(w, "a"), 1));
}

static void a_topic_changes_in_the_view_but_keeps_its_version(void **state)
{
    struct world *w = *state;
    const struct view *before = catalogue_view(w->b);
    const struct view_topic *old, *now;
    cluster_do(w, erase(w, 5, 6), true);
    struct view_diff diff = {.old = before, .now = view_of(w)};
    assert_true(view_diff_next(&diff, &old, &now));
    assert_true(!old->erasures && now->erasures && old->version == now->version);
    view_unref(before);

    before = catalogue_view(w->b);
    confirm(w, 1);
    diff = (struct view_diff){.old = before, .now = view_of(w)};
    assert_false(view_diff_next(&diff, &old, &now));
    struct request *r = world_documents(w, "[" TEAM("u") "]");
    r->if_version = before->version - 1;
    cluster_do(w, r, true);
    view_unref(before);
}

static void ranges_follow_their_topic_and_no_namesake(void **state)
{
    struct world *w = *state;
    cluster_do(w, erase(w, 5, 6), true);
    world_must(w, POLICY("\"deletion\":{\"grace\":\"1h\"}"), true);
    cluster_do(w, named(w, REQUEST_DELETE, "a", NULL, NULL), true);
    assert_true(contains(view_erased(topic(w, "~a"), 0), 5, 3, TIME_MS));
    cluster_do(w, named(w, REQUEST_UNDELETE, "a", NULL, NULL), true);
    cluster_do(w, accepting(world_documents(w, "[" TOPIC("3") "]")), true);
    assert_true(is_erased(w, 6) && !view_erased(topic(w, "a"), 2));

    struct request *late = erase(w, 9, 9);
    cluster_do(w, named(w, REQUEST_DELETE, "a", NULL, NULL), true);
    w->now_ms += 7200000;
    cluster_do(w, world_request(w, REQUEST_EXPIRE), true);
    world_must(w, "[" TOPIC("2") "]", true);
    cluster_do(w, late, true); /* backups may have the records of the former topic */
    reload(w);
    assert_null(topic(w, "a")->erasures);
    assert_int_equal(view_erasures_n(view_of(w)), 2);
}

static void a_repeated_extension_counts_once(void **state)
{
    struct world *w = *state;
    cluster_do(w, erase(w, 5, 6), true);
    cluster_do(w, ranges(w, REQUEST_ERASURE_EXTEND, 9, 1, 1), true);
    cluster_do(w, ranges(w, REQUEST_ERASURE_EXTEND, 9, 1, 1), false);
    assert_int_equal(view_erasure_at(view_of(w), 0)->records, 3);
    for (int i = 0; i < 2; i++) {
        struct request *damage = ranges(w, REQUEST_ERASURE_EXTEND, 0, 0, 0);
        damage->erasure.gap = &(struct erasure_gap){SLICE_LIT("a"), 0, SLICE_LIT("damaged"), 0};
        damage->erasure.gaps_n = 1;
        cluster_do(w, damage, i == 0);
    }
    int64_t sequence = view_erasure_sequence(view_of(w));
    struct request *r = ranges(w, REQUEST_ERASURE_EXTEND, 0, 0, 0);
    r->erasure.if_sequence = sequence;
    cluster_do(w, forwarded(r), true);
    assert_true(view_erased(topic(w, "a"), 0)->sequence > sequence);
    r = ranges(w, REQUEST_ERASURE_EXTEND, 0, 0, 0);
    r->erasure.if_sequence = sequence;
    cluster_refused(w, r, ERR_CONFLICT, "state.moved");
}

static void a_large_erasure_is_made_in_steps(void **state)
{
    enum { STEPS = 3, SPAN = 2 * ERASURE_STEP_RANGES_MAX };
    struct world *w = *state;
    size_t size_bytes = catalogue_size_bytes(w->a);
    w->check = false;
    cluster_refused(w, ranges(w, REQUEST_ERASE, 0, 1, ERASURE_STEP_RANGES_MAX + 1), ERR_LIMIT,
                    "erasure.too-large");
    for (int64_t i = 0; i < STEPS; i++)
        cluster_do(w,
                   ranges(w, i ? REQUEST_ERASURE_EXTEND : REQUEST_ERASE, i * SPAN, 1,
                          ERASURE_STEP_RANGES_MAX),
                   true);
    assert_true(is_erased(w, STEPS * SPAN - 2) && !is_erased(w, STEPS * SPAN - 3));
    assert_in_range(catalogue_size_bytes(w->a) - size_bytes, 1,
                    STEPS * ERASURE_STEP_RANGES_MAX * 9);
}

static void invalid_requests_change_nothing(void **state)
{
    struct world *w = *state;
    cluster_refused(w, erase(w, 6, 4), ERR_INVALID, "erasure.invalid");
    struct request *r = erase(w, 5, 6);
    ((struct erasure_partition *)r->erasure.topic->partition)->partition = 2;
    cluster_refused(w, r, ERR_INVALID, "erasure.invalid");
    r = erase(w, 5, 6);
    r->erasure.reference = SLICE_LIT("two\nlines");
    cluster_refused(w, r, ERR_INVALID, "erasure.invalid");
    r = erase(w, 5, 6);
    ((struct erasure_topic *)r->erasure.topic)->id.bytes[0]++;
    cluster_refused(w, r, ERR_NOT_FOUND, "topic.unknown");
    cluster_refused(w, ranges(w, REQUEST_ERASURE_EXTEND, 1, 1, 1), ERR_NOT_FOUND,
                    "erasure.unknown");
    cluster_do(w, erasure_confirmation(w, 1, ERASURE_LOGS), false);
    r = erase(w, 5, 6);
    r->dry_run = true;
    struct result out = world_do(w, r);
    assert_non_null(strstr(bytes_cstr(&out.body), "\"name\":\"a\",\"partitions\":1,\"records\":2"));
    result_free(&out);
    assert_int_equal(view_erasure_sequence(view_of(w)), 0);
}

/* ---- who may ---- */

static struct request *by(struct request *r, const char *who, const char *approver, int32_t change)
{
    r->principal = slice_str(who);
    r->owner_checked = true;
    r->call = SLICE_LIT("the call");
    if (approver)
        r->consent = (struct consent){.change = change, .principal = slice_str(approver)};
    return r;
}

static void it_needs_the_team_and_both_guards(void **state)
{
    static const struct erasure_gap gap = {.topic = {(const uint8_t *)"a", 1}, .partition = 1};
    struct slice guards[] = {SLICE_LIT("loses-records"), SLICE_LIT("incomplete")};
    struct world *w = *state;
    violates(w, by(erase(w, 5, 6), "eve", NULL, 0), "owner.required");
    for (size_t accepted = 0; accepted <= 2; accepted++) {
        struct request *r = by(erase(w, 5, 6), "ann", NULL, 0);
        r->accept = (struct name_list){guards, accepted};
        r->erasure.gap = &gap;
        r->erasure.gaps_n = accepted > 0;
        if (accepted < 2)
            violates(w, r, accepted ? "incomplete" : "loses-records");
        else
            cluster_do(w, r, true);
    }
    assert_non_null(strstr(w->audit_line, "\"accepted\":[\"incomplete\",\"loses-records\"]"));
    assert_int_equal(view_erasure_at(view_of(w), 0)->gaps_n, 1);
}

static void a_policy_demands_a_second_person(void **state)
{
    struct world *w = *state;
    world_must(w, POLICY("\"deletion\":{\"approval\":true}"), true);
    cluster_do(w, by(erase(w, 5, 6), "ann", NULL, 0), true);
    assert_int_equal(view_erasures_n(view_of(w)), 0);
    assert_true(slice_eq_str(view_change_at(view_of(w), 0)->summary,
                             "erase 2 records of a, reference DSR-1"));
    cluster_refused(w, by(erase(w, 5, 6), "ann", "ann", 1), ERR_DENIED, "change.other-person");
    cluster_refused(w, by(erase(w, 5, 7), "ann", "bob", 1), ERR_CONFLICT, "change.stale");
    struct request *r = by(erase(w, 5, 6), "ann", "bob", 1);
    ((struct erasure_partition *)r->erasure.topic->partition)->end = 2000;
    cluster_do(w, r, true);
    assert_int_equal(view_changes_n(view_of(w)), 0);
    for (int i = 0; i < 2; i++) {
        assert_non_null(strstr(w->audit_line, i ? "\"erasure.done\"" : "\"erasure.begun\""));
        assert_non_null(strstr(w->audit_line,
                               "\"reference\":\"DSR-1\",\"by\":\"subject\",\"requester\":\"ann\","
                               "\"approver\":\"bob\",\"records\":2,\"topics\":[{\"name\":\"a\""));
        assert_null(strstr(w->audit_line, "abab"));
        if (i == 0)
            complete(w, 1);
    }
}

static void only_young_records_override_retention_min(void **state)
{
    struct world *w = *state;
    world_must(w, POLICY("\"retention\":{\"min\":\"1h\"}"), true);
    cluster_do(w, by(erase(w, 5, 6), "ann", NULL, 0), true);
    assert_true(is_erased(w, 5) && view_changes_n(view_of(w)) == 0);
    struct request *r = by(erase(w, 8, 8), "ann", NULL, 0);
    ((struct erased_range *)r->erasure.topic->partition->range)->max_timestamp = w->now_ms - 1000;
    cluster_do(w, r, true);
    r = by(erase(w, 8, 8), "ann", NULL, 0);
    r->erasure.more_records = 1;
    cluster_do(w, r, true);
    assert_true(!is_erased(w, 8) && view_changes_n(view_of(w)) == 2);
}

/* ---- when it is done ---- */

static void it_is_done_after_every_part_and_a_clean_search(void **state)
{
    struct world *w = *state;
    cluster_do(w, erase(w, 5, 6), true);
    confirm(w, 1);
    cluster_do(w, erasure_confirmation(w, 2, ERASURE_TIER), true);
    cluster_do(w, erasure_confirmation(w, 2, ERASURE_TIER), false);
    waits_for(w, 1, "node 2 (logs, attachments, ledger, index)");
    search(w, 1, false);
    confirm(w, 2);
    assert_int_equal(state_of(w, 1), ERASURE_CHECKING);
    finish(w, false);

    struct request *outdated = world_request(w, REQUEST_ERASURE_EXTEND);
    outdated->erasure =
        (struct request_erasure){.id = 1, .sequence = view_erasure_sequence(view_of(w))};
    cluster_do(w, ranges(w, REQUEST_ERASURE_EXTEND, 9, 1, 1), true);
    assert_int_equal(state_of(w, 1), ERASURE_REMOVING);
    confirm(w, 1);
    confirm(w, 2);
    cluster_do(w, outdated, false);
    search(w, 1, true);
    struct request *withdrawal = erasure_confirmation(w, 2, ERASURE_LOGS);
    withdrawal->erasure.sequence = 0;
    cluster_do(w, withdrawal, true);
    finish(w, false);
    confirm(w, 2);
    finish(w, true);
    reload(w);
    assert_true(state_of(w, 1) == ERASURE_DONE && !view_pending_erasure(view_of(w), 0));

    cluster_do(w, ranges(w, REQUEST_ERASURE_EXTEND, 20, 1, 1), true);
    assert_true(state_of(w, 1) == ERASURE_REMOVING && view_pending_erasure(view_of(w), 0));
}

static void nodes_restart_arrive_and_leave(void **state)
{
    struct world *w = *state;
    cluster_do(w, erase(w, 5, 6), true);
    confirm(w, 1);
    confirm(w, 2);
    search(w, 1, true);
    struct request *late = erasure_confirmation(w, 2, ERASURE_LOGS);
    cluster_do(w, cluster_register(w, 2, false), true);
    cluster_refused(w, late, ERR_CONFLICT, "broker-epoch");
    cluster_do(w, cluster_register(w, 3, true), true);
    waits_for(w, 1, "node 2 (down), node 3 (down)");
    confirm(w, 2);
    finish(w, false);
    struct request *r = cluster_about(w, REQUEST_NODE_ROLE, 3);
    r->node.role = SLICE_LIT("observer");
    sites_try(w, r);
    cluster_do(w, cluster_about(w, REQUEST_NODE_REMOVE, 3), true);
    finish(w, true);
    cluster_do(w, cluster_register(w, 2, true), true);
    assert_int_equal(state_of(w, 1), ERASURE_DONE);
}

static void a_new_step_is_above_what_a_node_has_confirmed(void **state)
{
    struct world *w = *state;
    cluster_do(w, erase(w, 5, 6), true);
    struct request *r = erasure_confirmation(w, 1, ERASURE_LOGS);
    int64_t ahead = r->erasure.sequence += 1000000;
    cluster_do(w, r, true);
    cluster_do(w, erase(w, 8, 8), true);
    assert_int_equal(view_erasure_sequence(view_of(w)), ahead + 1);
}

/* ---- lists and restores ---- */

static struct bytes exported(struct world *w)
{
    struct bytes text = {0};
    view_erasures_write(view_of(w), &text);
    return text;
}

static struct request *import(struct world *w, struct bytes *list)
{
    struct request *r = world_request(w, REQUEST_ERASURE_IMPORT);
    r->erasure.list = arena_copy(&r->arena, bytes_slice(list));
    return r;
}

static void a_list_survives_pieces_and_damage(void **state)
{
    struct world *w = *state;
    struct erasure_list *list = erasure_list_new(), *again = erasure_list_new();
    struct erasure_cursor at = {0};
    struct bytes piece = {0};
    cluster_do(w, erase(w, 5, 6), true);
    struct bytes small = exported(w);
    cluster_do(w, ranges(w, REQUEST_ERASURE_EXTEND, 100, 1, 12000), true);
    cluster_do(w, erase(w, 8, 8), true);
    struct bytes text = exported(w);
    assert_int_equal(erasure_list_read(list, bytes_slice(&text), NULL), 0);
    assert_int_equal(erasure_list_read(list, bytes_slice(&small), NULL), 0);
    assert_true(erasure_list_n(list) == 2 && erasure_list_at(list, 0)->steps == 2);
    int pieces = 0;
    for (; erasure_list_write_piece(list, &at, &piece); bytes_clear(&piece), pieces++)
        assert_int_equal(erasure_list_read(again, bytes_slice(&piece), NULL), 0);
    assert_int_equal(pieces, 2);
    erasure_list_write(again, &piece);
    assert_true(slice_eq(bytes_slice(&piece), bytes_slice(&text)));
    cluster_do(w, import(w, &text), false);
    w->check = false;
    for (size_t i = 0; i < small.n; i++) {
        uint8_t was = small.p[i];
        small.p[i] = (uint8_t) "019-\"[{}],a"[pick(w, 11)];
        sites_try(w, import(w, &small));
        small.p[i] = was;
    }
    catalogue_check_invariants(w->a);
    erasure_list_free(list);
    erasure_list_free(again);
    bytes_free(&piece);
    bytes_free(&small);
    bytes_free(&text);
}

/* Restores partition 0 up to offset 50 into a new world. */
static void restore(struct world *to, struct bytes *saved, struct bytes *list)
{
    struct bytes body = {0};
    struct archive *a;
    cluster_open(to, 1);
    to->random = 77;
    assert_int_equal(archive_open(bytes_slice(saved), to->now_ms, &a, NULL), 0);
    archive_set_ends(a, SLICE_LIT("a"), (const int64_t[]){50}, 1);
    archive_select(a, &(struct archive_selection){0});
    struct request *r = world_request(to, REQUEST_RESTORE);
    r->restore = (struct request_restore){.step = RESTORE_STEP_BEGIN,
                                          .backup_id = SLICE_LIT("b"),
                                          .exclusive = true,
                                          .units = SLICE_NULL};
    cluster_do(to, r, true);
    for (enum archive_piece kind; (kind = archive_next(a, &body)) != ARCHIVE_END;) {
        if (kind != ARCHIVE_STATE)
            continue;
        r = world_request(to, REQUEST_RESTORE);
        r->restore.step = RESTORE_STEP_UNITS;
        r->restore.units = bytes_slice(&body);
        sites_try(to, r);
    }
    if (list)
        cluster_do(to, import(to, list), true);
    cluster_do(to, world_request(to, REQUEST_RESTORE), true);
    archive_free(a);
    bytes_free(&body);
}

static const struct erasure_partition *bound(struct world *w, int64_t id)
{
    return erasure_partition_of(
        erasure_topic_by_id(view_erasure_by_id(view_of(w), id), &topic(w, "a")->id), 0);
}

static void a_restore_binds_erasures_below_the_restored_end(void **state)
{
    struct world *w = *state, to;
    struct bytes saved = {0};
    cluster_do(w, erase(w, 5, 6), true);
    complete(w, 1);
    cluster_do(w, erase(w, 48, 52), true);
    assert_int_equal(catalogue_save(w->a, &saved, NULL), 0);
    cluster_do(w, erase(w, 20, 20), true);
    complete(w, 3);
    struct bytes list = exported(w);
    restore(&to, &saved, &list);
    assert_true(state_of(&to, 1) == ERASURE_DONE && state_of(&to, 3) == ERASURE_DONE);
    assert_true(bound(&to, 1)->end == 50 && bound(&to, 1)->range_n == 0);
    assert_int_equal(state_of(&to, 2), ERASURE_REMOVING);
    assert_int_equal(view_erasure_by_id(view_of(&to), 2)->records, 5);
    const struct partition_erasures *e = view_erased(topic(&to, "a"), 0);
    assert_true(contains(e, 49, 900, TIME_MS));
    assert_false(contains(e, 49, 900, TIME_MS + 1) || contains(e, 50, 900, TIME_MS));
    cluster_do(&to, import(&to, &list), false);
    cluster_do(&to, erase(&to, 1, 1), true);
    assert_int_equal(view_erasure_at(view_of(&to), 3)->id, 4);
    world_close(&to);
    bytes_free(&saved);
    bytes_free(&list);
}

static void a_list_after_a_restore_erases_again_and_needs_approval(void **state)
{
    struct world *w = *state, to;
    struct bytes saved = {0};
    assert_int_equal(catalogue_save(w->a, &saved, NULL), 0);
    assert_null(strstr(bytes_cstr(&saved), "erasure"));
    cluster_do(w, erase(w, 5, 6), true);
    complete(w, 1);
    struct bytes list = exported(w);
    restore(&to, &saved, NULL);
    cluster_do(&to, erase(&to, 30, 30), true);
    world_must(&to, POLICY("\"deletion\":{\"approval\":true}"), true);
    cluster_refused(&to, by(import(&to, &list), "ann", NULL, 0), ERR_DENIED, "access.denied");
    for (int approved = 0; approved < 2; approved++) {
        struct request *r = by(import(&to, &list), "root", approved ? "bob" : NULL, 1);
        r->owner_checked = false;
        cluster_do(&to, r, true);
        assert_int_equal(is_erased(&to, 5), approved);
    }
    assert_int_equal(state_of(&to, 2), ERASURE_REMOVING); /* its ID was taken */
    world_close(&to);
    bytes_free(&saved);
    bytes_free(&list);
}

/* ---- a standby ---- */

static void the_primary_waits_for_the_standby(void **state)
{
    struct world *a = *state, *b = a + 1;
    add_topic(a);
    (void)sites_copy(a, b);
    b->now_ms += 5000000;
    cluster_refused(b, erase(b, 5, 6), ERR_CONFLICT, "site.standby");
    cluster_do(a, erase(a, 5, 6), true);
    for (int32_t node = 1; node <= 3; node++)
        confirm(a, node);
    search(a, 1, true);
    sites_exchange_erasures(a, b); /* it has no copy of the erasure */
    finish(a, false);
    (void)sites_copy(a, b);
    assert_true(is_erased(b, 5));
    assert_true(view_erasure_sequence(view_of(b)) > view_erasure_sequence(view_of(a)));
    sites_exchange_erasures(a, b); /* its node has not confirmed */
    finish(a, false);
    confirm(b, 1);
    waits_for(b, 1, "the primary");
    cluster_do(a, erase(a, 8, 8), true);
    sites_exchange_erasures(a, b);
    assert_int_equal(view_erasure_standby_confirmed(view_of(a)),
                     view_erasure_sequence(view_of(a)) - 1);
    finish(a, true);
    (void)sites_copy(a, b);
    assert_true(state_of(b, 1) == ERASURE_DONE && state_of(b, 2) == ERASURE_REMOVING);
}

static void a_copy_of_a_lost_history_confirms_nothing(void **state)
{
    struct world *a = *state, *b = a + 1;
    add_topic(a);
    (void)sites_copy(a, b);
    struct bytes image = {0};
    catalogue_snapshot(a->a, &image);
    cluster_topic(a, "lost", 1, 1, 0);
    (void)sites_copy(a, b);
    sites_put_back(a, bytes_slice(&image));
    bytes_free(&image);
    cluster_do(a, erase(a, 5, 6), true); /* in the version that the standby has */
    sites_exchange_erasures(a, b);
    assert_true(view_erasure_standby_confirmed(view_of(a)) < view_erasure_sequence(view_of(a)));
}

static void a_page_from_an_older_view_skips_no_erasure(void **state)
{
    struct world *a = *state;
    add_topic(a);
    for (int i = 0; i < 55; i++)
        cluster_do(a, erase(a, i, i), true);
    const struct view *older = view_ref(view_of(a));
    cluster_do(a, erase(a, 60, 60), true);
    const struct view *asked[] = {view_of(a), older, view_of(a)};
    struct bytes page[3] = {0};
    struct erasure_updates got = {0};
    for (int i = 0; i < 3; i++) {
        erasure_site_write_updates(asked[i], got.cursor, &page[i]);
        assert_true(erasure_site_read_updates(bytes_slice(&page[i]), &got));
        assert_true(got.list.n > 0);
    }
    assert_true(got.is_last);
    for (int i = 0; i < 3; i++)
        bytes_free(&page[i]);
    view_unref(older);
}

static void a_failover_loses_no_erasure_and_reuses_no_id(void **state)
{
    struct world *a = *state, *b = a + 1;
    add_topic(a);
    cluster_do(a, erase(a, 5, 6), true);
    (void)sites_copy(a, b);
    cluster_do(a, ranges(a, REQUEST_ERASURE_EXTEND, 9, 1, 1), true);
    cluster_do(a, erase(a, 20, 20), true);
    sites_fail_over(b);
    cluster_do(b, erase(b, 30, 30), true);
    assert_int_equal(view_erasure_at(view_of(b), 1)->id, 10002);
    sites_resync(a, b);
    (void)sites_copy(b, a);
    assert_true(is_erased(a, 9) && is_erased(a, 20) && is_erased(a, 30) && !is_erased(b, 20));
    sites_exchange_erasures(b, a);
    assert_true(is_erased(b, 9) && is_erased(b, 20));
    assert_int_equal(view_erasure_by_id(view_of(b), 2)->records, 1);
    assert_int_equal(full_of(view_of(a))->parts.erasures->surplus_n, 0);
    sites_compare(b, a);
}

static void a_deposed_site_offers_what_is_not_done(void **state)
{
    struct world *a = *state, *b = a + 1;
    add_topic(a);
    (void)sites_copy(a, b);
    cluster_do(a, erase(a, 5, 6), true);
    sites_fail_over(b);
    cluster_do(a, sites_set(a, SITE_DEPOSED, view_of(b)->site.status.term), true);
    sites_exchange_erasures(b, a);
    assert_true(is_erased(b, 5));
    assert_int_equal(view_erasure_standby_confirmed(view_of(b)), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD(overlapping_ranges_agree_with_a_model),
        WORLD(a_topic_changes_in_the_view_but_keeps_its_version),
        WORLD(ranges_follow_their_topic_and_no_namesake),
        WORLD(a_repeated_extension_counts_once),
        WORLD(a_large_erasure_is_made_in_steps),
        WORLD(invalid_requests_change_nothing),
        WORLD(it_needs_the_team_and_both_guards),
        WORLD(a_policy_demands_a_second_person),
        WORLD(only_young_records_override_retention_min),
        WORLD(it_is_done_after_every_part_and_a_clean_search),
        WORLD(nodes_restart_arrive_and_leave),
        WORLD(a_new_step_is_above_what_a_node_has_confirmed),
        WORLD(a_list_survives_pieces_and_damage),
        WORLD(a_restore_binds_erasures_below_the_restored_end),
        WORLD(a_list_after_a_restore_erases_again_and_needs_approval),
        PAIR(the_primary_waits_for_the_standby),
        PAIR(a_copy_of_a_lost_history_confirms_nothing),
        PAIR(a_page_from_an_older_view_skips_no_erasure),
        PAIR(a_failover_loses_no_erasure_and_reuses_no_id),
        PAIR(a_deposed_site_offers_what_is_not_done),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
