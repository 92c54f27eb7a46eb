/* For this module and protovalidate, which know the formats. */
#ifndef SCHEMA_COMPILED_H
#define SCHEMA_COMPILED_H

#include "schema/schema.h"

/* The result of the format's `compile`; NULL for bytes. */
const void *schema_compiled(const struct schema *s);

#endif
