/* Names that Python takes, whatever a schema calls things. */
#ifndef GENERATE_NAMES_H
#define GENERATE_NAMES_H

#include "base/arena.h"
#include "base/bytes.h"

enum name_kind {
    NAME_FIELD,  /* order_id */
    NAME_CLASS,  /* OrderPlaced */
    NAME_MODULE, /* shop_orders; ASCII */
};

/* Names of one scope, so that none is given twice. Zero-initialise. */
struct names {
    struct slice *item;
    size_t n, cap;
};

/* The nearest name that is legal, is no word that the module itself uses, and is free. */
struct slice name_choose(struct names *scope, enum name_kind kind, struct slice text,
                         struct arena *a);
void names_free(struct names *scope);

/* A text as Python's source has it, with its quotes. */
void python_string(struct slice text, struct bytes *out);
/* For a docstring: one paragraph, without quotes, at most so many bytes. */
void python_sentence(struct slice text, size_t most, struct bytes *out);

#endif
