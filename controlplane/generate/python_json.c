/* Maps JSON Schema to Python types. Constraints that a type cannot express (lengths, patterns,
 * conditions) are validated against the schema when a value is sent. */
#include "generate/models.h"

#include "base/json_value.h"
#include "base/mem.h"
#include "generate/json_shape.h"
#include "schema/json_extensible.h"

enum { DEPTH_MAX = 60, SOURCES_MAX = 64 };

/* The constants that the whole schema's alternatives have in one member. */
struct constants {
    struct slice first; /* as JSON */
    bool differ;
};

struct typing {
    struct module *m;
    const struct json_doc *doc;
    const char **known; /* types by node, resolved or in progress */
    unsigned depth;
    struct json_shapes shapes;
    const struct module_class *open; /* the class whose fields are being typed */
    bool is_named;                   /* the hint is a definition's name, and not a member's */
    struct json_index index;
    struct map **required; /* by the node of a "required": the set of its names */
    bool *is_alternative;  /* by node; NULL until the alternatives have been read */
    struct map constants;  /* a member of the alternatives -> struct constants */
};

static uint32_t get(const struct typing *t, uint32_t node, const char *name)
{
    return json_get(t->doc, node, name);
}

/* Returns JSON_NONE unless "properties" is an object. */
static uint32_t properties_of(const struct typing *t, uint32_t node)
{
    uint32_t all = get(t, node, "properties");
    return json_type(t->doc, all) == JSON_OBJECT ? all : JSON_NONE;
}

static struct slice text_at(struct typing *t, uint32_t node, const char *name)
{
    uint32_t i = get(t, node, name);
    return json_string_or_null(t->doc, i, t->m->arena);
}

static bool is_literal(const struct json_doc *doc, uint32_t i)
{
    enum json_type type = json_type(doc, i);
    return type == JSON_STRING || type == JSON_TRUE || type == JSON_FALSE || type == JSON_NULL ||
           (type == JSON_NUMBER && doc->node[i].integer);
}

static void add_literal(struct typing *t, uint32_t i, struct bytes *out, struct choices *c)
{
    if (json_type(t->doc, i) == JSON_NULL) {
        choices_add(c, "None");
        return;
    }
    bytes_add_str(out, out->n ? ", " : "");
    if (json_type(t->doc, i) == JSON_STRING)
        python_string(json_string(t->doc, i, t->m->arena), out);
    else if (json_type(t->doc, i) == JSON_NUMBER)
        bytes_add_slice(out, json_raw(t->doc, i));
    else
        bytes_add_str(out, json_type(t->doc, i) == JSON_TRUE ? "True" : "False");
}

/* Adds the values of "enum" or "const" to c. False if there are none or a Literal cannot hold
 * them. */
static bool take_literals(struct typing *t, uint32_t node, struct choices *c)
{
    uint32_t one = get(t, node, "const"), list = get(t, node, "enum");
    struct bytes text = {0};
    if (one != JSON_NONE) {
        if (!is_literal(t->doc, one))
            return false;
        add_literal(t, one, &text, c);
    } else {
        if (json_first(t->doc, list) == JSON_NONE)
            return false;
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            if (!is_literal(t->doc, i))
                return false;
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            add_literal(t, i, &text, c);
    }
    if (text.n) {
        choices_add(c, arena_printf(t->m->arena, "Literal[%.*s]", SLICE_FMT(bytes_slice(&text))));
    }
    bytes_free(&text);
    return true;
}

/* Adds the values of an x-extensible-enum to c, with their types for the values that later versions
 * add. False if there is no such list, or a Literal cannot hold it. */
