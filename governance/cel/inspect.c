/* Lists the fields that a checked expression reads, and finds its warnings. */
#include "cel/compiler.h"

#include "base/mem.h"

enum { SYMBOL_COMPARISONS_MAX = 50000 }; /* in an expression; later strings are not checked */

struct inspection {
    const struct cel_compiler *compiler;
    const struct cel_node **selections; /* of known fields, in the order of the source */
    size_t n_selections, capacity;
    const struct cel_type **compared;
    size_t n_compared, compared_capacity;
    struct cel_problem warnings[CEL_WARNINGS_MAX];
    size_t n_warnings, n_comparisons;
    bool is_costly;
};

static void add_warning(struct inspection *in, enum cel_problem_kind kind, const struct cel_node *n,
                        const char *message)
{
    if (in->n_warnings == CEL_WARNINGS_MAX) {
        in->compiler->program->info.n_omitted[kind]++;
        return;
    }
    struct cel_source source = in->compiler->source;
    source.problem = &in->warnings[in->n_warnings++];
    cel_report(&source, kind, n->offset, "%s", message);
}

/* Iterating over a part of the outer loop's item visits each part of the record only once. */
static bool within_item(const struct cel_node *range, const struct cel_node *outer)
{
    while (range->kind == NODE_SELECT || range->kind == NODE_INDEX || range->kind == NODE_LOOP) {
        if (range->kind == NODE_INDEX && range->operands[1]->kind == NODE_LOCAL)
            range = range->operands[1];
        else
            range = range->operands[0];
    }
    return range->uses == 1U << outer->index;
}

static void check_symbol(struct inspection *in, const struct cel_type *t, const struct cel_node *n,
                         const struct cel_value *v)
{
    in->n_comparisons += t->n_symbols;
    if (v->kind != CEL_STRING || in->n_comparisons > SYMBOL_COMPARISONS_MAX)
        return;
    for (uint32_t i = 0; i < t->n_symbols; i++)
        if (slice_eq(t->symbol(t->host, i), v->s))
            return;
    struct cel_suggestion s = {.written = v->s};
    for (uint32_t i = 0; i < t->n_symbols && in->n_warnings < CEL_WARNINGS_MAX; i++)
        cel_suggest(&s, t->symbol(t->host, i));
    add_warning(in, CEL_WARNING_SYMBOL, n,
                arena_printf(in->compiler->source.temporary, "the enum has no symbol \"%.*s\"%s",
                             SLICE_FMT(v->s), cel_suggestion_text(in->compiler, &s)));
}

/* Checks the constants in `n`, which is compared with a value of the type. Either may be a list. */
static void check_symbols(struct inspection *in, const struct cel_type *t, const struct cel_node *n)
{
    if (t && t->kind == CEL_LIST)
        t = t->element;
    if (t == NULL || t->n_symbols == 0)
        return;
    for (uint32_t i = 0; n->kind == NODE_LIST && i < n->n; i++)
        check_symbols(in, t, n->operands[i]);
    if (n->kind != NODE_CONSTANT)
        return;
    check_symbol(in, t, n, &n->value);
    struct cel_run run = in->compiler->folding;
    struct cel_iterator it = {0};
    struct cel_value item;
    while (n->value.kind == CEL_LIST && in->n_comparisons < SYMBOL_COMPARISONS_MAX &&
           n->value.object.cls->next(&run, &n->value, &it, NULL, &item))
        check_symbol(in, t, n, &item);
}

/* Only the host knows whether its data can have doubles, so it may drop this warning. */
static void check_type_test(struct inspection *in, const struct cel_node *test,
                            const struct cel_node *n)
{
    if (in->compiler->env->standard || test->kind != NODE_TYPE || n->kind != NODE_CONSTANT ||
        n->value.kind != CEL_TYPE || !slice_eq_str(n->value.s, cel_kind_name(CEL_DOUBLE)))
        return;
    const struct cel_type *t = test->operands[0]->type;
    if (t && (t->kind == CEL_DYN || t->kind == CEL_DECIMAL))
        add_warning(in, CEL_WARNING_DOUBLE, n,
                    "a number in the record is never a double; test for decimal or int");
}

static bool compares_operands(const struct cel_node *n)
{
    if (n->kind == NODE_CALL)
        return slice_eq_str(n->name, "unique");
    if (n->kind == NODE_IN)
        return n->operands[1]->type->kind == CEL_LIST;
    return (n->kind == NODE_EQUAL || n->kind == NODE_UNEQUAL) && !n->operands[0]->guards &&
           !n->operands[1]->guards;
}

static void note_compared(struct inspection *in, const struct cel_type *t)
{
    while (t->element)
        t = t->element;
    if (t->kind != CEL_MESSAGE)
        return;
    if (in->n_compared == in->compared_capacity) {
        in->compared_capacity = 2 * in->compared_capacity + 4;
        in->compared = mem_realloc(in->compared, in->compared_capacity * sizeof(struct cel_type *));
    }
    in->compared[in->n_compared++] = t;
}

