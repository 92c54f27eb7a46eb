/* Reads options, and compiles the expressions in them. */
#include "protovalidate/compiler.h"

void pv_report(struct pv_compiler *c, enum pv_problem kind, const char *format, ...)
{
    if (c->problems++ >= PV_PROBLEMS_MAX || !c->reporter)
        return;
    struct bytes place = {0}, text = {0};
    va_list arguments;
    va_start(arguments, format);
    bytes_vprintf(&text, format, arguments);
    va_end(arguments);
    bytes_add_slice(&place, c->message);
    if (c->member.n > 0)
        bytes_printf(&place, ".%.*s", SLICE_FMT(c->member));
    c->reporter->problem(c->reporter->context, kind == PV_UNSUPPORTED, bytes_cstr(&place),
                         bytes_cstr(&text));
    bytes_free(&place);
    bytes_free(&text);
}

static void report_size(struct pv_compiler *c)
{
    pv_report(c, PV_UNSUPPORTED, "the schema has too many rules, or they are too large");
    c->problems = PV_PROBLEMS_MAX;
}

static struct cel_value *decode_option(struct pv_compiler *c, enum pv_option which,
                                       struct slice options)
{
    struct bytes raw = {0};
    struct cel_value *v = NULL;
    bool defined = pv_option_canonical(&c->options, which, options, &raw);
    if (defined && raw.n > 0) {
        const struct proto_message *m = c->options.extension[which]->message;
        bytes_clear(&raw);
        pv_option_bytes(&c->options, which, options, &raw);
        v = arena_alloc(&c->v->arena, sizeof *v);
        *v = pv_constant_read(&c->constants, proto_message_type(c->types, m), bytes_slice(&raw));
    }
    bytes_free(&raw);
    if (c->options.steps < 0 || c->constants.run.steps < 0)
        report_size(c);
    else if (!defined || (v && v->kind != CEL_MESSAGE))
        pv_report(c, PV_UNSUPPORTED, "has a rule that the schema's validate.proto does not define");
    else
        return v;
    return NULL;
}

const struct cel_value *pv_read_option(struct pv_compiler *c, enum pv_option which,
                                       struct slice options)
{
    if (options.n == 0 || c->problems >= PV_PROBLEMS_MAX)
        return NULL;
    struct bytes key = {0};
    bytes_add_u8(&key, (uint8_t)which);
    bytes_add_slice(&key, options);
    struct cel_value *v = map_get(&c->read, bytes_slice(&key));
    if (!v) {
        v = decode_option(c, which, options);
        if (v)
            map_put(&c->read, bytes_slice(&key), v);
    }
    bytes_free(&key);
    return v;
}

bool pv_is_known(const struct pv_member *member, const struct pv_known *known)
{
    while (known->name && !slice_eq_str(member->field->name, known->name))
        known++;
    return known->name && known->kind == member->value.kind;
}

void pv_report_unknown(struct pv_compiler *c, const struct pv_member *member)
{
    pv_report(c, PV_UNSUPPORTED,
              "the rule %.*s is unknown, and validate.proto has no expression for it",
              SLICE_FMT(member->field->name));
}

void pv_expect_known(struct pv_compiler *c, const struct cel_value *option,
                     const struct pv_known *known)
{
    const struct pv_member *member;
    for (size_t i = 0, n = pv_members(option, &member); i < n; i++)
        if (!pv_is_known(&member[i], known))
            pv_report_unknown(c, &member[i]);
}

/* The full name of an enum's symbol, or of a message. */
static bool resolve_name(void *host, struct slice name, struct cel_value *out)
{
    const struct pv_compiler *c = host;
    const struct proto_message *m = proto_find_message(c->v->root->schema, name);
    if (m) {
        *out = (struct cel_value){.kind = CEL_TYPE, .s = m->name};
        return true;
    }
    size_t at = name.n;
    while (at > 0 && name.p[at - 1] != '.')
        at--;
    const struct proto_enum *e = at > 0 ? map_get(&c->enums, slice_of(name.p, at - 1)) : NULL;
    uint32_t i = e ? proto_find_name(e->by_name, e->n, slice_from(name, at)) : UINT32_MAX;
    if (i != UINT32_MAX)
        *out = cel_int(e->symbol[i].number);
    return i != UINT32_MAX;
}

