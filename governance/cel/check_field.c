/* Checks what reads a part of a value: a.b, has(a.b), a[b] and b in a. */
#include "cel/compiler.h"

static void extend_path(struct cel_compiler *c, const struct cel_node *n,
                        const struct cel_node *operand, struct slice name)
{
    struct cel_info *info = &c->program->info;
    if (operand != c->path_end)
        return;
    info->first_variable = (int)c->path_variable;
    c->path[info->n_first_path++] = name;
    c->path_end = n;
}

static bool unknown_field(struct cel_compiler *c, const struct cel_node *n)
{
    enum { LISTED_MAX = 8 };
    const struct cel_node *operand = n->operands[0];
    const struct cel_type *t = operand->type;
    struct slice owner = cel_dotted_name(c, operand);
    if (owner.n == 0)
        owner = SLICE_LIT("the operand");
    if (t->kind != CEL_MESSAGE)
        return CEL_TYPE_ERROR(c, n, "%.*s has the type %s, which has no field \"%.*s\"",
                              SLICE_FMT(owner), cel_node_type_text(c, operand), SLICE_FMT(n->name));
    struct cel_suggestion s = {.written = n->name};
    const char *known = "";
    for (uint32_t i = 0; i < t->n_fields; i++) {
        cel_suggest(&s, t->fields[i].name);
        if (t->n_fields <= LISTED_MAX)
            known = arena_printf(c->source.temporary, "%s%s%.*s", known,
                                 i ? ", " : "; known: ", SLICE_FMT(t->fields[i].name));
    }
    return CEL_TYPE_ERROR(c, n, "%.*s has no field \"%.*s\"%s", SLICE_FMT(owner),
                          SLICE_FMT(n->name), s.nearest.n ? cel_suggestion_text(c, &s) : known);
}

/* A Policy may test a field that many schemas lack, so only a near miss gets a warning, or
 * an operand that cannot have fields, such as a list. */
static void note_if_misspelt(struct cel_compiler *c, const struct cel_node *n)
{
    enum { SEARCHES_MAX = 8 };
    const struct cel_type *t = n->operands[0]->type;
    struct cel_suggestion s = {.written = n->name};
    struct cel_source source = c->source;
    if (c->misspelt.line > 0 || c->n_searched++ >= SEARCHES_MAX)
        return;
    for (uint32_t i = 0; i < t->n_fields; i++)
        cel_suggest(&s, t->fields[i].name);
    source.problem = &c->misspelt;
    if (s.nearest.n > 0)
        cel_report(&source, CEL_WARNING_FIELD, n->offset, "the schema has no field \"%.*s\"%s",
                   SLICE_FMT(n->name), cel_suggestion_text(c, &s));
    else if (t->kind == CEL_STRING || t->kind == CEL_LIST)
        cel_report(&source, CEL_WARNING_FIELD, n->offset,
                   "the type %s has no fields, so \"%.*s\" always counts as absent",
                   cel_kind_name(t->kind), SLICE_FMT(n->name));
}

static bool tests_name(const struct cel_node *n, struct slice name)
{
    for (uint32_t i = 0; i < n->n; i++)
        if (tests_name(n->operands[i], name))
            return true;
    return (n->kind == NODE_HAS || n->lenient) && slice_eq(n->name, name);
}

/* A Policy's guarded rule reads an undeclared member at run time. Otherwise a team could escape it
 * by leaving the member out of its schema. */
static bool reads_undeclared(struct cel_compiler *c, const struct cel_node *n)
{
    if (!c->env->policy || !n->operands[0]->type->open)
        return false;
    c->tests_undeclared = c->tests_undeclared || n->lenient || tests_name(c->root, n->name);
    return c->tests_undeclared;
}

