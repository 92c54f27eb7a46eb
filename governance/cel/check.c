/* The type checker's walk over the tree, and the constructs that control which operands count. */
#include "cel/compiler.h"

static bool check_condition(struct cel_compiler *c, struct cel_node *n)
{
    return cel_check(c, n) &&
           (n->type->kind == CEL_BOOL || n->type->kind == CEL_DYN ||
            CEL_TYPE_ERROR(c, n, "expected bool, found %s", cel_node_type_text(c, n)));
}

static bool contains_guard(const struct cel_node *n)
{
    for (uint32_t i = 0; i < n->n; i++)
        if (contains_guard(n->operands[i]))
            return true;
    return n->kind == NODE_HAS || n->lenient;
}

/* && and || are commutative, so a guard may also follow what it guards. */
static bool check_logic(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_problem *first = NULL;
    bool decisive = n->kind == NODE_OR;
    for (uint32_t i = 0; i < n->n; i++) {
        uint32_t lacking = c->n_lacking;
        if (first && !(c->env->policy && contains_guard(n->operands[i])))
            continue;
        bool ok = check_condition(c, n->operands[i]);
        if (ok && c->n_lacking > lacking && cel_node_is(n->operands[i], decisive)) {
            cel_node_set(n, cel_bool(decisive), CEL_T(BOOL));
            return true;
        }
        if (!ok && first == NULL) {
            first = arena_alloc(c->source.temporary, sizeof *first);
            *first = *c->source.problem;
        }
    }
    if (first)
        *c->source.problem = *first;
    n->type = CEL_T(BOOL);
    return first == NULL;
}

static bool check_conditional(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_node *condition = n->operands[0], *a = n->operands[1], *b = n->operands[2];
    uint32_t lacking = c->n_lacking;
    if (!check_condition(c, condition))
        return false;
    if (c->n_lacking > lacking && (cel_node_is(condition, true) || cel_node_is(condition, false)))
        a = b = condition->value.b ? a : b;
    if (!cel_check(c, a) || (b != a && !cel_check(c, b)))
        return false;
    n->type = cel_type_join(c, a->type, b->type);
    return n->type != NULL || CEL_TYPE_ERROR(c, n, "the branches have different types, %s and %s",
                                             cel_node_type_text(c, a), cel_node_type_text(c, b));
}

static bool check_loop_body(struct cel_compiler *c, struct cel_node *n)
{
    uint32_t lacking = c->n_lacking;
    struct cel_node *last = n->operands[n->n - 1];
    if (n->loop.tests && !check_condition(c, n->operands[1]))
        return false;
    if (c->n_lacking > lacking && cel_node_is(n->operands[1], false) &&
        n->loop.kind >= LOOP_TO_LIST) {
        /* No item passes the guard, so nothing is known about the items of the result. */
        c->locals[2 * n->index].type = CEL_T(DYN);
        if (n->loop.transforms)
            cel_node_set(last, cel_null(), CEL_T(DYN));
        return true;
    }
    return !n->loop.transforms || cel_check(c, last);
}

static bool check_loop(struct cel_compiler *c, struct cel_node *n)
{
    if (!cel_check(c, n->operands[0]))
        return false;
    const struct cel_type *t = n->operands[0]->type;
    if (t->kind == CEL_DYN)
        t = CEL_T(MAP);
    if (t->kind != CEL_LIST && t->kind != CEL_MAP)
        return CEL_TYPE_ERROR(c, n, "%.*s() needs a list or a map, found %s", SLICE_FMT(n->name),
                              cel_node_type_text(c, n->operands[0]));
    if (c->n_loops == CEL_LOOPS_MAX)
        return cel_report(&c->source, CEL_PROBLEM_LIMIT, n->offset,
                          "more than %d iterations are nested", CEL_LOOPS_MAX);
    n->index = c->n_loops++;
    struct cel_local *locals = &c->locals[2 * n->index];
    const struct cel_type *of_list = n->loop.names[1].n > 0 ? CEL_T(INT) : t->element;
    locals[0] = (struct cel_local){n->loop.names[0], t->kind == CEL_MAP ? t->key : of_list};
    locals[1] = (struct cel_local){n->loop.names[1], t->element};
    bool ok = check_loop_body(c, n);
    c->n_loops--;
    const struct cel_type *item = n->loop.transforms ? n->operands[n->n - 1]->type : locals[0].type;
    n->type = n->loop.kind == LOOP_TO_LIST  ? cel_list_type(c->source.kept, item)
              : n->loop.kind == LOOP_TO_MAP ? cel_map_type(c->source.kept, locals[0].type, item)
                                            : CEL_T(BOOL);
    return ok;
}

static const struct cel_type *common_type(const struct cel_compiler *c, const struct cel_node *n,
                                          uint32_t first, uint32_t stride)
{
    const struct cel_type *t = NULL;
    for (uint32_t i = first; i < n->n; i += stride)
        t = cel_type_widen(c, t, n->operands[i]->type);
    return t ? t : CEL_T(DYN);
}

