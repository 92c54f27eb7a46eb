/* Makes values that show the conflicts between two Protobuf schemas. */
#ifndef PROTOBUF_COUNTEREXAMPLE_H
#define PROTOBUF_COUNTEREXAMPLE_H

#include "base/generation.h"

struct proto_message;

/* Fills in the zeroed *out with a value of `writer` that `reader` rejects or misreads because of
 * the conflict, which may be NULL and then has none. */
void proto_find_counterexample(const struct proto_message *reader,
                               const struct proto_message *writer,
                               const struct schema_conflict *conflict, struct generation *g,
                               struct counterexample *out);

#endif
