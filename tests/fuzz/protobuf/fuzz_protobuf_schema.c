/* A schema, a zero byte, a value as JSON. The files that it brings, and what they import, lie in
 * its text. A schema that is taken has a normal form that is its own, and goes together with
 * itself; a value that can be encoded is valid, and comes back the same from its print. */
#include "base/check.h"
#include "protobuf/protobuf.h"
#include "protobuf/text.h"
#include "schema/files.h"

static void both_ways(const struct proto_message *m, struct slice json)
{
    struct proto_scratch *scratch = proto_scratch_new();
    struct bytes value = {0}, text = {0}, again = {0};
    struct schema_problem p = {0};
    if (proto_encode(m, json, &value, &p) != SCHEMA_VALID) {
        ASSERT(p.rule[0] != '\0' && p.message[0] != '\0');
    } else if (proto_judge(m, bytes_slice(&value), scratch, &p, 1, NULL) != SCHEMA_VALID) {
        ASSERT(strcmp(p.rule, "limit") == 0 || strcmp(p.rule, "required") == 0);
    } else if (proto_print(m, bytes_slice(&value), scratch, &text)) {
        ASSERT(proto_encode(m, bytes_slice(&text), &again, &p) == SCHEMA_VALID);
        bytes_clear(&value);
        ASSERT(proto_print(m, bytes_slice(&again), scratch, &value));
        ASSERT(slice_eq(bytes_slice(&value), bytes_slice(&text)));
    }
    bytes_free(&value);
    bytes_free(&text);
    bytes_free(&again);
    proto_scratch_free(scratch);
}

static void forms(struct slice schema)
{
    struct bytes form = {0}, again = {0};
    struct proto_text_error e;
    const struct proto_text t = {.text = schema};
    if (proto_text_read(&t, PROTO_TEXT_NORMAL, &form, &e)) {
        const struct proto_text second = {.text = bytes_slice(&form)};
        ASSERT(proto_text_read(&second, PROTO_TEXT_NORMAL, &again, &e));
        ASSERT(slice_eq(bytes_slice(&form), bytes_slice(&again)));
    }
    bytes_free(&form);
    bytes_free(&again);
}

static bool is_within(struct slice part, struct slice whole)
{
    return part.n == 0 || (part.p >= whole.p && part.p + part.n <= whole.p + whole.n);
}

static void files(struct slice schema)
{
    enum { FILES = 4 };
    struct schema_file file[FILES];
    size_t n = schema_files(schema, file, FILES), imports_n = 0;
    ASSERT(n > 0 && schema_files(schema, NULL, 0) == n);
    for (size_t i = 0; i < n && i < FILES; i++) {
        struct schema_imports imports = {.rest = file[i].text};
        struct slice name;
        ASSERT(is_within(file[i].name, schema) && is_within(file[i].text, schema));
        while (schema_import_next(&imports, &name))
            ASSERT(is_within(name, file[i].text) && ++imports_n <= schema.n);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *zero = size ? memchr(data, 0, size) : NULL;
    size_t n = zero ? (size_t)(zero - data) : size;
    struct proto_message *m = NULL;
    struct schema_problem p = {0};
    struct err err = {0};
    const struct schema_options options = {.no_values = true};
    files(slice_of(data, n));
    if (proto_compile(slice_of(data, n), NULL, 0, &options, &m, &p, &err) != 0) {
        ASSERT(err.msg[0] != '\0' && p.rule[0] != '\0' && p.message[0] != '\0');
        return 0;
    }
    forms(slice_of(data, n));
    struct schema_conflicts found = {0};
    ASSERT(proto_reads(m, m, &found) || found.unknown);
    ASSERT(proto_takes(m, m, &found) || found.unknown);
    if (zero)
        both_ways(m, slice_of(zero + 1, size - n - 1));
    proto_free(m);
    return 0;
}
