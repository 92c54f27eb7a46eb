/* Derives shapes from a program. A place in a value is described by a set of subschemas. Each is
 * either certain to apply, or belongs to an alternative or a condition. Equal sets share a shape,
 * which ends the recursion of recursive schemas. */
#include "json/cursor.h"

#include "base/map.h"
#include "json/internal.h"

#include <stdlib.h>

/* What subschemas allow. TYPE_NUMBER always comes with TYPE_INTEGER. */
struct summary {
    uint8_t types;
    uint8_t text; /* enum json_text_form */
    bool known;
    const struct rule_values *symbols; /* if not NULL, every allowed string is among them */
};

/* Sets of subschemas, as rule * 2 + 1 if it is certain, and otherwise rule * 2. */
struct terms {
    uint32_t *item;
    size_t n, cap;
};

struct pending_message {
    struct cel_type type;
    struct json_shape *shape;
    struct terms terms;
    struct pending_message *next;
};

struct shaper {
    const struct json_program *program;
    struct arena *a;
    struct arena temporary;
    bool standard;
    struct json_doc *documents;
    struct summary *summaries; /* for each rule */
    uint32_t *visited, visit;  /* for each term: the last expansion that reached it */
    struct map shapes;         /* by their terms */
    struct json_shape *any;
    struct pending_message *first, **last;
    int64_t steps; /* remaining; after that, places are untyped */
};

static void add_term(struct shaper *b, struct terms *t, uint32_t rule, bool certain)
{
    if (rule == RULE_NONE)
        return;
    if (t->n == t->cap) {
        t->cap = 2 * t->cap + 4;
        uint32_t *grown = arena_alloc(&b->temporary, t->cap * sizeof *grown);
        t->item = t->n ? memcpy(grown, t->item, t->n * sizeof *grown) : grown;
    }
    t->item[t->n++] = 2 * rule + certain;
    b->steps--;
}

static const struct rule *rule_of_term(const struct shaper *b, uint32_t term)
{
    return &b->program->rules[term / 2];
}

/* The program does not keep annotations, so they are read from its sources. */
static uint32_t annotation(struct shaper *b, const struct json_doc *doc, uint32_t node,
                           const char *name)
{
    if (json_type(doc, node) != JSON_OBJECT)
        return JSON_NONE;
    b->steps -= doc->node[node].count / 16;
    return json_get(doc, node, name);
}

static enum json_text_form form_at(struct shaper *b, const struct json_doc *doc, uint32_t node)
{
    uint32_t format = annotation(b, doc, node, "format");
    if (b->standard)
        return FORM_STRING;
    if (json_string_is(doc, format, SLICE_LIT("date-time")))
        return FORM_DATE_TIME;
    if (json_string_is(doc, format, SLICE_LIT("date")))
        return FORM_DATE;
    return json_string_is(doc, annotation(b, doc, node, "contentEncoding"), SLICE_LIT("base64"))
               ? FORM_BASE64
               : FORM_STRING;
}

/* ---- which types are allowed ---- */

static struct summary both_of(struct summary a, struct summary b)
{
    return (struct summary){a.types & b.types, a.text ? a.text : b.text, true,
                            a.symbols ? a.symbols : b.symbols};
}

static struct summary either_of(struct summary a, struct summary b)
{
    uint8_t text = !(a.types & TYPE_STRING)                       ? b.text
                   : !(b.types & TYPE_STRING) || a.text == b.text ? a.text
                                                                  : FORM_STRING;
    const struct rule_values *symbols = !(a.types & TYPE_STRING)   ? b.symbols
                                        : !(b.types & TYPE_STRING) ? a.symbols
                                                                   : NULL;
    return (struct summary){a.types | b.types, text, true, symbols};
}

static uint8_t types_of_constants(const struct json_program *p, const struct rule_values *values)
{
    uint8_t types = values ? 0 : TYPE_ANY;
    for (uint32_t i = 0; values && i < values->n; i++) {
        const struct json_node *node = &p->constants.node[values->list[i].node];
        types |= node->type != JSON_NUMBER ? node_type_bit(node)
                 : node->integer           ? TYPE_INTEGER
                                           : TYPE_INTEGER | TYPE_NUMBER;
    }
    return types;
}