static bool is_constant_of(const struct cel_node *n, enum cel_kind kind)
{
    return n->kind == NODE_CONSTANT && n->value.kind == kind;
}

/* Marks each step of a path such as a.b["c"]. */
static void make_lenient(struct cel_node *n)
{
    while (n->kind == NODE_SELECT || n->kind == NODE_HAS ||
           (n->kind == NODE_INDEX && is_constant_of(n->operands[1], CEL_STRING))) {
        n->lenient = true;
        n = n->operands[0];
    }
}

static bool lists_null(const struct cel_node *n)
{
    for (uint32_t i = 0; n->kind == NODE_LIST && i < n->n; i++)
        if (is_constant_of(n->operands[i], CEL_NULL))
            return true;
    return false;
}

void cel_mark_guards(struct cel_node *n)
{
    if (n->kind == NODE_HAS)
        make_lenient(n);
    if (n->kind == NODE_IN && lists_null(n->operands[1]))
        make_lenient(n->operands[0]);
    for (uint32_t i = 0; i < n->n; i++) {
        if (n->kind == NODE_EQUAL && is_constant_of(n->operands[1 - i], CEL_NULL))
            make_lenient(n->operands[i]);
        cel_mark_guards(n->operands[i]);
    }
}

/* An absent field equals null, because the formats differ in which of the two they can express. */
static void allow_absence(struct cel_compiler *c, struct cel_node *n, const struct cel_node *other)
{
    if (!is_constant_of(other, CEL_NULL))
        return;
    if (n->kind == NODE_VARIABLE)
        c->program->info.null_tested |= 1U << n->index;
    make_lenient(n);
    for (; n->lenient && n->n > 0; n = n->operands[0])
        if (n->kind == NODE_INDEX)
            (void)cel_check_index(c, n); /* passes again, and now makes it a selection */
}

static bool check_equality(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_node *a = n->operands[0], *b = n->operands[1];
    a->guards = is_constant_of(b, CEL_NULL);
    b->guards = is_constant_of(a, CEL_NULL);
    if (!c->env->standard) {
        allow_absence(c, a, b);
        allow_absence(c, b, a);
    }
    bool text = (1 << a->type->kind | 1 << b->type->kind) == (1 << CEL_STRING | 1 << CEL_BYTES);
    n->type = CEL_T(BOOL);
    return cel_type_join(c, a->type, b->type) != NULL ||
           CEL_TYPE_ERROR(c, n, "\"%.*s\" cannot be applied to %s and %s%s", SLICE_FMT(n->name),
                          cel_node_type_text(c, a), cel_node_type_text(c, b),
                          text ? "; convert one with string() or bytes()" : "");
}

/* A node that always needs all its operands. */
static bool check_strict(struct cel_compiler *c, struct cel_node *n)
{
    for (uint32_t i = 0; i < n->n; i++)
        if (!cel_check(c, n->operands[i]))
            return false;
    switch (n->kind) {
    case NODE_NAME:
        return cel_check_unknown_name(c, n);
    case NODE_SELECT:
    case NODE_HAS:
        return cel_check_selection(c, n);
    case NODE_INDEX:
        return cel_check_index(c, n);
    case NODE_IN:
        return cel_check_in(c, n);
    case NODE_CALL:
        return cel_check_call(c, n);
    case NODE_EQUAL:
    case NODE_UNEQUAL:
        return check_equality(c, n);
    case NODE_LIST:
        n->type = cel_list_type(c->source.kept, common_type(c, n, 0, 1));
        return true;
    case NODE_MAP:
        n->type = cel_map_type(c->source.kept, common_type(c, n, 0, 2), common_type(c, n, 1, 2));
        return true;
    case NODE_TYPE:
    case NODE_DYN:
        n->type = n->kind == NODE_TYPE ? CEL_T(TYPE) : CEL_T(DYN);
        return true;
    default: /* resolved by its name */
        return true;
    }
}

static bool check_node(struct cel_compiler *c, struct cel_node *n)
{
    switch (n->kind) {
    case NODE_CONSTANT:
        if (n->value.kind == CEL_DOUBLE && c->env->standard)
            n->value.exact = NULL;
        n->type = &cel_types[n->value.kind];
        return true;
    case NODE_NOT:
        n->type = CEL_T(BOOL);
        return check_condition(c, n->operands[0]);
    case NODE_AND:
    case NODE_OR:
        return check_logic(c, n);
    case NODE_CONDITIONAL:
        return check_conditional(c, n);
    case NODE_LOOP:
        return check_loop(c, n);
    case NODE_CALL:
        return cel_resolve_function(c, n) && check_strict(c, n);
    default:
        cel_resolve_name(c, n);
        return check_strict(c, n);
    }
}

bool cel_check(struct cel_compiler *c, struct cel_node *n)
{
    if (!check_node(c, n) || !cel_fold(c, n))
        return false;
    if (c->env->unchecked)
        n->type = CEL_T(DYN);
    return true;
}
