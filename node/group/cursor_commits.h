/* Protects a reset or a deletion from the next commit of a reader over HTTP (wire/cursor_commit.h).
 */
#ifndef GROUP_CURSOR_COMMITS_H
#define GROUP_CURSOR_COMMITS_H

#include "group/internal.h"

/* The error of the whole commit: 0, STALE_MEMBER_EPOCH if it would undo one, or
 * UNSTABLE_OFFSET_COMMIT if that is not known yet. */
int16_t cursor_commit_check(struct group_shard *s, const struct group *g /* or NULL */,
                            const struct group_commit *c);

#endif
