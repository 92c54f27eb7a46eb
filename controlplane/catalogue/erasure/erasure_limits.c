#include "catalogue/erasure/erasure_limits.h"

size_t erasure_recent_weight_max(bool is_postponed)
{
    enum { RECENT_WEIGHT_MAX = 250000, POSTPONED_WEIGHT_MAX = 4500000 };
    return is_postponed ? POSTPONED_WEIGHT_MAX : RECENT_WEIGHT_MAX;
}
