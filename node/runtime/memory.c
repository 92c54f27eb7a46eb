#include "runtime/memory.h"

#include "base/mem.h"
#include "broker/budgets.h"
#include "runtime/internal.h"

struct memory_change {
    struct runtime *rt;
    struct memory_plan plan;
};

/* On the data thread; b NULL: it has ended. */
static void apply_memory(void *arg, struct broker *b)
{
    struct memory_change *c = arg;
    if (b) {
        c->rt->budget.limit_bytes = (uint64_t)c->plan.requests_bytes;
        pool_set_memory(c->rt->pool, &c->plan);
        broker_set_memory(b, &c->plan);
    }
    mem_free(c);
}

void runtime_set_memory(struct runtime *rt, const struct memory_plan *plan)
{
    struct memory_change *c = MEM_NEW(struct memory_change);
    *c = (struct memory_change){rt, *plan};
    runtime_ask_broker(rt, apply_memory, c);
}
