/* The rules for findings that no schema decides. A series has, from the oldest record to the
 * newest, whether each differs from what is usual. Internal to the module. */
#ifndef SURVEY_SERIES_H
#define SURVEY_SERIES_H

#include <stdbool.h>
#include <stddef.h>

enum { SERIES_USUAL_MIN = 19 }; /* fewer records say too little about what is usual */

/* Zero-initialize it. */
struct series {
    size_t n, odd_n;
    size_t before_n, after_n; /* usual records before the first odd one, and after the last */
    size_t longest_gap;       /* the most usual records between two odd ones */
};

void series_add(struct series *s, bool is_odd);
/* Did the odd records begin at some time, after many records that were all usual? */
bool series_has_onset(const struct series *s);
/* Are the odd records the oldest ones, as when a field or a format was introduced later? */
bool series_is_history(const struct series *s);

static inline bool is_great_majority(size_t usual_n, size_t others_n)
{
    return usual_n >= SERIES_USUAL_MIN && usual_n >= 9 * others_n;
}

/* Are there odd records, which either are few or have an onset? */
static inline bool series_is_unusual(const struct series *s)
{
    return s->odd_n > 0 && (is_great_majority(s->n - s->odd_n, s->odd_n) || series_has_onset(s));
}

#endif
