#include "events/loop/placement.h"

#include "events/loop/state.h"

#include <limits.h>

/* The first loop also works for the others, so its share shrinks with their number. */
static unsigned least_loaded(const struct loop_loads *loads)
{
    const unsigned *n = loads->connections;
    unsigned best = 1;
    for (unsigned i = 2; i < loads->loops_n; i++)
        if (n[i] / GATEWAY_LOOP_FILL < n[best] / GATEWAY_LOOP_FILL)
            best = i;
    return n[0] * loads->loops_n <= n[best] ? 0 : best;
}

static bool is_only_connection(const struct loop_loads *loads)
{
    unsigned total = 0;
    for (unsigned i = 0; i < loads->loops_n; i++)
        total += loads->connections[i];
    return total == 1;
}

struct loop_choice gateway_place(const struct loop_loads *loads, unsigned at, unsigned *stay,
                                 const struct http_request *head)
{
    struct slice param[ROUTE_PARAMS_MAX];
    char allowed[64];
    const struct gateway_route *route = routes_find(head, param, allowed);
    if (!route)
        return (struct loop_choice){.loop = at};
    if (route->loop == ON_FIRST_LOOP) {
        *stay = GATEWAY_LOOP_STAY;
        return (struct loop_choice){.loop = 0, .is_required = true};
    }
    unsigned least = least_loaded(loads);
    if (route->loop == ON_TOPIC_LOOP) {
        unsigned home = 1 + (unsigned)(hash_bytes(param[0], 0) % (loads->loops_n - 1));
        if (loads->connections[home] < loads->connections[least] + GATEWAY_LOOP_SPILL) {
            *stay = GATEWAY_LOOP_STAY;
            return (struct loop_choice){.loop = home};
        }
    }
    if (*stay > 0 || is_only_connection(loads)) {
        *stay -= *stay > 0;
        return (struct loop_choice){.loop = at};
    }
    *stay = least == 0 ? 0 : UINT_MAX;
    return (struct loop_choice){.loop = least};
}
