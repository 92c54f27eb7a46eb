/* Kafka's ACLs: what Grants unfold into, what filters take, and back. */
#include "access/acl.h"
#include "access/rules.h"
#include "base/mem.h"
#include "policy/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static struct document *parse(struct slice json)
{
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    struct err err = {0};
    assert_int_equal(json_parse(&doc, json, NULL, &err), 0);
    struct document *d = document_parse(&doc, 0, &errors);
    if (!d)
        fail_msg("%.*s: %s %s", SLICE_FMT(json), errors.item[0].pointer, errors.item[0].detail);
    json_free(&doc);
    return d;
}

/* "2/3:t User:a * 3+ ": resource/pattern:name principal host operation and + or -. */
static void put(void *arg, const struct acl *a)
{
    bytes_printf(arg, "%d/%d:%.*s %.*s %.*s %d%c\n", a->resource, a->pattern, SLICE_FMT(a->name),
                 SLICE_FMT(a->principal), SLICE_FMT(a->host), a->operation,
                 a->permission == ACL_ALLOW ? '+' : '-');
}

static void unfolds(const char *json, const char *wanted)
{
    struct bytes text = {0};
    struct document *d = parse(slice_str(json));
    acl_unfold(d, put, &text);
    assert_string_equal(bytes_cstr(&text), wanted);
    bytes_free(&text);
    document_free(d);
}

static void test_unfold(void **state)
{
    (void)state;
    unfolds("{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"a\",\"team:t\"],\"operations\":"
            "[\"read\"],\"topics\":[\"x\",\"y.*\",\"*\"],\"hosts\":[\"10.0.0.1\"]}",
            "2/3:x User:a 10.0.0.1 3+\n2/3:x Team:t 10.0.0.1 3+\n"
            "2/4:y. User:a 10.0.0.1 3+\n2/4:y. Team:t 10.0.0.1 3+\n"
            "2/3:* User:a 10.0.0.1 3+\n2/3:* Team:t 10.0.0.1 3+\n");
    unfolds("{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"anonymous\"],\"role\":"
            "\"administrator\"}",
            "2/3:* User:ANONYMOUS * 2+\n3/3:* User:ANONYMOUS * 2+\n5/3:* User:ANONYMOUS * 2+\n"
            "4/3:kafka-cluster User:ANONYMOUS * 2+\n");
    unfolds("{\"kind\":\"Grant\",\"name\":\"g\",\"principals\":[\"*\"],\"operations\":[\"alter\"],"
            "\"cluster\":true,\"effect\":\"deny\"}",
            "4/3:kafka-cluster User:* * 7-\n");
    unfolds("{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"t\",\"topics\":[\"x\"],"
            "\"principals\":[\"a\"]}",
            "2/3:x User:a * 4+\n2/3:x User:a * 8+\n");
    unfolds("{\"kind\":\"Team\",\"name\":\"t\"}", "");
}

static struct acl any(void)
{
    return (struct acl){
        .resource = ACL_ANY, .pattern = ACL_ANY, .operation = ACL_ANY, .permission = ACL_ANY};
}

static void test_filters(void **state)
{
    (void)state;
    struct acl literal = {ACCESS_TOPIC,        ACL_PATTERN_LITERAL, ACCESS_READ,   ACL_ALLOW,
                          SLICE_LIT("shop.a"), SLICE_LIT("User:a"), SLICE_LIT("*")};
    struct acl prefix = literal, all = literal, f = any();
    prefix.pattern = ACL_PATTERN_PREFIXED;
    prefix.name = SLICE_LIT("shop.");
    all.name = SLICE_LIT("*");
    assert_true(acl_matches(&f, &literal) && acl_matches(&f, &prefix) && acl_matches(&f, &all));
    f.name = SLICE_LIT("shop.a");
    assert_true(acl_matches(&f, &literal) && !acl_matches(&f, &prefix) && !acl_matches(&f, &all));
    f.pattern = ACL_PATTERN_MATCH;
    assert_true(acl_matches(&f, &literal) && acl_matches(&f, &prefix) && acl_matches(&f, &all));
    f.name = SLICE_LIT("bank.a");
    assert_true(!acl_matches(&f, &literal) && !acl_matches(&f, &prefix) && acl_matches(&f, &all));
    f = any();
    f.pattern = ACL_PATTERN_PREFIXED;
    assert_true(!acl_matches(&f, &literal) && acl_matches(&f, &prefix));
    f = any();
    f.principal = SLICE_LIT("User:b");
    assert_false(acl_matches(&f, &literal));
    f = any();
    f.operation = ACCESS_WRITE;
    assert_false(acl_matches(&f, &literal));
}

