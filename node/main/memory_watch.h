/* Keeps a node within memory-limit. The main thread measures the resident memory, divides the
 * total anew (usage/memory_plan.h), and passes the budgets to the threads that use them. */
#ifndef MAIN_MEMORY_WATCH_H
#define MAIN_MEMORY_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct node;

struct memory_watch {
    _Atomic int64_t total_bytes; /* in force; 0: no limit */
    /* Main thread: when the budgets were last passed on and the heap was last trimmed, and the
     * resident memory at those times. */
    int64_t applied_ms, applied_bytes;
    int64_t trimmed_ms, trimmed_bytes;
    int64_t sockets_ms, sockets_bytes; /* the last look at the kernel's buffers, in a container */
    int64_t container_ms, container_bytes; /* the cgroup's limit as last read; 0: none */
};

/* Returns the time until the next call. */
int memory_watch_step(struct node *n);
int64_t memory_resident_bytes(void); /* 0: unknown */

#endif
