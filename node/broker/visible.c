/* How far consumers see a partition: the one place where that is decided. */
#include "broker/visible.h"
#include "broker/stable.h"

int64_t visible_offset(const struct partition *p, bool committed)
{
    return committed ? partition_stable_offset(p) : p->high_watermark;
}
