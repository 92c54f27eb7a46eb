/* Followed ACLs, quotas and schemas, from the source's response to a real catalogue. */
#include "../cluster.h"

#include "access/acl.h"
#include "access/rules.h"
#include "catalogue/access/tokens.h"
#include "catalogue/access/users.h"
#include "catalogue/schemas/subjects.h"
#include "mirror/migrate/follow_documents.h"
#include "mirror/migrate/residents.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define LINK(name, topics)                                                                         \
    "{\"kind\":\"Link\",\"name\":\"" name "\",\"source\":{\"servers\":[\"kafka.example:9092\"]},"  \
    "\"topics\":[" topics "],\"groups\":[\"shop-*\",\"billing\"],"                                 \
    "\"registry\":\"https://registry.example\",\"follow\":[\"acls\",\"quotas\",\"schemas\"]}"
#define ADMINS                                                                                     \
    "{\"kind\":\"Grant\",\"name\":\"a\",\"principals\":[\"root\"],\"role\":\"administrator\"}"

/* Valid until the next change. */
static const struct view *view_of(struct world *w)
{
    const struct view *v = catalogue_view(w->a);
    view_unref(v);
    return v;
}

static const struct view_document *link_of(struct world *w, const char *name)
{
    return view_document_by_name(view_of(w), DOCUMENT_LINK, slice_str(name));
}

static struct request *link_request(struct world *w, enum request_kind kind, const char *link)
{
    struct request *r = world_request(w, kind);
    r->name = slice_str(link);
    return r;
}

/* Through the codec, as from another node. `outcome` is "changed", "same" or the reason. */
static void send_rules(struct world *w, const char *link, enum link_rule rule, struct slice text,
                       const char *outcome)
{
    struct request *r = link_request(w, REQUEST_LINK_RULES, link);
    struct bytes wire = {0};
    r->link_rules = (struct request_link_rules){
        .rule = (int32_t)rule, .version = link_of(w, link)->version, .text = text};
    request_encode(r, &wire);
    request_free(r);
    assert_int_equal(request_decode(bytes_slice(&wire), &r, NULL), 0);
    struct result out = world_do(w, r);
    const char *got = out.code ? out.reason : out.changed ? "changed" : "same";
    if (strcmp(got, outcome) != 0)
        fail_msg("%s, not %s: %s", got, outcome, out.message);
    result_free(&out);
    bytes_free(&wire);
}

static void copy_topic(struct world *w, const char *link, const char *topic)
{
    struct request *r = link_request(w, REQUEST_LINK, link);
    r->link = (struct request_link){.action = LINK_FOLLOW,
                                    .version = link_of(w, link)->version,
                                    .text = slice_str(topic),
                                    .partitions = 1};
    cluster_do(w, r, true);
}

/* A forced promotion seals the topic at once. */
static void seal_topic(struct world *w, const char *topic)
{
    struct request *r = link_request(w, REQUEST_LINK_COMMAND, "old");
    struct slice name = slice_str(topic), guard = SLICE_LIT("loses-records");
    r->link =
        (struct request_link){.action = LINK_PROMOTE, .patterns = {&name, 1}, .timeout_ms = 1000};
    r->accept = (struct name_list){&guard, 1};
    cluster_do(w, r, true);
}

static void open_links(struct world *w)
{
    cluster_open(w, 1);
    world_must(w, "[" ADMINS "," LINK("old", "\"t.*\"") "," LINK("other", "\"t.x\"") "]", true);
    struct request *r = world_request(w, REQUEST_ACCESS);
    r->access.enforce = true;
    cluster_do(w, r, true);
    cluster_topic(w, "t.own", 1, 1, 1);
    copy_topic(w, "old", "t.a");
    copy_topic(w, "old", "t.b");
    copy_topic(w, "other", "t.x");
}

/* ---- ACLs ---- */

