/* Schemas that refer to files beside them -> one text, as the node wants it. */
#ifndef CLI_BUNDLE_H
#define CLI_BUNDLE_H

#include "base/bytes.h"
#include "base/err.h"
#include "cli/nearby.h"
#include "schema/bundle.h"

/* What came from another file, for messages: `pointer` is where it stands in the bundled schema. */
struct bundled {
    char *pointer, *file; /* owned */
};

struct bundles {
    struct bundled *item; /* owned */
    size_t n, cap;
};

enum bundle_syntax { BUNDLE_TEXT, BUNDLE_JSON, BUNDLE_AVRO };
/* Reads a schema or an example as UTF-8. Except for BUNDLE_TEXT the result is JSON: a YAML file is
 * converted, and Avro's comments become spaces. *line (may be NULL; the caller frees it) receives
 * the line of each node if the file was YAML. Messages begin with the file's name. */
int bundle_read(const char *file, enum bundle_syntax syntax, struct bytes *text, uint32_t **line,
                struct err *err);

/* A search for JSON Schema files by their `$id`. */
struct nearby bundle_json_ids(const char *file);
/* JSON Schema: each `$ref` to a local file, by its path or `$id`, gets the file's text under
 * `$defs`. file: where the text comes from. A text without such references stays as it is, byte for
 * byte. */
int bundle_json(const char *file, struct bytes *text, struct bundles *made, struct err *err);
/* Avro: a type that the text names and does not have is looked for in the *.avsc files
 * nearby, and put where it is named first. Refused when the file that has it is not JSON. */
int bundle_avro(const char *file, struct bytes *text, struct bundles *made, struct err *err);
/* Protobuf: the files that it imports follow, found beside it or in the folders above. */
void bundle_protobuf(const char *file, struct bytes *text);
void bundles_add(struct bundles *b, const char *pointer, const char *file);
/* What a node says of a bundled schema, with the places as the files have them. */
void bundles_put_message(const struct bundles *b, const char *message, struct bytes *out);
void bundles_free(struct bundles *b);

bool path_ends_with(const char *name, const char *end); /* in any case of letters */
/* What follows the last slash, or the whole path. */
struct slice path_last_name(struct slice path);
/* The path of a file that another one names. */
void path_beside(const char *file, struct slice relative, struct bytes *out);

#endif
