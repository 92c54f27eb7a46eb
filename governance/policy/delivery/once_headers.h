/* The headers by which records that were sent over HTTP are deduplicated. */
#ifndef POLICY_ONCE_HEADERS_H
#define POLICY_ONCE_HEADERS_H

/* Identifies a record of a request that has an Idempotency-Key (wire/outcome.h). */
#define IDEMPOTENCY_HEADER "writ-idempotency"

/* A converted record has the checksum of its JSON in this header, in decimal, because a new schema
 * converts the same JSON to other bytes (wire/once_checksum.h). */
#define ONCE_CHECKSUM_HEADER "writ-once-checksum"

#endif
