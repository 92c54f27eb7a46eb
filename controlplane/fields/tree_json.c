/* The tree of a JSON Schema. */
#include "fields/tree.h"
#include "schema/json_extensible.h"

/* Everything that applies to one value. */
struct shape {
    struct node_list always;    /* the schema, what it refers to, and its allOf */
    struct node_list sometimes; /* the branches of its oneOf and anyOf, with their parts */
};

/* What a schema says about one member of an object. */
struct member_terms {
    bool is_named, is_required;
    struct text_list rules;
};

static const char *const choice_keywords[] = {"oneOf", "anyOf"};
static const struct node_list no_nodes = {0};

static bool has_keyword(struct field_tree *t, uint32_t schema, const char *keyword)
{
    enum json_type type = json_type(&t->f->doc, fields_member(t->f, schema, keyword));
    return type != JSON_NULL && type != JSON_FALSE;
}

/* ---- Shapes ---- */

static void add_to_shape(struct field_tree *t, struct shape *s, struct node_list *list,
                         uint32_t schema)
{
    if (json_type(&t->f->doc, schema) != JSON_OBJECT || node_list_has(t, s->always, schema) ||
        node_list_has(t, s->sometimes, schema) || !tree_may_continue(t, 0))
        return;
    uint32_t all = fields_member(t->f, schema, "allOf");
    node_list_add(t, list, schema);
    t->nesting++;
    add_to_shape(t, s, list, tree_resolve(t, schema, fields_json_target));
    FIELDS_EACH (t->f, i, all, JSON_ARRAY)
        add_to_shape(t, s, list, i);
    for (size_t k = 0; k < 2; k++) {
        uint32_t branches = fields_member(t->f, schema, choice_keywords[k]);
        FIELDS_EACH (t->f, i, branches, JSON_ARRAY)
            add_to_shape(t, s, &s->sometimes, i);
    }
    t->nesting--;
}

static struct shape shape_of_all(struct field_tree *t, struct node_list always,
                                 struct node_list sometimes)
{
    struct shape s = {0};
    for (size_t i = 0; i < always.n; i++)
        add_to_shape(t, &s, &s.always, always.item[i]);
    for (size_t i = 0; i < sometimes.n; i++)
        add_to_shape(t, &s, &s.sometimes, sometimes.item[i]);
    return s;
}

static struct shape shape_of(struct field_tree *t, uint32_t schema)
{
    if (t->shape[schema] == NULL) {
        struct shape *s = t->shape[schema] = arena_zalloc(&t->f->arena, 1, sizeof *s);
        add_to_shape(t, s, &s->always, schema);
    }
    return fields_spend(t->f, 1) ? *t->shape[schema] : (struct shape){0};
}

static struct node_list parts_of(struct field_tree *t, struct shape s)
{
    return node_list_concat(t, s.always, s.sometimes);
}

static bool is_within(struct field_tree *t, struct shape s, struct node_list above)
{
    for (size_t i = 0; i < above.n; i++)
        if (node_list_has(t, s.always, above.item[i]) ||
            node_list_has(t, s.sometimes, above.item[i]))
            return true;
    return false;
}

/* The schemas of the items of an array or map. */
static struct node_list items_of(struct field_tree *t, struct node_list parts)
{
    struct node_list found = {0};
    for (size_t i = 0; i < parts.n; i++) {
        uint32_t items = fields_member(t->f, parts.item[i], "items");
        uint32_t values = fields_member(t->f, parts.item[i], "additionalProperties");
        if (json_type(&t->f->doc, items) == JSON_OBJECT)
            node_list_add(t, &found, items);
        if (json_type(&t->f->doc, values) == JSON_OBJECT &&
            !has_keyword(t, parts.item[i], "properties"))
            node_list_add(t, &found, values);
    }
    return found;
}

static struct node_list declarations_of(struct field_tree *t, struct node_list parts,
                                        const char *name)
{
    struct node_list found = {0};
    for (size_t i = 0; i < parts.n; i++) {
        uint32_t schema =
            fields_member(t->f, fields_member(t->f, parts.item[i], "properties"), name);
        if (schema != JSON_NONE)
            node_list_add(t, &found, schema);
    }
    return found;
}

static struct text_list property_names(struct field_tree *t, struct node_list parts)
{
    struct text_list names = {0};
    for (size_t k = 0; k < parts.n; k++) {
        uint32_t properties = fields_member(t->f, parts.item[k], "properties");
        FIELDS_EACH (t->f, i, properties, JSON_OBJECT)
            if (names.n <= TREE_FIELDS_MAX)
                text_list_add_new(t, &names, tree_value(t, i));
    }
    return names;
}

