/* Tells which stored records a webhook would deliver, decoding them as the gateway does. */
#ifndef ADMIT_SELECTION_H
#define ADMIT_SELECTION_H

#include "catalogue/view.h"
#include "wire/batch.h"

struct admit_selection;

/* For a live topic. NULL: the group is not that of a webhook of this topic. */
struct admit_selection *admit_selection_new(const struct view *v, struct slice group,
                                            const struct view_topic *t, int32_t partition);
/* Both accept NULL, which selects every record. */
bool admit_selection_has(struct admit_selection *s, const struct wire_batch *batch,
                         const struct wire_record *record, int64_t offset);
void admit_selection_free(struct admit_selection *s);

#endif
