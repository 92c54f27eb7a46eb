/* The fields of a schema, in two layouts. The table of `writ describe topic` lists each alternative
 * separately, in the schema's own keywords. The tree of the API and the console has one entry for
 * each field, which combines the rules of all alternatives.
 *
 * `format`, `schema` and `type` are those of a contract that a node has accepted. */
#ifndef FIELDS_FIELDS_H
#define FIELDS_FIELDS_H

#include "bodies/bodies.h"

enum { FIELDS_MAX = 500 };

struct fields_table {
    struct fields_row {
        const char *field, *type, *required, *details;
    } row[FIELDS_MAX];
    size_t n;
    bool partial;       /* a limit was reached */
    struct arena arena; /* owns the texts */
};

/* Returns false if the schema cannot be read. Free out->arena in either case. */
bool fields_make_table(const char *format, struct slice schema, struct slice type,
                       struct fields_table *out);
/* The result is in the arena. A schema that cannot be read counts as truncated. */
struct body_schema_fields fields_make_tree(const char *format, struct slice schema,
                                           struct slice type, struct arena *a);

#endif