static struct summary summarize(struct shaper *b, uint32_t rule, uint32_t depth)
{
    const struct rule *r = &b->program->rules[rule];
    if (b->summaries[rule].known)
        return b->summaries[rule];
    struct summary s = {r->never ? 0 : r->types,
                        (uint8_t)form_at(b, &b->documents[r->document], r->node), true, r->values};
    uint8_t constants =
        types_of_constants(b->program, r->values) & types_of_constants(b->program, r->constant);
    if (s.types != TYPE_ANY && constants & TYPE_INTEGER)
        constants |= TYPE_NUMBER; /* a declared number stays one */
    if (s.types & TYPE_NUMBER)
        s.types |= TYPE_INTEGER;
    s.types &= constants;
    b->summaries[rule] = s;
    for (uint32_t i = 0; i < r->ops_n && depth < JSON_SHAPE_DEPTH_MAX; i++) {
        const struct rule_op *op = &r->ops[i];
        struct summary any = {0};
        if (op->kind == OP_MUST || op->kind == OP_DYNAMIC)
            s = both_of(s, summarize(b, op->rule, depth + 1));
        if (op->kind != OP_ANY && op->kind != OP_ONE)
            continue;
        for (uint32_t k = 0; k < op->branches_n; k++)
            any = either_of(any, summarize(b, op->branches[k], depth + 1));
        s = both_of(s, any);
    }
    return b->summaries[rule] = s;
}

/* Alternatives decide only if nothing that is certain states a type. */
static struct summary summarize_terms(struct shaper *b, const struct terms *t)
{
    struct summary certain = {.types = TYPE_ANY}, possible = {0};
    for (size_t i = 0; i < t->n; i++) {
        struct summary s = summarize(b, t->item[i] / 2, 0);
        if (t->item[i] % 2)
            certain = both_of(certain, s);
        else if (s.types != TYPE_ANY)
            possible = either_of(possible, s);
    }
    possible.symbols = NULL; /* none of the alternatives need apply */
    return certain.types == TYPE_ANY && possible.types ? both_of(certain, possible) : certain;
}

/* ---- which subschemas describe an object or array ---- */

static void add_operands(struct shaper *b, const struct rule_op *op, bool certain, uint8_t type,
                         struct terms *out)
{
    uint32_t candidates = 0;
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        for (uint32_t k = 0; k < op->branches_n; k++)
            candidates += (summarize(b, op->branches[k], 0).types & type) != 0;
        for (uint32_t k = 0; k < op->branches_n; k++)
            add_term(b, out, op->branches[k], certain && candidates == 1);
    } else if (op->kind == OP_IF) {
        add_term(b, out, op->then_rule, false);
        add_term(b, out, op->else_rule, false);
    } else if (op->kind != OP_NOT) {
        add_term(b, out, op->rule, certain && op->kind != OP_DEPENDENT);
    }
}

/* The terms and all that they apply in place, as far as they allow the type. */
static struct terms expand(struct shaper *b, const struct terms *from, uint8_t type)
{
    struct terms all = {0};
    size_t kept = 0;
    b->visit++;
    for (size_t i = 0; i < from->n; i++)
        add_term(b, &all, from->item[i] / 2, from->item[i] % 2);
    for (size_t i = 0; i < all.n; i++) {
        uint32_t term = all.item[i];
        const struct rule *r = rule_of_term(b, term);
        if (b->visited[term] == b->visit || !(summarize(b, term / 2, 0).types & type))
            continue;
        b->visited[term] = b->visit;
        all.item[kept++] = term;
        for (uint32_t k = 0; k < r->ops_n; k++)
            add_operands(b, &r->ops[k], term % 2, type, &all);
    }
    all.n = kept;
    return all;
}

/* The positions of a tuple count as alternatives. */
static struct terms element_terms(struct shaper *b, const struct terms *arrays)
{
    struct terms out = {0};
    for (size_t i = 0; i < arrays->n; i++) {
        const struct rule_array *a = rule_of_term(b, arrays->item[i])->array;
        for (uint32_t k = 0; a && k < a->prefix_n; k++)
            add_term(b, &out, a->prefix[k], false);
        if (a)
            add_term(b, &out, a->items, arrays->item[i] % 2 && a->prefix_n == 0);
    }
    return out;
}

