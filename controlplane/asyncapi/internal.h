/* Declarations shared by the files of this module. */
#ifndef ASYNCAPI_INTERNAL_H
#define ASYNCAPI_INTERNAL_H

#include "asyncapi/write.h"
#include "base/map.h"
#include "schema/messages.h"

/* For mapping between a topic's records, its contract and the AsyncAPI document: */
#define ASYNCAPI_SIGNATURE "x-jws-signature" /* the header required by signing.required */

/* The Producers whose replies are operations, by name. Each such reply is null there, and so is a
 * Producer that an import must leave alone. */
#define ASYNCAPI_PRODUCERS  "x-writ-producers"
#define ASYNCAPI_IN_PAYLOAD "$message.payload#" /* the locations of a correlationId */
#define ASYNCAPI_IN_HEADER  "$message.header#/"

#define SHARED_SCHEMA "x-writ-schema" /* of a channel with several messages */

enum { ASYNCAPI_DEPTH_MAX = 512 }; /* more than any schema or example may have */

/* reply_export.c: the scope's services. */
struct asyncapi_services {
    const struct view *view;
    const struct asyncapi_scope *scope;
    struct asyncapi_service {
        struct document *document; /* owned */
        bool is_whole;
    } * item;
    size_t n;
    struct map id_by_topic; /* -> struct slice: the first place that an exported reply names */
};
void asyncapi_services_open(struct asyncapi_services *s, const struct view *v,
                            const struct asyncapi_scope *scope);
void asyncapi_services_close(struct asyncapi_services *s);
/* The topic reply_topic_at(r, i) if it is exported, or NULL. A reply is exported with its `to`. */
const struct view_topic *asyncapi_reply_channel(const struct asyncapi_services *s,
                                                const struct reply *r, size_t i);
/* These write members of a message, and of a `reply`. */
void asyncapi_put_correlation_id(struct json_writer *w, const struct asyncapi_services *s,
                                 struct slice topic);
void asyncapi_put_reply_terms(struct json_writer *w, const struct reply *r);
/* Writes the value of ASYNCAPI_PRODUCERS. False: it is empty. */
bool asyncapi_put_producers(struct json_writer *w, const struct asyncapi_services *s);

/* channel.c: one topic's channel. `deprecations` is that of the scope, and may be NULL. */
void asyncapi_put_channel(struct json_writer *w, const struct view *v, const struct view_topic *t,
                          const struct json_doc *deprecations,
                          const struct asyncapi_services *services);

/* listed.c: the messages that a contract's schema lists (schema/messages.h). A schema without a
 * list has one, whose key is the topic's name. */
struct asyncapi_listed {
    struct json_doc doc; /* the list */
    struct asyncapi_message {
        struct slice key, name, place;
        struct slice file; /* Protobuf: its own schema, if every message has one */
        uint32_t headers;  /* an object in `doc`, or JSON_NONE */
    } message[SCHEMA_MESSAGES_MAX];
    size_t n;
};
/* The caller frees out->doc. */
void asyncapi_list_messages(const struct contract *k, struct arena *a, struct asyncapi_listed *out);
/* The JSON Pointer of the topic's whole schema in the document. */
const char *asyncapi_schema_place(const struct contract *k, const struct asyncapi_listed *listed,
                                  struct arena *a);
/* Writes the record with this full name as a self-contained schema, or else the whole schema. */
void asyncapi_put_avro_record(struct json_writer *w, struct slice schema, struct slice name);

/* named_types.c: the member "schemas" of "components". Set `w`, and zero-initialize the rest. */
struct asyncapi_names {
    struct json_writer *w;
    struct map by_name;
    bool has_begun;
};
void asyncapi_names_add(struct asyncapi_names *names, const struct view_topic *t);
/* Frees the names. Returns whether the member was written. */
bool asyncapi_names_finish(struct asyncapi_names *names);

/* Writes the "tags" of a topic's channel or operation, which generated documentation displays. */
void asyncapi_put_tags(struct json_writer *w, const struct view *v, const struct contract *k);

/* deprecation.c. These write nothing unless the topic is deprecated: the channel's member
 * "x-writ-deprecated", and an operation's "summary", which generated documentation displays. */
void asyncapi_put_deprecation(struct json_writer *w, const struct contract *k,
                              const struct json_doc *deprecations);
void asyncapi_put_deprecation_summary(struct json_writer *w, const struct contract *k);

/* embed.c: embeds a JSON text in the document at `place` (a JSON Pointer). JSON Schema
 * references that resolve within the text are rewritten to resolve within the document. Others,
 * which a reader would look for elsewhere, are renamed to "x-ref" and have no effect. Returns
 * false if the original text cannot be recovered from the result. */
bool asyncapi_embed(struct slice text, struct slice place, struct bytes *out);

/* Does the text have a "$ref" member? Some readers fail on any such member. */
bool asyncapi_has_reference(struct slice text);
bool asyncapi_is_reference(const struct json_doc *doc, uint32_t name);

#endif
