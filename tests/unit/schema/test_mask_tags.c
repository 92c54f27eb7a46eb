/* Tags that are spelled or placed differently than the marks and the values suggest. */
#include "masks.h"

#define TAGGED(tag) "{'type':'string','confluent:tags':['" tag "']}"

static void test_tags_in_another_case(void **state)
{
    (void)state;
    struct mask_case cases[] = {
        {.format = SCHEMA_JSON,
         {"{'properties':{'a':" TAGGED("pii") ",'b':" TAGGED("P\\u0069I") ",'c':" TAGGED(
             "PI") "}}"}},
        {.format = SCHEMA_PROTOBUF,
         {"syntax = 'proto3'; import 'confluent/meta.proto'; message R {"
          " string a = 1 [(confluent.field_meta).tags = 'pii'];"
          " string b = 2 [(confluent.field_meta).tags = 'Pii']; string c = 3; }"}}};
    for (struct mask_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        c->tags = "PII";
        case_open(c);
        expect_masked(c, 0, "{'a':'SECRET','b':'SECRET','c':'k'}", "{'c':'k'}");
        case_close(c);
    }
}

static void test_tags_in_one_string(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'a':" TAGGED("PII, PHI") ",'b':" TAGGED(
                              "PHI , pii") ",'c':" TAGGED("NO PII,,") "}}"},
                          .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':'SECRET','b':'SECRET','c':'k'}", "{'c':'k'}");
    case_close(&c);
}

static void test_lists_of_tags_as_text(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'a':{'confluent:tags':'[\\'X\\', \\'PII\\']'},"
                           "'b':{'confluent:tags':'[PII]'},'c':{'confluent:tags':'PII;PHI'},"
                           "'d':{'confluent:tags':'X, id[0]'},'e':{'confluent:tags':'[NO PII]'}}}"},
                          .tags = "PII id[0]"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':'SECRET','b':'SECRET','c':'SECRET','d':'SECRET','e':'k'}",
                  "{'e':'k'}");
    case_close(&c);
}

static void test_other_spellings_of_the_keyword(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'properties':{'a':{'Confluent:Tags':['PII']},'b':{'confluent_tags':['PII']},"
         "'c':{'confluent:tags':['X'],'confluent.tags':['PII']},'d':{'confluentTags':['PII']},"
         "'e':{'confluent':['PII'],'confluent:tagset':['PII'],'title':'confluent:tags','PII':1}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':'SECRET','b':'SECRET','c':'SECRET','d':'SECRET','e':'k'}",
                  "{'e':'k'}");
    case_close(&c);
}

static void test_tags_under_if_and_not(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'properties':{'a':{},'b':{},'c':{'not':{'const':'','confluent:tags':['PII']}},'d':{},"
         "'e':{},'p':{'$ref':'#/$defs/P'}},'$defs':{'P':{'properties':{'id':{},'name':{"
         "'confluent:tags':['PII']}}}},'if':{'properties':{'a':{'confluent:tags':['PII']},"
         "'d':{'const':1},'p':{'$ref':'#/$defs/P'}},'not':{'required':['z'],'properties':{'e':{"
         "'properties':{'x':{'confluent:tags':['PII']}}}}}},'then':{'required':['d']},"
         "'not':{'required':['z'],'properties':{'b':{'confluent:tags':['PII']}}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'a':'SECRET','b':'SECRET','c':'SECRET','d':1,'e':{'x':'SECRET'},"
                  "'p':{'id':2,'name':'SECRET'}}",
                  "{'d':1,'p':{'id':2}}");
    case_close(&c);
}

