/* A Protobuf schema with buf.validate options, a zero byte, and a value as JSON. Options that do
 * not compile are reported, and a value that is not valid gets a message. */
#include "base/check.h"
#include "protovalidate/protovalidate.h"

static void count_problem(void *context, bool unsupported, const char *place, const char *message)
{
    (void)unsupported;
    ASSERT(place != NULL && message[0] != '\0');
    ++*(size_t *)context;
}

static void check_value(const struct schema *s, const struct protovalidate *v, struct slice json)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct protovalidate_violation found;
    struct schema_problem problem;
    struct bytes value = {0};
    struct arena a;
    arena_init(&a, 0);
    if (schema_encode(s, json, &value, &problem) == SCHEMA_VALID &&
        schema_validate(s, bytes_slice(&value), scratch, NULL) == SCHEMA_VALID) {
        struct protovalidate_input in = {.payload = bytes_slice(&value)};
        struct cel_run run = cel_run_for(value.n, &a, NULL);
        ASSERT(protovalidate_check(v, &in, &run, &found) == PROTOVALIDATE_VALID ||
               found.message[0]);
    }
    arena_free(&a);
    bytes_free(&value);
    schema_scratch_free(scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct schema_options options = {.type = SLICE_LIT("M")};
    struct slice input = slice_of(data, size);
    const uint8_t *zero = slice_find(input, '\0');
    struct schema *s = NULL;
    size_t problems = 0, n = zero ? (size_t)(zero - data) : 0;
    if (!zero ||
        schema_compile(SCHEMA_PROTOBUF, slice_of(data, n), NULL, 0, &options, &s, NULL, NULL))
        return 0;
    struct protovalidate *v =
        protovalidate_compile(s, &(struct protovalidate_reporter){count_problem, &problems});
    ASSERT((v == NULL) == (problems > 0));
    if (v != NULL) {
        ASSERT(protovalidate_compare(s, s, options.type) == 0);
        check_value(s, v, slice_from(input, n + 1));
    }
    protovalidate_free(v);
    schema_unref(s);
    return 0;
}
