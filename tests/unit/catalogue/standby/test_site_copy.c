/* One catalogue copied into another. SITE_SEEDS sets the number of random histories. */
#include "../sites.h"

#include "catalogue/standby/site_journal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static uint64_t seeds(void)
{
    const char *given = getenv("SITE_SEEDS");
    return given ? strtoull(given, NULL, 10) : 3;
}

static void change(struct world *w, unsigned requests)
{
    while (requests--) {
        struct request *r = pick(w, 20)
                                ? any_request(w)
                                : cluster_about(w, REQUEST_NODE_DEMOTE, 1 + (int32_t)pick(w, 3));
        if (r->kind == REQUEST_CREDENTIALS)
            r->caller.via = CALLER_LISTENER; /* unchecked while access is off */
        sites_try(w, r);
    }
}

static void restart(struct world *w)
{
    struct bytes image = {0};
    catalogue_snapshot(w->a, &image);
    sites_put_back(w, bytes_slice(&image));
    bytes_free(&image);
}

static void copy_while_changing(struct world *from, struct world *to)
{
    struct bytes cursor = {0};
    size_t page_bytes = 1 + pick(to, 1500);
    to->part_bytes = pick(to, 2) ? 500 : 0;
    while (cat_view(to->a)->site.copied_version != catalogue_version(from->a)) {
        change(from, pick(from, 4) == 0);
        struct request *r = sites_page(from, to, &cursor, page_bytes);
        cluster_do(to, r, cursor.n == 0);
    }
}

static void random_histories_arrive_through_changes_of_roles(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds(); seed++) {
        struct world site[2];
        sites_open(&site[0], false, 3, seed);
        sites_open(&site[1], true, 1, seed << 20);
        for (unsigned round = 0, leads = 0; round < 25; round++) {
            struct world *a = &site[leads], *b = &site[!leads];
            unsigned event = round ? pick(a, 10) : 9;
            change(a, pick(a, 40));
            a->now_ms = b->now_ms = (a->now_ms > b->now_ms ? a : b)->now_ms + pick(a, 20000000);
            if (event == 0) {
                sites_switch(a, b);
            } else if (event == 1) {
                sites_fail_over(b);
                change(b, pick(b, 40));
                sites_resync(a, b);
            } else if (event == 2) {
                restart(&site[pick(a, 2)]);
            } else if (event == 3) {
                sites_try(a, world_request(a, REQUEST_EXPIRE));
            }
            leads ^= event < 2;
            copy_while_changing(&site[leads], &site[!leads]);
            sites_exchange_erasures(&site[leads], &site[!leads]);
            (void)sites_copy(&site[leads], &site[!leads]);
            change(&site[!leads], 10);
            sites_try(&site[!leads], world_request(&site[!leads], REQUEST_EXPIRE));
            sites_compare(&site[leads], &site[!leads]);
        }
        world_close(&site[0]);
        world_close(&site[1]);
    }
}

static void expect_rejected(struct world *from, struct world *to, const char *reason)
{
    struct bytes cursor = {0};
    cluster_refused(to, sites_page(from, to, &cursor, SITE_PAGE_BYTES), ERR_CONFLICT, reason);
}

static const struct view_topic *topic(struct world *w, const char *name)
{
    return view_topic_row(cat_view(w->a), slice_str(name));
}

/* Damage is caught by the digest. With a new digest, the rows are rejected or can be viewed. */
static void damaged_pages_are_rejected(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct bytes cursor = {0}, image = {0};
    for (uint64_t round = 0; round < seeds(); round++) {
        change(a, 60);
        catalogue_snapshot(b->a, &image);
        for (int i = 0; i < 60; i++) {
            struct request *r = sites_page(a, b, &cursor, SITE_PAGE_BYTES);
            uint8_t *page = (uint8_t *)r->site.data.p;
            page[pick(b, (unsigned)r->site.data.n)] ^= (uint8_t)(1U << pick(b, 8));
            if (i < 5) {
                cluster_refused(b, r, ERR_INVALID, "link.protocol");
                continue;
            }
            digest_of(slice_from(r->site.data, DIGEST_BYTES), page);
            uint64_t version = catalogue_version(b->a);
            sites_try(b, r);
            if (catalogue_version(b->a) == version)
                continue;
            build_view(b->a, &(struct touched){.everything = true}, NULL);
            sites_put_back(b, bytes_slice(&image));
        }
        bytes_free(&image);
        (void)sites_copy(a, b);
    }
}

