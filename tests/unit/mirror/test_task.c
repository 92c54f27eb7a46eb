/* Which rejections by the catalogue a link repeats before it reports them. */
#include "mirror/task.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static bool is_transient(const char *code, const char *message)
{
    struct result result = {0};
    snprintf(result.reason, sizeof result.reason, "%s", code);
    snprintf(result.message, sizeof result.message, "%s", message);
    return task_result_is_transient(&result);
}

static void test_a_lost_quorum_is_reported_at_once(void **state)
{
    (void)state;
    assert_false(is_transient("controller.unavailable",
                              "there is no controller: a majority of the voters must be running"));
    assert_true(
        is_transient("controller.unavailable", "the controller did not respond: try again"));
    assert_true(is_transient("subject.moved", "the subject or its topic has changed: try again"));
    assert_false(is_transient("limit.subjects", "more than 10 subjects"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_lost_quorum_is_reported_at_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
