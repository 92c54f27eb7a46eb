#include "broker/health.h"
#include "alarm/table.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/discard.h"
#include "broker/partitions/masks/redact.h"
#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/tier/steps.h"
#include "broker/queues/queues.h"

#include <stdio.h>

enum {
    LOOK_MS = 1000,
    FULL_ALARM_MS = 30000,     /* after the last batch that found no memory */
    OUTDATED_ALARM_MS = 30000, /* after the last partition that this node gave up */
};

static void alarm_once(const struct broker *b, struct alarms *out)
{
    const struct topic_row *full = once_memory_full_topic(b, b->now_ms - FULL_ALARM_MS);
    if (!full)
        return;
    const struct topic_row *largest = once_memory_largest_topic(b);
    ALARM_RAISE(ONCE_MEMORY_FULL, out, SLICE_FMT(view_topic_name(full->view)),
                SLICE_FMT(view_topic_name(largest->view)));
}

static void alarm_replay(const struct broker *b, struct broker_health *h, struct alarms *out)
{
    struct txn_replay_stats replay;
    txn_replay_stats(b->partitions.replay, &replay);
    uint64_t refusals = replay.full_refusals + b->partitions.replay_refusals;
    if (refusals > h->replay_full)
        h->replay_full_until_ms = b->now_ms + FULL_ALARM_MS;
    h->replay_full = refusals;
    if (b->now_ms < h->replay_full_until_ms)
        ALARM_RAISE(REPLAY_MEMORY_FULL, out);
}

static void alarm_outdated(const struct broker *b, struct broker_health *h, struct alarms *out)
{
    if (b->metrics.outdated_leaders > h->outdated_leaders)
        h->outdated_until_ms = b->now_ms + OUTDATED_ALARM_MS;
    h->outdated_leaders = b->metrics.outdated_leaders;
    if (b->now_ms < h->outdated_until_ms)
        ALARM_RAISE(LEADER_OUTDATED, out);
}

static void alarm_compaction(const struct broker *b, struct alarms *out)
{
    struct cleaner_gauges g = cleaner_gauges(b);
    if (g.late_ms > ALARM_COMPACTION_LATE_MS)
        ALARM_RAISE(COMPACTION_LATE, out, SLICE_FMT(g.latest));
    if (g.failing)
        ALARM_RAISE(COMPACTION_FAILS, out);
}

static void count_unreported_topics(const struct broker *b, struct omissions *out)
{
    char node[24];
    size_t n = 0;
    for (size_t i = 0; i < UNREPORTED_TOPIC_SLOTS; i++)
        n += b->now_ms < b->sessions.unreported_until_ms[i];
    (void)snprintf(node, sizeof node, "node %d", b->config.node_id);
    omissions_add(out, OMITTED_AT_LEAST, "waiting-topics", slice_str(node), n);
}

void broker_health(const struct broker *b, struct broker_health *h, struct alarms *out)
{
    if (b->now_ms < h->next_ms)
        return;
    h->next_ms = b->now_ms + LOOK_MS;
    h->quarantines_n = quarantine_report_list(b, h->quarantine);
    alarms_free(out);
    alarm_once(b, out);
    alarm_replay(b, h, out);
    accounting_alarms(b, &h->full_limits, out);
    alarm_outdated(b, h, out);
    discard_alarm(b, out);
    alarm_compaction(b, out);
    tier_store_alarm(b, out);
    tier_damage_alarm(b, out);
    tier_unaccounted_alarm(b, out);
    redact_alarm(b, out);
    queues_alarm(b, out);
    quarantine_report_alarms(b, out);
    count_unreported_topics(b, &out->omitted);
}
