#include "catalogue/schemas/conditions.h"

#include "base/mem.h"
#include "policy/parse.h"
#include "policy/rules/rule_set.h"

enum { SUFFIX_MAX = 6 }; /* "-2", which makes a name unique */

struct collection {
    struct arena *arena;
    struct json_doc set;
    struct condition *item;
    size_t n, cap;
};

static struct slice member_text(struct collection *c, uint32_t object, const char *name,
                                const char *otherwise)
{
    uint32_t at = json_get(&c->set, object, name);
    return json_type(&c->set, at) == JSON_STRING ? json_string(&c->set, at, c->arena)
                                                 : slice_str(otherwise);
}

/* The defaults are those of Confluent's registry. */
static bool runs_on_write(struct collection *c, uint32_t rule, const char *kind)
{
    return json_type(&c->set, json_get(&c->set, rule, "disabled")) != JSON_TRUE &&
           slice_starts(member_text(c, rule, "mode", "WRITEREAD"), SLICE_LIT("WRITE")) &&
           slice_eq_str(member_text(c, rule, "kind", "TRANSFORM"), kind);
}

static bool transforms(struct collection *c, const char *member)
{
    uint32_t list = json_get(&c->set, 0, member);
    for (uint32_t i = json_first_item(&c->set, list); i != JSON_NONE;
         i = json_sibling(&c->set, list, i))
        if (runs_on_write(c, i, "TRANSFORM"))
            return true;
    return false;
}

static bool is_name_taken(const struct collection *c, struct slice name)
{
    for (size_t i = 0; i < c->n; i++)
        if (slice_eq(c->item[i].rule.name, name))
            return true;
    return false;
}

/* A condition may have any name, but a rule may not. */
static struct slice rule_name_for(struct collection *c, struct slice given)
{
    char text[POLICY_RULE_NAME_MAX + 1] = "-";
    for (size_t i = 0; i < given.n && i < POLICY_RULE_NAME_MAX; i++) {
        uint8_t b = given.p[i];
        text[i] = (char)(field_name_valid(slice_of(&b, 1)) || (b == '.' && i > 0) ? b : '-');
    }
    struct slice name = arena_copy(c->arena, slice_str(text));
    for (size_t number = c->n + 1; is_name_taken(c, name); number++)
        name = slice_str(
            arena_printf(c->arena, "%.*s-%zu", POLICY_RULE_NAME_MAX - SUFFIX_MAX, text, number));
    return name;
}

/* The first line of the condition's `doc`, cut between two characters. */
static struct slice rule_message_for(struct slice doc)
{
    size_t n = 0;
    while (n < doc.n && n < POLICY_RULE_MESSAGE_MAX && doc.p[n] >= ' ')
        n++;
    while (n > 0 && n < doc.n && (doc.p[n] & 0xc0) == 0x80)
        n--;
    return slice_of(doc.p, n);
}

/* The member has one action, or two in the form "WRITING,READING". */
static bool writes_with(struct collection *c, uint32_t rule, const char *member, const char *action)
{
    struct slice given = member_text(c, rule, member, "");
    size_t n = strlen(action);
    return slice_starts(given, slice_str(action)) && (given.n == n || given.p[n] == ',');
}

static void add_condition(struct collection *c, uint32_t rule, const char *obstacle)
{
    struct slice type = member_text(c, rule, "type", "missing");
    struct slice expression = member_text(c, rule, "expr", "");
    bool passes = writes_with(c, rule, "onFailure", "NONE");
    struct slice name = rule_name_for(c, member_text(c, rule, "name", ""));
    if (!slice_eq_nocase(type, SLICE_LIT("CEL")))
        obstacle = arena_printf(c->arena, "its type is %.*s, and only CEL is supported",
                                SLICE_FMT(rule_message_for(type)));
    else if (!expression.n || expression.n > POLICY_RULE_EXPRESSION_MAX)
        obstacle = arena_printf(c->arena, "its expression must have 1 to %d bytes",
                                POLICY_RULE_EXPRESSION_MAX);
    else if (writes_with(c, rule, "onSuccess", "ERROR") || writes_with(c, rule, "onSuccess", "DLQ"))
        obstacle = "its onSuccess rejects the records that meet it; write the opposite rule";
    MEM_ROOM(c->item, c->n, c->cap, 8);
    c->item[c->n++] =
        (struct condition){.rule = {.name = name,
                                    .expression = expression,
                                    .message = rule_message_for(member_text(c, rule, "doc", "")),
                                    .mode = passes ? RULE_SHADOW : RULE_ENFORCE,
                                    .dialect = RULE_DIALECT_CONFLUENT},
                           .obstacle = obstacle};
}

static void add_conditions(struct collection *c, const char *member, const char *obstacle)
{
    uint32_t list = json_get(&c->set, 0, member);
    for (uint32_t i = json_first_item(&c->set, list); i != JSON_NONE;
         i = json_sibling(&c->set, list, i))
        if (runs_on_write(c, i, "CONDITION"))
            add_condition(c, i, obstacle);
}

