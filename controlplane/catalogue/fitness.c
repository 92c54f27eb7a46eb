#include "catalogue/fitness.h"

enum { SLOW_ISR_MIN = 2 }; /* slowness alone never leaves a partition with one copy */

enum fitness_rank exclusions_rank(const struct exclusions *e, int32_t node)
{
    for (size_t i = 0; i < e->n; i++)
        if (e->item[i].node == node)
            return e->item[i].rank;
    return FITNESS_FIT;
}

enum fitness_rank exclusions_leader_rank(const struct exclusions *e, int32_t node)
{
    for (size_t i = 0; i < e->n; i++)
        if (e->item[i].node == node)
            return probation_leader_rank(e->item[i].rank, e->item[i].is_full);
    return FITNESS_FIT;
}

bool exclusions_equal(const struct exclusions *a, const struct exclusions *b)
{
    for (size_t i = 0; i < a->n; i++)
        if (exclusions_rank(b, a->item[i].node) != a->item[i].rank ||
            exclusions_leader_rank(b, a->item[i].node) !=
                exclusions_leader_rank(a, a->item[i].node))
            return false;
    return a->n == b->n;
}

bool exclusions_keep_out(const struct exclusions *e, int32_t node, const int32_t *isr,
                         int32_t isr_n, int32_t min_insync)
{
    enum fitness_rank rank = exclusions_rank(e, node);
    int32_t better = 0;
    if (rank == FITNESS_FIT)
        return false;
    for (int32_t i = 0; i < isr_n; i++)
        better += exclusions_rank(e, isr[i]) < rank;
    return better >= min_insync && better >= (rank == FITNESS_HUNG ? 1 : SLOW_ISR_MIN);
}

static uint32_t recent_bits(const struct recent_seconds *r, int64_t now_ms)
{
    int64_t passed_s = now_ms / 1000 - r->last_s;
    if (passed_s < 0 || passed_s >= RECENT_SECONDS)
        return 0;
    return r->bits << passed_s & ((1U << RECENT_SECONDS) - 1);
}

void recent_seconds_mark(struct recent_seconds *r, int64_t now_ms)
{
    r->bits = recent_bits(r, now_ms) | 1;
    r->last_s = now_ms / 1000;
}

uint32_t recent_seconds_count(const struct recent_seconds *r, int64_t now_ms)
{
    return (uint32_t)__builtin_popcount(recent_bits(r, now_ms));
}
