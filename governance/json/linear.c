#include "json/linear.h"

#include "json/internal.h"

enum {
    LINEAR_TEXT_BYTES = 32 << 10, /* messages quote the schema's names and numbers */
    LINEAR_VALUES_MAX = 256,      /* of an enum, whose hashes may collide */
    LINEAR_PROPERTIES_MAX = 64,   /* of an object; likewise */
    LINEAR_PATHS_MAX = 16,        /* on which a pattern can reach its last term */
};

static bool pattern_is_linear(const struct pattern *pattern)
{
    const struct pattern_table *t = pattern->table;
    uint64_t paths = 1;
    for (uint32_t i = 0; t && i + 1 < t->terms_n && paths <= LINEAR_PATHS_MAX; i++)
        paths *= (uint64_t)t->term[i].max - t->term[i].min + 1;
    return t && paths <= LINEAR_PATHS_MAX;
}

static bool object_is_linear(const struct rule_object *o)
{
    return o->patterns_n == 0 && o->dependents_n == 0 && o->names == RULE_NONE &&
           o->unevaluated == RULE_NONE && o->properties_n <= LINEAR_PROPERTIES_MAX;
}

/* Then exactly one rule applies to each value, and only strings are compared. */
static bool rule_is_simple(const struct rule *r)
{
    return r->ops_n == 0 && (!r->object || object_is_linear(r->object)) &&
           (!r->array || array_is_uniform(r->array)) &&
           (!r->values || r->values->types == TYPE_STRING) &&
           (!r->constant || r->constant->types == TYPE_STRING);
}

static bool rule_is_linear(const struct rule *r)
{
    const struct rule_string *s = r->string;
    if (!rule_is_simple(r) || (r->values && r->values->n > LINEAR_VALUES_MAX))
        return false;
    if (s && s->pattern && !pattern_is_linear(s->pattern))
        return false;
    return !s || !s->format || strcmp(s->format_name, "regex") != 0;
}

bool json_program_is_linear(const struct json_program *program)
{
    size_t text_bytes = 0;
    for (uint32_t i = 0; i < program->sources_n; i++)
        text_bytes += program->sources[i].text.n;
    bool is_linear = text_bytes <= LINEAR_TEXT_BYTES;
    for (uint32_t i = 0; is_linear && i < program->rules_n; i++)
        is_linear = rule_is_linear(&program->rules[i]);
    return is_linear;
}
