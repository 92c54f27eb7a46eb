/* Outlines a JSON Schema. Each type of the outline stands for a set of subschemas, so all
 * alternatives of a place share one type. */
#include "base/check.h"
#include "base/map.h"
#include "base/neutral.h"
#include "json/compile.h"
#include "json/mask_internal.h"

struct schema_walk {
    struct outliner *o;
    struct term_finder f;
    struct map types; /* by their terms */
    struct outline *open;
    bool has_tags; /* any document of the schema has */
    pcre2_match_data *match;
    pcre2_match_context *match_context;
};

/* ---- annotations ---- */

/* Adds the anchors to which a dynamic reference may lead, besides its initial target. */
static struct terms expand_fully(struct schema_walk *w, const struct terms *from, uint8_t type)
{
    const struct json_program *p = w->f.program;
    struct terms all = terms_expand(&w->f, from, type);
    for (size_t known = 0; p->dynamic && known < all.n && w->f.steps >= 0;) {
        known = all.n;
        for (size_t i = 0; i < known; i++) {
            const struct rule *r = terms_rule(&w->f, all.item[i]);
            for (uint32_t k = 0; k < r->ops_n; k++)
                for (uint32_t a = 0; r->ops[k].kind == OP_DYNAMIC && a < p->anchors_n; a++)
                    if (p->anchors[a].anchor == r->ops[k].anchor)
                        terms_add(&w->f, &all, p->anchors[a].rule, false);
        }
        all = terms_expand(&w->f, &all, type);
    }
    return all;
}

/* Readers parse strings by their format, even where the contract does not assert it. */
static struct slice neutral_of_format(const struct json_doc *d, uint32_t format)
{
    struct arena a = {0};
    struct slice json =
        json_type(d, format) == JSON_STRING ? neutral_json(json_string(d, format, &a)) : SLICE_NULL;
    arena_free(&a);
    return json;
}

/* Does it judge a container by what its parts are, beyond the subschema of each part? */
static bool compares_parts(const struct rule *r)
{
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (r->ops[i].kind == OP_ONE || r->ops[i].kind == OP_NOT || r->ops[i].kind == OP_IF)
            return true;
    return (r->values && r->values->types & (TYPE_OBJECT | TYPE_ARRAY)) ||
           (r->constant && r->constant->types & (TYPE_OBJECT | TYPE_ARRAY)) ||
           (r->array && r->array->contains != RULE_NONE);
}

static bool contains_tag(const struct outliner *o, const struct json_doc *d, uint32_t node)
{
    for (uint32_t i = node; o->tags_n && i < d->node[node].next; i++)
        if (outline_has_tag(o, d, i))
            return true;
    return false;
}

/* For a part of the schema that is not compiled, where a reference may lead to any tag. */
static bool may_reach_tag(struct schema_walk *w, const struct json_doc *d, uint32_t node)
{
    if (node == JSON_NONE)
        return false;
    w->f.steps -= (d->node[node].next - node) / 16;
    for (uint32_t i = node; i < d->node[node].next; i++)
        if (json_string_is(d, i, SLICE_LIT("$ref")))
            return true;
    return contains_tag(w->o, d, node);
}

/* A string that holds a document can only be hidden whole. */
static bool has_tagged_content(struct schema_walk *w, const struct json_doc *d, uint32_t node)
{
    return w->has_tags && may_reach_tag(w, d, terms_annotation(&w->f, d, node, "contentSchema"));
}

/* Names cannot be replaced, so their tag counts for the whole object. */
static bool has_tagged_names(struct schema_walk *w, const struct rule *r)
{
    struct terms names = {0};
    if (!w->has_tags || !r->object || r->object->names == RULE_NONE)
        return false;
    terms_add(&w->f, &names, r->object->names, false);
    names = expand_fully(w, &names, TYPE_ANY);
    for (size_t i = 0; i < names.n; i++) {
        const struct rule *name = terms_rule(&w->f, names.item[i]);
        if (outline_has_tag(w->o, &w->f.documents[name->document], name->node))
            return true;
    }
    return false;
}

/* Up to draft 7, the keywords beside a $ref are not compiled, so the parts that they describe are
 * unknown. A tag among them counts for the whole. */
