/* The level rises when every node has said that it can, and never goes back: from then on logs hold
 * what an older program cannot follow. */
#include "catalogue/decide_level.h"

bool plan_needs_level(struct plan *p, enum view_level level, const char *what)
{
    const struct catalogue *c = p->c;
    const char *behind = "";
    if (p->v->level >= level || p->level_raised)
        return true;
    if (c->behind_known && !c->behind_n) {
        struct row row = meta_row("level", VIEW_LEVEL_LAST, SLICE_LIT(""));
        facts_put_any(&p->facts, &row);
        p->level_raised = true;
        return true;
    }
    for (size_t i = 0; i < c->behind_n; i++)
        behind = arena_printf(&p->arena, "%s%s%d", behind, i ? ", " : " not known of node ",
                              c->behind[i]);
    outcome_set(p->out, ERR_CONFLICT, "nodes.older",
                "%s needs every node at this release or a later one;%s: upgrade or start it, or "
                "take it out (writ node remove)",
                what, behind);
    return false;
}

void decide_level(struct plan *p)
{
    p->action = "cluster.level";
    if (plan_needs_level(p, VIEW_LEVEL_LAST, "this"))
        bytes_printf(&p->detail, ",\"level\":%d", VIEW_LEVEL_LAST);
}
