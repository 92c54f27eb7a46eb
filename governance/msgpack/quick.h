/* The single-pass reader of MessagePack (json/plain.h). Internal to the module.
 *
 * Functions take a position in the value and return the position after what they have read, or
 * NULL for no verdict. */
#ifndef MSGPACK_QUICK_H
#define MSGPACK_QUICK_H

#include "msgpack/internal.h"
#include "json/plain.h"

struct quick_reader {
    const uint8_t *end;
    struct reader *reader; /* for deferred values */
    struct plain p;
};

/* quick_parts.c */

/* Validates the value at p with the full validator, unless it is one of the rule's literals. */
const uint8_t *quick_reader_defer(struct quick_reader *q, const struct plain_rule *r,
                                  const uint8_t *p);
/* The case of the map at p, or NULL. It holds only if the map then proves to be well-formed. */
const struct plain_object *quick_reader_choose(struct quick_reader *q, const struct plain_choice *c,
                                               const uint8_t *p);

#endif
