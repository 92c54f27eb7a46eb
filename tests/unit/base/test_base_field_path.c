/* The syntax of field paths, and what each set of options selects. */
#include "base/field_path.h"
#include "base/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct selected {
    struct json_doc doc;
    struct bytes text;
};

static void append_selected(void *user, uint32_t node)
{
    struct selected *s = user;
    bytes_printf(&s->text, "%s%.*s", s->text.n ? " " : "", SLICE_FMT(json_verbatim(&s->doc, node)));
}

static void check_selects(unsigned options, bool unwraps, const char *pointer, const char *expected)
{
    static const char value[] = "{\"lines\":[{\"n\":1},{\"n\":2}],\"map\":{\"*\":3,\"a/~\":4},"
                                "\"union\":{\"R\":{\"n\":5,\"m\":[6,[7]]}}}";
    struct selected s = {0};
    assert_int_equal(json_parse(&s.doc, slice_str(value), NULL, NULL), 0);
    field_path_resolve(&(struct field_resolver){.doc = &s.doc,
                                                .options = options,
                                                .unwraps_unions = unwraps,
                                                .found = append_selected,
                                                .user = &s},
                       slice_str(pointer));
    bytes_add_u8(&s.text, 0);
    assert_string_equal((const char *)s.text.p, expected);
    bytes_free(&s.text);
    json_free(&s.doc);
}

static void test_released_meanings(void **state)
{
    (void)state;
    static const struct {
        const char *pointer, *filter, *index, *mask;
    } cases[] = {
        {"/lines/0/n", "1", "1", "1 2"},
        {"/lines/2/n", "", "", "1 2"},
        {"/lines/*/n", "", "1 2", "1 2"},
        {"/lines/n", "", "1 2", "1 2"},
        {"/map/*", "3", "3", "3 4"},
        {"/map/a~1~0", "4", "4", "4"},
        {"/union/R/m", "[6,[7]]", "6 7", "6 7"},
        {"/union/n", "", "", ""},
        {"/map/**", "", "", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        check_selects(FIELD_PATH_AS_FILTER, false, cases[i].pointer, cases[i].filter);
        check_selects(FIELD_PATH_AS_INDEX, false, cases[i].pointer, cases[i].index);
        check_selects(FIELD_PATH_AS_MASK, false, cases[i].pointer, cases[i].mask);
    }
}

static void test_unions_and_subtrees(void **state)
{
    (void)state;
    check_selects(FIELD_PATH_AS_INDEX, true, "/union/n", "5");
    check_selects(FIELD_PATH_AS_INDEX, true, "/union/R/n", "5");
    check_selects(FIELD_PATH_SUBTREE, false, "/union/R/m/**", "[6,[7]]");
    check_selects(FIELD_PATH_SUBTREE, false, "/union/**/n", "");
}

static void test_syntax(void **state)
{
    (void)state;
    uint8_t name[8];
    assert_true(field_path_is_valid(SLICE_LIT("")));
    assert_true(field_path_is_valid(SLICE_LIT("/a~0~1/")));
    assert_false(field_path_is_valid(SLICE_LIT("a")));
    assert_false(field_path_is_valid(SLICE_LIT("/a~")));
    assert_false(field_path_is_valid(SLICE_LIT("/a~2")));
    assert_int_equal(field_path_depth(SLICE_LIT("/a~1/")), 2);
    assert_true(slice_eq_str(field_path_unescape(SLICE_LIT("~01~1"), name), "~1/"));
    assert_null(field_path_unescape(SLICE_LIT("a~"), name).p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_released_meanings),
                                       cmocka_unit_test(test_unions_and_subtrees),
                                       cmocka_unit_test(test_syntax)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
