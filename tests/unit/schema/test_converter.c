/* The conversion of senders' JSON: dialects, older versions, canonical keys and wide records. */
#include "schema/converter.h"
#include "schema/from_json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* In these texts, ' stands for a double quote. */
#define CENTS          "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}"
#define DAY            "{'type':'int','logicalType':'date'}"
#define SPAN           "{'type':'fixed','name':'F','size':12,'logicalType':'duration'}"
#define AVRO(fields)   "{'type':'record','name':'R','fields':[" fields "]}"
#define OPTIONAL(name) "{'name':'" name "','type':'int','default':0}"
#define PROTO(fields)  "syntax='proto3';message M{" fields "}"
#define EMPTY(name)    "{'type':'record','name':'" name "','fields':[]}"
#define EVENTS(a, b)                                                                               \
    "{'name':'e','type':{'type':'map','values':['float'," EMPTY(a) "," EMPTY(b) "]}}"
#define REQUIRED(name) "{'name':'" name "','type':'int'}"

static struct slice with_quotes(const char *text, struct arena *a)
{
    char *copy = arena_strdup(a, slice_str(text));
    for (char *p = copy; (p = strchr(p, '\'')) != NULL;)
        *p = '"';
    return slice_str(copy);
}

static struct schema *schema_of(const char *text)
{
    struct arena a = {0};
    struct schema *s = NULL;
    assert_int_equal(schema_compile(text[0] == 's' ? SCHEMA_PROTOBUF : SCHEMA_AVRO,
                                    with_quotes(text, &a), NULL, 0, &(struct schema_options){0}, &s,
                                    NULL, NULL),
                     0);
    arena_free(&a);
    return s;
}

/* `expected` is hexadecimal, or '!' and the path of the problem. */
static void expect_bytes(struct converter *c, const char *json, enum dialect d,
                         const char *expected)
{
    struct arena a = {0};
    struct bytes found = {0};
    struct schema_problem problem;
    c->format = schema_format_of(c->current.schema);
    bool ok = converter_json(c, with_quotes(json, &a), d, &problem) == SCHEMA_VALID;
    for (size_t i = 0; ok && i < c->data.n; i++)
        bytes_printf(&found, "%02x", c->data.p[i]);
    if (!ok)
        bytes_printf(&found, "!%s", problem.path);
    assert_string_equal(bytes_cstr(&found), expected);
    bytes_free(&found);
    arena_free(&a);
}

