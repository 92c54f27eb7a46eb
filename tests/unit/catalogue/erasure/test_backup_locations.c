/* The backups that an erasure waits for, in one cluster and in two sites. */
#include "finished.h"

#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/restore/backup_locations.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct shape shape = {.topics = 1, .partitions = 1, .records = 1};

static void take_step(struct world *w, enum restore_step step, struct slice text,
                      const char *reason)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore.step = step;
    r->restore.backup_id = arena_copy(&r->arena, text);
    struct result result = world_do(w, r);
    assert_string_equal(result.reason, reason);
    result_free(&result);
}

static int64_t sequence_of(struct world *w)
{
    return view_erasure_sequence(cat_view(w->a));
}

static void report_on(struct world *w, const char *id, const char *host, const char *path,
                      int64_t sequence, const char *more)
{
    struct bytes text = {0};
    bytes_printf(&text, "{\"id\":\"%s\",\"host\":\"%s\",\"location\":\"%s\",\"sequence\":%lld%s}",
                 id, host, path, (long long)sequence, more);
    take_step(w, RESTORE_STEP_LOCATION, bytes_slice(&text), "");
    bytes_free(&text);
}

static void run_backup(struct world *w, const char *id, const char *path)
{
    report_on(w, id, "h", path, sequence_of(w), "");
}

static void give_up(struct world *w, const char *name, const char *reason)
{
    take_step(w, RESTORE_STEP_GIVE_UP, slice_str(name), reason);
}

static void erase_person(struct world *w, int64_t person)
{
    w->now_ms += 1000;
    cluster_do(w, finished_request(w, shape, person), true);
    finished_complete(w);
}

/* "": it is done. */
static void expect_awaited(struct world *w, int64_t id, const char *expected)
{
    const struct view *v = cat_view(w->a);
    const struct view_erasure *e = view_erasure_by_id(v, id);
    struct bytes text = {0};
    assert_non_null(e);
    erasure_describe_waiting(v, e, &text);
    assert_string_equal(bytes_cstr(&text), expected);
    assert_int_equal(view_erasure_state(v, e),
                     expected[0] ? ERASURE_AWAITING_BACKUPS : ERASURE_DONE);
    bytes_free(&text);
}

static struct world *open_one(struct world *w)
{
    sites_open(w, false, 1, 1);
    finished_add_topics(w, shape);
    return w;
}

static void an_erasure_is_done_when_each_backup_has_run_or_was_given_up(void **state)
{
    (void)state;
    struct world world, *w = open_one(&world);
    erase_person(w, 0);
    expect_awaited(w, 1, "");
    run_backup(w, "a", "/a");
    run_backup(w, "b", "/b");
    expect_awaited(w, 1, "");

    int64_t before = sequence_of(w);
    erase_person(w, 1);
    expect_awaited(w, 2, "the backup h:/a, the backup h:/b");
    report_on(w, "a", "h", "/a", before, ""); /* a run that began before the erasure */
    report_on(w, "b", "h", "/b", sequence_of(w), ",\"is_new\":true"); /* after a killed first run */
    expect_awaited(w, 2, "the backup h:/a, the backup h:/b");
    run_backup(w, "a", "/a");
    report_on(w, "a", "h", "/a", 0, ""); /* the next run begins */
    expect_awaited(w, 2, "the backup h:/b");

    erase_person(w, 2); /* the waiting one does not hold it up */
    assert_int_equal(view_pending_erasures_n(cat_view(w->a)), 0);
    assert_int_equal(view_erasures_awaiting_backups(cat_view(w->a)).n, 2);
    give_up(w, "/c", "not-found");
    give_up(w, "/b", "");
    expect_awaited(w, 2, "");
    expect_awaited(w, 3, "the backup h:/a");
    report_on(w, "b", "h", "/b", 0, ""); /* it was not deleted after all */
    expect_awaited(w, 1, "");
    expect_awaited(w, 2, "the backup h:/b");
    world_close(w);
}

