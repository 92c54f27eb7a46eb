/* A schema as the registry of a link's source returns it. */
#ifndef CATALOGUE_SOURCE_SCHEMA_H
#define CATALOGUE_SOURCE_SCHEMA_H

#include "catalogue/schemas/subjects.h"

enum { LINK_SPARE_SCHEMA_IDS = 100000 }; /* are reserved above the highest of the source */

struct source_schema {
    enum schema_format format;
    struct slice text, metadata, rules;
    struct view_reference *reference;
    size_t references_n;
    uint8_t guid[16]; /* zero: the registry has none */
    uint8_t identity[32];
};

/* Splits ":.context:name". The context of any other name is empty. */
void source_subject_split(struct slice qualified, struct slice *context, struct slice *name);
/* The qualified subject to which a schema of this context refers. It may borrow from `r`. */
struct slice source_reference_subject(struct slice context, const struct view_reference *r,
                                      struct arena *a);
/* Reads the object at `node`. *out borrows from the text and the arena. Returns why it is not a
 * schema that this cluster can store, or NULL. */
const char *source_schema_read(const struct json_doc *doc, uint32_t node, struct slice context,
                               struct arena *a, struct source_schema *out);

enum schema_presence {
    SCHEMA_ABSENT,
    SCHEMA_PRESENT,
    SCHEMA_COLLIDES, /* another schema has the ID, or has had it */
};
enum schema_presence view_schema_presence(const struct view *v, struct slice context, int32_t id,
                                          const uint8_t identity[32]);

#endif
