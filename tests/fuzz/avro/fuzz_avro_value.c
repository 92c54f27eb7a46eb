/* A schema, a zero byte, a binary value: the same verdict twice, a place and a reason for each
 * refusal, and what is valid can be printed. */
#include "avro/avro.h"
#include "base/check.h"

static void run(const struct avro_schema *s, struct slice value)
{
    struct avro_scratch *scratch = avro_scratch_new();
    struct bytes text = {0}, other = {0}, again = {0};
    struct schema_problem p = {0};
    enum schema_verdict verdict = avro_judge(s, value, scratch, &p);
    ASSERT((verdict == SCHEMA_VALID) == (p.rule[0] == '\0'));
    ASSERT(avro_judge(s, value, scratch, NULL) == verdict);
    bool printed = avro_print(s, value, scratch, &text);
    ASSERT(verdict == SCHEMA_VALID || (!printed && text.n == 0));
    /* A map may have a key twice; as JSON it may not. */
    if (printed && avro_encode(s, bytes_slice(&text), &other, &p) == SCHEMA_VALID) {
        if (avro_print(s, bytes_slice(&other), scratch, &again)) {
            ASSERT(slice_eq(bytes_slice(&text), bytes_slice(&again)));
        } else { /* A shorter encoding is allowed fewer steps, as in an array of nulls. */
            ASSERT(avro_judge(s, bytes_slice(&other), scratch, &p) != SCHEMA_VALID);
            ASSERT(strcmp(p.rule, "limit") == 0 && other.n < value.n);
        }
    }
    bytes_free(&text);
    bytes_free(&other);
    bytes_free(&again);
    avro_scratch_free(scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *zero = size ? memchr(data, 0, size) : NULL;
    struct avro_schema *s = NULL;
    if (zero == NULL ||
        avro_compile(slice_of(data, (size_t)(zero - data)), NULL, 0, &s, NULL, NULL) != 0)
        return 0;
    run(s, slice_of(zero + 1, size - (size_t)(zero - data) - 1));
    avro_free(s);
    return 0;
}
