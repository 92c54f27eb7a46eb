/* Finds transactions: by asking their coordinators, or the partitions that they hold up. Functions
 * return ERR_UNAVAILABLE when a retry may help (kafka_again). */
#ifndef COMMANDS_TRANSACTIONS_H
#define COMMANDS_TRANSACTIONS_H

#include "cli/tool.h"
#include "commands/client/kafka.h"

struct transaction {
    struct slice id, state;                      /* empty if no coordinator reports it */
    int64_t producer_id, started_ms, timeout_ms; /* -1: not known */
    int32_t epoch, coordinator;
    struct wire_describe_transactions_response_topic *topic;
    int32_t topics_n;
    /* Only when it was found through a partition. */
    int32_t partition, coordinator_epoch;
    int64_t start_offset;
};

struct transactions {
    struct kafka k;
    struct arena arena; /* owns what the items point to */
    struct transaction *item;
    size_t n, cap;
};

/* Returns 0, or an exit code after printing a message. Call transactions_close in either case. */
int transactions_open(struct transactions *t, const struct cli *c);
void transactions_close(struct transactions *t);
/* Prints the error, if any, and returns the exit code. */
int transactions_fail(int rc, const struct err *err);

/* Replaces the items with the open transactions of all coordinators, or with all transactional ids.
 */
int transactions_list(struct transactions *t, bool all, struct err *err);
/* Replaces the items with the transactions that are open in a topic; partition -1 means all. */
int transactions_in_topic(struct transactions *t, struct slice topic, int32_t partition,
                          struct err *err);
/* ERR_NOT_FOUND: the transactional id does not exist. */
int transactions_describe(struct transactions *t, struct slice id, struct transaction *out,
                          struct err *err);

/* Writes the members of a JSON object. */
void transaction_write(const struct transaction *x, struct json_writer *w);

#endif
