/* From a batch to its acknowledgement: produce.c and its helpers. */
#ifndef BROKER_PRODUCE_H
#define BROKER_PRODUCE_H

#include "broker/conn.h"
#include "broker/partition.h"
#include "broker/txn_gate.h"

/* One partition's part of a Produce request, from arrival to answer. */
enum part_state {
    PART_ARRIVED,
    PART_WAIT_POOL, /* wants judging, the pool is full */
    PART_JUDGING,
    PART_JUDGED,       /* waits for those before it in its partition */
    PART_QUARANTINING, /* its refused records are on their way to the quarantine, or other
                        * partitions are asked for its ids; it keeps its turn */
    PART_APPENDED,     /* waits for the disk (acks=1) or the high watermark (acks=all) */
    PART_ANSWERED,
};

struct produce_part {
    struct request_row *row;
    struct partition *partition; /* NULL once answered */
    struct produce_part *next;   /* in the partition's queue */
    struct produce_part *pool_next;
    enum part_state state;
    struct wire_batch batch; /* slices in the row's frame */
    int16_t acks;
    struct admit_job *job;   /* while it is ours */
    uint64_t job_id;         /* while it is the pool's; 0: not there */
    uint64_t judged_version; /* of the view it was judged under; 0: not judged */
    bool judged_governed;
    uint64_t away_id;  /* while refused records of it are on their way; 0: none are */
    int32_t away_node; /* to whom */
    uint64_t away_set; /* which ones are stored in the quarantine: admit_job's; 0: none */
    int16_t redrives;  /* 1: from the topic's quarantine; 2: would they be taken? */
    int64_t until_ms;  /* for so long it waits for other nodes */
    bool quarantined;  /* batch.bytes are what another topic has refused (quarantine.c) */
    bool restores;     /* batch.bytes are stored batches of a backup, one or more (restore.c) */
    bool other_time;   /* the clock is in doubt, and it was in vain by the first of the two times */
    struct once_question *question; /* to other partitions; in the row's arena */
    int64_t first_offset;           /* all its records are repeats: of the first copy; else -1 */
    struct txn_gate gate;
    /* The answer. */
    int16_t error;
    int64_t base_offset;
    int64_t start_offset;
    int64_t append_time_ms;    /* -1: the producer's times were kept */
    int64_t needed_offset;     /* answered when the high watermark (acks=1: the stable offset) has
                                * reached it */
    const char *error_message; /* in the row's arena, or NULL */
    struct wire_produce_response_record_error *record_error; /* in the row's arena */
    int32_t record_errors_n;
    int32_t repeats; /* of a redrive: records that `once` has left out */
};

/* ---- produce.c: arrived batches, until it is their turn ---- */

void produce_admit(struct broker *b, struct produce_part *part, struct slice records);
/* The same for batches of a backup: restore.c decides when it is their turn. */
void produce_restore(struct broker *b, struct produce_part *part, struct slice records);
/* The same for what another topic has refused. */
void produce_quarantine(struct broker *b, struct produce_part *part, struct slice records);
/* Its refused records are stored in the quarantine, or (error) are not for now. */
void produce_quarantined(struct broker *b, struct produce_part *part, int16_t error);
/* A node's answer, if it is to a question about ids (once_ask.h): then the frame is taken. */
bool produce_told(struct broker *b, int32_t node, struct buf *frame);
void produce_untold(struct broker *b, int32_t node); /* the connection to it has ended */
/* Appends a batch that lies in buf, counts it, and gives the part its offsets. */
void produce_store(struct broker *b, struct produce_part *part, struct buf *buf,
                   const struct wire_batch *batch);
void produce_judged(struct broker *b, struct admit_job *job);
void produce_moved(struct broker *b, struct partition *p); /* stable or high watermark moved */
void produce_room(struct broker *b);                       /* the store may have room again */
void produce_fail_all(struct broker *b, struct partition *p, int16_t error);
void produce_forget(struct partition *p); /* at the end: frees what queued batches own */

/* ---- produce_validate.c: to the pool and back ---- */

void produce_judge(struct broker *b, struct produce_part *part);
/* Takes the job back. The part that may go on, or NULL: nobody waits for it, or it is judged once
 * more. */
struct produce_part *produce_take_judged(struct broker *b, struct admit_job *job);
/* By the clock alone is the batch refused, and that is in doubt, or was set since it was judged. */
bool produce_may_be_in_time(const struct broker *b, const struct admit_job *job);
/* Its batches do not wait for the pool any more. */
void produce_leave_pool(struct broker *b, const struct partition *p);

/* ---- produce_ack.c: appended batches, until they are acknowledged ---- */

/* It waits for other nodes, for so long; each part of a request has a time of its own. */
void produce_set_time(struct broker *b, struct produce_part *part, int64_t wait_ms);
/* Answers when needed_offset is reached. */
void produce_wait(struct broker *b, struct produce_part *part);
void produce_acknowledge(struct broker *b, struct partition *p); /* those that have been reached */
/* One that waits for others too long: REQUEST_TIMED_OUT. */
void produce_expired(struct broker *b, struct produce_part *part);

/* ---- produce_response.c: outcomes, in the answer and in the ledger ---- */

/* The outcome of a part that stands in no queue any more; error 0: base_offset is set. The row goes
 * on when it was the last one that was left. */
void produce_answer(struct broker *b, struct produce_part *part, int16_t error);
void produce_log_limit(const struct produce_part *part, const char *limit, const char *why);
void produce_refuse(struct broker *b, struct produce_part *part, int16_t error,
                    const char *message);
/* The batch as a whole, before any record was looked at. */
void produce_reject_batch(struct broker *b, struct produce_part *part, enum verdict_code code,
                          int16_t error);
/* The batch, naming each refused record. */
void produce_refuse_records(struct broker *b, struct produce_part *part, int16_t error,
                            const struct admit_refusal *refusal, size_t n);
/* An operator sent them from the quarantine: which are still refused, and why. */
void produce_tell_returned(struct produce_part *part);
/* So many records were stored under a contract: those that meet it are counted, and those that
 * break it, where its mode lets them pass, counted and told. */
void produce_count_records(struct broker *b, const struct produce_part *part, int32_t n);
/* Settles a part whose topic this node does not know: 3, or 44 for one that was deleted. */
void produce_explain_unknown(struct broker *b, struct produce_part *part, struct slice topic,
                             int32_t partition);

#endif
