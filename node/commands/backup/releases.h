/* Determines which releases made a backup, and which ones can restore it. */
#ifndef BACKUP_RELEASES_H
#define BACKUP_RELEASES_H

#include "base/json.h"
#include "commands/backup/manifest.h"

/* Each release is given as its level. */
struct saved_releases {
    enum view_level cluster; /* of the oldest node during the last run */
    enum view_level command; /* that made the last run */
    enum view_level needed;  /* the oldest one that is known to restore the catalogue */
};

/* Reads the member "releases" of a saved catalogue. Returns false if a node before release 0.5.0
 * has written it. */
bool releases_of_catalogue(const struct json_doc *catalogue, struct saved_releases *out);
/* The level that an entry of the audit log has set. Leaves *level unchanged for other entries. */
void releases_note_entry(const struct json_doc *d, uint32_t entry, enum view_level *level);
/* Needs no node. Damaged files are ignored, and without evidence the result is release 0.4.0. Fails
 * if the location cannot be read. */
int releases_of_backup(struct location *p, const struct manifest *m, struct saved_releases *out,
                       struct err *err);

#endif
