/* The cluster level rises once every node has reported that it supports the level. It never
 * decreases, because logs may then hold data that an older release cannot process. */
#include "decide/decide_level.h"

#include "schema/files.h"

static enum view_level highest_common_level(const struct catalogue *c)
{
    enum view_level level = VIEW_LEVEL_LAST;
    while (level > VIEW_LEVEL_FIRST && (!c->below_level[level].known || c->below_level[level].n))
        level--;
    return level;
}

bool plan_needs_level(struct plan *p, enum view_level level, const char *what)
{
    if (p->v->level >= level || p->raised_to >= level)
        return true;
    if (!plan_none_older(p, &p->c->below_level[level], what))
        return false;
    p->raised_to = highest_common_level(p->c);
    struct row row = meta_row(META_KEY_LEVEL, p->raised_to, SLICE_LIT(""));
    facts_put_any(&p->facts, &row);
    return true;
}

bool plan_takes_protobuf(struct plan *p, struct slice text)
{
    return p->v->level >= VIEW_LEVEL_THIRD || !schema_files_are_newer(text) ||
           plan_needs_level(
               p, VIEW_LEVEL_THIRD,
               "a Protobuf schema with an edition or with options such as debug_redact");
}

/* Requested by a broker that needs VIEW_LEVEL_ONCE, and by the controller when a higher level is
 * possible. */
void decide_level(struct plan *p)
{
    enum view_level level = highest_common_level(p->c);
    level = level > VIEW_LEVEL_ONCE ? level : VIEW_LEVEL_ONCE;
    p->action = "cluster.level";
    if (plan_needs_level(p, level, "this"))
        bytes_printf(&p->detail, ",\"level\":%d", (int)level);
}
