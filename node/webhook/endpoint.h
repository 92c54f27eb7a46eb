/* Decides from a webhook's responses whether single records fail or the whole endpoint is down.
 * A record that fails uses one of its attempts. An endpoint that is down is paused and probed with
 * one request at a time, and its records lose no attempts.
 *
 * A long run of bad records looks like an endpoint that is down. Successive probes therefore skip
 * more and more records. If one succeeds, the skipped records may be at fault, so some further
 * failures are tolerated before the next pause. That ends when the request that began the pause
 * is accepted, because the endpoint was at fault then. */
#ifndef WEBHOOK_ENDPOINT_H
#define WEBHOOK_ENDPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    /* An endpoint is down if this many different requests fail without a success in between. */
    ENDPOINT_UNAVAILABLE_RUN = 3, /* by a timeout, a broken connection, 502, 503 or 504 */
    ENDPOINT_FAILURE_RUN = 25,    /* in any way that need not be due to the record */
    ENDPOINT_PROBE_MIN_MS = 250,
    ENDPOINT_PROBE_MAX_MS = 10000,
    ENDPOINT_RETRY_AFTER_MAX_MS = 24 * 3600 * 1000,
    /* After a pause this long, probes with a status such as 500 count as attempts again. */
    ENDPOINT_LONG_PAUSE_MS = 300000,
    ENDPOINT_SKIP_GROWTH = 4,
    ENDPOINT_SKIP_MAX = 16384, /* records before one probe */
    ENDPOINT_SKIP_MAX_BYTES = 64 << 20,
    /* The first tolerance is small, because an endpoint that has recovered often fails again. */
    ENDPOINT_TOLERANCE_FIRST = 16,
    ENDPOINT_TOLERANCE_GROWTH = 4,
    ENDPOINT_TOLERANCE_MS = 600000, /* it ends after this long without a failure */
};

struct endpoint_response {
    bool connected;
    int status; /* 0: none */
    int64_t retry_after_ms;
};

enum endpoint_state { ENDPOINT_ACTIVE, ENDPOINT_PAUSED, ENDPOINT_GONE };

struct endpoint_tolerance {
    int32_t granted, left; /* failures that do not count towards a pause */
    int64_t failed_ms;
    uint64_t suspect; /* the key of the request that began the last pause */
};

/* Zero-initialize it. */
struct endpoint {
    enum endpoint_state state;
    uint64_t epoch; /* rises when earlier requests no longer say anything about the state */
    int64_t paused_ms, probe_ms, backoff_ms;
    uint64_t failed[ENDPOINT_FAILURE_RUN]; /* the keys of the current run */
    size_t failed_n, unavailable_n;
    int32_t skip, skipped; /* records before the next probe: planned, and so far */
    size_t skipped_bytes;
    int32_t next_skip_min;
    bool blames_records; /* the last probe may have failed because of its record */
    struct endpoint_tolerance tolerance;
};

enum attempt_outcome { ATTEMPT_DELIVERED, ATTEMPT_FAILED, ATTEMPT_POSTPONED };

struct endpoint_decision {
    enum attempt_outcome outcome;
    int64_t delay_ms; /* the least time before the records are sent again */
};

/* `epoch` is the endpoint's when the request began; `key` is equal for retries of a request. */
struct endpoint_decision endpoint_note(struct endpoint *e, uint64_t epoch, uint64_t key,
                                       struct endpoint_response r, int64_t now_ms);
void endpoint_resume(struct endpoint *e);
/* Continues the pause of a Retry-After that was received earlier, perhaps by another node. */
void endpoint_hold(struct endpoint *e, int64_t wait_ms, int64_t now_ms);

/* How many more records to skip before the next probe. The probe does not wait for that. */
int32_t endpoint_records_to_skip(const struct endpoint *e, int64_t now_ms);
/* Whether there is still time and reason to look for a probe that has not failed. */
bool endpoint_seeks_probe(const struct endpoint *e, int64_t now_ms);
/* Counts a skipped record, and returns the delay that keeps it away from the probe. */
int64_t endpoint_skip(struct endpoint *e, size_t bytes, int64_t now_ms);

#endif
