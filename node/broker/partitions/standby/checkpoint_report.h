/* A node's struct checkpoint_report, for the supervisor of its site. */
#ifndef BROKER_PARTITIONS_CHECKPOINT_REPORT_H
#define BROKER_PARTITIONS_CHECKPOINT_REPORT_H

#include "broker/state.h"

/* Appends the packed report. For a failover, it also reads a part of the logs. */
void checkpoint_report_write(struct broker *b, bool is_for_failover, struct bytes *out);

#endif
