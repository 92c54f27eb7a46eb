/* Replaces the old files with the recovered ones. A crash at any point leaves either the old
 * state or one that the next startup or `writ recover` completes. One directory is renamed
 * through three stages:
 *
 *   recovery.tmp/new/   The new files are written and synced, but have no effect yet.
 *   recovery/           The recovery is committed. Each old file is moved in here, and then
 *                       the one in new/ takes its place.
 *   before-recovery-N/  The recovery is complete. The directory holds the old files. */
#ifndef RECOVER_INSTALL_H
#define RECOVER_INSTALL_H

#include "base/err.h"

#include <stdbool.h>

#define INSTALL_STAGE     "recovery.tmp"
#define INSTALL_STAGE_NEW INSTALL_STAGE "/new"

/* Takes the lock that a running node holds, or returns ERR_CONFLICT if it is held. Close
 * *lock_fd to release it. */
int install_lock(const char *data, int *lock_fd, struct err *err);
/* These two functions require the lock. */
int install_commit(const char *data, struct err *err);
int install_finish(const char *data, struct err *err);

bool install_is_pending(const char *data);
/* Called at node startup. Takes the lock and completes a pending recovery. */
int install_resume(const char *data, struct err *err);

#endif
