/* The records that one webhook has taken from its queue, until each is acknowledged. The outbox
 * decides how many to take, which to send and when; its caller performs that. */
#ifndef WEBHOOK_OUTBOX_H
#define WEBHOOK_OUTBOX_H

#include "events/queue/receipt.h"
#include "webhook/history.h"
#include "webhook/pace.h"
#include "webhook/suspects.h"

#include <sys/queue.h>

enum {
    OUTBOX_LOCK_MS = 15000, /* a node that fails holds its records no longer than this */
    OUTBOX_RENEW_MS = 4000,
    OUTBOX_PREFETCH = 8, /* records that wait, for each that can be in flight */
    OUTBOX_WAITING_MAX = 2000,
    OUTBOX_SEEK_RECORDS = 32, /* taken at a time in search of a probe */
    OUTBOX_HELD_MAX = 10000,
    OUTBOX_NODE_REQUESTS_MAX = 4096, /* of all outboxes */
    OUTBOX_MAX_BYTES = 16 << 20,
    OUTBOX_BATCH_MAX_BYTES = 1 << 20, /* a single record may be larger */
    /* The delays of a record whose contract has none. */
    OUTBOX_DELAY_MIN_MS = 1000,
    OUTBOX_DELAY_MAX_MS = 300000,
};

struct outbox_record {
    struct receipt receipt;
    int attempt;     /* from 1 */
    int64_t age_ms;  /* when it was taken */
    int64_t lock_ms; /* when its lock was last renewed */
    struct webhook_message message;
    TAILQ_ENTRY(outbox_record) link;
};
TAILQ_HEAD(outbox_records, outbox_record);

struct outbox_request {
    struct outbox_records records;
    int records_n;
    struct webhook_message message;
    uint64_t epoch;
    int64_t started_ms;
    void *owner, *transfer; /* the caller's */
    LIST_ENTRY(outbox_request) link;
};

struct outbox {
    struct endpoint endpoint;
    struct pace pace;
    struct suspects suspects;
    struct webhook_history history;
    int32_t concurrency, batch_size;
    int32_t requests_max;             /* the concurrency, or less while the node is busy */
    bool has_delays, limits_attempts; /* of the contract; the caller keeps them current */
    bool keeps_pace; /* it does not adapt to a rate limit; the caller keeps it current */
    bool suspended;
    struct outbox_records waiting;
    LIST_HEAD(, outbox_request) requests;
    int32_t waiting_n, held_n, requests_n;
    int32_t inherited_n; /* requests of earlier outboxes, in flight; the caller keeps it current */
    size_t held_bytes;
    struct acknowledgement *ack; /* the caller sends them, and calls outbox_clear_acks */
    size_t acks_n, acks_cap;
    struct arena reasons;
};

void outbox_init(struct outbox *o, const struct webhook *w); /* it must not move afterwards */
void outbox_free(struct outbox *o);                          /* it must have no requests */
/* While it is suspended, it sends nothing and returns the records that wait. */
void outbox_suspend(struct outbox *o, bool suspended);
/* Limits the outbox by the requests that all `outboxes_n` outboxes of the node have in flight. */
void outbox_share(struct outbox *o, size_t node_requests_n, size_t outboxes_n);

int32_t outbox_wants(const struct outbox *o, int64_t now_ms); /* how many records to take now */
void outbox_add(struct outbox *o, struct outbox_record record, int64_t now_ms); /* takes it */
void outbox_skip(struct outbox *o, struct receipt receipt);   /* the filter does not select it */
void outbox_return(struct outbox *o, struct receipt receipt); /* without using an attempt */
/* Returns the partition's waiting records. Requests that have been formed go on. */
void outbox_return_partition(struct outbox *o, int32_t partition);

/* The next request to send, or NULL. It is valid until outbox_finish or outbox_abandon. */
struct outbox_request *outbox_next(struct outbox *o, const struct webhook *w, int64_t now_ms);
/* Whether a request that has not started yet still may. Otherwise abandon it. */
bool outbox_may_start(const struct outbox *o, const struct outbox_request *r);
/* `error` describes a response without a status. time_ms is the time of day. */
enum attempt_outcome outbox_finish(struct outbox *o, struct outbox_request *r,
                                   struct endpoint_response response, const char *error,
                                   int64_t now_ms, int64_t time_ms);
void outbox_abandon(struct outbox *o, struct outbox_request *r); /* it costs no attempt */

void outbox_renew(struct outbox *o, int64_t now_ms); /* call it about once a second */
void outbox_clear_acks(struct outbox *o);

/* Why a request was not delivered; "" if it was. */
void webhook_explain(int status, const char *error, char out[ATTEMPT_ERROR_SIZE]);

#endif
