/* writ link resync: saves linked topics, has them replaced, and puts back group positions. */
#ifndef BACKUP_RESYNC_H
#define BACKUP_RESYNC_H

#include "bodies/bodies.h"
#include "commands/backup/parts.h"

struct resync {
    struct cli *c;
    const char *where;
    int64_t timeout_ms;
    struct map names; /* of the selected topics, to their changes in the plan */
    const struct body_link_document *link;
    struct offsets positions; /* to keep */
    struct body_resync_result result;
    struct arena arena; /* of the result */
};

/* Both return exit codes. */

/* save.c: saves the topics completely to a location that has no backup, and adds the offsets
 * that groups have committed for them here to *committed. */
int resync_save(const struct resync *r, struct offsets *committed);
/* resync_positions.c: waits until the new copies have reached the positions, and commits those
 * that follow the same records as before. */
int resync_keep_positions(struct resync *r);

#endif
