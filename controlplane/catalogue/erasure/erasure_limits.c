#include "catalogue/erasure/erasure_limits.h"

size_t erasure_recent_weight_max(void)
{
    enum { RECENT_WEIGHT_MAX = 250000 };
    return RECENT_WEIGHT_MAX;
}
