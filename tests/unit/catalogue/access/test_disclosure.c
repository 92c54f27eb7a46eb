/* Who gets real data, masked data or nothing, and the holds that restores leave. */
#include "../help.h"

#include "catalogue/access/disclosure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MAIL_SCHEMA "{\"type\":\"object\",\"properties\":{\"mail\":{\"type\":\"string\"}}}"
#define MAIL_MASK   ",\"personal\":{\"mode\":\"mask\",\"fields\":[\"/mail\"]}"

static const struct caller anonymous_caller;
static const struct caller cleared_caller = {.via = CALLER_CERTIFICATE, .principal = "ada"};
static const struct caller root_caller = {.via = CALLER_TOKEN, .principal = "admin"};
static const struct recipient to_anonymous = {.caller = &anonymous_caller};
static const struct recipient to_cleared = {.caller = &cleared_caller};
static const struct recipient to_root = {.caller = &root_caller, .administers = true};
static const struct view_lease no_lease = {0};

/* `expected` has a letter for each purpose: Real, Masked, Denied or Unconfirmed. */
static void expect_in(const struct view *v, const struct recipient *to, const char *topic,
                      struct view_lease lease, const char *expected)
{
    char got[PURPOSE_COMPARE + 2] = "";
    const struct view_topic *t = view_topic_by_name(v, slice_str(topic));
    assert_non_null(t);
    for (enum disclosure_purpose p = 0; p <= PURPOSE_COMPARE; p++)
        got[p] = "RMDU"[view_disclose(v, to, t, p, lease)];
    assert_string_equal(got, expected);
}

static void expect_disclosed(struct world *w, const struct recipient *to, const char *topic,
                             struct view_lease lease, const char *expected)
{
    const struct view *v = catalogue_view(w->a);
    expect_in(v, to, topic, lease, expected);
    view_unref(v);
}

static void open_with_access(struct world *w)
{
    world_open(w);
    world_must(w,
               "[" TEAM("t") ",{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"ada\"],"
                             "\"role\":\"administrator\"},{\"kind\":\"Grant\",\"name\":\"p\","
                             "\"principals\":[\"ada\"],\"topics\":[\"*\"],\"personal\":true}]",
               true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    struct result result = world_do(w, r);
    assert_int_equal(result.code, ERR_OK);
    result_free(&result);
}

static void test_clearance_and_the_node_lease(void **state)
{
    (void)state;
    struct world w;
    open_with_access(&w);
    world_must(&w, "[" BYTES_TOPIC("plain", "") "]", true);
    expect_disclosed(&w, &to_anonymous, "plain", VIEW_LEASE_VALID, "RRRRRDR");
    expect_disclosed(&w, &to_cleared, "plain", no_lease,
                     "UUUUUUR"); /* a mask may have been added */
    world_must(&w, "[" JSON_TOPIC("m", MAIL_SCHEMA, MAIL_MASK ",\"mode\":\"quarantine\"") "]",
               true);
    expect_disclosed(&w, &to_anonymous, "m", VIEW_LEASE_VALID, "MDRMDDD");
    expect_disclosed(&w, &to_anonymous, "m.quarantine", VIEW_LEASE_VALID, "DDRDDDD");
    expect_disclosed(&w, &(struct recipient){.caller = &anonymous_caller, .backs_up = true}, "m",
                     VIEW_LEASE_VALID, "DDRMDDD");
    expect_disclosed(&w, &(struct recipient){.caller = &root_caller, .as_uncleared = true}, "m",
                     VIEW_LEASE_VALID, "MDRMDDD");
    expect_disclosed(&w, &(struct recipient){.team = SLICE_LIT("t")}, "m", VIEW_LEASE_VALID,
                     "MDRMDDD");
    expect_disclosed(&w, &to_cleared, "m", VIEW_LEASE_VALID, "RRRRRRR");
    expect_disclosed(&w, &to_cleared, "plain", no_lease, "UUUUUUR");
    expect_disclosed(&w, &to_root, "m", no_lease, "RRRRRRR");
    expect_disclosed(&w, &(struct recipient){.is_node = true}, "m", no_lease, "RRRRRRR");
    world_close(&w);
}

static void test_an_unconfirmed_site_serves_only_its_admin_token(void **state)
{
    (void)state;
    const struct view_lease own_lease = {.node = true};
    const struct recipient to_link = {.caller = &cleared_caller, .is_link = true};
    const struct recipient to_backup = {
        .caller = &cleared_caller, .administers = true, .backs_up = true};
    struct world w;
    world_open(&w); /* the primary may have turned access control on since */
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("t", ",\"mode\":\"quarantine\"") "]", true);
    struct view *v = (struct view *)catalogue_view(w.a);
    const struct view_site primary = v->site;
    expect_in(v, &to_anonymous, "t", no_lease, "RRRRRRR");
    v->site = (struct view_site){.status.role = SITE_STANDBY, .copied_version = 5};
    expect_in(v, &to_anonymous, "t", VIEW_LEASE_VALID, "RRRRRRR");
    expect_in(v, &to_anonymous, "t", own_lease, "UUUUUUR");
    expect_in(v, &to_anonymous, "t.quarantine", own_lease, "UUUUUUR");
    expect_in(v, &to_link, "t", own_lease, "UUUUUUR");
    expect_in(v, &to_backup, "t", own_lease, "UUUUUUR");
    expect_in(v, &to_root, "t", own_lease, "RRRRRRR");
    v->site.status.role = SITE_DEPOSED;
    expect_in(v, &to_anonymous, "t", VIEW_LEASE_VALID, "UUUUUUR");
    v->site = primary;
    view_unref(v);
    world_close(&w);
}

