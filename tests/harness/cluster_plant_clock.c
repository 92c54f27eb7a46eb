/* Bugs around clocks for the simulated cluster to find; cluster_plant.c lists them. */
#include "harness/cluster_plant.h"

#include "broker/broker.h"
#include "placement/clock.h"

/* The clock of the day is taken as it is, for sure or in doubt. */
WRAPPED(void, clock_look, struct clock *c, int64_t boot_ms, int64_t wall_ms, size_t others,
        int32_t controller)
{
    __real_clock_look(c, boot_ms, wall_ms, others, controller);
    if (!cluster_planted(PLANT_CLOCK_BELIEVED) && !cluster_planted(PLANT_WAITS_BY_THE_DAY))
        return;
    c->has_gap = false;
    c->offset_ms = c->wall_ms;
    c->sure = cluster_planted(PLANT_CLOCK_BELIEVED);
}

WRAPPED(void, broker_step, struct broker *b, const struct event *ev, int64_t now_ms,
        struct effects *out)
{
    bool by_the_day = cluster_planted(PLANT_WAITS_BY_THE_DAY);
    __real_broker_step(b, ev, by_the_day ? ev->time.ms : now_ms, out);
}
