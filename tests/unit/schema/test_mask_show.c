/* Masks that list what to show, pseudonyms, and replacements for demanding schemas. */
#include "masks.h"

#define RECORD(name, fields) "{'type':'record','name':'" name "','fields':[" fields "]}"
#define FIELD(name, type)    "{'name':'" name "','type':" type "}"
#define TEXT(name)           FIELD(name, "'string'")
#define PROTO3               "syntax = 'proto3';"

/* ---- show ---- */

static void test_json_shows_only_scalars_at_exact_names(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct mask_case c = {.format = i ? SCHEMA_MSGPACK : SCHEMA_JSON,
                              {"{'type':'object'}"},
                              .show = "/plan /after/plan /lines/*/sku /tree/**",
                              .fields = "/tree/mail"};
        case_open(&c);
        expect_masked(&c, 0, "{'plan':'gold','Plan':'SECRET','SECRET':1}", "{'plan':'gold'}");
        expect_masked(&c, 0, "{'plan':['SECRET']}", "{}");
        expect_masked(&c, 0, "{'after':'SECRET'}", "{'after':null}");
        expect_masked(&c, 0, "{'after':[{'plan':'SECRET'}]}", "{'after':[]}");
        expect_masked(&c, 0, "{'after':{'plan':{'a':'SECRET'},'b':'SECRET'}}", "{'after':{}}");
        expect_masked(&c, 0, "{'lines':[{'sku':1,'to':'SECRET'},'SECRET']}",
                      "{'lines':[{'sku':1},null]}");
        expect_masked(&c, 0, "{'lines':{'SECRET':{'sku':1}}}", "{'lines':{}}");
        expect_masked(&c, 0, "{'tree':{'a':[{'b':1}],'Mail':'SECRET'}}",
                      "{'tree':{'a':[{'b':1}]}}");
        case_close(&c);
    }
}

static void test_white_space_does_not_show_removed_members(void **state)
{
    (void)state;
    static const char *const values[] = {"{'a': 1, 'b': 2}", "{'x': 0, 'a': 1, 'b': 2}",
                                         "{\n 'a': 1,\n 'x': 0,\n 'b': 2,\n 'y': 0\n}"};
    struct mask_case c = {.format = SCHEMA_JSON, {"{'type':'object'}"}, .show = "/a /b"};
    case_open(&c);
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        assert_int_equal(case_mask(&c, 0, requoted(&c, values[i])), MASK_DONE);
        assert_string_equal(bytes_cstr(&c.out), "{\"a\": 1,\"b\": 2}");
    }
    case_close(&c);
}

static void test_avro_ignores_aliases_and_hides_other_branches(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD("R", TEXT("mail")),
         RECORD("R", "{'name':'plan','type':'string','aliases':['mail']}," FIELD(
                         "u", "['null','string'," RECORD("A", TEXT("x") "," TEXT("y")) "," RECORD(
                                  "B", TEXT("z")) "]"))},
        .show = "/plan /u/x",
        .is_framed = true};
    case_open(&c);
    expect_masked(&c, 0, "{'mail':'SECRET'}", "{'mail':''}");
    expect_masked(&c, 1, "{'plan':'p','u':{'string':'SECRET'}}", "{'plan':'p','u':null}");
    expect_masked(&c, 1, "{'plan':'p','u':{'B':{'z':'SECRET'}}}", "{'plan':'p','u':null}");
    expect_masked(&c, 1, "{'plan':'p','u':{'A':{'x':'1','y':'SECRET'}}}",
                  "{'plan':'p','u':{'A':{'x':'1','y':''}}}");
    case_close(&c);
}

