/* Decides which IDs of a masked topic's records come from marked fields and headers. A search for
 * such an ID would confirm a guess, so it must find nothing for a caller without clearance. In
 * these functions, `origin` is a result of view_mask_origin. */
#ifndef EVENTS_HIDDEN_IDS_H
#define EVENTS_HIDDEN_IDS_H

#include "events/record_ids.h"

bool hidden_ids_contain(const struct view *v, const struct view_topic *origin,
                        const struct wire_record *record, const struct record_id *id);
/* For any record's IDs at this place, which has the form of an item of `index`. */
bool hidden_ids_contain_item(const struct view *v, const struct view_topic *origin,
                             struct slice item);
bool hidden_ids_contain_key(const struct view *v, const struct view_topic *origin,
                            const struct wire_record *record); /* or a part */

/* The kinds of ID that may be hidden, as record_id.is_content tells them apart. */
enum { HIDDEN_IDS_IN_CONTENT = 1, HIDDEN_IDS_IN_HEADERS = 2 };
unsigned hidden_ids_kinds(const struct view *v, const struct view_topic *origin);

#endif
