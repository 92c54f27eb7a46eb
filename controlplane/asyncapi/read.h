/* Converts an AsyncAPI document (3.x or 2.x) to Topic and Producer documents, as JSON that
 * policy/contract.h parses. Anything that cannot be imported is reported in a note. */
#ifndef ASYNCAPI_READ_H
#define ASYNCAPI_READ_H

#include "base/arena.h"
#include "base/json.h"
#include "policy/contract.h"

/* A note about one node of the document. */
struct asyncapi_note {
    uint32_t node;
    bool refused; /* fails the whole import; false: only this part */
    const char *text;
};

struct asyncapi_topic {
    uint32_t node; /* its channel */
    struct slice json;
};

struct asyncapi_reading {
    struct arena arena; /* owns everything below */
    struct asyncapi_topic *topic;
    size_t topics_n;
    struct asyncapi_topic *producer; /* of operations with a deadline; `node` is the first one */
    size_t producers_n;
    struct asyncapi_note *note;
    size_t notes_n, notes_cap;
};

/* The member into which the caller has put the files that the document refers to. It is a list
 * of objects with one member each, which maps the file's name to its content. */
#define ASYNCAPI_FILES "x-writ-files"
/* Appends a JSON Pointer as a URI fragment, with spaces, quotes and non-ASCII bytes as %XX. */
void asyncapi_add_fragment(struct bytes *out, struct slice pointer);

struct asyncapi_options {
    const char *team;
    /* NAME=VALUE. A channel becomes a topic for each combination of its parameters' values. */
    const char *const *parameter;
    size_t parameters_n;
    /* For code generators: a topic also gets the member SCHEMA_MESSAGES (schema/messages.h), which
     * is no field of a contract, whether or not its schema has that list. */
    bool lists_messages;
    /* Returns the stored Producer as a JSON object, borrowed, or SLICE_NULL. NULL: there is none.
     */
    struct slice (*producer_of)(void *context, struct slice name);
    void *context;
};

bool asyncapi_is(const struct json_doc *doc, uint32_t node);
/* The root of doc is the AsyncAPI document. `team` owns the topics that specify none; it may be
 * NULL. Always free *out with asyncapi_reading_free. */
void asyncapi_read(const struct json_doc *doc, const char *team, struct asyncapi_reading *out);
void asyncapi_read_with(const struct json_doc *doc, const struct asyncapi_options *options,
                        struct asyncapi_reading *out);
void asyncapi_reading_free(struct asyncapi_reading *r);

#endif
