/* Read-ahead verification for a client that is catching up. The reader thread verifies the next
 * ranges while the current one is being sent, so that the next fetch finds them verified. This
 * is only an optimization: anything that it does not confirm is verified when it is fetched. */
#ifndef BROKER_FETCH_AHEAD_H
#define BROKER_FETCH_AHEAD_H

#include "catalogue/view.h"
#include "log/store.h"

struct broker;
struct partition;

enum { FETCH_AHEAD_CHECKS = 8 }; /* in progress, at most one per partition */

struct fetch_ahead {
    uint64_t read_id; /* 0: the slot is free */
    struct topic_id topic;
    int32_t index, leader_epoch;
    int64_t asked_ms;
    struct plog_range range;
};

void fetch_ahead_ask(struct broker *b, struct partition *p, const struct plog_range *sent);
/* Returns false if `id` is not a read-ahead check. */
bool fetch_ahead_done(struct broker *b, uint64_t id, int status);

#endif
