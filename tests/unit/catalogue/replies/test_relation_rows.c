/* The stored part of relations: declarations, saves and dismissals. */
#include "../sites.h"

#include "catalogue/replies/relation_rows.h"
#include "catalogue/restore/archive.h"
#include "decide/decide.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TOPIC(name) BYTES_TOPIC(name, ",\"partitions\":2")
#define TOPICS      TEAM("t") "," TOPIC("orders") "," TOPIC("paid") "," TOPIC("refused")
#define REPLY(with, within)                                                                        \
    "{\"to\":\"orders\",\"with\":[" with "],\"id\":\"key\",\"within\":\"" within "\"}"
#define SERVICE(name, replies)                                                                     \
    "{\"kind\":\"Producer\",\"name\":\"" name "\",\"team\":\"t\",\"groups\":[\"" name              \
    "\"],\"replies\":[" replies "]}"
#define BOTH    REPLY("\"paid\",\"refused\"", "1m")
#define PAID    REPLY("\"paid\"", "1m")
#define BILLING SERVICE("billing", BOTH)

/* Of the catalogue that only applies entries. It is valid until the next one. */
static const struct view_relation *relation(struct world *w, size_t i)
{
    return view_relation_at(cat_view(w->b), i);
}

static void open_with_topics(struct world *w)
{
    world_open(w);
    world_must(w, "[" TOPICS "]", true);
}

static enum err_code submit(struct world *w, struct request *r)
{
    struct bytes sent = {0};
    request_encode(r, &sent);
    request_free(r);
    assert_int_equal(request_decode(bytes_slice(&sent), &r, NULL), 0);
    struct result result = world_do(w, r);
    enum err_code code = result.code;
    result_free(&result);
    bytes_free(&sent);
    return code;
}

static struct request *save_of(const struct view_relation *r, const char *bookmark)
{
    return relation_save_request(&(struct relation_save){
        .key = r->key, .serial = r->serial, .bookmark = slice_str(bookmark)});
}

static struct request *dismissal(struct world *w, int32_t partition, int64_t offset)
{
    struct request *r = world_request(w, REQUEST_OVERDUE_DISMISS);
    relation_dismissal_set(r, &(struct relation_dismissal){.service = SLICE_LIT("billing"),
                                                           .topic = SLICE_LIT("orders"),
                                                           .reason = SLICE_LIT("paid in cash"),
                                                           .partition = partition,
                                                           .offset = offset});
    return r;
}

static void test_a_declaration_stores_what_leaders_report(void **state)
{
    struct report_partition seen[] = {
        {.topic = SLICE_LIT("paid"), .partition = 1, .high_watermark = 3},
        {.topic = SLICE_LIT("orders"), .partition = 0, .high_watermark = 7, .leads = true},
        {.topic = SLICE_LIT("orders"), .partition = 1, .high_watermark = 5},
        {.topic = SLICE_LIT("orders"), .partition = 2, .high_watermark = 5, .leads = true},
        {.topic = SLICE_LIT("orders"), .partition = 1, .leads = true, .has_stale_watermark = true},
        {.topic = SLICE_LIT("gone"), .partition = 0, .high_watermark = 5, .leads = true}};
    struct world w;
    (void)state;
    open_with_topics(&w);
    assert_null(w.b->view->parts.relations);
    catalogue_set_report(w.a, &(struct report){.partition = seen, .partitions_n = 6});
    world_must(&w, "[" BILLING "]", true);
    const struct view_relation first = *relation(&w, 0);
    assert_true(first.serial != 0 && first.declared_ms == w.now_ms && first.starts_n == 2);
    assert_memory_equal(&first.start[0].topic,
                        &view_topic_live(cat_view(w.b), SLICE_LIT("orders"))->id,
                        sizeof(struct topic_id));
    assert_true(first.start[0].partition == 0 && first.start[0].offset == 7);
    assert_true(first.start[1].partition == 1 && first.start[1].offset == 3);
    assert_ptr_equal(view_relation_by_key(cat_view(w.b), first.key), relation(&w, 0));

    catalogue_set_report(w.a, NULL);
    world_must(&w, "[" BILLING "]", false);
    world_must(&w, "[" SERVICE("billing", PAID "," REPLY("\"refused\",\"paid\"", "2m")) "]", true);
    assert_true(relation(&w, 0)->declared_ms == w.now_ms && relation(&w, 0)->starts_n == 0);
    assert_true(relation(&w, 1)->serial == first.serial && relation(&w, 1)->starts_n == 2);
    assert_int_equal(relation(&w, 1)->reply->within_ms, 120000);

    world_must(&w, "[" SERVICE("billing", PAID) "," SERVICE("audit", BOTH) "]", true);
    assert_null(view_relation_by_key(cat_view(w.b), first.key));
    assert_true(slice_eq_str(relation(&w, 0)->service->name, "audit"));
    world_must(&w, "[" BILLING "]", true);
    assert_true(relation(&w, 1)->key == first.key && relation(&w, 1)->serial != first.serial);
    struct result result = world_delete(&w, DOCUMENT_PRODUCER, "billing", NULL);
    assert_int_equal(view_relations_count(cat_view(w.b)), 1); /* the invariants count the rows */
    result_free(&result);
    world_close(&w);
}

