/* Requests on a list of partitions, completed by one catalogue entry (partition_requests.c). */
#ifndef KAFKA_PARTITION_REQUESTS_H
#define KAFKA_PARTITION_REQUESTS_H

#include "broker/catalogue_wait.h"

/* For CreateTopics and CreatePartitions: places a new partition on these nodes. The node list is
 * copied into the request. */
void request_place(struct request *r, struct request_partition *out, int32_t index,
                   const int32_t *node, int32_t n);

struct partition_item {
    int16_t error;
    const char *message; /* static or in the row's arena, or NULL */
};
struct partitions_work {
    struct partition_item *item; /* one per requested partition, in request order */
    uint32_t n;
    struct request *request; /* being filled; NULL once it is sent */
    struct request_partition *wanted;
    uint32_t *asked; /* wanted[k] belongs to item[asked[k]] */
    uint32_t asked_n;
    bool elects;         /* REQUEST_ELECT */
    int16_t refused;     /* error if the whole request is denied */
    int16_t unavailable; /* the Kafka error for ERR_UNAVAILABLE */
    void *context;       /* private to the handler */
    size_t contexts_n;
    void (*finish)(struct broker *b, struct request_row *row);
};
/* After this call, fill in the rejected items, call partitions_want for the others, and then
 * call partitions_ask. */
struct partitions_work *partitions_begin(struct request_row *row, uint32_t n,
                                         enum request_kind kind, int16_t unavailable,
                                         void (*finish)(struct broker *b, struct request_row *row));
/* Sets this authorization error on every item and on the response as a whole. */
void partitions_refuse(struct partitions_work *work, int16_t error);
struct request_partition *partitions_want(struct partitions_work *work, uint32_t i,
                                          const struct view_topic *t, int32_t index);
void partitions_ask(struct broker *b, struct request_row *row, int32_t timeout_ms);
void partitions_expire(struct broker *b, struct request_row *row);

#endif
