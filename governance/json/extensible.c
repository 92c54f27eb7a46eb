#include "json/extensible.h"

#include "base/mem.h"
#include "json/internal.h"

uint32_t json_extensible_value(const struct json_doc *doc, uint32_t item)
{
    return json_type(doc, item) == JSON_OBJECT ? json_get(doc, item, "value") : item;
}

uint32_t json_extensible_list(const struct json_doc *doc, uint32_t subschema)
{
    if (json_type(doc, subschema) != JSON_OBJECT)
        return JSON_NONE;
    uint32_t list = json_get(doc, subschema, "x-extensible-enum");
    uint32_t first = json_first_item(doc, list);
    if (first == JSON_NONE || json_get(doc, subschema, "enum") != JSON_NONE)
        return JSON_NONE;
    for (uint32_t item = first; item != JSON_NONE; item = json_sibling(doc, list, item)) {
        uint32_t value = json_extensible_value(doc, item);
        if (value == JSON_NONE || json_type(doc, value) >= JSON_ARRAY)
            return JSON_NONE;
    }
    return list;
}

static bool states_null(const struct json_doc *doc, uint32_t subschema)
{
    if (json_type(doc, subschema) != JSON_OBJECT)
        return false;
    uint32_t type = json_get(doc, subschema, "type");
    for (uint32_t i = json_first_item(doc, type); i != JSON_NONE; i = json_sibling(doc, type, i))
        if (json_string_is(doc, i, SLICE_LIT("null")))
            return true;
    return json_string_is(doc, type, SLICE_LIT("null"));
}

bool json_extensible_is_nullable(const struct json_doc *doc, uint32_t subschema)
{
    const uint32_t choices[] = {json_get(doc, subschema, "anyOf"),
                                json_get(doc, subschema, "oneOf")};
    for (size_t k = 0; k < sizeof choices / sizeof *choices; k++)
        for (uint32_t i = json_first_item(doc, choices[k]); i != JSON_NONE;
             i = json_sibling(doc, choices[k], i))
            if (states_null(doc, i))
                return true;
    return states_null(doc, subschema);
}

bool json_values_overlap(const struct rule_values *a, const struct rule_values *b)
{
    for (uint32_t i = 0; i < a->n; i++)
        if (!a->list[i].text.p || values_have_text(b, a->list[i].text))
            return true;
    return false;
}

/* ---- Lists that select ----
 * A list in a condition, or one that tells the branches of a oneOf apart, decides which other rules
 * apply. A consumer cannot expect unknown values there, so such a list counts as an enum. */

enum { SELECTOR_REFERENCES_MAX = 8 };

/* The rule, or the one that it only refers to. */
static struct rule *referred_rule(struct rule *rules, uint32_t id)
{
    struct rule *r = &rules[id];
    for (int i = 0; i < SELECTOR_REFERENCES_MAX && !r->values && !r->object && r->ops_n == 1 &&
                    r->ops[0].kind == OP_MUST;
         i++)
        r = &rules[r->ops[0].rule];
    return r;
}

/* `other` is NULL for a condition, and otherwise the same place in another branch. */
static void close_if_selector(struct rule *r, const struct rule *other)
{
    if (!r->is_extensible)
        return;
    const struct rule_values *rival = NULL;
    if (other)
        rival = other->values ? other->values : other->constant;
    if (!other || (rival && !json_values_overlap(r->values, rival)))
        r->is_extensible = false;
}

static void close_selectors(struct rule *rules, struct rule *r, const struct rule *other)
{
    close_if_selector(r, other);
    if (!r->object || (other && !other->object))
        return;
    for (uint32_t i = 0; i < r->object->properties_n; i++) {
        const struct property *p = &r->object->properties[i];
        const struct property *q = other ? object_property(other->object, p->name) : NULL;
        if (p->rule == RULE_NONE || (other && (!q || q->rule == RULE_NONE)))
            continue;
        close_if_selector(referred_rule(rules, p->rule), q ? referred_rule(rules, q->rule) : NULL);
    }
}

/* All branches have the tag, so it suffices to compare each with the next. */
static void close_selectors_of(struct rule *rules, const struct rule_op *op)
{
    if (op->kind == OP_IF || op->kind == OP_NOT)
        close_selectors(rules, referred_rule(rules, op->rule), NULL);
    for (uint32_t i = 0; op->kind == OP_ONE && i < op->branches_n; i++)
        close_selectors(rules, referred_rule(rules, op->branches[i]),
                        referred_rule(rules, op->branches[(i + 1) % op->branches_n]));
}

/* ---- Programs ---- */

bool json_program_is_extensible(const struct json_program *program)
{
    for (uint32_t i = 0; i < program->rules_n; i++)
        if (program->rules[i].is_extensible)
            return true;
    return false;
}

void json_program_open_lists(const struct json_program *program, struct json_program *out)
{
    *out = *program;
    out->rules = mem_zalloc(program->rules_n, sizeof *out->rules);
    memcpy(out->rules, program->rules, program->rules_n * sizeof *out->rules);
    for (const struct rule *r = out->rules; r < out->rules + out->rules_n; r++)
        for (uint32_t i = 0; i < r->ops_n; i++)
            close_selectors_of(out->rules, &r->ops[i]);
    for (struct rule *r = out->rules; r < out->rules + out->rules_n; r++) {
        if (!r->is_extensible)
            continue;
        /* A new value has one of the types that the list has. */
        uint8_t listed = r->values->types;
        r->types &= listed & TYPE_NUMBER ? listed | TYPE_INTEGER : listed;
        r->values = NULL;
        out->plain_of = NULL; /* the fast path has its own copies of the lists */
    }
}
