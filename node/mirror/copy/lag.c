#include "mirror/copy/lag.h"

#include <string.h>

void lag_init(struct lag *l, int64_t now_ms)
{
    *l = (struct lag){.reached_ms = now_ms, .source_end = -1};
}

void lag_forget_ends(struct lag *l)
{
    lag_init(l, l->reached_ms);
}

/* Drops the sample whose neighbours are closest, so that the rest stay evenly spread. */
static void drop_sample(struct lag *l)
{
    int best = 1;
    for (int i = 2; i + 1 < l->pending_n; i++)
        if (l->pending[i + 1].at_ms - l->pending[i - 1].at_ms <
            l->pending[best + 1].at_ms - l->pending[best - 1].at_ms)
            best = i;
    l->pending_n--;
    memmove(&l->pending[best], &l->pending[best + 1],
            (size_t)(l->pending_n - best) * sizeof *l->pending);
}

void lag_observe(struct lag *l, int64_t source_end, int64_t now_ms)
{
    if (source_end > l->source_end) /* a new leader may report less for a moment */
        l->source_end = source_end;
    if (l->pending_n == MIRROR_LAG_SAMPLES)
        drop_sample(l);
    l->pending[l->pending_n].end = l->source_end;
    l->pending[l->pending_n++].at_ms = now_ms;
}

void lag_advance(struct lag *l, int64_t local_end)
{
    int n = 0;
    for (; n < l->pending_n && l->pending[n].end <= local_end; n++) {
        l->reached_ms = l->pending[n].at_ms;
        l->has_reached = true;
    }
    l->pending_n -= n;
    memmove(l->pending, l->pending + n, (size_t)l->pending_n * sizeof *l->pending);
}

/* A Fetch that is waiting would have returned any new record. */
int64_t lag_age_ms(const struct lag *l, int64_t now_ms)
{
    int64_t age_ms = now_ms - l->reached_ms;
    return l->has_reached && l->pending_n == 0 && age_ms < 2 * MIRROR_FETCH_WAIT_MS ? 0 : age_ms;
}
