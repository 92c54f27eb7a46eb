/* The spellings in which writ plan --sample finds a hidden value. */
#include "commands/records/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_copies_are_found_in_other_spellings(void **state)
{
    (void)state;
    static const struct {
        const char *value, *text;
        bool is_found;
    } cases[] = {
        {"Ann Lee", "q=Ann+Lee", true},
        {"Zoë Müller", "ZOË MÜLLER", true},
        {"ЖАННА", "to жанна", true},
        {"Zoë Müller", "q=Zo%C3%8B+M%c3%bcller", true},
        {"a+b@example.org", "next=%2Fu%3Fmail%3Da%252Bb%2540example.org", true},
        {"Zoë Müller", "{\"n\":\"Zo\\u00eb M\\u00FCller\"}", true},
        {"Zoë \"Z\"", "{\"n\":\"[\\\"Zo\\\\u00eb \\\\\\\"Z\\\\\\\"\\\"]\"}", true},
        {"Zoë Müller", "s=%7B%22n%22%3A%22Zo%5Cu00eb+M%5Cu00fcller%22%7D", true},
        {"𠮷田", "\\ud842\\udfb7\\u7530", true},
        {"100%25\\n", "is 100%25\\n", true},
        {"00f067aa0ba902b7", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", true},
        {"Ann", "Annual", false},
        {"Ann Lee", "\\ud842 \\udfb7 %4 %zz \\ud842\\u00 \\", false},
    };
    struct arena a = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct sample_forms forms = sample_forms_of(slice_str(cases[i].text), &a);
        if (sample_forms_contain(&forms, sample_fold(slice_str(cases[i].value), &a)) !=
            cases[i].is_found)
            fail_msg("%s in %s", cases[i].value, cases[i].text);
    }
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_copies_are_found_in_other_spellings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
