/* The index must agree with the linear lookups, in narrow and in wide containers. */
#include "base/json_index.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void write_document(struct bytes *text, unsigned width)
{
    bytes_add_str(text, "{\"a/b~\":1,\"\\u0065scaped\":2,\"\":3,\"twice\":4,\"twice\":5");
    for (unsigned i = 0; i < width; i++)
        bytes_printf(text, ",\"m%u\":{\"x\":[%u,{}]}", i * 7919 % 10007, i);
    bytes_add_str(text, ",\"list\":[null");
    for (unsigned i = 0; i < width; i++)
        bytes_printf(text, ",[%u]", i);
    bytes_add_str(text, "]}");
}

static void check_node(struct json_index *x, uint32_t node)
{
    struct bytes pointer = {0};
    json_pointer(x->doc, node, &pointer);
    assert_int_equal(json_index_at(x, 0, bytes_slice(&pointer)),
                     json_at(x->doc, 0, bytes_slice(&pointer)));
    if (!x->doc->node[node].is_name) {
        struct bytes indexed = {0};
        json_index_pointer(x, node, &indexed);
        assert_string_equal(bytes_cstr(&indexed), bytes_cstr(&pointer));
        bytes_free(&indexed);
    }
    bytes_free(&pointer);
    uint32_t at = 0;
    while (at != node && at != JSON_NONE) {
        assert_true(at < node && node < x->doc->node[at].next);
        at = json_index_child_around(x, at, node);
    }
    assert_int_equal(at, x->doc->node[node].is_name ? JSON_NONE : node);
}

static void test_lookups(void **state)
{
    static const char *const pointers[] = {
        "/absent",  "/a~1b~0",  "/a~1b~",   "/a/b~0", "/escaped", "/",        "//",        "/twice",
        "/list/01", "/list/-1", "/list/+1", "/list/", "/list/40", "/list/41", "/list/0/0", "list"};
    (void)state;
    for (unsigned width = 0; width <= 40; width += 4) {
        struct bytes text = {0};
        struct json_doc doc = {0};
        struct arena a = {0};
        write_document(&text, width);
        const struct json_limits limits = {.allow_duplicates = true};
        assert_int_equal(json_parse(&doc, bytes_slice(&text), &limits, NULL), 0);
        struct json_index x = {.doc = &doc, .arena = &a};
        for (uint32_t node = 0; node < doc.n; node++)
            check_node(&x, node);
        for (size_t i = 0; i < sizeof pointers / sizeof *pointers; i++)
            assert_int_equal(json_index_at(&x, 0, slice_str(pointers[i])),
                             json_at(&doc, 0, slice_str(pointers[i])));
        assert_int_equal(json_index_member(&x, json_get(&doc, 0, "list"), SLICE_LIT("0")),
                         JSON_NONE);
        assert_int_equal(json_index_member(&x, JSON_NONE, SLICE_LIT("x")), JSON_NONE);
        arena_free(&a);
        json_free(&doc);
        bytes_free(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_lookups)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
