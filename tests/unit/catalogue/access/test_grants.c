/* Grants, quotas and the switch, in the catalogue. */
#include "../help.h"
#include "access/rules.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define GRANT(name, more)                                                                          \
    "{\"kind\":\"Grant\",\"name\":\"" name "\",\"principals\":[\"ada\"]," more "}"
#define ADMIN GRANT("admins", "\"role\":\"administrator\"")

static struct result switch_access(struct world *w, bool on, const char *accept)
{
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = on;
    if (accept) {
        r->accept.item = arena_zalloc(&r->arena, 1, sizeof *r->accept.item);
        r->accept.item[r->accept.n++] = request_text(r, accept);
    }
    return world_do(w, r);
}

static void must(struct result r, bool changed)
{
    if (r.code != ERR_OK)
        fail_msg("%s: %s", r.reason, r.message);
    assert_int_equal(r.changed, changed);
    result_free(&r);
}

static void refused(struct result r, const char *code)
{
    assert_int_equal(r.violations.n, 1);
    assert_string_equal(r.violations.item[0].code, code);
    result_free(&r);
}

static bool may(const struct world *w, const char *who, const char *topic)
{
    const struct view *v = catalogue_view(w->a);
    struct access_question q = {.principal = slice_str(who),
                                .need = {ACCESS_WRITE, ACCESS_TOPIC},
                                .name = slice_str(topic),
                                .rules = v->access,
                                .view = v};
    bool yes = access_allows(&q);
    view_unref(v);
    return yes;
}

static void test_documents(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" ADMIN "]", true);
    world_must(&w, "[" ADMIN "]", false);
    const struct view *v = catalogue_view(w.a);
    const struct view_document *d = view_document_by_name(v, DOCUMENT_GRANT, SLICE_LIT("admins"));
    assert_int_equal(d->document->grant.role, ACCESS_ROLE_ADMINISTRATOR);
    assert_null(view_document_by_name(v, DOCUMENT_QUOTA, SLICE_LIT("admins")));
    view_unref(v);
    world_must(&w,
               "[{\"kind\":\"Quota\",\"name\":\"admins\",\"principal\":\"*\",\"fetch\":\"1MB\"}]",
               true);
    struct bytes text = {0}, image = {0};
    catalogue_export(w.a, &text, NULL);
    assert_non_null(strstr(bytes_cstr(&text), "\"kind\":\"Grant\""));
    assert_non_null(strstr(bytes_cstr(&text), "\"kind\":\"Quota\""));
    /* An image with these tables, and without the registry's. */
    catalogue_snapshot(w.a, &image);
    struct err err = {0};
    if (catalogue_restore(w.b, bytes_slice(&image), &err) != 0)
        fail_msg("%s", err.msg);
    catalogue_check_invariants(w.b);
    must(world_delete(&w, DOCUMENT_GRANT, "admins", NULL), true);
    must(world_delete(&w, DOCUMENT_QUOTA, "admins", NULL), true);
    bytes_free(&text);
    bytes_free(&image);
    world_close(&w);
}

static void test_switch(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" TEAM("t") "," BYTES_TOPIC("t.a", "") "]", true);
    refused(switch_access(&w, true, NULL), "no-administrator");
    world_must(&w, "[" ADMIN "]", true);
    assert_true(may(&w, "bob", "t.a"));
    must(switch_access(&w, true, NULL), true);
    must(switch_access(&w, true, NULL), false);
    assert_true(may(&w, "ada", "t.a"));
    assert_false(may(&w, "bob", "t.a"));
    world_must(&w, "[{\"kind\":\"Team\",\"name\":\"t\",\"members\":[\"bob\"]}]", true);
    assert_true(may(&w, "bob", "t.a"));
    assert_false(may(&w, "bob", "u.a"));
    world_must(&w, "[" GRANT("u", "\"operations\":[\"write\"],\"topics\":[\"u.*\"]") "]", true);
    refused(world_delete(&w, DOCUMENT_GRANT, "admins", NULL), "no-administrator");
    world_refused(&w, "[" GRANT("admins", "\"role\":\"viewer\"") "]", "no-administrator", "");
    must(world_delete(&w, DOCUMENT_GRANT, "admins", "no-administrator"), true);
    must(switch_access(&w, false, NULL), true);
    assert_true(may(&w, "eve", "t.a"));
    must(switch_access(&w, true, "no-administrator"), true);
    world_close(&w);
}

