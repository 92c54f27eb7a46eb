/* The level rises when every node has said that it can, and never goes back: from then on logs hold
 * what an older program cannot follow. */
#include "catalogue/decide_level.h"

bool plan_needs_level(struct plan *p, enum view_level level, const char *what)
{
    if (p->v->level >= level || p->level_raised)
        return true;
    if (!plan_none_older(p, &p->c->below_level, what))
        return false;
    struct row row = meta_row(META_KEY_LEVEL, VIEW_LEVEL_LAST, SLICE_LIT(""));
    facts_put_any(&p->facts, &row);
    p->level_raised = true;
    return true;
}

void decide_level(struct plan *p)
{
    p->action = "cluster.level";
    if (plan_needs_level(p, VIEW_LEVEL_LAST, "this"))
        bytes_printf(&p->detail, ",\"level\":%d", VIEW_LEVEL_LAST);
}
