/* The gateway's client for queues, which the HTTP routes and webhooks share. It takes records of a
 * topic from all its leaders and acknowledges them, without a session: a record belongs to the
 * holder named in the result until its lock expires.
 *
 * A callback runs exactly once unless its request is cancelled, and never before the function that
 * starts the request has returned. */
#ifndef EVENTS_QUEUE_CLIENT_H
#define EVENTS_QUEUE_CLIENT_H

#include "events/client/client.h"
#include "events/item.h"
#include "events/queue/receipt.h"
#include "wire/queue_take.h"

/* ---- Taking (take.c) ---- */

struct take;

/* Everything is copied. Aborted records are never taken. */
struct take_request {
    const struct caller *caller;
    struct topic_id topic;
    struct slice group; /* at most READ_GROUP_MAX_BYTES */
    int32_t max_records, max_bytes;
    int64_t wait_ms;   /* for the first record */
    int32_t lock_ms;   /* 0: the group's setting */
    int64_t start;     /* where a new group begins */
    bool ordered;      /* by key */
    bool keeps_trying; /* attempts are not limited */
    bool as_uncleared; /* personal data is masked even if the caller is cleared */
};

/* Valid during the callback. Without records, it may describe a failure. */
struct take_result {
    enum call_status status;
    int16_t error;   /* with CALL_OK: a Kafka error that is not temporary, or 0 */
    const char *why; /* NULL: success */
    struct receipt_holder holder;
    int32_t lock_ms;
    /* One for each partition with records, which have their `deliveries`. The callback may keep a
     * chunk by setting its element to NULL, and then calls chunk_free. */
    struct chunk **chunk;
    size_t chunks_n, records_n;
};

typedef void take_done(void *arg, const struct take_result *result);

struct take *gateway_take_records(struct gateway *g, const struct take_request *request,
                                  take_done *done, void *arg);
/* The callback does not run. Records that were taken are returned without counting an attempt. */
void gateway_take_cancel(struct take *take);

/* Decodes the topic's records by the current view, until control returns to the loop. NULL: the
 * topic does not exist. */
struct item_decoder *gateway_queue_decoder(struct gateway *g, const struct topic_id *topic);

/* ---- Acknowledging (acknowledge.c) ---- */

/* Valid during the callback. */
struct acknowledge_result {
    /* One for each acknowledgement. 0: it is replicated and synced. INVALID_RECORD_STATE: the
     * holder does not have the record. If call_error_is_temporary, the outcome is unknown. */
    const int16_t *error;
    size_t n;
    bool revoked;    /* the caller's credential is no longer valid */
    int32_t lock_ms; /* the default duration of a renewed lock */
};

typedef void acknowledge_done(void *arg, const struct acknowledge_result *result);

/* Makes one attempt at each leader. Everything is copied; n > 0; `done` may be NULL. It cannot be
 * cancelled. */
void gateway_acknowledge(struct gateway *g, const struct caller *caller,
                         const struct topic_id *topic, struct slice group,
                         const struct acknowledgement *item, size_t n, acknowledge_done *done,
                         void *arg);

#endif
