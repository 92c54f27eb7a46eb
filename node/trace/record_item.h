/* Describes a stored record as an item of a trace. */
#ifndef TRACE_RECORD_ITEM_H
#define TRACE_RECORD_ITEM_H

#include "events/record_ids.h"
#include "trace/timeline.h"

struct record_hit {
    const struct view *view;
    const struct view_topic *topic;
    const struct plog_id *partition;
    const struct wire_batch *batch;
    const struct wire_record *record;
    const struct record_id *id;
};

/* Returns the item, or NULL if it does not belong on the page, or is hidden from the
 * timeline's caller. */
struct timeline_item *record_item_add(struct timeline *t, const struct record_hit *hit);

#endif
