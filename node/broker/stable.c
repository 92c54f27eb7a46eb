#include "broker/stable.h"

int64_t partition_stable_offset(const struct partition *p)
{
    return p->high_watermark;
}

bool partition_is_aborted(const struct partition *p, int64_t producer_id, int64_t offset)
{
    (void)p, (void)producer_id, (void)offset;
    return false;
}

int64_t partition_open_since(const struct partition *p, int64_t producer_id)
{
    (void)p, (void)producer_id;
    return -1;
}

void partition_aborted(const struct partition *p, int64_t from, int64_t to, aborted_visit visit,
                       void *arg)
{
    (void)p, (void)from, (void)to, (void)visit, (void)arg;
}
