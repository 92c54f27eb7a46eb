/* The broker's alarms for writ status, other than damage. Called on the broker's thread, between
 * steps. */
#ifndef BROKER_HEALTH_H
#define BROKER_HEALTH_H

#include "broker/quarantine_report.h"

enum { BROKER_HEALTH_ALARMS_MAX = 12, BROKER_HEALTH_ALARM_BYTES = 800 };
enum { BROKER_QUEUE_RISK_PERCENT = 80 }; /* of the retention */
enum { BROKER_QUEUE_LOSS_ALARM_MS = 600000 };

/* Zero-initialize it, and pass it again each time. */
struct broker_health {
    int64_t next_ms;
    uint64_t replay_full;         /* the counter at the last update */
    int64_t replay_full_until_ms; /* its alarm lasts until then */
    uint64_t outdated_leaders;    /* likewise */
    int64_t outdated_until_ms;
    size_t alarms_n;
    char alarm[BROKER_HEALTH_ALARMS_MAX][BROKER_HEALTH_ALARM_BYTES];
    size_t quarantines_n;
    struct quarantine_report quarantine[QUARANTINE_REPORTS_MAX];
};
/* Updates *h, at most once per second. */
void broker_health(const struct broker *b, struct broker_health *h);
/* The alarms for a queue whose records retention will soon remove, or has removed. From any
 * thread. */
void broker_describe_queue_risk(struct slice group, struct slice topic, int32_t partition,
                                char text[BROKER_HEALTH_ALARM_BYTES]);
void broker_describe_queue_loss(struct slice group, struct slice topic, int32_t partition,
                                char text[BROKER_HEALTH_ALARM_BYTES]);

#endif
