/* Turns the self-contained schemas of contracts into the files that code generators read.
 *
 * Each format has a directory, json, avro or proto, that a generator can take as a whole: it
 * defines no name twice. The names of Avro and Protobuf are part of a schema's identity, so a topic
 * that defines one differently from an earlier topic goes to a further directory, such as avro-2.
 * A JSON type is renamed instead. */
#ifndef GENERATE_SCHEMAS_EXPORT_H
#define GENERATE_SCHEMAS_EXPORT_H

#include "base/json.h"
#include "base/map.h"
#include "schema/schema.h"

/* The schema of a topic's values or keys. */
struct exported_schema {
    struct slice topic;
    bool is_key;
    enum schema_format format;
    struct slice text;
    struct slice type; /* the contract's; may be empty */
    const char *path;  /* result: its file */
};

struct exported_file {
    const char *path; /* satisfies export_path_is_safe */
    struct slice text;
};

/* Zero-initialize, and initialize the arena, which owns all texts. */
struct schema_export {
    struct arena arena;
    struct exported_file *file;
    size_t files_n, files_cap;
    struct map paths;   /* the paths in use, in lower case, because file systems may ignore case */
    struct bytes notes; /* lines for the user */
    const char *error;  /* if set, the files are incomplete */
};

/* Sorts the schemas by topic. The same schemas give the same files. */
void schema_export_make(struct schema_export *e, struct exported_schema *schema, size_t n);
void schema_export_free(struct schema_export *e);

/* Is it a relative path that stays in its directory, with portable and visible names? */
bool export_path_is_safe(struct slice path);

#endif
