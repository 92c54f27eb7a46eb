/* The removal of offsets that are no longer needed, or for which there is no memory. Private to the
 * group module. */
#ifndef GROUP_EXPIRE_H
#define GROUP_EXPIRE_H

#include "group/internal.h"

/* ---- expire.c ---- */
static inline bool expire_is_prevented(const struct group *g)
{
    const struct group_config *config = &g->shard->config;
    return config->may_have_records && config->may_have_records(config->topics_arg, g->id);
}
void expire_look_at_clock(struct group_shard *s);
int64_t expire_interval_ms(const struct group_shard *s); /* between two passes over all offsets */
/* Deletes the entry if offsets_retention_ms has passed since that time of day. */
void expire_entry(struct group_shard *s, enum group_entry_kind kind, struct slice name,
                  int64_t since_ms);
void expire_tick(struct group_shard *s);

/* ---- evict.c ---- */
void evict_tick(struct group_shard *s);
int64_t evict_deadline_ms(const struct group_shard *s);

#endif
