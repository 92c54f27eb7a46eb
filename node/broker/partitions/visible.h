/* How much of a partition consumers can see (visible.c). */
#ifndef BROKER_PARTITIONS_VISIBLE_H
#define BROKER_PARTITIONS_VISIBLE_H

#include "broker/partitions/partition.h"

enum audience {
    AUDIENCE_APPLICATION,
    AUDIENCE_TOOL,   /* also sees records of a retry topic that are not yet due */
    AUDIENCE_BACKUP, /* also sees a standby's surplus that a resync has saved */
};

/* Fetch and ListOffsets show consumers only the records below this offset. `committed` means
 * isolation.level=read_committed. When the offset rises, CHANGED_WATERMARK or CHANGED_START must
 * be noted, which wakes waiting fetches. In a retry topic it also rises with time, so fetches
 * wait no longer than ladder_due_in_ms. */
int64_t visible_offset(const struct broker *b, enum audience audience, struct partition *p,
                       bool committed);

#endif
