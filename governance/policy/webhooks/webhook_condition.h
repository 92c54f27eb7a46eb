/* A condition of a webhook's `filter.where` or a read's `where`, which has the form POINTER=TEXT.
 */
#ifndef POLICY_WEBHOOK_CONDITION_H
#define POLICY_WEBHOOK_CONDITION_H

#include "base/slice.h"

struct webhook_condition {
    struct slice pointer, text; /* borrowed */
};

/* Returns false if there is no equals sign. */
static inline bool webhook_condition_split(struct slice s, struct webhook_condition *out)
{
    const uint8_t *equals = slice_find(s, '=');
    if (equals == NULL)
        return false;
    out->pointer = slice_of(s.p, (size_t)(equals - s.p));
    out->text = slice_from(s, out->pointer.n + 1);
    return true;
}

/* Is it "/total>=100", "/total = 100", "/total==100", "/total=>100" or the like? Other texts that
 * begin with such a character, such as "<none>" or "~/bin", are values. */
bool webhook_condition_has_other_operator(struct webhook_condition c);

#endif