/* The values of a const or an enum. */
static struct text_list constants_of(struct field_tree *t, uint32_t schema)
{
    struct node_list parts = shape_of(t, schema).always;
    struct text_list values = {0};
    for (size_t k = 0; k < parts.n; k++) {
        uint32_t constant = fields_member(t->f, parts.item[k], "const");
        uint32_t list =
            constant == JSON_NONE ? fields_member(t->f, parts.item[k], "enum") : JSON_NONE;
        if (constant != JSON_NONE)
            text_list_add(t, &values, tree_value(t, constant));
        FIELDS_EACH (t->f, i, list, JSON_ARRAY)
            if (values.n <= TREE_VALUES_MAX)
                text_list_add(t, &values, tree_value(t, i));
    }
    return values;
}

/* A branch is not shown if it is impossible, or is null, which the type shows. */
static bool is_shown(struct field_tree *t, uint32_t branch)
{
    struct node_list parts = shape_of(t, branch).always;
    for (size_t i = 0; i < parts.n; i++)
        if (fields_string_is(t->f, fields_member(t->f, parts.item[i], "type"), "null"))
            return false;
    return json_type(&t->f->doc, branch) != JSON_FALSE;
}

static struct node_list shown_branches(struct field_tree *t, struct node_list branches)
{
    struct node_list shown = {0};
    for (size_t i = 0; i < branches.n; i++)
        if (is_shown(t, branches.item[i]))
            node_list_add(t, &shown, branches.item[i]);
    return shown;
}

/* Finds the branches of the next oneOf or anyOf, except those being visited. *next starts at 0. */
static bool next_choice(struct field_tree *t, struct shape s, struct node_list visiting,
                        size_t *next, struct node_list *branches)
{
    for (*branches = no_nodes; branches->n == 0 && *next < 2 * s.always.n; ++*next) {
        uint32_t list = fields_member(t->f, s.always.item[*next / 2], choice_keywords[*next % 2]);
        FIELDS_EACH (t->f, i, list, JSON_ARRAY)
            if (!node_list_has(t, visiting, i) && is_shown(t, i))
                node_list_add(t, branches, i);
    }
    return branches->n > 0 && tree_may_continue(t, 0);
}

/* ---- Types and descriptions ---- */

static struct text_list type_names(struct field_tree *t, struct node_list parts)
{
    struct text_list names = {0};
    for (size_t i = 0; i < parts.n; i++) {
        uint32_t part = parts.item[i], type = fields_member(t->f, part, "type");
        if (json_type(&t->f->doc, type) == JSON_ARRAY)
            text_list_merge(t, &names, tree_values(t, type));
        else if (type != JSON_NONE)
            text_list_add_new(t, &names, tree_value(t, type));
        else if (has_keyword(t, part, "enum") || fields_member(t->f, part, "const") != JSON_NONE)
            text_list_add_new(t, &names, "enum");
        else if (has_keyword(t, part, "properties"))
            text_list_add_new(t, &names, "object");
    }
    return names;
}

static const char *plain_type(struct field_tree *t, struct shape s)
{
    struct text_list names = type_names(t, s.always);
    names = names.n > 0 ? names : type_names(t, s.sometimes);
    return names.n > 0 ? text_list_join(t, names, " | ") : "any";
}

static const char *shape_type(struct field_tree *t, struct shape s)
{
    const char *type = plain_type(t, s);
    struct node_list items = items_of(t, parts_of(t, s));
    bool is_array = strcmp(type, "array") == 0;
    if (items.n == 0 || (!is_array && strcmp(type, "object") != 0))
        return type;
    return tree_concat(t, is_array ? "array of " : "map of ",
                       plain_type(t, shape_of_all(t, items, no_nodes)));
}

/* The first text that a part has under this keyword, or as its title. */
static const char *annotation_of(struct field_tree *t, struct node_list parts, const char *keyword)
{
    const char *text = "";
    for (size_t i = 0; i < parts.n && *text == '\0'; i++)
        text =
            tree_text(t, parts.item[i], has_keyword(t, parts.item[i], keyword) ? keyword : "title");
    return text;
}

