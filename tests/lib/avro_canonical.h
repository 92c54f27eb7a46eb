/* Shows what the Avro compiler has read, in a form that other implementations also write. */
#ifndef TESTS_AVRO_CANONICAL_H
#define TESTS_AVRO_CANONICAL_H

#include "avro/avro.h"

/* The schema in Parsing Canonical Form; two schemas with equal forms read and write the same. */
void avro_canonical(const struct avro_schema *s, struct bytes *out);

#endif
