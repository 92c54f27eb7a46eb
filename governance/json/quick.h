/* The single-pass reader of JSON (plain.h). Internal to the module.
 *
 * Functions take a position in the text and return the position after what they have read, or
 * NULL for no verdict. */
#ifndef JSON_QUICK_H
#define JSON_QUICK_H

#include "json/plain.h"

struct quick {
    const uint8_t *begin, *end;
    struct plain p;
};

/* quick_parts.c */

/* Validates the value at p with the full validator, unless it is one of the rule's literals. */
const uint8_t *quick_defer(struct quick *q, const struct plain_rule *r, const uint8_t *p);

/* Makes the choices and checks the excerpt of the object at p. Returns the rules that its members
 * must satisfy, or NULL if it must be deferred. The object has not been read yet, so the result
 * holds only if it then proves to be well-formed. */
const struct plain_object *quick_resolve(struct quick *q, const struct plain_object *o,
                                         const uint8_t *p);

#endif
