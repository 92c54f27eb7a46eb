/* Writes a first contract as YAML, with comments on its fields and on the next steps. */
#include "draft/draft.h"

#include "base/codec.h"
#include "base/yaml.h"
#include "csv/cell.h"
#include "policy/limits.h"

enum { COMMENT_COLUMNS = 100, INDENT_COLUMNS = 2 };

/* Names and messages may contain characters that would end a comment, or that YAML forbids. */
static size_t unprintable_length(const uint8_t *p)
{
    if (p[0] < ' ' || p[0] == 0x7f)
        return 1;
    if (p[0] == 0xc2 && p[1] < 0xa0)
        return 2;
    bool is_line_end = p[0] == 0xe2 && p[1] == 0x80 && (p[2] == 0xa8 || p[2] == 0xa9);
    return is_line_end || (p[0] == 0xef && p[1] == 0xbf && p[2] >= 0xbe) ? 3 : 0;
}

static void add_printable(struct slice text, struct bytes *out)
{
    for (const uint8_t *p = text.p, *end = slice_end(text); p < end;) {
        size_t n = utf8_sequence(p, end);
        if (n > 0 && unprintable_length(p) == 0)
            bytes_add(out, p, n);
        else
            bytes_add_u8(out, '?');
        p += n > 0 ? n : 1;
    }
}

static void put_comment(unsigned depth, const char *text, struct bytes *out)
{
    while (*text) {
        size_t start = out->n;
        bytes_printf(out, "%*s#", (int)(depth * INDENT_COLUMNS), "");
        do {
            size_t n = strcspn(text, " ");
            bytes_add_u8(out, ' ');
            add_printable(slice_of(text, n), out);
            text += n + (text[n] == ' ');
        } while (*text && out->n - start + 1 + strcspn(text, " ") <= COMMENT_COLUMNS);
        bytes_add_u8(out, '\n');
    }
}

/* A line that is meant to be copied. */
static void put_literal_line(const char *prefix, const char *text, struct bytes *out)
{
    bytes_add_str(out, prefix);
    add_printable(slice_str(text), out);
    bytes_add_u8(out, '\n');
}

static bool has_field(const struct draft *d, const char *path)
{
    for (size_t i = 0; i < d->fields_n; i++)
        if (strcmp(d->field[i].path, path) == 0)
            return true;
    return false;
}

/* With a NULL path, those that concern no field of the contract. */
static void put_todos(struct draft *d, const char *path, unsigned depth, struct bytes *out)
{
    for (const struct draft_todo *t = d->todo; t < d->todo + d->todos_n; t++)
        if (path ? strcmp(t->path, path) == 0 : !has_field(d, t->path))
            put_comment(depth, arena_printf(&d->arena, "TODO: %s", t->text), out);
}

static void put_introduction(struct draft *d, struct bytes *out)
{
    static const char *const kinds[] = {[SOURCE_JSON_SCHEMA] = "JSON Schema",
                                        [SOURCE_AVRO] = "Avro schema",
                                        [SOURCE_PROTOBUF] = "Protobuf schema"};
    const struct draft_source *s = d->source;
    uint32_t n = s->samples.n > 0 ? s->doc.node[0].count : 0;
    const char *from =
        n > 0 ? arena_printf(&d->arena, "%u sample record%s", n, n == 1 ? "" : "s")
              : arena_printf(&d->arena, "the %s", s->is_model ? "pydantic model" : kinds[s->kind]);
    put_comment(0,
                arena_printf(&d->arena, "The contract of %s, made from %s in %s.", d->name, from,
                             strcmp(d->file, "-") == 0 ? "standard input" : d->file),
                out);
    if (d->cluster.why_no_policies)
        put_comment(0,
                    arena_printf(&d->arena,
                                 "It was made without the cluster's Policies, because %s.",
                                 d->cluster.why_no_policies),
                    out);
    else if (d->todos_n == 0)
        put_comment(0, "It meets the cluster's Policies.", out);
    if (d->supplied)
        put_comment(0, arena_printf(&d->arena, "Policies supply these fields: %s.", d->supplied),
                    out);
    put_todos(d, NULL, 0, out);
}

