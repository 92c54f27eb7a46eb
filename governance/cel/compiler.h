/* The state that the compiler's passes share. Internal to the module. A function that returns
 * false has reported a problem. */
#ifndef CEL_COMPILER_H
#define CEL_COMPILER_H

#include "cel/program.h"

enum {
    /* What all constants of one expression may cost. The rest is left to the evaluation. */
    CEL_FOLD_STEPS_MAX = 500000,
    CEL_FOLD_BYTES_MAX = 512 << 10,
};

struct cel_prepared {
    struct cel_prepared *next;
    const struct cel_preparer *preparer;
    void *data;
};

struct cel_program {
    struct cel_code code;
    struct cel_info info;
    struct cel_prepared *prepared;
    struct arena arena;
};

struct cel_local {
    struct slice name;
    const struct cel_type *type;
};

struct cel_compiler {
    const struct cel_env *env;
    struct cel_source source;
    struct cel_program *program;
    struct cel_run folding;
    size_t prepared_weight;
    struct cel_local locals[2 * CEL_LOOPS_MAX];
    uint32_t n_loops;
    uint32_t n_lacking;    /* the has() so far that are false because the type lacks the field */
    bool tests_undeclared; /* there was a has() of a member that an open type does not declare */
    uint32_t n_searched;   /* such fields for which a similar one was sought */
    struct cel_problem misspelt; /* the first that was found; line 0: none */
    const struct cel_node *root;
    /* The path of the first field, its variable, and the node that a selection may extend. */
    struct slice path[CEL_HEIGHT_MAX];
    uint32_t path_variable;
    const struct cel_node *path_end;
};

#define CEL_TYPE_ERROR(c, node, ...)                                                               \
    cel_report(&(c)->source, CEL_PROBLEM_TYPE, (node)->offset, __VA_ARGS__)

static inline const void *cel_copy_array(struct arena *a, const void *items, size_t n, size_t size)
{
    return arena_copy(a, slice_of(items, n * size)).p;
}

static inline const char *cel_node_type_text(const struct cel_compiler *c, const struct cel_node *n)
{
    return cel_type_text(c->source.temporary, n->type);
}

static inline bool cel_node_is(const struct cel_node *n, bool b)
{
    return n->kind == NODE_CONSTANT && n->value.kind == CEL_BOOL && n->value.b == b;
}

static inline void cel_node_set(struct cel_node *n, struct cel_value v, const struct cel_type *type)
{
    *n = (struct cel_node){.kind = NODE_CONSTANT, .offset = n->offset, .value = v, .type = type};
}

/* types.c. The type that holds values of both; NULL if it is a mistake to mix them. */
const struct cel_type *cel_type_join(const struct cel_compiler *c, const struct cel_type *a,
                                     const struct cel_type *b);
/* The same with dyn instead of NULL. `a` may be NULL. */
const struct cel_type *cel_type_widen(const struct cel_compiler *c, const struct cel_type *a,
                                      const struct cel_type *b);

/* check.c. Resolves names, sets types and folds constants, in place. */
bool cel_check(struct cel_compiler *c, struct cel_node *n);

/* check_name.c */
struct cel_suggestion {
    struct slice written, nearest;
    unsigned distance;
};
void cel_suggest(struct cel_suggestion *s, struct slice known);
const char *cel_suggestion_text(const struct cel_compiler *c, const struct cel_suggestion *s);
/* "a.b.c", or nothing if the node is not such a chain of names. */
struct slice cel_dotted_name(const struct cel_compiler *c, const struct cel_node *n);
/* Replaces a name or a chain of names by what it denotes, if anything. */
void cel_resolve_name(struct cel_compiler *c, struct cel_node *n);
bool cel_check_unknown_name(struct cel_compiler *c, struct cel_node *n);

/* check_field.c and check_call.c, for nodes whose operands are checked. */
bool cel_check_selection(struct cel_compiler *c, struct cel_node *n);
bool cel_check_index(struct cel_compiler *c, struct cel_node *n);
bool cel_check_in(struct cel_compiler *c, struct cel_node *n);
/* Before the check, except with standard typing: makes the paths lenient that are tested with
 * has(), `== null` or `in [null]`. With `!= null`, a Policy demands a field, so the type must have
 * it. */
void cel_mark_guards(struct cel_node *n);
bool cel_check_call(struct cel_compiler *c, struct cel_node *n);
/* Before the operands are checked. A receiver that is a namespace becomes part of the name. */
bool cel_resolve_function(struct cel_compiler *c, struct cel_node *n);

/* fold.c. Simplifies a checked node whose operands are folded. */
bool cel_fold(struct cel_compiler *c, struct cel_node *n);
/* inspect.c. Lists the fields that the tree reads, and its warnings. */
void cel_inspect(struct cel_compiler *c, const struct cel_node *root);
/* emit.c */
bool cel_emit(const struct cel_compiler *c, const struct cel_node *root, struct arena *a,
              struct cel_code *out);

#endif
