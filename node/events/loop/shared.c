#include "events/loop/shared.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "events/loop/state.h"
#include "usage/share.h"

enum { CHANNELS_LEAST = 8, CLIENTS_PER_CHANNEL = 8 };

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

void gateway_tables_open(struct gateway *g)
{
    struct gateway_shared *s = g->shared;
    int64_t channels = CHANNELS_LEAST + g->config.max_connections / CLIENTS_PER_CHANNEL;
    channels = channels < GATEWAY_UPSTREAMS_MAX ? channels : GATEWAY_UPSTREAMS_MAX;
    s->teams.by_principal.seed = g->seed;
    s->account = account_new(g->seed, principal_teams_find, &s->teams);
    s->table[SHARED_CHANNELS] = share_new(s->account, "connections to brokers", channels);
    s->table[SHARED_EXCLUSIVE] = share_new(s->account, "connections to brokers", channels / 2);
    s->table[SHARED_RELAYS] = share_new(s->account, "relayed connections", GATEWAY_RELAYS_MAX);
    share_set_quiet(s->table[SHARED_CHANNELS]); /* idle connections stay open */
    share_set_quiet(s->table[SHARED_EXCLUSIVE]);
}

void gateway_tables_view_changed(struct gateway *g)
{
    gateway_lock(g);
    if (principal_teams_follow(&g->shared->teams, g->view))
        account_regroup(g->shared->account);
    gateway_unlock(g);
}

void gateway_tables_close(struct gateway *g)
{
    for (int i = 0; i < SHARED_TABLES; i++)
        share_free(g->shared->table[i]);
    account_free(g->shared->account);
    principal_teams_free(&g->shared->teams);
}

size_t gateway_table_limit(const struct gateway *g, enum shared_table table)
{
    return (size_t)share_limit(g->shared->table[table]); /* it never changes */
}

bool gateway_table_is_full(const struct gateway *g, enum shared_table table)
{
    gateway_lock(g);
    bool is_full = share_used(g->shared->table[table]) >= share_limit(g->shared->table[table]);
    gateway_unlock(g);
    return is_full;
}

static struct holder *holder_of(const struct gateway *g, const struct caller *c)
{
    return account_client(g->shared->account, caller_principal(c),
                          access_host(slice_str(c->address)));
}

bool gateway_may_hold(const struct gateway *g, enum shared_table table, const struct caller *c)
{
    struct share *s = g->shared->table[table];
    gateway_lock(g);
    struct holder *h = holder_of(g, c);
    bool may = !(c->via == CALLER_SOCKET ? share_refuses_growth(s, 1) : share_refuses(s, h, 1));
    const struct holder *largest = may ? NULL : share_largest(s);
    if (largest)
        log_limit("gateway", share_name(s),
                  table == SHARED_RELAYS ? "a command's connection to another node was closed"
                                         : "a request waits for a free connection",
                  LOG_I("most", share_limit(s)), LOG_S("holder", h->name),
                  LOG_S("largest_holder", largest->name), LOG_S("largest_team", largest->team),
                  LOG_I("largest_holds", share_held(s, largest)));
    holder_unref(h);
    gateway_unlock(g);
    return may;
}

struct holder *gateway_hold(const struct gateway *g, enum shared_table table,
                            const struct caller *c)
{
    gateway_lock(g);
    struct holder *h = holder_of(g, c);
    share_add(g->shared->table[table], h, 1);
    holder_unref(h); /* the share has a reference */
    gateway_unlock(g);
    return h;
}

void gateway_release(const struct gateway *g, enum shared_table table, struct holder *h)
{
    if (!h)
        return;
    gateway_lock(g);
    share_add(g->shared->table[table], h, -1);
    gateway_unlock(g);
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
