#include "json/gaps.h"

#include "json/compile.h"

enum {
    GAP_DEPTH_MAX = 16,   /* of the subschemas that are followed from the root */
    GAP_STEPS_MAX = 2000, /* subschemas and properties that are visited on the way */
    GAP_NUMBERS = TYPE_INTEGER | TYPE_NUMBER,
};

/* ---- what the root accepts ---- */

struct openness {
    const struct json_program *program;
    int steps;
};

static unsigned open_types(struct openness *o, uint32_t rule, int depth);

static bool is_open_rule(struct openness *o, uint32_t rule, int depth)
{
    return open_types(o, rule, depth) == TYPE_ANY;
}

static bool is_open_object(struct openness *o, const struct rule_object *r, int depth)
{
    bool open = r->required_n == 0 && r->min == 0 && r->max == UINT32_MAX && r->dependents_n == 0 &&
                is_open_rule(o, r->additional, depth) && is_open_rule(o, r->names, depth) &&
                is_open_rule(o, r->unevaluated, depth);
    for (uint32_t i = 0; open && i < r->properties_n; i++)
        open = is_open_rule(o, r->properties[i].rule, depth);
    for (uint32_t i = 0; open && i < r->patterns_n; i++)
        open = is_open_rule(o, r->patterns[i].rule, depth);
    return open;
}

static bool is_open_array(struct openness *o, const struct rule_array *r, int depth)
{
    return r->prefix_n == 0 && r->contains == RULE_NONE && r->min == 0 && r->max == UINT32_MAX &&
           !r->unique && is_open_rule(o, r->items, depth) && is_open_rule(o, r->unevaluated, depth);
}

static unsigned open_types_of_op(struct openness *o, const struct rule_op *op, int depth)
{
    unsigned types = 0;
    switch (op->kind) {
    case OP_MUST:
        return open_types(o, op->rule, depth);
    case OP_IF:
        return open_types(o, op->then_rule, depth) & open_types(o, op->else_rule, depth);
    case OP_DEPENDENT:
        return TYPE_ANY & ~(unsigned)TYPE_OBJECT;
    case OP_ONE:
        return op->branches_n == 1 ? open_types(o, op->branches[0], depth) : 0;
    case OP_ANY:
        for (uint32_t i = 0; i < op->branches_n; i++)
            types |= open_types(o, op->branches[i], depth);
        return types;
    default:
        return 0;
    }
}

/* The types of which the rule accepts every value. A type is left out if that is in doubt. */
static unsigned open_types(struct openness *o, uint32_t rule, int depth)
{
    if (rule == RULE_NONE)
        return TYPE_ANY;
    const struct rule *r = &o->program->rules[rule];
    if (r->never || depth == GAP_DEPTH_MAX || o->steps-- <= 0)
        return 0;
    unsigned types = (r->types & TYPE_NUMBER ? r->types | TYPE_INTEGER : r->types) &
                     ~(unsigned)(r->leaf & TYPE_NUMBER ? r->leaf | TYPE_INTEGER : r->leaf);
    if (types & TYPE_OBJECT && r->object && !is_open_object(o, r->object, depth + 1))
        types &= ~(unsigned)TYPE_OBJECT;
    if (types & TYPE_ARRAY && r->array && !is_open_array(o, r->array, depth + 1))
        types &= ~(unsigned)TYPE_ARRAY;
    for (uint32_t i = 0; types != 0 && i < r->ops_n; i++)
        types &= open_types_of_op(o, &r->ops[i], depth + 1);
    return types;
}

/* ---- keywords ---- */

struct gap_scan {
    struct compiler *c;
    uint32_t first[JSON_GAP_KINDS]; /* the node of each kind's first place */
};

/* `what` is static. */
static void note_gap(struct gap_scan *s, enum json_gap_kind kind, uint32_t node, const char *what)
{
    struct json_gap *gap = &s->c->program->gaps[kind];
    if (gap->places++ > 0 && s->first[kind] < node)
        return;
    s->first[kind] = node;
    gap->what = slice_str(what);
}

