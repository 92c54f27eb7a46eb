#include "cel/paths.h"

#include "base/field_path.h"
#include "cel/compiler.h"

#include <inttypes.h>

struct path_local {
    const struct path_local *outer;
    const struct cel_loop *loop;
    struct cel_path item; /* no variable: the whole range has been reported */
};

struct path_walk {
    struct arena *arena;
    cel_path_seen *seen;
    void *arg;
    const struct path_local *locals;
};

static bool follow(struct path_walk *w, const struct cel_node *n, struct cel_path *path);

static void use(struct path_walk *w, const struct cel_node *n, bool is_test)
{
    struct cel_path path;
    if (!follow(w, n, &path))
        return;
    path.is_test = is_test || n->kind == NODE_HAS;
    w->seen(w->arg, &path);
}

static void add_step(struct path_walk *w, struct cel_path *path, struct slice name)
{
    uint8_t *text = arena_alloc(w->arena, path->pointer.n + 1 + 2 * name.n);
    size_t n = path->pointer.n;
    memcpy(text, path->pointer.p, n);
    text[n++] = '/';
    for (size_t i = 0; i < name.n; i++) {
        struct slice escape = field_path_escape(name.p[i]);
        escape = escape.n > 0 ? escape : slice_of(name.p + i, 1);
        memcpy(text + n, escape.p, escape.n);
        n += escape.n;
    }
    path->pointer = slice_of(text, n);
}

/* The step that a constant key names. Empty if it is none, or would be read as a wildcard. */
static struct slice step_of(struct path_walk *w, const struct cel_node *key)
{
    if (key->kind == NODE_CONSTANT && key->value.kind == CEL_INT && key->value.i >= 0)
        return slice_str(arena_printf(w->arena, "%" PRId64, key->value.i));
    bool is_name = key->kind == NODE_CONSTANT && key->value.kind == CEL_STRING &&
                   !slice_find(key->value.s, '*');
    return is_name ? key->value.s : SLICE_NULL;
}

static bool follow_name(const struct path_walk *w, const struct cel_node *n, struct cel_path *path)
{
    for (const struct path_local *l = n->absolute ? NULL : w->locals; l; l = l->outer) {
        if (slice_eq(l->loop->names[0], n->name) || slice_eq(l->loop->names[1], n->name)) {
            *path = l->item;
            return path->variable.n > 0;
        }
    }
    *path = (struct cel_path){.variable = n->name, .pointer = SLICE_LIT("")};
    return true;
}

static bool follow_index(struct path_walk *w, const struct cel_node *n, struct cel_path *path)
{
    struct slice step = step_of(w, n->operands[1]);
    if (step.n == 0) {
        use(w, n->operands[0], false);
        use(w, n->operands[1], false);
    } else if (follow(w, n->operands[0], path)) {
        add_step(w, path, step);
        return true;
    }
    return false;
}

/* A filter passes whole items on, and a second name stands for the values of a map. */
static void use_loop(struct path_walk *w, const struct cel_node *n)
{
    struct path_local local = {.outer = w->locals, .loop = &n->loop};
    bool is_filter = n->loop.kind == LOOP_TO_LIST && !n->loop.transforms;
    struct cel_path range;
    if (follow(w, n->operands[0], &range)) {
        range.is_test = !is_filter && n->loop.names[1].n == 0 && range.pointer.n > 0;
        w->seen(w->arg, &range);
        if (range.is_test) {
            local.item = range;
            add_step(w, &local.item, SLICE_LIT("*"));
        }
    }
    w->locals = &local;
    for (uint32_t i = 1; i < n->n; i++)
        use(w, n->operands[i], false);
    w->locals = local.outer;
}

/* In `"name" in headers`, the operand is a variable, and so it is not a list. */
static void use_membership(struct path_walk *w, const struct cel_node *n)
{
    struct slice step = step_of(w, n->operands[0]);
    struct cel_path path;
    use(w, n->operands[0], false);
    if (!follow(w, n->operands[1], &path))
        return;
    path.is_test = step.n > 0 && slice_eq_str(path.variable, "headers") && path.pointer.n == 0;
    if (path.is_test)
        add_step(w, &path, step);
    w->seen(w->arg, &path);
}

static bool tests_operand(const struct cel_node *n, uint32_t i)
{
    if (n->kind == NODE_CALL)
        return slice_eq_str(n->name, "size");
    const struct cel_node *other =
        n->kind == NODE_EQUAL || n->kind == NODE_UNEQUAL ? n->operands[1 - i] : NULL;
    return other && other->kind == NODE_CONSTANT && other->value.kind == CEL_NULL;
}

/* True: the node is the part *path, which the caller reports or extends. False: all that the node
 * depends on has been reported. */
static bool follow(struct path_walk *w, const struct cel_node *n, struct cel_path *path)
{
    switch (n->kind) {
    case NODE_NAME:
        return follow_name(w, n, path);
    case NODE_SELECT:
    case NODE_HAS:
        if (!follow(w, n->operands[0], path))
            return false;
        add_step(w, path, n->name);
        return true;
    case NODE_INDEX:
        return follow_index(w, n, path);
    case NODE_LOOP:
        use_loop(w, n);
        return false;
    case NODE_IN:
        use_membership(w, n);
        return false;
    default:
        for (uint32_t i = 0; i < n->n; i++)
            use(w, n->operands[i], tests_operand(n, i));
        return false;
    }
}

bool cel_list_paths(struct slice source, struct arena *a, cel_path_seen *seen, void *arg)
{
    struct cel_problem problem;
    const struct cel_source s = {.text = source, .kept = a, .temporary = a, .problem = &problem};
    const struct cel_node *root = source.n <= CEL_SOURCE_BYTES_MAX ? cel_parse(&s) : NULL;
    if (root)
        use(&(struct path_walk){.arena = a, .seen = seen, .arg = arg}, root, false);
    return root != NULL;
}

struct slice cel_similar_field(const struct cel_type *message, struct slice name)
{
    struct cel_suggestion s = {.written = name};
    for (uint32_t i = 0; i < message->n_fields; i++)
        cel_suggest(&s, message->fields[i].name);
    return s.nearest;
}
