/* The metadata of an offset that was committed over HTTP: "writ-http:STAMP:", and then the
 * gateway's own text.
 *
 * HTTP readers are not members, so nothing stops a reset while they run. A cursor therefore has a
 * *stamp*: the time of the newest offset that something else had committed when the reader took its
 * position from the group. The coordinator rejects a commit with an older stamp
 * (group/cursor_commits.h). */
#ifndef WIRE_CURSOR_COMMIT_H
#define WIRE_CURSOR_COMMIT_H

#include "base/arena.h"
#include "base/slice.h"

#define CURSOR_COMMIT_PREFIX "writ-http:"
#define CURSOR_STAMP_MAX     (INT64_C(1) << 60)
enum {
    CURSOR_STAMP_NONE = 0,  /* the reader did not start from a group */
    CURSOR_STAMP_FIRST = 1, /* it did, and the group had no offsets */
};

static inline struct slice cursor_commit_metadata(struct arena *a, int64_t stamp, struct slice text)
{
    return slice_str(arena_printf(a, CURSOR_COMMIT_PREFIX "%lld:%.*s", (long long)stamp,
                                  SLICE_FMT(text.p ? text : SLICE_LIT(""))));
}

/* Removes the stamp from *metadata, and returns it. Returns -1 for any other metadata. */
static inline int64_t cursor_commit_take_stamp(struct slice *metadata)
{
    struct slice rest = *metadata;
    if (!slice_take(&rest, CURSOR_COMMIT_PREFIX))
        return -1;
    int64_t stamp = slice_take_int(&rest, CURSOR_STAMP_MAX);
    if (stamp < 0 || !slice_take(&rest, ":"))
        return -1;
    *metadata = rest;
    return stamp;
}

static inline int64_t cursor_commit_stamp(struct slice metadata)
{
    return cursor_commit_take_stamp(&metadata);
}

#endif
