/* The parts of its variables that an expression can depend on. They follow from its text alone. */
#ifndef CEL_PATHS_H
#define CEL_PATHS_H

#include "cel/cel.h"

struct cel_path {
    struct slice variable; /* any name that no loop declares */
    struct slice pointer;  /* a JSON Pointer, in which an asterisk is every item of a loop */
    bool is_test;          /* only its presence or its size counts */
};

typedef void cel_path_seen(void *arg, const struct cel_path *path);

/* The result depends on nothing outside these parts. They may repeat, and their texts are in the
 * arena or in the source. False: the expression has a syntax error. */
bool cel_list_paths(struct slice source, struct arena *a, cel_path_seen *seen, void *arg);

/* The field of a message whose name was most likely meant; empty if none is similar. */
struct slice cel_similar_field(const struct cel_type *message, struct slice name);

#endif
