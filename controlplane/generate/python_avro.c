/* Maps Avro schemas to Python types. */
#include "generate/models.h"

#include "base/json_value.h"
#include "base/mem.h"

enum { DEPTH_MAX = 60 };

struct named {
    struct slice name; /* with its namespace */
    const char *type;
    uint64_t shape; /* of a record only its name, because its class has the rest */
};

struct typing {
    struct module *m;
    const struct json_doc *doc;
    struct named *named; /* owned */
    size_t n, cap;
    unsigned depth;
    uint64_t shape; /* a hash of what has been read of the innermost record */
};

static const char *type_of(struct typing *t, uint32_t node, struct slice space, struct slice hint);

static struct slice text_at(struct typing *t, uint32_t node, const char *name)
{
    return json_get_string(t->doc, node, name, t->m->arena);
}

static struct slice full_name(struct typing *t, struct slice name, struct slice space)
{
    if (!space.n || slice_find(name, '.'))
        return name;
    return slice_str(arena_printf(t->m->arena, "%.*s.%.*s", SLICE_FMT(space), SLICE_FMT(name)));
}

static struct slice last_word(struct slice name)
{
    size_t from = name.n;
    while (from > 0 && name.p[from - 1] != '.')
        from--;
    return slice_of(name.p + from, name.n - from);
}

/* Returns the hash of a definition's members, apart from those that name or contain types. */
static uint64_t shape_of_details(const struct typing *t, uint32_t node, struct slice name)
{
    static const char *const words[] = {"logicalType", "precision", "scale",  "size",
                                        "symbols",     "default",   "aliases"};
    struct bytes text = {0};
    bytes_add_slice(&text, name);
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (json_get(t->doc, node, words[i]) == JSON_NONE)
            continue;
        bytes_printf(&text, " %s ", words[i]);
        json_canonical(t->doc, json_get(t->doc, node, words[i]), &text);
    }
    uint64_t shape = hash_bytes(bytes_slice(&text), 0);
    bytes_free(&text);
    return shape;
}

static void add_shape(struct typing *t, uint64_t shape)
{
    t->shape = hash_bytes(slice_of(&shape, sizeof shape), t->shape);
}

static const char *use_named(struct typing *t, const struct named *named)
{
    add_shape(t, named->shape);
    return named->type;
}

static void remember(struct typing *t, uint32_t node, struct slice name, const char *type)
{
    MEM_ROOM(t->named, t->n, t->cap, 16);
    t->named[t->n++] = (struct named){name, type, shape_of_details(t, node, name)};
    (void)use_named(t, &t->named[t->n - 1]);
}

static const char *type_by_name(struct typing *t, struct slice name, struct slice space)
{
    static const char *const primitives[][2] = {
        {"null", "None"},   {"boolean", "bool"}, {"int", "int"},     {"long", "int"},
        {"float", "float"}, {"double", "float"}, {"bytes", "bytes"}, {"string", "str"},
    };
    struct slice full = full_name(t, name, space);
    for (size_t i = 0; i < sizeof primitives / sizeof primitives[0]; i++)
        if (slice_eq_str(name, primitives[i][0]))
            return use_named(t, &(struct named){name, primitives[i][1], hash_bytes(name, 0)});
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->named[i].name, full))
            return use_named(t, &t->named[i]);
    for (size_t i = 0; i < t->n; i++)
        if (slice_eq(t->named[i].name, name))
            return use_named(t, &t->named[i]);
    return "Any";
}

static bool is_decimal(struct typing *t, uint32_t node, struct slice kind)
{
    int64_t precision = 0, scale = 0, size = 0;
    uint32_t given = json_get(t->doc, node, "scale");
    if (!json_int64(t->doc, json_get(t->doc, node, "precision"), &precision) || precision < 1 ||
        precision > INT32_MAX ||
        (given != JSON_NONE &&
         (!json_int64(t->doc, given, &scale) || scale < 0 || scale > precision)))
        return false;
    return slice_eq_str(kind, "bytes") ||
           (slice_eq_str(kind, "fixed") &&
            json_int64(t->doc, json_get(t->doc, node, "size"), &size) &&
            (precision * 3321928 / 1000000 + 9) / 8 <= size);
}

