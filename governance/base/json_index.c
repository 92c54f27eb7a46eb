#include "base/json_index.h"

#include "base/check.h"
#include "base/field_path.h"

#include <stdlib.h>

enum { UNINDEXED_CHILDREN_MAX = 16 };

struct json_member {
    struct slice name;
    uint32_t value;
};

struct json_children {
    uint32_t *value;             /* in the order of the text */
    struct json_member *by_name; /* NULL for an array */
};

static int compare_members(const void *a, const void *b)
{
    const struct json_member *x = a, *y = b;
    const int order = slice_cmp(x->name, y->name);
    return order != 0 ? order : (x->value > y->value) - (x->value < y->value);
}

static bool is_container(const struct json_doc *doc, uint32_t node)
{
    return json_type(doc, node) == JSON_OBJECT || json_type(doc, node) == JSON_ARRAY;
}

/* Returns NULL unless the node is a container that is too wide to be searched linearly. */
static const struct json_children *children_of(struct json_index *x, uint32_t node)
{
    const struct json_doc *doc = x->doc;
    if (!is_container(doc, node) || doc->node[node].count <= UNINDEXED_CHILDREN_MAX)
        return NULL;
    if (!x->children)
        x->children = (struct json_children **)arena_zalloc(x->arena, doc->n, sizeof(void *));
    if (x->children[node])
        return x->children[node];
    const uint32_t n = doc->node[node].count;
    struct json_children *c = arena_zalloc(x->arena, 1, sizeof *c);
    c->value = arena_zalloc(x->arena, n, sizeof *c->value);
    if (json_type(doc, node) == JSON_OBJECT)
        c->by_name = arena_zalloc(x->arena, n, sizeof *c->by_name);
    for (uint32_t k = 0, i = node + 1; k < n; k++, i = doc->node[i].next) {
        if (c->by_name) {
            c->by_name[k] = (struct json_member){json_string(doc, i, x->arena), i + 1};
            i++;
        }
        c->value[k] = i;
    }
    if (c->by_name)
        qsort(c->by_name, n, sizeof *c->by_name, compare_members);
    return x->children[node] = c;
}

uint32_t json_index_member(struct json_index *x, uint32_t object, struct slice name)
{
    const struct json_children *c = children_of(x, object);
    if (!c || !c->by_name)
        return json_get_slice(x->doc, object, name);
    const uint32_t n = x->doc->node[object].count;
    uint32_t from = 0, to = n;
    while (from < to) {
        const uint32_t middle = from + (to - from) / 2;
        if (slice_cmp(c->by_name[middle].name, name) < 0)
            from = middle + 1;
        else
            to = middle;
    }
    return from < n && slice_eq(c->by_name[from].name, name) ? c->by_name[from].value : JSON_NONE;
}

/* `step` begins with its slash. */
static uint32_t take_step(struct json_index *x, uint32_t node, struct slice step)
{
    const struct json_children *c = children_of(x, node);
    if (!c || step.p[0] != '/')
        return json_at(x->doc, node, step);
    struct slice token = slice_from(step, 1);
    if (!c->by_name) { /* an index has no leading zeros */
        const int64_t i = slice_to_int(token, x->doc->node[node].count - 1);
        return i >= 0 && (token.n == 1 || token.p[0] != '0') ? c->value[i] : JSON_NONE;
    }
    if (slice_find(token, '~'))
        token = field_path_unescape(token, arena_alloc(x->arena, token.n));
    return token.p ? json_index_member(x, node, token) : JSON_NONE;
}

uint32_t json_index_at(struct json_index *x, uint32_t root, struct slice pointer)
{
    uint32_t at = root;
    while (pointer.n > 0 && at != JSON_NONE) {
        const struct slice step = field_path_step(pointer);
        at = take_step(x, at, step);
        pointer = slice_from(pointer, step.n);
    }
    return at;
}

/* Finds the last value of `parent` that does not begin after the node, or else its first child. In
 * an array, sets *position to that child's. */
static uint32_t find_child(struct json_index *x, uint32_t parent, uint32_t node, uint32_t *position)
{
    const struct json_doc *doc = x->doc;
    const struct json_children *c = children_of(x, parent);
    uint32_t child = parent + 1, from = 0, to = c ? doc->node[parent].count : 0;
    *position = 0;
    while (from < to) {
        const uint32_t middle = from + (to - from) / 2;
        if (c->value[middle] <= node) {
            child = c->value[middle];
            *position = middle;
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    for (; doc->node[child].next <= node; ++*position)
        child = doc->node[child].next;
    return child;
}

uint32_t json_index_child_around(struct json_index *x, uint32_t parent, uint32_t node)
{
    const struct json_doc *doc = x->doc;
    uint32_t position;
    if (!is_container(doc, parent) || node <= parent || node >= doc->node[parent].next)
        return JSON_NONE;
    const uint32_t child = find_child(x, parent, node, &position);
    return doc->node[child].is_name ? JSON_NONE : child;
}

void json_index_pointer(struct json_index *x, uint32_t node, struct bytes *out)
{
    const struct json_doc *doc = x->doc;
    ASSERT(node < doc->n && !doc->node[node].is_name);
    for (uint32_t at = 0, position; at != node;) {
        const bool is_object = json_type(doc, at) == JSON_OBJECT;
        at = find_child(x, at, node, &position);
        bytes_add_u8(out, '/');
        if (is_object)
            json_pointer_escape(json_string(doc, at - 1, x->arena), out);
        else
            bytes_printf(out, "%u", position);
    }
}
