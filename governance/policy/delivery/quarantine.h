/* The topic that receives rejected records in quarantine mode, and the headers that are appended
 * to each record's own. Shared by the code that writes these records, creates the topic and
 * redrives them. */
#ifndef POLICY_QUARANTINE_H
#define POLICY_QUARANTINE_H

#include "base/slice.h"

#define QUARANTINE_SUFFIX ".quarantine"
#define QUARANTINE_RENAME_ADVICE                                                                   \
    "give the topic another name (in Kafka Connect, with a RegexRouter)"

/* Redrive uses producer IDs at or above this value, which the cluster never assigns. */
#define QUARANTINE_PRODUCER_ID (1LL << 62)

/* The headers of a record that a redrive has corrected. The first is SOURCE/PARTITION/OFFSET. */
#define REDRIVE_ORIGINAL_HEADER     "writ-original"
#define REDRIVE_CORRECTED_BY_HEADER "writ-corrected-by"

/* X(symbol, "name", "description"), in the order of the headers in a record */
#define QUARANTINE_HEADERS_LIST(X)                                                                 \
    X(CODE, "writ-code", "the verdict code, as in the ledger: payload.invalid")                    \
    X(PATH, "writ-path", "the location in the record, such as /total; empty for the whole record") \
    X(RULE, "writ-rule", "the contract rule that failed")                                          \
    X(DETAIL, "writ-detail", "in words")                                                           \
    X(TOPIC, "writ-topic", "the original topic")                                                   \
    X(PARTITION, "writ-partition", "the original partition")                                       \
    X(CONTRACT, "writ-contract", "the version of the contract that was violated")                  \
    X(TIME, "writ-time", "when the record arrived")                                                \
    X(PRINCIPAL, "writ-principal", "the sender's principal")                                       \
    X(CLIENT, "writ-client", "the client's id")

enum quarantine_header {
#define X(sym, name, about) QUARANTINE_##sym,
    QUARANTINE_HEADERS_LIST(X)
#undef X
        QUARANTINE_HEADERS
};

/* On a compacted topic or one of changes, one more header follows: the offset that the record would
 * have had. Release 0.2.0 cannot redrive a record that has it. */
#define QUARANTINE_OFFSET_HEADER "writ-offset"

/* A redrive appends this header to a record that is to return to the quarantine unchanged. It is
 * never stored. A node of release 0.3.0 rejects the batch. */
#define QUARANTINE_KEEP_HEADER "writ-keep"

extern const char *const quarantine_header_name[QUARANTINE_HEADERS];

/* Is this the name of a quarantine topic? If so, *of receives the name of the original topic. */
bool quarantine_name(struct slice topic, struct slice *of);

#endif
