#include "schema/compatible.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define RECORD(fields) "{\"type\":\"record\",\"name\":\"R\",\"fields\":[" fields "]}"
#define INT(name)      "{\"name\":\"" name "\",\"type\":\"int\"}"
#define FREE(name)     "{\"name\":\"" name "\",\"type\":\"int\",\"default\":0}"

static struct schema *compile(const char *text)
{
    struct schema *s = NULL;
    assert_int_equal(schema_compile(SCHEMA_AVRO, slice_str(text), NULL, 0, NULL, &s, NULL, NULL),
                     0);
    return s;
}

static void levels_have_names(void **state)
{
    (void)state;
    enum schema_level level;
    for (int i = LEVEL_NONE; i <= LEVEL_FULL_TRANSITIVE; i++) {
        assert_true(schema_level_parse(slice_str(schema_level_name((enum schema_level)i)), &level));
        assert_int_equal(level, i);
    }
    assert_false(schema_level_parse(SLICE_LIT("backward"), &level));
}

/* Each new version beside two older ones: the one before has b with a default, the first had none.
 */
static void levels_ask_what_they_say(void **state)
{
    (void)state;
    struct schema *older[2] = {compile(RECORD(INT("a") "," FREE("b"))), compile(RECORD(INT("a")))};
    struct schema *needs_b = compile(RECORD(INT("a") "," INT("b")));
    struct schema *no_a = compile(RECORD(FREE("b")));
    static const struct {
        bool needs_b, no_a;
    } fits[] = {
        [LEVEL_NONE] = {true, true},
        [LEVEL_BACKWARD] = {true, true},
        [LEVEL_BACKWARD_TRANSITIVE] = {false, true},
        [LEVEL_FORWARD] = {true, false},
        [LEVEL_FORWARD_TRANSITIVE] = {true, false},
        [LEVEL_FULL] = {true, false},
        [LEVEL_FULL_TRANSITIVE] = {false, false},
    };
    for (int i = LEVEL_NONE; i <= LEVEL_FULL_TRANSITIVE; i++) {
        struct schema_conflict item[4];
        struct schema_conflicts found = {.item = item, .cap = 4};
        const struct schema *const *before = (const struct schema *const *)older;
        size_t against = 9;
        assert_int_equal(
            schema_compatible((enum schema_level)i, needs_b, before, 2, &found, &against),
            fits[i].needs_b);
        assert_int_equal(against, fits[i].needs_b ? 9 : 1);
        assert_int_equal(found.n, !fits[i].needs_b);
        assert_int_equal(schema_compatible((enum schema_level)i, no_a, before, 2, NULL, NULL),
                         fits[i].no_a);
    }
    schema_unref(older[0]);
    schema_unref(older[1]);
    schema_unref(needs_b);
    schema_unref(no_a);
}

/* What a registry knows a schema by. */
static void equal_schemas_have_one_normal_form(void **state)
{
    (void)state;
    struct bytes a = {0}, b = {0};
    schema_normal(SCHEMA_JSON, SLICE_LIT("{ \"type\": \"object\", \"minProperties\": 1 }"), NULL, 0,
                  &a);
    schema_normal(SCHEMA_JSON, SLICE_LIT("{\"minProperties\":1.0,\"type\":\"object\"}"), NULL, 0,
                  &b);
    assert_string_equal(bytes_cstr(&a), "{\"minProperties\":1,\"type\":\"object\"}");
    assert_string_equal(bytes_cstr(&a), bytes_cstr(&b));
    bytes_free(&a);
    bytes_free(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(levels_have_names),
        cmocka_unit_test(levels_ask_what_they_say),
        cmocka_unit_test(equal_schemas_have_one_normal_form),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