/* A branch describes the value only if it has no alternative. */
static const char *description_of(struct field_tree *t, struct shape s,
                                  struct node_list alternatives)
{
    struct node_list parts = s.always, branches, shown = shown_branches(t, alternatives);
    for (size_t next = 0; next_choice(t, s, no_nodes, &next, &branches);)
        if (branches.n == 1)
            parts = node_list_concat(t, parts, shape_of(t, branches.item[0]).always);
    if (shown.n == 1)
        parts = node_list_concat(t, parts, shape_of(t, shown.item[0]).always);
    return annotation_of(t, parts, "description");
}

/* ---- The rules of a value ---- */

static void add_keyword_rules(struct field_tree *t, uint32_t part, struct text_list *rules)
{
    static const struct {
        const char *keyword, *label;
    } labels[] = {
        {"const", "always "},       {"format", "format "},          {"pattern", "matches "},
        {"minimum", "≥ "},          {"exclusiveMinimum", "> "},     {"maximum", "≤ "},
        {"exclusiveMaximum", "< "}, {"multipleOf", "multiple of "}, {"minLength", "length ≥ "},
        {"maxLength", "length ≤ "}, {"minItems", "items ≥ "},       {"maxItems", "items ≤ "},
        {"default", "default "}};
    uint32_t values = fields_member(t->f, part, "enum");
    if (values != JSON_NONE)
        text_list_add_new(t, rules, tree_one_of(t, tree_values(t, values)));
    uint32_t growing = json_extensible_list(&t->f->doc, part);
    struct text_list listed = {0};
    FIELDS_EACH (t->f, i, growing, JSON_ARRAY)
        text_list_add(t, &listed, tree_value(t, json_extensible_value(&t->f->doc, i)));
    if (listed.n > 0)
        text_list_add_new(t, rules, tree_concat(t, tree_one_of(t, listed), " (may grow)"));
    for (size_t i = 0; i < sizeof labels / sizeof labels[0]; i++) {
        uint32_t value = fields_member(t->f, part, labels[i].keyword);
        const char *text = tree_value(t, value);
        if (value != JSON_NONE)
            text_list_add_new(t, rules,
                              tree_concat(t, labels[i].label, *text != '\0' ? text : "\"\""));
    }
    if (json_type(&t->f->doc, fields_member(t->f, part, "deprecated")) == JSON_TRUE)
        text_list_add_new(t, rules, "deprecated");
}

static bool same_rules(struct text_list a, struct text_list b)
{
    for (size_t i = 0; i < a.n && i < b.n; i++)
        if (strcmp(a.item[i], b.item[i]) != 0)
            return false;
    return a.n == b.n;
}

static struct text_list rules_of(struct field_tree *t, uint32_t schema, struct node_list visiting);

/* Adds the rules of a value that must fit one of the branches. */
static void add_choice_rules(struct field_tree *t, struct node_list branches,
                             struct node_list visiting, struct text_list *rules)
{
    struct text_list *own = arena_zalloc(&t->f->arena, branches.n, sizeof *own), values = {0};
    bool are_equal = true, are_constants = true;
    visiting = node_list_concat(t, visiting, branches);
    for (size_t i = 0; i < branches.n; i++) {
        struct text_list constants = constants_of(t, branches.item[i]);
        own[i] = rules_of(t, branches.item[i], visiting);
        are_equal &= same_rules(own[0], own[i]);
        are_constants &= constants.n > 0;
        if (values.n <= TREE_VALUES_MAX)
            text_list_merge(t, &values, constants);
    }
    if (are_equal)
        text_list_merge(t, rules, own[0]);
    else if (are_constants)
        text_list_add_new(t, rules, tree_one_of(t, values));
    for (size_t i = 0; i < branches.n && !are_equal && !are_constants; i++) {
        const char *type = shape_type(t, shape_of(t, branches.item[i]));
        struct text_list parts = {0};
        if (strcmp(type, "any") != 0 && strcmp(type, "enum") != 0)
            text_list_add(t, &parts, type);
        text_list_merge(t, &parts, own[i]);
        const char *text = parts.n > 0 ? text_list_join(t, parts, ", ") : "anything";
        text_list_add_new(t, rules, tree_concat(t, i > 0 ? "or " : "either ", text));
    }
}

