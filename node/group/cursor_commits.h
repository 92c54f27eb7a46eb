/* Protects a reset from the next commit of a reader over HTTP (wire/cursor_commit.h). */
#ifndef GROUP_CURSOR_COMMITS_H
#define GROUP_CURSOR_COMMITS_H

#include "group/internal.h"

/* The error of the whole commit: 0, STALE_MEMBER_EPOCH if it would undo a reset, or
 * UNSTABLE_OFFSET_COMMIT if that is not known yet. */
int16_t cursor_commit_check(const struct group *g, const struct group_commit *c);

#endif
