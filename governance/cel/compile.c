/* Runs the compiler's passes, and owns the program. */
#include "cel/compiler.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"

static bool run_passes(struct cel_compiler *c, struct slice text)
{
    struct cel_source *s = &c->source;
    if (text.n > CEL_SOURCE_BYTES_MAX)
        return cel_report(s, CEL_PROBLEM_LIMIT, 0, "the expression is longer than %d bytes",
                          CEL_SOURCE_BYTES_MAX);
    if (text.n > 0 && !utf8_valid(text))
        return cel_report(s, CEL_PROBLEM_SYNTAX, 0, "the expression is not valid UTF-8");
    s->text = arena_copy(s->kept, text);
    struct cel_node *root = cel_parse(s);
    if (root && !c->env->standard)
        cel_mark_guards(root);
    c->root = root;
    if (root == NULL || !cel_check(c, root))
        return false;
    const struct cel_type *wanted = c->env->result, *t = root->type;
    if (wanted && wanted->kind != CEL_DYN && t->kind != CEL_DYN &&
        (t->kind != wanted->kind || !cel_type_join(c, wanted, t)))
        return cel_report(s, CEL_PROBLEM_TYPE, 0, "the result must be %s, but is %s",
                          cel_type_text(s->temporary, wanted), cel_node_type_text(c, root));
    if (!cel_emit(c, root, s->kept, &c->program->code))
        return false;
    struct cel_info *info = &c->program->info;
    info->type = t;
    info->lacks_field = c->n_lacking > 0;
    info->prepared_weight = c->prepared_weight;
    info->constant = root->kind == NODE_CONSTANT ? c->program->code.constants : NULL;
    info->first_path = cel_copy_array(s->kept, c->path, info->n_first_path, sizeof *c->path);
    cel_inspect(c, root);
    return true;
}

struct cel_program *cel_compile(const struct cel_env *env, struct slice source,
                                struct cel_problem *problem)
{
    ASSERT(env->n_variables <= CEL_VARIABLES_MAX);
    struct cel_program *p = MEM_NEW(struct cel_program);
    struct arena temporary = {0};
    struct cel_compiler c = {
        .env = env,
        .source = {.kept = &p->arena, .temporary = &temporary, .problem = problem},
        .program = p,
        .folding = {CEL_FOLD_STEPS_MAX, CEL_FOLD_BYTES_MAX, &p->arena, env->host, false},
    };
    p->info.first_variable = -1;
    bool ok = run_passes(&c, source);
    arena_free(&temporary);
    if (ok)
        return p;
    cel_program_free(p);
    return NULL;
}

void cel_program_free(struct cel_program *p)
{
    if (p == NULL)
        return;
    for (const struct cel_prepared *x = p->prepared; x; x = x->next)
        if (x->data && x->preparer->release)
            x->preparer->release(x->data);
    arena_free(&p->arena);
    mem_free(p);
}

const struct cel_info *cel_program_info(const struct cel_program *p)
{
    return &p->info;
}

enum cel_status cel_eval(const struct cel_program *p, const struct cel_value *variables,
                         struct cel_run *run, struct cel_value *out)
{
    return cel_execute(&p->code, variables, run, out);
}
