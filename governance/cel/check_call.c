/* Finds the type of a call, and the overloads among which the evaluator chooses. */
#include "cel/compiler.h"
#include "cel/decimal.h"

struct row_iterator {
    size_t table, row; /* table 0 is the host's */
};

static const struct cel_overload *next_row(const struct cel_compiler *c, struct row_iterator *it)
{
    for (;; it->table++, it->row = 0) {
        const struct cel_overloads *t = it->table ? cel_library[it->table - 1] : &c->env->functions;
        if (t == NULL)
            return NULL;
        if (it->row < t->n)
            return &t->rows[it->row++];
    }
}

static const struct cel_overload *next_named(const struct cel_compiler *c, struct row_iterator *it,
                                             struct slice name)
{
    for (const struct cel_overload *o; (o = next_row(c, it));)
        if ((uint8_t)o->name[0] == name.p[0] && slice_eq_str(name, o->name))
            return o;
    return NULL;
}

static uint32_t arity(const struct cel_overload *o)
{
    uint32_t n = 0;
    while (n < CEL_ARGS_MAX && o->args[n])
        n++;
    return n;
}

/* The next overload that is written like the call, whatever its types. */
static const struct cel_overload *next_overload(const struct cel_compiler *c,
                                                struct row_iterator *it, const struct cel_node *n)
{
    for (const struct cel_overload *o; (o = next_named(c, it, n->name));)
        if (o->member == n->member && arity(o) == n->n)
            return o;
    return NULL;
}

static bool is_operator(struct slice name)
{
    return name.n > 1 && strchr("+-*/%<>=", name.p[name.n - 2]) != NULL;
}

static struct slice written_name(const struct cel_node *n)
{
    return is_operator(n->name) ? slice_of(n->name.p + n->n - 1, n->name.n - n->n) : n->name;
}

bool cel_resolve_function(struct cel_compiler *c, struct cel_node *n)
{
    struct slice space = n->member ? cel_dotted_name(c, n->operands[0]) : SLICE_NULL;
    const struct cel_overload *o;
    if (space.n > 0) {
        const char *name =
            arena_printf(c->source.temporary, "%.*s.%.*s", SLICE_FMT(space), SLICE_FMT(n->name));
        if ((o = next_named(c, &(struct row_iterator){0}, slice_str(name)))) {
            n->name = slice_str(o->name);
            n->member = false;
            n->operands++;
            n->n--;
        }
    }
    if (c->env->unchecked && !next_overload(c, &(struct row_iterator){0}, n)) {
        struct cel_value v = {.kind = CEL_ERROR, .error = {"unknown function", n->name}};
        cel_node_set(n, v, CEL_T(DYN));
        return true;
    }
    if (next_named(c, &(struct row_iterator){0}, n->name))
        return true;
    static const char *const macro_names[] = {"has",        "all",    "exists",
                                              "exists_one", "filter", "map"};
    struct cel_suggestion s = {.written = n->name};
    for (struct row_iterator it = {0}; (o = next_row(c, &it));)
        if (!is_operator(slice_str(o->name)))
            cel_suggest(&s, slice_str(o->name));
    for (size_t i = 0; i < sizeof macro_names / sizeof *macro_names; i++)
        if (n->member == (i > 0))
            cel_suggest(&s, slice_str(macro_names[i]));
    if (slice_eq_str(n->name, "len") || slice_eq_str(n->name, "length"))
        s.nearest = SLICE_LIT("size");
    return cel_report(&c->source, CEL_PROBLEM_UNSUPPORTED, n->offset, "unknown function \"%.*s\"%s",
                      SLICE_FMT(n->name), cel_suggestion_text(c, &s));
}

/* Whether an argument fits a parameter. `bound` has the types of A and B so far. */
static bool bind_type(const struct cel_compiler *c, const struct cel_type *parameter,
                      const struct cel_type *t, const struct cel_type *bound[2])
{
    if (parameter->kind >= CEL_PARAM_A) {
        const struct cel_type **b = &bound[parameter->kind - CEL_PARAM_A];
        *b = *b ? cel_type_join(c, *b, t) : t;
        return *b != NULL;
    }
    if (t->kind == CEL_DYN)
        t = &cel_types[parameter->kind];
    if (parameter->kind != t->kind)
        return parameter->kind == CEL_DYN;
    if (t->kind == CEL_MAP && !bind_type(c, parameter->key, t->key, bound))
        return false;
    if (t->kind == CEL_MAP || t->kind == CEL_LIST)
        return bind_type(c, parameter->element, t->element, bound);
    return cel_type_join(c, parameter, t) != NULL;
}

static const struct cel_type *substitute(struct arena *a, const struct cel_type *t,
                                         const struct cel_type *bound[2])
{
    if (t->kind >= CEL_PARAM_A)
        return bound[t->kind - CEL_PARAM_A] ? bound[t->kind - CEL_PARAM_A] : CEL_T(DYN);
    if (t->kind == CEL_MAP)
        return cel_map_type(a, substitute(a, t->key, bound), substitute(a, t->element, bound));
    return t->kind == CEL_LIST ? cel_list_type(a, substitute(a, t->element, bound)) : t;
}

