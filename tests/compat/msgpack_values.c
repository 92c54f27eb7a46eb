/* Answers about MessagePack for msgpack_values.py, one line for each of standard input: a JSON
 * Schema and a value, as hex with a space between them.
 *   - REASON                           the schema is refused
 *   valid|invalid|malformed <tab> JSON <tab> HEX <tab> REASON
 * with the value as JSON, and the value that this stands for. */
#include "base/codec.h"
#include "schema/schema.h"

#include <stdio.h>
#include <stdlib.h>

static bool unhex(struct slice text, struct bytes *out)
{
    bytes_clear(out);
    bytes_reserve(out, text.n / 2 + 1);
    return hex_get(text, out->p, out->cap, &out->n);
}

static void answer(const struct schema *s, struct slice value, struct schema_scratch *scratch)
{
    static const char *const words[] = {"valid", "malformed", "invalid"};
    struct bytes text = {0}, again = {0}, hex = {0};
    struct schema_problem p = {0}, other;
    enum schema_verdict verdict = schema_validate(s, value, scratch, &p);
    if (schema_print(s, value, scratch, &text) &&
        schema_encode(s, bytes_slice(&text), &again, &other) == SCHEMA_VALID)
        hex_add(&hex, bytes_slice(&again));
    printf("%s\t%s\t%s\t%s %s\n", words[verdict], bytes_cstr(&text), bytes_cstr(&hex), p.path,
           p.message);
    bytes_free(&text);
    bytes_free(&again);
    bytes_free(&hex);
}

int main(void)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes schema = {0}, value = {0};
    char *line = NULL;
    size_t cap = 0;
    ssize_t n;
    while ((n = getline(&line, &cap, stdin)) > 0) {
        struct slice all = slice_of(line, (size_t)n - (line[n - 1] == '\n'));
        const uint8_t *space = memchr(all.p, ' ', all.n);
        struct schema *s = NULL;
        struct err err = {0};
        if (!space || !unhex(slice_of(all.p, (size_t)(space - all.p)), &schema) ||
            !unhex(slice_of(space + 1, (size_t)(all.p + all.n - space - 1)), &value)) {
            fprintf(stderr, "a line is: SCHEMA VALUE, both as hex\n");
            return 2;
        }
        if (schema_compile(SCHEMA_MSGPACK, bytes_slice(&schema), NULL, 0, NULL, &s, NULL, &err) !=
            0)
            printf("- %s\n", err.msg);
        else
            answer(s, bytes_slice(&value), scratch);
        schema_unref(s);
    }
    free(line);
    bytes_free(&schema);
    bytes_free(&value);
    schema_scratch_free(scratch);
    return 0;
}
