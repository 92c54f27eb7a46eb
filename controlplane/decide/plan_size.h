/* What a full catalogue still accepts (docs/internals/catalogue.md). Internal to the
 * module. */
#ifndef DECIDE_PLAN_SIZE_H
#define DECIDE_PLAN_SIZE_H

#include "decide/plan.h"

/* Which part of the catalogue's room a request may use. Each class has room that the classes before
 * it cannot take. */
enum room_class {
    ROOM_REGISTRY,  /* any client may ask for it */
    ROOM_ORDINARY,  /* contracts, topics and the like */
    ROOM_UPKEEP,    /* erasures, and the work that running topics need */
    ROOM_ENDING,    /* further steps of erasures, which must be able to end */
    ROOM_ACCESS,    /* changes of permissions, which may be revocations */
    ROOM_UNLIMITED, /* it adds only rows whose number has a limit of its own */
};

static inline enum room_class room_class_of_kind(enum request_kind kind)
{
    static const enum room_class classes[REQUEST_KINDS] = {
#define DECIDE(kind, function, size) [REQUEST_##kind] = ROOM_##size,
#define ELSEWHERE(kind, size)        [REQUEST_##kind] = ROOM_##size,
#include "decide/deciders.def"
    };
    return classes[kind];
}

/* Sets the outcome catalogue.full if the plan, whose entry has this size, does not fit. */
void plan_check_size(struct plan *p, size_t entry_bytes);

#endif