static void test_protobuf_does_not_show_a_reused_number(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_PROTOBUF,
                          {PROTO3 "message M { string id = 1; string mail = 2; string old = 3; }",
                           PROTO3 "import 'google/protobuf/timestamp.proto'; message M { string id "
                                  "= 1; string plan = 2; string new_name = 3; "
                                  "google.protobuf.Timestamp at = 4; }"},
                          .show = "/id /plan /old /newName /at",
                          .accepts_unknown = true};
    case_open(&c);
    expect_masked(&c, 0, "{'id':'1','mail':'SECRET','old':'o'}", "{'id':'1','old':'o'}");
    expect_payload(&c, 1, SLICE_LIT("\x2a\x06SECRET"), "{}"); /* an unknown field */
    struct slice newer = case_encode(&c, 1, "{'plan':'gold','at':'2020-01-01T00:00:00Z'}");
    bytes_clear(&c.out);
    assert_int_equal(schema_mask_bare(c.mask, 1, newer, NULL, c.scratch, &c.out), MASK_DONE);
    assert_true(slice_eq(case_output(&c), newer));
    case_close(&c);
}

#define OBJECT(members) "{'type':'object','properties':{" members "}}"
#define STRING          "{'type':'string'}"

static void test_keys_of_a_map_are_visible_only_if_listed(void **state)
{
    (void)state;
    static const char *const schemas[] = {
        [SCHEMA_JSON] = OBJECT("'m':{'type':'object','additionalProperties':" OBJECT(
            "'id':" STRING ",'plan':" STRING) "}"),
        [SCHEMA_AVRO] = RECORD("R", FIELD("m", "{'type':'map','values':" RECORD(
                                                   "G", TEXT("id") "," TEXT("plan")) "}")),
        [SCHEMA_PROTOBUF] = PROTO3
        "message R { map<string, G> m = 1; } message G { string id = 1; string plan = 2; }"};
    const struct slice plan = SLICE_LIT("/m/*/plan"), id = SLICE_LIT("/m/*/id");
    for (enum schema_format format = SCHEMA_JSON; format <= SCHEMA_MSGPACK; format++) {
        const char *schema = schemas[format == SCHEMA_MSGPACK ? SCHEMA_JSON : format];
        struct mask_case c = {
            .format = format, {schema}, .show = "/m/*/plan /m/k/plan", .pseudonyms = "/m/*/id"};
        struct mask_case keys = {
            .format = format, {schema}, .show = "/m/*/plan /m/*", .pseudonyms = "/m/*/id"};
        case_open(&c);
        case_open(&keys);
        expect_masked(&c, 0, "{'m':{'SECRET':{'id':'1','plan':'p'},'k':{'id':'2','plan':'q'}}}",
                      "{'m':{'k':{'id':'1002','plan':'q'}}}");
        assert_int_equal(schema_mask_follow_listed(c.mask, plan, SLICE_NULL), LISTED_IN_MAP);
        assert_int_equal(schema_mask_follow_listed(c.mask, id, SLICE_LIT("person")), LISTED_IN_MAP);
        expect_masked(&keys, 0, "{'m':{'a':{'id':'1','plan':'p'}}}",
                      "{'m':{'a':{'id':'1001','plan':'p'}}}");
        assert_int_equal(schema_mask_follow_listed(keys.mask, plan, SLICE_NULL), LISTED_SHOWN);
        assert_int_equal(schema_mask_follow_listed(keys.mask, SLICE_LIT("/m/*"), SLICE_NULL),
                         LISTED_SHOWN);
        case_close(&c);
        case_close(&keys);
    }
    struct mask_case given = {.format = SCHEMA_JSON,
                              {"{'type':'object'}"},
                              .show = "/k",
                              .replaced = "/*",
                              .replacement = "0"};
    case_open(&given);
    expect_masked(&given, 0, "{'k':1,'SECRET':2}", "{'k':1}");
    case_close(&given);
}

