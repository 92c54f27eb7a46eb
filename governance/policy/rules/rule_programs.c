#include "policy/rules/rule_programs.h"

#include "base/mem.h"
#include "policy/parse.h"
#include "policy/rules/internal.h"
#include "protovalidate/protovalidate.h"
#include "schema/cursor.h"

#include <stdatomic.h>

struct rule_cursor {
    struct rule_cursor *next;
    const struct schema *writer; /* the cursor's reference keeps its address unique */
    struct schema_cursor *cursor;
};

/* ---- one rule ---- */

const char *rule_problem_text(const struct cel_problem *problem, struct arena *a)
{
    if (problem->line > 1)
        return arena_printf(a, "line %u, column %u: %s", problem->line, problem->column,
                            problem->message);
    return arena_printf(a, "column %u: %s", problem->column, problem->message);
}

/* The position of the semicolon in Confluent's "GUARD ; BODY", or text.n. */
static size_t guard_end(struct slice text)
{
    uint8_t quote = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (quote && text.p[i] == '\\')
            i++;
        else if (quote)
            quote = text.p[i] == quote ? 0 : quote;
        else if (text.p[i] == '"' || text.p[i] == '\'')
            quote = text.p[i];
        else if (text.p[i] == ';')
            return i;
    }
    return text.n;
}

/* Blanks the guard, so that the body keeps its lines and columns. */
static struct slice without_guard(struct slice text, size_t end, struct arena *a, bool *has_guard)
{
    uint8_t *body = arena_alloc(a, text.n);
    size_t n = 0;
    for (size_t i = 0; i < text.n; i++) {
        *has_guard |= i < end && text.p[i] > ' ';
        if (i > end || text.p[i] == '\n')
            body[n++] = text.p[i];
        else if ((text.p[i] & 0xc0) != 0x80)
            body[n++] = ' ';
    }
    return slice_of(body, n);
}

/* As in other verdicts: a JSON Pointer into the value, or the name of a header. */
static const char *first_place(const struct cel_info *info, struct arena *a)
{
    const char *path = "";
    if (info->first_variable == RULE_HEADERS && info->n_first_path > 0)
        return arena_strdup(a, info->first_path[0]);
    for (size_t i = 0; info->first_variable == RULE_VALUE && i < info->n_first_path; i++) {
        char longer[POINTER_MAX];
        pointer_child(longer, path, info->first_path[i]);
        path = arena_strdup(a, slice_str(longer));
    }
    return path;
}

void rule_program_init(struct rule_program *out, const struct rule_entry *e,
                       const struct cel_type *value, const struct cel_type *key, size_t *effort,
                       bool defers_patterns, struct arena *a)
{
    bool is_confluent = e->rule->dialect == RULE_DIALECT_CONFLUENT, has_guard = false;
    const struct cel_variable variables[RULE_VARIABLES] = {
        [RULE_VALUE] = {is_confluent ? "message" : "value", value, NULL},
        [RULE_KEY] = {"key", key, NULL},
        [RULE_HEADERS] = {"headers", &rule_headers_type, NULL},
        [RULE_TIME] = {"time", CEL_T(TIMESTAMP), NULL},
        [RULE_NOW] = {"now", CEL_T(TIMESTAMP), NULL},
        [RULE_WRITER] = {"writer", &rule_writer_type, NULL}};
    const struct cel_env env = {.variables = variables,
                                .n_variables = RULE_VARIABLES,
                                .functions = is_confluent ? rule_confluent_functions
                                                          : (struct cel_overloads){0},
                                .result = CEL_T(BOOL),
                                .standard = is_confluent,
                                .policy = e->policy != NULL,
                                .pathless = 1u << RULE_KEY | 1u << RULE_WRITER,
                                .shared_effort = effort,
                                .defers_patterns = defers_patterns};
    struct cel_problem problem;
    char id[RULE_ID_SIZE];
    struct slice text = e->rule->expression;
    size_t end = is_confluent ? guard_end(text) : text.n;
    struct slice body = end < text.n ? without_guard(text, end, a, &has_guard) : text;
    *out = (struct rule_program){.entry = e,
                                 .id = arena_strdup(a, slice_str(rule_entry_id(e, id))),
                                 .path = "",
                                 .is_shadow = e->rule->mode == RULE_SHADOW};
    if (has_guard)
        out->guard = cel_compile(&env, slice_of(text.p, end), &problem);
    if (out->guard || !has_guard)
        out->body = cel_compile(&env, body, &problem);
    if (!out->body) {
        out->problem = rule_problem_text(&problem, a);
        out->is_hidden = problem.kind == CEL_PROBLEM_HIDDEN;
        return;
    }
    out->shown = cel_without_comments(text, a);
    out->path = first_place(cel_program_info(out->body), a);
    out->tests_tombstone = (cel_program_info(out->body)->null_tested & 1u << RULE_VALUE) != 0;
    out->variables = cel_program_info(out->body)->variables |
                     (out->guard ? cel_program_info(out->guard)->variables : 0);
    out->checks_as_written = e->policy && out->variables & (1u << RULE_VALUE | 1u << RULE_KEY);
}

