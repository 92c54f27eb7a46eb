/* Finds the file that defines a name (an Avro type, the $id of a JSON Schema) near a schema file.
 *
 * The search widens step by step: the file's directory, its subdirectories, then each parent
 * directory with everything below it. It ends at the root of the repository, and never enters the
 * root directory, the home directory or a shared one such as /tmp from below. Hidden directories
 * and those of builds are skipped. */
#ifndef DOCUMENTS_NEARBY_H
#define DOCUMENTS_NEARBY_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/err.h"

struct nearby_item {
    const char *file;
    struct slice name, text;
    unsigned step;
    bool nested; /* in another definition; top-level ones take priority */
};

/* Set the first three members and zero the others. */
struct nearby {
    const char *file;
    const char *const *endings;                        /* file name suffixes; NULL-terminated */
    void (*index)(struct nearby *n, const char *path); /* calls nearby_add for each definition */
    struct arena arena;
    struct nearby_item *item;
    size_t n, cap;
    unsigned steps; /* search steps taken so far */
    size_t entries; /* directory entries seen so far */
    bool ended;
};

/* Copies its arguments. */
void nearby_add(struct nearby *n, const char *path, struct slice name, struct slice text,
                bool nested);
/* *out is the nearest definition, or has no file if there is none; it is valid until nearby_free.
 * ERR_CONFLICT: two equally near files in other directories define it differently. */
int nearby_find(struct nearby *n, struct slice name, struct nearby_item *out, struct err *err);
void nearby_free(struct nearby *n);

#endif
