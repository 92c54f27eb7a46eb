/* Declarations shared by the files that import an AsyncAPI document. */
#ifndef ASYNCAPI_IMPORT_H
#define ASYNCAPI_IMPORT_H

#include "asyncapi/internal.h"
#include "asyncapi/read.h"
#include "base/map.h"

enum { TAKING_MESSAGES_MAX = 64 }; /* per channel */
enum { TAKING_TRAITS_MAX = 32 };   /* per message */

struct taking {
    const struct json_doc *doc;
    struct asyncapi_reading *out;
    struct slice version; /* the AsyncAPI version */
    struct asyncapi_options options;
    uint32_t files;   /* ASYNCAPI_FILES, or JSON_NONE */
    struct map noted; /* for deduplicating notes */
};

void taking_note(struct taking *t, uint32_t node, bool refused, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds a note for each member of the object that is not listed in `known`. */
void taking_note_others(struct taking *t, uint32_t object, const char *const *known, size_t n);
/* Follows "$ref" within the document. On failure, adds a note and returns JSON_NONE. */
uint32_t taking_follow(struct taking *t, uint32_t node);
/* Returns the target of the node's own "$ref", or JSON_NONE if it has none or it does not
 * resolve. Adds no note. */
uint32_t taking_target(struct taking *t, uint32_t node);
void taking_note_unresolved(struct taking *t, uint32_t node);
/* Returns the root of the external file that contains the node, or JSON_NONE. */
uint32_t taking_file_of(const struct taking *t, uint32_t node);
/* Returns the schema of a Multi Format Schema Object, {schemaFormat, schema}, or JSON_NONE if
 * the node is not one. */
uint32_t taking_wrapped(struct taking *t, uint32_t node);
/* Follows references and such objects to a schema. Sets *format (may be NULL) to the last
 * schemaFormat found on the way. */
uint32_t taking_unwrap(struct taking *t, uint32_t node, struct slice *format);
bool taking_has(struct slice text, const char *word);
bool taking_is_json_format(struct slice format); /* JSON Schema, or a variant of it */
struct slice taking_text(struct taking *t, uint32_t object, const char *name); /* NULL: no string */

/* A message and its traits. If several layers define the same member, the first one wins. */
struct taking_message {
    uint32_t node;
    uint32_t layer[1 + TAKING_TRAITS_MAX];
    size_t n;
};

/* message.c: finds the traits of the message at `node`. */
void taking_message(struct taking *t, uint32_t node, struct taking_message *out);
/* Derives the settings for the topic's records from the channel's messages. */
struct settings;
void taking_messages(struct taking *t, struct settings *s, uint32_t channel,
                     const struct taking_message *message, size_t n);

/* headers.c: the headers that all messages require. */
void taking_headers(struct taking *t, struct settings *s, const struct taking_message *message,
                    size_t n);
/* Does the schema require nothing more than a string? */
bool taking_is_plain(struct taking *t, uint32_t schema);

struct taking_schema {
    uint32_t node;
    struct slice format; /* its schemaFormat; may be empty */
};

/* bundle.c: builds a self-contained JSON Schema from one schema, or from several alternatives.
 * Whatever they refer to elsewhere in the document is included. own: Writ exported the schema,
 * so it is left unchanged. */
struct slice taking_json(struct taking *t, const struct taking_schema *schema, size_t n, bool own);
/* avro.c: the same for Avro, giving one schema or a union. Avro has no "$ref", so each reference
 * is replaced by its target. */
struct slice taking_avro(struct taking *t, const struct taking_schema *schema, size_t n);

#endif