void rule_program_free(struct rule_program *p)
{
    cel_program_free(p->guard);
    cel_program_free(p->body);
}

/* ---- a set ---- */

static const struct cel_type *part_type(struct rule_programs *p, enum rule_dialect dialect,
                                        bool is_key)
{
    struct rule_types *t = &p->part[dialect][is_key];
    if (!p->schema[is_key])
        return is_key && p->contract->key.format != KEY_BYTES ? CEL_T(STRING) : CEL_T(BYTES);
    if (!t->types)
        t->types = schema_types_new(p->schema[is_key], dialect == RULE_DIALECT_CONFLUENT);
    return schema_types_root(t->types);
}

static void report_option(void *errors, bool unsupported, const char *place, const char *message)
{
    document_errors_add(errors, unsupported ? VIOLATION_RULE_UNSUPPORTED : VIOLATION_RULE_INVALID,
                        "/value/protovalidate", "%s: %s", place, message);
}

static void compile_options(struct rule_programs *p, struct document_errors *errors)
{
    const struct protovalidate_reporter reporter = {report_option, errors};
    if (p->schema[RULE_VALUE])
        p->options = protovalidate_compile(p->schema[RULE_VALUE], errors ? &reporter : NULL);
    p->item[p->n++] =
        (struct rule_program){.id = RULE_OPTIONS_ID,
                              .path = "",
                              .problem = p->options ? NULL : "the schema's options do not compile",
                              .variables = 1u << RULE_VALUE,
                              .is_shadow = p->contract->value.protovalidate == RULE_SHADOW};
}

struct rule_programs *rule_programs_new(const struct rule_set *s, struct schema *value,
                                        struct schema *key, struct document_errors *errors)
{
    struct rule_programs *p = mem_zalloc(1, sizeof *p + (s->n + 1) * sizeof *p->item);
    arena_init(&p->arena, 0);
    p->contract = s->contract;
    p->schema[RULE_VALUE] = value ? schema_ref(value) : NULL;
    p->schema[RULE_KEY] = key ? schema_ref(key) : NULL;
    if (s->contract->value.protovalidate != RULE_IGNORE)
        compile_options(p, errors);
    size_t effort[2] = {0}; /* own and inherited rules, which a plan checks separately */
    for (size_t i = 0; i < s->n; i++) {
        enum rule_dialect dialect = s->entry[i].rule->dialect;
        struct rule_program *rule = &p->item[p->n++];
        rule_program_init(rule, &s->entry[i], part_type(p, dialect, false),
                          part_type(p, dialect, true), &effort[s->entry[i].policy != NULL],
                          errors && s->entry[i].policy, &p->arena);
        if (s->has_too_many && i + 1 == POLICY_INHERITED_RULES_MAX) {
            /* It stands for the rules that were left out, so nothing may skip it. */
            rule->is_shadow = false;
            rule->variables = 0;
            rule->problem = arena_printf(&p->arena, "the topic's Policies have more than %d rules",
                                         POLICY_INHERITED_RULES_MAX);
        }
    }
    for (size_t i = 0; i < p->n; i++)
        p->has_shadow |= p->item[i].is_shadow;
    return p;
}

void rule_types_free(struct rule_types *t)
{
    for (struct rule_cursor *c = t->cursors, *next; c; c = next) {
        next = c->next;
        schema_cursor_free(c->cursor);
        mem_free(c);
    }
    schema_types_free(t->types);
}