static void test_a_pointer_that_reaches_new_names_exposes_them(void **state)
{
    (void)state;
#define JSON_LIST  OBJECT("'t':{'type':'array','items':" STRING "}")
#define AVRO_T(t)  RECORD("R", FIELD("t", t))
#define AVRO_LIST  "{'type':'array','items':'string'}"
#define AVRO_MAIL  RECORD("X", TEXT("mail"))
#define PROTO_LIST PROTO3 "message R { repeated string t = 1; }"
    static const struct {
        enum schema_format format;
        bool is_exposed;
        const char *show, *was, *now;
    } cases[] = {
        {SCHEMA_JSON, true, "/t/*", JSON_LIST, OBJECT("'t':" OBJECT("'mail':" STRING))},
        {SCHEMA_MSGPACK, true, "/t/*", JSON_LIST, OBJECT("'t':{'type':'object'}")},
        {SCHEMA_JSON, false, "/t/*", JSON_LIST, OBJECT("'t':{'type':['array','null']},'u':{}")},
        {SCHEMA_AVRO, true, "/t/*", AVRO_T(AVRO_LIST), AVRO_T(AVRO_MAIL)},
        {SCHEMA_AVRO, true, "/t/*", AVRO_T(AVRO_LIST), AVRO_T("[" AVRO_LIST "," AVRO_MAIL "]")},
        {SCHEMA_AVRO, true, "/t/*", AVRO_T(AVRO_LIST), AVRO_T("{'type':'map','values':'string'}")},
        {SCHEMA_AVRO, true, "/t/*", AVRO_T(RECORD("X", TEXT("a"))),
         AVRO_T(RECORD("X", TEXT("a") "," TEXT("mail")))},
        {SCHEMA_AVRO, true, "/t/*/*", AVRO_T("{'type':'array','items':" AVRO_LIST "}"),
         AVRO_T("{'type':'array','items':" AVRO_MAIL "}")},
        {SCHEMA_AVRO, false, "/t/*", AVRO_T(AVRO_LIST), AVRO_T("['null'," AVRO_LIST "]")},
        {SCHEMA_AVRO, false, "/t/**", AVRO_T(AVRO_LIST), AVRO_T(AVRO_MAIL)},
        {SCHEMA_PROTOBUF, true, "/t/*", PROTO_LIST,
         PROTO3 "message R { C t = 2; } message C { string mail = 1; }"},
        {SCHEMA_PROTOBUF, true, "/t/*", PROTO_LIST,
         PROTO3 "message R { map<string, string> t = 2; }"},
        {SCHEMA_PROTOBUF, true, "/t/*", PROTO_LIST,
         PROTO_LIST "message S { C t = 1; } message C { string mail = 1; }"},
        {SCHEMA_PROTOBUF, false, "/t/*", PROTO_LIST, PROTO_LIST "message C { string mail = 1; }"},
        {SCHEMA_PROTOBUF, false, "/t/*", PROTO_LIST,
         PROTO3 "import 'google/protobuf/timestamp.proto'; message R { repeated "
                "google.protobuf.Timestamp t = 2; }"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct mask_case was = {
            .format = cases[i].format, {cases[i].was}, .show = cases[i].show, .is_framed = true};
        struct mask_case now = was;
        struct slice pointer;
        now.version[1] = cases[i].now;
        case_open(&was);
        case_open(&now);
        assert_true(schema_mask_find_exposed(was.mask, now.mask, &now.arena, &pointer));
        if ((pointer.p != NULL) != cases[i].is_exposed)
            fail_msg("%s", cases[i].now);
        assert_true(schema_mask_find_exposed(now.mask, now.mask, &now.arena, &pointer));
        assert_null(pointer.p);
        case_close(&was);
        case_close(&now);
    }
}

/* ---- pseudonyms ---- */

static void test_an_id_or_an_object_with_that_id(void **state)
{
    (void)state;
    static const char *const values[][4] = {
        {"{'c':'42'}", "{'c':'1042'}", "{'c':{'id':'42','mail':'SECRET'}}", "{'c':{'id':'1042'}}"},
        {"{'c':{'string':'42'}}", "{'c':{'string':'1042'}}",
         "{'c':{'C':{'id':'42','mail':'SECRET'}}}", "{'c':{'C':{'id':'1042','mail':''}}}"}};
    static const enum schema_format formats[] = {SCHEMA_JSON, SCHEMA_MSGPACK, SCHEMA_AVRO};
    for (int i = 0; i < 3; i++) {
        bool is_avro = formats[i] == SCHEMA_AVRO;
        struct mask_case c = {
            .format = formats[i],
            {is_avro ? RECORD("R", FIELD("c", "['null','string'," RECORD(
                                                  "C", TEXT("id") "," TEXT("mail")) "]"))
                     : OBJECT("'c':{'anyOf':[{'type':['string','null']}," OBJECT(
                           "'id':" STRING ",'mail':" STRING) "]}")},
            .show = "/c",
            .pseudonyms = "/c /c/id"};
        struct mask_case real = c;
        struct slice pointer;
        real.pseudonyms = "/c/id";
        case_open(&c);
        case_open(&real);
        expect_masked(&c, 0, values[is_avro][0], values[is_avro][1]);
        expect_masked(&c, 0, values[is_avro][2], values[is_avro][3]);
        expect_masked(&c, 0, "{'c':null}", "{'c':null}");
        assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/c"), SLICE_LIT("person")),
                         LISTED_SHOWN);
        assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/c/id"), SLICE_LIT("person")),
                         LISTED_SHOWN);
        assert_true(schema_mask_hides(c.mask, SLICE_LIT("/c")));
        assert_true(schema_mask_find_exposed(c.mask, real.mask, &c.arena, &pointer) && pointer.p);
        assert_true(schema_mask_find_exposed(c.mask, c.mask, &c.arena, &pointer) && !pointer.p);
        case_close(&c);
        case_close(&real);
    }
}

