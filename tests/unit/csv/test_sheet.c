/* The readings of cells, and rows under schemas of each format. tests/system/tools/send_csv.py
 * sends them. */
#include "csv/sheet.h"
#include "schema/place.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct csv_notation unknown,
    points = {.expects_points = true},
    german = {.decimal_mark = ',', .dates = CSV_DATES_DMY, .utc_offset = "+01:00"},
    american = {.decimal_mark = '.', .dates = CSV_DATES_MDY};

static void test_cells_with_one_reading(void **state)
{
    static const struct {
        const char *text;
        unsigned kinds;
        const struct csv_notation *notation;
        const char *json;
    } cases[] = {
        {" 007 ", PLACE_TEXT, &unknown, "\" 007 \""},
        {" 007 ", PLACE_INTEGER, &unknown, "7"},
        {"-12,00", PLACE_INTEGER, &unknown, "-12"},
        {"1.234.567", PLACE_INTEGER, &unknown, "1234567"},
        {"1.25E+02", PLACE_INTEGER, &unknown, "125"},
        {"0,123", PLACE_DECIMAL, &unknown, "0.123"},
        {"1234,567", PLACE_DECIMAL, &unknown, "1234.567"},
        {"1,234.50", PLACE_DECIMAL, &unknown, "1234.50"},
        {"1\xc2\xa0"
         "234,5",
         PLACE_NUMBER, &unknown, "1234.5"},
        {"-.5", PLACE_NUMBER, &unknown, "-0.5"},
        {"6,022E+23", PLACE_NUMBER, &unknown, "6.022e23"},
        {"1.234", PLACE_NUMBER, &points, "1.234"},
        {"1.234", PLACE_NUMBER, &german, "1234"},
        {"1,234", PLACE_NUMBER, &german, "1.234"},
        {"1,234", PLACE_INTEGER, &american, "1234"},
        {"Faux", PLACE_BOOLEAN, &unknown, "false"},
        {"1", PLACE_BOOLEAN | PLACE_TEXT, &unknown, "\"1\""},
        {"2/29/2024", PLACE_DATE, &unknown, "\"2024-02-29\""},
        {"3.3.2026", PLACE_DATE, &unknown, "\"2026-03-03\""},
        {"1/2/2026", PLACE_DATE, &american, "\"2026-01-02\""},
        {"2026-01-02", PLACE_DATE | PLACE_TEXT, &german, "\"2026-01-02\""},
        {"12:05 AM", PLACE_TIME, &unknown, "\"00:05:00\""},
        {"1/31/2026 12:05:01.5 PM", PLACE_LOCAL_TIMESTAMP, &unknown, "\"2026-01-31T12:05:01.5\""},
        {"1.2.2026 9:30", PLACE_TIMESTAMP, &german, "\"2026-02-01T09:30:00+01:00\""},
        {"2026-02-01 09:30 -0500", PLACE_TIMESTAMP, &german, "\"2026-02-01T09:30:00-05:00\""},
        {"(1,234.50)", PLACE_DECIMAL, &unknown, "-1234.50"},
        {"8,25-", PLACE_NUMBER, &unknown, "-8.25"},
        {"(1)", PLACE_NUMBER | PLACE_TEXT, &unknown, "\"(1)\""},
        {"t", PLACE_BOOLEAN, &unknown, "true"},
        {"N", PLACE_BOOLEAN, &unknown, "false"},
        {"t", PLACE_BOOLEAN | PLACE_TEXT, &unknown, "\"t\""},
        {"31-JAN-2026", PLACE_DATE, &unknown, "\"2026-01-31\""},
        {"Sept. 1, 2026 9:30 Z", PLACE_TIMESTAMP, &unknown, "\"2026-09-01T09:30:00Z\""},
        {"1 May 2026", PLACE_DATE | PLACE_TEXT, &unknown, "\"1 May 2026\""},
        {"20260131", PLACE_DATE, &unknown, "\"2026-01-31\""},
        {"2026-01-31 00:00:00.000", PLACE_DATE, &unknown, "\"2026-01-31\""},
        {"[1, 2]", PLACE_ARRAY, &unknown, "[1,2]"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes json = {0};
        if (cell_convert(slice_str(cases[i].text), cases[i].kinds, cases[i].notation, &json) !=
            CELL_OK)
            fail_msg("%s is rejected", cases[i].text);
        assert_string_equal(bytes_cstr(&json), cases[i].json);
        bytes_free(&json);
    }
}

static void test_cells_that_are_rejected(void **state)
{
    static const struct {
        const char *text;
        const struct csv_notation *notation;
        unsigned kinds;
        enum cell_status status;
    } cases[] = {
        {"1,234", &points, PLACE_NUMBER, CELL_NEEDS_DECIMAL},
        {"1.234", &unknown, PLACE_DECIMAL, CELL_NEEDS_DECIMAL},
        {"1.000", &points, PLACE_INTEGER, CELL_NEEDS_DECIMAL},
        {"1.5", &german, PLACE_NUMBER, CELL_MISMATCH},
        {"1.5", &unknown, PLACE_INTEGER, CELL_MISMATCH},
        {"1,23,456", &unknown, PLACE_NUMBER, CELL_MISMATCH},
        {"12%", &unknown, PLACE_NUMBER, CELL_MISMATCH},
        {"#N/A", &unknown, PLACE_NUMBER, CELL_MISMATCH},
        {"-", &unknown, PLACE_NUMBER, CELL_MISMATCH},
        {"4,00638E+12", &unknown, PLACE_TEXT, CELL_SHORTENED},
        {"4.00638E+12", &unknown, PLACE_NUMBER, CELL_SHORTENED},
        {"1.2E+05", &unknown, PLACE_INTEGER, CELL_SHORTENED},
        {"12", &unknown, PLACE_TEXT | PLACE_INTEGER, CELL_SEVERAL_KINDS},
        {"01/02/2026", &unknown, PLACE_DATE, CELL_NEEDS_DATES},
        {"31/01/2026", &american, PLACE_DATE, CELL_MISMATCH},
        {"31/01/26", &german, PLACE_DATE, CELL_MISMATCH},
        {"2026-02-29", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"2026-01-31 00:00:01", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"01/02/2026 0:00", &unknown, PLACE_DATE, CELL_NEEDS_DATES},
        {"May 2026", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"1 May 26", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"31012026", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"46053", &unknown, PLACE_DATE, CELL_MISMATCH},
        {"2026-01-31", &german, PLACE_TIMESTAMP, CELL_MISMATCH},
        {"2026-01-31 09:30", &unknown, PLACE_TIMESTAMP, CELL_NEEDS_OFFSET},
        {"2026-01-31 09:30Z", &unknown, PLACE_LOCAL_TIMESTAMP, CELL_MISMATCH},
        {"13:00 PM", &unknown, PLACE_TIME, CELL_MISMATCH},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes json = {0};
        enum cell_status status =
            cell_convert(slice_str(cases[i].text), cases[i].kinds, cases[i].notation, &json);
        if (status != cases[i].status)
            fail_msg("%s has the status %d", cases[i].text, status);
        bytes_free(&json);
    }
}

/* The rows, the problems and a closing "$" must contain `expected`. */
static void expect_rows(enum schema_format format, const char *schema_text, const char *csv,
                        const char *expected)
{
    struct schema *schema = NULL;
    struct schema_places places;
    struct sheet sheet;
    struct bytes row = {0}, all = {0};
    struct err err = {0};
    if (schema_compile(format, slice_str(schema_text), NULL, 0, &(struct schema_options){0},
                       &schema, &(struct schema_problem){0}, &err) != 0)
        fail_msg("%s", err.msg);
    schema_places_open(&places, schema, slice_str(schema_text));
    bool is_open = sheet_open(&sheet, slice_str(csv), unknown,
                              (struct sheet_schema){schema_places_find, &places});
    for (enum csv_step step; is_open && (step = sheet_next(&sheet, &row)) != CSV_END;)
        if (step == CSV_ROW)
            bytes_add_slice(&all, bytes_slice(&row));
    bytes_add_slice(&all, bytes_slice(&sheet.problems));
    bytes_add_u8(&all, '$');
    if (!strstr(bytes_cstr(&all), expected))
        fail_msg("%s gives %s", csv, bytes_cstr(&all));
    bytes_free(&row);
    bytes_free(&all);
    sheet_close(&sheet);
    schema_places_close(&places);
    schema_unref(schema);
}

static void test_the_structure_of_a_file(void **state)
{
    static const char *const cases[][2] = {
        {"a\tn\rx,y\t1\r", "{\"a\":\"x,y\",\"n\":1}"},
        {"sep=|\r\na|n\r\n5\" disk|z\r\n", "row 2, column B (n)"},
        {"\"sep=;\"\na;n\n;1", "{\"n\":1}"},
        {"n\n1,5\n", "{\"n\":1.5}"},
        {"\"a\";n\n\"1\r\n2\";1\n\n;\nx;y\n", "{\"a\":\"1\\r\\n2\",\"n\":1}row 5, column B"},
        {"a,n\nx,1.234\n", "{\"a\":\"x\",\"n\":1.234}"},
        {"a,n\nx,1.234\nx,\"1,5\"\n", "row 2, column B (n): \"1.234\" is ambiguous"},
        {"a,n\nx,1.234\nx,\"(1,5)\"\n", "row 2, column B (n): \"1.234\" is ambiguous"},
        {"a,n;l\n", "--separator"},
        {"a,n\n\"x,1\ny,2\n", "row 2, column A (a): begins with a quote"},
        {"a,n\nx,\"1\"2\n", "row 2, column B (n): has text after"},
        {"a,n\nx,1,5\n", "row 2: has 3 cells"},
        {"a,\nx,1\n", "row 2, column B: has a value"},
        {"a,a\n", "column B (a): another column"},
        {"l,l[0]\n", "column B (l[0]): another column"},
        {"l[0],l[2]\n", "without gaps"},
        {"l.2,/l/1,a.b\n2,1,x\n", "{\"l\":[1,2],\"a.b\":\"x\"}"},
        {"l[0],l[1]\n,1\n", "row 2, column A (l[0]): is empty, but a later"},
        {"\r\n", "is empty"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_rows(SCHEMA_JSON,
                    "{\"properties\":{\"a\":{\"type\":\"string\"},\"n\":{\"type\":\"number\"},"
                    "\"a.b\":{\"enum\":[\"x\"]},\"l\":{\"type\":\"array\",\"items\":{\"type\":"
                    "\"integer\"}}}}",
                    cases[i][0], cases[i][1]);
}

#define EXPORT_SCHEMA                                                                              \
    "{\"required\":[\"n\"],\"properties\":{\"a\":{\"type\":\"string\"},\"n\":{\"type\":"           \
    "\"integer\"},"                                                                                \
    "\"is_on\":{\"type\":\"boolean\"},\"l\":{\"type\":\"array\",\"items\":{\"type\":\"string\"}}}" \
    "}"

static void test_what_programs_add_is_left_out(void **state)
{
    static const char *const files[] = {
        ",a,n\n0,x,1\n1,y,2\n",
        "\"\",\"a\",\"n\"\n\"2\",\"x\",1\n\"1\",\"y\",2\n",
        ",Unnamed: 0,a,n\n0,3,x,1\n1,17,y,2\n",
        "  \na;n\nx;1\n \t \n ; \ny;2\n  ",
        "a,n\nx,1,\ny,2,\n",
        "a,n,,\nx,1\ny,2,\n",
        "a|n\nx|1\ny|2\n(2 rows)\n",
        "a,n\n-,---\nx,1\n# more\na,n\n\"y\" ,2\n\\.\n\x1a",
        "Sales, May\n# by a; b, c\n\na;n\nx;1\ny;2\n",
        "A,N,Is On\nx,1,NULL\ny,2,NA\n",
        "a,n,is_on,l\nx,1,\\N,\\N\ny,2,,\n",
    };
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        expect_rows(SCHEMA_JSON, EXPORT_SCHEMA, files[i],
                    "{\"a\":\"x\",\"n\":1}{\"a\":\"y\",\"n\":2}$");
}

static void test_what_may_be_data_is_not_left_out(void **state)
{
    static const char *const cases[][2] = {
        {",n\no-1,1\n", "row 2, column A: has a value"},
        {",n\n4711,1\n4712,2\n", "row 2, column A: has a value"},
        {",n\n5,1\n2,2\n", "row 2, column A: has a value"},
        {"n,a,is_on\n1,x,\n2,Smith, J,\n", "row 3: has 4 cells"},
        {"n,a\n1\n", "row 2: has 1 cell"},
        {"x,1\na,n\ny,2\n", "row 1, column A (x): the contract's schema has no such field"},
        {"a,n,is_on\nNA,1,NA\n", "row 2, column A (a): \"NA\" is ambiguous"},
        {"a,n\nNULL,1\n\\N,2\n", "{\"a\":\"NULL\",\"n\":1}{\"a\":\"\\\\N\",\"n\":2}$"},
        {"a,n,is_on\n\\N,1,\\N\n", "{\"n\":1}$"},
        {"a,n\nx,NULL\n", "row 2, column B (n): is empty"},
        {"a\n  \na\n(1 row)\n", "{\"a\":\"  \"}{\"a\":\"a\"}{\"a\":\"(1 row)\"}$"},
        {"n;l\n1;{x,\"y, \\\"z\"}\n2;{}\n",
         "{\"n\":1,\"l\":[\"x\",\"y, \\\"z\"]}{\"n\":2,\"l\":[]}$"},
        {"n;l\n1;['x', \"it's\"]\n", "{\"n\":1,\"l\":[\"x\",\"it's\"]}$"},
        {"n;l\n1;{x,NULL}\n", "column B (l): \"{x,NULL}\" must be a JSON array"},
        {"n;l\n1;{\"x\": 1}\n", "must be a JSON array"},
        {"n;l\n1;[x]\n", "must be a JSON array"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect_rows(SCHEMA_JSON, EXPORT_SCHEMA, cases[i][0], cases[i][1]);
    expect_rows(SCHEMA_JSON, "{\"properties\":{\"id\":true,\"Id\":true}}", "ID\nx\n",
                "no such field");
}

#define SALES_SCHEMA                                                                               \
    "{\"properties\":{\"id\":{\"type\":\"string\"},\"who\":{\"type\":\"string\"},"                 \
    "\"n\":{\"type\":\"integer\"},\"sum\":{\"type\":\"number\"}}}"

static void test_padding_around_separators_is_left_out(void **state)
{
    static const char *const padded[] = {
        "id, who, n\na, \"b,;c\", 1\nd, , 2\n",   "id; \"who\"; n\na; \"b,;c\"; 1\nd;; 2\n; ; \n",
        "id\t who\t n\na\t b,;c\t 1\nd\t \t 2\n", "id | who  | n\na  | b,;c | 1\nd  |      | 2\n",
        "id,who,n\na, \"b,;c\", 1\nd, , 2\n",     "Sales\n\nid, who, n\na, \"b,;c\", 1\nd, , 2\n",
    };
    (void)state;
    for (size_t i = 0; i < sizeof padded / sizeof *padded; i++)
        expect_rows(SCHEMA_JSON, SALES_SCHEMA, padded[i],
                    "{\"id\":\"a\",\"who\":\"b,;c\",\"n\":1}{\"id\":\"d\",\"n\":2}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id | who\na  | b  \n", "\"who\":\"b\"}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id, who\na, \" b\"\n", "\"who\":\" b\"}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id,who,n\na , b,1\n", "\"a \",\"who\":\" b\",");
}

static void test_a_last_row_of_totals_is_refused(void **state)
{
    static const char *const totals[] = {
        "Total,,6,60.5",
        "SUMME:,,,\"60,50\"",
        ",Grand total,,60.5",
        ",,6,60.5",
        ",,,60.5",
        "Total,,,40",
        "Q1 total,x,9,60.51",
        "All,,6,60.5",
        "Total,,6,60.5\n,,\nPrinted today,,,\n",
        "Total,,6,60.5\nCount,,3,\n",
        "Total,,,60.5\nd,z,1,5\n",
        "Total,3,,",
    };
    static const char *const records[] = {
        "d,Total,1,5", "Total,z,1,5", "d,z,6,60.5",     "d,,1,60.5",       "d,,,60.5",
        ",z,1,60.5",   ",,1,5",       "d,Total Oil,,7", "d,Total Oil,6,7", "d,Dim sum,6,7",
    };
    struct bytes csv = {0};
    const char *rows = "id,who,n,sum\na,x,1,10\nb,y,2,20.5\nc,y,3,30\n";
    (void)state;
    for (size_t i = 0; i < sizeof totals / sizeof *totals; i++) {
        bytes_clear(&csv);
        bytes_printf(&csv, "%s%s", rows, totals[i]);
        expect_rows(SCHEMA_JSON, SALES_SCHEMA, bytes_cstr(&csv), "row 5: looks like a row of tot");
    }
    for (size_t i = 0; i < sizeof records / sizeof *records; i++) {
        bytes_clear(&csv);
        bytes_printf(&csv, "%s%s", rows, records[i]);
        expect_rows(SCHEMA_JSON, SALES_SCHEMA, bytes_cstr(&csv), "}$");
    }
    bytes_free(&csv);
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "n,sum,who\n1,10,a\n2,20,b\n3,30,\n", "30}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id,n\nTotal,3\n", "3}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id,n\nTotal,3\na,1\nb,2\n", "2}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id,n\na,1\nb,2\nTotal,3\n", "row 4: looks like");
    static const char *const sheets[] = {
        "id,n\na,10\nb,-10\nTotal,0\n",
        "id,who\na,x\nb,y\nTotal,2\n",
        "id,who\na,$10.00\nb,$15.50\nTotal,$25.50\n",
        "id,who,n,sum\na,x,2,120.5\nb,y,3,30\nAll,,5,150.5\n",
        "id,n,sum\na,1,10\nb,4,25\nc,2,7\nAll regions,7,42\n",
    };
    for (size_t i = 0; i < sizeof sheets / sizeof *sheets; i++)
        expect_rows(SCHEMA_JSON, SALES_SCHEMA, sheets[i], "looks like a row of totals");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "id,n,sum\na,1,10\nb,2,20\nc,3,30\n", "30}$");
    expect_rows(SCHEMA_JSON, SALES_SCHEMA, "n,who,sum\n1,Tea,4\n2,Rice,5\n3,Dim sum,7\n", "7}$");
}

static void test_the_places_of_each_format(void **state)
{
    (void)state;
    expect_rows(SCHEMA_JSON,
                "{\"$id\":\"https://example.com/a\",\"$ref\":\"b#/$defs/"
                "x%20y\",\"$defs\":{\"b\":{\"$id\":\"b\","
                "\"$defs\":{\"x y\":{\"patternProperties\":{\"^n\":{\"$ref\":\"#/$defs/n\"}},"
                "\"additionalProperties\":{\"type\":\"boolean\"}},\"n\":{\"type\":\"integer\"}}}}}",
                "n1,other\n1,1\n", "{\"n1\":1,\"other\":true}");
    expect_rows(SCHEMA_JSON,
                "{\"oneOf\":[{\"required\":[\"a\"],\"properties\":{\"a\":{\"type\":\"string\"}}},"
                "{\"required\":[\"b\"],\"properties\":{\"b\":{\"const\":2}}}]}",
                "a,b\n,2\nx,\n", "{\"b\":2}{\"a\":\"x\"}");
    expect_rows(SCHEMA_AVRO,
                "{\"type\":\"record\",\"name\":\"R\",\"fields\":[{\"name\":\"next\",\"type\":["
                "\"null\",\"R\"]},"
                "{\"name\":\"s\",\"type\":\"string\"},{\"name\":\"m\",\"type\":{\"type\":\"map\","
                "\"values\":\"int\"}},"
                "{\"name\":\"d\",\"type\":\"int\",\"default\":5}]}",
                "next.s,s,m.x,m.y,d\n,,1,,\n", "{\"next\":null,\"s\":\"\",\"m\":{\"x\":1}}");
    expect_rows(
        SCHEMA_PROTOBUF,
        "syntax = \"proto3\"; import \"google/protobuf/wrappers.proto\"; message M { "
        "google.protobuf.BoolValue is_on = 1; map<string, M> m = 2; repeated uint64 r = 3; }",
        "isOn,m.k.is_on,r\n1,FALSE,[1]\n",
        "{\"isOn\":true,\"m\":{\"k\":{\"is_on\":false}},\"r\":[1]}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cells_with_one_reading),
        cmocka_unit_test(test_cells_that_are_rejected),
        cmocka_unit_test(test_the_structure_of_a_file),
        cmocka_unit_test(test_what_programs_add_is_left_out),
        cmocka_unit_test(test_what_may_be_data_is_not_left_out),
        cmocka_unit_test(test_padding_around_separators_is_left_out),
        cmocka_unit_test(test_a_last_row_of_totals_is_refused),
        cmocka_unit_test(test_the_places_of_each_format),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
