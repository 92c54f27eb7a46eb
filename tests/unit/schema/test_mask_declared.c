/* Masks that show only what the newest version of the schema declares. */
#include "masks.h"

#define TEXT            "{'type':'string'}"
#define OBJECT(members) "{'type':'object','properties':{" members "}}"
#define MAP(values)     "{'type':'object','additionalProperties':" values "}"
#define RECORD(fields)  "{'type':'record','name':'R','fields':[" fields "]}"
#define FIELD(name)     "{'name':'" name "','type':'string','default':''}"
#define MESSAGE(fields) "syntax = 'proto3'; message R { " fields " }"
#define PLAN_AND_MAIL   "'plan':" TEXT ",'mail':" TEXT

static void open_declared(struct mask_case *c)
{
    c->needs_declaration = true;
    case_open(c);
}

static void test_undeclared_members_are_hidden_at_any_depth(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        struct mask_case c = {
            .format = i % 2 ? SCHEMA_MSGPACK : SCHEMA_JSON,
            {OBJECT(PLAN_AND_MAIL ",'any':{},'free':{'type':'object'},'next':{'$ref':'#'},"
                                  "'lines':{'type':'array','items':" OBJECT(
                                      "'sku':" TEXT) "},"
                                                     "'labels':" MAP(TEXT) ",'loose':" MAP(
                                                         "{}") ","
                                                               "'mixed':{'properties':{'a':true},'"
                                                               "additionalProperties':" TEXT "}")},
            .fields = "/mail",
            .show = i < 2 ? NULL : "/**"};
        open_declared(&c);
        expect_masked(&c, 0,
                      "{'plan':'k','mail':'SECRET','x':'SECRET','any':['k',{'x':'SECRET'}],"
                      "'free':{'x':'SECRET'},'next':{'next':{'plan':'k','x':'SECRET'}},"
                      "'lines':[{'x':'SECRET','sku':'k'}],'labels':{'a':'k'},"
                      "'loose':{'x':'SECRET'},'mixed':{'a':'k','x':'SECRET'}}",
                      "{'plan':'k','any':['k',{}],'free':{},'next':{'next':{'plan':'k'}},"
                      "'lines':[{'sku':'k'}],'labels':{'a':'k'},'loose':{},'mixed':{'a':'k'}}");
        assert_true(schema_mask_hides(c.mask, SLICE_LIT("/x")));
        assert_true(schema_mask_hides(c.mask, SLICE_LIT("/lines/x")));
        assert_false(schema_mask_hides(c.mask, SLICE_LIT("/lines/sku")));
        assert_false(schema_mask_hides(c.mask, SLICE_LIT("/any")));
        case_close(&c);
    }
}

/* The name that the schema's order suggests is only a guess. */
static void test_members_that_resemble_the_next_one_are_hidden(void **state)
{
    static const char *const cases[][2] = {
        {"{'mail':'SECRET','plan':'k'}", "{'plan':'k'}"},
        {"{'plans':'SECRET','pla':'SECRET','plam':'SECRET','plan':'k'}", "{'plan':'k'}"},
        {"{'p':'SECRET','plan':'k','':'SECRET'}", "{'plan':'k'}"},
        {"{'plan\\'':'SECRET','plan':'k','m\\u0061il':'SECRET'}", "{'plan':'k'}"},
        {"{'plan':'k','mail':'SECRET','a\\'b':'SECRET','a\\\\':'k'}", "{'plan':'k','a\\\\':'k'}"},
        {"{'x':1}", "{}"}};
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct mask_case c = {.format = i ? SCHEMA_MSGPACK : SCHEMA_JSON,
                              {OBJECT(PLAN_AND_MAIL ",'a\\\\':" TEXT)},
                              .fields = "/mail"};
        open_declared(&c);
        for (size_t k = 0; k < sizeof cases / sizeof *cases; k++)
            expect_masked(&c, 0, cases[k][0], cases[k][1]);
        case_close(&c);
    }
}

#define PATTERNS(more) "{'type':'object','patternProperties':{'^x-':" TEXT "}" more "}"

