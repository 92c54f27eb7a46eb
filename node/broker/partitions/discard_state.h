/* What the files behind discard.h share. */
#ifndef BROKER_PARTITIONS_DISCARD_STATE_H
#define BROKER_PARTITIONS_DISCARD_STATE_H

#include "broker/partitions/discard.h"
#include "log/discarded.h"

enum {
    DISCARD_ATTEMPTS_MAX = 3,
    DISCARD_RETRY_MS = 10000, /* between further attempts, if the replica waits */
};

/* ---- discard_rules.c: which records are kept, and for how long ---- */

/* NULL: the topic or the partition no longer exists. */
const struct view_topic *discard_live_topic(const struct broker *b, const struct plog_id *id);
/* The offset below which the topic's rules have deleted the records of this log. */
int64_t discard_deleted_below(const struct broker *b, const struct view_topic *t,
                              const struct plog *log);
enum discarded_kind discard_classify(const struct view_topic *t, const struct plog *log,
                                     int64_t from);
/* Must the records stay in the log for as long as they cannot be saved? */
bool discard_must_save(const struct broker *b, const struct view_topic *t, const struct plog *log,
                       int64_t from);

/* These return a static reason, or NULL. Only the last one includes expiry. `t` may be NULL. */
const char *discard_why_erased(const struct view_topic *t, const struct discarded_name *name);
const char *discard_why_deleted(const struct broker *b, const struct discarded_name *name);
const char *discard_why_not_kept(const struct broker *b, const struct discarded_name *name);
/* Must an operator read and remove the file? */
bool discard_awaits_review(const struct broker *b, const struct discarded_name *name);

/* ---- discard_files.c: the queue of copies and removals, and the space ---- */

void discard_queue_copy(struct broker *b, struct discarded_file *file,
                        const struct discarded_copy *copy);
void discard_run_queue(struct broker *b);
/* Has the roles of the elected replicas that wait applied again within this time. */
void discard_wake_elected(struct broker *b, int64_t delay_ms);

/* Both may evict files, and return false if there is no space. `log_bytes` includes the later
 * segments of the same log, which the copy must not evict. */
bool discard_make_space(struct broker *b, const struct discarded_copy *copy, uint64_t log_bytes);
/* For all that one log must save. */
bool discard_claim_space(struct broker *b, uint64_t size_bytes);

#endif
