/* Random histories of modern_world.h: test_group_modern FIRST_SEED COUNT. */
#include "modern_world.h"

#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 60;
    struct modern_counts n = {0};
    for (uint64_t seed = first; seed < first + count; seed++)
        modern_world_run(seed, SLICE_NULL, &n);
    (void)printf(
        "%llu times partitions taken, %llu late commits refused, %llu members fenced, %llu "
        "changes to the new protocol and %llu back, %llu failovers, %llu rewrites\n",
        (unsigned long long)n.taken, (unsigned long long)n.late_commits,
        (unsigned long long)n.fenced, (unsigned long long)n.upgrades,
        (unsigned long long)n.downgrades, (unsigned long long)n.failovers,
        (unsigned long long)n.rewrites);
    /* Histories in which nothing happens would prove nothing. */
    return count >= 60 && !(n.late_commits && n.fenced && n.upgrades && n.downgrades && n.rewrites);
}
