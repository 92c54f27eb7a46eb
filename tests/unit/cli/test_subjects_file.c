/* The file of writ erase --subjects, as editors and spreadsheets save it. */
#include "cli/erasure/erasure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* `expected` is the IDs, each followed by a slash, or else the beginning of the error. */
static void check_file(const char *text, const char *expected)
{
    struct subjects_file f = {0};
    struct bytes ids = {0};
    struct err err;
    bytes_add_str(&f.text, text);
    if (subjects_file_parse(&f, "f", &err) != 0) {
        if (expected[0] != 'f' || strncmp(err.msg, expected, strlen(expected)) != 0)
            fail_msg("%s: %s", text, err.msg);
    } else {
        for (size_t i = 0; i < f.n; i++)
            bytes_printf(&ids, "%.*s/", SLICE_FMT(f.id[i]));
        assert_string_equal(bytes_cstr(&ids), expected);
    }
    bytes_free(&ids);
    subjects_file_free(&f);
}

static void test_one_column(void **state)
{
    (void)state;
    check_file("\"c-1\"\r\n\"c-2\"\r\nc-1\r\n", "c-1/c-2/");
    check_file("a,\nb;;\nc\t\t\n,,\n\"\"\n\"d\",\"\", \ne , ", "a/b/c/d/e/");
    check_file("\"a,b\"\n\"\"\"j d\"\"@x\"\nsay\"x\nauth0|7", "a,b/\"j d\"@x/say\"x/auth0|7/");
    check_file("a\u00a0\n\u3000b\u200b\n\" c\u202f\"\n\ufeffd\u00e0\ne\u00a0f",
               "a/b/c/ c\u202f/d\u00e0/e\u00a0f/");
    check_file("\"C1  \"\n\"  \"\nC2  ", "C1/C1  /C2/");
    check_file("=\"007\"\n\"=\"\"008\"\"\"\n'009\n'+49 30\n\"'t Hart\"\n=1",
               "007/008/009/+49 30/'t Hart/=1/");
    check_file("\ufeffsep=;\r\na,b;\r\nsep=,", "a,b/sep=,/");
    check_file("\"sep=|\"\na|", "a/");
}

static void test_doubtful_lines_are_rejected(void **state)
{
    (void)state;
    static const char *const columns[] = {"a\r\nb;2026", "a\n\"b\",\"c\"", "a\nb\tc",
                                          "a\n,b",       "a\n\"j d\"@x",   "sep=|\na|b"};
    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++)
        check_file(columns[i], "f:2: the line seems to have several columns");
    check_file("\"a\nb\"", "f:1: the closing quote");
    check_file("\"a\"\"", "f:1: the closing quote");
    check_file("a\r\r'c-1", "f:3: the line begins with an apostrophe");
    check_file("sep=;\n;\n", "f has no ID");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_one_column),
                                       cmocka_unit_test(test_doubtful_lines_are_rejected)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
