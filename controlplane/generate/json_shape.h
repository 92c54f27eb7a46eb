/* Follows the references of a JSON Schema, and tells whether two subschemas say the same. */
#ifndef GENERATE_JSON_SHAPE_H
#define GENERATE_JSON_SHAPE_H

#include "base/json_index.h"

/* Zero-initialize all but the first two members. Everything is borrowed or in the arena. */
struct json_shapes {
    const struct json_doc *doc;
    struct arena *arena;
    uint64_t **known;  /* by node, and then by the number of references that led to it */
    struct slice *uri; /* by node: the resolved $id of an embedded file, once it was needed */
    struct json_index index;
    struct embedded_file *file; /* sorted by URI; NULL until they are needed */
    size_t files_n;
};

/* Returns the target of the node's "$ref", also in a file that is embedded with its $id, or
 * JSON_NONE. Sets *name to that of the definition, unless the target is the root. */
uint32_t json_shape_target(struct json_shapes *s, uint32_t node, struct slice *name);
/* Returns a hash of what the subschema allows, and of its defaults. Annotations, the order of
 * members and the places of definitions do not count. */
uint64_t json_shape_of(struct json_shapes *s, uint32_t node);

#endif