static void test_pseudonyms_in_every_encoding(void **state)
{
    (void)state;
    static const struct {
        enum schema_format format;
        const char *schema, *places, *value, *masked;
    } cases[] = {
        {SCHEMA_JSON, "{}", "/a /b /c /d /e /f",
         "{'a':42,'b':'\\u00342','c':4.2e1,'d':null,'e':['SECRET'],'f':1.5}",
         "{'a':1042,'b':'1042','c':1042,'d':null}"},
        {SCHEMA_JSON, "{'type':'string'}", "value", "'ann'", "'p-3'"},
        {SCHEMA_JSON, "{'properties':{'a':{'type':'integer','maximum':99}}}", "/a", "{'a':42}",
         "{}"},
        {SCHEMA_MSGPACK, "{}", "/a /b/* /c", "{'a':42,'b':['42','ann',''],'c':true}",
         "{'a':1042,'b':['1042','p-3','']}"},
        {SCHEMA_AVRO,
         RECORD("R", FIELD("a", "'long'") "," FIELD("b", "['null','string']") "," FIELD(
                         "c", "{'type':'map','values':'string'}") "," FIELD("d", "'int'")),
         "/a /b /c/* /d", "{'a':42,'b':{'string':'42'},'c':{'k':'ann'},'d':42}",
         "{'a':1042,'b':{'string':'1042'},'c':{'k':'p-3'},'d':0}"},
        {SCHEMA_PROTOBUF,
         PROTO3 "import 'google/protobuf/wrappers.proto'; message M { sint64 a = 1; repeated "
                "fixed64 b = 2; google.protobuf.StringValue c = 3; map<string, int64> d = 4; "
                "int32 e = 5; repeated string f = 6; }",
         "/a /b/* /c /d/* /e /f/*", "{'a':42,'b':[42,7],'c':'42','d':{'k':42},'e':42,'f':['ann']}",
         "{'a':1042,'b':[1042,1007],'c':'1042','d':{'k':1042},'f':['p-3']}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        for (int is_closed = 0; is_closed < 2; is_closed++) {
            struct mask_case c = {.format = cases[i].format,
                                  {cases[i].schema},
                                  .show = !is_closed                       ? NULL
                                          : cases[i].format == SCHEMA_AVRO ? "/c/*"
                                                                           : "/d/*",
                                  .pseudonyms = cases[i].places};
            case_open(&c);
            expect_masked(&c, 0, cases[i].value, cases[i].masked);
            c.ids.are_pseudonyms = true;
            expect_masked(&c, 0, cases[i].masked, cases[i].masked);
            case_close(&c);
        }
    }
}

