/* Bugs for `cluster_sim --exact` to find; to plant one chooses that play. */
#ifndef HARNESS_EXACT_PLANT_H
#define HARNESS_EXACT_PLANT_H

#include "harness/cluster_plant.h"

enum exact_plant {
    PLANT_EXACT_FIRST = 100,
    PLANT_IDS_NOT_READ = PLANT_EXACT_FIRST,
    PLANT_IDS_OUTLIVE_TRUNCATION,
    PLANT_IDS_BY_RECORD_TIME,
    PLANT_SILENCE_IS_NO,
    PLANT_QUESTION_NOT_SEEN,
    PLANT_LATE_PRODUCE_TAKEN,
    PLANT_PRODUCER_EXPIRES_EARLY,
    PLANT_LATE_MARKER_TAKEN,
    PLANT_LATE_END_TAKEN,
    PLANT_STABLE_BY_END,
    PLANT_ABORTED_LOST,
    PLANT_REFUSAL_FORGOTTEN,
    PLANT_FENCE_TOLD_EARLY,
    PLANT_NO_TIMEOUT,
    PLANT_ABORTED_OFFSETS_SHOWN,
    PLANT_OFFSETS_ALWAYS_STABLE,
    PLANT_ABORTED_ID_USED,
    PLANT_OPEN_ID_COUNTS,
    PLANT_SUMMARY_NOT_FED,
    PLANT_REUSED_ID_DROPPED,
    PLANT_RENUMBERED_STORED,
    PLANT_EXACT_END,
};

static inline bool exact_planted(enum exact_plant which)
{
    return cluster_planted((enum plant)which);
}

/* Rows of cluster_plants. */
/* clang-format off */
#define EXACT_PLANTS \
    {PLANT_IDS_NOT_READ, "once", "a replica knows only the ids that it has stored as leader"}, \
    {PLANT_IDS_OUTLIVE_TRUNCATION, "once", "ids outlive the truncation of their records"}, \
    {PLANT_IDS_BY_RECORD_TIME, "once", "after a start the window counts from the record's time"}, \
    {PLANT_SILENCE_IS_NO, "once", "a partition that does not answer is taken not to have the id"}, \
    {PLANT_QUESTION_NOT_SEEN, "once", "a partition that is about to store an id does not say so"}, \
    {PLANT_LATE_PRODUCE_TAKEN, "KAFKA-14402", "a batch is stored after its transaction has ended"}, \
    {PLANT_PRODUCER_EXPIRES_EARLY, "KAFKA-9144", "a producer's state expires within its transaction"}, \
    {PLANT_LATE_MARKER_TAKEN, "KIP-890", "a marker that comes again ends the next transaction"}, \
    {PLANT_LATE_END_TAKEN, "safety 24", "an EndTxn that comes late ends the next transaction"}, \
    {PLANT_STABLE_BY_END, "safety 23", "the last stable offset trusts unreplicated markers"}, \
    {PLANT_ABORTED_LOST, "safety 23", "a start forgets which transactions were aborted"}, \
    {PLANT_REFUSAL_FORGOTTEN, "safety 23", "a transaction commits without its refused records"}, \
    {PLANT_FENCE_TOLD_EARLY, "safety 21", "an epoch is told before it is stored and has fenced"}, \
    {PLANT_NO_TIMEOUT, "safety 25", "the transaction of a dead producer stays open"}, \
    {PLANT_ABORTED_OFFSETS_SHOWN, "safety 26", "offsets of an aborted transaction are committed"}, \
    {PLANT_OFFSETS_ALWAYS_STABLE, "KIP-447", "old offsets are shown though new ones are pending"}, \
    {PLANT_ABORTED_ID_USED, "once", "an aborted transaction has used its ids up"}, \
    {PLANT_OPEN_ID_COUNTS, "once", "a repeat of what an open transaction has is acknowledged"}, \
    {PLANT_SUMMARY_NOT_FED, "once", "a node forgets the ids that other partitions have queried"}, \
    {PLANT_REUSED_ID_DROPPED, "once", "a different record with a known id is dropped"}, \
    {PLANT_RENUMBERED_STORED, "librdkafka 4953", "a batch that comes again with a higher epoch is stored twice"}
/* clang-format on */

#endif
