/* Schemas that refer to files beside them -> one text, as the node wants it. */
#ifndef CLI_BUNDLE_H
#define CLI_BUNDLE_H

#include "base/bytes.h"
#include "base/err.h"
#include "schema/bundle.h"

/* What came from another file, for messages: `pointer` is where it stands in the bundled schema. */
struct bundled {
    char *pointer, *file; /* owned */
};

struct bundles {
    struct bundled *item; /* owned */
    size_t n, cap;
};

/* JSON Schema: each `$ref` to a local file gets the file's text under `$defs`. file: where the text
 * comes from. A text without such references stays as it is, byte for byte. */
int bundle_json(const char *file, struct bytes *text, struct bundles *made, struct err *err);
/* Avro: a type that the text names and does not have is looked for in the other *.avsc files of its
 * folder, and put where it is named first. Refused when the file that has it is not JSON. */
int bundle_avro(const char *file, struct bytes *text, struct bundles *made, struct err *err);
/* Protobuf: the files that it imports follow, found beside it or in the folders above. */
void bundle_protobuf(const char *file, struct bytes *text);
void bundles_add(struct bundles *b, const char *pointer, const char *file);
/* What a node says of a bundled schema, with the places as the files have them. */
void bundles_put_message(const struct bundles *b, const char *message, struct bytes *out);
void bundles_free(struct bundles *b);

/* The path of a file that another one names. */
void path_beside(const char *file, struct slice relative, struct bytes *out);

#endif
