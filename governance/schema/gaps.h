/* How a compiled schema checks less than it seems to. */
#ifndef SCHEMA_GAPS_H
#define SCHEMA_GAPS_H

#include "schema/schema.h"
#include "json/gaps.h"
#include "json/mistakes.h"

/* NULL: the schema has no gap of this kind, or is not a JSON Schema. It belongs to the schema. */
const struct json_gap *schema_gap(const struct schema *s, enum json_gap_kind kind);
/* The list belongs to the schema. It is empty if `s` is NULL, or is not a JSON Schema. */
const struct json_mistakes *schema_mistakes(const struct schema *s);

#endif
