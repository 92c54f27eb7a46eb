/* Permissions on deleted topics, and a webhook's headers. */
#include "../help.h"

#include "catalogue/facts.h"
#include "catalogue/kinds.h"
#include "catalogue/webhooks/webhooks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define GRANT(topic)                                                                               \
    "{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"x\"],\"operations\":[\"read\"],"         \
    "\"topics\":[\"" topic "\"]}"
#define OTHERS(name)                                                                               \
    "[{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"u\",\"value\":{\"format\":\"bytes\"}}]"
#define HOOK(url)                                                                                  \
    "[{\"kind\":\"Webhook\",\"name\":\"w\",\"team\":\"t\",\"topic\":\"a\",\"url\":\"" url "\"}]"

static void put_meta(struct world *w, struct row row)
{
    struct facts facts = {0};
    facts_put_any(&facts, &row);
    world_commit(w, &facts);
    facts_free(&facts);
}

static void start(struct world *w)
{
    world_open(w);
    world_must(w,
               "[" TEAM("t") "," TEAM("u") "," GRANT(
                   "a") ",{\"kind\":\"Policy\",\"name\":\"p\","
                        "\"governance\":\"optional\",\"webhooks\":{\"hosts\":[\"*\"]}}]",
               true);
}

static void expect_done(struct result out)
{
    if (out.code != ERR_OK)
        fail_msg("%s: %s", out.reason, out.message);
    result_free(&out);
}

static bool has_grant(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    bool found = view_document_by_name(v, DOCUMENT_GRANT, SLICE_LIT("g")) != NULL;
    view_unref(v);
    return found;
}

static void delete_topic(struct world *w, const char *name)
{
    expect_done(world_delete(w, DOCUMENT_TOPIC, name, "loses-records"));
}

static void expire(struct world *w, int days)
{
    w->now_ms += days * INT64_C(86400000);
    expect_done(world_do(w, world_request(w, REQUEST_EXPIRE)));
}

static void test_a_grant_ends_with_the_grace_period(void **state)
{
    (void)state;
    struct world w;
    start(&w);
    world_must(&w, "[" BYTES_TOPIC("a", "") "]", true);
    delete_topic(&w, "a");
    expire(&w, 6);
    assert_true(has_grant(&w));
    expire(&w, 2);
    assert_false(has_grant(&w));
    assert_non_null(strstr(w.audit_line, "\"grant.ends\""));
    world_must(&w, OTHERS("a"), true);
    world_refused(&w, "[" GRANT("a") "]", "inherits-access", "/documents/0/topics");
    world_refused(&w, "[" GRANT("a.quarantine") "]", "inherits-access", "/documents/0/topics");
    world_close(&w);
}

static void test_a_framework_creates_its_topic_again(void **state)
{
    (void)state;
    struct world w;
    start(&w);
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"ada\"],"
               "\"role\":\"administrator\"}]",
               true);
    struct request *r = world_request(&w, REQUEST_ACCESS);
    r->access.enforce = true;
    expect_done(world_do(&w, r));
    for (int i = 0; i < 2; i++) {
        r = world_request(&w, REQUEST_TOPIC_CREATE);
        r->name = SLICE_LIT("a");
        r->topic.partitions = r->topic.replicas = 1;
        r->owner_checked = true;
        expect_done(world_do(&w, r));
        r = world_request(&w, REQUEST_TOPIC_DELETE);
        r->name = SLICE_LIT("a");
        expect_done(world_do(&w, r));
        assert_true(has_grant(&w));
    }
    world_refused(&w, OTHERS("a"), "inherits-access", "/documents/0/name");
    world_close(&w);
}

/* Stores rows PREFIX0 and so on, as newer ones than all others. */
static void remember(struct world *w, const char *prefix, int n, const char *lines)
{
    struct facts facts = {0};
    struct arena a = {0};
    for (int i = 0; i < n; i++) {
        struct row row =
            meta_row_named(arena_printf(&a, "former_access/%s%d", prefix, i), 0, slice_str(lines));
        facts_put_any(&facts, &row);
    }
    world_commit(w, &facts);
    facts_free(&facts);
    arena_free(&a);
}

static void create_and_delete_a(struct world *w)
{
    world_must(w, "[" BYTES_TOPIC("a", "") "]", true);
    delete_topic(w, "a");
    expire(w, 8);
}