static void each_dialect_has_one_reading(void **state)
{
    static const struct {
        const char *schema, *json, *bytes[3];
    } rows[] = {
        {CENTS, "'2'", {"0400c8", "!", "!"}},
        {"['null'," CENTS "]", "{'bytes':'2'}", {"020400c8", "!/bytes", "!/bytes"}},
        {CENTS, "'1,50'", {"!", "!", "!"}},
        {"{'type':'bytes','logicalType':'big-decimal'}",
         "'1.5'",
         {"06020f02", "06020f02", "06020f02"}},
        {CENTS, "'A'", {"!", "0241", "0241"}},
        {CENTS, "'12.50'", {"0404e2", "0404e2", "0404e2"}},
        {"['null'," CENTS "]", "{'bytes':'A'}", {"020241", "020241", "020241"}},
        {DAY, "'2'", {"04", "04", "04"}},
        {DAY, "'2026'", {"!", "!", "!"}},
        /* A day count in a string does not take the value from a branch that holds it as it is. */
        {"[{'type':'record','name':'R','fields':[{'name':'d','type':" DAY "}]},"
         "{'type':'map','values':'string'}]",
         "{'d':'2'}",
         {"02020264023200"}},
        {"{'type':'array','items':" CENTS "}",
         "[0,'2']",
         {"0402000400c800", "0402000400c800", "!/1"}},
        {"{'type':'array','items':" CENTS "}", "[0,'A']", {"!/1", "040200024100", "040200024100"}},
        {"{'type':'array','items':" SPAN "}",
         "['P0M1DT10.000S','P0M0DT0.001S']",
         {"0400000000010000001027000000000000000000000100000000",
          "0400000000010000001027000000000000000000000100000000", "!/1"}},
        {"{'type':'record','name':'R','fields':[{'name':'s','type':" SPAN
         "},{'name':'c','type':" CENTS "}]}",
         "{'s':'P0M1DT10.000S','c':'2'}",
         {"0000000001000000102700000400c8", "!/c", "!/c"}},
        {"['string'," DAY "]",
         "'1970-01-02'",
         {"0014313937302d30312d3032", "0202", "0014313937302d30312d3032"}},
        {SPAN, "'P0M0DT0.001S'", {"000000000000000001000000", "000000000000000001000000", "!"}},
        {"['int'," CENTS "]", "'2'", {"020400c8", "!", "!"}},
        {"'float'", "1e40", {"!", "!", "!"}},
        {PROTO("fixed64 n=1;"), "{'n':1e18}", {"09000064a7b3b6e00d"}},
        {PROTO("fixed64 n=1;"), "{'n':9007199254740993.0}", {"090100000000002000"}},
        {PROTO("int32 n=1;"), "{'n':1.00000000000000000001}", {"!/n"}},
        {PROTO("double n=1;"), "{'n':'1e999'}", {"!/n"}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct schema *s = schema_of(rows[i].schema);
        struct converter c = {.current.schema = s};
        for (enum dialect d = DIALECT_NATIVE; d <= DIALECT_CONFLUENT && rows[i].bytes[d]; d++)
            expect_bytes(&c, rows[i].json, d, rows[i].bytes[d]);
        converter_free(&c);
        schema_unref(s);
    }
}

static size_t one_older(const struct converter *c, struct converter_version *out)
{
    *out = (struct converter_version){.schema = c->arg, .name.id = 1};
    return 1;
}

static void older_versions_convert_what_the_current_one_cannot(void **state)
{
    static const struct {
        const char *was, *now, *json, *bytes;
        enum framing framing;
        enum conversion_change change;
    } rows[] = {
        {AVRO(OPTIONAL("a")), AVRO(OPTIONAL("b")), "{'a':1}", "000000000102", FRAMING_CONFLUENT,
         CONVERSION_REJECTED},
        /* Without a frame, a would be read as b. */
        {AVRO(OPTIONAL("a")), AVRO(OPTIONAL("b")), "{'a':1}", "!/a", FRAMING_NONE,
         CONVERSION_REJECTED},
        {AVRO(OPTIONAL("a")), AVRO("{'name':'a','type':'int'}"), "{}", "00", FRAMING_NONE,
         CONVERSION_REJECTED},
        {AVRO(OPTIONAL("a")), AVRO(OPTIONAL("b") "," OPTIONAL("a")), "{'a':1}", "00000000020002",
         FRAMING_CONFLUENT, CONVERSION_SAME},
        /* Only values that use a moved branch would be misread. */
        {AVRO(OPTIONAL("a") "," EVENTS("A", "B")), AVRO(REQUIRED("a") "," EVENTS("B", "A")),
         "{'e':{'x':{'float':0}}}", "00020278000000000000", FRAMING_NONE, CONVERSION_REJECTED},
        {AVRO(OPTIONAL("a") "," EVENTS("A", "B")), AVRO(REQUIRED("a") "," EVENTS("B", "A")),
         "{'e':{'x':{'float':0},'y':{'A':{}}}}", "!", FRAMING_NONE, CONVERSION_REJECTED},
        /* A renamed branch has not moved. */
        {AVRO(OPTIONAL("a") "," EVENTS("p.A", "q.A")), AVRO(REQUIRED("a") "," EVENTS("p.B", "q.A")),
         "{'e':{'x':{'p.A':{}}}}", "000202780200", FRAMING_NONE, CONVERSION_REJECTED},
        {PROTO("int32 a=1;"), PROTO("int32 b=1;"), "{'a':1}", "0801", FRAMING_NONE,
         CONVERSION_REJECTED},
        {PROTO("enum E{A=0;B=1;}E e=1;"), PROTO("enum E{A=0;C=1;}E e=1;"), "{'e':'B'}",
         "0000000001000801", FRAMING_CONFLUENT, CONVERSION_REJECTED},
        {PROTO("M m=1;"), PROTO("M m=1;bool b=2;"), "{'c':1}", "!/c", FRAMING_NONE,
         CONVERSION_SAME},
        {PROTO("string a=1;"), PROTO("bytes a=1;"), "{'a':'AA'}", "0a0100", FRAMING_NONE,
         CONVERSION_MISREAD},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct schema *was = schema_of(rows[i].was), *now = schema_of(rows[i].now);
        struct converter c = {.framing = rows[i].framing,
                              .current = {now, {.id = 2}},
                              .list_older = one_older,
                              .arg = was};
        expect_bytes(&c, rows[i].json, DIALECT_NATIVE, rows[i].bytes);
        assert_int_equal(schema_compare_json(now, was).change, rows[i].change);
        converter_free(&c);
        schema_unref(was);
        schema_unref(now);
    }
}

static void canonical_keys_have_one_spelling(void **state)
{
    static const char *const rows[][2] = {
        {" { 'b' : [ ], 'a' : [ true , { } ] } ", "{'b':[],'a':[true,{}]}"},
        {"'\\u00fc\\/\\u000a\\u001f\\'😀'", "'ü/\\n\\u001F\\'\\uD83D\\uDE00'"},
        {"[-0,12345678901234567890123,1.50,1e2,-0.0]",
         "[0,12345678901234567890123,1.5,100.0,-0.0]"},
        {"[1e-3,0.00099,9999999.0,1e7,0.5]", "[0.001,9.9E-4,9999999.0,1.0E7,0.5]"},
    };
    struct converter c = {.canonical = true};
    struct schema_problem problem;
    struct arena a = {0};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(converter_json(&c, with_quotes(rows[i][0], &a), DIALECT_NATIVE, &problem),
                         SCHEMA_VALID);
        assert_string_equal(arena_strdup(&a, c.data), (const char *)with_quotes(rows[i][1], &a).p);
    }
    converter_free(&c);
    arena_free(&a);
}

