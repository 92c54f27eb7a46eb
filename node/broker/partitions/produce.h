/* The path of a batch from arrival to acknowledgement: produce.c and its helpers. */
#ifndef BROKER_PARTITIONS_PRODUCE_H
#define BROKER_PARTITIONS_PRODUCE_H

#include "broker/partitions/append.h"
#include "broker/partitions/partition.h"
#include "broker/partitions/transactions/txn_gate.h"

/* One partition's part of an append, from arrival to result. */
enum part_state {
    PART_ARRIVED,
    PART_JUDGING,
    PART_JUDGED,       /* waits for earlier parts of its partition */
    PART_QUARANTINING, /* waits for the quarantine or a forwarding, and keeps its place */
    PART_ASKING,       /* waits for an ID query or an object claim, and keeps its place */
    PART_APPENDED,     /* waits for the disk (acks=1) or the high watermark (acks=all) */
    PART_ANSWERED,
};

struct record_error {
    int32_t batch_index;
    struct slice message;
};

struct produce_part {
    struct append *append;
    struct partition *partition; /* NULL once it has a response */
    struct produce_part *next;   /* in the partition's queue */
    enum part_state state;
    struct wire_batch batch; /* slices in the append's buf */
    int16_t acks;
    struct admit_job *job;   /* set while the part owns the job */
    uint64_t job_id;         /* set while the pool has the job; otherwise 0 */
    uint64_t judged_version; /* of the view used for validation; 0: not validated */
    bool judged_governed;
    bool is_copy;                   /* from a Link that reverts a migration */
    struct peer_call *away;         /* to the quarantine; in the append's arena, or NULL */
    uint64_t away_set;              /* admit_job's set of records already quarantined; 0: none */
    const struct caller *writer;    /* see admit_job; in the append's arena, or NULL */
    struct forwarding *forwarding;  /* forward.h; in the append's arena, or NULL */
    int64_t until_ms;               /* deadline of its wait for other replicas */
    bool other_time;                /* clock uncertain, and the first of the two times failed */
    struct once_question *question; /* to other partitions; in the append's arena */
    int64_t first_offset;           /* first copy's offset if all records are repeats; else -1 */
    struct reused_wait *reused;     /* once/reused.h; in the append's arena, or NULL */
    bool hides_reuse;           /* the sender must not learn whether a record equals a stored one */
    struct keyed_record *keyed; /* records with an idempotency key; in the append's arena */
    int32_t keyed_n;
    struct object_claim *claim; /* in the append's arena, or NULL */
    struct txn_gate gate;
    struct batch_span *span; /* span_note.c; NULL: the batch is not traced */
    /* The response. */
    int16_t error;
    bool is_split;     /* the error asks the client to send the records again in smaller batches */
    bool awaits_split; /* see rejected_awaits_split */
    bool has_reused;   /* the batch is rejected only for records with reused IDs */
    bool has_dropped;  /* the batch is stored without the records that record_error reports */
    int64_t base_offset;
    int64_t start_offset;
    int64_t append_time_ms; /* -1: the producer's timestamps were kept */
    int64_t
        needed_offset; /* respond when the high watermark (acks=1: the stable offset) reaches it */
    const char *error_message;         /* in the append's arena, or NULL */
    struct record_error *record_error; /* in the append's arena */
    int32_t record_errors_n;
    int32_t repeats;   /* in a redrive: records left out by `once` */
    int32_t *rejected; /* in a selection: indexes, in the append's arena */
    int32_t rejected_n;
    struct wire_produce_outcome *outcome; /* outcomes.h; in the append's arena */
    int32_t outcomes_n;
};

static inline bool part_is_redrive(const struct produce_part *part)
{
    return append_is_redrive(part->append->origin);
}

/* ---- produce.c: batches from arrival to the head of the queue ---- */

void produce_admit(struct broker *b, struct produce_part *part, struct slice records);
/* Like produce_admit, for a restore or a quarantine, whose batches are checked only at the head of
 * the queue. */
