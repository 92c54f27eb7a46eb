/* Where refused records go in mode quarantine, and what is said of each: headers behind its own.
 * Known to who writes them, who makes the topic, and who takes them back. */
#ifndef POLICY_QUARANTINE_H
#define POLICY_QUARANTINE_H

#include "base/slice.h"

#define QUARANTINE_SUFFIX ".quarantine"

/* Who puts records back has such a producer id, or a higher one; the cluster gives none of them. */
#define QUARANTINE_PRODUCER_ID (1LL << 62)

/* X(symbol, "name", "what it says") in the order in which they stand */
#define QUARANTINE_HEADERS_LIST(X)                                                                 \
    X(CODE, "writ-code", "why, as in the ledger: payload.invalid")                                 \
    X(PATH, "writ-path", "the place in the record: /total; empty: the record as a whole")          \
    X(RULE, "writ-rule", "the rule of the contract")                                               \
    X(DETAIL, "writ-detail", "in words")                                                           \
    X(TOPIC, "writ-topic", "where it was sent to")                                                 \
    X(PARTITION, "writ-partition", "the partition there")                                          \
    X(CONTRACT, "writ-contract", "the version of the contract that it broke")                      \
    X(TIME, "writ-time", "when it came")                                                           \
    X(PRINCIPAL, "writ-principal", "who sent it")                                                  \
    X(CLIENT, "writ-client", "the client's id")

enum quarantine_header {
#define X(sym, name, about) QUARANTINE_##sym,
    QUARANTINE_HEADERS_LIST(X)
#undef X
        QUARANTINE_HEADERS
};

extern const char *const quarantine_header_name[QUARANTINE_HEADERS];

/* Is it the name of some topic's quarantine? *of: that topic's name. */
bool quarantine_name(struct slice topic, struct slice *of);

#endif
