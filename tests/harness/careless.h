/* A careless client runs one job after another, each with a new transactional ID, group and
 * idempotent producer. A careful one, at another address, runs a few. Invariants 260 and 261. */
#ifndef HARNESS_CARELESS_H
#define HARNESS_CARELESS_H

#include "harness/exact.h"
#include "harness/tagged.h"

#define CARELESS_HOST "10.0.0.2"

enum { CARELESS_RUNNERS = 3 };

enum run_step {
    RUN_NEW_ID,
    RUN_ADD_PARTITION,
    RUN_END_TRANSACTION,
    RUN_NEW_GROUP,
    RUN_PRODUCER_ID,
    RUN_NEW_PRODUCER,
    /* These look at what an earlier job has left. */
    RUN_END_AGAIN,
    RUN_FETCH_OFFSET,
    RUN_PRODUCE_AGAIN,
    RUN_STEPS
};

/* One run of a job. Its number is its record's tag and its committed offset. */
struct job_run {
    bool is_careless;
    bool has_lost; /* a request, which may still arrive */
    bool has_done[RUN_STEPS];
    int64_t transactional_producer, idempotent_producer, time_ms;
    int16_t epoch;
};

struct job_runner {
    struct line line; /* the first member */
    struct careless *play;
    bool is_careless;
    int32_t run;        /* 0: none */
    enum run_step step; /* RUN_STEPS: the job has ended */
    int coordinator;    /* of this step; -1: unknown */
};

struct careless {
    struct tagged_topic log;
    struct job_run run[TAGS_MAX];
    struct job_runner runner[CARELESS_RUNNERS + 1]; /* the last is the careful one */
    unsigned accepted[RUN_STEPS];                   /* of the careless client */
    unsigned refused_in_a_row[RUN_STEPS];           /* likewise, since all faults have ended */
    unsigned careful_jobs;                          /* that have ended */
};

/* careless_jobs.c */
void job_runners_open(struct careless *play);
void job_runner_tick(struct cluster *c, struct job_runner *r, bool may_begin);

#endif