/* Otherwise a partition without a stored start would count as new, and be read from its start. */
static void test_a_declaration_follows_its_topics_whatever_the_clock(void **state)
{
    struct world w;
    (void)state;
    open_with_topics(&w);
    const int64_t created_ms = w.now_ms;
    w.now_ms -= 60000;
    world_must(&w, "[" BILLING "]", true);
    assert_true(relation(&w, 0)->declared_ms > created_ms);
    world_close(&w);
}

static void test_a_save_changes_only_its_relation(void **state)
{
    uint8_t digest[2][DIGEST_BYTES];
    struct bytes image = {0};
    struct world w;
    (void)state;
    open_with_topics(&w);
    world_must(&w, "[" BILLING "," SERVICE("other", PAID) "]", true);
    const struct view *before = catalogue_view(w.b);
    const struct view_relation *first = view_relation_at(before, 0);
    catalogue_digest(w.b, digest[0]);
    assert_int_equal(submit(&w, save_of(first, "one")), ERR_OK);
    assert_int_equal(submit(&w, save_of(first, "one")), ERR_OK); /* the response was lost */
    assert_int_equal(submit(&w, save_of(first, "two")), ERR_CONFLICT);
    assert_int_equal(submit(&w, save_of(relation(&w, 0), "three")), ERR_OK);
    assert_int_equal(submit(&w, save_of(&(struct view_relation){.key = 1}, "")), ERR_NOT_FOUND);
    assert_int_equal(relation(&w, 0)->declared_ms, first->declared_ms);
    assert_ptr_equal(relation(&w, 1), view_relation_at(before, 1));
    assert_int_equal(catalogue_version(w.b), before->version);
    assert_int_equal(catalogue_audit_head(w.b).seq, before->version);
    assert_int_equal(view_definitions_version(cat_view(w.b)), view_definitions_version(before));
    catalogue_digest(w.b, digest[1]);
    assert_memory_equal(digest[0], digest[1], DIGEST_BYTES);
    view_unref(before);

    catalogue_snapshot(w.a, &image);
    sites_put_back(&w, bytes_slice(&image));
    assert_true(slice_eq_str(relation(&w, 0)->bookmark, "three"));
    bytes_clear(&image);
    assert_int_equal(catalogue_save(w.a, &image, NULL), 0);
    assert_null(strstr(bytes_cstr(&image), META_RELATION));
    bytes_clear(&image);
    for (int i = 0; i <= RELATION_BOOKMARK_MAX_BYTES; i++)
        bytes_add_u8(&image, 'x');
    assert_int_equal(submit(&w, save_of(relation(&w, 0), bytes_cstr(&image))), ERR_INVALID);
    bytes_free(&image);
    world_close(&w);
}

/* Decides a save, lets `overtake` commit something else, and expects that the save then fails. */
static void expect_overtaken(struct world *w, void (*overtake)(struct world *w))
{
    struct request *r = save_of(relation(w, 0), "late");
    struct bytes entry = {0};
    struct result result;
    decide_request(w->a, r, &entry, &result);
    result_free(&result);
    overtake(w);
    catalogue_apply(w->a, ++w->index, bytes_slice(&entry), NULL, &result, NULL);
    assert_string_equal(result.reason, "state.moved");
    result_free(&result);
    bytes_free(&entry);
    request_free(r);
}

static void save_first(struct world *w)
{
    assert_int_equal(submit(w, save_of(relation(w, 0), "first")), ERR_OK);
}

static void declare_other(struct world *w)
{
    world_must(w, "[" SERVICE("billing", PAID) "]", true);
}

static void test_an_overtaken_save_is_not_applied(void **state)
{
    struct world w;
    (void)state;
    open_with_topics(&w);
    world_must(&w, "[" BILLING "]", true);
    expect_overtaken(&w, save_first);
    expect_overtaken(&w, save_first); /* the version is the same throughout */
    expect_overtaken(&w, declare_other);
    world_close(&w);
}

