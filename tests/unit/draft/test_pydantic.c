/* The schemas that pydantic writes accept, after their repair, what their models accept. The tests
 * in clients/python-async/test_drafts.py ask pydantic itself, but without sanitizers. */
#include "draft/source.h"
#include "schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* In all texts, a single quote stands for a double one. */
struct field_case {
    const char *field; /* the members of its schema, without the title */
    const char *valid, *invalid;
    const char *unchecked, *ambiguous;
    bool is_model, is_inexact;
};

#define DEFINITIONS                                                                                \
    "'Size':{'enum':[1,'two']},"                                                                   \
    "'Cat':{'properties':{'kind':{'const':'cat'}}},"                                               \
    "'Dog':{'properties':{'kind':{'const':'dog'}},'required':['age']}"
#define SCHEMA_START                                                                               \
    "{'type':'object','$defs':{" DEFINITIONS "},'properties':{'a_b':{'title':'A B',"
#define PYDANTIC_DECIMAL "'type':'string','pattern':'^(?!^[-+.]*$)[+-]?0*"

static struct bytes quoted(const char *before, const char *text, const char *after)
{
    struct bytes out = {0};
    bytes_printf(&out, "%s%s%s", before, text, after);
    for (size_t i = 0; i < out.n; i++)
        out.p[i] = out.p[i] == '\'' ? '"' : out.p[i];
    return out;
}

static void assert_verdict(const struct schema *schema, const struct field_case *c, bool is_valid)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_problem problem;
    struct bytes record = quoted("{'a_b':", is_valid ? c->valid : c->invalid, "}");
    if (schema_validate(schema, bytes_slice(&record), scratch, &problem) !=
        (is_valid ? SCHEMA_VALID : SCHEMA_INVALID))
        fail_msg("%s is %s by %s", bytes_cstr(&record), is_valid ? "rejected" : "accepted",
                 c->field);
    bytes_free(&record);
    schema_scratch_free(scratch);
}

static void assert_case(const struct field_case *c)
{
    struct draft_source s = {.is_model = c->is_model};
    struct bytes why = {0};
    struct bytes text = quoted(c->is_model ? "{'schema':" SCHEMA_START : SCHEMA_START, c->field,
                               c->is_model ? "}}}}" : "}}}");
    struct schema *schema = NULL;
    assert_true(draft_source_read(&s, SOURCE_JSON_SCHEMA, bytes_slice(&text), 0, NULL, &why));
    assert_int_equal(schema_compile(SCHEMA_JSON, bytes_slice(&s.schema), NULL, 0,
                                    &(struct schema_options){.check_formats = true}, &schema,
                                    &(struct schema_problem){0}, NULL),
                     0);
    assert_verdict(schema, c, true);
    assert_verdict(schema, c, false);
    const char *unchecked = strchr(bytes_cstr(&s.pydantic.todo[PYDANTIC_UNCHECKED]), ':');
    assert_string_equal(unchecked ? unchecked + 2 : "", c->unchecked ? c->unchecked : "");
    assert_string_equal(bytes_cstr(&s.pydantic.ambiguous), c->ambiguous ? c->ambiguous : "");
    assert_int_equal(s.pydantic.todo[PYDANTIC_INEXACT].n > 0, c->is_inexact);
    assert_false(pydantic_needs_repair(bytes_slice(&s.schema)));
    schema_unref(schema);
    draft_source_free(&s);
    bytes_free(&text);
    bytes_free(&why);
}

