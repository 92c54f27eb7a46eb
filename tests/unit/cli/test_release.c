/* Which nodes `writ upgrade` leaves alone. */
#include "cli/upgrade/release.h"

#include "catalogue/features.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define EARLIER "0.3.0~20270101120000.gffffffff"
#define LATER   "0.3.0~20270101120001.g00000000"

static void test_satisfies(void **state)
{
    (void)state;
    static const struct {
        const char *running, *wanted;
        bool exactly, or_later;
    } cases[] = {
        {EARLIER, EARLIER, true, true},
        {EARLIER, LATER, false, false},
        {LATER, EARLIER, false, true},
        {EARLIER, "0.3.0", true, true},
        {"0.2.0", "0.2.0", true, true},
        {"0.2.0", EARLIER, false, false},
        {"0.3.0", EARLIER, false, false},
        {"0.4.0~20280101120000.g00000000", EARLIER, false, false},
        {EARLIER ".dirty12345678", EARLIER, false, false},
        {EARLIER, EARLIER ".dirty12345678", false, false},
        {"0.3.0~0.src0123456789ab", "0.3.0~0.src0123456789ab", true, true},
        {"0.3.0~0.src0123456789ab", EARLIER, false, false},
        {EARLIER, "0.3.0~0.src0123456789ab", false, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct release running, wanted;
        char name[RELEASE_NAME_BYTES];
        assert_true(release_parse(cases[i].running, &running));
        assert_true(release_parse(cases[i].wanted, &wanted));
        assert_string_equal(release_name(&running, name), cases[i].running);
        bool exactly = release_satisfies(&running, &wanted);
        wanted.or_later = true;
        if (exactly != cases[i].exactly ||
            release_satisfies(&running, &wanted) != cases[i].or_later)
            fail_msg("%s runs and %s is wanted", cases[i].running, cases[i].wanted);
    }
}

static void test_words_of_writ_version(void **state)
{
    (void)state;
    static const char *const texts[] = {"0.3.0\n20270101120000.gffffffff",
                                        "0.3.0 20270101120000.gffffffff\n",
                                        "0.3.0\nbuild 20270101120000.gffffffff",
                                        "writ 0.3.0\nbuild 20270101120000.gffffffff\n",
                                        "20270101120000.gffffffff",
                                        "build 20270101120000.gffffffff"};
    struct release earlier, later, wanted;
    assert_true(release_parse(EARLIER, &earlier) && release_parse(LATER, &later));
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (!release_parse(texts[i], &wanted) || !release_satisfies(&earlier, &wanted) ||
            release_satisfies(&later, &wanted))
            fail_msg("%s", texts[i]);
    assert_true(release_parse("0.4.0\n20270101120000.gffffffff", &wanted));
    assert_false(release_satisfies(&earlier, &wanted));
    assert_true(release_parse("0.src0123456789ab", &wanted) && wanted.version[0] == '\0');
    assert_false(release_parse("writ build", &wanted) || release_parse("0.3.0 a b", &wanted));
}

static void test_invalid_names(void **state)
{
    (void)state;
    struct release r;
    char text[RELEASE_PART_BYTES + 3] = {0};
    assert_false(release_parse("", &r));
    assert_false(release_parse("~1", &r));
    assert_false(release_parse("0.3.0~", &r));
    memset(text, '1', sizeof text - 1);
    assert_false(release_parse(text, &r));
    text[1] = '~';
    assert_false(release_parse(text, &r));
}

static void test_the_earliest_release_of_a_live_upgrade(void **state)
{
    (void)state;
    assert_int_equal(RELEASE_LIVE_LEVEL, VIEW_LEVEL_LIVE);
    assert_string_equal(RELEASE_LIVE, level_release(VIEW_LEVEL_LIVE));
    assert_true(release_is_before(&(struct release){.version = "0.6.12"}, RELEASE_LIVE));
    assert_false(release_is_before(&(struct release){.version = "0.7.0"}, RELEASE_LIVE));
    assert_false(release_is_before(&(struct release){.version = "0.10.0"}, RELEASE_LIVE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_satisfies), cmocka_unit_test(test_words_of_writ_version),
        cmocka_unit_test(test_invalid_names),
        cmocka_unit_test(test_the_earliest_release_of_a_live_upgrade)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
