/* Selections and corrections of stored records, in each format and framing. In the texts, ' stands
 * for ", and ; separates assignments. */
#include "expression_case.h"

#include "base/codec.h"
#include "policy/expression/assignment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#define ORDER_JSON                                                                                 \
    "{'type':'object','additionalProperties':false,'required':['currency','note'],'properties':{"  \
    "'total':{'type':'number'},'count':{'type':'integer'},'currency':{'enum':['EUR','USD']},"      \
    "'note':{'type':['string','null']},'at':{'type':'string','format':'date-time'},"               \
    "'day':{'type':'string','format':'date'},'blob':{'type':'string','contentEncoding':'base64'}," \
    "'lines':{'type':'array','items':{'type':'object'}},'to':{'type':'object'}}}"
#define RECORD(fields)    "{'type':'record','name':'R','fields':[" fields "]}"
#define FIELD(name, type) "{'name':'" name "','type':" type "}"
#define LOGICAL(of, name) "{'type':'" of "','logicalType':'" name "'}"
#define DECIMAL(scale)    "{'type':'bytes','logicalType':'decimal','precision':9,'scale':" scale "}"

static struct expression_case c;
static struct arena arena;
static struct wire_record stored;
static struct corrected result;
static struct bytes printed;

static struct slice quoted(const char *text)
{
    char *copy = arena_strdup(&arena, slice_str(text));
    for (char *p = copy; (p = strchr(p, '\'')) != NULL;)
        *p = '"';
    return slice_str(copy);
}

static void open_topic(enum schema_format format, enum framing framing, const char *earlier,
                       const char *current)
{
    if (c.values.scratch)
        case_close(&c);
    c = (struct expression_case){
        .contract.value = {.format = format, .framing = framing, .accept = ACCEPT_LATEST}};
    stored = (struct wire_record){0};
    assert_true(case_open(&c, quoted(earlier), quoted(current), &(struct schema_options){0}));
}

static int close_topic(void **state)
{
    (void)state;
    case_close(&c);
    arena_free(&arena);
    bytes_free(&printed);
    c.values.scratch = NULL;
    return 0;
}

/* "yes", "no", or why it has failed or does not compile. */
static const char *selected(const char *expression, struct slice value)
{
    struct selection *s = NULL;
    struct err err = {0};
    const char *why = err.msg;
    enum selection_result got = SELECTION_FAILED;
    stored.value = stored.bytes = value;
    if (selection_add(&s, &c.topic, quoted(expression), &err) == 0)
        got = selection_test(s, &(struct expression_record){&stored, 0, 7, 1000}, &why);
    const char *text = got == SELECTION_FAILED ? arena_strdup(&arena, slice_str(why))
                       : got == SELECTION_YES  ? "yes"
                                               : "no";
    selection_free(s);
    return text;
}

/* The corrected value as JSON, or why there is none. It also sets `result`. */
static const char *corrected(const char *assignments, struct slice value)
{
    struct slice item[8], rest = quoted(assignments);
    size_t n = 0;
    for (const uint8_t *end; (end = slice_find(rest, ';')) != NULL; n++) {
        item[n] = slice_of(rest.p, (size_t)(end - rest.p));
        rest = slice_from(rest, item[n].n + 1);
    }
    item[n++] = rest;
    struct err err = {0};
    const char *why = err.msg;
    struct correction *correction = case_correction(&c, item, n, &err);
    stored.value = stored.bytes = value;
    bytes_clear(&printed);
    result = (struct corrected){0};
    if (correction && correction_make(correction, &(struct expression_record){&stored, 0, 7, 1000},
                                      &result, &why)) {
        correction_print_result(correction, &printed);
        result.value = arena_copy(&arena, result.value);
        if (result.schema_header.p)
            result.schema_header = arena_copy(&arena, result.schema_header);
    } else {
        bytes_add_str(&printed, why);
    }
    correction_free(correction);
    return bytes_cstr(&printed);
}

