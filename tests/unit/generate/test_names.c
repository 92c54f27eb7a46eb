/* Whatever a schema calls things, Python takes the name, and it reads well where it can. */
#include "generate/names.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void expect(struct names *scope, enum name_kind kind, const char *text, const char *name)
{
    struct arena a;
    arena_init(&a, 0);
    struct slice found = name_choose(scope, kind, slice_str(text), &a);
    assert_string_equal(arena_strdup(&a, found), name);
    scope->item[scope->n - 1] = slice_str(name); /* outlives the arena */
    arena_free(&a);
}

static void test_names(void **state)
{
    struct names fields = {0}, classes = {0}, modules = {0};
    (void)state;
    expect(&fields, NAME_FIELD, "orderId", "order_id");
    expect(&fields, NAME_FIELD, "order-id", "order_id_2");
    expect(&fields, NAME_FIELD, "HTTPServer", "http_server");
    expect(&fields, NAME_FIELD, "class", "class_");
    expect(&fields, NAME_FIELD, "str", "str_");
    expect(&fields, NAME_FIELD, "2nd", "n_2nd");
    expect(&fields, NAME_FIELD,
           "gr\xc3\xb6\xc3\x9f"
           "e",
           "gr\xc3\xb6\xc3\x9f"
           "e");
    expect(&fields, NAME_FIELD, "", "unnamed");
    expect(&fields, NAME_FIELD, "\xff\"\n", "unnamed_2");
    expect(&classes, NAME_CLASS, "order placed", "OrderPlaced");
    expect(&classes, NAME_CLASS, "Any", "Any2");
    expect(&classes, NAME_CLASS, "\xe4\xb8\xad", "T\xe4\xb8\xad");
    expect(&modules, NAME_MODULE, "shop.orders-v1", "shop_orders_v1");
    names_free(&fields);
    names_free(&classes);
    names_free(&modules);
}

static void test_only_chosen_names_are_kept(void **state)
{
    enum { NAMES = 200, NAME_BYTES = 16 };
    struct names scope = {0};
    struct arena a;
    struct slice name = SLICE_NULL;
    (void)state;
    arena_init(&a, 0);
    for (int i = 0; i < NAMES; i++)
        name = name_choose(&scope, NAME_CLASS, SLICE_LIT("data"), &a);
    assert_true(slice_eq_str(name, "Data200"));
    assert_in_range(a.used_bytes, 1, NAMES * NAME_BYTES);
    names_free(&scope);
    arena_free(&a);
}

static void test_texts(void **state)
{
    struct bytes out = {0};
    (void)state;
    python_string(slice_str("a\"\\\n\xf0\x9f\x98\x80"), &out);
    assert_string_equal(bytes_cstr(&out), "\"a\\\"\\\\\\n\\U0001f600\"");
    bytes_clear(&out);
    python_sentence(slice_str(" two\n lines \"\"\" "), 100, &out);
    assert_string_equal(bytes_cstr(&out), "two lines \\\"\\\"\\\"");
    bytes_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_only_chosen_names_are_kept),
        cmocka_unit_test(test_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
