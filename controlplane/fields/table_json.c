/* The table of a JSON Schema, which also describes MessagePack values. */
#include "fields/walk.h"
#include "schema/json_extensible.h"

enum { TYPE_DEPTH_MAX = 6 };

static const char *const alternatives[] = {"oneOf", "anyOf"};

/* ---- References ---- */

uint32_t fields_json_target(struct fields *f, uint32_t node)
{
    uint32_t reference = fields_member(f, node, "$ref");
    if (reference == JSON_NONE)
        reference = fields_member(f, node, "$dynamicRef");
    return json_targets_follow(&f->targets, reference);
}

/* A keyword of the schema, or of one that it includes through $ref or allOf. */
static uint32_t keyword(struct fields *f, uint32_t node, const char *name, unsigned depth)
{
    uint32_t found = fields_member(f, node, name), all = fields_member(f, node, "allOf");
    if (found != JSON_NONE || node == JSON_NONE || depth > TYPE_DEPTH_MAX ||
        (all != JSON_NONE && !fields_step(f)))
        return found;
    found = keyword(f, fields_json_target(f, node), name, depth + 1);
    FIELDS_EACH (f, i, all, JSON_ARRAY)
        found = found != JSON_NONE ? found : keyword(f, i, name, depth + 1);
    return found;
}

/* ---- One row ---- */

static const char *type_of(struct fields *f, uint32_t node, unsigned depth);

static const char *named_type(struct fields *f, uint32_t node, const char *name, unsigned depth)
{
    uint32_t items = strcmp(name, "array") == 0 ? keyword(f, node, "items", 0) : JSON_NONE;
    if (json_type(&f->doc, items) != JSON_OBJECT)
        return name;
    return arena_printf(&f->arena, "array<%s>", type_of(f, items, depth + 1));
}

static const char *type_of(struct fields *f, uint32_t node, unsigned depth)
{
    const char *text = "", *last = "";
    if (json_type(&f->doc, node) == JSON_FALSE)
        return "not allowed";
    if (depth > TYPE_DEPTH_MAX / 2 || !fields_step(f))
        return "...";
    uint32_t type = keyword(f, node, "type", 0);
    if (json_type(&f->doc, type) == JSON_STRING)
        return named_type(f, node, json_cstr(&f->doc, type, &f->arena), depth);
    FIELDS_EACH (f, i, type, JSON_ARRAY)
        if (json_type(&f->doc, i) == JSON_STRING)
            text = fields_join(f, text, " | ",
                               named_type(f, node, json_cstr(&f->doc, i, &f->arena), depth));
    for (size_t k = 0; k < 2 && *text == '\0'; k++) {
        uint32_t list = keyword(f, node, alternatives[k], 0);
        FIELDS_EACH (f, i, list, JSON_ARRAY) {
            const char *one = type_of(f, i, depth + 1);
            text = fields_join(f, text, " | ", strcmp(one, last) != 0 ? one : "");
            last = one;
        }
    }
    if (*text != '\0')
        return text;
    if (keyword(f, node, "enum", 0) != JSON_NONE)
        return "enum";
    if (keyword(f, node, "const", 0) != JSON_NONE)
        return "const";
    return keyword(f, node, "properties", 0) != JSON_NONE ? "object" : "any";
}

static const char *constraints_of(struct fields *f, uint32_t node)
{
    static const char *const valued[] = {
        "const",           "format",           "pattern",     "minimum",       "exclusiveMinimum",
        "maximum",         "exclusiveMaximum", "multipleOf",  "minLength",     "maxLength",
        "minItems",        "maxItems",         "uniqueItems", "minProperties", "maxProperties",
        "contentEncoding", "default",          "deprecated"};
    static const char *const complex[] = {
        "if",          "not", "contains", "propertyNames", "dependentRequired", "dependentSchemas",
        "dependencies"};
    const char *text = "", *others = "";
    uint32_t values = keyword(f, node, "enum", 0);
    FIELDS_EACH (f, i, values, JSON_ARRAY)
        text = fields_join(f, text, ", ", fields_literal(f, i));
    uint32_t growing = values != JSON_NONE ? JSON_NONE : keyword(f, node, "x-extensible-enum", 0);
    FIELDS_EACH (f, i, growing, JSON_ARRAY)
        if (json_extensible_value(&f->doc, i) != JSON_NONE)
            text = fields_join(f, text, ", ", fields_literal(f, json_extensible_value(&f->doc, i)));
    if (json_first_item(&f->doc, growing) != JSON_NONE)
        text = fields_join(f, text, " ", "(may grow)");
    for (size_t k = 0; k < sizeof valued / sizeof valued[0]; k++) {
        uint32_t v = keyword(f, node, valued[k], 0);
        if (v != JSON_NONE)
            text = fields_join(f, text, "; ", fields_join(f, valued[k], " ", fields_literal(f, v)));
    }
    if (json_type(&f->doc, keyword(f, node, "additionalProperties", 0)) == JSON_FALSE ||
        json_type(&f->doc, keyword(f, node, "unevaluatedProperties", 0)) == JSON_FALSE)
        text = fields_join(f, text, "; ", "no other fields");
    for (size_t k = 0; k < sizeof complex / sizeof complex[0]; k++)
        if (keyword(f, node, complex[k], 0) != JSON_NONE)
            others = fields_join(f, *others != '\0' ? others : "more rules:", " ", complex[k]);
    return fields_join(f, text, "; ", others);
}

