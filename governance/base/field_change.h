/* What a new schema changes for a reader that relies on one field (schema/field_change.h). */
#ifndef BASE_FIELD_CHANGE_H
#define BASE_FIELD_CHANGE_H

#include "base/slice.h"

#include <stdarg.h>
#include <stdio.h>

enum { FIELD_CHANGE_DEPTH_MAX = 100 }; /* of nested types; deeper ones are too complex */

#define FIELD_CHANGE_REMOVED     "is removed or renamed"
#define FIELD_CHANGE_OPTIONAL    "may now be absent"
#define FIELD_CHANGE_TOO_COMPLEX "is too complex to be compared"

struct field_change {
    struct slice pointer; /* input; borrowed */
    bool exists;          /* the older schema describes the field */
    bool is_removed;      /* that is the reason */
    char why[96];         /* a predicate, such as "may now be null"; empty: the reader is safe */
    char part[64];        /* the name of the part or parent of the field that `why` is about */
};

/* What a contract's options mean for the comparison. All false: only the schemas count. */
struct field_conditions {
    bool is_unframed;      /* Avro: the reader decodes the bytes without the writer's schema */
    bool omitted_defaults; /* Avro: writers could omit the fields that have a default */
    bool omits_defaults;   /* Avro: they can afterwards */
    bool ends_constraints; /* Protobuf: Protovalidate's options are no longer enforced */
};

/* Keeps the first reason. Returns false, so that a comparison can return its result. */
__attribute__((format(printf, 3, 4))) static inline bool
field_change_fail(struct field_change *c, struct slice part, const char *fmt, ...)
{
    va_list ap;
    if (c->why[0] != '\0')
        return false;
    va_start(ap, fmt);
    (void)vsnprintf(c->why, sizeof c->why, fmt, ap);
    va_end(ap);
    (void)snprintf(c->part, sizeof c->part, "%.*s", (int)part.n,
                   part.n > 0 ? (const char *)part.p : "");
    return false;
}

static inline bool field_change_fail_removed(struct field_change *c, struct slice part)
{
    c->is_removed |= c->why[0] == '\0';
    return field_change_fail(c, part, FIELD_CHANGE_REMOVED);
}

/* Discards the reason after an alternative has succeeded. */
static inline void field_change_forget(struct field_change *c)
{
    c->why[0] = c->part[0] = '\0';
    c->is_removed = false;
}

#endif
