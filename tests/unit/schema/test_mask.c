/* Masks in each format: pointers, tags, replacements, versions and unusual encodings. */
#include "masks.h"

#define PII                  "'confluent:tags':['PII']"
#define PROTO3               "syntax = 'proto3'; import 'confluent/meta.proto';"
#define META_PII             "[(confluent.field_meta).tags = 'PII']"
#define RECORD(name, fields) "{'type':'record','name':'" name "','fields':[" fields "]}"
#define TEXT(name)           "{'name':'" name "','type':'string'}"

static void note_field(void *arg, const struct schema_mask_field *f)
{
    static const char *const names[] = {"absent", "null", "default", "zero", "given", "impossible"};
    bytes_printf(arg, "%.*s=%s%s%s ", SLICE_FMT(f->pointer), names[f->replacement],
                 f->is_tagged ? "#" : "", f->rejects_given ? "!" : "");
}

/* Tagged fields end with "#", and those whose given replacement is invalid with "!". */
static void expect_fields(const struct mask_case *c, const char *expected)
{
    struct bytes list = {0};
    assert_true(schema_mask_fields(c->mask, note_field, &list));
    assert_string_equal(bytes_cstr(&list), expected);
    bytes_free(&list);
}

/* Each pointer follows a plus if the answer is yes, and otherwise a minus. */
static void expect_answers(const struct mask_case *c,
                           bool (*ask)(const struct schema_mask *, struct slice),
                           const char *pointers)
{
    for (const char *p = pointers; *p;) {
        size_t n = strcspn(p, " ");
        if (ask(c->mask, slice_of(p + 1, n - 1)) != (*p == '+'))
            fail_msg("%.*s", (int)n, p);
        p += n + (p[n] != 0);
    }
}

/* ---- JSON and MessagePack ---- */

static void check_json_replacements(enum schema_format format)
{
    struct mask_case c = {
        .format = format,
        {"{'type':'object','required':['n','d','s','i','o','p','l'],'properties':{"
         "'a':{'type':'string'},'n':{'type':['string','null']},"
         "'d':{'$ref':'#/$defs/s','default':'none'},'s':{'type':'string'},'i':{'type':'integer'},"
         "'o':{'type':'object','required':['x'],'properties':{'x':{'type':'boolean'},'y':{}}},"
         "'p':{'type':'string','format':'email'},"
         "'l':{'type':'array','minItems':1,'items':{'type':'string'}},'id':{'type':'integer'}},"
         "'$defs':{'s':{'type':'string'}}}"},
        "/a /n /d /s /i /o /p /l/*",
        .replaced = "/p",
        .replacement = "'a@example.org'"};
    case_open(&c);
    expect_fields(&c, "/a=absent /n=null /d=default /s=zero /i=zero /o=zero /p=given /l/*=zero ");
    expect_masked(&c, 0,
                  "{'a':'SECRET','n':'SECRET','d':'SECRET','s':'SECRET','id':7,'i':5,"
                  "'o':{'x':true,'y':'SECRET'},'p':'SECRET@b.c','l':['SECRET','SECRET'],'z':[{}]}",
                  "{'n':null,'d':'none','s':'','id':7,'i':0,'o':{'x':false},'p':'a@example.org',"
                  "'l':['',''],'z':[{}]}");
    case_close(&c);
}

