/* The headers by which records that were sent over HTTP are deduplicated. */
#ifndef POLICY_ONCE_HEADERS_H
#define POLICY_ONCE_HEADERS_H

/* Identifies a record of a request that has an Idempotency-Key (wire/outcome.h). */
#define IDEMPOTENCY_HEADER "writ-idempotency"

/* A converted record has the checksums of its JSON and of its stored bytes in this header, as
 * "SOURCE/STORED" in decimal (wire/once_checksum.h). Release 0.7.0 stored only the first. */
#define ONCE_CHECKSUM_HEADER "writ-once-checksum"

#endif