static bool take_extensible(struct typing *t, uint32_t node, struct choices *c)
{
    uint32_t list = json_extensible_list(t->doc, node);
    struct choices open = {.n = 0};
    struct bytes text = {0};
    bool fits = list != JSON_NONE && get(t, node, "format") == JSON_NONE &&
                !json_string_is(t->doc, get(t, node, "type"), SLICE_LIT("number"));
    for (uint32_t i = json_first_item(t->doc, list); fits && i != JSON_NONE;
         i = json_sibling(t->doc, list, i)) {
        uint32_t value = json_extensible_value(t->doc, i);
        enum json_type type = json_type(t->doc, value);
        fits = is_literal(t->doc, value) && type != JSON_TRUE && type != JSON_FALSE;
        add_literal(t, value, &text, &open);
        if (type != JSON_NULL)
            choices_add(&open, type == JSON_STRING ? "str" : "int");
    }
    fits = fits && text.n > 0;
    if (fits && json_extensible_is_nullable(t->doc, node))
        choices_add(&open, "None");
    if (fits) {
        choices_add(c, arena_printf(t->m->arena, "Literal[%.*s]", SLICE_FMT(bytes_slice(&text))));
        choices_add(c, choices_type(&open, t->m));
    }
    bytes_free(&text);
    return fits;
}

static const char *type_of(struct typing *t, uint32_t node, struct slice hint);

/* ---- Objects ---- */

/* The schemas that define an object's members. `sure`: the schema always applies, rather than
 * being one of several alternatives. */
struct sources {
    struct {
        uint32_t node;
        bool sure;
    } item[SOURCES_MAX];
    size_t n;
};

static void gather(struct typing *t, uint32_t node, bool sure, struct sources *s)
{
    static const char *const lists[] = {"allOf", "anyOf", "oneOf"};
    static const char *const branches[] = {"then", "else"};
    struct slice ignored = SLICE_NULL;
    if (node == JSON_NONE || json_type(t->doc, node) != JSON_OBJECT || s->n == SOURCES_MAX)
        return;
    for (size_t i = 0; i < s->n; i++)
        if (s->item[i].node == node)
            return;
    s->item[s->n].sure = sure;
    s->item[s->n++].node = node;
    gather(t, json_shape_target(&t->shapes, node, &ignored), sure, s);
    for (size_t k = 0; k < 3; k++) {
        uint32_t list = get(t, node, lists[k]);
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE && s->n < SOURCES_MAX;
             i = json_sibling(t->doc, list, i))
            gather(t, i, sure && k == 0, s);
    }
    for (size_t k = 0; k < 2; k++)
        gather(t, get(t, node, branches[k]), false, s);
}

static const struct map *names_listed(struct typing *t, uint32_t list)
{
    if (t->required[list])
        return t->required[list];
    struct map *names = arena_zalloc(t->m->arena, 1, sizeof *names);
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i))
        if (json_type(t->doc, i) == JSON_STRING)
            map_put(names, json_string(t->doc, i, t->m->arena), t);
    return t->required[list] = names;
}

static bool is_required(struct typing *t, const struct sources *s, struct slice name)
{
    for (size_t k = 0; k < s->n; k++) {
        uint32_t list = s->item[k].sure ? get(t, s->item[k].node, "required") : JSON_NONE;
        if (list != JSON_NONE && map_get(names_listed(t, list), name))
            return true;
    }
    return false;
}

/* Does an earlier source have the property, too? */
static bool is_known(struct typing *t, const struct sources *s, size_t before, struct slice name)
{
    for (size_t k = 0; k < before; k++) {
        uint32_t all = properties_of(t, s->item[k].node);
        uint32_t found = json_index_member(&t->index, all, name);
        if (found != JSON_NONE && json_type(t->doc, found) != JSON_FALSE)
            return true;
    }
    return false;
}

static uint32_t property_of(struct typing *t, uint32_t source, struct slice name)
{
    uint32_t found = json_index_member(&t->index, properties_of(t, source), name);
    return json_type(t->doc, found) == JSON_FALSE ? JSON_NONE : found;
}

