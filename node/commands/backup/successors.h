/* What the backups in one location take from each other: the first one, and its successors. */
#ifndef BACKUP_SUCCESSORS_H
#define BACKUP_SUCCESSORS_H

#include "commands/backup/erasing.h"

/* One of those backups. All pointers are borrowed. */
struct located_backup {
    const struct cli *c;
    const char *where;
    struct location *location;
    struct manifest *m;
};

/* Gives a successor without secrets the newest ones that an earlier backup has of the same cluster,
 * or of its other site. Secrets that cannot be read are ignored. */
int successors_inherit_secrets(const struct located_backup *b, struct err *err);
/* Adds the erasures of the later backups whose clusters descend from the saved one, and raises
 * *known_ms to the time of the newest. Returns an exit code. */
int successors_add_erasures(const struct located_backup *b, struct erasing *e, int64_t *known_ms);

#endif