static void test_what_a_listed_pointer_finds(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'type':'object','properties':{'id':{'type':'integer'},'short':{'type':'string',"
         "'maxLength':20},'row':{'type':'object','properties':{'a':{'type':'string'}}},"
         "'tags':{'type':'array','items':{'type':'string'}}}}"},
        .show = "/row/* /tags/*",
        .pseudonyms = "/id /short"};
    const struct slice kind = SLICE_LIT("person");
    case_open(&c);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/id"), kind), LISTED_SHOWN);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/short"), kind),
                     LISTED_TOO_NARROW);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/row/*"), SLICE_NULL),
                     LISTED_SHOWN);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/tags"), SLICE_NULL),
                     LISTED_CONTAINER);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/tags/0"), SLICE_NULL), 0);
    assert_int_equal(schema_mask_follow_listed(c.mask, SLICE_LIT("/Row/a"), SLICE_NULL), 0);
    case_close(&c);
}

/* ---- replacements ---- */

static void expect_replacement(void *arg, const struct schema_mask_field *f)
{
    if (f->replacement == MASK_IMPOSSIBLE)
        fail_msg("%s", (const char *)arg);
}

static void test_any_required_part_can_be_hidden(void **state)
{
    (void)state;
    static const char *const parts[] = {
        "{'enum':['open','closed']}",
        "{'const':{'a':[1]}}",
        "{'type':'integer','minimum':1}",
        "{'type':'integer','exclusiveMaximum':-5,'multipleOf':7}",
        "{'type':'integer','exclusiveMinimum':9007199254740993}",
        "{'type':'number','exclusiveMinimum':0.1,'exclusiveMaximum':0.2}",
        "{'type':'number','minimum':0.03,'maximum':0.5,'multipleOf':0.02}",
        "{'type':'string','minLength':300}",
        "{'type':'string','pattern':'^[0-9a-f]{40}$'}",
        "{'type':'string','pattern':'^(?:[A-Z]{2}|EU)\\\\d{2}[ -]?\\\\p{Lu}+$','minLength':15}",
        "{'type':'string','pattern':'^(?=.*[A-Z])(?=.*\\\\d)(?=.*[!@#]).{8,}$'}",
        "{'type':'string','pattern':'^(?!000)\\\\d{3}-(?!00)\\\\d{2}$'}",
        "{'type':'string','pattern':'^[\\\\u4e00-\\\\u9fa5]{2,}$'}",
        "{'type':'string','format':'email','pattern':'@corp\\\\.org$'}",
        "{'type':'string','format':'uri','minLength':40}",
        "{'type':'string','not':{'const':''}}",
        "{'type':'array','minItems':12,'uniqueItems':true,'items':{'type':'string','format':'uuid'}"
        "}",
        "{'type':'array','minItems':3,'uniqueItems':true,'items':{'type':'object','required':['n'],"
        "'properties':{'n':{'type':'string','pattern':'^[a-z]+$'}}}}",
        "{'type':'array','prefixItems':[{'const':1},{'type':'string'}],'minItems':2}",
        "{'type':'array','contains':{'const':'x'}}",
        "{'type':'object','minProperties':2,'propertyNames':{'pattern':'^[A-Z]{2}$'}}",
        "{'type':'object','minProperties':1,'patternProperties':{'^x-':{'type':'integer'}},"
        "'additionalProperties':false}",
        "{'type':'object','oneOf':[{'required':['card']},{'required':['iban']}]}",
        "{'type':'object','required':['k'],'properties':{'k':{'enum':['a','b']}},'if':{'properties'"
        ":"
        "{'k':{'const':'a'}}},'then':{'required':['v'],'properties':{'v':{'const':7}}}}",
        "{'type':'object','required':['a'],'dependentRequired':{'a':['b']},'properties':{'b':"
        "{'const':1}}}",
        "{'anyOf':[{'type':'object','required':['l','r'],'properties':{'l':{'$ref':'#/properties/"
        "p'},"
        "'r':{'$ref':'#/properties/p'}}},{'type':'object','required':['leaf'],'properties':{'leaf':"
        "{'const':1}}}]}",
    };
    for (size_t i = 0; i < 2 * (sizeof parts / sizeof *parts); i++) {
        struct mask_case c = {
            .format = SCHEMA_JSON, .fields = i % 2 ? "/p" : NULL, .show = i % 2 ? NULL : ""};
        c.version[0] = arena_printf(
            &c.arena, "{'type':'object','required':['p'],'properties':{'p':%s}}", parts[i / 2]);
        case_open(&c);
        assert_true(
            schema_mask_fields(c.mask, expect_replacement, (void *)(uintptr_t)parts[i / 2]));
        case_close(&c);
    }
}