static bool takes_dyn_as_decimal(const struct cel_overload *o, const struct cel_node *n)
{
    for (uint32_t i = 0; i < n->n; i++)
        if (o->args[i]->kind == CEL_DECIMAL && n->operands[i]->type->kind == CEL_DYN)
            return true;
    return false;
}

/* NULL: no overload takes the arguments. */
static const struct cel_type *result_type(const struct cel_compiler *c, const struct cel_node *n)
{
    const struct cel_type *result = NULL;
    struct row_iterator it = {0};
    for (const struct cel_overload *o; (o = next_overload(c, &it, n));) {
        const struct cel_type *bound[2] = {0};
        bool fits = !c->env->standard || !takes_dyn_as_decimal(o, n);
        for (uint32_t i = 0; fits && i < n->n; i++)
            fits = bind_type(c, o->args[i], n->operands[i]->type, bound);
        if (fits)
            result = cel_type_widen(c, result, substitute(c->source.kept, o->result, bound));
    }
    return result;
}

/* Adapts a constant, or those that a conditional chooses from, to the number beside it. */
static void adapt_node(const struct cel_compiler *c, struct cel_node *n, enum cel_kind other)
{
    struct cel_value old = n->value;
    if (n->kind == NODE_CONDITIONAL) {
        adapt_node(c, n->operands[1], other);
        adapt_node(c, n->operands[2], other);
        n->type = cel_type_widen(c, n->operands[1]->type, n->operands[2]->type);
    }
    if (n->kind != NODE_CONSTANT)
        return;
    if (old.kind == CEL_INT && other == CEL_DECIMAL)
        n->value = cel_decimal_of_number(&old); /* once, instead of for each record */
    else if (!cel_adapt_literal(&n->value, other))
        return;
    n->type = &cel_types[n->value.kind];
    if (n->value.kind == CEL_DOUBLE) {
        struct cel_decimal *exact = arena_alloc(c->source.kept, sizeof *exact);
        *exact = cel_decimal_of_number(&old).decimal;
        n->value.exact = exact;
    }
}

/* The result of a binary operator whose literals adapt. An int adapts before a double does, so
 * that 1 + 0.5 can still be used with both doubles and decimals. */
static const struct cel_type *adapted_type(const struct cel_compiler *c, struct cel_node *n)
{
    bool swap = n->operands[0]->type->kind == CEL_DOUBLE;
    struct cel_node *a = n->operands[swap], *b = n->operands[!swap];
    adapt_node(c, a, b->type->kind);
    adapt_node(c, b, a->type->kind);
    const struct cel_type *t = result_type(c, n);
    bool dynamic = a->type->kind == CEL_DYN || b->type->kind == CEL_DYN;
    return t && dynamic && cel_kind_is_number(t->kind) ? CEL_T(DYN) : t;
}

static const char *signature_text(struct arena *a, struct slice name, bool member,
                                  const struct cel_type *const *args, uint32_t n)
{
    const char *text = member ? cel_type_text(a, args[0]) : "";
    text = arena_printf(a, "%s%s%.*s(", text, member ? "." : "", SLICE_FMT(name));
    for (uint32_t i = member; i < n; i++)
        text = arena_printf(a, "%s%s%s", text, i > member ? ", " : "", cel_type_text(a, args[i]));
    return arena_printf(a, "%s)", text);
}

static bool wrong_operands(const struct cel_compiler *c, const struct cel_node *n,
                           const struct cel_type *const *args)
{
    struct arena *a = c->source.temporary;
    if (n->n == 1)
        return CEL_TYPE_ERROR(c, n, "\"-\" cannot be applied to %s", cel_type_text(a, args[0]));
    const char *hint = "";
    if (cel_kind_is_number(args[0]->kind) && cel_kind_is_number(args[1]->kind))
        hint = n->name.p[1] == '/'   ? "; convert both with double()"
               : n->name.p[1] == '%' ? "; convert both with decimal()"
                                     : "; convert one to the type of the other";
    return CEL_TYPE_ERROR(c, n, "\"%.*s\" cannot be applied to %s and %s%s",
                          SLICE_FMT(written_name(n)), cel_type_text(a, args[0]),
                          cel_type_text(a, args[1]), hint);
}

static bool wrong_arguments(const struct cel_compiler *c, const struct cel_node *n,
                            const struct cel_type *const *args)
{
    struct arena *a = c->source.temporary;
    const char *known = "";
    struct row_iterator it = {0};
    for (const struct cel_overload *o; (o = next_named(c, &it, n->name));)
        known = arena_printf(a, "%s%s%s", known, *known ? ", " : "",
                             signature_text(a, n->name, o->member, o->args, arity(o)));
    return CEL_TYPE_ERROR(c, n, "there is no %s; known: %s",
                          signature_text(a, n->name, n->member, args, n->n), known);
}

/* Whether the evaluator may need the overload. A number can have another kind than was declared:
 * a JSON integer beyond 64 bits is a decimal. */