static void test_members_in_another_case(void **state)
{
    (void)state;
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_MSGPACK};
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        struct mask_case c = {.format = formats[i],
                              {"{'properties':{'email':{},'EMAIL':{},'id':{},'zip':" TAGGED(
                                  "PII") ",'m':{'minProperties':1}}}"},
                              "/email /home/street /m/k",
                              "PII"};
        case_open(&c);
        expect_masked(&c, 0,
                      "{'Email':'SECRET','eMail':'SECRET','EMAIL':1,'Id':2,'Emails':3,'Zip':"
                      "'SECRET','Home':{'Street':'SECRET'},'home':{'STREET':'SECRET','City':4}}",
                      "{'EMAIL':1,'Id':2,'Emails':3,'home':{'City':4}}");
        assert_int_equal(case_mask(&c, 0, case_encode(&c, 0, "{'m':{'K':'SECRET'}}")),
                         MASK_NO_REPLACEMENT);
        assert_true(schema_mask_hides(c.mask, SLICE_LIT("/Email")));
        assert_false(schema_mask_hides(c.mask, SLICE_LIT("/Id")));
        case_close(&c);
    }
}

static void test_members_with_other_separators(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'first_name':{},'firstname':{},'a_b':{}}}"},
                          "/first_name /zipCode"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'firstName':'SECRET','First-Name':'SECRET','zip_code':'SECRET','firstname':1,"
                  "'first':2,'first_names':3,'aB':4,'_zipCode':5,'':6}",
                  "{'firstname':1,'first':2,'first_names':3,'aB':4,'_zipCode':5,'':6}");
    case_close(&c);
}

/* In UTF-8, these differ only in the bit that tells the case of an ASCII letter. */
static void test_only_letters_have_a_case(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON, {"{'type':'object'}"}, "/\u540d /a[0]"};
    case_open(&c);
    expect_masked(&c, 0, "{'\u540d':'SECRET','\u5c0d':1,'A[0]':'SECRET','a{0}':2}",
                  "{'\u5c0d':1,'a{0}':2}");
    case_close(&c);
}

static void test_members_that_may_be_unevaluated(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'allOf':[{'properties':{'id':{}}}],'anyOf':[{'properties':{'kind':{'const':1},'name':{}}"
         "},{'properties':{'kind':{'const':2}}}],'if':{'required':['x']},'then':{'properties':{'a':"
         "{},'b':{}}},'else':{'properties':{'a':{}}},'unevaluatedProperties':" TAGGED("PII") "}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'name':'SECRET','b':'SECRET','c':'SECRET','id':1,'kind':2,'a':3}",
                  "{'id':1,'kind':2,'a':3}");
    case_close(&c);
}

static void test_map_keys_in_another_case(void **state)
{
    (void)state;
    struct mask_case cases[] = {
        {.format = SCHEMA_AVRO,
         {"{'type':'record','name':'R','fields':[{'name':'m','type':{'type':'map','values':"
          "'string'}}]}"}},
        {.format = SCHEMA_PROTOBUF,
         {"syntax = 'proto3'; message R { map<string, string> m = 1; }"}}};
    for (struct mask_case *c = cases; c < cases + sizeof cases / sizeof *cases; c++) {
        c->fields = "/m/email";
        case_open(c);
        expect_masked(c, 0, "{'m':{'Email':'SECRET','K':'k'}}", "{'m':{'K':'k'}}");
        case_close(c);
    }
}

static void test_lists_where_no_type_is_stated(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'a':{'properties':{'e':" TAGGED("PII") "}}}}"},
                          .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':[{'e':'SECRET','k':1},[{'e':'SECRET'}],2],'b':[{'e':3}]}",
                  "{'a':[{'k':1},[{}],2],'b':[{'e':3}]}");
    expect_masked(&c, 0, "[{'a':{'e':'SECRET'},'e':1}]", "[{'a':{},'e':1}]");
    case_close(&c);
}