/* An ACL becomes a Grant that unfolds into that ACL and nothing else. */
static void test_back(void **state)
{
    (void)state;
    static const struct slice names[] = {SLICE_LIT("x"), SLICE_LIT("*"), SLICE_LIT("a\"b")};
    static const struct slice people[] = {SLICE_LIT("User:a"),         SLICE_LIT("User:*"),
                                          SLICE_LIT("User:ANONYMOUS"), SLICE_LIT("Team:t"),
                                          SLICE_LIT("Team:anonymous"), SLICE_LIT("Team:ANONYMOUS")};
    char name[ACL_GRANT_NAME_BYTES], before[ACL_GRANT_NAME_BYTES] = "";
    unsigned n = 0;
    for (int resource = ACCESS_TOPIC; resource <= ACCESS_TRANSACTIONAL_ID; resource++)
        for (int op = ACL_OPERATION_ALL; op < ACCESS_OPERATIONS_END; op++)
            for (unsigned i = 0; i < 24; i++) {
                bool cluster = resource == ACCESS_CLUSTER;
                struct acl a = {(int8_t)resource,
                                i % 2 && !cluster ? ACL_PATTERN_PREFIXED : ACL_PATTERN_LITERAL,
                                (int8_t)op,
                                i & 4 ? ACL_DENY : ACL_ALLOW,
                                cluster                             ? SLICE_LIT(ACL_CLUSTER_NAME)
                                : resource == ACCESS_TOPIC || i % 2 ? names[i % 2]
                                                                    : names[i % 3],
                                people[i % 6],
                                i & 8 ? SLICE_LIT("10.0.0.1") : SLICE_LIT("*")};
                if (a.pattern == ACL_PATTERN_PREFIXED)
                    a.name = SLICE_LIT("pre");
                struct bytes json = {0}, told = {0}, wanted = {0};
                assert_null(acl_wrong(&a));
                acl_write_grant(&a, &json, name);
                assert_int_equal(strlen(name), 36);
                struct document *d = parse(bytes_slice(&json));
                acl_unfold(d, put, &told);
                put(&wanted, &a);
                assert_string_equal(bytes_cstr(&told), bytes_cstr(&wanted));
                assert_string_not_equal(name, before);
                snprintf(before, sizeof before, "%s", name);
                document_free(d);
                bytes_free(&json);
                bytes_free(&told);
                bytes_free(&wanted);
                n++;
            }
    assert_true(n > 900);
}

static void test_wrong(void **state)
{
    (void)state;
    const struct acl good = {ACCESS_TOPIC,   ACL_PATTERN_LITERAL, ACCESS_READ,   ACL_ALLOW,
                             SLICE_LIT("x"), SLICE_LIT("User:a"), SLICE_LIT("*")};
    struct acl a[13];
    for (size_t i = 0; i < 13; i++)
        a[i] = good;
    a[0].resource = 6; /* delegation tokens */
    a[1].pattern = ACL_PATTERN_MATCH;
    a[2].operation = ACL_ANY;
    a[3].permission = ACL_ANY;
    a[4].name = SLICE_LIT("");
    a[5].principal = SLICE_LIT("Role:x");
    a[6].principal = SLICE_LIT("User:");
    a[7].name = SLICE_LIT("x*");
    a[8].resource = ACCESS_CLUSTER;
    a[9].principal = SLICE_LIT("User:team:shop"); /* would be the team's members */
    a[10].host = SLICE_LIT("\xff");
    a[11].principal = SLICE_LIT("User:a\0b");
    a[12].pattern = ACL_PATTERN_PREFIXED; /* no topic begins with "*" */
    a[12].name = SLICE_LIT("*");
    assert_null(acl_wrong(&good));
    for (size_t i = 0; i < 13; i++)
        assert_non_null(acl_wrong(&a[i]));
}

/* What is just short enough for an ACL is so for its Grant. */
static void test_longest(void **state)
{
    (void)state;
    static const struct {
        enum access_resource resource;
        const char *principal;
        size_t extra; /* what a principal may have more than a Grant's */
    } cases[] = {{ACCESS_TOPIC, "User:", 5}, {ACCESS_GROUP, "Team:", 0}};
    char name[POLICY_TOPIC_NAME_MAX + 1], who[POLICY_PRINCIPAL_MAX + 6],
        grant[ACL_GRANT_NAME_BYTES];
    memset(name, 'n', sizeof name);
    for (size_t i = 0; i < 2; i++) {
        memset(who, 'w', sizeof who);
        memcpy(who, cases[i].principal, 5);
        struct acl a = {(int8_t)cases[i].resource,
                        ACL_PATTERN_PREFIXED,
                        ACCESS_READ,
                        ACL_ALLOW,
                        slice_of(name, POLICY_TOPIC_NAME_MAX),
                        slice_of(who, POLICY_PRINCIPAL_MAX + cases[i].extra),
                        SLICE_LIT("*")};
        struct bytes json = {0}, told = {0}, wanted = {0};
        assert_null(acl_wrong(&a));
        acl_write_grant(&a, &json, grant);
        struct document *d = parse(bytes_slice(&json));
        assert_non_null(d);
        acl_unfold(d, put, &told);
        put(&wanted, &a);
        assert_string_equal(bytes_cstr(&told), bytes_cstr(&wanted));
        a.principal.n++;
        assert_non_null(acl_wrong(&a));
        a.principal.n--;
        a.name.n++;
        assert_non_null(acl_wrong(&a));
        document_free(d);
        bytes_free(&json);
        bytes_free(&told);
        bytes_free(&wanted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_longest), cmocka_unit_test(test_unfold),
        cmocka_unit_test(test_filters), cmocka_unit_test(test_back),
        cmocka_unit_test(test_wrong),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
