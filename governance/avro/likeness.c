/* Decides whether a serializer's schema matches a known one. Avro libraries parse and reprint a
 * schema before sending it, so the types are compared instead of the texts. */
#include "avro/internal.h"

#include "base/map.h"

enum { DEPTH_MAX = 512 };

struct comparison {
    const struct avro_schema *writer, *known;
    struct arena arena;
    struct map seen; /* pairs of named types */
    bool generated;  /* a framework generated the writer's type names */
    bool renamed;    /* generated names differ from the known schema's */
    bool differs;    /* differs in a way that does not affect the bytes */
    bool adds;       /* the writer has an annotation that the known schema lacks */
    int64_t steps;   /* remaining work budget */
};

/* A JSON object in one of the schemas: a type or a field. JSON_NONE: a type given by its name. */
struct object {
    const struct json_doc *doc;
    uint32_t node;
};

static struct object type_object(const struct avro_schema *s, const struct avro_type *t)
{
    const struct json_doc *doc = &s->documents[t->document];
    return (struct object){doc, json_type(doc, t->node) == JSON_OBJECT ? t->node : JSON_NONE};
}

static uint32_t member(struct object o, const char *name)
{
    return json_get(o.doc, o.node, name);
}

/* --- annotations --- */

/* These are compared elsewhere, or are added or dropped when Java prints a schema. */
static bool is_reserved(struct slice name, bool in_field)
{
    static const char *const common[] = {"type", "name", "doc", "aliases", "avro.java.string"};
    static const char *const of_type[] = {"namespace", "fields",  "items",
                                          "values",    "symbols", "size"};
    for (size_t i = 0; i < sizeof common / sizeof *common; i++)
        if (slice_eq_str(name, common[i]))
            return true;
    for (size_t i = 0; !in_field && i < sizeof of_type / sizeof *of_type; i++)
        if (slice_eq_str(name, of_type[i]))
            return true;
    return in_field && slice_eq_str(name, "order");
}

/* Libraries hold a number with a fraction as a double. */
static bool same_value(struct object a, uint32_t i, struct object b, uint32_t k)
{
    double x, y;
    if (json_type(a.doc, i) == JSON_NUMBER && json_type(b.doc, k) == JSON_NUMBER &&
        !(a.doc->node[i].integer && b.doc->node[k].integer))
        return json_double(a.doc, i, &x) && json_double(b.doc, k, &y) && x == y;
    return json_equal(a.doc, i, b.doc, k);
}

static bool attributes_within(struct comparison *c, struct object a, struct object b, bool in_field)
{
    if (a.node == JSON_NONE)
        return true;
    for (uint32_t i = json_first(a.doc, a.node); i != JSON_NONE;
         i = json_sibling(a.doc, a.node, i + 1)) {
        struct slice name = json_string(a.doc, i, &c->arena);
        if (is_reserved(name, in_field))
            continue;
        uint32_t other = json_get_slice(b.doc, b.node, name);
        c->steps -= a.doc->node[a.node].count / 8;
        if (other == JSON_NONE || c->steps < 0 || !same_value(a, i + 1, b, other))
            return false;
    }
    return true;
}

static struct slice text_or(struct comparison *c, struct object o, const char *name,
                            const char *otherwise)
{
    uint32_t i = member(o, name);
    return json_type(o.doc, i) == JSON_STRING ? json_string(o.doc, i, &c->arena)
                                              : slice_str(otherwise);
}

/* The aliases as a set of full names. */
static void put_aliases(struct comparison *c, struct object o, struct slice space, struct map *out)
{
    uint32_t list = member(o, "aliases");
    if (list == JSON_NONE)
        return;
    for (uint32_t i = json_first(o.doc, list); i != JSON_NONE; i = json_sibling(o.doc, list, i))
        map_put(out, avro_fullname(json_string(o.doc, i, &c->arena), space, &c->arena), c);
}

static bool aliases_within(struct comparison *c, struct object a, struct object b,
                           struct slice space)
{
    struct map names = {0};
    put_aliases(c, b, space, &names);
    size_t n = names.n;
    put_aliases(c, a, space, &names);
    bool within = names.n == n;
    map_free(&names);
    return within;
}

