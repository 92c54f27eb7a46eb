/* Requests whose items are partitions, settled by one catalogue entry (partition_requests.c). */
#ifndef KAFKA_PARTITION_REQUESTS_H
#define KAFKA_PARTITION_REQUESTS_H

#include "broker/catalogue_wait.h"

/* CreateTopics, CreatePartitions: one new partition on these nodes, copied into the request. */
void request_place(struct request *r, struct request_partition *out, int32_t index,
                   const int32_t *node, int32_t n);

struct partition_item {
    int16_t error;
    const char *message; /* static or in the row's arena, or NULL */
};
struct partitions_work {
    struct partition_item *item; /* one for each partition named, in the request's order */
    uint32_t n;
    struct request *request; /* being filled; NULL once it is sent */
    struct request_partition *wanted;
    uint32_t *asked; /* wanted[k] is about item[asked[k]] */
    uint32_t asked_n;
    bool elects;         /* REQUEST_ELECT */
    int16_t refused;     /* the client may not ask this at all */
    int16_t unavailable; /* the Kafka error for ERR_UNAVAILABLE */
    void *context;       /* the handler's own */
    size_t contexts_n;
    void (*finish)(struct broker *b, struct request_row *row);
};
/* Fill items that are refused; partitions_want for the others; then partitions_ask. */
struct partitions_work *partitions_begin(struct request_row *row, uint32_t n,
                                         enum request_kind kind, int16_t unavailable,
                                         void (*finish)(struct broker *b, struct request_row *row));
/* Each item, and the answer as a whole, has this error: the client has no right. */
void partitions_refuse(struct partitions_work *work, int16_t error);
struct request_partition *partitions_want(struct partitions_work *work, uint32_t i,
                                          const struct view_topic *t, int32_t index);
void partitions_ask(struct broker *b, struct request_row *row, int32_t timeout_ms);
void partitions_expire(struct broker *b, struct request_row *row);

#endif
