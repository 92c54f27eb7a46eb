/* Finds the groups that have yet to read records which the source has, and which a Link's `start`
 * has left out here. Their topics get a note that holds up the promotion. The functions are called
 * in this order in one round of a job, and all memory is its task's. */
#ifndef MIRROR_SKIPPING_GROUPS_H
#define MIRROR_SKIPPING_GROUPS_H

#include "mirror/bounds.h"
#include "mirror/job.h"

struct skipping_groups {
    struct job *job;
    struct bounds source_starts; /* the caller requests them after the last offset */
    struct map by_topic;         /* arrays of struct early_offset *, which are NULL unless needed */
    struct early_offset *offsets;
};

void skipping_groups_begin(struct skipping_groups *s, struct job *job);
void skipping_groups_add_offset(struct skipping_groups *s, struct slice group,
                                const struct view_topic *t,
                                const struct wire_metadata_response_topic *source,
                                int32_t partition, int64_t offset);
/* When the source has reported the starts. Returns whether it has requested records, whose
 * responses must be awaited. */
bool skipping_groups_fetch(struct skipping_groups *s);
void skipping_groups_note(struct skipping_groups *s);
void skipping_groups_free(struct skipping_groups *s);

#endif