static bool has_tag_beside_reference(struct schema_walk *w, const struct rule *r)
{
    const struct json_doc *d = &w->f.documents[r->document];
    if (!w->has_tags || r->object || r->array || r->ops_n != 1 ||
        json_type(d, r->node) != JSON_OBJECT || json_get(d, r->node, "$ref") == JSON_NONE)
        return false;
    static const char *const keywords[] = {"properties",
                                           "patternProperties",
                                           "additionalProperties",
                                           "propertyNames",
                                           "dependencies",
                                           "items",
                                           "additionalItems",
                                           "contains",
                                           "allOf",
                                           "anyOf",
                                           "oneOf",
                                           "then",
                                           "else"};
    for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
        if (may_reach_tag(w, d, json_get(d, r->node, keywords[i])))
            return true;
    return false;
}

/* The keywords of newer drafts are not compiled either. */
static bool has_tag_under_newer_keyword(struct schema_walk *w, const struct rule *r)
{
    const struct json_doc *d = &w->f.documents[r->document];
    if (!w->has_tags || r->dialect == JSON_DRAFT_2020 || json_type(d, r->node) != JSON_OBJECT)
        return false;
    for (uint32_t i = json_first(d, r->node); i != JSON_NONE; i = json_sibling(d, r->node, i + 1)) {
        struct slice name = json_string(d, i, &w->f.temporary);
        enum json_dialect newer = JSON_DIALECT_DEFAULT;
        if (keyword_known(name, (enum json_dialect)r->dialect, &newer) &&
            newer != JSON_DIALECT_DEFAULT && !slice_eq_str(name, "if") &&
            may_reach_tag(w, d, i + 1))
            return true;
    }
    return false;
}

/* The subschemas under `if` and `not`. They declare nothing, but their tags count. */
static struct terms tested_terms(struct schema_walk *w, const struct terms *all)
{
    struct terms tested = {0};
    const struct terms *from = all;
    for (size_t known = SIZE_MAX; w->has_tags && known != tested.n && w->f.steps >= 0;) {
        known = tested.n;
        for (size_t i = 0; i < from->n; i++, w->f.steps--) {
            const struct rule *r = terms_rule(&w->f, from->item[i]);
            for (uint32_t k = 0; k < r->ops_n; k++)
                if (r->ops[k].kind == OP_IF || r->ops[k].kind == OP_NOT)
                    terms_add(&w->f, &tested, r->ops[k].rule, false);
        }
        tested = expand_fully(w, &tested, TYPE_ANY);
        from = &tested;
    }
    return tested;
}

/* Such a tag on the value itself. One for its items counts for the whole array. */
static bool has_tested_tag(struct schema_walk *w, const struct terms *all)
{
    struct terms tested = tested_terms(w, all);
    for (size_t i = 0; i < tested.n; i++) {
        const struct rule *r = terms_rule(&w->f, tested.item[i]);
        const struct json_doc *d = &w->f.documents[r->document];
        if (r->array ? contains_tag(w->o, d, r->node) : outline_has_tag(w->o, d, r->node))
            return true;
    }
    return false;
}

static void read_annotations(struct schema_walk *w, struct outline *t, struct subschemas *of)
{
    struct terms all = expand_fully(w, &of->terms, TYPE_ANY);
    t->is_tagged |= has_tested_tag(w, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct rule *r = terms_rule(&w->f, all.item[i]);
        const struct json_doc *d = &w->f.documents[r->document];
        t->is_tagged |= outline_has_tag(w->o, d, r->node) || has_tagged_content(w, d, r->node) ||
                        has_tagged_names(w, r) || has_tag_beside_reference(w, r) ||
                        has_tag_under_newer_keyword(w, r);
        if (!of->fallback.n)
            of->fallback = terms_default_at(&w->f, d, r->node);
        if (!of->neutral.n)
            of->neutral = neutral_of_format(d, terms_annotation(&w->f, d, r->node, "format"));
        t->compares_parts |= compares_parts(r);
        t->compares_items |= r->array && r->array->unique;
    }
}

/* ---- types ---- */