/* A schema that extends an envelope can fix the value of one of its members. */
static const char *type_narrowed(struct typing *t, const struct sources *s, struct slice name,
                                 const char *type)
{
    struct sources own = {.n = 0};
    if (strcmp(type, "str") != 0 && strcmp(type, "int") != 0 && strcmp(type, "bool") != 0 &&
        strcmp(type, "Any") != 0 && strncmp(type, "Literal[", strlen("Literal[")) != 0)
        return type;
    for (size_t k = 0; k < s->n; k++)
        if (s->item[k].sure)
            gather(t, property_of(t, s->item[k].node, name), true, &own);
    for (size_t k = 0; k < own.n; k++) {
        struct choices c = {.n = 0};
        uint32_t node = own.item[k].node, list = get(t, node, "enum");
        bool is_constant = get(t, node, "const") != JSON_NONE ||
                           (list != JSON_NONE && t->doc->node[list].count == 1);
        if (own.item[k].sure && is_constant && take_literals(t, node, &c)) {
            const char *narrowed = choices_type(&c, t->m);
            t->m->has_narrowed |= strcmp(narrowed, type) != 0;
            return narrowed;
        }
    }
    return type;
}

/* A member that is defined only in alternatives gets the union of their types. `first` is the
 * index of its first source. */
static const char *type_of_member(struct typing *t, const struct sources *s, size_t first,
                                  struct slice name)
{
    struct choices c = {.n = 0};
    for (size_t k = first; k < s->n; k++)
        if (s->item[k].sure && property_of(t, s->item[k].node, name) != JSON_NONE)
            return type_narrowed(t, s, name,
                                 type_of(t, property_of(t, s->item[k].node, name), name));
    for (size_t k = first; k < s->n; k++)
        if (property_of(t, s->item[k].node, name) != JSON_NONE)
            choices_add(&c, type_of(t, property_of(t, s->item[k].node, name), name));
    return choices_type(&c, t->m);
}

/* Returns a keyword of a member. Those of alternatives do not count, because they may not apply. */
static uint32_t keyword_of(struct typing *t, const struct sources *s, struct slice name,
                           const char *keyword)
{
    struct sources own = {.n = 0};
    for (size_t k = 0; k < s->n; k++)
        if (s->item[k].sure)
            gather(t, property_of(t, s->item[k].node, name), true, &own);
    for (size_t k = 0; k < own.n; k++)
        if (own.item[k].sure && get(t, own.item[k].node, keyword) != JSON_NONE)
            return get(t, own.item[k].node, keyword);
    return JSON_NONE;
}

/* Returns the only value that the member can have, or JSON_NONE. */
static uint32_t only_value_of(struct typing *t, const struct sources *s, struct slice name)
{
    uint32_t one = keyword_of(t, s, name, "const"), list = keyword_of(t, s, name, "enum");
    if (one == JSON_NONE && json_type(t->doc, list) == JSON_ARRAY && t->doc->node[list].count == 1)
        return json_first(t->doc, list);
    return one;
}

static void note_constants(struct typing *t, const struct sources *s, uint32_t source)
{
    uint32_t all = properties_of(t, source);
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;
         i = json_sibling(t->doc, all, i + 1)) {
        struct slice name = json_string(t->doc, i, t->m->arena);
        uint32_t value = only_value_of(t, s, name);
        if (value == JSON_NONE)
            continue;
        struct constants *c = map_get(&t->constants, name);
        if (!c) {
            c = arena_alloc(t->m->arena, sizeof *c);
            *c = (struct constants){.first = json_verbatim(t->doc, value)};
            map_put(&t->constants, name, c);
        }
        c->differ |= !slice_eq(c->first, json_verbatim(t->doc, value));
    }
}

