/* Which settings a copy takes over from its source. */
#include "mirror/migrate/settings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* The source's topic has this policy and a limited retention. The copy has been compacted. */
static void expect_changes(const char *policy, const char *expected)
{
    struct wire_describe_configs_response_config there[] = {
        {.name = SLICE_LIT("retention.ms"), .value = SLICE_LIT("60000"), .config_source = 1},
        {.name = SLICE_LIT("cleanup.policy"), .value = slice_str(policy), .config_source = 1},
        {.name = SLICE_LIT("retention.bytes"), .value = SLICE_LIT("1000"), .config_source = 1}};
    struct view_config here = {SLICE_LIT("cleanup.policy"), SLICE_LIT("compact")}, *change;
    const struct wire_describe_configs_response_result source = {.configs = there, .configs_n = 3};
    const struct view_topic local = {.config = &here, .config_n = 1};
    struct arena a;
    const char *text = "";
    arena_init(&a, 0);
    size_t n = mirror_setting_changes(&(struct view){0}, &source, &local, &a, &change);
    for (size_t i = 0; i < n; i++)
        text = arena_printf(&a, "%s%.*s=%.*s ", text, SLICE_FMT(change[i].name),
                            SLICE_FMT(change[i].value));
    assert_string_equal(text, expected);
    arena_free(&a);
}

static void test_an_empty_policy_keeps_everything(void **state)
{
    (void)state;
    expect_changes("compact", "retention.ms=60000 retention.bytes=1000 ");
    expect_changes("", "retention.ms=-1 cleanup.policy=delete retention.bytes=-1 ");
}

static void test_a_limit_waits_until_every_node_enforces_it(void **state)
{
    struct wire_describe_configs_response_config there[] = {
        {.name = SLICE_LIT("max.decompressed.message.bytes"), .value = SLICE_LIT("131072")}};
    const struct wire_describe_configs_response_result source = {.configs = there, .configs_n = 1};
    struct view v = {.level = VIEW_LEVEL_SEVENTH};
    struct view_config *change;
    struct arena a;
    (void)state;
    arena_init(&a, 0);
    assert_int_equal(mirror_setting_changes(&v, &source, NULL, &a, &change), 0);
    v.level = VIEW_LEVEL_EIGHTH;
    assert_int_equal(mirror_setting_changes(&v, &source, NULL, &a, &change), 1);
    assert_true(slice_eq_str(change->value, "131072"));
    there->value = SLICE_LIT("2147483639");
    assert_int_equal(mirror_setting_changes(&v, &source, NULL, &a, &change), 0);
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_empty_policy_keeps_everything),
        cmocka_unit_test(test_a_limit_waits_until_every_node_enforces_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
