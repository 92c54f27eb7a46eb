/* Answers one query. A join has only hashes, so the IDs, and the headers of the copies, are read
 * from the logs. A record that they no longer have is left out. */
#ifndef REPLIES_LISTING_H
#define REPLIES_LISTING_H

#include "replies/progress.h"

struct listing;

/* Selects the records, directly after progress_match and on its thread. The query is copied.
 * asked_ms is the cluster's time of its arrival. *out must be sent or freed in any case. */
int listing_new(struct progress *p, const struct overdue_query *q, int64_t asked_ms,
                struct listing **out, struct err *err);

struct listing_owner {
    struct gateway *gateway;
    /* Called before the query's callback with the requests that were found to be missing. */
    void (*finished)(void *arg, const struct id_entries *gone);
    void *arg;
};
/* Reads until this time of gateway_now_ms at most, responds, and frees the listing. `status`
 * replaces the state and the reason unless it is RELATION_CHECKING. */
void listing_send(struct listing *l, struct listing_owner owner, int64_t deadline_ms,
                  const struct relation_status *status);
void listing_free(struct listing *l); /* one that has not been sent; NULL is allowed */

#endif
