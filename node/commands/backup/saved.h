/* The catalogue of a backup as an archive (catalogue/restore/archive.h), including the topics that
 * were deleted before its last run. */
#ifndef BACKUP_SAVED_H
#define BACKUP_SAVED_H

#include "catalogue/restore/archive.h"
#include "commands/backup/parts.h"

/* Reads a member of "releases" in a saved catalogue, such as "cluster" or "needed". Returns
 * VIEW_LEVEL_FIRST for the nodes before release 0.5.0, which did not write it. */
enum view_level saved_level(const struct json_doc *catalogue, const char *name);
/* Opens only the last catalogue, without the deleted topics. */
int saved_open_last(struct location *p, const struct manifest *m, struct archive **out,
                    struct err *err);
/* Adds this topic of the manifest to the archive if it is missing. Returns true if it was added. */
bool saved_add_topic(struct archive *a, const struct manifest_topic *t);

struct saved {
    struct archive *archive;
    const struct view *view; /* the result of a trial restore into an empty cluster */
    size_t failures;         /* units that the trial could not restore; each has been reported */
};

/* Opens the archive and restores the selection in memory. Prints what it assumes where the
 * backup lacks something. `governance` is the target cluster's setting, or GOVERNANCE_UNSET if
 * there is no target. Call saved_close even after a failure. */
int saved_try(struct saved *s, struct location *p, const struct manifest *m,
              const struct archive_selection *selection, enum governance governance,
              struct err *err);
/* The same for everything, with this earlier topic in the place of the later one. */
int saved_try_earlier(struct saved *s, struct location *p, struct manifest *m,
                      const struct manifest_topic *t, struct err *err);
/* After saved_try: lets the cluster check that the restored records stay masked. */
int saved_add_masks(struct saved *s, struct err *err);
void saved_close(struct saved *s);
/* For a converted archive: the smallest change to `governance` under which every topic of the
 * saved cluster is writable and every contract is enforced. A deleted topic need not be writable.
 */
enum governance saved_guess_governance(const struct saved *s, enum governance governance);
/* Prints what the last run of the backup could not save. */
void saved_tell_missing(const struct manifest *m);

#endif
