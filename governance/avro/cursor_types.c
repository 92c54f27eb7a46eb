/* The CEL types of a schema, and their bindings to a writer's schema. Records may form long chains
 * and cycles, so both are built from work lists. */
#include "avro/cursor_internal.h"
#include "base/json_value.h"

/* The other branch of a union of null and one type. Any other type is returned itself. */
static const struct avro_type *without_null(const struct avro_type *t)
{
    if (t->kind != AVRO_UNION || t->n == 0 || t->n > 2)
        return t;
    if (t->n == 1 || t->part[1]->kind == AVRO_NULL)
        return t->part[0];
    return t->part[0]->kind == AVRO_NULL ? t->part[1] : t;
}

static bool is_nullable(const struct avro_type *t)
{
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++)
        if (t->part[i]->kind == AVRO_NULL)
            return true;
    return t->kind == AVRO_NULL;
}

/* A decimal has no fields, so the record must not have any that a rule could look for. */
static bool is_debezium_decimal(const struct avro_type *t)
{
    return readable_is_scaled_decimal(t) && slice_eq_str(t->field[0].name, "scale") &&
           slice_eq_str(t->field[1].name, "value") && t->field[0].aliases == JSON_NONE &&
           t->field[1].aliases == JSON_NONE;
}

static enum cel_kind value_kind(const struct avro_types *types, const struct avro_type *t)
{
    static const enum cel_kind kinds[AVRO_KINDS] = {
        [AVRO_NULL] = CEL_NULL,   [AVRO_BOOLEAN] = CEL_BOOL,   [AVRO_INT] = CEL_INT,
        [AVRO_LONG] = CEL_INT,    [AVRO_FLOAT] = CEL_DOUBLE,   [AVRO_DOUBLE] = CEL_DOUBLE,
        [AVRO_BYTES] = CEL_BYTES, [AVRO_STRING] = CEL_STRING,  [AVRO_FIXED] = CEL_BYTES,
        [AVRO_ENUM] = CEL_STRING, [AVRO_RECORD] = CEL_MESSAGE, [AVRO_ARRAY] = CEL_LIST,
        [AVRO_MAP] = CEL_MAP,     [AVRO_UNION] = CEL_DYN};
    if (types->standard)
        return kinds[t->kind];
    const struct avro_clock *clock = readable_clock(types->schema, t);
    if (clock)
        return clock->shape == CLOCK_TIME ? CEL_DURATION : CEL_TIMESTAMP;
    if (t->logical == LOGICAL_DECIMAL || is_debezium_decimal(t) ||
        slice_eq_str(slice_str(logical_name(t)), "big-decimal"))
        return CEL_DECIMAL;
    return t->logical == LOGICAL_UUID ? CEL_STRING : kinds[t->kind];
}

/* ---- types ---- */

struct record_type {
    struct cel_type type;
    struct record_type *pending;
};

struct typer {
    struct avro_types *types;
    struct arena *a;
    struct record_type *pending;
};

static const struct cel_type *type_of_record(struct typer *b, const struct avro_type *t)
{
    struct slice key = slice_of(&t, sizeof(void *));
    struct record_type *r = map_get(&b->types->records, key);
    if (!r) {
        r = arena_alloc(b->a, sizeof *r);
        *r = (struct record_type){
            {.kind = CEL_MESSAGE, .name = arena_strdup(b->a, t->name), .host = t}, b->pending};
        b->pending = r;
        map_put(&b->types->records, key, r);
    }
    return &r->type;
}

static const struct cel_type *type_of_value(struct typer *b, const struct avro_type *t)
{
    t = without_null(t);
    enum cel_kind kind = value_kind(b->types, t);
    const struct cel_type *record = t->kind == AVRO_RECORD ? type_of_record(b, t) : NULL;
    for (uint32_t i = 0; t->kind == AVRO_UNION && i < t->n; i++)
        (void)type_of_value(b, t->part[i]);
    if (t->kind == AVRO_ENUM && kind == CEL_STRING)
        return cel_enum_type(b->a, t->symbol, t->n);
    if (kind == CEL_LIST)
        return cel_list_type(b->a, type_of_value(b, t->part[0]));
    if (kind == CEL_MAP)
        return cel_map_type(b->a, CEL_T(STRING), type_of_value(b, t->part[0]));
    return kind == CEL_MESSAGE ? record : &cel_types[kind];
}

