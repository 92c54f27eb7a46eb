/* Records the changes of a partition's history (catalogue/history/partition_history.h). A
 * decision calls at most one of these
 * functions for a partition, because each starts from the view. */
#ifndef DECIDE_DECIDE_HISTORY_H
#define DECIDE_DECIDE_HISTORY_H

#include "decide/plan.h"

/* A replica that may lack acknowledged records is to lead. `leader_epoch` is the one after the
 * view's, even if the election skips some. The change is pending until that replica has sent
 * REQUEST_HISTORY_START. */
void history_begin(struct plan *p, const struct view_topic *t, int32_t partition,
                   int32_t leader_epoch, enum history_cause cause);
/* Gives the pending change the current epoch, and its offset from the elected log (history_settle).
 */
void history_refilled(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end,
                      int32_t last_epoch);
/* Begins and ends a refill (partition_history.refilling). The partition then has the saved records
 * below `end`, the last of which was written in `last_epoch`; `end` is 0 if it has not. */
void history_hold(struct plan *p, const struct view_topic *t, int32_t partition);
void history_release(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end,
                     int32_t last_epoch);
/* Lowers the offset of the last change, so that a refill can replace the records from there on.
 * False unless the partition is held, and the saved records are of the history before that change.
 */
bool history_rewind(struct plan *p, const struct view_topic *t, int32_t partition, int64_t offset,
                    int32_t saved_epoch);
/* A recovery continues with a log that ends at `end` and in `last_epoch`. `holds` begins a refill.
 */
void history_recovered(struct plan *p, const struct view_topic *t, int32_t partition,
                       int32_t leader_epoch, int64_t end, int32_t last_epoch, bool holds);
/* A failover continues with the log that this site has. Without `end`, the offset is pending. */
void history_failed_over(struct plan *p, const struct view_topic *t, int32_t partition,
                         int32_t leader_epoch, const struct request_site_end *end);
/* For a topic that this decision restores. `reused_from` is history_reused_from of the saved
 * partition. The change has epoch 0, so it moves no restored position. `inherited` may be empty.
 */
void history_restored(struct plan *p, struct slice topic_id, int32_t partition, int64_t reused_from,
                      int64_t saved_end, struct slice inherited);
/* A restore is to add saved records below `end` to a partition that no client knows yet. */
void history_extended(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end);
/* librdkafka ignores a leader whose epoch is below one that it has seen under the topic's name. A
 * deletion therefore stores an epoch that no partition has had, for restored topics to begin with.
 */
void history_retire_epochs(struct plan *p);
int32_t history_unused_epoch(struct plan *p);
/* Records that rejections and flows are lost with this change. `node` is 0 for the cluster. */
void history_note_lost(struct plan *p, enum lost_cause cause, int32_t node);

#endif
