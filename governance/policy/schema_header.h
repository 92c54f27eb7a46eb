/* The schema header of a record that has several, or also a prefix. */
#ifndef POLICY_SCHEMA_HEADER_H
#define POLICY_SCHEMA_HEADER_H

#include "policy/judge.h"

/* The header to validate `data` by. It is the last one, unless the record is handed back and is
 * valid only by the first, as release 0.6.0 may have stored it. */
struct slice schema_header_choose(const struct judge_context *ctx, const struct judge_record *rec,
                                  bool is_key, struct slice data, struct schema_scratch *scratch);

/* Does the header name another schema than the prefix, which names `schema`? Confluent's
 * deserializers would decode the record with that other schema. */
bool schema_header_contradicts(const struct judge_context *ctx, bool is_key, struct slice header,
                               const struct frame *prefix, const struct schema *schema);

#endif