static bool rule_allows_anything(const struct schema_walk *w, const struct rule *r)
{
    return !r->never && r->types == TYPE_ANY && !r->leaf && !r->array && !r->object && !r->ops_n &&
           json_type(&w->f.documents[r->document], r->node) == JSON_TRUE;
}

/* NULL: no value is valid. The parts of a new type are outlined later. */
static struct outline *type_of_terms(struct schema_walk *w, struct terms terms)
{
    size_t n = 0;
    for (size_t i = 0; i < terms.n; i++) {
        const struct rule *r = terms_rule(&w->f, terms.item[i]);
        if (r->never && terms.item[i] % 2)
            return NULL;
        if (!r->never && !rule_allows_anything(w, r))
            terms.item[n++] = terms.item[i];
    }
    terms.n = n;
    if (n == 0)
        return w->open;
    struct slice key = terms_key(&w->f, &terms, FORM_STRING);
    struct outline *t = map_get(&w->types, key);
    if (t)
        return t;
    struct subschemas *of = arena_zalloc(w->o->arena, 1, sizeof *of);
    of->terms.n = of->terms.cap = terms.n;
    of->terms.item = memcpy(arena_alloc(w->o->arena, key.n), key.p, key.n);
    t = outline_add(w->o, OUTLINE_SCALAR, of);
    map_put(&w->types, key, t);
    w->f.steps -= JSON_SHAPE_FIELD_STEPS;
    return t;
}

static bool is_dependent(const struct rule_object *o, struct slice name)
{
    for (uint32_t i = 0; i < o->dependents_n; i++)
        for (uint32_t k = 0; k < o->dependents[i].n; k++)
            if (slice_eq(o->dependents[i].required[k], name))
                return true;
    return false;
}

/* Adds what one object's subschema says about a member. Returns whether it may need the member. */
static bool add_member_terms(struct schema_walk *w, uint32_t term, struct slice name,
                             struct terms *out)
{
    const struct rule_object *o = terms_rule(&w->f, term)->object;
    if (!o)
        return false;
    const struct property *p = object_property(o, name);
    bool is_described = p && p->rule != RULE_NONE;
    w->f.steps -= 1 + (int64_t)o->patterns_n * JSON_SHAPE_FIELD_STEPS + o->dependents_n;
    if (p)
        terms_add(&w->f, out, p->rule, term % 2);
    for (uint32_t i = 0; i < o->patterns_n; i++) {
        enum regex_result found = regex_match(o->patterns[i].pattern->code, name,
                                              JSON_PATTERN_STEPS_TRY, w->match, w->match_context);
        if (found != REGEX_NO)
            terms_add(&w->f, out, o->patterns[i].rule, term % 2 && found == REGEX_YES);
        is_described |= found != REGEX_NO;
    }
    if (!is_described)
        terms_add(&w->f, out, o->additional, term % 2);
    return (p && p->required) || o->min > o->required_n || is_dependent(o, name);
}

static struct terms expand_for_objects(struct schema_walk *w, uint32_t rule)
{
    struct terms one = {0};
    terms_add(&w->f, &one, rule, true);
    return terms_expand(&w->f, &one, TYPE_OBJECT);
}

/* Does the subschema, or one that always applies with it, describe the member? */
static bool always_describes(struct schema_walk *w, uint32_t rule, struct slice name)
{
    struct terms all = expand_for_objects(w, rule), found = {0};
    for (size_t i = 0; i < all.n; i++)
        if (all.item[i] % 2)
            (void)add_member_terms(w, all.item[i], name, &found);
    return found.n > 0;
}

static bool all_branches_describe(struct schema_walk *w, const struct rule_op *op,
                                  struct slice name)
{
    if (op->kind == OP_IF)
        return always_describes(w, op->then_rule, name) && always_describes(w, op->else_rule, name);
    bool do_all = op->kind == OP_ANY || op->kind == OP_ONE;
    for (uint32_t i = 0; do_all && i < op->branches_n; i++)
        do_all = always_describes(w, op->branches[i], name);
    return do_all;
}

