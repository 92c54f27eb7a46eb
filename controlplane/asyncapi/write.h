/* Exports the catalogue as an AsyncAPI 3.0 document. Each node becomes several servers, and each
 * topic with a contract becomes a channel with its messages and two operations. Fields that
 * AsyncAPI cannot express go into the channel's "x-writ", in the form of a Topic document, so that
 * read.h recovers the same contract. */
#ifndef ASYNCAPI_WRITE_H
#define ASYNCAPI_WRITE_H

#include "catalogue/view.h"

enum asyncapi_form { ASYNCAPI_JSON, ASYNCAPI_YAML };

struct asyncapi_scope {
    struct slice team;  /* only this team's topics; NULL: all */
    struct slice topic; /* a name, or a prefix followed by '*'; NULL: all */
    /* JSON: {"missing": [node, ...], "flows": [{"topic", "kind", "name"}, ...]}. Each flow becomes
     * a further operation. May be empty. */
    struct slice observed;
    /* JSON: [{"topic", "deprecated"}, ...], with the documents that the caller may see using each
     * deprecated topic. May be empty. */
    struct slice deprecations;
    /* JSON: [{"whole", "document"}, ...]: the Producers with `replies`, as far as the caller may
     * see them, and without keys. May be empty. */
    struct slice services;
    struct slice connection; /* JSON of clientconfig/description.h, which gives the servers */
};

bool asyncapi_includes(const struct asyncapi_scope *scope, const struct view_topic *t);

/* Takes about 20 us per topic and generates the parts sequentially, so call it on a thread that
 * can run slow work. */
void asyncapi_write(const struct view *v, const struct asyncapi_scope *scope,
                    enum asyncapi_form form, struct bytes *out);

enum { ASYNCAPI_TAG_SIZE = 33 };
/* Computes a digest of all inputs of the document. Equal digests mean equal documents. */
void asyncapi_tag(const struct view *v, const struct asyncapi_scope *scope, enum asyncapi_form form,
                  char tag[ASYNCAPI_TAG_SIZE]);

#endif
