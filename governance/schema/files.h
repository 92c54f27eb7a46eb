/* A Protobuf schema may bring what it imports in its own text: each file behind a line
 * "//// file common/money.proto" (governance/protobuf/text.h). */
#ifndef SCHEMA_FILES_H
#define SCHEMA_FILES_H

#include "base/slice.h"

#include <stddef.h>

struct schema_file {
    struct slice name, text; /* in the whole text; its own has no name, and comes first */
};
/* How many there are; the first `max` of them are written. */
size_t schema_files(struct slice text, struct schema_file *out, size_t max);

/* Does every node know a file of this name, so that nobody has to bring it? */
bool schema_file_is_known(struct slice name);

/* Does it use an edition, or an option that nodes of release 0.2.0 reject? Parses the text. */
bool schema_files_are_newer(struct slice text);

/* What a .proto text imports, one after the other: begin with {.rest = text}. */
struct schema_imports {
    struct slice rest;
    bool within; /* a statement */
};
bool schema_import_next(struct schema_imports *i, struct slice *name);

#endif
