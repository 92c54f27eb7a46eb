/* Parses a schema text into its tree of types. Recursion is safe because the text's nesting is
 * limited to AVRO_SCHEMA_DEPTH_MAX. */
#include "avro/internal.h"

#include "base/json_value.h"
#include "base/map.h"
#include "base/mem.h"

#include <stdarg.h>
#include <stdio.h>

struct parser {
    struct avro_schema *schema;
    struct arena *arena;
    uint32_t document;
    const struct json_doc *doc;
    struct map types;  /* full name -> struct avro_type */
    struct bytes text; /* scratch */
    struct schema_problem *problem;
    struct err *err;
    int rc;
    bool lenient;
};

static const struct avro_type *parse_type(struct parser *p, uint32_t node, struct slice space);

static bool fail(struct parser *p, enum err_code code, uint32_t node, const char *rule,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));

static bool fail(struct parser *p, enum err_code code, uint32_t node, const char *rule,
                 const char *fmt, ...)
{
    char message[200];
    struct bytes path = {0};
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(message, sizeof message, fmt, ap);
    va_end(ap);
    if (p->doc->n > 0)
        json_pointer(p->doc, node, &path);
    const char *at = bytes_cstr(&path);
    struct slice in = p->schema->names[p->document];
    if (p->problem) {
        avro_problem(p->problem, &path, rule);
        snprintf(p->problem->message, sizeof p->problem->message, "%s%s%.*s%s", message,
                 in.n ? " (in reference " : "", SLICE_FMT(in), in.n ? ")" : "");
    }
    err_set(p->err, code, "schema %.*s%sat %s: %s", SLICE_FMT(in), in.n ? " " : "",
            *at ? at : "its root", message);
    bytes_free(&path);
    p->rc = (int)code;
    return false;
}

static struct avro_type *new_type(struct parser *p, enum avro_kind kind, uint32_t node)
{
    struct avro_type *t = arena_zalloc(p->arena, 1, sizeof *t);
    t->kind = (uint8_t)kind;
    t->document = p->document;
    t->node = node;
    return t;
}

static void warn(struct parser *p, uint32_t node, const char *message)
{
    struct avro_schema *s = p->schema;
    if (s->warnings_n++ >= AVRO_WARNINGS_MAX)
        return;
    struct bytes path = {0};
    json_pointer(p->doc, node, &path);
    s->warnings[s->warnings_n - 1] = (struct avro_warning){
        .path = arena_copy(p->arena, bytes_slice(&path)), .message = slice_str(message)};
    bytes_free(&path);
}

/* Lenient mode accepts any printable name, because other registries do not validate names.
 * valid: the name conforms to the specification. */
static bool accepts_name(const struct parser *p, struct slice name, bool valid)
{
    bool printable = p->lenient && name.n > 0 && name.p[name.n - 1] != '.';
    for (size_t i = 0; printable && i < name.n; i++)
        printable = name.p[i] >= ' ' && name.p[i] != 0x7f;
    return valid || printable;
}

static bool is_kind(struct slice name, enum avro_kind *kind)
{
    for (unsigned k = 0; k < AVRO_UNION; k++) {
        if (slice_eq_str(name, avro_kind_names[k])) {
            *kind = (enum avro_kind)k;
            return true;
        }
    }
    return false;
}

static const struct avro_type *find_type(struct parser *p, struct slice name, struct slice space)
{
    if (space.n == 0 || slice_find(name, '.') != NULL)
        return map_get(&p->types, name);
    bytes_clear(&p->text); /* scratch: too frequent to allocate in the arena */
    bytes_add_slice(&p->text, space);
    bytes_add_u8(&p->text, '.');
    bytes_add_slice(&p->text, name);
    const struct avro_type *t = map_get(&p->types, bytes_slice(&p->text));
    return t != NULL ? t : map_get(&p->types, name);
}

