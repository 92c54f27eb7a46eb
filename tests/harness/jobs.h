/* A topic whose records, the jobs, one group works through. The workloads of share groups, HTTP
 * queues and webhooks each have one, and add only their workers.
 *
 * The jobs and their dead letters are read from the logs. Acquisitions are observed at the queue's
 * core, and compared with what workers have done and what has been confirmed to them. */
#ifndef HARNESS_JOBS_H
#define HARNESS_JOBS_H

#include "harness/cluster_plant.h"
#include "harness/table.h"
#include "harness/workload.h"

#include "base/json.h"
#include "queue/queue.h"

enum { JOBS_PARTITIONS = 2, JOBS_OFFSETS = 4096, JOBS_KEYS = 40, JOBS_DELAYS = 2 };

enum jobs_plant {
    PLANT_CONFIRMED_UNSAVED = 600,
    PLANT_LETTERS_RENUMBERED,
    PLANT_DELAYS_NOT_LOADED,
    PLANT_KEYS_IGNORED,
    PLANT_GIVEN_UP_IS_DROPPED,
    PLANT_RETENTION_IGNORES_QUEUES,
    PLANT_COMPACTION_IGNORES_QUEUES,
    PLANT_UNCONFIRMED_IS_APPLIED = 630,
    PLANT_RELEASE_DELAY_DROPPED,
    PLANT_TAKES_UNCOMMITTED,
    PLANT_WORKERS_UNKNOWN,
    PLANT_TIMEOUT_IS_DELIVERY = 660,
    PLANT_OUTAGE_USES_ATTEMPTS,
    PLANT_RETRY_AFTER_IGNORED,
    PLANT_ID_OF_ATTEMPT,
    PLANT_RATE_DOUBLED,
    PLANT_LIMIT_USES_ATTEMPTS,
    PLANT_START_BY_TIME,
};

static inline bool jobs_planted(enum jobs_plant which)
{
    return cluster_planted((enum plant)which);
}

struct job {
    enum { JOB_UNREAD, JOB_NONE, JOB_OPEN, JOB_ABORTED, JOB_COMMITTED } kind;
    int32_t number;            /* its value is {"n":NUMBER,...} */
    int32_t key;               /* 0: none */
    const struct job *earlier; /* with its key */
    bool is_excused;           /* it may be removed or skipped before it is finished */
    bool is_redriven, is_before_start;
    bool is_superseded, is_expiring;              /* compaction, or retention, may remove it */
    bool was_begun_too_late;                      /* some replica may have removed it by then */
    bool was_accepted, was_given_up;              /* as below, in any round */
    int32_t acquisitions, letters, extra_letters; /* a redrive or a reset allows a further one */
    bool has_had_last;                            /* attempt */
    uint64_t attempts_seen;                       /* a bit for each, modulo 64 */
    uint32_t verdicts_seen;                       /* a bit for each that a leader has applied */
    int32_t failures;    /* at workers, less the releases that leaders have applied */
    struct job_release { /* the last one that a leader has applied */
        int32_t acquisitions;
        int node;
    } release;
    struct job_lock { /* at each node: this queue must not deliver it before that time */
        uint64_t token;
        int64_t until_ms;
    } lock[CLUSTER_NODES_MAX];
    int64_t retried_us;    /* when a leader last ended its delay */
    int32_t retried_after; /* its acquisitions when the operator last did that */
    uint32_t managed_by;   /* the number of the last QueueManage that changed it */

    /* A redrive or a reset begins a new round, of which only the following tells. */
    uint32_t round;
    bool is_in_doubt; /* whether it has begun */
    bool is_accepted; /* a worker has said so, perhaps in vain */
    bool is_given_up; /* likewise rejected, or its last attempt has begun */
    bool has_letter;
    struct job_confirmed {
        enum queue_verdict end; /* QUEUE_ACCEPT, QUEUE_REJECT or 0 */
        int64_t end_us, due_us;
        int32_t attempts, retried_after;
    } confirmed;
};

/* A job in the hands of a worker. */
struct job_delivery {
    int32_t partition, attempt; /* attempt 0: the worker is not told */
    int64_t offset;
    uint32_t round;
    enum queue_verdict verdict;
    int64_t decided_us, delay_ms; /* the delay that a release asks for */
};

struct jobs_partition {
    struct job job[JOBS_OFFSETS];
    struct job *last_of[JOBS_KEYS + 1];
    int64_t start, end, letters_end; /* how far the logs have been removed, and read */
    struct bytes letters;            /* the last batch */
    int32_t history_epoch;           /* of the last change of history that a queue has seen */
    int64_t expiring_end, cleaned;   /* the highest that any replica has had */
    bool has_open_transaction;
};

struct jobs_operator {
    struct line line; /* the first member */
    enum jobs_task {
        JOBS_DESCRIBE,
        JOBS_REDRIVE,
        JOBS_RESET,
        JOBS_DELETE_OFFSETS,
        JOBS_DELETE_GROUP,
    } task,
        plan; /* what it repeats until it succeeds; what it does in this history */
    int64_t due_us;
    uint64_t conn;            /* of its last request */
    int64_t workers_until_us; /* that of the jobs when it sent that request */
    int32_t partition, redrives;
    struct bytes batch;
    int64_t reset_to[JOBS_PARTITIONS];
    int64_t reset_ms[CLUSTER_NODES_MAX]; /* when the reset was confirmed, by each node's clock */
    int64_t finished[JOBS_PARTITIONS];   /* below which the group has been shown to be done */
    struct jobs_management {
        struct wire_queue_manage_request request; /* the last one, unless `has_next` */
        bool has_next;
        uint32_t number;
        int32_t changed; /* records, as observed at the leader */
    } manage;
};

