#include "draft/source.h"

#include "base/ascii_space.h"
#include "base/json_read.h"
#include "csv/sheet.h"
#include "draft/infer.h"
#include "protobuf/outline.h"
#include "schema/gaps.h"

enum { YEAR_DIGITS = 4 };

static const struct json_limits source_limits = {.max_depth = 256};

/* ---- Detection ---- */

bool draft_has_ending(struct slice name, const char *ending)
{
    size_t n = strlen(ending);
    return name.n >= n && slice_eq_nocase(slice_from(name, name.n - n), slice_str(ending));
}

static bool has_text(struct slice text, const char *part)
{
    return text.n > 0 && memmem(text.p, text.n, part, strlen(part));
}

static bool has_type(const struct json_doc *d, uint32_t node, const char *name)
{
    return json_string_is(d, json_find(d, node, "type"), slice_str(name));
}

static bool has_member_of(const struct json_doc *d, uint32_t node, const char *name,
                          enum json_type type)
{
    return json_type(d, json_find(d, node, name)) == type;
}

static bool is_avro_record(const struct json_doc *d, uint32_t node)
{
    return has_type(d, node, "record") && has_member_of(d, node, "name", JSON_STRING) &&
           has_member_of(d, node, "fields", JSON_ARRAY);
}

/* Is it a list or a map of what can only be subschemas? A record that was taken for a schema would
 * be printed with its values. */
static bool has_subschemas(const struct json_doc *d, uint32_t node)
{
    static const char *const keywords[] = {"type",  "$ref",  "enum",  "const",
                                           "anyOf", "oneOf", "allOf", "properties"};
    bool has_keyword = false;
    if (json_type(d, node) < JSON_ARRAY)
        return false;
    for (uint32_t i = json_first(d, node); i != JSON_NONE; i = json_sibling(d, node, i)) {
        if (!d->node[i].is_name && json_type(d, i) != JSON_OBJECT && json_type(d, i) != JSON_TRUE &&
            json_type(d, i) != JSON_FALSE)
            return false;
        for (size_t k = 0; k < sizeof keywords / sizeof *keywords; k++)
            has_keyword |= json_find(d, i, keywords[k]) != JSON_NONE;
    }
    return has_keyword;
}

/* What pydantic writes for a model whose fields accept anything. */
static bool is_untyped_model(const struct json_doc *d)
{
    uint32_t fields = json_find(d, 0, "properties");
    if (!has_type(d, 0, "object") || !has_member_of(d, 0, "title", JSON_STRING) ||
        json_type(d, fields) != JSON_OBJECT)
        return false;
    for (uint32_t i = json_first(d, fields); i != JSON_NONE; i = json_sibling(d, fields, i + 1))
        if (!has_member_of(d, i + 1, "title", JSON_STRING))
            return false;
    return d->node[fields].count > 0;
}

static bool is_json_schema(const struct json_doc *d)
{
    static const char *const lists[] = {"properties", "$defs", "definitions",
                                        "oneOf",      "anyOf", "allOf"};
    if (has_member_of(d, 0, "$schema", JSON_STRING) &&
        has_text(json_raw(d, json_get(d, 0, "$schema")), "json-schema.org"))
        return true;
    if (has_type(d, 0, "array"))
        return has_member_of(d, 0, "items", JSON_OBJECT);
    if (has_member_of(d, 0, "type", JSON_STRING) && !has_type(d, 0, "object"))
        return false;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (has_subschemas(d, json_find(d, 0, lists[i])))
            return true;
    return is_untyped_model(d);
}

static enum source_kind detect_json(struct slice text)
{
    struct json_doc d = {0};
    enum source_kind kind = SOURCE_RECORDS;
    if (json_parse(&d, text, &(struct json_limits){.max_depth = 256, .allow_duplicates = true},
                   NULL) == 0) {
        bool is_avro = is_avro_record(&d, 0);
        JSON_EACH (branch, &d, 0)
            is_avro |= is_avro_record(&d, branch);
        if (is_avro || is_json_schema(&d))
            kind = is_avro ? SOURCE_AVRO : SOURCE_JSON_SCHEMA;
    }
    json_free(&d);
    return kind;
}

