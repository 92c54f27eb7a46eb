/* The annotation in which a schema lists the messages of the AsyncAPI channel that it was made
 * from. It has no effect on validation. It is a JSON array of objects with these members:
 *
 *   name      The message's name.
 *   schema    A reference such as "#/definitions/Order", or the full name of an Avro record or a
 *             Protobuf message. Absent: the whole schema.
 *   headers   An object with the headers whose values are constant. May be absent.
 *
 * JSON Schema has it as a member of the root, Avro as a member of the root or of a union's first
 * object, and Protobuf in a comment on the first line. Users can edit it, so readers must tolerate
 * any JSON. */
#ifndef SCHEMA_MESSAGES_H
#define SCHEMA_MESSAGES_H

#include "base/bytes.h"
#include "schema/schema.h"

#define SCHEMA_MESSAGES "x-writ-messages"
enum { SCHEMA_MESSAGES_MAX = 64 };

/* Returns the part of `text` that is the list, or SLICE_NULL. */
struct slice schema_messages_find(enum schema_format format, struct slice text);
/* Appends the text with this list, which must be one line, in place of any that it had. A schema
 * that has no place for it, such as `true`, is appended unchanged. */
void schema_messages_set(enum schema_format format, struct slice text, struct slice list,
                         struct bytes *out);
/* Does a Protobuf text list its only message under this name? A contract's `type` may then be that
 * name. `root` was compiled from the text. */
struct proto_message;
bool schema_messages_has_alias(struct slice text, const struct proto_message *root,
                               struct slice name);

#endif
