/* The times at which offsets that a reader over HTTP had committed were deleted, for each group and
 * topic. The reader may still run, and its next commit would create them again. A time is the stamp
 * of the missing offsets (wire/cursor_commit.h), and is remembered for offsets_retention_ms. */
#ifndef GROUP_DELETED_OFFSETS_H
#define GROUP_DELETED_OFFSETS_H

#include "group/group.h"

struct offset_row;

/* Returns CURSOR_STAMP_FIRST if no deletion is known. */
int64_t deleted_offsets_stamp(struct group_shard *s, struct slice group_id, struct slice topic);
/* Call it before the offset is deleted on request. It does nothing if the shard has no room,
 * because a deletion is the way to make room. */
void deleted_offsets_note(const struct offset_row *row);
void deleted_offsets_expire(struct group_shard *s);

#endif