static void set_password(struct world *w, const char *user, enum caller_via via)
{
    struct request *r = world_request(w, REQUEST_CREDENTIALS);
    struct request_credential *k = arena_zalloc(&r->arena, 1, sizeof *k);
    k->user = request_text(r, user);
    k->keys = (struct scram_keys){
        .hash = SCRAM_SHA_256, .iterations = SCRAM_ITERATIONS_MIN, .salt = "salt", .salt_n = 4};
    r->credentials.item = k;
    r->credentials.n = 1;
    r->principal = request_text(r, "anonymous");
    r->caller.via = via;
    must(world_do(w, r), true);
}

/* As CreateAcls writes one; text NULL: deletes it. */
static struct result ask_acl(struct world *w, const char *name, const char *text)
{
    struct request *r = world_request(w, REQUEST_GRANTS);
    struct view_config *one = arena_zalloc(&r->arena, 1, sizeof *one);
    *one = (struct view_config){request_text(r, name), text ? request_text(r, text) : SLICE_NULL};
    r->grants.kind = DOCUMENT_GRANT;
    r->grants.item = one;
    r->grants.n = 1;
    r->principal = request_text(r, "eve");
    r->caller.via = CALLER_LISTENER;
    return world_do(w, r);
}

static size_t unchecked(const struct world *w, const char *last)
{
    const struct view *v = catalogue_view(w->a);
    struct view_unchecked u = {0};
    size_t n = 0;
    for (size_t at = 0; view_next_unchecked(v, &at, &u);)
        if (++n && last)
            last = slice_eq_str(u.name, last) ? NULL : last;
    assert_null(last);
    view_unref(v);
    return n;
}

/* What strangers could plant by Kafka's requests does not count unseen. */
static void test_unchecked(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" ADMIN "]", true);
    set_password(&w, "bob", CALLER_TOKEN);
    assert_int_equal(unchecked(&w, NULL), 0);
    set_password(&w, "ada", CALLER_LISTENER);
    must(ask_acl(&w, "acl.1", GRANT("acl.1", "\"operations\":[\"all\"],\"cluster\":true")), true);
    assert_int_equal(unchecked(&w, "acl.1"), 2);
    assert_int_equal(unchecked(&w, "ada"), 2);
    refused(switch_access(&w, true, NULL), "unchecked-changes");
    set_password(&w, "ada", CALLER_TOKEN); /* whoever has the right to looked after it */
    assert_int_equal(unchecked(&w, "acl.1"), 1);
    refused(switch_access(&w, true, NULL), "unchecked-changes");
    must(switch_access(&w, true, "unchecked-changes"), true);
    assert_int_equal(unchecked(&w, NULL), 0);
    set_password(&w, "carl", CALLER_LISTENER); /* the right to is asked before: access is on */
    must(switch_access(&w, false, NULL), true);
    must(switch_access(&w, true, NULL), true);
    must(switch_access(&w, false, NULL), true);
    set_password(&w, "carl", CALLER_LISTENER);
    refused(switch_access(&w, true, NULL), "unchecked-changes");
    world_close(&w);
}

static struct result apply_as(struct world *w, const char *who, const char *documents)
{
    struct request *r = world_documents(w, documents);
    r->principal = request_text(r, who);
    r->owner_checked = true;
    return world_do(w, r);
}

#define TEAM_OF(name, who) "{\"kind\":\"Team\",\"name\":\"" name "\",\"members\":[\"" who "\"]}"
#define TOPIC_OF_U(name)                                                                           \
    "[{\"kind\":\"Topic\",\"name\":\"" name "\",\"team\":\"u\",\"value\":{\"format\":\"bytes\"}}]"

