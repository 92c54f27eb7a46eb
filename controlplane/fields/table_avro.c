/* The table of an Avro schema. */
#include "fields/walk.h"

static bool is_kind(struct fields *f, uint32_t node, const char *kind)
{
    return fields_string_is(f, fields_member(f, node, "type"), kind);
}

static bool is_record(struct fields *f, uint32_t node)
{
    return (is_kind(f, node, "record") || is_kind(f, node, "error")) &&
           fields_member(f, node, "fields") != JSON_NONE;
}

static bool is_named(struct fields *f, uint32_t node)
{
    return is_record(f, node) || is_kind(f, node, "enum") || is_kind(f, node, "fixed");
}

static const char *short_name(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

static bool defines(struct fields *f, uint32_t node, const char *full_name)
{
    const char *name = fields_text(f, node, "name");
    if (strchr(name, '.') == NULL)
        name = fields_join(f, fields_text(f, node, "namespace"), ".", name);
    return strcmp(name, full_name) == 0;
}

uint32_t fields_avro_definition(struct fields *f, uint32_t node)
{
    static const char primitives[] = " null boolean int long float double bytes string array map ";
    uint32_t name = is_named(f, node) || json_type(&f->doc, node) != JSON_OBJECT
                        ? node
                        : fields_member(f, node, "type");
    if (json_type(&f->doc, name) != JSON_STRING)
        return name == node || name == JSON_NONE ? node : fields_avro_definition(f, name);
    const char *text = json_cstr(&f->doc, name, &f->arena);
    if (strstr(primitives, arena_printf(&f->arena, " %s ", text)) != NULL)
        return node;
    for (uint32_t i = 0; i < name && fields_spend(f, 0); i++)
        if (is_named(f, i) && fields_step(f) && defines(f, i, text))
            return i;
    return node;
}

static const char *type_of(struct fields *f, uint32_t node)
{
    const char *text = "";
    node = fields_avro_definition(f, node);
    if (json_type(&f->doc, node) == JSON_STRING)
        return json_cstr(&f->doc, node, &f->arena);
    FIELDS_EACH (f, i, node, JSON_ARRAY)
        text = fields_join(f, text, " | ", type_of(f, i));
    if (*text != '\0')
        return text;
    if (is_kind(f, node, "array"))
        return arena_printf(&f->arena, "array<%s>", type_of(f, fields_member(f, node, "items")));
    if (is_kind(f, node, "map"))
        return arena_printf(&f->arena, "map<%s>", type_of(f, fields_member(f, node, "values")));
    return fields_join(f, fields_text(f, node, "type"), " ",
                       is_named(f, node) ? short_name(fields_text(f, node, "name")) : "");
}

static const char *details_of(struct fields *f, uint32_t node)
{
    static const char *const valued[] = {"precision", "scale", "size"};
    if (node == JSON_NONE)
        return "";
    node = fields_avro_definition(f, node);
    const char *text = fields_text(f, node, "logicalType");
    uint32_t symbols = fields_member(f, node, "symbols");
    FIELDS_EACH (f, i, node, JSON_ARRAY)
        text = fields_join(f, text, "; ", details_of(f, i));
    FIELDS_EACH (f, i, symbols, JSON_ARRAY) {
        const char *symbol = json_cstr(&f->doc, i, &f->arena); /* only an enum's are validated */
        text = fields_join(f, text, ", ", symbol ? symbol : "");
    }
    for (size_t k = 0; k < sizeof valued / sizeof valued[0]; k++) {
        uint32_t v = fields_member(f, node, valued[k]);
        if (v != JSON_NONE)
            text = fields_join(f, text, "; ", fields_join(f, valued[k], " ", fields_literal(f, v)));
    }
    if (is_kind(f, node, "array") || is_kind(f, node, "map"))
        return details_of(f, fields_member(f, node, is_kind(f, node, "map") ? "values" : "items"));
    return text;
}

static void list_children(struct fields *f, uint32_t node, const char *path, const char *variant);

static void list_record(struct fields *f, uint32_t node, const char *parent, const char *variant)
{
    uint32_t list = fields_member(f, node, "fields");
    if (!fields_enter(f, &f->doc.node[node], parent))
        return;
    FIELDS_EACH (f, i, list, JSON_ARRAY) {
        uint32_t type = fields_member(f, i, "type"), preset = fields_member(f, i, "default");
        const char *path = fields_path(f, parent, fields_text(f, i, "name"));
        const char *text = fields_join(f, variant, "; ", details_of(f, type));
        if (preset != JSON_NONE)
            text = fields_join(f, text, "; ",
                               fields_join(f, "default", " ", fields_literal(f, preset)));
        fields_add(f, path, type_of(f, type), preset == JSON_NONE ? "yes" : "no",
                   fields_join(f, text, "; ", fields_text(f, i, "doc")));
        list_children(f, type, path, "");
    }
    fields_leave(f);
}

static void list_children(struct fields *f, uint32_t node, const char *path, const char *variant)
{
    unsigned branches = 0;
    node = fields_avro_definition(f, node);
    FIELDS_EACH (f, i, node, JSON_ARRAY)
        branches += !json_string_is(&f->doc, i, SLICE_LIT("null"));
    FIELDS_EACH (f, i, node, JSON_ARRAY)
        list_children(f, i, path,
                      branches > 1 ? fields_join(f, "in", " ", type_of(f, i)) : variant);
    if (is_record(f, node))
        list_record(f, node, path, variant);
    else if (is_kind(f, node, "array"))
        list_children(f, fields_member(f, node, "items"), fields_join(f, path, "", "[]"), variant);
    else if (is_kind(f, node, "map"))
        list_children(f, fields_member(f, node, "values"), fields_path(f, path, "*"), variant);
}

void fields_of_avro(struct fields *f)
{
    fields_add(f, "", type_of(f, 0), "",
               fields_join(f, details_of(f, 0), "; ", fields_text(f, 0, "doc")));
    list_children(f, 0, "", "");
}
