/* The only place that decides how much of a partition consumers can see. */
#include "broker/partitions/visible.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/transactions/stable.h"

#include "base/minmax.h"

int64_t visible_offset(const struct broker *b, enum audience audience, struct partition *p,
                       bool committed)
{
    if (committed && checkpoint_held_offset(p) < INT64_MAX)
        checkpoint_note_reader(p);
    int64_t end = committed ? partition_stable_offset(p) : p->high_watermark;
    if (audience != AUDIENCE_BACKUP)
        end = min_i64(end, standby_hidden_from(b, p));
    return ladder_bound(b, p, audience != AUDIENCE_APPLICATION, end);
}
