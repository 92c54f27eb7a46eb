#include "survey/outliers.h"

#include "base/minmax.h"

enum {
    /* Producers that take turns write runs of records, so a run of usual records shows a change
     * only if it is this many times as long as those between the outliers. */
    RUN_FACTOR = 3,
    EARLIER_ONE_IN = 10, /* of all records, at least so many precede the first outlier */
    ROLLOUT_ONE_IN = 10, /* during a rollout, at least so many records are still outliers */
};

#define CHANCE_MAX 1e-6

void outliers_add(struct outliers *s, bool is_outlier)
{
    s->n++;
    if (!is_outlier) {
        ++*(s->outliers_n == 0 ? &s->before_n : &s->after_n);
        return;
    }
    s->outliers_n++;
    s->longest_gap = max_u64(s->longest_gap, s->after_n);
    s->after_n = 0;
}

bool outliers_began_later(const struct outliers *s)
{
    if (s->before_n < USUAL_RECORDS_MIN || s->before_n * EARLIER_ONE_IN < s->n ||
        s->before_n < RUN_FACTOR * s->longest_gap)
        return false;
    double chance = 1; /* that a random order has no outlier among those before */
    for (size_t i = 0; i < s->outliers_n && chance > CHANCE_MAX; i++)
        chance *= (double)(s->n - s->before_n - i) / (double)(s->n - i);
    return chance <= CHANCE_MAX;
}

bool outliers_are_oldest(const struct outliers *s)
{
    return s->outliers_n > 0 && s->before_n == 0 && s->after_n >= USUAL_RECORDS_MIN &&
           s->after_n >= RUN_FACTOR * s->longest_gap &&
           s->n - s->after_n <= ROLLOUT_ONE_IN * s->outliers_n;
}