static const enum source_kind *kind_of_ending(struct slice name)
{
    static const struct {
        const char *ending;
        enum source_kind kind;
    } endings[] = {{".proto", SOURCE_PROTOBUF},
                   {".avsc", SOURCE_AVRO},
                   {".csv", SOURCE_CSV},
                   {".tsv", SOURCE_CSV},
                   {".jsonl", SOURCE_RECORDS},
                   {".ndjson", SOURCE_RECORDS},
                   {".schema.json", SOURCE_JSON_SCHEMA}};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        if (draft_has_ending(name, endings[i].ending))
            return &endings[i].kind;
    return NULL;
}

bool draft_source_is_named(struct slice name)
{
    return kind_of_ending(name) != NULL;
}

enum source_kind draft_source_detect(struct slice name, struct slice text)
{
    const enum source_kind *named = kind_of_ending(name);
    if (named)
        return *named;
    text = ascii_trim(text);
    if (draft_has_ending(name, ".json") || text.n == 0 || text.p[0] == '{' || text.p[0] == '[')
        return detect_json(text);
    bool begins_as_proto = slice_take(&text, "syntax") || slice_take(&text, "edition") ||
                           slice_take(&text, "package ") ||
                           slice_starts(text, SLICE_LIT("message ")) || text.p[0] == '/';
    return begins_as_proto && has_text(text, "message ") && has_text(text, "{") ? SOURCE_PROTOBUF
                                                                                : SOURCE_CSV;
}

/* ---- Samples ---- */

/* The length of the first value, if it is valid JSON. */
static size_t value_length(struct slice s)
{
    bool in_string = false;
    size_t depth = 0;
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (in_string) {
            i += c == '\\';
            in_string = c != '"';
        } else if (c == '"') {
            in_string = true;
        } else if (c == '{' || c == '[') {
            depth++;
        } else if ((c == '}' || c == ']') && depth-- <= 1) {
            return i + 1;
        } else if (depth == 0 && ascii_is_space(c)) {
            return i;
        }
    }
    return s.n;
}

static void add_sample(struct draft_source *s, struct slice json)
{
    bytes_add_u8(&s->samples, s->samples.n ? ',' : '[');
    json_squeeze(json, &s->samples);
}

static bool read_records(struct draft_source *s, struct slice text, struct bytes *why)
{
    struct slice rest = ascii_trim(text);
    while (rest.n > 0) {
        struct slice value = slice_of(rest.p, value_length(rest));
        if (json_parse(&s->doc, value, NULL, NULL) != 0) {
            size_t line = 1, end = (size_t)(value.p - text.p) + s->doc.error_offset;
            for (size_t i = 0; i < end && i < text.n; i++)
                line += text.p[i] == '\n';
            bytes_printf(why, "line %zu: is not JSON: %s\n", line, s->doc.error);
            return false;
        }
        rest = ascii_trim(slice_from(rest, value.n));
        if (s->samples.n > 0 || rest.n > 0 || json_type(&s->doc, 0) != JSON_ARRAY) {
            add_sample(s, value);
            continue;
        }
        JSON_EACH (item, &s->doc, 0)
            add_sample(s, json_verbatim(&s->doc, item));
    }
    return true;
}

/* Without a row of titles, the first record's values would become the names of fields. */
static bool has_titles(const struct sheet *sheet, struct bytes *why)
{
    for (size_t i = 0; i < sheet->columns_n; i++) {
        struct slice title = sheet->title[i];
        bool is_year = i > 0 && title.n == YEAR_DIGITS && slice_to_int(title, INT32_MAX) > 0;
        if (infer_name_is_data(title) && !is_year) {
            bytes_printf(
                why, "the first row must name the columns, but its cell %zu looks like a value\n",
                i + 1);
            return false;
        }
    }
    return true;
}

