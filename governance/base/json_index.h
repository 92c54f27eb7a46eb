/* Looks up many members or JSON Pointers in one document, such as the definitions of a schema's
 * references. Each lookup takes logarithmic time, where those of json.h take linear time. */
#ifndef BASE_JSON_INDEX_H
#define BASE_JSON_INDEX_H

#include "base/json.h"

/* Set the first two members, which are borrowed, and zero the rest. A wide object or array is
 * indexed in the arena when it is first searched. */
struct json_index {
    const struct json_doc *doc;
    struct arena *arena;
    struct json_children **children; /* by node */
};

/* These have the results of json_get_slice, json_at and json_pointer. The last takes no name. */
uint32_t json_index_member(struct json_index *x, uint32_t object, struct slice name);
uint32_t json_index_at(struct json_index *x, uint32_t root, struct slice pointer);
void json_index_pointer(struct json_index *x, uint32_t node, struct bytes *out);
/* Returns the value in the object or array `parent` that is `node` or contains it. JSON_NONE: there
 * is none, as for the name of a member. */
uint32_t json_index_child_around(struct json_index *x, uint32_t parent, uint32_t node);

#endif