/* Resolves a type name. If the current namespace lacks it, tries the name without a namespace. */
static const struct avro_type *parse_use(struct parser *p, uint32_t node, struct slice name,
                                         struct slice space)
{
    enum avro_kind kind;
    if (is_kind(name, &kind)) {
        if (kind <= AVRO_STRING)
            return new_type(p, kind, node);
        fail(p, ERR_INVALID, node, "type",
             "%s needs an object with its parts: {\"type\": \"%s\", ...}", avro_kind_names[kind],
             avro_kind_names[kind]);
        return NULL;
    }
    const struct avro_type *t = find_type(p, name, space);
    if (t == NULL)
        fail(p, ERR_INVALID, node, "type", "the type %.*s is not defined before this point",
             (int)(name.n < 100 ? name.n : 100), (const char *)name.p);
    return t;
}

/* Registers the name of the type at node, and sets *space to the namespace of its nested types. */
static bool parse_name(struct parser *p, uint32_t node, struct avro_type *t, struct slice *space)
{
    uint32_t name = json_get(p->doc, node, "name"), own = json_get(p->doc, node, "namespace");
    enum avro_kind kind;
    if (json_type(p->doc, name) != JSON_STRING)
        return fail(p, ERR_INVALID, node, "name", "a %s needs a name", avro_kind_names[t->kind]);
    t->name = json_string(p->doc, name, p->arena);
    if (!accepts_name(p, t->name, avro_is_fullname(t->name)))
        return fail(p, ERR_INVALID, name, "name",
                    "is not a valid name: use only letters, digits and _");
    if (json_type(p->doc, own) == JSON_STRING) {
        *space = json_string(p->doc, own, p->arena);
        if (space->n > 0 && !accepts_name(p, *space, avro_is_fullname(*space)))
            return fail(p, ERR_INVALID, own, "namespace",
                        "is not a valid namespace: use names separated by dots");
    }
    t->name = avro_fullname(t->name, *space, p->arena);
    *space = avro_space_of(t->name);
    if (t->name.n > AVRO_NAME_MAX)
        return fail(p, ERR_LIMIT, name, "limit", "is longer than %d bytes, with its namespace",
                    AVRO_NAME_MAX);
    if (is_kind(t->name, &kind) && kind <= AVRO_STRING)
        return fail(p, ERR_INVALID, name, "name", "is the name of a primitive type");
    if (map_get(&p->types, t->name) != NULL)
        return fail(p, ERR_INVALID, name, "name", "is defined twice: %.*s",
                    (int)(t->name.n < 100 ? t->name.n : 100), (const char *)t->name.p);
    map_put(&p->types, t->name, t);
    return true;
}

static bool parse_aliases(struct parser *p, uint32_t node, uint32_t *out)
{
    uint32_t list = *out = json_get(p->doc, node, "aliases");
    if (list == JSON_NONE)
        return true;
    if (json_type(p->doc, list) != JSON_ARRAY)
        return fail(p, ERR_INVALID, list, "aliases", "must be an array of names");
    for (uint32_t i = json_first(p->doc, list); i != JSON_NONE; i = json_sibling(p->doc, list, i))
        if (json_type(p->doc, i) != JSON_STRING ||
            (!p->lenient && !avro_is_fullname(json_string(p->doc, i, p->arena))))
            return fail(p, ERR_INVALID, i, "aliases", "must be a name");
    return true;
}

/* Rejects a duplicate name. `seen` holds the list's earlier names. */
static bool unique(struct parser *p, struct map *seen, struct slice name, uint32_t node,
                   const char *what)
{
    if (map_put(seen, name, p) == NULL)
        return true;
    return fail(p, ERR_INVALID, node, "name", "%s %.*s appears twice", what,
                (int)(name.n < 100 ? name.n : 100), (const char *)name.p);
}

