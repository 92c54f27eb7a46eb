/* A cache of the schemas that values name. Each is fetched from the registry once. */
#ifndef COMMANDS_SCHEMA_CACHE_H
#define COMMANDS_SCHEMA_CACHE_H

#include "cli/tool.h"
#include "policy/contract.h"

struct named_schema {
    struct frame_name name;
    struct schema *schema; /* NULL: not found, or unusable by this program */
    uint64_t identity;     /* see named_identity */
};

struct named {
    const struct cli *c;
    struct schema_options options; /* for compiling the schemas */
    struct named_schema *item;     /* owned */
    size_t n, cap;
    bool unanswered; /* a lookup failed without a definite response */
};

/* The returned schema is borrowed until named_free. */
struct named_schema named_find(struct named *n, const struct frame_name *name);
void named_free(struct named *n);

/* Returns the registry's schemaType for a format, which must be one that has schemas. */
const char *named_type(enum schema_format format);
/* Returns a hash that is equal for texts that the registry treats as the same schema. The text
 * must compile. */
uint64_t named_identity(enum schema_format format, struct slice text);
/* Inlines a contract's value.references into its schema, as the node does when it applies the
 * contract. Returns false if a reference cannot be resolved. */
bool named_put_references(struct named *n, struct document *d);
/* Sends a request to the registry. The text of `doc` is allocated in the arena. Returns false if
 * no document was received. */
bool named_ask(struct named *n, const char *path, const struct bytes *body, struct arena *arena,
               struct json_doc *doc);

#endif