static void pages_count_only_in_order(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct bytes cursor = {0}, other = {0};
    change(a, 60);
    struct request *late = sites_page(a, b, &other, SITE_PAGE_BYTES);
    cluster_do(b, sites_page(a, b, &cursor, 1), false);
    request_free(sites_page(a, b, &cursor, 1));
    cluster_refused(b, sites_page(a, b, &cursor, SITE_PAGE_BYTES), ERR_CONFLICT, "site.changed");
    (void)sites_copy(a, b);
    cluster_refused(b, late, ERR_CONFLICT, "site.changed");
}

static void access_is_switched_between_two_pages(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct view_unchecked unchecked;
    struct bytes cursor = {0};
    for (int i = 0; !view_next_unchecked(cat_view(a->a), &(size_t){0}, &unchecked); i++) {
        assert_true(i < 1000);
        (void)sites_copy(a, b);
        change(a, 1);
    }
    cluster_topic(a, "later", 1, 1, 0);
    cluster_do(b, sites_page(a, b, &cursor, 60), false);
    struct request *r = accepting(world_request(a, REQUEST_ACCESS));
    r->access.enforce = true;
    cluster_do(a, r, true);
    cluster_do(b, sites_page(a, b, &cursor, SITE_PAGE_BYTES), true);
    sites_compare(a, b);
}

static void an_overflowing_journal_leads_to_a_full_copy(void **state)
{
    static const uint8_t name[4096];
    struct world *a = *state, *b = a + 1;
    struct row r = row_new(TABLE_TEAM);
    (void)sites_copy(a, b);
    change(a, 40);
    for (size_t i = 0; i < 3000; i++) {
        r.cell[TEAM_NAME].b = slice_of(name, sizeof name - i % 2);
        journal_note(a->a, &r);
        journal_note(a->b, &r);
    }
    for (int i = 0; i < 2; i++) {
        change(a, 40);
        assert_in_range(sites_copy(a, b), 1, 100000);
        sites_compare(a, b);
    }
}

static void a_change_costs_its_own_size(void **state)
{
    struct world *a = *state, *b = a + 1;
    change(a, 300);
    cluster_topic(a, "wide", 200, 3, 0);
    assert_true(sites_copy(a, b) > 2000);
    uint64_t written = catalogue_rows_written(b->a);
    cluster_fence(a, 2);
    assert_in_range(sites_copy(a, b), 1, 400);
    assert_int_equal(catalogue_rows_written(b->a), written + 1);
}

static void a_primary_that_went_back_is_not_followed(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct bytes image = {0};
    catalogue_snapshot(a->a, &image);
    cluster_topic(a, "lost", 1, 1, 0);
    (void)sites_copy(a, b);
    sites_put_back(a, bytes_slice(&image));
    bytes_free(&image);
    expect_rejected(a, b, "link.went-back");
    cluster_do(a, cluster_register(a, 1, true), true);
    change(a, 30);
    expect_rejected(a, b, "link.went-back");
    cluster_do(b, sites_request(b, SITE_RESYNC), true);
    (void)sites_copy(a, b);
    sites_compare(a, b);
}

static void only_its_own_primary_is_followed(void **state)
{
    struct world *a = *state, *b = a + 1, stranger;
    (void)sites_copy(a, b);
    sites_open(&stranger, false, 1, 3);
    expect_rejected(&stranger, b, "link.other-cluster");
    expect_rejected(a, &stranger, "site.changed");
    expect_rejected(b, &stranger, "link.not-primary");
    world_close(&stranger);
    a->a->view->v.level = a->b->view->v.level = VIEW_LEVEL_LAST + 1;
    expect_rejected(a, b, "link.level");
    a->a->view->v.level = a->b->view->v.level = VIEW_LEVEL_LIVE - 1;
    expect_rejected(a, b, "link.level");
}

static void delete_permanently(struct world *w, const char *name)
{
    struct request *r = named(w, REQUEST_DELETE, name, NULL, NULL);
    r->accept.item = arena_zalloc(&r->arena, 2, sizeof *r->accept.item);
    r->accept.item[0] = SLICE_LIT("loses-records");
    r->accept.item[1] = SLICE_LIT("no-grace");
    r->accept.n = 2;
    cluster_do(w, r, true);
}

