/* Lists the fields that a checked expression reads, and finds its warnings. */
#include "cel/compiler.h"

#include "base/mem.h"

struct inspection {
    const struct cel_compiler *compiler;
    const struct cel_node **selections; /* of known fields, in the order of the source */
    size_t n_selections, capacity;
    struct cel_problem warnings[CEL_WARNINGS_MAX];
    size_t n_warnings;
};

static void add_warning(struct inspection *in, enum cel_problem_kind kind, const struct cel_node *n,
                        const char *message)
{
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

/* `outer` is the nearest enclosing loop whose length depends on the record. */
static void visit(struct inspection *in, const struct cel_node *n, const struct cel_node *outer)
{
    bool grows = n->kind == NODE_LOOP && n->operands[0]->uses && n->operands[0]->kind != NODE_LIST;
    if (grows && outer && in->n_warnings == 0 && !within_item(n->operands[0], outer))
        add_warning(in, CEL_WARNING_COSTLY, n,
                    "nested iteration can exhaust the budget of a record with many items");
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

static void warn_if_unguarded(struct inspection *in, size_t index)
{
    const struct cel_node *n = in->selections[index];
    for (size_t i = 0; i < in->n_selections; i++) {
        const struct cel_node *other = in->selections[i];
        if ((i < index || other->kind == NODE_HAS || other->lenient) && same_path(n, other))
            return;
    }
    struct slice path = cel_dotted_name(in->compiler, n), name = path.n > 0 ? path : n->name;
    add_warning(
        in, CEL_WARNING_OPTIONAL, n,
        arena_printf(in->compiler->source.temporary,
                     "%.*s is optional, and a record without it can fail; test has(%.*s) first",
                     SLICE_FMT(name), (int)path.n, (const char *)name.p));
}

void cel_inspect(struct cel_compiler *c, const struct cel_node *root)
{
    struct inspection in = {.compiler = c};
    struct cel_info *info = &c->program->info;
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
        if (read.field->optional && in.n_warnings < CEL_WARNINGS_MAX)
            warn_if_unguarded(&in, i);
    }
    info->reads = reads;
    info->warnings =
        cel_copy_array(c->source.kept, in.warnings, in.n_warnings, sizeof *in.warnings);
    info->n_warnings = in.n_warnings;
    mem_free(in.selections);
}
