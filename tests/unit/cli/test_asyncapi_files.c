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

/* Without `valid`, the import stops. Without only `invalid`, the topic accepts any bytes. */
struct import_case {
    const char *payload, *valid, *invalid; /* values, separated by spaces */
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

static void expect_import(const char *text, const struct import_case *c)
{
    struct documents d = {.team = "t"};
    struct err err = {0};
    help_file("api.yaml", text);
    int rc = documents_add(&d, "api.yaml", &err);
    if ((rc == 0) != (c->valid != NULL) || (c->note && !strstr(bytes_cstr(&d.notes), c->note)))
        fail_msg("%s: %s\n%s", c->payload, err.msg, bytes_cstr(&d.notes));
    if (c->valid != NULL && c->invalid != NULL)
        expect_topic(bytes_slice(&d.json), c);
    else if (c->valid != NULL)
        assert_non_null(strstr(bytes_cstr(&d.json), "{\"format\":\"bytes\"}"));
    documents_free(&d);
}

static void test_imported_payloads(void **state)
{
    static const struct import_case cases[] = {
        {OPENAPI("{type: integer, nullable: true, minimum: 1, exclusiveMinimum: true}"), "2 null",
         "1 true", NULL},
        {OPENAPI("{maximum: 3, exclusiveMaximum: false}"), "3", "4", NULL},
        {OPENAPI("{type: integer, enum: [1], nullable: true}"), "1 null", "2", NULL},
        {"{type: integer, nullable: true}", "1 null", "true", NULL},
        {"{type: integer, nullable: false}", "1", "null", NULL},
        {"{" DRAFT("7") ", items: [{const: 1}], type: [array], nullable: true}", "[1] null", "[2]",
         NULL},
        {"{items: [{nullable: true, enum: [[1]], items: {const: 1}}, "
         "{$ref: '#/channels/c/messages/m/payload/items/0/items'}]}",
         "[null,1]", "[null,null]", NULL},
        {"{discriminator: k, oneOf: [{$ref: '#/channels/c/messages/m/payload/definitions/A'}, {}], "
         "definitions: {A: {properties: {n: {const: 1}}}}}",
         "{\"k\":\"A\",\"n\":1}", "{\"k\":\"A\",\"n\":2}", NULL},
        {"{type: string}", NULL, NULL, "contentType: text/plain"},
        {"{type: string}, contentType: application/json", "\"a\"", "1", NULL},
        {"{type: integer}}, n: {payload: {}", NULL, NULL, "allows any value"},
        {"{required: [a]}}, n: {payload: {type: object}", NULL, NULL, "allows any value or object"},
        {"{type: integer}}, n: {payload: {type: object}", "{}", "[]", NULL},
        {"{type: integer}}, n: {name: n", NULL, NULL, "has no payload"},
        {"{type: integer}}, n: {name: n}}, x-writ: {value: {schema: '{\"const\": 2}'", "2", "1",
         NULL},
        {"{schemaFormat: protobuf, schema: 'message A {} message B {}'}", NULL, NULL, "name: A"},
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
        struct bytes text = {0};
        bytes_printf(&text, "asyncapi: 3.0.0\nchannels: {c: {messages: {m: {payload: %s}}}}\n",
                     c->payload);
        expect_import(bytes_cstr(&text), c);
        bytes_free(&text);
    }
}

#define LINE          "{$ref: '#/components/schemas/Line'}"
#define LINES         "{type: array, items: " LINE "}"
#define OPTIONAL_LINE "{anyOf: [" LINE ", {type: 'null'}]}"
#define A_LINE        "{\"id\":1}"
#define NO_LINES      "{} [" A_LINE "] \"a\""
#define ANY_BYTES     "", NULL, NULL

/* Here, `payload` has one for each subscriber or publisher of the topic, separated by bars. */
static void test_handlers_of_faststream(void **state)
{
    static const struct import_case cases[] = {
        {LINE "|{}", A_LINE, NO_LINES, NULL},
        {"{title: 'H:Message:Payload'}|" LINE "|" LINE, A_LINE, NO_LINES, NULL},
        {LINE "|{title: EmptyPayload, type: 'null'}", A_LINE, NO_LINES " null", NULL},
        {LINE "|{type: object, additionalProperties: true}", A_LINE, NO_LINES, NULL},
        {LINES "|" LINE, A_LINE, NO_LINES, NULL},
        {LINES "|{type: object}", A_LINE, NO_LINES, NULL},
        {"{type: array, items: {}}|" LINE, A_LINE, NO_LINES, NULL},
        {LINES, NULL, NULL, "a batch of records"},
        {LINES "|{}", NULL, NULL, "a batch of records"},
        {LINES ", contentType: application/json", "[" A_LINE "]", A_LINE, NULL},
        {"{type: integer}", "1", "{}", NULL},
        {"{type: object}", "{}", "1", NULL},
        {"{type: string}", ANY_BYTES},
        {"{type: string, format: binary}|{}", ANY_BYTES},
        {"{type: array, items: {type: string}}|{type: string}", ANY_BYTES},
        {"{title: EmptyPayload, type: 'null'}", ANY_BYTES},
        {"{}", ANY_BYTES},
        {"{type: string, format: uuid}", NULL, NULL, "without quotes"},
        {"{anyOf: [" LINE ", {type: string}]}", NULL, NULL, "without quotes"},
        {LINE "|{type: string}", NULL, NULL, "without quotes"},
        {LINE "|{type: string}}}, x-writ: {value: {format: bytes", ANY_BYTES},
        {OPTIONAL_LINE, NULL, NULL, "sends None"},
        {OPTIONAL_LINE "|" LINE, A_LINE, NO_LINES, NULL},
        {OPTIONAL_LINE "}}, x-writ: {value: {tombstones: allow", A_LINE, NO_LINES, NULL},
        {"{oneOf: [" LINE ", {required: [id], type: object}]}", A_LINE, NO_LINES, NULL},
        {"{oneOf: [" LINE ", {title: 'H:Message:Payload'}]}", NULL, NULL, "has no model"},
    };
    (void)state;
    for (const struct import_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        struct bytes text = {0};
        bytes_add_str(&text, "asyncapi: 3.0.0\ncomponents: {schemas: {Line: {type: object, "
                             "required: [id], properties: {id: {type: integer}}}}}\nchannels:\n");
        for (const char *p = c->payload; *p != '\0'; p += *p == '|') {
            int n = (int)strcspn(p, "|");
            bytes_printf(
                &text,
                "  c%zu: {address: t, messages: {m: {title: 't:H:Message', payload: %.*s}}}\n",
                text.n, n, p);
            p += n;
        }
        expect_import(bytes_cstr(&text), c);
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
                                       cmocka_unit_test(test_handlers_of_faststream),
                                       cmocka_unit_test(test_parameters_of_addresses)};
    return cmocka_run_group_tests(tests, enter_with_schemas, leave_schemas);
}
