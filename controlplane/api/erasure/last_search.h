/* The last search of erasures, which the controller runs by itself (node/admin/last_search.c). */
#ifndef API_LAST_SEARCH_H
#define API_LAST_SEARCH_H

#include "api/api.h"

#define LAST_SEARCH_PATH "/v1/erasures"

/* What the shell remembers between two searches. Zero-initialize it. */
struct last_search_memory {
    int64_t early_sequence; /* erasures up to this step were searched while they were `removing` */
    int64_t after_id;       /* the next search begins with the erasures after this one */
    int64_t tier_sequence;  /* the newest step of an erasure that has a gap in the tier */
    int64_t tier_until_ms;  /* until then, such a gap postpones the search */
    /* Hashes of the finished erasures that have gaps: those of the latest search of such gaps, and
     * those of the latest one that could read everything and found nothing. */
    uint64_t planned_gaps, closed_gaps;
};

/* Appends the body of a POST to LAST_SEARCH_PATH, which must be made as root and as a call that was
 * passed on. False: no erasure needs a search.
 *
 * While the status is 202, the call must be repeated. With 200, the response has the requests for
 * the catalogue, and with another status the search has failed. */
bool last_search_plan(const struct view *v, int64_t now_ms, const uint8_t random[16],
                      struct last_search_memory *memory, struct bytes *body);
/* The same for the partitions that finished erasures by subject could not read, whose records may
 * have become readable since. A record that is found reopens its erasure. After the status 200
 * without requests, the caller sets closed_gaps to planned_gaps. */
bool last_search_plan_gaps(const struct view *v, const uint8_t random[16],
                           struct last_search_memory *memory, struct bytes *body);
/* Cuts the next request off the body of such a response. NULL: there are no more. */
struct request *last_search_next_request(struct slice *rest);

#endif