static void test_only_a_copying_standby_can_use_the_site_lease(void **state)
{
    (void)state;
    for (enum site_role role = 0; role < SITE_ROLES; role++) {
        struct view v = {.site = {.status.role = role, .copied_version = 5}};
        assert_int_equal(view_lease_is_whole(&v, VIEW_LEASE_VALID), role <= SITE_STANDBY);
        assert_int_equal(view_lease_is_whole(&v, (struct view_lease){.node = true}),
                         role < SITE_STANDBY);
        assert_false(view_lease_is_whole(&v, (struct view_lease){.site = true}));
        v.site.copied_version = 0; /* after a resync */
        assert_int_equal(view_lease_is_whole(&v, VIEW_LEASE_VALID), role < SITE_STANDBY);
    }
}

static void test_a_site_needs_the_node_lease(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("plain", "") "]", true);
    struct view *v = (struct view *)catalogue_view(w.a);
    v->site.version = 1;
    expect_in(v, &to_anonymous, "plain", no_lease, "UUUUUUR");
    expect_in(v, &to_anonymous, "plain", VIEW_LEASE_VALID, "RRRRRRR");
    expect_in(v, &to_root, "plain", no_lease, "UUURRRR");
    expect_in(v, &to_root, "plain", VIEW_LEASE_VALID, "RRRRRRR");
    v->site.version = 0;
    expect_in(v, &to_root, "plain", no_lease, "RRRRRRR");
    expect_in(v, &to_anonymous, "plain", no_lease, "RRRRRRR");
    view_unref(v);
    world_close(&w);
}

static void take_step(struct world *w, struct request_restore step, const char *reason)
{
    struct request *r = world_request(w, REQUEST_RESTORE);
    r->restore = step;
    r->restore.backup_id = SLICE_LIT("b");
    struct result result = world_do(w, r);
    assert_string_equal(result.reason, reason);
    result_free(&result);
}

static void restore_documents(struct world *w, const char *documents)
{
    struct request_restore begin = {.step = RESTORE_STEP_BEGIN, .exclusive = true};
    world_open(w);
    take_step(w, begin, "");
    world_must(w, documents, true);
    take_step(w, (struct request_restore){.step = RESTORE_STEP_OPEN}, "restore.unfinished");
    take_step(w, (struct request_restore){.step = RESTORE_STEP_END}, "");
}

static void test_a_restore_holds_until_it_is_opened(void **state)
{
    (void)state;
    static const char both[] =
        "[" TEAM("t") "," BYTES_TOPIC("plain", "") "," BYTES_TOPIC("r", "") "]";
    struct world w;
    restore_documents(&w, both);
    expect_disclosed(&w, &to_anonymous, "plain", VIEW_LEASE_VALID, "UUUUUUR");
    expect_disclosed(&w, &to_anonymous, "r", VIEW_LEASE_VALID, "UUUUUUR");
    expect_disclosed(&w, &(struct recipient){.caller = &cleared_caller, .administers = true}, "r",
                     VIEW_LEASE_VALID, "UUUUUUR"); /* its Grant may have been deleted */
    expect_disclosed(&w, &to_root, "r", VIEW_LEASE_VALID, "RRRRRRR");
    take_step(&w, (struct request_restore){.step = RESTORE_STEP_OPEN}, "");
    assert_non_null(strstr(w.audit_line, "\"action\":\"restore.open\""));
    expect_disclosed(&w, &to_anonymous, "r", VIEW_LEASE_VALID, "RRRRRRR");
    const struct view *v = catalogue_view(w.a);
    assert_false(hold_exists(&v->hold));
    view_unref(v);
    world_close(&w);
}

static void test_the_number_of_held_restores_is_limited(void **state)
{
    (void)state;
    const struct request_restore begin = {.step = RESTORE_STEP_BEGIN, .holds = true};
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("r", "") "]", true);
    for (int i = 0; i < HOLD_RESTORES_MAX; i++) {
        take_step(&w, begin, "");
        take_step(&w, (struct request_restore){.step = RESTORE_STEP_END}, "");
    }
    expect_disclosed(&w, &to_anonymous, "r", VIEW_LEASE_VALID, "RRRRRRR"); /* it was not restored */
    take_step(&w, begin, "restore.held");
    take_step(&w, (struct request_restore){.step = RESTORE_STEP_OPEN}, "");
    take_step(&w, begin, "");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clearance_and_the_node_lease),
        cmocka_unit_test(test_an_unconfirmed_site_serves_only_its_admin_token),
        cmocka_unit_test(test_only_a_copying_standby_can_use_the_site_lease),
        cmocka_unit_test(test_a_site_needs_the_node_lease),
        cmocka_unit_test(test_a_restore_holds_until_it_is_opened),
        cmocka_unit_test(test_the_number_of_held_restores_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
