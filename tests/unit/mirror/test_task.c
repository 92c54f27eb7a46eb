/* Which rejections by the catalogue a link repeats before it reports them. */
#include "mirror/task.h"

#include "mirror/standby/site_call.h"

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

/* An inspection reads its replies when its own time is over. */
static void test_a_missing_response_is_a_problem(void **state)
{
    struct mirror_problem problem;
    (void)state;
    assert_true(site_reply_problem(&(struct task_reply){0}, &problem));
    assert_string_equal(problem.code, "link.unreachable");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_missing_response_is_a_problem),
                                       cmocka_unit_test(test_a_lost_quorum_is_reported_at_once)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
