#include "backup/undecided.h"

#include <stdio.h>

enum { OPEN_WAIT_MS = 20 * 60000 }; /* longer than transactions may take by default */

int undecided_wait(int64_t *since_ms, const char *topic, size_t partition, int64_t offset,
                   struct err *err)
{
    if (*since_ms == 0) {
        *since_ms = clock_monotonic_ms();
        (void)fprintf(stderr, "%s/%zu: waiting for the transaction that is open at offset %lld.\n",
                      topic, partition, (long long)offset);
    }
    if (clock_monotonic_ms() - *since_ms < OPEN_WAIT_MS)
        return 0;
    return err_set(err, ERR_CONFLICT,
                   "the transaction at offset %lld does not end: abort it (kafka-transactions)",
                   (long long)offset);
}
