/* Lists of names in messages, below, at and above their limit. */
#include "base/name_summary.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_names_beyond_the_limit_are_counted(void **state)
{
    (void)state;
    static const char *const expected[] = {"a", "a, b", "a, b and 1 more", "a, b and 2 more"};
    struct arena arena;
    arena_init(&arena, 0);
    struct name_summary s = {.arena = &arena, .shown_max = 2};
    assert_string_equal(name_summary_text(&s), "");
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        name_summary_add(&s, slice_of(&"abcd"[i], 1));
        assert_string_equal(name_summary_text(&s), expected[i]);
    }
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_names_beyond_the_limit_are_counted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
