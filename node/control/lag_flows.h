/* Passes a measurement of consumer lag to the broker's table of flows. */
#ifndef CONTROL_LAG_FLOWS_H
#define CONTROL_LAG_FLOWS_H

#include "control/lag.h"

struct broker;
struct lag_flows;

/* Sums the partitions of each group and topic. The result does not borrow from `l`. */
struct lag_flows *lag_flows_new(const struct lag *l, int64_t now_ms);
/* On the data thread. Frees `flows`, which is a struct lag_flows; b may be NULL. */
void lag_flows_apply(void *flows, struct broker *b);

#endif