bool cel_check_selection(struct cel_compiler *c, struct cel_node *n)
{
    const struct cel_type *t = n->operands[0]->type;
    const char *hidden = NULL;
    const struct cel_field *f =
        c->env->policy ? cel_type_visible_field(t, n->name, &hidden) : cel_type_field(t, n->name);
    bool has = n->kind == NODE_HAS;
    if (hidden)
        return cel_report(&c->source, CEL_PROBLEM_HIDDEN, n->offset,
                          "%s \"%.*s\"; change the schema, or exempt the topic with another Policy",
                          hidden, SLICE_FMT(n->name));
    extend_path(c, n, n->operands[0], n->name);
    if (!f && c->env->policy && (has || n->lenient))
        note_if_misspelt(c, n);
    if (f) {
        n->read = (struct cel_read){t, f};
        n->type = f->type;
    } else if (t->kind == CEL_DYN || t == CEL_T(MESSAGE) || reads_undeclared(c, n)) {
        n->type = CEL_T(DYN);
    } else if (t->kind == CEL_MAP && (t->key->kind == CEL_STRING || t->key->kind == CEL_DYN)) {
        n->type = t->element;
    } else if (c->env->policy && (has || n->lenient)) {
        c->n_lacking++;
        cel_node_set(n, has ? cel_bool(false) : cel_null(), CEL_T(NULL));
    } else {
        return unknown_field(c, n);
    }
    if (has)
        n->type = CEL_T(BOOL);
    return true;
}

/* Checks a key of a map or of a message. A constant that names a field makes `n` a selection of
 * the given kind, as does any string if `n` is lenient. Otherwise, n's type is that of the entries.
 */
static bool check_key(struct cel_compiler *c, struct cel_node *n, struct cel_node *container,
                      const struct cel_node *key, enum cel_node_kind selection)
{
    const struct cel_type *t = container->type;
    bool message = t->kind == CEL_MESSAGE && (!c->env->standard || t->open);
    if (!message && t->kind != CEL_MAP && t->kind != CEL_DYN)
        return CEL_TYPE_ERROR(c, n, "expected a list or a map, found %s",
                              cel_node_type_text(c, container));
    const struct cel_type *wanted = message ? CEL_T(STRING) : t->kind == CEL_MAP ? t->key : t;
    if (!cel_type_join(c, wanted, key->type))
        return CEL_TYPE_ERROR(c, key, "expected a key of type %s, found %s",
                              cel_kind_name(wanted->kind), cel_node_type_text(c, key));
    n->type = t->kind == CEL_MAP ? t->element : CEL_T(DYN);
    if (key->kind != NODE_CONSTANT || key->value.kind != CEL_STRING)
        return true;
    bool is_entry = !message || (t->open && !cel_type_field(t, key->value.s));
    if (is_entry)
        extend_path(c, n, container, key->value.s);
    if (is_entry && !n->lenient)
        return true;
    n->kind = selection;
    n->lenient |= selection == NODE_HAS;
    n->name = key->value.s;
    n->offset = key->offset;
    n->operands[0] = container;
    n->n = 1;
    return is_entry || cel_check_selection(c, n);
}

bool cel_check_index(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_node *container = n->operands[0], *key = n->operands[1];
    enum cel_kind kind = key->type->kind;
    if (container->type->kind != CEL_LIST)
        return check_key(c, n, container, key, NODE_SELECT);
    n->type = container->type->element;
    return kind == CEL_INT || kind == CEL_DYN || (kind == CEL_UINT && !c->env->standard) ||
           CEL_TYPE_ERROR(c, key, "expected an index of type int, found %s",
                          cel_node_type_text(c, key));
}

bool cel_check_in(struct cel_compiler *c, struct cel_node *n)
{
    struct cel_node *item = n->operands[0], *container = n->operands[1];
    if (container->type->kind != CEL_LIST) {
        if (!check_key(c, n, container, item, NODE_HAS))
            return false;
    } else if (!cel_type_join(c, item->type, container->type->element)) {
        return CEL_TYPE_ERROR(c, n, "%s cannot be in %s", cel_node_type_text(c, item),
                              cel_node_type_text(c, container));
    }
    if (container->kind == NODE_CONSTANT && container->value.kind == CEL_LIST && item->uses)
        container->sorted = cel_list_sort(&c->folding, &container->value, c->source.kept);
    n->type = CEL_T(BOOL);
    return true;
}