static bool parse_field(struct parser *p, uint32_t node, struct slice space,
                        struct avro_field *field, const struct avro_type **type, struct map *seen)
{
    static const char *const orders[] = {"ascending", "descending", "ignore"};
    uint32_t name = json_get(p->doc, node, "name"), of = json_get(p->doc, node, "type"),
             order = json_get(p->doc, node, "order"),
             logical = json_get(p->doc, node, "logicalType");
    if (json_type(p->doc, name) != JSON_STRING || of == JSON_NONE)
        return fail(p, ERR_INVALID, node, "fields", "a field needs a name and a type");
    field->name = json_string(p->doc, name, p->arena);
    if (!accepts_name(p, field->name, avro_is_name(field->name)))
        return fail(p, ERR_INVALID, name, "name",
                    "is not a valid name: use only letters, digits and _");
    bool known = order == JSON_NONE || p->lenient;
    for (size_t i = 0; i < 3 && !known; i++)
        known = json_string_is(p->doc, order, slice_str(orders[i]));
    if (!known)
        return fail(p, ERR_INVALID, order, "order", "must be ascending, descending or ignore");
    if (logical != JSON_NONE)
        warn(p, logical,
             "is ignored: it belongs to the field's type: {\"type\": ..., \"logicalType\": ...}");
    field->standard = json_get(p->doc, node, "default");
    *type = parse_type(p, of, space);
    return *type != NULL && parse_aliases(p, node, &field->aliases) &&
           unique(p, seen, field->name, name, "the field");
}

static bool parse_record(struct parser *p, uint32_t node, struct avro_type *t, struct slice space)
{
    uint32_t fields = json_get(p->doc, node, "fields");
    if (!parse_name(p, node, t, &space))
        return false;
    if (json_type(p->doc, fields) != JSON_ARRAY)
        return fail(p, ERR_INVALID, node, "fields", "a record needs an array of fields");
    uint32_t n = p->doc->node[fields].count;
    t->field = arena_zalloc(p->arena, n + 1, sizeof *t->field);
    t->part = arena_zalloc(p->arena, n + 1, sizeof(void *));
    struct map seen = {0};
    bool ok = true;
    for (uint32_t i = json_first(p->doc, fields); ok && i != JSON_NONE;
         i = json_sibling(p->doc, fields, i)) {
        ok = json_type(p->doc, i) == JSON_OBJECT
                 ? parse_field(p, i, space, &t->field[t->n], &t->part[t->n], &seen)
                 : fail(p, ERR_INVALID, i, "fields", "a field must be an object");
        t->n += ok;
    }
    map_free(&seen);
    return ok;
}

static bool parse_enum(struct parser *p, uint32_t node, struct avro_type *t, struct slice space)
{
    uint32_t symbols = json_get(p->doc, node, "symbols"),
             standard = json_get(p->doc, node, "default");
    if (!parse_name(p, node, t, &space))
        return false;
    if (json_type(p->doc, symbols) != JSON_ARRAY)
        return fail(p, ERR_INVALID, node, "symbols", "an enum needs an array of symbols");
    t->symbol = arena_zalloc(p->arena, p->doc->node[symbols].count + 1, sizeof *t->symbol);
    struct map seen = {0};
    bool ok = true, found = standard == JSON_NONE || p->lenient;
    struct slice wanted = json_string_or_null(p->doc, standard, p->arena);
    for (uint32_t i = json_first(p->doc, symbols); ok && i != JSON_NONE;
         i = json_sibling(p->doc, symbols, i)) {
        struct slice symbol = json_string_or_null(p->doc, i, p->arena);
        ok = accepts_name(p, symbol, avro_is_name(symbol))
                 ? unique(p, &seen, symbol, i, "the symbol")
                 : fail(p, ERR_INVALID, i, "symbols", "must be a name");
        found = found || (wanted.p != NULL && slice_eq(wanted, symbol));
        t->symbol[t->n++] = symbol;
    }
    map_free(&seen);
    return ok && (found || fail(p, ERR_INVALID, standard, "default", "is not one of the symbols"));
}

static bool parse_fixed(struct parser *p, uint32_t node, struct avro_type *t, struct slice space)
{
    int64_t size = -1;
    if (!parse_name(p, node, t, &space))
        return false;
    if (!json_int64(p->doc, json_get(p->doc, node, "size"), &size) || size < 0 || size > INT32_MAX)
        return fail(p, ERR_INVALID, node, "size", "a fixed needs its size in bytes");
    t->n = (uint32_t)size;
    return true;
}