static struct text_list rules_of(struct field_tree *t, uint32_t schema, struct node_list visiting)
{
    struct shape s = shape_of(t, schema);
    struct node_list items = items_of(t, s.always), branches;
    struct text_list rules = {0};
    t->nesting++;
    for (size_t i = 0; i < s.always.n; i++)
        add_keyword_rules(t, s.always.item[i], &rules);
    for (size_t next = 0; next_choice(t, s, visiting, &next, &branches);)
        add_choice_rules(t, branches, visiting, &rules);
    for (size_t i = 0; i < items.n; i++) {
        if (node_list_has(t, visiting, items.item[i]) || !tree_may_continue(t, 0))
            continue;
        struct text_list each =
            rules_of(t, items.item[i], node_list_with(t, visiting, items.item[i]));
        for (size_t k = 0; k < each.n; k++)
            text_list_add_new(t, &rules, tree_concat(t, "each: ", each.item[k]));
    }
    t->nesting--;
    return rules;
}

/* ---- The rules of a member ---- */

/* The only value that a branch allows for a member, or NULL. */
static const char *only_value(struct field_tree *t, uint32_t branch, const char *name)
{
    struct node_list declared = declarations_of(t, shape_of(t, branch).always, name);
    for (size_t i = 0; i < declared.n; i++) {
        struct text_list values = constants_of(t, declared.item[i]);
        if (values.n == 1)
            return values.item[0];
    }
    return NULL;
}

/* The member whose constant distinguishes the branches, with its value in each, or NULL. */
static const char *discriminator_of(struct field_tree *t, struct node_list branches,
                                    struct text_list *values)
{
    struct text_list names = property_names(t, shape_of(t, branches.item[0]).always);
    for (size_t k = 0; k < names.n; k++) {
        *values = (struct text_list){0};
        for (size_t i = 0; i < branches.n && values->n == i; i++) {
            const char *value = only_value(t, branches.item[i], names.item[k]);
            if (value != NULL)
                text_list_add_new(t, values, value);
        }
        if (values->n == branches.n)
            return names.item[k];
    }
    return NULL;
}

/* Says in which branches a member has which rules. */
static void add_conditions(struct field_tree *t, struct node_list branches, const char *name,
                           const struct member_terms *each, struct text_list *rules)
{
    struct arena *a = &t->f->arena;
    struct text_list values = {0};
    const char *by = discriminator_of(t, branches, &values);
    if (by != NULL && strcmp(by, name) == 0) {
        text_list_add_new(t, rules, tree_one_of(t, values));
        return;
    }
    for (size_t i = 0; i < branches.n && fields_spend(t->f, 1); i++) {
        if (!each[i].is_named)
            continue;
        const char *title = annotation_of(t, shape_of(t, branches.item[i]).always, "title");
        const char *when = by != NULL       ? arena_printf(a, "if %s is %s", by, values.item[i])
                           : *title != '\0' ? tree_concat(t, "in ", title)
                                            : arena_printf(a, "in alternative %zu", i + 1);
        if (each[i].rules.n > 0)
            when = arena_printf(a, "%s: %s", when, text_list_join(t, each[i].rules, ", "));
        text_list_add_new(t, rules, when);
    }
}

static struct member_terms terms_of(struct field_tree *t, struct shape s, const char *name,
                                    struct node_list visiting);

static void add_choice_terms(struct field_tree *t, struct node_list branches, const char *name,
                             struct node_list visiting, struct member_terms *terms)
{
    struct member_terms *each = arena_zalloc(&t->f->arena, branches.n, sizeof *each);
    bool is_named = false, is_required = true, are_equal = true;
    visiting = node_list_concat(t, visiting, branches);
    for (size_t i = 0; i < branches.n; i++) {
        each[i] = terms_of(t, shape_of(t, branches.item[i]), name, visiting);
        is_named |= each[i].is_named;
        is_required &= each[i].is_required;
    }
    for (size_t i = 0; i < branches.n; i++) {
        struct text_list own = {0};
        if (each[i].is_required && !is_required)
            text_list_add(t, &own, "required");
        text_list_merge(t, &own, each[i].rules);
        each[i].rules = own;
        are_equal &= each[i].is_named && same_rules(each[0].rules, own);
    }
    if (are_equal)
        text_list_merge(t, &terms->rules, each[0].rules);
    else if (is_named)
        add_conditions(t, branches, name, each, &terms->rules);
    terms->is_named |= is_named;
    terms->is_required |= is_required;
}

