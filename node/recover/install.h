/* How the files of a recovery replace the old ones, so that a crash at any moment leaves either the
 * old state or one from which the next start or the next `writ recover` completes the new one.
 *
 *   recovery.tmp/new/   is written and synced; it counts for nothing
 *   recovery/           is its name from the moment at which the recovery counts. Each old file
 *                       moves into it, and then the one in new/ takes its place
 *   before-recovery-N/  is its name at the end, with the old files in it */
#ifndef RECOVER_INSTALL_H
#define RECOVER_INSTALL_H

#include "base/err.h"

#include <stdbool.h>

#define INSTALL_STAGE     "recovery.tmp"
#define INSTALL_STAGE_NEW INSTALL_STAGE "/new"

/* Takes the lock that a node holds while it runs. ERR_CONFLICT: one does. Close *lock_fd to end it.
 */
int install_lock(const char *data, int *lock_fd, struct err *err);
/* The following two need the lock. */
int install_commit(const char *data, struct err *err);
int install_finish(const char *data, struct err *err);

bool install_is_pending(const char *data);
/* For the start of a node: completes what is pending, under the lock. */
int install_resume(const char *data, struct err *err);

#endif
