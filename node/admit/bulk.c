#include "admit/bulk.h"

#include "base/check.h"
#include "base/minmax.h"

bool bulk_note_batch(struct bulk_holders *h, uint64_t holder, uint64_t now_ns)
{
    if (holder != h->last)
        h->other_until_ns = h->last_until_ns;
    h->last = holder;
    h->last_until_ns = now_ns + BULK_NEIGHBOUR_MS * UINT64_C(1000000);
    return now_ns < h->other_until_ns;
}

/* Returns the processor time since the previous call. */
static uint64_t bulk_earn(struct bulk_pace *p, uint64_t cpu_ns)
{
    ASSERT(cpu_ns >= p->cpu_ns);
    uint64_t used_ns = cpu_ns - p->cpu_ns;
    p->cpu_ns = cpu_ns;
    p->spent_ns -= min_u64(p->spent_ns, used_ns * BULK_YIELD_TIMES);
    return used_ns;
}

void bulk_begin(struct bulk_pace *p, bool has_neighbour, uint64_t backlog_ns, uint64_t cpu_ns)
{
    (void)bulk_earn(p, cpu_ns);
    p->has_neighbour = has_neighbour;
    p->backlog_ns = backlog_ns;
}

bool bulk_must_yield(struct bulk_pace *p, uint64_t cpu_ns)
{
    p->backlog_ns += bulk_earn(p, cpu_ns);
    return p->has_neighbour && p->backlog_ns >= BULK_BACKLOG_NS && p->spent_ns < BULK_CREDIT_MAX_NS;
}

void bulk_note_yield(struct bulk_pace *p, uint64_t waited_ns)
{
    p->spent_ns += waited_ns;
}