static void check_json_tags(enum schema_format format)
{
    struct mask_case c = {
        .format = format,
        {"{'$ref':'#/$defs/P','$defs':{'S':{'type':'string'},'E':{'$ref':'#/$defs/S'," PII "},"
         "'P':{'type':'object'," PII ",'properties':{'id':{'$ref':'#/$defs/S'},"
         "'mail':{'$ref':'#/$defs/E'},'any':{" PII "},"
         "'kids':{'type':'array','items':{'$ref':'#/$defs/K'}},"
         "'way':{'oneOf':[{'type':'null'},{'type':'object','properties':{'to':{" PII "}}}]},"
         "'notes':{'type':'object','properties':{'kind':{}},'patternProperties':{'^x':{" PII "}}},"
         "'other':{'confluent:tags':['PUBLIC']}}},"
         "'K':{'type':'object','properties':{'name':{'allOf':[{'$ref':'#/$defs/E'}]},"
         "'kids':{'type':'array','items':{'$ref':'#/$defs/K'}}}}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_fields(&c, "/mail=absent# /any=absent# /kids/*/name=absent# /kids/*/kids/*/name=absent# "
                      "/way/to=absent# /notes/*=absent# ");
    expect_masked(&c, 0,
                  "{'mail':'SECRET','any':['SECRET'],'id':'1','other':2,'way':{'to':'SECRET'},"
                  "'notes':{'x1':'SECRET','kind':1},"
                  "'kids':[{'name':'SECRET','kids':[{'kids':[{'age':3,'name':'SECRET'}]}]}]}",
                  "{'id':'1','other':2,'way':{},'notes':{'kind':1},"
                  "'kids':[{'kids':[{'kids':[{'age':3}]}]}]}");
    expect_answers(&c, schema_mask_hides, "+/mail +/kids/kids/0/name +/any/x -/id -/other +/way");
    expect_answers(&c, schema_mask_covers,
                   "+/mail +/notes/* +/kids/*/name -/way -/id -/notes/kind");
    case_close(&c);
}

static void test_json_and_msgpack(void **state)
{
    (void)state;
    check_json_replacements(SCHEMA_JSON);
    check_json_replacements(SCHEMA_MSGPACK);
    check_json_tags(SCHEMA_JSON);
    check_json_tags(SCHEMA_MSGPACK);
}

static void test_json_spellings(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON, {"{'type':'object'}"}, "/email /a~1b /c/*/phone /m/*"};
    case_open(&c);
    expect_masked(&c, 0, " { 'e\\u006dail' : 'SECRET\\'}' , 'a\\/b':{'x':'SECRET]'} } ", "{}");
    expect_masked(&c, 0, "{'email':1,'x':'email','a/b':2,'y':[ ],'m':{'SECRET':1,'b':2}}",
                  "{'x':'email','y':[],'m':{}}");
    expect_masked(&c, 0, "{'c':[[{'phone':'SECRET'}] , 3,{ },{'n':1,'phone':'SECRET'}],'m':[1,2]}",
                  "{'c':[[{}],3,{},{'n':1}],'m':[]}");
    static const char *const unreadable[] = {"{'email':'a','email':'SECRET'}",
                                             "{'email':'a','\\u0065mail':'SECRET'}",
                                             "{'email':'SECRET'",
                                             "['SECRET']",
                                             "",
                                             "{}{'email':'SECRET'}"};
    for (size_t i = 0; i < sizeof unreadable / sizeof *unreadable; i++)
        assert_int_equal(case_mask(&c, 0, requoted(&c, unreadable[i])), MASK_UNREADABLE);
    case_close(&c);
}

static void test_json_without_replacement(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'type':'object','properties':{'e':{'type':'string'},'id':{'type':'string'},"
         "'c':{'type':'object','required':['p'],'properties':{'p':{'type':'string',"
         "'pattern':'^(.)\\\\1$'}}}},"
         "'if':{'required':['id']},'else':{'not':{'maxProperties':0}}}"},
        "/e /c/p",
        .replaced = "/c/p",
        .replacement = "'z'"};
    case_open(&c);
    expect_fields(&c, "/e=absent /c/p=impossible! ");
    expect_masked(&c, 0, "{'id':'1','e':'SECRET'}", "{'id':'1'}");
    assert_int_equal(case_mask(&c, 0, requoted(&c, "{'c':{'p':'aa'}}")), MASK_NO_REPLACEMENT);
    assert_int_equal(case_mask(&c, 0, requoted(&c, "{'e':'SECRET'}")), MASK_NO_REPLACEMENT);
    expect_answers(&c, schema_mask_matches, "+ +/e +/c +/c/p +/*/p -/c/q -/E -/e/x -/mail");
    case_close(&c);
}

static void test_json_keys_of_a_map_that_cannot_be_empty(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_JSON,
                          {"{'type':'object','properties':{'a':{'type':'object','minProperties':1,"
                           "'additionalProperties':{'type':'string'}}}}"},
                          "/a/*"};
    case_open(&c);
    expect_fields(&c, "/a/*=impossible ");
    assert_int_equal(case_mask(&c, 0, requoted(&c, "{'a':{'SECRET':'to'}}")), MASK_NO_REPLACEMENT);
    case_close(&c);
}

/* Each of these accepts the value, and rejects it without the hidden part. */
static void test_json_related_parts(void **state)
{
    (void)state;
    static const char *const schemas[] = {
        "{'enum':[{'l':[{'e':1},{'e':2}]}]}", "{'properties':{'l':{'const':[{'e':1},{'e':2}]}}}",
        "{'properties':{'l':{'uniqueItems':true}}}",
        "{'properties':{'l':{'not':{'items':{'maxProperties':0}}}}}",
        "{'patternProperties':{'l':{'enum':[[{'e':1},{'e':2}]]}}}"};
    for (size_t i = 0; i < sizeof schemas / sizeof *schemas; i++) {
        struct mask_case c = {.format = SCHEMA_JSON, {schemas[i]}, "/l/*/e"};
        case_open(&c);
        assert_int_equal(case_mask(&c, 0, requoted(&c, "{'l':[{'e':1},{'e':2}]}")),
                         MASK_NO_REPLACEMENT);
        case_close(&c);
    }
}

