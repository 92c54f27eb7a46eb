#include "catalogue/lost_history.h"

#include "base/codec.h"
#include "catalogue/internal.h"

enum { CONTENT_BYTES = 5 }; /* the cause and the node */

struct lost_history view_lost_history(const struct view *v)
{
    return full_of(v)->lost_history;
}

int64_t view_other_site_until_ms(const struct view *v, int64_t now_ms)
{
    if (!site_role_leads(v->site.status.role))
        return now_ms;
    return v->site.status.term > 0 ? v->site.changed_ms : 0;
}

const char *lost_history_text(struct lost_history lost, struct arena *a)
{
    if (lost.cause == LOST_BY_REPLACEMENT)
        return arena_printf(a, "the data directory of node %d was replaced", lost.node);
    if (lost.cause == LOST_BY_REMOVAL)
        return arena_printf(a, "node %d was removed", lost.node);
    return lost.cause == LOST_BY_RECOVERY ? "the cluster was recovered" : "a backup was restored";
}

struct row lost_history_row(struct lost_history lost, struct arena *a)
{
    uint8_t *content = arena_alloc(a, CONTENT_BYTES);
    content[0] = (uint8_t)lost.cause;
    be32_put(content + 1, (uint32_t)lost.node);
    return meta_row(META_KEY_LOST_HISTORY, lost.time_ms, slice_of(content, CONTENT_BYTES));
}

struct lost_history lost_history_read(struct catalogue *c)
{
    struct row r;
    if (!meta_get(c, meta_name(META_KEY_LOST_HISTORY), &r) ||
        r.cell[META_CONTENT].b.n < CONTENT_BYTES)
        return (struct lost_history){0};
    const uint8_t *content = r.cell[META_CONTENT].b.p;
    return (struct lost_history){.time_ms = r.cell[META_NUMBER].i,
                                 .node = (int32_t)be32_get(content + 1),
                                 .cause = (enum lost_cause)content[0]};
}
