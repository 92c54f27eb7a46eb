/* Records where each property's default is. That must happen before the optimizer replaces a
 * subschema such as {"$ref": ..., "default": ...} with its target. */
#include "json/compile.h"

/* The first subschema that always applies and has a default, or RULE_NONE. *left limits the search
 * for one property. */
static uint32_t default_holder(const struct compiler *c, uint32_t rule, uint32_t *left)
{
    const struct rule *r = &c->program->rules[rule];
    const struct json_doc *doc = &c->documents[r->document].doc;
    uint32_t found = RULE_NONE;
    if (json_type(doc, r->node) == JSON_OBJECT && json_get(doc, r->node, "default") != JSON_NONE)
        return rule;
    for (uint32_t i = 0; i < r->ops_n && found == RULE_NONE && *left > 0; i++) {
        (*left)--;
        if (r->ops[i].kind == OP_MUST || r->ops[i].kind == OP_DYNAMIC)
            found = default_holder(c, r->ops[i].rule, left);
    }
    return found;
}

void property_defaults_find(struct compiler *c)
{
    enum { SUBSCHEMAS_MAX = 64 };
    for (uint32_t i = 0; i < c->program->rules_n; i++) {
        const struct rule_object *o = c->program->rules[i].object;
        for (uint32_t k = 0; o && k < o->properties_n; k++) {
            struct property *p = &o->properties[k];
            uint32_t left = SUBSCHEMAS_MAX;
            p->default_rule = p->rule == RULE_NONE ? RULE_NONE : default_holder(c, p->rule, &left);
            p->has_default = p->default_rule != RULE_NONE;
        }
    }
}
