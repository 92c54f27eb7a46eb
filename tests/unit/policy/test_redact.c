/* What remains of a verdict in the ledger of a masked topic. */
#include "policy/masks/redact.h"

#include "schema/cursor.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static const char schema_text[] =
    "{\"type\":\"object\",\"properties\":{"
    "\"any\":{},"
    "\"lines\":{\"type\":\"array\",\"items\":{\"type\":\"object\",\"properties\":{\"sku\":{}}}},"
    "\"people\":{\"type\":\"object\",\"additionalProperties\":"
    "{\"type\":\"object\",\"properties\":{\"age\":{\"type\":\"integer\"}}}}}}";

static int set_up(void **state)
{
    struct schema *s;
    struct schema_problem problem;
    assert_int_equal(schema_compile(SCHEMA_JSON, slice_str(schema_text), NULL, 0,
                                    &(struct schema_options){0}, &s, &problem, NULL),
                     0);
    *state = schema_types_new(s, false);
    schema_unref(s);
    return 0;
}

static int tear_down(void **state)
{
    schema_types_free(*state);
    return 0;
}

static void check(void **state, struct verdict v, const char *path, const char *detail)
{
    for (int again = 0; again < 2; again++) {
        verdict_redact(&v, SCHEMA_JSON, schema_types_root(*state));
        assert_string_equal(v.path, path);
        assert_string_equal(v.detail, detail ? detail : verdict_cause(v.code));
    }
}

static void test_paths_keep_only_declared_names(void **state)
{
    static const char *const paths[][2] = {
        {"", ""},
        {"/lines/3/sku", "/lines/3/sku"},
        {"/lines/4915112345678/sku", "/lines/*/sku"},
        {"/people/ada/age", "/people/*/age"},
        {"/people/7/age", "/people/*/age"},
        {"/people/lines/sku", "/people/*/*"},
        {"/any/ada/0", "/any/*/*"},
        {"/ada~1x/lines", "/*/*"},
    };
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        struct verdict v = {.code = VERDICT_PAYLOAD_MALFORMED, .detail = "has the byte 0x41"};
        (void)snprintf(v.path, sizeof v.path, "%s", paths[i][0]);
        check(state, v, paths[i][1], NULL);
    }
}

static void test_a_path_that_grows_is_cut(void **state)
{
    struct verdict v = {.code = VERDICT_PAYLOAD_INVALID};
    (void)state;
    memset(v.path, '/', sizeof v.path - 1);
    verdict_redact(&v, SCHEMA_AVRO, NULL);
    assert_int_equal(strspn(v.path, "/*"), sizeof v.path - 1);
}

static void test_details_quote_only_the_contract(void **state)
{
    check(state,
          (struct verdict){VERDICT_PAYLOAD_INVALID, "value.schema#minimum", "",
                           .detail = "must be >= 0"},
          "", "must be >= 0");
    check(state,
          (struct verdict){VERDICT_PAYLOAD_INVALID, "value.schema#additionalProperties", "",
                           .detail = "must NOT have additional property 'ada'"},
          "", NULL);
    check(state, (struct verdict){VERDICT_OBJECT_MISSING, "", "writ-object", .detail = "sha256:ab"},
          "writ-object", NULL);
    check(state, (struct verdict){VERDICT_HEADER_MISSING, "", "user", .detail = "is required"},
          "user", "is required");
    struct verdict v = {VERDICT_PAYLOAD_INVALID, "value.schema#enum", .detail = "7 is not a value"};
    verdict_redact(&v, SCHEMA_PROTOBUF, NULL);
    assert_string_equal(v.detail, verdict_cause(v.code));
}

static void test_rules_keep_their_own_messages(void **state)
{
    check(state,
          (struct verdict){VERDICT_RULE_FAILED, "rules#a", "/x", .detail = "a: is not \"b\""}, "/x",
          "a: is not \"b\"");
    check(state,
          (struct verdict){VERDICT_RULE_FAILED, "protovalidate#a", "/people/ada", "a: ada is wrong",
                           .private_at = 1},
          "/people/*", "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_paths_keep_only_declared_names),
        cmocka_unit_test(test_a_path_that_grows_is_cut),
        cmocka_unit_test(test_details_quote_only_the_contract),
        cmocka_unit_test(test_rules_keep_their_own_messages),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
