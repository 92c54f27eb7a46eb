/* The sizes and the traffic of this node's replicas, for the controller. */
#ifndef BROKER_USAGE_H
#define BROKER_USAGE_H

#include "catalogue/usage_report.h"

struct broker;

/* Reports the replicas that have changed since the report with this cursor. The caller provides
 * out->replica. Call on the data thread. */
void broker_usage(struct broker *b, uint64_t cursor, struct usage_report *out);

#endif
