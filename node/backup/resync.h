/* writ link resync: saves linked topics, has them replaced, and puts back group positions. */
#ifndef BACKUP_RESYNC_H
#define BACKUP_RESYNC_H

#include "backup/parts.h"

struct resync {
    struct cli *c;
    const char *where;
    int64_t timeout_ms;
    struct map names;         /* the set of selected topics */
    struct offsets positions; /* that groups have committed here for those */
    cJSON *outcomes;          /* an object for each position */
};

/* Both return exit codes. */

/* save.c: saves the topics completely to a location that has no backup, and sets `positions`. */
int resync_save(struct resync *r);
/* resync_positions.c: waits until the new copies have reached the positions, and commits those
 * that follow the same records as before. */
int resync_keep_positions(struct resync *r);

#endif
