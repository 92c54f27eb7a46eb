/* Changes that wait for somebody's consent: a call of the admin API, kept until another person
 * agrees to it, refuses it, or its time is over. */
#ifndef CATALOGUE_CHANGES_H
#define CATALOGUE_CHANGES_H

#include "base/slice.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct view;

struct view_change {
    int32_t id;
    struct slice principal; /* who asked */
    struct slice team;      /* whose consent it needs; empty: of anybody else who may do it */
    struct slice summary;   /* what it would do, one thing a line */
    struct slice call;      /* as api_call_encode has it */
    int64_t created_ms, expires_ms;
    uint64_t rev;
};

size_t view_changes_n(const struct view *v);
const struct view_change *view_change_at(const struct view *v, size_t i); /* by id */
const struct view_change *view_change_by_id(const struct view *v, int32_t id);

/* Who agrees, in the request that an accepted change is. */
struct consent {
    int32_t change;         /* 0: the request is nobody's change yet */
    struct slice principal; /* who agrees */
    bool may_all;           /* an administrator */
};

#endif
