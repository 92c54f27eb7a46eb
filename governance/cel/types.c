/* Constructs, compares and prints types. */
#include "cel/compiler.h"

enum { TYPE_DEPTH_MAX = 12 }; /* elements below this depth count as dyn */

#define PLAIN(k) [k] = {.kind = (k)}
const struct cel_type cel_types[CEL_KINDS] = {
    PLAIN(CEL_NULL),
    PLAIN(CEL_BOOL),
    PLAIN(CEL_INT),
    PLAIN(CEL_UINT),
    PLAIN(CEL_DOUBLE),
    PLAIN(CEL_DECIMAL),
    PLAIN(CEL_STRING),
    PLAIN(CEL_BYTES),
    PLAIN(CEL_TIMESTAMP),
    PLAIN(CEL_DURATION),
    PLAIN(CEL_MESSAGE),
    PLAIN(CEL_TYPE),
    PLAIN(CEL_ERROR),
    PLAIN(CEL_DYN),
    PLAIN(CEL_PARAM_A),
    PLAIN(CEL_PARAM_B),
    [CEL_LIST] = {.kind = CEL_LIST, .element = CEL_T(DYN)},
    [CEL_MAP] = {.kind = CEL_MAP, .key = CEL_T(DYN), .element = CEL_T(DYN)},
};

const char *cel_kind_name(enum cel_kind kind)
{
    static const char *const names[CEL_KINDS] = {
        [CEL_NULL] = "null_type",
        [CEL_BOOL] = "bool",
        [CEL_INT] = "int",
        [CEL_UINT] = "uint",
        [CEL_DOUBLE] = "double",
        [CEL_DECIMAL] = "decimal",
        [CEL_STRING] = "string",
        [CEL_BYTES] = "bytes",
        [CEL_TIMESTAMP] = "google.protobuf.Timestamp",
        [CEL_DURATION] = "google.protobuf.Duration",
        [CEL_LIST] = "list",
        [CEL_MAP] = "map",
        [CEL_MESSAGE] = "message",
        [CEL_TYPE] = "type",
        [CEL_ERROR] = "error",
        [CEL_DYN] = "dyn",
        [CEL_PARAM_A] = "A",
        [CEL_PARAM_B] = "B",
    };
    return names[kind];
}

const struct cel_type *cel_list_type(struct arena *a, const struct cel_type *element)
{
    struct cel_type *t = arena_alloc(a, sizeof *t);
    *t = (struct cel_type){.kind = CEL_LIST, .element = element};
    return t;
}

const struct cel_type *cel_map_type(struct arena *a, const struct cel_type *key,
                                    const struct cel_type *element)
{
    struct cel_type *t = arena_alloc(a, sizeof *t);
    *t = (struct cel_type){.kind = CEL_MAP, .key = key, .element = element};
    return t;
}

static struct slice listed_symbol(const void *host, uint32_t i)
{
    return ((const struct slice *)host)[i];
}

const struct cel_type *cel_enum_type(struct arena *a, const struct slice *symbols, uint32_t n)
{
    struct cel_type *t = arena_alloc(a, sizeof *t);
    *t = (struct cel_type){
        .kind = CEL_STRING, .host = symbols, .symbol = listed_symbol, .n_symbols = n};
    return t;
}

const struct cel_field *cel_type_field(const struct cel_type *t, struct slice name)
{
    for (uint32_t i = 0; i < t->n_fields; i++)
        if (slice_eq(t->fields[i].name, name))
            return &t->fields[i];
    return NULL;
}

const struct cel_field *cel_type_visible_field(const struct cel_type *t, struct slice name,
                                               const char **hidden)
{
    const struct cel_field *f = cel_type_field(t, name);
    for (uint32_t i = 0; i < t->n_aliases; i++) {
        if (!slice_eq(t->aliases[i].name, name))
            continue;
        if (f && f != t->aliases[i].field) {
            *hidden = "several fields have the name, JSON name or alias";
            return NULL;
        }
        f = t->aliases[i].field;
    }
    if (t->kind == CEL_BYTES)
        *hidden = "a rule cannot tell whether bytes contain the field";
    else if (!f && t->packs)
        *hidden = "a rule cannot tell whether an Any contains the field";
    return f;
}

static const char *type_text(struct arena *a, const struct cel_type *t, int depth)
{
    if (depth > TYPE_DEPTH_MAX)
        return "...";
    switch (t->kind) {
    case CEL_LIST:
        return arena_printf(a, "list(%s)", type_text(a, t->element, depth + 1));
    case CEL_MAP:
        return arena_printf(a, "map(%s, %s)", cel_kind_name(t->key->kind),
                            type_text(a, t->element, depth + 1));
    case CEL_NULL:
        return "null";
    case CEL_TIMESTAMP:
        return "timestamp";
    case CEL_DURATION:
        return "duration";
    default:
        return t->kind == CEL_MESSAGE && t->name ? t->name : cel_kind_name(t->kind);
    }
}

const char *cel_type_text(struct arena *a, const struct cel_type *t)
{
    return type_text(a, t, 0);
}

static const struct cel_type *join_types(const struct cel_compiler *c, const struct cel_type *a,
                                         const struct cel_type *b, int depth)
{
    if (a == b)
        return a;
    if (depth > TYPE_DEPTH_MAX)
        return CEL_T(DYN);
    if (a->kind != b->kind) {
        bool numbers =
            !c->env->standard && cel_kind_is_number(a->kind) && cel_kind_is_number(b->kind);
        bool null = a->kind == CEL_NULL || b->kind == CEL_NULL;
        return numbers || null || a->kind == CEL_DYN || b->kind == CEL_DYN ? CEL_T(DYN) : NULL;
    }
    if (a->kind == CEL_MESSAGE) /* JSON objects have no names, and are compared by their members */
        return a->name == NULL || b->name == NULL ? CEL_T(DYN) : NULL;
    if (a->kind != CEL_LIST && a->kind != CEL_MAP)
        return a->n_symbols > 0 ? CEL_T(STRING) : a;
    const struct cel_type *element = join_types(c, a->element, b->element, depth + 1),
                          *key = a->key;
    if (!element || (a->kind == CEL_MAP && !(key = join_types(c, key, b->key, TYPE_DEPTH_MAX))))
        return NULL;
    if (element == a->element && key == a->key)
        return a;
    return a->kind == CEL_MAP ? cel_map_type(c->source.kept, key, element)
                              : cel_list_type(c->source.kept, element);
}

const struct cel_type *cel_type_join(const struct cel_compiler *c, const struct cel_type *a,
                                     const struct cel_type *b)
{
    return join_types(c, a, b, 0);
}

const struct cel_type *cel_type_widen(const struct cel_compiler *c, const struct cel_type *a,
                                      const struct cel_type *b)
{
    const struct cel_type *t = a ? cel_type_join(c, a, b) : b;
    return t ? t : CEL_T(DYN);
}