static void test_decimals(void **state)
{
    static const struct field_case cases[] = {
        {.field = "'anyOf':[{'type':'number','minimum':0},{'type':'string'}]",
         .valid = "'1.5'",
         .invalid = "'-1.5'"},
        {.field = "'anyOf':[{'type':'number'},{'type':'string'}],'lt':5",
         .valid = "'4.9'",
         .invalid = "'5'"},
        {.field = "'anyOf':[{'type':'number'},{'type':'string'}]",
         .valid = "'free'",
         .invalid = "null",
         .ambiguous = "/properties/a_b"},
        {.field = "'type':'string','ge':1", .valid = "'1.0'", .invalid = "'0.9'"},
        {.field = PYDANTIC_DECIMAL "[0-9.]*$'", .valid = "'1E-9'", .invalid = "'1.2.3'"},
        {.field = PYDANTIC_DECIMAL "[0-9]{0,2}$'", .valid = "'1E+1'", .invalid = "'100'"},
        {.field = "'type':'string','format':'decimal','max_digits':3,'multiple_of':0.3",
         .valid = "'99.9'",
         .invalid = "'999.9'",
         .unchecked = "multiple_of at /properties/a_b",
         .is_model = true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_case(&cases[i]);
}

static void test_formats(void **state)
{
    static const struct field_case cases[] = {
        {.field = "'type':'string','format':'duration'", .valid = "'-PT1.5S'", .invalid = "'P'"},
        {.field = "'type':'string','format':'time'", .valid = "'09:30:00'", .invalid = "'25:00'"},
        {.field = "'type':'string','format':'uri','maxLength':2083",
         .valid = "'https://example.com/a|b'",
         .invalid = "'ftp://example.com/'"},
        {.field = "'type':'string','format':'uuid4'",
         .valid = "'00000000-0000-4000-8000-000000000001'",
         .invalid = "'00000000-0000-1000-8000-000000000001'"},
        {.field = "'type':'string','format':'ipvanyaddress'", .valid = "'::1'", .invalid = "'a'"},
        {.field = "'type':'array','items':{'type':'string','format':'base64'}",
         .valid = "['YQ==']",
         .invalid = "['Y']"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_case(&cases[i]);
}

static void test_limits_keys_and_tags(void **state)
{
    static const struct field_case cases[] = {
        {.field = "'type':'integer','gt':'1.0'", .valid = "2", .invalid = "1"},
        {.field = "'type':'string','format':'date','ge':'2020-01-01'",
         .valid = "'2019-01-01'",
         .invalid = "'soon'",
         .unchecked = "ge at /properties/a_b"},
        {.field = "'type':'string','x-unchecked':'past or future'",
         .valid = "''",
         .invalid = "1",
         .unchecked = "past or future at /properties/a_b",
         .is_model = true},
        {.field = "'propertyNames':{'$ref':'#/$defs/Size'}",
         .valid = "{'1':0,'two':0}",
         .invalid = "{'2':0}"},
        {.field = "'patternProperties':{'^a':{}},'propertyNames':{'$comment':'','maxLength':2}",
         .valid = "{'ab':0}",
         .invalid = "{'b':0}"},
        {.field = "'patternProperties':{'^a':{}},'propertyNames':{'maxLength':2}",
         .valid = "{'a':0}",
         .invalid = "{'abc':0}"},
        {.field = "'discriminator':{'propertyName':'kind'},"
                  "'oneOf':[{'$ref':'#/$defs/Cat'},{'$ref':'#/$defs/Dog'}]",
         .valid = "{'kind':'cat'}",
         .invalid = "{}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_case(&cases[i]);
}

#define PATTERN(text) "'type':'string','pattern':'" text "'"

static void test_patterns(void **state)
{
    static const struct field_case cases[] = {
        {PATTERN("^\\\\w+$"), "'M\\u00fcller'", "'a b'", .is_inexact = true},
        {PATTERN("^\\\\d$"), "'\\u0663'", "'\\u00fc'", .is_inexact = true},
        {PATTERN("^[^\\\\W\\\\d]$"), "'\\u00fc'", "'1'", .is_inexact = true},
        {PATTERN("^a\\\\b\\\\W$"), "'a-'", "'ab'", .is_inexact = true},
        {PATTERN("^\\\\S.\\\\s$"), "'\\ufeff\\r\\u0085'", "'a\\n '", .is_inexact = false},
        {PATTERN("(?is)\\\\A[a-k].\\\\z"), "'\\u212a\\n'", "'La'", .is_inexact = false},
        {PATTERN("^(?P<n>a){,2}(?!b)$"), "'aa\\n'", "'aaa'", .is_inexact = false},
        {PATTERN("^\\\\p{Lu}$"), "'\\u00dc'", "'a'", .is_inexact = false},
        {PATTERN("^(?!\\\\d)"), "'\\u4e2d'", "1", .unchecked = "pattern at /properties/a_b"},
        {PATTERN("^[a-z&&b]$"), "'b'", "1", .unchecked = "pattern at /properties/a_b"},
        {PATTERN("(?m)^a$"), "'b\\na'", "1", .unchecked = "pattern at /properties/a_b"},
        {"'patternProperties':{'^\\\\w$':{'type':'null'}}", "{'\\u00fc':null}", "{'\\u00fc':1}",
         .is_inexact = true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_case(&cases[i]);
}

static void test_values_that_pydantic_does_not_check_as_written(void **state)
{
    static const struct field_case cases[] = {
        {.field = "'type':'integer','default':null", .valid = "null", .invalid = "'a'"},
        {.field = "'type':'string','minLength':2,'default':''", .valid = "''", .invalid = "'a'"},
        {.field = "'$ref':'#/$defs/Size','default':3", .valid = "3", .invalid = "2"},
        {.field = "'type':'string','format':'date-time'",
         .valid = "'2026-03-01T09:30:00.25'",
         .invalid = "'2026-02-30T09:30:00'"},
        {.field = "'type':'string','format':'email'",
         .valid = "'j\\u00f6rg@example.com'",
         .invalid = "'j\\u00f6rg'"},
        {"'type':'number','multipleOf':0.1", "0.30000000000000004", "'a'",
         .unchecked = "multipleOf at /properties/a_b"},
        {"'type':'string','format':'password','minLength':12", "'**********'", "1",
         .unchecked = "minLength at /properties/a_b"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_case(&cases[i]);
}

/* A field without a title shows that pydantic has not written the schema. */
static void test_other_schemas_keep_their_meaning(void **state)
{
    (void)state;
    assert_case(&(struct field_case){.field = "'type':'string','format':'duration'},'c':{",
                                     .valid = "'PT1S'",
                                     .invalid = "'-PT1.5S'"});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_decimals),
        cmocka_unit_test(test_formats),
        cmocka_unit_test(test_patterns),
        cmocka_unit_test(test_values_that_pydantic_does_not_check_as_written),
        cmocka_unit_test(test_limits_keys_and_tags),
        cmocka_unit_test(test_other_schemas_keep_their_meaning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
