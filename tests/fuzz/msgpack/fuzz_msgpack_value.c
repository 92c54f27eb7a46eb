/* A schema, a zero byte, a value. The JSON that a value stands for has the same verdict under the
 * same schema for JSON; what is valid can be printed, and its print encoded and valid again. */
#include "base/check.h"
#include "schema/schema.h"

static struct schema *compile(enum schema_format format, struct slice text)
{
    struct schema *s = NULL;
    struct schema_options options = {.check_formats = true};
    return schema_compile(format, text, NULL, 0, &options, &s, NULL, NULL) == 0 ? s : NULL;
}

static void run(const struct schema *s, const struct schema *json, struct slice value)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes text = {0}, again = {0};
    struct schema_problem p = {0};
    enum schema_verdict verdict = schema_validate(s, value, scratch, &p);
    ASSERT((verdict == SCHEMA_VALID) == (p.rule[0] == '\0'));
    ASSERT(schema_validate(s, value, scratch, NULL) == verdict);
    ASSERT(schema_print(s, value, scratch, &text) == (verdict != SCHEMA_MALFORMED));
    if (verdict != SCHEMA_MALFORMED && strcmp(p.rule, "limit") != 0) {
        ASSERT(schema_validate(json, bytes_slice(&text), scratch, &p) == verdict);
        if (schema_encode(s, bytes_slice(&text), &again, &p) == SCHEMA_VALID)
            ASSERT(schema_validate(s, bytes_slice(&again), scratch, &p) == verdict);
    }
    bytes_free(&text);
    bytes_free(&again);
    schema_scratch_free(scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *zero = size ? memchr(data, 0, size) : NULL;
    if (zero == NULL)
        return 0;
    struct slice text = slice_of(data, (size_t)(zero - data));
    struct schema *s = compile(SCHEMA_MSGPACK, text), *json = compile(SCHEMA_JSON, text);
    ASSERT((s == NULL) == (json == NULL));
    if (s != NULL)
        run(s, json, slice_of(zero + 1, size - text.n - 1));
    schema_unref(s);
    schema_unref(json);
    return 0;
}