static bool contains(const char *text, const char *part)
{
    bool found = strstr(text, (const char *)quoted(part).p) != NULL;
    if (!found)
        print_error("%s\nlacks: %s\n", text, part);
    return found;
}

#define SELECTS(expression, value, expected)                                                       \
    assert_true(contains(selected(expression, value), expected))
#define CORRECTS(assignments, value, expected)                                                     \
    assert_true(contains(corrected(assignments, value), expected))
#define WRITES(assignments, from, to)                                                              \
    do {                                                                                           \
        const char *shown = corrected(assignments, from);                                          \
        if (!result.value.p || !slice_eq(result.value, to))                                        \
            fail_msg("%s gives other bytes: %s", assignments, shown);                              \
    } while (0)
#define B SLICE_LIT

static void test_variables(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", ORDER_JSON);
    stored = (struct wire_record){.key = B("o-17"),
                                  .headers_count = 3,
                                  .headers = B("\2h\2v\x22writ-retry-reason\6old"
                                               "\x22writ-retry-reason\10boom")};
    SELECTS("key == 'o-17' && headers.h == 'v' && time == timestamp(1)", B("?"), "yes");
    SELECTS("partition == 0 && offset == 7 && 'writ-retry-reason' in headers", B("?"), "yes");
    SELECTS("reason == 'boom'", B("?"), "unknown variable 'reason'");
    c.topic.kind = TOPIC_DEAD_LETTERS;
    SELECTS("reason == 'boom'", B("?"), "yes");
    c.topic.kind = TOPIC_QUARANTINE;
    stored.headers = B("\x12writ-code\2c\x12writ-path\4/p\x16writ-detail\2d");
    SELECTS("reason == 'c at /p: d'", B("?"), "yes");
}

static void test_failures_are_not_mismatches(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", ORDER_JSON);
    SELECTS("value.totl > 1", B("{}"), "did you mean 'total'?");
    SELECTS("value.total == 'x'", B("{}"), "column 13");
    SELECTS("value.total == 'x'", B("{}"), "dyn(value).NAME");
    SELECTS("dyn(value).total == 'x'", quoted("{'total':'x'}"), "yes");
    SELECTS("string(value.currency) == 'eur'", quoted("{'currency':'eur'}"), "yes");
    SELECTS("value.total", B("{}"), "the result must be bool");
    SELECTS("value.currency == 'eur'", B("{}"), "column");
    SELECTS("/total=5", B("{}"), "as in value.customer.id");
    SELECTS("value.total > 1", B("{}"), "no such field 'total'");
    SELECTS("value.total > 1", quoted("{'total':'5'}"), ">");
    SELECTS("value.total > 1", B("{"), "the value cannot be decoded");
    SELECTS("!has(value.total)", B("{"), "the value cannot be decoded");
    SELECTS("value.total == null", B("{"), "the value cannot be decoded");
    SELECTS("value.total > 1 || offset == 7", B("{"), "yes");
    SELECTS("value.total > 1", SLICE_NULL, "no");
    SELECTS("value == null", SLICE_NULL, "yes");
    SELECTS("value.lines.all(a, value.lines.all(b, value.lines.all(c, value.lines.all(d, true))))",
            quoted("{'lines':[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]}"), "budget");
}

static void test_expressions_share_one_budget(void **state)
{
    struct slice costly = B("value.lines.all(a, value.lines.all(b, value.lines.all(c, c > 0)))");
    struct selection *s = NULL;
    const char *why = NULL;
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", "{}");
    stored.value = stored.bytes = quoted("{'lines':[1,2,3,4,5,6,7,8,9,10]}");
    const struct expression_record r = {&stored, 0, 0, 0};
    assert_int_equal(selection_add(&s, &c.topic, costly, NULL), 0);
    assert_int_equal(selection_test(s, &r, &why), SELECTION_YES);
    for (int i = 0; i < 5; i++)
        assert_int_equal(selection_add(&s, &c.topic, costly, NULL), 0);
    assert_int_equal(selection_test(s, &r, &why), SELECTION_FAILED);
    selection_free(s);
}

