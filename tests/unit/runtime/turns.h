/* Lets the tests of connections run with network threads too, as many as WRIT_CORES gives. */
#ifndef TEST_TURNS_H
#define TEST_TURNS_H

#include "net/net.h"
#include "threads/cores.h"

#include <stdlib.h>
#include <unistd.h>

static inline unsigned turns_cores(void)
{
    const char *text = getenv("WRIT_CORES");
    return text ? (unsigned)strtoul(text, NULL, 10) : 1;
}

/* One turn of the data thread. With network threads, it then waits until each has had a turn that
 * began with a poll, so that a test can count steps however busy the machine is. */
static inline void turns_take(struct net *n)
{
    for (int k = 0; k < 50 && net_turn(n, !k); k++)
        ;
    if (!cores_loops(turns_cores()))
        return;
    net_close_readers(n, "", 0);
    while (!net_readers_closed(n)) {
        if (!net_flush(n))
            usleep(20);
        net_turn(n, true);
    }
    net_flush(n);
}

#endif
