/* Resolves names, and suggests corrections for unknown ones. */
#include "cel/compiler.h"

#include "base/codec.h"

/* In lower case and without separators, so that orderId is close to order_id. */
static struct slice plain_name(struct slice name, uint8_t *out, size_t capacity)
{
    size_t n = 0;
    for (size_t i = 0; i < name.n && n < capacity; i++)
        if (name.p[i] != '_' && name.p[i] != '-')
            out[n++] = name.p[i] | 0x20;
    return slice_of(out, n);
}

void cel_suggest(struct cel_suggestion *s, struct slice known)
{
    uint8_t x[48], y[48];
    struct slice a = plain_name(s->written, x, sizeof x), b = plain_name(known, y, sizeof y);
    unsigned distance = text_distance(a, b), most = a.n < 3 ? 1 : a.n < 9 ? 2 : 3;
    if (distance <= most && distance < b.n && (s->nearest.n == 0 || distance < s->distance)) {
        s->nearest = known;
        s->distance = distance;
    }
}

const char *cel_suggestion_text(const struct cel_compiler *c, const struct cel_suggestion *s)
{
    if (s->nearest.n == 0)
        return "";
    return arena_printf(c->source.temporary, "; did you mean \"%.*s\"?", SLICE_FMT(s->nearest));
}

struct slice cel_dotted_name(const struct cel_compiler *c, const struct cel_node *n)
{
    const struct cel_node *root = n;
    size_t size = 0;
    for (; root->kind == NODE_SELECT; root = root->operands[0])
        size += root->name.n + 1;
    if (root->kind != NODE_NAME && root->kind != NODE_VARIABLE && root->kind != NODE_LOCAL)
        return SLICE_NULL;
    size += root->name.n;
    uint8_t *text = arena_alloc(c->source.temporary, size), *at = text + size;
    for (;; n = n->operands[0]) {
        at -= n->name.n;
        if (n->name.n > 0)
            memcpy(at, n->name.p, n->name.n);
        if (n == root)
            return slice_of(text, size);
        *--at = '.';
    }
}

static int find_local(const struct cel_compiler *c, const struct cel_node *n)
{
    int i = n->absolute ? -1 : 2 * (int)c->n_loops - 1;
    while (i >= 0 && !slice_eq(c->locals[i].name, n->name))
        i--;
    return i;
}

static const struct cel_variable *find_variable(const struct cel_env *env, struct slice name)
{
    for (size_t i = 0; i < env->n_variables; i++)
        if (slice_eq_str(name, env->variables[i].name))
            return &env->variables[i];
    return NULL;
}

static void use_variable(struct cel_compiler *c, struct cel_node *n, const struct cel_variable *v)
{
    struct cel_info *info = &c->program->info;
    uint32_t index = (uint32_t)(v - c->env->variables);
    info->variables |= 1U << index;
    if (v->constant) {
        cel_node_set(n, *v->constant, v->type);
        return;
    }
    *n = (struct cel_node){.kind = NODE_VARIABLE,
                           .offset = n->offset,
                           .name = slice_str(v->name),
                           .type = v->type,
                           .index = index,
                           .uses = CEL_USES_VARIABLE};
    if (info->first_variable < 0)
        info->first_variable = (int)index;
    if (info->n_first_path == 0 && !(c->env->pathless & 1U << index)) {
        c->path_variable = index;
        c->path_end = n;
    }
}

static bool find_constant(const struct cel_env *env, struct slice name, struct cel_value *out)
{
    for (enum cel_kind kind = CEL_NULL; kind <= CEL_TYPE; kind++) {
        *out = (struct cel_value){.kind = CEL_TYPE, .s = slice_str(cel_kind_name(kind))};
        if (kind != CEL_MESSAGE && slice_eq(name, out->s))
            return true;
    }
    return env->resolve && env->resolve(env->host, name, out);
}

void cel_resolve_name(struct cel_compiler *c, struct cel_node *n)
{
    const struct cel_node *root = n;
    while (root->kind == NODE_SELECT)
        root = root->operands[0];
    if (root->kind != NODE_NAME)
        return;
    int local = find_local(c, root);
    if (local >= 0) {
        if (n == root) {
            n->kind = NODE_LOCAL;
            n->index = (uint32_t)local;
            n->type = c->locals[local].type;
            n->uses = 1U << (local / 2);
        }
        return;
    }
    struct slice name = cel_dotted_name(c, n);
    const struct cel_variable *variable = find_variable(c->env, name);
    struct cel_value v;
    if (variable) {
        use_variable(c, n, variable);
    } else if (!find_variable(c->env, root->name) && find_constant(c->env, name, &v)) {
        if (v.kind == CEL_TYPE || v.kind == CEL_STRING)
            v.s = arena_copy(c->source.kept, v.s);
        cel_node_set(n, v, &cel_types[v.kind]);
    }
}

bool cel_check_unknown_name(struct cel_compiler *c, struct cel_node *n)
{
    if (c->env->unchecked) {
        struct cel_value v = {.kind = CEL_ERROR, .error = {"unknown variable", n->name}};
        cel_node_set(n, v, CEL_T(DYN));
        return true;
    }
    struct cel_suggestion s = {.written = n->name};
    const char *known = "";
    for (uint32_t i = 0; i < 2 * c->n_loops; i++)
        cel_suggest(&s, c->locals[i].name);
    for (size_t i = 0; i < c->env->n_variables; i++) {
        const struct cel_variable *v = &c->env->variables[i];
        if (cel_type_field(v->type, n->name))
            return CEL_TYPE_ERROR(c, n, "unknown variable \"%.*s\"; did you mean \"%s.%.*s\"?",
                                  SLICE_FMT(n->name), v->name, SLICE_FMT(n->name));
        cel_suggest(&s, slice_str(v->name));
        known = arena_printf(c->source.temporary, "%s%s%s", known, i ? ", " : "; known: ", v->name);
    }
    cel_suggest(&s, SLICE_LIT("true"));
    cel_suggest(&s, SLICE_LIT("false"));
    cel_suggest(&s, SLICE_LIT("null"));
    return CEL_TYPE_ERROR(c, n, "unknown variable \"%.*s\"%s", SLICE_FMT(n->name),
                          s.nearest.n ? cel_suggestion_text(c, &s) : known);
}
