/* Editions: features decide how values are encoded and validated, in every form of a schema. */
#include "base/codec.h"
#include "protobuf/protobuf.h"
#include "protobuf/text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define E2023 "edition = \"2023\";\n"
#define ENUM  "enum E { A = 0; B = 1; }"
#define IMPORTED(syntax, feature)                                                                  \
    "syntax = \"" syntax "\"; import \"e.proto\"; message M { optional E e = 1; }\n"               \
    "//// file e.proto\n" E2023 feature ENUM

static const struct {
    const char *schema;
    const char *json, *hex; /* json NULL: the value is rejected */
} cases[] = {
    {E2023 "message M { int32 n = 1; }", "{\"n\":0}", "0800"},
    {E2023 "option features.field_presence = IMPLICIT; message M { int32 n = 1; int32 k = 2 "
           "[features.field_presence = EXPLICIT]; }",
     "{\"n\":0,\"k\":0}", "1000"},
    {E2023 "message M { int32 n = 1 [features.field_presence = LEGACY_REQUIRED]; }", NULL, ""},
    {E2023 "message M { repeated int32 n = 1; }", "{\"n\":[1,2]}", "0a020102"},
    {E2023 "message M { repeated int32 n = 1 [features = { repeated_field_encoding: EXPANDED "
           "[pb.go] { api_level: API_OPEN } }]; }",
     "{\"n\":[1,2]}", "08010802"},
    {E2023 "message M { string s = 1; }", NULL, "0a01ff"},
    {E2023 "message M { string s = 1 [features.utf8_validation = NONE]; }", "", "0a01ff"},
    {E2023 "message M { map<string, int32> m = 1; }", NULL, "0a030a01ff"},
    {E2023 "message M { map<string, int32> m = 1 [features.utf8_validation = NONE]; }", "",
     "0a030a01ff"},
    {E2023 "message M { E e = 1; }" ENUM, "{\"e\":7}", "0807"},
    {E2023 "option features.enum_type = CLOSED; message M { E e = 1; }" ENUM, NULL, "0807"},
    {E2023 "message M { E e = 1; enum E { option features.enum_type = CLOSED; B = 1; } }", NULL,
     "0807"},
    {E2023 "option features.message_encoding = DELIMITED; message M { M m = 1; "
           "map<int32, M> by = 2; }",
     "{\"m\":{},\"by\":{\"1\":{}}}", "0b0c120408011200"},
    {E2023 "message M { reserved a, b; reserved 2; extensions 9; int32 n = 1 [default = 5]; }",
     NULL, "1001"},
    {"edition = \"2024\"; import option \"google/protobuf/go_features.proto\";\n"
     "option features.(pb.go).api_level = API_OPEN; export message M { local enum E { A = 0; } "
     "oneof o { E e = 1; } }",
     "{\"e\":\"A\"}", "0800"},
    {IMPORTED("proto3", ""), "{\"e\":0}", "0800"},
    {IMPORTED("proto3", ""), "{\"e\":7}", "0807"},
    {IMPORTED("proto2", "option features.enum_type = CLOSED;"), NULL, "0807"},
    {"syntax = \"proto3\"; message M { string s = 1 [debug_redact = true, retention = "
     "RETENTION_SOURCE, targets = TARGET_TYPE_FIELD]; enum E { A = 0 [debug_redact = true]; } }",
     "{\"s\":\"a\"}", "0a0161"},
};

static void check(size_t i, struct slice schema, struct proto_scratch *scratch)
{
    struct proto_message *m = NULL;
    struct err err = {0};
    struct bytes value = {0}, hex = {0};
    if (proto_compile(schema, NULL, 0, NULL, &m, NULL, &err) != 0)
        fail_msg("%.*s: %s", SLICE_FMT(schema), err.msg);
    for (const char *p = cases[i].hex; *p; p += 2)
        bytes_add_u8(&value, (uint8_t)(hex_digit((uint8_t)p[0]) << 4 | hex_digit((uint8_t)p[1])));
    bool valid = proto_judge(m, bytes_slice(&value), scratch, NULL, 0, NULL) == SCHEMA_VALID;
    if (valid != (cases[i].json != NULL))
        fail_msg("%.*s: wrong verdict on %s", SLICE_FMT(schema), cases[i].hex);
    if (valid && cases[i].json[0]) {
        bytes_clear(&value);
        assert_int_equal(proto_encode(m, slice_str(cases[i].json), &value, NULL), SCHEMA_VALID);
        hex_add(&hex, bytes_slice(&value));
        assert_string_equal(bytes_cstr(&hex), cases[i].hex);
    }
    bytes_free(&value);
    bytes_free(&hex);
    proto_free(m);
}

static void convert(struct slice text, enum proto_text_form form, struct bytes *out)
{
    const struct proto_text t = {.text = text};
    struct proto_text_error error;
    if (!proto_text_read(&t, form, out, &error))
        fail_msg("%.*s: %s", SLICE_FMT(text), error.message);
}

