/* Changes one field of a MessagePack value. */
#ifndef MSGPACK_EDIT_H
#define MSGPACK_EDIT_H

#include "base/bytes.h"
#include "base/value_edit.h"

/* Appends the changed value. `value` must be well-formed. Returns 0 or ERR_INVALID. */
int msgpack_edit(struct slice value, const struct value_edit *edit, struct bytes *out,
                 struct err *err);

#endif
