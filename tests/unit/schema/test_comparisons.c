/* A remembered comparison has the same result and conflicts as a new one. */
#include "schema/comparisons.h"
#include "schema/compatible.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct schema *compiled(enum schema_format format, const char *text)
{
    struct schema *s = NULL;
    assert_int_equal(schema_compile(format, slice_str(text), NULL, 0, &(struct schema_options){0},
                                    &s, NULL, NULL),
                     0);
    return s;
}

static void describe(const struct schema *now, const struct schema *older, struct bytes *out)
{
    struct schema_conflict item[COMPARISON_CONFLICTS_MAX];
    for (size_t cap = 1; cap <= COMPARISON_CONFLICTS_MAX; cap++) {
        struct schema_conflicts found = {.item = item, .cap = cap};
        bool is_compatible = schema_compatible(LEVEL_FULL, now, &older, 1, &found, NULL);
        bytes_printf(out, "%d %d %zu\n", is_compatible, schema_takes(now, older, NULL), found.n);
        for (size_t i = 0; i < found.n && i < cap; i++)
            bytes_printf(out, "%d %s %s %s\n", item[i].forward, item[i].path, item[i].message,
                         item[i].remedy);
    }
}

static void check_pair(enum schema_format format, const char *new_text, const char *old_text)
{
    struct schema *now = compiled(format, new_text), *older = compiled(format, old_text);
    struct schema *prepared = schema_with_comparisons(schema_ref(now), older);
    struct bytes expected = {0}, actual = {0};
    assert_ptr_not_equal(prepared, now);
    assert_ptr_equal(schema_without_comparisons(prepared), now);
    describe(now, older, &expected);
    schema_unref(now);
    describe(prepared, older, &actual);
    assert_string_equal(bytes_cstr(&actual), bytes_cstr(&expected));
    schema_unref(older);
    schema_unref(prepared);
    bytes_free(&expected);
    bytes_free(&actual);
}

static void test_same_results(void **state)
{
    (void)state;
    check_pair(SCHEMA_JSON, "{}", "{\"title\":\"a\"}");
    check_pair(SCHEMA_JSON, "{\"maximum\":5}", "{\"maximum\":6}");
    check_pair(SCHEMA_JSON, "{\"required\":[\"a\",\"b\"]}", "{\"required\":[\"c\",\"d\"]}");
    check_pair(SCHEMA_AVRO, "\"long\"", "\"int\"");
    check_pair(SCHEMA_AVRO, "[\"int\",\"null\"]", "[\"string\",\"boolean\"]");
    check_pair(SCHEMA_PROTOBUF, "syntax = 'proto3'; message A { int32 x = 1; int32 y = 2; }",
               "syntax = 'proto3'; message A { string x = 1; double y = 2; }");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_same_results)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
