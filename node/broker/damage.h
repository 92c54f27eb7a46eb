/* Damage and scrubs for operators: status, metrics and the admin API. Called on the broker's
 * thread, between steps. */
#ifndef BROKER_DAMAGE_H
#define BROKER_DAMAGE_H

#include "alarm/alarms.h"
#include "broker/broker.h"

enum { DAMAGE_ALARMS_MAX = 4 };

struct damage_summary {
    uint64_t ranges, lost_ranges;      /* current counts */
    uint64_t found, repaired, skipped; /* ranges, since the start */
    int64_t scrubbed_ms;               /* wall-clock time of the last complete scrub; 0: none */
};
/* Replaces the contents of both. */
void broker_damage(struct broker *b, struct damage_summary *out, struct alarms *alarms);
void broker_damage_json(struct broker *b, struct bytes *out); /* NodeDamage of the admin API */
void broker_damage_metrics(const struct broker *b, struct metric_set *out);

/* Requests a scrub of the topic, or of all topics if it is NULL. May fail with ERR_NOT_FOUND. */
int broker_scrub(struct broker *b, struct slice topic, struct err *err);
/* After it: adds the tiered records of the partitions that this node leads. */
void broker_scrub_tier(struct broker *b, struct slice topic);

/* Offers whole batches as the originals of damaged offsets of this node's replica. They replace the
 * previous offer, and are used in the background like the copies of another replica. Fails unless
 * each is intact, lies in a damaged range, and has the leader epoch that the log has there. A batch
 * with the epoch -1 gets that epoch. */
int broker_offer_copies(struct broker *b, struct slice topic, int32_t partition,
                        struct slice batches, struct err *err);

struct damage_skip_request {
    struct slice topic;
    int32_t partition;
    int64_t first, last;
    bool force; /* even if an unresponsive replica may have a copy */
    const struct caller *caller;
    struct slice reason;
};
/* Marks the damaged ranges within these offsets to be replaced by empty batches, unless a
 * replica still provides them. Returns the number of ranges marked. */
uint64_t broker_skip_damage(struct broker *b, const struct damage_skip_request *request);

#endif
