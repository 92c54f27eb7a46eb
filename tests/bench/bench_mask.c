/* bench_mask [SECONDS]: the CPU time of masking a value of about 1 KB in each format, beside that
 * of validating it. Prints the table of docs/concepts/performance.md. */
#include "measure.h"

#include "base/check.h"
#include "policy/masks/pseudonym.h"
#include "schema/from_json.h"
#include "schema/mask.h"

/* In all these texts, a backtick stands for a double quote. */
#define STRING_FIELD(name)    "{`name`:`" name "`,`type`:`string`}"
#define STRING_PROPERTY(name) "`" name "`:{`type`:`string`}"

static const char avro_schema[] =
    "{`type`:`record`,`name`:`Order`,`fields`:[" STRING_FIELD("id") "," STRING_FIELD(
        "email") "," STRING_FIELD("name") ",{`name`:`lines`,`type`:{`type`:`array`,`items`:{`type`:"
                                          "`record`,"
                                          "`name`:`Line`,`fields`:[" STRING_FIELD(
                                              "sku") "," STRING_FIELD("title") ","
                                                                               "{`name`:`count`,`"
                                                                               "type`:`int`}]}}}"
                                                                               "," STRING_FIELD(
                                                                                   "phone") "]}";

static const char protobuf_schema[] =
    "syntax = 'proto3'; message Order { string id = 1; string email = 2; string name = 3;"
    "repeated Line lines = 4; string phone = 5; }"
    "message Line { string sku = 1; string title = 2; int32 count = 3; }";

static const char json_schema[] =
    "{`type`:`object`,`required`:[`id`,`name`],`properties`:{" STRING_PROPERTY("id") "," STRING_PROPERTY(
        "email") "," STRING_PROPERTY("name") ",`lines`:{`type`:`array`,`items`:"
                                             "{`type`:`object`,`properties`:{" STRING_PROPERTY(
                                                 "sku") "," STRING_PROPERTY("title") ","
                                                                                     "`count`:{`"
                                                                                     "type`:`"
                                                                                     "integer`}}}}"
                                                                                     "," STRING_PROPERTY(
                                                                                         "phone") "}}";

enum { BATCH = 20, VALUE_BYTES = 1000, FORMATS = 4, ROUNDS = 10 };
enum { VALIDATION, THREE_FIELDS, EVERY_LINE, SHOWN, PSEUDONYMS, MEASURES };

struct subject {
    struct schema *schema;
    struct schema_scratch *scratch;
    struct schema_mask *mask; /* NULL: it is only validated */
    struct slice value;
    struct bytes out;
    double best_us;
};

static struct slice with_quotes(struct bytes *text)
{
    for (size_t i = 0; i < text->n; i++)
        text->p[i] = text->p[i] == '`' ? '"' : text->p[i];
    return bytes_slice(text);
}

static struct slice make_order(const struct schema *schema, struct arena *a)
{
    struct bytes text = {0}, value = {0};
    for (int lines = 1; value.n < VALUE_BYTES; lines++) {
        bytes_clear(&text);
        bytes_clear(&value);
        bytes_add_str(&text, "{`id`:`order-2026-000417`,`email`:`ada.lovelace@example.org`,"
                             "`name`:`Ada Lovelace`,`lines`:[");
        for (int i = 0; i < lines; i++)
            bytes_printf(&text,
                         "%s{`sku`:`SKU-%06d`,`title`:`Notebook, ruled, 96 pages`,`count`:%d}",
                         i ? "," : "", i, i + 1);
        bytes_add_str(&text, "],`phone`:`+44 20 7946 0958`}");
        struct conversion c = {.json = with_quotes(&text), .out = &value};
        ASSERT(schema_from_json(schema, SLICE_NULL, NULL, &c) == SCHEMA_VALID);
    }
    struct slice copy = arena_copy(a, bytes_slice(&value));
    bytes_free(&text);
    bytes_free(&value);
    return copy;
}

