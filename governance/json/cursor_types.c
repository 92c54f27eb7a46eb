/* Derives shapes from a program. A place in a value is described by a set of subschemas. Each is
 * either certain to apply, or belongs to an alternative or a condition. Equal sets share a shape,
 * which ends the recursion of recursive schemas. */
#include "json/cursor.h"

#include "base/map.h"
#include "json/terms.h"
#include "json/text_skip.h"

struct pending_message {
    struct cel_type type;
    struct json_shape *shape;
    struct terms terms;
    struct pending_message *next;
};

struct shaper {
    struct term_finder f; /* once its steps are used up, places are untyped */
    struct arena *a;
    struct map shapes; /* by their terms */
    struct json_shape *any;
    struct pending_message *first, **last;
};

/* ---- which subschemas describe the members that are not fields ---- */

struct object_facts {
    struct terms others; /* of the members that are not fields */
    bool has_fields, closed;
};

static struct object_facts study_objects(struct shaper *b, const struct terms *objects)
{
    struct object_facts out = {0};
    bool has_patterns = false;
    for (size_t i = 0; i < objects->n; i++) {
        const struct rule_object *o = terms_rule(&b->f, objects->item[i])->object;
        if (!o)
            continue;
        bool certain = objects->item[i] % 2;
        uint32_t rest = o->additional != RULE_NONE ? o->additional : o->unevaluated;
        b->f.steps -= (int64_t)o->properties_n * JSON_SHAPE_FIELD_STEPS;
        for (uint32_t k = 0; k < o->properties_n; k++)
            out.has_fields |= o->properties[k].rule != RULE_NONE;
        for (uint32_t k = 0; k < o->patterns_n; k++)
            terms_add(&b->f, &out.others, o->patterns[k].rule, false);
        terms_add(&b->f, &out.others, rest, certain && o->patterns_n == 0 && rest == o->additional);
        has_patterns |= o->patterns_n > 0;
        /* Not `unevaluated`: `if`, or another subschema's `additional`, can evaluate any member. */
        out.closed |=
            certain && o->additional != RULE_NONE && b->f.program->rules[o->additional].never;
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
                                          [FORM_BASE64] = CEL_BYTES,
                                          [FORM_DECIMAL] = CEL_DECIMAL};
    switch (types & ~TYPE_NULL) {
    case TYPE_BOOLEAN:
        return CEL_T(BOOL);
    case TYPE_INTEGER:
    case TYPE_INTEGER | TYPE_NUMBER:
        return &cel_types[s->number];
    case TYPE_STRING:
        return &cel_types[texts[s->text]];
    case TYPE_STRING | TYPE_INTEGER | TYPE_NUMBER:
        return s->text == FORM_DECIMAL ? CEL_T(DECIMAL) : CEL_T(DYN);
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
    const struct json_doc *doc = &b->f.program->constants;
    struct slice *symbols = arena_zalloc(b->a, values->n, sizeof *symbols);
    uint32_t n = 0;
    for (uint32_t i = 0; i < values->n; i++)
        if (json_type(doc, values->list[i].node) == JSON_STRING)
            symbols[n++] = json_string(doc, values->list[i].node, b->a);
    return cel_enum_type(b->a, symbols, n);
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
    struct summary sum = terms_summarize(&b->f, &t);
    form = form ? form : (enum json_text_form)sum.text;
    uint8_t scalar[2 + sizeof(void *)] = {sum.types, (uint8_t)form}; /* no terms have this size */
    memcpy(scalar + 2, &sum.symbols, sizeof(void *));
    bool nests = sum.types & (TYPE_OBJECT | TYPE_ARRAY);
    struct slice key = nests ? terms_key(&b->f, &t, form) : slice_of(scalar, sizeof scalar);
    struct json_shape *s = map_get(&b->shapes, key);
    if (s || (nests && (b->f.steps < 0 || depth == JSON_SHAPE_DEPTH_MAX)))
        return s ? s : b->any;
    s = memcpy(arena_alloc(b->a, sizeof *s), b->any, sizeof *s);
    map_put(&b->shapes, key, s);
    b->f.steps -= nests ? JSON_SHAPE_PLACE_STEPS : 0;
    s->text = form;
    if (sum.types != TYPE_ANY && sum.types & TYPE_INTEGER)
        s->number = !(sum.types & TYPE_NUMBER) ? CEL_INT : b->f.standard ? CEL_DOUBLE : CEL_DECIMAL;
    struct terms objects = terms_expand(&b->f, &t, sum.types & TYPE_OBJECT);
    struct terms arrays = terms_expand(&b->f, &t, sum.types & TYPE_ARRAY);
    struct object_facts facts = study_objects(b, &objects);
    const struct cel_type *message =
        facts.has_fields ? queue_message(b, s, objects, facts.closed) : NULL;
    if (message && (sum.types == TYPE_ANY || (sum.types & ~TYPE_NULL) == TYPE_OBJECT))
        s->type = message;
    s->element = shape_of(b, terms_of_items(&b->f, &arrays), FORM_STRING, depth + 1);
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

/* Reads the text of `properties`, because a subschema with only annotations beside its $ref is not
 * in the program. */
static void annotate_fields(struct shaper *b, const struct rule *r, const struct field_list *list)
{
    const struct json_doc *doc = &b->f.documents[r->document];
    uint32_t all = terms_annotation(&b->f, doc, r->node, "properties");
    if (json_type(doc, all) != JSON_OBJECT)
        return;
    for (uint32_t i = all + 1; i < doc->node[all].next; i = doc->node[i + 1].next) {
        struct field_facts *f = map_get(&list->by_name, json_string(doc, i, &b->f.temporary));
        if (f && !f->fallback.n)
            f->fallback = terms_default_at(&b->f, doc, i + 1);
        if (f && !f->form)
            f->form = terms_form_at(&b->f, doc, i + 1);
    }
}

static void collect_fields(struct shaper *b, uint32_t term, struct field_list *list)
{
    const struct rule *r = terms_rule(&b->f, term);
    bool certain = term % 2;
    if (!r->object)
        return;
    for (uint32_t i = 0; i < r->object->properties_n; i++) {
        const struct property *p = &r->object->properties[i];
        struct field_facts *f = map_get(&list->by_name, p->name);
        b->f.steps -= (int64_t)p->name.n / 64;
        if (!f) {
            *list->last = f = arena_zalloc(&b->f.temporary, 1, sizeof *f);
            list->last = &f->next;
            f->name = p->name;
            map_put(&list->by_name, p->name, f);
        }
        terms_add(&b->f, &f->terms, p->rule, certain);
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
        const struct rule *r = terms_rule(&b->f, f->terms.item[i]);
        if (f->terms.item[i] % 2)
            found = terms_default_at(&b->f, &b->f.documents[r->document], r->node);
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
            b->f.steps--;
        table[at & s->mask] = i + 1;
    }
    s->table = table;
}

static void set_label(struct json_shape_field *f, struct slice name)
{
    size_t size_bytes = name.n + strlen("\"\":");
    if (size_bytes > sizeof f->label || json_needs_escape(name))
        return;
    f->label[0] = f->label[1 + name.n] = '"';
    f->label[2 + name.n] = ':';
    if (name.n > 0)
        memcpy(f->label + 1, name.p, name.n);
    f->label_bytes = (uint32_t)size_bytes;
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
        uint8_t types = terms_summarize(&b->f, &f->terms).types;
        bool required = f->required || (f->required_by > 1 && f->required_by == list.alternatives);
        set_label(own, f->name);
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
    struct shaper b = {.a = a, .last = &b.first};
    struct terms top = {0};
    term_finder_init(&b.f, program, standard);
    b.any = arena_alloc(a, sizeof *b.any);
    *b.any = (struct json_shape){.type = CEL_T(DYN),
                                 .number = CEL_DYN,
                                 .standard = standard,
                                 .element = b.any,
                                 .other = b.any};
    json_shape_set_classes(b.any, NULL);
    terms_add(&b.f, &top, program->root, true);
    const struct json_shape *root = shape_of(&b, top, FORM_STRING, 0);
    for (struct pending_message *m = b.first; m; m = m->next)
        complete_message(&b, m);
    map_free(&b.shapes);
    term_finder_free(&b.f);
    return root;
}
