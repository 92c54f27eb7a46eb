/* What the references of a JSON Schema mean, for code that reads the schema's text. The validator's
 * own code resolves them (discover.c), so a pointer, an anchor, an $id and a bundled file mean the
 * same here as in validation. A schema that does not compile is read as far as possible.
 *
 * The first reference that is followed costs time in proportion to the text. Each further one costs
 * about as much as its own length. */
#ifndef JSON_TARGETS_H
#define JSON_TARGETS_H

#include "base/json.h"

struct json_program;

/* Set `doc`, and zero the rest. If the text has been compiled, `program` can save compiling it
 * again. Both are borrowed. */
struct json_targets {
    const struct json_doc *doc;
    const struct json_program *program;
    struct json_resolver *resolver; /* NULL until it is needed */
};

/* These return a node of `doc`, or JSON_NONE if there is no reference or the text does not have its
 * target. The target of a dynamic reference is the one that applies outside of any other scope. */

/* The target of the "$ref" of a subschema, which may be any node or JSON_NONE. */
uint32_t json_targets_of(struct json_targets *t, uint32_t schema);
/* The target of a string of the text, read as a reference of the subschema around it. */
uint32_t json_targets_follow(struct json_targets *t, uint32_t string);
/* The target of a reference that the root could have. */
uint32_t json_targets_find(struct json_targets *t, struct slice reference);
void json_targets_free(struct json_targets *t);

#endif