static void test_tagged_avro_types_stay_readable(void **state)
{
    static const char *const cases[][2] = {
        {"{'type':'bytes','logicalType':'big-decimal'}", "'\\u0002\\u0000\\u0000'"},
        {"{'type':'bytes','logicalType':'decimal','precision':20},'default':''", "'\\u0000'"},
        {"{'type':'bytes','connect.name':'org.apache.kafka.connect.data.Decimal'}", "'\\u0000'"},
        {"{'type':'string','connect.name':'io.debezium.time.ZonedTime'}", "'00:00:00Z'"},
        {"{'type':'string','java-class':'java.math.BigDecimal'}", "'0'"},
        {"{'type':'string','java-class':'java.math.BigDecimal'},'default':'1'", "'1'"},
        {"{'type':'string','pydantic-class':'EmailStr'}", "'masked@example.com'"},
        {"'bytes'", "''"},
        {"{'type':'record','name':'io.debezium.data.VariableScaleDecimal','fields':["
         "{'name':'scale','type':'int'},{'name':'value','type':'bytes'}]}",
         "{'scale':0,'value':'\\u0000'}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mask_case c = {.format = SCHEMA_AVRO, .tags = "PII"};
        c.version[0] = arena_printf(&c.arena,
                                    "{'type':'record','name':'R','fields':[{'name':'x',"
                                    "'confluent:tags':['PII'],'type':%s}]}",
                                    cases[i][0]);
        case_open(&c);
        expect_masked(
            &c, 0, cases[i][1][0] == '{' ? "{'x':{'scale':2,'value':'SECRET'}}" : "{'x':'SECRET'}",
            arena_printf(&c.arena, "{'x':%s}", cases[i][1]));
        case_close(&c);
    }
}

static void test_an_avro_uuid_keeps_its_version(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_AVRO,
                          {"{'type':'string','logicalType':'uuid','pydantic-class':'UUID4'}"},
                          "value"};
    case_open(&c);
    expect_masked(&c, 0, "'9a70215f-229f-432b-9824-41e4c4a97ec3'",
                  "'00000000-0000-4000-8000-000000000000'");
    case_close(&c);
}

