/* Chooses the gateway loop that serves a request. */
#ifndef EVENTS_LOOP_PLACEMENT_H
#define EVENTS_LOOP_PLACEMENT_H

#include "events/http/exchange.h"
#include "events/loop/limits.h"

struct loop_loads {
    unsigned loops_n; /* at least 2 */
    unsigned connections[GATEWAY_LOOPS_MAX];
};

/* The request's connection counts at loop `at`. has_moved: it was on another loop before. */
unsigned gateway_place(const struct loop_loads *loads, unsigned at, bool has_moved,
                       const struct http_request *head);

#endif