static void test_without_a_schema(void **state)
{
    (void)state;
    open_topic(SCHEMA_BYTES, FRAMING_NONE, "", "");
    SELECTS("size(value) == 2 && value == b'hi'", B("hi"), "yes");
    SELECTS("value.startsWith('h')", B("hi"), "yes");
    SELECTS("value.a.b >= 2.5", quoted("{'a':{'b':2.50}}"), "yes");
    SELECTS("value.a == 1", B("hi"), "this type has no field 'a'");
    WRITES("/b=value.a + 1", quoted("{'a': 1}"), quoted("{'a': 1,'b':2}"));
    WRITES("=value + '!'", B("hi"), B("hi!"));
    CORRECTS("/b=1", B("hi"), "is not JSON");
    c.topic.contract = NULL;
    stored.key = B("k");
    SELECTS("key == 'k' && value.a == 1", quoted("{'a':1}"), "yes");
}

static void test_json_keeps_its_text(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", ORDER_JSON);
    WRITES("/currency='EUR'", quoted(" { 'total': 1.50e0 , 'count': 123456789012345678901 } "),
           quoted(" { 'total': 1.50e0 , 'count': 123456789012345678901,'currency':'EUR' } "));
    WRITES("/total=value.total + 0.1", quoted("{'total':12345678901234567.2,'to':{'\\u0041':1}}"),
           quoted("{'total':12345678901234567.3,'to':{'\\u0041':1}}"));
    WRITES("/total=dyn(value).totl;/totl=null", quoted("{ 'totl': 5, 'count': 1 }"),
           quoted("{ 'count': 1,'total':5 }"));
    WRITES("/count=int(value.count)", quoted("{'count':'3'}"), quoted("{'count':3}"));
    WRITES("/at=dyn(value.at).replace('/', '-')", quoted("{'at':'2026/01/31T09:30:00Z'}"),
           quoted("{'at':'2026-01-31T09:30:00Z'}"));
    WRITES("/note=null;/count=null", quoted("{'note':'x','count':1}"), quoted("{'note':null}"));
    WRITES("/count=2", quoted("{'count':1,'note':null,'count':1}"),
           quoted("{'count':2,'note':null}"));
    WRITES("/to/a~1b/c=[1, true];/lines/1/n=b'hi'", quoted("{'lines':[{}, { }]}"),
           quoted("{'lines':[{}, {'n':'aGk=' }],'to':{'a/b':{'c':[1,true]}}}"));
    WRITES("/count=value.total;/total=value.count", quoted("{'count':1,'total':2}"),
           quoted("{'count':2,'total':1}"));
    WRITES("/day=timestamp(86400);/at=time", B("{}"),
           quoted("{'day':'1970-01-02','at':'1970-01-01T00:00:01Z'}"));
    WRITES("={'count': 18446744073709551616}", B("?"), quoted("{'count': 18446744073709551616}"));
}

static void test_mistakes_in_assignments(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", ORDER_JSON);
    CORRECTS("/curency='EUR'", B("{}"), "did you mean 'currency'?");
    CORRECTS("/colour=1", B("{}"), "has no field 'colour'");
    CORRECTS("currency='EUR'", B("{}"), "JSON Pointer");
    CORRECTS("/currency", B("{}"), "POINTER=EXPRESSION");
    CORRECTS("/currency=EUR", B("{}"), "needs double quotes");
    CORRECTS("/total='1'", B("{}"), "has the type decimal, but the expression gives string");
    CORRECTS("/total/x=1", B("{}"), "has no field 'x'");
    CORRECTS("/lines/*/n=1", B("{}"), "map()");
    CORRECTS("/to={};/to/a=1", B("{}"), "another assignment");
    CORRECTS("/lines/1/n=1", quoted("{'lines':[{}]}"), "an item that the array does not have");
    CORRECTS("/lines/0/n=1", B("{}"), "an item that the array does not have");
    CORRECTS("/to/a=1", quoted("{'to':1}"), "not an object");
    CORRECTS("/total=value.count", B("{}"), "/total: no such field 'count'");
    CORRECTS("/total=1", B("{"), "cannot be decoded");
    CORRECTS("/total=1", SLICE_NULL, "tombstone");
    CORRECTS("=null", B("{}"), "cannot be set to null");
}

