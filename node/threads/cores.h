/* How the setting `cores` sizes the pools of event loops. */
#ifndef THREADS_CORES_H
#define THREADS_CORES_H

enum {
    CORES_PARALLEL_FROM =
        4,               /* with fewer, handing work to another thread costs more than it saves */
    CORES_LOOPS_MAX = 8, /* one data thread cannot keep more of them busy */
    CORES_LOOP_DESCRIPTORS = 5, /* epoll, a pipe for signals, and two for wakeups */
};

/* The number of network threads, and of gateway loops. 0: the data thread serves its own sockets,
 * and the gateway has one loop. */
static inline unsigned cores_loops(unsigned cores)
{
    if (cores < CORES_PARALLEL_FROM)
        return 0;
    return cores / 2 < CORES_LOOPS_MAX ? cores / 2 : CORES_LOOPS_MAX;
}

#endif
