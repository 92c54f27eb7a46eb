/* The tree of an Avro schema. */
#include "fields/tree.h"

static uint32_t avro_type(struct field_tree *t, uint32_t node)
{
    return tree_resolve(t, node, fields_avro_definition);
}

/* The type of the items of an array or map, or JSON_NONE. */
static uint32_t avro_element(struct field_tree *t, uint32_t type)
{
    const char *kind = tree_text(t, type, "type");
    if (strcmp(kind, "array") != 0 && strcmp(kind, "map") != 0)
        return JSON_NONE;
    return avro_type(t, fields_member(t->f, type, *kind == 'm' ? "values" : "items"));
}

/* The branches of a union, or else the type itself. */
static struct node_list avro_branches(struct field_tree *t, uint32_t type)
{
    struct node_list branches = {0};
    FIELDS_EACH (t->f, i, type, JSON_ARRAY)
        node_list_add(t, &branches, avro_type(t, i));
    if (type != JSON_NONE && json_type(&t->f->doc, type) != JSON_ARRAY)
        node_list_add(t, &branches, type);
    return branches;
}

static const char *avro_type_text(struct field_tree *t, uint32_t type)
{
    struct text_list branches = {0};
    FIELDS_EACH (t->f, i, type, JSON_ARRAY)
        text_list_add(t, &branches, avro_type_text(t, avro_type(t, i)));
    if (json_type(&t->f->doc, type) != JSON_OBJECT)
        return branches.n > 0 ? text_list_join(t, branches, " | ") : tree_value(t, type);
    const char *logical = tree_text(t, type, "logicalType"), *kind = tree_text(t, type, "type");
    const char *name = tree_text(t, type, "name"), *dot = strrchr(name, '.');
    uint32_t element = avro_element(t, type), scale = fields_member(t->f, type, "scale");
    if (strcmp(logical, "decimal") == 0)
        return arena_printf(&t->f->arena, "decimal(%s, %s)",
                            tree_value(t, fields_member(t->f, type, "precision")),
                            scale != JSON_NONE ? tree_value(t, scale) : "0");
    if (element != JSON_NONE)
        return tree_concat(t, tree_concat(t, kind, " of "), avro_type_text(t, element));
    if (*logical != '\0')
        return logical;
    return dot != NULL ? dot + 1 : *name != '\0' ? name : kind;
}

static void put_avro_members(struct field_tree *t, uint32_t type, struct tree_position at);

/* `field` is JSON_NONE for the whole value. */
static void put_avro_field(struct field_tree *t, uint32_t field, uint32_t type,
                           struct tree_position at)
{
    uint32_t preset = fields_member(t->f, field, "default");
    struct tree_entry e = {.type = avro_type_text(t, type),
                           .description = tree_text(t, field, "doc"),
                           .required = preset == JSON_NONE};
    struct node_list branches = avro_branches(t, type);
    bool is_recursive = false;
    for (size_t i = 0; i < branches.n; i++) {
        uint32_t branch = branches.item[i], symbols = fields_member(t->f, branch, "symbols");
        if (symbols != JSON_NONE)
            text_list_add(t, &e.rules, tree_one_of(t, tree_values(t, symbols)));
        is_recursive |= node_list_has(t, at.above, branch) ||
                        node_list_has(t, at.above, avro_element(t, branch));
        e.required &= !fields_string_is(t->f, branch, "null");
    }
    if (json_type(&t->f->doc, preset) == JSON_NUMBER)
        text_list_add(t, &e.rules, tree_concat(t, "default ", tree_value(t, preset)));
    else if (preset != JSON_NONE)
        text_list_add(t, &e.rules, tree_concat(t, "default ", fields_literal(t->f, preset)));
    if (is_recursive)
        text_list_add(t, &e.rules, "recursive");
    tree_put(t, at, &e);
    at.depth++;
    put_avro_members(t, type, at);
}

static void put_avro_members(struct field_tree *t, uint32_t type, struct tree_position at)
{
    uint32_t element = avro_element(t, type), fields = fields_member(t->f, type, "fields");
    if (node_list_has(t, at.above, type) || (element != JSON_NONE && !tree_may_continue(t, 0)))
        return;
    t->nesting++;
    FIELDS_EACH (t->f, i, type, JSON_ARRAY)
        put_avro_members(t, avro_type(t, i), at);
    if (element != JSON_NONE)
        put_avro_members(t, element, tree_step(t, at, "*"));
    at.above = node_list_with(t, at.above, type);
    FIELDS_EACH (t->f, i, fields, JSON_ARRAY)
        if (tree_may_continue(t, at.depth))
            put_avro_field(t, i, avro_type(t, fields_member(t->f, i, "type")),
                           tree_step(t, at, tree_text(t, i, "name")));
    t->nesting--;
}

void tree_of_avro(struct field_tree *t)
{
    if (fields_member(t->f, 0, "fields") != JSON_NONE)
        put_avro_members(t, 0, (struct tree_position){0});
    else
        put_avro_field(t, JSON_NONE, avro_type(t, 0), (struct tree_position){0});
}
