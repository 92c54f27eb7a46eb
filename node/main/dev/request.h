/* The documents that writ dev applies for its files. */
#ifndef MAIN_DEV_REQUEST_H
#define MAIN_DEV_REQUEST_H

#include "base/json.h"
#include "base/map.h"
#include "catalogue/development.h"
#include "documents/documents.h"

/* A document's title is its kind and name, such as "Topic shop.orders". */
struct dev_request {
    struct arena arena;
    struct bytes documents; /* JSON, with commas between */
    /* The first from_files_n of them come from the files. */
    struct dev_origin {
        size_t index; /* in struct documents */
        struct slice title;
    } * origin;
    size_t from_files_n;
    struct map titles;    /* of all documents */
    struct bytes managed; /* titles that a later request removes if the files lack them, as lines */
    struct bytes off;     /* titles of the links and webhooks that must not run, as lines */
    bool prunes;
};

/* `catalogue` is the node's export, and `managed` that member of the last request that succeeded.
 * Teams that the files only refer to are added, as in writ check. Documents that were applied in
 * another way are kept. Returns false if `files` or `catalogue` is not valid JSON. */
bool dev_request_make(struct dev_request *r, const struct documents *files, struct slice catalogue,
                      struct slice managed, const struct development *development);
void dev_request_free(struct dev_request *r);

#endif