static void test_dismissals(void **state)
{
    struct world w;
    (void)state;
    open_with_topics(&w);
    world_must(&w, "[" SERVICE("billing", BOTH "," PAID) "]", true);
    const uint64_t serial = relation(&w, 0)->serial;
    struct request *r = dismissal(&w, 1, 9);
    r->reason = SLICE_LIT(" ");
    assert_int_equal(submit(&w, r), ERR_INVALID);
    r = dismissal(&w, 1, 9);
    r->owner_checked = true;
    assert_int_equal(submit(&w, r), ERR_INVALID);
    r = dismissal(&w, 1, 9);
    r->dismissal.topic = SLICE_LIT("paid");
    assert_int_equal(submit(&w, r), ERR_NOT_FOUND);
    assert_int_equal(submit(&w, dismissal(&w, 2, 9)), ERR_NOT_FOUND);
    assert_int_equal(submit(&w, dismissal(&w, 1, -1)), ERR_NOT_FOUND);
    assert_int_equal(relation(&w, 0)->dismissed_n, 0);

    assert_int_equal(submit(&w, dismissal(&w, 1, 9)), ERR_OK);
    assert_non_null(strstr(w.audit_line, "\"overdue.dismiss\",\"target\":\"Topic/orders\""));
    assert_non_null(strstr(w.audit_line, "\"service\":\"billing\",\"partition\":1,\"offset\":9"));
    assert_non_null(strstr(w.audit_line, "paid in cash"));
    const uint64_t version = catalogue_version(w.a);
    assert_int_equal(submit(&w, dismissal(&w, 1, 9)), ERR_OK);
    assert_int_equal(catalogue_version(w.a), version);
    const struct relation_place seen = relation(&w, 0)->dismissed[0];
    assert_int_equal(submit(&w, dismissal(&w, 0, 9)), ERR_OK);
    r = relation_save_request(
        &(struct relation_save){relation(&w, 0)->key, serial, SLICE_LIT("c"), &seen, 1});
    assert_int_equal(submit(&w, r), ERR_OK);
    assert_true(relation(&w, 0)->dismissed_n == 1 && relation(&w, 0)->dismissed->partition == 0);
    assert_int_equal(relation(&w, 1)->dismissed_n, 2);
    world_close(&w);
}

static void test_dismissals_have_a_limit(void **state)
{
    struct facts facts = {0};
    struct arena a;
    struct world w;
    (void)state;
    open_with_topics(&w);
    world_must(&w, "[" BILLING "]", true);
    arena_init(&a, 0);
    struct view_relation full = *relation(&w, 0);
    full.dismissed_n = RELATION_DISMISSED_MAX - 1;
    full.dismissed = arena_zalloc(&a, full.dismissed_n, sizeof *full.dismissed);
    struct row row = relation_row(&full, &a);
    facts_put_any(&facts, &row);
    world_commit(&w, &facts);
    assert_int_equal(submit(&w, dismissal(&w, 0, 1)), ERR_OK);
    assert_int_equal(submit(&w, dismissal(&w, 0, 2)), ERR_LIMIT);
    assert_int_equal(submit(&w, dismissal(&w, 0, 1)), ERR_OK);
    facts_free(&facts);
    arena_free(&a);
    world_close(&w);
}

static void test_each_primary_begins_again(void **state)
{
    struct world *a = *state, *b = a + 1;
    world_must(a, "[" TOPICS "," BILLING "]", true);
    save_first(a);
    (void)sites_copy(a, b);
    assert_true(relation(b, 0)->key == relation(a, 0)->key && relation(b, 0)->serial == 0);
    assert_int_equal(submit(b, save_of(relation(b, 0), "c")), ERR_CONFLICT);
    assert_int_equal(submit(b, dismissal(b, 0, 1)), ERR_CONFLICT);
    sites_switch(a, b);
    assert_int_equal(submit(b, dismissal(b, 0, 1)), ERR_OK);
    assert_int_equal(relation(b, 0)->serial, 0);
    save_first(b);
    assert_true(relation(b, 0)->serial != 0 && relation(b, 0)->declared_ms == 0);
    assert_int_equal(relation(b, 0)->dismissed_n, 1);
    (void)sites_copy(b, a);
    assert_true(relation(a, 0)->serial == 0 && relation(a, 0)->bookmark.n == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_declaration_stores_what_leaders_report),
        cmocka_unit_test(test_a_declaration_follows_its_topics_whatever_the_clock),
        cmocka_unit_test(test_a_save_changes_only_its_relation),
        cmocka_unit_test(test_an_overtaken_save_is_not_applied),
        cmocka_unit_test(test_dismissals),
        cmocka_unit_test(test_dismissals_have_a_limit),
        PAIR(test_each_primary_begins_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
