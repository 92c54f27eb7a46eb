/* Recognizes the schemas under which no payload is expensive. */
#ifndef SCHEMA_LINEAR_H
#define SCHEMA_LINEAR_H

#include "schema/schema.h"

/* True only if the work for any payload, valid or not, is a small multiple of its size. Only JSON
 * is analysed. */
bool schema_is_linear(const struct schema *s);

#endif