static void put_draft_field(struct draft *d, size_t i, struct bytes *out)
{
    static const struct json_limits limits = {.max_depth = 256, .allow_duplicates = true};
    const struct draft_field *f = &d->field[i];
    struct json_doc doc = {0};
    size_t n = draft_group_length(f->path);
    unsigned depth = f->path[n] ? 1 : 0;
    if (depth && (i == 0 || !draft_same_group(d->field[i - 1].path, f->path)))
        bytes_printf(out, "%.*s:\n", (int)n, f->path);
    if (f->comment)
        put_comment(depth, f->comment, out);
    put_todos(d, f->path, depth, out);
    if (json_parse(&doc, slice_str(f->json), &limits, NULL) == 0)
        yaml_write_member(&doc, 0, slice_str(depth ? f->path + n + 1 : f->path), depth, out);
    json_free(&doc);
}

static void put_personal_hint(struct draft *d, struct bytes *out)
{
    struct slice fields = bytes_slice(&d->source->personal);
    if (fields.n == 0)
        return;
    bytes_add_u8(out, '\n');
    put_comment(0,
                arena_printf(&d->arena,
                             "These fields may hold personal data: %.*s. The contract's field "
                             "personal can label them, or mask them for readers without clearance.",
                             SLICE_FMT(fields)),
                out);
}

/* They are comments because applying one would replace a document of the same name. */
static void put_other_documents(struct draft *d, struct bytes *out)
{
    const char *team = draft_quote(d, slice_str(d->team ? d->team : ""));
    const char *principal =
        draft_quote(d, slice_str(d->cluster.principal ? d->cluster.principal : "admin"));
    const char *producer = arena_printf(&d->arena, "%.*s-writer",
                                        POLICY_PRODUCER_NAME_MAX - (int)strlen("-writer"), d->name);
    if (d->has_team != FACT_YES) {
        put_comment(
            0,
            d->has_team == FACT_NO
                ? "The topic needs its Team, which does not exist. An administrator applies:"
                : "The topic needs its Team. If that does not exist, an administrator applies:",
            out);
        bytes_add_str(out, "#   ---\n#   kind: Team\n");
        put_literal_line("#   name: ", team, out);
    }
    if (d->has_producer != FACT_YES) {
        put_comment(
            0,
            d->has_producer == FACT_NO
                ? "A first record needs a Producer, and none lets you write to the topic. Apply:"
                : "A first record needs a Producer that lists the topic and the sender, such as:",
            out);
        bytes_add_str(out, "#   ---\n#   kind: Producer\n");
        put_literal_line("#   name: ", draft_quote(d, slice_str(producer)), out);
        put_literal_line("#   team: ", team, out);
        put_literal_line("#   topics: ",
                         arena_printf(&d->arena, "[%s]", draft_quote(d, slice_str(d->name))), out);
        put_literal_line("#   principals: ", arena_printf(&d->arena, "[%s]", principal), out);
    }
    if (d->needs_signatures)
        put_comment(0,
                    "Records must be signed: make a key with writ key new, and register it for "
                    "the Producer with writ key add.",
                    out);
}

static void put_commands(struct draft *d, struct bytes *out)
{
    unsigned doubts = d->source->doubts;
    const char *input =
        d->source->kind != SOURCE_CSV
            ? "--file RECORDS.jsonl"
            : arena_printf(&d->arena, "--csv --file RECORDS.csv%s%s%s",
                           doubts & (1U << CELL_NEEDS_DECIMAL) ? " --decimal point|comma" : "",
                           doubts & (1U << CELL_NEEDS_DATES) ? " --dates dmy|mdy" : "",
                           doubts & (1U << CELL_NEEDS_OFFSET) ? " --utc-offset OFFSET" : "");
    put_comment(0, "To create the topic from this file and send records:", out);
    bytes_add_str(out, "#   writ plan -f FILE\n#   writ apply -f FILE\n");
    put_literal_line("#   writ send ",
                     arena_printf(&d->arena, "%s %s%s", d->name, input,
                                  d->needs_signatures ? " --sign KEY" : ""),
                     out);
}

void draft_print(struct draft *d, struct bytes *out)
{
    put_introduction(d, out);
    for (size_t i = 0; i < d->fields_n; i++)
        put_draft_field(d, i, out);
    put_personal_hint(d, out);
    bytes_add_u8(out, '\n');
    put_other_documents(d, out);
    put_commands(d, out);
}
