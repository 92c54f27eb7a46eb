/* Schemas: what is refused and where, what is warned of, and the canonical form. */
#include "avro/avro.h"
#include "avro/limits.h"

#include "../../lib/avro_canonical.h"
#include "../../lib/speed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <time.h>

#include <cmocka.h>

#define RECORD(fields) "{\"type\":\"record\",\"name\":\"R\",\"fields\":[" fields "]}"

static struct avro_schema *compile(const char *text)
{
    struct avro_schema *s = NULL;
    struct err err = {0};
    if (avro_compile(slice_str(text), NULL, 0, &s, NULL, &err) != 0)
        fail_msg("%s: refused: %s", text, err.msg);
    return s;
}

static void refused_schemas(void **state)
{
    static const struct {
        const char *text, *path, *rule, *message;
    } cases[] = {
        {"{", "", "malformed", "at byte 1"},
        {"1", "", "type", "must be a name, an object or a union"},
        {"\"text\"", "", "type", "the type text is not defined before this point"},
        {"\"record\"", "", "type",
         "record needs an object with its parts: {\"type\": \"record\", ...}"},
        {"{\"type\":[\"null\"]}", "", "type", "an object needs a type, which must be a name"},
        {"{\"type\":\"array\"}", "", "items", "an array needs items"},
        {"{\"type\":\"map\",\"values\":\"x\"}", "/values", "type", "the type x is not defined"},
        {"[]", "", "type", "a union needs branches"},
        {"[\"int\",\"int\"]", "/1", "name", "the branch int appears twice"},
        {"[\"int\",[\"long\"]]", "/1", "type", "a union may not directly contain a union"},
        {"{\"type\":\"fixed\",\"name\":\"F\"}", "", "size", "a fixed needs its size"},
        {"{\"type\":\"fixed\",\"name\":\"F\",\"size\":-1}", "", "size", "a fixed needs its size"},
        {"{\"type\":\"fixed\",\"size\":1}", "", "name", "a fixed needs a name"},
        {"{\"type\":\"fixed\",\"name\":\"a-b\",\"size\":1}", "/name", "name",
         "is not a valid name"},
        {"{\"type\":\"fixed\",\"name\":\"int\",\"size\":1}", "/name", "name",
         "is the name of a primitive type"},
        {"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\",\"A\"]}", "/symbols/1", "name",
         "the symbol A appears twice"},
        {"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"],\"default\":\"B\"}", "/default",
         "default", "is not one of the symbols"},
        {"{\"type\":\"record\",\"name\":\"R\"}", "", "fields", "a record needs an array of fields"},
        {RECORD("{\"name\":\"a\"}"), "/fields/0", "fields", "a field needs a name and a type"},
        {RECORD("{\"name\":\"a\",\"type\":\"int\"},{\"name\":\"a\",\"type\":\"int\"}"),
         "/fields/1/name", "name", "the field a appears twice"},
        {RECORD("{\"name\":\"a\",\"type\":\"int\",\"order\":\"up\"}"), "/fields/0/order", "order",
         "must be ascending"},
        {RECORD("{\"name\":\"a\",\"type\":\"int\",\"default\":\"1\"}"), "/fields/0/default",
         "default", "does not match the field's type: must be a whole number of 32 bits"},
        {RECORD("{\"name\":\"a\",\"type\":[\"null\",\"int\"],\"default\":\"1\"}"),
         "/fields/0/default", "default", "matches no branch of the union"},
        {RECORD("{\"name\":\"a\",\"type\":{\"type\":\"fixed\",\"name\":\"R\",\"size\":1}}"),
         "/fields/0/type/name", "name", "is defined twice: R"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct avro_schema *s = NULL;
        struct schema_problem p = {0};
        struct err err = {0};
        if (avro_compile(slice_str(cases[i].text), NULL, 0, &s, &p, &err) == 0)
            fail_msg("%s: taken", cases[i].text);
        assert_string_equal(p.path, cases[i].path);
        assert_string_equal(p.rule, cases[i].rule);
        if (strstr(p.message, cases[i].message) == NULL)
            fail_msg("%s: %s", cases[i].text, p.message);
        assert_true(err.msg[0] != '\0');
    }
}

