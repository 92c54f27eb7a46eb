/* GET requests to the schema registry of a link's source, in steps like those of task.h. */
#ifndef MIRROR_REGISTRY_CLIENT_H
#define MIRROR_REGISTRY_CLIENT_H

#include "base/json.h"
#include "mirror/task.h"

struct registry_reply {
    const struct mirror_problem *problem; /* NULL if the status is 200 or 404 */
    int status;                           /* 0: there was no response */
    bool is_absent;                       /* 404 */
    bool is_registrys_404;                /* with an error code that only a registry sends */
    struct json_doc doc;                  /* after 200, unless it is a list */
    struct slice *item;                   /* of a list: its strings, or its numbers as text */
    size_t n;
};

struct registry_client {
    struct gateway *gateway;
    struct arena arena;
    struct slice link, url, authorities_pem, fields;
    bool has_secret;
    STAILQ_HEAD(, registry_call) calls;
    struct registry_call *unsent; /* the first one */
    size_t in_flight;
    const struct mirror_problem *outage; /* the remaining requests fail with it at once */
    task_step *next;
    void *owner;
    struct gateway_timer timer;
};

/* Copies its arguments. The secret is USER:PASSWORD, a token, or empty. */
void registry_client_open(struct registry_client *c, struct gateway *g,
                          const struct link_document *l, struct slice secret, void *owner);
/* Cancels the requests and frees the replies. A zeroed or closed client can be closed. */
void registry_client_close(struct registry_client *c);

/* Percent-encodes a part of a path. */
const char *registry_escape(struct registry_client *c, struct slice text);
struct registry_reply *registry_ask(struct registry_client *c, const char *path);
/* For all pages of a list. A first page with fewer than `page_least` items is the only one. */
struct registry_reply *registry_ask_list(struct registry_client *c, const char *path,
                                         size_t page_least);
/* `next` runs when all requests have ended, and never before this function has returned. */
void registry_then(struct registry_client *c, task_step *next);

#endif
