/* The steps of an append that have files of their own. */
#ifndef BROKER_PARTITIONS_PRODUCE_STEPS_H
#define BROKER_PARTITIONS_PRODUCE_STEPS_H

#include "broker/partitions/partition.h"
#include "broker/partitions/produce.h"
#include "broker/pending.h"
#include "log/range_check.h"

/* ---- idempotency.c: Recognizes the records of a repeated HTTP request by their idempotency header
 * (wire/outcome.h). This works on every topic, but only for producers that list outcomes. The IDs
 * are kept in a second once_memory, which a leader loads from its log when it first needs it. */
enum idempotency_result {
    IDEMPOTENCY_NEW,     /* no record is known, and there is memory for the IDs */
    IDEMPOTENCY_LISTED,  /* the part's outcomes list the known records */
    IDEMPOTENCY_WAIT,    /* for the disk; the part keeps its place */
    IDEMPOTENCY_PUT_OFF, /* retriable error; the reason is in *why */
};
/* Call when the part is at the head of the queue. */
enum idempotency_result idempotency_check(struct broker *b, struct produce_part *part,
                                          const char **why);
/* Returns the header timestamp for the batch, as once_stamp does. */
int64_t idempotency_stamp(const struct broker *b, const struct produce_part *part, int64_t max_ms);
/* Call after appending the batch, in the same step as IDEMPOTENCY_NEW. */
void idempotency_stored(struct broker *b, struct produce_part *part);

/* ---- pool_check.c: Has the validation pool verify the large ranges of fetches
 * (log/range_check.h). */
enum { POOL_CHECK_ENDED = 1, POOL_CHECK_NEEDS_LOADING };
enum { POOL_CHECK_BACKLOG = 4 }; /* with this many batches in the pool, no range goes there */

bool pool_check_suits(const struct broker *b, const struct plog_range *r);
/* Takes the check, and returns false if it is NULL. `read`, unless NULL, completes with one of the
 * statuses above. */
bool pool_check_start(struct broker *b, struct range_check *check, struct broker_read *read);

/* ---- produce_checks.c: What is decided when a batch arrives, before its records are read. The
 * checks return 0 or Kafka's error. */
/* Sets part->acks to what the batch must wait for. */
void produce_choose_acks(struct produce_part *part);
int16_t produce_check_producer_id(const struct broker *b, const struct produce_part *part,
                                  struct err *why);
int16_t produce_enter_transaction(struct broker *b, struct produce_part *part, struct err *why);
/* At the head of the queue. No error: it is in no transaction and need not be, or in one that may
 * write here. */
struct gate_result produce_check_gate(struct broker *b, struct produce_part *part);
/* *code is VERDICT_ACCEPTED if the error has no verdict. */
int16_t produce_check_topic(struct broker *b, struct produce_part *part, enum verdict_code *code);

/* ---- produce_flows.c: Attributes the batches of clients to their producers (broker/flows.h). */
/* `stored` is the part's batch without any quarantined or repeated records. */
void produce_flow_stored(struct broker *b, const struct produce_part *part,
                         const struct wire_batch *stored);
/* key_id is the key that the records claim to be signed with; it may be empty. */
void produce_flow_rejected(struct broker *b, const struct produce_part *part, struct slice key_id,
                           uint32_t records);
/* The same for the valid records of a rejected batch. */
void produce_flow_neighbours(struct broker *b, const struct produce_part *part, struct slice key_id,
                             uint32_t records);
/* The producer must wait for the topic's promotion. Its flow shows who is trying to write. */
void produce_flow_early(struct broker *b, const struct produce_part *part);
/* The batch has validated records that `once` drops, so its sender and signers may have no flow. */
void produce_flow_repeated(struct broker *b, const struct produce_part *part);

/* ---- quarantine_call.c */
/* Sends a batch of the part to the matching partition of `to`, with part->away, and makes the part
 * wait. from_epoch is -1 unless `to` is the part's own quarantine. Returns false if that partition
 * has no leader. */
bool quarantine_call(struct broker *b, struct produce_part *part, const struct topic_row *to,
                     struct slice batch, int32_t from_epoch,
                     void (*done)(struct broker *, struct peer_call *, int16_t, struct slice));

