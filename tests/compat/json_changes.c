/* Answers about changes of a JSON Schema for json_changes.py. A line has the older schema, the
 * newer one, and values, with tabs between them. The answer: whether the newer takes all that the
 * older does ("takes", "?" when that is too much work, or the first reason why not), strictly and
 * as contracts are judged, then "10" for a value that only the older takes, and so on. */
#include "json/program.h"

#include <stdio.h>
#include <stdlib.h>

static struct slice next_field(struct slice *line)
{
    const uint8_t *tab = line->n > 0 ? memchr(line->p, '\t', line->n) : NULL;
    struct slice field = slice_of(line->p, tab ? (size_t)(tab - line->p) : line->n);
    size_t used = field.n + (tab != NULL);
    *line = slice_of(line->p + used, line->n - used);
    return field;
}

static struct json_program *compile(struct slice text)
{
    struct json_program *p = NULL;
    struct err err = {0};
    if (json_program_compile(text, NULL, 0, NULL, &p, NULL, &err) != 0) {
        fprintf(stderr, "%.*s: %s\n", SLICE_FMT(text), err.msg);
        exit(2);
    }
    return p;
}

static void print_change(const struct json_program *newer, const struct json_program *older,
                         bool strict)
{
    struct schema_conflict first = {0};
    struct schema_conflicts found = {.item = &first, .cap = 1};
    if (json_program_takes(newer, older, strict, &found))
        fputs("takes\t", stdout);
    else if (found.unknown)
        fputs("?\t", stdout);
    else
        printf("%s %s: %s\t", first.rule, first.path, first.message);
}

int main(void)
{
    struct json_scratch_run *scratch = json_scratch_new();
    char *text = NULL;
    size_t cap = 0;
    ssize_t n;
    while ((n = getline(&text, &cap, stdin)) > 0) {
        struct slice line = slice_of(text, (size_t)n - (text[n - 1] == '\n'));
        struct json_program *older = compile(next_field(&line));
        struct json_program *newer = compile(next_field(&line));
        print_change(newer, older, true);
        print_change(newer, older, false);
        while (line.n > 0) {
            struct slice value = next_field(&line);
            bool then = json_program_run(older, value, scratch, NULL, 0, NULL) == SCHEMA_VALID;
            bool now = json_program_run(newer, value, scratch, NULL, 0, NULL) == SCHEMA_VALID;
            printf("%d%d ", then, now);
        }
        putchar('\n');
        json_program_free(older);
        json_program_free(newer);
    }
    free(text);
    json_scratch_free(scratch);
    return 0;
}
