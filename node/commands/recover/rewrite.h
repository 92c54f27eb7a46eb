/* Writes the control files with which a survivor starts after a recovery. The first voter gets
 * the recovered catalogue. The others get none, and fetch it from that node as if they had
 * joined. */
#ifndef RECOVER_REWRITE_H
#define RECOVER_REWRITE_H

#include "commands/recover/survivor.h"

/* Writes and installs the files in `target`, which is the data directory (the caller holds its
 * lock) or its temporary copy. `reason` is for the audit log and may be NULL. */
int rewrite_directory(struct remains *r, const struct recovery *plan, const char *reason,
                      const char *target, struct err *err);

#endif