static void add_field_aliases(const struct avro_schema *s, struct cel_type *type, struct arena *a)
{
    const struct avro_type *record = type->host;
    const struct json_doc *doc = &s->documents[record->document];
    size_t n = 0;
    for (uint32_t i = 0; i < record->n; i++)
        if (record->field[i].aliases != JSON_NONE)
            n += doc->node[record->field[i].aliases].count;
    struct cel_alias *aliases = arena_zalloc(a, n, sizeof *aliases);
    for (uint32_t i = 0; i < record->n; i++) {
        uint32_t list = record->field[i].aliases;
        for (uint32_t k = list == JSON_NONE ? JSON_NONE : json_first(doc, list); k != JSON_NONE;
             k = json_sibling(doc, list, k))
            aliases[type->n_aliases++] =
                (struct cel_alias){json_string(doc, k, a), &type->fields[i]};
    }
    type->aliases = aliases;
}

void avro_types_init(struct avro_types *t, const struct avro_schema *s, bool standard,
                     struct arena *a)
{
    struct typer b = {.types = t, .a = a};
    *t = (struct avro_types){.schema = s, .standard = standard};
    t->root = type_of_value(&b, s->root);
    while (b.pending) {
        struct cel_type *type = &b.pending->type;
        const struct avro_type *record = type->host;
        struct cel_field *fields = arena_zalloc(a, record->n, sizeof *fields);
        b.pending = b.pending->pending;
        for (uint32_t i = 0; i < record->n; i++)
            fields[i] = (struct cel_field){.name = record->field[i].name,
                                           .type = type_of_value(&b, record->part[i]),
                                           .optional = is_nullable(record->part[i])};
        type->fields = fields;
        type->n_fields = record->n;
        add_field_aliases(s, type, a);
    }
}

void avro_types_free(struct avro_types *t)
{
    map_free(&t->records);
}

/* ---- comparing two versions ---- */

enum { COMPARED_TYPES_MAX = 1000 }; /* within one union; a larger one counts as changed */

struct versions {
    const struct avro_types *a, *b;
    struct map seen; /* pairs of records */
    int left;
};

static bool same_node(const struct json_doc *a, uint32_t i, const struct json_doc *b, uint32_t k)
{
    return i == JSON_NONE || k == JSON_NONE ? i == k : json_equal(a, i, b, k);
}

static bool same_declaration(const struct versions *v, const struct avro_type *a, size_t i,
                             const struct avro_type *b, size_t k)
{
    const struct json_doc *x = &v->a->schema->documents[a->document];
    const struct json_doc *y = &v->b->schema->documents[b->document];
    return slice_eq(a->field[i].name, b->field[k].name) &&
           same_node(x, a->field[i].standard, y, b->field[k].standard) &&
           same_node(x, a->field[i].aliases, y, b->field[k].aliases);
}

/* An expression can read any part of a union without that being known at compile time. */
static bool same_union_part(struct versions *v, const struct avro_type *a,
                            const struct avro_type *b)
{
    const struct avro_type *pair[] = {a, b};
    if (v->left-- <= 0 || a->kind != b->kind || a->n != b->n ||
        value_kind(v->a, a) != value_kind(v->b, b))
        return false;
    if (a->kind == AVRO_RECORD && map_put(&v->seen, slice_of(pair, sizeof pair), v))
        return true;
    bool same = true;
    for (uint32_t i = 0; same && a->kind != AVRO_FIXED && i < a->n; i++)
        same = a->kind == AVRO_ENUM ? slice_eq(a->symbol[i], b->symbol[i])
                                    : (a->kind != AVRO_RECORD || same_declaration(v, a, i, b, i)) &&
                                          same_union_part(v, a->part[i], b->part[i]);
    return same;
}

static const struct avro_type *innermost_item(const struct avro_type *t)
{
    for (t = without_null(t); t->kind == AVRO_ARRAY || t->kind == AVRO_MAP;)
        t = without_null(t->part[0]);
    return t;
}

bool avro_same_field(const struct avro_types *ta, const struct cel_type *a, size_t i,
                     const struct avro_types *tb, const struct cel_type *b, size_t k)
{
    const struct avro_type *x = a->host, *y = b->host, *item = innermost_item(x->part[i]);
    struct versions v = {.a = ta, .b = tb, .left = COMPARED_TYPES_MAX};
    bool same = same_declaration(&v, x, i, y, k) &&
                (item->kind != AVRO_UNION || same_union_part(&v, item, innermost_item(y->part[k])));
    map_free(&v.seen);
    return same;
}

/* ---- bindings ---- */

struct binder {
    const struct avro_types *types;
    struct arena *a;
    struct map pairs; /* the addresses of both types -> their binding */
    struct avro_binding *pending;
    int64_t pair_steps, default_steps; /* remaining */
};

