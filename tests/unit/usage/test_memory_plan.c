#include "usage/memory_plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define MIB(n) ((int64_t)(n) << 20)

static const struct memory_settings defaults = {
    .requests = {MIB(128), false}, .compaction = {MIB(128), false}, .request_max_bytes = MIB(32)};

/* What all passing work can take at once. */
static int64_t work_bytes(const struct memory_plan *p)
{
    return p->requests_bytes / 2 * 3 + 3 * p->batch_bytes * p->validations_n +
           4 * (p->replica_fetch_bytes + p->admin_bytes + p->gateway_bytes) + p->sessions_bytes +
           p->decoded_bytes + p->compaction_bytes + p->tier_cache_bytes;
}

static void test_the_budgets_fit_into_what_is_free(void **state)
{
    (void)state;
    for (int64_t total = MIB(1024); total < MIB(1 << 20); total += total / 3) {
        for (int64_t resident = MIB(32); resident < total; resident += total / 50) {
            struct memory_plan p = memory_divide(&defaults, total, resident);
            assert_true(work_bytes(&p) <= p.reserved_bytes || resident + work_bytes(&p) <= total);
            assert_true(p.requests_bytes >= 2 * defaults.request_max_bytes);
            assert_true(p.validations_n >= 1 && p.compaction_bytes >= MIB(1));
        }
    }
}

static void test_state_gets_what_is_really_free(void **state)
{
    (void)state;
    struct memory_plan idle = memory_divide(&defaults, MIB(2048), MIB(30));
    int64_t ceiling = memory_state_ceiling(&idle, 0);
    assert_int_equal(MIB(30) + idle.reserved_bytes + ceiling, MIB(2048));
    assert_true(ceiling > MIB(1024));
    struct memory_plan with_state = memory_divide(&defaults, MIB(2048), MIB(530));
    assert_int_equal(memory_state_ceiling(&with_state, MIB(500)), ceiling);
    struct memory_plan with_catalogue = memory_divide(&defaults, MIB(2048), MIB(230));
    assert_int_equal(memory_state_ceiling(&with_catalogue, 0), ceiling - MIB(200));
    struct memory_plan busy = memory_divide(&defaults, MIB(2048), MIB(1000));
    assert_true(memory_state_ceiling(&busy, 0) > ceiling / 2 - MIB(2));
    struct memory_plan over = memory_divide(&defaults, MIB(2048), MIB(2100));
    assert_true(memory_state_ceiling(&over, MIB(500)) < MIB(500));
}

static void test_given_settings_are_reserved(void **state)
{
    (void)state;
    struct memory_settings s = defaults;
    s.compaction = (struct memory_setting){MIB(300), true};
    s.tier_cache = (struct memory_setting){MIB(200), true};
    int64_t least = memory_least_total(&s);
    struct memory_plan p = memory_divide(&s, least, least);
    assert_true(p.compaction_bytes == MIB(300) && p.tier_cache_bytes == MIB(200));
    assert_true(least > memory_least_total(&defaults) + MIB(500) && p.reserved_bytes < least);
    s.requests = (struct memory_setting){INT64_MAX, true};
    assert_true(memory_least_total(&s) > MIB(1 << 30));
}

static void test_totals(void **state)
{
    (void)state;
    struct memory_settings small = defaults;
    small.request_max_bytes = MIB(4);
    assert_true(memory_least_total(&small) <= MIB(128));
    assert_true(memory_least_total(&defaults) <= MIB(256));
    assert_int_equal(memory_default_total(&defaults, 0), 0);
    assert_int_equal(memory_default_total(&defaults, MIB(2048)), MIB(1536));
    assert_int_equal(memory_default_total(&defaults, MIB(64)), memory_least_total(&defaults));
    struct memory_plan none = memory_divide(&defaults, 0, MIB(5000));
    assert_true(none.requests_bytes == MIB(128) && none.compaction_bytes == MIB(128));
}

static void test_connections_take_a_quarter(void **state)
{
    (void)state;
    struct memory_settings s = defaults;
    assert_int_equal(memory_divide(&s, MIB(512), 0).connections_n, INT64_MAX);
    s.connection_bytes = 64 << 10;
    assert_int_equal(memory_divide(&s, MIB(512), 0).connections_n, 2048);
    assert_int_equal(memory_divide(&s, 0, 0).connections_n, INT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_budgets_fit_into_what_is_free),
        cmocka_unit_test(test_state_gets_what_is_really_free),
        cmocka_unit_test(test_given_settings_are_reserved),
        cmocka_unit_test(test_totals),
        cmocka_unit_test(test_connections_take_a_quarter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