static void test_deeply_nested_parts_can_be_hidden(void **state)
{
    (void)state;
    enum { LEVELS = 25 };
    struct mask_case json = {.format = SCHEMA_JSON, {"{'type':'string'}"}, .fields = "value"};
    struct mask_case avro = {.format = SCHEMA_AVRO, {"'string'"}, .fields = "value"};
    for (int i = 0; i < LEVELS; i++) {
        json.version[0] =
            arena_printf(&json.arena, "{'type':'object','required':['a'],'properties':{'a':%s}}",
                         json.version[0]);
        avro.version[0] =
            arena_printf(&avro.arena, RECORD("R%d", FIELD("a", "%s")), i, avro.version[0]);
    }
    struct mask_case *cases[] = {&json, &avro};
    for (int i = 0; i < 2; i++) {
        case_open(cases[i]);
        assert_true(
            schema_mask_fields(cases[i]->mask, expect_replacement, (void *)(uintptr_t) "it"));
        case_close(cases[i]);
    }
}

static void test_values_for_parts_of_a_replacement(void **state)
{
    (void)state;
    static const char *const schemas[] = {
        "{'type':'object','required':['u'],'properties':{'u':{'type':'object','required':['n','t'],"
        "'properties':{'n':{'type':'string'},'t':{'enum':['Bot','User']}}}}}",
        RECORD("R", FIELD("u", RECORD("U", TEXT("n") "," TEXT("t"))))};
    for (int i = 0; i < 2; i++) {
        struct mask_case c = {.format = i ? SCHEMA_AVRO : SCHEMA_JSON,
                              {schemas[i]},
                              .show = "",
                              .replaced = "/u/t",
                              .replacement = "'User'"};
        case_open(&c);
        expect_masked(&c, 0, "{'u':{'n':'SECRET','t':'Bot'}}", "{'u':{'n':'','t':'User'}}");
        case_close(&c);
    }
}

/* As in GitHub's events, each alternative demands other values of the same object. */
static void test_visible_parts_choose_the_alternative(void **state)
{
    (void)state;
#define EVENT(action, more)                                                                        \
    "{'type':'object','required':['action','pr'" more "],'properties':{'action':{'const':'" action \
    "'},'pr':{'type':'object','required':['n','state','by'],'properties':{'n':{},'by':{'type':"    \
    "'string'},'state':{'const':'is " action "'}}}}}"
    const char *schema = "{'oneOf':[" EVENT("opened", "") "," EVENT("closed", ",'why'") "]}";
    const char *closed =
        "{'action':'closed','pr':{'n':7,'state':'is closed','by':'SECRET'},'why':'SECRET'}";
    for (int i = 0; i < 2; i++) {
        enum schema_format format = i ? SCHEMA_MSGPACK : SCHEMA_JSON;
        struct mask_case shown = {.format = format, {schema}, .show = "/action /pr/n"};
        struct mask_case hidden = {.format = format, {schema}, .show = "/pr/n"};
        struct mask_case marked = {.format = format, {schema}, .fields = "/pr /why"};
        case_open(&shown);
        case_open(&hidden);
        case_open(&marked);
        expect_masked(&shown, 0, closed,
                      "{'action':'closed','pr':{'n':7,'state':'is closed','by':''},'why':null}");
        expect_masked(&hidden, 0, closed,
                      "{'action':'opened','pr':{'n':7,'state':'is opened','by':''}}");
        expect_masked(&marked, 0, closed,
                      "{'action':'closed','pr':{'n':null,'state':'is closed','by':''},'why':null}");
        case_close(&shown);
        case_close(&hidden);
        case_close(&marked);
    }
}