static void note_compared(void *arg, const struct schema_mask_field *f)
{
    if (f->is_compared)
        bytes_add_slice(arg, f->pointer);
}

static void test_json_removed_items_are_not_compared(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'properties':{'s':{'type':'array','uniqueItems':true,'items':{'type':'string'}},"
         "'l':{'type':'array','uniqueItems':true,'items':{'properties':{'e':{}}}}}}"},
        "/s/* /l/*/e"};
    case_open(&c);
    assert_true(schema_mask_fields(c.mask, note_compared, &c.out));
    assert_null(strstr(bytes_cstr(&c.out), "/s"));
    assert_non_null(strstr(bytes_cstr(&c.out), "/l/*/e"));
    case_close(&c);
}

static void test_json_versions(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_JSON,
        {"{'properties':{'gone':{" PII "},'later':{},'lifted':{" PII "},'n':{'type':'string'}}}",
         "{'properties':{'later':{" PII "},'new':{" PII "},'lifted':{},'n':{'type':'integer'}}}"},
        .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 1, "{'gone':'SECRET','later':'SECRET','new':'SECRET','lifted':1,'n':1}",
                  "{'lifted':1,'n':1}");
    expect_masked(&c, 0, "{'gone':'SECRET','later':'SECRET','new':'SECRET','lifted':1,'n':'1'}",
                  "{'lifted':1,'n':'1'}");
    expect_answers(&c, schema_mask_covers, "+/gone +/later +/new -/lifted -/n");
    case_close(&c);
}

static void test_json_formats(void **state)
{
    (void)state;
    static const char *const neutral[][2] = {{"date", "1970-01-01"},
                                             {"time", "00:00:00Z"},
                                             {"date-time", "1970-01-01T00:00:00Z"},
                                             {"duration", "PT0S"},
                                             {"uuid", "00000000-0000-0000-0000-000000000000"},
                                             {"email", "masked@example.com"},
                                             {"uuid4", "00000000-0000-4000-8000-000000000000"},
                                             {"hostname", "example.invalid"},
                                             {"uri", "https://example.invalid/"},
                                             {"ipv4", "0.0.0.0"},
                                             {"ipv6", "::"},
                                             {"relative-json-pointer", "0"},
                                             {"guid", "00000000-0000-0000-0000-000000000000"},
                                             {"time-span", "00:00:00"},
                                             {"time-zone", "UTC"},
                                             {"fraction", "0"},
                                             {"phone", ""}};
    for (size_t i = 0; i < 2 * sizeof neutral / sizeof *neutral; i++) {
        struct mask_case c = {.format = i % 2 ? SCHEMA_JSON : SCHEMA_MSGPACK, .fields = "/a"};
        c.version[0] = arena_printf(&c.arena,
                                    "{'required':['a'],'properties':{'a':{'$ref':'#/$defs/a'}},"
                                    "'$defs':{'a':{'type':'string','format':'%s'}}}",
                                    neutral[i / 2][0]);
        case_open(&c);
        const char *value = arena_printf(&c.arena, "{'a':'%s'}", neutral[i / 2][1]);
        expect_masked(&c, 0, value, value);
        case_close(&c);
    }
}

static void test_a_scalar_that_became_an_object(void **state)
{
    (void)state;
    for (int is_tagged = 0; is_tagged <= 1; is_tagged++) {
        struct mask_case c = {
            .format = SCHEMA_JSON,
            {"{'properties':{'a':{'type':'string'},'l':{'type':'string'},'id':{'type':'string'}}}",
             "{'properties':{'a':{'$ref':'#/$defs/A'},'l':{'type':'array','items':"
             "{'$ref':'#/$defs/A'}}},'$defs':{'A':{'type':'object','properties':{'s':{" PII
             "}}}}}"},
            is_tagged ? "" : "/*/s",
            is_tagged ? "PII" : ""};
        case_open(&c);
        expect_masked(&c, 0, "{'a':'SECRET','l':'SECRET','id':'1'}", "{'id':'1'}");
        expect_masked(&c, 1, "{'a':{'s':'SECRET','city':'c'}}", "{'a':{'city':'c'}}");
        case_close(&c);
    }
#define PLACE(name) RECORD(name, TEXT("s") "," TEXT("city"))
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD("R", TEXT("a") ",{'name':'u','type':['null','string']},"
                               "{'name':'k','type':['null'," PLACE("Old") "]}"),
         RECORD("R", "{'name':'a','type':" PLACE("A") "},{'name':'u','type':['null','A']},"
                                                      "{'name':'k','type':'A'}")},
        "/a/s /u/s /k/s",
        .is_framed = true};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'a':'SECRET','u':{'string':'SECRET'},'k':{'Old':{'s':'SECRET','city':'c'}}}",
                  "{'a':'','u':null,'k':{'Old':{'s':'','city':'c'}}}");
    case_close(&c);
}

