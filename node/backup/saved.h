/* The catalogue of a backup as an archive (catalogue/archive.h), complete with the topics that were
 * deleted before its last run. */
#ifndef BACKUP_SAVED_H
#define BACKUP_SAVED_H

#include "backup/parts.h"
#include "catalogue/archive.h"

/* The last catalogue alone. */
int saved_open_last(struct place *p, const struct manifest *m, struct archive **out,
                    struct err *err);
/* Makes sure that the archive has this topic of the manifest. True: it lacked it. */
bool saved_add_topic(struct archive *a, const struct manifest_topic *t);

struct saved {
    struct archive *archive;
    const struct view *view; /* of the trial: what a restore into an empty cluster results in */
    size_t failures;         /* units that the trial could not restore; each has been reported */
};

/* Opens the archive, and restores the selection in memory. Says what is assumed where the backup
 * lacks something. governance: of the cluster that is to be filled; GOVERNANCE_UNSET: there is
 * none. Call saved_close in any case. */
int saved_try(struct saved *s, struct place *p, const struct manifest *m,
              const struct archive_selection *selection, enum governance governance,
              struct err *err);
void saved_close(struct saved *s);
/* For a converted archive: the weakest change of `governance` under which every topic can be
 * written, and every contract is enforced. */
enum governance saved_guess_governance(const struct saved *s, enum governance governance);
/* Repeats what the last run of the backup could not save. */
void saved_tell_missing(const struct manifest *m);

#endif
