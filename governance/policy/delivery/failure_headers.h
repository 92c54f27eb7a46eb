/* The headers in which frameworks, such as Spring, Kafka Connect and Kafka Streams, describe a
 * record that has failed. They stand in for the headers writ-retry-reason and writ-retry-origin
 * (retry.h). One table in failure_headers.c has all their names. */
#ifndef POLICY_FAILURE_HEADERS_H
#define POLICY_FAILURE_HEADERS_H

#include "policy/delivery/retry.h"

struct failure_origin {
    struct slice topic;
    int64_t partition, offset; /* -1: unknown */
};

/* Zero-initialize it, and set `topic`. It borrows from the headers. */
struct failure {
    struct slice topic; /* the topic whose retry or dead-letter topic receives the record */
    struct slice type, cause, message;
    struct failure_origin reading, origin;
};

/* Is it a header that these frameworks add to a failed record? */
bool failure_header_is_known(struct slice name);
/* May its value repeat the record's contents? */
bool failure_header_may_quote(struct slice name);
/* Is its value the name of the topic from which the record was read? */
bool failure_header_names_origin(struct slice name);
/* Is it one in which Spring keeps the attempts and the delay, and does it hold only a number? */
bool failure_header_is_progress(struct slice name, struct slice value);

/* Call it for each header, in the record's order. The last exception applies. The last origin in
 * f->topic applies or, without one, the first origin. */
void failure_read_header(struct failure *f, struct slice name, struct slice value);
void failure_forget_exception(struct failure *f);

/* Both write to `room`, and return SLICE_NULL if the headers did not say. The reason may be up to
 * one character longer than its limit, so that the caller can cut it at a character boundary. */
enum { FAILURE_REASON_SIZE = LADDER_REASON_MAX_BYTES + 4 };
struct slice failure_reason(const struct failure *f, char room[FAILURE_REASON_SIZE]);
struct slice failure_origin(const struct failure *f, char room[LADDER_ORIGIN_MAX_BYTES]);

#endif