static void test_msgpack_encodings(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_MSGPACK, {"{'type':'object'}"}, "/e /7 /x/data /l/*"};
    case_open(&c);
    /* A map with a 32-bit count, and keys as a long string, as bytes and as a number. */
    expect_payload(
        &c, 0,
        SLICE_LIT("\xdf\0\0\0\x05\xda\0\x01"
                  "e\xa6SECRET\xc4\x01"
                  "e\xa6SECRET\xcd\0\x07\xc4\x06SECRET\xa1k\x01\xa1l\xdc\0\x01\xa6SECRET"),
        "{'k':1,'l':[]}");
    assert_int_equal(case_mask(&c, 0, SLICE_LIT("\x81\xa1x\xc7\x06\x05SECRET")),
                     MASK_NO_REPLACEMENT);
    assert_int_equal(case_mask(&c, 0, SLICE_LIT("\x82\xa1k\x01")), MASK_UNREADABLE);
    case_close(&c);
}

/* ---- Avro ---- */

static void test_avro_replacements(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD("R",
                "{'name':'id','type':'long'},{'name':'p','type':" RECORD(
                    "P", "{'name':'n','type':['string','null']},"
                         "{'name':'d','type':'string','default':'none'},"
                         "{'name':'u','type':{'type':'string','logicalType':'uuid'}},"
                         "{'name':'m','type':{'type':'bytes','logicalType':'decimal',"
                         "'precision':4}},"
                         "{'name':'e','type':{'type':'enum','name':'E','symbols':['A','B','C'],"
                         "'default':'C'}},"
                         "{'name':'f','type':{'type':'fixed','name':'F','size':6}},"
                         "{'name':'x','type':['double','string']}," TEXT("g")) "}")},
        "/p/*",
        .replaced = "/p/g",
        .replacement = "'hidden'"};
    case_open(&c);
    expect_fields(&c, "/p/n=null /p/d=default /p/u=zero /p/m=zero /p/e=zero /p/f=zero /p/x=zero "
                      "/p/g=given ");
    expect_masked(&c, 0,
                  "{'id':300,'p':{'n':{'string':'SECRET'},'d':'SECRET','m':'\\u0007','e':'B',"
                  "'u':'12345678-1234-1234-1234-123456789012','f':'SECRET',"
                  "'x':{'string':'SECRET'},'g':'SECRET'}}",
                  "{'id':300,'p':{'n':null,'d':'none','m':'\\u0000','e':'C','x':{'double':0},"
                  "'u':'00000000-0000-0000-0000-000000000000','g':'hidden',"
                  "'f':'\\u0000\\u0000\\u0000\\u0000\\u0000\\u0000'}}");
    case_close(&c);
}

static void test_avro_unions_and_recursion(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD("R",
                "{'name':'who','type':['null'," RECORD(
                    "Person",
                    "{'name':'name','type':'string'," PII
                    "}") "," RECORD("Shop",
                                    TEXT("name")) "]},"
                                                  "{'name':'t','type':['null',{'type':'string'," PII
                                                  "}]},"
                                                  "{'name':'next','type':['null','R']}")},
        .tags = "PII"};
    case_open(&c);
    expect_fields(&c, "/who/Person/name=zero# /t=null# ");
    expect_masked(&c, 0,
                  "{'who':{'Shop':{'name':'s'}},'t':null,'next':{'R':{'who':{'Person':{'name':"
                  "'SECRET'}},'t':{'string':'SECRET'},'next':null}}}",
                  "{'who':{'Shop':{'name':'s'}},'t':null,'next':{'R':{'who':{'Person':{'name':''}},"
                  "'t':null,'next':null}}}");
    expect_answers(&c, schema_mask_hides, "+/who/name +/next/next/t +/t/string -/x");
    expect_answers(&c, schema_mask_covers, "+/who/Person/name -/who/name -/who/Shop/name");
    expect_answers(&c, schema_mask_matches, "+/who/name +/who/Shop/name +/next/t -/who/x -/t/x");
    case_close(&c);
}

