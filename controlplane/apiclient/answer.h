/* Responses of the admin API, and the paths of requests. */
#ifndef APICLIENT_ANSWER_H
#define APICLIENT_ANSWER_H

#include "apiclient/client.h"
#include "base/arena.h"

#include <cjson/cJSON.h>

struct answer {
    int status;
    struct bytes body;
    cJSON *json;        /* NULL when the body is not JSON */
    struct arena arena; /* for what is read from the body */
};

/* Sets a->json from a->body. */
void answer_parse(struct answer *a);
/* client_call, which goes on to the next server while one is still starting. Returns 0 for any
 * response. Call answer_free in any case. */
int answer_fetch(struct client_target *t, const char *method, const char *path,
                 const struct bytes *body, struct answer *out, struct err *err);
/* Once for each target: returns ERR_UNSUPPORTED if the node runs a release before 0.7.0, and
 * client_call's error if no server can be reached. */
int answer_check_release(struct client_target *t, struct err *err);
/* A member that is a text; "" when there is none. */
const char *answer_text(const cJSON *object, const char *name);
void answer_free(struct answer *a);
/* The items of one page, as the node wrote them, with commas between; *next is the cursor of the
 * page after it, or "". false: it is no list. */
bool answer_page(const struct answer *a, struct bytes *items, struct bytes *next);

/* Path pieces, percent-encoded. */
void path_add(struct bytes *path, const char *text);
void query_add(struct bytes *path, const char *name, const char *value); /* NULL value: nothing */

#endif