static void test_patterns_declare_only_if_they_match_all_members(void **state)
{
    (void)state;
    const char *schemas[] = {OBJECT("'m':" PATTERNS("")),
                             OBJECT("'m':" PATTERNS(",'additionalProperties':true")),
                             OBJECT("'m':" PATTERNS(",'additionalProperties':false"))};
    for (int i = 0; i < 3; i++) {
        struct mask_case c = {.format = SCHEMA_JSON, {schemas[i]}};
        open_declared(&c);
        expect_masked(&c, 0, i < 2 ? "{'m':{'mail':'SECRET'}}" : "{'m':{'x-a':'k'}}",
                      i < 2 ? "{'m':{}}" : "{'m':{'x-a':'k'}}");
        case_close(&c);
    }
}

static void count_field(void *arg, const struct schema_mask_field *f)
{
    assert_true(slice_eq_str(f->pointer, "/mail"));
    ++*(int *)arg;
}

static void test_undeclared_members_are_not_listed_as_fields(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {OBJECT(PLAN_AND_MAIL ",'row':" OBJECT("'a':" TEXT))},
                          .fields = "/mail"};
    int n = 0;
    open_declared(&c);
    assert_true(schema_mask_fields(c.mask, count_field, &n));
    assert_int_equal(n, 1);
    case_close(&c);
}

static void test_wildcards_open_only_a_part_without_declarations(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {OBJECT("'free':{'type':'object'},'flat':{'type':'object'},"
                "'row':" OBJECT("'a':" TEXT) ",'tree':" OBJECT("'a':{'type':'object'}"))},
        .show = "/free/** /flat/* /row/* /tree/**"};
    open_declared(&c);
    expect_masked(&c, 0,
                  "{'free':{'x':{'y':'k'}},'flat':{'x':'k'},'row':{'a':'k','x':'SECRET'},"
                  "'tree':{'a':{'x':'SECRET'},'x':'SECRET'}}",
                  "{'free':{'x':{'y':'k'}},'flat':{'x':'k'},'row':{'a':'k'},'tree':{'a':{}}}");
    const char *items[] = {"/free/**", "/flat/*", "/row/*", "/tree/**"};
    for (int i = 0; i < 4; i++)
        assert_int_equal(schema_mask_follow_listed(c.mask, slice_str(items[i]), SLICE_NULL),
                         i < 2 ? LISTED_SHOWN | LISTED_UNDECLARED : LISTED_SHOWN);
    case_close(&c);
}

static void test_fields_of_other_versions_are_hidden_unless_renamed(void **state)
{
    (void)state;
    struct mask_case cases[] = {
        {.format = SCHEMA_JSON, {OBJECT("'a':" TEXT ",'gone':" TEXT), OBJECT("'a':" TEXT)}},
        {.format = SCHEMA_AVRO,
         {RECORD(FIELD("a") "," FIELD("gone")),
          RECORD("{'name':'b','type':'string','aliases':['a']}")}},
        {.format = SCHEMA_PROTOBUF,
         {MESSAGE("string a = 1; string gone = 2;"), MESSAGE("string b = 1;")}}};
    for (struct mask_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        c->is_framed = true;
        open_declared(c);
        expect_masked(c, 0, "{'a':'k','gone':'SECRET'}",
                      c->format == SCHEMA_AVRO ? "{'a':'k','gone':''}" : "{'a':'k'}");
        case_close(c);
    }
}

static void test_pointer_for_an_older_version_shows_what_that_declared(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {OBJECT("'old':" OBJECT("'a':" TEXT)), OBJECT("'new':" OBJECT("'a':" TEXT))},
        .show = "/old/** /new/**"};
    open_declared(&c);
    expect_masked(&c, 0, "{'old':{'a':'k','x':'SECRET'}}", "{'old':{'a':'k'}}");
    case_close(&c);
}

