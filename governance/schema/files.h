/* A Protobuf schema may embed the files that it imports. Each one follows a line such as "////
 * file common/money.proto" (governance/protobuf/text.h). */
#ifndef SCHEMA_FILES_H
#define SCHEMA_FILES_H

#include "base/slice.h"

#include <stddef.h>

struct schema_file {
    struct slice name, text; /* point into the text; the main file is first and unnamed */
};
/* Returns the number of files and writes the first `max` of them. */
size_t schema_files(struct slice text, struct schema_file *out, size_t max);

/* Is this file built into every node, so that a schema need not embed it? */
bool schema_file_is_known(struct slice name);

/* Iterates over the imports of a .proto text. Initialize with {.rest = text}. */
struct schema_imports {
    struct slice rest;
    bool within; /* inside a statement */
};
bool schema_import_next(struct schema_imports *i, struct slice *name);

#endif
