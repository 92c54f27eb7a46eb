/* A request of the admin API to examine a link's source. It changes nothing in either cluster. */
#ifndef MIRROR_INSPECT_H
#define MIRROR_INSPECT_H

#include "base/bytes.h"
#include "base/err.h"

struct gateway;

/* All pointers are borrowed until `done` is called, once and on any thread. */
struct inspect_request {
    struct slice document; /* a valid Link, as JSON */
    struct slice secret;   /* empty: the stored one, if the stored Link has the same source */
    bool lists_acls;       /* the response is LinkAcls; otherwise LinkCheck */
    struct bytes *json;
    void (*done)(void *arg, const struct err *err); /* NULL: success */
    void *arg;
    bool lists_histories; /* the response is LinkHistories instead */
};

void inspect_start(struct gateway *g, struct inspect_request *request); /* takes it */
void inspect_stop_all(struct gateway *g);

#endif