static void a_removed_topic_is_retained_for_a_day(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct topic_id id[2];
    for (int i = 0; i < 2; i++) {
        world_must(a, "[" TEAM("t") "," BYTES_TOPIC("x", "") "]", true);
        id[i] = topic(a, "x")->id;
        (void)sites_copy(a, b);
        delete_permanently(a, "x");
    }
    (void)sites_copy(a, b);
    b->now_ms += INT64_C(23) * 3600000;
    cluster_do(b, world_request(b, REQUEST_EXPIRE), false);
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s",
                   SLICE_FMT(view_topic_name(view_topic_by_id(cat_view(b->a), &id[0]))));
    cluster_refused(b, named(b, REQUEST_UNDELETE, name, NULL, NULL), ERR_CONFLICT, "site.standby");
    sites_switch(a, b);
    (void)sites_copy(b, a);
    assert_int_equal(cat_view(a->a)->topics_all_n, 0);
    cluster_do(b, named(b, REQUEST_UNDELETE, name, NULL, NULL), true);
    sites_switch(b, a);
    assert_int_equal(topic(a, name)->retention_ms, -1);
    b->now_ms += 3600000;
    cluster_do(b, world_request(b, REQUEST_EXPIRE), true);
    assert_true(view_topic_by_id(cat_view(b->a), &id[1])->deleted);
    (void)sites_copy(a, b);
    sites_compare(a, b);
}

static void a_topic_that_a_resync_returns_is_not_purged(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct request *r = world_request(a, REQUEST_TIER);
    r->tier.store_id = 1;
    cluster_do(a, r, true);
    world_must(
        a,
        "[" TEAM("t") "," BYTES_TOPIC("x", ",\"retention\":{\"time\":\"7y\",\"local\":\"2d\"}") "]",
        true);
    const struct topic_id id = topic(a, "x")->id;
    (void)sites_copy(a, b);
    delete_permanently(a, "x");
    assert_int_equal(cat_view(a->a)->tier_purges_n, 1);
    sites_fail_over(b);
    sites_resync(a, b);
    (void)sites_copy(b, a);
    assert_memory_equal(&topic(a, "x")->id, &id, sizeof id);
    assert_int_equal(cat_view(a->a)->tier_purges_n, 0);
    assert_true(leaf_of(topic(a, "x"))->body->was_tiered);
    catalogue_check_invariants(a->a);
}

#define DENY(topics)                                                                               \
    "{\"kind\":\"Grant\",\"name\":\"no\",\"effect\":\"deny\",\"principals\":[\"bob\"],"            \
    "\"operations\":[\"read\"],\"topics\":[" topics "]}"

static void a_retained_topic_does_not_escape_a_deny(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct request *r = accepting(world_request(a, REQUEST_ACCESS));
    r->access.enforce = true;
    cluster_do(a, r, true);
    world_must(a,
               "[" TEAM("t") "," BYTES_TOPIC("x", ",\"mode\":\"quarantine\"") "," DENY("\"x\"") "]",
               true);
    (void)sites_copy(a, b);
    delete_permanently(a, "x");
    sites_switch(a, b);
    char name[2][64];
    assert_int_equal(cat_view(b->a)->topics_all_n, 2);
    for (size_t i = 0; i < 2; i++)
        (void)snprintf(name[i], sizeof name[i], "%.*s",
                       SLICE_FMT(view_topic_name(view_topic_at(cat_view(b->a), i))));
    for (size_t i = 0; i < 2; i++)
        cluster_refused(b, named(b, REQUEST_UNDELETE, name[i], NULL, NULL), ERR_CONFLICT,
                        "reveals-data");
    world_must(b, "[" DENY("\"x\",\"deleted.*\"") "]", true);
    for (size_t i = 0; i < 2; i++)
        cluster_do(b, named(b, REQUEST_UNDELETE, name[i], NULL, NULL), true);
}

static void a_mask_that_was_never_copied_prevents_retention(void **state)
{
    struct world *a = *state, *b = a + 1;
    struct request *r = accepting(world_request(a, REQUEST_ACCESS));
    r->access.enforce = true;
    cluster_do(a, r, true);
    world_must(a, "[" TEAM("t") "," BYTES_TOPIC("x", ",\"mode\":\"quarantine\"") "]", true);
    (void)sites_copy(a, b);
    assert_int_equal(cat_view(b->a)->topics_all_n, 2);
    world_must(a,
               "[" BYTES_TOPIC("x", ",\"personal\":{\"mode\":\"mask\",\"fields\":[\"value\"]}") "]",
               true);
    delete_permanently(a, "x");
    (void)sites_copy(a, b);
    assert_int_equal(cat_view(b->a)->topics_all_n, 0);
}

