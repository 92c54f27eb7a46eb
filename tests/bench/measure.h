/* How long a call takes on one core, warm: the fastest of ten slices, since the machine is shared.
 */
#ifndef BENCH_MEASURE_H
#define BENCH_MEASURE_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static inline double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Microseconds of one call. */
static inline double measure(bool (*run)(void *arg), void *arg, double seconds)
{
    enum { SLICES = 10, RUNS = 100 };
    double best = 1e9;
    for (int k = 0; k < SLICES; k++) {
        double start = now_s(), spent;
        unsigned runs = 0;
        do {
            for (int i = 0; i < RUNS; i++, runs++) {
                if (!run(arg)) {
                    fprintf(stderr, "the value is refused\n");
                    exit(2);
                }
            }
            spent = now_s() - start;
        } while (spent < seconds / SLICES);
        best = spent / runs < best ? spent / runs : best;
    }
    return best * 1e6;
}

#endif
