/* What the files share that take a document in. */
#ifndef ASYNCAPI_TAKING_H
#define ASYNCAPI_TAKING_H

#include "asyncapi/internal.h"
#include "asyncapi/read.h"

enum { TAKING_MESSAGES_MAX = 64 }; /* of one channel */
enum { TAKING_TRAITS_MAX = 32 };   /* of one message */

struct taking {
    const struct json_doc *doc;
    struct asyncapi_reading *out;
    struct slice version; /* of AsyncAPI */
    const char *team;
};

void taking_note(struct taking *t, uint32_t node, bool refused, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Names the members of an object that none of `known` names. */
void taking_note_others(struct taking *t, uint32_t object, const char *const *known, size_t n);
/* Follows "$ref" within the document; JSON_NONE after a note. */
uint32_t taking_follow(struct taking *t, uint32_t node);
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

/* bundle.c: the schemas (one, or several of which a value has one) as a text of their own: what
 * they refer to elsewhere in the document comes along. dialect: a "$schema" for one that has none,
 * or NULL. */
struct slice taking_schema(struct taking *t, const uint32_t *node, size_t n, const char *dialect);
/* The same for Avro, which has no "$ref", so what one leads to takes its place: one schema, or a
 * union. */
struct slice taking_avro(struct taking *t, const uint32_t *node, size_t n);
/* Follows "$ref" to a schema that is no JSON Schema, also where it stands beside its format. */
uint32_t taking_foreign(struct taking *t, uint32_t node);

#endif