static bool read_rows(struct draft_source *s, struct slice text, char separator,
                      struct bytes *full_row, struct bytes *why)
{
    struct sheet sheet;
    struct bytes row = {0};
    bool ok = sheet_open(&sheet, text, (struct csv_notation){.separator = separator},
                         (struct sheet_schema){0}) &&
              has_titles(&sheet, why);
    for (enum csv_step step; ok && (step = sheet_next(&sheet, &row)) != CSV_END;)
        if (step == CSV_ROW)
            add_sample(s, bytes_slice(&row));
    ok = ok && sheet.problems_n == 0;
    if (ok)
        sheet_full_row(&sheet, full_row);
    s->doubts = sheet.doubts;
    bytes_add_slice(why, bytes_slice(ok ? &sheet.notes : &sheet.problems));
    bytes_free(&row);
    sheet_close(&sheet);
    return ok;
}

static bool parse_samples(struct draft_source *s, struct bytes *why)
{
    bytes_add_u8(&s->samples, ']');
    if (json_parse(&s->doc, bytes_slice(&s->samples), &source_limits, NULL) == 0)
        return true;
    bytes_printf(why, "its records cannot be read: %s\n", s->doc.error);
    return false;
}

/* The full row makes the schema describe columns that are always empty. It is not a sample. */
static bool describe_samples(struct draft_source *s, struct slice full_row, struct bytes *why)
{
    size_t n = s->samples.n;
    if (n == 0) {
        bytes_add_str(why, "it has no records\n");
        return false;
    }
    if (full_row.n > 0)
        add_sample(s, full_row);
    if (!parse_samples(s, why))
        return false;
    infer_schema(&s->doc, s->kind == SOURCE_CSV, &s->schema, &s->personal);
    s->samples.n = n;
    return parse_samples(s, why);
}

/* ---- Schemas ---- */

static void prepend_member(struct draft_source *s, const char *name, const char *value)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, name, value);
    bytes_add_u8(&text, ',');
    bytes_add_slice(&text, slice_from(ascii_trim(bytes_slice(&s->schema)), 1));
    bytes_free(&s->schema);
    s->schema = text;
    s->repair = arena_printf(&s->arena,
                             "\"%s\" was added at its root, which would otherwise accept "
                             "values that it does not describe.",
                             name);
}

/* Might another part of the schema refer to the definition? */
static bool is_used_definition(const struct json_doc *d, uint32_t node, const char *pointer)
{
    struct slice own = json_raw(d, node);
    return json_find(d, node, "$id") != JSON_NONE ||
           has_text(slice_of(d->text.p, (size_t)(own.p - d->text.p)), pointer) ||
           has_text(slice_from(d->text, (size_t)(slice_end(own) - d->text.p)), pointer);
}

/* A reference to the only definition that no other one uses, or NULL. */
static const char *find_main_definition(struct draft_source *s, const struct json_doc *d)
{
    static const char *const lists[] = {"$defs", "definitions"};
    struct bytes pointer = {0};
    const char *found = NULL;
    size_t n = 0;
    for (size_t k = 0; k < sizeof lists / sizeof *lists; k++) {
        uint32_t list = json_find(d, 0, lists[k]);
        for (uint32_t i = json_type(d, list) == JSON_OBJECT ? json_first(d, list) : JSON_NONE;
             i != JSON_NONE && n < 2; i = json_sibling(d, list, i + 1)) {
            bytes_clear(&pointer);
            bytes_add_u8(&pointer, '#');
            json_pointer(d, i + 1, &pointer);
            const char *reference = arena_strdup(&s->arena, bytes_slice(&pointer));
            bytes_add_u8(&pointer, '"');
            if (!is_used_definition(d, i + 1, bytes_cstr(&pointer)) && n++ == 0)
                found = reference;
        }
    }
    bytes_free(&pointer);
    return n == 1 ? found : NULL;
}

/* Repairs a root that checks too little, if there is only one way to do so. */
static void repair_root(struct draft_source *s, const struct schema *compiled)
{
    const struct json_gap *untyped = schema_gap(compiled, JSON_GAP_UNTYPED);
    struct json_doc d = {0};
    bool is_open = json_parse(&d, bytes_slice(&s->schema), &source_limits, NULL) == 0 &&
                   json_find(&d, 0, "type") == JSON_NONE && json_find(&d, 0, "$ref") == JSON_NONE;
    const char *reference =
        is_open && schema_gap(compiled, JSON_GAP_ANY_VALUE) ? find_main_definition(s, &d) : NULL;
    json_free(&d);
    if (reference)
        prepend_member(s, "$ref", reference);
    else if (is_open && untyped)
        prepend_member(s, "type", arena_strdup(&s->arena, untyped->what));
}

