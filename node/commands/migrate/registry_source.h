/* Reads another schema registry, with retries and paging. */
#ifndef COMMANDS_MIGRATE_REGISTRY_SOURCE_H
#define COMMANDS_MIGRATE_REGISTRY_SOURCE_H

#include "httpclient/https.h"

#include <cjson/cJSON.h>

struct registry_source {
    struct https *server;
    char base[512];      /* prefix of all paths */
    struct slice fields; /* headers for every request; borrowed */
    bool has_credentials;
    bool responded; /* at least once */
    bool given_up;  /* retries have not helped, so no more are made */
    bool told_wait;
};

/* Splits a URL such as "http://host:8080/apis/ccompat/v7" into `server`, which the caller frees,
 * and `base`. */
int registry_source_open(struct registry_source *s, const char *url, struct err *err);
/* Replaces *body and returns the status, or 0 with *err if there is no response. It reports no
 * failure. */
int registry_source_read(struct registry_source *s, const char *path, struct bytes *body,
                         struct err *err);

/* The response, owned by the caller. NULL: there is no such resource (*status is 404), or a failure
 * has been reported (*status is 0). status NULL: not every registry supports the request, so a
 * failure is not reported. */
cJSON *source_get(struct registry_source *s, const char *path, int *status);
/* The same for all pages of a list. A first page with fewer than `page_least` items is the only
 * one. */
cJSON *source_list(struct registry_source *s, const char *path, int page_least, int *status);

#endif