void produce_enqueue(struct broker *b, struct produce_part *part, struct slice records);
/* The part's rejected records are now in the quarantine or, on error, cannot be stored for now. */
void produce_quarantined(struct broker *b, struct produce_part *part, int16_t error);
/* Appends a batch held in buf, counts it, and sets the part's offsets. */
void produce_store(struct broker *b, struct produce_part *part, struct buf *buf,
                   const struct wire_batch *batch);
void produce_judged(struct broker *b, struct admit_job *job);
void produce_moved(struct broker *b, struct partition *p); /* stable or high watermark moved */
void produce_room(struct broker *b);                       /* the store may have room again */
void produce_fail_all(struct broker *b, struct partition *p, int16_t error);
void produce_forget(struct partition *p); /* at shutdown: frees what queued batches own */

/* ---- produce_validate.c: to the pool and back ---- */

void produce_judge(struct broker *b, struct produce_part *part);
/* Takes the job back from the pool. Returns the part that can proceed, or NULL if no part is
 * waiting for the job or it is being validated again. */
struct produce_part *produce_take_judged(struct broker *b, struct admit_job *job);
/* Was the batch rejected only because of the clock, while the clock is uncertain or has been set
 * since the validation? */
bool produce_may_be_in_time(const struct broker *b, const struct admit_job *job);

/* ---- produce_ack.c: appended batches, until they are acknowledged ---- */

/* Responds when needed_offset is reached. */
void produce_wait(struct broker *b, struct produce_part *part);
void produce_acknowledge(struct broker *b, struct partition *p); /* parts whose offset is reached */
void produce_fail_appended(struct broker *b, struct partition *p, int16_t error); /* all others */

/* ---- produce_limit.c ---- */

void produce_log_share(const struct produce_part *part, struct share *refusing, const char *why);

/* ---- produce_response.c: outcomes, in the response and in the ledger ---- */

/* Sets the outcome of a part that is no longer in any queue. If error is 0, base_offset is set.
 * The append completes if this was its last unfinished part. */
void produce_answer(struct broker *b, struct produce_part *part, int16_t error);
void produce_log_limit(const struct produce_part *part, const char *limit, const char *why);
void produce_refuse(struct broker *b, struct produce_part *part, int16_t error,
                    const char *message);
/* Rejects the whole batch, before any record was examined. */
void produce_reject_batch(struct broker *b, struct produce_part *part, enum verdict_code code,
                          int16_t error);
/* Rejects the batch and lists each rejected record. */
void produce_refuse_records(struct broker *b, struct produce_part *part, int16_t error,
                            const struct admit_refusal *refusal, size_t n);
/* Would any record of the batch be stored without those that its job has refused? */
bool produce_has_valid_records(const struct produce_part *part);
/* True: the part is answered, with a request to send its records again in smaller batches. */
bool produce_request_split(struct broker *b, struct produce_part *part);
/* Enters n records with reused IDs in the ledger. They count in no metric that has an alarm. */
void produce_log_reused(struct broker *b, const struct produce_part *part,
                        const struct admit_refusal *first, uint32_t n, bool are_kept);
/* Rejects the batch of a sender that sends the other records again, and lists these. */
void produce_refuse_reused(struct broker *b, struct produce_part *part,
                           const struct admit_refusal *refusal, size_t n);
/* The batch is stored without the records that its job has dropped. Reports them as rejected. */
void produce_report_dropped(struct broker *b, struct produce_part *part);
/* For the retry of such a batch: lists the job's refusals in the response, and nowhere else. */
void produce_report_dropped_again(struct produce_part *part);
/* For an operator's redrive from the quarantine: reports which records are still rejected, and
 * why. */
void produce_tell_returned(struct produce_part *part);
/* Counts n records stored under a contract. Invalid records that the contract's mode accepts are
 * counted separately and reported. */
void produce_count_records(struct broker *b, const struct produce_part *part, int32_t n);
/* Completes a part whose topic is unknown to this node, with UNKNOWN_TOPIC_OR_PARTITION, or
 * POLICY_VIOLATION if the topic was deleted. */
void produce_explain_unknown(struct broker *b, struct produce_part *part, struct slice topic,
                             int32_t partition);

#endif
