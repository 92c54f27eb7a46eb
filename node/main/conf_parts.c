#include "main/conf_parts.h"

struct store_config store_config_of(const struct config *c, uint64_t seed)
{
    struct store_config s = store_config_default();
    s.journal_file_bytes = (uint64_t)c->journal_file_bytes;
    s.journal_total_bytes = (uint64_t)c->journal_bytes;
    s.group_max_bytes = (uint64_t)c->journal_group_bytes;
    s.stored_from_bytes = (uint64_t)c->written_once_from_bytes;
    s.bypass_from_bytes = (uint64_t)c->cache_bypass_from_bytes;
    /* Tails hold the buffers of requests, so new requests must find room beside them. */
    if (s.tail_bytes > (uint64_t)c->memory_bytes / 4)
        s.tail_bytes = (uint64_t)c->memory_bytes / 4;
    s.segment_bytes = (uint64_t)c->segment_bytes;
    s.segment_ms = c->segment_ms;
    s.repairs_missing = true;
    s.seed = seed;
    return s;
}

struct group_config groups_config_of(const struct config *c)
{
    struct group_config g = group_config_default();
    g.session_timeout_min_ms = (int32_t)c->group_min_session_timeout_ms;
    g.session_timeout_max_ms = (int32_t)c->group_max_session_timeout_ms;
    g.initial_rebalance_delay_ms = (int32_t)c->group_initial_rebalance_delay_ms;
    g.consumer_session_timeout_ms = (int32_t)c->group_consumer_session_timeout_ms;
    g.consumer_heartbeat_interval_ms = (int32_t)c->group_consumer_heartbeat_interval_ms;
    g.members_max = (int32_t)c->group_max_members;
    g.offsets_retention_ms = c->offsets_retention_ms;
    g.memory_max_bytes = (uint64_t)c->group_memory_bytes;
    return g;
}