static void features_apply_in_every_form(void **state)
{
    (void)state;
    struct proto_scratch *scratch = proto_scratch_new();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct slice schema = slice_str(cases[i].schema);
        const char *imports = strstr(cases[i].schema, "\n//// file");
        struct bytes normal = {0};
        convert(schema, PROTO_TEXT_NORMAL, &normal);
        check(i, schema, scratch);
        check(i, bytes_slice(&normal), scratch);
        for (enum proto_text_form form = PROTO_TEXT_PROTO; form <= PROTO_TEXT_BASE64; form++) {
            struct bytes other = {0}, again = {0};
            convert(schema, form, &other);
            bytes_add_str(&other, imports ? imports : "");
            check(i, bytes_slice(&other), scratch);
            convert(bytes_slice(&other), PROTO_TEXT_NORMAL, &again);
            assert_string_equal(bytes_cstr(&again), bytes_cstr(&normal));
            bytes_free(&other);
            bytes_free(&again);
        }
        bytes_free(&normal);
    }
    proto_scratch_free(scratch);
}

static void mistakes_name_their_line(void **state)
{
    (void)state;
    static const char *const wrong[][2] = {
        {E2023 "message M {\n  optional int32 n = 1; }",
         "schema at line 3, column 18: editions have no labels optional and required; use "
         "features.field_presence"},
        {E2023 "option features.enum_type = SHUT;",
         "schema at line 2, column 8: enum_type must be one of OPEN, CLOSED"},
        {E2023 "option features.enums = OPEN;",
         "schema at line 2, column 8: there is no feature enums"},
        {"syntax = \"proto3\";\noption features.enum_type = OPEN;",
         "schema at line 2, column 8: features need an edition: begin with edition = \"2023\""},
        {E2023 "/* a\n b */ message M { Nothing n = 1; }",
         "schema at line 3, column 19: M.n: \"Nothing\" is not defined."},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct proto_message *m = NULL;
        struct err err = {0};
        assert_int_equal(proto_compile(slice_str(wrong[i][0]), NULL, 0, NULL, &m, NULL, &err),
                         ERR_INVALID);
        assert_string_equal(err.msg, wrong[i][1]);
    }
}

static bool is_same(const char *a, const char *b)
{
    return proto_record_format.same_text(slice_str(a), slice_str(b));
}

static void only_options_that_descriptors_keep_are_changes(void **state)
{
    (void)state;
    assert_false(is_same(E2023 "message M { string s = 1; }",
                         E2023 "message M { string s = 1 [debug_redact = true]; }"));
    assert_false(
        is_same(E2023 "enum E { A = 0; }", E2023 "enum E { A = 0 [debug_redact = true]; }"));
    assert_true(is_same(
        "edition = \"2024\"; message M {}",
        "edition = \"2024\"; option features.default_symbol_visibility = LOCAL_ALL; message M {}"));
}

#define WITH_OPTION(first, option)                                                                 \
    first "import \"google/protobuf/descriptor.proto\"; enum E { Z = 0; inf = 1; }\n"              \
          "message B { double d = 1; float f = 2; E e = 3; }\n"                                    \
          "extend google.protobuf.FieldOptions { B b = 5000; }\n"                                  \
          "message M { int32 n = 1 [" option "]; }"
#define PROTO3 "syntax = \"proto3\";"

static uint64_t options_digest(const char *text)
{
    uint64_t digest = proto_record_format.custom_options(slice_str(text), NULL, 0);
    if (digest == 0)
        fail_msg("does not compile: %s", text);
    return digest;
}

static void options_may_be_infinite(void **state)
{
    static const char *const same[][2] = {
        {WITH_OPTION(PROTO3, "(b).d = -inf"), WITH_OPTION(PROTO3, "(b) = { d: -inf }")},
        {WITH_OPTION(E2023, "(b).f=-inf"), WITH_OPTION(E2023, "(b) = { f: -inf }")},
        {WITH_OPTION(PROTO3, "(b).f = inf"), WITH_OPTION(PROTO3, "(b) = { f: inf }")},
        {WITH_OPTION(PROTO3, "(b).d = -nan"), WITH_OPTION(PROTO3, "(b) = { d: nan }")},
        {WITH_OPTION(PROTO3, "(b).e = inf"), WITH_OPTION(PROTO3, "(b) = { e: 1 }")},
    };
    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof *same; i++) {
        assert_int_equal(options_digest(same[i][0]), options_digest(same[i][1]));
    }
    assert_int_not_equal(options_digest(same[0][0]),
                         options_digest(WITH_OPTION(PROTO3, "(b).d = inf")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(features_apply_in_every_form),
        cmocka_unit_test(mistakes_name_their_line),
        cmocka_unit_test(options_may_be_infinite),
        cmocka_unit_test(only_options_that_descriptors_keep_are_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
