/* Bundles a schema and the nearby files that it refers to into the single text that the node
 * expects. */
#ifndef DOCUMENTS_BUNDLE_H
#define DOCUMENTS_BUNDLE_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/json.h"
#include "documents/nearby.h"
#include "schema/bundle.h"

/* A part that came from another file, for messages. `pointer` is its location in the bundled
 * schema. */
struct bundled {
    char *pointer, *file; /* owned */
};

struct bundles {
    struct bundled *item; /* owned */
    size_t n, cap;
};

enum bundle_syntax { BUNDLE_TEXT, BUNDLE_JSON, BUNDLE_JSON_SCHEMA, BUNDLE_AVRO };
/* Reads a schema or an example as UTF-8. Except for BUNDLE_TEXT the result is JSON: a YAML file is
 * converted, and Avro's comments become spaces. *line (may be NULL; the caller frees it) receives
 * the line of each node if the file was YAML. Of members with one name in a JSON Schema, the last
 * is kept, with a warning on standard error. Messages begin with the file's name. */
int bundle_read(const char *file, enum bundle_syntax syntax, struct bytes *text, uint32_t **line,
                struct err *err);

/* Repairs the text of a file if pydantic has written it (schema/pydantic.h). Appends a line to
 * *notes for each decision that remains. */
void bundle_repair_pydantic(const char *file, struct bytes *text, struct bytes *notes);

/* A search for JSON Schema files by their `$id`. */
struct nearby bundle_json_ids(const char *file);
/* JSON Schema: for each `$ref` to a local file, by path or `$id`, adds the file's text under
 * `$defs`. `file` is where the text came from. A text without such references is left unchanged,
 * byte for byte. `has_references`: the contract takes further schemas from the registry. */
int bundle_json(const char *file, bool has_references, struct bytes *text, struct bundles *made,
                struct err *err);
/* What the contract says about its schema. */
struct bundle_contract {
    const struct json_doc *doc; /* NULL: there is no contract */
    uint32_t references;        /* a node of doc, or JSON_NONE */
    bool uses_tags;             /* it has personal.tags, so bundling fails if it would drop a tag */
};
/* Avro: a type that the text uses but does not define is looked up in nearby *.avsc files and
 * inserted at its first use, unless the contract's references list it. Fails if the file that
 * defines it is not valid JSON. */
int bundle_avro(const char *file, struct bundle_contract contract, struct bytes *text,
                struct bundles *made, struct err *err);
/* Protobuf: appends the imported files, which are searched for next to the file and in its
 * parent directories. It fails only if one of them is not text. */
int bundle_protobuf(const char *file, struct bytes *text, struct err *err);
void bundles_add(struct bundles *b, const char *pointer, const char *file);
/* Appends a node's message about a bundled schema, with locations mapped back to the original
 * files. */
void bundles_put_message(const struct bundles *b, const char *message, struct bytes *out);
void bundles_free(struct bundles *b);

/* Does the string in a document name a file, instead of being a schema or an example? */
bool path_is_meant(struct slice s);
bool path_ends_with(const char *name, const char *end); /* case-insensitive */
/* What follows the last slash, or the whole path. */
struct slice path_last_name(struct slice path);
/* Resolves `relative` against the directory of `file`. */
void path_beside(const char *file, struct slice relative, struct bytes *out);

#endif
