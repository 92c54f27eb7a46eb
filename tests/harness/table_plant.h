/* Bugs for `cluster_sim --compact` to find; to plant one chooses that play. */
#ifndef HARNESS_TABLE_PLANT_H
#define HARNESS_TABLE_PLANT_H

#include "harness/cluster_plant.h"

enum table_plant {
    PLANT_TABLE_FIRST = 200,
    PLANT_TOMBSTONE_MISSED = PLANT_TABLE_FIRST,
    PLANT_ABOVE_WATERMARK,
    PLANT_TOMBSTONE_EARLY,
    PLANT_LAST_BATCH_GOES,
    PLANT_QUIET_SEGMENT_STAYS,
    PLANT_GROWN_BATCH_REFUSED,
    PLANT_COPY_NEVER_ENDS,
    PLANT_ABORTED_REPLACES,
    PLANT_OPEN_REPLACES,
    PLANT_TABLE_END,
};

/* Rows of cluster_plants. */
/* clang-format off */
#define TABLE_PLANTS \
    {PLANT_TOMBSTONE_MISSED, "safety 62", "a follower that has missed tombstones goes on, as Kafka's does"}, \
    {PLANT_ABOVE_WATERMARK, "safety 61", "what is not replicated is compacted"}, \
    {PLANT_TOMBSTONE_EARLY, "KIP-534", "tombstones go before their time"}, \
    {PLANT_LAST_BATCH_GOES, "safety 61", "the last batch of a producer is compacted away"}, \
    {PLANT_QUIET_SEGMENT_STAYS, "KIP-354", "the segment of a quiet topic is not closed"}, \
    {PLANT_GROWN_BATCH_REFUSED, "safety 18", "a follower refuses a batch that has grown over its end"}, \
    {PLANT_COPY_NEVER_ENDS, "safety 18", "a new replica does not note its leader's purged offset"}, \
    {PLANT_ABORTED_REPLACES, "safety 61", "an aborted record replaces a committed one"}, \
    {PLANT_OPEN_REPLACES, "safety 61", "records of open transactions are compacted"}
/* clang-format on */

#endif
