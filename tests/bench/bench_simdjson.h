/* simdjson's parser, for comparison in bench_validation. */
#ifndef BENCH_SIMDJSON_H
#define BENCH_SIMDJSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BENCH_SIMDJSON_PADDING_BYTES = 64 }; /* must be readable after the text */

/* Builds the document, without copying the text. False if the text is malformed. */
bool bench_simdjson_parse(const uint8_t *text, size_t size_bytes);

#endif
