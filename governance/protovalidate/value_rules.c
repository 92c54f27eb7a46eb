/* Compiles the option (buf.validate.field). */
#include "protovalidate/compiler.h"

/* A field, or the items, keys or values in it. */
struct subject {
    const struct proto_field *field;
    const struct cel_type *type;
    bool is_item;
    struct pv_field_rules *all;
    struct pv_value *out;
};

static void add_value(struct pv_compiler *c, const struct subject *s,
                      const struct cel_value *option);

/* The member of FieldRules that has the standard rules for this type; "": there is none. */
static const char *rules_name(const struct subject *s)
{
    const struct proto_message *m = s->field->message;
    if (s->field->repeated && !s->is_item)
        return m && m->entry ? "map" : "repeated";
    if (!m)
        return proto_type_names[s->field->type];
    switch (m->known) {
    case KNOWN_ANY:
        return "any";
    case KNOWN_TIMESTAMP:
        return "timestamp";
    case KNOWN_DURATION:
        return "duration";
    case KNOWN_FIELD_MASK:
        return "field_mask";
    case KNOWN_WRAPPER:
        return proto_type_names[m->field[0].type];
    default:
        return "";
    }
}

static void add_items(struct pv_compiler *c, const struct subject *s,
                      const struct cel_value *option, bool keys)
{
    const struct subject items = {
        .field = s->type->kind == CEL_MAP ? &s->field->message->field[keys ? 0 : 1] : s->field,
        .type = keys ? s->type->key : s->type->element,
        .is_item = true,
        .out = keys ? &s->all->key : &s->all->item};
    add_value(c, &items, option);
}

static bool is_rule(const struct subject *s, const struct pv_member *rule, const char *group,
                    const char *name, enum cel_kind kind)
{
    return rule->value.kind == kind && slice_eq_str(rule->field->name, name) &&
           strcmp(rules_name(s), group) == 0;
}

/* The standard rules for which validate.proto has no expression. False: it is none of them. */
static bool add_built_in(struct pv_compiler *c, const struct subject *s,
                         const struct pv_scope *scope)
{
    const struct pv_member *rule = scope->rule;
    if (is_rule(s, rule, "repeated", "items", CEL_MESSAGE) ||
        is_rule(s, rule, "map", "values", CEL_MESSAGE))
        add_items(c, s, &rule->value, false);
    else if (is_rule(s, rule, "map", "keys", CEL_MESSAGE))
        add_items(c, s, &rule->value, true);
    else if (is_rule(s, rule, "enum", "defined_only", CEL_BOOL))
        s->out->defined = rule->value.b ? s->field->symbols : NULL;
    else if (is_rule(s, rule, "any", "in", CEL_LIST))
        pv_add_expression(c, scope, SLICE_LIT("any.in"),
                          SLICE_LIT("type URL must be in the allow list"),
                          SLICE_LIT("this.type_url in rule"));
    else if (is_rule(s, rule, "any", "not_in", CEL_LIST))
        pv_add_expression(c, scope, SLICE_LIT("any.not_in"),
                          SLICE_LIT("type URL must not be in the block list"),
                          SLICE_LIT("!(this.type_url in rule)"));
    else /* a parameter of well_known_regex */
        return is_rule(s, rule, "string", "strict", CEL_BOOL);
    return true;
}

static void add_standard(struct pv_compiler *c, const struct subject *s,
                         const struct pv_member *group)
{
    const char *expected = rules_name(s);
    const struct pv_member *rule;
    if (!slice_eq_str(group->field->name, expected)) {
        if (*expected)
            pv_report(c, PV_INVALID, "has %.*s rules, but its type needs %s rules",
                      SLICE_FMT(group->field->name), expected);
        else
            pv_report(c, PV_UNSUPPORTED, "%.*s rules cannot be applied to a %.*s",
                      SLICE_FMT(group->field->name), SLICE_FMT(s->field->message->name));
        return;
    }
    for (size_t i = 0, n = pv_members(&group->value, &rule); i < n; i++) {
        const struct proto_field *definition = rule[i].field->host;
        const struct pv_scope scope = {s->type, &group->value, &rule[i], s->out};
        if (!add_built_in(c, s, &scope) &&
            pv_add_expressions(c, &scope, pv_read_option(c, PV_PREDEFINED, definition->options)) ==
                0)
            pv_report_unknown(c, &rule[i]);
    }
}

/* `skipped` and `ignore_empty` are the earlier forms of `ignore`. */
static enum pv_ignore ignore_of(struct pv_compiler *c, const struct cel_value *option)
{
    const struct cel_value *ignore = pv_member(option, "ignore", CEL_INT);
    if (pv_flag(option, "skipped"))
        return PV_IGNORE_ALWAYS;
    if (!ignore)
        return pv_flag(option, "ignore_empty") ? PV_IGNORE_ZERO : PV_IGNORE_UNSET;
    if (ignore->i >= 0 && ignore->i <= PV_IGNORE_ALWAYS)
        return (enum pv_ignore)ignore->i;
    pv_report(c, PV_UNSUPPORTED, "this value of ignore is unknown");
    return PV_IGNORE_UNSET;
}

static void add_value(struct pv_compiler *c, const struct subject *s,
                      const struct cel_value *option)
{
    static const struct pv_known general[] = {{"cel", CEL_LIST},
                                              {"cel_expression", CEL_LIST},
                                              {"required", CEL_BOOL},
                                              {"ignore", CEL_INT},
                                              {"skipped", CEL_BOOL},
                                              {"ignore_empty", CEL_BOOL},
                                              {0}};
    const struct pv_member *member;
    s->out->is_message = s->field->message != NULL;
    s->out->ignore = ignore_of(c, option);
    if (s->out->ignore == PV_IGNORE_ALWAYS)
        return;
    pv_add_expressions(c, &(struct pv_scope){.type = s->type, .out = s->out}, option);
    for (size_t i = 0, n = pv_members(option, &member); i < n; i++) {
        const struct proto_field *definition = member[i].field->host;
        if (definition->oneof && member[i].value.kind == CEL_MESSAGE)
            add_standard(c, s, &member[i]);
        else if (!pv_is_known(&member[i], general))
            pv_report_unknown(c, &member[i]);
    }
}

const struct pv_field_rules *pv_compile_field(struct pv_compiler *c, const struct cel_field *field)
{
    const struct proto_field *f = field->host;
    const struct cel_value *option = pv_read_option(c, PV_ON_FIELD, f->options);
    const uintptr_t key[] = {(uintptr_t)option, (uintptr_t)f->message, (uintptr_t)f->symbols,
                             f->type, f->repeated};
    struct pv_field_rules *rules = map_get(&c->shared, slice_of(key, sizeof key));
    if (rules && c->problems == 0)
        return rules;
    rules = arena_zalloc(&c->v->arena, 1, sizeof *rules);
    map_put(&c->shared, slice_of(key, sizeof key), rules);
    add_value(c, &(struct subject){f, field->type, false, rules, &rules->whole}, option);
    rules->required = pv_flag(option, "required") && rules->whole.ignore != PV_IGNORE_ALWAYS;
    rules->sets_ignore = pv_member(option, "ignore", CEL_INT) != NULL;
    return rules;
}
