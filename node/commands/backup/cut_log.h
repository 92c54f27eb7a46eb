/* Decides, from the logs of __consumer_offsets, which transactions a backup has and which offsets
 * belong to them. No I/O; cut.c supplies the batches, in three phases:
 *
 *   CUT_OFFSETS    all logs to their ends: the offsets of the groups
 *   CUT_DECISIONS  all logs further: for each producer, the transactions decided so far are in the
 *                  cut. That includes every one whose offsets the first phase has seen
 *   CUT_REST       after the ends of the topics have been fixed: the offsets of transactions in the
 *                  cut that arrived late, and producers that started too late to be in it
 *
 * A transaction is decided only after its records are stored, so all records of the cut lie before
 * the ends of the topics. */
#ifndef BACKUP_CUT_LOG_H
#define BACKUP_CUT_LOG_H

#include "commands/backup/offsets.h"
#include "wire/batch.h"

enum cut_phase { CUT_OFFSETS, CUT_DECISIONS, CUT_REST };

struct cut_waiting;

struct cut_log {
    enum cut_phase phase;
    int32_t leader_epoch; /* of the batch that is being read */
    struct offsets offsets;
    struct queue_store *queues; /* owned; as of the first phase */
    struct map producers;       /* producer id -> struct cut_producer */
    struct map waiting;         /* partition and producer id -> struct cut_waiting, owned */
    struct cut_waiting *late;   /* committed after the first phase, in order; owned */
    struct cut_waiting **late_end;
    struct arena arena, scratch;
};

void cut_log_init(struct cut_log *c);
void cut_log_free(struct cut_log *c);
/* The next batch of this partition of __consumer_offsets. Records that the coordinator would skip
 * are skipped. */
void cut_log_take(struct cut_log *c, int32_t partition, const struct wire_batch *b);
/* Drops the offsets that have waited since an earlier epoch, as a coordinator does at a failover.
 */
void cut_log_forget_before(struct cut_log *c, int32_t partition, int32_t leader_epoch);
/* Whether offsets of a transaction in the cut still wait for their marker in this partition. */
bool cut_log_waits(const struct cut_log *c, int32_t partition);
/* Adds the late offsets of the cut, and the queues, to c->offsets. */
void cut_log_finish(struct cut_log *c);

/* Whether the producer may have transactions outside the cut. */
bool cut_log_knows(const struct cut_log *c, int64_t producer_id);
/* Whether the producer's transaction with this number is in the cut. */
bool cut_log_has(const struct cut_log *c, int64_t producer_id, int64_t number);
/* Whether any phase has read the end of that transaction. */
bool cut_log_has_decision(const struct cut_log *c, int64_t producer_id, int64_t number);
/* The coordinator's record if the markers of a commit may not all be stored, or NULL. It is valid
 * until the next call. */
const struct wire_txn_state_value *cut_log_committing(struct cut_log *c, int64_t producer_id);

#endif
