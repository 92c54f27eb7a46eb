/* test_queue_sim [COUNT [FIRST_SEED]] */
#include "sim.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { PLANT_SEEDS = 200 };

static uint64_t count = 100, first_seed = 1;

static void test_no_history_violates_an_invariant(void **state)
{
    (void)state;
    struct sim_totals totals = {0};
    planted = PLANT_NONE;
    for (uint64_t seed = first_seed; seed < first_seed + count; seed++) {
        const char *violated = sim_play(seed, &totals);
        if (violated)
            fail_msg("seed %" PRIu64 ": %s", seed, violated);
    }
    print_message("%" PRIu64 " accepted, %" PRIu64 " dead letters, %" PRIu64 " leaders, %" PRIu64
                  " fenced, %" PRIu64 " split saves\n",
                  totals.accepted, totals.dead_letters, totals.opened, totals.fenced,
                  totals.split_saves);
    assert_true(totals.accepted > count && totals.dead_letters > count && totals.opened > count);
    assert_true(count < 100 || (totals.fenced > 0 && totals.split_saves > 0));
}

static void test_an_invariant_reports_each_planted_bug(void **state)
{
    (void)state;
    for (planted = PLANT_NONE + 1; planted < PLANTS; planted++) {
        struct sim_totals totals = {0};
        const char *violated = NULL;
        uint64_t seed = 0;
        while (!violated && seed < PLANT_SEEDS)
            violated = sim_play(++seed, &totals);
        if (!violated)
            fail_msg("plant %d was not found", planted);
        print_message("plant %d, seed %" PRIu64 ": %s\n", planted, seed, violated);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_history_violates_an_invariant),
        cmocka_unit_test(test_an_invariant_reports_each_planted_bug),
    };
    count = argc > 1 ? strtoull(argv[1], NULL, 10) : count;
    first_seed = argc > 2 ? strtoull(argv[2], NULL, 10) : first_seed;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
