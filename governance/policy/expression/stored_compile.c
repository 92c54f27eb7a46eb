/* Compiles an expression with the types of rules. If that fails, it tries the other types that
 * stored records can have, but reports the first mistake. */
#include "policy/expression/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "schema/cursor.h"

struct stored_source {
    const struct stored_types *types;
    struct slice text;
    const struct cel_type *result; /* NULL: any */
};

static struct schema *schema_of_part(const struct stored_types *t, bool is_key)
{
    struct schema *s = t->schema[is_key];
    return s && schema_format_of(s) != SCHEMA_BYTES ? s : NULL;
}

/* It has no program yet. */
static struct stored_expression *new_expression(const struct stored_types *t)
{
    struct stored_expression *e = MEM_NEW(struct stored_expression);
    e->keys.key.format = t->contract ? t->contract->key.format : KEY_BYTES;
    e->keys.key.window = t->contract ? t->contract->key.window : KEY_WINDOW_NONE;
    for (int is_key = 0; is_key < 2; is_key++) {
        struct schema *schema = schema_of_part(t, is_key);
        e->view[is_key].kind = schema ? VIEW_BY_SCHEMA : VIEW_AS_STORED;
        e->view[is_key].types.types = schema ? schema_types_new(schema, false) : NULL;
    }
    return e;
}

static const struct cel_type *type_of_part(const struct stored_expression *e, bool is_key)
{
    if (e->view[is_key].kind != VIEW_AS_STORED)
        return schema_types_root(e->view[is_key].types.types);
    return is_key && e->keys.key.format != KEY_BYTES ? CEL_T(STRING) : CEL_T(BYTES);
}

static bool compile_program(struct stored_expression *e, const struct stored_source *s,
                            struct cel_problem *problem)
{
    const struct cel_variable variables[STORED_VARIABLES] = {
        [STORED_VALUE] = {"value", type_of_part(e, false), NULL},
        [STORED_KEY] = {"key", type_of_part(e, true), NULL},
        [STORED_HEADERS] = {"headers", &rule_headers_type, NULL},
        [STORED_TIME] = {"time", CEL_T(TIMESTAMP), NULL},
        [STORED_PARTITION] = {"partition", CEL_T(INT), NULL},
        [STORED_OFFSET] = {"offset", CEL_T(INT), NULL},
        [STORED_REASON] = {"reason", CEL_T(STRING), NULL}};
    const struct cel_env env = {.variables = variables,
                                .n_variables = STORED_REASON + s->types->has_reason,
                                .result = s->result,
                                .expects_invalid = true};
    e->program = cel_compile(&env, s->text, problem);
    return e->program != NULL;
}

/* Rules see bytes where a reader may be shown JSON or text. */
static bool compile_as_shown(struct stored_expression *e, const struct stored_source *s,
                             struct cel_problem *problem)
{
    static const struct schema_options defaults;
    for (int is_key = 0; is_key < 2; is_key++) {
        if (e->view[is_key].kind != VIEW_AS_STORED || type_of_part(e, is_key) != CEL_T(BYTES))
            continue;
        if (!e->any_json)
            (void)schema_compile(SCHEMA_JSON, SLICE_LIT("{}"), NULL, 0, &defaults, &e->any_json,
                                 NULL, NULL);
        ASSERT(e->any_json);
        e->view[is_key].kind = VIEW_AS_SHOWN;
        e->view[is_key].types.types = schema_types_new(e->any_json, false);
    }
    return e->any_json && compile_program(e, s, problem);
}

/* The types of the i-th earlier version, or NULL. */
static struct schema_types *earlier_types(const struct stored_types *t,
                                          const struct schema_types *current, size_t i)
{
    struct schema *earlier = t->earlier && current ? t->earlier(t->arg, i) : NULL;
    return earlier && schema_format_of(earlier) == schema_format_of(t->schema[STORED_VALUE])
               ? schema_types_of_version(current, earlier, false)
               : NULL;
}

/* For a field that the schema no longer has. All records are then read as that version. */
static bool compile_as_earlier(struct stored_expression *e, const struct stored_source *s)
{
    struct rule_types *of_value = &e->view[STORED_VALUE].types;
    struct schema_types *current = of_value->types;
    struct cel_problem ignored;
    for (size_t i = 0; i < STORED_EARLIER_MAX && !e->program; i++) {
        of_value->types = earlier_types(s->types, current, i);
        if (of_value->types && !compile_program(e, s, &ignored))
            schema_types_free(of_value->types);
    }
    if (e->program)
        schema_types_free(current);
    else
        of_value->types = current;
    return e->program != NULL;
}

static bool has_json_members(const struct stored_types *t)
{
    const struct schema *s = schema_of_part(t, false);
    return s && (schema_format_of(s) == SCHEMA_JSON || schema_format_of(s) == SCHEMA_MSGPACK);
}

static bool is_one_word(struct slice text)
{
    return text.n > 0 && !slice_find(text, '.') && !slice_find(text, '(') && !slice_find(text, '"');
}

/* Is it only the schema's description of the value that the expression contradicts? */
static bool fits_any_value(const struct stored_source *s)
{
    struct stored_types without_schema = *s->types;
    without_schema.schema[STORED_VALUE] = NULL;
    struct stored_expression *e = new_expression(&without_schema);
    struct cel_problem ignored;
    bool fits = compile_as_shown(e, s, &ignored);
    stored_expression_free(e);
    return fits;
}

