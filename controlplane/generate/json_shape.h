/* Follows the references of a JSON Schema, and tells whether two subschemas say the same. */
#ifndef GENERATE_JSON_SHAPE_H
#define GENERATE_JSON_SHAPE_H

#include "schema/json_targets.h"

/* Zero-initialize all but the first two members. These are borrowed. */
struct json_shapes {
    const struct json_doc *doc;
    struct arena *arena;
    uint64_t **known; /* by node, and then by the number of references that led to it */
    struct json_targets targets;
};

/* Returns the name of the definition that the node is. SLICE_NULL: it is no member of an object. */
struct slice json_shape_name(struct json_shapes *s, uint32_t node);
/* Returns the target of the node's "$ref", or JSON_NONE. Sets *name if the target has one. */
uint32_t json_shape_target(struct json_shapes *s, uint32_t node, struct slice *name);
/* Returns a hash of what the subschema allows, and of its defaults. Annotations, the order of
 * members and the places of definitions do not count. */
uint64_t json_shape_of(struct json_shapes *s, uint32_t node);
void json_shapes_free(struct json_shapes *s);

#endif