struct jobs {
    const char *topic, *group;
    char letters_topic[64];
    /* jobs_new draws these, and the workload may change them. */
    bool is_ordered, has_delays, has_letters, is_compacted, has_retention;
    bool orders_by_group; /* and not by the contract */
    /* Only the workload sets these. */
    const char *other_retry; /* if the group has its own delays: the contract's member, or "" */
    bool has_wrong_clocks, has_few_jobs; /* of its producers */
    bool reads_aborted;
    int32_t attempts, lock_ms;
    bool has_delivery_limit;                    /* so no attempt is added */
    bool (*is_filtered)(const struct job *job); /* finished without a worker; may be NULL */

    struct jobs_partition partition[JOBS_PARTITIONS];
    struct table_writer writer;
    struct table_txn txn;
    int32_t numbers, batches;
    struct jobs_operator admin;
    bool was_short_of_space;  /* on some node, which then need not wait for dead letters */
    int64_t workers_until_us; /* a confirmed report over HTTP protects the queues so long */
    unsigned resumptions;     /* of its webhook, that the owner has asked for */
    unsigned deliveries, letters, operations;
    struct jobs *next;
};

/* ---- jobs.c: the topic and its producers ---- */

struct jobs *jobs_new(struct cluster *c, const char *topic, const char *group);
void jobs_free(struct cluster *c, struct jobs *j);
const char *jobs_documents(struct cluster *c, const struct jobs *j, const char *more);
const char *jobs_retry(struct cluster *c, const struct jobs *j); /* a comma and a JSON member */
void jobs_tick(struct cluster *c, struct jobs *j);
bool jobs_are_done(const struct jobs *j, char *why, size_t size);
int64_t jobs_delay_ms(const struct jobs *j, int32_t attempt); /* after it has failed */
const struct view_topic *jobs_topic(const struct cluster *c, const struct jobs *j); /* committed */
/* These two go by the view of any node, and return -1 if it knows none. The second may then have
 * sent FindCoordinator on the line. */
int jobs_leader(struct cluster *c, const struct jobs *j, int32_t partition);
int jobs_coordinator(struct cluster *c, const struct jobs *j, struct line *l);

/* ---- jobs_log.c: what is committed ---- */

void jobs_follow(struct cluster *c, struct jobs *j, struct sim_node *n);
int32_t job_number(struct slice value); /* negative: it is no job */
/* The same of a record over HTTP, a CloudEvent, or a bare value. */
int32_t job_number_of_item(struct cluster *c, const struct json_doc *doc, uint32_t item);
int64_t job_letter_offset(const struct wire_record *letter);

/* ---- jobs_check.c ---- */

/* A queue of the node that is taking a step. */
struct observation {
    struct cluster *c;
    struct sim_node *node;
    struct jobs *jobs; /* NULL: the queue is not one of theirs */
    const struct led_queue *queue;
    struct queue_request request;
};

struct observation observation_of(const struct queue *core);
/* This very step may have committed or removed records. */
void observation_read_logs(const struct observation *o);
/* Whether the queue may not know of the job's last reset or redrive. */
bool observation_is_in_doubt(const struct observation *o, const struct job *job);
bool observation_is_deposed(const struct observation *o); /* the partition has a newer leader */

void jobs_observe(struct cluster *c, struct jobs *j);
void jobs_observe_open(const struct queue_state *state, struct queue_time time);
void jobs_forget(const struct jobs *j);
struct job *job_at(struct jobs *j, int32_t partition, int64_t offset);
bool job_may_be_finished(const struct jobs *j, const struct job *job);
void job_violation(struct cluster *c, const struct jobs *j, const struct job *job,
                   const char *what);
/* A worker has received the job that `d` names, with this number as its value. */
void job_delivered(struct cluster *c, struct jobs *j, struct job_delivery *d, int32_t number);
/* Some jobs always fail, some are rejected, and the others fail now and then. */
enum queue_verdict job_draw_verdict(struct cluster *c, struct jobs *j,
                                    const struct job_delivery *d);
void job_decided(struct cluster *c, struct jobs *j, struct job_delivery *d,
                 enum queue_verdict verdict);
void job_confirmed(struct cluster *c, struct jobs *j, const struct job_delivery *d);
void jobs_check_finished(struct cluster *c, struct jobs *j, int32_t partition, int64_t below);

/* ---- jobs_manage.c: QueueManage, on the operator's line ---- */

void jobs_manage_ask(struct cluster *c, struct jobs *j);
void jobs_manage_heard(struct cluster *c, struct jobs *j,
                       const struct wire_queue_manage_response *response);

/* ---- jobs_operator.c ---- */

void jobs_operator_tick(struct cluster *c, struct jobs *j);

static inline bool jobs_are_being_reset(const struct jobs *j)
{
    return j->admin.task >= JOBS_RESET;
}

#endif
