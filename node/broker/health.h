/* The broker's alarms for writ status, other than damage. Called on the broker's thread, between
 * steps. */
#ifndef BROKER_HEALTH_H
#define BROKER_HEALTH_H

#include "alarm/alarms.h"
#include "broker/accounting.h"
#include "broker/quarantine_report.h"

enum { BROKER_QUEUE_RISK_PERCENT = 80 }; /* of the retention */
enum { BROKER_QUEUE_LOSS_ALARM_MS = 600000 };

/* Zero-initialize it, and pass it again each time. */
struct broker_health {
    int64_t next_ms;
    uint64_t replay_full;         /* the counter at the last update */
    int64_t replay_full_until_ms; /* its alarm lasts until then */
    uint64_t outdated_leaders;    /* likewise */
    int64_t outdated_until_ms;
    struct accounting_log full_limits;
    size_t quarantines_n; /* including those that do not fit */
    struct quarantine_report quarantine[QUARANTINE_REPORTS_MAX];
};
/* Updates *h and replaces the alarms, at most once per second. */
void broker_health(const struct broker *b, struct broker_health *h, struct alarms *out);
/* The alarm for a queue whose records retention has removed, or soon will. From any thread. */
void broker_alarm_backlog(struct slice group, struct slice topic, int32_t partition, bool is_lost,
                          struct alarms *out);

#endif