static void read_alternatives(struct typing *t)
{
    struct slice ignored = SLICE_NULL;
    uint32_t root = json_shape_target(&t->shapes, 0, &ignored);
    root = root != JSON_NONE ? root : 0;
    uint32_t list = get(t, root, get(t, root, "anyOf") != JSON_NONE ? "anyOf" : "oneOf");
    t->is_alternative = arena_zalloc(t->m->arena, t->doc->n, sizeof *t->is_alternative);
    for (uint32_t i = json_first_item(t->doc, list); i != JSON_NONE;
         i = json_sibling(t->doc, list, i)) {
        struct sources s = {.n = 0};
        gather(t, i, true, &s);
        for (size_t k = 0; k < s.n; k++) {
            t->is_alternative[s.item[k].node] = true;
            note_constants(t, &s, s.item[k].node);
        }
    }
}

/* Is the object one of the whole schema's alternatives, of which another has another constant in
 * this member? */
static bool identifies(struct typing *t, uint32_t object, struct slice name, uint32_t value)
{
    if (!t->is_alternative)
        read_alternatives(t);
    const struct constants *c = map_get(&t->constants, name);
    return t->is_alternative[object] && c &&
           (c->differ || !slice_eq(c->first, json_verbatim(t->doc, value)));
}

/* Returns the constant that new instances get, or JSON_NONE. An optional enum is a choice even with
 * one value, and `deleted: true` says something by being present, unless they identify a message.
 */
static uint32_t constant_of(struct typing *t, const struct sources *s, struct slice name)
{
    uint32_t value = only_value_of(t, s, name);
    if (json_type(t->doc, value) == JSON_NULL)
        return JSON_NONE;
    if (is_required(t, s, name))
        return t->m->models ? value : JSON_NONE;
    if (t->m->models && json_type(t->doc, keyword_of(t, s, name, "const")) == JSON_STRING)
        return value;
    return is_literal(t->doc, value) && identifies(t, s->item[0].node, name, value) ? value
                                                                                    : JSON_NONE;
}

static const char *literal_of(struct typing *t, uint32_t value)
{
    struct bytes text = {0};
    struct choices unused = {.n = 0};
    add_literal(t, value, &text, &unused);
    const char *literal = arena_strdup(t->m->arena, bytes_slice(&text));
    bytes_free(&text);
    return literal;
}

static void put_fields(struct typing *t, const struct sources *s, struct module_class *c,
                       struct bytes *out, struct bytes *types)
{
    struct names scope = {0};
    for (size_t k = 0; k < s->n; k++) {
        uint32_t all = properties_of(t, s->item[k].node);
        for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;) {
            uint32_t value = json_sibling(t->doc, all, i);
            struct slice name = json_string(t->doc, i, t->m->arena);
            if (json_type(t->doc, value) != JSON_FALSE && !is_known(t, s, k, name)) {
                bool required = is_required(t, s, name);
                t->open = c;
                t->is_named = false;
                const char *type = type_of_member(t, s, k, name);
                struct slice about = text_at(t, value, "description");
                uint32_t constant = constant_of(t, s, name);
                bytes_printf(types, "%s ", type);
                c->shape += constant != JSON_NONE ? hash_bytes(name, 0) : 0;
                if (t->m->models)
                    model_json_field(t->m, out, &scope,
                                     &(struct model_field){name, about, type, t->doc,
                                                           keyword_of(t, s, name, "default"),
                                                           constant},
                                     required);
                else if (constant != JSON_NONE)
                    class_constant(t->m, out, &scope, name, type_or_none(type, t->m),
                                   literal_of(t, constant), about);
                else
                    class_field(t->m, out, &scope, name, required ? type : type_or_none(type, t->m),
                                required ? NULL : "None", about);
            }
            i = json_sibling(t->doc, all, value);
        }
    }
    names_free(&scope);
}

static bool has_fields(struct typing *t, const struct sources *s, bool sure)
{
    for (size_t k = 0; k < s->n; k++) {
        uint32_t all = properties_of(t, s->item[k].node);
        if ((!sure || s->item[k].sure) && json_first(t->doc, all) != JSON_NONE)
            return true;
    }
    return false;
}