static void free_one_version(struct rule_programs *p)
{
    for (size_t i = 0; i < p->n; i++)
        rule_program_free(&p->item[i]);
    protovalidate_free(p->options);
    for (int is_key = 0; is_key < 2; is_key++) {
        for (int dialect = 0; dialect < RULE_DIALECTS; dialect++)
            rule_types_free(&p->part[dialect][is_key]);
        schema_unref(p->schema[is_key]);
    }
    arena_free(&p->arena);
    mem_free(p);
}

void rule_programs_free(struct rule_programs *p)
{
    if (!p)
        return;
    for (struct rule_programs *v = p->versions, *next; v; v = next) {
        next = v->next;
        free_one_version(v);
    }
    free_one_version(p);
}

/* ---- other versions of the schemas ---- */

static size_t count_reads(const struct cel_program *p, const struct cel_field *f)
{
    const struct cel_info *info = p ? cel_program_info(p) : NULL;
    size_t n = 0;
    for (size_t i = 0; info && i < info->n_reads; i++)
        n += slice_eq(info->reads[i].field->name, f->name) &&
             info->reads[i].field->number == f->number;
    return n;
}

/* Fields are counted, because different messages can have the same name and number. */
static bool reads_more(const struct cel_program *p, const struct cel_program *than)
{
    const struct cel_info *info = p ? cel_program_info(p) : NULL;
    for (size_t i = 0; info && i < info->n_reads; i++) {
        const struct cel_field *f = info->reads[i].field;
        if (count_reads(p, f) > count_reads(than, f))
            return true;
    }
    return false;
}

static struct rule_programs *compile_version(const struct rule_programs *current,
                                             struct schema *const writer[2])
{
    struct rule_programs *p = mem_zalloc(1, sizeof *p + current->n * sizeof *p->item);
    size_t effort = 0;
    arena_init(&p->arena, 0);
    p->contract = current->contract;
    p->n = current->n;
    for (int is_key = 0; is_key < 2; is_key++) {
        p->schema[is_key] = writer[is_key] ? schema_ref(writer[is_key]) : NULL;
        for (int dialect = 0; dialect < RULE_DIALECTS; dialect++)
            if (current->part[dialect][is_key].types)
                p->part[dialect][is_key].types =
                    schema_types_of_version(current->part[dialect][is_key].types, writer[is_key],
                                            dialect == RULE_DIALECT_CONFLUENT);
    }
    for (size_t i = 0; i < p->n; i++) {
        const struct rule_program *now = &current->item[i];
        struct rule_program rule;
        if (!now->checks_as_written)
            continue;
        enum rule_dialect dialect = now->entry->rule->dialect;
        rule_program_init(&rule, now->entry, part_type(p, dialect, false),
                          part_type(p, dialect, true), &effort, false, &p->arena);
        if (rule.is_hidden ||
            (rule.body && (reads_more(rule.body, now->body) || reads_more(rule.guard, now->guard))))
            p->item[i] = rule;
        else
            rule_program_free(&rule);
    }
    return p;
}

struct rule_programs *rule_programs_of_version(struct rule_programs *p,
                                               struct schema *const writer[2],
                                               struct rule_programs **temporary)
{
    struct rule_programs *first = atomic_load_explicit(&p->versions, memory_order_acquire);
    size_t n = 0;
    for (struct rule_programs *v = first; v; v = v->next, n++)
        if (v->schema[RULE_VALUE] == writer[RULE_VALUE] && v->schema[RULE_KEY] == writer[RULE_KEY])
            return v;
    struct rule_programs *made = compile_version(p, writer);
    made->next = first;
    if (n == RULE_CURSORS_MAX || !atomic_compare_exchange_strong(&p->versions, &first, made))
        *temporary = made;
    return made;
}

const struct schema_cursor *rule_types_cursor(struct rule_types *t, struct schema *writer,
                                              struct schema_cursor **temporary)
{
    struct rule_cursor *first = atomic_load_explicit(&t->cursors, memory_order_acquire);
    size_t n = 0;
    for (const struct rule_cursor *c = first; c; c = c->next, n++)
        if (c->writer == writer)
            return c->cursor;
    struct schema_cursor *cursor = schema_cursor_new(t->types, writer);
    struct rule_cursor *made = MEM_NEW(struct rule_cursor);
    *made = (struct rule_cursor){first, writer, cursor};
    if (n == RULE_CURSORS_MAX || !atomic_compare_exchange_strong(&t->cursors, &first, made)) {
        mem_free(made);
        *temporary = cursor;
    }
    return cursor;
}