/* `outer` is the nearest enclosing loop whose length depends on the record. */
static void visit(struct inspection *in, const struct cel_node *n, const struct cel_node *outer)
{
    bool grows = n->kind == NODE_LOOP && n->operands[0]->uses && n->operands[0]->kind != NODE_LIST;
    if (grows && outer && !in->is_costly && !within_item(n->operands[0], outer)) {
        in->is_costly = true;
        add_warning(in, CEL_WARNING_COSTLY, n,
                    "nested iteration can exhaust the budget of a record with many items");
    }
    for (uint32_t i = 0; i < n->n && compares_operands(n); i++)
        if (n->operands[i]->type)
            note_compared(in, n->operands[i]->type);
    if (n->kind == NODE_EQUAL || n->kind == NODE_UNEQUAL || n->kind == NODE_IN)
        for (uint32_t i = 0; i < 2; i++) {
            check_symbols(in, n->operands[i]->type, n->operands[1 - i]);
            check_type_test(in, n->operands[i], n->operands[1 - i]);
        }
    for (uint32_t i = 0; i < n->n; i++)
        visit(in, n->operands[i], grows && i > 0 ? n : outer);
    if (n->read.field == NULL)
        return;
    if (in->n_selections == in->capacity) {
        in->capacity = 2 * in->capacity + 16;
        in->selections = mem_realloc(in->selections, in->capacity * sizeof(struct cel_node *));
    }
    in->selections[in->n_selections++] = n;
}

/* Whether two selections follow the same fields. Items of collections are not told apart. */
static bool same_path(const struct cel_node *a, const struct cel_node *b)
{
    for (; a->read.field || b->read.field; a = a->operands[0], b = b->operands[0])
        if (a->read.field != b->read.field)
            return false;
    return a->kind != NODE_VARIABLE || b->kind != NODE_VARIABLE || a->index == b->index;
}

/* Whether each field of a path can follow a dot. The name in a["b-c"] cannot. */
static bool has_plain_names(const struct inspection *in, const struct cel_node *n)
{
    struct cel_problem ignored;
    struct cel_source source = in->compiler->source;
    source.kept = source.temporary;
    source.problem = &ignored;
    for (; n->kind == NODE_SELECT; n = n->operands[0]) {
        source.text = n->name;
        struct cel_token token = cel_lex(&source, 0);
        if (token.kind != TOKEN_NAME || token.text.n != n->name.n)
            return false;
    }
    return true;
}

static void warn_if_unguarded(struct inspection *in, size_t index)
{
    const struct cel_node *n = in->selections[index];
    for (size_t i = 0; i < in->n_selections; i++) {
        const struct cel_node *other = in->selections[i];
        bool guards = other->kind == NODE_HAS || other->lenient || other->guards;
        if ((i < index || guards) && same_path(n, other))
            return;
    }
    struct arena *a = in->compiler->source.temporary;
    struct slice path = cel_dotted_name(in->compiler, n);
    add_warning(
        in, CEL_WARNING_OPTIONAL, n,
        path.n > 0 && has_plain_names(in, n)
            ? arena_printf(
                  a, "%.*s is optional, and a record without it can fail; test has(%.*s) first",
                  SLICE_FMT(path), SLICE_FMT(path))
            : arena_printf(a,
                           "the field \"%.*s\" is optional, and a record without it can fail; "
                           "compare it with null first",
                           SLICE_FMT(n->name)));
}

void cel_inspect(struct cel_compiler *c, const struct cel_node *root)
{
    struct inspection in = {.compiler = c};
    struct cel_info *info = &c->program->info;
    if (c->misspelt.line > 0)
        in.warnings[in.n_warnings++] = c->misspelt;
    visit(&in, root, NULL);
    struct cel_read *reads = arena_zalloc(c->source.kept, in.n_selections, sizeof *reads);
    for (size_t i = 0; i < in.n_selections; i++) {
        struct cel_read read = in.selections[i]->read;
        size_t at = 0;
        while (at < info->n_reads &&
               (reads[at].field != read.field || reads[at].message != read.message))
            at++;
        if (at == info->n_reads)
            reads[info->n_reads++] = read;
        if (read.field->optional)
            warn_if_unguarded(&in, i);
    }
    info->reads = reads;
    info->compared =
        cel_copy_array(c->source.kept, in.compared, in.n_compared, sizeof(struct cel_type *));
    info->n_compared = in.n_compared;
    info->warnings =
        cel_copy_array(c->source.kept, in.warnings, in.n_warnings, sizeof *in.warnings);
    info->n_warnings = in.n_warnings;
    mem_free(in.selections);
    mem_free(in.compared);
}
