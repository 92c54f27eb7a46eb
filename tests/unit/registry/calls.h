/* Calls of the admin API and the registry over the real catalogue of one node, without HTTP. */
#ifndef TESTS_REGISTRY_CALLS_H
#define TESTS_REGISTRY_CALLS_H

#include "api/api.h"
#include "decide/decide.h"

struct calls {
    struct catalogue *catalogue;
    struct api *api;
    uint64_t index;
    uint8_t random;
    int64_t later_ms;
    struct api_field field; /* a further header field of each call, if it has a name */
    struct bytes text;      /* of the last response */
    bool was_lookup;        /* it came from API_STAGE_LOOKUP */
    void (*reply)(struct api_part *part); /* for a node that is asked; may be NULL */
};

struct calls *calls_new(void);
void calls_free(struct calls *w);
void calls_decide(struct calls *w, struct request *r); /* takes it; it must succeed */
void calls_add_node(struct calls *w, int32_t id);
/* What has been stored so far counts as stored by release 0.2.0. */
void calls_end_legacy(struct calls *w);
/* `line` is like "GET /subjects?deleted=true". If a star precedes it, the call has the admin token.
 * Returns the status, or 0 if the call needs a running node. The response is in w->text. */
int calls_send(struct calls *w, const char *line, const char *body);

#endif
