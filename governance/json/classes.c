/* Finds equivalent rules, regardless of their order, titles and locations. Each rule gets a
 * signature: a hash of its keywords and of the classes of the rules that it uses. Classes are
 * split until their rules have the same signature. Equal classes then mean equal rules, within
 * one program or across two. */
#include "json/compare.h"

#include "base/mem.h"
#include "json/partition.h"

/* Equal classes are never verified, so differences in two small arguments must not cancel out. */
static uint64_t mix(uint64_t h, uint64_t v)
{
    return json_hash_mix(json_hash_mix(h, 0x9e3779b97f4a7c15u), v);
}

/* The rules of both programs are the vertices of one graph, those of the first side first. */
struct rule_graph {
    const struct side *side;
    uint64_t *leaves; /* by vertex: leaf_class */
    struct partition_edge *edge;
    size_t edges_n, edges_cap;
};

/* How a signature reads the classes of the rules that it uses. */
struct class_reader {
    const uint64_t *classes;
    uint32_t first;             /* the vertex of the program's first rule */
    struct rule_graph *records; /* if it is not NULL, each read becomes an edge of `user` there */
    uint32_t user;
};

static uint64_t class_at(const struct class_reader *c, uint32_t rule)
{
    struct rule_graph *g = c->records;
    if (rule == RULE_NONE)
        return 7;
    if (g) {
        MEM_ROOM(g->edge, g->edges_n, g->edges_cap, 64);
        g->edge[g->edges_n++] = (struct partition_edge){c->first + rule, c->user};
    }
    return c->classes[c->first + rule];
}

static uint64_t text_class(struct slice s)
{
    return hash_bytes(s, 1);
}

static uint64_t decimal_class(const struct decimal *d)
{
    if (d->huge)
        return text_class(d->text);
    uint64_t h = d->n == 0 ? 1 : mix(d->negative, (uint64_t)d->exponent);
    for (uint32_t i = 0; i < d->n; i++)
        h = mix(h, decimal_digit(d, i));
    return h;
}

/* The validator's hashes of values (hash.c) collide too easily. The parser limits the depth. */
static uint64_t value_class(const struct json_doc *doc, uint32_t node, struct bytes *text)
{
    enum json_type type = json_type(doc, node);
    uint32_t end = doc->node[node].next;
    uint64_t h = 0;
    if (type == JSON_STRING) {
        h = text_class(node_string(doc, node, text));
    } else if (type == JSON_NUMBER) {
        struct decimal d = decimal_of(json_raw(doc, node));
        h = decimal_class(&d);
    } else if (type == JSON_ARRAY) {
        for (uint32_t i = node + 1; i < end; i = doc->node[i].next)
            h = mix(h, value_class(doc, i, text));
    } else if (type == JSON_OBJECT) {
        for (uint32_t i = node + 1; i < end; i = doc->node[i + 1].next) {
            uint64_t name = text_class(node_string(doc, i, text));
            h += mix(name, value_class(doc, i + 1, text));
        }
    }
    return mix(type, h);
}

static uint64_t values_class(const struct json_program *p, const struct rule_values *values,
                             struct bytes *text)
{
    uint64_t sum = values != NULL;
    for (uint32_t i = 0; values && i < values->n; i++)
        sum += value_class(&p->constants, values->list[i].node, text);
    return sum;
}

static uint64_t bound_class(const struct bound *b)
{
    return b->present ? decimal_class(&b->value) : 0;
}

static uint64_t number_class(const struct rule_number *n)
{
    if (!n)
        return 0;
    uint64_t h = mix(bound_class(&n->minimum), bound_class(&n->maximum));
    h = mix(h, bound_class(&n->exclusive_minimum));
    h = mix(h, bound_class(&n->exclusive_maximum));
    return mix(h, n->has_divisor ? decimal_class(&n->divisor) : 0);
}

static uint64_t string_class(const struct rule_string *s)
{
    if (!s)
        return 0;
    uint64_t h = mix(s->min_length, s->max_length);
    h = mix(h, s->pattern ? text_class(s->pattern->source) : 0);
    return mix(h, s->format ? text_class(slice_str(s->format_name)) : 0);
}

static uint64_t array_class(const struct class_reader *c, const struct rule_array *a)
{
    if (!a)
        return 0;
    uint64_t h = mix(a->unique, class_at(c, a->items));
    for (uint32_t i = 0; i < a->prefix_n; i++)
        h = mix(h, class_at(c, a->prefix[i]));
    h = mix(mix(h, a->min), a->max);
    h = mix(h, class_at(c, a->unevaluated));
    if (a->contains != RULE_NONE)
        h = mix(mix(mix(h, class_at(c, a->contains)), a->min_contains), a->max_contains);
    return mix(h, a->contains != RULE_NONE && a->contains_evaluates);
}

