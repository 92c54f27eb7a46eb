/* Asks the leaders whether their logs still have the last saved batches, for many partitions in one
 * ListOffsets request. Only a confirmation is a result. Without one, the caller fetches the batch.
 */
#ifndef BACKUP_SAVE_TIPS_H
#define BACKUP_SAVE_TIPS_H

#include "commands/backup/save.h"

enum { SAVE_TIPS_MAX = 256 }; /* in one call of save_tips_confirm */

struct save_tip {
    const struct bound *bound; /* NULL: it has not been asked for */
    struct manifest_tip saved;
    bool is_confirmed;
};

void save_tips_confirm(struct save *s, struct save_tip *const *tip, size_t n);
/* For the comparison of all partitions before any record is read. The first call for a partition
 * also asks for those that follow it in s->bound. */
bool save_tip_holds(struct save *s, const struct bound *b, struct manifest_tip saved);

static inline bool save_tips_are_equal(struct manifest_tip a, struct manifest_tip b)
{
    return a.end == b.end && a.epoch == b.epoch && a.crc == b.crc;
}

#endif
