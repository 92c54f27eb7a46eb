/* AsyncAPI documents with schemas of other dialects and in other files: what the topic then
 * accepts. */
#include "base/json_value.h"
#include "cli_help.h"
#include "documents/documents.h"
#include "schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define OPENAPI(schema)                                                                            \
    "{schemaFormat: 'application/vnd.oai.openapi;version=3.0.0', schema: " schema "}"
#define DRAFT(n) "$schema: 'http://json-schema.org/draft-0" n "/schema#'"

struct import_case {
    const char *payload, *valid, *invalid; /* the values are separated by spaces */
    const char *note;                      /* a part of the notes; may be NULL */
};

static int enter_with_schemas(void **state)
{
    (void)state;
    help_folder_enter();
    help_file("old.yaml", "{" DRAFT("4") ", minimum: 1, exclusiveMinimum: true}");
    help_file("new.yaml", "{" DRAFT("7") ", const: 5}");
    help_file("by id.json", "{\"$id\":\"https://example.com/id\",\"type\":\"boolean\"}");
    help_file("copy.json", "{\"type\":\"null\"}");
    help_file("inner.yaml", "{$id: 'https://example.com/inner', items: {$ref: part}, "
                            "definitions: {p: {$id: part, type: string}}}");
    help_file("broken.json", "{");
    help_file("o.proto", "syntax = 'proto3'; import 'm.proto'; message O { M m = 1; }");
    help_file("m.proto", "syntax = 'proto3'; message M { int32 n = 1; }");
    return 0;
}

static int leave_schemas(void **state)
{
    (void)state;
    help_folder_leave();
    return 0;
}

static void expect_values(const struct schema *s, const char *values, bool are_valid)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct schema_problem problem;
    for (const char *p = values; *p != '\0'; p += *p == ' ') {
        struct slice json = slice_of(p, strcspn(p, " "));
        if ((schema_judge_example(s, json, scratch, &problem) == SCHEMA_VALID) != are_valid)
            fail_msg("%.*s of %s is %s", SLICE_FMT(json), values,
                     are_valid ? "rejected" : "accepted");
        p += json.n;
    }
    schema_scratch_free(scratch);
}

static void expect_topic(struct slice json, const struct import_case *c)
{
    struct json_doc doc = {0};
    struct schema *s = NULL;
    struct err err = {0};
    struct arena a = {0};
    enum schema_format format = SCHEMA_BYTES;
    assert_int_equal(json_parse(&doc, json, NULL, NULL), 0);
    uint32_t value = json_get(&doc, 0, "value");
    assert_true(schema_format_parse(json_get_string(&doc, value, "format", &a), &format));
    if (schema_compile(format, json_get_string(&doc, value, "schema", &a), NULL, 0,
                       &(struct schema_options){0}, &s, NULL, &err) != 0)
        fail_msg("%s: %s", c->payload, err.msg);
    expect_values(s, c->valid, true);
    expect_values(s, c->invalid, false);
    schema_unref(s);
    arena_free(&a);
    json_free(&doc);
}

static void test_imported_payloads(void **state)
{
    static const struct import_case cases[] = {
        {OPENAPI("{type: integer, nullable: true, minimum: 1, exclusiveMinimum: true}"), "2 null",
         "1 true", NULL},
        {OPENAPI("{maximum: 3, exclusiveMaximum: false}"), "3", "4", NULL},
        {OPENAPI("{type: integer, enum: [1], nullable: true}"), "1 null", "2", NULL},
        {"{type: integer, nullable: true}", "1", "null", NULL},
        {"{items: " OPENAPI("{type: string, nullable: true}") "}", "[null]", "[1]", NULL},
        {"{items: {schemaFormat: application/vnd.apache.avro, schema: int}, type: array}", "[true]",
         "1", "is not enforced"},
        {"{items: [{$id: a, items: {$ref: copy.json}}, {$id: a, type: integer}]}", "[[null],1]",
         "[[1]] [[],null]", NULL},
        {"{$ref: old.yaml}", "2", "1", NULL},
        {"{items: [{$ref: old.yaml}, {$ref: new.yaml}]}", "[2,5]", "[1,5] [2,4]", NULL},
        {"{$ref: 'https://example.com/id'}", "true", "1", NULL},
        {"{$ref: 'https://example.com/copy.json'}", "null", "1", "copy.json is used in place of"},
        {"{$ref: 'file://copy.json'}", "null", "1", NULL},
        {"{$ref: inner.yaml}", "[\"a\"]", "[1]", NULL},
        {"{schemaFormat: 'application/vnd.google.protobuf;version=3', schema: {$ref: o.proto}}",
         "{\"m\":{\"n\":1}}", "{\"m\":1}", NULL},
        {"{$ref: broken.json}", NULL, NULL, "broken.json:1"},
        {"{$ref: missing.json}", NULL, NULL, "is not a file that can be read"},
    };
    (void)state;
    for (const struct import_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        struct documents d = {.team = "t"};
        struct bytes text = {0};
        struct err err = {0};
        bytes_printf(&text, "asyncapi: 3.0.0\nchannels: {c: {messages: {m: {payload: %s}}}}\n",
                     c->payload);
        help_file("api.yaml", bytes_cstr(&text));
        int rc = documents_add(&d, "api.yaml", &err);
        if ((rc == 0) != (c->valid != NULL) || (c->note && !strstr(bytes_cstr(&d.notes), c->note)))
            fail_msg("%s: %s\n%s", c->payload, err.msg, bytes_cstr(&d.notes));
        if (c->valid != NULL)
            expect_topic(bytes_slice(&d.json), c);
        documents_free(&d);
        bytes_free(&text);
    }
}

static void test_parameters_of_addresses(void **state)
{
    struct documents d = {.team = "t", .parameter = {"a=1", "ab=2", "a=3"}, .parameters_n = 3};
    struct err err = {0};
    (void)state;
    help_file("api.yaml", "asyncapi: 3.0.0\nchannels: {c: {address: 't.{a}.{ab}'}}\n");
    assert_int_equal(documents_add(&d, "api.yaml", &err), 0);
    assert_int_equal(d.n, 2);
    assert_non_null(strstr(bytes_cstr(&d.json), "\"t.1.2\""));
    assert_non_null(strstr(bytes_cstr(&d.json), "\"t.3.2\""));
    documents_free(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_imported_payloads),
                                       cmocka_unit_test(test_parameters_of_addresses)};
    return cmocka_run_group_tests(tests, enter_with_schemas, leave_schemas);
}