static struct cel_program *compile_source(struct pv_compiler *c, const struct pv_scope *scope,
                                          struct slice id, struct slice source)
{
    struct cel_variable variables[PV_VARIABLES] = {
        [PV_THIS] = {"this", scope->type, NULL}, [PV_NOW] = {"now", CEL_T(TIMESTAMP), NULL}};
    if (scope->rule) {
        variables[PV_RULES] =
            (struct cel_variable){"rules", scope->rules->object.cls->type, scope->rules};
        variables[PV_RULE] =
            (struct cel_variable){"rule", scope->rule->field->type, &scope->rule->value};
    }
    const struct cel_env env = {.variables = variables,
                                .n_variables = scope->rule ? PV_VARIABLES : PV_RULES,
                                .functions = pv_functions,
                                .standard = true,
                                .resolve = resolve_name,
                                .host = c};
    struct cel_problem problem;
    struct cel_program *p = cel_compile(&env, source, &problem);
    if (p)
        return p;
    bool invalid = problem.kind == CEL_PROBLEM_SYNTAX || problem.kind == CEL_PROBLEM_TYPE;
    const char *line =
        problem.line > 1 ? arena_printf(&c->v->arena, "line %u, ", problem.line) : "";
    pv_report(c, invalid ? PV_INVALID : PV_UNSUPPORTED, "%.*s: %scolumn %u: %s", SLICE_FMT(id),
              line, problem.column, problem.message);
    return NULL;
}

/* Most expressions of a standard rule are for other combinations of its parameters. */
static bool always_passes(const struct cel_info *info)
{
    const struct cel_value *v = info->constant;
    return v && (v->kind == CEL_BOOL ? v->b : v->kind == CEL_STRING && v->s.n == 0);
}

void pv_add_expression(struct pv_compiler *c, const struct pv_scope *scope, struct slice id,
                       struct slice message, struct slice source)
{
    struct arena *a = &c->v->arena;
    c->source_bytes += source.n;
    if (c->programs == PV_PROGRAMS_MAX || c->source_bytes > PV_SOURCE_BYTES_MAX)
        report_size(c);
    if (id.n == 0)
        id = source;
    struct cel_program *p =
        c->problems < PV_PROBLEMS_MAX ? compile_source(c, scope, id, source) : NULL;
    const struct cel_info *info = p ? cel_program_info(p) : NULL;
    c->prepared_weight += info ? info->prepared_weight : 0;
    if (c->prepared_weight > PV_PREPARED_WEIGHT_MAX)
        report_size(c);
    if (!info || always_passes(info)) {
        cel_program_free(p);
        return;
    }
    enum cel_kind kind = info->type->kind;
    if (kind != CEL_BOOL && kind != CEL_STRING && kind != CEL_DYN)
        pv_report(c, PV_INVALID, "%.*s: the result must be a bool or a string, but is %s",
                  SLICE_FMT(id), cel_type_text(a, info->type));
    struct pv_rule *rule = arena_alloc(a, sizeof *rule);
    *rule = (struct pv_rule){.program = p,
                             .id = arena_strdup(a, id),
                             .message = message.n ? arena_strdup(a, message) : "is not satisfied",
                             .custom = !scope->rule || pv_is_extension(scope->rule->field->host),
                             .reads_now = (info->variables >> PV_NOW & 1) != 0,
                             .older = c->v->rules};
    *(scope->out->last ? &scope->out->last->next : &scope->out->first) = rule;
    c->v->rules = scope->out->last = rule;
    c->v->reads_now |= rule->reads_now;
    c->programs++;
}

size_t pv_add_expressions(struct pv_compiler *c, const struct pv_scope *scope,
                          const struct cel_value *option)
{
    static const struct pv_known parts[] = {
        {"id", CEL_STRING}, {"message", CEL_STRING}, {"expression", CEL_STRING}, {0}};
    const struct cel_value *text, *rule;
    size_t texts_n = pv_items(option, "cel_expression", &text);
    size_t rules_n = pv_items(option, "cel", &rule);
    for (size_t i = 0; i < texts_n; i++)
        pv_add_expression(c, scope, SLICE_NULL, SLICE_NULL,
                          text[i].kind == CEL_STRING ? text[i].s : SLICE_LIT(""));
    for (size_t i = 0; i < rules_n; i++) {
        pv_expect_known(c, &rule[i], parts);
        pv_add_expression(c, scope, pv_text(&rule[i], "id"), pv_text(&rule[i], "message"),
                          pv_text(&rule[i], "expression"));
    }
    return texts_n + rules_n;
}