static void choose_message(struct draft_source *s)
{
    struct proto_message *root = NULL;
    size_t candidates = 0;
    if (s->type || proto_compile(bytes_slice(&s->schema), NULL, 0, &(struct schema_options){0},
                                 &root, NULL, NULL) != 0)
        return;
    s->type = arena_strdup(&s->arena, proto_message_name(proto_outermost(root, &candidates)));
    s->is_type_uncertain = candidates > 1;
    proto_free(root);
}

/* YAML shows a text line by line only if it has no carriage returns and tabs. */
static void add_proto_text(struct slice text, struct bytes *out)
{
    bool is_indent = true;
    text = ascii_trim(text);
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i];
        is_indent = c == '\n' || (is_indent && ascii_is_space(c));
        if (c == '\t' && is_indent)
            bytes_add_str(out, "  ");
        else if (c != '\r' || text.p[i + 1] != '\n')
            bytes_add_u8(out, c);
    }
    bytes_add_u8(out, '\n');
}

static void repair_pydantic(struct draft_source *s)
{
    pydantic_repair(bytes_slice(&s->schema), s->is_model ? PYDANTIC_MODEL : PYDANTIC_IF_RECOGNIZED,
                    &s->pydantic);
    if (s->pydantic.text.n == 0)
        return;
    bytes_free(&s->schema);
    s->schema = s->pydantic.text;
    s->pydantic.text = (struct bytes){0};
    if (!s->is_model)
        s->repair = arena_printf(
            &s->arena, "pydantic's schema was corrected where it differs from the model.%s",
            s->pydantic.has_guessed
                ? " Each `number or string` with a limit was taken for a Decimal. If one "
                  "is a float | str, remove its patterns."
                : "");
}

static bool read_schema(struct draft_source *s, struct slice text, struct bytes *why)
{
    struct schema_options options = {.check_formats = true, .type = slice_str(s->type)};
    struct schema *compiled = NULL;
    struct err err = {0};
    if (s->kind == SOURCE_PROTOBUF)
        add_proto_text(text, &s->schema);
    else
        bytes_add_slice(&s->schema, text);
    if (s->kind == SOURCE_JSON_SCHEMA)
        repair_pydantic(s);
    if (schema_compile(s->format, bytes_slice(&s->schema), NULL, 0, &options, &compiled,
                       &(struct schema_problem){0}, &err) != 0) {
        bytes_printf(why, "it is not a valid schema of the format %s: %s\n",
                     schema_format_name(s->format), err.msg);
        return false;
    }
    if (s->kind == SOURCE_JSON_SCHEMA)
        repair_root(s, compiled);
    if (s->kind == SOURCE_PROTOBUF)
        choose_message(s);
    schema_unref(compiled);
    return true;
}

bool draft_source_read(struct draft_source *s, enum source_kind kind, struct slice text,
                       char separator, const char *type, struct bytes *why)
{
    s->kind = kind;
    s->type = type;
    s->format = kind == SOURCE_PROTOBUF ? SCHEMA_PROTOBUF : SCHEMA_JSON;
    if (kind == SOURCE_AVRO)
        s->format = SCHEMA_AVRO;
    if (kind != SOURCE_RECORDS && kind != SOURCE_CSV)
        return read_schema(s, text, why);
    struct bytes full_row = {0};
    bool ok = kind == SOURCE_CSV ? read_rows(s, text, separator, &full_row, why)
                                 : read_records(s, text, why);
    ok = ok && describe_samples(s, bytes_slice(&full_row), why);
    bytes_free(&full_row);
    return ok;
}

void draft_source_free(struct draft_source *s)
{
    bytes_free(&s->schema);
    bytes_free(&s->samples);
    bytes_free(&s->personal);
    pydantic_repair_free(&s->pydantic);
    json_free(&s->doc);
    arena_free(&s->arena);
}
