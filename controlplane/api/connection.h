/* GET /v1/connection: how clients connect to the cluster (connect/description.h). */
#ifndef API_CONNECTION_H
#define API_CONNECTION_H

#include "api/internal.h"

/* Asks every node for its own description. p->on_gathered must be set. */
void api_connection_gather(struct api_ctx *x, struct api_pending *p);
/* Appends the cluster's description, as one line of JSON. */
void api_connection_write(struct api_ctx *x, const struct api_part *part, size_t n,
                          struct bytes *out);

#endif
