/* Packs and summaries of finished erasures, with a low limit for the recent ones. */
#include "finished.h"

#include "base/mem.h"
#include "catalogue/erasure/erasure_limits.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/erasure/erasure_scope.h"
#include "catalogue/erasure/erasure_view.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { FEW_RECENT = 400, PEOPLE = 40 };
static size_t recent_weight_max;
static const struct shape shape = {.topics = 2, .partitions = 2, .records = 6, .kept = 20};

size_t __wrap_erasure_recent_weight_max(void);
size_t __wrap_erasure_recent_weight_max(void)
{
    return recent_weight_max;
}

static const struct view *view_of(struct world *w)
{
    return cat_view(w->b);
}

static int open_sites(void **state)
{
    (void)sites_open_pair(state);
    finished_add_topics(*state, shape);
    recent_weight_max = FEW_RECENT;
    return 0;
}

#define SITES(test) cmocka_unit_test_setup_teardown(test, open_sites, sites_close_pair)

/* Every fifth is by offsets, and every seventh has a list of three IDs. */
static void erase_people(struct world *w, int64_t first, int64_t last)
{
    for (int64_t person = first; person <= last; person++) {
        struct request *r = finished_request(w, shape, person);
        uint8_t *more = arena_alloc(&r->arena, 64);
        finished_digest(-person, more);
        finished_digest(1000 + person, more + 32);
        r->erasure.has_digest = person % 5 != 0;
        if (r->erasure.has_digest && person % 7 == 0) {
            r->erasure.more_digests = slice_of(more, 64);
            r->erasure.people = 3;
        }
        cluster_do(w, r, true);
        if (person % 4 == 0 || person == last)
            finished_complete(w);
    }
}

static void add_report(const struct view_erasure *e, bool with_topics, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    erasure_put_summary(&w, e);
    json_member_int(&w, "created", e->created_ms);
    json_member_int(&w, "done", e->done_ms);
    if (with_topics)
        erasure_put_topics(&w, e);
    json_end_object(&w);
}

/* What the list and the reports show. */
static struct bytes reports(const struct view *v)
{
    struct erasure_reader *reader = erasure_reader_new(v, 0, false);
    struct bytes text = {0};
    struct arena a;
    arena_init(&a, 0);
    for (const struct view_erasure *e; (e = erasure_reader_next(reader));) {
        add_report(e, false, &text);
        add_report(view_erasure_report(v, e->id, &a), true, &text);
    }
    arena_free(&a);
    erasure_reader_free(reader);
    return text;
}

static void assert_reports(const struct view *v, struct bytes *wanted)
{
    struct bytes text = reports(v);
    const char *x = bytes_cstr(&text), *y = bytes_cstr(wanted);
    for (size_t i = 0, item = 0; i <= text.n; i++) {
        if (x[i] != y[i])
            fail_msg("the report is %.200s\ninstead of %.200s", x + item, y + item);
        item = strncmp(x + i, "{\"id\"", 5) == 0 ? i : item;
    }
    bytes_free(&text);
}

static void assert_same_reports(struct world *a, struct world *b)
{
    struct bytes text = reports(view_of(a));
    assert_reports(view_of(b), &text);
    bytes_free(&text);
}

static bool has_digest_of(const struct view *v, int64_t person)
{
    uint8_t digest[32];
    finished_digest(person, digest);
    for (size_t i = 0; i < view_erasures_n(v); i++)
        for (size_t k = 0; k < erasure_digests_n(view_erasure_at(v, i)); k++)
            if (memcmp(erasure_digest_at(view_erasure_at(v, i), k), digest, sizeof digest) == 0)
                return true;
    return false;
}

