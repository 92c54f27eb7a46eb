/* Splits the facts about a value into the cases that anyOf, oneOf and if distinguish, and pairs the
 * cases of two versions of a schema. Internal to the module. */
#ifndef JSON_CASES_H
#define JSON_CASES_H

#include "json/compare.h"

enum { VALUE_CASES_MAX = 1024 }; /* more exceed the work limit */

struct value_case {
    struct facts facts;
    uint64_t branches; /* a hash of the chosen branches; 0: there was no choice */
    bool is_paired;    /* for the caller */
};

struct value_cases {
    struct value_case *item; /* owned */
    uint32_t n, cap;
};

/* With the name of a member, only the choices that can affect it or the value's type are split.
 * With SLICE_NULL all are. Impossible cases are left out. */
struct value_cases value_cases_of(struct compare *v, const struct facts *f, struct slice member);
void value_cases_free(struct value_cases *cases);
uint8_t value_cases_types(const struct value_cases *cases);
/* How closely `now` resembles the i-th case of `was`. If no case has the same branches, the highest
 * score marks its new version. */
int64_t value_case_likeness(struct compare *v, const struct value_cases *was, uint32_t i,
                            const struct value_case *now);

#endif
