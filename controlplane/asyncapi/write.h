/* The catalogue as an AsyncAPI 3.0 document: a server for each node, and for each topic with a
 * contract a channel, its message and two operations. What AsyncAPI has no word for stands in the
 * channel's "x-writ", as a Topic document has it, so read.h gets the same contract back. */
#ifndef ASYNCAPI_WRITE_H
#define ASYNCAPI_WRITE_H

#include "catalogue/view.h"

enum asyncapi_form { ASYNCAPI_JSON, ASYNCAPI_YAML };

struct asyncapi_scope {
    struct slice team;  /* topics of this team; NULL: of all */
    struct slice topic; /* a name, or the beginning of names and then '*'; NULL: all */
};

/* Costs some 20 us for each topic, and the parts of the document are made one after the other: run
 * it on a thread that may take its time. */
void asyncapi_write(const struct view *v, const struct asyncapi_scope *scope,
                    enum asyncapi_form form, struct bytes *out);

enum { ASYNCAPI_TAG_SIZE = 33 };
/* A digest of all that the document is made of: equal ones mean equal documents. */
void asyncapi_tag(const struct view *v, const struct asyncapi_scope *scope, enum asyncapi_form form,
                  char tag[ASYNCAPI_TAG_SIZE]);

#endif
