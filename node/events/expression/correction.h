/* Corrects the values of stored records by assignments of the form POINTER=EXPRESSION, and
 * their headers by header:NAME=EXPRESSION. The
 * expressions see what a selection sees, and all of them see the original record. What no
 * assignment names keeps its bytes. */
#ifndef EVENTS_EXPRESSION_CORRECTION_H
#define EVENTS_EXPRESSION_CORRECTION_H

#include "events/expression/selection.h"

struct corrected {
    struct slice value; /* with the contract's framing; null only if it is unchanged */
    /* The corrected record has none of the original's headers FRAME_VALUE_HEADER. Unless this is
     * SLICE_NULL, it has one with this value. */
    struct slice schema_header;
    const struct wire_record_header *header; /* these replace the original's of the same names */
    size_t headers_n;
};

struct correction; /* one thread at a time may use it */

/* `current` identifies the contract's schema in a frame, and is read only if the contract's values
 * have one. The assignments are copied. NULL: ERR_INVALID, with a message for the user. */
struct correction *correction_new(const struct expression_topic *t,
                                  const struct frame_name *current, const struct slice *assignment,
                                  size_t n, struct err *err);
void correction_free(struct correction *c); /* NULL is allowed */
/* The result has yet to be validated. False: *why is set, as by selection_test. Both are valid
 * until the next call. */
bool correction_make(struct correction *c, const struct expression_record *r, struct corrected *out,
                     const char **why);

/* For a preview, these append a value as one line of JSON, even if it violates its schema. */
void correction_print_original(const struct expression_topic *t, const struct expression_record *r,
                               struct bytes *out);
/* Of the last correction_make, which has succeeded. */
void correction_print_result(struct correction *c, struct bytes *out);

#endif
