/* What the formats share to make the tree of fields. Lists and texts are in the walk's arena. Once
 * the walk's budget is spent, lists stop growing and no further entry is added. */
#ifndef FIELDS_TREE_H
#define FIELDS_TREE_H

#include "base/map.h"
#include "fields/walk.h"

enum {
    TREE_FIELDS_MAX = 1000,
    TREE_DEPTH_MAX = 12,
    TREE_STEPS_MAX = 50000,
    TREE_VALUES_MAX = 20,
    TREE_NESTING_MAX = 200, /* of calls that follow references */
};

struct field_tree {
    struct fields *f;
    struct body_schema_fields result;
    struct arena *result_arena;
    size_t steps, nesting;
    uint32_t *resolved;   /* by node: what it refers to, plus 2; 0: not known yet */
    struct shape **shape; /* by node of a JSON Schema; NULL: not known yet */
};

struct text_list {
    const char **item;
    size_t n;
};

struct node_list {
    uint32_t *item;
    size_t n;
};

/* Where an entry is. In a path, "*" stands for every item of an array or map. */
struct tree_position {
    struct text_list path;
    size_t depth;
    struct node_list above; /* the types that contain it */
};

struct tree_entry {
    const char *type, *description;
    bool required;
    struct text_list rules;
};

void tree_of_json(struct field_tree *t);
void tree_of_avro(struct field_tree *t);
void tree_of_protobuf(struct field_tree *t);

/* Counts a step. Returns false at a limit. */
bool tree_may_continue(struct field_tree *t, size_t depth);
void tree_put(struct field_tree *t, struct tree_position at, const struct tree_entry *e);
/* The position with one more name in its path. */
struct tree_position tree_step(struct field_tree *t, struct tree_position at, const char *name);
/* Calls `resolve` only once for each node. */
uint32_t tree_resolve(struct field_tree *t, uint32_t node,
                      uint32_t (*resolve)(struct fields *f, uint32_t node));
/* A string as it is, and any other value as JSON; "" for JSON_NONE. */
const char *tree_value(struct field_tree *t, uint32_t node);
struct text_list tree_values(struct field_tree *t, uint32_t array);
/* A string member of an object; "" if there is none. */
const char *tree_text(struct field_tree *t, uint32_t node, const char *name);
const char *tree_concat(struct field_tree *t, const char *a, const char *b);
const char *tree_one_of(struct field_tree *t, struct text_list values);

void text_list_add(struct field_tree *t, struct text_list *list, const char *text);
/* These two skip a text that the list already has. */
void text_list_add_new(struct field_tree *t, struct text_list *list, const char *text);
void text_list_merge(struct field_tree *t, struct text_list *list, struct text_list more);
const char *text_list_join(struct field_tree *t, struct text_list list, const char *separator);

void node_list_add(struct field_tree *t, struct node_list *list, uint32_t node);
bool node_list_has(struct field_tree *t, struct node_list list, uint32_t node);
/* These two return a new list. */
struct node_list node_list_concat(struct field_tree *t, struct node_list a, struct node_list b);
struct node_list node_list_with(struct field_tree *t, struct node_list list, uint32_t node);

/* ---- proto_source.c: what a compiled Protobuf schema does not retain ---- */

/* A field or a symbol. */
struct proto_declaration {
    const char *name, *type; /* as written; of a map, the type of its values */
    struct text_list comments;
    bool is_deprecated;
    struct proto_declaration *next; /* in the order of the text */
};

/* Maps the full name of each message and enum to its first declaration. */
void proto_source_read(struct field_tree *t, struct map *types);

#endif
