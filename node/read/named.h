/* Schemas that values name: asked from the registry, each once. */
#ifndef READ_NAMED_H
#define READ_NAMED_H

#include "cli/tool.h"
#include "schema/frame.h"
#include "schema/schema.h"

struct named_schema {
    struct frame_name name;
    struct schema *schema; /* NULL: there is none, or this program cannot use it */
};

struct named {
    const struct cli *c;
    struct named_schema *item; /* owned */
    size_t n, cap;
};

struct schema *named_find(struct named *n, const struct frame_name *name); /* borrowed, or NULL */
void named_free(struct named *n);

#endif