static void test_msgpack_keeps_its_types(void **state)
{
    (void)state;
    open_topic(SCHEMA_MSGPACK, FRAMING_NONE, "", "{}");
    /* a float 32, a bin, an integer in a long form, and an integer as a key */
#define KEPT                                                                                       \
    "\xa1"                                                                                         \
    "f"                                                                                            \
    "\xca\x3f\x80\0\0"                                                                             \
    "\xa1"                                                                                         \
    "b"                                                                                            \
    "\xc4\1x"                                                                                      \
    "\xa1n\xcd\0\1"
    WRITES("/c='E'", B("\x84" KEPT "\7\1"),
           B("\x85" KEPT "\7\1\xa1"
             "c"
             "\xa1"
             "E"));
    WRITES("/7=value.n + 1", B("\x84" KEPT "\7\1"), B("\x84" KEPT "\7\2"));
    WRITES("/7=null", B("\x84" KEPT "\7\1"), B("\x83" KEPT));
    WRITES("/x/y=b'z'", B("\x80"), B("\x81\xa1x\x81\xa1y\xc4\1z"));
    WRITES("/1=null", B("\x92\1\2"), B("\x92\1\xc0"));
    /* a bin, a timestamp, a str, and an item that is left out */
    WRITES("/l=value.l.filter(x, x != 1)", B("\x81\xa1l\x94\xc4\1z\xd6\xff\0\0\0\1\xa1z\1"),
           B("\x81\xa1l\x93\xc4\1z\xd6\xff\0\0\0\1\xa1z"));
    CORRECTS("/x=1", B("\x81\xa1"), "cannot be decoded");
}

#define PROTO(syntax, body)                                                                        \
    "syntax = '" syntax "'; import 'google/protobuf/struct.proto'; "                               \
    "import 'google/protobuf/timestamp.proto'; message M { " body " }"

static void test_protobuf_keeps_unknown_fields(void **state)
{
    (void)state;
    open_topic(SCHEMA_PROTOBUF, FRAMING_NONE, "",
               PROTO("proto3", "int64 order_id = 1; M next = 2; repeated int32 n = 3; "
                               "map<int32, M> by = 4; oneof o { string a = 5; M b = 6; } "
                               "repeated M all = 7; google.protobuf.Struct any = 8; "
                               "google.protobuf.Timestamp at = 9;"));
    WRITES("/orderId=value.order_id + 1", B("\10\1\x78\7"), B("\x78\7\10\2"));
    WRITES("/order_id=null", B("\10\1\x78\7\10\2"), B("\x78\7"));
    WRITES("/next/order_id=5", B("\x12\2\x78\7\x12\2\10\1"), B("\x12\4\x78\7\10\5"));
    WRITES("/n/2=300", B("\x18\1\x1a\3\2\3\4"), B("\x18\1\x1a\4\2\xac\2\4"));
    WRITES("/all/1/order_id=1", B("\x3a\0\x3a\2\x78\7\x3a\0"), B("\x3a\0\x3a\4\x78\7\10\1\x3a\0"));
    WRITES("/by/0/order_id=1", B("\x22\4\x12\2\x78\7"), B("\x22\6\x12\4\x78\7\10\1"));
    WRITES("/b/order_id=1", B("\x2a\1x"), B("\x32\2\10\1"));
    WRITES("/b=null", B("\x2a\1x"), B("\x2a\1x"));
    CORRECTS("/by/3={'a': 'x'};/by/0=null", B("\x22\0"), "'by':{'3':{");
    CORRECTS("/any/x/y=[1];/at=time", B(""), "'any':{'x':{'y':[1]}},'at':'1970-01-01T00:00:01Z'");
    CORRECTS("/orderId=1;/order_id=2", B(""), "/order_id conflicts with another assignment");
    CORRECTS("/all/0/a='x';/all/0/b/order_id=1", B("\x3a\0"), "conflicts with another assignment");
    CORRECTS("/by/1/a='x';/by/2/b={};/a=null;/b={}", B(""), "'by':{'1':{");
    CORRECTS("/n/1=1", B("\x18\1"), "an item that the array does not have");
    CORRECTS("/by/x={}", B(""), "a key that the map cannot have");
    CORRECTS("/n=[4294967296]", B(""), "/n does not fit int32");
    CORRECTS("/order_id=1", B("\x12\5"), "cannot be decoded");
}