/* As pydantic describes a Decimal, which an empty string is not. */
static void test_a_tagged_number_that_may_be_text(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'required':['a'],'properties':{'a':{'anyOf':[{'type':'number'},"
                           "{'type':'string'}],'confluent:tags':['PII']}}}"}};
    c.tags = "PII";
    case_open(&c);
    expect_masked(&c, 0, "{'a':'1.5'}", "{'a':0}");
    case_close(&c);
}

#define PERSON "{'type':'object','properties':{'e':{'type':'string'}}}"
#define PEOPLE "{'type':'array','items':" PERSON "}"

static void test_one_item_or_a_list(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'properties':{'a':{'anyOf':[" PERSON "," PEOPLE "]},"
                           "'b':{'anyOf':[{'properties':{'e':{}}}," PEOPLE "]},"
                           "'s':{'type':['string','array']},'n':{'type':['null','array']},"
                           "'m':{'type':['object','array']},'o':{'properties':{'e':{}}}}}"},
                          "/a/*/e /b/0/e /s/* /n/* /m/* /o/*/e"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'a':{'e':'SECRET','k':1},'b':{'e':'SECRET'},'s':'SECRET','n':['SECRET'],"
                  "'m':{'k':'SECRET'},'o':{'e':2}}",
                  "{'a':{'k':1},'b':{},'n':[],'m':{},'o':{'e':2}}");
    expect_masked(&c, 0, "{'a':[{'e':'SECRET','k':1}]}", "{'a':[{'k':1}]}");
    case_close(&c);

    c = (struct mask_case){.format = SCHEMA_JSON,
                           {"{'properties':{'a':{'anyOf':[" PERSON "," PEOPLE "]},"
                            "'s':{'type':['string','object','array']}}}"},
                           "/a/0 /s/*"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':{'e':'SECRET'},'s':'SECRET','k':1}", "{'k':1}");
    case_close(&c);

    c = (struct mask_case){
        .format = SCHEMA_JSON,
        {"{'properties':{'s':{'type':['string','array'],'items':" TAGGED("PII") "}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'s':'SECRET','k':1}", "{'k':1}");
    case_close(&c);

    c = (struct mask_case){
        .format = SCHEMA_AVRO,
        {"{'type':'record','name':'R','fields':[{'name':'a','type':[{'type':'record','name':'P',"
         "'fields':[{'name':'e','type':'string'}]},{'type':'array','items':'P'}]},"
         "{'name':'s','type':['string',{'type':'array','items':'string'}]},"
         "{'name':'n','type':['null',{'type':'array','items':'string'}]}]}"},
        "/a/*/e /s/* /n/*"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'a':{'P':{'e':'SECRET'}},'s':{'string':'SECRET'},'n':{'array':['SECRET']}}",
                  "{'a':{'P':{'e':''}},'s':{'string':''},'n':{'array':[]}}");
    case_close(&c);
}

static void test_one_tagged_item_or_a_list_in_avro(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {"{'type':'record','name':'R','fields':["
         "{'name':'s','type':['string',{'type':'array','items':" TAGGED(
             "PII") "}]},"
                    "{'name':'u','type':['string',{'type':'array','items':['null'," TAGGED(
                        "PII") "]}]},"
                               "{'name':'n','type':['null',{'type':'array','items':" TAGGED(
                                   "PII") "}]}]}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'s':{'string':'SECRET'},'u':{'string':'SECRET'},'n':{'array':['SECRET']}}",
                  "{'s':{'string':''},'u':{'string':''},'n':{'array':[]}}");
    case_close(&c);
}

#define TAGGED_SECOND(first)                                                                       \
    "syntax = 'proto3'; import 'confluent/meta.proto'; message A { string id = 1; " first " }"     \
    " message B { option (confluent.message_meta).tags = 'PII'; string e = 1; }"

static void test_tagged_messages_that_are_not_the_first(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF, {TAGGED_SECOND("B b = 2;")}, .tags = "PII", .is_framed = true};
    struct slice index = SLICE_LIT("\2\2"), payload = SLICE_LIT("\12\6SECRET");
    case_open(&c);
    assert_int_equal(schema_mask_framed(c.mask, 0, &index, &payload, NULL, c.scratch, &c.out),
                     MASK_DONE);
    assert_int_equal(c.out.n, 0);
    assert_true(schema_mask_hides(c.mask, SLICE_LIT("/e")));
    assert_false(schema_mask_hides(c.mask, SLICE_LIT("/id")));
    assert_false(schema_mask_ignores_root_tag(c.mask));
    case_close(&c);

    c = (struct mask_case){
        .format = SCHEMA_PROTOBUF, {TAGGED_SECOND("")}, .tags = "PII", .is_framed = true};
    case_open(&c);
    assert_true(schema_mask_ignores_root_tag(c.mask));
    case_close(&c);
}

static void test_tags_under_keywords_of_newer_drafts(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'$schema':'http://json-schema.org/draft-07/schema#','definitions':{'A':{}},"
         "'properties':{'a':{'prefixItems':[{'confluent:tags':['PII']}]},"
         "'b':{'unevaluatedProperties':{'confluent:tags':['PII']}},"
         "'c':{'$ref':'#/definitions/A','prefixItems':[{'confluent:tags':['PII']}]},"
         "'d':{'prefixItems':[{}],'$defs':{'P':{'confluent:tags':['PII']}}}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':['SECRET'],'b':{'e':'SECRET'},'c':['SECRET'],'d':['k']}",
                  "{'d':['k']}");
    case_close(&c);
}