static void test_avro_blocks(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD(
            "R",
            "{'name':'l','type':{'type':'array','items':" RECORD(
                "I", TEXT("s") "," TEXT(
                         "k")) "}},"
                               "{'name':'m','type':{'type':'map','values':'string'}},"
                               "{'name':'a','type':{'type':'array','items':'string'}}," TEXT("z"))},
        "/l/s /m/e /a/*"};
    case_open(&c);
    /* Blocks with a negative count state their size. The first block of the map becomes empty. */
    expect_payload(&c, 0,
                   SLICE_LIT("\x01\x12\x0cSECRET\x02k\x02\x0cSECRET\x02j\0"
                             "\x01\x12\x02"
                             "e\x0cSECRET\x03\x1a\x02x\x02y\x02"
                             "e\x0cSECRET\0"
                             "\x01\x0e\x0cSECRET\0\x02z"),
                   "{'l':[{'s':'','k':'k'},{'s':'','k':'j'}],'m':{'x':'y'},'a':[],'z':'z'}");
    assert_int_equal(case_mask(&c, 0, SLICE_LIT("\0\0\0\x0cSECRETx")), MASK_UNREADABLE);
    case_close(&c);
}

static void test_avro_versions(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_AVRO,
        {RECORD("R",
                TEXT("mail") "," TEXT("id") ",{'name':'old','type':" RECORD("P", TEXT("n")) "}"),
         RECORD("R", TEXT("id") ",{'name':'email','aliases':['mail'],'type':'string'}"),
         RECORD("R", "{'name':'address','aliases':['email'],'type':'string'}," TEXT(
                         "id") ","
                               "{'name':'new','type':" RECORD(
                                   "P", "{'name':'n','type':'string'," PII "}") "}")},
        "/address",
        "PII",
        .is_framed = true};
    case_open(&c);
    expect_masked(&c, 0, "{'mail':'SECRET','id':'1','old':{'n':'SECRET'}}",
                  "{'mail':'','id':'1','old':{'n':''}}");
    expect_masked(&c, 1, "{'id':'1','email':'SECRET'}", "{'id':'1','email':''}");
    expect_fields(&c, "/address=zero /new/n=zero# /email=zero /mail=zero /old/n=zero# ");
    case_close(&c);
}

static void test_avro_without_frames(void **state)
{
    (void)state;
    struct mask_case renamed = {
        .format = SCHEMA_AVRO,
        {RECORD("R", TEXT("id") "," TEXT("mail")), RECORD("R", TEXT("id") "," TEXT("email"))},
        "/mail"};
    case_open(&renamed);
    expect_masked(&renamed, 1, "{'id':'1','email':'SECRET'}", "{'id':'1','email':''}");
    case_close(&renamed);

    struct mask_case c = {.format = SCHEMA_AVRO,
                          {RECORD("R", TEXT("email")), RECORD("R", TEXT("email") "," TEXT("id")),
                           RECORD("R", TEXT("id") "," TEXT("email"))},
                          "/email"};
    case_open(&c);
    expect_masked(&c, 0, "{'email':'SECRET'}", "{'email':''}");
    struct slice both = case_encode(&c, 2, "{'id':'1','email':'SECRET'}");
    assert_int_equal(case_mask(&c, 2, both), MASK_AMBIGUOUS);
    assert_int_equal(schema_mask_bare(c.mask, 2, both, NULL, c.scratch, &c.out), MASK_DONE);
    assert_true(slice_eq(case_output(&c), case_encode(&c, 2, "{'id':'1','email':''}")));
    case_close(&c);
}

/* ---- Protobuf ---- */

