/* Answers protovalidate_values.py, with one line for each line of standard input:
 *   TYPE HEX   compiles a schema for this message: "ok", or "rejected" and the reasons
 *   = HEX      checks a value: the result, then the rule, path and message in hex */
#include "base/codec.h"
#include "protovalidate/protovalidate.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static void add_problem(void *context, bool unsupported, const char *place, const char *message)
{
    bytes_printf(context, "rejected (%s) %s: %s; ", unsupported ? "unsupported" : "invalid", place,
                 message);
}

static struct protovalidate *compile(struct slice type, struct slice text, struct schema **schema,
                                     struct bytes *out)
{
    struct err err = {0};
    if (schema_compile(SCHEMA_PROTOBUF, text, NULL, 0, &(struct schema_options){.type = type},
                       schema, NULL, &err) != 0) {
        add_problem(out, false, "schema", err.msg);
        *schema = NULL;
        return NULL;
    }
    struct protovalidate *v =
        protovalidate_compile(*schema, &(struct protovalidate_reporter){add_problem, out});
    if (v)
        bytes_add_str(out, "ok");
    return v;
}

static void check(const struct protovalidate *v, struct slice value, struct bytes *out)
{
    static const char *const results[] = {"valid", "failed", "error", "limit"};
    const struct protovalidate_input in = {.payload = value, .now_ms = (int64_t)time(NULL) * 1000};
    struct protovalidate_violation found = {.id = ""};
    struct arena scratch;
    arena_init(&scratch, 0);
    struct cel_run run = cel_run_for(value.n, &scratch, NULL);
    bytes_add_str(out, results[protovalidate_check(v, &in, &run, &found)]);
    const char *parts[] = {found.id, found.path, found.message};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        bytes_add_u8(out, ' ');
        hex_add(out, slice_str(parts[i]));
    }
    arena_free(&scratch);
}

int main(void)
{
    struct schema *schema = NULL;
    struct protovalidate *v = NULL;
    struct bytes data = {0}, out = {0};
    char *line = NULL;
    size_t cap = 0;
    while (getline(&line, &cap, stdin) > 0) {
        struct slice word = slice_of(line, strcspn(line, " "));
        struct slice hex = slice_from(slice_of(line, strcspn(line, "\n")), word.n + 1);
        bytes_clear(&data);
        bytes_clear(&out);
        bytes_reserve(&data, hex.n / 2 + 1);
        if (!hex_get(hex, data.p, data.cap, &data.n))
            break;
        if (slice_eq_str(word, "=")) {
            check(v, bytes_slice(&data), &out);
        } else {
            protovalidate_free(v);
            schema_unref(schema);
            v = compile(word, bytes_slice(&data), &schema, &out);
        }
        for (size_t i = 0; i < out.n; i++)
            out.p[i] = out.p[i] < ' ' ? ' ' : out.p[i];
        puts(bytes_cstr(&out));
        (void)fflush(stdout);
    }
    protovalidate_free(v);
    schema_unref(schema);
    bytes_free(&data);
    bytes_free(&out);
    free(line);
    return 0;
}