static void assert_erased(struct world *w, int64_t people)
{
    for (int64_t person = 1; person <= people; person++) {
        assert_int_equal(has_digest_of(view_of(w), person), person % 5 != 0);
        assert_int_equal(has_digest_of(view_of(w), -person), person % 5 != 0 && person % 7 == 0);
        for (int i = 0; i < shape.records; i++) {
            struct finished_place at = finished_place(shape, person, i);
            assert_true(finished_is_erased(view_of(w), at));
            at.offset++;
            assert_true(person <= people - shape.kept || !finished_is_erased(view_of(w), at));
        }
    }
}

static size_t ranges_of(const struct view *v)
{
    size_t n = 0;
    for (int i = 0; i < shape.topics * shape.partitions; i++)
        n += view_erased(finished_topic(v, i / shape.partitions), i % shape.partitions)->range_n;
    return n;
}

static struct bytes exported(struct world *w)
{
    struct bytes text = {0};
    view_erasures_write(view_of(w), &text);
    return text;
}

static struct bytes snapshot(struct world *w)
{
    struct bytes image = {0};
    catalogue_snapshot(w->a, &image);
    return image;
}

static void extend(struct world *w, int64_t id, int64_t like_person)
{
    struct request *r = finished_request(w, shape, like_person);
    r->kind = REQUEST_ERASURE_EXTEND;
    r->erasure.id = id;
    cluster_do(w, r, true);
}

/* ---- one cluster ---- */

static void a_pack_loses_nothing(void **state)
{
    struct world *w = *state;
    recent_weight_max = SIZE_MAX;
    w->check = true;
    erase_people(w, 1, 4);
    struct bytes list = exported(w);
    assert_non_null(strstr(bytes_cstr(&list), "{\"format\":1,"));
    assert_true(erasure_home_of(view_erasure_by_id(view_of(w), 2))->is_packed);
    assert_int_equal(finished_import(w, bytes_slice(&list)), 0);
    extend(w, 2, 5);
    assert_false(erasure_home_of(view_erasure_by_id(view_of(w), 2))->is_packed);
    assert_int_equal(view_pending_erasure(view_of(w), 0)->id, 2);
    finished_complete(w);
    assert_int_equal(view_erasures_n(view_of(w)), 4);
    assert_int_equal(view_erasure_by_id(view_of(w), 2)->records, 2 * shape.records);
    assert_int_equal(ranges_of(view_of(w)), 5 * shape.records);
    assert_int_equal(finished_import(w, bytes_slice(&list)), 0);
    bytes_free(&list);
}

static void summaries_report_and_erase_what_their_members_did(void **state)
{
    struct world *w = *state;
    recent_weight_max = SIZE_MAX;
    erase_people(w, 1, PEOPLE);
    struct bytes before = reports(view_of(w)), in_full = exported(w);
    int64_t sequence = view_erasure_sequence(view_of(w));
    recent_weight_max = FEW_RECENT;
    w->check = true;
    finished_complete(w);
    assert_in_range(view_erasures_n(view_of(w)), 3, PEOPLE / 3);
    assert_int_equal(view_erasure_sequence(view_of(w)), sequence);
    assert_reports(view_of(w), &before);
    assert_erased(w, PEOPLE);
    size_t ranges = ranges_of(view_of(w));
    assert_in_range(ranges, shape.kept * shape.records, (PEOPLE - 10) * shape.records);

    struct bytes image = snapshot(w), list = exported(w);
    sites_put_back(w, bytes_slice(&image));
    assert_reports(view_of(w), &before);
    assert_int_equal(ranges_of(view_of(w)), ranges);
    assert_non_null(strstr(bytes_cstr(&list), "{\"format\":2,"));
    assert_int_equal(
        finished_import(w, bytes_slice(&list)) + finished_import(w, bytes_slice(&in_full)), 0);

    struct erasure_list *both = erasure_list_new();
    assert_int_equal(erasure_list_read(both, bytes_slice(&in_full), NULL), 0);
    assert_int_equal(erasure_list_read(both, bytes_slice(&list), NULL), 0);
    assert_int_equal(erasure_list_n(both), view_erasures_n(view_of(w)));
    erasure_list_free(both);
    bytes_free(&before);
    bytes_free(&in_full);
    bytes_free(&image);
    bytes_free(&list);
}