/* It is its topic's team's, and so is its name before it is there. */
static void test_quarantine(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_must(&w, "[" ADMIN "," TEAM_OF("t", "olga") "," TEAM_OF("u", "bob") "]", true);
    world_must(&w, "[" BYTES_TOPIC("t.a", "") "," BYTES_TOPIC("t.b", "") "]", true);
#define OWNED(prefix)                                                                              \
    "{\"kind\":\"Policy\",\"name\":\"" prefix "\",\"prefix\":\"" prefix "\",\"owner\":\"u\"}"
    world_must(&w, "[" OWNED("t.a.q") "," OWNED("t_a_q") "," OWNED("u") "]", true);
#undef OWNED
    must(switch_access(&w, true, NULL), true);
    refused(apply_as(&w, "bob", TOPIC_OF_U("t.a.quarantine")), "owner.required");
    refused(apply_as(&w, "bob", TOPIC_OF_U("t_a_quarantine")), "owner.required");
    must(apply_as(&w, "bob", TOPIC_OF_U("u.quarantine")), true);
    must(world_delete(&w, DOCUMENT_POLICY, "t.a.q", NULL), true);
    must(world_delete(&w, DOCUMENT_POLICY, "t_a_q", NULL), true);
    must(apply_as(&w, "olga", "[" BYTES_TOPIC("t.a", ",\"mode\":\"quarantine\"") "]"), true);
    assert_true(may(&w, "olga", "t.a.quarantine"));
    assert_false(may(&w, "bob", "t.a.quarantine"));
    world_refused(&w, TOPIC_OF_U("t.b.quarantine"), "quarantine.taken", "/documents/0/name");
    world_must(&w, TOPIC_OF_U("t.first.quarantine"), true); /* it is no quarantine */
    world_must(&w, "[" BYTES_TOPIC("t.first", "") "]", true);
    assert_true(may(&w, "olga", "t.first"));
    assert_false(may(&w, "olga", "t.first.quarantine"));
    world_close(&w);
}

#define DENY(name, more) GRANT(name, "\"effect\":\"deny\"," more)
#define CLUSTER          "\"operations\":[\"all\"],\"cluster\":true"

/* Who is denied what it takes, or has left the team that has it, is none. */
static void test_last_administrator(void **state)
{
    (void)state;
    static const char *const locks[] = {
        "[" DENY("d", CLUSTER) "]", "[" DENY("d", "\"role\":\"administrator\"") "]",
        "[" DENY("d", "\"role\":\"viewer\"") "]",
        "[{\"kind\":\"Grant\",\"name\":\"d\",\"principals\":[\"*\"],\"effect\":\"deny\"," CLUSTER
        "}]",
        "[" TEAM("ops") "]"};
    struct world w;
    world_open(&w);
    world_must(&w,
               "[{\"kind\":\"Grant\",\"name\":\"admins\",\"principals\":[\"team:ops\"],"
               "\"role\":\"administrator\",\"hosts\":[\"10.0.0.1\",\"10.0.0.2\"]}]",
               true);
    refused(switch_access(&w, true, NULL), "no-administrator");
    world_must(&w, "[" TEAM_OF("ops", "ada") "]", true);
    must(switch_access(&w, true, NULL), true);
    for (size_t i = 0; i < sizeof locks / sizeof *locks; i++)
        refused(world_apply(&w, locks[i]), "no-administrator");
    refused(ask_acl(&w, "acl.1", DENY("acl.1", CLUSTER)), "no-administrator");
    refused(world_delete(&w, DOCUMENT_TEAM, "ops", NULL), "no-administrator");
    world_must(&w, "[" DENY("h", CLUSTER ",\"hosts\":[\"10.0.0.1\"]") "]", true);
    /* This any team may say of its own topic: it takes the topic from ada, and nothing else. */
    world_must(&w, "[" DENY("t", "\"role\":\"owner\",\"topics\":[\"t.a\"]") "]", true);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_documents),          cmocka_unit_test(test_switch),
        cmocka_unit_test(test_unchecked),          cmocka_unit_test(test_quarantine),
        cmocka_unit_test(test_last_administrator),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