/* A member that only some branches describe is unevaluated where none of them applies. */
static bool may_be_tagged_as_unevaluated(struct schema_walk *w, uint32_t rule, struct slice name)
{
    const struct rule *r = &w->f.program->rules[rule];
    const struct json_doc *d = &w->f.documents[r->document];
    if (!w->has_tags || r->object->unevaluated == RULE_NONE ||
        !may_reach_tag(w, d, json_get(d, r->node, "unevaluatedProperties")) ||
        always_describes(w, rule, name))
        return false;
    struct terms all = expand_for_objects(w, rule);
    for (size_t i = 0; i < all.n && w->f.steps >= 0; i++) {
        const struct rule *applied = terms_rule(&w->f, all.item[i]);
        for (uint32_t k = 0; all.item[i] % 2 && k < applied->ops_n; k++)
            if (all_branches_describe(w, &applied->ops[k], name))
                return false;
    }
    return true;
}

/* Does every object that the subschema accepts have the member? */
static bool always_requires(struct schema_walk *w, uint32_t rule, struct slice name, int depth)
{
    const struct rule *r = &w->f.program->rules[rule];
    const struct property *p = r->object ? object_property(r->object, name) : NULL;
    bool is_needed = (p && p->required) || r->never || !(r->types & TYPE_OBJECT);
    for (uint32_t i = 0; i < r->ops_n && !is_needed && depth < JSON_SHAPE_DEPTH_MAX; i++) {
        const struct rule_op *op = &r->ops[i];
        if (--w->f.steps < 0)
            break;
        is_needed = op->kind == OP_MUST ? always_requires(w, op->rule, name, depth + 1)
                                        : op->kind == OP_ANY || op->kind == OP_ONE;
        for (uint32_t k = 0; is_needed && op->kind != OP_MUST && k < op->branches_n; k++)
            is_needed = always_requires(w, op->branches[k], name, depth + 1);
    }
    return is_needed;
}

static bool is_always_required(struct schema_walk *w, const struct outline *t, struct slice name)
{
    const struct terms *terms = &((const struct subschemas *)t->source)->terms;
    size_t alternatives = 0, requiring = 0;
    for (size_t i = 0; i < terms->n; i++) {
        bool is_needed = always_requires(w, terms->item[i] / 2, name, 0);
        if (is_needed && terms->item[i] % 2)
            return true;
        alternatives += terms->item[i] % 2 == 0;
        requiring += is_needed;
    }
    return alternatives > 1 && requiring == alternatives;
}

/* A tag anywhere in what `if` or `not` says about a member counts for the whole member, unless the
 * member is also declared with that subschema, whose tags then apply exactly. */
static bool is_tagged_in_test(struct schema_walk *w, const struct terms *tested, struct slice name,
                              const struct terms *declared)
{
    struct terms found = {0};
    for (size_t i = 0; i < tested->n; i++)
        (void)add_member_terms(w, tested->item[i], name, &found);
    if (found.n == 0)
        return false;
    found = expand_fully(w, &found, TYPE_ANY);
    struct terms own = expand_fully(w, declared, TYPE_ANY);
    for (size_t i = 0; i < found.n && w->f.steps >= 0; i++) {
        const struct rule *r = terms_rule(&w->f, found.item[i]);
        const struct json_doc *d = &w->f.documents[r->document];
        size_t at = 0;
        while (at < own.n && terms_rule(&w->f, own.item[at]) != r)
            at++;
        w->f.steps -= (int64_t)at + (d->node[r->node].next - r->node) / 16;
        if (at == own.n && contains_tag(w->o, d, r->node))
            return true;
    }
    return false;
}

static void outline_member(struct schema_walk *w, struct outline *t, const struct terms *objects,
                           const struct terms *tested, struct slice name)
{
    struct terms terms = {0};
    struct slice *own = arena_alloc(w->o->arena, sizeof *own);
    struct outline_member m = {.name = own, .names_n = 1};
    *own = name;
    for (size_t i = 0; i < objects->n; i++)
        m.is_required |= add_member_terms(w, objects->item[i], name, &terms);
    for (size_t i = 0, described = terms.n; i < objects->n; i++) {
        const struct rule_object *o = terms_rule(&w->f, objects->item[i])->object;
        if (o && (!described || may_be_tagged_as_unevaluated(w, objects->item[i] / 2, name)))
            terms_add(&w->f, &terms, o->unevaluated, false);
    }
    m.is_conditional = w->o->is_closed && m.is_required && !is_always_required(w, t, name);
    m.is_tagged = is_tagged_in_test(w, tested, name, &terms);
    m.type = type_of_terms(w, terms);
    if (m.type)
        t->member[t->n++] = m;
}

