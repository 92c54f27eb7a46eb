/* Evaluates expressions for cel_spec.mjs and cel_random.go. Each line of standard input is
 *   {"expression": TEXT, "variables": {NAME: TEXT}, "standard": BOOL, "unchecked": BOOL}
 * where a variable has the type and value of its own expression. Each line of output is
 *   value|error|limit|invalid|unsupported <tab> VALUE or REASON <tab> TYPE */
#include "base/codec.h"
#include "base/json.h"
#include "cel/cel.h"
#include "cel/decimal.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

static const char *show(struct cel_run *run, const struct cel_value *v);

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void show_items(struct cel_run *run, const struct cel_value *v, struct bytes *out)
{
    bool map = v->kind == CEL_MAP;
    const char **items = arena_zalloc(run->scratch, v->object.cls->size(run, v) + 1, sizeof *items);
    struct cel_iterator it = {0};
    struct cel_value key, item;
    size_t n = 0;
    while (v->object.cls->next(run, v, &it, map ? &key : NULL, &item))
        items[n++] =
            arena_printf(run->scratch, "%s%s", map ? show(run, &key) : "", show(run, &item));
    if (map)
        qsort(items, n, sizeof *items, by_text);
    for (size_t i = 0; i < n; i++)
        bytes_add_str(out, items[i]);
}

/* KIND(CONTENT). Strings and the bits of doubles are in hex, and the entries of maps are sorted. */
static const char *show(struct cel_run *run, const struct cel_value *v)
{
    struct bytes out = {0};
    char number[CEL_NUMBER_TEXT_SIZE];
    if (v->kind == CEL_BOOL)
        bytes_add_str(&out, v->b ? "true" : "false");
    else if (v->kind == CEL_INT)
        bytes_printf(&out, "%" PRId64, v->i);
    else if (v->kind == CEL_UINT)
        bytes_printf(&out, "%" PRIu64, v->u);
    else if (v->kind == CEL_DOUBLE && !isnan(v->d))
        bytes_printf(&out, "%016" PRIx64, v->u);
    else if (v->kind == CEL_DECIMAL)
        bytes_add_slice(&out, cel_decimal_text(&v->decimal, number));
    else if (v->kind == CEL_STRING || v->kind == CEL_BYTES)
        hex_add(&out, v->s);
    else if (v->kind == CEL_TYPE)
        bytes_add_slice(&out, v->s);
    else if (v->kind == CEL_TIMESTAMP || v->kind == CEL_DURATION)
        bytes_printf(&out, "%" PRId64 " %d", v->time.seconds, v->time.nanos);
    else if (v->kind == CEL_LIST || v->kind == CEL_MAP)
        show_items(run, v, &out);
    const char *text =
        arena_printf(run->scratch, "%s(%s)", cel_kind_name(v->kind), bytes_cstr(&out));
    bytes_free(&out);
    return text;
}

/* Prints the reason if it returns NULL. */
static struct cel_program *compile(const struct cel_env *env, struct slice source)
{
    struct cel_problem problem;
    struct cel_program *p = cel_compile(env, source, &problem);
    if (p == NULL)
        printf("%s\t%.*s\t\n", problem.kind == CEL_PROBLEM_UNSUPPORTED ? "unsupported" : "invalid",
               (int)strcspn(problem.message, "\n"), problem.message);
    return p;
}

static void evaluate(const struct cel_program *p, const struct cel_value *values,
                     struct cel_run *run)
{
    static const char *const words[] = {"value", "error", "limit"};
    struct cel_value v;
    enum cel_status status = cel_eval(p, values, run, &v);
    printf("%s\t%s\t%s\n", words[status], status == CEL_EVAL_OK ? show(run, &v) : v.error.why,
           cel_type_text(run->scratch, cel_program_info(p)->type));
}

static void answer(const struct json_doc *doc, struct arena *a)
{
    struct cel_variable variables[CEL_VARIABLES_MAX];
    struct cel_value values[CEL_VARIABLES_MAX];
    struct cel_program *programs[CEL_VARIABLES_MAX], *p = NULL;
    struct cel_run run = cel_run_for(1 << 20, a, NULL);
    struct cel_env env = {.variables = variables,
                          .standard = json_type(doc, json_get(doc, 0, "standard")) == JSON_TRUE};
    uint32_t all = json_get(doc, 0, "variables"), count = doc->node[all].count;
    size_t n = 0;
    for (uint32_t name = all + 1; n < count && n < CEL_VARIABLES_MAX; name += 2, n++) {
        programs[n] = compile(&env, json_string(doc, name + 1, a));
        if (programs[n] == NULL)
            break;
        cel_eval(programs[n], NULL, &run, &values[n]);
        variables[n] = (struct cel_variable){.name = json_cstr(doc, name, a),
                                             .type = cel_program_info(programs[n])->type};
    }
    env.n_variables = n;
    env.unchecked = json_type(doc, json_get(doc, 0, "unchecked")) == JSON_TRUE;
    if (n == count)
        p = compile(&env, json_string(doc, json_get(doc, 0, "expression"), a));
    if (p != NULL)
        evaluate(p, values, &run);
    cel_program_free(p);
    while (n > 0)
        cel_program_free(programs[--n]);
}

int main(void)
{
    struct json_doc doc = {0};
    struct arena a;
    char *line = NULL;
    size_t capacity = 0;
    ssize_t n;
    arena_init(&a, 0);
    while ((n = getline(&line, &capacity, stdin)) > 0 &&
           json_parse(&doc, slice_of(line, (size_t)n), NULL, NULL) == 0) {
        answer(&doc, &a);
        (void)fflush(stdout);
        arena_reset(&a);
    }
    free(line);
    json_free(&doc);
    arena_free(&a);
    return n > 0;
}
