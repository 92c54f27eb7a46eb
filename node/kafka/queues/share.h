/* What the requests for records of queues have in common: ShareFetch and ShareAcknowledge, and the
 * gateway's QueueTake and QueueAcknowledge. Each resolves its partitions, acknowledges or takes
 * records (broker/queues), and responds. */
#ifndef KAFKA_SHARE_H
#define KAFKA_SHARE_H

#include "broker/partitions/masks/redact.h"
#include "broker/queues/acknowledge.h"
#include "broker/queues/forward.h"
#include "broker/queues/take.h"
#include "broker/sessions/share_session.h"
#include "kafka/handlers.h"

/* One partition of a request or of its session. */
struct share_part {
    struct share_place place;
    const struct wire_share_request_partition *named; /* NULL: not in the request */
    bool is_read;                                     /* records are to be taken from it */
    bool is_forgotten;
    int16_t error, ack_error;
    const char *ack_message;
    uint32_t first_item, items_n;  /* of share_work.ack */
    struct queue_take_part *taken; /* NULL: it is not part of the take */
    struct queue_forward *forward; /* not NULL: another node leads it now */
};

static inline bool share_same_topic(const struct share_part *a, const struct share_part *b)
{
    return memcmp(a->place.topic.bytes, b->place.topic.bytes, sizeof a->place.topic.bytes) == 0;
}

static inline bool share_has_records(const struct share_part *part)
{
    return part->taken && part->taken->acquired_n > 0;
}

struct share_work {
    struct request_row *row;
    struct slice group, holder;
    struct queue_settings settings;
    bool may_renew;
    struct share_part *part; /* ordered by topic and partition */
    uint32_t parts_n;
    struct queue_ack ack;
    struct queue_take take;
    uint32_t forwards_n;                                           /* that have not completed */
    void (*acknowledged)(struct broker *b, struct queue_ack *ack); /* here and at those leaders */
    bool hides_leader; /* of a part, so the take waits even if it has no parts */
    bool is_taking;
    uint64_t view_version; /* that authorized the take */
    bool as_uncleared;     /* the request asks for masking */
    struct redaction redaction;
    void (*taken)(struct broker *b, struct queue_take *take); /* the handler's completion */
};

/* ---- share.c ---- */

/* Returns 0, or why the client cannot read the topic now. t is NULL for an unknown ID. */
int16_t share_topic_refused(const struct broker *b, const struct request_row *row,
                            const struct topic_row *t);
/* Checks the group and the holder, and sets row->work to a share_work with the group's settings. */
int16_t share_work_begin(const struct broker *b, struct request_row *row, struct slice group,
                         struct slice holder, const char **why);
/* Sorts the parts, merges those of one partition and sets their errors. */
void share_resolve(struct broker *b, struct share_work *work);
/* Starts work->take, whose limits and completion the caller has set, on the parts that are read.
 * Returns false if there are none. */
bool share_take(struct broker *b, struct share_work *work);
/* Call first in the take's completion. Gives back what the client may no longer have, which is
 * everything if `is_unwanted`, and accounts for the rest. */
void share_taken(struct broker *b, struct share_work *work, bool is_unwanted);
bool share_abandon(struct broker *b, struct request_row *row);

/* ---- share_redact.c ---- */

#define SHARE_WITHHELD "the record cannot be masked for a consumer without clearance"

bool share_is_masked(const struct broker *b, const struct share_work *work,
                     const struct topic_row *t);
/* The completion of every take. It calls work->taken when the records are as they may be sent. */
void share_redact(struct broker *b, struct queue_take *take);
/* Returns all that the part has acquired, without counting an attempt. */
void share_give_back(struct broker *b, struct share_work *work, struct share_part *part);

/* ---- share_response.c ---- */

/* Collects the addresses of the leaders that a response names. */
struct share_leaders {
    struct wire_share_node *node;
    int32_t nodes_n;
    struct node_address *known;
    size_t known_n;
};
/* Names the partition's leader if `error` says that this node is not it. */
struct wire_share_leader share_leader_of(const struct broker *b, struct request_row *row,
                                         const struct share_part *part, int16_t error,
                                         struct share_leaders *leaders);
const char *share_error_message(int16_t error); /* NULL: the code says it all */
struct wire_share_fetch_response_partition share_fetched(struct request_row *row,
                                                         const struct share_part *part);
/* Sends a response whose partitions come from share_fetched. */
void share_send(struct broker *b, struct share_work *work, const void *response);

#endif
