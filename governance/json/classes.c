/* Finds equivalent rules, regardless of their order, titles and locations. Each rule gets a
 * class: a hash of its keywords and of the classes of the rules that it uses. This is repeated
 * until a round distinguishes no more rules. Equal classes then mean equal rules, within one
 * program or across two. */
#include "json/compare.h"

#include "base/compare.h"
#include "base/mem.h"

#include <stdlib.h>

/* Equal classes are never verified, so differences in two small arguments must not cancel out. */
static uint64_t mix(uint64_t h, uint64_t v)
{
    return json_hash_mix(json_hash_mix(h, 0x9e3779b97f4a7c15u), v);
}

static uint64_t class_at(const uint64_t *classes, uint32_t rule)
{
    return rule == RULE_NONE ? 7 : classes[rule];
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

static uint64_t array_class(const uint64_t *c, const struct rule_array *a)
{
    if (!a)
        return 0;
    uint64_t h = mix(a->unique, class_at(c, a->items));
    for (uint32_t i = 0; i < a->prefix_n; i++)
        h = mix(h, c[a->prefix[i]]);
    h = mix(mix(h, a->min), a->max);
    h = mix(h, class_at(c, a->unevaluated));
    if (a->contains != RULE_NONE)
        h = mix(mix(mix(h, c[a->contains]), a->min_contains), a->max_contains);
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

static uint64_t object_class(const uint64_t *c, const struct rule_object *o)
{
    if (!o)
        return 0;
    uint64_t sum = dependents_class(o);
    for (uint32_t i = 0; i < o->properties_n; i++) {
        const struct property *p = &o->properties[i];
        sum += mix(mix(text_class(p->name), p->required), class_at(c, p->rule));
    }
    for (uint32_t i = 0; i < o->patterns_n; i++)
        sum += mix(mix(text_class(o->patterns[i].pattern->source), 5), c[o->patterns[i].rule]);
    uint64_t h = mix(mix(sum, class_at(c, o->additional)), class_at(c, o->names));
    return mix(mix(mix(h, class_at(c, o->unevaluated)), o->min), o->max);
}

uint64_t op_class(const uint64_t *c, const struct rule_op *op)
{
    uint64_t h = 0;
    if (op->kind == OP_ANY || op->kind == OP_ONE) {
        for (uint32_t i = 0; i < op->branches_n; i++)
            h += mix(11, c[op->branches[i]]);
        return mix(h, op->kind);
    }
    h = mix(op->kind, c[op->rule]);
    if (op->kind == OP_IF)
        h = mix(mix(h, class_at(c, op->then_rule)), class_at(c, op->else_rule));
    return op->kind == OP_DEPENDENT ? mix(h, text_class(op->name)) : h;
}

/* The class of the keywords that use no other rules, which is the same in each round. */
static uint64_t leaf_class(const struct json_program *p, const struct rule *r, struct bytes *text)
{
    uint64_t h = mix(types_of(r->types), r->draft4_integer && (r->types & TYPE_INTEGER));
    h = mix(h, values_class(p, r->values, text));
    h = mix(h, values_class(p, r->constant, text));
    return mix(mix(h, number_class(r->number)), string_class(r->string));
}

static uint64_t rule_class(const uint64_t *c, const struct rule *r, uint64_t leaf)
{
    uint64_t ops = 0;
    if (r->never)
        return 13;
    for (uint32_t i = 0; i < r->ops_n; i++)
        ops += mix(17, op_class(c, &r->ops[i]));
    return mix(mix(mix(leaf, array_class(c, r->array)), object_class(c, r->object)), ops);
}

static uint32_t count_classes(const uint64_t *classes, uint32_t n, uint64_t *sorted)
{
    uint32_t different = 0;
    memcpy(sorted, classes, n * sizeof *sorted);
    qsort(sorted, n, sizeof *sorted, compare_as_u64);
    for (uint32_t i = 0; i < n; i++)
        different += i == 0 || sorted[i] != sorted[i - 1];
    return different;
}

static int64_t round_price(const struct json_program *p)
{
    int64_t price = 0;
    for (uint32_t i = 0; i < p->rules_n; i++) {
        const struct rule *r = &p->rules[i];
        price += 1 + r->ops_n + (r->object ? r->object->properties_n : 0) +
                 (r->values ? r->values->n : 0);
        for (uint32_t k = 0; k < r->ops_n; k++)
            price += r->ops[k].branches_n;
    }
    return price;
}

/* The caller frees the result. */
static uint64_t *leaf_classes(const struct side side[2], uint32_t n)
{
    uint64_t *leaves = mem_zalloc(n, sizeof *leaves), *next = leaves;
    struct bytes text = {0};
    for (int k = 0; k < 2; k++)
        for (uint32_t i = 0; i < side[k].program->rules_n; i++)
            *next++ = leaf_class(side[k].program, &side[k].program->rules[i], &text);
    bytes_free(&text);
    return leaves;
}

static void next_round(const struct side side[2], const uint64_t *leaves, const uint64_t *now,
                       uint64_t *next)
{
    uint32_t at = 0;
    for (int k = 0; k < 2; k++) {
        const struct json_program *p = side[k].program;
        const uint64_t *classes = now + at;
        for (uint32_t i = 0; i < p->rules_n; i++, at++)
            next[at] = rule_class(classes, &p->rules[i], leaves[at]);
    }
}

/* A round can only split classes, so the number of rounds between two checks for progress
 * doubles each time. */
bool rule_classes(struct side side[2])
{
    uint32_t n = side[0].program->rules_n + side[1].program->rules_n, before = 0, different = 1;
    uint64_t *now = mem_zalloc(n, sizeof *now), *next = mem_zalloc(n, sizeof *next);
    uint64_t *sorted = mem_zalloc(n, sizeof *sorted), *leaves = leaf_classes(side, n);
    int64_t price = round_price(side[0].program) + round_price(side[1].program);
    int64_t steps = JSON_COMPARE_CLASS_STEPS;
    for (uint32_t rounds = 1; different > before && steps >= 0; rounds *= 2) {
        before = different;
        for (uint32_t i = 0; i < rounds && steps >= 0; i++, steps -= price) {
            next_round(side, leaves, now, next);
            uint64_t *swap = now;
            now = next;
            next = swap;
        }
        different = count_classes(now, n, sorted);
    }
    mem_free(next);
    mem_free(sorted);
    mem_free(leaves);
    side[0].classes = now;
    side[1].classes = now + side[0].program->rules_n;
    return steps >= 0;
}
