/* When a link's problems and lag raise an alarm. */
#include "mirror/monitor.h"

#include "alarm/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static bool rings(struct mirror_monitor *m, struct mirror_topic_report topic, int64_t now_ms)
{
    const struct mirror_report link = {.name = SLICE_LIT("old"), .topic = &topic, .topics_n = 1};
    struct alarms alarms = {0};
    mirror_alarms(m, &(struct mirror_reports){.link = &link, .n = 1}, now_ms, &alarms);
    bool has_alarm = alarms.n > 0;
    alarms_free(&alarms);
    return has_alarm;
}

static void test_only_a_lasting_problem_rings(void **state)
{
    const struct mirror_topic_report sound = {0}, failing = {.problem.code = "link.source"};
    struct mirror_monitor m = {0};
    (void)state;
    assert_false(rings(&m, failing, 100000));
    assert_false(rings(&m, sound, 110000));
    assert_false(rings(&m, failing, 120000));
    assert_true(rings(&m, failing, 130000));
    assert_false(rings(&m, sound, 131000));
}

static void test_a_first_copy_is_silent_until_it_stalls(void **state)
{
    struct mirror_topic_report t = {.lag_records = 1000};
    struct mirror_monitor m = {0};
    (void)state;
    for (; t.lag_ms < 600000; t.lag_ms += 1000, t.lag_records--)
        assert_false(rings(&m, t, t.lag_ms));
    for (; t.lag_ms < 720000; t.lag_ms += 1000)
        (void)rings(&m, t, t.lag_ms);
    assert_true(rings(&m, t, t.lag_ms));
    assert_false(rings(&m, (struct mirror_topic_report){0}, t.lag_ms + 1000));
}

static void test_two_primaries_ring_unless_the_report_is_old(void **state)
{
    const struct view primary = {0};
    struct mirror_report link = {.name = SLICE_LIT("site"), .partner.is_known = true};
    const struct mirror_reports all = {&primary, &link, 1};
    struct mirror_monitor m = {0};
    struct alarms alarms = {0};
    (void)state;
    for (; link.partner.age_ms < 20000; link.partner.age_ms += 1000)
        mirror_alarms(&m, &all, link.partner.age_ms, &alarms);
    assert_int_equal(alarms.n, 0);
    link.partner.age_ms = 0;
    mirror_alarms(&m, &all, 40000, &alarms);
    assert_int_equal(alarms.n, 1);
    assert_int_equal(alarms.item[0].cause, ALARM_SITE_TWO_PRIMARIES);
    alarms_free(&alarms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_lasting_problem_rings),
        cmocka_unit_test(test_a_first_copy_is_silent_until_it_stalls),
        cmocka_unit_test(test_two_primaries_ring_unless_the_report_is_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
