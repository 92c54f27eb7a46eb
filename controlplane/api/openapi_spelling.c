/* Spells the schemas of the OpenAPI document so that client generators can use them. Each schema
 * allows the same values before and after. tests/system/tools/openapi_clients.py checks that. */
#include "api/internal.h"

#include "base/check.h"

enum { TYPES_MAX = JSON_OBJECT + 1 };

/* The names of the types of some values, in the order of their first appearance. */
struct types {
    const char *name[TYPES_MAX];
    size_t n;
    size_t besides_null;
    bool has_integer;
};

static void add_type_of(struct types *t, const struct json_doc *d, uint32_t value)
{
    static const char *const names[TYPES_MAX] = {"null",   "boolean", "boolean", "integer",
                                                 "string", "array",   "object"};
    enum json_type type = json_type(d, value);
    ASSERT(type != JSON_NUMBER || d->node[value].integer);
    for (size_t i = 0; i < t->n; i++)
        if (strcmp(t->name[i], names[type]) == 0)
            return;
    t->name[t->n++] = names[type];
    t->besides_null += type != JSON_NULL;
    t->has_integer |= type == JSON_NUMBER;
}

/* The types of the values that `const` and `enum` list. */
static struct types listed_types(const struct json_doc *d, uint32_t schema)
{
    struct types t = {0};
    uint32_t constant = json_get(d, schema, "const"), list = json_get(d, schema, "enum");
    if (constant != JSON_NONE)
        add_type_of(&t, d, constant);
    for (uint32_t i = json_first_item(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        add_type_of(&t, d, i);
    return t;
}

static void put_types(struct json_writer *w, const struct types *t)
{
    json_name(w, "type");
    if (t->n > 1)
        json_begin_array(w);
    for (size_t i = 0; i < t->n; i++)
        json_put_cstr(w, t->name[i]);
    if (t->n > 1)
        json_end_array(w);
}

static bool has_type(const struct json_doc *d, uint32_t schema, const char *name)
{
    uint32_t type = json_get(d, schema, "type");
    bool found = json_string_is(d, type, slice_str(name));
    for (uint32_t i = json_first_item(d, type); i != JSON_NONE; i = json_sibling(d, type, i))
        found |= json_string_is(d, i, slice_str(name));
    return found;
}

/* Whether the schema allows this type, and no other except null. */
static bool has_only_type(const struct json_doc *d, uint32_t schema, const char *name)
{
    uint32_t type = json_get(d, schema, "type");
    uint32_t n = json_type(d, type) == JSON_ARRAY ? d->node[type].count : 1;
    return has_type(d, schema, name) && n == (has_type(d, schema, "null") ? 2 : 1);
}

/* Generators reject an enum of several types, so the strings become one alternative, and each other
 * value another. */
static void put_mixed_enum(struct json_writer *w, const struct json_doc *d, uint32_t list)
{
    json_name(w, "anyOf");
    json_begin_array(w);
    json_begin_object(w);
    json_member_cstr(w, "type", "string");
    json_name(w, "enum");
    json_begin_array(w);
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i))
        if (json_type(d, i) == JSON_STRING)
            json_put_raw(w, json_verbatim(d, i));
    json_end_array(w);
    json_end_object(w);
    for (uint32_t i = json_first(d, list); i != JSON_NONE; i = json_sibling(d, list, i)) {
        if (json_type(d, i) == JSON_STRING)
            continue;
        struct types type = {0};
        add_type_of(&type, d, i);
        json_begin_object(w);
        put_types(w, &type);
        if (type.has_integer)
            json_member_cstr(w, "format", "int64");
        json_name(w, "const");
        json_put_raw(w, json_verbatim(d, i));
        json_end_object(w);
    }
    json_end_array(w);
}

/* What a JSON value of the document is. */
enum place {
    PLACE_DOCUMENT, /* a part of the document that is outside all schemas */
    PLACE_NAMED_PARAMETER,
    PLACE_PARAMETERS, /* an array of parameters, or a map of named ones */
    PLACE_SCHEMA,
    PLACE_SCHEMAS, /* an array or a map of schemas */
    PLACE_DATA,
};

