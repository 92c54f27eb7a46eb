#include "json/terms.h"

#include "base/compare.h"
#include "json/decimal_string.h"

#include <stdlib.h>

void term_finder_init(struct term_finder *b, const struct json_program *program, bool standard)
{
    static const struct json_limits limits = {.max_depth = JSON_SCHEMA_DEPTH_MAX,
                                              .allow_duplicates = true};
    *b = (struct term_finder){.program = program, .standard = standard, .steps = JSON_SHAPE_STEPS};
    arena_init(&b->temporary, 0);
    b->documents = arena_zalloc(&b->temporary, program->sources_n, sizeof *b->documents);
    b->summaries = arena_zalloc(&b->temporary, program->rules_n, sizeof *b->summaries);
    b->visited = arena_zalloc(&b->temporary, program->rules_n, 2 * sizeof *b->visited);
    for (uint32_t i = 0; i < program->sources_n; i++)
        (void)json_parse(&b->documents[i], program->sources[i].text, &limits, NULL);
}

void term_finder_free(struct term_finder *b)
{
    for (uint32_t i = 0; i < b->program->sources_n; i++)
        json_free(&b->documents[i]);
    arena_free(&b->temporary);
}

void terms_add(struct term_finder *b, struct terms *t, uint32_t rule, bool certain)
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

const struct rule *terms_rule(const struct term_finder *b, uint32_t term)
{
    return &b->program->rules[term / 2];
}

/* The program does not keep annotations, so they are read from its sources. */
uint32_t terms_annotation(struct term_finder *b, const struct json_doc *doc, uint32_t node,
                          const char *name)
{
    if (json_type(doc, node) != JSON_OBJECT)
        return JSON_NONE;
    b->steps -= doc->node[node].count / 16;
    return json_get(doc, node, name);
}

enum json_text_form terms_form_at(struct term_finder *b, const struct json_doc *doc, uint32_t node)
{
    uint32_t format = terms_annotation(b, doc, node, "format");
    if (b->standard)
        return FORM_STRING;
    if (json_string_is(doc, format, SLICE_LIT("date-time")))
        return FORM_DATE_TIME;
    if (json_string_is(doc, format, SLICE_LIT("date")))
        return FORM_DATE;
    if (format != JSON_NONE && json_is_decimal_string(doc, node))
        return FORM_DECIMAL;
    return json_string_is(doc, terms_annotation(b, doc, node, "contentEncoding"),
                          SLICE_LIT("base64"))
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

static struct summary summarize(struct term_finder *b, uint32_t rule, uint32_t depth)
{
    const struct rule *r = &b->program->rules[rule];
    if (b->summaries[rule].known)
        return b->summaries[rule];
    struct summary s = {r->never ? 0 : r->types,
                        (uint8_t)terms_form_at(b, &b->documents[r->document], r->node), true,
                        r->values};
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
struct summary terms_summarize(struct term_finder *b, const struct terms *t)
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

static void add_operands(struct term_finder *b, const struct rule_op *op, bool certain,
                         uint8_t type, struct terms *out)
{
    uint32_t candidates = 0;
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        for (uint32_t k = 0; k < op->branches_n; k++)
            candidates += (summarize(b, op->branches[k], 0).types & type) != 0;
        for (uint32_t k = 0; k < op->branches_n; k++)
            terms_add(b, out, op->branches[k], certain && candidates == 1);
    } else if (op->kind == OP_IF) {
        terms_add(b, out, op->then_rule, false);
        terms_add(b, out, op->else_rule, false);
    } else if (op->kind != OP_NOT) {
        terms_add(b, out, op->rule, certain && op->kind != OP_DEPENDENT);
    }
}

/* The terms and all that they apply in place, as far as they allow the type. */
struct terms terms_expand(struct term_finder *b, const struct terms *from, uint8_t type)
{
    struct terms all = {0};
    size_t kept = 0;
    b->visit++;
    for (size_t i = 0; i < from->n; i++)
        terms_add(b, &all, from->item[i] / 2, from->item[i] % 2);
    for (size_t i = 0; i < all.n; i++) {
        uint32_t term = all.item[i];
        const struct rule *r = terms_rule(b, term);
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

/* Sorts the terms and removes duplicates. The key also contains the form. */
struct slice terms_key(struct term_finder *b, struct terms *t, enum json_text_form form)
{
    size_t n = 1;
    qsort(t->item, t->n, sizeof *t->item, compare_as_u32);
    for (size_t i = 1; i < t->n; i++)
        if (t->item[i] != t->item[n - 1])
            t->item[n++] = t->item[i];
    t->n = n;
    terms_add(b, t, form, false);
    t->n = n;
    return slice_of(t->item, (n + 1) * sizeof *t->item);
}

/* The positions of a tuple count as alternatives. */
struct terms terms_of_items(struct term_finder *b, const struct terms *arrays)
{
    struct terms out = {0};
    for (size_t i = 0; i < arrays->n; i++) {
        const struct rule_array *a = terms_rule(b, arrays->item[i])->array;
        for (uint32_t k = 0; a && k < a->prefix_n; k++)
            terms_add(b, &out, a->prefix[k], false);
        if (a)
            terms_add(b, &out, a->items, arrays->item[i] % 2 && a->prefix_n == 0);
    }
    return out;
}

struct slice terms_default_at(struct term_finder *b, const struct json_doc *doc, uint32_t node)
{
    uint32_t value = b->standard ? JSON_NONE : terms_annotation(b, doc, node, "default");
    if (json_type(doc, value) == JSON_NULL)
        return SLICE_NULL;
    return json_verbatim(doc, value);
}
