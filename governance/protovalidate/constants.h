/* Immutable copies of option values. Programs keep them as the constants `rules` and `rule`, which
 * a cursor cannot be, because it changes when it is read. */
#ifndef PROTOVALIDATE_CONSTANTS_H
#define PROTOVALIDATE_CONSTANTS_H

#include "base/map.h"
#include "cel/value.h"

struct pv_constants {
    struct arena *arena; /* owns the copies */
    struct cel_run run;  /* for the cursors */
    struct map classes;  /* by the address of a message's type */
};

/* A field that is set. */
struct pv_member {
    const struct cel_field *field;
    struct cel_value value;
};

/* The result is incomplete if the run's budget is exhausted. */
struct cel_value pv_constant_read(struct pv_constants *c, const struct cel_type *message,
                                  struct slice encoded);

/* The schema defines the options, so these accept a constant of any kind, and NULL. */
size_t pv_members(const struct cel_value *message, const struct pv_member **out);
/* NULL unless the field is set and has this kind. */
const struct cel_value *pv_member(const struct cel_value *message, const char *name,
                                  enum cel_kind kind);
bool pv_flag(const struct cel_value *message, const char *name);
struct slice pv_text(const struct cel_value *message, const char *name);
size_t pv_items(const struct cel_value *message, const char *name, const struct cel_value **out);

#endif
