/* Decides which logs defer their syncs, and keeps this node's deferrals in the catalogue up to date
 * (catalogue/deferral.h). Without a deferral, a topic with `flush: replicated` is synced like any
 * other. */
#ifndef BROKER_PARTITIONS_DEFERRED_SYNC_H
#define BROKER_PARTITIONS_DEFERRED_SYNC_H

#include "broker/partitions/partition.h"

/* Call when the view of the topic has changed, before its partitions get their settings. */
void deferred_sync_look(struct broker *b, struct topic_row *t);
/* Returns plog_settings.defers_sync, which the caller must then set. */
bool deferred_sync_choose(const struct broker *b, struct partition *p);
/* The offset up to which this replica, as the leader, counts towards the high watermark. */
int64_t deferred_sync_committable(const struct partition *p);

/* Sends what is due. One request is in flight at a time. */
void deferred_sync_step(struct broker *b);
int64_t deferred_sync_deadline_ms(const struct broker *b);

#endif