static void accepted_schemas(void **state)
{
    static const char *const texts[] = {
        RECORD(""),
        RECORD("{\"name\":\"next\",\"type\":[\"null\",\"R\"],\"default\":null}"),
        /* a default may stand for any branch */
        RECORD("{\"name\":\"a\",\"type\":[\"null\",\"int\"],\"default\":1}"),
        RECORD("{\"name\":\"a\",\"type\":\"bytes\",\"default\":\"\\u00ff\"}"),
        RECORD("{\"name\":\"a\",\"type\":{\"type\":\"record\",\"name\":\"S\",\"fields\":["
               "{\"name\":\"b\",\"type\":\"int\",\"default\":1}]},\"default\":{}}"),
        "{\"type\":\"error\",\"name\":\"E\",\"fields\":[]}",
        "{\"type\":\"fixed\",\"name\":\"F\",\"size\":0}",
        "{\"type\":\"string\",\"java\":{\"type\":1}}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        avro_free(compile(texts[i]));
}

static void names_and_spaces(void **state)
{
    static const struct {
        const char *text, *canonical;
    } cases[] = {
        {"{\"type\":\"int\",\"logicalType\":\"date\"}", "\"int\""},
        {"{\"type\":\"record\",\"doc\":\"x\",\"name\":\"A\",\"namespace\":\"x.y\",\"fields\":["
         "{\"name\":\"e\",\"type\":{\"type\":\"enum\",\"name\":\"B\",\"symbols\":[\"C\"]}},"
         "{\"type\":\"B\",\"name\":\"f\",\"default\":\"C\"},{\"name\":\"a\",\"type\":[\"null\","
         "\"x.y.A\"]}]}",
         "{\"name\":\"x.y.A\",\"type\":\"record\",\"fields\":[{\"name\":\"e\",\"type\":{\"name\":"
         "\"x.y.B\",\"type\":\"enum\",\"symbols\":[\"C\"]}},{\"name\":\"f\",\"type\":\"x.y.B\"},"
         "{\"name\":\"a\",\"type\":[\"null\",\"x.y.A\"]}]}"},
        {"[{\"type\":\"fixed\",\"size\":2,\"name\":\"q.F\",\"namespace\":\"no\"},{\"type\":\"map\","
         "\"values\":\"q.F\"}]",
         "[{\"name\":\"q.F\",\"type\":\"fixed\",\"size\":2},{\"type\":\"map\",\"values\":\"q.F\"}"
         "]"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes out = {0};
        struct avro_schema *s = compile(cases[i].text);
        avro_canonical(s, &out);
        assert_string_equal(bytes_cstr(&out), cases[i].canonical);
        bytes_free(&out);
        avro_free(s);
    }
}

static void references(void **state)
{
    static const struct schema_reference refs[] = {
        {SLICE_LIT("money"), SLICE_LIT("{\"type\":\"fixed\",\"name\":\"shop.Money\",\"size\":8}")},
        {SLICE_LIT("line"),
         SLICE_LIT("{\"type\":\"record\",\"name\":\"shop.Line\",\"fields\":[{\"name\":\"price\","
                   "\"type\":\"Money\"}]}")},
    };
    struct avro_schema *s = NULL;
    struct schema_problem p = {0};
    struct slice text = SLICE_LIT("{\"type\":\"array\",\"items\":\"shop.Line\"}");
    (void)state;
    assert_int_equal(avro_compile(text, refs, 2, &s, &p, NULL), 0);
    avro_free(s);
    assert_int_equal(avro_compile(text, refs + 1, 1, &s, &p, NULL), ERR_INVALID);
    assert_string_equal(p.path, "/fields/0/type");
    assert_string_equal(p.message,
                        "the type Money is not defined before this point (in reference line)");
}

static void warnings(void **state)
{
    struct slice path, message;
    void *compiled = NULL;
    const struct record_format *f = &avro_record_format;
    (void)state;
    assert_int_equal(f->compile(SLICE_LIT("[{\"type\":\"bytes\",\"logicalType\":\"decimal\"},"
                                          "{\"type\":\"int\",\"logicalType\":\"uuid\"},"
                                          "{\"type\":\"long\",\"logicalType\":\"moment\"},"
                                          "{\"type\":\"record\",\"name\":\"R\",\"fields\":["
                                          "{\"name\":\"a\",\"type\":\"int\","
                                          "\"logicalType\":\"date\"}]}]"),
                                NULL, 0, NULL, &compiled, NULL, NULL),
                     0);
    assert_true(f->warning(compiled, 0, &path, &message));
    assert_true(slice_eq_str(path, "/0/logicalType"));
    assert_true(
        slice_eq_str(message, "is ignored: a decimal needs its precision, a number above 0"));
    assert_true(f->warning(compiled, 2, &path, &message));
    assert_true(f->warning(compiled, 3, &path, &message));
    assert_true(slice_eq_str(path, "/3/fields/0/logicalType"));
    assert_false(f->warning(compiled, 4, &path, &message));
    f->free(compiled);
}

/* What the second schema cannot read of the first's, and where. */
static void resolution(void **state)
{
#define FIELD(name, type) "{\"name\":\"" name "\",\"type\":" type "}"
    static const struct {
        const char *writer, *reader, *path, *message;
    } cases[] = {
        {"\"int\"", "\"double\"", NULL, NULL},
        {"\"long\"", "\"int\"", "/", "is int, but is written as long"},
        {"\"string\"", "\"bytes\"", NULL, NULL},
        {"\"int\"", "[\"null\",\"int\"]", NULL, NULL},
        {"[\"null\",\"int\"]", "\"int\"", "/", "is int, but is written as null"},
        {"[\"null\",\"int\"]", "[\"null\",\"string\"]", "/", "has no branch that reads int"},
        {RECORD(FIELD("a", "\"int\"")), RECORD(""), NULL, NULL},
        {RECORD(""), RECORD(FIELD("a", "\"int\"")), "/",
         "the field a is not written, and has no default"},
        {RECORD(""), RECORD("{\"name\":\"a\",\"type\":\"int\",\"default\":1}"), NULL, NULL},
        {RECORD(FIELD("a", "\"int\"")),
         RECORD("{\"name\":\"b\",\"type\":\"int\",\"aliases\":[\"a\"]}"), NULL, NULL},
        {RECORD(FIELD("a", "\"int\"") "," FIELD("n", "[\"null\",\"R\"]")),
         RECORD(FIELD("a", "\"boolean\"") "," FIELD("n", "[\"null\",\"R\"]")), "/fields/0/type",
         "is boolean, but is written as int"},
        {"{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\",\"B\"]}",
         "{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"]}", "/",
         "lacks the symbol B, and has no default"},
        {"{\"type\":\"fixed\",\"name\":\"E\",\"size\":1}",
         "{\"type\":\"fixed\",\"name\":\"F\",\"size\":1}", "/", "is F, but is written as E"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema_conflict p = {0};
        struct schema_conflicts found = {.item = &p, .cap = 1};
        struct avro_schema *writer = compile(cases[i].writer), *reader = compile(cases[i].reader);
        if (avro_reads(reader, writer, &found) != (cases[i].path == NULL))
            fail_msg("%s reads %s: %s", cases[i].reader, cases[i].writer, p.message);
        assert_string_equal(p.path, cases[i].path ? cases[i].path : "");
        assert_string_equal(p.message, cases[i].message ? cases[i].message : "");
        avro_free(writer);
        avro_free(reader);
    }
}

/* What was written under the first schema and is refused or misread under the second. */
static void as_they_stand(void **state)
{
#define ENUM(symbols) "{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[" symbols "]}"
#define DECIMAL(scale)                                                                             \
    "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":" scale "}"
    static const struct {
        const char *older, *newer, *path, *message;
    } cases[] = {
        {"\"int\"", "\"long\"", NULL, NULL},
        {"\"long\"", "\"int\"", "/", "is int, but was long"},
        {"\"int\"", "\"double\"", "/", "is double, but was int"},
        {"\"int\"", "[\"int\"]", "/", "is union, but was int"},
        {"[\"null\",\"int\"]", "[\"null\",\"int\",\"string\"]", NULL, NULL},
        {"[\"null\",\"int\"]", "[\"null\",\"long\"]", NULL, NULL},
        {"[\"null\",\"int\"]", "[\"int\",\"null\"]", "/0", "is int, but was null"},
        {"[\"null\",\"int\"]", "[\"null\"]", "/", "the branch int was removed"},
        {RECORD(""), RECORD("{\"name\":\"a\",\"type\":\"int\",\"default\":1}"), "/",
         "the field a is new"},
        {RECORD(FIELD("a", "\"int\"")), RECORD(""), "/", "the field a was removed"},
        {RECORD(FIELD("a", "\"int\"") "," FIELD("b", "\"int\"")),
         RECORD(FIELD("b", "\"int\"") "," FIELD("a", "\"int\"")), "/",
         "the field b is in the former position of a"},
        {RECORD(FIELD("a", "\"int\"")),
         RECORD("{\"name\":\"b\",\"type\":\"int\",\"aliases\":[\"a\"]}"), NULL, NULL},
        {RECORD(FIELD("a", "\"int\"") "," FIELD("n", "[\"null\",\"R\"]")),
         "{\"type\":\"record\",\"name\":\"S\",\"fields\":[" FIELD("a", "\"long\"") "," FIELD(
             "n", "[\"null\",\"S\"]") "]}",
         NULL, NULL},
        {ENUM("\"A\",\"B\""), ENUM("\"A\",\"B\",\"C\""), NULL, NULL},
        {ENUM("\"A\",\"B\""), ENUM("\"B\",\"A\""), "/", "the symbol A has changed position"},
        {DECIMAL("2"), DECIMAL("3"), "/", "has the scale 3, but had 2"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct schema_conflict p = {0};
        struct schema_conflicts found = {.item = &p, .cap = 1};
        struct avro_schema *older = compile(cases[i].older), *newer = compile(cases[i].newer);
        if (avro_takes(newer, older, &found) != (cases[i].path == NULL))
            fail_msg("%s takes %s: %s", cases[i].newer, cases[i].older, p.message);
        assert_string_equal(p.path, cases[i].path ? cases[i].path : "");
        assert_string_equal(p.message, cases[i].message ? cases[i].message : "");
        avro_free(older);
        avro_free(newer);
    }
}

static double cpu_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Each level may be tried in two ways: without a budget 2^60 tries. */
static void default_bomb(void **state)
{
    struct bytes b = {0};
    struct avro_schema *s = NULL;
    struct schema_problem p = {0};
    (void)state;
    bytes_add_str(&b, "{\"type\":\"record\",\"name\":\"A\",\"fields\":[{\"name\":\"x\",\"type\":"
                      "[\"null\",\"A\",{\"type\":\"map\",\"values\":\"A\"},{\"type\":\"record\","
                      "\"name\":\"B\",\"fields\":[{\"name\":\"x\",\"type\":[\"A\",\"B\"]}]}],"
                      "\"default\":");
    for (int i = 0; i < 60; i++)
        bytes_add_str(&b, "{\"x\":");
    bytes_add_str(&b, "1");
    for (int i = 0; i < 60; i++)
        bytes_add_str(&b, "}");
    bytes_add_str(&b, "}]}");
    double start = cpu_s();
    assert_int_not_equal(avro_compile(bytes_slice(&b), NULL, 0, &s, &p, NULL), 0);
    assert_speed(cpu_s() - start < 2);
    bytes_free(&b);
}

/* Each use of a name without a namespace means the whole one: long ones must not multiply. */
static void name_bomb(void **state)
{
    enum { NAME = 400 * 1000, USES = 100 * 1000 };
    struct bytes b = {0};
    struct avro_schema *s = NULL;
    struct schema_problem p = {0};
    (void)state;
    bytes_add_str(&b, "{\"type\":\"record\",\"name\":\"R\",\"namespace\":\"");
    for (int i = 0; i < NAME; i++)
        bytes_add_u8(&b, 'n');
    bytes_add_str(&b, "\",\"fields\":[");
    for (int i = 0; i < USES; i++)
        bytes_printf(&b, "%s{\"name\":\"f%d\",\"type\":[\"null\",\"R\"]}", i ? "," : "", i);
    bytes_add_str(&b, "]}");
    double start = cpu_s();
    assert_int_equal(avro_compile(bytes_slice(&b), NULL, 0, &s, &p, NULL), ERR_LIMIT);
    assert_speed(cpu_s() - start < 2);
    assert_string_equal(p.path, "/name");
    bytes_free(&b);
}

/* Each of 300 records has a union of all before it. */
static void union_mesh(void **state)
{
    enum { RECORDS = 300 };
    struct bytes b = {0};
    struct schema_conflicts found = {0};
    (void)state;
    bytes_add_u8(&b, '[');
    for (int i = 0; i < RECORDS; i++) {
        bytes_printf(
            &b,
            "%s{\"type\":\"record\",\"name\":\"R%d\",\"fields\":[{\"name\":\"x\",\"type\":["
            "\"null\"",
            i ? "," : "", i);
        for (int k = 0; k < i; k++)
            bytes_printf(&b, ",\"R%d\"", k);
        bytes_add_str(&b, "]}]}");
    }
    bytes_add_u8(&b, ']');
    struct avro_schema *s = compile(bytes_cstr(&b));
    double start = cpu_s();
    assert_false(avro_reads(s, s, &found));
    assert_speed(cpu_s() - start < 0.5);
    assert_true(found.unknown);
    avro_free(s);
    bytes_free(&b);
}

/* All that is in the way, with both places and what to do. */
static void every_reason(void **state)
{
    struct avro_schema *writer =
        compile(RECORD(FIELD("a", "\"long\"") "," FIELD("e", "{\"type\":\"enum\",\"name\":\"E\","
                                                             "\"symbols\":[\"A\",\"B\"]}")));
    struct avro_schema *reader =
        compile(RECORD(FIELD("b", "\"int\"") "," FIELD("a", "\"int\"") "," FIELD(
            "e", "[\"null\",{\"type\":\"enum\",\"name\":\"E\",\"symbols\":[\"A\"]}]")));
    struct schema_conflict c[4] = {0};
    struct schema_conflicts found = {.item = c, .cap = 4};
    (void)state;
    assert_false(avro_reads(reader, writer, &found));
    assert_int_equal(found.n, 3);
    assert_string_equal(c[0].message, "the field b is not written, and has no default");
    assert_string_equal(c[0].remedy, "give the field a default");
    assert_string_equal(c[1].path, "/fields/1/type");
    assert_string_equal(c[1].other_path, "/fields/0/type");
    assert_string_equal(c[1].text, "\"int\"");
    assert_string_equal(c[1].other_text, "\"long\"");
    assert_string_equal(c[2].path, "/fields/2/type/1");
    assert_string_equal(c[2].message, "lacks the symbol B, and has no default");
    avro_free(writer);
    avro_free(reader);
}

static void renamed_field(void **state)
{
    static const struct {
        const char *was, *remedy;
    } row[] = {
        {RECORD(FIELD("total", "\"long\"")),
         "give the field a default or, if its name was total, \"aliases\": [\"total\"]"},
        {RECORD(FIELD("total", "\"string\"")), "give the field a default"},
    };
    struct avro_schema *now = compile(RECORD(FIELD("sum", "\"long\"")));
    (void)state;
    for (size_t i = 0; i < sizeof row / sizeof *row; i++) {
        struct avro_schema *was = compile(row[i].was);
        struct schema_conflict c = {0};
        struct schema_conflicts found = {.item = &c, .cap = 1};
        assert_false(avro_reads(now, was, &found));
        assert_string_equal(c.remedy, row[i].remedy);
        avro_free(was);
    }
    avro_free(now);
}

/* The default of a field holds the field again. */
static void endless_default(void **state)
{
    struct avro_schema *s = NULL;
    struct schema_problem p = {0};
    (void)state;
    assert_int_not_equal(
        avro_compile(SLICE_LIT(RECORD("{\"name\":\"a\",\"type\":\"R\",\"default\":{}}")), NULL, 0,
                     &s, &p, NULL),
        0);
    assert_string_equal(p.path, "/fields/0/default");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refused_schemas),  cmocka_unit_test(accepted_schemas),
        cmocka_unit_test(names_and_spaces), cmocka_unit_test(references),
        cmocka_unit_test(warnings),         cmocka_unit_test(default_bomb),
        cmocka_unit_test(endless_default),  cmocka_unit_test(name_bomb),
        cmocka_unit_test(union_mesh),       cmocka_unit_test(renamed_field),
        cmocka_unit_test(every_reason),     cmocka_unit_test(resolution),
        cmocka_unit_test(as_they_stand),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
