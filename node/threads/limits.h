/* Limits of threads and the log. Those that an operator can set are in main/conf_table.h. */
#ifndef THREADS_LIMITS_H
#define THREADS_LIMITS_H

enum {
    INBOX_MESSAGES_KEPT = 4096, /* memory kept between turns */
    THREAD_NICE = 5,            /* of threads that yield to others */
/* The deepest recursion, at FILL_FRAMES_MAX, takes 500 KiB, and several times that in builds for
 * debugging. A stack below 2 MiB never gets a huge page, so only its used part takes memory. */
#if defined(WRIT_POISON) || !defined(__OPTIMIZE__)
    THREAD_STACK_BYTES = 16 * 1024 * 1024,
#else
    THREAD_STACK_BYTES = 1536 * 1024,
#endif

    LOG_LIMITS = 64,            /* limits whose events are counted separately */
    LOG_LIMIT_LINES = 5,        /* written of each, */
    LOG_LIMIT_EVERY_MS = 60000, /* within this time */
    LOG_LINES_PER_S = 2000,     /* further lines of the second are counted, not written */
    LOG_QUEUE_BYTES = 1 << 20,  /* waiting for an output that is not ready */
    LOG_SLOW_MS = 500,          /* after a write that took longer, lines are queued */
    LOG_SLOW_FOR_MS = 60000,    /* for this time */
};

#endif
