/* A dead letter outlasts its record. To return such a letter to its queue, a redrive stores a
 * *copy* in the group's first retry topic, and makes the record's offset unfinished again, although
 * it is below the log start or compaction has removed it. The queue delivers the copy at that
 * offset, so its workers notice nothing. A corrected letter always returns as a copy, and the last
 * copy of an offset applies.
 *
 * Nothing else is stored. A queue that may have such unfinished offsets scans the retry
 * topic, and forgets those that have no copy. When the others are finished, it deletes the copies.
 */
#ifndef BROKER_QUEUES_COPIES_H
#define BROKER_QUEUES_COPIES_H

#include "broker/copies_call.h"
#include "broker/partitions/partition.h"

struct led_queue;

/* ---- the retry topic ---- */

/* The topic for the copies of a queue's letters; NULL: it does not exist. */
const struct view_topic *queue_copies_topic(const struct broker *b, struct slice topic,
                                            struct slice group, int32_t partition);
/* call->done must be set. */
void queue_copies_call(struct broker *b, struct peer_call *call, const struct view_topic *copies,
                       int32_t partition, enum copies_action action, int64_t offset);

/* Iterates over the records in a response to COPIES_READ. Zero-initialize the rest. */
struct queue_copy_iter {
    const struct partition_erasures *erased; /* of the retry topic's partition */
    struct slice batches;

    struct wire_batch batch;
    struct wire_record record;
    int64_t origin;  /* the offset of the record that it is a copy of */
    bool has_others; /* records were passed that are no copies */
    struct wire_record_iter records;
    bool is_in_batch;
};
bool queue_copy_next(struct queue_copy_iter *it); /* passes over erased copies */

/* ---- letters and their copies ---- */

bool queue_letter_origin(const struct wire_record *letter, int64_t *offset);
bool queue_letter_is_corrected(const struct wire_record *letter);
/* Passes over the headers that describe a failure. */
bool queue_letter_next_header(struct wire_header_iter *it, struct wire_record_header *h);

/* ---- a queue that delivers copies ---- */

/* Call after offsets that have copies were made unfinished. */
void queue_copies_rescan(struct broker *b, struct led_queue *q);
/* Can the log lack a record above its start that a copy may replace? */
bool queue_copies_fill_gaps(const struct partition *p);
void queue_copies_opened(struct broker *b, struct led_queue *q); /* call when it has its core */
/* Is this offset read from a copy, or may it be? */
bool queue_copies_cover(const struct led_queue *q, int64_t offset);
/* The first such offset of a range above the log start; last + 1: there is none. */
int64_t queue_copies_next(const struct led_queue *q, int64_t first, int64_t last);
/* Forgets the unfinished records below the log start, unless they have copies or may have some.
 * Returns their number. */
int64_t queue_copies_trim(struct broker *b, struct led_queue *q, int64_t start);
/* For an offset that a copy covers: a batch with only its record, borrowed for this
 * step. NULL: the queue is notified when it is worth asking again. */
struct buf *queue_copies_read(struct broker *b, struct led_queue *q, int64_t offset);
void queue_copies_step(struct broker *b, struct led_queue *q);
void queue_copies_close(struct broker *b, struct led_queue *q); /* cancels its call, and frees */
void queue_copies_free(struct led_queue *q);

#endif
