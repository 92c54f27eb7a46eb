/* Changes fields of an Avro value, and writes it with another version of its schema. */
#ifndef AVRO_EDIT_H
#define AVRO_EDIT_H

#include "avro/avro.h"
#include "base/value_edit.h"

/* Like avro_judge, but a value may violate its logical type. Cursors can read such a value. */
bool avro_is_well_formed(const struct avro_schema *s, struct slice value,
                         struct avro_scratch *scratch);

struct avro_edits {
    const struct avro_schema *writer, *target; /* may be the same */
    const struct value_edit *item;             /* no path begins with another */
    size_t n;                                  /* at most VALUE_EDITS_MAX */
};

/* Appends the changed value, which must be well-formed under the writer's schema. Fields are
 * resolved as the specification says, except that none is dropped unless it is null or an edit
 * removes it. Returns 0 or ERR_INVALID. */
int avro_edit(const struct avro_edits *edits, struct slice value, struct bytes *out,
              struct err *err);

#endif