static bool reachable(const struct cel_compiler *c, const struct cel_overload *o,
                      const struct cel_node *n)
{
    for (uint32_t i = 0; i < n->n; i++) {
        enum cel_kind wanted = o->args[i]->kind, kind = n->operands[i]->type->kind;
        bool fixed = c->env->standard && n->operands[i]->kind == NODE_CONSTANT;
        const struct cel_type *item = n->operands[i]->type->element;
        if (wanted == CEL_LIST && kind == CEL_LIST && cel_kind_is_number(item->kind) &&
            cel_kind_is_number(o->args[i]->element->kind) &&
            o->args[i]->element->kind != item->kind)
            return false; /* the evaluator sees only that it is a list */
        if (fixed)
            kind = n->operands[i]->value.kind;
        else if (c->env->expects_invalid && n->operands[i]->kind != NODE_CONSTANT)
            kind = CEL_DYN;
        if (wanted != kind && wanted < CEL_DYN && kind != CEL_DYN &&
            (fixed || !cel_kind_is_number(wanted) || !cel_kind_is_number(kind)))
            return false;
    }
    return true;
}

static bool add_effort(struct cel_compiler *c, const struct cel_node *n, size_t effort)
{
    size_t *sum = c->env->shared_effort;
    if (sum == NULL)
        return true;
    *sum += effort;
    return *sum <= CEL_SHARED_EFFORT_MAX ||
           cel_report(&c->source, CEL_PROBLEM_LIMIT, n->offset,
                      "the patterns of all rules are too large together; use size() instead of "
                      "counted repetitions");
}

static bool add_candidate(struct cel_compiler *c, const struct cel_node *n,
                          const struct cel_overload *o, struct cel_call_site *site)
{
    struct cel_candidate candidate = {.overload = o};
    const struct cel_value *constants[CEL_ARGS_MAX] = {0};
    for (uint32_t i = 0; i < n->n; i++) {
        enum cel_kind kind = o->args[i]->kind;
        candidate.kinds |= kind < CEL_DYN ? cel_kind_bit(i, kind)
                                          : cel_kind_bit(i, CEL_ERROR) - cel_kind_bit(i, CEL_NULL);
        if (o->preparer && n->operands[i]->kind == NODE_CONSTANT) {
            constants[i] = &n->operands[i]->value;
            if (!(candidate.kinds & cel_kind_bit(i, constants[i]->kind)))
                return true;
        }
    }
    if (o->preparer) {
        if (o->preparer->effort && !add_effort(c, n, 0))
            return false;
        struct cel_prepared *p = arena_alloc(c->source.kept, sizeof *p);
        *p = (struct cel_prepared){.next = c->program->prepared, .preparer = o->preparer};
        const char *why = o->preparer->prepare(constants, c->source.kept, &p->data);
        if (!why && o->preparer->finish && !c->env->defers_patterns)
            why = o->preparer->finish(p->data, c->source.kept);
        if (why)
            return CEL_TYPE_ERROR(c, n->n > 0 ? n->operands[n->n - 1] : n, "%s", why);
        c->program->prepared = p;
        candidate.prepared = p->data;
        if (o->preparer->effort && !add_effort(c, n, o->preparer->effort(p->data)))
            return false;
        c->prepared_weight += o->preparer->weight ? o->preparer->weight(p->data) : 0;
        if (c->prepared_weight > CEL_PREPARED_WEIGHT_MAX)
            return cel_report(&c->source, CEL_PROBLEM_LIMIT, n->offset,
                              "the patterns of the expression are too large together");
    }
    site->candidates[site->n_candidates++] = candidate;
    return true;
}

bool cel_check_call(struct cel_compiler *c, struct cel_node *n)
{
    const struct cel_type *written[CEL_ARGS_MAX];
    if (n->n > CEL_ARGS_MAX)
        return CEL_TYPE_ERROR(c, n, "too many arguments for %.*s()", SLICE_FMT(n->name));
    for (uint32_t i = 0; i < CEL_ARGS_MAX; i++)
        written[i] = i < n->n ? n->operands[i]->type : CEL_T(DYN);
    bool adapts = !c->env->standard && n->n == 2 && is_operator(n->name);
    n->type = adapts ? adapted_type(c, n) : result_type(c, n);
    if (n->type == NULL && !c->env->unchecked)
        return is_operator(n->name) ? wrong_operands(c, n, written)
                                    : wrong_arguments(c, n, written);
    size_t count = 0;
    const struct cel_overload *o;
    for (struct row_iterator it = {0}; (o = next_overload(c, &it, n));)
        count += reachable(c, o, n);
    struct cel_call_site *site =
        arena_alloc(c->source.kept, sizeof *site + count * sizeof *site->candidates);
    *site = (struct cel_call_site){.name = written_name(n), .n_args = n->n, .adapts = adapts};
    for (struct row_iterator it = {0}; (o = next_overload(c, &it, n));)
        if (reachable(c, o, n) && !add_candidate(c, n, o, site))
            return false;
    n->site = site;
    return true;
}
