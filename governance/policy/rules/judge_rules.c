#include "policy/rules/internal.h"

#include "base/mem.h"

#include <stdio.h>

static struct rule_programs *prepare_rules(struct rule_input *in)
{
    const struct judge_context *ctx = in->ctx;
    if (!in->rec->value.p)
        in->unknown |= 1u << RULE_VALUE;
    if (ctx->handed_back)
        in->unknown |= 1u << RULE_TIME | 1u << RULE_NOW | 1u << RULE_WRITER;
    if (ctx->writer_unknown)
        in->unknown |= 1u << RULE_WRITER;
    if (ctx->now_ms == 0 && ctx->came_ms == 0)
        in->unknown |= 1u << RULE_NOW;
    return rule_set_programs(ctx->rules, ctx->schema, ctx->key_schema);
}

static void run_shadow_rules(struct rule_programs *p, const struct rule_input *in,
                             struct rule_scratch *s)
{
    struct rule_run run;
    rule_run_begin(&run, p, in, &s->arena);
    for (size_t i = 0; i < p->n; i++) {
        MEM_ROOM(s->shadowed, s->shadowed_n, s->shadowed_cap, 4);
        struct verdict *v = &s->shadowed[s->shadowed_n];
        if (!p->item[i].is_shadow || rule_run_meets(&run, &p->item[i], v))
            continue;
        s->shadowed_n++;
        if (v->code == VERDICT_RULE_LIMIT)
            break; /* the others would get the same verdict, whatever they say */
    }
    rule_run_end(&run);
    arena_reset(&s->arena);
}

bool judge_rules(struct rule_input *in, struct rule_scratch *s, struct verdict *out)
{
    struct rule_programs *p = prepare_rules(in);
    struct rule_run run;
    bool meets = true;
    rule_run_begin(&run, p, in, &s->arena);
    for (size_t i = 0; i < p->n && meets; i++)
        meets = p->item[i].is_shadow || rule_run_meets(&run, &p->item[i], out);
    rule_run_end(&run);
    arena_reset(&s->arena);
    if (meets && p->has_shadow && !in->ctx->handed_back) /* a retry was counted when it came */
        run_shadow_rules(p, in, s);
    return meets;
}

static bool needs_arrival(const struct rule_input *in, const struct rule_program *rule)
{
    const uint32_t both = 1u << RULE_TIME | 1u << RULE_NOW;
    return in->ctx->now_is_time && (rule->variables & both) == both;
}

static bool is_undecided(const struct rule_input *in, const struct rule_program *rule)
{
    uint32_t unknown = rule_lacks(in, rule);
    return !(unknown & (1u << RULE_VALUE | 1u << RULE_KEY)) && (unknown || needs_arrival(in, rule));
}

static const char *why_skipped(const struct rule_input *in, const struct rule_program *rule)
{
    uint32_t unknown = rule_lacks(in, rule);
    if (in->ctx->contract->mode == MODE_OFF)
        return "the contract's mode is off";
    if (unknown & 1u << RULE_VALUE)
        return in->rec->value.p ? "the value cannot be read by its schema" : "the value is null";
    if (unknown & 1u << RULE_KEY)
        return "the key cannot be read by its format or schema";
    if (unknown & 1u << RULE_WRITER)
        return "the writer is not known";
    return unknown || needs_arrival(in, rule) ? "the time of arrival is not known" : NULL;
}

size_t judge_rules_explain(struct rule_input in, struct rule_scratch *s, struct judge_step *steps)
{
    struct rule_programs *p = prepare_rules(&in);
    struct rule_run enforced, shadow;
    bool exhausted[2] = {false}; /* by is_shadow */
    rule_run_begin(&enforced, p, &in, &s->arena);
    rule_run_begin(&shadow, p, &in, &s->arena);
    for (size_t i = 0; i < p->n; i++) {
        const struct rule_program *rule = &p->item[i];
        const char *why = why_skipped(&in, rule);
        if (!why && exhausted[rule->is_shadow])
            why = "an earlier rule has exhausted the budget";
        struct judge_step *step = &steps[i];
        *step = (struct judge_step){.outcome = why ? JUDGE_SKIP : JUDGE_PASS,
                                    .is_rule = true,
                                    .is_undecided = is_undecided(&in, rule),
                                    .is_shadow = rule->is_shadow};
        (void)snprintf(step->rule, sizeof step->rule, "%s", rule->id);
        if (why)
            (void)snprintf(step->note, sizeof step->note, "%s", why);
        else if (!rule_run_meets(rule->is_shadow ? &shadow : &enforced, rule, &step->verdict))
            step->outcome = JUDGE_FAIL;
        exhausted[rule->is_shadow] |=
            step->outcome == JUDGE_FAIL && step->verdict.code == VERDICT_RULE_LIMIT;
    }
    rule_run_end(&enforced);
    rule_run_end(&shadow);
    arena_reset(&s->arena);
    return p->n;
}
