/* Changes to field numbers that may corrupt values, but that the schemas alone cannot tell from
 * harmless ones. */
#ifndef SCHEMA_NUMBERS_H
#define SCHEMA_NUMBERS_H

#include "schema/schema.h"

/* Returns false if a field of `newer` may be an older one with a new name and number, or uses a
 * number that `older` reserves. Always true for formats without field numbers. */
bool schema_keeps_numbers(const struct schema *newer, const struct schema *older,
                          struct schema_conflicts *found);
/* Returns false if a Protobuf reader, although it can decode what `writer` allows, may truncate a
 * number or keep only one value of a list. Always true for other formats. */
bool schema_keeps_values(const struct schema *reader, const struct schema *writer,
                         struct schema_conflicts *found);
/* Does `now` add a field or symbol to its predecessor `was`, with a number that `older` reserves
 * for fields or uses for something else? If so, sets *first. False for formats without numbers. */
bool schema_reuses_number(const struct schema *now, const struct schema *was,
                          const struct schema *older, struct schema_conflict *first);
/* Do Protobuf enums of the same name have the same symbols? schema_likeness compares only those
 * that a field uses. True for other formats. */
bool schema_same_enums(const struct schema *a, const struct schema *b);

#endif
