/* The gateway's asynchronous Kafka client. It sends requests to any broker of the cluster on behalf
 * of an HTTP caller, so that the broker applies that caller's permissions and quotas.
 *
 * The callback of a call runs exactly once unless the call is cancelled, and never before the
 * function that starts the call has returned. At shutdown, calls fail with CALL_STOPPING. */
#ifndef EVENTS_CLIENT_CLIENT_H
#define EVENTS_CLIENT_CLIENT_H

#include "base/buf.h"
#include "events/loop/loop.h"
#include "wire/api.h"
#include "wire/error.h"
#include "wire/message.h"

/* The client ID that quotas and the rejection ledger see. */
#define GATEWAY_CLIENT_ID "writ-http"

struct exchange;
struct gateway_call;

enum call_status {
    CALL_OK,          /* there is a response, which may contain Kafka errors */
    CALL_UNAVAILABLE, /* no leader, no connection, or no response in time */
    CALL_REVOKED,     /* the caller's credential is no longer valid */
    CALL_NO_TOPIC,    /* the topic or the partition does not exist */
    CALL_BUSY,        /* too much is queued for brokers */
    CALL_STOPPING,
};

/* Valid during the callback. */
struct call_result {
    enum call_status status;
    const char *why;      /* unless CALL_OK: a sentence for the client */
    const void *response; /* CALL_OK: struct wire_..._response */
    struct buf *frame;    /* what its slices point into; take a reference to keep them */
    int32_t node;         /* the last one that was tried; -1: none */
    bool in_doubt; /* an attempt was sent and got no response, so it may have been executed */
};

typedef void call_done(void *arg, const struct call_result *result);

/* Everything is copied or encoded by gateway_call. */
struct call_request {
    const struct caller *caller;
    /* The broker is the leader of this partition in the view at each attempt, or `node` if `topic`
     * is NULL. */
    const struct topic_id *topic;
    int32_t partition;
    int32_t node;
    int16_t api_key, version;
    const void *body;   /* struct wire_..._request */
    int64_t timeout_ms; /* for all attempts together; 0: 30 s */
    /* The broker may hold the request (Fetch with max_wait_ms, or whatever waits for the tier), so
     * it gets its own connection. */
    bool waits;
    /* If set, the request is sent again after a failed connection and after each response for which
     * this returns true, until the timeout. NULL: there is one attempt. */
    bool (*should_retry)(void *arg, const void *response);
};

/* The result identifies the call until its callback begins. */
struct gateway_call *gateway_call(struct gateway *g, const struct call_request *request,
                                  call_done *done, void *arg);
void gateway_call_cancel(struct gateway_call *call); /* the callback does not run */

/* Whether a Kafka error is temporary: a leader change, too few replicas, a loading coordinator. */
bool call_error_is_temporary(int16_t error);
/* Finishes the exchange with the problem for a status other than CALL_OK. */
void exchange_call_failed(struct exchange *x, const struct call_result *result);

/* ---- Producing ---- */

/* Valid during the callback. */
struct produce_result {
    /* in_doubt: the batch is not acknowledged but may be stored. It is false after success. */
    struct call_result call;
    /* CALL_OK: the broker's last response, with error_code, base_offset and record_errors. */
    const struct wire_produce_response_partition *partition;
};

typedef void produce_done(void *arg, const struct produce_result *result);

/* Appends one record batch with acks=all, and takes *batch. It follows leader changes and retries
 * temporary errors until the timeout (0: 30 s). A batch without a producer ID gets the gateway's
 * ID, sequence number and a new CRC, so that no retry stores it twice; any other batch is sent
 * unchanged. Concurrent batches may be stored in any order. It cannot be cancelled. Only for the
 * first loop. */
void gateway_produce(struct gateway *g, const struct caller *caller, const struct topic_id *topic,
                     int32_t partition, struct bytes *batch, int64_t timeout_ms, produce_done *done,
                     void *arg);

/* Appends bytes that are equal for two callers exactly if brokers treat them alike, so that their
 * records may share a batch. */
void gateway_caller_key(const struct caller *caller, struct bytes *out);

#endif