static const char *advice_for(const struct stored_source *s, const struct cel_problem *problem)
{
    if (problem->kind == CEL_PROBLEM_SYNTAX && slice_starts(s->text, SLICE_LIT("/")))
        return " (an expression names a field as in value.customer.id == \"c-17\")";
    if (problem->kind == CEL_WARNING_SYMBOL)
        return " (to find a symbol that the schema lacks, convert the field with string())";
    if (problem->kind != CEL_PROBLEM_TYPE)
        return "";
    if (!s->result && problem->offset == 0 && is_one_word(s->text))
        return " (a string needs double quotes, which the shell must keep: '/currency=\"EUR\"')";
    if (has_json_members(s->types) && fits_any_value(s))
        return " (dyn(value).NAME reads a member that the schema lacks or declares with another "
               "type)";
    return "";
}

static int report_problem(const struct stored_source *s, const struct cel_problem *problem,
                          struct err *err)
{
    struct arena a = {0};
    int rc =
        err_set(err, ERR_INVALID, "%s%s", rule_problem_text(problem, &a), advice_for(s, problem));
    arena_free(&a);
    return rc;
}

/* No record can have such a symbol unless it is invalid, and it is most likely a mistake. */
static const struct cel_problem *find_unknown_symbol(const struct stored_expression *e,
                                                     const struct stored_types *t)
{
    const struct cel_info *info = cel_program_info(e->program);
    for (size_t i = 0; i < info->n_warnings && !t->has_reason; i++)
        if (info->warnings[i].kind == CEL_WARNING_SYMBOL)
            return &info->warnings[i];
    return NULL;
}

static struct stored_expression *compile_expression(const struct stored_source *s, struct err *err)
{
    struct stored_expression *e = new_expression(s->types);
    struct cel_problem problem;
    if (!compile_program(e, s, &problem) && problem.kind == CEL_PROBLEM_TYPE &&
        !compile_as_shown(e, s, &problem) && e->view[STORED_VALUE].kind == VIEW_BY_SCHEMA)
        (void)compile_as_earlier(e, s);
    const struct cel_problem *mistake = e->program ? find_unknown_symbol(e, s->types) : &problem;
    if (!mistake)
        return e;
    (void)report_problem(s, mistake, err);
    stored_expression_free(e);
    return NULL;
}

struct stored_expression *stored_condition_new(const struct stored_types *t, struct slice text,
                                               struct err *err)
{
    return compile_expression(&(struct stored_source){t, text, CEL_T(BOOL)}, err);
}

/* A field that is only removed may be one that the schema lacks: in JSON any, and otherwise one of
 * an earlier version. */
static int check_field(const struct stored_types *t, struct place_path field,
                       const struct cel_type *result, struct err *err)
{
    struct schema *schema = schema_of_part(t, false);
    bool removes = result->kind == CEL_NULL;
    if (!schema || (removes && has_json_members(t)))
        return assigned_field_check(CEL_T(DYN), field, result, err);
    struct schema_types *current = schema_types_new(schema, false);
    int rc = assigned_field_check(schema_types_root(current), field, result, err);
    for (size_t i = 0; i < STORED_EARLIER_MAX && rc != 0 && removes; i++) {
        struct schema_types *earlier = earlier_types(t, current, i);
        if (earlier)
            rc = assigned_field_check(schema_types_root(earlier), field, result, NULL);
        schema_types_free(earlier);
    }
    schema_types_free(current);
    return rc;
}

struct stored_expression *stored_assignment_new(const struct stored_types *t,
                                                struct place_path field, struct slice text,
                                                struct err *err)
{
    struct stored_expression *e = compile_expression(&(struct stored_source){t, text, NULL}, err);
    if (e && check_field(t, field, cel_program_info(e->program)->type, err) != 0) {
        stored_expression_free(e);
        return NULL;
    }
    return e;
}

struct stored_expression *stored_text_new(const struct stored_types *t, struct slice text,
                                          struct err *err)
{
    struct stored_expression *e = compile_expression(&(struct stored_source){t, text, NULL}, err);
    enum cel_kind kind = e ? cel_program_info(e->program)->type->kind : CEL_DYN;
    if (kind != CEL_STRING && kind != CEL_DYN) {
        (void)err_set(err, ERR_INVALID, "the value of a header must be a string");
        stored_expression_free(e);
        return NULL;
    }
    return e;
}

void stored_expression_free(struct stored_expression *e)
{
    if (!e)
        return;
    cel_program_free(e->program);
    rule_types_free(&e->view[STORED_VALUE].types);
    rule_types_free(&e->view[STORED_KEY].types);
    schema_unref(e->any_json);
    arena_free(&e->scratch);
    bytes_free(&e->json);
    mem_free(e);
}

enum stored_need stored_expression_need(const struct stored_expression *e, bool is_key)
{
    if (!(cel_program_info(e->program)->variables & 1U << is_key) ||
        e->view[is_key].kind == VIEW_AS_STORED)
        return STORED_NEEDS_NOTHING;
    return e->view[is_key].kind == VIEW_BY_SCHEMA ? STORED_NEEDS_PAYLOAD : STORED_NEEDS_SHOWN;
}

bool stored_expression_is_constant(const struct stored_expression *e)
{
    return cel_program_info(e->program)->variables == 0;
}
