/* Appending batches to partitions that this node leads. This is the only way in which records of
 * a client, a redrive, a restore or a quarantine reach a log, and it knows nothing of the request
 * or the connection that brought them.
 *
 *     append_begin(a, n);                       after filling in the first group of fields
 *     append_add(b, &a->part[i], p, records);   or append_fail, once for each of the n parts
 *     append_release(b, a);
 *
 * An append cannot be cancelled. `done` is called exactly once, possibly from append_release, when
 * every part has its result. */
#ifndef BROKER_PARTITIONS_APPEND_H
#define BROKER_PARTITIONS_APPEND_H

#include "broker/append_origin.h"
#include "broker/state.h"

struct partition;
struct produce_part;

/* For APPEND_QUARANTINE: the partition that rejected the records. */
struct append_source {
    int32_t partition, leader_epoch; /* leader_epoch -1: not checked */
    int64_t transaction;             /* its number; -1: none */
    bool is_queue;                   /* the records are a queue's dead letters */
};

/* For APPEND_LINK and APPEND_STANDBY, as in the request Append. */
struct append_link {
    int64_t session, start_offset;
    bool opens_session;
    int64_t term;
    struct slice arrivals; /* also for APPEND_RESTORE; borrowed from the request */
};

/* For a redrive, as in the request Append (redrive/conditions.h). */
struct append_redrive {
    int64_t serial; /* of the source's state with the sender's claim; 0: it has none */
    int32_t source_partition;
    bool is_selection; /* if a record is rejected, none is stored or returned to the source */
    bool corrects;
    bool is_compared; /* the sender has compared the keys with the records below: */
    int64_t compared_end;
};

/* Client libraries that need a rejection in a form of their own (rejected.h). */
enum append_library {
    APPEND_LIBRARY_OTHER,
    APPEND_LIBRARY_JAVA,    /* gives a batch's valid records no reason, but logs retriable errors */
    APPEND_LIBRARY_STOPS,   /* its idempotent producer treats INVALID_RECORD as fatal */
    APPEND_LIBRARY_RDKAFKA, /* ignores a list of errors that has only one entry */
};

/* Everything here is borrowed, and must remain valid until `done`. */
struct append {
    enum append_origin origin;
    bool moves;          /* with APPEND_REDRIVE: see admit_job */
    struct buf *buf;     /* holds the batches, whose headers are patched in place */
    struct arena *arena; /* for the parts and their results */
    struct slice principal, client_id;
    struct holder *holder;         /* NULL: the cluster itself */
    struct slice transactional_id; /* NULL: none */
    uint64_t payer;                /* the sender's connection, which pays for validation; 0: none */
    int16_t acks;                  /* 0, 1 or -1 (all) */
    bool forbids_zstd;             /* the sender predates KIP-110 */
    int32_t timeout_ms;            /* how long an appended batch waits for other replicas */
    uint64_t catalogue_version;    /* by which the sender has encoded the records; 0: unknown */
    bool lists_outcomes;           /* the result describes each record (outcomes.h) */
    const struct wire_produce_outcome *unconverted; /* records that the sender has found invalid */
    int32_t unconverted_n;
    enum append_library library;
    bool can_split; /* the library halves a batch that gets MESSAGE_TOO_LARGE, and loses nothing */
    bool rejects_reused; /* the library reports a record with a reused ID (once/reused.h) */
    struct append_source source;
    struct append_link link;
    struct append_redrive redrive;
    void (*done)(struct broker *b, struct append *a);

    struct produce_part *part; /* with the results (produce.h) */
    uint32_t parts_n;
    uint32_t holds; /* unfinished parts, and other reasons not to call `done` yet */
    struct broker_timer timer;
};

void append_begin(struct append *a, uint32_t parts_n);
void append_add(struct broker *b, struct produce_part *part, struct partition *p,
                struct slice records);
/* Completes a part that has no partition. `message` is NULL, or outlives the append. */
void append_fail(struct broker *b, struct produce_part *part, int16_t error, const char *message);

static inline void append_release(struct broker *b, struct append *a)
{
    if (--a->holds > 0)
        return;
    broker_timer_stop(b, &a->timer);
    a->done(b, a);
}

#endif
