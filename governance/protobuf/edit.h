/* Changes one field of a Protobuf value. Fields that the schema lacks are kept. */
#ifndef PROTOBUF_EDIT_H
#define PROTOBUF_EDIT_H

#include "base/value_edit.h"
#include "protobuf/protobuf.h"

/* Appends the changed value. `value` may be any bytes. Returns 0 or ERR_INVALID. */
int proto_edit(const struct proto_message *m, struct slice value, const struct value_edit *edit,
               struct bytes *out, struct err *err);
/* Would one edit undo the other? A field has two names, and a oneof has only one member. */
bool proto_edits_conflict(const struct proto_message *m, const struct value_edit *a,
                          const struct value_edit *b);

#endif
