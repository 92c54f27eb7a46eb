/* Records that only the backup has: deleted topics, earlier histories, and what writ topic cut has
 * removed. */
#ifndef BACKUP_KEPT_H
#define BACKUP_KEPT_H

#include "commands/backup/parts.h"

#define KEPT_SUCCESSOR "successor-%d" /* the backup of a later cluster, within a location */
enum { KEPT_SUCCESSORS_MAX = 100, KEPT_LATEST = MANIFEST_HISTORIES_MAX };
#define KEPT_EXPIRY_MAX_MS (INT64_C(1000) * 365 * 86400000) /* a longer period never ends */

/* The history with this number, counted from 1, or the latest if there are fewer. */
struct manifest_partition *kept_history(struct manifest_partition *p, int number);
/* The history that the last run has continued. */
struct manifest_partition *kept_latest(struct manifest_partition *p);
int kept_histories(const struct manifest_partition *p);
/* Makes the latest history the only one. */
void kept_forget_histories(struct manifest *m, struct manifest_partition *p);

/* Adds the files with offsets below `start` to p->cut. They stay in p->chunk too. */
void kept_add_cut(struct manifest *m, struct manifest_partition *p, int64_t start, int64_t now_ms);
/* Drops the files of p->cut that retention would have deleted. A limit below 0 is none. */
void kept_expire_cut(struct manifest *m, struct manifest_partition *p, int64_t before_ms,
                     int64_t retention_bytes);
/* The history as it would be without cuts, for parts_batches. The caller frees `chunk`; the other
 * pointers are borrowed. */
struct manifest_partition kept_with_cut(const struct manifest_partition *p);

/* Whether a run removes the topic at t->expires_ms. Earlier histories prevent that. */
bool kept_expires(const struct manifest_topic *t);
/* The name by which the list and the options refer to the topic. */
const char *kept_name(const struct manifest_topic *t, struct arena *a);

enum kept_list {
    KEPT_LIST_SHORT,
    KEPT_LIST_ALL,
    KEPT_LIST_RESTORE, /* short, and without the deleted topics that a restore loads */
};
/* Prints what the selected topics keep. Returns the number of partitions with several histories. */
size_t kept_tell(struct manifest *m, const struct cli *c, enum kept_list list);
/* Prints the backups of later clusters that the location has, and returns their number. */
int kept_tell_successors(struct location *location, const char *where);
/* For writ restore: applies --history and --with-cut, which leaves each partition with one list of
 * files. Without --with-cut, `cut` stays, for comparisons only. Returns an exit code. */
int kept_select(struct manifest *m, const struct cli *c);

#endif