static void test_hidden_values_are_chosen_to_fit_visible_ones(void **state)
{
    (void)state;
#define LINES(item) OBJECT("'l':{'type':'array','uniqueItems':true,'items':" item "}")
#define ZIP(country, pattern)                                                                      \
    "'if':" OBJECT("'country':{'const':'" country                                                  \
                   "'}") ",'then':" OBJECT("'zip':{'pattern':'" pattern "'}")
#define ADDRESS(more) "{'properties':{'country':" STRING ",'zip':" STRING "}," more "}"
#define OTHERWISE     ",'else':" OBJECT("'zip':{'pattern':'^[A-Z]'}")
    static const char *const cases[][3] = {
        {LINES(OBJECT("'sku':" STRING ",'to':" STRING)),
         "{'l':[{'sku': 'a','to':'SECRET'},{'to':'SECRET2','sku':'a'},{'sku':'a'},{'sku':'b'}]}",
         "{'l':[{'sku':'a'},{'sku':'a','to':'2'},{'sku':'a','to':'4'},{'sku':'b'}]}"},
        {LINES("{'type':'object'}"), "{'l':[{'sku':'a','n':1,'x':'SECRET'},{'n':1,'sku':'a'}]}",
         "{'l':[{'sku':'a','n':1},{'sku':'a','n':1,'masked':2}]}"},
        {ADDRESS("'required':['country']," ZIP("US", "^[0-9]+$") OTHERWISE),
         "{'country':'US','zip':'12345'}", "{'country':'US','zip':'12345'}"},
        {ADDRESS(ZIP("US", "^[0-9]+$") OTHERWISE), "{'country':'SECRET','zip':'A1'}",
         "{'country':'','zip':'A1'}"},
        {ADDRESS("'allOf':[{" ZIP("US", "^[0-9]+$") "},{" ZIP("CA", "^[A-Z]") "}]"),
         "{'country':'CA','zip':'A1'}", "{'country':'','zip':'A1'}"},
    };
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof *cases); i++) {
        struct mask_case c = {.format = i % 2 ? SCHEMA_MSGPACK : SCHEMA_JSON,
                              {cases[i / 2][0]},
                              .show = "/l/*/sku /l/*/n /zip"};
        case_open(&c);
        expect_masked(&c, 0, cases[i / 2][1], cases[i / 2][2]);
        case_close(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_shows_only_scalars_at_exact_names),
        cmocka_unit_test(test_white_space_does_not_show_removed_members),
        cmocka_unit_test(test_avro_ignores_aliases_and_hides_other_branches),
        cmocka_unit_test(test_protobuf_does_not_show_a_reused_number),
        cmocka_unit_test(test_keys_of_a_map_are_visible_only_if_listed),
        cmocka_unit_test(test_a_pointer_that_reaches_new_names_exposes_them),
        cmocka_unit_test(test_an_id_or_an_object_with_that_id),
        cmocka_unit_test(test_hidden_values_are_chosen_to_fit_visible_ones),
        cmocka_unit_test(test_pseudonyms_in_every_encoding),
        cmocka_unit_test(test_what_a_listed_pointer_finds),
        cmocka_unit_test(test_any_required_part_can_be_hidden),
        cmocka_unit_test(test_deeply_nested_parts_can_be_hidden),
        cmocka_unit_test(test_values_for_parts_of_a_replacement),
        cmocka_unit_test(test_visible_parts_choose_the_alternative),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
