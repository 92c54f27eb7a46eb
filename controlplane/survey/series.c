#include "survey/series.h"

#include "base/minmax.h"

enum {
    /* Producers that take turns write runs of records, so a run of usual records shows a change
     * only if it is this many times as long as those between the odd records. */
    RUN_FACTOR = 3,
    ONSET_ONE_IN = 10,   /* of all records, at least so many precede an onset */
    HISTORY_ONE_IN = 10, /* during a rollout, at least so many records are still odd */
};

#define ONSET_CHANCE_MAX 1e-6

void series_add(struct series *s, bool is_odd)
{
    s->n++;
    if (!is_odd) {
        ++*(s->odd_n == 0 ? &s->before_n : &s->after_n);
        return;
    }
    s->odd_n++;
    s->longest_gap = max_u64(s->longest_gap, s->after_n);
    s->after_n = 0;
}

bool series_has_onset(const struct series *s)
{
    if (s->before_n < SERIES_USUAL_MIN || s->before_n * ONSET_ONE_IN < s->n ||
        s->before_n < RUN_FACTOR * s->longest_gap)
        return false;
    double chance = 1; /* that a random order has no odd record among those before */
    for (size_t i = 0; i < s->odd_n && chance > ONSET_CHANCE_MAX; i++)
        chance *= (double)(s->n - s->before_n - i) / (double)(s->n - i);
    return chance <= ONSET_CHANCE_MAX;
}

bool series_is_history(const struct series *s)
{
    return s->odd_n > 0 && s->before_n == 0 && s->after_n >= SERIES_USUAL_MIN &&
           s->after_n >= RUN_FACTOR * s->longest_gap &&
           s->n - s->after_n <= HISTORY_ONE_IN * s->odd_n;
}
