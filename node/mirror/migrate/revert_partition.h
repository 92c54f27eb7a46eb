/* Produces the newer records of one partition to the source, exactly once, and commits the groups'
 * positions there as it passes them.
 *
 * The range of each batch is stored in the catalogue before it is sent. After an interruption, the
 * source's end shows whether that batch has arrived. Its sequence number follows from its offset at
 * the source, so the source drops a batch of an earlier attempt that arrives late.
 *
 * A revert that merges accepts other producers' records before and between its batches. It counts
 * their offsets, which its sequence numbers leave out, and searches the source for its last batch.
 * No group here has read those records, so no position is committed beyond the first of them. */
#ifndef MIRROR_REVERT_PARTITION_H
#define MIRROR_REVERT_PARTITION_H

#include "mirror/bounds.h"
#include "mirror/migrate/revert_batch.h"
#include "mirror/run.h"

/* A group that has committed offsets for the topic in this cluster. */
struct revert_group {
    struct slice id;
    int32_t coordinator; /* at the source */
    const struct wire_offset_fetch_response_topic *positions;
    struct task_reply *reply;
    bool has_members;
    struct revert_group *next;
};

struct revert_partition {
    /* Set by the caller; all is borrowed. */
    struct link_run *run;
    const struct view_topic *topic;
    const struct revert_group *groups;
    const struct bound *source_end; /* also names the partition and its leader */
    int64_t local_start, local_end;
    int64_t source_start; /* 0 unless the revert merges */
    size_t batch_bytes;
    void (*done)(struct revert_partition *p);
    void *owner;

    struct mirror_problem problem; /* when it is done; none: everything is at the source */
    bool is_written;               /* another producer has written there, at source_offset */

    struct task task;
    struct task_reply *reply;
    struct revert_commit *commits;
    struct partition_link row;
    int64_t offset, source_offset; /* the records below these are the same */
    int64_t foreign;               /* as in struct link_return */
    int64_t searched;              /* the last batch is not below this offset at the source */
    bool repeats;                  /* the batch is that of an earlier attempt */
    struct revert_batch batch;
    struct bytes built;
    int32_t records_n;
};

void revert_partition_begin(struct revert_partition *p); /* `done` runs later */
void revert_partition_end(struct revert_partition *p);   /* also cancels; a zeroed one is allowed */

/* Commits the group's position in one partition at the source, within a step. */
struct revert_commit *revert_commit(struct task *t, const struct revert_group *g,
                                    const struct wire_offset_fetch_response_partition *position,
                                    int64_t offset, struct revert_commit *others);
bool revert_commits_have_failed(const struct revert_commit *c, struct mirror_problem *why);

#endif
