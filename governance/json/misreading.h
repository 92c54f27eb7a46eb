/* What meaning.c finds, and misreading.c makes an example of. Internal to the module. */
#ifndef JSON_MISREADING_H
#define JSON_MISREADING_H

#include "base/generation.h"
#include "json/object_pairs.h"

/* A member of an object or, if `holder` is set, of the object in that member. */
struct member_path {
    struct slice holder, name;
};

/* A member that the two sides read differently. All texts belong to the pairs. */
struct misreading {
    uint32_t pair;
    struct member_path member[2]; /* by side */
    bool is_renamed;              /* otherwise its default differs */
    struct slice absent[2];       /* by side: the JSON that it is read as when it is absent */
};

/* Fills in the zeroed *out. */
void misreading_example(struct object_pairs *pairs, const struct misreading *m,
                        struct generation *g, struct counterexample *out);

#endif