static struct member_terms terms_of(struct field_tree *t, struct shape s, const char *name,
                                    struct node_list visiting)
{
    struct node_list declared = declarations_of(t, s.always, name), branches;
    struct member_terms terms = {0};
    for (size_t k = 0; k < s.always.n; k++) {
        uint32_t required = fields_member(t->f, s.always.item[k], "required");
        FIELDS_EACH (t->f, i, required, JSON_ARRAY)
            terms.is_required |= fields_string_is(t->f, i, name);
    }
    terms.is_named = terms.is_required || declared.n > 0;
    t->nesting++;
    for (size_t i = 0; i < declared.n; i++)
        text_list_merge(t, &terms.rules, rules_of(t, declared.item[i], no_nodes));
    for (size_t next = 0; next_choice(t, s, visiting, &next, &branches);)
        add_choice_terms(t, branches, name, visiting, &terms);
    t->nesting--;
    return terms;
}

/* ---- The entries ---- */

static void put_json_members(struct field_tree *t, struct node_list schemas,
                             struct node_list alternatives, struct tree_position at);

/* The value fits all of `schemas`, and one of `alternatives` if there are any. */
static void put_json_field(struct field_tree *t, struct node_list schemas,
                           struct node_list alternatives, struct member_terms terms,
                           struct tree_position at)
{
    struct shape s = shape_of_all(t, schemas, alternatives);
    struct tree_entry e = {.type = shape_type(t, s),
                           .description = description_of(t, s, alternatives),
                           .required = terms.is_required,
                           .rules = terms.rules};
    for (size_t i = 0; i < schemas.n; i++)
        if (json_type(&t->f->doc, schemas.item[i]) == JSON_FALSE)
            e.type = "not allowed";
    if (is_within(t, s, at.above))
        text_list_add(t, &e.rules, "recursive");
    if (!tree_may_continue(t, at.depth))
        return;
    tree_put(t, at, &e);
    at.depth++;
    put_json_members(t, schemas, alternatives, at);
}

static void put_json_member(struct field_tree *t, struct shape s, struct node_list alternatives,
                            const char *name, struct tree_position at)
{
    struct node_list always = declarations_of(t, s.always, name),
                     shown = shown_branches(t, alternatives);
    struct node_list sometimes = declarations_of(t, s.sometimes, name);
    struct member_terms terms = terms_of(t, s, name, no_nodes);
    if (shown.n > 0)
        add_choice_terms(t, shown, name, no_nodes, &terms);
    if (always.n == 0 && sometimes.n == 1)
        put_json_field(t, sometimes, no_nodes, terms, tree_step(t, at, name));
    else
        put_json_field(t, always, sometimes, terms, tree_step(t, at, name));
}

static void put_json_members(struct field_tree *t, struct node_list schemas,
                             struct node_list alternatives, struct tree_position at)
{
    struct shape s = shape_of_all(t, schemas, alternatives);
    if (is_within(t, s, at.above))
        return;
    struct node_list parts = parts_of(t, s), items = items_of(t, parts), containers = {0};
    struct text_list names = property_names(t, parts);
    for (size_t i = 0; i < parts.n; i++) {
        uint32_t part = parts.item[i];
        if (names.n <= TREE_FIELDS_MAX)
            text_list_merge(t, &names, tree_values(t, fields_member(t->f, part, "required")));
        if (has_keyword(t, part, "properties") || has_keyword(t, part, "items") ||
            has_keyword(t, part, "additionalProperties"))
            node_list_add(t, &containers, part);
    }
    at.above = node_list_concat(t, at.above, containers);
    t->nesting++;
    for (size_t i = 0; i < names.n && tree_may_continue(t, at.depth); i++)
        put_json_member(t, s, alternatives, names.item[i], at);
    if (items.n > 0 && s.sometimes.n > 0)
        put_json_members(t, no_nodes, items, tree_step(t, at, "*"));
    else if (items.n > 0)
        put_json_members(t, items, no_nodes, tree_step(t, at, "*"));
    t->nesting--;
}

void tree_of_json(struct field_tree *t)
{
    struct node_list root = node_list_with(t, no_nodes, 0);
    uint32_t type = fields_member(t->f, 0, "type");
    bool may_be_object = type == JSON_NONE || fields_string_is(t->f, type, "object");
    bool has_choice = has_keyword(t, 0, "anyOf") || has_keyword(t, 0, "oneOf");
    t->shape = arena_zalloc(&t->f->arena, t->f->doc.n, sizeof(struct shape *));
    if (may_be_object)
        put_json_members(t, root, no_nodes, (struct tree_position){0});
    if (!may_be_object || (t->f->n == 0 && has_choice)) {
        struct member_terms terms = {.is_required = true, .rules = rules_of(t, 0, no_nodes)};
        put_json_field(t, root, no_nodes, terms, (struct tree_position){0});
    }
}
