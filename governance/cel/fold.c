/* Constant folding. The evaluator computes the constants, so folding cannot change a result. */
#include "cel/compiler.h"

static void replace_node(struct cel_node *n, const struct cel_node *operand)
{
    const struct cel_type *type = n->type;
    *n = *operand;
    n->type = type;
}

static bool gives_bool_or_error(const struct cel_node *n)
{
    return n->kind == NODE_EQUAL || n->kind == NODE_UNEQUAL || n->kind == NODE_IN ||
           n->kind == NODE_NOT || n->kind == NODE_AND || n->kind == NODE_OR ||
           (n->kind == NODE_CALL && n->type->kind == CEL_BOOL);
}

static void fold_logic(struct cel_node *n)
{
    bool decisive = n->kind == NODE_OR, decided = false;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < n->n; i++) {
        decided |= cel_node_is(n->operands[i], decisive);
        if (!cel_node_is(n->operands[i], !decisive))
            n->operands[kept++] = n->operands[i];
    }
    n->n = kept;
    if (decided || kept == 0)
        cel_node_set(n, cel_bool(decided == decisive), n->type);
    else if (kept == 1 && gives_bool_or_error(n->operands[0]))
        replace_node(n, n->operands[0]);
}

/* Repeats a calculation on literals in decimal, so that (1.0 + 0.19) is exact beside a decimal. */
static const struct cel_decimal *exact_result(struct cel_compiler *c, const struct cel_node *n)
{
    struct cel_value args[CEL_ARGS_MAX];
    struct cel_instruction call = {.site = n->site};
    for (uint32_t i = 0; i < n->n; i++) {
        args[i] = n->operands[i]->value;
        call.operands[i].index = (uint16_t)i;
        if (n->operands[i]->kind != NODE_CONSTANT || !cel_adapt_literal(&args[i], CEL_DECIMAL))
            return NULL;
    }
    struct cel_value v = cel_op_call(&c->folding, &call, (const struct cel_value *[BANKS]){args});
    if (v.kind != CEL_DECIMAL)
        return NULL;
    struct cel_decimal *exact = arena_alloc(c->source.kept, sizeof *exact);
    *exact = v.decimal;
    return exact;
}

static bool fold_value(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_code code;
    struct cel_value v;
    if (!cel_emit(c, n, c->source.temporary, &code))
        return false;
    enum cel_status status = cel_execute(&code, NULL, &c->folding, &v);
    if (status == CEL_EVAL_LIMIT)
        return true;
    if (status == CEL_EVAL_ERROR && !c->env->standard && !c->env->unchecked) {
        char *text = arena_alloc(c->source.temporary, CEL_MESSAGE_SIZE);
        return CEL_TYPE_ERROR(c, n, "%s", cel_error_text(&v.error, text));
    }
    if (v.kind == CEL_DOUBLE && !v.exact && n->kind == NODE_CALL)
        v.exact = exact_result(c, n);
    cel_node_set(n, v, n->type);
    return true;
}

bool cel_fold(struct cel_compiler *c, struct cel_node *n)
{
    if (n->kind == NODE_AND || n->kind == NODE_OR)
        fold_logic(n);
    else if (n->kind == NODE_DYN)
        replace_node(n, n->operands[0]);
    else if (n->kind == NODE_CONDITIONAL && cel_node_is(n->operands[0], true))
        replace_node(n, n->operands[1]);
    else if (n->kind == NODE_CONDITIONAL && cel_node_is(n->operands[0], false))
        replace_node(n, n->operands[2]);
    for (uint32_t i = 0; i < n->n; i++)
        n->uses |= n->operands[i]->uses;
    if (n->kind == NODE_LOOP)
        n->uses &= ~(1U << n->index);
    return n->kind == NODE_CONSTANT || n->uses != 0 || c->folding.steps < 0 || fold_value(c, n);
}
