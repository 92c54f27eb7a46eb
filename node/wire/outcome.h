/* Writ's extension of Produce for producers that need an outcome for each record, such as the HTTP
 * gateway. With `lists_outcomes`, a batch is stored whole or not at all, so that a record's offset
 * is the base offset plus its index. The response lists the records that were not simply stored.
 * If the batch failed, the producer removes the listed records and sends the others again. */
#ifndef WIRE_OUTCOME_H
#define WIRE_OUTCOME_H

enum { WIRE_OUTCOME_RECORDS_MAX = 1000 }; /* the extension is ignored for a larger batch */

enum wire_outcome_kind {
    WIRE_OUTCOME_REJECTED,    /* with a verdict */
    WIRE_OUTCOME_QUARANTINED, /* with a verdict; it is in the quarantine, not in the topic */
    WIRE_OUTCOME_SHADOW,      /* with a verdict; it is stored nevertheless */
    WIRE_OUTCOME_DUPLICATE,   /* by `once` or its signature; offset -1: in another partition */
    WIRE_OUTCOME_REPEATED,    /* by its idempotency key; offset -1: it was quarantined */
    WIRE_OUTCOME_KEY_REUSED,  /* its idempotency key was used for a different request */
    WIRE_OUTCOME_LATER,       /* it duplicates an earlier record of the batch: send it afterwards */
};

/* The value of the header writ-idempotency is the base64url form of a hash that identifies the
 * record, followed by a checksum of the request. */
enum { WIRE_IDEMPOTENCY_ID_BYTES = 12, WIRE_IDEMPOTENCY_BYTES = 16 };

/* Marks a record in which key_field has found no key, and holds that pointer. In the mode
 * quarantine, such a record is treated as if the contract required a key. */
#define WIRE_KEY_FIELD_HEADER "writ-key-field"

#endif