/* Returns the Python type of a logical type, as python/avro.py decodes it; NULL: use the
 * underlying type. Types that include int do so because generated packages have always accepted
 * numbers. */
static const char *type_logical(struct typing *t, uint32_t node, struct slice kind)
{
    static const char *const types[][3] = {
        {"date", "int", "date"},
        {"time-millis", "int", "_writ.Time | int"},
        {"time-micros", "long", "_writ.Time | int"},
        {"timestamp-millis", "long", "datetime"},
        {"timestamp-micros", "long", "datetime"},
        {"local-timestamp-millis", "long", "datetime | int"},
        {"local-timestamp-micros", "long", "datetime | int"},
    };
    struct slice logical = text_at(t, node, "logicalType");
    const char *of_models = slice_starts(logical, SLICE_LIT("time-")) ? "_models.Time" : "datetime";
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
        if (slice_eq_str(logical, types[i][0]) && slice_eq_str(kind, types[i][1]))
            return t->m->models && strchr(types[i][2], '|') ? of_models : types[i][2];
    if (t->m->models && slice_eq_str(logical, "uuid") && slice_eq_str(kind, "string"))
        return "UUID";
    return slice_eq_str(logical, "decimal") && is_decimal(t, node, kind) ? "Decimal" : NULL;
}

/* Returns a field's default as a Python literal, or NULL unless all instances can share it. */
static const char *standard_of(struct typing *t, uint32_t node, const char *type)
{
    struct bytes text = {0};
    bool number = json_type(t->doc, node) == JSON_NUMBER && strstr(type, "datetime | int");
    if (node == JSON_NONE ||
        (!number && (strstr(type, "Decimal") || strstr(type, "date") || strstr(type, "bytes"))))
        return node != JSON_NONE && json_type(t->doc, node) == JSON_NULL ? "None" : NULL;
    switch (json_type(t->doc, node)) {
    case JSON_NULL:
        return "None";
    case JSON_TRUE:
        return "True";
    case JSON_FALSE:
        return "False";
    case JSON_NUMBER:
        return arena_strdup(t->m->arena, json_raw(t->doc, node));
    case JSON_STRING:
        python_string(json_string(t->doc, node, t->m->arena), &text);
        const char *found = arena_strdup(t->m->arena, bytes_slice(&text));
        bytes_free(&text);
        return found;
    case JSON_ARRAY:
    case JSON_OBJECT:
        break;
    }
    return NULL;
}

static const char *type_of_record(struct typing *t, uint32_t node, struct slice full,
                                  struct slice space)
{
    struct module *m = t->m;
    struct names scope = {0};
    struct bytes text = {0}, types = {0};
    struct module_class *c = class_open(m, node, last_word(full), full);
    struct slice name = c->name;
    const char *type = arena_strdup(m->arena, name);
    uint32_t fields = json_get(t->doc, node, "fields");
    remember(t, node, full, type);
    uint64_t outer = t->shape;
    t->shape = shape_of_details(t, node, full);
    if (m->models)
        model_begin(m, &text, name, "AvroRecord", text_at(t, node, "doc"));
    else
        class_begin(m, &text, name, "_writ.Fields", text_at(t, node, "doc"));
    m->class_var = true;
    bytes_add_str(&text, "    AVRO: ClassVar[str] = ");
    python_string(full, &text);
    bytes_add_str(&text, "\n");
    for (uint32_t i = json_first(t->doc, fields); i != JSON_NONE;
         i = json_sibling(t->doc, fields, i)) {
        struct slice field = text_at(t, i, "name");
        const char *of = type_of(t, json_get(t->doc, i, "type"), space, field);
        bytes_printf(&types, "%s ", of);
        add_shape(t, shape_of_details(t, i, field));
        struct model_field f = {field,  text_at(t, i, "doc"),           of,
                                t->doc, json_get(t->doc, i, "default"), JSON_NONE};
        if (m->models)
            model_avro_field(m, &text, &scope, &f, full);
        else
            class_field(m, &text, &scope, field, of, standard_of(t, f.standard, of), f.about);
    }
    c->identity = name_of_class(last_word(full), m->arena);
    c->shape = t->shape;
    t->shape = outer;
    class_close(m, c, &text, &types);
    names_free(&scope);
    return type;
}