static void test_protobuf_struct_needs_its_own_item(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF,
        {"syntax = 'proto3'; import 'google/protobuf/struct.proto';"
         "import 'google/protobuf/duration.proto'; message R { google.protobuf.Struct a = 1;"
         "google.protobuf.Struct b = 2; google.protobuf.Duration d = 3; map<string, R> m = 4; }"},
        .show = "/** /b/**"};
    open_declared(&c);
    expect_masked(&c, 0, "{'a':{'x':'SECRET'},'b':{'x':'k'},'d':'3s','m':{'k':{'d':'1s'}}}",
                  "{'b':{'x':'k'},'d':'3s','m':{'k':{'d':'1s'}}}");
    case_close(&c);
}

static void test_recursive_type_stays_visible(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_AVRO,
                          {RECORD(FIELD("a") ",{'name':'next','type':['null','R']}")}};
    open_declared(&c);
    assert_false(schema_mask_hides(c.mask, SLICE_LIT("")));
    expect_masked(&c, 0, "{'a':'k','next':{'R':{'a':'l','next':null}}}",
                  "{'a':'k','next':{'R':{'a':'l','next':null}}}");
    case_close(&c);
}

static void test_only_a_new_visible_field_is_exposed(void **state)
{
    (void)state;
    const struct {
        enum schema_format format;
        const char *was, *now, *fields, *exposed;
    } changes[] = {
        {SCHEMA_JSON, OBJECT("'a':" TEXT), OBJECT("'a':" TEXT ",'b':" TEXT), "", "/b"},
        {SCHEMA_JSON, OBJECT("'a':" TEXT), OBJECT("'a':" TEXT ",'b':" TEXT), "/b", NULL},
        {SCHEMA_JSON, OBJECT("'a':" TEXT), OBJECT("'a':{'type':['string','null']}"), "", NULL},
        {SCHEMA_JSON, OBJECT("'a':{'type':'object'}"), OBJECT("'a':" MAP(TEXT)), "", "/a/*"},
        {SCHEMA_AVRO, RECORD(FIELD("a")), RECORD(FIELD("a") "," FIELD("b")), "", "/b"},
        {SCHEMA_AVRO, RECORD(FIELD("a") "," FIELD("b")), RECORD(FIELD("a")), "", NULL},
        {SCHEMA_PROTOBUF, MESSAGE("string a = 1;"), MESSAGE("string a = 1; int32 b = 2;"), "",
         "/b"},
        {SCHEMA_PROTOBUF, MESSAGE("string a = 1;"), MESSAGE("string b = 1;"), "", NULL},
        {SCHEMA_PROTOBUF, MESSAGE("string a = 1;"),
         MESSAGE("string a = 1;") " message S { string b = 2; }", "", "/b"}};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct mask_case was = {.format = changes[i].format, {changes[i].was}, .is_framed = true};
        struct mask_case now = {.format = changes[i].format,
                                {changes[i].was, changes[i].now},
                                .fields = changes[i].fields,
                                .is_framed = true};
        struct slice pointer;
        open_declared(&was);
        open_declared(&now);
        assert_true(schema_mask_find_exposed(was.mask, now.mask, &now.arena, &pointer));
        if (changes[i].exposed ? !slice_eq_str(pointer, changes[i].exposed) : pointer.p != NULL)
            fail_msg("change %zu: %.*s", i, SLICE_FMT(pointer));
        case_close(&was);
        case_close(&now);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_undeclared_members_are_hidden_at_any_depth),
        cmocka_unit_test(test_members_that_resemble_the_next_one_are_hidden),
        cmocka_unit_test(test_patterns_declare_only_if_they_match_all_members),
        cmocka_unit_test(test_undeclared_members_are_not_listed_as_fields),
        cmocka_unit_test(test_wildcards_open_only_a_part_without_declarations),
        cmocka_unit_test(test_fields_of_other_versions_are_hidden_unless_renamed),
        cmocka_unit_test(test_pointer_for_an_older_version_shows_what_that_declared),
        cmocka_unit_test(test_protobuf_struct_needs_its_own_item),
        cmocka_unit_test(test_recursive_type_stays_visible),
        cmocka_unit_test(test_only_a_new_visible_field_is_exposed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
