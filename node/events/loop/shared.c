#include "events/loop/shared.h"

#include "base/check.h"
#include "base/mem.h"
#include "events/loop/state.h"

struct gateway_shared *gateway_shared(const struct gateway *g)
{
    return g->shared;
}

struct gateway *gateway_first_loop(const struct gateway *g)
{
    return g->shared->loop[0];
}

void gateway_lock(const struct gateway *g)
{
    if (g->shared->loops_n > 1)
        g->io->loops.lock(g);
}

void gateway_unlock(const struct gateway *g)
{
    if (g->shared->loops_n > 1)
        g->io->loops.unlock(g);
}

struct tally_sums tally_add(const struct gateway *g, struct tally *t, const struct caller *c,
                            int64_t delta)
{
    struct slice principal = caller_principal(c);
    gateway_lock(g);
    size_t *amount = map_get(&t->by_principal, principal);
    struct tally_sums before = {amount ? *amount : 0, t->total};
    ASSERT((int64_t)before.principal + delta >= 0);
    if (delta != 0) {
        if (!amount) {
            amount = MEM_NEW(size_t);
            map_put(&t->by_principal, principal, amount);
        }
        *amount += (size_t)delta;
        t->total += (size_t)delta;
        if (*amount == 0)
            mem_free(map_remove(&t->by_principal, principal));
    }
    gateway_unlock(g);
    return before;
}

void gateway_post(struct gateway *from, struct gateway *to, void (*task)(void *arg), void *arg)
{
    if (from == to)
        task(arg);
    else
        from->io->loops.post(from, to, task, arg);
}

void gateway_expect(struct gateway *g, int delta)
{
    if (g != gateway_first_loop(g))
        g->expected_n += delta;
    ASSERT(g->expected_n >= 0);
}
