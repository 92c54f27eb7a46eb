/* The editions that exist, from the list in editions.def. edition.h has what they mean. */
#ifndef POLICY_EDITION_YEARS_H
#define POLICY_EDITION_YEARS_H

#include "policy/editions/editions.def"

#include <stdbool.h>
#include <stdint.h>

#define EDITION_CONSTANT(year) EDITION_##year = (year),

/* The value of an edition is its year. */
enum edition {
    EDITION_NONE,
    EDITIONS(EDITION_CONSTANT, EDITION_CONSTANT) EDITION_END,
    EDITION_LAST = EDITION_END - 1,
};

#define EDITION_TEXT(year)       #year
#define EDITION_COMMA_TEXT(year) ", " #year
/* The years as a string literal, separated by commas. */
#define EDITION_YEARS EDITIONS(EDITION_TEXT, EDITION_COMMA_TEXT)
/* For messages, after "must be". */
#define EDITION_CHOICES EDITION_YEARS " or none"

static inline bool edition_exists(int64_t year)
{
#define EDITION_CASE(listed) case listed:
    switch (year) {
        EDITIONS(EDITION_CASE, EDITION_CASE)
        return true;
    default:
        return false;
    }
#undef EDITION_CASE
}

#endif
