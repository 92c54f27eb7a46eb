/* Each input is given in pieces of every size. */
#include "commands/records/send_input.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MARK "\xef\xbb\xbf"
#define EXPECT(option, text, values)                                                               \
    expect_values((struct value_input){option}, SLICE_LIT(text), values)

static void expect_values(struct value_input options, struct slice text, const char *values)
{
    for (size_t size = 1; size <= text.n; size++) {
        struct value_input in = options;
        struct bytes found = {0};
        bool ok = true;
        for (struct slice rest = text, value; ok && !in.ended;) {
            size_t n = rest.n < size ? rest.n : size;
            ok = value_input_add(&in, slice_of(rest.p, n), NULL) == 0;
            rest = slice_from(rest, n);
            while (ok && (value = value_input_next(&in, false)).p)
                bytes_printf(&found, "%d<%.*s>", (int)in.number, SLICE_FMT(value));
        }
        assert_string_equal(ok ? bytes_cstr(&found) : "rejected", values);
        bytes_free(&found);
        value_input_free(&in);
    }
}

static void marks_select_the_encoding(void **state)
{
    (void)state;
    EXPECT(.is_json = true, MARK "1\r\n\r\n" MARK "2", "1<1>3<2>");
    EXPECT(0, MARK "{\r\n}\r\n" MARK "{\n}", "1<{\r\n}\r\n>2<{\n}>");
    EXPECT(.raw = true, MARK "1", "1<" MARK "1>");
    EXPECT(.whole = true, MARK "1\n2", "1<" MARK "1\n2>");
    EXPECT(0, "\xff\xfex\0\n\0\x3d\xd8\0\xde", "1<x>2<\xf0\x9f\x98\x80>");
    EXPECT(0, "\xfe\xff\0x", "1<x>");
    EXPECT(0, "\xfe\xff\xd8\x3d", "rejected");
    EXPECT(.raw = true, "\xfe\xff\xd8\x3d", "1<\xfe\xff\xd8\x3d>");
    EXPECT(.whole = true, "\xfe\xff\xd8\x3d", "1<\xfe\xff\xd8\x3d>");
    EXPECT(0, "a\nK\xfc-che\n", "rejected");
    EXPECT(0, "\xe2\x82\xac\n\xf0\x9f\x98\x80", "1<\xe2\x82\xac>2<\xf0\x9f\x98\x80>");
    EXPECT(0, "a\xe2\x82", "rejected");
    EXPECT(0, "x\0\n\0", "rejected");
    EXPECT(.is_json = true, "\xfe\xff\xd8\x3d", "rejected");
    EXPECT(0, "\xfe\xff\0\n\xd8\x3d", "rejected");
    EXPECT(0, "\xff\xfe\0\0x\0\0\0\n\0\0\0", "1<x>");
}

static void values_are_found_as_jq_prints_them(void **state)
{
    (void)state;
    EXPECT(0, "[\n 1\n]\n\n{}\nnull\n{\n x\n}\n7",
           "1<[\n 1\n]\n\n>2<{}\n>3<null\n>4<{\n x\n}\n>5<7>");
    EXPECT(0, "[\n{\n},\n{\n}\n]\n", "1<[\n{\n},\n{\n}\n]\n>");
    EXPECT(.is_json = true, "{}\n[\n 1\n]\n{\n2\n", "1<{}>2<[\n 1\n]>5<{>6<2>");
    EXPECT(0, "{\n}{\n}" MARK "[\n]{}", "1<{\n}>2<{\n}>3<[\n]>4<{}>");
    EXPECT(0, "{\n}\ntext\n", "1<{\n}\ntext\n>");
    EXPECT(.is_json = true, "{\n \"a\": 1,\n{\n \"b\": 2\n{\n}",
           "1<{\n \"a\": 1,\n>2<{\n \"b\": 2\n>3<{\n}>");
    EXPECT(.is_json = true, "{\n \"a\":\n[\n 1,\n{}]\n}", "1<{\n \"a\":\n[\n 1,\n{}]\n}>");
    EXPECT(.is_json = true, " \n1\n \t\r\n2\n  ", "2<1>4<2>");
    EXPECT(.raw = true, "1\n \n", "1<1>2< >");
    EXPECT(0, "f()\n{\n}\n", "1<f()>2<{>3<}>");
    EXPECT(.raw = true, "{\n}\n{\n}", "1<{\n}\n{\n}>");
}

static void a_value_does_not_wait_for_the_end_of_the_input(void **state)
{
    (void)state;
    struct value_input in = {0};
    assert_int_equal(value_input_add(&in, SLICE_LIT("{\n}\n[\n]\n"), NULL), 0);
    assert_int_equal(value_input_next(&in, false).n, 4);
    assert_null(value_input_next(&in, false).p);
    assert_int_equal(value_input_next(&in, true).n, 4);
    assert_int_equal(value_input_add(&in, SLICE_LIT(" \n"), NULL), 0);
    assert_int_equal(value_input_add(&in, SLICE_NULL, NULL), 0);
    assert_null(value_input_next(&in, true).p);
    value_input_free(&in);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_select_the_encoding),
        cmocka_unit_test(values_are_found_as_jq_prints_them),
        cmocka_unit_test(a_value_does_not_wait_for_the_end_of_the_input),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
