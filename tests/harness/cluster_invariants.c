/* The cores check their own invariants with ASSERT. The linker puts these functions before the real
 * ones, so that an assertion that fails during such a check is reported as a broken invariant. Any
 * other failed assertion stays a crash. */
#include "harness/cluster_impl.h"
#include "harness/cluster_plant.h"

#include <stdio.h>
#include <unistd.h>

static bool checking;

WRAPPED(void, broker_check_invariants, const struct broker *b)
{
    checking = true;
    __real_broker_check_invariants(b);
    checking = false;
}

WRAPPED(void, member_check_invariants, const struct member *m)
{
    checking = true;
    __real_member_check_invariants(m);
    checking = false;
}

WRAPPED(void, check_failed, const char *file, int line, const char *expr)
{
    if (!checking)
        __real_check_failed(file, line, expr);
    printf("an invariant of a core does not hold: %s (%s:%d)\n", expr, file, line);
    (void)fflush(stdout);
    _exit(CLUSTER_EXIT_VIOLATED);
}