static uint64_t dependents_class(const struct rule_object *o)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < o->dependents_n; i++) {
        uint64_t names = 0;
        for (uint32_t k = 0; k < o->dependents[i].n; k++)
            names += mix(3, text_class(o->dependents[i].required[k]));
        sum += mix(text_class(o->dependents[i].name), names);
    }
    return sum;
}

static uint64_t object_class(const struct class_reader *c, const struct rule_object *o)
{
    if (!o)
        return 0;
    uint64_t sum = dependents_class(o);
    for (uint32_t i = 0; i < o->properties_n; i++) {
        const struct property *p = &o->properties[i];
        sum += mix(mix(text_class(p->name), p->required), class_at(c, p->rule));
    }
    for (uint32_t i = 0; i < o->patterns_n; i++)
        sum += mix(mix(text_class(o->patterns[i].pattern->source), 5),
                   class_at(c, o->patterns[i].rule));
    uint64_t h = mix(mix(sum, class_at(c, o->additional)), class_at(c, o->names));
    return mix(mix(mix(h, class_at(c, o->unevaluated)), o->min), o->max);
}

static uint64_t op_signature(const struct class_reader *c, const struct rule_op *op)
{
    uint64_t h = 0;
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        for (uint32_t i = 0; i < op->branches_n; i++)
            h += mix(11, class_at(c, op->branches[i]));
        return mix(h, op->kind);
    }
    h = mix(op->kind, class_at(c, op->rule));
    if (op->kind == OP_IF)
        h = mix(mix(h, class_at(c, op->then_rule)), class_at(c, op->else_rule));
    return op->kind == OP_DEPENDENT ? mix(h, text_class(op->name)) : h;
}

uint64_t op_class(const uint64_t *classes, const struct rule_op *op)
{
    return op_signature(&(struct class_reader){.classes = classes}, op);
}

/* The class of the keywords that use no other rules, which is computed once. */
static uint64_t leaf_class(const struct json_program *p, const struct rule *r, struct bytes *text)
{
    uint64_t h = mix(types_of(r->types), r->draft4_integer && (r->types & TYPE_INTEGER));
    h = mix(h, values_class(p, r->values, text));
    h = mix(h, values_class(p, r->constant, text));
    return mix(mix(h, number_class(r->number)), string_class(r->string));
}

static uint64_t rule_class(const struct class_reader *c, const struct rule *r, uint64_t leaf)
{
    uint64_t ops = 0;
    if (r->never)
        return 13;
    for (uint32_t i = 0; i < r->ops_n; i++)
        ops += mix(17, op_signature(c, &r->ops[i]));
    return mix(mix(mix(leaf, array_class(c, r->array)), object_class(c, r->object)), ops);
}

static uint64_t vertex_signature(const struct rule_graph *g, struct class_reader c)
{
    const uint32_t first_n = g->side[0].program->rules_n;
    const struct json_program *p = g->side[c.user >= first_n].program;
    c.first = c.user >= first_n ? first_n : 0;
    return rule_class(&c, &p->rules[c.user - c.first], g->leaves[c.user]);
}

static uint64_t current_signature(const void *graph, const uint64_t *classes, uint32_t vertex)
{
    return vertex_signature(graph, (struct class_reader){.classes = classes, .user = vertex});
}

bool rule_classes(struct side side[2])
{
    const uint32_t n = side[0].program->rules_n + side[1].program->rules_n;
    uint64_t *classes = mem_zalloc(n, sizeof *classes);
    struct rule_graph g = {.side = side, .leaves = mem_zalloc(n, sizeof *g.leaves)};
    struct bytes text = {0};
    uint32_t vertex = 0;
    for (int k = 0; k < 2; k++)
        for (uint32_t i = 0; i < side[k].program->rules_n; i++, vertex++) {
            g.leaves[vertex] = leaf_class(side[k].program, &side[k].program->rules[i], &text);
            (void)vertex_signature(
                &g, (struct class_reader){.classes = classes, .records = &g, .user = vertex});
        }
    const struct partition_graph graph = {n, g.edge, g.edges_n, current_signature, &g};
    const bool is_complete = partition_refine(&graph, JSON_COMPARE_CLASS_STEPS, classes);
    bytes_free(&text);
    mem_free(g.edge);
    mem_free(g.leaves);
    side[0].classes = classes;
    side[1].classes = classes + side[0].program->rules_n;
    return is_complete;
}