static void test_protobuf_of_another_version(void **state)
{
    (void)state;
    open_topic(SCHEMA_PROTOBUF, FRAMING_CONFLUENT,
               PROTO("proto2", "optional int32 id = 1; optional int32 old = 2;"),
               "syntax = 'proto2'; message M { optional int32 id = 1; required string unit = 3; }");
    SELECTS("!has(value.unit)", B("\0\0\0\0\2\0\10\1"), "yes"); /* it violates its own version */
    WRITES("/unit='E'", B("\0\0\0\0\2\0\10\1"),
           B("\0\0\0\0\2\0\10\1\x1a\1"
             "E"));
    WRITES("/unit='E'", B("\0\0\0\0\1\0\10\1"),
           B("\0\0\0\0\2\0\10\1\x1a\1"
             "E"));
    WRITES("/unit='E'", B("\10\1"),
           B("\0\0\0\0\2\0\10\1\x1a\1"
             "E"));
    WRITES("/unit=string(value.old);/old=null", B("\0\0\0\0\1\0\x10\7"),
           B("\0\0\0\0\2\0\x1a\1"
             "7"));
    CORRECTS("/odl=null", B(""), "has no field 'odl'");
    CORRECTS("/unit='E'", B("\0\0\0\0\x09\0\10\1"), "cannot be decoded");
    open_topic(SCHEMA_PROTOBUF, FRAMING_HEADER, PROTO("proto3", "int32 a = 1; int32 b = 2;"),
               PROTO("proto3", "int32 a = 2; int32 b = 1;"));
    CORRECTS("/a=1", B("\0\0\0\0\1\0\10\1"), "reads the fields of the record");
    WRITES("/a=1", B("\0\0\0\0\2\0\10\1"), B("\10\1\x10\1"));
    assert_true(slice_eq(result.schema_header, B("\1\2\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0")));
}

