#include "placement/planner_state.h"

void planner_plan(const struct layout *l, struct layout_plan *out)
{
    struct planner s;
    planner_open(&s, l, out);
    planner_evacuate(&s);
    planner_add_replicas(&s);
    if (l->may_spread && s.settled_n > 0) {
        planner_spread_racks(&s);
        planner_balance(&s);
    }
    planner_close(&s);
}
