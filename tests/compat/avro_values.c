/* Answers about Avro for avro_values.py, one line for each of standard input: the schema and a
 * binary value, as hex with a space between them.
 *   - REASON                            the schema is refused
 *   CANONICAL <tab> ! RULE: REASON      the value is refused
 *   CANONICAL <tab> JSON <tab> HEX      the value as JSON, and the value that this stands for
 * avro_values --pairs: two schemas a line; can the second read what the first wrote, and does it
 * take it as it stands? */
#include "../lib/avro_canonical.h"
#include "avro/avro.h"
#include "base/codec.h"

#include <stdio.h>
#include <stdlib.h>

static bool unhex(struct slice text, struct bytes *out)
{
    bytes_clear(out);
    bytes_reserve(out, text.n / 2 + 1);
    return hex_get(text, out->p, out->cap, &out->n);
}

/* Splits a line into its schema and its value. */
static struct avro_schema *read_line(struct slice line, struct bytes *schema, struct bytes *value,
                                     struct err *err)
{
    const uint8_t *space = memchr(line.p, ' ', line.n);
    struct avro_schema *s = NULL;
    if (!space || !unhex(slice_of(line.p, (size_t)(space - line.p)), schema) ||
        !unhex(slice_of(space + 1, (size_t)(line.p + line.n - space - 1)), value)) {
        fprintf(stderr, "a line is: SCHEMA VALUE, both as hex\n");
        exit(2);
    }
    return avro_compile(bytes_slice(schema), NULL, 0, &s, NULL, err) == 0 ? s : NULL;
}

static void answer(const struct avro_schema *s, struct slice value, struct avro_scratch *scratch)
{
    struct bytes out = {0}, text = {0}, again = {0};
    struct schema_problem p = {0};
    avro_canonical(s, &out);
    bytes_add_u8(&out, '\t');
    if (avro_judge(s, value, scratch, &p) != SCHEMA_VALID) {
        bytes_printf(&out, "! %s: %s", p.rule, p.message);
    } else if (avro_print(s, value, scratch, &text)) {
        bytes_add_slice(&out, bytes_slice(&text));
        bytes_add_u8(&out, '\t');
        if (avro_encode(s, bytes_slice(&text), &again, &p) == SCHEMA_VALID)
            hex_add(&out, bytes_slice(&again));
    }
    puts(bytes_cstr(&out));
    bytes_free(&out);
    bytes_free(&text);
    bytes_free(&again);
}

/* Can the second schema of a line read what the first wrote, and does it take it as it stands? */
static void compare(const struct avro_schema *writer, struct slice text)
{
    struct avro_schema *reader = NULL;
    struct schema_conflict p = {0};
    struct schema_conflicts found = {.item = &p, .cap = 1};
    struct err err = {0};
    if (avro_compile(text, NULL, 0, &reader, NULL, &err) != 0)
        printf("- %s\n", err.msg);
    else {
        if (avro_reads(reader, writer, &found))
            fputs("reads", stdout);
        else
            printf("! %s: %s: %s", p.path, p.rule, p.message);
        puts(avro_takes(reader, writer, NULL) ? " takes" : "");
    }
    avro_free(reader);
}

int main(int argc, char **argv)
{
    bool pairs = argc == 2 && strcmp(argv[1], "--pairs") == 0;
    struct avro_scratch *scratch = avro_scratch_new();
    struct bytes schema = {0}, value = {0};
    char *line = NULL;
    size_t cap = 0;
    ssize_t n;
    while ((n = getline(&line, &cap, stdin)) > 0) {
        struct err err = {0};
        struct avro_schema *s =
            read_line(slice_of(line, (size_t)n - (line[n - 1] == '\n')), &schema, &value, &err);
        if (!s)
            printf("- %s\n", err.msg);
        else if (pairs)
            compare(s, bytes_slice(&value));
        else
            answer(s, bytes_slice(&value), scratch);
        avro_free(s);
    }
    free(line);
    bytes_free(&schema);
    bytes_free(&value);
    avro_scratch_free(scratch);
    return 0;
}
