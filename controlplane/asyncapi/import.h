/* What the files share that take a document in. */
#ifndef ASYNCAPI_IMPORT_H
#define ASYNCAPI_IMPORT_H

#include "asyncapi/internal.h"
#include "asyncapi/read.h"
#include "base/map.h"

enum { TAKING_MESSAGES_MAX = 64 }; /* of one channel */
enum { TAKING_TRAITS_MAX = 32 };   /* of one message */

struct taking {
    const struct json_doc *doc;
    struct asyncapi_reading *out;
    struct slice version; /* of AsyncAPI */
    struct asyncapi_options options;
    uint32_t files;   /* ASYNCAPI_FILES, or JSON_NONE */
    struct map noted; /* so that each note is made once */
};

void taking_note(struct taking *t, uint32_t node, bool refused, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Names the members of an object that none of `known` names. */
void taking_note_others(struct taking *t, uint32_t object, const char *const *known, size_t n);
/* Follows "$ref" within the document; JSON_NONE after a note. */
uint32_t taking_follow(struct taking *t, uint32_t node);
/* Where the node's own "$ref" leads; JSON_NONE, without a note, if it has none or it does not
 * resolve. */
uint32_t taking_target(struct taking *t, uint32_t node);
void taking_note_unresolved(struct taking *t, uint32_t node);
/* The root of the other file that the node is from, or JSON_NONE. */
uint32_t taking_file_of(const struct taking *t, uint32_t node);
/* The schema of a Multi Format Schema Object, {schemaFormat, schema}; JSON_NONE: it is not one. */
uint32_t taking_wrapped(struct taking *t, uint32_t node);
/* Follows references and such objects to a schema; *format (may be NULL) is set by the last that
 * names one. */
uint32_t taking_unwrap(struct taking *t, uint32_t node, struct slice *format);
bool taking_has(struct slice text, const char *word);
bool taking_is_json_format(struct slice format); /* JSON Schema, or a variant of it */
struct slice taking_text(struct taking *t, uint32_t object, const char *name); /* NULL: no text */

/* A message and its traits; where several say the same thing, the first of them counts. */
struct taking_message {
    uint32_t node;
    uint32_t layer[1 + TAKING_TRAITS_MAX];
    size_t n;
};

/* message.c: finds the traits of the message at `node`. */
void taking_message(struct taking *t, uint32_t node, struct taking_message *out);
/* What the channel's messages say of the topic's records. */
struct settings;
void taking_messages(struct taking *t, struct settings *s, uint32_t channel,
                     const struct taking_message *message, size_t n);

/* headers.c: the headers that all messages require. */
void taking_headers(struct taking *t, struct settings *s, const struct taking_message *message,
                    size_t n);
/* Does a schema ask for no more than a string? */
bool taking_is_plain(struct taking *t, uint32_t schema);

struct taking_schema {
    uint32_t node;
    struct slice format; /* its schemaFormat; may be empty */
};

/* bundle.c: the schemas (one, or several of which a value has one) as a JSON Schema of its own:
 * what they refer to elsewhere in the document comes along. own: Writ has exported it, so it stays
 * as it is. */
struct slice taking_json(struct taking *t, const struct taking_schema *schema, size_t n, bool own);
/* avro.c: the same for Avro, which has no "$ref", so what one leads to takes its place: one schema,
 * or a union. */
struct slice taking_avro(struct taking *t, const struct taking_schema *schema, size_t n);

#endif
