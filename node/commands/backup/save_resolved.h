/* A redrive stores records first, and then notes them as resolved (catalogue/redrive/resolved.h).
 * A backup takes the ends of the logs first, and then the catalogue, which could therefore hide
 * records whose copies the backup lacks. It saves the resolved records from before the cut. */
#ifndef BACKUP_SAVE_RESOLVED_H
#define BACKUP_SAVE_RESOLVED_H

#include "base/arena.h"
#include "base/json.h"
#include "base/map.h"

/* Zero-initialize it. */
struct earlier_resolved {
    struct map states; /* topic ID and row name -> text */
    struct arena arena;
};

/* Notes the states in a catalogue that was read before the cut. */
void save_resolved_note(struct earlier_resolved *e, const struct json_doc *catalogue);
/* Appends the text of a later catalogue, with the noted states in place of its own. */
void save_resolved_put_back(struct earlier_resolved *e, const struct json_doc *catalogue,
                            struct slice text, struct bytes *out);
void save_resolved_free(struct earlier_resolved *e);

#endif