struct object_facts {
    struct terms others; /* of the members that are not fields */
    bool has_fields, closed;
};

static struct object_facts study_objects(struct shaper *b, const struct terms *objects)
{
    struct object_facts out = {0};
    bool has_patterns = false;
    for (size_t i = 0; i < objects->n; i++) {
        const struct rule_object *o = rule_of_term(b, objects->item[i])->object;
        if (!o)
            continue;
        bool certain = objects->item[i] % 2;
        uint32_t rest = o->additional != RULE_NONE ? o->additional : o->unevaluated;
        b->steps -= (int64_t)o->properties_n * JSON_SHAPE_FIELD_STEPS;
        for (uint32_t k = 0; k < o->properties_n; k++)
            out.has_fields |= o->properties[k].rule != RULE_NONE;
        for (uint32_t k = 0; k < o->patterns_n; k++)
            add_term(b, &out.others, o->patterns[k].rule, false);
        add_term(b, &out.others, rest, certain && o->patterns_n == 0 && rest == o->additional);
        has_patterns |= o->patterns_n > 0;
        out.closed |= certain && rest != RULE_NONE && b->program->rules[rest].never;
    }
    out.closed &= !has_patterns;
    return out;
}

/* ---- shapes ---- */

static const struct cel_type *type_of_shape(struct shaper *b, const struct json_shape *s,
                                            uint8_t types)
{
    static const enum cel_kind texts[] = {[FORM_STRING] = CEL_STRING,
                                          [FORM_DATE_TIME] = CEL_TIMESTAMP,
                                          [FORM_DATE] = CEL_TIMESTAMP,
                                          [FORM_BASE64] = CEL_BYTES};
    switch (types & ~TYPE_NULL) {
    case TYPE_BOOLEAN:
        return CEL_T(BOOL);
    case TYPE_INTEGER:
    case TYPE_INTEGER | TYPE_NUMBER:
        return &cel_types[s->number];
    case TYPE_STRING:
        return &cel_types[texts[s->text]];
    case TYPE_ARRAY:
        return cel_list_type(b->a, s->element->type);
    case TYPE_OBJECT:
        return cel_map_type(b->a, CEL_T(STRING), s->other->type);
    default:
        return CEL_T(DYN);
    }
}

static const struct cel_type *type_of_enum(struct shaper *b, const struct rule_values *values)
{
    const struct json_doc *doc = &b->program->constants;
    struct slice *symbols = arena_zalloc(b->a, values->n, sizeof *symbols);
    uint32_t n = 0;
    for (uint32_t i = 0; i < values->n; i++)
        if (json_type(doc, values->list[i].node) == JSON_STRING)
            symbols[n++] = json_string(doc, values->list[i].node, b->a);
    return cel_enum_type(b->a, symbols, n);
}

