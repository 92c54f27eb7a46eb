#include <simdjson.h>

extern "C" {
#include "bench_simdjson.h"
}

static_assert(BENCH_SIMDJSON_PADDING_BYTES >= simdjson::SIMDJSON_PADDING, "too little padding");

bool bench_simdjson_parse(const uint8_t *text, size_t size_bytes)
{
    static simdjson::dom::parser parser;
    return parser.parse(text, size_bytes, false).error() == simdjson::SUCCESS;
}
