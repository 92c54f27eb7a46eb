/* What the limited lists of a response leave out: its member "omitted". See "Lists that are cut
 * short" in docs/reference/plan-codes.md. */
#ifndef BASE_OMISSIONS_H
#define BASE_OMISSIONS_H

#include "base/json.h"

/* Beyond this many entries, counts are kept for each code, without a subject. */
enum { OMISSIONS_SUBJECTS_MAX = 20 };

enum omission_kind {
    OMITTED_EXACTLY,    /* the count is that of the items left out */
    OMITTED_AT_LEAST,   /* counting stopped at a limit of its own */
    OMITTED_UNEXAMINED, /* the count is that of the objects that were not searched for items */
    OMISSION_KINDS
};

/* Zero-initialize it. */
struct omissions {
    struct omission *item; /* owned */
    size_t n, cap;
};

/* Both texts are copied, and the subject may be empty. A count of 0 adds nothing. */
void omissions_add(struct omissions *o, enum omission_kind kind, const char *code,
                   struct slice subject, size_t count);
void omissions_append(struct omissions *o, const struct omissions *more);
/* Writes the member, unless nothing was left out. */
void omissions_write(const struct omissions *o, struct json_writer *w);
/* Adds the entries of an object's member, if it has one. */
void omissions_read(struct omissions *o, const struct json_doc *doc, uint32_t object);
/* Appends one line for each entry, as commands print it. */
void omissions_describe(const struct omissions *o, struct bytes *out);
void omissions_free(struct omissions *o);

#endif