static void test_the_oldest_topics_are_forgotten(void **state)
{
    (void)state;
    struct world w;
    start(&w);
    put_meta(&w, meta_row_named("former_access/oldest", 0, SLICE_LIT("Grant g t\n")));
    remember(&w, "n", 999, "Grant g t\n");
    create_and_delete_a(&w);
    world_must(&w, "[" GRANT("oldest\",\"n998") "]", true);
    world_must(&w, OTHERS("oldest"), true);
    world_refused(&w, OTHERS("n998"), "inherits-access", "/documents/0/name");
    world_close(&w);
}

static void test_a_team_displaces_only_its_own_topics(void **state)
{
    (void)state;
    struct world w;
    start(&w);
    remember(&w, "other", 1, "Grant g v\n");
    remember(&w, "reused", 1, "Producer p t\nGrant g v\n");
    remember(&w, "n", 1000, "Grant g t\n");
    create_and_delete_a(&w);
    world_must(&w, "[" GRANT("other0\",\"reused0") "]", true);
    world_refused(&w, OTHERS("other0"), "inherits-access", "/documents/0/name");
    world_refused(&w, OTHERS("reused0"), "inherits-access", "/documents/0/name");
    world_close(&w);
}

static void test_at_the_total_the_largest_teams_give_way(void **state)
{
    (void)state;
    struct world w;
    struct arena a = {0};
    start(&w);
    w.check = false;
    remember(&w, "small", 1, "Grant g v\n");
    remember(&w, "large", 1, "Grant g team0\n");
    for (int team = 0; team < 20; team++)
        remember(&w, arena_printf(&a, "n%d.", team), team ? 1000 : 999,
                 arena_printf(&a, "Grant g team%d\n", team));
    create_and_delete_a(&w);
    world_must(&w, "[" GRANT("small0\",\"large0") "]", true);
    world_refused(&w, OTHERS("small0"), "inherits-access", "/documents/0/name");
    world_must(&w, OTHERS("large0"), true);
    arena_free(&a);
    world_close(&w);
}

static void test_a_teams_documents_leave_room_for_those_of_others(void **state)
{
    (void)state;
    struct world w;
    struct bytes lines = {0};
    start(&w);
    for (int i = 0; i < 1000; i++)
        bytes_printf(&lines, "Producer producer%d t\n", i);
    bytes_add_str(&lines, "Grant old v\n");
    put_meta(&w, meta_row_named("former_access/a", 0, bytes_slice(&lines)));
    create_and_delete_a(&w);
    world_must(&w, OTHERS("a"), true);
    world_refused(&w,
                  "[{\"kind\":\"Grant\",\"name\":\"old\",\"principals\":[\"x\"],"
                  "\"operations\":[\"read\"],\"topics\":[\"a\"]}]",
                  "inherits-access", "/documents/0/topics");
    bytes_free(&lines);
    world_close(&w);
}

static void set_headers(struct world *w)
{
    struct request *r = world_request(w, REQUEST_WEBHOOK);
    r->name = SLICE_LIT("w");
    r->webhook.action = WEBHOOK_SET_HEADERS;
    r->webhook.secret = SLICE_LIT("Authorization: secret\n");
    expect_done(world_do(w, r));
}

static bool loses_headers(struct world *w, const char *documents)
{
    struct result out = world_apply(w, documents);
    bool found = strstr(bytes_cstr(&out.body), "\"webhook.headers\"") != NULL;
    expect_done(out);
    return found;
}

static void test_headers_end_when_the_receiver_changes(void **state)
{
    (void)state;
    struct world w;
    start(&w);
    world_must(&w, "[" BYTES_TOPIC("a", "") "]", true);
    assert_false(loses_headers(&w, HOOK("https://first.example/")));
    assert_false(loses_headers(&w, HOOK("https://a.example/")));
    set_headers(&w);
    assert_false(loses_headers(&w, HOOK("https://A.example:443/other")));
    assert_true(loses_headers(&w, HOOK("http://a.example:443/")));
    set_headers(&w);
    assert_true(loses_headers(&w, HOOK("http://a.example/")));
    set_headers(&w);
    assert_true(loses_headers(&w, HOOK("http://b.example/")));
    assert_false(loses_headers(&w, HOOK("http://c.example/")));
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_grant_ends_with_the_grace_period),
        cmocka_unit_test(test_a_framework_creates_its_topic_again),
        cmocka_unit_test(test_the_oldest_topics_are_forgotten),
        cmocka_unit_test(test_a_team_displaces_only_its_own_topics),
        cmocka_unit_test(test_at_the_total_the_largest_teams_give_way),
        cmocka_unit_test(test_a_teams_documents_leave_room_for_those_of_others),
        cmocka_unit_test(test_headers_end_when_the_receiver_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
