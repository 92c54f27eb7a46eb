/* The rules for findings that no schema decides. An outlier is a record that differs from what is
 * usual. The rules look at how many there are, and where they lie between the oldest record and the
 * newest. Internal to the module. */
#ifndef SURVEY_OUTLIERS_H
#define SURVEY_OUTLIERS_H

#include <stdbool.h>
#include <stddef.h>

enum { USUAL_RECORDS_MIN = 19 }; /* fewer records say too little about what is usual */

/* Zero-initialize it, and add every record, the oldest first. */
struct outliers {
    size_t n, outliers_n;     /* all records, and the outliers among them */
    size_t before_n, after_n; /* usual records before the first outlier, and after the last */
    size_t longest_gap;       /* the most usual records between two outliers */
};

void outliers_add(struct outliers *s, bool is_outlier);
/* Did the outliers begin at some time, after many records that were all usual? */
bool outliers_began_later(const struct outliers *s);
/* Are the outliers the oldest records, as when a field or a format was introduced later? */
bool outliers_are_oldest(const struct outliers *s);

static inline bool is_great_majority(size_t usual_n, size_t others_n)
{
    return usual_n >= USUAL_RECORDS_MIN && usual_n >= 9 * others_n;
}

/* Are there outliers, which either are few or began later? */
static inline bool outliers_are_unusual(const struct outliers *s)
{
    return s->outliers_n > 0 &&
           (is_great_majority(s->n - s->outliers_n, s->outliers_n) || outliers_began_later(s));
}

#endif