static void test_avro(void **state)
{
    (void)state;
    open_topic(
        SCHEMA_AVRO, FRAMING_NONE, "",
        RECORD(FIELD("id", LOGICAL("string", "uuid")) "," FIELD("total", DECIMAL("2")) "," FIELD("u", "['int','long']") "," FIELD(
            "m",
            "{'type':'map','values':'bytes'}") "," FIELD("to",
                                                         "['null',{'type':'record','name':'A','"
                                                         "fields':[" FIELD(
                                                             "day",
                                                             LOGICAL(
                                                                 "int",
                                                                 "date")) "," FIELD("at",
                                                                                    LOGICAL(
                                                                                        "int",
                                                                                        "time-"
                                                                                        "milli"
                                                                                        "s")) "]}"
                                                                                              "]")));
#define UUID "00112233-4455-6677-8899-aabbccddeeff"
#define REST                                                                                       \
    "\2\x64"                                                                                       \
    "\2\2"                                                                                         \
    "\1\6\2k\0\0"                                                                                  \
    "\0" /* 1.00, a long, a block with its size, null */
    SELECTS("value.id == 'x' && value.total == 1", B("\2x" REST), "yes");
    WRITES("/id='" UUID "'", B("\2x" REST), B("\x48" UUID REST));
    CORRECTS("/total=value.total * 1.19", B("\2x" REST), "'id':'x','total':1.19,");
    CORRECTS("/id='" UUID "';/m/k=null;/m/n=b'\\xff'", B("\2x" REST), "'m':{'n':'\xc3\xbf'}");
    CORRECTS("/id='" UUID "';/to/day=timestamp(86400);/to/at=duration('90m')", B("\2x" REST),
             "'to':{'day':'1970-01-02','at':'01:30:00");
    CORRECTS("/to/day=timestamp(0)", B("\2x" REST), "the field at has no default");
    CORRECTS("/total=0.001", B("\2x" REST), "/total ");
    CORRECTS("/id='x'", B("\2x" REST), "/id is not a UUID");
    CORRECTS("/total=1", B("\2x\2"), "cannot be decoded");
}

#define AVRO_WAS                                                                                   \
    RECORD(FIELD("n", "['null','int']") "," FIELD("sum", DECIMAL("1")) "," FIELD("old", "'string"  \
                                                                                        "'"))
#define AVRO_NOW(more)                                                                             \
    RECORD("{'name':'total','aliases':['sum'],'type':" DECIMAL("2") "}," FIELD(                    \
        "n", "['double','null']") ",{'name':'d','type':'int','default':4}" more)

static void test_avro_of_another_version(void **state)
{
    (void)state;
    open_topic(SCHEMA_AVRO, FRAMING_CONFLUENT, AVRO_WAS, AVRO_NOW("," FIELD("unit", "'string'")));
    struct slice old = B("\0\0\0\0\1"
                         "\2\6"
                         "\2\x0f"
                         "\2E");
    SELECTS("!has(value.unit) && value.d == 4", old, "yes");
    CORRECTS("/unit=value.old;/old=null", old, "{'total':1.50,'n':3");
    assert_true(contains(bytes_cstr(&printed), "'d':4,'unit':'E'}"));
    assert_true(slice_starts(result.value, B("\0\0\0\0\2")));
    CORRECTS("/unit='E'", old, "the field old, which the current schema lacks");
    CORRECTS("/d=1;/old=null", old, "the field unit has no default");

    open_topic(SCHEMA_AVRO, FRAMING_NONE, AVRO_WAS, AVRO_NOW("," FIELD("unit", "'string'")));
    CORRECTS("/unit=value.old;/old=null", slice_from(old, FRAME_PREFIX_BYTES), "'unit':'E'}");

    /* A value keeps its version, and so its field, if the contract accepts that. */
    open_topic(SCHEMA_AVRO, FRAMING_CONFLUENT, RECORD(FIELD("a", "'int'") "," FIELD("b", "'int'")),
               RECORD(FIELD("a", "'long'")));
    CORRECTS("/a=5", B("\0\0\0\0\1\2\4"), "the field b");
    c.contract.value.accept = ACCEPT_COMPATIBLE;
    WRITES("/a=5", B("\0\0\0\0\1\2\4"), B("\0\0\0\0\1\x0a\4"));
    WRITES("/a=5;/b=null", B("\0\0\0\0\1\2\4"), B("\0\0\0\0\2\x0a"));
}

#define NAMED(name) "{'type':'record','name':'" name "','fields':[" FIELD("n", "'string'") "]}"
#define BRANCHES                                                                                   \
    "['string','long','float','double','bytes'," NAMED("Card") "," NAMED("Bank") "," LOGICAL(      \
        "int", "date") "]"