static const char *type_of_enum(struct typing *t, uint32_t node, struct slice full)
{
    struct bytes text = {0};
    uint32_t symbols = json_get(t->doc, node, "symbols");
    bytes_add_str(&text, "Literal[");
    for (uint32_t i = json_first(t->doc, symbols); i != JSON_NONE;
         i = json_sibling(t->doc, symbols, i)) {
        bytes_add_str(&text, text.p[text.n - 1] == '[' ? "" : ", ");
        python_string(json_string(t->doc, i, t->m->arena), &text);
    }
    bytes_add_str(&text, "]");
    const char *type = arena_strdup(t->m->arena, bytes_slice(&text));
    bytes_free(&text);
    remember(t, node, full, type);
    return type;
}

static const char *type_of_object(struct typing *t, uint32_t node, struct slice space,
                                  struct slice hint)
{
    struct slice kind = text_at(t, node, "type"), own = text_at(t, node, "namespace");
    struct slice name = text_at(t, node, "name");
    const char *logical = type_logical(t, node, kind);
    if (!kind.p) /* {"type": {...}} */
        return type_of(t, json_get(t->doc, node, "type"), space, hint);
    if (!name.n && json_get(t->doc, node, "logicalType") != JSON_NONE)
        add_shape(t, shape_of_details(t, node, kind));
    if (slice_eq_str(kind, "array") || slice_eq_str(kind, "map")) {
        bool list = slice_eq_str(kind, "array");
        add_shape(t, hash_bytes(kind, 0));
        const char *part =
            type_of(t, json_get(t->doc, node, list ? "items" : "values"), space, hint);
        return arena_printf(t->m->arena, list ? "list[%s]" : "dict[str, %s]", part);
    }
    if (!name.n || !(slice_eq_str(kind, "record") || slice_eq_str(kind, "error") ||
                     slice_eq_str(kind, "enum") || slice_eq_str(kind, "fixed")))
        return logical ? logical : type_by_name(t, kind, space);
    struct slice full = full_name(t, name, own.p ? own : space), last = last_word(full);
    space = last.n < full.n ? slice_of(full.p, full.n - last.n - 1) : SLICE_NULL;
    if (slice_eq_str(kind, "enum"))
        return type_of_enum(t, node, full);
    if (slice_eq_str(kind, "fixed")) {
        remember(t, node, full, logical ? logical : "bytes");
        return logical ? logical : "bytes";
    }
    return type_of_record(t, node, full, space);
}

static const char *type_of(struct typing *t, uint32_t node, struct slice space, struct slice hint)
{
    struct choices c = {.n = 0};
    const char *type = "Any";
    if (node == JSON_NONE || t->depth == DEPTH_MAX)
        return type;
    t->depth++;
    if (json_type(t->doc, node) == JSON_STRING) {
        type = type_by_name(t, json_string(t->doc, node, t->m->arena), space);
    } else if (json_type(t->doc, node) == JSON_ARRAY) {
        for (uint32_t i = json_first(t->doc, node); i != JSON_NONE;
             i = json_sibling(t->doc, node, i))
            choices_add(&c, type_of(t, i, space, hint));
        add_shape(t, t->doc->node[node].count);
        type = choices_type(&c, t->m);
    } else if (json_type(t->doc, node) == JSON_OBJECT) {
        type = type_of_object(t, node, space, hint);
    }
    t->depth--;
    return type;
}

const char *type_of_avro(struct module *m, const struct json_doc *schema, struct slice hint)
{
    struct typing t = {.m = m, .doc = schema};
    const char *type = type_of(&t, 0, SLICE_NULL, hint);
    mem_free(t.named);
    return type;
}
