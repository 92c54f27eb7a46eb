#include "fields/tree.h"

enum { OUTPUT_BYTE_COST = 8 }; /* so that the budget also limits the response */

bool tree_may_continue(struct field_tree *t, size_t depth)
{
    bool may = t->f->n < TREE_FIELDS_MAX && depth <= TREE_DEPTH_MAX &&
               t->nesting < TREE_NESTING_MAX && t->steps++ < TREE_STEPS_MAX &&
               fields_spend(t->f, 1);
    t->f->partial |= !may;
    return may;
}

static bool spend_on_output(struct field_tree *t, const char *const *texts, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!fields_spend(t->f, OUTPUT_BYTE_COST * (strlen(texts[i]) + 1)))
            return false;
    return true;
}

static const char *result_text(struct field_tree *t, const char *text)
{
    return arena_strdup(t->result_arena, slice_str(text));
}

void tree_put(struct field_tree *t, struct tree_position at, const struct tree_entry *e)
{
    const char *name = at.path.n > 0 ? at.path.item[at.path.n - 1] : "(value)";
    const char *texts[] = {name, e->type, e->description};
    if (!spend_on_output(t, texts, sizeof texts / sizeof texts[0]) ||
        !spend_on_output(t, at.path.item, at.path.n) ||
        !spend_on_output(t, e->rules.item, e->rules.n))
        return;
    struct body_schema_field *field = BODY_ADD(&t->result.fields, t->result_arena);
    field->name = result_text(t, name);
    field->depth = (int64_t)at.depth;
    field->type = result_text(t, e->type);
    field->required = e->required;
    field->description = *e->description != '\0' ? result_text(t, e->description) : NULL;
    for (size_t i = 0; i < at.path.n; i++)
        *BODY_ADD(&field->path, t->result_arena) = result_text(t, at.path.item[i]);
    for (size_t i = 0; i < e->rules.n; i++)
        *BODY_ADD(&field->rules, t->result_arena) = result_text(t, e->rules.item[i]);
    t->f->n++;
}

struct tree_position tree_step(struct field_tree *t, struct tree_position at, const char *name)
{
    struct text_list path = {0};
    for (size_t i = 0; i < at.path.n; i++)
        text_list_add(t, &path, at.path.item[i]);
    text_list_add(t, &path, name);
    at.path = path;
    return at;
}

uint32_t tree_resolve(struct field_tree *t, uint32_t node,
                      uint32_t (*resolve)(struct fields *f, uint32_t node))
{
    if (node == JSON_NONE || !fields_spend(t->f, 1))
        return JSON_NONE;
    if (t->resolved == NULL)
        t->resolved = arena_zalloc(&t->f->arena, t->f->doc.n, sizeof *t->resolved);
    if (t->resolved[node] == 0)
        t->resolved[node] = resolve(t->f, node) + 2;
    return t->resolved[node] - 2;
}

/* ---- Texts ---- */

static const char *keep_text(struct field_tree *t, struct bytes *text)
{
    const char *copy = arena_strdup(&t->f->arena, slice_str(bytes_cstr(text)));
    bytes_free(text);
    return copy;
}

const char *tree_value(struct field_tree *t, uint32_t node)
{
    const struct json_doc *doc = &t->f->doc;
    struct bytes number = {0};
    if (node == JSON_NONE || !fields_spend(t->f, doc->node[node].length))
        return "";
    if (json_type(doc, node) == JSON_STRING)
        return json_cstr(doc, node, &t->f->arena);
    if (json_type(doc, node) != JSON_NUMBER || doc->node[node].integer)
        return fields_literal(t->f, node);
    json_canonical(doc, node, &number);
    return keep_text(t, &number);
}

struct text_list tree_values(struct field_tree *t, uint32_t array)
{
    struct text_list values = {0};
    FIELDS_EACH (t->f, i, array, JSON_ARRAY)
        text_list_add(t, &values, tree_value(t, i));
    return values;
}

const char *tree_text(struct field_tree *t, uint32_t node, const char *name)
{
    node = fields_member(t->f, node, name);
    return json_type(&t->f->doc, node) == JSON_STRING ? tree_value(t, node) : "";
}

const char *tree_concat(struct field_tree *t, const char *a, const char *b)
{
    return fields_spend(t->f, 1) ? arena_printf(&t->f->arena, "%s%s", a, b) : "";
}

const char *tree_one_of(struct field_tree *t, struct text_list values)
{
    const char *more = values.n > TREE_VALUES_MAX ? ", …" : "";
    values.n = *more != '\0' ? TREE_VALUES_MAX : values.n;
    return arena_printf(&t->f->arena, "one of %s%s", text_list_join(t, values, ", "), more);
}

/* ---- Lists ---- */

/* A list's capacity is the power of two at or above its length. */
static void *with_room(struct field_tree *t, void *items, size_t n, size_t item_bytes)
{
    if ((n & (n - 1)) != 0)
        return items;
    void *larger = arena_alloc(&t->f->arena, (n > 0 ? 2 * n : 1) * item_bytes);
    return n > 0 ? memcpy(larger, items, n * item_bytes) : larger;
}

void text_list_add(struct field_tree *t, struct text_list *list, const char *text)
{
    if (!fields_spend(t->f, 1) || !fields_spend(t->f, strlen(text)))
        return;
    list->item = with_room(t, list->item, list->n, sizeof *list->item);
    list->item[list->n++] = text;
}

void text_list_add_new(struct field_tree *t, struct text_list *list, const char *text)
{
    size_t cost = 1 + strlen(text) / 64;
    for (size_t i = 0; i < list->n; i++)
        if (!fields_spend(t->f, cost) || strcmp(list->item[i], text) == 0)
            return;
    text_list_add(t, list, text);
}

void text_list_merge(struct field_tree *t, struct text_list *list, struct text_list more)
{
    for (size_t i = 0; i < more.n && fields_spend(t->f, 0); i++)
        text_list_add_new(t, list, more.item[i]);
}

const char *text_list_join(struct field_tree *t, struct text_list list, const char *separator)
{
    struct bytes text = {0};
    for (size_t i = 0; i < list.n && fields_spend(t->f, 1); i++)
        bytes_printf(&text, "%s%s", i > 0 ? separator : "", list.item[i]);
    return list.n > 0 ? keep_text(t, &text) : "";
}

void node_list_add(struct field_tree *t, struct node_list *list, uint32_t node)
{
    if (!fields_spend(t->f, 1))
        return;
    list->item = with_room(t, list->item, list->n, sizeof *list->item);
    list->item[list->n++] = node;
}

bool node_list_has(struct field_tree *t, struct node_list list, uint32_t node)
{
    for (size_t i = 0; i < list.n && fields_spend(t->f, 1); i++)
        if (list.item[i] == node)
            return true;
    return false;
}

struct node_list node_list_concat(struct field_tree *t, struct node_list a, struct node_list b)
{
    struct node_list both = {0};
    for (size_t i = 0; i < a.n + b.n && fields_spend(t->f, 1); i++)
        node_list_add(t, &both, i < a.n ? a.item[i] : b.item[i - a.n]);
    return both;
}

struct node_list node_list_with(struct field_tree *t, struct node_list list, uint32_t node)
{
    return node_list_concat(t, list, (struct node_list){&node, 1});
}