static const char *details_of(struct fields *f, uint32_t node)
{
    const char *text = constraints_of(f, node), *about = fields_text(f, node, "description");
    const char *items = constraints_of(f, keyword(f, node, "items", 0));
    if (*items != '\0')
        text = fields_join(f, text, "; ", fields_join(f, "items:", " ", items));
    for (size_t k = 0; k < 2; k++) {
        uint32_t list = keyword(f, node, alternatives[k], 0);
        const char *each = "";
        FIELDS_EACH (f, i, list, JSON_ARRAY)
            each = fields_join(f, each, " or ", constraints_of(f, i));
        text = fields_join(f, text, "; ", each);
    }
    about = *about != '\0' ? about : fields_text(f, fields_json_target(f, node), "description");
    return fields_join(f, text, "; ", about);
}

/* ---- The tree ---- */

/* An object's fields can come from several schemas, and one can require those of another. */
struct scope {
    const char *path;
    const char *variant; /* which alternative this is; "" outside of one */
    uint32_t owner;      /* the outermost schema that applies together with this one */
};

static void list_children(struct fields *f, uint32_t node, struct scope at);

static bool requires_field(struct fields *f, uint32_t node, struct slice name, unsigned depth)
{
    uint32_t list = fields_member(f, node, "required"), all = fields_member(f, node, "allOf");
    if (node == JSON_NONE || depth > TYPE_DEPTH_MAX || !fields_step(f))
        return false;
    FIELDS_EACH (f, i, list, JSON_ARRAY)
        if (json_string_is(&f->doc, i, name))
            return true;
    FIELDS_EACH (f, i, all, JSON_ARRAY)
        if (requires_field(f, i, name, depth + 1))
            return true;
    return requires_field(f, fields_json_target(f, node), name, depth + 1);
}

static void list_field(struct fields *f, uint32_t node, const char *path, const char *required,
                       const char *variant)
{
    if (!fields_step(f))
        return;
    fields_add(f, path, type_of(f, node, 0), required,
               fields_join(f, variant, "; ", details_of(f, node)));
    list_children(f, node, (struct scope){path, "", node});
}

static void list_properties(struct fields *f, uint32_t node, struct scope at)
{
    uint32_t named = fields_member(f, node, "properties");
    uint32_t patterns = fields_member(f, node, "patternProperties");
    uint32_t others = fields_member(f, node, "additionalProperties");
    FIELDS_EACH (f, i, named, JSON_OBJECT) {
        const char *name = json_cstr(&f->doc, i, &f->arena);
        list_field(f, i + 1, fields_path(f, at.path, name),
                   requires_field(f, at.owner, slice_str(name), 0) ? "yes" : "no", at.variant);
    }
    FIELDS_EACH (f, i, patterns, JSON_OBJECT) {
        const char *name = arena_printf(&f->arena, "/%s/", json_cstr(&f->doc, i, &f->arena));
        list_field(f, i + 1, fields_path(f, at.path, name), "no", at.variant);
    }
    if (json_type(&f->doc, others) == JSON_OBJECT)
        list_field(f, others, fields_path(f, at.path, "*"), "no", at.variant);
}

static void list_items(struct fields *f, uint32_t node, struct scope at)
{
    uint32_t items = fields_member(f, node, "items"), tuple = fields_member(f, node, "prefixItems");
    unsigned index = 0;
    tuple = tuple != JSON_NONE ? tuple : items;
    FIELDS_EACH (f, i, tuple, JSON_ARRAY)
        list_field(f, i, arena_printf(&f->arena, "%s[%u]", at.path, index++), "", at.variant);
    if (json_type(&f->doc, items) == JSON_OBJECT)
        list_children(f, items,
                      (struct scope){fields_join(f, at.path, "", "[]"), at.variant, items});
}

static void list_variants(struct fields *f, uint32_t list, struct scope at)
{
    unsigned count = 0, number = 0;
    FIELDS_EACH (f, i, list, JSON_ARRAY)
        count += strcmp(type_of(f, i, 0), "null") != 0;
    FIELDS_EACH (f, i, list, JSON_ARRAY) {
        const char *variant = arena_printf(&f->arena, "variant %u", ++number);
        list_children(f, i, (struct scope){at.path, count > 1 ? variant : at.variant, i});
    }
}

static void list_children(struct fields *f, uint32_t node, struct scope at)
{
    static const char *const branches[] = {"then", "else"};
    if (json_type(&f->doc, node) != JSON_OBJECT || !fields_enter(f, &f->doc.node[node], at.path))
        return;
    uint32_t all = fields_member(f, node, "allOf");
    list_children(f, fields_json_target(f, node), at);
    FIELDS_EACH (f, i, all, JSON_ARRAY)
        list_children(f, i, at);
    list_properties(f, node, at);
    list_items(f, node, at);
    for (size_t k = 0; k < 2; k++) {
        uint32_t branch = fields_member(f, node, branches[k]);
        list_variants(f, fields_member(f, node, alternatives[k]), at);
        list_children(f, branch, (struct scope){at.path, "conditional", branch});
    }
    fields_leave(f);
}

void fields_of_json(struct fields *f)
{
    list_field(f, 0, "", "", "");
}
