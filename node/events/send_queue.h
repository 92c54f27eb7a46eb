/* The records that one caller sends to one partition, from any number of requests. They share
 * batches, of which one is in flight at a time, so that they are stored in order. When the broker
 * lists records of a batch that it has not stored, these get their outcome and the others are sent
 * again. */
#ifndef EVENTS_SEND_QUEUE_H
#define EVENTS_SEND_QUEUE_H

#include "events/send.h"
#include "wire/message.h"

enum { SEND_BATCH_MAX_BYTES = 1 << 20 }; /* unless it has only one record */

/* Zero-initialize. */
struct send_queue {
    struct send_record *first, *last;
    struct send_record *
        *flight; /* owned; the records of the batch in flight, which are not queued */
    size_t flight_n, flight_cap;
    size_t flight_bytes;
    size_t resend_n;    /* the next batch is taken from so many records at the front; 0: any */
    size_t split_bytes; /* the size limit after a batch was too large; 0: none */
};

void send_queue_add(struct send_queue *q, struct send_record *r);
void send_queue_free(struct send_queue *q);

/* The following functions prepend each request whose last record they complete to *done. */

/* Appends the next batch to *out, and returns false if there is none. No batch may be in flight.
 * max_bytes is the topic's limit. */
bool send_queue_next(struct send_queue *q, size_t max_bytes, struct bytes *out,
                     struct send_request **done);
/* Applies the broker's final response to the batch in flight. */
void send_queue_response(struct send_queue *q,
                         const struct wire_produce_response_partition *response, bool in_doubt,
                         struct send_request **done);
/* Fails the batch in flight and all records behind it, so that none overtakes a failed one. A
 * response that arrives for that batch afterwards completes no record of it. */
void send_queue_fail(struct send_queue *q, const struct send_problem *problem, bool in_doubt,
                     struct send_request **done);

/* For a queue of SEND_UNCONVERTED records: describes the flight_n records in flight. */
void send_queue_verdicts(const struct send_queue *q, struct wire_produce_outcome *out);
/* Completes these records, whether or not the ledger has received them. */
void send_queue_reported(struct send_queue *q, struct send_request **done);

#endif