static void test_a_copy_keeps_its_avro_branch(void **state)
{
    (void)state;
    open_topic(SCHEMA_AVRO, FRAMING_NONE, "",
               RECORD(FIELD("a", "{'type':'array','items':" BRANCHES "}")));
    /* a Bank, bytes, the double 2, a date, a string that looks like one, and a long */
    struct slice items = B("\14\14\2x\10\2x\6\0\0\0\0\0\0\0\x40\16\2\0\24"
                           "1970-01-02\2\2\0");
    WRITES("/a=value.a.filter(x, true)", items, items);
    WRITES("=value", items, items);
    WRITES("/a/0=value.a[0];/a/1=value.a[1]", items, items);
    CORRECTS("/a=[{'Bank': {'n': 'y'}}]", items, "[{'Bank':{'n':'y'}}]");
}

static void test_a_copied_object_keeps_its_text(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "",
               "{'properties':{'l':{'type':'array','items':" ORDER_JSON "}}}");
#define LINE "{'at': '2026-01-31T09:30:00+02:00', 'total': 1.50, 'to': {'}': [1e400]} }"
    WRITES("/l=value.l.filter(x, !has(x.count))", quoted("{'l':[{'count':1}, " LINE ", { }]}"),
           quoted("{'l':[" LINE ",{ }]}"));
}

static void test_an_open_object_takes_new_members(void **state)
{
    (void)state;
    open_topic(SCHEMA_JSON, FRAMING_NONE, "", "{'type':'object','properties':{'name':{}}}");
    WRITES("/note=1", B("{}"), quoted("{'note':1}"));
    CORRECTS("/nme=1", B("{}"), "did you mean 'name'?");
    CORRECTS("/NAME=1", B("{}"), "did you mean 'name'?");
}

static void add_item(void *arg, struct slice item)
{
    bytes_printf(arg, "%.*s ", SLICE_FMT(item));
}

static void test_what_the_text_says(void **state)
{
    const uint8_t salt[EXPRESSION_SALT_BYTES] = {1}, other[EXPRESSION_SALT_BYTES] = {2};
    (void)state;
    open_topic(SCHEMA_BYTES, FRAMING_NONE, "", "");
    bytes_clear(&printed);
    assert_true(expression_list_items(
        quoted("value.a.b + key.id + headers['x/y'] + string(size(headers)) + value[key]"), &arena,
        add_item, &printed));
    assert_string_equal(bytes_cstr(&printed), "/a/b key/id header:x/y header:* value key ");

    struct slice text = quoted("value.e == 'ada' // ada\n|| r'ada' == 4711 && true || 'ada");
    const char *hidden = arena_strdup(&arena, expression_with_digests(text, salt, &arena));
    char first[17], second[17], third[17], fourth[17];
    assert_int_equal(sscanf(hidden, "value.e == #%16s || #%16s == #%16s && true || #%16s", first,
                            second, third, fourth),
                     4);
    assert_string_equal(first, second);
    assert_string_not_equal(first, third);
    assert_null(strstr(arena_strdup(&arena, expression_with_digests(text, other, &arena)), first));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_variables),
        cmocka_unit_test(test_failures_are_not_mismatches),
        cmocka_unit_test(test_expressions_share_one_budget),
        cmocka_unit_test(test_without_a_schema),
        cmocka_unit_test(test_json_keeps_its_text),
        cmocka_unit_test(test_mistakes_in_assignments),
        cmocka_unit_test(test_msgpack_keeps_its_types),
        cmocka_unit_test(test_protobuf_keeps_unknown_fields),
        cmocka_unit_test(test_protobuf_of_another_version),
        cmocka_unit_test(test_avro),
        cmocka_unit_test(test_avro_of_another_version),
        cmocka_unit_test(test_a_copy_keeps_its_avro_branch),
        cmocka_unit_test(test_a_copied_object_keeps_its_text),
        cmocka_unit_test(test_an_open_object_takes_new_members),
        cmocka_unit_test(test_what_the_text_says),
    };
    return cmocka_run_group_tests(tests, NULL, close_topic);
}
