#include "policy/record_age.h"

#include "base/minmax.h"
#include "policy/masks/personal.h"

int64_t contract_past_ms(const struct contract *c)
{
    if (c->timestamp.source == TIMESTAMP_APPEND || c->timestamp.past_ms == CONTRACT_PAST_FOREVER)
        return -1;
    return c->timestamp.past_ms;
}

bool contract_rejected_as_expired(const struct contract *c, int64_t timestamp_ms, int64_t now_ms)
{
    if (!c->timestamp.had_past_default || c->timestamp.past_ms >= 0)
        return false;
    if (c->retention.cleanup == CLEANUP_COMPACT || c->retention.time_ms < 0)
        return false;
    return timestamp_ms >= 0 && now_ms - timestamp_ms > c->retention.time_ms;
}

int64_t contract_unfinished_ms(const struct contract *c, int64_t retention_ms, int64_t most_ms)
{
    if (retention_ms < 0 || c == NULL)
        return retention_ms;
    int64_t ms = retention_ms + min_i64(retention_ms, INT64_MAX - retention_ms);
    if (most_ms >= 0)
        ms = min_i64(ms, most_ms);
    if (contract_has_personal_data(c) && c->retention.time_ms >= 0)
        ms = min_i64(ms, c->retention.time_ms);
    return max_i64(ms, retention_ms);
}
