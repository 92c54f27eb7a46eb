/* Compares the changes of history that two sites have recorded, to find the records that only one
 * of them has. */
#ifndef CATALOGUE_SITE_HISTORIES_H
#define CATALOGUE_SITE_HISTORIES_H

#include "base/json.h"
#include "catalogue/history/partition_history.h"

struct view;

#define SITE_HISTORIES_DELETED "~"
#define SITE_HISTORIES_SKIPS   "!"

/* Writes an object. For the ID of each topic, in Base64url, it has an array with the stored history
 * of each partition. The ID of a topic in its grace period has the prefix SITE_HISTORIES_DELETED.
 * Other deleted topics are left out. After the prefix SITE_HISTORIES_SKIPS, an ID has the topic's
 * skipped ranges (skips.h) as a string, if there are any. */
void view_put_site_histories(const struct view *v, struct json_writer *w);

struct local_log {
    struct partition_history history;
    int64_t end;
    int32_t last_epoch; /* of its last batch; -1: unknown */
    bool is_deposed;
    struct partition_history first_here, first_there; /* of partition 0, at both sites */
};
/* The offset below which the primary certainly has had the same records. */
int64_t history_shared_end(const struct local_log *log, struct partition_history primary);
/* Is this the log of a partition that a deposed site had added, and a resync has saved? The primary
 * has added another one with the same number. */
bool view_is_saved_unrelated_log(const struct view *v, const struct view_topic *t,
                                 int32_t partition, int32_t last_epoch);
/* Lowers the end of a log to where it has left the copied history, if its last epoch belongs to a
 * change of history that a resync has replaced (decide/standby/site_abandoned.c). */
int64_t view_abandoned_from(const struct view_topic *t, int32_t partition, int64_t end,
                            int32_t last_epoch);

#endif