/* Does b have every annotation of a? name: of a named type, else empty. */
static bool annotations_within(struct comparison *c, struct object a, struct object b,
                               struct slice name, bool in_field)
{
    struct slice order = text_or(c, a, "order", "ascending");
    return attributes_within(c, a, b, in_field) &&
           (!(in_field || name.n > 0) || aliases_within(c, a, b, avro_space_of(name))) &&
           (!in_field || slice_eq_str(order, "ascending") ||
            slice_eq(order, text_or(c, b, "order", "")));
}

static void compare_annotations(struct comparison *c, struct object a, struct object b,
                                struct slice name, bool in_field)
{
    c->adds = c->adds || !annotations_within(c, a, b, name, in_field);
    c->differs =
        c->differs || c->adds || !annotations_within(c, b, a, name, in_field) ||
        ((in_field || name.n > 0) && !slice_eq(text_or(c, a, "doc", ""), text_or(c, b, "doc", "")));
}

/* --- types --- */

/* Records are validated against the known schema, so it may require a UUID where the writer does
 * not. */
static bool same_meaning(const struct comparison *c, const struct avro_type *w,
                         const struct avro_type *k)
{
    if (w->meaning != k->meaning)
        return w->meaning == 0 && k->logical == LOGICAL_UUID;
    if (w->logical == LOGICAL_DECIMAL)
        return w->scale == k->scale && w->precision <= k->precision;
    return !logical_ignored_differ(c->writer, w, c->known, k) &&
           slice_eq(logical_connect_name(c->writer, w), logical_connect_name(c->known, k));
}

static bool same_type(struct comparison *c, const struct avro_type *w, const struct avro_type *k,
                      uint32_t depth)
{
    const struct avro_type *pair[2] = {w, k};
    if (--c->steps < 0 || depth == DEPTH_MAX || w->kind != k->kind || w->n != k->n ||
        !same_meaning(c, w, k))
        return false;
    if (w->name.n > 0 && map_put(&c->seen, slice_of(pair, sizeof pair), c) != NULL)
        return true;
    if (!slice_eq(w->name, k->name)) {
        if (!c->generated)
            return false;
        c->differs = c->renamed = true;
    }
    struct object a = type_object(c->writer, w), b = type_object(c->known, k);
    compare_annotations(c, a, b, w->name, false);
    for (uint32_t i = 0; w->kind == AVRO_ENUM && i < w->n; i++)
        if (!slice_eq(w->symbol[i], k->symbol[i]))
            return false;
    bool is_record = w->kind == AVRO_RECORD;
    uint32_t a_fields = is_record ? member(a, "fields") : JSON_NONE;
    uint32_t b_fields = is_record ? member(b, "fields") : JSON_NONE;
    for (uint32_t i = 0; w->kind >= AVRO_RECORD && i < w->n; i++) {
        if (is_record) {
            if (!slice_eq(w->field[i].name, k->field[i].name))
                return false;
            a.node = i ? json_sibling(a.doc, a_fields, a.node) : json_first(a.doc, a_fields);
            b.node = i ? json_sibling(b.doc, b_fields, b.node) : json_first(b.doc, b_fields);
            compare_annotations(c, a, b, SLICE_NULL, true);
        }
        if (!same_type(c, w->part[i], k->part[i], depth + 1))
            return false;
    }
    return true;
}

/* Flink SQL gives the record of every table one of these names. */
static bool has_generated_names(const struct avro_schema *s)
{
    return slice_eq_str(s->root->name, "org.apache.flink.avro.generated.record") ||
           slice_eq_str(s->root->name, "record");
}

enum schema_likeness avro_likeness(const struct avro_schema *writer,
                                   const struct avro_schema *known)
{
    struct comparison c = {.writer = writer,
                           .known = known,
                           .generated = has_generated_names(writer),
                           .steps = AVRO_RESOLVE_STEPS};
    arena_init(&c.arena, 0);
    bool same = same_type(&c, writer->root, known->root, 0);
    map_free(&c.seen);
    arena_free(&c.arena);
    if (!same)
        return SCHEMA_DIFFERENT;
    if (c.adds && !c.renamed)
        return SCHEMA_ANNOTATED;
    return c.differs ? SCHEMA_SAME_BYTES : SCHEMA_SAME;
}
