/* Memory of groups: heap strings, and accounting against the limit. */
#include "group/internal.h"

#include "base/log.h"

struct slice slice_own(struct slice s)
{
    if (s.p == NULL)
        return SLICE_NULL;
    uint8_t *p = mem_alloc(s.n ? s.n : 1);
    if (s.n > 0)
        memcpy(p, s.p, s.n);
    return slice_of(p, s.n);
}

void slice_disown(struct slice *s)
{
    mem_free((void *)(uintptr_t)s->p);
    *s = SLICE_NULL;
}

void group_account(struct group *g, int64_t bytes)
{
    ASSERT(bytes >= 0 || g->bytes >= (uint64_t)-bytes);
    g->bytes += (uint64_t)bytes;
    g->shard->bytes += (uint64_t)bytes;
}

bool group_has_room(const struct group_shard *s, uint64_t bytes)
{
    uint64_t max = s->config.memory_max_bytes;
    if (!s->loaded) /* headroom, so that accepted state can always be loaded */
        max += max / 4;
    if (s->bytes + bytes > max)
        log_limit("group", "group-memory", "a coordinator's memory for groups and offsets is full",
                  LOG_I("most", max));
    return s->bytes + bytes <= max;
}
