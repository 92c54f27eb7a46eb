/* Makes values from compiled Protobuf schemas (docs/internals/validation.md). */
#ifndef PROTOBUF_GENERATE_H
#define PROTOBUF_GENERATE_H

#include "base/generation.h"

struct proto_message;

/* Appends a value in the binary encoding, which the caller validates. False: none was found. */
bool proto_generate(const struct proto_message *m, struct generation *g, struct bytes *out);

#endif
