/* The quotas of a node's HTTP clients, for all its loops. The gateway charges fetch quotas itself,
 * because readers share fetches. Brokers charge produce quotas, and it remembers their throttling.
 */
#ifndef EVENTS_LOOP_QUOTAS_H
#define EVENTS_LOOP_QUOTAS_H

#include "base/map.h"
#include "catalogue/access/principal_teams.h"
#include "events/loop/loop.h"
#include "quota/quota.h"

struct gateway_quotas {
    uint64_t view_version; /* the newest that any loop has used */
    size_t documents_n;
    uint64_t newest_document; /* its version */
    int64_t now_ms;           /* the latest of the loops' clocks */
    struct quota_book *book;
    struct principal_teams teams; /* current only while limits_fetches is set */
    struct map throttled;         /* principal to the time at which its throttling ends */
    _Atomic bool limits_fetches, has_throttled; /* read without the lock */
};

void gateway_quotas_init(struct gateway_quotas *q, uint64_t seed);
void gateway_quotas_free(struct gateway_quotas *q);
void gateway_quotas_view_changed(struct gateway *g);

/* Charges the bytes, and returns how long the caller must pause. */
int64_t gateway_charge_fetch(struct gateway *g, struct quota_payer *payer, const struct caller *c,
                             size_t bytes);
void gateway_release_payer(struct gateway *g, struct quota_payer *payer);

void gateway_note_throttle(struct gateway *g, const struct caller *c, int32_t throttle_ms);
/* How much longer a broker throttles this caller's batches; 0 if none does. */
int64_t gateway_throttled_ms(struct gateway *g, const struct caller *c);

#endif
