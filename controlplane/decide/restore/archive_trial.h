/* Tries the restore of a backup's catalogue without a cluster. */
#ifndef DECIDE_ARCHIVE_TRIAL_H
#define DECIDE_ARCHIVE_TRIAL_H

#include "catalogue/restore/archive.h"

/* Restores the selection into an empty catalogue in memory, with this setting of governance and
 * enough nodes. Calls `tell` with the response to each piece. *out is the resulting view, for
 * view_unref. Fails if a request is rejected. */
int archive_try(struct archive *a, const struct archive_selection *s, enum governance governance,
                void (*tell)(void *arg, struct slice response), void *arg, const struct view **out,
                struct err *err);

#endif
