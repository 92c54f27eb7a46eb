/* The registry that writ registry import reads: its requests, with retries and paging. */
#ifndef BACKUP_REGISTRY_SOURCE_H
#define BACKUP_REGISTRY_SOURCE_H

#include "cli/tool.h"
#include "httpclient/https.h"

struct registry_source {
    struct https *server;
    char base[512];      /* prefix of all paths */
    struct slice fields; /* headers for every request; borrowed */
    bool has_credentials;
    bool responded; /* at least once */
    bool given_up;  /* retries have not helped, so no more are made */
    bool told_wait;
};

/* The response, owned by the caller. NULL: there is no such resource (*status is 404), or a failure
 * has been reported (*status is 0). status NULL: not every registry supports the request, so a
 * failure is not reported. */
cJSON *source_get(struct registry_source *s, const char *path, int *status);
/* The same for all pages of a list. A first page with fewer than `page_least` items is the only
 * one. */
cJSON *source_list(struct registry_source *s, const char *path, int page_least, int *status);

#endif