static int compare_terms(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Sorts the terms and removes duplicates. The key also contains the form. */
static struct slice key_of_terms(struct shaper *b, struct terms *t, enum json_text_form form)
{
    size_t n = 1;
    qsort(t->item, t->n, sizeof *t->item, compare_terms);
    for (size_t i = 1; i < t->n; i++)
        if (t->item[i] != t->item[n - 1])
            t->item[n++] = t->item[i];
    t->n = n;
    add_term(b, t, form, false);
    t->n = n;
    return slice_of(t->item, (n + 1) * sizeof *t->item);
}

static const struct cel_type *queue_message(struct shaper *b, struct json_shape *s,
                                            struct terms objects, bool closed)
{
    struct pending_message *m = arena_alloc(b->a, sizeof *m);
    *m = (struct pending_message){{.kind = CEL_MESSAGE, .open = !closed}, s, objects, NULL};
    *b->last = m;
    b->last = &m->next;
    return &m->type;
}

/* A list or map has the type dyn while its items are derived, so such types are finite. */
static const struct json_shape *shape_of(struct shaper *b, struct terms t, enum json_text_form form,
                                         uint32_t depth)
{
    if (t.n == 0)
        return b->any;
    struct summary sum = summarize_terms(b, &t);
    form = form ? form : (enum json_text_form)sum.text;
    uint8_t scalar[2 + sizeof(void *)] = {sum.types, (uint8_t)form}; /* no terms have this size */
    memcpy(scalar + 2, &sum.symbols, sizeof(void *));
    bool nests = sum.types & (TYPE_OBJECT | TYPE_ARRAY);
    struct slice key = nests ? key_of_terms(b, &t, form) : slice_of(scalar, sizeof scalar);
    struct json_shape *s = map_get(&b->shapes, key);
    if (s || (nests && (b->steps < 0 || depth == JSON_SHAPE_DEPTH_MAX)))
        return s ? s : b->any;
    s = memcpy(arena_alloc(b->a, sizeof *s), b->any, sizeof *s);
    map_put(&b->shapes, key, s);
    b->steps -= nests ? JSON_SHAPE_PLACE_STEPS : 0;
    s->text = form;
    if (sum.types != TYPE_ANY && sum.types & TYPE_INTEGER)
        s->number = !(sum.types & TYPE_NUMBER) ? CEL_INT : b->standard ? CEL_DOUBLE : CEL_DECIMAL;
    struct terms objects = expand(b, &t, sum.types & TYPE_OBJECT);
    struct terms arrays = expand(b, &t, sum.types & TYPE_ARRAY);
    struct object_facts facts = study_objects(b, &objects);
    const struct cel_type *message =
        facts.has_fields ? queue_message(b, s, objects, facts.closed) : NULL;
    if (message && (sum.types == TYPE_ANY || (sum.types & ~TYPE_NULL) == TYPE_OBJECT))
        s->type = message;
    s->element = shape_of(b, element_terms(b, &arrays), FORM_STRING, depth + 1);
    s->other = shape_of(b, facts.others, FORM_STRING, depth + 1);
    if (!message)
        s->type = type_of_shape(b, s, sum.types);
    if (s->type->kind == CEL_STRING && sum.symbols)
        s->type = type_of_enum(b, sum.symbols);
    json_shape_set_classes(s, message);
    return s;
}

/* ---- fields ---- */

struct field_facts {
    struct slice name, fallback;
    struct terms terms;
    enum json_text_form form;
    bool required;
    uint32_t required_by; /* alternatives */
    struct field_facts *next;
};

struct field_list {
    struct map by_name;
    struct field_facts *first, **last;
    uint32_t alternatives; /* that require any member */
};

static struct slice default_at(struct shaper *b, const struct json_doc *doc, uint32_t node)
{
    uint32_t value = b->standard ? JSON_NONE : annotation(b, doc, node, "default");
    if (json_type(doc, value) == JSON_NULL)
        return SLICE_NULL;
    struct slice raw = json_raw(doc, value);
    return json_type(doc, value) == JSON_STRING ? slice_of(raw.p - 1, raw.n + 2) : raw;
}

/* Reads the text of `properties`, because a subschema with only annotations beside its $ref is not
 * in the program. */
static void annotate_fields(struct shaper *b, const struct rule *r, const struct field_list *list)
{
    const struct json_doc *doc = &b->documents[r->document];
    uint32_t all = annotation(b, doc, r->node, "properties");
    if (json_type(doc, all) != JSON_OBJECT)
        return;
    for (uint32_t i = all + 1; i < doc->node[all].next; i = doc->node[i + 1].next) {
        struct field_facts *f = map_get(&list->by_name, json_string(doc, i, &b->temporary));
        if (f && !f->fallback.n)
            f->fallback = default_at(b, doc, i + 1);
        if (f && !f->form)
            f->form = form_at(b, doc, i + 1);
    }
}

static void collect_fields(struct shaper *b, uint32_t term, struct field_list *list)
{
    const struct rule *r = rule_of_term(b, term);
    bool certain = term % 2;
    if (!r->object)
        return;
    for (uint32_t i = 0; i < r->object->properties_n; i++) {
        const struct property *p = &r->object->properties[i];
        struct field_facts *f = map_get(&list->by_name, p->name);
        b->steps -= (int64_t)p->name.n / 64;
        if (!f) {
            *list->last = f = arena_zalloc(&b->temporary, 1, sizeof *f);
            list->last = &f->next;
            f->name = p->name;
            map_put(&list->by_name, p->name, f);
        }
        add_term(b, &f->terms, p->rule, certain);
        f->required |= certain && p->required;
        f->required_by += !certain && p->required;
    }
    list->alternatives += !certain && r->object->required_n > 0;
    if (certain)
        annotate_fields(b, r, list);
}

static struct slice default_of_field(struct shaper *b, const struct field_facts *f)
{
    struct slice found = f->fallback;
    for (size_t i = 0; i < f->terms.n && !found.n; i++) {
        const struct rule *r = rule_of_term(b, f->terms.item[i]);
        if (f->terms.item[i] % 2)
            found = default_at(b, &b->documents[r->document], r->node);
    }
    return found;
}

static void index_fields(struct shaper *b, struct json_shape *s, const struct cel_type *type)
{
    for (s->mask = 7; s->mask < 3 * type->n_fields;)
        s->mask = 2 * s->mask + 1;
    uint32_t *table = arena_zalloc(b->a, s->mask + 1, sizeof *table);
    for (uint32_t i = 0; i < type->n_fields; i++) {
        uint32_t at = json_name_hash(type->fields[i].name);
        for (; table[at & s->mask]; at++)
            b->steps--;
        table[at & s->mask] = i + 1;
    }
    s->table = table;
}

static void complete_message(struct shaper *b, struct pending_message *m)
{
    struct field_list list = {.last = &list.first};
    for (size_t i = 0; i < m->terms.n; i++)
        collect_fields(b, m->terms.item[i], &list);
    struct cel_field *field = arena_zalloc(b->a, list.by_name.n, sizeof *field);
    struct json_shape_field *own = arena_zalloc(b->a, list.by_name.n, sizeof *own);
    m->type.fields = field;
    m->type.n_fields = (uint32_t)list.by_name.n;
    m->shape->field = own;
    for (const struct field_facts *f = list.first; f; f = f->next, field++, own++) {
        uint8_t types = summarize_terms(b, &f->terms).types;
        bool required = f->required || (f->required_by > 1 && f->required_by == list.alternatives);
        own->fallback = default_of_field(b, f);
        own->shape = f->terms.n ? shape_of(b, f->terms, f->form, 0) : m->shape->other;
        *field = (struct cel_field){.name = f->name,
                                    .type = own->shape->type,
                                    .optional = (!required && !own->fallback.n) ||
                                                (types != TYPE_ANY && types & TYPE_NULL),
                                    .host = own};
    }
    index_fields(b, m->shape, &m->type);
    map_free(&list.by_name);
}

const struct json_shape *json_shape_new(const struct json_program *program, bool standard,
                                        struct arena *a)
{
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX,
                                              .allow_duplicates = true};
    struct shaper b = {.program = program,
                       .a = a,
                       .standard = standard,
                       .last = &b.first,
                       .steps = JSON_SHAPE_STEPS};
    struct terms top = {0};
    arena_init(&b.temporary, 0);
    b.documents = arena_zalloc(&b.temporary, program->sources_n, sizeof *b.documents);
    b.summaries = arena_zalloc(&b.temporary, program->rules_n, sizeof *b.summaries);
    b.visited = arena_zalloc(&b.temporary, program->rules_n, 2 * sizeof *b.visited);
    for (uint32_t i = 0; i < program->sources_n; i++)
        (void)json_parse(&b.documents[i], program->sources[i].text, &limits, NULL);
    b.any = arena_alloc(a, sizeof *b.any);
    *b.any = (struct json_shape){.type = CEL_T(DYN),
                                 .number = CEL_DYN,
                                 .standard = standard,
                                 .element = b.any,
                                 .other = b.any};
    json_shape_set_classes(b.any, NULL);
    add_term(&b, &top, program->root, true);
    const struct json_shape *root = shape_of(&b, top, FORM_STRING, 0);
    for (struct pending_message *m = b.first; m; m = m->next)
        complete_message(&b, m);
    for (uint32_t i = 0; i < program->sources_n; i++)
        json_free(&b.documents[i]);
    map_free(&b.shapes);
    arena_free(&b.temporary);
    return root;
}
