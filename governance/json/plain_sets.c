/* The builder's memory, and the plain rule of each set of rules. */
#include "json/plain_build.h"

#include "base/mem.h"

void *plain_alloc(struct plain_builder *b, size_t count, size_t size_bytes)
{
    (void)plain_charge(b, count * size_bytes);
    return arena_zalloc(&b->program->arena, count, size_bytes);
}

void plain_set_add(struct plain_set *set, uint32_t rule)
{
    uint32_t at = 0;
    if (rule == RULE_NONE || set->n > PLAIN_SET_MAX)
        return;
    while (at < set->n && set->rule[at] < rule)
        at++;
    if ((at < set->n && set->rule[at] == rule) || ++set->n > PLAIN_SET_MAX)
        return;
    memmove(set->rule + at + 1, set->rule + at, (set->n - 1 - at) * sizeof rule);
    set->rule[at] = rule;
}

uint32_t plain_add_rule(struct plain_builder *b, struct rule rule)
{
    rule.types = rule.frames = TYPE_ANY;
    (void)plain_charge(b, sizeof rule);
    MEM_ROOM(b->added, b->added_n, b->added_cap, 16);
    b->added[b->added_n] = rule;
    return b->program->rules_n + b->added_n++;
}

static uint32_t add_all_of(struct plain_builder *b, const struct plain_set *set)
{
    struct rule_op *ops = plain_alloc(b, set->n, sizeof *ops);
    for (uint32_t i = 0; i < set->n; i++)
        ops[i] = (struct rule_op){.kind = OP_MUST, .rule = set->rule[i]};
    return plain_add_rule(b, (struct rule){.ops = ops, .ops_n = set->n});
}

const struct plain_rule *plain_rule_of(struct plain_builder *b, const struct plain_set *set)
{
    if (set->n == 0)
        return &plain_anything;
    if (set->n > PLAIN_SET_MAX)
        return &plain_undecided;
    struct slice key = slice_of(set->rule, set->n * sizeof *set->rule);
    const struct plain_rule **single = &b->program->plain_of[set->rule[0]];
    const struct plain_rule *found = set->n == 1 ? *single : map_get(&b->by_set, key);
    if (found != NULL)
        return found;
    struct plain_rule *r = plain_alloc(b, 1, sizeof *r);
    r->full = set->n == 1 ? set->rule[0] : add_all_of(b, set);
    if (set->n == 1)
        *single = r;
    else
        map_put(&b->by_set, key, r);
    MEM_ROOM(b->work, b->work_n, b->work_cap, 32);
    b->work[b->work_n++] = (struct plain_work){r, *set};
    return r;
}

/* The automaton knows only the syntax of ECMA-262, and not the habits of other languages. */
const struct dfa *plain_dfa_of(struct plain_builder *b, const struct pattern *pattern)
{
    struct pattern *own =
        (struct pattern *)(uintptr_t)pattern; /* the program is still being made */
    if (!own->has_tried_dfa && b->dfa_visits > 0 &&
        (!b->program->is_newer || regex_is_ecma(own->source)))
        own->dfa = dfa_new(own->source, &regex_library, &b->dfa_visits, &b->program->arena);
    own->has_tried_dfa = true;
    return own->dfa;
}