/* Returns a class, or a dict if the member names are not known in advance. */
static const char *type_of_object(struct typing *t, uint32_t node, struct slice hint)
{
    struct sources s = {.n = 0};
    uint32_t others = get(t, node, "additionalProperties");
    bool typed = others != JSON_NONE && json_type(t->doc, others) == JSON_OBJECT;
    gather(t, node, true, &s);
    if (!has_fields(t, &s, false) || (typed && t->doc->node[others].count && !t->m->models)) {
        const char *type = typed && !has_fields(t, &s, false) ? type_of(t, others, hint) : "Any";
        return arena_printf(t->m->arena, "dict[str, %s]", type);
    }
    struct bytes text = {0}, types = {0};
    const struct module_class *outer = t->open;
    struct slice title = text_at(t, node, "title");
    struct module_class *c = class_open(t->m, node, hint, SLICE_NULL);
    struct slice name = c->name, about = text_at(t, node, "description");
    bool is_named = t->is_named;
    c->identity = name_of_class(is_named || !title.n ? hint : title, t->m->arena);
    c->parent = is_named || title.n ? NULL : outer;
    c->shape = json_shape_of(&t->shapes, node);
    t->known[node] = arena_strdup(t->m->arena, name);
    if (t->m->models)
        model_begin(t->m, &text, name, "Object", about.n ? about : title);
    else
        class_begin(t->m, &text, name, "_writ.Object", about.n ? about : title);
    put_fields(t, &s, c, &text, &types);
    class_close(t->m, c, &text, &types);
    t->open = outer;
    t->is_named = is_named;
    return t->known[node];
}

/* ---- Everything else ---- */

static const char *type_of_text(struct typing *t, uint32_t node)
{
    struct slice format = text_at(t, node, "format");
    bool is_uuid = slice_starts(format, SLICE_LIT("uuid")); /* pydantic also has uuid4 */
    if (is_uuid && t->m->models)
        return "_models.Uuid";
    return slice_eq_str(format, "date-time") ? "datetime"
           : slice_eq_str(format, "date")    ? "date"
                                             : "str";
}

/* A fractional "multipleOf" indicates an exact value, such as an amount of money. */
static const char *type_of_number(struct typing *t, uint32_t node)
{
    uint32_t step = get(t, node, "multipleOf");
    if (step == JSON_NONE || json_type(t->doc, step) != JSON_NUMBER || t->doc->node[step].integer)
        return t->m->models ? "float | int" : "float"; /* pydantic would round an int */
    return t->m->models ? "_models.Number" : "Decimal";
}

static const char *type_of_list(struct typing *t, uint32_t node, struct slice hint)
{
    uint32_t items = get(t, node, "items");
    bool one = items != JSON_NONE && json_type(t->doc, items) == JSON_OBJECT &&
               get(t, node, "prefixItems") == JSON_NONE;
    const char *type = one ? type_of(t, items, hint) : "Any";
    return arena_printf(t->m->arena, "list[%s]", type);
}

static const char *type_named(struct typing *t, uint32_t node, struct slice name, struct slice hint)
{
    if (slice_eq_str(name, "object"))
        return type_of_object(t, node, hint);
    if (slice_eq_str(name, "array"))
        return type_of_list(t, node, hint);
    if (slice_eq_str(name, "string"))
        return type_of_text(t, node);
    if (slice_eq_str(name, "number"))
        return type_of_number(t, node);
    return slice_eq_str(name, "integer")   ? "int"
           : slice_eq_str(name, "boolean") ? "bool"
           : slice_eq_str(name, "null")    ? "None"
                                           : "Any";
}

/* Adds the alternatives of "oneOf" or "anyOf" to c. False if there are none, or if they only
 * extend an object whose properties the schema itself defines. */