static void ranges_go_when_their_records_have_expired(void **state)
{
    struct world *w = *state;
    erase_people(w, 1, (int64_t)2 * PEOPLE);
    assert_erased(w, (int64_t)2 * PEOPLE);
    /* Those of erasures by offsets stay, because no digest finds their records in a backup. */
    assert_in_range(ranges_of(view_of(w)), (shape.kept + 12) * shape.records,
                    (shape.kept + 24) * shape.records);
}

static void an_import_gives_members_other_ids_if_theirs_are_taken(void **state)
{
    struct world *w = *state, other;
    erase_people(w, 1, PEOPLE);
    sites_open(&other, false, 1, 3);
    finished_add_topics(&other, shape);
    erase_people(&other, 101, 103);
    struct bytes list = exported(w);
    assert_true(finished_import(&other, bytes_slice(&list)) > 0);
    assert_int_equal(finished_import(&other, bytes_slice(&list)), 0);
    struct erasure_reader *reader = erasure_reader_new(view_of(&other), 0, false);
    bool is_listed[104] = {0};
    size_t n = 0;
    for (const struct view_erasure *e; (e = erasure_reader_next(reader)); n++) {
        int64_t person = slice_to_int(slice_from(e->reference, strlen("DSR-")), 103);
        assert_false(is_listed[person]);
        is_listed[person] = true;
    }
    assert_int_equal(n, PEOPLE + 3);
    erasure_reader_free(reader);
    bytes_free(&list);
    world_close(&other);
}

/* Without lists of IDs, which release 0.4.0 did not have. */
static void erase_singly(struct world *w, int64_t first, int64_t last)
{
    for (int64_t person = first; person <= last; person++) {
        w->now_ms += 1000;
        cluster_do(w, finished_request(w, shape, person), true);
    }
    finished_complete(w);
}

static void a_reopened_summary_is_searched_only_where_it_has_new_steps(void **state)
{
    struct world *w = *state;
    erase_singly(w, 1, 16);
    struct request *r = finished_request(w, shape, 17);
    r->kind = REQUEST_ERASURE_EXTEND;
    r->erasure.id = 1;
    r->erasure.topics_n = 1;
    cluster_do(w, r, true);
    const struct view *v = view_of(w);
    const struct view_erasure *e = view_pending_erasure(v, 0);
    for (int topic = 0; topic < shape.topics; topic++) {
        const struct topic_id *id = &finished_topic(v, topic)->id;
        int64_t *deadline_ms = erasure_digest_deadlines(v, e, id);
        assert_int_equal(erasure_is_done_in(e, id), topic != 0);
        assert_true(deadline_ms[0] == (topic == 0 ? e->members.first_created_ms : INT64_MIN));
        mem_free(deadline_ms);
    }
    assert_true(e->members.first_created_ms < e->created_ms);
}

/* The cluster has the first members singly, or as a shorter summary. */
static void a_longer_summary_finishes_and_skips_known_members(void **state)
{
    struct world *w = *state;
    struct bytes image[2];
    const size_t known[] = {3, 16};
    for (size_t i = 0; i < 2; i++) {
        erase_singly(w, i == 0 ? 1 : (int64_t)known[0] + 1, (int64_t)known[i]);
        image[i] = snapshot(w);
    }
    erase_singly(w, 17, PEOPLE);
    struct bytes list = exported(w);
    for (size_t i = 0; i < 2; i++) {
        sites_put_back(w, bytes_slice(&image[i]));
        recent_weight_max = SIZE_MAX;
        assert_true(finished_import(w, bytes_slice(&list)) > 0);
        const struct view *v = view_of(w);
        const struct view_erasure *e = view_pending_erasure(v, 0);
        assert_true(erasure_is_summary(e) && view_erasure_at(v, 1)->id == e->id);
        assert_ptr_equal(view_erasure_by_id(v, e->id), e);
        int64_t *deadline_ms = erasure_digest_deadlines(v, e, &finished_topic(v, 0)->id);
        for (size_t k = 0; k < erasure_digests_n(e); k++)
            assert_int_equal(deadline_ms[k] == INT64_MIN, k < known[i]);
        mem_free(deadline_ms);
        finished_complete(w);
        bytes_free(&image[i]);
    }
    bytes_free(&list);
}

