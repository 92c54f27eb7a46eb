/* Habits of published schemas that the specification rejects and usual validators accept. */
#include "base/bytes.h"
#include "json/program.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define PUBLISHED_7 "'$schema':'http://json-schema.org/draft-07/schema#',"
#define PUBLISHED_4 "'$schema':'http://json-schema.org/draft-04/schema#',"

/* The texts of this file have ' for ". */
static struct slice with_quotes(const char *text, struct bytes *out)
{
    bytes_clear(out);
    for (; *text != '\0'; text++)
        bytes_add_u8(out, (uint8_t)(*text == '\'' ? '"' : *text));
    return bytes_slice(out);
}

static void check_published(const char *const row[3], const struct schema_reference *refs,
                            size_t refs_n, bool is_newer)
{
    struct bytes text = {0};
    struct json_program *p = NULL;
    struct err err = {0};
    struct json_scratch_run *scratch = json_scratch_new();
    if (json_program_compile(with_quotes(row[0], &text), refs, refs_n, NULL, &p, NULL, &err) != 0)
        fail_msg("%s: %s", row[0], err.msg);
    if (json_program_is_newer(p) != is_newer ||
        json_program_run(p, with_quotes(row[1], &text), scratch, NULL, 0, NULL) != SCHEMA_VALID ||
        json_program_run(p, with_quotes(row[2], &text), scratch, NULL, 0, NULL) != SCHEMA_INVALID)
        fail_msg("%s", row[0]);
    json_scratch_free(scratch);
    json_program_free(p);
    bytes_free(&text);
}

static void accepts_published_habits(void **state)
{
    /* The schema, a valid value and an invalid one. */
    static const char *const rows[][3] = {
        {"{'$schema':'http://iglucentral.com/schemas/com.snowplowanalytics.self-desc/schema/"
         "jsonschema/1-0-0#','self':{},'minimum':1,'exclusiveMinimum':true}",
         "2", "1"},
        {"{'$schema':'http://json-schema.org/schema#','type':'string'}", "'a'", "1"},
        {"{'$schema':'http://json-schema.org/draft-04/hyper-schema#','type':'integer'}", "1",
         "1.0"},
        {"{'properties':{'a':{'$id':'/u','type':'string'},'b':{'$id':'/u','type':'integer'}}}",
         "{'a':'x','b':1}", "{'b':'x'}"},
        {"{'$defs':{'a':{'$id':'/u','type':'null'},'b':{'type':'null','$id':'/u'}},'$ref':'/u'}",
         "null", "1"},
        {"{" PUBLISHED_7 "'items':[{'$id':'#a','type':'null'},{'$id':'#a'}]}", "[null,1]", "[1]"},
        {"{" PUBLISHED_7
         "'$id':'http://x/a','$ref':'b','definitions':{'b':{'$id':'http://x/b','type':'null'}}}",
         "null", "1"},
        {"{" PUBLISHED_4 "'items':{'$ref':'b'},'definitions':{'b':{'$id':'b','type':'null'}}}",
         "[null]", "[1]"},
        {"{'$id':'c/a','items':{'$ref':'b'},'$defs':{'b':{'$id':'c/b','type':'null'}}}", "[null]",
         "[1]"},
        {"{'items':[{'type':'null'}],'additionalItems':false}", "[null]", "[null,1]"},
        {"{'$id':'#root','type':'null'}", "null", "1"},
        {"{'maximum':1,'exclusiveMaximum':true}", "0", "1"},
        {"{'pattern':'^[\\\\w-.]+@[a-\\\\d]$'}", "'a-.@-'", "'a@b'"},
        {"{'pattern':'(?i)\\\\A(?P<n>ab)\\\\Z'}", "'Ab'", "'abc'"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        check_published(rows[i], NULL, 0, true);
}

static void references_have_relative_ids(void **state)
{
    static const char *const row[] = {"{'items':{'$ref':'c/a'}}", "[[null]]", "[[1]]"};
    const struct schema_reference refs[] = {
        {SLICE_LIT("c/a"), SLICE_LIT("{\"$id\":\"c/a\",\"items\":{\"$ref\":\"../d/b\"}}")},
        {SLICE_LIT("d/b"), SLICE_LIT("{\"type\":\"null\"}")}};
    (void)state;
    check_published(row, refs, 2, true);
}

/* Read tolerantly, the reference in the definition would lead to its own "n". */
static void accepted_schemas_keep_their_meaning(void **state)
{
    static const char *const row[] = {
        "{" PUBLISHED_7 "'items':{'$ref':'#/definitions/a'},'definitions':{'n':{'type':'null'},"
        "'a':{'$id':'a','$ref':'#/definitions/n','definitions':{'n':{'type':'integer'}}}}}",
        "[null]", "[1]"};
    (void)state;
    check_published(row, NULL, 0, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepts_published_habits),
        cmocka_unit_test(references_have_relative_ids),
        cmocka_unit_test(accepted_schemas_keep_their_meaning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
