/* Metrics, alarms and sizes of tiered storage. */
#ifndef BROKER_PARTITIONS_TIER_REPORT_H
#define BROKER_PARTITIONS_TIER_REPORT_H

#include "alarm/alarms.h"
#include "broker/partitions/partition.h"

void tier_metrics(const struct broker *b, struct metric_set *out);
/* Each raises at most one alarm. The first is about the store, and the
 * second about damaged records in it. */
void tier_store_alarm(const struct broker *b, struct alarms *out);
void tier_damage_alarm(const struct broker *b, struct alarms *out);
uint64_t tier_waiting_bytes(const struct partition *p); /* for upload; 0 unless it leads */

/* A site of a pair that has never had an object store keeps all records on its disks. */
bool tiering_is_on(const struct broker *b, const struct view_topic *t);

#endif
