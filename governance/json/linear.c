#include "json/linear.h"

#include "json/internal.h"

enum {
    LINEAR_TEXT_BYTES = 32 << 10, /* messages quote the schema's names and numbers */
    LINEAR_VALUES_MAX = 256,      /* of an enum, whose hashes may collide */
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

static bool rule_is_linear(const struct rule *r)
{
    const struct rule_string *s = r->string;
    if (r->values && r->values->n > LINEAR_VALUES_MAX)
        return false;
    if (s && s->pattern && !pattern_is_linear(s->pattern))
        return false;
    return !s || !s->format || strcmp(s->format_name, "regex") != 0;
}

/* A plain schema applies exactly one rule to each value. */
bool json_program_is_linear(const struct json_program *program)
{
    size_t text_bytes = 0;
    for (uint32_t i = 0; i < program->sources_n; i++)
        text_bytes += program->sources[i].text.n;
    bool is_linear = program->plain && text_bytes <= LINEAR_TEXT_BYTES;
    for (uint32_t i = 0; is_linear && i < program->rules_n; i++)
        is_linear = rule_is_linear(&program->rules[i]);
    return is_linear;
}
