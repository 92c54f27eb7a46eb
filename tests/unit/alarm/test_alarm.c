/* Names and subjects of alarms. */
#include "alarm/table.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void raise_sample(enum alarm_cause cause, const char *format, struct alarms *out)
{
    struct bytes text = {0};
    for (const char *f = format; *f; f++) {
        if (*f != '%') {
            bytes_add(&text, f, 1);
            continue;
        }
        f += strcspn(f, "sdu");
        bytes_printf(&text, "%s%zu", *f == 's' ? "voter.x" : "", text.n);
    }
    alarm_add(cause, format, out, bytes_cstr(&text));
    bytes_free(&text);
}

static void test_every_sentence_has_an_alarm_and_loses_its_labels(void **state)
{
    (void)state;
    struct alarms raised = {0};
#define ALARM_TEXT(cause, scope, lead, format) raise_sample(ALARM_##cause, format, &raised);
#include "alarm/rows.h"
    ALARM_RAISE(TIER_DAMAGED, &raised, 1LL, 2LL, 1, "t", 3, "file", "{\"error\":\"(gone)\"}");
    assert_non_null(strstr(raised.item[raised.n - 1].text, "(file: {\"error\":\"(gone)\"})"));
    assert_string_equal(raised.item[raised.n - 1].subject, "\"topic\":\"t\",\"partition\":\"3\"");
    for (size_t i = 0; i < raised.n - 1; i++) {
        assert_null(strchr(raised.item[i].text, '{'));
        assert_non_null(alarm_name(raised.item[i].cause));
    }
    alarms_free(&raised);
}

static void test_an_alarm_is_identified_by_cause_and_subject(void **state)
{
    (void)state;
    struct alarms leader = {0}, coordinator = {0};
    ALARM_RAISE(QUEUE_LOST, &leader, 1, "g", 0, 1, "t");
    ALARM_RAISE(QUEUE_LOST, &coordinator, 1, "g", 0, 1, "t");
    ALARM_RAISE(QUEUE_LOST, &coordinator, 1, "g", 1, 1, "t");
    ALARM_RAISE(QUEUE_AT_RISK, &coordinator, 1, "g", 0, 1, "t");
    alarms_append(&leader, &coordinator);
    assert_int_equal(leader.n, 3);
    assert_string_equal(alarm_name(leader.item[1].cause), "QueueRecordsLost");
    assert_string_equal(alarm_name(leader.item[2].cause), "QueueRecordsAtRisk");
    alarms_free(&leader);
    alarms_free(&coordinator);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_sentence_has_an_alarm_and_loses_its_labels),
        cmocka_unit_test(test_an_alarm_is_identified_by_cause_and_subject),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
