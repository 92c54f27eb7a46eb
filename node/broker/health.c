#include "broker/health.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/masks/redact.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/tier/report.h"
#include "broker/queues/queues.h"

#include <stdio.h>

enum {
    LOOK_MS = 1000,
    FULL_ALARM_MS = 30000,      /* after the last batch that found no memory */
    OUTDATED_ALARM_MS = 30000,  /* after the last partition that this node gave up */
    COMPACTION_LATE_MS = 60000, /* as in alarms.yaml */
};

static char *next_alarm(struct broker_health *h)
{
    ASSERT(h->alarms_n < BROKER_HEALTH_ALARMS_MAX);
    return h->alarm[h->alarms_n++];
}

static void alarm_once(const struct broker *b, struct broker_health *h)
{
    const struct topic_row *full = once_memory_full_topic(b, b->now_ms - FULL_ALARM_MS);
    if (!full)
        return;
    const struct topic_row *largest = once_memory_largest_topic(b);
    (void)snprintf(next_alarm(h), BROKER_HEALTH_ALARM_BYTES,
                   "once-memory has no room for new ids of %.*s, whose producers get a retriable "
                   "error; %.*s uses the most: raise once-memory or shorten once.window",
                   SLICE_FMT(view_topic_name(full->view)),
                   SLICE_FMT(view_topic_name(largest->view)));
}

static void alarm_replay(const struct broker *b, struct broker_health *h)
{
    struct txn_replay_stats replay;
    txn_replay_stats(b->partitions.replay, &replay);
    if (replay.full_refusals > h->replay_full)
        h->replay_full_until_ms = b->now_ms + FULL_ALARM_MS;
    h->replay_full = replay.full_refusals;
    if (b->now_ms < h->replay_full_until_ms)
        (void)snprintf(next_alarm(h), BROKER_HEALTH_ALARM_BYTES,
                       "replay-memory is full, and producers of signed records get a retriable "
                       "error: raise replay-memory or shorten signing.window");
}

static void alarm_outdated(const struct broker *b, struct broker_health *h)
{
    if (b->metrics.outdated_leaders > h->outdated_leaders)
        h->outdated_until_ms = b->now_ms + OUTDATED_ALARM_MS;
    h->outdated_leaders = b->metrics.outdated_leaders;
    if (b->now_ms < h->outdated_until_ms)
        (void)snprintf(next_alarm(h), BROKER_HEALTH_ALARM_BYTES,
                       "this node was elected although it lacked acknowledged records: "
                       "its log names the partitions; find out whether a data "
                       "directory was put back from a snapshot");
}

static void alarm_compaction(const struct broker *b, struct broker_health *h)
{
    struct cleaner_gauges g = cleaner_gauges(b);
    if (g.late_ms > COMPACTION_LATE_MS)
        (void)snprintf(next_alarm(h), BROKER_HEALTH_ALARM_BYTES,
                       "compaction of %.*s is more than a minute behind its maximum lag: look for "
                       "an open transaction, too few in-sync replicas, or a slow or full disk",
                       SLICE_FMT(g.latest));
    if (g.failing)
        (void)snprintf(next_alarm(h), BROKER_HEALTH_ALARM_BYTES,
                       "compaction fails on this node: see its log");
}

void broker_health(const struct broker *b, struct broker_health *h)
{
    if (b->now_ms < h->next_ms)
        return;
    h->next_ms = b->now_ms + LOOK_MS;
    h->quarantines_n = quarantine_report_list(b, h->quarantine);
    h->alarms_n = 0;
    alarm_once(b, h);
    alarm_replay(b, h);
    alarm_outdated(b, h);
    alarm_compaction(b, h);
    h->alarms_n += tier_store_alarm(b, h->alarm[h->alarms_n], BROKER_HEALTH_ALARM_BYTES);
    h->alarms_n += tier_damage_alarm(b, h->alarm[h->alarms_n], BROKER_HEALTH_ALARM_BYTES);
    h->alarms_n += redact_alarm(b, h->alarm[h->alarms_n], BROKER_HEALTH_ALARM_BYTES);
    h->alarms_n += queues_alarm(b, h->alarm[h->alarms_n], BROKER_HEALTH_ALARM_BYTES);
}
