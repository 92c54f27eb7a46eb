/* How a type of the writer is read as one of the contract. cursor_types.c builds these bindings,
 * and cursor.c uses them. */
#ifndef AVRO_CURSOR_INTERNAL_H
#define AVRO_CURSOR_INTERNAL_H

#include "avro/cursor.h"
#include "avro/internal.h"
#include "cel/lazy.h"

struct avro_bound_field {
    const struct avro_binding *binding; /* NULL: not written, and without a default */
    uint32_t position;                  /* among the writer's fields */
    struct slice fallback;              /* the encoded default, if it is not written */
};

struct avro_binding {
    struct cel_lazy_class lazy; /* a record uses only lazy.cls */
    const struct avro_type *reader, *writer;
    enum cel_kind kind; /* of the result; CEL_ERROR: the types do not resolve */
    bool standard;
    union {
        int digits;                       /* of a time's fraction of a second; 0: it counts days */
        const struct slice *symbol;       /* for each of the writer's; empty: there is none */
        const struct avro_binding **part; /* the writer's branches, or its items */
        const struct avro_bound_field *field; /* for each of the reader's */
    };
    struct avro_binding *pending; /* the next that has yet to be filled in */
};

const uint8_t *avro_skip(const struct avro_type *t, const uint8_t *p); /* a well-formed value */
struct cel_class avro_record_class(const struct cel_type *type);
cel_lazy_next avro_next_item;

#endif
