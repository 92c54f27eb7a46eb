/* Prints values for programs that know JSON but not the topic's format. */
#ifndef SCHEMA_PLAIN_H
#define SCHEMA_PLAIN_H

#include "schema/schema.h"

/* Like schema_print_indexed, but Avro is in its readable form, with optional
 * values unwrapped, and Protobuf includes zero values. The result can be encoded again. */
bool schema_print_plain(const struct schema *s, struct slice *index, struct slice *payload,
                        struct schema_scratch *scratch, struct bytes *out);
/* Returns a reference to a schema that prints values as this Protobuf message of `s`, or to `s`
 * itself if it has none of that name. */
struct schema *schema_select_type(struct schema *s, struct slice type);

#endif
