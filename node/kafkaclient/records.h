/* Record batches of one partition, read and written by an operator. Each call asks the partition's
 * leader once; after an ERR_UNAVAILABLE kafka_again says whether to try again. */
#ifndef KAFKACLIENT_RECORDS_H
#define KAFKACLIENT_RECORDS_H

#include "kafkaclient/kafka.h"
#include "wire/batch.h"

enum { RECORDS_FETCH_BYTES = 8 << 20 }; /* in one answer, or a single batch that is larger */

/* Whole batches from the one that holds `offset` on; valid until the next call. None: nothing came
 * for half a second. ERR_LIMIT: the log does not have it (any more). */
int records_fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                  struct slice *records, struct err *err);

/* The same of what is decided (isolation.level=read_committed), with the transactions that were
 * aborted among it. */
int records_fetch_committed(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                            const struct wire_fetch_response_partition **got, struct err *err);

/* Those transactions, each until its marker has been passed. Zeroed to begin with. */
struct records_aborted {
    struct wire_fetch_response_aborted_transaction *item; /* owned */
    int32_t n;
};
void records_aborted_take(struct records_aborted *a,
                          const struct wire_fetch_response_partition *got);
/* For each batch of that answer, in order: is it a marker, or of one of them? */
bool records_are_void(struct records_aborted *a, const struct wire_batch *b);
void records_aborted_free(struct records_aborted *a);
/* Does a transaction that is open keep back what follows from `offset` on? */
bool records_are_undecided(const struct wire_fetch_response_partition *got, int64_t offset);

/* The first offset of that time or later; that of the next record when there is none. */
int records_offset_at(struct kafka *k, struct slice topic, int32_t partition, int64_t time_ms,
                      int64_t *offset, struct err *err);

/* One batch as a client would send it, judged by the topic's contract; while a backup is being
 * restored one or more that keep their offsets. ERR_CONFLICT: refused, with the node's words.
 * `answer` (NULL: not wanted) then names the records; valid until the next call. A batch that may
 * have arrived although the answer did not is known again only by its producer's id and sequence.
 */
int records_produce(struct kafka *k, struct slice topic, int32_t partition, struct slice batches,
                    const struct wire_produce_response_partition **answer, struct err *err);
/* A new id for an idempotent producer; its epoch is 0. */
int records_producer_id(struct kafka *k, int64_t *id, struct err *err);

#endif