static bool restricts_types(struct schema_walk *w, uint32_t rule)
{
    struct terms only = {0};
    terms_add(&w->f, &only, rule, true);
    return terms_summarize(&w->f, &only).types != TYPE_ANY;
}

/* Any pattern may match a member that is not listed, so all of them describe `other`. */
static void outline_object(struct schema_walk *w, struct outline *t, const struct terms *objects)
{
    struct terms others = {0}, tested = tested_terms(w, objects);
    struct map names = {0};
    size_t most = 0;
    bool has_patterns = false, describes_rest = false;
    for (size_t i = 0; i < objects->n; i++) {
        const struct rule_object *o = terms_rule(&w->f, objects->item[i])->object;
        most += o ? o->properties_n : 0;
    }
    t->member = arena_zalloc(w->o->arena, most + 1, sizeof *t->member);
    for (size_t i = 0; i < objects->n && w->f.steps >= 0; i++) {
        const struct rule_object *o = terms_rule(&w->f, objects->item[i])->object;
        if (!o)
            continue;
        for (uint32_t k = 0; k < o->properties_n && w->f.steps >= 0; k++)
            if (!map_put(&names, o->properties[k].name, t))
                outline_member(w, t, objects, &tested, o->properties[k].name);
        for (uint32_t k = 0; k < o->patterns_n; k++)
            terms_add(&w->f, &others, o->patterns[k].rule, false);
        terms_add(&w->f, &others, o->additional, objects->item[i] % 2 && o->patterns_n == 0);
        terms_add(&w->f, &others, o->unevaluated, false);
        t->needs_others |= o->min > o->required_n;
        has_patterns |= o->patterns_n > 0;
        describes_rest |= restricts_types(w, o->additional) || restricts_types(w, o->unevaluated);
    }
    t->admits_unmatched = has_patterns && !describes_rest;
    t->other = type_of_terms(w, others);
    map_free(&names);
}

static void outline_array(struct schema_walk *w, struct outline *t, struct subschemas *of)
{
    struct terms arrays = expand_fully(w, &of->terms, TYPE_ARRAY);
    struct terms items = terms_of_items(&w->f, &arrays);
    for (size_t i = 0; i < arrays.n; i++) {
        const struct rule_array *a = terms_rule(&w->f, arrays.item[i])->array;
        if (!a)
            continue;
        terms_add(&w->f, &items, a->contains, false);
        terms_add(&w->f, &items, a->unevaluated, false);
        t->needs_items |= a->min > 0 || (a->contains != RULE_NONE && a->min_contains > 0);
        of->has_unique_items |= a->unique;
    }
    t->item = type_of_terms(w, items);
}

/* Only what is certain to apply can rule out an object or an array. */
static void outline_parts(struct schema_walk *w, struct outline *t)
{
    struct subschemas *of = (struct subschemas *)(uintptr_t)t->source;
    struct terms certain = {0};
    for (size_t i = 0; i < of->terms.n; i++)
        if (of->terms.item[i] % 2)
            terms_add(&w->f, &certain, of->terms.item[i] / 2, true);
    uint8_t possible = terms_summarize(&w->f, &certain).types;
    of->types = terms_summarize(&w->f, &of->terms).types;
    read_annotations(w, t, of);
    if (possible & TYPE_ARRAY) {
        t->kind = OUTLINE_ARRAY;
        outline_array(w, t, of);
    }
    if (possible & TYPE_OBJECT) {
        struct terms objects = expand_fully(w, &of->terms, TYPE_OBJECT);
        t->kind = OUTLINE_RECORD;
        outline_object(w, t, &objects);
    }
    /* A subschema without `type` allows everything, so it must describe both members and items. */
    t->may_be_one_item =
        t->item && (of->types == TYPE_ANY
                        ? t->n > 0 && !t->item->is_open
                        : (of->types & TYPE_ARRAY) && (of->types & ~(TYPE_ARRAY | TYPE_NULL)));
    t->admits_scalar = t->kind != OUTLINE_SCALAR && (possible & ~(TYPE_ARRAY | TYPE_OBJECT));
    t->may_be_scalar =
        of->types != TYPE_ANY && (of->types & ~(TYPE_ARRAY | TYPE_OBJECT | TYPE_NULL));
}

