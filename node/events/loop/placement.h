/* Chooses the gateway loop that serves a request. */
#ifndef EVENTS_LOOP_PLACEMENT_H
#define EVENTS_LOOP_PLACEMENT_H

#include "events/http/exchange.h"
#include "events/loop/limits.h"

struct loop_loads {
    unsigned loops_n; /* at least 2 */
    unsigned connections[GATEWAY_LOOPS_MAX];
};

struct loop_choice {
    unsigned loop;
    bool is_required; /* no other loop can serve the request */
};

/* The request's connection counts at loop `at`. *stay is kept with the connection and starts at 0:
 * the number of requests before it goes to the least loaded loop. */
struct loop_choice gateway_place(const struct loop_loads *loads, unsigned at, unsigned *stay,
                                 const struct http_request *head);

#endif
