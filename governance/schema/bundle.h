/* Bundles a schema and its references into one text. A contract's schema is self-contained, so
 * that nothing has to be looked up when a record arrives. */
#ifndef SCHEMA_BUNDLE_H
#define SCHEMA_BUNDLE_H

#include "base/arena.h"
#include "base/json.h"
#include "schema/schema.h"

/* The replacement of one range of a text. */
struct splice {
    size_t from, n; /* in the old text */
    struct slice with;
};
/* Sorts the list and appends the edited text, without trailing white space. */
void splice_apply(struct slice text, struct splice *list, size_t n, struct bytes *out);

/* A source of Avro types. find returns the text that defines the name, or false if there is
 * none. */
struct avro_source {
    bool (*find)(void *arg, struct slice name, struct slice *text);
    /* Called when a type is inlined; `pointer` is its location in the bundle. May be NULL. */
    void (*placed)(void *arg, struct slice name, struct slice pointer);
    void *arg;
    /* Set if a definition replaces a use that has tags, as in {"type": "Address",
     * "confluent:tags": [...]}. May be NULL. */
    bool *drops_tags;
};
#define AVRO_DROPS_TAGS_MESSAGE                                                                    \
    "a tag next to the name of a type is lost when that type is embedded: tag the field instead"
/* schema_bundle for Avro. `drops_tags` is as in avro_source. */
void avro_bundle_references(struct slice text, const struct schema_reference *refs, size_t n,
                            struct bytes *out, bool *drops_tags);
/* Each name repeats its namespace, so the memory for names can grow with the square of a text's
 * size. avro_bundle and avro_spell_out leave a text unchanged if it needs more than this. */
enum { AVRO_EXPANSION_MAX_BYTES = 64 << 20 };

/* Appends the schema with each undefined type inlined at its first use. A second, equal
 * definition of a type is replaced by its name. Returns false and appends nothing if there is no
 * change. */
bool avro_bundle(struct slice text, const struct avro_source *from, struct bytes *out);

/* Appends the schema with an explicit namespace in each type, and full names in all references.
 * The result is equal for texts that differ only in which namespaces they inherit from the
 * enclosing type. */
void avro_spell_out(struct slice text, struct bytes *out);
/* The same, but returns false and appends nothing if the names need more memory than max_bytes. */
bool avro_spell_out_within(struct slice text, size_t max_bytes, struct bytes *out);

/* Replaces comments, which Java's parser allows, with spaces. Lines keep their numbers. */
void avro_blank_comments(uint8_t *text, size_t n);

/* Is the node the definition of a record, an enum or a fixed? */
bool avro_defines_type(const struct json_doc *doc, uint32_t node);
/* Appends the full name of the type that a text defines. Returns false if it defines none. */
bool avro_type_name(struct slice text, struct bytes *out);

/* Some serializers register Protobuf as the base64 of a descriptor, which neither people nor
 * files.h can read. Converts *text and each of refs in that form to .proto text, in the arena. */
void schema_make_readable(enum schema_format format, struct slice *text,
                          struct schema_reference *refs, size_t refs_n, struct arena *a);

/* Appends the schema bundled with the given references. Returns false if the format cannot
 * express that in one text. Texts must be JSON. Missing references are detected when the result
 * is compiled. */
bool schema_bundle(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n, struct bytes *out);

#endif
