/* What the files of the room share. */
#ifndef ASYNCAPI_INTERNAL_H
#define ASYNCAPI_INTERNAL_H

#include "asyncapi/write.h"

/* Between records of a topic and the two documents: */
#define ASYNCAPI_SIGNATURE "x-jws-signature" /* the header that signing.required demands */

enum { ASYNCAPI_DEPTH_MAX = 512 }; /* more than any schema or example may have */

/* channel.c: one topic's channel. */
void asyncapi_put_channel(struct json_writer *w, const struct view *v, const struct view_topic *t);

/* "tags" of a topic's channel, and of its operations: pages made of the document show those. */
void asyncapi_put_tags(struct json_writer *w, const struct view *v, const struct contract *k);

/* embed.c: a JSON text inside of the document, at `place` (a JSON Pointer). References of JSON
 * Schema that hold within the text are made to hold within the document; others, which a reader of
 * the document would look for elsewhere, are called "x-ref" and mean nothing. False:
 * asyncapi_unroot does not get the text back. */
bool asyncapi_embed(struct slice text, struct slice place, struct bytes *out);

/* Has it a member "$ref"? Some readers stumble over any. */
bool asyncapi_has_reference(struct slice text);
bool asyncapi_is_reference(const struct json_doc *doc, uint32_t name);

#endif
