/* Selected records that go to one destination as one batch, under one claim. The node stores all
 * of them or none, so a claim's records share their fate. */
#ifndef COMMANDS_REDRIVE_CHUNK_H
#define COMMANDS_REDRIVE_CHUNK_H

#include "commands/records/redrive/state.h"

enum selected_fate {
    SELECTED_PENDING,
    SELECTED_RESOLVED, /* by this run or another */
    SELECTED_STAYS,
};

struct selected {
    struct wire_record record;      /* its timestamp_delta is the timestamp */
    int64_t offset;                 /* in the source */
    int64_t batch_offset;           /* likewise */
    bool was_rejected_again;        /* an earlier redrive has put its batch there */
    bool is_for_queue, is_by_queue; /* where it goes, and who has written it */
    int32_t origin, destination;    /* partitions of the topic */
    int64_t order;                  /* for a queue its offset in the topic, otherwise `offset` */
    struct stored_letter stored;    /* if a consumer group's letters are compared */
    enum selected_fate fate;
};

struct chunk {
    struct redrive *r;
    struct selected *item; /* at least one, and all with the same destination */
    size_t n;
    int codec;
    /* The sender keeps this from one chunk to the next. Once a record has been rejected, each chunk
     * is validated before it is claimed. */
    bool expects_rejections;
    /* Results, with which some records are still pending: */
    bool waits; /* for an open transaction */
    bool is_too_large;
};

/* Decides the fate of the records, counts them, and notes the resolved ones for the next step. */
int chunk_send(struct chunk *c, struct err *err);

#endif
