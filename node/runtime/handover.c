/* Passes clients that were accepted by the TLS proxy or on the admin port to the data thread. */
#include "runtime/internal.h"

#include "address/address.h"
#include "address/filter.h"
#include "base/mem.h"
#include "policy/access/caller.h"

#include <stdio.h>
#include <unistd.h>

struct guest {
    struct runtime *rt;
    int fd;
    struct filter *filter;
    struct broker_visitor visitor;
    char peer[ADDRESS_TEXT_BYTES], principal[CALLER_PRINCIPAL_MAX + 1];
    struct caller caller;
};

/* Runs on the data thread. b is NULL if the broker has stopped. */
static void enter(void *arg, struct broker *b)
{
    struct guest *g = arg;
    if (b) {
        net_adopt(g->rt->net, g->fd, g->filter, slice_str(g->peer), &g->visitor);
    } else {
        close(g->fd);
        filter_free(g->filter);
    }
    mem_free(g);
}

void runtime_take_client(struct runtime *rt, int fd, struct filter *filter, struct slice peer,
                         const struct broker_visitor *visitor)
{
    struct guest *g = MEM_NEW(struct guest);
    *g = (struct guest){.rt = rt, .fd = fd, .filter = filter, .visitor = *visitor};
    (void)snprintf(g->peer, sizeof g->peer, "%.*s", SLICE_FMT(peer));
    (void)snprintf(g->principal, sizeof g->principal, "%.*s", SLICE_FMT(visitor->principal));
    g->visitor.principal = *g->principal ? slice_str(g->principal) : SLICE_NULL;
    if (visitor->caller) {
        g->caller = *visitor->caller;
        g->visitor.caller = &g->caller;
    }
    runtime_ask_broker(rt, enter, g);
}