static void damaged_summaries_are_rejected_or_can_be_read(void **state)
{
    struct world *w = *state;
    struct arena a;
    erase_people(w, 1, 16);
    arena_init(&a, 0);
    struct packed_erasure whole = erasure_as_packed(view_erasure_summary(view_of(w), 0));
    struct slice pack = erasure_pack_write((struct erasure_pack){&whole, 1}, false, &a);
    assert_true(erasure_pack_is_valid(pack));
    for (size_t i = 0; i < pack.n; i++) {
        struct erasure_pack read;
        uint8_t *damaged = (uint8_t *)arena_copy(&a, pack).p;
        damaged[i] ^= (uint8_t)(1 + pick(w, 255));
        assert_false(erasure_pack_is_valid(slice_of(pack.p, i)));
        if (!erasure_pack_is_valid(slice_of(damaged, pack.n)))
            continue;
        assert_true(erasure_pack_read(slice_of(damaged, pack.n), &a, &read));
        struct leaf_erasure *leaf = erasure_leaf_new(read.item, (struct erasure_home){0}, NULL);
        const struct view_erasure *e = &leaf->v;
        assert_true(erasure_receipts_write(&e, 1, &a).n > 0);
        erasure_leaf_drop(leaf);
    }
    arena_free(&a);
}

/* ---- two sites ---- */

static void assert_copied(struct world *primary, struct world *standby, int64_t people)
{
    (void)sites_copy(primary, standby);
    sites_compare(primary, standby);
    assert_same_reports(primary, standby);
    assert_erased(standby, people);
    assert_int_equal(ranges_of(view_of(standby)), ranges_of(view_of(primary)));
    assert_int_equal(full_of(view_of(standby))->parts.erasures->surplus_n, 0);
    assert_int_equal(view_erasure_totals(view_of(standby)).unpacked_n, 0);
}

static void a_standby_follows_without_erasing_again(void **state)
{
    struct world *primary = *state, *standby = primary + 1;
    for (int64_t person = 1; person <= PEOPLE; person += 5) {
        recent_weight_max = SIZE_MAX;
        erase_people(primary, person, person + 4);
        assert_copied(primary, standby, person + 4);
        int64_t sequence = view_erasure_sequence(view_of(standby));
        recent_weight_max = FEW_RECENT;
        finished_complete(primary);
        assert_copied(primary, standby, person + 4);
        assert_int_equal(view_erasure_sequence(view_of(standby)), sequence);
    }
    extend(primary, PEOPLE, PEOPLE + 1);
    assert_copied(primary, standby, PEOPLE);
    assert_int_equal(view_pending_erasure(view_of(standby), 0)->id, PEOPLE);
}

static void a_standby_that_was_away_erases_what_summaries_have(void **state)
{
    struct world *primary = *state, *standby = primary + 1;
    erase_people(primary, 1, 3);
    assert_copied(primary, standby, 3);
    int64_t known = view_erasure_sequence(view_of(standby));
    erase_people(primary, 4, PEOPLE);
    assert_copied(primary, standby, PEOPLE);
    assert_true(view_erasure_summary(view_of(standby), 0)->sequence > known);
    sites_switch(primary, standby);
    erase_people(standby, PEOPLE + 1, PEOPLE + 12);
    (void)sites_copy(standby, primary);
    assert_same_reports(standby, primary);
}

