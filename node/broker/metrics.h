/* What the broker counts. Plain numbers of one thread; broker_metrics reports them. */
#ifndef BROKER_METRICS_H
#define BROKER_METRICS_H

#include "base/metrics.h"
#include "policy/verdict.h"
#include "wire/api.h"

/* Log-linear: two buckets for each power of two, in milliseconds (the step's clock). */
enum { METRIC_BUCKETS = 36 };
struct metric_histogram {
    uint64_t bucket[METRIC_BUCKETS + 1]; /* the last one: above all bounds */
    uint64_t count;
    uint64_t sum_ms;
};
void metric_observe(struct metric_histogram *h, int64_t ms);
int64_t metric_bound_ms(size_t bucket); /* inclusive upper bound */
void metric_add_latency(struct metric_set *out, const struct metric_histogram *h,
                        const struct slice *label);

struct api_counters {
    uint64_t requests;
    uint64_t refused;                /* could not be decoded, or of a version that is not served */
    struct metric_histogram latency; /* arrival to answer */
};

struct topic_counters {
    uint64_t batches_in, records_in, bytes_in;
    uint64_t fetched_bytes;
    uint64_t withheld;   /* records that could not be masked, each time that they were read */
    uint64_t duplicates; /* batches answered from memory */
    uint64_t repeats;    /* records whose id was stored already */
    uint64_t neighbours; /* valid records that were rejected with their batch */
    uint64_t misplaced;  /* records stored in another partition than that of their key */
    uint64_t verdict[VERDICT_CODE_COUNT]; /* records; accepted ones included */
    uint64_t shadow[VERDICT_CODE_COUNT];  /* records that were stored although they broke it */
    uint64_t quarantined[VERDICT_CODE_COUNT];
};

enum { METRIC_ERRORS = 128 };
struct metrics {
    struct api_counters api[WIRE_API_SLOTS];
    uint64_t produce_error[METRIC_ERRORS]; /* answers by Kafka error code */
    uint64_t fetch_error[METRIC_ERRORS];
    uint64_t conns_opened, conns_closed, conns_refused;
    uint64_t throttled, throttled_ms; /* pauses of clients that had used up their quota */
    uint64_t logins, logins_failed;
    uint64_t bytes_in, bytes_out;
    uint64_t judged_batches, judged_again;
    uint64_t long_polls;
    uint64_t fetch_partitions, sessions_declined; /* fetch sessions for which there was no room */
    uint64_t sent_on; /* partitions whose consumer was told to read from another replica */
    uint64_t follower_bytes_out; /* batches served to consumers as a follower */
    uint64_t corrupt_ranges;
    uint64_t isr_proposals;       /* changes of an ISR asked of the catalogue */
    uint64_t replica_bytes_in;    /* batches appended as a follower */
    uint64_t replica_bytes_out;   /* batches served to followers */
    uint64_t replica_requests;    /* Fetches sent to leaders */
    uint64_t replica_failures;    /* connections to leaders that broke or were given up */
    uint64_t replica_errors;      /* partitions that a leader answered with an error */
    uint64_t truncations;         /* of a follower's log, where it had parted from its leader's */
    uint64_t truncated_committed; /* of those, below the high watermark known here */
    uint64_t outdated_leaders;    /* elections despite a lack of acknowledged records */
    uint64_t lease_refusals;      /* governed batches refused because the lease had lapsed */
    struct metric_histogram group_load; /* leadership of a partition of groups to serving them */
    uint64_t group_failures;
    uint64_t rebuilt_batches; /* read at start for producer state and replay memory */
};

#endif