static bool take_branches(struct typing *t, uint32_t node, struct slice hint, struct choices *c)
{
    static const char *const lists[] = {"oneOf", "anyOf"};
    struct sources s = {.n = 0};
    gather(t, node, true, &s);
    if (has_fields(t, &s, true))
        return false;
    for (size_t k = 0; k < 2; k++) {
        uint32_t list = get(t, node, lists[k]);
        if (json_first(t->doc, list) == JSON_NONE)
            continue;
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            choices_add(c, type_of(t, i, hint));
        return true;
    }
    return false;
}

/* Infers the type from the other keywords when there is no "type". */
static const char *type_implied(struct typing *t, uint32_t node, struct slice hint)
{
    struct sources s = {.n = 0};
    uint32_t all = get(t, node, "allOf");
    gather(t, node, true, &s);
    if (has_fields(t, &s, false))
        return type_of_object(t, node, hint);
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE; i = json_sibling(t->doc, all, i)) {
        const char *type = type_of(t, i, hint);
        if (strcmp(type, "Any") != 0)
            return type;
    }
    return get(t, node, "items") != JSON_NONE ? type_of_list(t, node, hint) : "Any";
}

static const char *type_found(struct typing *t, uint32_t node, struct slice hint)
{
    struct choices c = {.n = 0};
    struct slice last = hint;
    uint32_t type = get(t, node, "type"), to = json_shape_target(&t->shapes, node, &last);
    if (to != JSON_NONE && get(t, node, "properties") == JSON_NONE &&
        get(t, node, "allOf") == JSON_NONE) {
        bool was_named = t->is_named;
        t->is_named = true;
        const char *found = type_of(t, to, last);
        t->is_named = was_named;
        return found;
    }
    if (take_literals(t, node, &c) || take_extensible(t, node, &c))
        return choices_type(&c, t->m);
    c = (struct choices){.n = 0};
    if (take_branches(t, node, hint, &c))
        return choices_type(&c, t->m);
    if (type == JSON_NONE)
        return type_implied(t, node, hint);
    if (json_type(t->doc, type) == JSON_STRING)
        return type_named(t, node, json_string(t->doc, type, t->m->arena), hint);
    for (uint32_t i = json_first(t->doc, type); i != JSON_NONE; i = json_sibling(t->doc, type, i))
        choices_add(&c, type_named(t, node, json_string(t->doc, i, t->m->arena), hint));
    return choices_type(&c, t->m);
}

static const char *type_of(struct typing *t, uint32_t node, struct slice hint)
{
    const char *type = "Any";
    if (node != JSON_NONE && t->known[node]) {
        type = t->known[node];
    } else if (node != JSON_NONE && json_type(t->doc, node) == JSON_OBJECT &&
               t->depth < DEPTH_MAX) {
        t->depth++;
        t->known[node] = type; /* placeholder: only classes can be recursive */
        type = type_found(t, node, hint);
        t->known[node] = type;
        t->depth--;
    }
    return type;
}

const char *types_of_json(struct module *m, const struct json_doc *schema, struct slice hint,
                          const char **known)
{
    struct typing t = {.m = m,
                       .doc = schema,
                       .known = known,
                       .shapes = {.doc = schema, .arena = m->arena},
                       .is_named = true,
                       .index = {.doc = schema, .arena = m->arena},
                       .required = (struct map **)mem_zalloc(schema->n, sizeof(struct map *))};
    const char *type = type_of(&t, 0, hint);
    for (uint32_t i = 0; i < schema->n; i++)
        if (t.required[i])
            map_free(t.required[i]);
    mem_free((void *)t.required);
    map_free(&t.constants);
    json_shapes_free(&t.shapes);
    return type;
}

const char *type_of_json(struct module *m, const struct json_doc *schema, struct slice hint)
{
    const char **known = mem_zalloc(schema->n, sizeof *known);
    const char *type = types_of_json(m, schema, hint, known);
    mem_free(known);
    return type;
}
