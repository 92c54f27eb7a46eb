/* Decisions of a restore. */
#ifndef DECIDE_RESTORE_RESTORE_H
#define DECIDE_RESTORE_RESTORE_H

#include "catalogue/retention.h"
#include "decide/plan.h"
#include "decide/restore/restoring.h"

/* ---- decide_hold.c: Begins and ends the holds of catalogue/restore/hold.h. */
/* For a restore in the mode `kind` that the catalogue version `restore_version` has begun, or will
 * begin. Returns false after rejecting the request. */
bool hold_begin_restore(struct plan *p, enum view_restore kind, uint64_t restore_version);
void hold_end_restore(struct plan *p); /* the view still has the restore */
void hold_after_recovery(struct plan *p);
void hold_after_failover(struct plan *p);
void hold_open(struct plan *p); /* RESTORE_STEP_OPEN */

/* Records that clients can read these topics again, so that their expired records stay for a while
 * (catalogue/retention.h). A decision may do so once. */
void returns_put(struct plan *p, const struct topic_return *added, size_t n);
void returns_put_topic(struct plan *p, const struct view_topic *t);

/* ---- decide_saved_secrets.c: Saves and restores the secrets of
 * catalogue/restore/saved_secrets.h. */
void saved_secrets_decide(struct plan *p); /* RESTORE_STEP_SECRET */
/* In RESTORE_STEP_SAVED: records whether the backup lacks secrets. */
void saved_secrets_note_backup(struct plan *p);

/* ---- decide_backup_damage.c: Records and clears the row of catalogue/restore/backup_damage.h. */
void backup_damage_record(struct plan *p); /* RESTORE_STEP_DAMAGED */
void backup_damage_clear(struct plan *p);  /* RESTORE_STEP_INTACT */

/* ---- decide_backup_locations.c: The rows of catalogue/restore/backup_locations.h. */
void backup_locations_note_run(struct plan *p); /* RESTORE_STEP_LOCATION */
void backup_locations_merge(struct plan *p);    /* RESTORE_STEP_SITE_LOCATIONS */
void backup_locations_give_up(struct plan *p);  /* RESTORE_STEP_GIVE_UP */
/* A backup has finished at that time. Unless any location is known, erasures wait for that one. */
void backup_locations_note_unknown(struct plan *p, int64_t time_ms);

/* ---- restoring_history.c: The saved histories of a topic's partitions. A unit has them in two
 * arrays: "histories" has the texts of their chains (catalogue/history/history_chain.h), and "ends"
 * the ends of the saved records. */
struct saved_histories {
    uint32_t chains, chain_at, ends, end_at; /* nodes of the unit */
};

struct saved_histories restoring_histories(const struct restoring *x);
/* Takes the history of the next partition, and continues it with its restore as this topic. The
 * result is for history_restored, and is empty if the backup has none. */
struct slice restoring_take_history(struct restoring *x, struct saved_histories *h,
                                    struct slice topic_id);
/* For a topic that an interrupted restore has created, and that a later backup now continues. */
void restoring_continue_histories(struct restoring *x, const struct view_topic *t);

/* ---- restoring_masks.c: Keeps a restore from showing readers what a mask has hidden
 * (docs/internals/erasure.md). Internal to the module. */
/* The summary of a deleted topic's mask is kept as long as its tombstone. */
void deleted_mask_put(struct plan *p, const struct view_topic *t);
/* The summary of the mask with which this name was last deleted, or SLICE_NULL. */
struct slice deleted_mask_of(struct plan *p, struct slice name);
void deleted_mask_forget(struct plan *p, struct slice topic_id);
/* The key of the row that has the summary. Its name is in the plan's arena. */
struct row deleted_mask_key(struct plan *p, const struct view_topic *t);

/* These return why the unit's topic must not be restored, or NULL. */

/* The cluster has a topic of that name. */
const char *restoring_mask_existing(struct restoring *x, struct slice name);
/* It has none. `saved` is the topic's row, and `d` its contract or NULL. */
const char *restoring_mask_new(struct restoring *x, const struct row *saved,
                               const struct document *d);

#endif
