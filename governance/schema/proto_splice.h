/* Edits the text of a Protobuf schema, so that its comments and layout are kept. */
#ifndef SCHEMA_PROTO_SPLICE_H
#define SCHEMA_PROTO_SPLICE_H

#include "base/bytes.h"

/* Appends `text` with the top-level messages and enums of `newer` in place of those that have the
 * same package and name. Further ones of newer's main file, and its imports of built-in files, are
 * added to the file that has the first replacement. Both may embed files (files.h). False: nothing
 * was replaced, and nothing is appended. */
bool proto_splice_definitions(struct slice text, struct slice newer, struct bytes *out);

#endif
