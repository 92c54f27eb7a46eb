#include "txn/producer_holders.h"

#include "txn/producer_table.h"
#include "usage/unheld.h"

/* With its entry in the map, its part of the note and the allocator's headers. */
enum { PRODUCER_BYTES = sizeof(struct producer) + 128 };

static int64_t table_limit(const struct txn_producers *t)
{
    return share_limit_within((int64_t)t->config.producers_max);
}

static void count_held(struct txn_producers *t, struct holder *h, int64_t change)
{
    t->held_n += change;
    holder_count(h, USAGE_PRODUCERS, change);
    share_add(t->config.usage->memory, h, change * PRODUCER_BYTES);
    if (t->share)
        share_add(t->share, h, change);
}

/* Most tables stay far below their limit, and need no share. */
static void adjust_share(struct txn_producers *t)
{
    int64_t n = (int64_t)t->by_id.n, limit = table_limit(t);
    if (t->share && (n < limit / 4 || t->held_n == 0)) {
        share_free(t->share);
        t->share = NULL;
    }
    if (!t->share && n >= limit / 2 && t->held_n > 0) {
        t->share = share_new(t->config.usage->account, "producers of a partition", limit);
        for (const struct producer *p = t->oldest; p; p = p->younger)
            if (p->holder)
                share_add(t->share, p->holder, 1);
    }
    if (t->share)
        share_set_limit(t->share, share_limit_beside(limit, n - t->held_n, t->held_n, limit));
}

void producers_set_holder(struct txn_producers *t, struct producer *p, struct holder *h)
{
    if (p->holder)
        count_held(t, p->holder, -1);
    if (h)
        count_held(t, holder_ref(h), 1);
    t->config.usage->unheld_bytes += (int64_t)((h == NULL) - (p->holder == NULL)) * PRODUCER_BYTES;
    holder_unref(p->holder);
    p->holder = h;
    adjust_share(t);
}

void producers_count(struct txn_producers *t, struct producer *p, int64_t change)
{
    if (!t->config.usage)
        return;
    if (change < 0)
        producers_set_holder(t, p, NULL);
    t->config.usage->unheld_bytes += change * PRODUCER_BYTES;
}

struct share *producers_refusing_share(struct txn_producers *t, struct holder *h)
{
    if (!t->config.usage)
        return NULL;
    struct share *refusing = t->share ? share_refuses(t->share, h, 1) : NULL;
    return refusing ? refusing : share_refuses(t->config.usage->memory, h, PRODUCER_BYTES);
}

void txn_resign(struct txn_producers *t)
{
    for (struct producer *p = t->oldest; p && t->held_n > 0; p = p->younger)
        producers_set_holder(t, p, NULL);
}
