/* Implements schema/cursor.h for this format. */
#ifndef AVRO_CURSOR_H
#define AVRO_CURSOR_H

#include "avro/avro.h"
#include "base/map.h"
#include "cel/value.h"

struct avro_types {
    const struct avro_schema *schema;
    const struct cel_type *root;
    struct map records; /* address of a record's avro_type -> its cel_type */
    bool standard;
};

struct avro_binding;

/* Types and bindings are in the arena, and borrow the schemas. */
void avro_types_init(struct avro_types *t, const struct avro_schema *s, bool standard,
                     struct arena *a);
void avro_types_free(struct avro_types *t); /* also if it is zeroed */
/* Implements schema_types_same_field for field i of record a and field k of record b. */
bool avro_same_field(const struct avro_types *ta, const struct cel_type *a, size_t i,
                     const struct avro_types *tb, const struct cel_type *b, size_t k);
/* Applies the specification's schema resolution once, for all values of the writer. */
const struct avro_binding *avro_bind(const struct avro_types *t, const struct avro_schema *writer,
                                     struct arena *a);

/* `unencoded`: the payload is the content of a value of type bytes, without its length. */
void avro_cursor_open(const struct avro_binding *b, struct slice payload, bool unencoded,
                      struct cel_run *run, struct cel_value *out);

#endif
