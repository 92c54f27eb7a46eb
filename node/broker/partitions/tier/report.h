/* Metrics, alarms and sizes of tiered storage. */
#ifndef BROKER_PARTITIONS_TIER_REPORT_H
#define BROKER_PARTITIONS_TIER_REPORT_H

#include "broker/partitions/partition.h"

void tier_metrics(const struct broker *b, struct metric_set *out);
/* Each writes one alarm for writ status, or returns false. The first is about the store, and the
 * second about damaged records in it. */
bool tier_store_alarm(const struct broker *b, char *out, size_t cap);
bool tier_damage_alarm(const struct broker *b, char *out, size_t cap);
uint64_t tier_waiting_bytes(const struct partition *p); /* for upload; 0 unless it leads */

/* A site of a pair that has never had an object store keeps all records on its disks. */
bool tiering_is_on(const struct broker *b, const struct view_topic *t);

#endif