static bool parse_item(struct parser *p, uint32_t node, struct avro_type *t, const char *member,
                       struct slice space)
{
    uint32_t of = json_get(p->doc, node, member);
    if (of == JSON_NONE)
        return fail(p, ERR_INVALID, node, member, "%s needs %s",
                    t->kind == AVRO_MAP ? "a map" : "an array", member);
    t->part = arena_zalloc(p->arena, 1, sizeof(void *));
    t->n = 1;
    t->part[0] = parse_type(p, of, space);
    return t->part[0] != NULL;
}

static const struct avro_type *parse_object(struct parser *p, uint32_t node, struct slice space)
{
    uint32_t type = json_get(p->doc, node, "type");
    enum avro_kind kind;
    if (json_type(p->doc, type) != JSON_STRING) {
        fail(p, ERR_INVALID, node, "type", "an object needs a type, which must be a name");
        return NULL;
    }
    struct slice name = json_string(p->doc, type, p->arena);
    if (slice_eq_str(name, "error"))
        kind = AVRO_RECORD;
    else if (!is_kind(name, &kind))
        return parse_use(p, type, name, space);
    struct avro_type *t = new_type(p, kind, node);
    bool ok = true;
    if (kind == AVRO_RECORD)
        ok = parse_record(p, node, t, space);
    else if (kind == AVRO_ENUM)
        ok = parse_enum(p, node, t, space);
    else if (kind == AVRO_FIXED)
        ok = parse_fixed(p, node, t, space);
    else if (kind == AVRO_ARRAY || kind == AVRO_MAP)
        ok = parse_item(p, node, t, kind == AVRO_MAP ? "values" : "items", space);
    if (!ok || !parse_aliases(p, node, &t->aliases))
        return NULL;
    const char *ignored = logical_read(p->doc, node, t);
    if (ignored)
        warn(p, json_get(p->doc, node, "logicalType"), ignored);
    return t;
}

/* Branches must differ in name or, if unnamed, in kind. */
static const struct avro_type *parse_union(struct parser *p, uint32_t node, struct slice space)
{
    struct avro_type *t = new_type(p, AVRO_UNION, node);
    struct map seen = {0};
    bool ok = true;
    t->part = arena_zalloc(p->arena, p->doc->node[node].count + 1, sizeof(void *));
    for (uint32_t i = json_first(p->doc, node); ok && i != JSON_NONE;
         i = json_sibling(p->doc, node, i)) {
        const struct avro_type *branch = parse_type(p, i, space);
        if (branch == NULL)
            ok = false;
        else if (branch->kind == AVRO_UNION)
            ok = fail(p, ERR_INVALID, i, "type", "a union may not directly contain a union");
        else
            ok = unique(p, &seen, avro_branch_name(branch), i, "the branch");
        t->part[t->n++] = branch;
    }
    map_free(&seen);
    if (ok && t->n == 0 && !p->lenient)
        ok = fail(p, ERR_INVALID, node, "type", "a union needs branches");
    return ok ? t : NULL;
}

static const struct avro_type *parse_type(struct parser *p, uint32_t node, struct slice space)
{
    switch (json_type(p->doc, node)) {
    case JSON_STRING:
        return parse_use(p, node, json_string(p->doc, node, p->arena), space);
    case JSON_OBJECT:
        return parse_object(p, node, space);
    case JSON_ARRAY:
        return parse_union(p, node, space);
    default:
        fail(p, ERR_INVALID, node, "type", "must be a name, an object or a union");
        return NULL;
    }
}

