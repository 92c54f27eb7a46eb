/* Masks values for mask_values.py. Each line of standard input is "FORMAT SCHEMA POINTERS
 * VALUE...", all but the first in hex, with a newline after each pointer. The tags are PII and
 * debug_redact. The answer has a word for each value: "=" and the masked value in hex, or "!" and
 * the outcome. */
#include "base/check.h"
#include "base/codec.h"
#include "schema/mask.h"

#include <stdio.h>
#include <stdlib.h>

enum { POINTERS_MAX = 16 };

static struct slice take_until(struct slice *rest, char separator)
{
    const uint8_t *end = slice_find(*rest, separator);
    struct slice word = slice_of(rest->p, end ? (size_t)(end - rest->p) : rest->n);
    *rest = slice_from(*rest, word.n + (end != NULL));
    return word;
}

static struct slice take_hex(struct slice *rest, struct arena *a)
{
    struct slice text = take_until(rest, ' ');
    uint8_t *bytes = arena_alloc(a, text.n / 2 + 1);
    size_t n;
    ASSERT(hex_get(text, bytes, text.n / 2 + 1, &n));
    return slice_of(bytes, n);
}

/* Each value is followed by a space. */
static void answer_line(struct slice line, struct schema_scratch *scratch, struct bytes *out)
{
    const struct slice tag[] = {SLICE_LIT("PII"), SLICE_LIT("debug_redact")};
    struct slice pointer[POINTERS_MAX];
    struct schema_marks marks = {.pointer = pointer, .tag = tag, .tags_n = 2};
    struct arena a = {0};
    struct bytes masked = {0};
    enum schema_format format;
    struct schema *schema;
    ASSERT(schema_format_parse(take_until(&line, ' '), &format));
    ASSERT(schema_compile(format, take_hex(&line, &a), NULL, 0,
                          &(struct schema_options){.unknown_fields = true}, &schema, NULL,
                          NULL) == 0);
    for (struct slice list = take_hex(&line, &a); list.n && marks.pointers_n < POINTERS_MAX;)
        pointer[marks.pointers_n++] = take_until(&list, '\n');
    struct schema_mask *mask = schema_mask_new(&schema, 1, &marks);
    while (line.n) {
        bytes_clear(&masked);
        enum mask_outcome outcome =
            schema_mask_bare(mask, 0, take_hex(&line, &a), NULL, scratch, &masked);
        bytes_printf(out, outcome == MASK_DONE ? " =" : " !%d", (int)outcome);
        hex_add(out, bytes_slice(&masked));
    }
    schema_mask_free(mask);
    schema_unref(schema);
    bytes_free(&masked);
    arena_free(&a);
}

int main(void)
{
    struct schema_scratch *scratch = schema_scratch_new();
    struct bytes out = {0};
    char *line = NULL;
    size_t cap = 0;
    for (ssize_t n; (n = getline(&line, &cap, stdin)) > 0; bytes_clear(&out)) {
        answer_line(slice_of(line, (size_t)n - (line[n - 1] == '\n')), scratch, &out);
        puts(bytes_cstr(&out));
    }
    free(line);
    bytes_free(&out);
    schema_scratch_free(scratch);
    return 0;
}
