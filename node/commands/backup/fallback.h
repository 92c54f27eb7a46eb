/* A fallback is the last backup of a location that an earlier release can restore. It is a complete
 * backup in the subdirectory release-VERSION. While it is being created or removed, it has no
 * manifest.json, and its unfinished.json lists the files that may exist. */
#ifndef BACKUP_FALLBACK_H
#define BACKUP_FALLBACK_H

#include "commands/backup/manifest.h"

#define FALLBACK_PREFIX "release-"

/* Release 0.1.0 has no backups. */
#define EACH_FALLBACK(level)                                                                       \
    for (enum view_level level = VIEW_LEVEL_ONCE; (level) < VIEW_LEVEL_LAST; (level)++)

/* In all functions, `p` is the enclosing location and `where` is its name. */
const char *fallback_location(const char *where, enum view_level level, struct arena *a);
/* As manifest_read. */
int fallback_read(struct location *p, enum view_level level, struct manifest *m, struct err *err);

/* Called after each file, and with `now` before a manifest is changed. An error stops the
 * copy. */
typedef int fallback_step(void *arg, bool now, struct err *err);
/* Copies the location's finished backup, if there is one. Continues an interrupted copy of the same
 * backup, and replaces any other. */
int fallback_create(struct location *p, enum view_level level, fallback_step *step, void *arg,
                    struct err *err);
/* Also removes an incomplete one. Returns 0 if there is none. */
int fallback_remove(struct location *p, enum view_level level, struct err *err);
/* Lists the fallbacks on standard error. */
void fallback_tell(struct location *p, const char *where);

#endif
