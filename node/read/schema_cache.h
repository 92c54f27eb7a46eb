/* Schemas that values name: asked from the registry, each once. */
#ifndef READ_SCHEMA_CACHE_H
#define READ_SCHEMA_CACHE_H

#include "cli/tool.h"
#include "policy/contract.h"

struct named_schema {
    struct frame_name name;
    struct schema *schema; /* NULL: there is none, or this program cannot use it */
    uint64_t identity;     /* as named_identity has it */
};

struct named {
    const struct cli *c;
    struct schema_options options; /* with which they are compiled */
    struct named_schema *item;     /* owned */
    size_t n, cap;
    bool unanswered; /* the registry has not said whether it has one of them */
};

/* Its schema is borrowed until named_free. */
struct named_schema named_find(struct named *n, const struct frame_name *name);
void named_free(struct named *n);

/* The registry's schemaType of a format that has schemas. */
const char *named_type(enum schema_format format);
/* Equal for texts that the registry takes for the same schema. The text compiles. */
uint64_t named_identity(enum schema_format format, struct slice text);
/* Puts what a contract's value.references name into its schema, as the node does when it applies
 * it. False: one of them cannot be had. */
bool named_put_references(struct named *n, struct document *d);
/* Asks the registry. The document's texts live in the arena. False: there is none. */
bool named_ask(struct named *n, const char *path, const struct bytes *body, struct arena *arena,
               struct json_doc *doc);

#endif
