/* What must hold for any expression: a problem points into the source, an evaluation keeps to its
 * budgets and needs exactly the steps that it reports, and folding does not change its result. */
#ifndef FUZZ_CEL_PROPERTIES_H
#define FUZZ_CEL_PROPERTIES_H

#include "../../unit/cel/order.h"

#include "base/check.h"
#include "base/codec.h"

enum { FUZZ_STEPS = 20000, FUZZ_MEMORY_BYTES = 1 << 16 };

static inline void assert_same(const struct cel_value *a, const struct cel_value *b)
{
    ASSERT(a->kind == b->kind);
    ASSERT(a->kind != CEL_BOOL || a->b == b->b);
    ASSERT((a->kind != CEL_INT && a->kind != CEL_UINT) || a->u == b->u);
    ASSERT((a->kind != CEL_STRING && a->kind != CEL_BYTES) || slice_eq(a->s, b->s));
    ASSERT(a->kind != CEL_STRING || a->s.n == 0 || utf8_valid(a->s));
}

static inline void check_evaluation(struct order *o, const struct cel_program *p,
                                    struct slice source, struct arena *a)
{
    struct cel_value v, again;
    struct cel_run run = {FUZZ_STEPS, FUZZ_MEMORY_BYTES, a, NULL, false};
    enum cel_status status = cel_eval(p, o->values, &run, &v);
    ASSERT(a->used_bytes <= FUZZ_MEMORY_BYTES);
    ASSERT((status == CEL_EVAL_OK) == (v.kind != CEL_ERROR));
    if (status == CEL_EVAL_LIMIT)
        return;
    int64_t steps = FUZZ_STEPS - run.steps;
    run = (struct cel_run){steps, FUZZ_MEMORY_BYTES, a, NULL, false};
    ASSERT(cel_eval(p, o->values, &run, &again) == status);
    assert_same(&v, &again);
    run = (struct cel_run){(int64_t)source.n % steps, FUZZ_MEMORY_BYTES, a, NULL, false};
    ASSERT(cel_eval(p, o->values, &run, &again) == CEL_EVAL_LIMIT);
    if (!o->env.standard) /* where a constant adapts like a literal */
        return;
    for (size_t i = 0; i < ORDER_VARIABLES; i++)
        o->variables[i].constant = &o->values[i];
    struct cel_problem problem;
    struct cel_program *folded = cel_compile(&o->env, source, &problem);
    run = (struct cel_run){FUZZ_STEPS, FUZZ_MEMORY_BYTES, a, NULL, false};
    if (folded && cel_eval(folded, NULL, &run, &again) != CEL_EVAL_LIMIT)
        assert_same(&v, &again);
    cel_program_free(folded);
}

static inline void check_expression(uint8_t modes, struct slice source, struct slice id)
{
    struct order o;
    struct arena a = {0};
    struct cel_problem problem = {0};
    order_init(&o, id);
    o.env.standard = modes & 1;
    o.env.policy = (modes & 3) == 2;
    o.env.unchecked = modes & 4;
    struct cel_program *p = cel_compile(&o.env, source, &problem);
    ASSERT(p || (problem.message[0] && problem.column > 0 && problem.offset <= source.n));
    if (p)
        check_evaluation(&o, p, source, &a);
    cel_program_free(p);
    arena_free(&a);
}

#endif