/* protobuf.js writes every member of a oneof that was assigned. */
static void test_a_tagged_member_that_supersedes_another(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_PROTOBUF,
                          {"syntax = 'proto3'; message R {"
                           " oneof a { string t = 1; string e = 2 [debug_redact = true]; R r = 3; }"
                           " oneof b { string u = 4; } string n = 5; }"},
                          .tags = "debug_redact"};
    case_open(&c);
    expect_payload(&c, 0, SLICE_LIT("\x0a\x01t\x22\x01u\x12\x06SECRET\x2a\x01n"),
                   "{'u':'u','n':'n'}");
    expect_payload(&c, 0, SLICE_LIT("\x1a\x03\x2a\x01n\x12\x06SECRET"), "{}");
    expect_payload(&c, 0, SLICE_LIT("\x1a\x0b\x0a\x01t\x12\x06SECRET"), "{'r':{}}");
    expect_payload(&c, 0, SLICE_LIT("\x12\x06SECRET\x0a\x01t"), "{'t':'t'}");
    case_close(&c);
}

static void test_tagged_geometries_stay_readable(void **state)
{
    static const char *const names[] = {"Geometry", "Geography"};
    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        struct mask_case c = {.format = SCHEMA_AVRO, .tags = "PII"};
        c.version[0] = arena_printf(
            &c.arena,
            "{'type':'record','name':'R','fields':[{'name':'g','confluent:tags':['PII'],'type':"
            "{'type':'record','name':'%s','namespace':'io.debezium.data.geometry','fields':["
            "{'name':'wkb','type':'bytes'},{'name':'srid','type':['null','int']}]}}]}",
            names[i]);
        case_open(&c);
        assert_int_equal(case_mask(&c, 0, case_encode(&c, 0, "{'g':{'wkb':'SECRET','srid':4326}}")),
                         MASK_DONE);
        static const uint8_t origin[1 + 21 + 1] = {2 * 21, 1, 1}; /* length, point, null */
        assert_true(slice_eq(case_output(&c), slice_of(origin, sizeof origin)));
        case_close(&c);
    }
}

static void test_a_tagged_debezium_enum_has_an_allowed_value(void **state)
{
    static const char *const cases[][2] = {
        {",'connect.parameters':{'allowed':'low,high'}", "{'e':'low'}"},
        {",'connect.parameters':{'allowed':'a\\\\,b,c'}", "{'e':'c'}"},
        {",'connect.parameters':[]", "{'e':''}"},
        {"", "{'e':''}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mask_case c = {.format = SCHEMA_AVRO, .tags = "PII"};
        c.version[0] = arena_printf(
            &c.arena,
            "{'type':'record','name':'R','fields':[{'name':'e','confluent:tags':['PII'],'type':"
            "{'type':'string','connect.name':'io.debezium.data.Enum'%s}}]}",
            cases[i][0]);
        case_open(&c);
        expect_payload(&c, 0, case_encode(&c, 0, "{'e':'SECRET'}"), cases[i][1]);
        case_close(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_tagged_number_that_may_be_text),
        cmocka_unit_test(test_tags_in_another_case),
        cmocka_unit_test(test_tags_in_one_string),
        cmocka_unit_test(test_lists_of_tags_as_text),
        cmocka_unit_test(test_other_spellings_of_the_keyword),
        cmocka_unit_test(test_tags_under_if_and_not),
        cmocka_unit_test(test_members_in_another_case),
        cmocka_unit_test(test_members_with_other_separators),
        cmocka_unit_test(test_only_letters_have_a_case),
        cmocka_unit_test(test_members_that_may_be_unevaluated),
        cmocka_unit_test(test_map_keys_in_another_case),
        cmocka_unit_test(test_lists_where_no_type_is_stated),
        cmocka_unit_test(test_tagged_avro_types_stay_readable),
        cmocka_unit_test(test_an_avro_uuid_keeps_its_version),
        cmocka_unit_test(test_one_item_or_a_list),
        cmocka_unit_test(test_one_tagged_item_or_a_list_in_avro),
        cmocka_unit_test(test_tagged_messages_that_are_not_the_first),
        cmocka_unit_test(test_tags_under_keywords_of_newer_drafts),
        cmocka_unit_test(test_a_tagged_member_that_supersedes_another),
        cmocka_unit_test(test_tagged_geometries_stay_readable),
        cmocka_unit_test(test_a_tagged_debezium_enum_has_an_allowed_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