static void replicas_survive_a_round_trip(void **state)
{
    struct world *a = *state, *b = a + 1;
    world_must(a,
               "[" TEAM("t") "," BYTES_TOPIC(
                   "x", ",\"replicas\":3,\"min_insync_replicas\":2,\"mode\":\"quarantine\"") "]",
               true);
    cluster_topic(a, "plain", 1, 3, 2);
    sites_switch(a, b);
    assert_int_equal(topic(b, "x")->min_insync_replicas, 1);
    world_must(b,
               "[" BYTES_TOPIC("x", ",\"replicas\":3,\"min_insync_replicas\":2,\"mode\":"
                                    "\"quarantine\",\"partitions\":9") "]",
               true);
    world_must(b,
               "[" BYTES_TOPIC("y", ",\"replicas\":3,\"min_insync_replicas\":2,\"retry\":[\"1s\"],"
                                    "\"mode\":\"quarantine\"") "]",
               true);
    cluster_do(b, named(b, REQUEST_TOPIC_CREATE, "y.dead.g", NULL, NULL), true);
    cluster_do(b, named(b, REQUEST_CONFIG_SET, "plain", "retention.ms", "5"), true);
    cluster_do(b, named(b, REQUEST_CONFIG_SET, "x.quarantine", "retention.ms", "5"), true);
    cluster_topic(b, "new", 1, 3, 2);
    struct request *r = named(b, REQUEST_PARTITIONS_ADD, "plain", NULL, NULL);
    r->topic.partitions = 2;
    cluster_do(b, r, true);
    sites_switch(b, a);
    catalogue_check_invariants(b->a);
    for (size_t i = 0; i < cat_view(a->a)->topics_n; i++) {
        const struct view_topic *t = view_topic_at(cat_view(a->a), i);
        assert_int_equal(view_topic_at(cat_view(b->a), i)->min_insync_replicas, 1);
        assert_int_equal(t->min_insync_replicas, 2);
        for (int32_t k = 0; k < t->partitions_n; k++)
            assert_int_equal(t->partition[k].replicas_n, 3);
    }
}

static void undeleting_returns_the_same_versions(void **state)
{
    struct world *a = *state, *b = a + 1;
    world_must(a, "[" TEAM("t") "," JSON_TOPIC("x", "{\"type\":\"array\"}", "") "]", true);
    delete_permanently(a, "x");
    world_must(a,
               "[{\"kind\":\"Policy\",\"name\":\"x\",\"prefix\":\"x\",\"deletion\":{\"grace\":"
               "\"1h\"}}," JSON_TOPIC("x", "{\"type\":\"object\"}", "") "]",
               true);
    cluster_do(a, named(a, REQUEST_DELETE, "x", NULL, NULL), true);
    (void)sites_copy(a, b);
    sites_fail_over(b);
    for (struct world *w = a; w <= b; w++) {
        cluster_do(w, named(w, REQUEST_UNDELETE, "x", NULL, NULL), true);
        const struct view_subject *s = view_topic_subject(cat_view(w->a), topic(w, "x"), false);
        assert_true(s->versions_n == 2 && s->version[0].deleted && !s->version[1].deleted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAIR(pages_count_only_in_order),
        PAIR(access_is_switched_between_two_pages),
        PAIR(an_overflowing_journal_leads_to_a_full_copy),
        PAIR(a_change_costs_its_own_size),
        PAIR(a_primary_that_went_back_is_not_followed),
        PAIR(only_its_own_primary_is_followed),
        PAIR(a_removed_topic_is_retained_for_a_day),
        PAIR(a_topic_that_a_resync_returns_is_not_purged),
        PAIR(a_retained_topic_does_not_escape_a_deny),
        PAIR(a_mask_that_was_never_copied_prevents_retention),
        PAIR(undeleting_returns_the_same_versions),
        PAIR(replicas_survive_a_round_trip),
        cmocka_unit_test(random_histories_arrive_through_changes_of_roles),
        PAIR(damaged_pages_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
