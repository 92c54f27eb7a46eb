#include "catalogue/history/lost_history.h"

#include "catalogue/internal.h"
#include "catalogue/values.h"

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

struct row lost_history_row(struct lost_history lost, enum view_level level, struct arena *a)
{
    struct bytes packed = {0};
    pack_lost_history(&packed, &lost, level);
    struct slice content = arena_copy(a, bytes_slice(&packed));
    bytes_free(&packed);
    return meta_row(META_KEY_LOST_HISTORY, lost.time_ms, content);
}

struct lost_history lost_history_read(struct catalogue *c)
{
    struct row r;
    if (!meta_get(c, meta_name(META_KEY_LOST_HISTORY), &r))
        return (struct lost_history){0};
    struct lost_history lost = {.time_ms = r.cell[META_NUMBER].i};
    struct unpack u = unpack_of(r.cell[META_CONTENT].b);
    return unpack_lost_history(&u, NULL, &lost) ? lost : (struct lost_history){0};
}
