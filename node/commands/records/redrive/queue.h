/* The part of writ redrive that returns dead letters to a queue (broker/queues/redrive.h). */
#ifndef COMMANDS_REDRIVE_QUEUE_H
#define COMMANDS_REDRIVE_QUEUE_H

#include "cli/tool.h"
#include "commands/client/kafka.h"
#include "commands/records/redrive/refusals.h"
#include "wire/batch.h"

/* Was this batch of dead letters written by the group's queue on the topic? */
bool redrive_is_of_queue(const struct wire_batch *b, struct slice topic, struct slice group);

/* Where a group would receive its dead letters now. */
enum redrive_route {
    REDRIVE_BY_WRITER, /* in both places, or it is not known */
    REDRIVE_TO_QUEUE,
    REDRIVE_TO_RETRY_TOPIC
};

/* The route is not known if the group does not exist, which sets *is_missing, or the caller may not
 * describe it. ERR_UNAVAILABLE: its coordinator does not respond. */
int redrive_find_route(const struct cli *c, const char *topic, const char *group,
                       struct slice retry_topic, enum redrive_route *out, bool *is_missing,
                       struct err *err);

/* Zero-initialize it, and keep it for the whole redrive. */
struct queue_return {
    struct kafka *k;
    struct slice dead_letters;
    int64_t end; /* of the batch in them */
    struct wire_queue_redrive_request request;
    struct wire_queue_redrive_response response; /* without its message */
    bool may_have_returned;                      /* result, also after an error */
    bool was_taken; /* result: another redrive has returned the batch */
};

/* Returns the batch of the request to its queue, unless another redrive has done so or the response
 * has `needs_copies`. */
int redrive_to_queue(struct queue_return *q, struct err *err);

#endif