/* A name that ends in * is a prefix, unless it is nothing else. */
static struct acl acl_of(int8_t permission, const char *principal, int8_t operation,
                         int8_t resource, const char *pattern)
{
    struct slice name = slice_str(pattern);
    bool is_prefix = name.n > 1 && name.p[name.n - 1] == '*';
    name.n -= is_prefix;
    return (struct acl){resource,      is_prefix ? ACL_PATTERN_PREFIXED : ACL_PATTERN_LITERAL,
                        operation,     permission,
                        name,          slice_str(principal),
                        SLICE_LIT("*")};
}
#define ALLOW(user, operation, resource, pattern)                                                  \
    acl_of(ACL_ALLOW, "User:" user, ACCESS_##operation, ACCESS_##resource, pattern)
#define DENY(user, operation, resource, pattern)                                                   \
    acl_of(ACL_DENY, "User:" user, ACCESS_##operation, ACCESS_##resource, pattern)

/* Appends the request that makes the link's Grants equal to the ACLs, if they differ. */
static void plan_acls(struct world *w, const struct acl *acl, size_t n, size_t most,
                      struct bytes *text)
{
    struct arena a = {0};
    struct wire_describe_acls_response r = {.resources_n = (int32_t)n};
    r.resources = arena_zalloc(&a, n + 1, sizeof *r.resources);
    for (size_t i = 0; i < n; i++) {
        struct wire_describe_acls_response_acl *entry = arena_alloc(&a, sizeof *entry);
        *entry = (struct wire_describe_acls_response_acl){acl[i].principal, acl[i].host,
                                                          acl[i].operation, acl[i].permission};
        r.resources[i] = (struct wire_describe_acls_response_resource){acl[i].resource, acl[i].name,
                                                                       acl[i].pattern, entry, 1};
    }
    struct findings f = {.arena = &a, .per_code_max = 1};
    struct rule_changes c = {.scope =
                                 link_scope_of(view_of(w), &link_of(w, "old")->document->link, &a),
                             .kind = DOCUMENT_GRANT,
                             .arena = &a};
    assert_true(mirror_want_grants(&c, &r, &f));
    if (c.n > 0)
        rule_changes_write(&c, most, text);
    rule_changes_free(&c);
    findings_free(&f);
    arena_free(&a);
}

/* One request must be enough. */
static void follow_acls(struct world *w, const struct acl *acl, size_t n)
{
    struct bytes text = {0};
    plan_acls(w, acl, n, SIZE_MAX, &text);
    if (text.n > 0)
        send_rules(w, "old", LINK_ACLS, bytes_slice(&text), "changed");
    bytes_clear(&text);
    plan_acls(w, acl, n, SIZE_MAX, &text);
    assert_int_equal(text.n, 0);
    bytes_free(&text);
}
#define FOLLOW(w, ...)                                                                             \
    follow_acls(w, (struct acl[]){__VA_ARGS__},                                                    \
                sizeof((struct acl[]){__VA_ARGS__}) / sizeof(struct acl))

static bool may(struct world *w, const char *user, enum access_operation operation,
                enum access_resource resource, const char *name)
{
    return access_allows(&(struct access_question){.principal = slice_str(user),
                                                   .need = {operation, resource},
                                                   .name = slice_str(name),
                                                   .rules = view_of(w)->access,
                                                   .view = view_of(w)});
}
#define MAY(w, user, operation, resource, name)                                                    \
    may(w, user, ACCESS_##operation, ACCESS_##resource, name)

static void test_wide_acls_are_narrowed(void **state)
{
    struct world w;
    (void)state;
    open_links(&w);
    FOLLOW(&w, ALLOW("*", READ, TOPIC, "*"), DENY("eve", READ, TOPIC, "t.b*"),
           ALLOW("al", READ, GROUP, "*"), ALLOW("bo", READ, GROUP, "shop-eu*"),
           ALLOW("bo", READ, GROUP, "bill"), ALLOW("pat", WRITE, TOPIC, "t.a"),
           ALLOW("*", WRITE, TRANSACTIONAL_ID, "pay*"),
           ALLOW("al", CREATE, CLUSTER, ACL_CLUSTER_NAME));
    assert_true(MAY(&w, "eve", READ, TOPIC, "t.a") && !MAY(&w, "eve", READ, TOPIC, "t.b"));
    assert_false(MAY(&w, "al", READ, TOPIC, "t.own") || MAY(&w, "al", READ, TOPIC, "t.x") ||
                 MAY(&w, "al", READ, TOPIC, "t.later") || MAY(&w, "al", CREATE, CLUSTER, NULL));
    assert_true(MAY(&w, "al", READ, GROUP, "billing") && MAY(&w, "al", READ, GROUP, "shop-us") &&
                MAY(&w, "bo", READ, GROUP, "shop-eu1"));
    assert_false(MAY(&w, "al", READ, GROUP, "billing2") || MAY(&w, "bo", READ, GROUP, "shop-us") ||
                 MAY(&w, "bo", READ, GROUP, "bill") || MAY(&w, "bo", READ, GROUP, "billing"));
    assert_true(MAY(&w, "pat", WRITE, TRANSACTIONAL_ID, "pay-1") &&
                !MAY(&w, "al", WRITE, TRANSACTIONAL_ID, "pay-1"));
    follow_acls(&w, NULL, 0);
    assert_int_equal(view_documents_of(view_of(&w), DOCUMENT_GRANT, NULL), 1);
    world_close(&w);
}

static void test_a_topic_has_more_users_than_a_grant_can_list(void **state)
{
    enum { USERS = 450 };
    static struct acl acl[USERS];
    static char user[USERS][16];
    struct world w;
    (void)state;
    open_links(&w);
    for (int i = 0; i < USERS; i++) {
        (void)snprintf(user[i], sizeof user[i], "User:u%d", i);
        acl[i] = acl_of(ACL_ALLOW, user[i], ACCESS_READ, ACCESS_TOPIC, "t.a");
    }
    follow_acls(&w, acl, USERS);
    follow_acls(&w, acl + 1, USERS - 1);
    for (int i = 0; i < USERS; i++)
        assert_int_equal(MAY(&w, user[i] + strlen("User:"), READ, TOPIC, "t.a"), i > 0);
    assert_int_equal(view_documents_of(view_of(&w), DOCUMENT_GRANT, NULL), 1 + 3);
    world_close(&w);
}

static void test_a_limited_request_has_whole_topics(void **state)
{
    const struct acl acl[] = {ALLOW("*", READ, TOPIC, "*"), DENY("eve", READ, TOPIC, "*")};
    struct world w;
    struct bytes text = {0};
    (void)state;
    open_links(&w);
    plan_acls(&w, acl, 2, 1, &text);
    send_rules(&w, "old", LINK_ACLS, bytes_slice(&text), "changed");
    assert_int_equal(view_documents_of(view_of(&w), DOCUMENT_GRANT, NULL), 1 + 2);
    assert_true(MAY(&w, "al", READ, TOPIC, "t.a") != MAY(&w, "al", READ, TOPIC, "t.b"));
    assert_false(MAY(&w, "eve", READ, TOPIC, "t.a") || MAY(&w, "eve", READ, TOPIC, "t.b"));
    bytes_free(&text);
    world_close(&w);
}

static void test_delayed_and_foreign_requests_are_rejected(void **state)
{
    const struct acl earlier = ALLOW("eve", READ, TOPIC, "t.a");
    struct world w;
    struct bytes text = {0};
    (void)state;
    open_links(&w);
    plan_acls(&w, &earlier, 1, SIZE_MAX, &text);
    send_rules(&w, "other", LINK_ACLS, bytes_slice(&text), "link.changed");
    send_rules(&w, "old", LINK_ACLS, SLICE_LIT("{\"revision\":0,\"delete\":[\"a\"]}"),
               "link.changed");
    send_rules(&w, "old", LINK_ACLS, SLICE_LIT("{\"revision\":0,\"put\":[" ADMINS "]}"),
               "link.changed");
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.b"));
    send_rules(&w, "old", LINK_ACLS, bytes_slice(&text), "link.changed");

    bytes_clear(&text);
    plan_acls(&w, NULL, 0, SIZE_MAX, &text);
    seal_topic(&w, "t.b");
    send_rules(&w, "old", LINK_ACLS, bytes_slice(&text), "link.changed");
    bytes_free(&text);
    world_close(&w);
}

static struct result delete_grant_of(struct world *w, const char *topic)
{
    size_t first, n = view_documents_of(view_of(w), DOCUMENT_GRANT, &first);
    char name[128] = "";
    for (size_t i = first; i < first + n; i++) {
        const struct document *d = view_document_at(view_of(w), i)->document;
        if (slice_eq_str(link_grant_topic(d), topic))
            (void)snprintf(name, sizeof name, "%.*s", SLICE_FMT(d->name));
    }
    return world_delete(w, DOCUMENT_GRANT, name, false);
}

static void test_rules_stop_following_as_applications_move(void **state)
{
    struct world w;
    (void)state;
    open_links(&w);
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.a"), ALLOW("al", READ, GROUP, "billing"),
           ALLOW("bo", READ, TOPIC, "t.*"), ALLOW("bo", READ, GROUP, "billing"));
    seal_topic(&w, "t.a");
    FOLLOW(&w, ALLOW("eve", READ, TOPIC, "t.*"));
    assert_true(MAY(&w, "al", READ, TOPIC, "t.a") && MAY(&w, "al", READ, GROUP, "billing"));
    assert_true(MAY(&w, "bo", READ, TOPIC, "t.a") && MAY(&w, "eve", READ, TOPIC, "t.b"));
    assert_false(MAY(&w, "bo", READ, TOPIC, "t.b") || MAY(&w, "bo", READ, GROUP, "billing") ||
                 MAY(&w, "eve", READ, TOPIC, "t.a"));
    struct result out = delete_grant_of(&w, "t.b");
    assert_string_equal(out.violations.item->code, "link.owned");
    result_free(&out);
    out = delete_grant_of(&w, "t.a");
    assert_true(out.changed);
    result_free(&out);
    world_close(&w);
}

#define OLD_LINK(members)                                                                          \
    "[{\"kind\":\"Link\",\"name\":\"old\",\"source\":{\"servers\":[\"kafka.example:9092\"]},"      \
    "\"topics\":[\"t.*\"],\"follow\":[\"acls\"]," members "}]"

static void test_a_handover_is_permanent(void **state)
{
    struct world w;
    (void)state;
    open_links(&w);
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.*"), ALLOW("al", READ, GROUP, "billing"),
           ALLOW("later", READ, GROUP, "shop-1"));
    seal_topic(&w, "t.*");
    copy_topic(&w, "old", "t.new");
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.*"));
    assert_true(MAY(&w, "al", READ, TOPIC, "t.new") && MAY(&w, "al", READ, GROUP, "billing"));
    assert_false(MAY(&w, "later", READ, GROUP, "shop-1"));
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.*"), ALLOW("al", READ, GROUP, "shop-2"));
    assert_true(MAY(&w, "al", READ, GROUP, "shop-2"));
    FOLLOW(&w, ALLOW("al", READ, TOPIC, "t.*"), DENY("al", READ, GROUP, "*"));
    assert_true(MAY(&w, "al", READ, GROUP, "billing") && !MAY(&w, "al", READ, GROUP, "shop-2"));
    world_close(&w);
}

static void test_a_deletion_during_the_handover_leaves_no_owner(void **state)
{
    const struct acl acl[] = {ALLOW("al", READ, TOPIC, "t.*"), ALLOW("al", READ, GROUP, "billing")};
    struct world w;
    (void)state;
    open_links(&w);
    follow_acls(&w, acl, 2);
    seal_topic(&w, "t.*");
    struct result out = delete_grant_of(&w, "");
    assert_true(out.changed && !MAY(&w, "al", READ, GROUP, "billing"));
    result_free(&out);
    copy_topic(&w, "old", "t.new");
    FOLLOW(&w, acl[0]);
    follow_acls(&w, acl, 2);
    assert_true(MAY(&w, "al", READ, GROUP, "billing"));
    world_close(&w);
}

static void test_a_moved_group_can_leave_the_link(void **state)
{
    const struct acl acl[] = {ALLOW("al", READ, TOPIC, "t.*"), ALLOW("al", READ, GROUP, "*"),
                              ALLOW("bo", READ, TOPIC, "t.b"), ALLOW("bo", READ, GROUP, "*")};
    struct world w;
    (void)state;
    open_links(&w);
    follow_acls(&w, acl, 4);
    seal_topic(&w, "t.a");
    world_must(&w, OLD_LINK("\"groups\":[\"next\"]"), true);
    follow_acls(&w, acl, 4);
    assert_true(MAY(&w, "al", READ, GROUP, "billing") && MAY(&w, "al", READ, GROUP, "next"));
    assert_false(MAY(&w, "bo", READ, GROUP, "billing"));
    world_close(&w);
}

#define OWN_GRANT(user, name)                                                                      \
    "[{\"kind\":\"Grant\",\"name\":\"" user "\",\"principals\":[\"" user "\"],"                    \
    "\"operations\":[\"all\"],\"groups\":[\"" name "\"],\"transactional_ids\":[\"" name "\"]}]"

static void test_rules_cover_residents_only_if_they_are_shared(void **state)
{
    const struct acl acl[] = {
        ALLOW("ann", WRITE, TOPIC, "t.a"),   ALLOW("*", READ, TOPIC, "t.b"),
        DENY("ann", READ, GROUP, "shop-*"),  ALLOW("al", WRITE, TOPIC, "t.a"),
        ALLOW("al", READ, GROUP, "*"),       ALLOW("al", WRITE, TRANSACTIONAL_ID, "*"),
        ALLOW("ann", READ, GROUP, "shop-eu")};
    const size_t n = sizeof acl / sizeof *acl;
    struct world w;
    (void)state;
    open_links(&w);
    world_must(&w, OWN_GRANT("ann", "shop-own"), true);
    follow_acls(&w, acl, n);
    assert_false(MAY(&w, "ann", WRITE, TOPIC, "t.a") || MAY(&w, "ann", READ, TOPIC, "t.b"));
    assert_false(MAY(&w, "al", READ, GROUP, "shop-own") ||
                 MAY(&w, "al", WRITE, TRANSACTIONAL_ID, "shop-own"));
    assert_true(MAY(&w, "ann", READ, GROUP, "shop-own"));

    world_must(&w, OWN_GRANT("al", "more"), true);
    world_must(&w, OWN_GRANT("bo", "billing"), true);
    follow_acls(&w, acl, n);
    assert_true(MAY(&w, "al", WRITE, TOPIC, "t.a") && MAY(&w, "al", READ, GROUP, "billing"));

    world_must(&w, OLD_LINK("\"shared\":{\"users\":[\"ann\"]}"), true);
    follow_acls(&w, acl, n);
    assert_true(MAY(&w, "ann", WRITE, TOPIC, "t.a") && MAY(&w, "ann", READ, GROUP, "shop-own"));
    assert_false(MAY(&w, "ann", READ, GROUP, "shop-eu") || MAY(&w, "bo", READ, TOPIC, "t.b"));

    world_must(&w, OLD_LINK("\"shared\":{\"groups\":[\"shop-own\"],\"transactional_ids\":[\"*\"]}"),
               true);
    follow_acls(&w, acl, n);
    assert_true(MAY(&w, "al", WRITE, TRANSACTIONAL_ID, "shop-own") &&
                !MAY(&w, "ann", READ, GROUP, "shop-own"));
    world_close(&w);
}

static void add_password(struct world *w, const char *user)
{
    struct request *r = world_request(w, REQUEST_CREDENTIALS);
    struct request_credential k = {
        .user = slice_str(user), .keys = {.hash = SCRAM_SHA_512, .iterations = 4096, .salt_n = 3}};
    r->credentials.item = &k;
    r->credentials.n = 1;
    cluster_do(w, r, true);
}

static void add_token(struct world *w, const char *user)
{
    struct view_config config[] = {{SLICE_LIT(TOKEN_SET_PRINCIPAL), slice_str(user)},
                                   {SLICE_LIT(TOKEN_SET_ROLE), SLICE_LIT("consumer")}};
    struct request *r = world_request(w, REQUEST_TOKEN_ADD);
    r->name = slice_str(user);
    r->token.digest = slice_of(r->random, VIEW_TOKEN_DIGEST_BYTES);
    r->token.config = config;
    r->token.config_n = 2;
    cluster_do(w, r, true);
}

static void test_a_token_makes_a_resident(void **state)
{
    const struct acl acl[] = {ALLOW("ann", READ, TOPIC, "t.*"), ALLOW("bot", READ, TOPIC, "t.a"),
                              ALLOW("al", READ, TOPIC, "t.a"), ALLOW("*", READ, TOPIC, "t.b")};
    struct world w;
    (void)state;
    open_links(&w);
    add_token(&w, "bot");
    uint64_t revision = residents_revision(view_of(&w));
    add_token(&w, "ann");
    follow_acls(&w, acl, 2);
    assert_false(MAY(&w, "ann", READ, TOPIC, "t.a") || MAY(&w, "bot", READ, TOPIC, "t.a"));
    assert_int_not_equal(revision, residents_revision(view_of(&w)));
    add_password(&w, "al"); /* as an import does */
    follow_acls(&w, acl, 4);
    assert_true(MAY(&w, "al", READ, TOPIC, "t.a") && !MAY(&w, "ann", READ, TOPIC, "t.b"));
    world_must(&w, OLD_LINK("\"shared\":{\"users\":[\"ann\",\"b*\"]}"), true);
    follow_acls(&w, acl, 4);
    assert_true(MAY(&w, "ann", READ, TOPIC, "t.a") && MAY(&w, "bot", READ, TOPIC, "t.b"));
    world_close(&w);
}

static void test_a_removed_user_keeps_the_denials_of_followed_permissions(void **state)
{
    const struct acl acl[] = {ALLOW("al", READ, TOPIC, "t.*")};
    struct world w;
    (void)state;
    open_links(&w);
    add_password(&w, "al");
    follow_acls(&w, acl, 1);
    world_must(&w,
               "[{\"kind\":\"Team\",\"name\":\"guests\",\"members\":[\"al\"]},"
               "{\"kind\":\"Grant\",\"name\":\"no\",\"principals\":[\"team:guests\"],"
               "\"effect\":\"deny\",\"operations\":[\"read\"],\"topics\":[\"t.a\"]}]",
               true);
    struct request *r = world_request(&w, REQUEST_CREDENTIALS);
    struct request_credential removal = {.user = SLICE_LIT("al"), .remove = true};
    r->credentials.item = &removal;
    r->credentials.n = 1;
    cluster_do(&w, r, true);
    assert_true(MAY(&w, "al", READ, TOPIC, "t.b"));
    assert_false(MAY(&w, "al", READ, TOPIC, "t.a"));
    world_close(&w);
}

static void test_a_namesake_does_not_limit_an_administrator(void **state)
{
    const struct acl acl[] = {ALLOW("*", READ, TOPIC, "t.a"), ALLOW("ada", READ, TOPIC, "t.b"),
                              DENY("ada", READ, GROUP, "*")};
    struct world w;
    struct arena a = {0};
    struct residents r;
    (void)state;
    open_links(&w);
    world_must(
        &w,
        "[{\"kind\":\"Grant\",\"name\":\"b\",\"principals\":[\"ada\"],\"role\":\"administrator\"}]",
        true);
    add_password(&w, "ada");
    follow_acls(&w, acl, 3);
    assert_true(MAY(&w, "ada", READ, GROUP, "billing") && MAY(&w, "al", READ, TOPIC, "t.a"));
    residents_open(&r, link_scope_of(view_of(&w), &link_of(&w, "old")->document->link, &a), &a);
    assert_non_null(residents_quota_conflict(&r, &(struct quota){.principal = SLICE_LIT("ada")}));
    residents_close(&r);
    arena_free(&a);
    world_must(&w, OLD_LINK("\"shared\":{\"users\":[\"ada\"]}"), true);
    follow_acls(&w, acl, 3);
    assert_false(MAY(&w, "ada", READ, GROUP, "billing"));
    world_close(&w);
}

static void test_a_deny_that_is_left_out_revokes_only_what_it_names(void **state)
{
    const struct acl acl[] = {ALLOW("al", READ, TOPIC, "t.a"), ALLOW("al", READ, GROUP, "shop-*"),
                              DENY("*", READ, GROUP, "shop-old"),
                              DENY("*", DESCRIBE, GROUP, "shop-x")};
    struct world w;
    (void)state;
    open_links(&w);
    world_must(&w, OWN_GRANT("ann", "*"), true);
    follow_acls(&w, acl, 2);
    follow_acls(&w, acl, 4);
    assert_true(MAY(&w, "al", READ, GROUP, "shop-1") && MAY(&w, "ann", READ, GROUP, "shop-old"));
    assert_false(MAY(&w, "al", READ, GROUP, "shop-old") ||
                 MAY(&w, "al", DESCRIBE, GROUP, "shop-x"));
    follow_acls(&w, acl, 2);
    assert_true(MAY(&w, "al", READ, GROUP, "shop-old"));
    world_close(&w);
}

static void test_a_copy_has_the_minimum_of_its_policy(void **state)
{
    struct world w;
    (void)state;
    cluster_open(&w, 3);
    world_must(
        &w,
        "[{\"kind\":\"Policy\",\"name\":\"p\",\"prefix\":\"t.\",\"governance\":\"optional\"},"
        "{\"kind\":\"Policy\",\"name\":\"all\",\"min_insync_replicas\":{"
        "\"min\":2}}," LINK("old", "\"*\"") "]",
        true);
    copy_topic(&w, "old", "t.a");
    copy_topic(&w, "old", "u");
    assert_int_equal(view_topic_by_name(view_of(&w), SLICE_LIT("t.a"))->min_insync_replicas, 2);
    assert_int_equal(view_topic_by_name(view_of(&w), SLICE_LIT("u"))->min_insync_wanted, 1);
    world_close(&w);
}

/* ---- Quotas ---- */

static const char *convert_quota(const char *type, struct slice name, const char *key, double value,
                                 struct quota *out)
{
    struct wire_describe_client_quotas_response_entity entity = {slice_str(type), name};
    struct wire_describe_client_quotas_response_value limit = {slice_str(key), 0};
    memcpy(&limit.value, &value, sizeof value);
    return mirror_convert_quota(
        &(struct wire_describe_client_quotas_response_entry){&entity, 1, &limit, 1}, out);
}

static void test_quotas_are_converted(void **state)
{
    struct quota q;
    (void)state;
    assert_null(convert_quota("user", SLICE_NULL, "request_percentage", 12.6, &q));
    assert_true(slice_eq_str(q.principal, "*") && q.requests == 13 && q.fetch == -1);
    assert_null(convert_quota("ip", SLICE_LIT("192.0.2.1"), "connection_creation_rate", 0, &q));
    assert_int_equal(q.connections, 1);
    assert_non_null(convert_quota("user", SLICE_LIT("*"), "consumer_byte_rate", 1, &q));
    assert_non_null(convert_quota("user", SLICE_LIT("al"), "consumer_byte_rate", 1e19, &q));
    assert_non_null(convert_quota("tenant", SLICE_LIT("al"), "consumer_byte_rate", 1, &q));
}

/* ---- Schemas ---- */

#define VERSION(number, id, type)                                                                  \
    "{\"version\":" #number ",\"id\":" #id ",\"adds\":true,\"schema\":{\"schema\":\"\\\"" type     \
    "\\\"\"}}"

static const struct view_subject *subject_of(struct world *w, const char *name)
{
    return view_subject_by_name(view_of(w), SLICE_LIT(""), slice_str(name));
}

static void follow_subject(struct world *w, const char *link, const char *name, int level,
                           const char *versions, const char *outcome)
{
    const struct view_subject *s = subject_of(w, name);
    struct bytes text = {0};
    bytes_printf(&text,
                 "{\"subject\":\"%s\",\"judged\":%llu,\"is_complete\":true,\"level\":%d,"
                 "\"versions\":[%s]}",
                 name, (unsigned long long)(s ? s->rev : 0), level, versions);
    send_rules(w, link, LINK_SCHEMAS, bytes_slice(&text), outcome);
    bytes_free(&text);
}

/* "VERSION:ID", followed by a minus if it is soft-deleted. */
static void expect_versions(struct world *w, const char *name, const char *wanted)
{
    const struct view_subject *s = subject_of(w, name);
    struct bytes text = {0};
    for (size_t i = 0; i < s->versions_n; i++)
        bytes_printf(&text, "%s%d:%d%s", i ? " " : "", s->version[i].version,
                     s->version[i].schema->id, s->version[i].deleted ? "-" : "");
    assert_string_equal(bytes_cstr(&text), wanted);
    bytes_free(&text);
}

static void test_a_link_changes_only_its_own_versions(void **state)
{
    const char *both = VERSION(1, 5, "int") "," VERSION(2, 6, "long");
    struct world w;
    (void)state;
    open_links(&w);
    follow_subject(&w, "other", "s", LEVEL_FULL, VERSION(1, 50, "long"), "changed");
    follow_subject(&w, "old", "s", LEVEL_NONE, both, "changed");
    follow_subject(&w, "old", "s", LEVEL_NONE, both, "same");
    expect_versions(&w, "s", "1:50 2:5 3:6-");
    follow_subject(&w, "old", "s", -1, "", "changed");
    follow_subject(&w, "old", "s", -1, "", "same");
    expect_versions(&w, "s", "1:50 2:5- 3:6-");
    assert_int_equal(subject_of(&w, "s")->level, LEVEL_FULL);
    follow_subject(&w, "old", "s", -1, both, "changed");
    expect_versions(&w, "s", "1:50 2:5 3:6-");

    follow_subject(&w, "old", "u", -1, VERSION(1, 50, "string"), "id.taken");
    follow_subject(&w, "old", "t.own-value", -1, both, "subject.moved");
    follow_subject(&w, "old", "t.x-value", -1, both, "subject.moved");
    send_rules(&w, "old", LINK_SCHEMAS,
               SLICE_LIT("{\"subject\":\"s\",\"judged\":1,\"is_complete\":true,\"versions\":[]}"),
               "subject.moved");
    world_close(&w);
}

static void test_a_deleted_link_leaves_no_ownership(void **state)
{
    struct world w;
    (void)state;
    open_links(&w);
    world_must(&w, "[" LINK("gone", "\"u\"") "]", true);
    follow_subject(&w, "gone", "s", -1, VERSION(1, 5, "int"), "changed");
    struct result out = world_delete(&w, DOCUMENT_LINK, "gone", false);
    assert_true(out.changed);
    result_free(&out);
    world_must(&w, "[" LINK("gone", "\"u\"") "]", true);
    follow_subject(&w, "gone", "s", -1, "", "same");
    world_close(&w);
}

/* They are not compiled, so neither their identity nor the catalogue may depend on valid text. */
static void test_malformed_schemas_are_stored_or_rejected(void **state)
{
    static const char *const types[] = {"AVRO", "JSON", "PROTOBUF"};
    static const char *const texts[] = {"{", "/*", "[[[1", "message { option (",
                                        "{\\\"type\\\":7}"};
    struct world w;
    char name[16], version[160];
    int id = 0;
    (void)state;
    open_links(&w);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
            (void)snprintf(name, sizeof name, "s%d", ++id);
            (void)snprintf(
                version, sizeof version,
                "{\"version\":1,\"id\":%d,\"adds\":true,\"schema\":{\"schemaType\":\"%s\","
                "\"schema\":\"%s\"}}",
                id, types[i], texts[k]);
            follow_subject(&w, "old", name, -1, version, "changed");
            follow_subject(&w, "old", name, -1, version, "same");
        }
    }
    follow_subject(&w, "old", "u", -1, "{\"version\":1,\"id\":99,\"adds\":true}", "value.invalid");
    follow_subject(&w, "old", "u", -1, "{\"version\":1,\"id\":0}", "subject.invalid");
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_wide_acls_are_narrowed),
        cmocka_unit_test(test_a_topic_has_more_users_than_a_grant_can_list),
        cmocka_unit_test(test_a_limited_request_has_whole_topics),
        cmocka_unit_test(test_delayed_and_foreign_requests_are_rejected),
        cmocka_unit_test(test_rules_stop_following_as_applications_move),
        cmocka_unit_test(test_a_handover_is_permanent),
        cmocka_unit_test(test_a_deletion_during_the_handover_leaves_no_owner),
        cmocka_unit_test(test_a_moved_group_can_leave_the_link),
        cmocka_unit_test(test_rules_cover_residents_only_if_they_are_shared),
        cmocka_unit_test(test_a_token_makes_a_resident),
        cmocka_unit_test(test_a_removed_user_keeps_the_denials_of_followed_permissions),
        cmocka_unit_test(test_a_namesake_does_not_limit_an_administrator),
        cmocka_unit_test(test_a_deny_that_is_left_out_revokes_only_what_it_names),
        cmocka_unit_test(test_a_copy_has_the_minimum_of_its_policy),
        cmocka_unit_test(test_quotas_are_converted),
        cmocka_unit_test(test_a_link_changes_only_its_own_versions),
        cmocka_unit_test(test_a_deleted_link_leaves_no_ownership),
        cmocka_unit_test(test_malformed_schemas_are_stored_or_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