/* ---- quarantine.c: Quarantine mode: rejected records are stored in their topic's quarantine
 * before the rest of their batch is stored. The leader of the topic's partition sends them to the
 * leader of the quarantine's partition (docs/decisions/0017-quarantined-first.md). */
/* ---- on the topic's leader ---- */

bool quarantine_exists(const struct broker *b, const struct topic_row *t);
/* Must the invalid records of this batch be rejected, because their team has no room for them? */
bool quarantine_is_full(const struct broker *b, const struct produce_part *part);
size_t quarantine_max_bytes(const struct broker *b); /* largest batch that can be sent */

/* Sends the rejected records in part->job; produce_quarantined receives the result. Returns NULL
 * if they were sent, or else the reason why not. */
const char *quarantine_send(struct broker *b, struct produce_part *part);

/* ---- on the quarantine's leader ---- */

peer_handler quarantine_serve;
/* Handles the batch at the head of the queue. Returns false if it must wait for space. */
bool quarantine_decide(struct broker *b, struct produce_part *part);

/* ---- replays.c: Detection of replayed signed records (replays.c). */
enum { REPLAY_INSERTED = -2, REPLAY_TOO_OLD_MARK = -3 };
enum replay_result {
    REPLAY_NONE,    /* no replay; all signatures are now remembered */
    REPLAY_RETRY,   /* exact copy of stored records; base_offset and needed_offset are set */
    REPLAY_LISTED,  /* the part's outcomes list the exact copies of stored records */
    REPLAY_REFUSED, /* the job's refusals list the replays */
    REPLAY_AWAY,    /* the pool must quarantine or drop job->seen */
    REPLAY_WAIT,    /* the original record is not on disk yet */
    REPLAY_FULL,    /* retriable */
    REPLAY_OPEN,    /* retriable: the original is in another producer's open transaction */
};
enum replay_result replays_check(struct broker *b, struct produce_part *part);
/* Undoes REPLAY_NONE for a batch that was not appended and will be checked again. */
void replays_forget(struct broker *b, const struct produce_part *part);

/* ---- rule_counts.c: The violations of each rule of a topic, for the metrics and to limit entries
 * in the ledger. */
/* Counts n records, unless the verdict is not that of a rule. Returns whether the rule may have
 * another entry in the ledger in this minute, so that a frequent one displaces no others. */
bool rule_counts_add(struct topic_row *t, const struct verdict *v, enum rejection_outcome outcome,
                     uint32_t n, int64_t now_ms);
void rule_counts_report(const struct broker *b, struct metric_set *out);

/* ---- span_note.c: Collects the batch_span of a produced batch. Without broker_config.spans,
 * part->span stays NULL and these functions do nothing. */
void span_begin(struct broker *b, struct produce_part *part, struct slice records);
void span_validated(const struct broker *b, struct produce_part *part);
void span_reject_batch(struct produce_part *part, enum verdict_code code);
void span_reject_records(const struct broker *b, struct produce_part *part,
                         const struct admit_refusal *refusal, size_t n);
/* The batch is stored, now or earlier. Call this while the part still has its job. */
void span_stored(const struct broker *b, struct produce_part *part);
void span_end(struct broker *b, struct produce_part *part); /* the part has its result */

/* ---- Requests of broker/stored_batch.h that wait for the tier. */
struct broker;

void stored_batch_waits_free(struct broker *b); /* after the broker's timers have been removed */

/* ---- unstored.c: Tells traces about a client's records that arrived and were not stored. */
/* The batch fails as a whole. Errors that ask the client to try again are ignored. */
void unstored_batch(struct broker *b, const struct produce_part *part, int16_t error);
/* The batch fails because of these records. If `entered`, their rejections were just emitted. */
void unstored_records(struct broker *b, const struct produce_part *part,
                      const struct admit_refusal *refusal, size_t n, bool entered);
/* `once` has left out all records of the batch, or those that the part's job names. */
void unstored_repeats(struct broker *b, const struct produce_part *part, bool all);
/* The part's outcomes list records that are already stored. */
void unstored_copies(struct broker *b, const struct produce_part *part);

#endif
