/* Limits of the data thread and the validation pool. Those that an operator can set are in
 * main/conf_table.h. */
#ifndef RUNTIME_LIMITS_H
#define RUNTIME_LIMITS_H

enum {
    TICK_LEAST_MS = 1,
    TICK_MOST_MS = 1000,
    TURN_ROUNDS_MAX = 8,       /* of the data thread's turn before it looks at the world again */
    ROUND_JUDGED_MAX = 16,     /* batches that the data thread validates itself in one round */
    LENT_WRITES_MAX = 16,      /* to segments, which the journal's thread makes before a group */
    LENT_MAX_BYTES = 32 << 10, /* more would delay the sync for longer than a handover does */
    POOL_THREADS_MAX = 64,
    POOL_VERIFY_ABOVE_BYTES = 64 << 10, /* a smaller range is not worth the handover */
    CONNECTIONS_UNCOUNTED = 1024,       /* beside the broker's: being closed, or beyond the limit */
};

#endif
