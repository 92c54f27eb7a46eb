/* The schema header of a record that also has a prefix. */
#ifndef POLICY_SCHEMA_HEADER_H
#define POLICY_SCHEMA_HEADER_H

#include "policy/judge.h"

/* Does the header name another schema than the prefix, which names `schema`? Confluent's
 * deserializers would decode the record with that other schema. */
bool schema_header_contradicts(const struct judge_context *ctx, bool is_key, struct slice header,
                               const struct frame *prefix, const struct schema *schema);

#endif
