#include "schema/generator.h"

#include "avro/generate.h"
#include "protobuf/generate.h"
#include "schema/compiled.h"
#include "json/generate.h"

static bool generate_unchecked(const struct schema *s, struct generation *g,
                               struct generated_record *out)
{
    const void *compiled = schema_compiled(s);
    switch (schema_format_of(s)) {
    case SCHEMA_JSON:
    case SCHEMA_MSGPACK:
        return json_generate(compiled, g, &out->json) &&
               schema_encode(s, bytes_slice(&out->json), &out->payload, NULL) == SCHEMA_VALID;
    case SCHEMA_AVRO:
        return avro_generate(compiled, g, &out->payload);
    case SCHEMA_PROTOBUF:
        return compiled && proto_generate(compiled, g, &out->payload);
    case SCHEMA_BYTES:
        break;
    }
    return false;
}

static bool generate_checked(const struct schema *s, struct generation g,
                             struct schema_scratch *scratch, struct generated_record *out)
{
    bytes_clear(&out->json);
    bytes_clear(&out->payload);
    bytes_reserve(&out->payload, 1); /* an empty payload is not null */
    return generate_unchecked(s, &g, out) &&
           schema_validate(s, bytes_slice(&out->payload), scratch, NULL) == SCHEMA_VALID &&
           (out->json.n > 0 || schema_print(s, bytes_slice(&out->payload), scratch, &out->json));
}

bool schema_generate(const struct schema *s, uint64_t seed, uint64_t index,
                     struct schema_scratch *scratch, struct generated_record *out)
{
    struct generation g = generation_of(seed, index), smallest = g;
    smallest.style = GENERATION_SMALLEST;
    return generate_checked(s, g, scratch, out) ||
           (g.style != GENERATION_SMALLEST && generate_checked(s, smallest, scratch, out));
}

void generated_record_free(struct generated_record *record)
{
    bytes_free(&record->payload);
    bytes_free(&record->json);
}