static void open_format(struct subject s[MEASURES], enum schema_format format, struct arena *a)
{
    const struct slice pointer[] = {SLICE_LIT("/email"), SLICE_LIT("/name"), SLICE_LIT("/phone"),
                                    SLICE_LIT("/lines/*/title")};
    /* The same fields are hidden as with all four pointers. */
    const struct slice shown[] = {SLICE_LIT("/lines/*/sku"), SLICE_LIT("/lines/*/count"),
                                  SLICE_LIT("/id")};
    const struct slice id[] = {SLICE_LIT("/id"), SLICE_LIT("/email")},
                       kind[] = {SLICE_LIT("order"), SLICE_LIT("email")};
    struct schema_marks marks[MEASURES] = {
        [THREE_FIELDS] = {.pointer = pointer, .pointers_n = 3},
        [EVERY_LINE] = {.pointer = pointer, .pointers_n = 4},
        [SHOWN] = {.is_closed = true, .shown = shown, .shown_n = 3},
        [PSEUDONYMS] = {.is_closed = true,
                        .shown = shown,
                        .shown_n = 2,
                        .pseudonym_pointer = id,
                        .pseudonym_kind = kind,
                        .pseudonyms_n = 2}};
    struct bytes text = {0};
    bytes_add_str(&text, format == SCHEMA_AVRO       ? avro_schema
                         : format == SCHEMA_PROTOBUF ? protobuf_schema
                                                     : json_schema);
    *s = (struct subject){.scratch = schema_scratch_new(), .best_us = 1e9};
    ASSERT(schema_compile(format, with_quotes(&text), NULL, 0, &(struct schema_options){0},
                          &s->schema, NULL, NULL) == 0);
    s->value = make_order(s->schema, a);
    for (int i = THREE_FIELDS; i < MEASURES; i++) {
        s[i] = *s;
        marks[i].needs_declaration = true;
        s[i].mask = schema_mask_new(&s->schema, 1, &marks[i]);
    }
    bytes_free(&text);
}

static bool run_batch(void *arg)
{
    static const uint8_t secret[PSEUDONYM_SECRET_BYTES];
    static const struct mask_ids ids = {.make = pseudonym_make, .secret = secret};
    struct subject *s = arg;
    bool ok = true;
    for (int i = 0; i < BATCH && ok; i++) {
        bytes_clear(&s->out);
        ok = s->mask
                 ? schema_mask_bare(s->mask, 0, s->value, &ids, s->scratch, &s->out) == MASK_DONE &&
                       s->out.n < s->value.n
                 : schema_validate(s->schema, s->value, s->scratch, NULL) == SCHEMA_VALID;
    }
    return ok;
}

static void close_format(struct subject s[MEASURES])
{
    printf("| %s | %zu | %.2f |", schema_format_name(schema_format_of(s->schema)), s->value.n,
           s->best_us);
    for (int i = THREE_FIELDS; i < MEASURES; i++) {
        printf(" %.2f (%.1f) |", s[i].best_us, s[i].best_us / s->best_us);
        schema_mask_free(s[i].mask);
        bytes_free(&s[i].out);
    }
    putchar('\n');
    schema_unref(s->schema);
    schema_scratch_free(s->scratch);
}

/* The cases take turns, because a shared machine is slow for seconds at a time. */
int main(int argc, char **argv)
{
    static struct subject all[FORMATS][MEASURES];
    struct arena a = {0};
    double seconds = argc > 1 ? strtod(argv[1], NULL) : 1;
    for (unsigned i = 0; i < FORMATS; i++)
        open_format(all[i], SCHEMA_JSON + i, &a);
    for (int i = 0; i < ROUNDS * FORMATS * MEASURES; i++) {
        struct subject *s = &all[i / MEASURES % FORMATS][i % MEASURES];
        double us = measure(run_batch, s, seconds / ROUNDS) / BATCH;
        s->best_us = us < s->best_us ? us : s->best_us;
    }
    puts("| Format | Bytes | Validation | Three fields | And one in each line | The same with "
         "`show` | "
         "And two pseudonyms |\n|---|---|---|---|---|---|---|");
    for (unsigned i = 0; i < FORMATS; i++)
        close_format(all[i]);
    arena_free(&a);
    return 0;
}
