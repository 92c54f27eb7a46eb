/* Damage and scrubs for operators: status, metrics and the admin API. Called on the broker's
 * thread, between steps. */
#ifndef BROKER_DAMAGE_H
#define BROKER_DAMAGE_H

#include "broker/broker.h"

enum { DAMAGE_ALARMS_MAX = 4, DAMAGE_ALARM_BYTES = 1280 };

struct damage_summary {
    uint64_t ranges, lost_ranges;      /* now */
    uint64_t found, repaired, skipped; /* ranges, since the start */
    int64_t scrubbed_ms;               /* time of the day of the last complete scrub; 0: none */
    size_t alarms_n;
    char alarm[DAMAGE_ALARMS_MAX + 1][DAMAGE_ALARM_BYTES];
};
void broker_damage(struct broker *b, struct damage_summary *out);
void broker_damage_json(struct broker *b, struct bytes *out); /* NodeDamage of the admin API */
void broker_damage_metrics(const struct broker *b, struct bytes *out);

/* topic: NULL for all. ERR_NOT_FOUND. */
int broker_scrub(struct broker *b, struct slice topic, struct err *err);

struct damage_skip_request {
    struct slice topic;
    int32_t partition;
    int64_t first, last;
    bool force; /* also what a replica that does not respond may have */
    const struct caller *caller;
    struct slice reason;
};
/* The damaged ranges that lie within these offsets become empty batches, unless a replica provides
 * them after all. Returns how many ranges that concerns. */
uint64_t broker_skip_damage(struct broker *b, const struct damage_skip_request *request);

#endif