/* The types that a keyword constrains; 0 for an annotation, an unknown keyword and "type". */
static unsigned constrained_types(struct slice name)
{
    static const struct {
        unsigned types;
        const char *names[10];
    } groups[] = {
        {GAP_NUMBERS, {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"}},
        {TYPE_STRING, {"minLength", "maxLength", "pattern"}},
        {TYPE_ARRAY, {"items", "prefixItems", "minItems", "maxItems", "uniqueItems", "contains"}},
        {TYPE_OBJECT,
         {"properties", "required", "additionalProperties", "patternProperties", "propertyNames",
          "minProperties", "maxProperties", "dependentRequired", "dependencies"}},
        {TYPE_ANY, {"enum", "const", "allOf", "anyOf", "oneOf", "not", "if"}},
    };
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++)
        for (const char *const *known = groups[i].names; *known; known++)
            if (slice_eq_str(name, *known))
                return groups[i].types;
    return 0;
}

/* Is the member a property that was written beside "properties" instead of inside it? */
static bool is_stray_property(const struct document *d, struct slice name, uint32_t value)
{
    enum json_dialect newer;
    return json_type(&d->doc, value) == JSON_OBJECT && d->rule_of[value] == RULE_NONE &&
           json_type(&d->doc, json_get(&d->doc, value, "type")) == JSON_STRING &&
           !slice_starts(name, SLICE_LIT("x-")) && !slice_starts(name, SLICE_LIT("$")) &&
           !slice_eq_str(name, "example") && !keyword_known(name, JSON_DRAFT_2020, &newer);
}

/* Why the member has no effect, or NULL. */
static const char *why_ignored(const struct document *d, const struct rule *r, bool only_ref,
                               struct slice name, uint32_t value)
{
    const struct json_doc *doc = &d->doc;
    unsigned types = constrained_types(name);
    if (only_ref)
        return types ? "before draft 2019-09, keywords beside \"$ref\" are ignored" : NULL;
    if (types != 0)
        return types & r->types ? NULL : "it applies only to a type that \"type\" excludes";
    if (slice_eq_str(name, "then") || slice_eq_str(name, "else"))
        return json_get(doc, r->node, "if") == JSON_NONE ? "there is no \"if\" beside it" : NULL;
    if (slice_eq_str(name, "additionalItems"))
        return json_type(doc, value) != JSON_TRUE && r->dialect == JSON_DRAFT_2020
                   ? "draft 2020-12 uses \"prefixItems\" and \"items\" instead"
                   : NULL;
    return r->types == TYPE_OBJECT && is_stray_property(d, name, value)
               ? "it is not a keyword, and a property belongs inside \"properties\""
               : NULL;
}

static void note_format(struct gap_scan *s, const struct rule *r, uint32_t value)
{
    static const char *const unchecked[] = {"idn-email", "idn-hostname", "iri", "iri-reference"};
    const struct json_doc *doc = &s->c->documents[0].doc;
    bool asserted = s->c->resources[r->resource]->formats;
    const char *name = NULL;
    if (json_type(doc, value) != JSON_STRING || !(r->types & TYPE_STRING))
        return;
    if (!asserted && format_find(json_raw(doc, value), &name) != NULL)
        note_gap(s, JSON_GAP_FORMAT_UNASSERTED, value, name);
    for (size_t i = 0; asserted && i < sizeof unchecked / sizeof *unchecked; i++)
        if (slice_eq_str(json_raw(doc, value), unchecked[i]))
            note_gap(s, JSON_GAP_FORMAT_UNCHECKED, value, unchecked[i]);
}

static void scan_keywords(struct gap_scan *s, const struct rule *r)
{
    const struct document *d = &s->c->documents[0];
    bool only_ref = r->dialect <= JSON_DRAFT_7 && json_get(&d->doc, r->node, "$ref") != JSON_NONE;
    for (uint32_t i = json_first(&d->doc, r->node); i != JSON_NONE;
         i = json_sibling(&d->doc, r->node, i + 1)) {
        struct slice name = json_raw(&d->doc, i);
        const char *why = why_ignored(d, r, only_ref, name, i + 1);
        if (why != NULL)
            note_gap(s, JSON_GAP_IGNORED, i + 1, why);
        else if (!only_ref && slice_eq_str(name, "format"))
            note_format(s, r, i + 1);
    }
}

void gaps_find(struct compiler *c)
{
    struct json_program *p = c->program;
    const struct json_doc *doc = &c->documents[0].doc;
    struct gap_scan s = {.c = c};
    unsigned closed = TYPE_ANY & ~open_types(&(struct openness){p, GAP_STEPS_MAX}, p->root, 0);
    mistakes_check_root(c, TYPE_ANY & ~closed);
    if (closed == 0)
        note_gap(&s, JSON_GAP_ANY_VALUE, 0, "");
    if (closed == TYPE_OBJECT || closed == TYPE_ARRAY)
        note_gap(&s, JSON_GAP_UNTYPED, 0, closed == TYPE_OBJECT ? "object" : "array");
    for (uint32_t i = 0; i < p->rules_n; i++)
        if (p->rules[i].document == 0 && json_type(doc, p->rules[i].node) == JSON_OBJECT)
            scan_keywords(&s, &p->rules[i]);
    for (int kind = 0; kind < JSON_GAP_KINDS; kind++) {
        bytes_clear(&c->text);
        if (p->gaps[kind].places > 0)
            json_pointer(doc, s.first[kind], &c->text);
        p->gaps[kind].path =
            c->text.n > 0 ? arena_copy(&p->arena, bytes_slice(&c->text)) : SLICE_LIT("");
    }
}

const struct json_gap *json_program_gap(const struct json_program *p, enum json_gap_kind kind)
{
    return &p->gaps[kind];
}
