/* Resolves the references of a self-contained JSON Schema to nodes of its text. */
#ifndef SCHEMA_JSON_TARGETS_H
#define SCHEMA_JSON_TARGETS_H

#include "base/json_index.h"

struct json_targets {
    const struct json_doc *doc; /* borrowed, like the arena */
    struct arena *arena;
    struct slice *base; /* the base URI of each node, by index */
    struct json_index *index;
    struct json_target *target; /* sorted */
    size_t n, cap;
};

/* With `is_draft_4`, "id" identifies a schema as "$id" does. */
void json_targets_find(struct json_targets *t, const struct json_doc *doc, bool is_draft_4,
                       struct arena *a);
/* `reference` is the string of a "$ref". Returns JSON_NONE if the text does not have its target. */
uint32_t json_targets_follow(const struct json_targets *t, uint32_t reference);
void json_targets_free(struct json_targets *t);

#endif