static void add_rule_set(struct collection *c, struct slice set, const char *obstacle)
{
    if (!set.n || json_parse(&c->set, set, NULL, NULL) != 0 ||
        slice_eq_str(member_text(c, 0, "enableAt", "ALL"), "NONE"))
        return;
    if (transforms(c, "domainRules") || transforms(c, "encodingRules"))
        obstacle = "its rule set transforms values on writing, so the broker sees other values "
                   "than the client";
    add_conditions(c, "domainRules", obstacle);
    add_conditions(c, "encodingRules", "it applies to encoded bytes");
}

/* If a contract has added a version without the rule set, the one before it still counts. */
static const struct view_schema *schema_with_rules(const struct view *v, struct slice name,
                                                   bool is_key)
{
    const struct view_subject *s =
        view_topic_subject(v, &(struct view_topic){.name = name}, is_key);
    for (size_t i = s ? s->versions_n : 0; i-- > 0;) {
        const struct view_version *version = &s->version[i];
        if (!version->deleted && version->schema->rules.n)
            return version->schema;
        if (!version->deleted && !version->since)
            break;
    }
    return NULL;
}

/* Accepting a proposal takes only its schema. The newest one with another rule set is reported. */
static void add_proposed(struct collection *c, const struct view *v, struct slice name,
                         struct slice registered)
{
    for (size_t i = view_proposals_n(v); i-- > 0;) {
        const struct view_proposal *p = view_proposal_at(v, i);
        if (!p->rules.n || p->is_key || !slice_eq(p->topic, name) || slice_eq(p->rules, registered))
            continue;
        add_rule_set(
            c, p->rules,
            arena_printf(c->arena, "it is in proposal %d, which changes only the schema", p->id));
        return;
    }
}

static bool has_rule(const struct contract *k, const struct contract_rule *rule)
{
    for (size_t i = 0; i < k->rules.n; i++)
        if (slice_eq(k->rules.item[i].name, rule->name) ||
            slice_eq(k->rules.item[i].expression, rule->expression))
            return true;
    return false;
}

static const char *compile_error(const struct contract *k, struct contract_rule *rule,
                                 struct schema *schema, struct arena *a)
{
    struct contract trial = {.name = k->name,
                             .type = k->type,
                             .value = {.format = k->value.format, .framing = k->value.framing},
                             .rules = {rule, 1}};
    struct document_errors errors = {0};
    struct rule_set *set = rule_set_new(&trial, NULL, 0);
    const char *error = rule_set_check(set, schema, NULL, &errors, NULL)
                            ? NULL
                            : arena_printf(a, "%s", errors.item[0].detail);
    rule_set_unref(set);
    document_errors_free(&errors);
    return error;
}

struct conditions conditions_missing(const struct view *v, const struct contract *k,
                                     struct schema *schema, struct arena *a)
{
    const struct view_schema *value = schema_with_rules(v, k->name, false);
    const struct view_schema *key = schema_with_rules(v, k->name, true);
    struct collection c = {.arena = a};
    add_rule_set(&c, value ? value->rules : SLICE_NULL,
                 k->value.format == SCHEMA_BYTES ? "the contract has no schema" : NULL);
    add_rule_set(&c, key ? key->rules : SLICE_NULL, "it applies to keys; write a rule with `key`");
    add_proposed(&c, v, k->name, value ? value->rules : SLICE_NULL);
    struct conditions out = {.item = c.n ? arena_alloc(a, c.n * sizeof *out.item) : NULL};
    for (size_t i = 0, rules = k->rules.n; i < c.n; i++) {
        struct condition one = c.item[i];
        if (has_rule(k, &one.rule))
            continue;
        if (!one.obstacle && rules == POLICY_RULES_MAX)
            one.obstacle = arena_printf(a, "a contract has at most %d rules", POLICY_RULES_MAX);
        if (!one.obstacle && schema)
            one.obstacle = compile_error(k, &one.rule, schema, a);
        rules += !one.obstacle;
        out.item[out.n++] = one;
    }
    json_free(&c.set);
    mem_free(c.item);
    return out;
}

struct conditions conditions_of_topic(const struct view *v, struct slice name, struct arena *a)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    const struct view_schema *registered = schema_with_rules(v, name, false);
    struct schema *schema = NULL;
    if (t && !t->deleted && t->contract) {
        bool compiled = registered && view_topic_schema(t, &schema);
        return conditions_missing(v, t->contract, compiled ? schema : NULL, a);
    }
    struct contract k = {.name = name, .value.framing = FRAMING_CONFLUENT};
    if (registered) {
        k.value.format = registered->format;
        schema = view_schema_compile(v, registered);
    }
    struct conditions out = conditions_missing(v, &k, schema, a);
    schema_unref(schema);
    return out;
}

struct rule_list conditions_append(struct rule_list rules, struct conditions list,
                                   enum rule_mode mode, struct arena *a)
{
    struct rule_list out = {.item = arena_zalloc(a, rules.n + list.n + 1, sizeof *out.item)};
    for (size_t i = 0; i < rules.n; i++)
        out.item[out.n++] = rules.item[i];
    for (size_t i = 0; i < list.n; i++) {
        struct contract_rule rule = list.item[i].rule;
        rule.mode = mode < rule.mode ? mode : rule.mode;
        if (!list.item[i].obstacle)
            out.item[out.n++] = rule;
    }
    return out;
}