static enum place place_of_member(enum place parent, struct slice name)
{
    if (parent == PLACE_SCHEMAS)
        return PLACE_SCHEMA;
    if (parent == PLACE_PARAMETERS)
        return PLACE_NAMED_PARAMETER;
    if (parent != PLACE_SCHEMA)
        return slice_eq_str(name, "schema")       ? PLACE_SCHEMA
               : slice_eq_str(name, "schemas")    ? PLACE_SCHEMAS
               : slice_eq_str(name, "parameters") ? PLACE_PARAMETERS
                                                  : PLACE_DOCUMENT;
    if (slice_eq_str(name, "items") || slice_eq_str(name, "additionalProperties"))
        return PLACE_SCHEMA;
    bool has_schemas = slice_eq_str(name, "properties") || slice_eq_str(name, "anyOf") ||
                       slice_eq_str(name, "oneOf") || slice_eq_str(name, "allOf");
    return has_schemas ? PLACE_SCHEMAS : PLACE_DATA;
}

/* Writes the keywords that a schema implies. Without a format, generators choose numbers of 32
 * bits. Returns whether these keywords replace its enum. */
static bool put_implied(struct json_writer *w, const struct json_doc *d, uint32_t schema)
{
    struct types listed = listed_types(d, schema);
    bool is_integer = has_only_type(d, schema, "integer");
    if (listed.besides_null > 1 && json_get(d, schema, "anyOf") == JSON_NONE) {
        put_mixed_enum(w, d, json_get(d, schema, "enum"));
        return true;
    }
    if (listed.n && json_get(d, schema, "type") == JSON_NONE) {
        put_types(w, &listed);
        is_integer = listed.besides_null == 1 && listed.has_integer;
    }
    if (json_get(d, schema, "format") == JSON_NONE && is_integer)
        json_member_cstr(w, "format", "int64");
    if (json_get(d, schema, "format") == JSON_NONE && has_only_type(d, schema, "number"))
        json_member_cstr(w, "format", "double");
    if (json_get(d, schema, "items") == JSON_NONE && has_type(d, schema, "array")) {
        json_name(w, "items");
        json_put_raw(w, SLICE_LIT("{}"));
    }
    return false;
}

/* oapi-codegen names Go types after parameters, schemas and members of schemas, and fails if two
 * get one name, as the parameter erasure_state and the member `state` of the schema Erasure would.
 */
static void put_go_name(struct json_writer *w, const struct json_doc *d, uint32_t parameter)
{
    uint32_t schemas = json_get(d, json_get(d, 0, "components"), "schemas");
    struct slice name = json_raw(d, parameter - 1);
    struct bytes go = {0};
    bool starts_word = true, may_collide = false;
    for (size_t i = 0; i <= name.n; i++) {
        uint8_t c = i < name.n ? name.p[i] : '_';
        bool separates = c == '_' || c == '-' || c == '.';
        if (separates)
            may_collide |= go.n && json_get_slice(d, schemas, bytes_slice(&go)) != JSON_NONE;
        else
            bytes_printf(&go, "%c", starts_word && c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
        starts_word = separates;
    }
    if (may_collide) {
        bytes_printf(&go, "Parameter");
        json_member_text(w, "x-go-name", bytes_slice(&go));
    }
    bytes_free(&go);
}

/* The JSON reader's limit on nesting bounds the recursion. */
static void put_value(struct json_writer *w, const struct json_doc *d, uint32_t at,
                      enum place place)
{
    if (place == PLACE_DATA || json_type(d, at) < JSON_ARRAY) {
        json_put_raw(w, json_verbatim(d, at));
    } else if (json_type(d, at) == JSON_ARRAY) {
        json_begin_array(w);
        for (uint32_t i = json_first(d, at); i != JSON_NONE; i = json_sibling(d, at, i))
            put_value(w, d, i, place == PLACE_SCHEMAS ? PLACE_SCHEMA : PLACE_DOCUMENT);
        json_end_array(w);
    } else {
        json_begin_object(w);
        if (place == PLACE_NAMED_PARAMETER)
            put_go_name(w, d, at);
        bool is_enum_replaced = place == PLACE_SCHEMA && put_implied(w, d, at);
        for (uint32_t i = json_first(d, at); i != JSON_NONE; i = json_sibling(d, at, i + 1)) {
            if (is_enum_replaced && slice_eq_str(json_raw(d, i), "enum"))
                continue;
            json_name_slice(w, json_raw(d, i));
            put_value(w, d, i + 1, place_of_member(place, json_raw(d, i)));
        }
        json_end_object(w);
    }
}

void api_openapi_spell(struct json_writer *w, struct slice document)
{
    struct json_doc d = {0};
    int rc = json_parse(&d, document, NULL, NULL);
    ASSERT(rc == 0);
    put_value(w, &d, 0, PLACE_DOCUMENT);
    json_free(&d);
}
