/* A schema, a zero byte, a value as JSON. A schema that is taken has a canonical form that is taken
 * too and is its own; a value that can be encoded is valid, and comes back the same from its print.
 */
#include "../../lib/avro_canonical.h"
#include "avro/avro.h"
#include "base/check.h"

static void both_ways(const struct avro_schema *s, struct slice json)
{
    struct avro_scratch *scratch = avro_scratch_new();
    struct bytes value = {0}, text = {0}, again = {0};
    struct schema_problem p = {0};
    if (avro_encode(s, json, &value, &p) != SCHEMA_VALID) {
        ASSERT(p.rule[0] != '\0' && p.message[0] != '\0');
    } else if (avro_judge(s, bytes_slice(&value), scratch, &p) != SCHEMA_VALID) {
        ASSERT(strcmp(p.rule, "limit") == 0);
    } else {
        ASSERT(avro_print(s, bytes_slice(&value), scratch, &text));
        ASSERT(avro_encode(s, bytes_slice(&text), &again, &p) == SCHEMA_VALID);
        ASSERT(slice_eq(bytes_slice(&value), bytes_slice(&again)));
    }
    bytes_free(&value);
    bytes_free(&text);
    bytes_free(&again);
    avro_scratch_free(scratch);
}

static void canonical(const struct avro_schema *s)
{
    struct bytes form = {0}, again = {0};
    struct avro_schema *same = NULL;
    avro_canonical(s, &form);
    ASSERT(avro_compile(bytes_slice(&form), NULL, 0, &same, NULL, NULL) == 0);
    avro_canonical(same, &again);
    ASSERT(slice_eq(bytes_slice(&form), bytes_slice(&again)));
    avro_free(same);
    bytes_free(&form);
    bytes_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *zero = size ? memchr(data, 0, size) : NULL;
    size_t n = zero ? (size_t)(zero - data) : size;
    struct avro_schema *s = NULL;
    struct schema_problem p = {0};
    struct err err = {0};
    if (avro_compile(slice_of(data, n), NULL, 0, &s, &p, &err) != 0) {
        ASSERT(err.msg[0] != '\0' && p.rule[0] != '\0' && p.message[0] != '\0');
        return 0;
    }
    canonical(s);
    struct schema_conflicts found = {0};
    ASSERT(avro_reads(s, s, &found) || found.unknown);
    ASSERT(avro_takes(s, s, &found) || found.unknown);
    if (zero)
        both_ways(s, slice_of(zero + 1, size - n - 1));
    avro_free(s);
    return 0;
}