static void test_protobuf_fields(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF,
        {PROTO3 "import 'google/protobuf/any.proto'; import 'google/protobuf/struct.proto';"
                "message R { string id = 1; string e_mail = 2; repeated C cs = 3;"
                " map<string, C> by = 4; map<sint32, string> n = 5; R next = 6;"
                " oneof way { string fax = 7 [debug_redact = true]; int32 box = 8; }"
                " repeated int64 pins = 9 " META_PII "; google.protobuf.Any any = 10;"
                " google.protobuf.Struct free = 11; }"
                "message C { string phone = 1 " META_PII "; string kind = 2; }"},
        "/eMail /n/-3 /by/x /free/a",
        "PII debug_redact",
        "/e_mail",
        "'hidden'"};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'id':'1','eMail':'SECRET','cs':[{'phone':'SECRET','kind':'k'},{}],"
                  "'by':{'x':{'kind':'SECRET'},'y':{'phone':'SECRET'}},'n':{'-3':'SECRET','3':'a'},"
                  "'next':{'fax':'SECRET','next':{'box':1}},'pins':[1,2],'free':{'a':'SECRET'},"
                  "'any':{'@type':'t/C','phone':'SECRET'}}",
                  "{'id':'1','eMail':'hidden','cs':[{'kind':'k'},{}],'by':{'y':{}},'n':{'3':'a'},"
                  "'next':{'next':{'box':1}}}");
    /* Readers keep only the last occurrence of a field, but the bytes have all of them. */
    expect_payload(
        &c, 0,
        SLICE_LIT("\x12\x06SECRET\x3a\x06SECRET\x40\x01\x92\0\x06SECRET\x48\x01\x4a\x01\x02"
                  "\x22\x0f\x12\x08\x12\x06SECRET\x0a\0\x0a\x01x"),
        "{'eMail':'hidden','box':1}");
    expect_answers(&c, schema_mask_matches, "+/e_mail +/eMail +/cs/*/kind +/by/a/kind -/cs/x -/2");
    expect_answers(&c, schema_mask_hides, "+/cs/phone +/next/fax +/by/x/kind -/by/y/kind -/id");
    case_close(&c);
}

static void test_protobuf_lengths_and_unknown_fields(void **state)
{
    (void)state;
    struct mask_case c = {.format = SCHEMA_PROTOBUF,
                          {PROTO3 "message R { R r = 1; string s = 2; K k = 3; }"
                                  "message K { string t = 1; }"},
                          "/r/r/s",
                          .accepts_unknown = true};
    case_open(&c);
    expect_masked(&c, 0,
                  arena_printf(&c.arena, "{'r':{'r':{'s':'SECRET%020000d'},'s':'a'},'s':'b'}", 0),
                  "{'r':{'r':{},'s':'a'},'s':'b'}");
    expect_payload(&c, 0, SLICE_LIT("\x22\x06SECRET\x1a\x0d\x2b\x0a\x06SECRET\x2c\x0a\x01t"),
                   "{'k':{'t':'t'}}");
    case_close(&c);
}

static void test_protobuf_required_fields(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF,
        {"syntax = 'proto2'; message R { required string d = 1 [default = 'none'];"
         " required E e = 2; required M m = 3; required double x = 4;"
         " optional group G = 5 { optional string s = 6; optional string k = 7; }"
         " optional group H = 8 { optional string s = 9; } extensions 100 to 200; }"
         "message M { required sint32 n = 1; optional string s = 2; } enum E { A = 3; B = 4; }"},
        "/d /e /m /x /g/s /h"};
    case_open(&c);
    expect_fields(&c, "/d=default /e=zero /m=zero /x=zero /g/s=absent /h=absent ");
    struct bytes payload = {0};
    bytes_add_slice(&payload, case_encode(&c, 0,
                                          "{'d':'SECRET','e':'B','m':{'n':5,'s':'SECRET'},'x':2,"
                                          "'g':{'s':'SECRET','k':'k'},'h':{'s':'SECRET'}}"));
    bytes_add_str(&payload, "\xa2\x06\x06SECRET"); /* an extension that the schema lacks */
    expect_payload(&c, 0, bytes_slice(&payload),
                   "{'d':'none','e':'A','m':{'n':0},'x':0,'g':{'k':'k'}}");
    bytes_free(&payload);
    case_close(&c);
}

static void test_protobuf_versions(void **state)
{
    (void)state;
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF,
        {PROTO3 "message R { string id = 1; string mail = 2; string later = 3; bytes blob = 4;"
                " string phone = 5; string old = 6; }",
         PROTO3 "message S { string id = 1; string email = 2; string now = 3 " META_PII ";"
                " B blob = 4; repeated string phones = 5; string new = 6; }"
                "message B { string name = 1 " META_PII "; string kind = 2; }"},
        "/email /phones/* /old",
        "PII",
        .is_framed = true};
    case_open(&c);
    expect_masked(&c, 0,
                  "{'id':'1','mail':'SECRET','later':'SECRET','blob':'CgZTRUNSRVQ=',"
                  "'phone':'SECRET','old':'SECRET'}",
                  "{'id':'1'}");
    expect_masked(&c, 1, "{'id':'1','new':'SECRET','blob':{'name':'SECRET','kind':'k'}}",
                  "{'id':'1','blob':{'kind':'k'}}");
    /* The index in front of the payload selects the second message, and is kept. */
    struct slice payload = SLICE_LIT("\x02\x02\x0a\x06SECRET\x12\x01k");
    bytes_clear(&c.out);
    assert_int_equal(schema_mask_framed(c.mask, 1, &payload, &payload, NULL, c.scratch, &c.out),
                     MASK_DONE);
    assert_true(slice_eq(case_output(&c), SLICE_LIT("\x02\x02\x12\x01k")));
    payload = SLICE_LIT("\x02\x08\x0a\x06SECRET");
    assert_int_equal(schema_mask_framed(c.mask, 1, &payload, &payload, NULL, c.scratch, &c.out),
                     MASK_UNREADABLE);
    case_close(&c);
}

