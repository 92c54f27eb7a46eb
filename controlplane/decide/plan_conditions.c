/* What a decision relies on, and what it changes that later steps must check. Any step can set a
 * flag, but no step can clear what another has set. */
#include "decide/plan.h"

void plan_require_same_version(struct plan *p)
{
    p->strict = true;
}

void plan_note_policies_checked(struct plan *p)
{
    p->policies_checked = true;
}

void plan_note_policies_moved(struct plan *p)
{
    p->policies_moved = true;
}

void plan_note_grants_moved(struct plan *p)
{
    p->grants_moved = true;
}

void plan_note_grants_narrowed(struct plan *p)
{
    p->grants_narrowed = true;
}

void plan_raise_level(struct plan *p, enum view_level level)
{
    p->raised_to = level;
}

void plan_set_policies(struct plan *p, const struct policy **policy, size_t n)
{
    p->policy = policy;
    p->policies_n = n;
}

void plan_set_first_epoch(struct plan *p, int32_t epoch)
{
    p->first_epoch = epoch;
}

void plan_discard_conditions(struct plan *p)
{
    p->policies_moved = false;
    p->policies_checked = false;
    p->strict = false;
    p->raised_to = VIEW_LEVEL_FIRST;
}
