/* The JSON Schemas of the bodies. */
#include "bodies/bodies.h"

void body_add_type_name(struct bytes *out, const struct body_row *type)
{
    for (const char *c = type->name; *c; c++)
        if (*c != '_')
            bytes_add_u8(out, (uint8_t)(c == type->name || c[-1] == '_' ? *c - 'a' + 'A' : *c));
}

bool body_take_choice(const char **choices, struct slice *choice)
{
    *choices += strspn(*choices, " ");
    *choice = slice_of(*choices, strcspn(*choices, " "));
    *choices += choice->n;
    return choice->n > 0;
}

static void put_schema(struct json_writer *w, const struct body_row *row);

static void put_choices(struct json_writer *w, const struct body_row *row)
{
    const char *rest = row->choices;
    json_name(w, "enum");
    json_begin_array(w);
    for (struct slice choice; body_take_choice(&rest, &choice);)
        (body_resolve(row)->kind == BODY_INTEGER ? json_put_raw : json_put_string)(w, choice);
    if (row->is_nullable)
        json_put_null(w);
    json_end_array(w);
}

static void put_attributes(struct json_writer *w, const struct body_row *row)
{
    bool is_list = body_resolve(row)->kind == BODY_LIST;
    if (row->about)
        json_member_cstr(w, "description", row->about);
    if (row->choices)
        put_choices(w, row);
    if (row->constant)
        json_member_cstr(w, "const", row->constant);
    if (row->pattern)
        json_member_cstr(w, "pattern", row->pattern);
    if (row->format)
        json_member_cstr(w, "format", row->format);
    if (row->least)
        json_member_int(w, is_list ? "minItems" : "minLength", row->least);
    if (row->most)
        json_member_int(w, is_list ? "maxItems" : "maxLength", row->most);
    if (row->is_non_negative)
        json_member_int(w, "minimum", 0);
    if (row->is_closed)
        json_member_bool(w, "additionalProperties", false);
    if (row->example) {
        json_name(w, "examples");
        json_begin_array(w);
        json_put_raw(w, slice_str(row->example));
        json_end_array(w);
    }
}

/* Also collects the names of the required members. */
static void put_properties(struct json_writer *w, const struct body_row *type,
                           struct body_text_array *required, struct arena *a)
{
    for (const struct body_row *m = type + 1; m->name; m++) {
        if (m->is_embedded) {
            put_properties(w, m->type(), required, a);
            continue;
        }
        json_name(w, m->name);
        put_schema(w, m);
        if (!m->is_optional)
            *BODY_ADD(required, a) = m->name;
    }
}

static void put_object_keywords(struct json_writer *w, const struct body_row *type)
{
    struct body_text_array required = {0};
    struct arena arena = {0};
    json_name(w, "properties");
    json_begin_object(w);
    put_properties(w, type, &required, &arena);
    json_end_object(w);
    if (required.n > 0) {
        json_name(w, "required");
        body_write_value(w, BODY_VALUE(text_array, &required));
    }
    arena_free(&arena);
}

static void put_type(struct json_writer *w, enum body_kind kind, const char *other_type)
{
    static const char *const names[] = {
        [BODY_TEXT] = "string",   [BODY_SLICE] = "string",    [BODY_INTEGER] = "integer",
        [BODY_NUMBER] = "number", [BODY_BOOLEAN] = "boolean", [BODY_JSON] = "object",
        [BODY_LIST] = "array",    [BODY_OBJECT] = "object"};
    struct body_text_array both = {.item = (const char *[]){names[kind], other_type}, .n = 2};
    json_name(w, "type");
    body_write_value(w, other_type ? BODY_VALUE(text_array, &both) : BODY_VALUE(text, both.item));
}

static void put_keywords(struct json_writer *w, const struct body_row *row, const char *other_type)
{
    other_type = row->is_nullable ? "null" : row->allows_integer ? "integer" : other_type;
    if (row->is_union) {
        json_name(w, "anyOf");
        json_begin_array(w);
        for (const struct body_row *m = row + 1; m->name; m++)
            put_schema(w, m);
        json_end_array(w);
    } else if (row->kind != BODY_ALIAS) {
        put_type(w, row->kind, other_type);
    } else if (row->type()->is_published) {
        struct bytes reference = {0};
        bytes_add_str(&reference, "#/components/schemas/");
        body_add_type_name(&reference, row->type());
        json_member_text(w, "$ref", bytes_slice(&reference));
        bytes_free(&reference);
    } else {
        put_keywords(w, row->type(), other_type);
    }
    if (row->kind == BODY_OBJECT && !row->is_union && !row->is_opaque)
        put_object_keywords(w, row);
    if (row->kind == BODY_LIST) {
        json_name(w, "items");
        put_schema(w, &(struct body_row){.type = row->type});
    }
    put_attributes(w, row);
}

static void put_schema(struct json_writer *w, const struct body_row *row)
{
    json_begin_object(w);
    put_keywords(w, row, NULL);
    json_end_object(w);
}

void body_write_schemas(struct json_writer *w)
{
    struct bytes name = {0};
    for (size_t i = 0; body_types[i]; i++) {
        if (!body_types[i]()->is_published)
            continue;
        bytes_clear(&name);
        body_add_type_name(&name, body_types[i]());
        json_name_slice(w, bytes_slice(&name));
        put_schema(w, body_types[i]());
    }
    bytes_free(&name);
}
