/* What queues contribute to the trace of a record. */
#ifndef BROKER_QUEUES_ATTEMPTS_H
#define BROKER_QUEUES_ATTEMPTS_H

#include "base/json.h"
#include "broker/progress.h"
#include "broker/queues/acknowledge.h"

/* Tells the ledger about the acknowledgement, if it reports a failure. */
void queue_attempts_note(struct broker *b, const struct led_queue *q,
                         const struct queue_ack_item *item);
/* Ends the delays and locks that are due, and tells the ledger about those locks. */
void queue_attempts_tick(struct broker *b, struct led_queue *q);
/* Writes an object for each open queue that has not finished the record, and counts it off *room.
 * Returns false if that did not suffice. */
bool queue_attempts_put(const struct broker *b, const struct topic_id *topic, int32_t partition,
                        int64_t offset, size_t *room, struct json_writer *w);
/* The part of broker_find_progress that concerns the open queues of a partition that is led here.
 */
void queue_attempts_visit(const struct broker *b, const struct name_list *groups,
                          const struct topic_id *topic, int32_t partition, int64_t offset,
                          const struct progress_query *query);

#endif
