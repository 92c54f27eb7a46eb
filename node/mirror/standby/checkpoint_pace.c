#include "mirror/standby/checkpoint_pace.h"

#include "base/minmax.h"

struct checkpoint_pace checkpoint_pace_begin(int64_t now_ms)
{
    return (struct checkpoint_pace){.budget_ms = now_ms - (int64_t)CHECKPOINT_BURST *
                                                              CHECKPOINT_INTERVAL_MS};
}

bool checkpoint_pace_allows(const struct checkpoint_pace *pace, int64_t now_ms, bool is_awaited)
{
    return now_ms >= pace->budget_ms ||
           (is_awaited && now_ms - pace->stored_ms >= CHECKPOINT_AWAITED_MS);
}

void checkpoint_pace_count(struct checkpoint_pace *pace, int64_t now_ms)
{
    int64_t from_ms = max_i64(pace->budget_ms, checkpoint_pace_begin(now_ms).budget_ms);
    pace->budget_ms = min_i64(from_ms, now_ms) + CHECKPOINT_INTERVAL_MS;
    pace->stored_ms = now_ms;
}
