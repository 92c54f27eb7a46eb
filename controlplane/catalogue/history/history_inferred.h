/* Guesses whether two copies have the same records, for data without a history (history_chain.h) or
 * a digest (erased_identity.h): backups and erasures of releases up to 0.4.0, and the offsets for
 * which a history proves nothing.
 *
 * These rules are frozen. Add no case here; make the data carry its history instead. */
#ifndef CATALOGUE_HISTORY_INFERRED_H
#define CATALOGUE_HISTORY_INFERRED_H

#include "catalogue/erasure/erasures.h"
#include "catalogue/history/partition_history.h"

/* ---- erasures ---- */

/* For a range whose leader epoch means nothing in the copy: may it have a record of this time? */
bool inferred_range_has(const struct erased_range *range, int64_t timestamp);
/* Do the batches that were saved from the topic `saved` have the epochs of this topic's ranges? */
bool inferred_same_epochs(const struct erasure_topic *t, const struct topic_id *saved);
/* The offset below which a restored partition is taken to have the records of all its relatives. */
int64_t inferred_restored_end(struct partition_history h);

/* ---- backups ---- */

/* Were offsets below `end` used again after a batch of this epoch was saved there? */
bool inferred_change(struct partition_history now, int64_t end, int32_t saved_epoch);

struct inferred_evidence {
    bool may_have_changed; /* the last saved batch has another epoch now, or inferred_change */
    bool has_conflict;     /* an offset has another record than the saved one */
    bool has_rewritten;    /* a record is the same under another epoch, as a restore leaves it */
};
/* Does a partition continue the saved records? */
bool inferred_continues(struct inferred_evidence e);

struct inferred_cut {
    int64_t saved_end, log_start;
    bool has_cut_files, has_changes;
};
/* Was a partition restored from a backup of which all records had been cut? */
bool inferred_restored_after_cut(struct inferred_cut c);

/* ---- restores ---- */

struct inferred_age {
    int32_t leader_epoch;
    int64_t newest_ms; /* the largest timestamp */
};
/* Was a batch written after all saved ones? INT32_MAX and INT64_MAX stand for what is unknown. */
bool inferred_is_later(struct inferred_age batch, struct inferred_age saved);

#endif