static void a_failover_loses_no_summary(void **state)
{
    struct world *former = *state, *successor = former + 1;
    erase_people(former, 1, 14);
    assert_copied(former, successor, 14);
    extend(former, 14, PEOPLE + 1);
    erase_people(former, 15, PEOPLE);
    sites_fail_over(successor);
    sites_resync(former, successor);
    (void)sites_copy(successor, former);
    assert_erased(former, PEOPLE);
    sites_exchange_erasures(successor, former);
    assert_erased(successor, PEOPLE);
    assert_true(finished_is_erased(view_of(successor), finished_place(shape, PEOPLE + 1, 0)));
    finished_complete(successor);
    (void)sites_copy(successor, former);
    assert_same_reports(successor, former);
    assert_erased(former, PEOPLE);
    assert_int_equal(full_of(view_of(former))->parts.erasures->surplus_n, 0);
}

/* Leaves the primary with erasures 1 and 2, and makes lists with summaries of four and of six. */
static void go_back_before_summaries(struct world *w, struct bytes list[2])
{
    erase_singly(w, 1, 2);
    struct bytes image = snapshot(w);
    recent_weight_max = 0;
    for (int64_t i = 0; i < 2; i++) {
        erase_singly(w, 3 + 2 * i, 4 + 2 * i);
        assert_int_equal(view_erasures_n(view_of(w)), 1);
        list[i] = exported(w);
    }
    recent_weight_max = SIZE_MAX;
    sites_put_back(w, bytes_slice(&image));
    bytes_free(&image);
}

static void import_and_complete(struct world *w, struct bytes *list)
{
    assert_true(finished_import(w, bytes_slice(list)) > 0);
    finished_complete(w);
    bytes_free(list);
}

static void assert_copied_forms(struct world *primary, struct world *standby, size_t n)
{
    assert_copied(primary, standby, 2);
    assert_int_equal(view_erasures_n(view_of(primary)), n);
    assert_int_equal(view_erasures_n(view_of(standby)), n);
}

static void a_standby_keeps_superseded_erasures_while_the_primary_does(void **state)
{
    struct world *primary = *state, *standby = primary + 1;
    struct bytes list[2];
    go_back_before_summaries(primary, list);
    assert_copied_forms(primary, standby, 2);
    for (size_t i = 0; i < 2; i++) {
        import_and_complete(primary, &list[i]);
        assert_copied_forms(primary, standby, 3 + i);
    }
    recent_weight_max = 0;
    finished_complete(primary);
    assert_copied_forms(primary, standby, 2);
}

/* Two erasures and a summary of four that includes them are not the six of the longer summary. */
static void a_standby_counts_a_member_in_two_forms_once(void **state)
{
    struct world *primary = *state, *standby = primary + 1;
    struct bytes list[2];
    go_back_before_summaries(primary, list);
    import_and_complete(primary, &list[0]);
    assert_copied_forms(primary, standby, 3);
    int64_t known = view_erasure_sequence(view_of(standby));
    import_and_complete(primary, &list[1]);
    (void)sites_copy(primary, standby);
    assert_true(view_erasure_sequence(view_of(standby)) > known);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SITES(a_pack_loses_nothing),
        SITES(summaries_report_and_erase_what_their_members_did),
        SITES(ranges_go_when_their_records_have_expired),
        SITES(an_import_gives_members_other_ids_if_theirs_are_taken),
        SITES(a_reopened_summary_is_searched_only_where_it_has_new_steps),
        SITES(a_longer_summary_finishes_and_skips_known_members),
        SITES(damaged_summaries_are_rejected_or_can_be_read),
        SITES(a_standby_follows_without_erasing_again),
        SITES(a_standby_that_was_away_erases_what_summaries_have),
        SITES(a_failover_loses_no_summary),
        SITES(a_standby_keeps_superseded_erasures_while_the_primary_does),
        SITES(a_standby_counts_a_member_in_two_forms_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