/* A search of all members for each field would exceed the work limit. */
static void wide_records_convert_in_any_order(void **state)
{
    enum { FIELDS = 6000 };
    struct bytes text = {0}, json = {0}, hex = {0};
    (void)state;
    bytes_add_str(&text, "{'type':'record','name':'R','fields':[");
    for (int i = 0; i < FIELDS; i++) {
        int k = i < 100 ? i : FIELDS + 99 - i;
        bytes_printf(&text, OPTIONAL("f%d") "%s", i, i + 1 < FIELDS ? "," : "]}");
        bytes_printf(&hex, "%02x", i % 60 * 2);
        if (k != 120)
            bytes_printf(&json, "%c'f%d':%d", i ? ',' : '{', k, k % 60);
    }
    struct schema *s = schema_of(bytes_cstr(&text));
    struct converter c = {.current.schema = s};
    bytes_add_str(&json, "}");
    expect_bytes(&c, bytes_cstr(&json), DIALECT_NATIVE, bytes_cstr(&hex));
    json.n--;
    bytes_add_str(&json, ",'z':1,'a':1}");
    expect_bytes(&c, bytes_cstr(&json), DIALECT_NATIVE, "!/z");
    converter_free(&c);
    schema_unref(s);
    bytes_free(&text);
    bytes_free(&json);
    bytes_free(&hex);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_dialect_has_one_reading),
        cmocka_unit_test(older_versions_convert_what_the_current_one_cannot),
        cmocka_unit_test(canonical_keys_have_one_spelling),
        cmocka_unit_test(wide_records_convert_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
