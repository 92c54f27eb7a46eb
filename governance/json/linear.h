/* Recognizes the schemas under which no payload is expensive. */
#ifndef JSON_LINEAR_H
#define JSON_LINEAR_H

#include "json/program.h"

/* True only if the work for any payload, valid or not, is a small multiple of its size. */
bool json_program_is_linear(const struct json_program *program);

#endif