/* ---- whole values ---- */

static void expect_bytes(struct mask_case c, enum mask_outcome outcome, const char *expected)
{
    case_open(&c);
    assert_int_equal(case_mask(&c, 0, SLICE_LIT("SECRET")), outcome);
    assert_string_equal(bytes_cstr(&c.out), expected);
    case_close(&c);
}

static void test_whole_values(void **state)
{
    (void)state;
    expect_bytes((struct mask_case){.format = SCHEMA_BYTES, {""}, "value"}, MASK_DONE, "");
    expect_bytes((struct mask_case){.format = SCHEMA_BYTES, {""}, "value", NULL, "value", "'a\\n'"},
                 MASK_DONE, "a\n");
    expect_bytes((struct mask_case){.format = SCHEMA_BYTES, {""}, "/email"}, MASK_UNREADABLE, "");
    expect_bytes((struct mask_case){.format = SCHEMA_JSON, {"{}"}}, MASK_DONE,
                 "SECRET"); /* nothing marked */
    expect_bytes((struct mask_case){.format = SCHEMA_AVRO, {"'bytes'"}, "value", .is_framed = true},
                 MASK_DONE, "");
    struct mask_case c = {.format = SCHEMA_JSON, {"{'type':'object','required':['a']}"}, "value"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':'SECRET','b':1}", "{'a':null}");
    case_close(&c);
    c = (struct mask_case){
        .format = SCHEMA_PROTOBUF, {PROTO3 "message R { string s = 1; }"}, "value"};
    case_open(&c);
    expect_masked(&c, 0, "{'s':'SECRET'}", "{}");
    case_close(&c);
}

/* Each of 20 levels can be reached with any subset of the pointers that pass through `a`. */
static void expect_tags_to_hide(enum schema_format format, const char *schema, const char *json,
                                const char *expected)
{
    struct mask_case c = {.format = format, {schema}, .tags = "PII"};
    case_open(&c);
    expect_masked(&c, 0, json, expected);
    case_close(&c);
}

static void test_tags_on_avro_references(void **state)
{
    (void)state;
    expect_tags_to_hide(
        SCHEMA_AVRO,
        "{'type':'record','name':'R','fields':["
        "{'name':'a','type':{'type':'record','name':'A','fields':[{'name':'s','type':'string'}]}},"
        "{'name':'b','type':{'type':'A'," PII "}},"
        "{'name':'c','type':['null',{'type':'array','items':{'type':'A'," PII "}}]},"
        "{'name':'d','type':{'type':'record','name':'D','fields':["
        "{'name':'e','type':{'type':'A'}},{'name':'f','type':{'type':'A'," PII "}}]}}]}",
        "{'a':{'s':'1'},'b':{'s':'SECRET'},'c':[{'s':'SECRET'}],"
        "'d':{'e':{'s':'2'},'f':{'s':'SECRET'}}}",
        "{'a':{'s':'1'},'b':{'s':''},'c':null,'d':{'e':{'s':'2'},'f':{'s':''}}}");
}

static void test_tags_in_json_content(void **state)
{
    (void)state;
    expect_tags_to_hide(SCHEMA_JSON,
                        "{'properties':{'a':{'contentSchema':{'properties':{'e':{" PII "}}}},"
                        "'b':{'contentSchema':{'$ref':'#/$defs/P'}},"
                        "'c':{'contentSchema':{'type':'array'}}},'$defs':{'P':{" PII "}}}",
                        "{'a':'SECRET','b':'SECRET','c':'[]'}", "{'c':'[]'}");
    expect_tags_to_hide(SCHEMA_JSON,
                        "{'properties':{'b':{'contentSchema':{'$ref':'#/$defs/P'}}},"
                        "'$defs':{'P':{}}}",
                        "{'b':'1'}", "{'b':'1'}");
}

static void test_tags_on_json_names(void **state)
{
    (void)state;
    expect_tags_to_hide(SCHEMA_JSON,
                        "{'properties':{'a':{'propertyNames':{" PII "}},"
                        "'b':{'propertyNames':{'$ref':'#/$defs/P'}},"
                        "'c':{'propertyNames':{'$ref':'#/$defs/S'}}},"
                        "'$defs':{'P':{'type':'string'," PII "},'S':{'maxLength':1}}}",
                        "{'a':{'SECRET':1},'b':{'SECRET':1},'c':{'k':1}}", "{'c':{'k':1}}");
}

static void test_tags_on_protobuf_enums(void **state)
{
    (void)state;
    expect_tags_to_hide(SCHEMA_PROTOBUF,
                        PROTO3 "message R { E a = 1; repeated E b = 2; map<string, E> c = 3;"
                               " F d = 4; G e = 5; } enum F { F0 = 0; F1 = 1; } enum G { G0 = 0;"
                               " G1 = 1 [(confluent.enum_value_meta).tags = 'PII']; } enum E {"
                               " option (confluent.enum_meta).tags = 'PII'; E0 = 0; E1 = 1; }",
                        "{'a':'E1','b':['E1'],'c':{'k':'E1'},'d':'F1','e':'G1'}", "{'d':'F1'}");
    struct mask_case c = {
        .format = SCHEMA_PROTOBUF,
        {"syntax = 'proto3'; import 'google/protobuf/descriptor.proto';"
         "message R { string a = 1 [(one) = HIDDEN]; string b = 2 [(one) = SHOWN];"
         " string c = 3 [(many) = {of: [SHOWN, HIDDEN]}]; string d = 4 [(many) = {of: [SHOWN]}]; }"
         "enum C { NONE = 0; SHOWN = 1; HIDDEN = 2 [debug_redact = true]; }"
         "message L { repeated C of = 1; }"
         "extend google.protobuf.FieldOptions { C one = 50001; L many = 50002; }"},
        .tags = "debug_redact"};
    case_open(&c);
    expect_masked(&c, 0, "{'a':'SECRET','b':'1','c':'SECRET','d':'2'}", "{'b':'1','d':'2'}");
    case_close(&c);
}

static void test_too_complex(void **state)
{
    (void)state;
    enum { LEVELS = 20 };
    struct mask_case c = {.format = SCHEMA_JSON, {"{}"}};
    struct slice pointer[LEVELS];
    case_open(&c);
    for (int i = 0; i < LEVELS; i++) {
        struct bytes text = {0};
        for (int k = 0; k <= LEVELS; k++)
            bytes_add_str(&text, k == i ? "/a" : "/*");
        pointer[i] = arena_copy(&c.arena, bytes_slice(&text));
        bytes_free(&text);
    }
    schema_mask_free(c.mask);
    c.mask = schema_mask_new(c.schema, 1,
                             &(struct schema_marks){.pointer = pointer, .pointers_n = LEVELS});
    assert_int_equal(case_mask(&c, 0, SLICE_LIT("{}")), MASK_TOO_COMPLEX);
    assert_false(schema_mask_fields(c.mask, note_field, &c.out));
    assert_true(schema_mask_hides(c.mask, SLICE_LIT("/id")));
    assert_false(schema_mask_covers(c.mask, pointer[0]));
    case_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_and_msgpack),
        cmocka_unit_test(test_json_spellings),
        cmocka_unit_test(test_json_without_replacement),
        cmocka_unit_test(test_json_keys_of_a_map_that_cannot_be_empty),
        cmocka_unit_test(test_json_related_parts),
        cmocka_unit_test(test_json_removed_items_are_not_compared),
        cmocka_unit_test(test_json_versions),
        cmocka_unit_test(test_json_formats),
        cmocka_unit_test(test_a_scalar_that_became_an_object),
        cmocka_unit_test(test_msgpack_encodings),
        cmocka_unit_test(test_avro_replacements),
        cmocka_unit_test(test_avro_unions_and_recursion),
        cmocka_unit_test(test_avro_blocks),
        cmocka_unit_test(test_avro_versions),
        cmocka_unit_test(test_avro_without_frames),
        cmocka_unit_test(test_protobuf_fields),
        cmocka_unit_test(test_protobuf_lengths_and_unknown_fields),
        cmocka_unit_test(test_protobuf_required_fields),
        cmocka_unit_test(test_protobuf_versions),
        cmocka_unit_test(test_whole_values),
        cmocka_unit_test(test_tags_on_avro_references),
        cmocka_unit_test(test_tags_in_json_content),
        cmocka_unit_test(test_tags_on_json_names),
        cmocka_unit_test(test_tags_on_protobuf_enums),
        cmocka_unit_test(test_too_complex),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
