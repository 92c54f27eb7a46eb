/* Makes the JSON Schema of a pydantic model say what the model means. pydantic names formats that
 * JSON Schema lacks or defines otherwise, and states no limits for a Decimal that is a string.
 *
 * Each subschema that is changed gets a $comment such as "pydantic: decimal, ge=0". It says what
 * the patterns stand for, to readers and to generate/python/aio/_drift.py. */
#ifndef DRAFT_PYDANTIC_H
#define DRAFT_PYDANTIC_H

#include "draft/source.h"

/* A Python program. With the arguments FILE and CLASS, it prints the schema of that model, with
 * what pydantic's own schemas leave out. */
struct slice draft_pydantic_program(void);

/* Rewrites s->schema, which is a valid JSON Schema, if pydantic has written it and it has such a
 * fault. May set s->repair, s->unchecked, s->ambiguous and s->is_pydantics. */
void draft_pydantic_repair(struct draft_source *s);

#endif
