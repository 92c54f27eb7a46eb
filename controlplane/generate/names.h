/* Converts arbitrary schema names to valid Python identifiers. */
#ifndef GENERATE_NAMES_H
#define GENERATE_NAMES_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/map.h"

enum name_kind {
    NAME_FIELD,  /* order_id */
    NAME_CLASS,  /* OrderPlaced */
    NAME_MODULE, /* shop_orders; ASCII */
};

/* The names used in one scope, to avoid duplicates. Zero-initialize. */
struct names {
    struct slice *item;
    size_t n, cap;
    struct map taken;
    struct map numbers; /* a name that was wanted again -> the last number appended to it */
};

/* Returns the closest name that is valid, not used by the generated module itself, and free in
 * the scope. */
struct slice name_choose(struct names *scope, enum name_kind kind, struct slice text,
                         struct arena *a);
/* The name is borrowed. */
void names_add(struct names *scope, struct slice name);
bool names_have(const struct names *scope, struct slice name);
/* Returns the name of a class that is alone in its scope. */
struct slice name_of_class(struct slice text, struct arena *a);
void names_free(struct names *scope);

/* Appends text as a Python string literal, including the quotes. */
void python_string(struct slice text, struct bytes *out);
/* Appends text for a docstring: one paragraph, without enclosing quotes, cut at `most` bytes. */
void python_sentence(struct slice text, size_t most, struct bytes *out);

#endif
