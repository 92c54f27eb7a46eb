/* Schemas that refer to others, as one text: a contract's schema stands alone, so that nothing has
 * to be looked up when a record comes. */
#ifndef SCHEMA_BUNDLE_H
#define SCHEMA_BUNDLE_H

#include "base/arena.h"
#include "base/json.h"
#include "schema/schema.h"

/* Texts put in the place of others. */
struct splice {
    size_t from, n; /* in the old text */
    struct slice with;
};
/* Sorts the list and appends the new text, without white space at its end. */
void splice_apply(struct slice text, struct splice *list, size_t n, struct bytes *out);

/* Where Avro types come from: the text that defines the name; false: there is none. */
struct avro_source {
    bool (*find)(void *arg, struct slice name, struct slice *text);
    /* A type was put there: `pointer` is its place in the whole. May be NULL. */
    void (*placed)(void *arg, struct slice name, struct slice pointer);
    void *arg;
};
/* Appends the schema with each type that it names and does not have, where it is named first. A
 * second, equal definition of a type becomes its name. False: nothing changes, and nothing is
 * appended. */
bool avro_bundle(struct slice text, const struct avro_source *from, struct bytes *out);

/* The same schema with a namespace in each type and full names wherever types are named: equal for
 * texts that differ only in what they leave to the type around. */
void avro_spell_out(struct slice text, struct bytes *out);

/* Replaces comments, which Java's parser allows, with spaces. Lines keep their numbers. */
void avro_blank_comments(uint8_t *text, size_t n);

/* Is the node the definition of a record, an enum or a fixed? */
bool avro_defines_type(const struct json_doc *doc, uint32_t node);
/* Appends the full name of the type that a text defines; false: it is no such text. */
bool avro_type_name(struct slice text, struct bytes *out);

/* Some serializers register Protobuf as the base64 of a descriptor, which neither people nor
 * files.h can read: *text and each of refs that is such becomes .proto text, in the arena. */
void schema_make_readable(enum schema_format format, struct slice *text,
                          struct schema_reference *refs, size_t refs_n, struct arena *a);

/* Appends the schema with what it refers to by these names. False: the format has no way to say
 * that in one text. Texts must be JSON; what is missing is found when the result is compiled. */
bool schema_bundle(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n, struct bytes *out);

#endif