/* A program has no rule for a subschema that only refers to another, but that one may have tags. */
static struct json_program *compile_unshortened(const struct json_program *p, struct arena *a)
{
    struct schema_reference *refs = arena_zalloc(a, p->sources_n, sizeof *refs);
    struct json_compile_options options = p->options;
    struct json_program *whole = NULL;
    options.keeps_references = true;
    for (uint32_t i = 1; i < p->sources_n; i++)
        refs[i - 1] = (struct schema_reference){p->sources[i].name, p->sources[i].text};
    return json_program_compile(p->sources[0].text, refs, p->sources_n - 1, &options, &whole, NULL,
                                NULL) == 0
               ? whole
               : NULL;
}

/* Can it accept a value and reject it once a part has been replaced by another valid one? */
static bool relates_parts(const struct rule *r)
{
    const struct rule_object *o = r->object;
    const struct rule_array *a = r->array;
    for (uint32_t i = 0; i < r->ops_n; i++)
        if (r->ops[i].kind != OP_MUST)
            return true;
    return compares_parts(r) ||
           (o && (o->patterns_n || o->dependents_n || o->unevaluated != RULE_NONE)) ||
           (a && (a->unique || a->prefix_n || a->unevaluated != RULE_NONE));
}

static struct rule_notes *read_notes(struct schema_walk *w)
{
    const struct json_program *p = w->f.program;
    struct rule_notes *notes = arena_zalloc(w->o->arena, p->rules_n + 1, sizeof *notes);
    for (uint32_t i = 0; i < p->rules_n; i++) {
        const struct json_doc *d = &w->f.documents[p->rules[i].document];
        uint32_t node = p->rules[i].node;
        notes[i].fallback = terms_default_at(&w->f, d, node);
        notes[i].neutral = neutral_of_format(d, terms_annotation(&w->f, d, node, "format"));
    }
    return notes;
}

bool json_mask_outline(const void *program, struct outliner *o)
{
    static const struct subschemas anything = {.types = TYPE_ANY};
    struct json_program *whole = compile_unshortened(program, o->arena);
    struct schema_walk w = {.o = o};
    struct terms top = {0};
    struct json_mask_context *context = o->context = arena_zalloc(o->arena, 1, sizeof *context);
    context->program = whole;
    if (!whole)
        return false;
    for (uint32_t i = 0; i < whole->rules_n; i++)
        o->needs_validation |= relates_parts(&whole->rules[i]);
    term_finder_init(&w.f, whole, false);
    context->notes = read_notes(&w);
    w.f.steps = JSON_OUTLINE_STEPS;
    for (uint32_t i = 0; i < whole->sources_n; i++)
        w.has_tags |= w.f.documents[i].n > 0 && contains_tag(o, &w.f.documents[i], 0);
    w.match = pcre2_match_data_create(1, NULL);
    w.match_context = pcre2_match_context_create(NULL);
    ASSERT(w.match && w.match_context);
    w.open = outline_add(o, OUTLINE_RECORD, &anything);
    w.open->other = w.open->item = w.open;
    w.open->is_open = w.open->admits_scalar = true;
    terms_add(&w.f, &top, whole->root, true);
    struct outline *root = type_of_terms(&w, top);
    outline_set_root(o, root ? root : w.open);
    for (struct outline *t = w.open->newer; t && w.f.steps >= 0; t = t->newer)
        outline_parts(&w, t);
    bool is_complete = w.f.steps >= 0;
    pcre2_match_data_free(w.match);
    pcre2_match_context_free(w.match_context);
    map_free(&w.types);
    term_finder_free(&w.f);
    return is_complete;
}

void json_mask_release(void *context)
{
    json_program_free(((struct json_mask_context *)context)->program);
}