static void a_backup_is_known_by_its_id_and_path(void **state)
{
    (void)state;
    struct world world, *w = open_one(&world);
    report_on(w, "a", "one", "/b", 0, "");
    report_on(w, "b", "two", "/b", 0, "");
    report_on(w, "x", "two", "/foreign", 0, ",\"only_erases\":true");
    erase_person(w, 0);
    expect_awaited(w, 1, "the backup one:/b, the backup two:/b");
    report_on(w, "a", "next-pod", "/b", sequence_of(w), "");
    report_on(w, "b", "two", "/copy", sequence_of(w), "");
    expect_awaited(w, 1, "the backup two:/b");
    give_up(w, "/b", "value.invalid");
    report_on(w, "c", "two", "/b", sequence_of(w), ",\"is_new\":true");
    expect_awaited(w, 1, "");
    give_up(w, "two:*", "");
    assert_int_equal(view_backup_locations_n(cat_view(w->a)), 1);
    take_step(w, RESTORE_STEP_LOCATION, SLICE_LIT("{\"id\":\"a\",\"location\":\"/a\\n\"}"),
              "value.invalid");
    world_close(w);
}

static void a_backup_without_a_location_is_awaited(void **state)
{
    (void)state;
    struct world world, *w = open_one(&world);
    take_step(w, RESTORE_STEP_SAVED, SLICE_NULL, "");
    erase_person(w, 0);
    report_on(w, "new", "h", "/new", sequence_of(w), ",\"is_new\":true");
    expect_awaited(w, 1, "the backup unknown");
    report_on(w, "old", "h", "/old", 0, "");
    expect_awaited(w, 1, "the backup h:/old");
    world_close(w);
}

/* What mirror/standby/site_backups.c does. */
static void merge_into(struct world *to, struct world *from)
{
    struct bytes page = {0};
    struct arena a;
    struct slice row;
    arena_init(&a, 0);
    backup_locations_write(cat_view(from->a), &page);
    for (int i = 0; (row = backup_locations_first_newer(cat_view(to->a), bytes_slice(&page), &a)).n;
         i++) {
        assert_true(i < 2);
        take_step(to, RESTORE_STEP_SITE_LOCATIONS, row, "");
    }
    arena_free(&a);
    bytes_free(&page);
}

static void both_sites_wait_for_the_backups_of_both(void **state)
{
    struct world *a = *state, *b = a + 1;
    finished_add_topics(a, shape);
    (void)sites_copy(a, b);
    run_backup(a, "a", "/a");
    run_backup(b, "b", "/b");
    merge_into(a, b);
    merge_into(b, a);
    a->now_ms += 1000;
    cluster_do(a, finished_request(a, shape, 0), true);
    (void)sites_copy(a, b);

    const struct view_erasure *e = view_erasure_by_id(cat_view(a->a), 1);
    assert_true(view_backup_lacks_erasure(cat_view(a->a), e));
    run_backup(b, "b", "/b");
    merge_into(a, b);
    assert_true(view_backup_lacks_erasure(cat_view(a->a), view_erasure_by_id(cat_view(a->a), 1)));
    give_up(a, "/a", "");
    merge_into(a, b); /* the standby's older row does not bring it back */
    assert_false(view_backup_lacks_erasure(cat_view(a->a), view_erasure_by_id(cat_view(a->a), 1)));
    assert_true(view_backup_lacks_erasure(cat_view(b->a), view_erasure_by_id(cat_view(b->a), 1)));
    merge_into(b, a);
    assert_false(view_backup_lacks_erasure(cat_view(b->a), view_erasure_by_id(cat_view(b->a), 1)));
}

static void the_limit_drops_no_awaited_backup(void **state)
{
    (void)state;
    struct world world, *w = open_one(&world);
    struct arena a;
    struct facts facts = {0};
    arena_init(&a, 0);
    for (int i = 0; i < BACKUP_LOCATIONS_MAX; i++) {
        struct row row = backup_location_row(
            &(struct backup_location){.id = SLICE_LIT("b"),
                                      .path = slice_str(arena_printf(&a, "/%d", i))},
            &a);
        facts_put_any(&facts, &row);
    }
    world_commit(w, &facts);
    const struct slice further = SLICE_LIT("{\"id\":\"b\",\"location\":\"/further\"}");
    take_step(w, RESTORE_STEP_LOCATION, further, "limit");
    give_up(w, "/7", "");
    take_step(w, RESTORE_STEP_LOCATION, further, "");
    assert_int_equal(view_backup_locations_n(cat_view(w->a)), BACKUP_LOCATIONS_MAX);
    facts_free(&facts);
    arena_free(&a);
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_erasure_is_done_when_each_backup_has_run_or_was_given_up),
        cmocka_unit_test(a_backup_is_known_by_its_id_and_path),
        cmocka_unit_test(a_backup_without_a_location_is_awaited),
        PAIR(both_sites_wait_for_the_backups_of_both),
        cmocka_unit_test(the_limit_drops_no_awaited_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
