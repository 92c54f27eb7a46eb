/* Reads and writes the record batches of one partition for the command line. Each call makes one
 * attempt at the partition's leader. After ERR_UNAVAILABLE, kafka_again decides whether to
 * retry. */
#ifndef KAFKACLIENT_RECORDS_H
#define KAFKACLIENT_RECORDS_H

#include "commands/client/kafka.h"
#include "wire/aborted.h"
#include "wire/append.h"
#include "wire/batch.h"

enum {
    RECORDS_FETCH_BYTES = 8 << 20, /* per response, unless a single batch is larger */
    RECORDS_WANTED_MAX = 32,       /* partitions in one call of records_fetch_many */
};

/* Returns whole batches, starting with the one that holds `offset`, valid until the next call.
 * The result is empty if nothing arrived for half a second; if the leader has the offset and is
 * still downloading or repairing it, that is ERR_UNAVAILABLE. ERR_LIMIT: the offset is not in the
 * log. */
int records_fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                  struct slice *records, struct err *err);

/* Like records_fetch with isolation.level=read_committed. Also returns the aborted transactions.
 * Here and in the next function, an empty result is never an error. */
int records_fetch_committed(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                            const struct wire_fetch_response_partition **got, struct err *err);

/* Like records_fetch, with at most `max_bytes` or one batch. *got is set if the node responded. */
int records_fetch_up_to(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                        int32_t max_bytes, const struct wire_fetch_response_partition **got,
                        struct err *err);

struct records_wanted {
    struct slice topic;
    int32_t partition, max_bytes;
    int64_t offset;
    const struct wire_fetch_response_partition *got; /* the result; valid until the next call */
    bool wants_blank;                                /* see kafka.accepts_blank */
};

/* One Fetch for several partitions of one leader. It returns as soon as any has records or an
 * error.
 */
int records_fetch_many(struct kafka *k, int32_t node, bool committed, struct records_wanted *wanted,
                       size_t n, struct err *err);
/* The result of the functions above for one such partition. Sets k->purged_offset. */
int records_result(struct kafka *k, const struct wire_fetch_response_partition *got,
                   struct slice topic, int64_t offset, struct err *err);

/* Is an open transaction holding back the records from `offset` on? */
bool records_are_undecided(const struct wire_fetch_response_partition *got, int64_t offset);

/* Returns the first offset at or after that time, or the end offset if there is none. */
int records_offset_at(struct kafka *k, struct slice topic, int32_t partition, int64_t time_ms,
                      int64_t *offset, struct err *err);

/* Writes one batch as any client does. On rejection, returns ERR_CONFLICT with the node's message.
 */
int records_produce(struct kafka *k, struct slice topic, int32_t partition, struct slice batch,
                    struct err *err);

/* Writes one batch of a redrive, or one or more batches of a restore, which keep their offsets. On
 * rejection, returns ERR_CONFLICT with the node's message. *response is NULL if there is none, and
 * is valid until the next call. */
int records_append(struct kafka *k, enum wire_append_purpose purpose, struct slice topic,
                   int32_t partition, struct slice batches,
                   const struct wire_append_response **response, struct err *err);
/* The same for a request with further fields. It sets the timeout. */
int records_append_request(struct kafka *k, struct wire_append_request req,
                           const struct wire_append_response **response, struct err *err);

/* Raises the partition's log start to the offset. */
int records_delete(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                   struct err *err);

/* Returns ERR_DENIED, and names the Grant that is missing. */
int records_need_clearance(struct slice topic, struct err *err);
/* Like kafka_error, for one partition of a Fetch. It names the Grant if clearance is missing. */
int records_error(const struct wire_fetch_response_partition *got, struct slice topic,
                  struct err *err);

#endif