/* Defaults are validated last, when all types are complete. */
static bool check_defaults(struct parser *p, bool bounded)
{
    struct map_iter it = {0};
    struct bytes out = {0};
    struct arena arena;
    struct schema_problem problem = {0};
    struct encoder e = {.schema = p->schema,
                        .arena = &arena,
                        .out = &out,
                        .is_default = true,
                        .counts_bytes = bounded,
                        .steps = AVRO_ENCODE_STEPS,
                        .problem = &problem};
    bool ok = true;
    arena_init(&arena, 0);
    while (ok && map_next(&p->types, &it)) {
        const struct avro_type *t = it.value;
        p->document = t->document;
        p->doc = e.doc = &p->schema->documents[t->document];
        for (uint32_t i = 0; ok && t->kind == AVRO_RECORD && i < t->n; i++) {
            bytes_clear(&out);
            if (t->field[i].standard != JSON_NONE &&
                !encode_value(&e, t->part[i], t->field[i].standard))
                ok = fail(p, e.steps < 0 ? ERR_LIMIT : ERR_INVALID, t->field[i].standard, "default",
                          "does not match the field's type: %s", problem.message);
        }
        arena_reset(&arena);
    }
    arena_free(&arena);
    bytes_free(&out);
    return ok;
}

static bool parse_document(struct parser *p, uint32_t i, struct slice text)
{
    struct json_limits limits = {.max_depth = AVRO_SCHEMA_DEPTH_MAX};
    struct json_doc *doc = &p->schema->documents[i];
    p->document = i;
    p->doc = doc;
    int rc = json_parse(doc, arena_copy(p->arena, text), &limits, NULL);
    if (rc != 0) {
        uint32_t at = doc->error_offset;
        doc->n = 0; /* keeps fail() from building a path from invalid nodes */
        return fail(p, (enum err_code)rc, 0, "malformed", "at byte %u: %s", at, doc->error);
    }
    p->schema->root = parse_type(p, 0, SLICE_LIT(""));
    return p->schema->root != NULL;
}

int avro_compile_with(struct slice text, const struct schema_reference *refs, size_t refs_n,
                      const struct schema_options *options, struct avro_schema **out,
                      struct schema_problem *problem, struct err *err)
{
    struct avro_schema *s = MEM_NEW(struct avro_schema);
    bool lenient = options && options->lenient;
    struct parser p = {
        .schema = s, .arena = &s->arena, .problem = problem, .err = err, .lenient = lenient};
    size_t size = text.n;
    bool ok = true;
    arena_init(&s->arena, 0);
    for (size_t i = 0; i < refs_n; i++)
        size += refs[i].text.n;
    s->documents_n = refs_n <= AVRO_REFERENCES_MAX ? (uint32_t)refs_n + 1 : 1;
    s->documents = mem_zalloc(s->documents_n, sizeof *s->documents);
    s->names = arena_zalloc(&s->arena, s->documents_n, sizeof *s->names);
    p.doc = s->documents;
    if (refs_n > AVRO_REFERENCES_MAX || size > AVRO_SCHEMA_SIZE_MAX)
        ok = fail(&p, ERR_LIMIT, 0, "limit", "at most %d references and %d bytes in all",
                  AVRO_REFERENCES_MAX, AVRO_SCHEMA_SIZE_MAX);
    for (uint32_t i = 0; ok && i + 1 < s->documents_n; i++) {
        s->names[i] = arena_copy(&s->arena, refs[i].name);
        ok = parse_document(&p, i, refs[i].text);
    }
    ok = ok && parse_document(&p, s->documents_n - 1, text) &&
         (lenient || check_defaults(&p, options && options->bounded));
    map_free(&p.types);
    bytes_free(&p.text);
    if (!ok) {
        avro_free(s);
        return p.rc;
    }
    *out = s;
    return 0;
}

int avro_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                 struct avro_schema **out, struct schema_problem *problem, struct err *err)
{
    return avro_compile_with(text, refs, refs_n, NULL, out, problem, err);
}

int avro_compile_lenient(struct slice text, const struct schema_reference *refs, size_t refs_n,
                         struct avro_schema **out, struct schema_problem *problem, struct err *err)
{
    return avro_compile_with(text, refs, refs_n, &(struct schema_options){.lenient = true}, out,
                             problem, err);
}

void avro_free(struct avro_schema *s)
{
    if (s == NULL)
        return;
    for (uint32_t i = 0; i < s->documents_n; i++)
        json_free(&s->documents[i]);
    mem_free(s->documents);
    arena_free(&s->arena);
    mem_free(s);
}
