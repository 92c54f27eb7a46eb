/* What an Avro schema allows at one place of a value. */
#ifndef AVRO_PLACE_H
#define AVRO_PLACE_H

#include "avro/avro.h"
#include "base/value_place.h"

struct value_place avro_find_place(const struct avro_schema *s, struct place_path path);

/* The type of a field, item or entry. NULL: there is none, several branches of a union have one,
 * or `t` is NULL. */
struct avro_type;
const struct avro_type *avro_part_type(const struct avro_type *t, struct slice step);
const struct avro_type *avro_type_at(const struct avro_schema *s, struct place_path path);

struct avro_branch {
    const struct avro_type *type;
    struct slice name; /* as JSON names it; SLICE_NULL: the converter chooses, and `type` is `t` */
};
/* The branch of the union `t` that has the type of an expression's result. The result's JSON alone
 * may also fit an earlier branch. `t` may be any type, or NULL. */
struct cel_value;
struct avro_branch avro_branch_of(const struct avro_schema *s, const struct avro_type *t,
                                  const struct cel_value *v);

#endif
