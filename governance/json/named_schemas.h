/* Finds the objects of a schema that a reference can mean by their "$id", "id" or "$anchor". */
#ifndef JSON_NAMED_SCHEMAS_H
#define JSON_NAMED_SCHEMAS_H

#include "base/json.h"

struct named_schema {
    struct slice key; /* the last segment of the name */
    uint32_t node;
};

struct named_schemas {
    const struct named_schema *item; /* sorted by key, and then by node */
    size_t n;
};

struct named_schemas named_schemas_collect(const struct json_doc *doc, struct arena *a);
/* Returns those whose name has the same last segment, in the order of the text. The caller compares
 * the whole names. An anchor's name begins with '#'. */
struct named_schemas named_schemas_find(struct named_schemas all, struct slice name);

#endif
