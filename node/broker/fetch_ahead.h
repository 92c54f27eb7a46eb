/* Checks ahead of a reader that is catching up. The reader thread verifies the next ranges while
 * this one is being sent, so that the next fetch finds them verified. Nothing depends on such a
 * check: whatever it does not confirm is verified when it is fetched. */
#ifndef BROKER_FETCH_AHEAD_H
#define BROKER_FETCH_AHEAD_H

#include "catalogue/view.h"
#include "log/store.h"

struct broker;
struct partition;

enum { FETCH_AHEAD_CHECKS = 8 }; /* under way, at most one for a partition */

struct fetch_ahead {
    uint64_t read_id; /* 0: the slot is free */
    struct topic_id topic;
    int32_t index, leader_epoch;
    int64_t asked_ms;
    struct plog_range range;
};

void fetch_ahead_ask(struct broker *b, struct partition *p, const struct plog_range *sent);
/* False: the read is another one. */
bool fetch_ahead_done(struct broker *b, uint64_t id, int status);

#endif
