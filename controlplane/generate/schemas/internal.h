/* Declarations shared by the files of this directory. */
#ifndef GENERATE_SCHEMAS_INTERNAL_H
#define GENERATE_SCHEMAS_INTERNAL_H

#include "generate/schemas/export.h"

enum {
    EXPORT_DEPTH_MAX = 512,      /* more than any schema may have */
    EXPORT_STEM_MAX_BYTES = 160, /* leaves room for suffixes, also those of generators */
    EXPORT_NAME_MAX_BYTES = 220, /* of one component of a path */
    EXPORT_PATH_MAX_BYTES = 1000,
};

/* ---- files.c: Names and collects the files. */
/* Returns a safe file name without a suffix, which begins with a letter. */
const char *export_stem(struct schema_export *e, struct slice name);
/* Returns false if the path is in use, and otherwise reserves it. */
bool export_reserve(struct schema_export *e, const char *path);
/* Reserves DIRECTORY/TOPIC.SUFFIX or a similar path as s->path. */
void export_place(struct schema_export *e, struct exported_schema *s, const char *directory,
                  const char *suffix);
/* The directory with this index, from 0, among those of a format. */
const char *export_directory(struct schema_export *e, const char *format, size_t index);
/* Notes that the schema is not in the first directory, where `other` defines `name` differently. */
void export_note_conflict(struct schema_export *e, const struct exported_schema *s,
                          const struct exported_schema *other, struct slice name);
void export_add(struct schema_export *e, const char *path, struct slice text);
/* Indents the text. */
void export_add_json(struct schema_export *e, const char *path, struct slice json);
void export_fail(struct schema_export *e, const struct exported_schema *s, const char *reason);
/* Returns false after export_fail. The caller frees *doc in both cases. */
bool export_parse(struct schema_export *e, const struct exported_schema *s, struct slice text,
                  struct json_doc *doc);
/* A hash that is equal for equal JSON values. */
uint64_t export_hash_json(struct slice json);

/* ---- json.c, avro.c, protobuf.c: Each exports the schemas of its format among those given. */
void export_json(struct schema_export *e, struct exported_schema *schema, size_t n);
void export_avro(struct schema_export *e, struct exported_schema *schema, size_t n);
void export_protobuf(struct schema_export *e, struct exported_schema *schema, size_t n);

#endif