/* `w` is `written` or one of its branches. */
static const struct avro_binding *bind_pair(struct binder *b, const struct avro_type *r,
                                            const struct avro_type *written,
                                            const struct avro_type *w)
{
    if (w->kind != AVRO_UNION)
        r = r == written ? w : resolve_type(b->types->schema, r, written, w);
    if (r != w && --b->pair_steps < 0)
        r = NULL;
    const struct avro_type *pair[2] = {r, w};
    struct avro_binding *found = map_get(&b->pairs, slice_of(pair, sizeof pair));
    if (found)
        return found;
    found = arena_alloc(b->a, sizeof *found);
    *found = (struct avro_binding){.reader = r,
                                   .writer = w,
                                   .kind = r ? value_kind(b->types, without_null(r)) : CEL_ERROR,
                                   .standard = b->types->standard,
                                   .pending = b->pending};
    map_put(&b->pairs, slice_of(pair, sizeof pair), found);
    if (r)
        b->pending = found;
    return found;
}

static struct avro_bound_field bind_default(struct binder *b, const struct avro_type *r, uint32_t i)
{
    struct avro_bound_field field = {0};
    struct bytes out = {0};
    struct encoder e = {.schema = b->types->schema,
                        .doc = &b->types->schema->documents[r->document],
                        .arena = b->a,
                        .out = &out,
                        .is_default = true,
                        .counts_bytes = true,
                        .steps = b->default_steps};
    if (r->field[i].standard != JSON_NONE && encode_value(&e, r->part[i], r->field[i].standard)) {
        field.binding = bind_pair(b, r->part[i], r->part[i], r->part[i]);
        field.fallback = out.n ? arena_copy(b->a, bytes_slice(&out)) : SLICE_LIT("");
    }
    b->default_steps = e.steps;
    bytes_free(&out);
    return field;
}

static void bind_fields(struct binder *b, struct avro_binding *to)
{
    const struct avro_type *r = to->reader, *w = to->writer;
    struct avro_bound_field *field = arena_zalloc(b->a, r->n, sizeof *field);
    for (uint32_t i = 0; i < r->n; i++) {
        uint32_t k = field[i].position = resolve_field(b->types->schema, r, i, w);
        if (k < w->n)
            field[i].binding = bind_pair(b, r->part[i], w->part[k], w->part[k]);
        else
            field[i] = bind_default(b, r, i);
    }
    to->field = field;
    to->lazy.cls = avro_record_class(map_get(&b->types->records, slice_of(&r, sizeof(void *))));
}

static void bind_symbols(struct binder *b, struct avro_binding *to)
{
    const struct avro_type *r = to->reader, *w = to->writer;
    const struct json_doc *doc = &b->types->schema->documents[r->document];
    uint32_t node = json_get(doc, r->node, "default");
    struct slice other = json_string_or_null(doc, node, b->a);
    struct slice *symbol = arena_zalloc(b->a, w->n, sizeof *symbol);
    struct map known = {0};
    for (uint32_t i = 0; i < r->n; i++)
        map_put(&known, r->symbol[i], symbol);
    for (uint32_t i = 0; i < w->n; i++)
        symbol[i] = map_get(&known, w->symbol[i]) ? w->symbol[i] : other;
    map_free(&known);
    to->symbol = symbol;
}

static void bind_parts(struct binder *b, struct avro_binding *to)
{
    const struct avro_type *r = to->reader, *w = to->writer;
    to->part = arena_zalloc(b->a, w->n, sizeof(void *));
    if (w->kind == AVRO_UNION) {
        for (uint32_t i = 0; i < w->n; i++)
            to->part[i] = bind_pair(b, r, w, w->part[i]);
        return;
    }
    to->part[0] = bind_pair(b, r->part[0], w->part[0], w->part[0]);
    to->lazy = w->kind == AVRO_MAP
                   ? cel_lazy_map_class(avro_next_item, to->part[0])
                   : cel_lazy_list_class(avro_next_item, to->part[0]->kind, to->part[0]);
}

/* Consumers do not convert units or scales, so those of the reader apply. */
static void bind_unit(struct binder *b, struct avro_binding *to)
{
    const struct avro_clock *clock = readable_clock(b->types->schema, to->reader);
    to->digits = clock ? clock->digits : 0;
}

const struct avro_binding *avro_bind(const struct avro_types *t, const struct avro_schema *writer,
                                     struct arena *a)
{
    struct binder b = {.types = t,
                       .a = a,
                       .pair_steps = 2 * (int64_t)AVRO_RESOLVE_STEPS,
                       .default_steps = AVRO_ENCODE_STEPS};
    const struct avro_binding *root = bind_pair(&b, t->schema->root, writer->root, writer->root);
    while (b.pending) {
        struct avro_binding *next = b.pending;
        b.pending = next->pending;
        if (next->writer->kind == AVRO_RECORD)
            bind_fields(&b, next);
        else if (next->writer->kind == AVRO_ENUM)
            bind_symbols(&b, next);
        else if (next->writer->kind >= AVRO_ARRAY)
            bind_parts(&b, next);
        else
            bind_unit(&b, next);
    }
    map_free(&b.pairs);
    return root;
}
