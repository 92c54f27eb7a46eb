/* Declarations shared by the files that import an AsyncAPI document. */
#ifndef ASYNCAPI_IMPORT_H
#define ASYNCAPI_IMPORT_H

#include "asyncapi/internal.h"
#include "asyncapi/read.h"
#include "base/json_index.h"
#include "base/map.h"
#include "schema/messages.h"

enum { TAKING_MESSAGES_MAX = SCHEMA_MESSAGES_MAX }; /* per channel */
enum { TAKING_TRAITS_MAX = 32 };                    /* per message */

struct taking_channel {
    uint32_t node;
    struct slice topic, team;
};

struct taking {
    const struct json_doc *doc;
    struct json_index index; /* of doc */
    struct asyncapi_reading *out;
    struct slice version; /* the AsyncAPI version */
    struct asyncapi_options options;
    uint32_t files;   /* ASYNCAPI_FILES, or JSON_NONE */
    struct map noted; /* for deduplicating notes */
    bool has_replies;
    struct taking_channel *channel; /* an item for each topic of each channel; owned */
    size_t channels_n, channels_cap;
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
/* Like taking_follow, but adds no note. */
uint32_t taking_peek(struct taking *t, uint32_t node);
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

/* Returns a string's value, or a number's text as written. */
struct slice taking_word(struct taking *t, uint32_t node);
/* Returns the name of the member whose value is the node, or SLICE_NULL. */
struct slice taking_key(struct taking *t, uint32_t node);
/* Returns what follows the last separator, or else the whole text. */
struct slice taking_after(struct slice text, char separator);

/* A message and its traits. If several layers define the same member, the first one wins. */
struct taking_message {
    uint32_t node;
    uint32_t layer[1 + TAKING_TRAITS_MAX];
    size_t n;
};

/* Looks up a NULL-terminated path of names as if the traits were merged into the message:
 * objects member by member, lists as a whole (RFC 7386). */
uint32_t taking_member(struct taking *t, const struct taking_message *m, const char *const *path);
#define TAKING_MEMBER(t, m, ...) taking_member(t, m, (const char *const[]){__VA_ARGS__, NULL})

/* message.c: finds the traits of the message at `node`. */
void taking_message(struct taking *t, uint32_t node, struct taking_message *out);
/* Derives the settings for the topic's records from the channel's messages. */
struct settings;
void taking_messages(struct taking *t, struct settings *s, uint32_t channel,
                     const struct taking_message *message, size_t n);

/* headers.c: the headers that all messages require. */
void taking_headers(struct taking *t, struct settings *s, const struct taking_message *message,
                    size_t n);
/* Returns a JSON object with the text of each header whose value is constant. */
struct slice taking_header_constants(struct taking *t, const struct taking_message *message);
/* Does the schema require nothing more than a string? */
bool taking_is_plain(struct taking *t, uint32_t schema);

struct taking_schema {
    uint32_t node;
    struct slice format; /* its schemaFormat; may be empty */
    struct slice place;  /* in the topic's schema, as schema/messages.h has it; may be empty */
};

/* Is this JSON Schema in the form in which Writ exports one? own: as in struct taking_values. */
bool taking_is_exported(const struct taking_schema *schema, bool own);

/* The values of a topic. */
struct taking_values {
    uint32_t channel;
    struct slice topic;
    const char *format;  /* value.format; NULL: Writ cannot validate it */
    struct slice schema; /* empty: none, or given in x-writ */
    bool own;            /* x-writ has the format, so the schema is not translated */
    bool is_export;      /* the schema is a contract's, so nothing is added or inferred */
    bool needs_types;    /* there are several Protobuf schemas */
    bool lists_types;    /* value.subjects: record */
    size_t n;            /* of the messages that have a payload */
    const struct taking_message *message[TAKING_MESSAGES_MAX];
    struct taking_schema payload[TAKING_MESSAGES_MAX];
    struct slice name[TAKING_MESSAGES_MAX];
};

bool taking_is_binary(const struct taking_values *v); /* Avro or Protobuf */

/* payloads.c: leaves in *v the JSON payloads that describe records. If it leaves none, records can
 * be any bytes. */
void taking_choose_payloads(struct taking *t, const struct settings *s, struct taking_values *v);

/* framing.c: sets value.framing and value.subjects. Returns the framing if it has set one. */
const char *taking_framing(struct taking *t, struct settings *s, const struct taking_values *v,
                           const struct taking_message *message, size_t n);

/* identity.c: sets v->name. Only a channel's single message can remain without a name. */
void taking_names(struct taking *t, struct taking_values *v);
/* Returns the list of schema/messages.h, or SLICE_NULL if there is nothing to keep. Adds a note
 * for each message that looks like an earlier one. */
struct slice taking_identities(struct taking *t, const struct taking_values *v);

/* distinct.c: can a value of one of these JSON Schemas be told from a value of the other? */
bool taking_are_distinct(struct taking *t, uint32_t one, uint32_t other);
/* Does a JSON Schema list the values of the member whose name is at the node `name`? */
bool taking_lists_member(struct taking *t, uint32_t schema, uint32_t name);
/* Returns the node of the only value that a JSON Schema allows, or JSON_NONE. */
uint32_t taking_constant(struct taking *t, uint32_t schema);

/* bundle.c: builds a self-contained JSON Schema from one schema, or from several alternatives.
 * Whatever they refer to elsewhere in the document is included. A schema that Writ exported
 * is left unchanged. Sets the `place` of alternatives. */
struct slice taking_json(struct taking *t, struct taking_schema *schema, size_t n, bool own);
/* avro.c: the same for Avro, giving one schema or a union. Avro has no "$ref", so each reference
 * is replaced by its target. */
struct slice taking_avro(struct taking *t, const struct taking_schema *schema, size_t n);
/* Returns the type with this full name, wherever the document defines it, or SLICE_NULL. */
struct slice taking_avro_named(struct taking *t, struct slice name);

/* reply_import.c */
bool taking_has_replies(struct taking *t); /* does an operation have x-writ-within? */
void taking_replies(struct taking *t);     /* after the channels */

/* protobuf.c */
struct slice taking_protobuf_text(struct taking *t, uint32_t node);
/* Returns the full name of the message that is called `name`, or else of the first one. It is
 * empty if the text is not valid. Sets *is_guess if that is the first of several. */
struct slice taking_protobuf_type(struct taking *t, struct slice text, struct slice name,
                                  bool *is_guess);
/* Returns a schema that lists the type `place` of each payload (schema/record_types.h). */
struct slice taking_protobuf_list(struct taking *t, const struct taking_values *v);

#endif
