/* What follows from the text of an expression or of an assignment, POINTER=EXPRESSION, alone. */
#ifndef POLICY_EXPRESSION_ASSIGNMENT_H
#define POLICY_EXPRESSION_ASSIGNMENT_H

#include "base/arena.h"
#include "base/err.h"

enum { ASSIGNMENTS_MAX = 64, EXPRESSION_SALT_BYTES = 16 };

struct assignment {
    struct slice pointer; /* into the value; empty: the whole value */
    struct slice header;  /* "header:NAME" sets this header instead; else SLICE_NULL */
    struct slice expression;
};

/* *out borrows from the text. Returns 0, or ERR_INVALID with a message for the user. */
int assignment_parse(struct slice text, struct assignment *out, struct err *err);

/* Calls `seen` for each part of the record on which the expression can depend. Parts are named as
 * in personal.fields: "value", "/POINTER", "key", "key/POINTER" or "header:NAME". The reason is
 * named by its headers, and "header:*" stands for all headers. The texts are in the arena. False:
 * the expression has a syntax error. */
typedef void expression_item_seen(void *arg, struct slice item);
bool expression_list_items(struct slice expression, struct arena *a, expression_item_seen *seen,
                           void *arg);

/* The expression without its comments, and with "#" and a salted digest in place of each string,
 * bytes or number. From a syntax error on, the rest is one digest. The result is in the arena. */
struct slice expression_with_digests(struct slice expression,
                                     const uint8_t salt[EXPRESSION_SALT_BYTES], struct arena *a);
/* The same for the steps of a pointer that `root` does not declare, such as the keys of a map. */
struct cel_type;
struct slice pointer_with_digests(const struct cel_type *root, struct slice pointer,
                                  const uint8_t salt[EXPRESSION_SALT_BYTES], struct arena *a);

#endif
