/* Counts what HTTP clients read, and passes it to the broker's table of flows. The broker cannot
 * count it, because one fetch serves many readers. */
#ifndef GATEWAY_READ_FLOWS_H
#define GATEWAY_READ_FLOWS_H

#include "flows/flows.h"
#include "gateway/loop.h"

void read_flows_count(struct gateway *g, const struct caller *c, const struct view_topic *t,
                      struct flow_counts counts);

#endif
