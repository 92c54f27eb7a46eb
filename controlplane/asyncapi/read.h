/* An AsyncAPI document (3.x, and 2.x) -> Topic documents, as JSON that policy/contract.h parses.
 * What cannot be taken over is named. */
#ifndef ASYNCAPI_READ_H
#define ASYNCAPI_READ_H

#include "base/arena.h"
#include "base/json.h"

/* About what stands at a node of the document. */
struct asyncapi_note {
    uint32_t node;
    bool refused; /* the document cannot be taken; else only this part is not */
    const char *text;
};

struct asyncapi_topic {
    uint32_t node; /* its channel */
    struct slice json;
};

struct asyncapi_reading {
    struct arena arena; /* owns all below */
    struct asyncapi_topic *topic;
    size_t topics_n;
    struct asyncapi_note *note;
    size_t notes_n, notes_cap;
};

/* The member of a document in which the caller has put the files that it refers to: a list of
 * objects with one member each, the file's name and its content. */
#define ASYNCAPI_FILES "x-writ-files"
/* A pointer as a fragment of a URI: blanks, quotes and all that is not ASCII as %XX. */
void asyncapi_add_fragment(struct bytes *out, struct slice pointer);

struct asyncapi_options {
    const char *team;
    /* NAME=VALUE. A channel becomes a topic for each combination of its parameters' values. */
    const char *const *parameter;
    size_t parameters_n;
};

bool asyncapi_is(const struct json_doc *doc, uint32_t node);
/* doc's root is the document. team: whose the topics are that name none; may be NULL. Free with
 * asyncapi_reading_free in any case. */
void asyncapi_read(const struct json_doc *doc, const char *team, struct asyncapi_reading *out);
void asyncapi_read_with(const struct json_doc *doc, const struct asyncapi_options *options,
                        struct asyncapi_reading *out);
void asyncapi_reading_free(struct asyncapi_reading *r);

#endif
