/* The planted bugs of --tier. */
#ifndef HARNESS_TIERED_PLANT_H
#define HARNESS_TIERED_PLANT_H

#include "harness/cluster.h"

enum tier_plant {
    PLANT_TRIM_BEFORE_COMMIT = 800,
    PLANT_STALE_LEADER_COMMITS,
    PLANT_SWEEP_TAKES_UNCOMMITTED,
    PLANT_DOWNLOAD_NOT_VERIFIED,
    PLANT_PRODUCERS_NOT_PASSED,
    PLANT_RETENTION_TAKES_TOO_MUCH,
    PLANT_REMOVED_TOPIC_FORGOTTEN,
    PLANT_TIME_LOOKUP_IS_LOCAL,
    PLANT_NO_ABORTED_LIST, /* with --exact */
    PLANT_NOT_ALIGNED,     /* with --losses */
    PLANT_TIER_END,
};

extern const struct cluster_plant tier_plants[];

#endif
