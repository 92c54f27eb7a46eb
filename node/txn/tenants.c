/* What each holder has in one coordinator. A finished ID names its holder by a small index. */
#include "txn/internal.h"

struct tenant *tenant_of(struct txn_coordinator *c, struct slice holder)
{
    struct tenant *t = map_get(&c->tenants, holder);
    if (t)
        return t;
    t = MEM_NEW(struct tenant);
    t->holder = account_holder(c->config.account, holder);
    while (c->tenants_unused < c->tenants_n && c->tenant[c->tenants_unused])
        c->tenants_unused++;
    t->index = c->tenants_unused;
    if (t->index == c->tenants_n) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        MEM_ROOM(c->tenant, c->tenants_n, c->tenants_cap, 8);
        c->tenants_n++;
    }
    c->tenant[t->index] = t;
    map_put(&c->tenants, holder, t);
    return t;
}

void tenant_count(struct txn_coordinator *c, struct tenant *t, int64_t ids, int64_t bytes)
{
    t->ids += ids;
    t->bytes += bytes;
    holder_count(t->holder, USAGE_TRANSACTIONAL_IDS, ids);
    share_add(c->config.memory, t->holder, bytes);
    if (t->ids > 0)
        return;
    ASSERT(t->bytes == 0);
    c->tenant[t->index] = NULL;
    if (t->index < c->tenants_unused)
        c->tenants_unused = t->index;
    map_remove(&c->tenants, t->holder->name);
    holder_unref(t->holder);
    mem_free(t);
}

void tenants_free(struct txn_coordinator *c)
{
    for (size_t i = 0; i < c->tenants_n; i++)
        if (c->tenant[i])
            tenant_count(c, c->tenant[i], -c->tenant[i]->ids, -c->tenant[i]->bytes);
    map_free(&c->tenants);
    mem_free(c->tenant);
}
